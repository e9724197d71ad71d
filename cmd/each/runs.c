/* runs.c - show the kept runs of a group's jobs: --runs, --output and --result.
 */

#include "each/runs.h"

#include <inttypes.h>
#include <string.h>

#include "base/mem.h"
#include "base/timestamp.h"
#include "each/failed.h"
#include "records/age.h"
#include "shared/capture.h"

#define KEEP_HINT "workers keep runs only with --keep-output"

/* ---- --runs ---- */

struct listing {
	struct table table;
	bool has_rows;
};

static const char *
state_of(const struct rk_kept_run *r)
{
	if (r->is_done)
		return "done";
	if (r->end == RK_JOB_LOST)
		return "lost";
	return r->end == RK_JOB_STOPPED || r->end == RK_JOB_UNSTARTED
		       ? "stopped"
		       : "failed";
}

/* As a shell has it. */
static uint64_t
status_of(const struct rk_kept_run *r)
{
	if (r->is_done)
		return 0;
	if (r->end == RK_JOB_SIGNAL)
		return 128 + (uint64_t)r->number;
	return r->end == RK_JOB_STATUS || r->end == RK_JOB_NO_RETRY
		       ? (uint64_t)r->number
		       : TABLE_NONE;
}

static bool
print_row(void *user, const struct rk_kept_run *r)
{
	char began[TIMESTAMP_BYTES], took[AGE_TEXT_BYTES];
	struct listing *const l = user;
	struct table *const t = &l->table;

	timestamp_format(r->began_ms, began);
	table_number(t, "run", "RUN", 3, r->index);
	table_number(t, "index", "INDEX", 5, r->job);
	table_text(t, "began", "BEGAN", -5, began);
	table_text(t, "host", "HOST", -4, r->host);
	table_number(t, "took_ms", nullptr, 0, r->took_ms);
	table_text(t, nullptr, "TOOK", 4, age_format(r->took_ms, took));
	table_text(t, "state", "STATE", -5, state_of(r));
	table_number(t, "status", "STATUS", 6, status_of(r));
	table_number(t, "try", "TRY", 3, r->attempt);
	table_end_row(t);
	if (t->row_count >= TABLE_PART_ROWS)
		table_flush(t);
	l->has_rows = true;
	return true;
}

int
runs_list(const struct track *t, uint64_t since_ms)
{
	struct listing l = {.table.is_json = t->cmd->json};
	const struct rk_runs which = {.indexes = t->jobs,
				      .count = t->count,
				      .since_ms = since_ms,
				      .run = print_row,
				      .user = &l};
	const struct rk_jobs jobs = {.indexes = t->jobs, .count = t->count};
	struct rk_error err;
	enum rk_code rc = rk_group_runs(t->client, t->group, &which, &err);

	table_flush(&l.table);
	/* A mistyped name or index must not look like a job without runs. */
	if (!rc && !l.has_rows)
		rc = rk_group_jobs(t->client, t->group, &jobs, nullptr, &err);
	if (!rc && !l.has_rows && since_ms == 0)
		cmd_note(t->cmd, "no run is kept; " KEEP_HINT);
	return rc ? cmd_fail(t->cmd, &err) : 0;
}

/* ---- one run ---- */

/* The last run of a job. */
struct last_run {
	struct rk_job_status job; /* Without its texts. */
	struct rk_kept_run run;   /* `index` is 0 if there is none. */
	void *out, *errors;
};

static bool
note_job(void *user, const struct rk_job_status *job)
{
	((struct last_run *)user)->job = *job;
	return true;
}

static void
copy_output(struct rk_output *o, void **copy)
{
	mem_free(*copy);
	*copy = nullptr;
	if (o->data == nullptr)
		return;
	*copy = mem_alloc(o->len + 1, 1);
	o->data = memcpy(*copy, o->data, o->len);
}

