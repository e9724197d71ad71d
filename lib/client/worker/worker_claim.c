/* worker_claim.c - claim ranges of the log, and give them back. */

#include <inttypes.h>

#include "base/clock.h"
#include "base/error.h"
#include "client/client.h"
#include "client/worker/worker.h"

/* How long a range should take: this work is repeated if a worker fails. Where
 * claims are slow, as across a network, it is a multiple of their time. */
#define RANGE_MS      100
#define RANGE_MOST_MS 1000
#define RANGE_CLAIMS  50

/* A range is cut when it has taken half as long again, and this much. */
#define CUT_SLACK_MS 100

/* How long to wait for entries while other workers may return jobs, or finish
 * the last ones. */
#define SHORT_WAIT_MS 200

/* The time between two searches for workers that are lost. A busy worker spends
 * only a part of its time on them. */
#define SCAN_MS      1000
#define SCAN_MOST_MS 5000
#define SCAN_PART    50

/* How often a worker that is slowed looks whether that is over, at most. */
#define BRAKE_LOOK_MS 100

/* A whole wait at a member may seem this much shorter here. */
#define CLOCKS_MS 5

/* ---- steps ---- */

static enum rk_code
find_jobs(void *user, struct position_range where, uint64_t most,
	  struct position_jobs *jobs, struct rk_error *err)
{
	struct worker *w = user;
	const struct job_queue *q = &w->queue;

	if (where.to != 0 && worker_fetch_range(w, where, most, err))
		return err->code;
	if (where.to == 0 &&
	    (!w->claim.is_prefetched || q->entries[0].index != where.from) &&
	    worker_fetch_next(w, most, 0, err))
		return err->code;
	*jobs = (struct position_jobs){.searched = w->claim.seen};
	if (q->count > 0) {
		jobs->first = q->entries[0].index;
		jobs->last = q->entries[q->count - 1].index;
	}
	return RK_OK;
}

/* The worker has no range that it knows of. Note one that the position has for
 * it. If it has not just asked for one, a late step has taken those jobs, and
 * they may be of any kind. */
static void
note_grant(struct worker *w, bool has_asked)
{
	struct worker_claim *c = &w->claim;
	const struct position_range *own =
		position_find(&w->group.position, c->plan.range.worker);

	c->state = own != NULL ? CLAIM_GRANTED : CLAIM_NONE;
	if (own == NULL)
		return;
	w->source = has_asked ? c->wanted : SOURCE_RETURNED;
	c->plan = (struct range_plan){
		.range = *own,
		.give = own->from,
		.heir = w->source == SOURCE_FRESH ? POSITION_UNSTARTED : 0};
}

static enum rk_code
send_step(struct worker *w, uint64_t take, struct rk_error *err)
{
	struct worker_claim *c = &w->claim;
	const struct position_step wish = {.take = take,
					   .takes_over =
						   c->wanted != SOURCE_FRESH,
					   .former = c->former,
					   .seen = c->seen};
	const struct group_taker taker = {
		.name = w->lease.name,
		.fence = take > 0 ? worker_fence(w) : "",
		.must_write = take > 0 && c->has_skipped,
		.find = find_jobs,
		.user = w};

	c->is_in_doubt |= take > 0;
	if (range_plan_carry_out(w->client, &w->group, &c->plan, wish, &taker,
				 err))
		return err->code;
	if (c->plan.range.from == 0)
		note_grant(w, c->is_in_doubt);
	c->is_in_doubt = false;
	if (c->has_skipped && !w->group.is_paused &&
	    (taker.must_write || c->state == CLAIM_GRANTED)) {
		worker_notice(w, false,
			      "the group %s skips forgotten entries, which it "
			      "has not done",
			      w->group.name);
		c->has_skipped = false;
	}
	return RK_OK;
}

/* Choose whose jobs to ask for: those of a range that was returned or whose
 * worker is lost; or fresh ones. */
static enum rk_code
choose(struct worker *w, uint64_t scan_ms, struct rk_error *err)
{
	const struct position *p = &w->group.position;
	struct worker_claim *c = &w->claim;
	const size_t own = position_find(p, w->lease.entry) != NULL;

	c->former = 0;
	c->wanted = SOURCE_RETURNED;
	if (position_find(p, 0) != NULL)
		return RK_OK;
	c->wanted = SOURCE_FRESH;
	if (w->workers.lost != 0 && position_find(p, w->workers.lost) == NULL)
		w->workers.lost = w->listed_ms = 0; /* There may be more. */
	if (w->workers.lost == 0 && p->count > own &&
	    worker_list(w, scan_ms, err))
		return err->code;
	if (w->workers.lost != 0 && w->workers.lost != w->lease.entry) {
		c->wanted = SOURCE_LOST;
		c->former = w->workers.lost;
	}
	return RK_OK;
}

