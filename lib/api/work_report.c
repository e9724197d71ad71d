/* work_report.c - write a survey as the JSON of GET /v1/work.
 *
 * Any client may have written the records, so each value that cannot be parsed
 * becomes null. */

#include <stdio.h>
#include <string.h>

#include "api/work_parts.h"
#include "base/json.h"
#include "base/mem.h"
#include "records/age.h"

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

/* ---- the words of a record ---- */

/* The word with this number, from 0; empty: there is none. */
static struct slice
word_at(const char *text, int number)
{
	static const char blanks[] = " \t\r\n";
	size_t len = 0;

	for (text = text != NULL ? text : ""; number >= 0; number--) {
		text += len;
		text += strspn(text, blanks);
		len = strcspn(text, blanks);
	}
	return (struct slice){(const uint8_t *)text, len};
}

/* The value after `name`, such as " try="; empty: there is none. */
static struct slice
field(const char *text, const char *name)
{
	const char *at = text != NULL ? strstr(text, name) : NULL;

	return word_at(at != NULL ? at + strlen(name) : NULL, 0);
}

static uint64_t
number_of(struct slice word)
{
	uint64_t n;

	return bytes_parse_u64((const char *)word.data, word.len, LIMIT_NUMBER,
			       &n)
		       ? n
		       : UNKNOWN;
}

static uint64_t
time_of(struct slice word)
{
	uint64_t time_ms;

	return line_parse_time((const char *)word.data, word.len, &time_ms)
		       ? time_ms
		       : UNKNOWN;
}

static void
put_host(struct bytes *out, struct slice word)
{
	if (word.len == 0)
		json_put_null(out, "host");
	else
		json_put_text(out, "host", (const char *)word.data,
			      word.len < 64 ? word.len : 64);
}

