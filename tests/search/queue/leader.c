/* leader.c - call queue_step() as queue_step.h asks, and answer the takes. */

#include "base/mem.h"
#include "world.h"

/* So long an idle take waits for a job; and any request for its answer. */
#define HOLD_TICKS  4
#define LIMIT_TICKS 16

#define CANCELLED_KEPT 2

/* ---- entries in flight ---- */

void
leader_propose(struct world *w, struct entry e)
{
	struct leader *const l = &w->leader;

	l->flight = mem_grow(l->flight, &l->flight_cap, l->flight_count + 1,
			     sizeof e);
	l->flight[l->flight_count++] = e;
}

void
leader_commit(struct world *w, size_t count)
{
	struct leader *const l = &w->leader;

	if (count == 0)
		return;
	for (size_t i = 0; i < count; i++) {
		group_apply(w, &l->flight[i]);
		bytes_close(&l->flight[i].text);
	}
	l->flight_count -= count;
	memmove(l->flight, l->flight + count,
		l->flight_count * sizeof *l->flight);
	l->is_quiet = false;
}

static void
lose_flight(struct leader *l)
{
	while (l->flight_count > 0)
		bytes_close(&l->flight[--l->flight_count].text);
}

void
leader_fall(struct world *w)
{
	struct leader *const l = &w->leader;
	const size_t count = world_pick(w, 0, (unsigned)l->flight_count);

	w->tallies[TALLY_TORN_BATCHES] += count > 0 &&
					  count < l->flight_count &&
					  l->flight[count - 1].is_from_step &&
					  l->flight[count].is_from_step;
	leader_commit(w, count);
	world_tell(w, "the leader falls");
	lose_flight(l);
	l->held.count = 0;
	l->cut_before = 0;
	l->cut = (struct queue_cut){};
	l->stalled_until = world_chance(w, 10) ? w->now + 6 : 0;
	l->has_seen_erasures = l->is_quiet = false;
	for (size_t i = 0; i < w->worker_count; i++)
		w->workers[i].expiry = w->now + TTL_TICKS;
	if (w->weather.has_slow_reads && world_chance(w, 30))
		group_unread(w);
}

void
leader_close(struct world *w)
{
	lose_flight(&w->leader);
	mem_free(w->leader.flight);
	mem_free(w->leader.held.items);
}

/* A step waits for the last batch, and for pauses and erasures. It does not
 * wait for jobs, leases, cuts, or a user's write of a failed key. */
static bool
may_step(const struct leader *l)
{
	for (size_t i = 0; i < l->flight_count; i++) {
		const struct entry *const e = &l->flight[i];

		if (e->is_from_step || e->kind == ENTRY_PAUSE ||
		    e->kind == ENTRY_ERASE_JOB ||
		    e->kind == ENTRY_ERASE_MESSAGE)
			return false;
	}
	return true;
}

/* ---- leases ---- */

static bool
is_writing_lease(const struct leader *l, const struct worker *k)
{
	for (size_t i = 0; i < l->flight_count; i++) {
		if (l->flight[i].worker == k)
			return true;
	}
	return false;
}

static struct worker *
worker_of(struct world *w, rk_index lease)
{
	struct worker *k = w->workers + w->worker_count;

	while ((--k)->lease != lease)
		continue;
	return k;
}

static void
end_leases(struct world *w)
{
	for (size_t i = 0; i < w->group.view.lease_count; i++) {
		struct worker *const k = worker_of(w, w->group.leases[i].index);

		if (w->now > k->expiry && !is_writing_lease(&w->leader, k))
			leader_propose(w, (struct entry){.kind = ENTRY_LEASE,
							 .is_deletion = true,
							 .worker = k});
	}
}

/* Renew the leases of new takes, and drop the requests that are too old. */
static void
admit(struct world *w)
{
	struct requests *const held = &w->leader.held;

	for (size_t i = held->count; i-- > 0;) {
		struct request *const r = &held->items[i];

		if (w->now > r->due + LIMIT_TICKS) {
			world_remove_request(held, i);
		} else if (r->worker != nullptr && !r->is_admitted &&
			   !is_writing_lease(&w->leader, r->worker)) {
			r->is_admitted = true;
			r->worker->expiry = w->now + TTL_TICKS;
		}
	}
}

/* ---- the writes of a step ---- */

static void
format_record(struct world *w, const struct queue_write *write, struct entry *e)
{
	struct queue_record r = write->record, old;

	if (write->kind == WRITE_SAME_RUN) {
		queue_record_parse(&old, (struct slice){e->job->record.data,
							e->job->record.len});
		r.end = old.end;
		r.number = old.number;
		r.host = old.host;
		r.message = old.message;
	}
	world_need(w,
		   r.message.len == 0 || !e->job->is_erased ||
			   e->job->index < w->group.view.log.first,
		   e->job, "no message of an erased job is stored");
	r.key = slice_of("jobs");
	queue_record_format(&r, &e->text);
}

