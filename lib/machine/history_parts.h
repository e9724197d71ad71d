/* history_parts.h - what the files history*.c share. */

#ifndef MACHINE_HISTORY_PARTS_H
#define MACHINE_HISTORY_PARTS_H

#include "machine/checked.h"
#include "machine/history.h"

/* The line with this index starts at this offset. */
struct mark {
	rk_index index;
	uint64_t offset;
};

struct history {
	char *path;
	struct parts parts;
	bool is_split; /* There may be several parts. */
	/* Index of the first line; if there is none, of the next one. */
	rk_index first;
	rk_index last;
	struct sums sums;
	struct checked checked; /* All reads of `parts` go through this. */
	uint64_t untimed;       /* The times of so many bytes are not known. */
	uint64_t sound;         /* So many bytes are read back. */
	/* The last lines, which are not written yet. `sums` has them. */
	struct bytes held;
	/* The most bytes of `held` while the disk is full. */
	size_t held_most;
	rk_index held_from;
	struct mark *marks; /* Ascending, at least MARK_EVERY apart. */
	size_t mark_count;
	size_t mark_cap;
	/* Where the last read ended; the next one often goes on there. */
	struct mark read;
	/* The first line after those of the snapshot; index 0: there was
	 * none. */
	struct mark taken;
};

/* The first entry that is not in the files; it may be the next one. */
rk_index history_first_held(const struct history *h);

/* All lines are in the files, and have h->sums. */
void history_note_written(struct history *h);

/* Find where the line `index` begins, which is an existing one or the next. */
RK_CHECKED enum rk_code history_locate(struct history *h, rk_index index,
				       struct mark *mark, struct rk_error *err);

/* The offset of a known place after the line to - 1, so that not much more is
 * read than needed. */
uint64_t history_bound(const struct history *h, rk_index to);

#endif /* MACHINE_HISTORY_PARTS_H */
