/* worker.c - the public functions of a worker: join, hand out jobs, leave.
 *
 * The leader decides which jobs a worker gets, and what becomes of those that
 * fail. A worker decides only how many to ask for, and when to report. After a
 * run that was interrupted, it leaves and joins again with a new lease. So no
 * process of that run can still write under the job's condition. */

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/limits.h"
#include "base/mem.h"
#include "client/worker/claim.h"
#include "entry/key.h"
#include "raftkit_runs.h"
#include "records/failure.h"
#include "records/group_key.h"

#define TTL_DEFAULT_MS 10000

static_assert(RK_WORKER_BATCH_MOST == LIMIT_WORKER_BATCH &&
		      RK_WORKER_TRIES_MOST == LIMIT_WORKER_TRIES &&
		      RK_WORKER_BACKOFF_MOST_MS == LIMIT_WORKER_BACKOFF_MS &&
		      RK_JOB_MESSAGE_BYTES == LIMIT_JOB_MESSAGE_BYTES,
	      "the leader has the same limits");

/* The longest wait of a take; and its longest part of the lease, which the take
 * renews as of the time when it was sent. */
#define WAIT_MS      1000
#define WAIT_PERCENT 10

/* No job starts with more of the lease gone. */
#define SPENT_PERCENT 30

/* The pause after a request has failed, and before the worker joins again. */
#define REST_MS 1000

/* How often to ask the gate whether a job may start. */
#define GATE_MS 50

/* A job that runs alone starts so much later, when the other workers at its
 * gate have returned their claims. */
#define ALONE_MS 250

/* How long a claim should take: this work is repeated if a worker fails. Where
 * takes are slow, as across a network, it is a multiple of their time. */
#define CLAIM_MS      100
#define CLAIM_MOST_MS 800
#define CLAIM_TAKES   50

/* A claim is cut when it has taken half as long again, and this much. */
#define CUT_SLACK_MS 100

/* The pause before a run is sent again. */
#define KEEP_PAUSE_MS 100

/* A failure is reported at once, unless another one was within this time. */
#define GATHER_MS 100

/* The estimate of how many entries to claim. */
struct pace {
	uint64_t span;
	uint64_t claim_ms; /* How long a claim should take. */
	uint64_t cost_ms;  /* How long it took to get this one. */
	uint64_t began_ms; /* When its first job may start. */
	bool is_single;    /* One job at a time. */
};

/* Times are those of clock_boot_ms(). */
struct worker {
	pid_t process;
	char group[RK_KEY_BYTES + 1];
	struct rk_worker_options options;
	struct rk_client *client; /* Of the current call. */
	uint64_t until_ms;        /* When that must stop waiting. */
	bool has_waited;          /* Its last step has found nothing to do. */
	uint64_t rest_ms;         /* No step begins before. */
	bool is_broken;           /* It must leave, and join again. */
	rk_index opened;          /* The entry of its first lease. */
	bool doubts_key; /* It has created the group, and got no job. */
	bool is_paused, is_drained, has_new_failures;
	char obstacle[sizeof(struct rk_error)]; /* Why it waits; or "". */

	struct claim claim;
	struct pace pace;
	struct rk_job job;        /* `count` is 0 if the caller has none. */
	struct run_counts counts; /* Of `job`. */
	bool is_at_gate;          /* RK_GATE_LEAVE is due. */
	enum rk_gate gate;        /* What it has last asked for there. */
	bool is_shut_out;         /* It has returned its claim, and waits. */
	uint64_t entered_ms;      /* When the gate let it in; 0: it has not. */
	unsigned failures;        /* In a row. */
	uint64_t gather_ms;       /* Until then, failures are not reported. */
};

/* The public struct rk_worker is a handle for this, and has no definition. */
static struct worker *
worker_of(const struct rk_worker *handle)
{
	return (struct worker *)handle;
}

static bool
is_transient(enum rk_code rc)
{
	return rc == RK_UNREACHABLE || rc == RK_NO_LEADER || rc == RK_UNKNOWN ||
	       rc == RK_REJECTED;
}

/* How long to wait, if `most_ms` at most. */
static uint64_t
wait_ms(const struct worker *w, uint64_t most_ms)
{
	const uint64_t now_ms = clock_boot_ms();
	const uint64_t left_ms =
		w->until_ms > now_ms ? w->until_ms - now_ms : 0;

	if (most_ms > WAIT_MS)
		most_ms = WAIT_MS;
	return left_ms < most_ms ? left_ms : most_ms;
}

