/* job_list.c - find the jobs of a group by their states, and describe them. */

#include "member/queue/job_list.h"

#include "base/json.h"

#define NO_JOB UINT64_MAX

/* ---- states ---- */

enum job_state
job_list_state(struct job_source *s, rk_index job)
{
	const enum job_state state = queue_view_state(&s->view, job);

	if (state != JOB_STATE_WAITING)
		return state;
	return job_rows_find(s->view.rows, job)->counts.failed > 0
		       ? JOB_STATE_WAITING
		       : JOB_STATE_QUEUED;
}

bool
job_list_seems_unfinished(const struct queue_view *v, rk_index job)
{
	const struct job_row *const row = job_rows_find(v->rows, job);

	if (row != nullptr && row->kind != ROW_OTHER)
		return row->kind == ROW_WAITING;
	return job >= v->head->next || queue_head_find(v->head, job) != nullptr;
}

/* ---- walking ---- */

static bool
wants(const struct job_walk *w, enum job_state state)
{
	return (w->states >> state & 1) != 0;
}

static rk_index
earlier(rk_index a, rk_index b)
{
	return a < b ? a : b;
}

static rk_index
next_row(const struct queue_view *v, struct job_walk *w)
{
	const bool wants_waiting =
		wants(w, JOB_STATE_WAITING) || wants(w, JOB_STATE_QUEUED);
	const unsigned kinds =
		1U << ROW_UNREAD | (unsigned)wants_waiting << ROW_WAITING |
		(unsigned)wants(w, JOB_STATE_FAILED) << ROW_FAILED |
		(unsigned)wants(w, JOB_STATE_CANCELLED) << ROW_CANCELLED;

	if (w->row < w->at) {
		const struct job_row *const row =
			job_rows_next(v->rows, w->at, kinds);

		w->row = row != nullptr ? row->job : NO_JOB;
	}
	return w->row;
}

/* The next entries that may have wanted jobs of the head: a range, or all from
 * `next` on. `first` is NO_JOB if there are none. */
static struct job_range
next_span(const struct queue_head *h, const struct job_walk *w)
{
	const size_t i = queue_head_seek(h, w->at);
	const bool wants_new =
		wants(w, JOB_STATE_QUEUED) || wants(w, JOB_STATE_CANCELLED);

	if (i < h->range_count && (w->states & ~JOB_LIST_SET_BACK) != 0)
		return h->ranges[i];
	return (struct job_range){.first = wants_new ? h->next : NO_JOB,
				  .last = NO_JOB - 1};
}

enum job_search
job_list_seek(struct job_source *s, struct job_walk *w)
{
	const struct queue_view *const v = &s->view;
	const struct job_range span = next_span(v->head, w);
	const rk_index bound = earlier(next_row(v, w), span.last + 1);
	rk_index from = span.first > w->at ? span.first : w->at;
	const bool is_job =
		span.is_due || (from == span.first && from < v->head->next);
	enum job_search found = SEARCH_FOUND;
	struct job_entry e = {.index = from};

	if (from < bound && !is_job) {
		from = from > v->log.first ? from : v->log.first;
		found = v->log.find(v->log.user, from, 0, &e);
	}
	if (found == SEARCH_LATER && s->error.code)
		return SEARCH_LATER;
	if (found == SEARCH_LATER)
		e.index = s->gap->to > from ? s->gap->to : from;
	w->at = found == SEARCH_NONE ? bound : earlier(e.index, bound);
	if (w->at == bound)
		return bound == NO_JOB ? SEARCH_NONE : SEARCH_FOUND;
	return found;
}

/* ---- describing ---- */

static void
put_time(struct bytes *out, const char *name, uint64_t time_ms)
{
	char text[25];

	if (time_ms == 0)
		return;
	timestamp_format(time_ms, text);
	json_put_word(out, name, text);
}

static void
put_text(struct bytes *out, const char *name, struct slice text)
{
	if (text.len > 0)
		json_put_text(out, name, (const char *)text.data, text.len);
}

/* What is known of a job, besides its data. */
struct job_facts {
	struct queue_record record; /* Its `host` is that of the last run. */
	struct job_beginning origin;
	uint64_t since_ms, due_ms;
};

static void
find_facts(struct job_source *s, rk_index job, enum job_state state,
	   struct job_facts *f)
{
	const struct job_range *const r = queue_head_find(s->view.head, job);
	const struct job_row *const row = job_rows_find(s->view.rows, job);
	const struct queue_lease *worker;

	f->record = (struct queue_record){.end = END_RETURNED};
	f->since_ms = f->due_ms = 0;
	job_source_origin(s, job, &f->origin);
	if (state != JOB_STATE_DONE && state != JOB_STATE_UNKNOWN &&
	    job_source_record(s, job, &f->record, &f->since_ms))
		f->record.counts = row->counts;
	if (r != nullptr && r->counts.failed > f->record.counts.failed)
		f->record.counts = r->counts;
	if (state == JOB_STATE_QUEUED && f->since_ms == 0)
		f->since_ms = f->origin.time_ms;
	if (state == JOB_STATE_WAITING)
		f->due_ms = row->due_ms;
	if (r == nullptr ||
	    (state != JOB_STATE_RUNNING && state != JOB_STATE_CANCELLING))
		return;
	worker = queue_view_lease(&s->view, r->worker);
	f->record.host = slice_of(worker != nullptr ? worker->host : "");
	f->since_ms = r->since_ms;
}

static void
put_end(struct bytes *out, const struct queue_record *r)
{
	if (r->end == END_STATUS || r->end == END_SIGNAL ||
	    r->end == END_STOPPED || r->end == END_LOST)
		json_put_word(out, "end", queue_record_end_name(r->end));
	if (r->end == END_STATUS || r->end == END_SIGNAL)
		bytes_printf(out, ",\"number\":%d", r->number);
}

void
job_list_put(struct job_source *s, rk_index job, enum job_state state,
	     struct job_fields fields, struct bytes *out)
{
	struct job_facts f;
	struct line data;
	bool has_data;

	find_facts(s, job, state, &f);
	has_data = job_source_data(s, job, state == JOB_STATE_FAILED, &data);
	if (has_data && state == JOB_STATE_FAILED)
		f.since_ms = data.time_ms;
	if (has_data && data.type != RK_ENTRY_DATA &&
	    f.record.state == RECORD_UNREADABLE)
		f.origin.key[0] = '\0';
	bytes_append_char(out, '{');
	json_put_u64(out, "index", job);
	json_put_word(out, "state", queue_view_state_name(state));
	put_text(out, "host", f.record.host);
	put_time(out, "since", f.since_ms);
	put_time(out, "due", f.due_ms);
	json_put_u64(out, "tries", f.record.counts.failed);
	put_end(out, &f.record);
	if (fields.has_message)
		put_text(out, "message", f.record.message);
	if (fields.has_key)
		put_text(out, "key", slice_of(f.origin.key));
	if (has_data && data.type != RK_ENTRY_DATA) {
		json_put_bool(out, "erased", true);
	} else if (has_data && fields.has_data) {
		bytes_append_text(out, data.base64 ? ",\"data_base64\":\""
						   : ",\"data\":\"");
		bytes_append(out, data.data.data, data.data.len);
		bytes_append_char(out, '"');
	}
	bytes_append_text(out, "}\n");
}
