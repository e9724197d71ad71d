/* keep_groups.h - the groups of raft-each(1) limit what rules may forget.
 *
 * Workers get no copies, and exit if any entry from their group's position on
 * is forgotten. A group without jobs seldom writes its position, and never if
 * it has no worker. So the leader moves it when it is in the way. */

#ifndef API_KEEP_GROUPS_H
#define API_KEEP_GROUPS_H

#include "node/node.h"

#define KEEP_GROUPS_WHY_BYTES (LIMIT_KEY_BYTES + 64)

/* Lower `*first` to the position of each group, and begin to move the groups
 * that have no job there. `why` names a group that stays in the way, or is "".
 * The table of keys must be complete, and the leader up to date. */
RK_CHECKED enum rk_code keep_groups(struct node *n, rk_index *first,
				    char why[KEEP_GROUPS_WHY_BYTES],
				    struct rk_error *err);

#endif /* API_KEEP_GROUPS_H */
