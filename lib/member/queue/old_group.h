/* old_group.h - convert a group that workers of release 0.10.0 have written.
 *
 * The table reads the old keys of jobs as they are (job_rows.h). So only the
 * head is written anew, once no old worker is left. */

#ifndef MEMBER_QUEUE_OLD_GROUP_H
#define MEMBER_QUEUE_OLD_GROUP_H

#include "member/queue/queue_batch.h"

/* A worker that keeps the group from being converted; or NULL. */
const struct queue_lease *old_group_worker(const struct job_group *g);

/* Add the entries for the next part of the conversion, if there are any now.
 * Call this like the functions of group_setup.h, while the head is old. */
void old_group_convert(struct job_source *s, struct queue_batch *b);

#endif /* MEMBER_QUEUE_OLD_GROUP_H */
