/* worker.c - the public functions of a worker: join, hand out jobs, leave. */

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/mem.h"
#include "client/client.h"
#include "client/worker/worker.h"
#include "entry/key.h"

#define TTL_DEFAULT_MS          10000
#define BACKOFF_MOST_DEFAULT_MS 3600000

/* The pause before the worker joins again. */
#define REJOIN_MS 1000

/* The public struct rk_worker is a handle for this, and has no definition. */
static struct worker *
worker_of(const struct rk_worker *handle)
{
	return (struct worker *)handle;
}

void
worker_notice(const struct worker *w, bool is_warning, const char *format, ...)
{
	char text[2 * sizeof(struct rk_error)];
	va_list args;

	if (w->options.notice == NULL)
		return;
	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	w->options.notice(w->options.user, is_warning, text);
}

uint64_t
worker_wait_ms(const struct worker *w, uint64_t most_ms)
{
	const uint64_t now_ms = clock_boot_ms();
	const uint64_t left_ms =
		w->until_ms > now_ms ? w->until_ms - now_ms : 0;

	if (most_ms > WORKER_WAIT_MS)
		most_ms = WORKER_WAIT_MS;
	return left_ms < most_ms ? left_ms : most_ms;
}

uint64_t
worker_tries(const struct worker *w)
{
	return w->options.tries != 0 ? w->options.tries : 1;
}

enum rk_code
worker_list(struct worker *w, uint64_t age_ms, struct rk_error *err)
{
	const uint64_t began_ms = clock_boot_ms();

	if (w->listed_ms != 0 && began_ms < w->listed_ms + age_ms)
		return RK_OK;
	if (group_state_workers(w->client, &w->group, &w->workers, err))
		return err->code;
	w->listed_ms = clock_boot_ms();
	if (w->brake.failures != 0)
		worker_note_retriers(w);
	brake_note_workers(&w->brake, &w->workers, w->team, w->listed_ms);
	w->listing_ms = w->listed_ms - began_ms;
	return RK_OK;
}

/* ---- joining and leaving ---- */

static bool
is_transient(enum rk_code rc)
{
	return rc == RK_UNREACHABLE || rc == RK_NO_LEADER || rc == RK_UNKNOWN ||
	       rc == RK_REJECTED;
}

/* Call this with a new lease. */
static enum rk_code
join(struct worker *w, struct rk_error *err)
{
	struct rk_error ignored;

	client_settle(w->client);
	if (worker_select(w, err) || worker_find_inherited(w, err) ||
	    worker_begin_retries(w, err))
		return err->code;
	/* What the last lease has left, if it could not be returned then. */
	(void)!worker_return(w, &ignored);
	w->claim.state = CLAIM_NONE;
	/* The group may be a new one, or the log an older one. */
	w->claim.seen = 0;
	w->claim.is_in_doubt = w->claim.is_prefetched = false;
	w->job = (struct worker_job){.count = 0};
	job_queue_clear(&w->queue);
	cutter_begin(&w->cutter);
	w->is_joined = true;
	return RK_OK;
}

static enum rk_code
leave(struct worker *w, struct rk_error *err)
{
	const enum rk_code rc = worker_return(w, err);
	struct rk_error why;

	worker_leave_gate(w);
	if (!rc && w->is_joined)
		worker_note_success(w);
	w->is_joined = w->is_broken = false;
	/* The release would only wait as long, and could not be cancelled. */
	if (rk_client_cancelled(w->client) ||
	    (is_transient(rc) && rc != RK_REJECTED)) {
		rk_lock_close(w->lease.lock);
		w->lease.lock = NULL;
		return rc;
	}
	why.code = rk_lock_release(w->client, w->lease.lock, &why);
	w->lease.lock = NULL;
	if (rc || !why.code || why.code == RK_REJECTED)
		return rc;
	*err = why;
	return why.code;
}

