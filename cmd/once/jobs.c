/* jobs.c - list and check the records of jobs, and remove one. */

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "once/jobs.h"
#include "once/notice.h"
#include "once/zone.h"
#include "raftkit_work.h"
#include "records/age.h"
#include "records/duty.h"
#include "records/judge.h"
#include "shared/hold.h"
#include "shared/table.h"

/* How long to wait for the findings or the time of a member, which after its
 * start must first count all queues. */
#define FINDINGS_MS 2000

enum verdict { VERDICT_OK, VERDICT_WARNING, VERDICT_CRITICAL, VERDICT_UNKNOWN };

void
jobs_check_name(const struct cmd *c, const char *name)
{
	struct rk_error err;

	if (name[0] == '@')
		cmd_usage(c, "the name of a job cannot begin with @");
	if (rk_key_check(store_key(KEY_RUNNING, name, "").text, &err))
		cmd_usage(c, "%s", err.text);
}

/* Read all jobs. Call unload() in any case. */
static enum rk_code
load(struct cmd *c, struct store *s, struct store_jobs *jobs,
     struct rk_error *err)
{
	*jobs = (struct store_jobs){};
	if (store_open(s, c, 0, err))
		return err->code;
	return store_list(s, "", jobs, err);
}

static void
unload(struct store *s, struct store_jobs *jobs)
{
	rk_client_close(s->client);
	mem_free(jobs->rows);
}

enum rk_code
jobs_of_crontab(struct store *s, const char *name, struct store_jobs *jobs,
		struct rk_error *err)
{
	const enum rk_code rc =
		store_list(s, store_key("", name, "/").text, jobs, err);
	size_t count = 0;

	for (size_t i = 0; i < jobs->count; i++) {
		if (run_record_is_of_crontab(&jobs->rows[i].record))
			jobs->rows[count++] = jobs->rows[i];
	}
	jobs->count = count;
	return rc;
}

/* ---- in words ---- */

static const char *
state_of(const struct store_job *job)
{
	return run_record_state(&job->record, job->is_locked);
}

void
jobs_describe(const struct run_record *r, bool is_locked,
	      char text[JOBS_TEXT_BYTES])
{
	char buffer[ZONE_TEXT_BYTES], host[sizeof r->host];
	const char *began = zone_time(buffer, run_record_began_ms(r));
	const bool is_lost =
		r->state == RUN_BEGAN ||
		(r->cron[0] != '\0' && r->status == CMD_STATUS_LOST);
	size_t i;

	/* Any client may have written the record. In the line of a monitoring
	 * plugin, a bar would begin the performance data. */
	memcpy(host, r->host, sizeof host);
	for (i = 0; host[i] != '\0'; i++) {
		if (host[i] <= ' ' || host[i] > '~' || host[i] == '|')
			host[i] = '?';
	}
	if (r->state == RUN_NEW)
		snprintf(text, JOBS_TEXT_BYTES, "it has not run yet");
	else if (r->state == RUN_BEGAN && is_locked)
		snprintf(text, JOBS_TEXT_BYTES,
			 "%s has been running it since %s", host, began);
	else if (r->state == RUN_ABANDONED &&
		 (r->status == CMD_STATUS_NOT_FOUND ||
		  r->status == CMD_STATUS_NOT_EXECUTABLE))
		snprintf(text, JOBS_TEXT_BYTES, "%s could not start it at %s",
			 host, began);
	else if (r->state == RUN_BEGAN || r->state == RUN_ABANDONED)
		snprintf(text, JOBS_TEXT_BYTES, "%s began it at %s, and was %s",
			 host, began, is_lost ? "lost" : "stopped");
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
	char text[ZONE_TEXT_BYTES];
	int ignored;

	if (call->every_ms == 0 || run_is_due(r, call, &ignored) ||
	    next_ms <= clock_wall_ms())
		return;
	cmd_note(c, "calls without --force do nothing until %s",
		 zone_time(text, next_ms));
}

