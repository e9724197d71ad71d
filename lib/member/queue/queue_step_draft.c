/* queue_step_draft.c - change the head and the keys of jobs within a step. */

#include <assert.h>

#include "base/mem.h"
#include "member/queue/queue_step_parts.h"

/* A batch of this size takes a few milliseconds of a pass. */
#define BATCH_WRITES 4096
#define BATCH_BYTES  (4U << 20)

struct draft_worker *
draft_worker(const struct draft *d, rk_index lease)
{
	const struct queue_lease *const l = queue_view_lease(d->view, lease);

	return l != nullptr ? &d->workers[l - d->view->leases] : nullptr;
}

bool
draft_is_spent(const struct draft *d)
{
	return d->plan.write_count >= BATCH_WRITES ||
	       d->data_bytes >= BATCH_BYTES || d->is_void;
}

/* ---- the log ---- */

bool
draft_find(struct draft *d, rk_index from, rk_index to, struct job_entry *e)
{
	const struct queue_log *const log = &d->view->log;
	const enum job_search found =
		from <= to ? log->find(log->user, from, to, e) : SEARCH_NONE;

	d->is_void |= found == SEARCH_LATER;
	return found == SEARCH_FOUND;
}

bool
draft_find_data(struct draft *d, rk_index job, bool is_failed,
		struct job_entry *e)
{
	const struct queue_log *const log = &d->view->log;
	const enum job_search found =
		log->find_data(log->user, job, is_failed, e);

	d->is_void |= found == SEARCH_LATER;
	return found == SEARCH_FOUND;
}

rk_index
draft_next_job(struct draft *d, const struct job_range *r, rk_index from)
{
	struct job_entry e;

	if (from <= r->first)
		return r->first;
	if (from > r->last)
		return 0;
	if (r->is_due || from < d->view->log.first)
		return from;
	return draft_find(d, from, r->last, &e) ? e.index : 0;
}

/* ---- the head ---- */

void
draft_add_range(struct draft *d, struct job_range r)
{
	struct draft_worker *const w = draft_worker(d, r.worker);

	queue_head_add(&d->plan.head, r);
	d->has_changed = true;
	if (w != nullptr)
		w->range_count++;
}

struct job_range
draft_cut_out(struct draft *d, const struct job_range *r, rk_index first,
	      rk_index last)
{
	struct draft_worker *const w = draft_worker(d, r->worker);
	struct job_range before = *r, part = *r, after = *r;

	part.last = last < r->last ? last : r->last;
	part.first = draft_next_job(d, &part, first);
	if (part.first == 0 || part.first > part.last)
		return (struct job_range){};
	before.last = part.first - 1;
	after.first = draft_next_job(d, r, part.last + 1);
	queue_head_remove(&d->plan.head, r);
	d->has_changed = true;
	if (w != nullptr)
		w->range_count--;
	if (before.first <= before.last)
		draft_add_range(d, before);
	if (after.first != 0)
		draft_add_range(d, after);
	return part;
}

/* ---- the keys of jobs ---- */

/* The number of the touched jobs before this one. */
static size_t
seek_touched(const struct draft *d, rk_index job)
{
	size_t low = 0, high = d->touched_count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (d->touched[middle] < job)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

bool
draft_has_touched(const struct draft *d, rk_index job)
{
	const size_t i = seek_touched(d, job);

	return i < d->touched_count && d->touched[i] == job;
}

static void
touch(struct draft *d, rk_index job)
{
	const size_t i = seek_touched(d, job);

	if (i < d->touched_count && d->touched[i] == job)
		return;
	d->touched = mem_grow(d->touched, &d->touched_cap, d->touched_count + 1,
			      sizeof job);
	memmove(d->touched + i + 1, d->touched + i,
		(d->touched_count++ - i) * sizeof job);
	d->touched[i] = job;
}

void
draft_write(struct draft *d, enum write_kind kind, rk_index index)
{
	struct queue_plan *const p = &d->plan;

	p->writes = mem_grow(p->writes, &p->write_cap, p->write_count + 1,
			     sizeof *p->writes);
	p->writes[p->write_count++] =
		(struct queue_write){.kind = kind, .index = index};
	d->has_changed = true;
	if (kind != WRITE_HEAD && kind != DELETE_LEASE)
		touch(d, index);
}

void
draft_align_keys(struct draft *d, rk_index job, enum record_state state)
{
	const struct job_row *const row = job_rows_find(d->view->rows, job);

	if (row == nullptr || state < RECORD_WAITING)
		return;
	if (state != RECORD_FAILED && row->failed != 0)
		draft_write(d, DELETE_FAILED, job);
	if (state != RECORD_WAITING && row->copy != 0)
		draft_write(d, DELETE_COPY, job);
}

void
draft_record(struct draft *d, enum write_kind kind, rk_index job,
	     struct queue_record record)
{
	assert(kind == WRITE_RECORD || kind == WRITE_SAME_RUN);
	draft_write(d, kind, job);
	d->plan.writes[d->plan.write_count - 1].record = record;
	if (record.state == RECORD_FAILED) {
		draft_write(d, WRITE_FAILED, job);
		d->plan.head.failed_after = d->view->log.last;
	}
	draft_align_keys(d, job, record.state);
}

/* A leader may fall after any of these. Without the record, a failed key would
 * make the job a failed one, and a copy a waiting one. But a waiting record
 * must not lose its data. */
void
draft_delete_keys(struct draft *d, const struct job_row *row)
{
	if (row->failed != 0)
		draft_write(d, DELETE_FAILED, row->job);
	if (row->copy != 0 && row->kind != ROW_WAITING)
		draft_write(d, DELETE_COPY, row->job);
	if (row->record != 0)
		draft_write(d, DELETE_RECORD, row->job);
	if (row->copy != 0 && row->kind == ROW_WAITING)
		draft_write(d, DELETE_COPY, row->job);
}

/* Only its worker knows whether a claimed job has begun. So that job is marked,
 * and is cancelled when the worker lets go of it. */
bool
draft_cancel(struct draft *d, rk_index job)
{
	const struct job_range *const r = queue_head_find(&d->plan.head, job);
	const struct job_row *const row = job_rows_find(d->view->rows, job);
	struct queue_record record = {.state = RECORD_CANCELLED,
				      .end = END_RETURNED};
	struct job_range part = {};

	if (r != nullptr ? r->is_cancelled
			 : row != nullptr && row->kind == ROW_CANCELLED)
		return false;
	if (r != nullptr)
		part = draft_cut_out(d, r, job, job);
	if (part.worker != 0) {
		part.is_cancelled = true;
		draft_add_range(d, part);
		return true;
	}
	if (part.first != 0)
		record.counts = part.counts;
	else if (row != nullptr)
		record.counts = row->counts;
	draft_record(d, WRITE_RECORD, job, record);
	return true;
}
