/* checked.h - read a history's files, and verify the checksum on every read.
 *
 * A disk can lose data at any time, even while a member runs. So bytes are used
 * only from the buffer in which they were verified. The last bytes stay there
 * for the next reader.
 *
 * A checksum for the end of each piece of a block is cached, so a read needs
 * only the pieces that it touches. These checksums come from appending and from
 * the scrub. A block that lacks them is read in full once. A block in which
 * many lines are looked up stays in memory as a whole, with a table of its
 * lines. */

#ifndef DISK_HISTORY_CHECKED_H
#define DISK_HISTORY_CHECKED_H

#include "base/bytes.h"
#include "core/types.h"
#include "disk/history/parts.h"

/* The most blocks whose bytes stay in memory. */
#define CHECKED_HOT_BLOCKS 32

/* The cached checksums of one block. */
struct checked_block;

/* A hot block, and the lines that begin after a newline in it and end in it. */
struct checked_hot {
	rk_index first;
	size_t count;
	uint32_t *starts; /* Of each line in the block, and then their end. */
	struct checked_block *block; /* Null: this slot is unused. */
};

struct checked {
	const struct sums *sums; /* Of all lines, including unwritten ones. */
	uint64_t end;            /* The number of bytes in the files. */
	uint32_t crc32c;         /* The checksum of the bytes up to `end`. */
	struct slice window;     /* Verified: `bytes`, or a hot block. */
	uint64_t from;           /* The offset of `window`. */
	struct bytes bytes;      /* Of the last read. */
	struct bytes scratch;    /* For short reads that are not kept. */
	/* From the first block on; may be null. */
	struct checked_block **blocks;
	size_t count;
	size_t cap;
	size_t known; /* The number of blocks that are not null. */
	/* A ring, oldest first from `next_hot` on. Unused slots are last. */
	struct checked_hot hot[CHECKED_HOT_BLOCKS];
	size_t next_hot;
	uint64_t misses; /* Lookups that had to read a file. */
	bool is_damaged; /* Set if the block at `damaged` is corrupt. */
	uint64_t damaged;
	/* For errors that nobody reads. One on the stack is zeroed in each
	 * call. */
	struct rk_error ignored;
};

void checked_close(struct checked *c); /* Does not change `sums`. */

/* Discard all cached bytes and checksums, because data were changed. */
void checked_reset(struct checked *c);

/* The history is about to begin at `offset`; c->sums is not changed yet. */
void checked_forget(struct checked *c, uint64_t offset);

/* Add new lines to `sums`, which is c->sums, and cache their checksums. */
void checked_append(struct checked *c, struct sums *sums, struct slice lines);

/* Verify `data`, the bytes of the block `r`, and cache their checksums. */
bool checked_learn(struct checked *c, const struct piece *r,
		   const uint8_t *data);

/* Make checked_read() use the files, until the next checked_view(). */
void checked_bypass(struct checked *c);

/* Read exactly [offset, offset + len). RK_CORRUPT if the files are too short,
 * or if one of the pieces fails its checksum; c->damaged is the offset. */
[[nodiscard]] enum rk_code checked_read(struct checked *c,
					const struct history_files *p,
					void *data, size_t len, uint64_t offset,
					struct rk_error *err);

/* The verified bytes from `offset` on that are in memory; maybe none. They are
 * valid until the next call. */
struct slice checked_buffered(const struct checked *c, uint64_t offset);

/* Return a pointer to these bytes, valid until the next call. Null if more than
 * their own pieces would have to be read, or if they are corrupt. */
const uint8_t *checked_view(struct checked *c, const struct history_files *p,
			    uint64_t offset, size_t len);

/* The line of an entry, if it is in a hot block; else empty. It is valid until
 * the next call of another function here. */
struct slice checked_hot_line(const struct checked *c, rk_index index);

#endif /* DISK_HISTORY_CHECKED_H */
