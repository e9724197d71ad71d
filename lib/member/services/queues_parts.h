/* queues_parts.h - a group at the leader, for queues*.c. */

#ifndef MEMBER_SERVICES_QUEUES_PARTS_H
#define MEMBER_SERVICES_QUEUES_PARTS_H

#include "base/prng.h"
#include "member/leader/newcomer.h"
#include "member/services/queues.h"

/* A group that has requests, workers, or something to be written. */
struct queue {
	struct job_group *group;
	struct queue_request *requests, **requests_end; /* The oldest first. */
	struct bytes
		last_key; /* Of the batch in flight; empty: there is none. */
	struct job_gap gap;
	rk_index gap_selection; /* The entry for which `gap` holds. */
	bool has_news;          /* It selects an entry that is being applied. */
	bool has_seen_erasures; /* Since the table of jobs was loaded. */
	struct kept_jobs kept;  /* For a group that is being created. */
	uint64_t kept_until_ms;
	struct queue_cut cut;
	rk_index cut_selection; /* The entry for which `cut` holds. */
	uint64_t cut_until_ms;

	/* When its next turn is due. */
	bool is_blocked;  /* After the next entry is applied. */
	uint64_t wake_ms; /* Then; 0: never. */
	bool is_ready;    /* At once. */

	struct queue *next, **link; /* Among all. */
	struct queue *next_ready;
};

/* End a request after the group's turn. */
void queue_request_end(struct queue_request *q, enum queue_verdict verdict);

/* Decide what can be decided now, and set when the next turn is due. This
 * member leads, and may use its table of jobs. */
void queue_turn(struct node *n, struct queue *q, struct prng *prng);

/* Claim `job` for a take that waits, if nothing else is to be written. The
 * conditions are those of queue_turn(), and the group has had its turn. */
void queue_ride(struct node *n, struct queue *q, const struct newcomer *job);

#endif /* MEMBER_SERVICES_QUEUES_PARTS_H */