/* Do the next thing on the way to a job. */
static enum rk_code
proceed(struct worker *w, struct rk_error *err)
{
	const uint64_t now_ms = clock_boot_ms();
	struct rk_error ignored;

	if (w->is_broken) {
		(void)!leave(w, &ignored);
		w->rejoin_ms = clock_boot_ms() + REJOIN_MS;
		return RK_OK;
	}
	if (!w->is_joined && now_ms < w->rejoin_ms) {
		client_sleep(w->client,
			     worker_wait_ms(w, w->rejoin_ms - now_ms));
		return RK_OK;
	}
	if (!w->is_joined)
		return worker_take_lease(w, err) ? err->code : join(w, err);
	worker_note_success(w);
	if (w->job.count == 0 && cutter_next(&w->cutter) == 0)
		return worker_claim(w, err);
	/* If the cause lasts, it ends the worker when that joins again. */
	if (worker_prepare(w, err) == RK_OK)
		return RK_OK;
	return is_transient(err->code) ? err->code : RK_REJECTED;
}

/* ---- opening and closing ---- */

static enum rk_code
check_options(const struct rk_worker_options *o, struct rk_error *err)
{
	if (error_check_spare(o->spare, "rk_worker_options", err))
		return err->code;
	if (o->batch > RK_WORKER_BATCH_MOST || o->tries > RK_WORKER_TRIES_MOST)
		return error_set(err, RK_USAGE,
				 "a job has at most %d entries and %d tries",
				 RK_WORKER_BATCH_MOST, RK_WORKER_TRIES_MOST);
	if (o->backoff_ms > RK_WORKER_BACKOFF_MOST_MS ||
	    o->backoff_most_ms > RK_WORKER_BACKOFF_MOST_MS)
		return error_set(err, RK_USAGE, "a backoff is at most 7d");
	if (o->backoff_most_ms != 0 && o->backoff_most_ms < o->backoff_ms)
		return error_set(err, RK_USAGE,
				 "the longest backoff is less than the first");
	if (o->backoff_ms != 0 && o->tries < 2)
		return error_set(err, RK_USAGE,
				 "a backoff needs more than one try");
	return RK_OK;
}

static void
set_options(struct worker *w, const struct rk_worker_options *given)
{
	struct rk_worker_options *o = &w->options;

	*o = *given;
	o->key = o->key != NULL ? mem_strdup(o->key) : NULL;
	o->batch = o->batch != 0 ? o->batch : 1;
	o->ttl_ms = o->ttl_ms != 0 ? o->ttl_ms : TTL_DEFAULT_MS;
	if (o->backoff_most_ms == 0)
		o->backoff_most_ms = o->backoff_ms > BACKOFF_MOST_DEFAULT_MS
					     ? o->backoff_ms
					     : BACKOFF_MOST_DEFAULT_MS;
}

static enum rk_code
set_names(struct worker *w, const char *group, struct rk_error *err)
{
	struct worker_lease *l = &w->lease;
	char random[17], *name, *slash;

	if (group != NULL && group[0] == KEY_RESERVED)
		return error_set(err, RK_USAGE,
				 "'%.60s' begins with @, which is reserved for "
				 "raftkit's own keys",
				 group);
	if (group_state_init(&w->group, group, err))
		return err->code;
	snprintf(w->failed_tree, sizeof w->failed_tree, JOB_FAILED_TREE, group);
	gethostname(w->host, sizeof w->host - 1);
	snprintf(w->team, sizeof w->team, "%016" PRIx64,
		 w->options.team != 0 ? w->options.team
				      : hash_bytes(w->host, strlen(w->host)));
	/* In containers, others may have the same host name and process id. */
	rk_session_new(random);
	snprintf(l->key, sizeof l->key, KEY_WORKERS "%s/%s-%d-%.6s", group,
		 w->host, (int)w->process, random);
	name = l->key + strlen(KEY_WORKERS) + strlen(group) + 1;
	l->name = name;
	/* With a slash, the key would be that of another group's worker. */
	while ((slash = strchr(name, '/')) != NULL)
		*slash = '_';
	return rk_key_check(l->key, err);
}

