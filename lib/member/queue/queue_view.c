/* queue_view.c - what a member has applied of a group, and what follows from
 * it.
 */

#include "member/queue/queue_view.h"

#include <stdlib.h>

/* A team is failing after so many failures in a row, or after one if it has
 * never succeeded. */
#define FAILING_RUNS 2

/* The most cancelled jobs that queue_view_find_new() passes. */
#define PASSED_MOST 10000

/* ---- one job ---- */

const char *
queue_view_state_name(enum job_state state)
{
	static const char *const names[] = {
		[JOB_STATE_QUEUED] = "queued",
		[JOB_STATE_RUNNING] = "running",
		[JOB_STATE_CANCELLING] = "cancelling",
		[JOB_STATE_WAITING] = "waiting",
		[JOB_STATE_FAILED] = "failed",
		[JOB_STATE_CANCELLED] = "cancelled",
		[JOB_STATE_DONE] = "done",
		[JOB_STATE_UNKNOWN] = "unknown",
		[JOB_STATE_ABSENT] = "unknown",
		[JOB_STATE_UNREAD] = "unknown",
	};

	return names[state];
}

bool
queue_view_has_left_head(const struct queue_view *v, const struct job_row *row)
{
	/* An old worker wrote the keys of a job, and the head only later. */
	if (v->head->is_old)
		return row->kind == ROW_WAITING || row->kind == ROW_FAILED;
	return row->record > v->head_index && row->state != RECORD_AGAIN;
}

bool
queue_view_is_held_back(const struct job_row *row)
{
	return row != nullptr &&
	       (row->kind == ROW_WAITING || row->state == RECORD_FAILED ||
		row->state == RECORD_CANCELLED);
}

bool
queue_view_is_ahead(const struct queue_view *v, rk_index job,
		    const struct job_row *row)
{
	return job >= v->head->next && !queue_view_is_held_back(row);
}

static enum job_state
state_of_range(const struct job_range *r, bool is_erased)
{
	if (r->worker == 0)
		return is_erased ? JOB_STATE_CANCELLED : JOB_STATE_QUEUED;
	return r->is_cancelled || is_erased ? JOB_STATE_CANCELLING
					    : JOB_STATE_RUNNING;
}

static enum job_state
state_of_row(const struct queue_view *v, const struct job_row *row,
	     bool is_erased)
{
	if (row->kind == ROW_WAITING)
		return is_erased ? JOB_STATE_CANCELLED : JOB_STATE_WAITING;
	/* The failed key follows its record. */
	if (row->state == RECORD_FAILED && queue_view_has_left_head(v, row))
		return JOB_STATE_FAILED;
	return row->kind == ROW_FAILED ? JOB_STATE_FAILED : JOB_STATE_CANCELLED;
}

/* An erased job may have succeeded, or have been passed by retention. */
static enum job_state
state_of_entry(const struct queue_head *h, const struct job_entry *e)
{
	if (e->index >= h->next)
		return e->is_erased ? JOB_STATE_CANCELLED : JOB_STATE_QUEUED;
	return e->index < h->known || e->is_erased ? JOB_STATE_UNKNOWN
						   : JOB_STATE_DONE;
}

enum job_state
queue_view_state(const struct queue_view *v, rk_index job)
{
	const struct job_row *const row = job_rows_find(v->rows, job);
	const struct job_range *r = queue_head_find(v->head, job);
	struct job_entry e = {};
	enum job_search found = SEARCH_NONE;

	if (job >= v->log.first && job <= v->log.last)
		found = v->log.find(v->log.user, job, job, &e);
	if (found == SEARCH_LATER ||
	    (row != nullptr && row->kind == ROW_UNREAD))
		return JOB_STATE_UNREAD;
	if (row != nullptr && queue_view_has_left_head(v, row))
		r = nullptr;
	if (r != nullptr &&
	    (found == SEARCH_FOUND || r->is_due || r->first == job))
		return state_of_range(r, e.is_erased);
	if (found == SEARCH_FOUND && queue_view_is_ahead(v, job, row))
		return state_of_entry(v->head, &e);
	if (row != nullptr && row->kind != ROW_OTHER)
		return state_of_row(v, row, e.is_erased);
	return found == SEARCH_FOUND ? state_of_entry(v->head, &e)
				     : JOB_STATE_ABSENT;
}

