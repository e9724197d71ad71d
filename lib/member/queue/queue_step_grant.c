/* queue_step_grant.c - which worker gets which jobs.
 *
 * Free ranges go first, so that a single worker keeps the order. Jobs that a
 * user has put back come next. Then due and new jobs alternate. Due jobs take
 * turns, so that those that keep failing do not hold back the others. */

#include "base/mem.h"
#include "member/queue/queue_step_parts.h"
#include "records/failure.h"

/* The pause of a team that is slowed doubles so often, up to 2 s. */
#define PAUSE_MS  125U
#define DOUBLINGS 4U

/* The most cancelled jobs that a step passes on its way to a new one. */
#define PASSED_MOST 10000

/* The most due jobs that a failing team passes, as it may not try them. */
#define REFUSED_MOST 256

/* A take that wants jobs. */
struct bid {
	struct queue_take *take;
	const struct queue_lease *lease;
	size_t team_claims;
	bool is_suspect; /* Its team is failing, and another is sound. */
};

/* ---- the brake ---- */

static bool
is_failing(const struct draft *d, uint64_t team)
{
	return queue_view_is_failing(queue_head_team(&d->plan.head, team));
}

static bool
may_try(const struct draft *d, const struct bid *b, struct job_counts c)
{
	const struct queue_lease *const w = b->lease;
	const bool is_last_try = c.failed > 0 && c.failed + 1U >= w->tries;

	if (!is_last_try)
		return true;
	if (b->is_suspect)
		return false;
	return c.team != w->team || !is_failing(d, w->team) ||
	       !queue_view_has_other(d->view, &d->plan.head, w->team, false);
}

static void
wake_at(struct draft *d, uint64_t time_ms)
{
	if (time_ms < d->plan.wake_ms)
		d->plan.wake_ms = time_ms;
}

/* Until when a sound team has a worker that could take the next job soon: one
 * that is idle, or has reported within the longest pause. */
static uint64_t
find_ready_ms(const struct draft *d)
{
	const struct queue_view *const v = d->view;
	const struct queue_head *const h = &d->plan.head;
	uint64_t last_ms = 0;

	for (size_t i = 0; i < v->lease_count; i++) {
		if (d->workers[i].range_count == 0 && !d->workers[i].has_left &&
		    !is_failing(d, v->leases[i].team))
			return UINT64_MAX;
	}
	for (size_t i = 0; i < h->range_count; i++) {
		const struct job_range *const r = &h->ranges[i];
		const struct queue_lease *const l =
			queue_view_lease(v, r->worker);

		if (l != nullptr && !is_failing(d, l->team) &&
		    r->since_ms > last_ms)
			last_ms = r->since_ms;
	}
	return last_ms + (PAUSE_MS << DOUBLINGS);
}

/* Whether a suspect team has to wait. If jobs get only one try, it waits even
 * while the sound workers are busy, or it could fail all jobs for good. A time
 * in the future is from a wrong clock. */
static bool
is_pausing(struct draft *d, const struct bid *b, const struct job_team *t)
{
	const unsigned doublings =
		t->failures > DOUBLINGS ? DOUBLINGS : t->failures - 1U;
	const uint64_t ready_ms =
		b->lease->tries == 1 ? UINT64_MAX : find_ready_ms(d);
	const uint64_t pause_ms = t->tried_ms + (PAUSE_MS << doublings);
	const uint64_t end_ms = pause_ms < ready_ms ? pause_ms : ready_ms;

	if (t->tried_ms > d->in->now_ms || end_ms <= d->in->now_ms)
		return false;
	wake_at(d, end_ms);
	return true;
}

/* ---- forgotten jobs ---- */

/* Delete the keys of the forgotten jobs in the free range `r`. Those after its
 * first job can only have a message, from a batch that was lost in part. */
static void
delete_forgotten(struct draft *d, const struct job_range *r)
{
	const struct job_rows *const rows = d->view->rows;

	for (const struct job_row *row = job_rows_next(rows, r->first, ROW_ANY);
	     row != nullptr && row->job <= r->last &&
	     row->job < d->view->log.first;
	     row = job_rows_next(rows, row->job + 1, ROW_ANY)) {
		if (row->job == r->first ? row->kind != ROW_FAILED
					 : row->kind == ROW_OTHER)
			draft_delete_keys(d, row);
	}
}

/* One step moves `known` past a lost waiting job, and a later one deletes its
 * record. Otherwise a falling leader could make the job seem done. */
