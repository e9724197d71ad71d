/* jobs.c - list and check the records of jobs, and remove one. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "once/jobs.h"
#include "raftkit_work.h"
#include "records/age.h"
#include "records/judge.h"
#include "shared/job.h"
#include "shared/table.h"

#define WHEN_BYTES 32

/* How long to wait for the findings or the time of a member, which after its
 * start must first count all queues. */
#define FINDINGS_MS 2000

enum verdict { VERDICT_OK, VERDICT_WARNING, VERDICT_CRITICAL, VERDICT_UNKNOWN };

struct job {
	char name[RK_KEY_BYTES + 1];
	bool is_locked;
	struct run_record record; /* Its index is 0 if there is only a lock. */
};

struct jobs {
	struct job *rows;
	size_t count, cap;
	struct rk_client *client; /* That has read them; or NULL. */
};

/* ---- reading ---- */

/* Add a row for a record, or for a lock. */
static bool
on_entry(void *user, const struct rk_entry *entry)
{
	char key[RK_KEY_BYTES + 1];
	struct jobs *j = user;
	struct job *job;

	if (!rk_entry_key(entry, key))
		return true;
	if (j->count == j->cap) {
		j->cap = 2 * j->cap + 16;
		j->rows = reallocarray(j->rows, j->cap, sizeof *job);
		if (j->rows == NULL)
			abort();
	}
	job = &j->rows[j->count++];
	*job = (struct job){.is_locked = strncmp(key, KEY_RUNNING,
						 strlen(KEY_RUNNING)) == 0};
	snprintf(job->name, sizeof job->name, "%s",
		 key + strlen(job->is_locked ? KEY_RUNNING : KEY_JOBS));
	if (!job->is_locked)
		run_record_parse(&job->record, entry->index, entry->time_ms,
				 (struct rk_data){entry->data, entry->len});
	return true;
}

/* By name; a lock follows its record. */
static int
compare(const void *a, const void *b)
{
	const struct job *x = a, *y = b;
	int order = strcmp(x->name, y->name);

	return order != 0 ? order : x->is_locked - y->is_locked;
}

/* Read records and locks with one request, so that a run which ends meanwhile
 * does not look lost. Call unload() in any case. */
static enum rk_code
load(const struct cmd *c, struct jobs *j, struct rk_error *err)
{
	const struct rk_read what = {.types = 1U << RK_ENTRY_DATA |
					      1U << RK_ENTRY_GONE};
	const struct rk_key_read keys = {.key = KEY_JOBS "*", .latest = true};
	size_t i, kept = 0;
	enum rk_code rc;

	*j = (struct jobs){.rows = NULL};
	if (cmd_open_client(&c->client, &c->tls, &j->client, err))
		return err->code;
	rc = rk_client_read_keys(j->client, &what, &keys, on_entry, j, err);
	if (rc || j->count == 0)
		return rc;
	qsort(j->rows, j->count, sizeof *j->rows, compare);
	for (i = 0; i < j->count; i++) {
		if (!j->rows[i].is_locked)
			j->rows[kept++] = j->rows[i];
		else if (kept > 0 &&
			 strcmp(j->rows[kept - 1].name, j->rows[i].name) == 0)
			j->rows[kept - 1].is_locked = true;
	}
	j->count = kept;
	return RK_OK;
}

static void
unload(struct jobs *j)
{
	rk_client_close(j->client);
	free(j->rows);
}

/* Exits if `name` cannot be that of a job. */
static void
check_name(const struct cmd *c, const char *name)
{
	char key[2 * RK_KEY_BYTES];
	struct rk_error err;

	if (name[0] == '@')
		cmd_usage(c, "the name of a job cannot begin with @");
	snprintf(key, sizeof key, KEY_RUNNING "%s", name);
	if (rk_key_check(key, &err))
		cmd_usage(c, "%s", err.text);
}

/* ---- in words ---- */

