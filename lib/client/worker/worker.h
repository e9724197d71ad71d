/* worker.h - the state of a worker, shared by worker*.c.
 *
 * A job passes from the log to its end like this; each file holds one rule:
 *
 *   worker_lease.c    Only a worker whose key has a lease claims or writes.
 *   worker_begin.c    A group has one choice of keys, and one position.
 *   worker_claim.c    A job stays in one range of that until it has ended.
 *   worker_fetch.c    Only the entries of the group's keys are jobs.
 *   cutter.c          A range that takes too long returns its unstarted jobs.
 *   long_run.c        A first run that takes long is recorded.
 *   worker_tries.c    Each run after the first is recorded before it starts.
 *                     A job that fails gets a key, to wait or to be set aside.
 *   worker_retries.c  Whoever first records the next try has a waiting job.
 *   brake.c           A failing host leaves last tries to others, and waits.
 *   worker_note.c     Once a minute, a success is noted for the checks.
 *   failed_list.c     A job that is set aside stays until a user decides.
 *
 * After any failure a worker returns what it holds, and joins again with a new
 * lease. So no request of the old lease can harm the new one. */

#ifndef CLIENT_WORKER_WORKER_H
#define CLIENT_WORKER_WORKER_H

#include <sys/types.h>

#include "client/worker/brake.h"
#include "client/worker/cutter.h"
#include "client/worker/job_mirror.h"
#include "client/worker/long_run.h"

/* The longest wait, after which a worker looks at all that may have changed. */
#define WORKER_WAIT_MS 1000

/* Where the entries of the queue come from. */
enum worker_source {
	SOURCE_FRESH,    /* None of them has run. */
	SOURCE_RETURNED, /* A range that a worker has given back. */
	SOURCE_LOST,     /* The range of a worker that has lost its key. */
	SOURCE_RETRY,    /* A retry key; it has no range. */
};

struct worker_lease {
	char key[KEY_CALLS_BYTES];
	const char *name;     /* The last part of `key`. */
	struct rk_lock *lock; /* NULL: it has none. */
	rk_index entry;       /* Of the last one. */
	/* The cluster's time when `entry` was written, and the local time just
	 * after; `time_ms` is 0 until it is needed. */
	uint64_t time_ms, taken_ms;
};

struct worker_claim {
	enum {
		CLAIM_NONE,
		CLAIM_GRANTED, /* The range is not fetched yet. */
		CLAIM_WORKING,
		CLAIM_CLOSING, /* `plan` is final, but may not be recorded. */
	} state;
	struct range_plan plan;
	bool is_in_doubt; /* A step without an answer may have taken jobs. */
	/* Of the jobs that the last step has asked for. */
	enum worker_source wanted;
	rk_index former;
	bool is_prefetched; /* The queue has entries that are not claimed. */
	bool has_fetched;   /* The last answer had entries, wanted or not. */
	bool has_skipped;   /* The position does not record that yet. */
	bool has_waited;    /* The last call found nothing to claim. */
	bool wanted_rest;   /* The last step asked for the rest of a range. */
	bool is_single;     /* It claims one job at a time. */
	uint64_t span;      /* How many entries to claim next. */
	rk_index seen;      /* No unclaimed entry before this one is wanted. */
	rk_index pause;     /* The entry of the last pause that it has met. */
	uint64_t range_ms;  /* How long a range should take. */
	uint64_t asked_ms;  /* When the last one ended; 0: it has waited. */
	uint64_t cost_ms;   /* How long it took to get this one. */
	uint64_t began_ms;  /* When it was fetched. */
};

/* The current job: the entries of one run. */
struct worker_job {
	size_t count; /* 0: there is none. */
	struct job_keys keys;
	struct job_record record;
	bool is_counted; /* Its runs are recorded in the cluster. */
	/* It has a retry key, and another worker may still be faster. */
	bool is_unclaimed;
	bool is_repeat; /* This team has made its previous try. */
	bool has_run, has_succeeded;
	bool is_running;   /* The caller has it. */
	bool is_at_gate;   /* RK_GATE_LEAVE is due. */
	uint64_t start_ms; /* It does not start before. */
	uint64_t began_ms; /* When its run began. */
	rk_index after;    /* The newest entry that is known to precede that. */
	struct rk_job public;
};