/* A step that only waits. It may end early. */
static enum rk_code
sleep_until(struct worker *w, uint64_t until_ms)
{
	const uint64_t now_ms = clock_boot_ms();

	if (now_ms < until_ms)
		client_sleep(w->client, wait_ms(w, until_ms - now_ms));
	return RK_OK;
}

/* ---- notices ---- */

__attribute__((format(printf, 3, 4))) static void
notice(struct worker *w, bool is_warning, const char *format, ...)
{
	char text[2 * sizeof(struct rk_error)];
	va_list args;

	claim_tell(&w->claim);
	if (w->options.notice == nullptr)
		return;
	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	w->options.notice(w->options.user, is_warning, text);
}

/* Say why the worker waits, unless that is known. */
static void
note_obstacle(struct worker *w, const struct rk_error *why)
{
	if (strcmp(w->obstacle, why->text) != 0)
		notice(w, true, "%s; waiting%s%s", why->text,
		       why->hint[0] != '\0' ? "\n  " : "", why->hint);
	snprintf(w->obstacle, sizeof w->obstacle, "%s", why->text);
}

static void
note_joined(struct worker *w, const struct joined *j)
{
	const char *const key = w->options.key;

	if (j->has_new_key)
		notice(w, false,
		       "the group %s now works on %s%s, from entry %" PRIu64
		       " on",
		       w->group, key != nullptr ? "-k " : "all entries",
		       key != nullptr ? key : "", j->position);
	if (j->is_created && j->first > 1 && j->position >= j->first &&
	    w->options.from == 0)
		notice(w, false,
		       "the new group %s begins with the first entry that is "
		       "kept\n  forgotten entries are left out, even those "
		       "that raft-dump --latest shows, unless --keep has "
		       "kept them",
		       w->group);
}

static bool
on_entry(void *user, const struct rk_entry *entry)
{
	(void)entry;
	*(bool *)user = true;
	return false;
}

/* A new group has drained without a job. Say so if its key may be mistyped. */
static void
note_unknown_key(struct worker *w)
{
	const struct rk_key_read keys = {.key = w->options.key};
	const struct rk_read all = {.types = 1U << RK_ENTRY_DATA |
					     1U << RK_ENTRY_GONE};
	struct rk_error ignored;
	bool exists = false;
	rk_index next;

	if (rk_client_fetch(w->client, &all, &keys, 1, 0, on_entry, &exists,
			    &next, &ignored) == RK_OK &&
	    !exists)
		notice(w, false,
		       "the new group %s has no jobs: no entry of the log "
		       "matches -k %s",
		       w->group, w->options.key);
}

static void
note_reply(struct worker *w, const struct take_reply *r)
{
	w->is_drained = w->options.drain && r->is_drained;
	w->has_new_failures = r->failed_after >= w->opened;
	if (r->has_skipped)
		notice(w, false,
		       "the group %s skips forgotten entries, which it has not "
		       "done",
		       w->group);
	if (r->is_paused && !w->is_paused && !w->is_drained)
		notice(w, false, "the group %s is paused", w->group);
	w->is_paused = r->is_paused;
	w->obstacle[0] = '\0';
	if (w->doubts_key && w->is_drained)
		note_unknown_key(w);
	w->doubts_key &= r->claim == 0 && !w->is_drained;
}

/* ---- joining and leaving ---- */

static enum rk_code
join(struct worker *w, struct rk_error *err)
{
	struct joined j;
	const enum rk_code rc =
		take_join(w->client, w->group, &w->options, &j, err);

	if (rc == RK_REJECTED) {
		note_obstacle(w, err);
		w->rest_ms = clock_boot_ms() + REST_MS;
		return RK_OK;
	}
	if (rc)
		return rc;
	note_joined(w, &j);
	if (w->opened == 0)
		w->opened = j.lease.index;
	w->doubts_key = j.is_created && w->options.key != nullptr;
	/* Otherwise two workers could change the keys in turn for ever. */
	w->options.new_key = false;
	w->options.from = 0;
	client_settle(w->client);
	w->is_broken =
		claim_adopt(&w->claim, w->client, &j.lease, err) != RK_OK;
	return w->is_broken ? err->code : RK_OK;
}

static void
leave_gate(struct worker *w)
{
	if (w->is_at_gate)
		w->options.gate(w->options.user, RK_GATE_LEAVE);
	w->is_at_gate = w->is_shut_out = false;
	w->entered_ms = 0;
}

