/* dispatch.h - the leader gives the workers of groups their next jobs.
 *
 * It applies the steps of workers (records/position_step.h) to a draft of their
 * group's position, and writes each draft once. A step is applied again when
 * that write is over, until it changes nothing. So a write that is lost needs
 * no handling, and no state outlasts a tick.
 *
 * The leader refuses each unusual step. The worker then writes the position
 * itself, and finds out what is wrong. */

#ifndef MEMBER_QUEUE_DISPATCH_H
#define MEMBER_QUEUE_DISPATCH_H

#include "member/node/node.h"
#include "records/position_step.h"

struct dispatch_order {
	char group[LIMIT_KEY_BYTES + 1];
	char lease[LIMIT_KEY_BYTES + 1]; /* The worker's key. */
	rk_index selection;              /* The entry that the worker knows. */
	struct position_step step;
	/* The position that it has last changed; 0: none. */
	rk_index changed;
};

/* The drafts of a tick. A zeroed structure is valid. */
struct dispatch {
	struct draft *drafts;
	size_t count, cap;
};

enum dispatch_result {
	DISPATCH_WAITS,    /* Ask again when more entries are applied. */
	DISPATCH_SEARCHES, /* Ask again at once. */
	DISPATCH_DONE,     /* There is nothing more to change. */
	DISPATCH_REFUSED,  /* See `why`. */
};

/* Call this on the leader, for any number of orders; and dispatch_write() in
 * the same tick. */
enum dispatch_result dispatch_apply(struct node *n, struct dispatch *d,
				    struct dispatch_order *o,
				    struct rk_error *why);
void dispatch_write(struct node *n, struct dispatch *d);

/* Whether a write that this member began after the order arrived is committed,
 * which proves that it still led then. */
bool dispatch_is_proven(const struct node *n, const struct dispatch_order *o);

/* Append the group's position, and whether it is paused, as JSON. */
RK_CHECKED enum rk_code dispatch_report(struct node *n,
					const struct dispatch_order *o,
					struct bytes *out,
					struct rk_error *err);

#endif /* MEMBER_QUEUE_DISPATCH_H */