/* So many of the jobs that a worker has postponed are known as its own. */
#define WORKER_OWN_JOBS 1024

struct worker_retries {
	struct job_mirror keys, records;
	uint64_t load_ms;   /* The first update is not before; 0: it is done. */
	uint64_t update_ms; /* When to update both. */
	uint64_t race_ms;   /* The same after a lost race for a job. */
	rk_index cursor;    /* The job to try first, or the next after it. */
	uint64_t soonest_ms; /* No row is due before. */
	uint64_t look_ms;    /* When fresh jobs have their turn. */
	uint64_t shown_ms;   /* When the position was last written unchanged. */
	rk_index first;      /* Entries before this one are forgotten. */
	uint64_t read_ms;    /* When the last update began. */
	bool is_expecting;   /* Wake up at `update_ms`. */
	/* Until then its own jobs come first, as it has lost a race. */
	uint64_t shy_ms;
	uint64_t own_soonest_ms;
	rk_index own[WORKER_OWN_JOBS]; /* By the remainder of their number. */
};

/* 0: there was none. */
struct worker_successes {
	uint64_t began_ms, last_ms; /* The begin and the end of the last. */
	rk_index after;             /* That of its job. */
	uint64_t noted_ms;
	rk_index noted_after; /* Of the success that was noted then. */
};

/* Times are those of clock_boot_ms(). */
struct worker {
	pid_t process;
	struct rk_worker_options options;
	char host[64], team[JOB_TEAM_BYTES];
	char failed_tree[KEY_CALLS_BYTES];
	struct rk_client *client; /* Of the current call. */
	uint64_t until_ms;        /* When that must stop waiting. */
	bool is_joined;
	bool is_broken;     /* It must leave, and join again. */
	uint64_t rejoin_ms; /* Not before. */
	bool is_beginning;  /* The group still needs its first position. */
	bool has_inherited; /* A failed job is older than the group. */
	bool is_drained;
	rk_index opened;       /* The entry of its first lease. */
	bool has_new_failures; /* Set with `is_drained`. */

	struct worker_lease lease;
	struct group_state group;
	struct group_workers workers;
	uint64_t listed_ms, listing_ms; /* When, and how long that took. */
	struct job_queue queue;
	enum worker_source source;
	uint64_t checked_ms; /* No entry of `queue` was erased before then. */
	struct cutter cutter;
	struct long_run long_run;
	struct worker_claim claim;
	struct worker_job job;
	struct worker_retries retries;
	struct brake brake;
	struct worker_successes successes;
};

/* ---- worker.c ---- */

void worker_notice(const struct worker *w, bool is_warning, const char *format,
		   ...) __attribute__((format(printf, 3, 4)));

/* How long to wait, if `most_ms` at most. */
uint64_t worker_wait_ms(const struct worker *w, uint64_t most_ms);

/* The tries of a job, without the extra one that is a part of the default. */
uint64_t worker_tries(const struct worker *w);

/* Read `w->workers` again, if that is older than `age_ms`. */
RK_CHECKED enum rk_code worker_list(struct worker *w, uint64_t age_ms,
				    struct rk_error *err);

/* ---- worker_lease.c ---- */

/* Take a new lease, in place of the last one. The worker must hold no jobs. */
RK_CHECKED enum rk_code worker_take_lease(struct worker *w,
					  struct rk_error *err);

/* Check the lease, and renew it if its thread is late: the next step should
 * have most of it. RK_REJECTED: it is lost. */
RK_CHECKED enum rk_code worker_check_lease(struct worker *w,
					   struct rk_error *err);

/* The condition that the worker still has its lease. */
const char *worker_fence(const struct worker *w);

/* ---- worker_note.c ---- */

/* Write KEY_SUCCEEDED, if the last success is SUCCEEDED_MS newer than the last
 * note.
 */
void worker_note_success(struct worker *w);

/* Also write it if every job that waits for a retry first failed before the
 * last success, and one did so after the success in the last note. Otherwise a
 * few bad jobs would look like an outage while no new job arrives. The retry
 * keys must have been read just now. */
void worker_note_recovery(struct worker *w);

/* ---- worker_begin.c ---- */

/* Record or check which keys the group works on, and give it a position if it
 * has none. RK_USAGE: it works on other keys than this worker. */
RK_CHECKED enum rk_code worker_select(struct worker *w, struct rk_error *err);