static void
skip_forgotten(struct draft *d)
{
	struct queue_head *const h = &d->plan.head;
	const rk_index first = d->view->log.first;
	const struct job_row *row;

	for (row = queue_view_lost_row(d->view, 0);
	     row != nullptr && row->job < h->known && !draft_is_spent(d);
	     row = queue_view_lost_row(d->view, row->job + 1)) {
		if (!draft_has_touched(d, row->job))
			draft_delete_keys(d, row);
	}
	for (size_t i = h->range_count; i-- > 0;) {
		const struct job_range *const r = &h->ranges[i];

		if (r->worker != 0 || r->first >= first)
			continue;
		delete_forgotten(d, r);
		draft_cut_out(d, r, r->first, first - 1);
	}
	if (h->next < first)
		h->next = first;
	if (h->known < first)
		h->known = first;
	d->has_changed = true;
}

/* ---- choosing jobs ---- */

static void
claim(struct draft *d, const struct bid *b, struct job_range r)
{
	r.worker = b->lease->index;
	r.claim = d->in->claim;
	r.since_ms = d->in->now_ms;
	if (!r.is_due && r.counts.failed > 0 && r.counts.team == b->lease->team)
		r.since_ms += failure_pause_ms(r.counts.failed);
	draft_add_range(d, r);
}

/* Whether the job is to run as a new one. */
static bool
is_new(const struct draft *d, const struct job_entry *e)
{
	return !e->is_erased && !draft_has_touched(d, e->index) &&
	       !queue_view_is_held_back(job_rows_find(d->view->rows, e->index));
}

/* The last of up to `most` jobs from `first` on that fit into a claim. They are
 * within the free range `r`; or new ones, if that is null. */
static rk_index
find_last(struct draft *d, const struct job_range *r, rk_index first,
	  uint64_t most)
{
	const struct queue_log *const log = &d->view->log;
	struct job_entry e = {.index = first - 1};
	rk_index last = first;
	size_t bytes = 0;

	for (uint64_t count = 0;
	     count < most && (r == nullptr || e.index < r->last); count++) {
		if (log->find(log->user, e.index + 1,
			      r != nullptr ? r->last : 0, &e) != SEARCH_FOUND ||
		    (r == nullptr && !is_new(d, &e)))
			break;
		bytes += e.bytes;
		if (bytes > QUEUE_CLAIM_BYTES)
			break;
		last = e.index;
	}
	return last;
}

/* Jobs that have had a setback are claimed one run at a time, so that a job
 * that kills its worker takes no other with it. */
static bool
claim_free(struct draft *d, const struct bid *b, uint64_t most)
{
	const struct queue_head *const h = &d->plan.head;

	for (size_t i = 0; i < h->range_count; i++) {
		const struct job_range *const r = &h->ranges[i];
		const struct job_counts c = r->counts;

		if (r->worker != 0 || r->first < d->view->log.first ||
		    !may_try(d, b, c))
			continue;
		if (c.failed + c.lost + c.stopped > 0 && b->lease->batch < most)
			most = b->lease->batch;
		claim(d, b,
		      draft_cut_out(d, r, r->first,
				    find_last(d, r, r->first, most)));
		return true;
	}
	return false;
}

/* Move `next` to the first new job, or as far as the search has come. */
static enum job_search
find_new(struct draft *d)
{
	const struct queue_log *const log = &d->view->log;
	struct queue_head *const h = &d->plan.head;
	struct job_entry e;

	for (unsigned i = 0; i < PASSED_MOST && !draft_is_spent(d); i++) {
		const enum job_search found =
			log->find(log->user, h->next, 0, &e);

		if (found == SEARCH_NONE && h->next <= log->last)
			h->next = log->last + 1;
		if (found != SEARCH_FOUND)
			return found;
		h->next = e.index;
		if (is_new(d, &e))
			return SEARCH_FOUND;
		if (e.is_erased && !draft_has_touched(d, e.index))
			draft_cancel(d, e.index);
		h->next++;
		d->has_changed = true;
	}
	return SEARCH_LATER;
}

static void
claim_new(struct draft *d, const struct bid *b, uint64_t most)
{
	struct queue_head *const h = &d->plan.head;
	const struct job_range r = {
		.first = h->next, .last = find_last(d, nullptr, h->next, most)};

	h->next = r.last + 1;
	h->prefers_due = true;
	claim(d, b, r);
}

/* The first job from `from` on that is due, and that `b` may get; or null. */
static const struct job_row *
find_due(struct draft *d, const struct bid *b, rk_index from)
{
	const struct queue_head *const h = &d->plan.head;
	const struct job_row *row;
	unsigned refused = 0;

	while (refused < REFUSED_MOST &&
	       (row = job_rows_next_due(d->view->rows, from, d->in->now_ms,
					&d->plan.wake_ms)) != nullptr &&
	       row->job < h->next) {
		const struct job_range *const r = queue_head_find(h, row->job);

		if (r == nullptr && !draft_has_touched(d, row->job)) {
			if (may_try(d, b, row->counts))
				return row;
			refused++;
		}
		from = (r != nullptr ? r->last : row->job) + 1;
	}
	return nullptr;
}

