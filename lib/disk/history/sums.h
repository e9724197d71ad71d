/* sums.h - checksums and time ranges of an append-only file of entries.
 *
 * For each block, the running checksum from the start of the file to the end of
 * the block is kept: four bytes per megabyte. Two consecutive checksums are
 * enough to verify one block.
 *
 * Each block also has the time range of the entries that start in it, so a
 * search by time can skip the other blocks. */

#ifndef DISK_HISTORY_SUMS_H
#define DISK_HISTORY_SUMS_H

#include "entry/beginning.h"
#include <stddef.h>
#include <stdint.h>

/* Unix time, both ends included. */
struct sums_times {
	uint64_t first_ms;
	uint64_t last_ms;
};

#define SUMS_ANY_TIME ((struct sums_times){0, UINT64_MAX})

/* A range within one block that can be verified. */
struct piece {
	uint64_t from;
	uint64_t to;
	uint32_t before; /* Running checksum at `from`. */
	uint32_t crc32c; /* Running checksum at `to`. */
};

/* All zero: the file is empty. Blocks that end before `begin` are left out. */
struct sums {
	struct beginning begin;
	uint64_t bytes;  /* File size, including forgotten bytes. */
	uint32_t crc32c; /* The checksum of the file. */
	uint64_t unread; /* Bytes at the start that are not verified. */
	uint32_t *ends;  /* Checksums up to the end of each complete block. */
	size_t count;
	size_t cap;
	struct sums_times *times; /* One per block, including the last. */
	size_t time_count;        /* 0 if the times are not known. */
	size_t time_cap;
};

void sums_close(struct sums *s); /* Frees the arrays and zeroes `s`. */

/* Initialize the empty `s` for a file that starts, and so far ends, at
 * `begin`. */
void sums_begin(struct sums *s, const struct beginning *begin);

/* Drop everything before `begin`, which may be past the end. */
void sums_forget(struct sums *s, const struct beginning *begin);

void sums_add(struct sums *s, const void *data, size_t len);

/* Make the empty `to` describe the first `bytes` of the file that `from`
 * describes. Their checksum is `crc32c`. */
void sums_copy(struct sums *to, const struct sums *from, uint64_t bytes,
	       uint32_t crc32c);

/* Skip to offset `bytes`, leaving the checksums of the skipped blocks 0. */
void sums_skip(struct sums *s, uint64_t bytes, uint32_t crc32c);

/* Truncate to the last complete block within the first `bytes`. */
void sums_cut(struct sums *s, uint64_t bytes);

/* The checksum of the first `end` bytes. `end` must be a block boundary, or the
 * start of the file. */
uint32_t sums_at(const struct sums *s, uint64_t end);

/* The start of the block that contains `offset`, or of the file if that is
 * later; and the running checksum at that point. */
uint64_t sums_before(const struct sums *s, uint64_t offset, uint32_t *crc32c);

/* The running checksum before `data`, given the one after it. */
uint32_t sums_without(uint32_t crc32c, const void *data, size_t len);

/* Update the checksums after bytes before `end`, and none after it, were
 * changed. `difference` is the XOR difference of the checksum at `end`. */
void sums_patch(struct sums *s, uint64_t end, uint32_t difference);

/* Record that the entries in the bytes [from, to) lie in this time range. */
void sums_note_times(struct sums *s, uint64_t from, uint64_t to,
		     struct sums_times times);

/* Whether each block has its times. */
bool sums_has_times(const struct sums *s);

/* Skip ahead from `offset` to the first block that may have entries in this
 * time range. */
uint64_t sums_find_times(const struct sums *s, uint64_t offset,
			 struct sums_times wanted);

/* Of the blocks from `offset` on that come before any time from `before_ms` on,
 * skip ahead to the first that has their latest time. */
uint64_t sums_find_latest(const struct sums *s, uint64_t offset,
			  uint64_t before_ms);

/* The number of blocks in `bytes`, including a partial last one. */
size_t sums_blocks(uint64_t bytes);

/* The start and the end of the block that contains `offset`. */
uint64_t sums_block(uint64_t offset);
uint64_t sums_block_end(uint64_t offset);

#endif /* DISK_HISTORY_SUMS_H */