/* ---- worker_fetch.c ---- */

/* Empty the queue. */
void worker_clear_queue(struct worker *w);

/* Whether an entry that the group selects is a job; `key` is "" for none. */
bool worker_is_job(const struct worker *w, const char *key);

/* Replace the queue by up to `most` jobs: the first of a range; or the next of
 * the log, for which it waits up to `wait_ms`, and moves `w->claim.seen`.
 * RK_ABSENT: entries were forgotten. */
RK_CHECKED enum rk_code worker_fetch_range(struct worker *w,
					   struct position_range r,
					   uint64_t most, struct rk_error *err);
RK_CHECKED enum rk_code worker_fetch_next(struct worker *w, uint64_t most,
					  uint64_t wait_ms,
					  struct rk_error *err);

/* The first entry of the queue from the current job on that was erased since it
 * was fetched; or 0. */
RK_CHECKED enum rk_code worker_find_erased(const struct worker *w,
					   rk_index *index,
					   struct rk_error *err);

/* ---- worker_claim.c ---- */

/* The queue has no more jobs: do the next thing to get some. This waits for
 * WORKER_WAIT_MS at most. RK_ABSENT: jobs were forgotten. */
RK_CHECKED enum rk_code worker_claim(struct worker *w, struct rk_error *err);

/* Record that the range is done up to the next job. */
RK_CHECKED enum rk_code worker_shrink(struct worker *w, struct rk_error *err);

/* Return what is not done, also after the lease has expired. If that fails, it
 * can be called again. */
RK_CHECKED enum rk_code worker_return(struct worker *w, struct rk_error *err);

/* ---- worker_tries.c ---- */

/* Do the next thing to start the next job of the queue; `w->job.is_running`
 * says when it may. */
RK_CHECKED enum rk_code worker_prepare(struct worker *w, struct rk_error *err);

/* Make the first entry of the queue the current job, with `w->job.record`. */
void worker_adopt(struct worker *w);

/* Record how the run has ended. */
RK_CHECKED enum rk_code worker_succeed(struct worker *w, struct rk_error *err);
RK_CHECKED enum rk_code worker_fail(struct worker *w, enum rk_job_end end,
				    int number, const char *message,
				    struct rk_error *err);

/* Delete the keys of the current job if it has succeeded, or else update its
 * record. This needs no lease. If it fails, it can be called again. */
RK_CHECKED enum rk_code worker_settle(struct worker *w, struct rk_error *err);

void worker_leave_gate(struct worker *w);

/* Removing a group keeps its failed jobs, and the next group of that name runs
 * their entries again. Find out whether there are such jobs. */
RK_CHECKED enum rk_code worker_find_inherited(struct worker *w,
					      struct rk_error *err);

/* Find out whether a job of the group was set aside after `w->opened`. */
RK_CHECKED enum rk_code worker_find_new_failures(struct worker *w,
						 struct rk_error *err);

/* Keep only the first `count` entries in the running job, and describe it. */
void worker_describe_job(struct worker *w, size_t count);

/* ---- worker_retries.c ---- */

/* Forget the retry keys, and plan when to read them. */
RK_CHECKED enum rk_code worker_begin_retries(struct worker *w,
					     struct rk_error *err);

/* Read what has changed among them, if it is time or `is_urgent`. */
RK_CHECKED enum rk_code worker_update_retries(struct worker *w, bool is_urgent,
					      struct rk_error *err);
bool worker_may_have_retries(const struct worker *w);

/* Others have changed the keys of such jobs: update them as soon as that is not
 * too costly. */
void worker_doubt_retries(struct worker *w);

/* This worker has let `job` wait. It makes the next try, unless it is busy. */
void worker_expect_retry(struct worker *w, rk_index job, uint64_t wait_ms);

/* Note in `w->workers` which of them run such jobs. */
void worker_note_retriers(struct worker *w);

/* Whether it is the turn of one of their jobs; and make that the current job.
 */
bool worker_has_retry(struct worker *w);
RK_CHECKED enum rk_code worker_take_retry(struct worker *w,
					  struct rk_error *err);

/* The current job could not be claimed. */
RK_CHECKED enum rk_code worker_miss_retry(struct worker *w,
					  struct rk_error *err);

#endif /* CLIENT_WORKER_WORKER_H */