/* A lock or a worker has the data `HOST PID`. */
static void
put_holder(struct bytes *out, const struct work_record *r)
{
	put_host(out, word_at(r->text, 0));
	put_number(out, "pid", number_of(word_at(r->text, 1)));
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

/* A job has a record such as `done web1 status=0 try=1 since=TIME`. */
static const char *
job_state(const struct work_record *r)
{
	static const char *const states[] = {"done", "failed", "abandoned",
					     "began"};
	struct slice word = word_at(r->text, 0);
	size_t i;

	if (time_of(field(r->text, " since=")) == UNKNOWN)
		return "unknown";
	for (i = 0; i < LEN(states); i++) {
		if (word.len != strlen(states[i]) ||
		    memcmp(word.data, states[i], word.len) != 0)
			continue;
		if (strcmp(states[i], "began") != 0)
			return states[i];
		return r->is_running ? "running" : "lost";
	}
	return "unknown";
}

/* A forced or delayed run begins after `since`, the start of its period. */
static uint64_t
began_ms(const char *text)
{
	static const char *const names[] = {" forced=", " delayed=", " since="};
	uint64_t time_ms = UNKNOWN;
	size_t i;

	for (i = 0; i < LEN(names) && time_ms == UNKNOWN; i++)
		time_ms = time_of(field(text, names[i]));
	return time_ms;
}

static bool
is_future(const struct report *p, uint64_t time_ms)
{
	return time_ms != UNKNOWN && age_is_future(time_ms, p->now_ms);
}

static bool
is_overdue(const struct report *p, const struct work_record *r)
{
	uint64_t late_ms = time_of(field(r->text, " late="));

	return late_ms != UNKNOWN &&
	       (p->now_ms >= late_ms || is_future(p, r->time_ms) ||
		is_future(p, began_ms(r->text)) ||
		is_future(p, time_of(field(r->text, " since="))));
}

static enum rank
rank_job(const struct report *p, size_t i)
{
	const struct work_record *r = &p->survey->jobs.records[i];
	const char *state = job_state(r);

	if (is_overdue(p, r))
		return RANK_TROUBLE;
	if (strcmp(state, "running") == 0)
		return RANK_BUSY;
	return strcmp(state, "done") == 0 || strcmp(state, "unknown") == 0
		       ? RANK_QUIET
		       : RANK_TROUBLE;
}

static void
put_job(const struct report *p, size_t i)
{
	const struct work_record *r = &p->survey->jobs.records[i];
	const char *state = job_state(r);
	const char *text = strcmp(state, "unknown") != 0 ? r->text : NULL;
	uint64_t succeeded_ms = time_of(field(text, " ok="));
	struct bytes *out = p->out;

	/* Older programs write no `ok`. */
	if (succeeded_ms == UNKNOWN && strcmp(state, "done") == 0)
		succeeded_ms = r->time_ms;
	put_name(out, "name", r->name);
	json_put_word(out, "state", state);
	put_host(out, word_at(text, 1));
	put_number(out, "status", number_of(field(text, " status=")));
	put_number(out, "try", number_of(field(text, " try=")));
	put_time(out, "since", time_of(field(text, " since=")));
	put_time(out, "began", began_ms(text));
	put_time(out, "changed", r->time_ms);
	put_number(out, "every_ms", number_of(field(text, " every=")));
	put_time(out, "succeeded", succeeded_ms);
	put_time(out, "due", time_of(field(text, " due=")));
	json_put_bool(out, "overdue", is_overdue(p, r));
}

static uint64_t
left_of(const struct queue *q)
{
	if (!q->has_selection || q->first == 0)
		return UNKNOWN;
	return q->claimed + q->rest.count + q->retried.count;
}

static uint64_t
oldest_ms(const struct queue *q)
{
	uint64_t time_ms = UNKNOWN;

	if (left_of(q) == UNKNOWN)
		return UNKNOWN;
	if (q->claimed > 0)
		time_ms = q->claimed_ms;
	else if (q->rest.count > 0)
		time_ms = q->rest.oldest_ms;
	if (q->retried.count > 0 && q->retried.shown.time_ms < time_ms)
		time_ms = q->retried.shown.time_ms;
	return time_ms;
}

/* The group's next worker after `last`, which is NULL at first. Their records
 * are named GROUP/WORKER, and GROUP may have slashes. */
static const struct work_record *
next_worker(const struct report *p, const struct queue *q,
	    const struct work_record *last)
{
	const struct shelf *all = &p->survey->workers;
	char prefix[LIMIT_KEY_BYTES + 2];
	size_t len = (size_t)snprintf(prefix, sizeof prefix, "%s/", q->name);
	size_t i = last != NULL ? (size_t)(last - all->records) + 1
				: shelf_seek(all, prefix);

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

	json_put_open(p->out, "workers", '[');
	while ((r = next_worker(p, q, r)) != NULL) {
		json_put_open(p->out, NULL, '{');
		put_holder(p->out, r);
		bytes_append_char(p->out, '}');
	}
	bytes_append_char(p->out, ']');
}

static void
put_queue(const struct report *p, size_t i)
{
	const struct queue *q = &p->survey->queues[i];
	struct bytes *out = p->out;

	put_name(out, "name", q->name);
	json_put_word(out, "state", queue_state(p, q));
	if (!q->has_selection)
		json_put_null(out, "key");
	else if (q->selection.has_unkeyed)
		put_name(out, "key", "");
	else
		put_name(out, "key", q->choice->text + strlen("-k "));
	put_number(out, "position", q->first != 0 ? q->first : UNKNOWN);
	put_number(out, "left", left_of(q));
	put_number(out, "failed", q->failed.count);
	put_time(out, "last_failure",
		 q->failed.count > 0 ? q->failed.shown.time_ms : UNKNOWN);
	put_time(out, "oldest", oldest_ms(q));
	put_time(out, "moved",
		 q->position != NULL ? q->position->time_ms : UNKNOWN);
	put_workers(p, q);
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
	/* The value of raft-lock --until-back has no pid. */
	bool is_kept = field(r->text, " until-back host=").len > 0;

	put_name(p->out, "name", r->name);
	json_put_word(p->out, "state", is_kept ? "until-back" : "held");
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
			 s->positions.is_truncated || s->choices.is_truncated ||
			 s->workers.is_truncated;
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