/* Whether a due job has its data, whose size is added to `*bytes`. If they are
 * erased, the job is cancelled. If they are forgotten, it becomes a free range,
 * which shows the loss. Once a job is forgotten, only its unreadable record may
 * tell that it was erased. */
static bool
check_data(struct draft *d, const struct job_row *row, size_t *bytes)
{
	struct job_entry e;
	const bool has_data = draft_find_data(d, row->job, false, &e);

	if (has_data ? e.is_erased : row->state == RECORD_UNREADABLE) {
		draft_cancel(d, row->job);
		return false;
	}
	if (!has_data) {
		draft_add_range(d, (struct job_range){.first = row->job,
						      .last = row->job,
						      .counts = row->counts});
		return false;
	}
	*bytes += e.bytes;
	return true;
}

static bool
was_interrupted(const struct job_row *row)
{
	return row->counts.lost + row->counts.stopped > 0;
}

/* Add a due job to the worker's claim. Such jobs run one at a time, and a run
 * may have all jobs of a range. So only a worker without batches gets several
 * in one range. */
static void
claim_row(struct draft *d, const struct bid *b, const struct job_row *row)
{
	struct job_range *const r =
		queue_head_find(&d->plan.head, row->job - 1);

	if (r != nullptr && r->worker == b->lease->index &&
	    b->lease->batch == 1 && r->counts.failed == row->counts.failed)
		r->last = row->job;
	else
		claim(d, b,
		      (struct job_range){.first = row->job,
					 .last = row->job,
					 .counts = row->counts,
					 .is_due = true});
}

static bool
claim_due(struct draft *d, const struct bid *b, const struct job_row *row,
	  uint64_t most)
{
	uint64_t count = 0;
	rk_index last = 0;
	size_t bytes = 0;

	if (most > QUEUE_CLAIM_DUE_JOBS)
		most = QUEUE_CLAIM_DUE_JOBS;
	for (; row != nullptr && count < most && !draft_is_spent(d);
	     row = find_due(d, b, row->job + 1)) {
		if (!check_data(d, row, &bytes))
			continue;
		if (count > 0 &&
		    (bytes > QUEUE_CLAIM_BYTES || was_interrupted(row)))
			break;
		claim_row(d, b, row);
		last = row->job;
		count++;
		if (was_interrupted(row))
			break;
	}
	if (count == 0)
		return false;
	row = find_due(d, b, last + 1);
	d->plan.head.due_from = row != nullptr ? row->job : 0;
	d->plan.head.prefers_due = false;
	return true;
}

static enum job_search
choose(struct draft *d, const struct bid *b, uint64_t most)
{
	const struct queue_head *const h = &d->plan.head;
	const struct job_row *due;
	enum job_search found;

	if (claim_free(d, b, most))
		return SEARCH_FOUND;
	if (h->range_count >= QUEUE_RANGES)
		return SEARCH_NONE;
	found = find_new(d);
	if (found == SEARCH_FOUND && d->view->is_full)
		found = SEARCH_NONE;
	due = find_due(d, b, h->due_from);
	if (due == nullptr && h->due_from != 0)
		due = find_due(d, b, 0);
	if (due != nullptr && (found != SEARCH_FOUND || h->prefers_due ||
			       due->counts.failed == 0))
		return claim_due(d, b, due, most) ? SEARCH_FOUND : SEARCH_LATER;
	if (found == SEARCH_FOUND)
		claim_new(d, b, most);
	return found;
}

/* ---- choosing workers ---- */

static enum job_search
grant(struct draft *d, const struct bid *b)
{
	struct job_team team = queue_head_team(&d->plan.head, b->lease->team);
	const uint64_t most = b->take->most < QUEUE_CLAIM_JOBS
				      ? b->take->most
				      : QUEUE_CLAIM_JOBS;
	const uint64_t one_run =
		b->lease->batch < most ? b->lease->batch : most;
	enum job_search found;

	if (!b->is_suspect)
		return choose(d, b, most);
	if (is_pausing(d, b, &team))
		return SEARCH_NONE;
	found = choose(d, b, one_run);
	if (found == SEARCH_FOUND) {
		team.tried_ms = d->in->now_ms;
		queue_head_set_team(&d->plan.head, team);
	}
	return found;
}

static bool
wants_jobs(const struct draft *d, const struct queue_take *take)
{
	const struct draft_worker *const w = draft_worker(d, take->lease);

	return take->most > 0 && !take->leaves && w != nullptr &&
	       !w->has_left && w->range_count == 0;
}

