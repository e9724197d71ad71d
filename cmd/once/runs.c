/* runs.c - raft-once --runs and --output. */

#include "once/runs.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/timestamp.h"
#include "once/jobs.h"
#include "once/past.h"
#include "once/zone.h"
#include "records/age.h"
#include "shared/table.h"

/* How many of a job's last records are read first, to find its last run. */
#define RECORDS_FIRST 16

#define WITH_DELETIONS                                                         \
	(1U << RK_ENTRY_DATA | 1U << RK_ENTRY_GONE | 1U << RK_ENTRY_DELETE)

struct named_job {
	char name[RK_KEY_BYTES + 1];
	struct past_job past;
};

struct reading {
	struct store store;
	const char *name; /* Of a job or a crontab; "": all jobs. */
	/* The same jobs, sorted by name, and by number. */
	struct named_job **sorted, **jobs;
	size_t job_count, sorted_cap, job_cap;
	struct past_runs runs;
	uint64_t record_count;
};

/* ---- reading the records ---- */

static struct named_job *
job_of(struct reading *r, const char *name)
{
	size_t low = 0, high = r->job_count;
	struct named_job *job;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;
		const int order = strcmp(r->sorted[middle]->name, name);

		if (order == 0)
			return r->sorted[middle];
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	job = mem_alloc(1, sizeof *job);
	snprintf(job->name, sizeof job->name, "%s", name);
	job->past.number = r->job_count++;
	r->jobs = (struct named_job **)mem_grow((void *)r->jobs, &r->job_cap,
						r->job_count, sizeof(void *));
	r->sorted =
		(struct named_job **)mem_grow((void *)r->sorted, &r->sorted_cap,
					      r->job_count, sizeof(void *));
	for (size_t i = r->job_count - 1; i > low; i--)
		r->sorted[i] = r->sorted[i - 1];
	return r->sorted[low] = r->jobs[job->past.number] = job;
}

static bool
is_wanted(const struct reading *r, const char *name)
{
	const size_t len = strlen(r->name);

	return name[0] != '@' && strncmp(name, r->name, len) == 0 &&
	       (len == 0 || name[len] == '\0' || name[len] == '/');
}

static bool
on_record(void *user, const struct rk_entry *entry)
{
	struct reading *const r = user;
	char key[RK_KEY_BYTES + 1];
	struct run_record record;

	r->record_count++;
	if (!rk_entry_key(entry, key) || !is_wanted(r, key + strlen(KEY_JOBS)))
		return true;
	run_record_parse(&record, entry->index, entry->time_ms,
			 (struct rk_data){entry->data, entry->len});
	past_add(&r->runs, &job_of(r, key + strlen(KEY_JOBS))->past, &record);
	return true;
}

/* A run without an end is lost if its lock is gone, unless it has ended since
 * the records were read. */
static enum rk_code
find_lost(struct reading *r, const struct named_job *job, struct rk_error *err)
{
	struct rk_key_value lock;
	struct run_record now;

	if (job->past.open == 0)
		return RK_OK;
	if (store_get(&r->store, store_key(KEY_RUNNING, job->name, "").text,
		      &lock, err) ||
	    store_get_record(&r->store, job->name, &now, err))
		return err->code;
	if (lock.index == 0 && run_record_is_same(&now, &job->past.last))
		r->runs.rows[job->past.open - 1].state = PAST_LOST;
	return RK_OK;
}

static enum rk_code
read_records(struct reading *r, struct rk_read what, const char *suffix,
	     struct rk_error *err)
{
	const struct store_key key = store_key(KEY_JOBS, r->name, suffix);
	const struct rk_key_read keys = {.key = key.text};

	what.types = WITH_DELETIONS;
	if (rk_client_read_keys(r->store.client, &what, &keys, on_record, r,
				err))
		return err->code;
	for (size_t i = 0; i < r->job_count; i++) {
		if (find_lost(r, r->jobs[i], err))
			return err->code;
	}
	return RK_OK;
}