static const char *
state_of(const struct job *job)
{
	static const char *const names[] = {
		[RUN_NONE] = "unknown",        [RUN_BEGAN] = "lost",
		[RUN_DONE] = "done",           [RUN_FAILED] = "failed",
		[RUN_ABANDONED] = "abandoned",
	};

	return job->record.state == RUN_BEGAN && job->is_locked
		       ? "running"
		       : names[job->record.state];
}

/* Write the local date and time, as 2026-11-23 03:00. */
static void
local_time(char text[WHEN_BYTES], uint64_t time_ms)
{
	time_t seconds = (time_t)(time_ms / 1000);
	struct tm tm = {.tm_sec = 0};

	localtime_r(&seconds, &tm);
	strftime(text, WHEN_BYTES, "%F %R", &tm);
}

/* Like local_time(), without today's date; returns a part of `text`. */
static const char *
when(char text[WHEN_BYTES], uint64_t time_ms)
{
	const size_t date_len = strlen("2026-11-23 ");
	char now[WHEN_BYTES];

	local_time(text, time_ms);
	local_time(now, cmd_unix_ms());
	return strncmp(text, now, date_len) == 0 ? text + date_len : text;
}

void
jobs_describe(const struct run_record *r, bool is_locked,
	      char text[JOBS_TEXT_BYTES])
{
	char buffer[WHEN_BYTES], host[sizeof r->host];
	const char *began = when(buffer, run_record_began_ms(r));
	size_t i;

	/* Any client may have written the record. In the line of a monitoring
	 * plugin, a bar would begin the performance data. */
	memcpy(host, r->host, sizeof host);
	for (i = 0; host[i] != '\0'; i++) {
		if (host[i] <= ' ' || host[i] > '~' || host[i] == '|')
			host[i] = '?';
	}
	if (r->state == RUN_BEGAN && is_locked)
		snprintf(text, JOBS_TEXT_BYTES,
			 "%s has been running it since %s", host, began);
	else if (r->state == RUN_ABANDONED &&
		 (r->status == CMD_STATUS_NOT_FOUND ||
		  r->status == CMD_STATUS_NOT_EXECUTABLE))
		snprintf(text, JOBS_TEXT_BYTES, "%s could not start it at %s",
			 host, began);
	else if (r->state == RUN_BEGAN || r->state == RUN_ABANDONED)
		snprintf(text, JOBS_TEXT_BYTES, "%s began it at %s, and was %s",
			 host, began,
			 r->state == RUN_BEGAN ? "lost" : "stopped");
	else
		snprintf(text, JOBS_TEXT_BYTES, "%s ran it at %s, status %d",
			 host, began, r->status);
}

void
jobs_note_message(const struct cmd *c, const struct run_record *r)
{
	const char *line = r->message;

	while (*line != '\0') {
		const size_t len = strcspn(line, "\n");

		cmd_note(c, "> %.*s", (int)len, line);
		line += len + (line[len] == '\n');
	}
}

void
jobs_note_next(const struct cmd *c, const struct run_record *r,
	       const struct run_call *call)
{
	const uint64_t next_ms = run_next_ms(r, call);
	char text[WHEN_BYTES];
	int ignored;

	if (call->every_ms == 0 || run_is_due(r, call, &ignored) ||
	    next_ms <= cmd_unix_ms())
		return;
	cmd_note(c, "calls without --force do nothing until %s",
		 when(text, next_ms));
}

/* ---- --list ---- */

static void
add_time(struct table *t, const char *name, const char *heading,
	 uint64_t time_ms)
{
	char text[CMD_TIME_BYTES];

	if (t->is_json)
		cmd_format_time(text, time_ms);
	else
		local_time(text, time_ms);
	table_text(t, name, heading, -1, time_ms != 0 ? text : NULL);
}

/* A number that may be null. */
static void
add_number(struct table *t, const char *name, const char *heading,
	   bool is_known, uint64_t number)
{
	if (is_known)
		table_number(t, name, heading, 1, number);
	else
		table_text(t, name, heading, 1, NULL);
}

