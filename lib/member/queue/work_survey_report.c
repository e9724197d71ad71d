/* work_survey_report.c - write a survey as the JSON of GET /v1/work.
 *
 * Any client may have written the records, so each value that cannot be parsed
 * becomes null. */

#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "member/queue/work_survey_parts.h"
#include "records/group_key.h"
#include "records/selection_text.h"

/* The most jobs that a queue lists as being retried, apart from those that a
 * worker has. */
#define WAITING_ROWS 10

/* ---- values ---- */

void
survey_put_number(struct bytes *out, const char *name, uint64_t n)
{
	if (n == SURVEY_UNKNOWN)
		json_put_null(out, name);
	else
		json_put_u64(out, name, n);
}

void
survey_put_time(struct bytes *out, const char *name, uint64_t time_ms)
{
	char text[25];

	if (time_ms == SURVEY_UNKNOWN) {
		json_put_null(out, name);
		return;
	}
	line_format_time(time_ms, text);
	json_put_word(out, name, text);
}

static void
put_name(struct bytes *out, const char *name, const char *text)
{
	json_put_text(out, name, text, strlen(text));
}

void
survey_put_text(struct bytes *out, const char *name, const char *text)
{
	const uint8_t *const p = (const uint8_t *)text;
	const size_t len = strlen(text);
	struct bytes valid = {0};
	size_t at, size;

	for (at = 0; at < len; at += size != 0 ? size : 1) {
		size = bytes_utf8_length(p + at, len - at);
		if (size != 0)
			bytes_append(&valid, p + at, size);
		else
			bytes_append_text(&valid, "\xef\xbf\xbd");
	}
	if (len == 0)
		json_put_null(out, name);
	else
		json_put_text(out, name, (char *)valid.data, valid.len);
	bytes_close(&valid);
}

/* A time of a record, where 0 means that it is not known. */
static void
put_known_time(struct bytes *out, const char *name, uint64_t time_ms)
{
	survey_put_time(out, name, time_ms != 0 ? time_ms : SURVEY_UNKNOWN);
}

/* ---- records ---- */

static void
put_host(struct bytes *out, struct rk_data host)
{
	if (host.len == 0)
		json_put_null(out, "host");
	else
		json_put_text(out, "host", host.data,
			      host.len < HOLDER_HOST_BYTES ? host.len
							   : HOLDER_HOST_BYTES);
}

/* The holder of a lock, or a worker. */
static void
put_holder(struct bytes *out, const struct work_record *r)
{
	struct holder h;
	uint64_t pid;

	holder_parse(&h, work_record_data(r));
	put_host(out, h.host);
	survey_put_number(
		out, "pid",
		bytes_parse_u64(h.pid.data, h.pid.len, LIMIT_NUMBER, &pid)
			? pid
			: SURVEY_UNKNOWN);
}

/* A record without a valid state shows no other values. */
static struct run_record
run_of(const struct work_record *r)
{
	struct run_record run;

	run_record_parse(&run, r->entry.index, r->time_ms, work_record_data(r));
	return run.state != RUN_NONE ? run : (struct run_record){.index = 0};
}

/* ---- rows ---- */

struct report {
	const struct survey *survey;
	uint64_t now_ms;
	struct bytes *out;
	bool is_truncated;
};

/* Rows are kept in this order if there are too many. */
enum rank {
	RANK_TROUBLE,
	RANK_BUSY,
	RANK_QUIET,
	RANKS,
};

static const char *
job_state(const struct run_record *run, bool is_running)
{
	if (run->state == RUN_BEGAN)
		return is_running ? "running" : "lost";
	return run->state != RUN_NONE ? run_state_name(run->state) : "unknown";
}

static enum rank
rank_job(const struct report *p, size_t i)
{
	const struct job_facts *const j = &p->survey->jobs.records[i].run;

	if (judge_job(j, p->now_ms).count > 0)
		return RANK_TROUBLE;
	return judge_is_running(j) ? RANK_BUSY : RANK_QUIET;
}