static void
forget_records(struct reading *r)
{
	for (size_t i = 0; i < r->job_count; i++)
		mem_free(r->jobs[i]);
	mem_free((void *)r->jobs);
	mem_free((void *)r->sorted);
	mem_free(r->runs.rows);
	*r = (struct reading){.store = r->store, .name = r->name};
}

static int
conclude(const struct cmd *c, struct reading *r, enum rk_code rc,
	 const struct rk_error *err)
{
	forget_records(r);
	rk_client_close(r->store.client);
	return rc ? cmd_fail(c, err) : 0;
}

static enum rk_code
refuse_name(const char *name, struct rk_error *err)
{
	return cmd_error(err, RK_ABSENT, "raft-once --list shows all jobs",
			 "there is no job %s", name);
}

/* ---- --runs ---- */

static bool
has_ended(const struct past_run *run)
{
	return run->state == PAST_DONE || run->state == PAST_FAILED ||
	       run->state == PAST_ABANDONED;
}

static void
print_time(struct table *t, const char *name, const char *heading, int width,
	   uint64_t time_ms)
{
	char exact[TIMESTAMP_BYTES], local[ZONE_TEXT_BYTES] = "";

	timestamp_format(time_ms, exact);
	table_text(t, name, nullptr, 0, time_ms != 0 ? exact : nullptr);
	table_text(t, nullptr, heading, width,
		   time_ms != 0 ? zone_date(local, time_ms) : local);
}

static void
print_row(struct table *t, const char *name, const struct past_run *run)
{
	char took[AGE_TEXT_BYTES];

	table_number(t, "run", "RUN", 3, run->run);
	table_text(t, "name", "JOB", -3, name);
	print_time(t, "began", "BEGAN", -5, run->began_ms);
	table_text(t, "host", "HOST", -4,
		   run->host[0] != '\0' ? run->host : nullptr);
	table_number(t, "took_ms", nullptr, 0,
		     run->took_ms != 0 ? run->took_ms : TABLE_NONE);
	table_text(t, nullptr, "TOOK", 4,
		   run->took_ms != 0 ? age_format(run->took_ms, took)
				     : nullptr);
	table_text(t, "state", "STATE", -5, past_state_name(run->state));
	table_number(t, "status", "STATUS", 6,
		     has_ended(run) ? (uint64_t)run->status : TABLE_NONE);
	table_number(t, "try", nullptr, 0,
		     run->attempt != 0 ? run->attempt : TABLE_NONE);
	table_bool(t, "forced", run->is_forced);
	print_time(t, "until", "UNTIL", 0,
		   t->is_json || run->until_ms > run->began_ms ? run->until_ms
							       : 0);
	table_end_row(t);
	if (t->row_count >= TABLE_PART_ROWS)
		table_flush(t);
}

static int
compare_starts(const void *a, const void *b)
{
	const struct past_run *const p = a, *const q = b;

	if (p->began_ms != q->began_ms)
		return p->began_ms < q->began_ms ? -1 : 1;
	return (p->run > q->run) - (p->run < q->run);
}

static void
print_runs(const struct cmd *c, const struct reading *r, uint64_t since_ms)
{
	struct table t = {.is_json = c->json};

	if (r->runs.count > 0)
		qsort(r->runs.rows, r->runs.count, sizeof *r->runs.rows,
		      compare_starts);
	for (size_t i = 0; i < r->runs.count; i++) {
		const struct past_run *const run = &r->runs.rows[i];

		if (run->began_ms >= since_ms || run->until_ms >= since_ms)
			print_row(&t, r->jobs[run->job]->name, run);
	}
	table_flush(&t);
}

/* A mistyped name must not look like a job without runs. */
static enum rk_code
check_name(struct reading *r, struct rk_error *err)
{
	struct store_jobs all;
	enum rk_code rc = store_list(&r->store, r->name, &all, err);
	bool exists = false;

	for (size_t i = 0; i < all.count; i++)
		exists |= is_wanted(r, all.rows[i].name);
	mem_free(all.rows);
	return rc || exists ? rc : refuse_name(r->name, err);
}

