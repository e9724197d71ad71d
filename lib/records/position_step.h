/* position_step.h - what a worker asks to be changed in a position.
 *
 * A worker says what becomes of its range, and how many jobs it wants next. The
 * leader applies the steps of all workers that wait, and writes the position
 * once, so no step fails because of another (queue/dispatch.h). If the
 * leader does not, the worker applies its step itself.
 *
 * A step may arrive twice, or late. It then changes nothing: the range that it
 * replaces is gone, and a worker that has a range gets no other. A worker never
 * has the same range twice, as it returns a whole one only with its lease. */

#ifndef RECORDS_POSITION_STEP_H
#define RECORDS_POSITION_STEP_H

#include "records/position.h"

#define POSITION_STEP_PARTS 2

/* The most jobs in a range. */
#define POSITION_STEP_JOBS 10000

/* After this many entries that are not its jobs, a position is written although
 * no range has changed, so that these entries can be forgotten. */
#define POSITION_IDLE_ENTRIES 1000

struct position_step {
	rk_index worker;
	/* Replace the range `old` by these parts of it, which ascend. The other
	 * entries are done. `old.from` is 0 if the worker has no range. */
	struct position_range old, parts[POSITION_STEP_PARTS];
	size_t part_count;
	/* Then take up to this many jobs: those that nobody has started; or
	 * with `takes_over` those of the worker `former`, which may be 0. */
	uint64_t take;
	bool takes_over;
	rk_index former;
	rk_index seen; /* No job from `next` on is before this entry. */
};

/* The jobs that a search has found. */
struct position_jobs {
	rk_index first, last; /* 0: there is none. */
	rk_index searched;    /* The first entry that it has not examined. */
};

/* Whether the ranges and numbers of a step fit together. */
bool position_step_is_valid(const struct position_step *s);

/* The first range of this worker; NULL: it has none. */
const struct position_range *position_find(const struct position *p,
					   rk_index worker);

/* Replace the worker's old range. False: `p` is unchanged. */
bool position_step_release(struct position *p, const struct position_step *s);

/* Say in which entries to search for the step's jobs; `where->to` is 0 for the
 * end of the log. False: it takes none. */
bool position_step_wants(const struct position *p,
			 const struct position_step *s,
			 struct position_range *where);

/* Give the worker the jobs that were found `where`. `*has_changed` says whether
 * `p` must be written, before and after. False: there are too many ranges. */
bool position_step_take(struct position *p, const struct position_step *s,
			struct position_range where, struct position_jobs jobs,
			bool *has_changed);

#endif /* RECORDS_POSITION_STEP_H */
