/* track.c - list, await and cancel the jobs of a group. */

#include "each/track.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "each/failed.h"
#include "shared/hold.h"

/* The states before RK_STATE_CANCELLED: unfinished, or failed. */
#define LIVE_STATES       ((1U << RK_STATE_CANCELLED) - 1)
#define UNFINISHED_STATES ((1U << RK_STATE_FAILED) - 1)

/* How often a wait looks for a group that does not exist yet. */
#define GROUP_POLL_MS 200

/* Without -k, it looks for so long, as a worker may just be starting. */
#define GROUP_GRACE_MS 2000

/* ---- --list ---- */

static bool
print_row(void *user, const struct rk_job_status *job)
{
	char since[TIMESTAMP_BYTES];
	struct table *t = user;

	timestamp_format(job->since_ms, since);
	table_number(t, "index", "INDEX", 5, job->index);
	table_text(t, "state", "STATE", -5, job->state_name);
	table_text(t, "host", "HOST", -4,
		   job->host[0] != '\0' ? job->host : nullptr);
	table_text(t, "since", "SINCE", -5,
		   job->since_ms != 0 ? since : nullptr);
	table_number(t, "tries", "TRIES", 5, job->tries);
	failed_print_data(t, job->data, job->len);
	table_end_row(t);
	if (t->row_count >= TABLE_PART_ROWS)
		table_flush(t);
	return true;
}

static void
note_cancelled(const struct cmd *c, struct rk_client *client, const char *group)
{
	const struct rk_jobs which = {.states = 1U << RK_STATE_CANCELLED};
	struct rk_error ignored;
	uint64_t count;

	if (rk_group_jobs(client, group, &which, &count, &ignored) == RK_OK &&
	    count > 0)
		cmd_note(c, "%" PRIu64 " cancelled job%s left out; see --all",
			 count, count == 1 ? " is" : "s are");
}

int
track_list(const struct track *t)
{
	const struct cmd *const c = t->cmd;
	const bool omits_cancelled = t->count == 0 && !t->has_all;
	struct table table = {.is_json = c->json};
	const struct rk_jobs which = {.indexes = t->jobs,
				      .count = t->count,
				      .states =
					      omits_cancelled ? LIVE_STATES : 0,
				      .job = print_row,
				      .user = &table};
	struct rk_error err;
	const enum rk_code rc =
		rk_group_jobs(t->client, t->group, &which, nullptr, &err);

	table_flush(&table);
	cmd_flush();
	if (!rc && omits_cancelled && !c->quiet)
		note_cancelled(c, t->client, t->group);
	return !rc ? 0 : cmd_fail(c, &err);
}

/* ---- --all ---- */

struct selection {
	rk_index *jobs;
	size_t count, cap;
};

static bool
select_job(void *user, const struct rk_job_status *job)
{
	struct selection *const s = user;

	s->jobs = mem_grow(s->jobs, &s->cap, s->count + 1, sizeof *s->jobs);
	s->jobs[s->count++] = job->index;
	return true;
}

/* Get the jobs of the command line; with --all, those in these states. The
 * caller frees them. */
static enum rk_code
select_jobs(const struct track *t, unsigned states, struct selection *s,
	    struct rk_error *err)
{
	const struct rk_jobs which = {
		.states = states, .job = select_job, .user = s};

	*s = (struct selection){};
	if (t->has_all)
		return rk_group_jobs(t->client, t->group, &which, nullptr, err);
	s->jobs = mem_dup(t->jobs, t->count * sizeof *t->jobs);
	s->count = t->count;
	return RK_OK;
}

/* ---- --await ---- */

struct endings {
	const struct cmd *cmd;
	bool allows_absent;
	bool has_failed, has_unknown;
	uint64_t unfinished;
};

static bool
note_ending(void *user, const struct rk_job_status *job)
{
	struct endings *e = user;
	char reason[FAILED_REASON_BYTES];

	if (job->state == RK_STATE_FAILED) {
		const char *why = failed_reason(job->end, job->number, reason);

		cmd_warn(e->cmd, "job %" PRIu64 " has failed%s%s", job->index,
			 why != nullptr ? ": " : "", why != nullptr ? why : "");
		e->has_failed = true;
	} else if (job->state == RK_STATE_CANCELLED) {
		cmd_warn(e->cmd, "job %" PRIu64 " was cancelled", job->index);
		e->has_failed = true;
	} else if (job->state < RK_STATE_FAILED) {
		e->unfinished++;
	} else if (job->state != RK_STATE_DONE) {
		if (!e->allows_absent)
			cmd_warn(e->cmd,
				 "the group cannot tell what has become of job "
				 "%" PRIu64,
				 job->index);
		e->has_unknown = true;
	}
	return true;
}

/* A user may take -t for a limit on the wait, so say when it has passed. */
static void
note_overtime(int number)
{
	static const char text[] =
		"raft-each: --timeout limits only each request; to limit the "
		"wait, use --max-wait\n";

	(void)number;
	(void)!write(STDERR_FILENO, text, sizeof text - 1);
}

static uint64_t
left_ms(const struct track *t, uint64_t began_ms)
{
	const uint64_t spent_ms = clock_now_ms() - began_ms;

	if (t->max_wait_ms == RK_WORKER_FOREVER)
		return RK_WORKER_FOREVER;
	return t->max_wait_ms > spent_ms ? t->max_wait_ms - spent_ms : 0;
}

