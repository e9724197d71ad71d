/* old_group.h - convert a group that workers of release 0.10.0 have written.
 *
 * The leader converts each such group by itself. The table reads the old keys
 * of jobs as they are (job_rows.h), so a conversion has three parts:
 *
 *   1. Wait until the old leases have run out, as their jobs may be running.
 *      The leader refuses to renew them.
 *   2. Finish what the old workers have left half done: count the losses, set
 *      jobs aside, and delete stale keys. This may take several batches.
 *   3. Write the head.
 *
 * The second part writes only what an old worker could have written. So if the
 * leader falls after any entry, the group is still a valid old one. */

#ifndef MEMBER_QUEUE_OLD_GROUP_H
#define MEMBER_QUEUE_OLD_GROUP_H

#include "member/queue/queue_batch.h"

/* Whether the group is to be converted. One without a readable selection needs
 * a worker's join first. */
bool old_group_is_pending(const struct job_group *g);

/* RK_REJECTED: an old lease keeps the group from being converted. */
[[nodiscard]] enum rk_code old_group_check_leases(const struct job_group *g,
						  struct rk_error *err);

/* Add the entries for the next part of the conversion. Call this like the
 * functions of group_setup.h, while the group is pending, has no old lease, and
 * no row is unread. If the log cannot be read, this sets `s->error`. */
void old_group_convert(struct job_source *s, struct queue_batch *b);

#endif /* MEMBER_QUEUE_OLD_GROUP_H */
