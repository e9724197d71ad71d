/* keep_groups.h - what forgetting does to the groups of raft-each(1).
 *
 * A job of the head (queue/queue_head.h) needs its entry. A group without jobs
 * seldom writes its head, and never if it has no worker. So the leader moves it
 * past the entries that are not its jobs before they are forgotten.
 *
 * Every cut stops at the first job of a group's head, unless an operator forces
 * it. Then the leader makes that job a free range, which proves the loss when
 * the entry is gone: see queue_view_is_lost().
 *
 * A waiting job gets a copy before any cut. If that cannot be made, the job
 * stops the cut like one of the head, and its record proves a forced loss. */

#ifndef MEMBER_RETENTION_KEEP_GROUPS_H
#define MEMBER_RETENTION_KEEP_GROUPS_H

#include "member/leader/changes.h"

/* Lower `*first` to the first entry that a group needs, and name that group in
 * the `hold` of the change `c`. This reads the groups once for each change.
 * RK_REJECTED: ask again in the next pass. */
[[nodiscard]] enum rk_code keep_groups(struct node *n, struct change *c,
				       rk_index *first, struct rk_error *err);

/* Like keep_groups(), as the last step before the cut: read the groups again,
 * and wait until their new heads and copies are written. A group that cannot
 * write them lowers `*first`, too. On full disks, only a client's request
 * writes them, while the log's reserve has room. */
[[nodiscard]] enum rk_code keep_groups_prepare(struct node *n, struct change *c,
					       rk_index *first,
					       struct rk_error *err);

void keep_groups_close(struct node *n);

#endif /* MEMBER_RETENTION_KEEP_GROUPS_H */