static enum rk_code
leave(struct worker *w, struct rk_error *err)
{
	const enum rk_code rc = claim_leave(&w->claim, w->client, err);

	leave_gate(w);
	w->is_broken = w->claim.lease[0] != '\0';
	w->rest_ms = clock_boot_ms() + REST_MS;
	return rc;
}

/* ---- getting a job ---- */

/* Size the next claim by the last, of which `done` entries have ended. After a
 * rest, begin with one job again: the next jobs may be slower than the last,
 * and other workers idle. */
static void
adapt_span(struct pace *p, uint64_t done, uint64_t batch)
{
	const uint64_t now_ms = clock_boot_ms();
	const uint64_t took_ms =
		now_ms > p->began_ms ? now_ms - p->began_ms : 1;
	uint64_t span;

	p->claim_ms = (3 * p->claim_ms + p->cost_ms * CLAIM_TAKES) / 4;
	if (p->claim_ms < CLAIM_MS)
		p->claim_ms = CLAIM_MS;
	if (p->claim_ms > CLAIM_MOST_MS)
		p->claim_ms = CLAIM_MOST_MS;
	span = p->is_single ? batch : done * p->claim_ms / took_ms;
	if (span > 2 * p->span)
		span = 2 * p->span;
	if (span > TAKE_JOBS_MOST)
		span = TAKE_JOBS_MOST;
	p->span = span > batch ? span - span % batch : batch;
}

static uint64_t
cut_ms(const struct pace *p)
{
	const uint64_t ms = p->claim_ms * 3 / 2 + CUT_SLACK_MS;

	return ms < CLAIM_HEARTBEAT_MS ? ms : CLAIM_HEARTBEAT_MS;
}

static enum rk_code
take_jobs(struct worker *w, struct rk_error *err)
{
	const uint64_t asked_ms = clock_boot_ms(), done = w->claim.at;
	struct take take = {
		.wait_ms = wait_ms(w, w->options.ttl_ms * WAIT_PERCENT / 100),
		.drains = w->options.drain};
	struct pace *p = &w->pace;
	struct take_reply reply;
	size_t count;

	/* A worker that has waited for the gate must not idle within it. */
	if (w->is_shut_out)
		take.wait_ms = 0;
	else
		leave_gate(w);
	w->is_shut_out = false;
	adapt_span(p, done, w->options.batch);
	take.most = p->span;
	if (claim_take(&w->claim, w->client, take, cut_ms(p), &reply, err))
		return err->code;
	count = w->claim.queue.count;
	w->has_waited = count == 0;
	/* A take that is short of jobs may have waited for them. */
	p->cost_ms = done != 0 && count >= take.most
			     ? clock_boot_ms() - asked_ms
			     : 0;
	p->began_ms = clock_boot_ms() + reply.pause_ms;
	note_reply(w, &reply);
	/* The leader may have changed. */
	if (count != 0)
		client_settle(w->client);
	return RK_OK;
}

static bool
enter_gate(struct worker *w)
{
	const bool is_suspect = w->counts.lost >= QUEUE_LOST_MOST - 1 ||
				w->counts.stopped >= QUEUE_STOPPED_MOST - 1;
	const enum rk_gate gate =
		is_suspect ? RK_GATE_ENTER_ALONE : RK_GATE_ENTER;

	if (w->options.gate == nullptr)
		return true;
	if (gate != w->gate)
		leave_gate(w);
	w->gate = gate;
	w->is_at_gate = true;
	/* A second question could be refused while the worker is within. */
	if (w->entered_ms == 0 && w->options.gate(w->options.user, gate))
		w->entered_ms = clock_boot_ms();
	return w->entered_ms != 0;
}

/* Return the claim, and wait for the gate without one. The job that runs alone
 * may kill this program, and each claimed job would count as lost. */
static enum rk_code
step_back(struct worker *w, struct rk_error *err)
{
	w->is_shut_out = true;
	claim_return_rest(&w->claim);
	return claim_report(&w->claim, w->client, err);
}

/* Check the lease, and renew it if its thread is late: a job should have most
 * of it. RK_REJECTED: it is lost. */
