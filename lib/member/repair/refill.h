/* refill.h - get a snapshot from another member, if this one has lost its own.
 *
 * This happens during startup, before there is a core. The log is complete, so
 * the member still has its vote and all entries that it has acknowledged. Only
 * the entries in the lost snapshot are missing. Any snapshot of the cluster
 * that reaches the beginning of the log has them. A repair of the log needs a
 * snapshot, too, if the others no longer have the missing lines. */

#ifndef MEMBER_REPAIR_REFILL_H
#define MEMBER_REPAIR_REFILL_H

#include "member/node/node.h"

/* Ask the other members for some seconds, until one sends a snapshot of this
 * cluster that covers the entries up to `base`, after which the log starts. The
 * snapshot is stored in the data directory. This call blocks. RK_ABSENT: no
 * member has one. */
[[nodiscard]] enum rk_code refill(struct node *n, rk_index base,
				  struct rk_error *err);

/* Like refill(), but ask only the member at `url`, and only once. */
[[nodiscard]] enum rk_code refill_once(struct node *n, const char *url,
				       rk_index base, struct rk_error *err);

#endif /* MEMBER_REPAIR_REFILL_H */