/* How many entries to ask for. Jobs that may have run are taken one by one, so
 * that one that kills its worker does not have the others repeated. The rest of
 * a range that was cut is probably slow, too. */
static uint64_t
span_of(struct worker *w)
{
	struct worker_claim *c = &w->claim;
	const bool wants_rest =
		position_find(&w->group.position, POSITION_UNSTARTED) != NULL;

	if (c->wanted != SOURCE_FRESH || brake_until_ms(&w->brake) != 0)
		return w->options.batch;
	if (wants_rest && !c->wanted_rest)
		c->span = w->options.batch;
	c->wanted_rest = wants_rest;
	return c->span;
}

/* ---- a range ---- */

static enum rk_code
fail_forgotten(const struct worker *w, struct rk_error *err)
{
	error_set(err, RK_ABSENT,
		  "the group %s is at entry %" PRIu64
		  ", but entries from there on were forgotten",
		  w->group.name, position_first(&w->group.position));
	return error_hint(err,
			  "--skip continues with the first entry that is kept");
}

/* Fetch the range that was granted, unless the queue has just that. */
static enum rk_code
begin_range(struct worker *w, struct rk_error *err)
{
	struct worker_claim *c = &w->claim;
	const struct position_range r = c->plan.range;
	const struct job_queue *q = &w->queue;
	const bool has_it = c->is_prefetched && q->entries[0].index == r.from &&
			    q->entries[q->count - 1].index == r.to;

	/* A range can be longer if the group has changed its keys. */
	if (!has_it && worker_fetch_range(w, r, LIMIT_NUMBER, err))
		return err->code == RK_ABSENT ? fail_forgotten(w, err)
					      : err->code;
	c->state = CLAIM_WORKING;
	c->is_prefetched = false;
	c->began_ms = clock_boot_ms();
	c->cost_ms = c->asked_ms != 0 ? c->began_ms - c->asked_ms : 0;
	if (c->range_ms == 0)
		c->range_ms = RANGE_MS;
	cutter_begin(&w->cutter);
	return cutter_arm(&w->cutter, w->client, &w->group, r, c->plan.heir,
			  c->range_ms * 3 / 2 + CUT_SLACK_MS, err);
}

/* Size the next range so that it takes about `range_ms`. */
static void
adapt_span(struct worker *w)
{
	const uint64_t batch = w->options.batch;
	struct worker_claim *c = &w->claim;
	const uint64_t took_ms = clock_boot_ms() - c->began_ms;
	uint64_t span;

	c->range_ms = (3 * c->range_ms + c->cost_ms * RANGE_CLAIMS) / 4;
	if (c->range_ms < RANGE_MS)
		c->range_ms = RANGE_MS;
	if (c->range_ms > RANGE_MOST_MS)
		c->range_ms = RANGE_MOST_MS;
	span = w->cutter.done * c->range_ms / (took_ms > 0 ? took_ms : 1);
	if (span > 2 * c->span)
		span = 2 * c->span;
	if (span > POSITION_STEP_JOBS)
		span = POSITION_STEP_JOBS;
	if (c->is_single)
		span = batch;
	c->span = span > batch ? span - span % batch : batch;
}

/* Mark the range as done, and claim the next one with the same step. */
static enum rk_code
end_range(struct worker *w, struct rk_error *err)
{
	struct worker_claim *c = &w->claim;
	uint64_t scan_ms = SCAN_MS + w->listing_ms * SCAN_PART;

	cutter_disarm(&w->cutter);
	cutter_cut(&w->cutter, 0, 0, &c->plan);
	c->state = CLAIM_CLOSING;
	if (w->source == SOURCE_FRESH)
		adapt_span(w);
	c->asked_ms = clock_boot_ms();
	if (scan_ms > SCAN_MOST_MS)
		scan_ms = SCAN_MOST_MS;
	if (worker_update_retries(w, false, err) ||
	    (w->workers.count != 1 && worker_list(w, scan_ms, err)))
		return err->code;
	/* The success counts for a team whose mark is only now known. */
	if (w->job.has_succeeded)
		brake_note_success(&w->brake);
	/* Jobs that are due get as much time as the range has had. */
	w->retries.look_ms =
		clock_boot_ms() + c->asked_ms - c->began_ms + RANGE_MS;
	if (brake_must_tell(&w->brake, clock_boot_ms()) ||
	    brake_until_ms(&w->brake) != 0 || worker_has_retry(w))
		return send_step(w, 0, err);
	if (choose(w, scan_ms, err))
		return err->code;
	return send_step(w, span_of(w), err);
}

