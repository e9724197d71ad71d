/* erasures.h - which data are erased, and which files may still have them.
 *
 * Whatever writes, sends or repairs entries must respect that. The work itself
 * is done in snapshots/erase.c. */

#ifndef MEMBER_HISTORY_ERASURES_H
#define MEMBER_HISTORY_ERASURES_H

#include "entry/erased.h"

struct erasures {
	struct erased_list done; /* Erased in the history. */
	/* The log may have erased data, and DIR/erasing does not say so yet. */
	bool is_in_log;
	bool is_unnoted; /* The disk is too full to note an erasure. */
	/* An erasure is noted, but the log still writes to the segment that may
	 * have its data. */
	bool awaits_segment;
};

/* Whether entries that the log takes now are dropped with erased data. */
static inline bool
erasures_taint_log(const struct erasures *e)
{
	return e->is_in_log || e->awaits_segment;
}

#endif /* MEMBER_HISTORY_ERASURES_H */
