/* work_survey_report.c - write a survey as the JSON of GET /v1/work.
 *
 * Any client may have written the records, so each value that cannot be parsed
 * becomes null. */

#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "member/queue/work_survey_parts.h"
#include "records/holder.h"
#include "records/selection_text.h"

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
	timestamp_format(time_ms, text);
	json_put_word(out, name, text);
}

static void
put_name(struct bytes *out, const char *name, const char *text)
{
	json_put_text(out, name, text, strlen(text));
}

void
survey_put_slice(struct bytes *out, const char *name, struct slice text)
{
	const uint8_t *const p = text.data;
	const size_t len = text.len;
	struct bytes valid = {};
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

void
survey_put_text(struct bytes *out, const char *name, const char *text)
{
	survey_put_slice(out, name, slice_of(text));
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

static void
put_worker(struct bytes *out, const struct queue_lease *l)
{
	put_host(out, (struct rk_data){l->host, strlen(l->host)});
	survey_put_number(out, "pid", l->pid != 0 ? l->pid : SURVEY_UNKNOWN);
}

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
	return run.state != RUN_NONE ? run : (struct run_record){};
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
	json_put_word(out, "state", run_record_state(&run, r->run.is_locked));
	put_host(out, (struct rk_data){run.host, run_record_has_run(&run)
							 ? strlen(run.host)
							 : 0});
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
	survey_put_text(out, "cron", run.cron);
	put_known_time(out, "missed", run.missed_ms);
	put_known_time(out, "paused",
		       run.paused_ms > p->now_ms ? run.paused_ms : 0);
	survey_put_text(out, "message", run.message);
	problems_put_job(out, r, &run, p->now_ms);
}

/* A job that is not due has not been kept waiting. */
static uint64_t
due_ms(const struct report *p, const struct queue *q)
{
	const uint64_t ready_ms = facts_ready_ms(q);

	return ready_ms == SURVEY_UNKNOWN &&
			       facts_oldest_ms(q) != SURVEY_UNKNOWN
		       ? p->now_ms
		       : ready_ms;
}

static const char *
queue_state(const struct report *p, const struct queue *q)
{
	static const char *const states[] = {
		[LOSS_NONE] = "ok",
		[LOSS_POSSIBLE] = "maybe-lost",
		[LOSS_CERTAIN] = "lost",
	};

	return q->head.next != 0
		       ? states[facts_loss(p->survey, q, q->lease_count > 0)]
		       : "unknown";
}

static enum rank
rank_queue(const struct report *p, size_t i)
{
	const struct queue *const q = &p->survey->queues[i];

	if (facts_examine(p->survey, q, p->now_ms).findings.count > 0)
		return RANK_TROUBLE;
	return facts_left(q) != 0 ? RANK_BUSY : RANK_QUIET;
}

static void
put_workers(struct bytes *out, const struct queue *q)
{
	json_put_open(out, "workers", '[');
	for (size_t i = 0; i < q->lease_count; i++) {
		const struct queue_lease *const l =
			&q->leases[q->lease_order[i]];

		json_put_open(out, nullptr, '{');
		put_worker(out, l);
		json_put_bool(out, "failing", facts_is_failing(q, l));
		bytes_append_char(out, '}');
	}
	bytes_append_char(out, ']');
}

static void
put_claims(struct bytes *out, const struct queue *q)
{
	json_put_open(out, "claims", '[');
	for (size_t i = 0; i < q->head.range_count; i++) {
		const struct job_range *const r = &q->head.ranges[i];
		const struct queue_lease *const l = queue_worker(q, r->worker);

		if (l == nullptr)
			continue;
		json_put_open(out, nullptr, '{');
		json_put_u64(out, "index", r->first);
		json_put_u64(out, "last", r->last);
		put_worker(out, l);
		json_put_bool(out, "cancelling", r->is_cancelled);
		bytes_append_char(out, '}');
	}
	bytes_append_char(out, ']');
}

static void
put_running(const struct report *p, const struct queue *q)
{
	json_put_open(p->out, "running", '[');
	for (size_t i = 0; i < q->job_count; i++) {
		const struct queue_job *const job = &q->jobs[i];

		if (!facts_job_is_running(job, p->now_ms))
			continue;
		json_put_open(p->out, nullptr, '{');
		json_put_u64(p->out, "index", job->index);
		put_worker(p->out, job->worker);
		survey_put_time(p->out, "since", job->since_ms);
		bytes_append_char(p->out, '}');
	}
	bytes_append_char(p->out, ']');
}

static void
put_last_host(struct bytes *out, const struct queue_job *job)
{
	put_host(out,
		 (struct rk_data){job->last.host.data, job->last.host.len});
}

/* The fields of a job that has failed. */
static void
put_failure(const struct report *p, const struct queue_job *job)
{
	char end[FAILURE_TEXT_BYTES];

	json_put_u64(p->out, "index", job->index);
	if (job->worker != nullptr) {
		put_worker(p->out, job->worker);
	} else {
		put_last_host(p->out, job);
		json_put_null(p->out, "pid");
	}
	json_put_u64(p->out, "tries", job->counts.failed);
	if (!facts_job_is_running(job, p->now_ms) &&
	    facts_job_describe(job, end))
		put_name(p->out, "end", end);
	else
		json_put_null(p->out, "end");
	survey_put_slice(p->out, "message", job->last.message);
}

static void
put_retrying(const struct report *p, const struct queue *q)
{
	size_t waiting = 0;

	json_put_open(p->out, "retrying", '[');
	for (size_t i = 0; i < q->job_count; i++) {
		const struct queue_job *const job = &q->jobs[i];

		if (job->counts.failed == 0 ||
		    (job->worker == nullptr && ++waiting > SURVEY_WAITING_ROWS))
			continue;
		json_put_open(p->out, nullptr, '{');
		put_failure(p, job);
		json_put_bool(p->out, "stuck", facts_job_is_stuck(job));
		bytes_append_char(p->out, '}');
	}
	bytes_append_char(p->out, ']');
}

static void
put_last_failed(const struct report *p, const struct queue *q)
{
	if (q->failed == 0 || !q->failure.record.is_read) {
		json_put_null(p->out, "last_failed");
		return;
	}
	json_put_open(p->out, "last_failed", '{');
	put_failure(p, &q->failure);
	bytes_append_char(p->out, '}');
}

static void
put_unstarted(const struct report *p, const struct queue_case *c)
{
	if (c->unstarted == nullptr) {
		json_put_null(p->out, "unstarted");
		return;
	}
	json_put_open(p->out, "unstarted", '{');
	json_put_u64(p->out, "index", c->unstarted->index);
	put_last_host(p->out, c->unstarted);
	put_known_time(p->out, "since", judge_stalled_ms(&c->facts, p->now_ms));
	survey_put_slice(p->out, "message", c->unstarted->last.message);
	bytes_append_char(p->out, '}');
}

/* The first entry that may be a job of the group. An idle group seldom writes
 * its position, so this can be much later than that. */
static uint64_t
needs_of(const struct survey *s, const struct queue *q)
{
	const rk_index job = q->rest.count > 0 ? q->rest.oldest : q->rest.to;
	const rk_index first = queue_head_first(&q->head);

	if (facts_left(q) == SURVEY_UNKNOWN)
		return SURVEY_UNKNOWN;
	if (q->claimed > 0 || q->waiting > 0 ||
	    facts_loss(s, q, false) != LOSS_NONE || job < first)
		return first;
	return job;
}

static void
put_queue(const struct report *p, size_t i)
{
	const struct queue *q = &p->survey->queues[i];
	const struct queue_case c = facts_examine(p->survey, q, p->now_ms);
	struct bytes *out = p->out;
	struct rk_data pattern;

	put_name(out, "name", q->name);
	json_put_word(out, "state", queue_state(p, q));
	if (q->has_selection &&
	    selection_text_parse(work_record_data(&q->selection_record),
				 &pattern))
		put_name(out, "key",
			 pattern.data != nullptr ? pattern.data : "");
	else
		json_put_null(out, "key");
	survey_put_number(out, "position",
			  q->head.next != 0 ? queue_head_first(&q->head)
					    : SURVEY_UNKNOWN);
	survey_put_number(out, "left", facts_left(q));
	survey_put_number(out, "failed", q->failed);
	put_known_time(out, "last_failure",
		       q->failed > 0 ? q->failed_key.time_ms : 0);
	survey_put_time(out, "oldest", facts_oldest_ms(q));
	put_known_time(out, "moved", q->position.time_ms);
	json_put_bool(out, "paused", q->is_paused);
	put_workers(out, q);
	survey_put_time(out, "due", due_ms(p, q));
	survey_put_number(out, "needs", needs_of(p->survey, q));
	put_claims(out, q);
	put_running(p, q);
	put_retrying(p, q);
	put_last_failed(p, q);
	put_unstarted(p, &c);
	survey_put_number(out, "warn_after_ms",
			  c.facts.has_limit ? c.facts.limit_ms
					    : SURVEY_UNKNOWN);
	json_put_u64(out, "cancelled", q->cancelled);
	survey_put_time(out, "unclaimed", facts_unclaimed_ms(q));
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
	size_t kept[RANKS] = {}, room = LIMIT_WORK_ROWS, i;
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
		json_put_open(p->out, nullptr, '{');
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
	return s->jobs.is_truncated || s->groups.is_truncated ||
	       s->queue_count > LIMIT_WORK_ROWS;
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