static enum rk_code
begin(struct worker *w, const char *group, struct rk_error *err)
{
	struct key_pattern pattern;

	if (set_names(w, group, err) ||
	    (w->options.key != NULL &&
	     key_pattern_read(&pattern, w->options.key, err)) ||
	    worker_take_lease(w, err))
		return err->code;
	w->cutter.name = w->lease.name;
	w->opened = w->lease.entry;
	if (join(w, err) == RK_OK)
		return RK_OK;
	if (!is_transient(err->code) || rk_client_cancelled(w->client))
		return err->code;
	worker_notice(w, true, "%s; trying again", err->text);
	w->is_broken = true;
	return RK_OK;
}

enum rk_code
rk_worker_open(struct rk_client *c, const char *group,
	       const struct rk_worker_options *options,
	       struct rk_worker **worker, struct rk_error *err)
{
	static const struct rk_worker_options defaults;
	struct rk_error why, ignored;
	struct worker *w;

	*worker = NULL;
	options = options != NULL ? options : &defaults;
	if (check_options(options, err))
		return err->code;
	w = mem_alloc(1, sizeof *w);
	client_open_workers++;
	w->process = getpid();
	w->client = c;
	set_options(w, options);
	w->claim.span = w->options.batch;
	cutter_init(&w->cutter, &w->queue, NULL, (size_t)w->options.batch);
	long_run_init(&w->long_run);
	if (begin(w, group, &why) == RK_OK) {
		*worker = (struct rk_worker *)w;
		return RK_OK;
	}
	(void)!rk_worker_close(c, (struct rk_worker *)w, &ignored);
	*err = why;
	return why.code;
}

/* A program that was told to stop must still be able to return its jobs. */
static enum rk_code
leave_for_good(struct worker *w, struct rk_error *err)
{
	struct rk_client *copy = NULL;
	struct rk_error ignored;
	enum rk_code rc;

	if (rk_client_cancelled(w->client)) {
		if (rk_client_copy(w->client, &copy, err))
			return err->code;
		w->client = copy;
		if (client_of(copy)->timeout_ms == 0)
			rk_client_set_timeout(copy, w->options.ttl_ms);
	}
	if (w->job.is_running)
		(void)!worker_fail(w, RK_JOB_STOPPED, 0, NULL, &ignored);
	rc = leave(w, err);
	rk_client_close(copy);
	return rc;
}

enum rk_code
rk_worker_close(struct rk_client *c, struct rk_worker *worker,
		struct rk_error *err)
{
	struct worker *w = worker_of(worker);
	enum rk_code rc = RK_OK;
	struct rk_error why;

	if (w == NULL)
		return RK_OK;
	w->client = c;
	if (w->process == getpid())
		rc = leave_for_good(w, &why);
	if (rc)
		*err = why;
	cutter_close(&w->cutter, w->process == getpid());
	rk_lock_close(w->lease.lock);
	if (w->process == getpid())
		long_run_close(&w->long_run);
	job_queue_close(&w->queue);
	mem_free(w->retries.keys.rows);
	mem_free(w->retries.records.rows);
	mem_free(w->workers.rows);
	mem_free((char *)(uintptr_t)w->options.key);
	mem_free(w);
	client_open_workers--;
	return rc;
}

/* ---- jobs ---- */

/* Begin a call, for which the caller must have a job, or none. */
static enum rk_code
enter(struct rk_client *c, struct worker *w, bool has_job, struct rk_error *err)
{
	if (w->process != getpid())
		return error_set(err, RK_USAGE,
				 "the worker belongs to process %d",
				 (int)w->process);
	if (w->job.is_running != has_job)
		return error_set(err, RK_USAGE, "%s",
				 has_job ? "the worker has no job"
					 : "the last job has not ended");
	w->client = c;
	return RK_OK;
}

