/* long_run.h - record the first run of a job once it has taken long.
 *
 * A first run has no record, so that short jobs cost no write. If the run takes
 * JOB_LONG_MS, the thread that renews the worker's lease writes one, so that
 * the members can name the job.
 *
 * Nobody would delete a record that arrives after the end of its job. So a
 * write without an answer is repeated with the same session number until it has
 * one: by the lease's thread during the run, and by the worker afterwards. The
 * cluster then ignores all late copies. */

#ifndef CLIENT_WORKER_LONG_RUN_H
#define CLIENT_WORKER_LONG_RUN_H

#include "client/client.h"
#include "client/worker/job_record.h"

/* A write of a record, with all that is needed to repeat it. */
struct long_run_write {
	enum long_run_outcome {
		LONG_RUN_UNSENT,
		LONG_RUN_IN_DOUBT, /* The record may exist, or arrive later. */
		LONG_RUN_ANSWERED, /* The record may exist. */
	} outcome;
	struct own_session session;
	char key[KEY_CALLS_BYTES];
	char only_if[JOB_FENCE_BYTES + 2];
	char text[JOB_RECORD_BYTES];
	size_t len; /* Of `text`. */
};

struct long_run {
	pthread_mutex_t mutex; /* For the rest. */
	/* The record of the current first run, and its key; NULL: no such run
	 * is going on. */
	const struct job_record *record;
	const char *key;
	/* When that run began, and when to write; by clock_boot_ms(). */
	uint64_t began_ms, due_ms;
	struct long_run_write write;
};

void long_run_init(struct long_run *l);

/* Close the lease first. A forked child must not call this. */
void long_run_close(struct long_run *l);

/* The work of the lease's thread. */
struct lock_chore long_run_chore(struct long_run *l);

/* A first run begins. `key` and `r` must not change until long_run_end(). */
void long_run_begin(struct long_run *l, const char *key,
		    const struct job_record *r);

/* A run has ended. True: a record of it may exist; call long_run_settle()
 * before the record is read or written. */
bool long_run_end(struct long_run *l);

/* Make sure that no record of the run that has ended arrives later. If this
 * fails, it can be called again. */
RK_CHECKED enum rk_code long_run_settle(struct long_run *l,
					struct rk_client *client,
					struct rk_error *err);

#endif /* CLIENT_WORKER_LONG_RUN_H */
