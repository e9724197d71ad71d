/* workers.c - workers that follow raft-http(5), and what befalls them. */

#include <inttypes.h>

#include "world.h"

/* ---- takes ---- */

static void
add_outcome(struct worker *k, rk_index first, rk_index last, enum run_end end)
{
	const bool has_message = end != END_DONE && end != END_RETURNED;

	k->outcomes[k->outcome_count++] = (struct queue_outcome){
		.claim = k->claim.number,
		.first = first,
		.last = last,
		.end = end,
		.number = has_message,
		.message = slice_of(has_message ? "it went wrong" : "")};
}

static bool
is_running(const struct worker *k)
{
	return k->running < k->waiting;
}

/* Return the jobs that have not begun. */
static void
give_back(struct worker *k)
{
	for (size_t i = k->waiting; i < k->claim.count; i++) {
		const rk_index job = k->claim.jobs[i].job->index;

		add_outcome(k, job, job, END_RETURNED);
	}
	k->claim.count = k->waiting;
}

static void
send(struct world *w, struct worker *k, uint64_t most)
{
	static const unsigned delays[] = {0, 0, 0, 1, 3};
	const size_t count = k->outcome_count - k->confirmed_count;
	struct request r = {.worker = k,
			    .sent = w->now,
			    .due = w->now + delays[world_pick(w, 0, 4)],
			    .take = {.lease = k->lease,
				     .outcome_count = count,
				     .most = most,
				     .leaves = k->is_leaving && !is_running(k)},
			    .claim = k->claim.number,
			    .reported_count = k->outcome_count};

	memcpy(r.outcomes, k->outcomes + k->confirmed_count,
	       count * sizeof *r.outcomes);
	if (w->now >= k->cut_off_until)
		world_add_request(&w->network, r);
}

/* The claim may have jobs that had no line, so the take returns the rest. */
static void
ask(struct world *w, struct worker *k)
{
	static const unsigned runs[] = {1, 1, 3, 6};

	if (k->asked == 0 && k->claim.number != 0)
		add_outcome(k, 1, UINT32_MAX, END_RETURNED);
	k->asked = w->now;
	send(w, k,
	     world_chance(w, 10)
		     ? 1
		     : w->options.batch * runs[world_pick(w, 0, 3)]);
}

/* ---- replies ---- */

static void
confirm(struct world *w, struct worker *k, size_t count)
{
	for (; k->confirmed_count < count; k->confirmed_count++) {
		const struct queue_outcome *const o =
			&k->outcomes[k->confirmed_count];

		for (struct job *j = group_next_job(w, o->first);
		     o->end == END_DONE && j != nullptr && j->index <= o->last;
		     j = group_next_job(w, j->index + 1))
			j->is_confirmed = true;
	}
}

static void
note_cancels(struct worker *k, const struct claim *shown)
{
	for (size_t i = 0; i < shown->count; i++) {
		for (size_t n = k->running; n < k->waiting; n++)
			k->must_stop |=
				shown->jobs[i].is_cancelled &&
				shown->jobs[i].job == k->claim.jobs[n].job;
	}
}

void
workers_hear(struct world *w, const struct request *r,
	     const struct claim *claim)
{
	struct worker *const k = r->worker;

	if (!k->is_alive || w->now - r->sent > PATIENCE_TICKS ||
	    w->now < k->frozen_until)
		return;
	if (claim == nullptr) {
		k->is_alive = false;
		return;
	}
	if (r->sent + TTL_TICKS > k->deadline)
		k->deadline = r->sent + TTL_TICKS;
	if (r->claim == k->claim.number &&
	    r->reported_count <= k->outcome_count)
		confirm(w, k, r->reported_count);
	if (r->take.most > 0 && r->sent == k->asked && !k->is_leaving) {
		k->claim = *claim;
		k->running = k->waiting = 0;
		k->outcome_count = k->confirmed_count = 0;
		k->asked = 0;
	} else if (claim->number == k->claim.number) {
		note_cancels(k, claim);
	}
}

/* ---- runs ---- */

/* A run does not cross the border of two ranges. */
static void
start(struct world *w, struct worker *k)
{
	const struct held_job *const first = &k->claim.jobs[k->waiting];

	if (first->is_cancelled) {
		give_back(k);
		return;
	}
	k->must_stop = false;
	while (k->waiting < k->claim.count &&
	       k->waiting - k->running < w->options.batch &&
	       k->claim.jobs[k->waiting].range == first->range) {
		struct job *const j = k->claim.jobs[k->waiting++].job;

		world_tell(w, "worker %" PRIu64 " starts %" PRIu64, k->lease,
			   j->index);
		checks_start(w, j);
	}
}

