/* segment_reader.h - a buffer that reads a segment in large pieces.
 *
 * The file may have changed since a piece was read. After
 * segment_reader_forget() the file is read again. */

#ifndef STORE_SEGMENT_READER_H
#define STORE_SEGMENT_READER_H

#include "store/segment.h"

struct segment_reader {
	int fd;       /* The caller opens and closes it. */
	size_t chunk; /* Bytes to read at a time, if no more are needed. */
	uint64_t start;
	struct bytes window; /* The file's bytes from `start`. */
	bool at_end;         /* The file ended after them. */
	/* Some bytes so far could not be read, and were given as zeros. */
	bool is_unreadable;
};

void segment_reader_init(struct segment_reader *r, int fd, size_t chunk);
void segment_reader_close(struct segment_reader *r);
void segment_reader_forget(struct segment_reader *r);

/* Set `*data` to the file's bytes from `offset` on, and `*got` to their number:
 * at least `need`, unless the file ends before. They are valid until the next
 * call. */
RK_CHECKED enum rk_code segment_reader_get(struct segment_reader *r,
					   uint64_t offset, size_t need,
					   const uint8_t **data, size_t *got,
					   struct rk_error *err);

/* Read the record at `offset`; its payload is valid until the next call.
 * `*valid` is false if there is no valid record. */
RK_CHECKED enum rk_code
segment_reader_record(struct segment_reader *r, uint64_t offset, uint32_t seed,
		      struct record *record, bool *valid, struct rk_error *err);

/* What segment_search() finds after an offset. */
struct segment_found {
	/* Number of batch ends of later batches than `batch`. */
	uint64_t later_batches;
	bool later; /* There is any record of a later batch. */
	/* Where the last record of `batch` ends; 0: there is none. */
	uint64_t same_end;
	uint64_t zeros_from; /* From here on there are only zeros. */
};

/* Look for valid records at each possible offset from `from` to the end of the
 * file. Slow; only needed after the last record of a segment, or after
 * damage. */
RK_CHECKED enum rk_code segment_search(struct segment_reader *r, uint64_t from,
				       uint32_t seed, uint64_t batch,
				       struct segment_found *found,
				       struct rk_error *err);

#endif /* STORE_SEGMENT_READER_H */
