/* put_back.h - members whose data directory was restored from an old copy.
 *
 * This happens when somebody restores a backup of the machine or the file
 * system. The core detects it (see core_owed()). The functions here store this
 * for the next start, and report it. */

#ifndef NODE_PUT_BACK_H
#define NODE_PUT_BACK_H

#include "node/node.h"

/* After a power cut, the last write may have been acknowledged and then
 * damaged. But nearly always it was just unfinished, and a member that is gone
 * for good must not stop the others. So DEBT_TORN expires after this many
 * election timeouts, if there is no leader. */
#define PUT_BACK_TORN_TIMEOUTS 100

/* Call this at the start: it sets n->owed, for struct core_start. */
RK_CHECKED enum rk_code put_back_read(struct node *n, struct rk_error *err);

/* Call this after each step, before messages are sent: it stores core_owed() if
 * that has changed. */
void put_back_follow(struct node *n);

/* Before there is a core: the log may have lost entries up to `owed` to damage.
 * Store that before they are given up. */
RK_CHECKED enum rk_code put_back_owe(struct node *n, struct log_end owed,
				     enum debt debt, struct rk_error *err);

/* Why this member owes entries. */
const char *put_back_reason(const struct node *n);

/* Report that `member` is in an earlier state, as this leader has found. */
void put_back_found(const struct node *n, rk_id member);

#endif /* NODE_PUT_BACK_H */
