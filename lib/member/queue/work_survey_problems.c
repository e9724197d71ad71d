/* work_survey_problems.c - write the findings about a job or a queue: what is
 * wrong, the best cause that is known, and what to type. */

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "base/json.h"
#include "member/queue/work_survey_parts.h"
#include "records/age.h"
#include "records/group_key.h"

#define HOUR_MS UINT64_C(3600000)

/* The first limit that is suggested for a queue without workers allows a daily
 * drain. In place of a very long limit, 0 is suggested. */
#define SUGGESTED_HOURS_FIRST 26
#define SUGGESTED_HOURS_MOST  (365 * 24)

/* Quotes can make a name four times as long. */
#define WORD_BYTES (4 * LIMIT_KEY_BYTES + 32)

/* A finding that is being written. */
struct problem_text {
	const struct finding *finding;
	const char *name; /* Of the job or the queue. */
	uint64_t now_ms;
	struct bytes text;
	char message[RUN_MESSAGE_BYTES + 1];
	struct bytes advice; /* A JSON array without its end. */
	struct bytes remark; /* Sentences before the next advice's purpose. */
};

static struct problem_text
begin(const struct finding *finding, const char *name, uint64_t now_ms)
{
	struct problem_text t = {
		.finding = finding, .name = name, .now_ms = now_ms};

	bytes_append_char(&t.advice, '[');
	return t;
}

static void
end(struct problem_text *t, struct bytes *out)
{
	const struct finding *const f = t->finding;

	bytes_append_char(&t->text, '\0');
	json_put_open(out, nullptr, '{');
	json_put_word(out, "kind", judge_name(f->kind));
	survey_put_time(out, "since",
			f->since_ms != 0 ? f->since_ms : SURVEY_UNKNOWN);
	survey_put_number(out, "limit_ms",
			  f->limit_ms != 0 ? f->limit_ms : SURVEY_UNKNOWN);
	survey_put_text(out, "text", (const char *)t->text.data);
	survey_put_text(out, "message", t->message);
	bytes_append_text(out, ",\"advice\":");
	bytes_append(out, t->advice.data, t->advice.len);
	bytes_append_text(out, "]}");
	bytes_close(&t->text);
	bytes_close(&t->advice);
	bytes_close(&t->remark);
}

static void
say_age(struct problem_text *t, uint64_t since_ms)
{
	char text[AGE_TEXT_BYTES];

	bytes_append_text(
		&t->text,
		age_is_future(since_ms, t->now_ms)
			? "an unknown time (a clock is or was wrong)"
			: age_format(age_ms(since_ms, t->now_ms), text));
}

/* Add a command: `program`, and then `argument` as one word unless it is null.
 */
static void
advise(struct problem_text *t, const char *purpose, const char *program,
       const char *argument)
{
	const size_t remark_len = t->remark.len;
	struct bytes command = {};
	char word[WORD_BYTES];

	bytes_append_text(&command, program);
	if (argument != nullptr)
		bytes_printf(&command, " %s",
			     rk_shell_word(argument, word, sizeof word));
	bytes_append_char(&command, '\0');
	bytes_append(&t->remark, purpose, strlen(purpose) + 1);
	if (remark_len > 0)
		t->remark.data[remark_len] = (uint8_t)toupper(purpose[0]);
	json_put_open(&t->advice, nullptr, '{');
	survey_put_text(&t->advice, "purpose", (const char *)t->remark.data);
	survey_put_text(&t->advice, "command", (const char *)command.data);
	bytes_append_char(&t->advice, '}');
	bytes_close(&command);
	bytes_close(&t->remark);
}

/* The cluster has none of a failed command's output. */
static void
refer_to_host(struct problem_text *t, const char *host, const char *program)
{
	bytes_printf(&t->remark,
		     "no error message was stored. Look for it on %s, or add "
		     "--message to %s. ",
		     host[0] != '\0' ? host : "its host", program);
}

static const char *
plural(uint64_t count)
{
	return count == 1 ? "" : "s";
}

static void
say_unreadable(struct problem_text *t, const char *folder)
{
	bytes_printf(&t->text, "its record %s%s was erased, or is not valid",
		     folder, t->name);
}

/* ---- a job of raft-once ---- */

static void
say_run(struct problem_text *t, const struct job_facts *j, const char *host)
{
	bytes_printf(&t->text, "%s has been running it for ", host);
	say_age(t, j->began_ms);
}

