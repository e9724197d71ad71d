/* history_parts.h - private declarations of history*.c. */

#ifndef DISK_HISTORY_HISTORY_PARTS_H
#define DISK_HISTORY_HISTORY_PARTS_H

#include "disk/history/checked.h"
#include "disk/history/history.h"
#include "disk/history/tally.h"

/* The line with this index starts at this offset. */
struct mark {
	rk_index index;
	uint64_t offset;
};

struct history {
	char *path;
	struct history_files parts;
	bool is_split; /* There may be several parts. */
	/* Index of the first line; if there is none, of the next one. */
	rk_index first;
	rk_index last;
	struct sums sums;
	struct checked checked; /* All reads of `parts` go through this. */
	uint64_t untimed;       /* Length of the prefix with unknown times. */
	uint64_t verified;      /* Length of the verified prefix. */
	/* The last lines, not yet written. `sums` includes them. */
	struct bytes held;
	/* The limit for `held` while the disk is full. */
	size_t held_max;
	rk_index held_from;
	struct mark *marks; /* Ascending, about MARK_EVERY apart. */
	size_t mark_count;
	size_t mark_cap;
	/* Where the last read ended; the next one often starts there. */
	struct mark read;
	/* The first line after the snapshot; index 0 if there was no
	 * snapshot. */
	struct mark after_snapshot;
	struct tally tally;
	/* For history_learn(): the start of a line that continues in the next
	 * block, and its offset. */
	struct bytes partial;
	uint64_t partial_at;
};

/* The first entry that is not in the files, possibly the next to be
 * appended. */
rk_index history_first_held(const struct history *h);

/* The number of marks at or before the line `index`. */
size_t history_count_marks(const struct history *h, rk_index index);

/* Record that all lines in h->sums are in the files. */
void history_note_written(struct history *h);

#endif /* DISK_HISTORY_HISTORY_PARTS_H */
