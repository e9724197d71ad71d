/* sums.h - checksums and times of a file of entries, which only grows.
 *
 * After each block, the checksum of all bytes from the start of the file up to
 * there is kept: four bytes for a megabyte. With two of them one block can be
 * checked without the others.
 *
 * The times of the entries that begin in a block are between two limits. So
 * entries of a certain time are found without reading the others. */

#ifndef BASE_SUMS_H
#define BASE_SUMS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Unix time, both ends included. */
struct sums_times {
	uint64_t first_ms;
	uint64_t last_ms;
};

#define SUMS_ANY_TIME ((struct sums_times){0, UINT64_MAX})

/* Bytes of one block that can be compared with a checksum. */
struct piece {
	uint64_t from;
	uint64_t to;
	uint32_t before; /* Checksum of all bytes before them, */
	uint32_t crc32c; /* and of these and their own. */
};

/* Where a history begins: the entries before `index` are forgotten. All zero:
 * none is. */
struct beginning {
	uint64_t index;
	uint64_t offset; /* How many bytes of lines were before it... */
	uint32_t crc32c; /* ...and their checksum. */
};

/* All zero: the file is empty. Blocks that end before `begin` are left out. */
struct sums {
	struct beginning begin;
	uint64_t bytes;  /* The size of the file, with what is forgotten. */
	uint32_t crc32c; /* The checksum of the file. */
	uint64_t unread; /* So many bytes at the start are not checked. */
	uint32_t *ends;  /* Checksums up to the end of each complete block. */
	size_t count;
	size_t cap;
	struct sums_times *times; /* Of each block, also the last one, */
	size_t time_count;        /* or of none if they are not known. */
	size_t time_cap;
};

void sums_close(struct sums *s); /* Frees the arrays, sets all to zero. */

/* Let `s`, which must be empty, describe a file of which only what is before
 * `begin` was there. */
void sums_begin(struct sums *s, const struct beginning *begin);

/* Leave out what is before `begin`, which may be behind the end. */
void sums_forget(struct sums *s, const struct beginning *begin);

void sums_add(struct sums *s, const void *data, size_t len);

/* Let `to`, which must be empty, describe the first `bytes` of the file that
 * `from` describes. Their checksum is `crc32c`. */
void sums_copy(struct sums *to, const struct sums *from, uint64_t bytes,
	       uint32_t crc32c);

/* Go on after so many bytes; the checksums of their blocks are 0. */
void sums_skip(struct sums *s, uint64_t bytes, uint32_t crc32c);

/* Forget what comes after the last complete block in the first `bytes`. */
void sums_cut(struct sums *s, uint64_t bytes);

/* The checksum of the first `end` bytes. A block must end there, or the file
 * begin. */
uint32_t sums_at(const struct sums *s, uint64_t end);

/* Where the block that has the byte at `offset` begins, or the file if that is
 * later; and the checksum of all bytes before. */
uint64_t sums_before(const struct sums *s, uint64_t offset, uint32_t *crc32c);

/* The checksum of all bytes before `data`, if `crc32c` is that up to the end of
 * `data`. */
uint32_t sums_without(uint32_t crc32c, const void *data, size_t len);

/* Bytes before `end` were changed, so that the checksum up to there differs by
 * `difference`. No bytes after `end` were. */
void sums_differ(struct sums *s, uint64_t end, uint32_t difference);

/* The entries in the bytes [from, to) were taken in between these times. */
void sums_note_times(struct sums *s, uint64_t from, uint64_t to,
		     struct sums_times times);

/* Whether each block has its times. */
bool sums_has_times(const struct sums *s);

/* Where to go on, from `offset`, for entries of these times: all that begin
 * before the result have other ones. */
uint64_t sums_find_times(const struct sums *s, uint64_t offset,
			 struct sums_times wanted);

/* How many blocks so many bytes have, the last one perhaps incomplete. */
size_t sums_blocks(uint64_t bytes);

/* Where the block that has the byte at `offset` begins and ends. */
uint64_t sums_block(uint64_t offset);
uint64_t sums_block_end(uint64_t offset);

#endif /* BASE_SUMS_H */
