/* keep_groups.h - what forgetting does to the groups of raft-each(1).
 *
 * Workers get no copies, and exit if any entry from their group's position on
 * is forgotten. A group without jobs seldom writes its position, and never if
 * it has no worker. So the leader moves it past the entries that are not its
 * jobs before they are forgotten.
 *
 * Rules stop at a group's first job. A plain `keep` and an operator's request
 * do not. Then the leader makes that job a range without a worker, which proves
 * the loss when the entry is gone: see position_loss(). */

#ifndef MEMBER_RETENTION_KEEP_GROUPS_H
#define MEMBER_RETENTION_KEEP_GROUPS_H

#include "member/leader/changes.h"

#define KEEP_GROUPS_WHY_BYTES (LIMIT_KEY_BYTES + 64)

/* For rules: lower `*first` to the position of each group, and begin to move
 * the groups that have no job there. `why` names a group that stays in the way,
 * or is "". The table of keys must be complete, and the leader up to date.
 * RK_REJECTED: ask again in the next pass. */
RK_CHECKED enum rk_code keep_groups(struct node *n, struct change *c,
				    rk_index *first,
				    char why[KEEP_GROUPS_WHY_BYTES],
				    struct rk_error *err);

/* The change `c` will forget the entries before `first` in any case: make each
 * position show whether its group loses jobs. RK_REJECTED: ask again in the
 * next pass. A damaged entry leaves a position as it is, and so does a full
 * disk, unless a client has asked and the log's reserve has room. */
RK_CHECKED enum rk_code keep_groups_prepare(struct node *n, struct change *c,
					    rk_index first,
					    struct rk_error *err);

/* The leader has forgotten entries by itself: warn of the groups that had not
 * done them in the last keep_groups_prepare(). Rules leave no such group. */
void keep_groups_warn(struct node *n);

/* Warn once if there is a group whose jobs the setting does not protect. */
void keep_groups_tick(struct node *n);

void keep_groups_close(struct node *n);

#endif /* MEMBER_RETENTION_KEEP_GROUPS_H */
