/* track.c - list, await and cancel the jobs of a group. */

#include "each/track.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/timestamp.h"
#include "each/failed.h"

/* A long table is printed in parts of so many rows. */
#define PART_ROWS 10000

/* The states before RK_STATE_CANCELLED: unfinished, or failed. */
#define LIVE_STATES ((1U << RK_STATE_CANCELLED) - 1)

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
	if (t->row_count >= PART_ROWS)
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
track_list(const struct cmd *c, const char *group, const rk_index *jobs,
	   size_t count, bool has_all)
{
	const bool omits_cancelled = count == 0 && !has_all;
	struct rk_client *client = cmd_client(c);
	struct table table = {.is_json = c->json};
	const struct rk_jobs which = {.indexes = jobs,
				      .count = count,
				      .states =
					      omits_cancelled ? LIVE_STATES : 0,
				      .job = print_row,
				      .user = &table};
	struct rk_error err;
	const enum rk_code rc =
		rk_group_jobs(client, group, &which, nullptr, &err);

	table_flush(&table);
	cmd_flush();
	if (!rc && omits_cancelled && !c->quiet)
		note_cancelled(c, client, group);
	rk_client_close(client);
	return cmd_finish(c, !rc ? 0 : cmd_fail(c, &err));
}

/* ---- --await ---- */

struct endings {
	const struct cmd *cmd;
	bool has_failed, has_unknown;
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
	} else if (job->state != RK_STATE_DONE) {
		cmd_warn(
			e->cmd,
			"the group cannot tell what has become of job %" PRIu64,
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
		"wait, use timeout(1)\n";

	(void)number;
	(void)!write(STDERR_FILENO, text, sizeof text - 1);
}

int
track_await(const struct cmd *c, const char *group, const rk_index *jobs,
	    size_t count)
{
	struct rk_client *client = cmd_client(c);
	struct endings endings = {.cmd = c};
	const struct rk_jobs which = {.indexes = jobs,
				      .count = count,
				      .wait_ms = RK_WORKER_FOREVER,
				      .job = note_ending,
				      .user = &endings};
	struct rk_error err;
	enum rk_code rc;

	if (c->has_timeout && c->client.timeout_ms != 0 && !c->quiet) {
		signal(SIGALRM, note_overtime);
		alarm((unsigned)(c->client.timeout_ms / 1000 + 1));
	}
	rc = rk_group_jobs(client, group, &which, nullptr, &err);
	rk_client_close(client);
	if (rc)
		return cmd_fail(c, &err);
	if (endings.has_unknown)
		return RK_ABSENT;
	return endings.has_failed ? RK_FAILED : 0;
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
track_cancel(const struct cmd *c, const char *group, rk_index *jobs,
	     size_t count)
{
	struct rk_client *client = cmd_client(c);
	struct cancelling left = {.jobs = jobs, .count = count};

	qsort(jobs, count, sizeof *jobs, compare_newest_first);
	while (left.count > 0 && cancel_each(c, client, group, &left))
		left.wait_ms = RK_WORKER_FOREVER;
	rk_client_close(client);
	return left.status;
}
