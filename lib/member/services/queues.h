/* queues.h - as the leader, decide the requests for the groups of raft-each(1).
 *
 * Each group has one batch in flight at most. When that is over, its requests
 * are given to queue_step() again, until they change nothing. A group makes a
 * step only if a request arrives, one of its keys changes, a job is appended
 * while a take waits, or a time is due. So idle groups cost an append one test
 * each.
 *
 * The takes of idle workers wait here, and each new job goes to one of them. So
 * a job costs the same with 2 idle workers as with 200. A worker that freezes
 * while it waits may still get a job, which then waits for that lease. */

#ifndef MEMBER_SERVICES_QUEUES_H
#define MEMBER_SERVICES_QUEUES_H

#include "member/queue/group_setup.h"
#include "net/wire/problem.h"

struct queue_request;

enum queue_verdict {
	/* The applied entries have the request's effect. This member may have
	 * been deposed, so the reply needs a confirmation. */
	QUEUE_DONE,
	QUEUE_REFUSED,   /* See `problem` and `why`. */
	QUEUE_ELSEWHERE, /* This member no longer leads, or is stopping. */
};

struct queue_client {
	/* The request is over, and belongs to the client again. */
	void (*end)(struct node *n, struct queue_request *q,
		    enum queue_verdict verdict);
	bool (*has_left)(const struct queue_request *q);
	void (*free)(struct queue_request *q); /* Without a reply. */
};

/* Fill the first part, and zero the rest. */
struct queue_request {
	const struct queue_client *client;
	enum queue_request_kind {
		REQUEST_TAKE,
		REQUEST_CHANGE,
		REQUEST_JOIN,
		REQUEST_REMOVE, /* It has `change.seen` and `is_forced`. */
	} kind;
	uint64_t until_ms; /* When it is refused, as its outcome is unknown. */
	/* Of a take or a join: the last part of the lease's key. */
	char worker[LIMIT_KEY_BYTES + 1];
	struct queue_take take; /* Without its `lease`. */
	uint64_t hold_ms;       /* Until then, a take waits for jobs; */
	bool drains; /* with this, only if the group has some left. */
	struct queue_change change;
	bool is_forced; /* A removal discards unfinished jobs. */
	struct queue_join {
		struct group_wish wish;
		struct queue_lease lease;
		uint64_t ttl_ms;
		char by[LIMIT_AUTHOR_BYTES + 1];
	} *join;

	/* The results, beside those of `change` and `join->wish`. */
	bool has_written; /* A batch with its effects was proposed. */
	bool has_skipped; /* A take has passed forgotten jobs. */
	enum problem_kind problem;
	struct rk_error why;

	/* The rest is private. */
	struct queue_request *next;
	uint64_t came_ms;
	bool is_over, is_held;
	enum queue_verdict verdict;
	/* A change's batch follows this head; valid if it `is_writing`. */
	bool is_writing;
	rk_index after_head;
};

/* Decide `q` for this group. The cluster's version must be VERSION_QUEUES,
 * and the name at most JOB_KEY_GROUP_BYTES long. */
void queues_submit(struct node *n, const char *group, struct queue_request *q);

/* Get a name's part of the table, up to date, on any data member. RK_NO_LEADER:
 * the member cannot read its keys now. */
[[nodiscard]] enum rk_code queues_read_group(struct node *n, const char *group,
					     struct job_group **g,
					     struct rk_error *err);

/* Open the source of a group that exists, for a reply. It fails like
 * queues_read_group() and group_setup_check(). */
[[nodiscard]] enum rk_code queues_open_source(struct node *n, const char *group,
					      struct job_source *s,
					      struct rk_error *err);

/* Give `cut` to the next steps of a group that is read, and has a new head. It
 * replaces an earlier one, and is dropped when it is done, or after some
 * seconds. So look at the group again later. */
void queues_prepare_cut(struct node *n, struct job_group *g,
			const struct queue_cut *cut);

/* Whether a batch of the group may be in flight. If not, the caller may write
 * one that ends with the head. */
bool queues_is_writing(const struct node *n, const struct job_group *g);

/* These entries were applied, and are in the table of keys. */
void queues_applied(struct node *n, struct slice lines, rk_index from,
		    uint64_t count, const struct machine_reply *replies);

void queues_open(struct node *n);
void queues_close(struct node *n);
void queues_tick(struct node *n);
/* Call this just before entries are proposed. If a single job is among them,
 * and a take waits for it, the head with its claim follows it in the same
 * batch. So an idle worker gets the job after one flush. */
void queues_ride_tick(struct node *n);
uint64_t queues_deadline_ms(const struct node *n);

#endif /* MEMBER_SERVICES_QUEUES_H */