int
runs_show(const struct cmd *c, const char *name, uint64_t since_ms)
{
	struct reading r = {.name = name != nullptr ? name : ""};
	struct rk_error err;
	enum rk_code rc;

	if (name != nullptr)
		jobs_check_name(c, name);
	r.store.client = cmd_client(c);
	rc = read_records(&r, (struct rk_read){.since_ms = since_ms}, "*",
			  &err);
	if (!rc && name != nullptr && r.job_count == 0)
		rc = check_name(&r, &err);
	if (!rc)
		print_runs(c, &r, since_ms);
	return conclude(c, &r, rc, &err);
}

/* ---- --output ---- */

/* Read more and more of the job's last records, until they have the start of a
 * run that is over. The first of them may only look like a start. */
static enum rk_code
find_last_run(struct reading *r, rk_index *run, struct rk_error *err)
{
	for (uint64_t count = RECORDS_FIRST;; count *= RECORDS_FIRST) {
		size_t i;

		forget_records(r);
		if (read_records(r, (struct rk_read){.last = count}, "", err))
			return err->code;
		for (i = r->runs.count; i > 0; i--) {
			const struct past_run *const row = &r->runs.rows[i - 1];

			if (has_ended(row) || row->state == PAST_LOST)
				break;
		}
		if (i > 0 && (r->record_count < count ||
			      r->runs.rows[i - 1].run != r->runs.rows[0].run)) {
			*run = r->runs.rows[i - 1].run;
			return RK_OK;
		}
		if (r->record_count == 0)
			return refuse_name(r->name, err);
		if (r->record_count < count)
			return cmd_error(err, RK_ABSENT, nullptr,
					 "no run of %s has ended yet", r->name);
	}
}

struct wanted_output {
	const struct cmd *cmd;
	rk_index run;
	/* The start of the run may be before this index, and forgotten. `run`
	 * is then a later record of it. */
	rk_index first;
	bool is_printed;
};

static bool
on_kept_run(void *user, const struct rk_entry *entry)
{
	struct wanted_output *const w = user;
	struct rk_kept_run run;

	if (!rk_entry_run(entry, &run) ||
	    (run.job != w->run && run.job >= w->first) ||
	    (run.out.data == nullptr && run.errors.data == nullptr))
		return true;
	capture_print(w->cmd, &run);
	w->is_printed = true;
	return false;
}

static enum rk_code
print_output(const struct cmd *c, const struct reading *r, rk_index run,
	     struct rk_error *err)
{
	const struct store_key key = store_key(KEY_JOB_RUNS, r->name, "");
	const struct rk_key_read keys = {.key = key.text};
	struct wanted_output w = {.cmd = c, .run = run};
	struct rk_read what = {};
	rk_index first;

	if (rk_client_first(r->store.client, &what, &first, err))
		return err->code;
	what.from = run >= first ? (int64_t)run : 0;
	if (rk_client_read_keys(r->store.client, &what, &keys, on_kept_run, &w,
				err))
		return err->code;
	w.first = first;
	if (!w.is_printed && run >= first &&
	    rk_client_read_keys(r->store.client, &what, &keys, on_kept_run, &w,
				err))
		return err->code;
	if (w.is_printed)
		return RK_OK;
	return cmd_error(err, RK_ABSENT,
			 "output is kept only with --keep-output, and until "
			 "retention removes it",
			 "no output of run %" PRIu64 " of %s is kept", run,
			 r->name);
}

int
runs_show_output(const struct cmd *c, const char *name, rk_index run)
{
	struct reading r = {.name = name};
	struct rk_error err;
	enum rk_code rc = RK_OK;

	jobs_check_name(c, name);
	r.store.client = cmd_client(c);
	if (run == 0)
		rc = find_last_run(&r, &run, &err);
	if (!rc)
		rc = print_output(c, &r, run, &err);
	return conclude(c, &r, rc, &err);
}