static bool
note_run(void *user, const struct rk_kept_run *run)
{
	struct last_run *const l = user;

	l->run = *run;
	copy_output(&l->run.out, &l->out);
	copy_output(&l->run.errors, &l->errors);
	return true;
}

/* Whether the job's state agrees that no later run has ended. */
static bool
is_last(const struct last_run *l)
{
	if (l->job.state == RK_STATE_DONE)
		return l->run.is_done;
	if (l->job.state != RK_STATE_FAILED && l->job.state != RK_STATE_WAITING)
		return true;
	if (l->run.is_done || l->job.end == RK_JOB_LOST)
		return !l->run.is_done && l->run.end == RK_JOB_LOST;
	return l->run.attempt >= l->job.tries;
}

/* Retention removes a job before its runs, so an absent job may have one. */
static enum rk_code
find_last(const struct track *t, struct last_run *l, struct rk_error *err)
{
	const struct rk_jobs job = {
		.indexes = t->jobs, .count = 1, .job = note_job, .user = l};
	struct rk_runs runs = {
		.indexes = t->jobs, .count = 1, .run = note_run, .user = l};
	struct rk_error why;

	l->job.state = RK_STATE_UNKNOWN;
	why.code = rk_group_jobs(t->client, t->group, &job, nullptr, &why);
	if (why.code && why.code != RK_ABSENT)
		return (*err = why).code;
	/* Until a job that was put back ends again, its last run is the old
	 * one.
	 */
	runs.is_current = l->job.state == RK_STATE_DONE || l->job.tries > 0;
	if (rk_group_runs(t->client, t->group, &runs, err))
		return err->code;
	if (l->run.index != 0 && is_last(l) &&
	    (l->out != nullptr || l->errors != nullptr))
		return RK_OK;
	if (why.code)
		return (*err = why).code;
	if (l->job.state < RK_STATE_WAITING && l->run.index == 0)
		return cmd_error(err, RK_ABSENT, "--result waits for the job",
				 "no run of job %" PRIu64 " has ended yet",
				 t->jobs[0]);
	return cmd_error(err, RK_ABSENT, KEEP_HINT,
			 "no output of the last run of job %" PRIu64 " is kept",
			 t->jobs[0]);
}

static int
conclude(const struct track *t, struct last_run *l, enum rk_code rc,
	 const struct rk_error *err)
{
	mem_free(l->out);
	mem_free(l->errors);
	return rc ? cmd_fail(t->cmd, err) : 0;
}

int
runs_print_output(const struct track *t)
{
	struct last_run l = {};
	struct rk_error err;
	const enum rk_code rc = find_last(t, &l, &err);

	if (!rc)
		capture_print(t->cmd, &l.run);
	return conclude(t, &l, rc, &err);
}

static enum rk_code
check_result(const struct track *t, const struct rk_kept_run *r,
	     struct rk_error *err)
{
	if (!r->is_done || r->out.data == nullptr)
		return cmd_error(err, RK_ABSENT, KEEP_HINT,
				 "no result of job %" PRIu64 " is kept",
				 t->jobs[0]);
	if (r->out.cut == 0)
		return RK_OK;
	return cmd_error(err, RK_REJECTED,
			 "--output prints that part; give the workers a larger "
			 "--keep-output",
			 "the result of job %" PRIu64 " has %" PRIu64
			 " bytes, and only the last %zu are kept",
			 t->jobs[0], r->out.cut + r->out.len, r->out.len);
}

int
runs_print_result(const struct track *t)
{
	struct track quiet = *t;
	struct last_run l = {};
	struct rk_error err;
	enum rk_code rc;
	int status;

	quiet.allows_absent = true;
	status = track_await(&quiet);
	if (status != 0 && status != RK_ABSENT)
		return status;
	rc = find_last(t, &l, &err);
	if (!rc)
		rc = check_result(t, &l.run, &err);
	if (!rc)
		fwrite(l.run.out.data, 1, l.run.out.len, stdout);
	return conclude(t, &l, rc, &err);
}
