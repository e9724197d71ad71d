/* erasures.h - which data are erased, and which files may still have them.
 *
 * Whatever writes, sends or repairs entries must respect that. The work itself
 * is done in snapshots/erase.c. */

#ifndef NODE_ERASURES_H
#define NODE_ERASURES_H

#include "entry/erased.h"

enum erasing_stage {
	ERASING_NOTHING,
	ERASING_FILES,
	ERASING_SEGMENT,
	ERASING_SNAPSHOT,
	ERASING_LOG,
	ERASING_NOTE,
};

struct erasing {
	struct erased_list done;  /* In the history. */
	struct erased_list todo;  /* Not erased in the history yet. */
	struct erased_list noted; /* In DIR/erasing. */
	/* A large erasure takes several steps. */
	size_t stepped;    /* How many entries it has erased so far. */
	bool is_under_way; /* The next step follows at once. */
	bool is_noted;     /* DIR/erasing has all of `todo`. */
	bool is_used;      /* Some data were erased, ever. */
	bool is_in_log;  /* Others may be in the log, and are not noted yet. */
	bool is_unnoted; /* A witness's disk is too full to note an erasure. */
	rk_index learnt; /* The leader's last snapshot that was examined. */
	enum erasing_stage stage;
	bool is_busy;      /* The janitor removes files now. */
	uint64_t retry_ms; /* Check again then. */
	uint64_t seq;      /* Until this is on disk, the data may be written. */
	/* The newest segment that may have the data; 0: that is not known
	 * yet. */
	uint64_t segment;
	rk_index upto; /* The last entry that may be in `segment`. */
};

/* Whether the log, or the history, may still have erased data. */
static inline bool
erasing_is_in_log(const struct erasing *e)
{
	return e->is_in_log || e->stage == ERASING_FILES ||
	       e->stage == ERASING_SEGMENT;
}

#endif /* NODE_ERASURES_H */
