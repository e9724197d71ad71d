/* queue_step_end.c - what becomes of jobs that leave their claim. */

#include "member/queue/queue_step_parts.h"
#include "records/failure.h"

/* Jobs that fail together must not all be due together: each waits up to this
 * part longer. */
#define JITTER_PART 4

/* Without a number of tries, a job gets a second one if its team has failed so
 * many runs in a row. */
#define SPARING_FAILURES 2

/* With so many ranges, an outcome must begin where a range does. */
#define RANGES_MOST (2 * QUEUE_RANGES)

/* Jobs that have left their claim, and how. */
struct ending {
	struct job_range range;
	const struct queue_outcome *outcome;
	const struct queue_lease *worker; /* Null: its lease is gone. */
	bool precedes_success; /* The same report has a later success. */
};

static bool
is_failure(enum run_end end)
{
	return end == END_STATUS || end == END_SIGNAL || end == END_NO_RETRY;
}

/* ---- tries ---- */

static struct job_counts
count_run(const struct ending *e)
{
	struct job_counts c = e->range.counts;

	if (is_failure(e->outcome->end)) {
		c.failed++;
		c.team = e->worker->team;
	} else if (e->outcome->end == END_LOST) {
		c.lost++;
	} else if (e->outcome->end == END_STOPPED) {
		c.stopped++;
	}
	return c;
}

static uint64_t
tries_of(const struct draft *d, const struct queue_lease *w)
{
	const struct queue_head *const h = &d->plan.head;
	const bool is_spared =
		queue_head_team(h, w->team).failures >= SPARING_FAILURES &&
		queue_view_has_other(d->view, h, w->team, false);

	if (w->tries != 0)
		return w->tries;
	return is_spared ? 2 : 1;
}

static bool
is_used_up(const struct draft *d, const struct ending *e, struct job_counts c)
{
	const enum run_end end = e->outcome->end;

	if (is_failure(end))
		return end == END_NO_RETRY ||
		       c.failed >= tries_of(d, e->worker);
	return (end == END_LOST && c.lost >= QUEUE_LOST_MOST) ||
	       (end == END_STOPPED && c.stopped >= QUEUE_STOPPED_MOST);
}

static uint64_t
wait_ms_of(struct draft *d, const struct queue_lease *w, unsigned failed)
{
	uint64_t wait_ms = w->backoff_ms;

	if (wait_ms == 0)
		return failure_pause_ms(failed);
	for (unsigned i = 1; i < failed && wait_ms < w->backoff_most_ms; i++)
		wait_ms *= 2;
	wait_ms += prng_range(&d->prng, 0, wait_ms / JITTER_PART + 1);
	return wait_ms < w->backoff_most_ms ? wait_ms : w->backoff_most_ms;
}

/* Where the jobs go that have not succeeded; RECORD_AGAIN: into a free range.
 */
static enum record_state
fate_of(const struct draft *d, const struct ending *e, struct job_counts c)
{
	const struct job_range *const r = &e->range;

	if (r->is_cancelled)
		return RECORD_CANCELLED;
	/* The free range shows that forgotten jobs are lost. */
	if (!r->is_due && r->first < d->view->log.first)
		return RECORD_AGAIN;
	if (is_used_up(d, e, c))
		return RECORD_FAILED;
	if (r->is_due)
		return RECORD_WAITING;
	if (!is_failure(e->outcome->end))
		return RECORD_AGAIN;
	return e->worker->backoff_ms != 0 ||
			       d->plan.head.range_count >= RANGES_MOST
		       ? RECORD_WAITING
		       : RECORD_AGAIN;
}

/* ---- ending jobs ---- */

/* Delete the keys of the jobs in `r`, which have succeeded. */
static void
end_done(struct draft *d, const struct job_range *r)
{
	const struct job_rows *const rows = d->view->rows;

	for (const struct job_row *row = job_rows_next(rows, r->first, ROW_ANY);
	     row != nullptr && row->job <= r->last;
	     row = job_rows_next(rows, row->job + 1, ROW_ANY)) {
		if (draft_next_job(d, r, row->job) == row->job)
			draft_delete_keys(d, row);
	}
}

