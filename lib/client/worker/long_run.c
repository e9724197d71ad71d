/* long_run.c - record the first run of a job once it has taken long. */

#include "client/worker/long_run.h"

#include <stdio.h>

#include "base/clock.h"

/* The pause before the lease's thread repeats a write that has failed. */
#define AGAIN_MS 1000

/* Send `w`, and update its outcome. It stays in doubt after any failure that
 * does not also rule out its earlier copies. */
static enum rk_code
send_write(struct rk_client *client, struct long_run_write *w,
	   struct rk_error *err)
{
	const struct rk_data data = {w->text, w->len};
	const enum rk_code rc = key_calls_put_again(client, &w->session, w->key,
						    w->only_if, data, err);

	if (rc && rc != RK_ABSENT)
		return rc;
	w->outcome = LONG_RUN_ANSWERED;
	return RK_OK;
}

/* ---- the lease's thread ---- */

/* Call this with the mutex. */
static bool
needs_record(const struct long_run *l)
{
	return l->record != NULL && l->write.outcome != LONG_RUN_ANSWERED;
}

/* A run that begins later is due later than the time that this returns. So
 * long_run_begin() need not wake the thread. */
static uint64_t
due_ms(void *user)
{
	struct long_run *const l = user;
	uint64_t at_ms;

	pthread_mutex_lock(&l->mutex);
	at_ms = needs_record(l) ? l->due_ms : clock_boot_ms() + JOB_LONG_MS;
	pthread_mutex_unlock(&l->mutex);
	return at_ms;
}

/* Call this with the mutex. The write is refused if the job has a record, or
 * the worker has lost its lease. */
static void
prepare_write(struct long_run *l)
{
	struct long_run_write *const w = &l->write;
	struct job_record r = *l->record;

	r.ran_ms = clock_boot_ms() - l->began_ms;
	w->len = job_record_format(&r, w->text).len;
	snprintf(w->key, sizeof w->key, "%s", l->key);
	snprintf(w->only_if, sizeof w->only_if, "0\n%s", r.worker);
	own_session_next(&w->session, rk_session_new);
	w->outcome = LONG_RUN_IN_DOUBT;
}

static void
record_run(void *user, struct rk_client *client)
{
	struct long_run *const l = user;
	struct long_run_write write;
	struct rk_error ignored;
	uint64_t began_ms;
	enum rk_code rc;
	bool is_first;

	pthread_mutex_lock(&l->mutex);
	if (!needs_record(l) || clock_boot_ms() < l->due_ms) {
		pthread_mutex_unlock(&l->mutex);
		return;
	}
	is_first = l->write.outcome == LONG_RUN_UNSENT;
	if (is_first)
		prepare_write(l);
	write = l->write;
	began_ms = l->began_ms;
	pthread_mutex_unlock(&l->mutex);

	rc = send_write(client, &write, &ignored);
	/* After a definite failure, the next write has the current time. */
	if (is_first && rc && rc != RK_UNKNOWN)
		write.outcome = LONG_RUN_UNSENT;

	pthread_mutex_lock(&l->mutex);
	/* If the run has ended, the worker has taken the write over. */
	if (l->record != NULL && l->began_ms == began_ms) {
		l->write = write;
		l->due_ms = clock_boot_ms() + AGAIN_MS;
	}
	pthread_mutex_unlock(&l->mutex);
}

/* ---- the worker's side ---- */

void
long_run_init(struct long_run *l)
{
	*l = (struct long_run){.record = NULL};
	pthread_mutex_init(&l->mutex, NULL);
}

void
long_run_close(struct long_run *l)
{
	pthread_mutex_destroy(&l->mutex);
}

struct lock_chore
long_run_chore(struct long_run *l)
{
	return (struct lock_chore){due_ms, record_run, l};
}

void
long_run_begin(struct long_run *l, const char *key, const struct job_record *r)
{
	pthread_mutex_lock(&l->mutex);
	l->record = r;
	l->key = key;
	l->began_ms = clock_boot_ms();
	l->due_ms = l->began_ms + JOB_LONG_MS;
	l->write.outcome = LONG_RUN_UNSENT;
	pthread_mutex_unlock(&l->mutex);
}

bool
long_run_end(struct long_run *l)
{
	bool is_sent;

	pthread_mutex_lock(&l->mutex);
	is_sent = l->record != NULL && l->write.outcome != LONG_RUN_UNSENT;
	l->record = NULL;
	pthread_mutex_unlock(&l->mutex);
	return is_sent;
}

/* This needs no mutex: between runs, the lease's thread leaves `write` alone.
 */
enum rk_code
long_run_settle(struct long_run *l, struct rk_client *client,
		struct rk_error *err)
{
	if (l->write.outcome != LONG_RUN_IN_DOUBT)
		return RK_OK;
	return send_write(client, &l->write, err);
}