static void
put_job(const struct report *p, size_t i)
{
	const struct work_record *r = &p->survey->jobs.records[i];
	const struct run_record run = run_of(r);
	struct bytes *out = p->out;

	put_name(out, "name", r->name);
	json_put_word(out, "state", job_state(&run, r->run.is_locked));
	put_host(out, (struct rk_data){run.host, strlen(run.host)});
	survey_put_number(out, "status",
			  run.has_status ? (uint64_t)run.status
					 : SURVEY_UNKNOWN);
	survey_put_number(out, "try", run.has_try ? run.try : SURVEY_UNKNOWN);
	put_known_time(out, "since", run.since_ms);
	put_known_time(out, "began", run_record_began_ms(&run));
	survey_put_time(out, "changed", r->time_ms);
	survey_put_number(out, "every_ms",
			  run.every_ms != 0 ? run.every_ms : SURVEY_UNKNOWN);
	put_known_time(out, "succeeded", run.ok_ms);
	put_known_time(out, "due", run.due_ms);
	json_put_bool(out, "overdue", judge_is_overdue(&r->run, p->now_ms));
	survey_put_text(out, "message", run.message);
	problems_put_job(out, r, &run, p->now_ms);
}

/* Since when the oldest job with a retry key could have run. One that is not
 * due has not been kept waiting. */
static uint64_t
due_ms(const struct report *p, const struct queue *q)
{
	const uint64_t wait_ms = attempt_record(&q->tries).wait_ms;
	const uint64_t time_ms = q->tries.time_ms + wait_ms;

	if (wait_ms == 0)
		return q->retried.shown.time_ms;
	return time_ms < p->now_ms ? time_ms : p->now_ms;
}

static const char *
queue_state(const struct report *p, const struct queue *q)
{
	static const char *const states[] = {
		[POSITION_LOSS_NONE] = "ok",
		[POSITION_LOSS_POSSIBLE] = "maybe-lost",
		[POSITION_LOSS_CERTAIN] = "lost",
	};

	return q->first != 0 ? states[queue_loss(p->survey, q)] : "unknown";
}

static struct attempt_walk
attempts_of(const struct report *p, const struct queue *q)
{
	return (struct attempt_walk){p->survey, q, p->now_ms, NULL};
}

static enum rank
rank_queue(const struct report *p, size_t i)
{
	const struct queue *const q = &p->survey->queues[i];

	if (queue_examine(p->survey, q, p->now_ms).findings.count > 0)
		return RANK_TROUBLE;
	return queue_left(q) != 0 ? RANK_BUSY : RANK_QUIET;
}

static void
put_workers(const struct report *p, const struct queue *q)
{
	const struct work_record *r = NULL;
	struct holder h;

	json_put_open(p->out, "workers", '[');
	while ((r = folder_next_of(&p->survey->workers, q->name, r)) != NULL) {
		json_put_open(p->out, NULL, '{');
		put_holder(p->out, r);
		holder_parse(&h, work_record_data(r));
		json_put_bool(p->out, "failing", h.is_failing);
		bytes_append_char(p->out, '}');
	}
	bytes_append_char(p->out, ']');
}

static void
put_claims(const struct report *p, const struct queue *q)
{
	const struct work_record *r = NULL;
	size_t i;

	json_put_open(p->out, "claims", '[');
	while ((r = folder_next_of(&p->survey->workers, q->name, r)) != NULL) {
		for (i = 0; i < q->range_count; i++) {
			if (q->ranges[i].worker != r->entry.index)
				continue;
			json_put_open(p->out, NULL, '{');
			json_put_u64(p->out, "index", q->ranges[i].from);
			json_put_u64(p->out, "last", q->ranges[i].to);
			put_holder(p->out, r);
			bytes_append_char(p->out, '}');
		}
	}
	bytes_append_char(p->out, ']');
}