/* Whether the run leaves nothing to record. */
static bool
is_silent(const struct queue_outcome *o)
{
	return o->end == END_RETURNED ||
	       (o->end == END_UNSTARTED && o->message.len == 0);
}

/* When the job first failed. A report tells only the order of its runs. A
 * failure before a success gets the time that the head's `ok_began_ms` gives
 * that success, so that it does not seem to have followed the success. */
static uint64_t
first_failure_ms(const struct draft *d, const struct ending *e, rk_index job)
{
	const struct job_row *const row = job_rows_find(d->view->rows, job);

	if (row != nullptr && row->first_ms != 0)
		return row->first_ms;
	return e->precedes_success && e->range.since_ms < d->in->now_ms
		       ? e->range.since_ms
		       : d->in->now_ms;
}

static void
record_job(struct draft *d, const struct ending *e, rk_index job,
	   struct queue_record record)
{
	struct job_entry data = {};

	if (record.counts.failed > 0)
		record.first_ms = first_failure_ms(d, e, job);
	if (record.state == RECORD_WAITING && is_failure(record.end))
		record.wait_ms = wait_ms_of(d, e->worker, record.counts.failed);
	/* Without its data, a job that waits shows its loss when it is due. */
	if (record.state == RECORD_FAILED &&
	    !draft_find_data(d, job, false, &data))
		record.state = RECORD_WAITING;
	if (data.is_erased)
		record.state = RECORD_CANCELLED;
	if (record.state == RECORD_CANCELLED)
		record.message.len = 0;
	d->data_bytes += data.bytes;
	draft_record(d, WRITE_RECORD, job, record);
	/* Otherwise failing jobs could put off a forced cut for ever. */
	if (record.state == RECORD_WAITING)
		step_copy(d, job);
}

/* Only a success takes the keys of a waiting job that is claimed. So if they
 * are gone, a leader has fallen before it could write the head. */
static bool
has_succeeded_before(const struct draft *d, const struct job_range *r,
		     rk_index job)
{
	const struct job_row *const row = job_rows_find(d->view->rows, job);

	return r->is_due && (row == nullptr || row->kind != ROW_WAITING);
}

static const char *
host_of(const struct draft *d, const struct ending *e)
{
	const struct queue_view *const v = d->view;

	if (e->worker != nullptr)
		return e->worker->host;
	for (size_t i = 0; i < v->ended_count; i++) {
		if (v->ended[i].index == e->range.worker)
			return v->ended[i].host;
	}
	return "";
}

/* Due jobs that have not failed have not had their turn. */
static void
keep_turn(struct draft *d, const struct ending *e)
{
	rk_index *const from = &d->plan.head.due_from;

	if (!is_failure(e->outcome->end) &&
	    (*from == 0 || e->range.first < *from))
		*from = e->range.first;
}

/* This is the only rule for tries. */
static void
end_jobs(struct draft *d, const struct ending *e)
{
	const struct queue_outcome *const o = e->outcome;
	const struct job_range *const r = &e->range;
	struct queue_record record = {.end = o->end,
				      .number = o->number,
				      .counts = count_run(e),
				      .message = o->message};

	if (o->end == END_DONE) {
		end_done(d, r);
		return;
	}
	record.host = slice_of(host_of(d, e));
	record.state = fate_of(d, e, record.counts);
	if (record.state == RECORD_AGAIN) {
		draft_add_range(d, (struct job_range){.first = r->first,
						      .last = r->last,
						      .counts = record.counts});
		/* A forgotten job gets no record, as this step may skip it. */
		if ((is_failure(o->end) || o->message.len > 0) &&
		    r->first >= d->view->log.first)
			record_job(d, e, r->first, record);
		return;
	}
	if (record.state == RECORD_WAITING)
		keep_turn(d, e);
	if (record.state == RECORD_WAITING && is_silent(o))
		return;
	for (rk_index job = r->first; job != 0;
	     job = draft_next_job(d, r, job + 1)) {
		if (!has_succeeded_before(d, r, job))
			record_job(d, e, job, record);
	}
}

