/* idle_workers.h - call one idle worker for each new job of a group.
 *
 * An idle worker polls the log for its next jobs, and names its group. A member
 * holds all polls of a group, and ends only one for each job that nobody has
 * claimed. If the oldest job then stays unclaimed, as the worker may be frozen,
 * the member calls four times as many every 50 ms. It also calls workers for
 * jobs that were returned, and one if jobs have begun to wait for a retry.
 *
 * A call grants nothing: the worker claims its jobs as usual (claims_api.h). A
 * poll is only delayed, and skips only entries that are claimed or are no jobs.
 * Whenever anything is unusual, the poll goes on like any other.
 *
 * The polls wait at any member, and not only at the leader, as a follower has
 * too few connections to the leader to forward those of all its workers. */

#ifndef MEMBER_API_IDLE_WORKERS_H
#define MEMBER_API_IDLE_WORKERS_H

#include "member/node/node.h"

struct idle_group;

void idle_workers_open(struct node *n);
void idle_workers_close(struct node *n); /* After all polls have left. */

/* Enter `r`, a poll from the entry `from` on, into the group of its parameters
 * `group`, `selection` and `retries`. NULL: it has none that it may use. */
struct idle_group *idle_group_enter(struct node *n,
				    const struct inbound_request *r,
				    rk_index from);
void idle_group_leave(struct idle_group *g); /* `g` may be NULL. */

enum idle_turn {
	IDLE_WAITS,     /* Ask again after an entry, or at `*check_ms`. */
	IDLE_IS_CALLED, /* Answer it now, also without entries. */
	IDLE_IS_ALONE,  /* The group cannot be read: it polls like any other. */
};

/* Decide on the poll `r`. This may move `*next`, the first entry that the poll
 * reads, forward; and `*check_ms` back. */
enum idle_turn idle_group_ask(struct node *n, struct idle_group *g,
			      const struct inbound_request *r, rk_index *next,
			      uint64_t *check_ms);

#endif /* MEMBER_API_IDLE_WORKERS_H */
