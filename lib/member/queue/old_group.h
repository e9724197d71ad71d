/* old_group.h - convert a group that workers of release 0.10.0 have written.
 *
 * The table reads the old keys of jobs as they are (job_rows.h). So a
 * conversion has three parts, each of which may take several batches:
 *
 *   1. Once a new worker has joined, end each old lease that has no claim.
 *   2. When none is left, finish what the old workers have left half done:
 *      count the losses, set jobs aside, and delete stale keys.
 *   3. Write the head.
 *
 * The second part writes only what an old worker could have written. So if the
 * leader falls after any entry, the group is still a valid old one. */

#ifndef MEMBER_QUEUE_OLD_GROUP_H
#define MEMBER_QUEUE_OLD_GROUP_H

#include "member/queue/queue_batch.h"

/* A worker that keeps the group from being converted; or NULL. */
const struct queue_lease *old_group_worker(const struct job_group *g);

/* A worker that waits for the conversion; or NULL. */
const struct queue_lease *old_group_new_worker(const struct job_group *g);

/* Add the entries for the next part of the conversion, if there are any now.
 * Call this like the functions of group_setup.h, while the head is old and no
 * row is unread. If the log cannot be read, this sets `s->error`. */
void old_group_convert(struct job_source *s, struct queue_batch *b);

#endif /* MEMBER_QUEUE_OLD_GROUP_H */