void
step_free_lost_claims(struct draft *d)
{
	static const struct queue_outcome lost = {.end = END_LOST};
	const struct queue_head *const h = &d->plan.head;

	for (size_t i = h->range_count; i-- > 0 && !draft_is_spent(d);) {
		const struct job_range *const r = &h->ranges[i];
		struct ending e = {.outcome = &lost};

		if (r->worker == 0 || draft_worker(d, r->worker) != nullptr)
			continue;
		e.range = draft_cut_out(d, r, r->first, r->last);
		end_jobs(d, &e);
	}
}

/* ---- reports ---- */

static void
note_run(struct draft *d, const struct ending *e)
{
	struct queue_head *const h = &d->plan.head;
	struct job_team team = queue_head_team(h, e->worker->team);
	const enum run_end end = e->outcome->end;

	if (end == END_DONE) {
		team = (struct job_team){.id = team.id, .has_succeeded = true};
		h->ok_ms = d->in->now_ms;
		if (e->range.since_ms > h->ok_began_ms ||
		    h->ok_began_ms > h->ok_ms)
			h->ok_began_ms = e->range.since_ms;
	} else if (end == END_STATUS || end == END_SIGNAL) {
		if (team.failures < UINT16_MAX)
			team.failures++;
		team.tried_ms = d->in->now_ms;
	} else {
		return;
	}
	queue_head_set_team(h, team);
}

/* Apply the outcome of `e` to the worker's ranges; with `is_any`, whatever
 * claim it names. False: the draft is spent, and some jobs may be left. */
static bool
apply(struct draft *d, struct ending e, bool is_any)
{
	const struct queue_outcome *const o = e.outcome;
	const struct queue_lease *const w = e.worker;
	const struct queue_head *const h = &d->plan.head;
	size_t i = queue_head_seek(h, o->first);
	bool is_noted = false;

	while (i < h->range_count && h->ranges[i].first <= o->last) {
		const struct job_range r = h->ranges[i];

		if (r.worker != w->index || (r.claim != o->claim && !is_any) ||
		    (r.first < o->first && h->range_count >= RANGES_MOST)) {
			i++;
			continue;
		}
		if (draft_is_spent(d))
			return false;
		e.range = draft_cut_out(d, &h->ranges[i], o->first, o->last);
		if (e.range.first != 0) {
			if (!is_noted)
				note_run(d, &e);
			is_noted = true;
			draft_worker(d, w->index)->is_unsettled = true;
			end_jobs(d, &e);
		}
		i = queue_head_seek(h, r.last + 1);
	}
	return true;
}

/* The worker's next job begins now. */
static void
restart_clock(struct draft *d, rk_index lease)
{
	const struct queue_head *const h = &d->plan.head;

	for (size_t i = 0; i < h->range_count; i++) {
		if (h->ranges[i].worker == lease &&
		    h->ranges[i].since_ms < d->in->now_ms)
			h->ranges[i].since_ms = d->in->now_ms;
	}
}

void
step_report(struct draft *d, const struct queue_take *take)
{
	static const struct queue_outcome rest = {.last = UINT64_MAX,
						  .end = END_RETURNED};
	const struct queue_lease *const lease =
		queue_view_lease(d->view, take->lease);
	struct draft_worker *const w = draft_worker(d, take->lease);
	size_t last_success = 0;
	bool is_whole = true;

	if (w == nullptr)
		return;
	for (size_t i = 0; i < take->outcome_count; i++) {
		if (take->outcomes[i].end == END_DONE)
			last_success = i;
	}
	for (size_t i = 0;
	     i < take->outcome_count && w->range_count > 0 && is_whole; i++) {
		const struct ending e = {.outcome = &take->outcomes[i],
					 .worker = lease,
					 .precedes_success = i < last_success};

		is_whole = apply(d, e, false);
	}
	if (w->is_unsettled && w->range_count > 0)
		restart_clock(d, take->lease);
	if (take->leaves && is_whole)
		w->has_left |= apply(
			d, (struct ending){.outcome = &rest, .worker = lease},
			true);
	w->is_unsettled |= take->leaves || !is_whole;
}