/* ---- all jobs ---- */

/* The first job of [from, to) that a fallen leader has set aside, and whose
 * data are under no key yet; or null. */
static const struct job_row *
find_half_failed(const struct queue_view *v, rk_index from, rk_index to)
{
	const struct job_row *row;

	while (v->rows->newest_record > v->head_index &&
	       (row = job_rows_next(v->rows, from, 1U << ROW_CANCELLED)) !=
		       nullptr &&
	       row->job < to) {
		if (row->state == RECORD_FAILED && row->copy == 0 &&
		    queue_view_has_left_head(v, row))
			return row;
		from = row->job + 1;
	}
	return nullptr;
}

static const struct job_row *
find_waiting(const struct queue_view *v, rk_index from, rk_index to)
{
	const struct job_row *row;

	while ((row = job_rows_next_uncopied(v->rows, from, to)) != nullptr) {
		const struct job_range *const r =
			queue_head_find(v->head, row->job);

		if (r == nullptr || !r->is_cancelled)
			return row;
		from = row->job + 1;
	}
	return nullptr;
}

const struct job_row *
queue_view_uncopied(const struct queue_view *v, rk_index from, rk_index to)
{
	const struct job_row *const failed = find_half_failed(v, from, to);
	const struct job_row *const waiting =
		find_waiting(v, from, failed != nullptr ? failed->job : to);

	return waiting != nullptr ? waiting : failed;
}

const struct job_row *
queue_view_lost_row(const struct queue_view *v, rk_index from)
{
	const struct job_row *row;

	while ((row = queue_view_uncopied(v, from, v->log.first)) != nullptr &&
	       (queue_head_find(v->head, row->job) != nullptr ||
		row->state == RECORD_UNREADABLE))
		from = row->job + 1;
	return row;
}

bool
queue_view_is_lost(const struct queue_view *v)
{
	const struct queue_head *const h = v->head;

	for (size_t i = 0;
	     i < h->range_count && h->ranges[i].first < v->log.first; i++) {
		if (h->ranges[i].worker == 0)
			return true;
	}
	return h->next < v->log.first || queue_view_lost_row(v, 0) != nullptr;
}

enum job_search
queue_view_find_new(const struct queue_view *v)
{
	struct job_entry e = {.index = v->head->next - 1};

	if (v->head->next < v->log.first)
		return SEARCH_LATER;
	for (unsigned i = 0; i < PASSED_MOST; i++) {
		const enum job_search found =
			v->log.find(v->log.user, e.index + 1, 0, &e);

		if (found != SEARCH_FOUND ||
		    (!e.is_erased &&
		     !queue_view_is_held_back(job_rows_find(v->rows, e.index))))
			return found;
	}
	return SEARCH_LATER;
}

bool
queue_view_is_drained(const struct queue_view *v)
{
	return v->head->range_count == 0 && v->rows->counts[ROW_WAITING] == 0 &&
	       v->rows->counts[ROW_UNREAD] == 0 &&
	       queue_view_find_new(v) == SEARCH_NONE;
}

/* ---- workers ---- */

static int
compare_with_lease(const void *index, const void *lease)
{
	const rk_index a = *(const rk_index *)index;
	const rk_index b = ((const struct queue_lease *)lease)->index;

	return (a > b) - (a < b);
}

const struct queue_lease *
queue_view_lease(const struct queue_view *v, rk_index index)
{
	return v->lease_count > 0
		       ? bsearch(&index, v->leases, v->lease_count,
				 sizeof *v->leases, compare_with_lease)
		       : nullptr;
}

bool
queue_view_is_failing(struct job_team team)
{
	return team.failures >= (team.has_succeeded ? FAILING_RUNS : 1);
}

bool
queue_view_has_other(const struct queue_view *v, const struct queue_head *head,
		     uint64_t team, bool is_sound)
{
	for (size_t i = 0; i < v->lease_count; i++) {
		const struct queue_lease *const l = &v->leases[i];

		if (l->team == team)
			continue;
		if (!is_sound ||
		    !queue_view_is_failing(queue_head_team(head, l->team)))
			return true;
	}
	return false;
}