static void
propose_write(struct world *w, const struct queue_plan *p,
	      const struct queue_write *write)
{
	static const enum entry_kind kinds[] = {
		[WRITE_RECORD] = ENTRY_RECORD,
		[WRITE_SAME_RUN] = ENTRY_RECORD,
		[WRITE_FAILED] = ENTRY_FAILED,
		[WRITE_COPY] = ENTRY_COPY,
		[WRITE_COPY_FAILED] = ENTRY_COPY,
		[WRITE_HEAD] = ENTRY_HEAD,
		[DELETE_RECORD] = ENTRY_RECORD,
		[DELETE_FAILED] = ENTRY_FAILED,
		[DELETE_COPY] = ENTRY_COPY,
		[DELETE_LEASE] = ENTRY_LEASE,
	};
	struct entry e = {.kind = kinds[write->kind],
			  .is_deletion = write->kind >= DELETE_RECORD,
			  .is_from_step = true};

	if (e.kind == ENTRY_HEAD) {
		queue_head_format(&p->head, &e.text);
	} else if (e.kind == ENTRY_LEASE) {
		e.worker = worker_of(w, write->index);
	} else {
		e.job = group_job(w, write->index);
		world_need(w, e.job != nullptr, nullptr, "only jobs get keys");
	}
	if (e.kind == ENTRY_RECORD && !e.is_deletion) {
		e.puts_back = write > p->writes &&
			      write[-1].kind == WRITE_COPY_FAILED;
		format_record(w, write, &e);
	} else if (e.job != nullptr && !e.is_deletion) {
		world_need(w,
			   group_data(w, e.job,
				      write->kind == WRITE_COPY_FAILED,
				      &e.data) &&
				   !e.job->is_erased,
			   e.job, "only data that exist are copied");
	}
	leader_propose(w, e);
}

/* ---- replies ---- */

/* A job without data has no line in the reply. */
static void
show_job(struct world *w, const struct job_range *r, struct job *j,
	 struct claim *c)
{
	unsigned data;

	if (!r->is_cancelled) {
		if (j->is_erased || !group_data(w, j, false, &data)) {
			world_need(w,
				   j->is_erased || j->may_be_skipped ||
					   j->has_succeeded,
				   j, "a claimed job has its data");
			return;
		}
		world_need(w, data == j->data || j->has_succeeded, j,
			   "a worker gets the right data");
	}
	world_need(w, c->count < CLAIM_MOST, j,
		   "a worker has no more jobs than it has asked for");
	c->jobs[c->count++] = (struct held_job){j, r->first, r->is_cancelled};
}

static void
answer(struct world *w, const struct request *take)
{
	const struct queue_head *const h = &w->group.head;
	const rk_index lease = take->take.lease;
	struct claim c = {};

	for (size_t i = 0; i < h->range_count; i++) {
		const struct job_range *const r = &h->ranges[i];

		if (r->worker != lease)
			continue;
		if (c.number == 0)
			c.number = r->claim;
		for (struct job *j = group_next_job(w, r->first);
		     j != nullptr && j->index <= r->last;
		     j = group_next_job(w, j->index + 1))
			show_job(w, r, j, &c);
	}
	if (take->is_copy || (world_has_bad_network(w) && world_chance(w, 12)))
		return;
	workers_hear(w, take,
		     queue_view_lease(&w->group.view, lease) != nullptr
			     ? &c
			     : nullptr);
}

/* A change that has stopped early goes on after the last job that it has
 * examined. Its batch is applied first, or the leader falls. */
static bool
continue_change(struct queue_change *c)
{
	c->after = c->result.after;
	return !c->result.is_complete;
}

/* False: the request is over. */
static bool
conclude(struct world *w, struct request *r)
{
	if (r->worker == nullptr)
		return continue_change(&r->change);
	if (!r->is_admitted || !r->take.is_settled)
		return true;
	if (r->take.is_idle && r->take.most > 0 && w->now < r->due + HOLD_TICKS)
		return true;
	answer(w, r);
	return false;
}

/* ---- steps ---- */

struct step_input {
	struct queue_input in;
	struct queue_take **takes;
	struct queue_change **changes;
	rk_index erased[JOBS_MOST];
};

