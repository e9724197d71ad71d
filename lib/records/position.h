/* position.h - how far a group of raft-each(1) has come.
 *
 * The position is the newest entry of the group's key, as readable text:
 *
 *   1201 next=1501 1201:1300@991 1401:1500@1002
 *
 * All entries before the first number are done. A range `FROM:TO@WORKER` is
 * claimed; entries from `next` on are not. WORKER is the index of the entry by
 * which a worker holds its own key. With 0, the range waits for a worker, and
 * its jobs may have run; with 1, none of them has. The last entry of a range is
 * a job of the group, unless it was erased or the group has changed its keys.
 */

#ifndef RECORDS_POSITION_H
#define RECORDS_POSITION_H

#include "raftkit.h"

/* The most workers that can be busy at once. */
#define POSITION_RANGES 1000

/* The WORKER of a range whose jobs nobody has started. The first entry of a log
 * is never a key. */
#define POSITION_UNSTARTED 1

/* The most bytes of the text, with its NUL. */
#define POSITION_BYTES ((POSITION_RANGES + 1) * 64)

struct position_range {
	rk_index from, to; /* Inclusive. */
	rk_index worker;
};

struct position {
	rk_index stated; /* The first number of the text; 0: it has none. */
	rk_index next;   /* 0: the position is not known. */
	struct position_range ranges[POSITION_RANGES]; /* Ascending. */
	size_t count;
};

/* Set the position of a group that has none, when `kept` is the first entry
 * that is kept. The entry `selection` has created the group, so what was
 * forgotten after that entry may have been its jobs. */
void position_init(struct position *p, rk_index kept, rk_index selection);

/* False: the text is malformed, and the position is not known. */
bool position_parse(struct position *p, const void *text, size_t len);

/* Returns the length of the text. */
size_t position_format(const struct position *p, char text[POSITION_BYTES]);

/* Read up to `most` ranges, with commas between them; NULL is none. False: the
 * text is malformed, or has more. */
bool position_parse_ranges(const char *text, struct position_range *ranges,
			   size_t most, size_t *count);

/* The first entry that is not done, as workers see it. */
rk_index position_first(const struct position *p);

/* The first entry that must be kept for the group; 0: all must. */
rk_index position_needed(const struct position *p);

/* Add a range; false: there are too many. Remove one, by its number. */
bool position_add(struct position *p, struct position_range range);
void position_remove(struct position *p, size_t i);

enum position_loss {
	POSITION_LOSS_NONE,
	POSITION_LOSS_POSSIBLE, /* Nobody knows whether they were jobs. */
	POSITION_LOSS_CERTAIN,
};

/* Whether the group loses jobs if the entries before `kept` are forgotten. A
 * worker has the entries of its range in memory, so those count only if the
 * group has no workers. */
enum position_loss position_loss(const struct position *p, rk_index kept,
				 bool has_workers);

#endif /* RECORDS_POSITION_H */
