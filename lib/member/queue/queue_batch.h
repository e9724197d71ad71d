/* queue_batch.h - the entries that the leader writes for a group at once.
 *
 * They are one proposal, so the leader refuses all or none. A leader that falls
 * may still commit any prefix. */

#ifndef MEMBER_QUEUE_QUEUE_BATCH_H
#define MEMBER_QUEUE_QUEUE_BATCH_H

#include "member/leader/append_body.h"
#include "member/queue/job_source.h"
#include "member/queue/queue_step.h"

/* A zeroed structure is valid and empty. */
struct queue_batch {
	struct append_body body;
	bool uses_reserve; /* As in struct own_entry. */
	size_t entry_cap, key_cap, delete_cap;
};

/* Add an entry, and return the buffer to which its data are to be appended. */
struct bytes *queue_batch_put(struct queue_batch *b, struct slice key);
void queue_batch_delete(struct queue_batch *b, struct slice key);
void queue_batch_put_head(struct queue_batch *b, const char *group,
			  const struct queue_head *head);

/* Add the writes of a step on the view of `s`. If one cannot be made, this sets
 * `s->error`. */
void queue_batch_add_plan(struct queue_batch *b, struct job_source *s,
			  const struct queue_plan *p);

/* Queue the entries, if there are any, for the log; or drop them. Both leave
 * `b` empty. */
void queue_batch_send(struct node *n, struct queue_batch *b);
void queue_batch_close(struct queue_batch *b);

#endif /* MEMBER_QUEUE_QUEUE_BATCH_H */
