/* put_back.h - members whose data directory was restored from an old copy.
 *
 * This happens when somebody restores a backup of the machine or the file
 * system. The core detects it (see core_owed()). The functions here store this
 * for the next start, and report it.
 *
 * DIR/put-back has the last entry that the member may have confirmed:
 * {"index":N,"term":N}, with "debt":1 after damage or "debt":2 after a torn
 * write. The file has a copy (store/twin.h), and is removed once the member has
 * caught up. */

#ifndef MEMBER_STORAGE_PUT_BACK_H
#define MEMBER_STORAGE_PUT_BACK_H

#include "member/node/node.h"

/* Call this at the start: it sets n->owed, for struct core_start. */
[[nodiscard]] enum rk_code put_back_read(struct node *n, struct rk_error *err);

/* Call this after each step, before messages are sent: it stores core_owed() if
 * that has changed. */
void put_back_follow(struct node *n);

/* Before there is a core: the log may have lost entries up to `owed` to damage.
 * Store that before they are given up. */
[[nodiscard]] enum rk_code put_back_owe(struct node *n, struct log_end owed,
					enum debt debt, struct rk_error *err);

/* For the status: append what this member owes, and why. */
void put_back_describe(const struct node *n, struct bytes *text);

/* Report that `member` is in an earlier state, as this leader has found. */
void put_back_found(const struct node *n, rk_id member);

#endif /* MEMBER_STORAGE_PUT_BACK_H */
