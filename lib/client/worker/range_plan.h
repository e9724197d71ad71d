/* range_plan.h - what becomes of a worker's range.
 *
 * A worker does not always know its range: another of its threads may have cut
 * it, and a step may have taken effect without an answer. So a plan names
 * entries, and yields a step for whatever is left of the range. */

#ifndef CLIENT_WORKER_RANGE_PLAN_H
#define CLIENT_WORKER_RANGE_PLAN_H

#include "client/worker/group_state.h"

/* The entries of `range` before `keep`, or else before `give`, are done. */
struct range_plan {
	/* As it was last seen; `from` is 0 if there is none. `worker` is valid
	 * in any case. */
	struct position_range range;
	struct position_range keep; /* For its `worker`; `from` 0: none. */
	rk_index give; /* The rest begins here; 0: there is none. */
	rk_index heir; /* The worker of the rest. */
};

/* Carry the plan out, and take jobs as `wish` says. Afterwards `plan->range` is
 * what the worker still has of it. A new range is only in `g`. */
RK_CHECKED enum rk_code
range_plan_carry_out(struct rk_client *client, struct group_state *g,
		     struct range_plan *plan, struct position_step wish,
		     const struct group_taker *taker, struct rk_error *err);

#endif /* CLIENT_WORKER_RANGE_PLAN_H */