/* The period in the largest unit that divides it, as for --every. */
static void
add_period(struct table *t, uint64_t every_ms)
{
	static const struct unit {
		uint64_t ms;
		const char *name;
	} units[] = {{86400000, "d"},
		     {3600000, "h"},
		     {60000, "m"},
		     {1000, "s"},
		     {1, "ms"}};
	const struct unit *u = units;
	char text[32];

	while (every_ms % u->ms != 0)
		u++;
	snprintf(text, sizeof text, "%" PRIu64 "%s", every_ms / u->ms, u->name);
	table_text(t, NULL, "EVERY", 1, every_ms != 0 ? text : NULL);
	add_number(t, "every_ms", NULL, every_ms != 0, every_ms);
}

static void
add_row(struct table *t, const struct job *job, uint64_t now_ms)
{
	const struct run_record *r = &job->record;
	const struct job_facts facts = judge_job_facts(r, job->is_locked);
	const bool is_overdue = judge_is_overdue(&facts, now_ms);
	bool is_known = r->state != RUN_NONE;

	table_text(t, "name", "JOB", -1, job->name);
	table_text(t, "state", "STATE", -1, state_of(job));
	table_text(t, "host", "HOST", -1, is_known ? r->host : NULL);
	add_number(t, "status", "STATUS", is_known && r->state != RUN_BEGAN,
		   (uint8_t)r->status);
	add_number(t, "try", NULL, is_known, r->try);
	add_time(t, "since", NULL, r->since_ms);
	add_time(t, "began", "BEGAN", run_record_began_ms(r));
	add_time(t, "changed", NULL, r->changed_ms);
	add_period(t, r->every_ms);
	add_time(t, "succeeded", "SUCCEEDED", r->ok_ms);
	add_time(t, "due", "DUE", r->due_ms);
	table_bool(t, "overdue", is_overdue);
	table_text(t, "message", NULL, 0,
		   r->message[0] != '\0' ? r->message : NULL);
	table_text(t, NULL, "", 0, is_overdue ? "overdue" : "");
	table_end_row(t);
}

static bool
on_summary(void *user, const struct rk_work_row *row)
{
	uint64_t *const now_ms = user;

	*now_ms = row->time_ms;
	return false;
}

/* The time by a member's clock, which also dates the records. It is this host's
 * time if the member refuses a client with some keys. */
static uint64_t
cluster_now_ms(struct rk_client *client)
{
	uint64_t now_ms = cmd_unix_ms();
	struct rk_error ignored;

	rk_client_set_timeout(client, FINDINGS_MS);
	(void)!rk_client_work(client, RK_STALE, on_summary, &now_ms, &ignored);
	return now_ms;
}

int
jobs_list(const struct cmd *c)
{
	static const char *const optional[] = {"SUCCEEDED", "EVERY", "STATUS",
					       "DUE",       "HOST",  NULL};
	struct table t = {.is_json = c->json,
			  .terminal_width = cmd_terminal_width(),
			  .optional = optional};
	struct rk_error err;
	struct jobs j;
	const enum rk_code rc = load(c, &j, &err);

	if (!rc && j.count > 0) {
		const uint64_t now_ms = cluster_now_ms(j.client);

		for (size_t i = 0; i < j.count; i++)
			add_row(&t, &j.rows[i], now_ms);
	}
	table_flush(&t);
	unload(&j);
	if (!rc && j.count == 0 && !c->json)
		cmd_note(c, "no job has run");
	return rc ? cmd_fail(c, &err) : RK_OK;
}

/* ---- --check ---- */

/* A plugin has one line, in which a bar would begin the performance data. */
static void
print_in_line(const char *text)
{
	while (*text != '\0') {
		const size_t len = strcspn(text, "|\n");

		cmd_print_escaped(stdout, text, len);
		text += len;
		if (*text != '\0')
			fputs(*text++ == '|' ? "?" : " / ", stdout);
	}
}

