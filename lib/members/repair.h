/* repair.h - repair a damaged log, before the member takes part.
 *
 * Lost entries come from the history, or else from other members. While the
 * member asks them, it has no core. It answers only their requests and GET
 * /v1/status, so members that are all damaged can help one another. Then it
 * starts again, with a whole log.
 *
 * The directory stays as it is while it has whole entries behind a hole, as
 * they may be the last copy. That another member has the same indexes proves
 * nothing: its disk may be damaged, too, or it is a witness. So the repair ends
 * only with the missing lines, with a copy of a newer log, or with a snapshot
 * in hand.
 *
 * A member that has lost only the end of its log may continue without it. It
 * owes these entries then, as if its directory was put back (node/put_back.h).
 */

#ifndef MEMBERS_REPAIR_H
#define MEMBERS_REPAIR_H

#include "node/node.h"

/* The log could not be opened because of `*err`; `is_torn`: only its last write
 * is incomplete. `initial` are the members unless snapshot or log name them.
 *
 * After RK_OK the log is whole, or n->repair is set and has taken `*snapshot`:
 * the others must be asked. RK_CORRUPT: a person is needed. */
RK_CHECKED enum rk_code repair_begin(struct node *n,
				     struct snapshot_header *snapshot,
				     const struct configuration *initial,
				     bool is_torn, struct rk_error *err);

/* A snapshot that covers the entry `index`, from the member at `url`. */
struct repair_need {
	rk_index index; /* 0: none is needed. */
	char url[LIMIT_URL_BYTES];
};

/* What the next start must fetch first, as others have the missing entries only
 * in a snapshot. `r` may be NULL. */
struct repair_need repair_need(const struct repair *r);

/* The snapshot that repair_need() names could not be fetched, perhaps as the
 * other member needs this one's help. So answer requests for a while before the
 * next attempt. */
void repair_postpone_need(struct repair *r);

/* After outbound_close(). NULL is fine. */
void repair_free(struct repair *r);

/* Take the next step; call this at least every REPAIR_TICK_MS. True: start the
 * member again, unless n->ending.fatal is set. */
#define REPAIR_TICK_MS 50
bool repair_tick(struct node *n);

/* Answer any request while n->repair is set. */
void repair_handle(void *node, struct inbound_request *r);

/* GET /v1/peer/log at a member that runs. */
void repair_handle_log(struct node *n, struct inbound_request *r);

#endif /* MEMBERS_REPAIR_H */