static void
put_running(const struct report *p, const struct queue *q)
{
	struct attempt_walk walk = attempts_of(p, q);
	struct attempt a;

	json_put_open(p->out, "running", '[');
	while (attempt_next(&walk, &a)) {
		if (!a.is_long)
			continue;
		json_put_open(p->out, NULL, '{');
		json_put_u64(p->out, "index", a.record->attempt.job);
		put_holder(p->out, a.worker);
		survey_put_time(p->out, "since", a.record->attempt.began_ms);
		bytes_append_char(p->out, '}');
	}
	bytes_append_char(p->out, ']');
}

/* The fields of a job that has failed. `worker` has it now, or is NULL. */
static void
put_failure(struct bytes *out, const struct work_record *record,
	    const struct work_record *worker)
{
	const struct job_record r = attempt_record(record);
	char end[FAILURE_TEXT_BYTES];

	json_put_u64(out, "index", record->attempt.job);
	if (worker != NULL) {
		put_holder(out, worker);
	} else {
		put_host(out, (struct rk_data){r.host, strlen(r.host)});
		json_put_null(out, "pid");
	}
	json_put_u64(out, "tries", r.failed);
	if (job_record_describe(&r, end))
		put_name(out, "end", end);
	else
		json_put_null(out, "end");
	survey_put_text(out, "message", r.message);
}

static void
put_retrying(const struct report *p, const struct queue *q)
{
	struct attempt_walk walk = attempts_of(p, q);
	size_t waiting = 0;
	struct attempt a;

	json_put_open(p->out, "retrying", '[');
	while (attempt_next(&walk, &a)) {
		if (!a.is_retried ||
		    (a.worker == NULL && ++waiting > WAITING_ROWS))
			continue;
		json_put_open(p->out, NULL, '{');
		put_failure(p->out, a.record, a.worker);
		json_put_bool(p->out, "stuck", a.is_stuck);
		bytes_append_char(p->out, '}');
	}
	bytes_append_char(p->out, ']');
}

static void
put_last_failed(struct bytes *out, const struct queue *q)
{
	if (q->failure.attempt.job == 0) {
		json_put_null(out, "last_failed");
		return;
	}
	json_put_open(out, "last_failed", '{');
	put_failure(out, &q->failure, NULL);
	bytes_append_char(out, '}');
}

static void
put_unstarted(const struct report *p, const struct queue_case *c)
{
	struct job_record r;

	if (c->unstarted == NULL) {
		json_put_null(p->out, "unstarted");
		return;
	}
	r = attempt_record(c->unstarted);
	json_put_open(p->out, "unstarted", '{');
	json_put_u64(p->out, "index", c->unstarted->attempt.job);
	put_host(p->out, (struct rk_data){r.host, strlen(r.host)});
	put_known_time(p->out, "since", judge_stalled_ms(&c->facts, p->now_ms));
	survey_put_text(p->out, "message", r.message);
	bytes_append_char(p->out, '}');
}

/* The first entry that may be a job of the group. An idle group seldom writes
 * its position, so this can be much later than that. */
static uint64_t
needs_of(const struct queue *q)
{
	const rk_index job = q->rest.count > 0 ? q->rest.oldest : q->rest.to;

	if (queue_left(q) == SURVEY_UNKNOWN)
		return SURVEY_UNKNOWN;
	if (q->claimed > 0 || q->retried.count > 0 ||
	    q->loss_without_workers != POSITION_LOSS_NONE || job < q->first)
		return q->first;
	return job;
}

