/* job_recall.c - find out how a job has ended, after its group has forgotten.
 */

#include "member/queue/job_recall.h"

#include <stdlib.h>

#include "base/mem.h"
#include "disk/history/search.h"

/* ---- the rules ---- */

/* Only a success deletes a waiting record, except that a skip deletes those of
 * forgotten jobs without a copy. Any other end deletes the copy first. A
 * removal of the group deletes both, but before the next selection. */
static bool
has_succeeded_after_waiting(const struct job_evidence *e)
{
	const struct job_trace *const t = &e->trace;

	return t->record_gone > e->selection_index &&
	       (t->copy_gone > t->record_gone ||
		(t->state == RECORD_WAITING && !e->is_forgotten));
}

enum job_state
job_recall_judge(const struct job_evidence *e)
{
	/* An earlier group of the same name may have had the job. */
	const enum record_state state =
		e->trace.record_gone > e->selection_index ? e->trace.state
							  : RECORD_NONE;

	if (e->was_seen && !e->is_passed)
		return JOB_STATE_DONE;
	if (has_succeeded_after_waiting(e))
		return JOB_STATE_DONE;
	if (!e->was_seen)
		return JOB_STATE_UNKNOWN;
	/* A failed job has lost its record only if it was dropped. */
	if (state == RECORD_CANCELLED || state == RECORD_FAILED)
		return JOB_STATE_CANCELLED;
	/* The history has all that followed the entry, and no skip passes it.
	 */
	return e->is_forgotten || state == RECORD_UNREADABLE ? JOB_STATE_UNKNOWN
							     : JOB_STATE_DONE;
}

/* ---- the history ---- */

static int
compare_indexes(const void *a, const void *b)
{
	const rk_index p = *(const rk_index *)a, q = *(const rk_index *)b;

	return (p > q) - (p < q);
}

/* Null: it is none of the jobs. */
static struct job_trace *
trace_of(const struct job_recall *r, rk_index job)
{
	const rk_index *const found = bsearch(&job, r->jobs, r->job_count,
					      sizeof job, compare_indexes);

	return found != nullptr ? &r->traces[found - r->jobs] : nullptr;
}

static enum record_state
read_state(struct job_source *s, rk_index index)
{
	struct bytes text = {};
	struct queue_record record;
	struct line line;

	if (entry_reader_scan(&s->records, index, &line, &s->error) == RK_OK &&
	    line.type == RK_ENTRY_DATA)
		line_decode_data(&line, &text);
	queue_record_parse(&record, (struct slice){text.data, text.len});
	bytes_close(&text);
	return record.state;
}

/* Add the entry that `s->records` has read to its job's trace, if any. */
static void
note_entry(const struct job_recall *r, struct job_source *s)
{
	const struct line *const line = &s->records.line;
	const rk_index gone = line->type == RK_ENTRY_DELETE ? line->index : 0;
	const char *const group = s->group->name;
	char key[LIMIT_KEY_BYTES + 1];
	struct job_trace *t;
	struct group_key k;

	if (line->key.len == 0 || line_is_marked(s->records.text, line) ||
	    !group_key_parse(key, line_key(line, key), &k) ||
	    k.group_len != strlen(group) ||
	    memcmp(k.group, group, k.group_len) != 0)
		return;
	t = trace_of(r, k.job);
	if (t == nullptr)
		return;
	if (k.kind == GROUP_KEY_RETRY)
		t->copy_gone = gone;
	if (k.kind == GROUP_KEY_RECORD)
		t->record_gone = gone;
	if (k.kind == GROUP_KEY_RECORD && gone == 0)
		t->state = read_state(s, line->index);
}

/* Bring the traces up to the end of the log. False: as job_recall_state(). */
static bool
walk(struct job_recall *r, struct job_source *s)
{
	/* The records and the copies. */
	static const struct key_pattern keys = {.text = "@each-",
						.len = sizeof "@each-" - 1,
						.is_prefix = true};
	struct history *const h = machine_history(s->node->machine);
	struct search search = {.keys = &keys, .to = s->view.log.last + 1};

	if (r->traces == nullptr) {
		r->traces = mem_alloc(r->job_count, sizeof *r->traces);
		r->at = r->jobs[0];
	}
	if (r->at < s->view.log.first) {
		memset(r->traces, 0, r->job_count * sizeof *r->traces);
		r->at = s->view.log.first;
	}
	while (r->at < search.to) {
		const rk_index from = r->at;

		r->at = search_skip(&search, h, from);
		for (const rk_index stop = r->at == from ? search.stop : 0;
		     r->at < stop; r->at++) {
			if (!entry_reader_step(&s->records, r->at, &s->error))
				note_entry(r, s);
			if (s->error.code)
				return false;
			if (budget_portion_is_over(s->portion))
				return ++r->at == search.to;
		}
		if (budget_portion_is_over(s->portion))
			break;
	}
	return r->at >= search.to;
}

bool
job_recall_state(struct job_recall *r, struct job_source *s, rk_index job,
		 enum job_state *state)
{
	const struct queue_view *const v = &s->view;
	struct job_evidence e = {.selection_index = s->group->selection_index,
				 .is_forgotten = job < v->log.first,
				 .is_passed = job < v->head->known};
	enum job_state found;

	if ((*state != JOB_STATE_UNKNOWN && *state != JOB_STATE_ABSENT) ||
	    (r->seen == 0 && !e.is_forgotten) || job >= v->head->next ||
	    queue_head_find(v->head, job) != nullptr ||
	    erased_find(&s->node->erasures.done, job) != nullptr)
		return true;
	e.was_seen = e.selection_index <= r->seen &&
		     (*state == JOB_STATE_UNKNOWN || e.is_forgotten);
	if (!e.was_seen || e.is_passed) {
		if (!walk(r, s))
			return false;
		e.trace = *trace_of(r, job);
	}
	found = job_recall_judge(&e);
	if (found != JOB_STATE_UNKNOWN)
		*state = found;
	return true;
}

void
job_recall_close(struct job_recall *r)
{
	mem_free(r->traces);
}