static void
describe_job(struct problem_text *t, const struct job_facts *j,
	     const struct run_record *run)
{
	const enum finding_kind kind = t->finding->kind;

	if (kind == FINDING_UNREADABLE && j->has_foreign_lock) {
		bytes_printf(&t->text,
			     "its lock " KEY_RUNNING
			     "%s has no lease, and is never released",
			     t->name);
	} else if (kind == FINDING_UNREADABLE) {
		say_unreadable(t, KEY_JOBS);
	} else if (kind == FINDING_FAILED && judge_is_running(j)) {
		bytes_append_text(&t->text, "its previous run failed, and ");
		say_run(t, j, run->host);
	} else if (kind == FINDING_FAILED) {
		bytes_printf(&t->text, "its last run, on %s, %s", run->host,
			     j->state == RUN_FAILED  ? "failed"
			     : j->state == RUN_BEGAN ? "was lost"
						     : "was abandoned");
	} else if (judge_is_from_future(j, t->now_ms)) {
		bytes_append_text(&t->text, "its record is from the future");
	} else if (j->is_never_due) {
		bytes_append_text(&t->text, RUN_NEVER_DUE);
	} else if (kind == FINDING_OVERDUE && run_record_has_missed(run)) {
		bytes_append_text(&t->text,
				  "it has missed a run that was due ");
		say_age(t, run->due_ms);
		bytes_append_text(&t->text, " ago");
	} else if (!judge_is_running(j)) {
		bytes_append_text(&t->text, "it has been overdue for ");
		say_age(t, j->late_ms);
	} else {
		say_run(t, j, run->host);
	}
	if (kind == FINDING_HUNG && j->ok_ms != 0) {
		bytes_append_text(&t->text, ", and its last success was ");
		say_age(t, j->ok_ms);
		bytes_append_text(&t->text, " ago");
	}
	snprintf(t->message, sizeof t->message, "%s", run->message);
	if (kind == FINDING_FAILED && j->state == RUN_FAILED &&
	    !run_record_has_output(run))
		refer_to_host(t, run->host, "raft-once");
}

static void
advise_on_job(struct problem_text *t, const struct job_facts *j,
	      const struct run_record *run)
{
	const bool is_late = t->finding->kind == FINDING_OVERDUE &&
			     !judge_is_from_future(j, t->now_ms);
	const char *const removal = t->name[0] == '-' ? "raft-once --remove --"
						      : "raft-once --remove";
	const bool has_schedule = run->cron[0] != '\0';
	/* Any call runs a failed job that has no period. */
	const bool needs_force = t->finding->kind == FINDING_FAILED
					 ? run->every_ms != 0 || has_schedule
					 : is_late && has_schedule;

	if (t->finding->kind == FINDING_UNREADABLE) {
		advise(t,
		       "to let the next call run it, even if it has succeeded "
		       "before",
		       removal, t->name);
		return;
	}
	if (j->is_never_due && t->finding->kind == FINDING_OVERDUE) {
		advise(t, "to see why, add its crontab's file to",
		       "raft-once --explain", nullptr);
		return;
	}
	if (judge_is_running(j) && t->finding->kind != FINDING_FAILED) {
		advise(t,
		       "if it needs that long, give it a longer --grace; to "
		       "find it on its host",
		       "pgrep -a raft-once", nullptr);
		return;
	}
	advise(t,
	       is_late ? "if it may be that late, give it a longer --grace; to "
			 "see its runs"
		       : "to see its runs",
	       t->name[0] == '-' ? "raft-once --runs --" : "raft-once --runs",
	       t->name);
	if (needs_force && !judge_is_running(j) &&
	    run_record_is_of_crontab(run))
		advise(t,
		       is_late ? "to make up the run, on the host on duty"
			       : "to run it again now, on the host on duty",
		       "raft-once --run-now", t->name);
	else if (needs_force && !judge_is_running(j))
		advise(t,
		       is_late ? "to make up the run, add its command to"
			       : "to run it again now, add its command to",
		       t->name[0] == '-' ? "raft-once --force --"
					 : "raft-once --force",
		       t->name);
	/* A job of a crontab loses its record with its line. But if the whole
	 * crontab is gone, the records stay and become overdue. */
	if (!judge_is_running(j) && (is_late || !run_record_is_of_crontab(run)))
		advise(t, "if it is retired (a further call would run it anew)",
		       removal, t->name);
}

void
problems_put_job(struct bytes *out, const struct work_record *job,
		 const struct run_record *run, uint64_t now_ms)
{
	const struct findings all = judge_job(&job->run, now_ms);

	json_put_open(out, "problems", '[');
	for (size_t i = 0; i < all.count; i++) {
		struct problem_text t = begin(&all.items[i], job->name, now_ms);

		describe_job(&t, &job->run, run);
		advise_on_job(&t, &job->run, run);
		end(&t, out);
	}
	bytes_append_char(out, ']');
}