static enum rk_code
check_lease(struct worker *w, struct rk_error *err)
{
	const uint64_t spent_ms = w->options.ttl_ms * SPENT_PERCENT / 100;
	struct rk_lock_state state;

	while (rk_lock_check(w->claim.lock, &state, err) == RK_OK) {
		if (clock_boot_ms() < state.renewed_ms + spent_ms)
			return RK_OK;
		if (rk_lock_renew(w->client, w->claim.lock, err))
			break;
	}
	return err->code;
}

/* Give the caller up to `most` entries of the current run. */
static void
hand_out(struct worker *w, size_t most)
{
	struct claim *c = &w->claim;
	const size_t count = claim_begin(c, most);

	if (count == 0)
		return;
	w->job = job_queue_describe(&c->queue, c->at, count,
				    w->options.batch > 1);
	w->job.failures = w->counts.failed;
	w->job.lock = c->lock;
}

/* Do the next thing on the way to a job. */
static enum rk_code
proceed(struct worker *w, struct rk_error *err)
{
	const struct queued_entry *first = claim_choose(&w->claim);
	const uint64_t now_ms = clock_boot_ms();

	w->has_waited = true;
	if (now_ms < w->rest_ms)
		return sleep_until(w, w->rest_ms);
	if (w->is_broken)
		return leave(w, err);
	if (w->claim.lock == nullptr) {
		w->has_waited = false;
		return join(w, err);
	}
	if (check_lease(w, err))
		return err->code;
	if (w->is_shut_out && !enter_gate(w))
		return sleep_until(w, now_ms + GATE_MS);
	if (first == nullptr)
		return take_jobs(w, err);
	if (now_ms < w->pace.began_ms)
		return sleep_until(w, w->pace.began_ms);
	w->counts = first->counts;
	life_keep_lease(&w->claim.life, w->counts.lost != 0);
	if (!enter_gate(w))
		return step_back(w, err);
	if (w->gate == RK_GATE_ENTER_ALONE && now_ms < w->entered_ms + ALONE_MS)
		return sleep_until(w, w->entered_ms + ALONE_MS);
	if (claim_must_report(&w->claim) &&
	    (claim_report(&w->claim, w->client, err) || check_lease(w, err)))
		return err->code;
	w->has_waited = false;
	hand_out(w, SIZE_MAX);
	return RK_OK;
}

/* A request has failed. The worker keeps its lease if it can. */
static void
recover(struct worker *w, enum rk_code rc)
{
	struct rk_lock *lock = w->claim.lock;

	w->has_waited = true;
	claim_return_rest(&w->claim);
	leave_gate(w);
	if (rk_client_cancelled(w->client))
		return;
	if (lock != nullptr &&
	    (!is_transient(rc) || rk_lock_until_ms(lock) == 0))
		w->is_broken = true;
	else
		w->rest_ms = clock_boot_ms() + REST_MS;
}

/* ---- opening and closing ---- */

static enum rk_code
check_options(const struct rk_worker_options *o, struct rk_error *err)
{
	struct key_pattern pattern;
	uint64_t spare[8] = {};

	memcpy(spare, o->spare, sizeof o->spare);
	if (error_check_spare(spare, "rk_worker_options", err))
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
	return o->key != nullptr ? key_pattern_read(&pattern, o->key, err)
				 : RK_OK;
}

static enum rk_code
check_group(const char *group, struct rk_error *err)
{
	if (group == nullptr)
		return error_set(err, RK_USAGE, "the group's name is missing");
	if (group[0] == KEY_RESERVED)
		return error_set(err, RK_USAGE,
				 "'%.60s' begins with @, which is reserved for "
				 "raftkit's own keys",
				 group);
	return rk_key_check(group, err);
}

static struct worker *
new_worker(struct rk_client *c, const char *group,
	   const struct rk_worker_options *options)
{
	struct worker *w = mem_alloc(1, sizeof *w);
	struct rk_worker_options *o = &w->options;

	client_open_workers++;
	w->process = getpid();
	w->client = c;
	memcpy(w->group, group, strlen(group) + 1);
	*o = *options;
	o->key = o->key != nullptr ? mem_strdup(o->key) : nullptr;
	o->batch = o->batch != 0 ? o->batch : 1;
	o->ttl_ms = o->ttl_ms != 0 ? o->ttl_ms : TTL_DEFAULT_MS;
	claim_init(&w->claim, w->group, o);
	return w;
}

enum rk_code
rk_worker_open(struct rk_client *c, const char *group,
	       const struct rk_worker_options *options,
	       struct rk_worker **worker, struct rk_error *err)
{
	static const struct rk_worker_options defaults;
	struct rk_error why, ignored;
	struct worker *w;

