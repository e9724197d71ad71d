/* take.h - the two requests of a worker: join a group, and take jobs.
 *
 * raft-http(5) describes both. Nothing here has state. */

#ifndef CLIENT_WORKER_TAKE_H
#define CLIENT_WORKER_TAKE_H

#include "client/client.h"
#include "client/worker/job_queue.h"

/* The most jobs in a claim. */
#define TAKE_JOBS_MOST 10000

struct joined {
	struct lock_grant lease;
	rk_index position; /* Of the group. */
	rk_index first;    /* The oldest entry of the log. */
	bool is_created, has_new_key;
};

/* A join whose reply is lost is sent again, and its first lease expires unused.
 * RK_REJECTED: the cluster cannot take the worker now. */
[[nodiscard]] enum rk_code take_join(struct rk_client *client,
				     const char *group,
				     const struct rk_worker_options *options,
				     struct joined *joined,
				     struct rk_error *err);

/* How the entries [index, last] have left a claim. */
struct outcome {
	uint64_t claim;
	rk_index index, last;
	enum { OUTCOME_DONE, OUTCOME_RETURNED, OUTCOME_FAILED } kind;
	/* These are for OUTCOME_FAILED. */
	enum rk_job_end end;
	int number;
	char message[RK_JOB_MESSAGE_BYTES + 1];
	struct run_counts before;
};

/* Append the line of an outcome to the body of a take. */
void take_put_outcome(struct bytes *body, const struct outcome *outcome);

struct take {
	uint64_t most; /* 0: it only reports, and renews the lease. */
	uint64_t wait_ms;
	bool drains, leaves;
};

/* It is valid until the client's next call. */
struct take_reply {
	uint64_t claim; /* 0: the worker has none. */
	uint64_t pause_ms;
	bool is_paused, is_drained, has_skipped;
	bool has_sound_team; /* Besides the worker's own. */
	rk_index failed_after;
	const json_t *ranges, *cancel, *ended;
	struct slice lines;
};

/* Send a take for the worker whose lease is the key `lease`. */
[[nodiscard]] enum rk_code take_send(struct client *c, const char *lease,
				     struct take take, struct slice body,
				     struct take_reply *reply,
				     struct rk_error *err);

/* Whether the last take has failed because the worker's lease is gone. */
bool take_has_lost_lease(const struct client *c, enum rk_code rc);

/* The word for an end, such as "status"; and the reverse. False: there is no
 * such end. */
const char *take_end_name(enum rk_job_end end);
bool take_read_end(const char *name, enum rk_job_end *end);

/* A number of an object in the reply; 0 if it is missing. */
uint64_t take_number(const json_t *object, const char *name);

#endif /* CLIENT_WORKER_TAKE_H */