enum rk_code
worker_shrink(struct worker *w, struct rk_error *err)
{
	struct worker_claim *c = &w->claim;

	cutter_cut(&w->cutter, SIZE_MAX, c->plan.range.worker, &c->plan);
	if (send_step(w, 0, err))
		return err->code;
	if (c->state == CLAIM_WORKING)
		return RK_OK;
	return error_set(err, RK_REJECTED,
			 "another worker has taken the jobs over");
}

enum rk_code
worker_return(struct worker *w, struct rk_error *err)
{
	struct worker_claim *c = &w->claim;
	const struct worker_job *j = &w->job;

	cutter_disarm(&w->cutter);
	if (c->state == CLAIM_WORKING) {
		/* A run that still counts as running was lost. */
		cutter_cut(&w->cutter, j->has_run ? j->count : 0,
			   j->record.end == JOB_RUNNING ? c->plan.range.worker
							: 0,
			   &c->plan);
		c->state = CLAIM_CLOSING;
	}
	if (worker_settle(w, err))
		return err->code;
	if (c->state == CLAIM_NONE && !c->is_in_doubt)
		return RK_OK;
	do {
		w->group.is_current = false;
		if (send_step(w, 0, err))
			return err->code;
	} while (c->state == CLAIM_GRANTED);
	c->state = CLAIM_NONE;
	return RK_OK;
}

/* ---- without a range ---- */

/* How long to wait for entries. */
static uint64_t
idle_ms(const struct worker *w)
{
	const struct position *p = &w->group.position;
	const uint64_t now_ms = clock_boot_ms();
	const struct worker_retries *r = &w->retries;
	const uint64_t retry_ms =
		r->is_expecting && r->update_ms < r->soonest_ms ? r->update_ms
								: r->soonest_ms;
	uint64_t wait_ms = WORKER_WAIT_MS;
	size_t i;

	if (w->options.drain)
		wait_ms = p->count > 0 || worker_may_have_retries(w)
				  ? SHORT_WAIT_MS
				  : 0;
	for (i = 0; i < p->count; i++) {
		if (p->ranges[i].to - p->ranges[i].from >= w->options.batch)
			wait_ms = SHORT_WAIT_MS;
	}
	if (retry_ms < now_ms + wait_ms)
		wait_ms = retry_ms > now_ms ? retry_ms - now_ms : 0;
	return worker_wait_ms(w, wait_ms);
}

/* The last fetch has found no job after the position. A job gets its retry key
 * before its range is done, so the keys are read last. */
static enum rk_code
check_drained(struct worker *w, struct rk_error *err)
{
	if (!w->options.drain || w->group.position.count > 0)
		return RK_OK;
	if (worker_update_retries(w, true, err))
		return err->code;
	if (worker_may_have_retries(w))
		return RK_OK;
	if (worker_find_new_failures(w, err))
		return err->code;
	w->is_drained = true;
	return RK_OK;
}

/* Wait for fresh jobs. A member that ends the wait early, and sends none, has
 * seen other work: jobs that were returned, or that wait for a retry. */
static enum rk_code
await_jobs(struct worker *w, uint64_t span, struct rk_error *err)
{
	const uint64_t wait_ms = idle_ms(w);
	const uint64_t until_ms = clock_boot_ms() + wait_ms;

	if (worker_fetch_next(w, span, wait_ms, err))
		return err->code;
	/* After a rest, begin with a short range again: the next jobs may be
	 * slower than the last, and other workers idle. */
	if (w->queue.count == 0)
		w->claim.span = w->options.batch;
	if (!w->claim.has_fetched && clock_boot_ms() + CLOCKS_MS < until_ms)
		worker_doubt_retries(w);
	return RK_OK;
}