/* ---- a queue ---- */

static void
take_message(struct problem_text *t, const struct queue_record *r)
{
	char host[HOLDER_HOST_BYTES + 1] = "";

	if (r->message.len > 0)
		snprintf(t->message, sizeof t->message, "%.*s",
			 (int)r->message.len, (const char *)r->message.data);
	if (r->host.len > 0)
		snprintf(host, sizeof host, "%.*s", (int)r->host.len,
			 (const char *)r->host.data);
	if (r->message.len == 0 &&
	    (r->end == END_STATUS || r->end == END_SIGNAL))
		refer_to_host(t, host, "raft-each");
}

/* Say why a job's last try has not succeeded. */
static void
say_setback(struct problem_text *t, const struct queue_job *job)
{
	const struct queue_record *const r = &job->last;
	const unsigned failed = job->counts.failed;
	char end[FAILURE_TEXT_BYTES];

	if (r->end == END_UNSTARTED)
		bytes_append_text(&t->text, "its command cannot be started");
	else if (failed > 0)
		bytes_printf(&t->text, "job %" PRIu64 " has failed %u time%s",
			     job->index, failed, plural(failed));
	else
		bytes_printf(&t->text, "job %" PRIu64 " was interrupted",
			     job->index);
	if (r->host.len > 0)
		bytes_printf(&t->text, " on %.*s", (int)r->host.len,
			     (const char *)r->host.data);
	if (r->message.len == 0 && failed > 0 && facts_job_describe(job, end))
		bytes_printf(&t->text, "; it %s", end);
	take_message(t, r);
}

static const char *
host_of(const struct queue_lease *worker)
{
	return worker->host[0] != '\0' ? worker->host : "?";
}

static void
say_long_run(struct problem_text *t, const struct queue_job *job)
{
	bytes_printf(&t->text, "job %" PRIu64 " has run for ", job->index);
	say_age(t, job->since_ms);
	bytes_printf(&t->text, " on %s", host_of(job->worker));
}

/* The job that explains why jobs wait; or null. While other jobs succeed, a
 * failure explains a backlog only if the oldest job waits for another try. */
static const struct queue_job *
find_cause(const struct problem_text *t, const struct queue *q,
	   const struct queue_case *c)
{
	const struct queue_facts *const f = &c->facts;

	if (c->unstarted != nullptr)
		return c->unstarted;
	if (t->finding->kind != FINDING_BACKLOG || !f->has_workers ||
	    f->are_all_failing || f->oldest_ms == q->sums.waiting_ms ||
	    f->oldest_ms == q->oldest_copy.time_ms)
		return c->setback;
	return nullptr;
}

static void
describe_waiting(struct problem_text *t, const struct queue *q,
		 const struct queue_case *c)
{
	const struct queue_facts *const f = &c->facts;
	const bool is_backlog = t->finding->kind == FINDING_BACKLOG;
	const struct queue_job *const cause = find_cause(t, q, c);

	bytes_printf(&t->text, "%" PRIu64 " %s waited %s", f->left,
		     f->left == 1 ? "job has" : "jobs have",
		     is_backlog && f->left > 1 ? "up to " : "");
	say_age(t, t->finding->since_ms);
	if (f->is_paused) {
		bytes_append_text(&t->text, ", and it is paused");
		return;
	}
	if (!f->has_workers && c->unstarted == nullptr)
		bytes_append_text(&t->text, is_backlog
						    ? ", and it has no worker"
						    : " without a worker");
	else if (!is_backlog && t->finding->kind != FINDING_BLOCKED)
		bytes_append_text(&t->text, " without a success");
	if (f->is_blocked) {
		bytes_printf(&t->text,
			     "; no new job starts, as the failed and waiting "
			     "jobs of all queues have reached the limit of %u "
			     "keys",
			     LIMIT_JOB_KEYS);
	} else if (cause != nullptr) {
		bytes_append_text(&t->text, "; ");
		say_setback(t, cause);
	} else if (is_backlog && f->has_workers) {
		bytes_printf(&t->text, "; %zu worker%s too few", q->lease_count,
			     q->lease_count == 1 ? " is" : "s are");
	} else if (c->longest != nullptr) {
		bytes_append_text(&t->text, "; ");
		say_long_run(t, c->longest);
	}
}

/* Many jobs keep failing, although others may succeed. */
static void
describe_failing(struct problem_text *t, const struct queue_case *c)
{
	bytes_printf(&t->text,
		     "%" PRIu64 " jobs have kept failing for over an hour",
		     c->facts.long_retried);
	if (c->setback != nullptr) {
		bytes_append_text(&t->text, "; ");
		say_setback(t, c->setback);
	}
}

