/* parts.h - the lines of a history, in one file or in several.
 *
 * Offsets count all bytes since the first entry, including forgotten ones. Each
 * file starts with a line, and no line spans two files. */

#ifndef DISK_HISTORY_PARTS_H
#define DISK_HISTORY_PARTS_H

#include <stddef.h>
#include <stdint.h>

#include "disk/history/sums.h"

struct part {
	uint64_t from; /* The offset of its first byte. */
	int fd;
};

struct checked; /* history/checked.h */

struct history_files {
	/* Verifies all reads against their checksums; null: no verification. */
	struct checked *checked;
	/* Nothing is read before this. Index 0: the first line has index 1. */
	struct beginning begin;
	struct part *items; /* Ascending. */
	size_t count;
	size_t cap;
};

/* Add the next file; `p` takes ownership of `fd`. */
void parts_add(struct history_files *p, int fd, uint64_t from);
void
parts_close(struct history_files *p); /* Closes the files and zeroes `p`. */

/* The file that contains `offset`. The last file may grow, so any
 * offset past its end belongs to it. `*room` is the number of bytes from there
 * to the next file. */
const struct part *parts_find(const struct history_files *p, uint64_t offset,
			      uint64_t *room);
const struct part *parts_last(const struct history_files *p);

/* Copy `p` to the empty `to`, with duplicated descriptors, but only the files
 * that contain the bytes [from, end) or the preceding line. Reads from the copy
 * are not verified. False: too many open files. */
bool parts_copy(struct history_files *to, const struct history_files *p,
		uint64_t from, uint64_t end);

/* A disk loses, or cannot read, whole pages of this size. */
#define PARTS_PAGE_BYTES 4096

/* Read as much of [offset, offset + len) as possible into `data`, which must be
 * zeroed. Forgotten, missing and unreadable bytes stay zero. */
void parts_salvage(const struct history_files *p, uint8_t *data, size_t len,
		   uint64_t offset);

/* Advance the beginning, and close the files that end before it. */
void parts_forget(struct history_files *p, const struct beginning *begin);

/* The index of the first line. */
uint64_t parts_first(const struct history_files *p);

#endif /* DISK_HISTORY_PARTS_H */