static enum rk_code
look_for_jobs(struct worker *w, struct rk_error *err)
{
	const struct position *p = &w->group.position;
	struct worker_claim *c = &w->claim;
	/* The last jobs run elsewhere, and their end changes the position. */
	const bool awaits_end = w->options.drain && p->count > 0;
	uint64_t span;

	if (choose(w, SCAN_MS, err))
		return err->code;
	span = span_of(w);
	if (c->wanted != SOURCE_FRESH ||
	    position_find(p, POSITION_UNSTARTED) != NULL)
		return send_step(w, span, err);
	if (awaits_end ? worker_fetch_next(w, span, 0, err)
		       : await_jobs(w, span, err))
		return err->code;
	if (w->queue.count > 0)
		return send_step(w, w->queue.count, err);
	if (c->has_skipped || c->seen >= p->next + POSITION_IDLE_ENTRIES)
		return send_step(w, span, err);
	if (awaits_end) {
		c->has_waited = true;
		return group_state_await(w->client, &w->group, idle_ms(w), err);
	}
	w->group.is_current = false;
	/* After entries that are no jobs, the log may go on. */
	if (c->has_fetched)
		return RK_OK;
	c->has_waited = true;
	return check_drained(w, err);
}

/* The worker may claim nothing. With a drained group it still ends. */
static enum rk_code
stand_by(struct worker *w, uint64_t wait_ms, struct rk_error *err)
{
	struct group_state *g = &w->group;
	struct rk_key_value pause;
	enum rk_code rc;

	w->claim.has_waited = true;
	if (w->options.drain &&
	    (worker_fetch_next(w, 1, 0, err) ||
	     (w->queue.count == 0 && check_drained(w, err))))
		return err->code;
	g->is_current = false;
	if (w->is_drained)
		return RK_OK;
	if (!g->is_paused) {
		client_sleep(w->client, worker_wait_ms(w, wait_ms));
		return RK_OK;
	}
	if (key_calls_get(w->client, g->pause_key, &pause, err))
		return err->code;
	if (pause.index != 0 && pause.index != w->claim.pause)
		worker_notice(w, false, "the group %s is paused", g->name);
	w->claim.pause = pause.index;
	if (pause.index != 0) {
		rc = rk_client_key_get(
			w->client, g->pause_key, RK_LINEARIZABLE, pause.index,
			worker_wait_ms(w, WORKER_WAIT_MS), &pause, err);
		if (rc && rc != RK_ABSENT)
			return rc;
	}
	g->is_paused = pause.index != 0;
	return RK_OK;
}

static enum rk_code
claim_anew(struct worker *w, struct rk_error *err)
{
	struct worker_claim *c = &w->claim;
	uint64_t now_ms;
	enum rk_code rc;

	c->asked_ms = 0;
	c->plan = (struct range_plan){.range.worker = w->lease.entry};
	if (!w->group.is_current && group_state_get(w->client, &w->group, err))
		return err->code;
	note_grant(w, false);
	if (c->state != CLAIM_NONE)
		return RK_OK;
	if (brake_must_tell(&w->brake, clock_boot_ms()))
		return worker_take_lease(w, err);
	if (brake_until_ms(&w->brake) != 0 &&
	    worker_list(w, BRAKE_LOOK_MS, err))
		return err->code;
	now_ms = clock_boot_ms();
	if (w->group.is_paused || now_ms < brake_until_ms(&w->brake))
		return stand_by(w, brake_until_ms(&w->brake) - now_ms, err);
	if (worker_update_retries(w, false, err))
		return err->code;
	if (worker_has_retry(w))
		return worker_take_retry(w, err);
	if (w->source == SOURCE_RETRY) { /* These need no position. */
		w->source = SOURCE_FRESH;
		w->group.is_current = false;
		return RK_OK;
	}
	rc = look_for_jobs(w, err);
	w->retries.look_ms = clock_boot_ms() + WORKER_WAIT_MS;
	return rc;
}

enum rk_code
worker_claim(struct worker *w, struct rk_error *err)
{
	struct worker_claim *c = &w->claim;
	enum rk_code rc = worker_check_lease(w, err);
	rk_index known;

	if (rc)
		return rc;
	if (c->state == CLAIM_GRANTED)
		return begin_range(w, err);
	if (c->state == CLAIM_WORKING)
		rc = end_range(w, err);
	else if (c->state == CLAIM_CLOSING)
		rc = send_step(w, 0, err);
	else
		rc = claim_anew(w, err);
	if (rc != RK_ABSENT)
		return rc;
	/* Entries were forgotten before the group reached them, unless another
	 * worker or the leader has moved it since its position was read. */
	known = w->group.index;
	if (group_state_get(w->client, &w->group, err))
		return err->code;
	return w->group.index != known ? RK_OK : fail_forgotten(w, err);
}