/* RK_ABSENT: the time is over. With a state, only a missing group gives that
 * code. */
static enum rk_code
await_group(const struct track *t, uint64_t began_ms, struct rk_error *err)
{
	static const rk_index any = 1;
	const struct rk_jobs probe = {
		.indexes = &any, .count = 1, .states = 1U << RK_STATE_QUEUED};
	enum rk_code rc =
		rk_group_jobs(t->client, t->group, &probe, nullptr, err);

	if (rc != RK_ABSENT)
		return rc;
	while ((rc == RK_ABSENT || rc == RK_UNREACHABLE ||
		rc == RK_NO_LEADER) &&
	       left_ms(t, began_ms) > 0 &&
	       (t->awaits_group ||
		clock_now_ms() < began_ms + GROUP_GRACE_MS)) {
		poll(nullptr, 0, GROUP_POLL_MS);
		rc = rk_group_jobs(t->client, t->group, &probe, nullptr, err);
	}
	return rc;
}

static enum rk_code
await_jobs(const struct track *t, uint64_t began_ms, struct endings *endings,
	   struct rk_error *err)
{
	struct rk_jobs which = {.job = note_ending, .user = endings};
	struct selection s;
	enum rk_code rc = select_jobs(t, LIVE_STATES, &s, err);

	which.indexes = s.jobs;
	which.count = s.count;
	which.wait_ms = left_ms(t, began_ms);
	if (!rc && s.count > 0)
		rc = rk_group_jobs(t->client, t->group, &which, nullptr, err);
	mem_free(s.jobs);
	return rc;
}

int
track_await(const struct track *t)
{
	const struct cmd *const c = t->cmd;
	const uint64_t began_ms = clock_now_ms();
	struct endings e = {.cmd = c, .allows_absent = t->allows_absent};
	struct rk_error err;
	enum rk_code rc;

	if (c->has_timeout && c->client.timeout_ms != 0 && !c->quiet &&
	    t->max_wait_ms == RK_WORKER_FOREVER) {
		signal(SIGALRM, note_overtime);
		alarm((unsigned)(c->client.timeout_ms / 1000 + 1));
	}
	rc = await_group(t, began_ms, &err);
	if (rc == RK_ABSENT && t->awaits_group) {
		cmd_warn(c, "the group %s has had no worker within --max-wait",
			 t->group);
		return CMD_STATUS_LATE;
	}
	if (!rc)
		rc = await_jobs(t, began_ms, &e, &err);
	alarm(0);
	if (rc)
		return rc == RK_ABSENT && t->allows_absent ? RK_ABSENT
							   : cmd_fail(c, &err);
	if (e.unfinished > 0) {
		cmd_warn(c, "%" PRIu64 " job%s not ended within --max-wait",
			 e.unfinished, e.unfinished == 1 ? " has" : "s have");
		return CMD_STATUS_LATE;
	}
	if (e.has_unknown)
		return RK_ABSENT;
	return e.has_failed ? RK_FAILED : 0;
}

/* ---- --cancel ---- */

static int
compare_newest_first(const void *a, const void *b)
{
	const rk_index p = *(const rk_index *)a, q = *(const rk_index *)b;

	return (p < q) - (p > q);
}

struct cancelling {
	rk_index *jobs;
	size_t count;
	uint64_t wait_ms;
	int status; /* Of the first error. */
};

/* Cancel the jobs, and keep only those that a worker still has. False: the
 * cluster has failed. */
static bool
cancel_each(const struct cmd *c, struct rk_client *client, const char *group,
	    struct cancelling *left)
{
	rk_index *const jobs = left->jobs;
	const size_t count = left->count;

	left->count = 0;
	for (size_t i = 0; i < count; i++) {
		struct rk_cancelled result;
		struct rk_error err;

		if (rk_group_cancel(client, group, jobs[i], left->wait_ms,
				    &result, &err)) {
			const int failure = cmd_fail(c, &err);

			if (left->status == 0)
				left->status = failure;
			if (err.code != RK_ABSENT && err.code != RK_REJECTED &&
			    err.code != RK_DENIED)
				return false;
		} else if (result.is_pending) {
			jobs[left->count++] = jobs[i];
		} else if (result.may_be_running) {
			cmd_warn(c,
				 "job %" PRIu64 " is cancelled, but may still "
				 "be running on a worker that was lost",
				 jobs[i]);
		}
	}
	return true;
}

/* All jobs are cancelled before any is awaited, and the newest first. Otherwise
 * a worker that has let go of one could start the next. */
int
track_cancel(const struct track *t)
{
	struct cancelling left = {};
	struct selection s;
	struct rk_error err;

	if (select_jobs(t, UNFINISHED_STATES, &s, &err)) {
		left.status = cmd_fail(t->cmd, &err);
	} else if (s.count > 0) {
		qsort(s.jobs, s.count, sizeof *s.jobs, compare_newest_first);
		left = (struct cancelling){.jobs = s.jobs, .count = s.count};
	}
	while (left.count > 0 &&
	       cancel_each(t->cmd, t->client, t->group, &left))
		left.wait_ms = RK_WORKER_FOREVER;
	mem_free(s.jobs);
	return left.status;
}