void
jobs_warn_lost(const struct cmd *c, const char *name,
	       const struct run_record *r)
{
	char text[JOBS_TEXT_BYTES];

	jobs_describe(r, false, text);
	cmd_warn(c, "%s: %s; the run is not repeated", name, text);
}

void
jobs_warn_missed(const struct cmd *c, const char *name, uint64_t first_ms,
		 uint64_t last_ms)
{
	char first[ZONE_TEXT_BYTES], last[ZONE_TEXT_BYTES];

	if (first_ms < last_ms)
		cmd_warn(c, "%s has missed runs from %s to %s", name,
			 zone_time(first, first_ms), zone_time(last, last_ms));
	else
		cmd_warn(c, "%s has missed its run of %s", name,
			 zone_time(last, last_ms));
}

void
jobs_warn_corrected(const struct cmd *c, const char *name,
		    const struct run_record *r)
{
	char due[ZONE_TEXT_BYTES];

	cmd_warn(
		c,
		"%s was due at a time that does not follow from its schedule, "
		"as "
		"after a wrong clock or another time zone; it is now due at %s",
		name, zone_time(due, r->due_ms));
}

int
jobs_refuse_late(const struct cmd *c, const char *name, uint64_t slot_ms,
		 const char *option)
{
	char now[ZONE_TEXT_BYTES], slot[ZONE_TEXT_BYTES];

	return notice_refuse(c, &(struct notice){.topic = name},
			     "%s: called at %s, but the last scheduled time "
			     "was %s\n  if cron has "
			     "another time zone, give --zone; to run the job "
			     "by hand, give its "
			     "name and %s",
			     name, zone_time(now, clock_wall_ms()),
			     slot_ms != 0 ? zone_time(slot, slot_ms) : "never",
			     option);
}

/* ---- --list ---- */

static void
add_time(struct table *t, const char *name, const char *heading,
	 uint64_t time_ms)
{
	char text[ZONE_TEXT_BYTES];

	if (t->is_json)
		timestamp_format(time_ms, text);
	else
		zone_date(text, time_ms);
	table_text(t, name, heading, -1, time_ms != 0 ? text : nullptr);
}

/* A number that may be null. */
static void
add_number(struct table *t, const char *name, const char *heading,
	   bool is_known, uint64_t number)
{
	if (is_known)
		table_number(t, name, heading, 1, number);
	else
		table_text(t, name, heading, 1, nullptr);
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
	table_text(t, nullptr, "EVERY", 1, every_ms != 0 ? text : nullptr);
	add_number(t, "every_ms", nullptr, every_ms != 0, every_ms);
}

/* The end of a row. Without schedules, the table has no column for them. */
static void
add_remarks(struct table *t, const struct store_job *job, uint64_t now_ms)
{
	const struct run_record *const r = &job->record;
	const struct job_facts facts = judge_job_facts(r, job->is_locked);
	const bool is_overdue = judge_is_overdue(&facts, now_ms);
	const uint64_t paused_ms = r->paused_ms > now_ms ? r->paused_ms : 0;
	char remark[ZONE_TEXT_BYTES + 32] = "", until[ZONE_TEXT_BYTES];

	if (paused_ms != 0)
		snprintf(remark, sizeof remark, "paused until %s%s",
			 zone_date(until, paused_ms),
			 is_overdue ? ", overdue" : "");
	table_bool(t, "overdue", is_overdue);
	table_text(t, "cron", nullptr, 0,
		   r->cron[0] != '\0' ? r->cron : nullptr);
	add_time(t, "missed", nullptr, r->missed_ms);
	add_time(t, "paused", nullptr, paused_ms);
	table_text(t, "message", nullptr, 0,
		   r->message[0] != '\0' ? r->message : nullptr);
	table_text(t, nullptr, "CRON", 0, r->cron);
	table_text(t, nullptr, "", 0,
		   is_overdue && paused_ms == 0 ? "overdue" : remark);
}