static int
print_verdict(enum verdict v, const char *name, const char *text)
{
	static const char *const word[] = {"OK", "WARNING", "CRITICAL",
					   "UNKNOWN"};

	printf("RAFT %s - ", word[v]);
	print_in_line(name);
	fputs(": ", stdout);
	print_in_line(text);
	putchar('\n');
	return (int)v;
}

/* What is wrong with a job. */
struct judgement {
	const struct job *job;
	uint64_t now_ms; /* By the member's clock, if it has answered. */
	bool is_from_member, has_problem;
	enum finding_kind kind;
};

static void
on_problem(void *user, const struct rk_work_problem *p)
{
	struct judgement *const j = user;

	if (!j->has_problem)
		j->kind = judge_kind(p->kind);
	j->has_problem = true;
}

static bool
on_row(void *user, const struct rk_work_row *row)
{
	struct judgement *const j = user;

	if (row->kind == RK_WORK_SUMMARY)
		j->now_ms = row->time_ms;
	if (row->kind != RK_WORK_JOB || strcmp(row->name, j->job->name) != 0)
		return row->kind <= RK_WORK_JOB;
	/* A run may have begun or ended since the record was read. */
	if (row->changed_ms == j->job->record.changed_ms &&
	    strcmp(row->state, state_of(j->job)) == 0)
		j->is_from_member = rk_work_problems(row, on_problem, j);
	return false;
}

/* Get the member's findings. If it leaves the job out, or refuses a
 * client with some keys, apply its rules here. */
static struct judgement
judge(struct rk_client *client, const struct job *job)
{
	const struct job_facts facts =
		judge_job_facts(&job->record, job->is_locked);
	struct judgement j = {.job = job, .now_ms = cmd_unix_ms()};
	struct rk_error ignored;
	struct findings own;

	rk_client_set_timeout(client, FINDINGS_MS);
	(void)!rk_client_work(client, RK_LINEARIZABLE, on_row, &j, &ignored);
	if (j.is_from_member)
		return j;
	own = judge_job(&facts, j.now_ms);
	j.has_problem = own.count > 0;
	j.kind = own.items[0].kind;
	return j;
}

static const char *
prefix_of(const struct judgement *j, bool is_late, uint64_t within_ms)
{
	const struct job_facts facts =
		judge_job_facts(&j->job->record, j->job->is_locked);

	if (is_late)
		return judge_is_from_future(&facts, j->now_ms)
			       ? "from the future: "
			       : "overdue: ";
	if (j->has_problem && j->kind == FINDING_FAILED &&
	    judge_is_running(&facts))
		return "the previous run failed: ";
	return j->has_problem && j->kind == FINDING_HUNG && within_ms == 0
		       ? "takes too long: "
		       : "";
}

static int
print_unreadable(const struct job *job, const char *what, const char *folder)
{
	char text[2 * RK_KEY_BYTES + 256];

	snprintf(text, sizeof text,
		 "%s (key %s%s); after raft-once --remove, the next call runs "
		 "the job, even if it has succeeded before",
		 what, folder, job->name);
	return print_verdict(VERDICT_UNKNOWN, job->name, text);
}