static size_t
count_claims(const struct draft *d, uint64_t team)
{
	size_t count = 0;

	for (size_t i = 0; i < d->view->lease_count; i++)
		count += d->view->leases[i].team == team &&
			 d->workers[i].range_count > 0;
	return count;
}

static size_t
collect_bids(const struct draft *d, struct bid *bids)
{
	size_t count = 0;

	for (size_t i = 0; i < d->in->take_count; i++) {
		struct bid b = {.take = d->in->takes[i]};

		if (!wants_jobs(d, b.take))
			continue;
		b.lease = queue_view_lease(d->view, b.take->lease);
		b.is_suspect = is_failing(d, b.lease->team) &&
			       queue_view_has_other(d->view, &d->plan.head,
						    b.lease->team, true);
		b.team_claims = SIZE_MAX;
		bids[count++] = b;
	}
	return count;
}

/* Count the claims of each team, with one pass for all of its bids. */
static void
rank_bids(const struct draft *d, struct bid *bids, size_t count)
{
	size_t busy = 0;

	for (size_t i = 0; i < d->view->lease_count; i++)
		busy += d->workers[i].range_count > 0;
	for (size_t i = 0; i < count; i++) {
		const uint64_t team = bids[i].lease->team;

		if (i > 0 && bids[i - 1].lease->team == team)
			bids[i].team_claims = bids[i - 1].team_claims;
		else
			bids[i].team_claims =
				busy > 0 ? count_claims(d, team) : 0;
	}
}

/* Remove and return the best bid: of a sound team, of the team with the fewest
 * claims, and then the newest, as its worker is most likely alive. */
static struct bid
take_best(struct bid *bids, size_t *count)
{
	struct bid *best = &bids[0];
	struct bid b;

	for (struct bid *other = bids + 1; other < bids + *count; other++) {
		if (other->is_suspect != best->is_suspect
			    ? best->is_suspect
			    : other->team_claims <= best->team_claims)
			best = other;
	}
	b = *best;
	memmove(best, best + 1, (size_t)(bids + --*count - best) * sizeof b);
	return b;
}

/* Whether any worker could get a job. Most steps of an idle group end here. */
static bool
has_work(struct draft *d)
{
	const struct queue_head *const h = &d->plan.head;

	for (size_t i = 0; i < h->range_count; i++) {
		if (h->ranges[i].worker == 0)
			return true;
	}
	return find_new(d) != SEARCH_NONE ||
	       job_rows_next_due(d->view->rows, 0, d->in->now_ms,
				 &d->plan.wake_ms) != nullptr;
}

/* Remove the bids that could get only what `b` could get. */
static void
drop_alike(struct bid *bids, size_t *count, const struct bid *b)
{
	size_t kept = 0;

	for (size_t i = 0; i < *count; i++) {
		if (bids[i].lease->team != b->lease->team ||
		    bids[i].lease->tries != b->lease->tries)
			bids[kept++] = bids[i];
	}
	*count = kept;
}

static void
serve(struct draft *d, struct bid *bids, size_t count)
{
	rank_bids(d, bids, count);
	while (count > 0) {
		const struct bid b = take_best(bids, &count);
		enum job_search found;

		if (!wants_jobs(d, b.take))
			continue;
		found = grant(d, &b);
		/* Others could only get what a sound team could get. */
		if (found == SEARCH_NONE && !is_failing(d, b.lease->team))
			return;
		if (found == SEARCH_NONE)
			drop_alike(bids, &count, &b);
		b.take->is_granted = found == SEARCH_FOUND;
		draft_worker(d, b.take->lease)->is_unsettled |=
			found != SEARCH_NONE;
		for (size_t i = 0; i < count && found == SEARCH_FOUND; i++)
			bids[i].team_claims +=
				bids[i].lease->team == b.lease->team;
	}
}

static void
skip_for_first(struct draft *d, const struct bid *bids, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (!bids[i].lease->skips)
			continue;
		skip_forgotten(d);
		bids[i].take->has_skipped = true;
		for (size_t j = 0; j < count; j++)
			draft_worker(d, bids[j].take->lease)->is_unsettled =
				true;
		return;
	}
}

void
step_grant(struct draft *d)
{
	struct bid *const bids = mem_alloc(d->in->take_count, sizeof *bids);
	const size_t count = d->view->is_paused ? 0 : collect_bids(d, bids);

	if (queue_view_is_lost(d->view))
		skip_for_first(d, bids, count);
	else if (count > 0 && has_work(d))
		serve(d, bids, count);
	mem_free(bids);
}