	*worker = nullptr;
	options = options != nullptr ? options : &defaults;
	if (check_options(options, err) || check_group(group, err))
		return err->code;
	w = new_worker(c, group, options);
	if (join(w, &why) == RK_OK) {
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
	struct rk_client *copy = nullptr;
	enum rk_code rc;

	if (rk_client_cancelled(w->client)) {
		if (rk_client_copy(w->client, &copy, err))
			return err->code;
		w->client = copy;
		if (client_of(copy)->timeout_ms == 0)
			rk_client_set_timeout(copy, w->options.ttl_ms);
	}
	if (w->job.count != 0)
		claim_end(&w->claim, (struct outcome){.kind = OUTCOME_FAILED,
						      .end = RK_JOB_STOPPED});
	rc = leave(w, err);
	claim_tell(&w->claim);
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

	if (w == nullptr)
		return RK_OK;
	w->client = c;
	if (w->process == getpid())
		rc = leave_for_good(w, &why);
	if (rc)
		*err = why;
	claim_close(&w->claim, w->process == getpid());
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
	if ((w->job.count != 0) != has_job)
		return error_set(err, RK_USAGE, "%s",
				 has_job ? "the worker has no job"
					 : "the last job has not ended");
	w->client = c;
	return RK_OK;
}

enum rk_code
rk_worker_next(struct rk_client *c, struct rk_worker *worker, uint64_t wait_ms,
	       const struct rk_job **job, struct rk_error *err)
{
	struct worker *w = worker_of(worker);
	/* A step may fail although the call succeeds. */
	struct rk_error why, last = {.code = RK_OK};

	*job = nullptr;
	if (enter(c, w, false, err))
		return err->code;
	w->until_ms = clock_boot_ms() +
		      (wait_ms < LIMIT_NUMBER ? wait_ms : LIMIT_NUMBER);
	w->is_drained = false;
	do {
		const bool rests = clock_boot_ms() < w->rest_ms;

		why.code = proceed(w, &why);
		claim_tell(&w->claim);
		if (w->job.count != 0) {
			*job = &w->job;
			return RK_OK;
		}
		if (why.code)
			recover(w, why.code);
		if (rk_client_cancelled(c))
			return error_set(err, RK_FAILED, "interrupted");
		if (why.code || !rests)
			last = why;
		if (why.code && !is_transient(why.code))
			break;
		if (why.code)
			notice(w, true, "%s; trying again", why.text);
	} while (!w->is_drained &&
		 (clock_boot_ms() < w->until_ms || !w->has_waited));
	if (last.code)
		*err = last;
	return last.code;
}

bool
rk_worker_entry(struct rk_worker *worker, size_t i, struct rk_entry *entry)
{
	struct worker *w = worker_of(worker);

	if (i >= w->job.count)
		return false;
	*entry = job_queue_entry(&w->claim.queue, w->claim.at + i);
	return true;
}

void
rk_worker_shorten(struct rk_worker *worker, size_t count)
{
	struct worker *w = worker_of(worker);

	if (count > 0 && count < w->job.count)
		hand_out(w, count);
}

bool
rk_worker_is_drained(const struct rk_worker *worker)
{
	return worker_of(worker)->is_drained;
}

bool
rk_worker_has_new_failures(const struct rk_worker *worker)
{
	const struct worker *w = worker_of(worker);

	return w->is_drained && w->has_new_failures;
}

void
rk_worker_claim_singly(struct rk_worker *worker)
{
	worker_of(worker)->pace.is_single = true;
}

int
rk_worker_life_fd(const struct rk_worker *worker)
{
	return life_fd(&worker_of(worker)->claim.life);
}

/* End a call that has ended a run. A job that has been interrupted before is
 * reported before the gate is left: the next job may kill this program, and a
 * run that is not reported counts as lost. */
static enum rk_code
finish(struct worker *w, bool must_report, struct rk_error *err)
{
	const bool is_suspect = w->counts.lost != 0 || w->counts.stopped != 0;
	struct rk_error why;
	enum rk_code rc = rk_lock_check(w->claim.lock, nullptr, &why);

	w->job.count = 0;
	if (w->is_broken)
		rc = RK_OK;
	else if (!rc && (must_report || is_suspect))
		rc = claim_report(&w->claim, w->client, &why);
	leave_gate(w);
	claim_tell(&w->claim);
	if (!rc)
		return RK_OK;
	recover(w, rc);
	*err = why;
	return rc;
}

enum rk_code
rk_worker_keep(struct rk_client *c, struct rk_worker *worker,
	       const struct rk_kept_run *run, struct rk_error *err)
{
	struct worker *w = worker_of(worker);
	char key[2 * RK_KEY_BYTES];
	struct rk_kept_run kept = *run;
	struct rk_error why;

	if (enter(c, w, true, err))
		return err->code;
	if (w->job.count > 1)
		return error_set(err, RK_USAGE,
				 "the run of a batch cannot be kept");
	snprintf(key, sizeof key, KEY_QUEUE_RUNS "%s/%" PRIu64, w->group,
		 w->job.index);
	kept.host[0] = '\0';
	kept.began_ms = clock_wall_ms() - run->took_ms;
	kept.attempt = w->job.failures + 1;
	while (rk_client_keep_run(c, key, rk_lock_condition(w->claim.lock),
				  &kept, &why)) {
		if (why.code == RK_REJECTED || !is_transient(why.code) ||
		    rk_lock_until_ms(w->claim.lock) == 0)
			return (*err = why).code;
		client_sleep(c, KEEP_PAUSE_MS);
	}
	return RK_OK;
}

enum rk_code
rk_worker_done(struct rk_client *c, struct rk_worker *worker,
	       struct rk_error *err)
{
	struct worker *w = worker_of(worker);
	bool was_cancelled;