static void
put_queue(const struct report *p, size_t i)
{
	const struct queue *q = &p->survey->queues[i];
	const struct queue_case c = queue_examine(p->survey, q, p->now_ms);
	struct bytes *out = p->out;
	struct rk_data pattern;

	put_name(out, "name", q->name);
	json_put_word(out, "state", queue_state(p, q));
	if (q->has_selection &&
	    selection_text_parse(work_record_data(q->selection_record),
				 &pattern))
		put_name(out, "key", pattern.data != NULL ? pattern.data : "");
	else
		json_put_null(out, "key");
	survey_put_number(out, "position",
			  q->first != 0 ? q->first : SURVEY_UNKNOWN);
	survey_put_number(out, "left", queue_left(q));
	survey_put_number(out, "failed", q->failed.count);
	survey_put_time(out, "last_failure",
			q->failed.count > 0 ? q->failed.shown.time_ms
					    : SURVEY_UNKNOWN);
	survey_put_time(out, "oldest",
			queue_oldest_ms(q, q->retried.shown.time_ms));
	survey_put_time(out, "moved",
			q->position != NULL ? q->position->time_ms
					    : SURVEY_UNKNOWN);
	json_put_bool(out, "paused", q->is_paused);
	put_workers(p, q);
	survey_put_time(out, "due", queue_oldest_ms(q, due_ms(p, q)));
	survey_put_number(out, "needs", needs_of(q));
	put_claims(p, q);
	put_running(p, q);
	put_retrying(p, q);
	put_last_failed(out, q);
	put_unstarted(p, &c);
	survey_put_number(out, "warn_after_ms",
			  c.facts.has_limit ? c.facts.limit_ms
					    : SURVEY_UNKNOWN);
	problems_put_queue(out, q, &c, p->now_ms);
}

static enum rank
rank_lock(const struct report *p, size_t i)
{
	(void)p;
	(void)i;
	return RANK_BUSY;
}

static void
put_lock(const struct report *p, size_t i)
{
	const struct work_record *r = &p->survey->locks.records[i];
	struct holder h;

	holder_parse(&h, work_record_data(r));
	put_name(p->out, "name", r->name);
	json_put_word(p->out, "state", h.is_until_back ? "until-back" : "held");
	put_holder(p->out, r);
	survey_put_time(p->out, "since", r->time_ms);
}

/* ---- lists ---- */

static void
put_list(struct report *p, const char *name, size_t count,
	 enum rank (*rank)(const struct report *p, size_t i),
	 void (*put)(const struct report *p, size_t i))
{
	size_t kept[RANKS] = {0}, room = LIMIT_WORK_ROWS, i;
	bool is_cut = count > room;
	enum rank r;

	for (i = 0; is_cut && i < count; i++)
		kept[rank(p, i)]++;
	for (i = 0; i < RANKS; i++) {
		if (kept[i] > room)
			kept[i] = room;
		room -= kept[i];
	}
	json_put_open(p->out, name, '[');
	for (i = 0; i < count; i++) {
		if (is_cut) {
			r = rank(p, i);
			if (kept[r] == 0)
				continue;
			kept[r]--;
		}
		json_put_open(p->out, NULL, '{');
		put(p, i);
		bytes_append_char(p->out, '}');
	}
	bytes_append_char(p->out, ']');
	p->is_truncated |= is_cut;
}

/* Whether the report may show no problem although there is one. Cutting the
 * list of jobs cannot cause that, as problems are preferred. But older
 * clients judge queues by rules of their own. */
static bool
is_partial(const struct survey *s)
{
	return s->jobs.is_truncated || s->positions.is_truncated ||
	       s->selections.is_truncated || s->workers.is_truncated ||
	       s->attempts.is_truncated || s->queue_count > LIMIT_WORK_ROWS;
}

void
survey_write(const struct survey *s, uint64_t now_ms, struct bytes *out)
{
	struct report p = {.survey = s, .now_ms = now_ms, .out = out};

	p.is_truncated = is_partial(s) || s->locks.is_truncated;
	bytes_append_char(out, '{');
	survey_put_time(out, "time", now_ms);
	json_put_u64(out, "applied", s->applied);
	json_put_u64(out, "delayed", s->delayed);
	put_list(&p, "jobs", s->jobs.count, rank_job, put_job);
	put_list(&p, "queues", s->queue_count, rank_queue, put_queue);
	put_list(&p, "locks", s->locks.count, rank_lock, put_lock);
	json_put_bool(out, "truncated", p.is_truncated);
	json_put_word(out, "state", is_partial(s) ? "partial" : "complete");
	bytes_append_text(out, "}\n");
}