static void
describe_queue(struct problem_text *t, const struct queue *q,
	       const struct queue_case *c)
{
	const enum finding_kind kind = t->finding->kind;

	if (kind == FINDING_LOST) {
		bytes_append_text(
			&t->text,
			"entries were forgotten before it had done them");
	} else if (kind == FINDING_UNREADABLE) {
		say_unreadable(t, q->head.next == 0 ? KEY_POSITIONS
						    : KEY_SELECTIONS);
	} else if (kind == FINDING_STUCK) {
		bytes_append_text(&t->text, "a worker is held up, as ");
		say_setback(t, c->stuck);
	} else if (kind == FINDING_FAILED) {
		bytes_printf(&t->text, "%" PRIu64 " failed job%s",
			     c->facts.failed, plural(c->facts.failed));
		take_message(t, &q->failure.last);
	} else if (kind == FINDING_HUNG) {
		say_long_run(t, c->longest);
	} else if (kind == FINDING_OUTAGE && t->finding->limit_ms != 0) {
		describe_failing(t, c);
	} else {
		describe_waiting(t, q, c);
	}
}

/* Suggest twice the oldest job's wait, which includes its run. */
static void
advise_on_limit(struct problem_text *t, const struct queue_facts *f)
{
	const uint64_t since_ms =
		t->finding->kind == FINDING_BACKLOG || f->oldest_ms == 0
			? t->finding->since_ms
			: f->oldest_ms;
	const uint64_t hours = 2 * age_ms(since_ms, t->now_ms) / HOUR_MS;
	const uint64_t least =
		f->has_limit || f->has_workers ? 1 : SUGGESTED_HOURS_FIRST;
	char program[64] = "raft-each --warn-after=0 -g";

	if (hours <= SUGGESTED_HOURS_MOST)
		snprintf(program, sizeof program,
			 "raft-each --warn-after=%" PRIu64 "h -g",
			 hours > least ? hours : least);
	advise(t,
	       f->has_workers || f->is_paused
		       ? "if that is normal"
		       : "start a worker, or if that wait is normal",
	       program, t->name);
}

static void
advise_on_unreadable(struct problem_text *t, const struct queue *q)
{
	if (q->waiting > 0)
		advise(t,
		       "to save the jobs that wait for another try, which a "
		       "removal drops",
		       "raft-each --waiting -J -g", t->name);
	advise(t,
	       q->head.next == 0
		       ? "to start over, and repeat finished jobs, stop its "
			 "workers and run"
		       : "start a worker with its usual -k and --new-key, or "
			 "to start over, and repeat finished jobs",
	       "raft-each --remove --force -g", t->name);
}

static void
advise_on_queue(struct problem_text *t, const struct queue_facts *f)
{
	const enum finding_kind kind = t->finding->kind;

	if (kind == FINDING_FAILED) {
		advise(t, "to list them", "raft-each --failed -g", t->name);
		advise(t, "to run them again", "raft-each --retry -g", t->name);
		return;
	}
	if (kind == FINDING_BLOCKED) {
		advise(t,
		       "drop failed jobs with raft-each --drop, or run them "
		       "again; to find them",
		       "raft-status --work", nullptr);
		return;
	}
	if (kind == FINDING_LOST)
		advise(t, "see \"Forgotten jobs\" in the manual",
		       "man raft-each", nullptr);
	else if (kind == FINDING_OUTAGE)
		advise(t, "to list them", "raft-each --waiting -g", t->name);
	else if (kind == FINDING_BACKLOG && f->is_paused)
		advise(t, "to go on", "raft-each --resume -g", t->name);
	else if (f->has_workers)
		advise(t, "to see what its workers do", "raft-status --work -v",
		       nullptr);
	if (t->finding->limit_ms != 0)
		advise_on_limit(t, f);
	if (!f->has_workers)
		advise(t,
		       "if it is retired (this drops its jobs, and a new "
		       "worker "
		       "would repeat finished ones)",
		       "raft-each --remove --force -g", t->name);
}

void
problems_put_queue(struct bytes *out, const struct queue *q,
		   const struct queue_case *c, uint64_t now_ms)
{
	json_put_open(out, "problems", '[');
	for (size_t i = 0; i < c->findings.count; i++) {
		struct problem_text t =
			begin(&c->findings.items[i], q->name, now_ms);

		describe_queue(&t, q, c);
		if (t.finding->kind == FINDING_UNREADABLE)
			advise_on_unreadable(&t, q);
		else
			advise_on_queue(&t, &c->facts);
		end(&t, out);
	}
	bytes_append_char(out, ']');
}
