/* old_group.c - convert a group that workers of release 0.10.0 have written. */

#include "member/queue/old_group.h"

const struct queue_lease *
old_group_worker(const struct job_group *g)
{
	for (size_t i = 0; g->head.is_old && i < g->lease_count; i++) {
		if (g->leases[i].is_old)
			return &g->leases[i];
	}
	return NULL;
}

void
old_group_convert(struct job_source *s, struct queue_batch *b)
{
	const struct job_group *const g = s->group;
	struct queue_head head = g->head;

	if (old_group_worker(g) != NULL || g->rows.counts[ROW_UNREAD] > 0)
		return;
	head.is_old = false;
	queue_batch_put_head(b, g->name, &head);
}