static void
add_row(struct table *t, const struct store_job *job, uint64_t now_ms)
{
	const struct run_record *r = &job->record;
	const bool has_run = run_record_has_run(r);

	table_text(t, "name", "JOB", -1, job->name);
	table_text(t, "state", "STATE", -1, state_of(job));
	table_text(t, "host", "HOST", -1, has_run ? r->host : nullptr);
	add_number(t, "status", "STATUS", has_run && r->state != RUN_BEGAN,
		   (uint8_t)r->status);
	add_number(t, "try", nullptr, has_run, r->try);
	add_time(t, "since", nullptr, r->since_ms);
	add_time(t, "began", "BEGAN", run_record_began_ms(r));
	add_time(t, "changed", nullptr, r->changed_ms);
	add_period(t, r->every_ms);
	add_time(t, "succeeded", "SUCCEEDED", r->ok_ms);
	add_time(t, "due", "DUE", r->due_ms);
	add_remarks(t, job, now_ms);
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
	uint64_t now_ms = clock_wall_ms();
	struct rk_error ignored;

	rk_client_set_timeout(client, FINDINGS_MS);
	(void)!rk_client_work(client, RK_STALE, on_summary, &now_ms, &ignored);
	return now_ms;
}

int
jobs_list(struct cmd *c)
{
	static const char *const optional[] = {
		"SUCCEEDED", "CRON", "EVERY", "STATUS", "DUE", "HOST", nullptr};
	struct table t = {.is_json = c->json,
			  .terminal_width = cmd_terminal_width(),
			  .optional = optional};
	struct rk_error err;
	struct store_jobs j;
	struct store s;
	const enum rk_code rc = load(c, &s, &j, &err);

	if (!rc && j.count > 0) {
		const uint64_t now_ms = cluster_now_ms(s.client);

		for (size_t i = 0; i < j.count; i++)
			add_row(&t, &j.rows[i], now_ms);
	}
	table_flush(&t);
	unload(&s, &j);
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
	const struct store_job *job;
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
judge(struct rk_client *client, const struct store_job *job)
{
	const struct job_facts facts =
		judge_job_facts(&job->record, job->is_locked);
	struct judgement j = {.job = job, .now_ms = clock_wall_ms()};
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
print_unreadable(const struct store_job *job, const char *what,
		 const char *folder)
{
	char text[2 * RK_KEY_BYTES + 256];

	snprintf(text, sizeof text,
		 "%s (key %s%s); after raft-once --remove, the next call runs "
		 "the job, even if it has succeeded before",
		 what, folder, job->name);
	return print_verdict(VERDICT_UNKNOWN, job->name, text);
}

/* Write what keeps a job with a schedule from running; or "". */
static void
describe_plan(const struct run_record *r, uint64_t now_ms,
	      char text[JOBS_TEXT_BYTES])
{
	char time[ZONE_TEXT_BYTES];

	text[0] = '\0';
	if (r->paused_ms > now_ms)
		snprintf(text, JOBS_TEXT_BYTES, "; paused until %s",
			 zone_time(time, r->paused_ms));
	else if (run_record_is_never_due(r))
		snprintf(text, JOBS_TEXT_BYTES, "; " RUN_NEVER_DUE);
	else if (run_record_has_missed(r) && r->late_ms <= now_ms)
		snprintf(text, JOBS_TEXT_BYTES, "; the run of %s was missed",
			 zone_time(time, r->due_ms));
}

/* `within_ms` replaces the rules that depend on the job's period. */
static int
check_job(struct rk_client *client, const struct store_job *job,
	  uint64_t within_ms)
{
	const struct run_record *r = &job->record;
	const struct job_facts facts = judge_job_facts(r, job->is_locked);
	char run[JOBS_TEXT_BYTES], ok[ZONE_TEXT_BYTES];
	char text[3 * JOBS_TEXT_BYTES + RUN_MESSAGE_BYTES];
	char plan[JOBS_TEXT_BYTES];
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
	describe_plan(r, j.now_ms, plan);
	snprintf(text, sizeof text, "%s%s%s; last success: %s%s%s",
		 prefix_of(&j, is_late, within_ms), run, plan,
		 r->ok_ms != 0 ? zone_time(ok, r->ok_ms) : "none recorded",
		 r->message[0] != '\0' ? "; message: " : "", r->message);
	return print_verdict(v, job->name, text);
}

int
jobs_check(struct cmd *c, const char *name, uint64_t within_ms)
{
	const struct store_job *job;
	struct store_jobs j;
	struct rk_error err;
	struct store s;
	enum rk_code rc;
	int status;

	jobs_check_name(c, name);
	rc = load(c, &s, &j, &err);
	job = store_find(&j, name);
	if (rc)
		status = print_verdict(VERDICT_UNKNOWN, name, err.text);
	else if (job == nullptr)
		status = print_verdict(VERDICT_CRITICAL, name,
				       "no run is recorded");
	else
		status = check_job(s.client, job, within_ms);
	unload(&s, &j);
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
	(void)!rk_client_key_delete(client, &keyed, nullptr, &ignored);
}

static enum rk_code
remove_job(struct rk_client *client, const char *name, struct rk_error *err)
{
	const struct store_key key = store_key(KEY_JOBS, name, "");
	const struct store_key unlocked = store_key(KEY_RUNNING, name, "=0");
	const struct rk_keyed keyed = {
		.key = key.text, .only_if = unlocked.text, .reserved = true};
	rk_index there = RK_KEY_NO_INDEX;
	enum rk_code rc;

	rc = rk_client_key_delete(client, &keyed, &there, err);
	if (rc == RK_REJECTED && there != RK_KEY_NO_INDEX) {
		remove_foreign_lock(client, name);
		there = RK_KEY_NO_INDEX;
		rc = rk_client_key_delete(client, &keyed, &there, err);
	}
	if (rc == RK_ABSENT)
		cmd_error(err, rc, "see raft-once --list", "there is no job %s",
			  name);
	else if (rc == RK_REJECTED && there != RK_KEY_NO_INDEX)
		cmd_error(err, rc, "wait until it ends, or stop it",
			  "job %s is running", name);
	return rc;
}

/* While a host is on duty, it would make the records anew. */
static enum rk_code
remove_crontab(struct store *s, const char *name, const struct store_jobs *jobs,
	       struct rk_error *err)
{
	const struct store_key pause =
		store_key(KEY_CRONTABS, name, KEY_PAUSE_END);
	struct rk_key_value value;

	if (store_get(s, store_key(KEY_LOCKS, name, KEY_DUTY_END).text, &value,
		      err))
		return err->code;
	if (value.index != 0)
		return cmd_error(
			err, RK_REJECTED,
			"remove it from all hosts, and wait for two minutes",
			"a host is on duty for the crontab %s", name);
	if (store_get(s, pause.text, &value, err) ||
	    (value.index != 0 &&
	     store_delete(s, pause.text, value.index, nullptr, err)))
		return err->code;
	for (size_t i = 0; i < jobs->count; i++) {
		if (remove_job(s->client, jobs->rows[i].name, err))
			return err->code;
	}
	return RK_OK;
}

int
jobs_remove(const struct cmd *c, const char *name)
{
	struct store_jobs jobs = {};
	struct rk_error err, ignored;
	struct store s = {};
	enum rk_code rc;

	jobs_check_name(c, name);
	s.client = cmd_client(c);
	rc = remove_job(s.client, name, &err);
	if ((rc == RK_ABSENT || rc == RK_DENIED) &&
	    strchr(name, '/') == nullptr &&
	    jobs_of_crontab(&s, name, &jobs, &ignored) == RK_OK &&
	    jobs.count > 0)
		rc = remove_crontab(&s, name, &jobs, &err);
	unload(&s, &jobs);
	return rc ? cmd_fail(c, &err) : RK_OK;
}
