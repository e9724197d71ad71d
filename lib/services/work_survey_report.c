/* work_survey_report.c - write a survey as the JSON of GET /v1/work.
 *
 * Any client may have written the records, so each value that cannot be parsed
 * becomes null. */

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "records/age.h"
#include "records/group_key.h"
#include "records/selection_text.h"
#include "services/work_survey_parts.h"

#define UNKNOWN UINT64_MAX

/* ---- values ---- */

static void
put_number(struct bytes *out, const char *name, uint64_t n)
{
	if (n == UNKNOWN)
		json_put_null(out, name);
	else
		json_put_u64(out, name, n);
}

static void
put_time(struct bytes *out, const char *name, uint64_t time_ms)
{
	char text[25];

	if (time_ms == UNKNOWN) {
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

/* A time of a record, where 0 means that it is not known. */
static void
put_known_time(struct bytes *out, const char *name, uint64_t time_ms)
{
	put_time(out, name, time_ms != 0 ? time_ms : UNKNOWN);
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
	put_number(out, "pid",
		   bytes_parse_u64(h.pid.data, h.pid.len, LIMIT_NUMBER, &pid)
			   ? pid
			   : UNKNOWN);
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

static bool
is_overdue(const struct report *p, const struct work_record *r)
{
	return r->run.late_ms != 0 &&
	       (p->now_ms >= r->run.late_ms ||
		age_is_future(r->time_ms, p->now_ms) ||
		age_is_future(r->run.began_ms, p->now_ms));
}

static enum rank
rank_job(const struct report *p, size_t i)
{
	const struct work_record *r = &p->survey->jobs.records[i];
	const enum run_state state = r->run.state;

	if (is_overdue(p, r))
		return RANK_TROUBLE;
	if (state == RUN_BEGAN && r->is_running)
		return RANK_BUSY;
	return state == RUN_DONE || state == RUN_NONE ? RANK_QUIET
						      : RANK_TROUBLE;
}

static void
put_job(const struct report *p, size_t i)
{
	const struct work_record *r = &p->survey->jobs.records[i];
	const struct run_record run = run_of(r);
	struct bytes *out = p->out;

	put_name(out, "name", r->name);
	json_put_word(out, "state", job_state(&run, r->is_running));
	put_host(out, (struct rk_data){run.host, strlen(run.host)});
	put_number(out, "status",
		   run.has_status ? (uint64_t)run.status : UNKNOWN);
	put_number(out, "try", run.has_try ? run.try : UNKNOWN);
	put_known_time(out, "since", run.since_ms);
	put_known_time(out, "began", run_record_began_ms(&run));
	put_time(out, "changed", r->time_ms);
	put_number(out, "every_ms", run.every_ms != 0 ? run.every_ms : UNKNOWN);
	put_known_time(out, "succeeded", run.ok_ms);
	put_known_time(out, "due", run.due_ms);
	json_put_bool(out, "overdue", is_overdue(p, r));
}

static uint64_t
left_of(const struct queue *q)
{
	if (!q->has_selection || q->first == 0)
		return UNKNOWN;
	return q->claimed + q->rest.count + q->retried.count;
}

/* Since when the oldest job with a retry key could have run. One that is not
 * due has not been kept waiting. */
static uint64_t
due_ms(const struct report *p, const struct queue *q)
{
	const uint64_t wait_ms = group_key_wait_ms(q->tries.text);
	const uint64_t time_ms = q->tries.time_ms + wait_ms;

	if (wait_ms == 0)
		return q->retried.shown.time_ms;
	return time_ms < p->now_ms ? time_ms : p->now_ms;
}

/* `retried_ms` stands for the jobs with retry keys. */
static uint64_t
oldest_ms(const struct queue *q, uint64_t retried_ms)
{
	uint64_t time_ms = UNKNOWN;

	if (left_of(q) == UNKNOWN)
		return UNKNOWN;
	if (q->claimed > 0)
		time_ms = q->claimed_ms;
	else if (q->rest.count > 0)
		time_ms = q->rest.oldest_ms;
	if (q->retried.count > 0 && retried_ms < time_ms)
		time_ms = retried_ms;
	return time_ms;
}

/* The group's next worker after `last`, which is NULL at first. Their records
 * are named GROUP/WORKER, and GROUP may have slashes. */
static const struct work_record *
next_worker(const struct report *p, const struct queue *q,
	    const struct work_record *last)
{
	const struct folder *all = &p->survey->workers;
	char prefix[LIMIT_KEY_BYTES + 2];
	size_t len = (size_t)snprintf(prefix, sizeof prefix, "%s/", q->name);
	size_t i = last != NULL ? (size_t)(last - all->records) + 1
				: folder_seek(all, prefix);

	for (;
	     i < all->count && strncmp(all->records[i].name, prefix, len) == 0;
	     i++) {
		if (strchr(all->records[i].name + len, '/') == NULL)
			return &all->records[i];
	}
	return NULL;
}

static enum position_loss
loss_of(const struct report *p, const struct queue *q)
{
	return next_worker(p, q, NULL) != NULL ? q->loss
					       : q->loss_without_workers;
}

static const char *
queue_state(const struct report *p, const struct queue *q)
{
	static const char *const states[] = {
		[POSITION_LOSS_NONE] = "ok",
		[POSITION_LOSS_POSSIBLE] = "maybe-lost",
		[POSITION_LOSS_CERTAIN] = "lost",
	};

	return q->first != 0 ? states[loss_of(p, q)] : "unknown";
}

static enum rank
rank_queue(const struct report *p, size_t i)
{
	const struct queue *q = &p->survey->queues[i];

	if (q->failed.count > 0 ||
	    (q->first != 0 && loss_of(p, q) != POSITION_LOSS_NONE))
		return RANK_TROUBLE;
	return left_of(q) != 0 ? RANK_BUSY : RANK_QUIET;
}

static void
put_workers(const struct report *p, const struct queue *q)
{
	const struct work_record *r = NULL;
	struct holder h;

	json_put_open(p->out, "workers", '[');
	while ((r = next_worker(p, q, r)) != NULL) {
		json_put_open(p->out, NULL, '{');
		put_holder(p->out, r);
		holder_parse(&h, work_record_data(r));
		json_put_bool(p->out, "failing", h.is_failing);
		bytes_append_char(p->out, '}');
	}
	bytes_append_char(p->out, ']');
}

/* The first entry that may be a job of the group. An idle group seldom writes
 * its position, so this can be much later than that. */
static uint64_t
needs_of(const struct queue *q)
{
	const rk_index job = q->rest.count > 0 ? q->rest.oldest : q->rest.to;

	if (left_of(q) == UNKNOWN)
		return UNKNOWN;
	if (q->claimed > 0 || q->retried.count > 0 ||
	    q->loss_without_workers != POSITION_LOSS_NONE || job < q->first)
		return q->first;
	return job;
}

static void
put_queue(const struct report *p, size_t i)
{
	const struct queue *q = &p->survey->queues[i];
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
	put_number(out, "position", q->first != 0 ? q->first : UNKNOWN);
	put_number(out, "left", left_of(q));
	put_number(out, "failed", q->failed.count);
	put_time(out, "last_failure",
		 q->failed.count > 0 ? q->failed.shown.time_ms : UNKNOWN);
	put_time(out, "oldest", oldest_ms(q, q->retried.shown.time_ms));
	put_time(out, "moved",
		 q->position != NULL ? q->position->time_ms : UNKNOWN);
	json_put_bool(out, "paused", q->is_paused);
	put_workers(p, q);
	put_time(out, "due", oldest_ms(q, due_ms(p, q)));
	put_number(out, "needs", needs_of(q));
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
	put_time(p->out, "since", r->time_ms);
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

void
survey_write(const struct survey *s, uint64_t now_ms, struct bytes *out)
{
	struct report p = {.survey = s, .now_ms = now_ms, .out = out};

	p.is_truncated = s->jobs.is_truncated || s->locks.is_truncated ||
			 s->positions.is_truncated ||
			 s->selections.is_truncated || s->workers.is_truncated;
	bytes_append_char(out, '{');
	put_time(out, "time", now_ms);
	json_put_u64(out, "applied", s->applied);
	json_put_u64(out, "delayed", s->delayed);
	put_list(&p, "jobs", s->jobs.count, rank_job, put_job);
	put_list(&p, "queues", s->queue_count, rank_queue, put_queue);
	put_list(&p, "locks", s->locks.count, rank_lock, put_lock);
	json_put_bool(out, "truncated", p.is_truncated);
	bytes_append_text(out, "}\n");
}