static void
collect_requests(struct leader *l, struct step_input *s)
{
	s->in.takes = s->takes = mem_alloc(l->held.count, sizeof *s->takes);
	s->in.changes = s->changes =
		mem_alloc(l->held.count, sizeof *s->changes);
	for (size_t i = 0; i < l->held.count; i++) {
		struct request *const r = &l->held.items[i];

		r->take.outcomes = r->outcomes;
		r->change.jobs = r->job != 0 ? &r->job : nullptr;
		if (r->worker == nullptr)
			s->changes[s->in.change_count++] = &r->change;
		else if (r->is_admitted)
			s->takes[s->in.take_count++] = &r->take;
	}
}

static void
collect_erased(const struct world *w, struct step_input *s)
{
	s->in.erased = s->erased;
	for (size_t i = 0; i < w->job_count; i++) {
		const struct job *const j = &w->jobs[i];
		/* Of a forgotten job, only a copy can have been erased. */
		const rk_index entry = j->index >= w->group.view.log.first
					       ? j->index
					       : group_row(w, j).copy;

		if (j->is_erased && entry != 0)
			s->erased[s->in.erased_count++] = entry;
	}
}

static void
open_input(struct world *w, struct step_input *s)
{
	s->in = (struct queue_input){.claim = w->group.view.head_index,
				     .cancelled_kept = CANCELLED_KEPT,
				     .now_ms = world_now_ms(w),
				     .chance = prng_next(&w->prng)};
	collect_requests(&w->leader, s);
	if (!w->leader.has_seen_erasures)
		collect_erased(w, s);
}

static void
close_input(struct step_input *s)
{
	mem_free(s->takes);
	mem_free(s->changes);
}

/* A real leader sleeps until `wake_ms`, unless something happens. */
static void
check_wake(struct world *w, struct queue_input in)
{
	struct queue_plan p = queue_step(&w->group.view, &in);

	if (p.write_count == 0) {
		world_need(w, p.wake_ms > in.now_ms, nullptr,
			   "an idle leader can sleep");
		in.now_ms = p.wake_ms != UINT64_MAX ? p.wake_ms - 1
						    : in.now_ms + 3600000;
		queue_plan_close(&p);
		p = queue_step(&w->group.view, &in);
		world_need(w, p.write_count == 0, nullptr,
			   "nothing is due before the leader wakes");
	}
	queue_plan_close(&p);
}

/* Propose the entries of a step. False: it has none. */
static bool
step(struct world *w)
{
	struct group *const g = &w->group;
	struct step_input s;
	struct queue_plan p;
	size_t count;

	open_input(w, &s);
	s.in.cut = w->leader.cut;
	if (world_chance(w, 10))
		check_wake(w, s.in);
	g->has_failed_read = false;
	g->is_reading_badly = w->weather.has_slow_reads && world_chance(w, 25);
	p = queue_step(&g->view, &s.in);
	g->is_reading_badly = false;
	checks_plan(w, &s.in, &p);
	count = p.write_count;
	for (size_t i = 0; i < count; i++)
		propose_write(w, &p, &p.writes[i]);
	queue_plan_close(&p);
	close_input(&s);
	if (count == 0)
		w->leader.cut = (struct queue_cut){};
	return count > 0;
}

void
leader_take_turn(struct world *w)
{
	struct leader *const l = &w->leader;

	admit(w);
	end_leases(w);
	if (!may_step(l) || w->now < l->stalled_until)
		return;
	l->is_quiet = !step(w) && !w->group.has_failed_read;
	l->has_seen_erasures |= l->is_quiet;
	for (size_t i = 0; i < l->held.count;) {
		if (conclude(w, &l->held.items[i]))
			i++;
		else
			world_remove_request(&l->held, i);
	}
}

/* ---- a job that is in flight ---- */

static bool
may_ride(const struct world *w)
{
	const struct leader *const l = &w->leader;

	for (size_t i = 0; i + 1 < l->flight_count; i++) {
		if (l->flight[i].kind == ENTRY_JOB)
			return false;
	}
	return may_step(l) && l->has_seen_erasures &&
	       queue_view_find_new(&w->group.view) == SEARCH_NONE;
}

void
leader_ride(struct world *w)
{
	struct queue_view view = w->group.view;
	struct step_input s;
	struct queue_plan p;

	if (!may_ride(w))
		return;
	view.log.last += w->leader.flight_count;
	w->group.expected = (struct job_entry){.index = view.log.last};
	open_input(w, &s);
	s.in.change_count = 0;
	p = queue_step(&view, &s.in);
	w->group.expected.index = 0;
	if (p.write_count == 1 && p.writes[0].kind == WRITE_HEAD) {
		propose_write(w, &p, &p.writes[0]);
		w->tallies[TALLY_RIDES]++;
	}
	queue_plan_close(&p);
	close_input(&s);
}