/* `within_ms` replaces the rules that depend on the job's period. */
static int
check_job(struct rk_client *client, const struct job *job, uint64_t within_ms)
{
	const struct run_record *r = &job->record;
	const struct job_facts facts = judge_job_facts(r, job->is_locked);
	char run[JOBS_TEXT_BYTES], ok[WHEN_BYTES];
	char text[2 * JOBS_TEXT_BYTES + RUN_MESSAGE_BYTES];
	enum verdict v = VERDICT_OK;
	struct judgement j;
	bool is_late;

	if (r->state == RUN_NONE)
		return print_unreadable(
			job, "its record was erased, or is not valid",
			KEY_JOBS);
	j = judge(client, job);
	if (j.has_problem && j.kind == FINDING_UNREADABLE)
		return print_unreadable(job, "its lock has no lease",
					KEY_RUNNING);
	is_late = within_ms != 0
			  ? age_ms(r->ok_ms, j.now_ms) > within_ms ||
				    r->ok_ms == 0
			  : j.has_problem && judge_is_overdue(&facts, j.now_ms);
	if (is_late || (j.has_problem && within_ms == 0))
		v = VERDICT_CRITICAL;
	else if (j.has_problem && j.kind == FINDING_FAILED)
		v = VERDICT_WARNING;
	jobs_describe(r, job->is_locked, run);
	snprintf(text, sizeof text, "%s%s; last success: %s%s%s",
		 prefix_of(&j, is_late, within_ms), run,
		 r->ok_ms != 0 ? when(ok, r->ok_ms) : "none recorded",
		 r->message[0] != '\0' ? "; message: " : "", r->message);
	return print_verdict(v, job->name, text);
}

int
jobs_check(const struct cmd *c, const char *name, uint64_t within_ms)
{
	struct rk_error err;
	struct jobs j;
	enum rk_code rc;
	size_t i = 0;
	int status;

	check_name(c, name);
	rc = load(c, &j, &err);
	while (i < j.count && strcmp(j.rows[i].name, name) != 0)
		i++;
	if (rc)
		status = print_verdict(VERDICT_UNKNOWN, name, err.text);
	else if (i == j.count)
		status = print_verdict(VERDICT_CRITICAL, name,
				       "no run is recorded");
	else
		status = check_job(j.client, &j.rows[i], within_ms);
	unload(&j);
	return status;
}

/* ---- --remove ---- */

/* Delete the job's lock if it has no lease: no raft-once has written it, and
 * none will release it. If this fails, the job counts as running. */
static void
remove_foreign_lock(struct rk_client *client, const char *name)
{
	char key[2 * RK_KEY_BYTES], only_if[24];
	const struct rk_keyed keyed = {
		.key = key, .only_if = only_if, .reserved = true};
	struct rk_key_value lock;
	struct rk_error ignored;

	snprintf(key, sizeof key, KEY_RUNNING "%s", name);
	if (rk_client_key_get(client, key, RK_LINEARIZABLE, 0, 0, &lock,
			      &ignored) ||
	    lock.ttl_ms != 0)
		return;
	snprintf(only_if, sizeof only_if, "%" PRIu64, lock.index);
	(void)!rk_client_key_delete(client, &keyed, NULL, &ignored);
}

int
jobs_remove(const struct cmd *c, const char *name)
{
	char key[2 * RK_KEY_BYTES], unlocked[2 * RK_KEY_BYTES];
	const struct rk_keyed keyed = {
		.key = key, .only_if = unlocked, .reserved = true};
	struct rk_client *client;
	struct rk_error err;
	rk_index there = RK_KEY_NO_INDEX;
	enum rk_code rc;

	check_name(c, name);
	snprintf(key, sizeof key, KEY_JOBS "%s", name);
	snprintf(unlocked, sizeof unlocked, KEY_RUNNING "%s=0", name);
	client = cmd_client(c);
	rc = rk_client_key_delete(client, &keyed, &there, &err);
	if (rc == RK_REJECTED && there != RK_KEY_NO_INDEX) {
		remove_foreign_lock(client, name);
		there = RK_KEY_NO_INDEX;
		rc = rk_client_key_delete(client, &keyed, &there, &err);
	}
	rk_client_close(client);
	if (rc == RK_ABSENT)
		cmd_error(&err, rc, "see raft-once --list",
			  "there is no job %s", name);
	else if (rc == RK_REJECTED && there != RK_KEY_NO_INDEX)
		cmd_error(&err, rc, "wait until it ends, or stop it",
			  "job %s is running", name);
	return rc ? cmd_fail(c, &err) : RK_OK;
}