	if (enter(c, w, true, err))
		return err->code;
	was_cancelled = rk_lock_until_ms(w->claim.lock) == 0;
	claim_end(&w->claim, (struct outcome){.kind = OUTCOME_DONE});
	w->failures = 0;
	return finish(w, was_cancelled, err);
}

enum rk_code
rk_worker_flush(struct rk_client *c, struct rk_worker *worker,
		struct rk_error *err)
{
	struct worker *w = worker_of(worker);

	if (enter(c, w, false, err))
		return err->code;
	if (!claim_has_outcomes(&w->claim))
		return RK_OK;
	return w->is_broken ? leave(w, err) : finish(w, true, err);
}

/* Count a failed try, and return whether to report it at once. The rest of the
 * claim is returned if the leader may now want other jobs to come first. */
static bool
note_failure(struct worker *w, enum rk_job_end end)
{
	const struct rk_worker_options *o = &w->options;
	const uint64_t now_ms = clock_boot_ms();
	const bool is_try = end != RK_JOB_NO_RETRY;
	const bool runs_next =
		is_try && o->backoff_ms == 0 && w->counts.failed + 1 < o->tries;
	bool is_failing;

	w->failures += is_try;
	is_failing = is_try && w->failures >= 2 && w->claim.has_sound_team;
	if (runs_next || is_failing)
		claim_return_rest(&w->claim);
	else if (now_ms < w->gather_ms)
		return false;
	w->gather_ms = now_ms + GATHER_MS;
	return true;
}

/* Keep the first line of `message`, with `?` for each byte that is not UTF-8.
 */
static void
set_message(struct outcome *o, const char *message)
{
	json_t *text;

	snprintf(o->message, sizeof o->message, "%.*s",
		 (int)strcspn(message, "\n"), message);
	bytes_utf8_trim(o->message);
	text = json_text(o->message);
	snprintf(o->message, sizeof o->message, "%s", json_string_value(text));
	json_decref(text);
}

enum rk_code
rk_worker_failed(struct rk_client *c, struct rk_worker *worker,
		 enum rk_job_end end, int number, const char *message,
		 struct rk_error *err)
{
	struct outcome how = {
		.kind = OUTCOME_FAILED, .end = end, .number = number};
	struct worker *w = worker_of(worker);

	if (enter(c, w, true, err))
		return err->code;
	if ((unsigned)end > RK_JOB_NO_RETRY)
		return error_set(err, RK_USAGE, "%d is no end of a job",
				 (int)end);
	if (message != nullptr)
		set_message(&how, message);
	if (claim_end(&w->claim, how))
		return finish(w, true, err);
	if (end == RK_JOB_STATUS || end == RK_JOB_SIGNAL ||
	    end == RK_JOB_NO_RETRY)
		return finish(w, note_failure(w, end), err);
	w->is_broken = true;
	claim_return_rest(&w->claim);
	return finish(w, false, err);
}