/* Whether a call whose time is up must go on, as there is no need to wait. */
static bool
is_near_job(const struct worker *w)
{
	return w->is_joined && !w->is_broken && !w->claim.has_waited &&
	       w->job.start_ms <= clock_boot_ms();
}

enum rk_code
rk_worker_next(struct rk_client *c, struct rk_worker *worker, uint64_t wait_ms,
	       const struct rk_job **job, struct rk_error *err)
{
	struct worker *w = worker_of(worker);
	/* A step may fail although the call succeeds. */
	struct rk_error why, last = {.code = RK_OK};

	*job = NULL;
	if (enter(c, w, false, err))
		return err->code;
	w->until_ms = clock_boot_ms() +
		      (wait_ms < LIMIT_NUMBER ? wait_ms : LIMIT_NUMBER);
	w->is_drained = false;
	do {
		w->claim.has_waited = false;
		why.code = proceed(w, &why);
		w->is_broken |= why.code != RK_OK;
		if (w->job.is_running) {
			*job = &w->job.public;
			return RK_OK;
		}
		if (rk_client_cancelled(c))
			return error_set(err, RK_FAILED, "interrupted");
		if (why.code || w->is_joined)
			last = why;
		if (why.code && !is_transient(why.code))
			break;
		if (why.code)
			worker_notice(w, true, "%s; trying again", why.text);
	} while (!w->is_drained &&
		 (clock_boot_ms() < w->until_ms || is_near_job(w)));
	if (last.code)
		*err = last;
	return last.code;
}

bool
rk_worker_entry(struct rk_worker *worker, size_t i, struct rk_entry *entry)
{
	struct worker *w = worker_of(worker);

	if (!w->job.is_running || i >= w->job.count)
		return false;
	*entry = job_queue_entry(&w->queue, w->cutter.done + i);
	return true;
}

void
rk_worker_shorten(struct rk_worker *worker, size_t count)
{
	struct worker *w = worker_of(worker);

	if (w->job.is_running && count > 0 && count < w->job.count)
		worker_describe_job(w, count);
}

bool
rk_worker_is_drained(const struct rk_worker *worker)
{
	return worker_of(worker)->is_drained;
}

bool
rk_worker_has_new_failures(const struct rk_worker *worker)
{
	return worker_of(worker)->has_new_failures;
}

void
rk_worker_claim_singly(struct rk_worker *worker)
{
	worker_of(worker)->claim.is_single = true;
}

/* End a call that has recorded a run. */
static enum rk_code
finish(struct worker *w, enum rk_code rc, const struct rk_error *why,
       struct rk_error *err)
{
	/* Not earlier: the next job may kill this program, and a run whose end
	 * is not recorded counts as lost. */
	worker_leave_gate(w);
	w->is_broken |= rc != RK_OK;
	if (!rc)
		return RK_OK;
	*err = *why;
	return rc;
}

enum rk_code
rk_worker_done(struct rk_client *c, struct rk_worker *worker,
	       struct rk_error *err)
{
	struct worker *w = worker_of(worker);
	struct rk_error why;

	if (enter(c, w, true, err))
		return err->code;
	return finish(w, worker_succeed(w, &why), &why, err);
}

enum rk_code
rk_worker_failed(struct rk_client *c, struct rk_worker *worker,
		 enum rk_job_end end, int number, const char *message,
		 struct rk_error *err)
{
	struct worker *w = worker_of(worker);
	struct rk_error why;

	if (enter(c, w, true, err))
		return err->code;
	if ((unsigned)end > RK_JOB_NO_RETRY)
		return error_set(err, RK_USAGE, "%d is no end of a job",
				 (int)end);
	return finish(w, worker_fail(w, end, number, message, &why), &why, err);
}