static bool
runs_kind(const struct worker *k, enum job_kind kind)
{
	for (size_t i = k->running; i < k->waiting; i++) {
		if (k->claim.jobs[i].job->kind == kind)
			return true;
	}
	return false;
}

/* Some poison jobs fail first, so that they are claimed with other due jobs. */
static bool
kills_worker(const struct world *w, const struct worker *k)
{
	const struct job *const j = k->claim.jobs[k->running].job;

	return j->kind == JOB_POISON &&
	       (j->failures > 0 || w->options.backoff_ms == 0 ||
		j->index % 4 == 0);
}

static enum run_end
choose_end(struct world *w, const struct worker *k)
{
	if (k->must_stop && world_chance(w, 70))
		return END_STOPPED;
	if (w->scene == SCENE_BROKEN && k->host == 'b')
		return END_STATUS;
	if (runs_kind(k, JOB_BAD) || runs_kind(k, JOB_POISON))
		return w->scene == SCENE_FAULTS && world_chance(w, 10)
			       ? END_NO_RETRY
			       : END_STATUS;
	return runs_kind(k, JOB_FLAKY) && world_chance(w, 60) ? END_SIGNAL
							      : END_DONE;
}

static void
finish(struct world *w, struct worker *k)
{
	const enum run_end end = choose_end(w, k);
	const bool has_failed = end != END_DONE && end != END_STOPPED;

	if (kills_worker(w, k)) {
		k->is_alive = false;
		return;
	}
	world_tell(w, "worker %" PRIu64 " ends its run: %s", k->lease,
		   queue_record_end_name(end));
	add_outcome(k, k->claim.jobs[k->running].job->index,
		    k->claim.jobs[k->waiting - 1].job->index, end);
	for (; is_running(k); k->running++) {
		struct job *const j = k->claim.jobs[k->running].job;

		j->has_succeeded |= end == END_DONE;
		j->failures += has_failed;
	}
	/* Without a backoff, a failed job is tried before those after it. */
	if (end == END_STOPPED ||
	    (has_failed && w->options.tries > 1 && w->options.backoff_ms == 0))
		give_back(k);
}

static void
work(struct world *w, struct worker *k)
{
	const bool is_slow = w->scene == SCENE_BROKEN && k->host == 'a';

	if (is_running(k) && world_chance(w, is_slow ? 8 : 50)) {
		finish(w, k);
	} else if (is_running(k) ? world_chance(w, 30) : k->is_leaving) {
		give_back(k);
		send(w, k, 0);
	} else if (is_running(k)) {
		return;
	} else if (k->waiting < k->claim.count) {
		start(w, k);
	} else if (k->asked == 0 || w->now - k->asked > PATIENCE_TICKS) {
		ask(w, k);
	}
}

/* ---- all workers ---- */

static void
join(struct world *w, char host)
{
	struct entry e = {.kind = ENTRY_LEASE,
			  .worker = &w->workers[w->worker_count]};
	struct queue_lease lease = w->options;

	world_need(w, w->worker_count++ < WORKERS_MOST, nullptr,
		   "the queue drains");
	*e.worker = (struct worker){.host = host,
				    .expiry = w->now + TTL_TICKS,
				    .deadline = w->now + TTL_TICKS,
				    .is_alive = true};
	lease.host[0] = host;
	lease.team = (uint64_t)host;
	queue_lease_format(&lease, &e.text);
	leader_propose(w, e);
}

void
workers_tick(struct world *w)
{
	unsigned on_a = 0, on_b = 0;

	for (struct worker *k = w->workers; k < w->workers + w->worker_count;
	     k++) {
		if (k->is_alive && w->now >= k->frozen_until) {
			k->is_alive = w->now < k->deadline;
			if (k->is_alive && k->lease != 0)
				work(w, k);
		}
		on_a += k->is_alive && k->host == 'a';
		on_b += k->is_alive && k->host == 'b';
	}
	for (; on_a < (w->scene == SCENE_ALONE ? 1 : 2); on_a++)
		join(w, 'a');
	if (on_b == 0 && w->scene != SCENE_ALONE)
		join(w, 'b');
}

void
workers_disturb(struct world *w)
{
	const unsigned what = world_pick(w, 0, 99);
	struct worker *chosen = nullptr;
	unsigned alive = 0;

	for (size_t i = 0; what < 5 && i < w->worker_count; i++) {
		if (w->workers[i].is_alive && world_pick(w, 0, alive++) == 0)
			chosen = &w->workers[i];
	}
	if (chosen == nullptr)
		return;
	if (what == 0)
		chosen->is_alive = false;
	else if (what == 1)
		chosen->frozen_until = w->now + world_pick(w, 5, 70);
	else if (what == 2)
		chosen->cut_off_until = w->now + world_pick(w, 5, 70);
	else
		chosen->is_leaving = chosen->must_stop = true;
}
