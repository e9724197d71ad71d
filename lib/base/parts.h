/* parts.h - the lines of a history, in one file or in several.
 *
 * A place among the lines is the number of bytes before it, also if these are
 * forgotten. Each file begins with a line, and no line is in two files. */

#ifndef BASE_PARTS_H
#define BASE_PARTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/sums.h"

struct part {
	uint64_t from; /* The place of its first byte. */
	int fd;
};

struct checked; /* machine/checked.h */

struct parts {
	/* Compares all that is read with its checksum; NULL: nobody does. */
	struct checked *checked;
	/* Nothing is read before this. Index 0: the first line has index 1. */
	struct beginning begin;
	struct part *items; /* Ascending. */
	size_t count;
	size_t cap;
};

/* Add the next file, which `p` closes. */
void parts_add(struct parts *p, int fd, uint64_t from);
void parts_close(struct parts *p); /* Closes the files, sets all to zero. */

/* The file that has the byte at `place`: as the last one may grow, any place
 * behind it counts as its own. `*room` bytes follow there before the next
 * file. */
const struct part *parts_find(const struct parts *p, uint64_t place,
			      uint64_t *room);
const struct part *parts_last(const struct parts *p);

/* Make `to`, which is empty, a copy with files of its own, but only those that
 * have the bytes [from, end) or the line before. Nobody checks what is read of
 * it. False: too many files are open. */
bool parts_copy(struct parts *to, const struct parts *p, uint64_t from,
		uint64_t end);

/* A disk loses, or cannot read, whole pages of this size. */
#define PARTS_PAGE_BYTES 4096

/* Read as much of [offset, offset + len) as the disk gives into `data`, which
 * is all zeros. Those stay for what is forgotten, missing or unreadable. */
void parts_salvage(const struct parts *p, uint8_t *data, size_t len,
		   uint64_t offset);

/* Begin later, and close the files that only have bytes before that. */
void parts_forget(struct parts *p, const struct beginning *begin);

/* The index of the first line. */
uint64_t parts_first(const struct parts *p);

#endif /* BASE_PARTS_H */
