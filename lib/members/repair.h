/* repair.h - repair a damaged log, before the member takes part.
 *
 * Lost entries come from the history, or else from other members. While the
 * member asks them, it has no core. It answers only their requests and GET
 * /v1/status, so members that are all damaged can help one another. Then it
 * starts again, with a whole log.
 *
 * A member may also continue without some entries if another one has them. It
 * owes them then, as if its directory was put back (node/put_back.h). */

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

/* After outbound_close(). NULL is fine. */
void repair_free(struct repair *r);

/* Take the next step; call this at least every REPAIR_TICK_MS. True: the log is
 * whole, or n->ending.fatal says why not. */
#define REPAIR_TICK_MS 50
bool repair_tick(struct node *n);

/* Answer any request while n->repair is set. */
void repair_handle(void *node, struct inbound_request *r);

/* GET /v1/peer/log at a member that runs. */
void repair_handle_log(struct node *n, struct inbound_request *r);

#endif /* MEMBERS_REPAIR_H */
