/* claim.h - a worker's lease, its claimed jobs, and what it has yet to report.
 *
 * The caller's thread takes jobs and ends them. While it runs one, the thread
 * of the lease reports: first when the claim has taken too long, and then each
 * second. It returns the jobs that have not begun, and learns of a cancel.
 * That thread also ends the leases of workers that have died on this host.
 *
 * The two threads do not wait for each other's requests. Each take carries all
 * outcomes that no reply has confirmed, and the leader counts each once. */

#ifndef CLIENT_WORKER_CLAIM_H
#define CLIENT_WORKER_CLAIM_H

#include "client/worker/life.h"
#include "client/worker/take.h"

/* The time between two heartbeats. For so long after a take was sent, its reply
 * shows well enough that no job is cancelled or erased. */
#define CLAIM_HEARTBEAT_MS 1000

/* Times are those of clock_boot_ms(). */
struct claim {
	/* These are constant while the lease's thread runs. */
	const char *group;
	const struct rk_worker_options *options;
	char lease[RK_KEY_BYTES + 1]; /* Its key; "": the worker has left. */
	struct rk_lock *lock;         /* Null: the lease is not renewed. */

	/* While the lease's thread runs, only that thread changes this. */
	struct life life;

	/* Only the caller's thread uses these. */
	bool has_sound_team; /* As its last reply has said. */

	/* Only the caller's thread changes the queue, and only while it has no
	 * job left. */
	struct job_queue queue;

	pthread_mutex_t mutex; /* For the rest. */
	uint64_t number;
	/* The entries of the queue before `at` have ended, but those from
	 * `done_from` on have no outcome yet. The next `count` entries are the
	 * current run. Those from `end` on are returned. */
	size_t done_from, at, count, end;
	bool is_running;       /* The caller has the current run. */
	bool is_cancelled;     /* The lock says so of the current run. */
	uint64_t confirmed_ms; /* When the last answered take was sent. */
	struct outcome *outcomes;
	size_t outcome_count, outcome_cap;
	uint64_t reported_count; /* All outcomes before these. */
	/* For the caller's thread: texts with a NUL, each after a byte that is
	 * 1 for a warning. */
	struct bytes notices;
};

/* `group` and `options` must outlive the claim. */
void claim_init(struct claim *c, const char *group,
		const struct rk_worker_options *options);

/* In a forked child, `is_own` is false. */
void claim_close(struct claim *c, bool is_own);

/* Call `options->notice` for what has happened since the last call. */
void claim_tell(struct claim *c);

/* ---- the lease ---- */

/* Begin to work under a new lease. The worker must have left. */
[[nodiscard]] enum rk_code claim_adopt(struct claim *c,
				       struct rk_client *client,
				       const struct lock_grant *lease,
				       struct rk_error *err);

/* Report all outcomes, return the other jobs, and delete the lease. No run may
 * be under way. After a failure this can be called again. */
[[nodiscard]] enum rk_code
claim_leave(struct claim *c, struct rk_client *client, struct rk_error *err);

/* ---- takes ---- */

/* Report all outcomes, and get a new claim. The last one must have no job left.
 * Unless its jobs have ended within `cut_ms`, the rest is returned. `*reply` is
 * valid until the client's next call. */
[[nodiscard]] enum rk_code claim_take(struct claim *c, struct rk_client *client,
				      struct take take, uint64_t cut_ms,
				      struct take_reply *reply,
				      struct rk_error *err);

/* Report all outcomes, and keep the claim. If a job is cancelled or the group
 * is paused, the jobs that have not begun are returned. */
[[nodiscard]] enum rk_code
claim_report(struct claim *c, struct rk_client *client, struct rk_error *err);

/* Whether the next run needs claim_report() first: the last reply is too old,
 * or many outcomes have gathered. */
bool claim_must_report(struct claim *c);

/* Whether a run has ended, and no reply has confirmed that yet. */
bool claim_has_outcomes(struct claim *c);

/* ---- runs ---- */

/* Make the next entries the current run, unless there is one. Returns its first
 * entry; null: no job is left. */
const struct queued_entry *claim_choose(struct claim *c);

/* Begin the current run, or shorten it, with at most `most` entries. Returns
 * how many it has; 0: it was returned meanwhile. */
size_t claim_begin(struct claim *c, size_t most);

/* End the current run with the `kind`, `end`, `number` and `message` of `how`.
 * Returns whether it has ended as cancelled, which is no failure. */
bool claim_end(struct claim *c, struct outcome how);

/* Return the jobs that have not begun, with the next take. */
void claim_return_rest(struct claim *c);

#endif /* CLIENT_WORKER_CLAIM_H */
