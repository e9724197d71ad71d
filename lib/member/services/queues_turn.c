/* queues_turn.c - decide the requests of one group, and write its batch. */

#include "base/error.h"
#include "base/mem.h"
#include "member/cluster/fencing.h"
#include "member/cluster/versions.h"
#include "member/history/key_table.h"
#include "member/leader/changes.h"
#include "member/leader/service.h"
#include "member/queue/job_key.h"
#include "member/queue/old_group.h"
#include "member/services/leases.h"
#include "member/services/queues_parts.h"

/* Time between attempts on a full disk, or while entries are repaired. */
#define RETRY_MS 200

/* For so long after a join, a repeat goes on with the kept jobs. */
#define KEPT_MS 30000

struct turn_state {
	struct node *node;
	struct queue *queue;
	struct job_group *group;
	struct prng *prng;
	struct job_source source;
	struct queue_batch batch;
};

/* The requests that a step gets. */
struct step_requests {
	struct queue_take **takes;
	struct queue_change **changes;
	rk_index *erased;
	struct queue_input in;
};

/* ---- ending requests ---- */

static void
refuse(struct queue_request *r, enum problem_kind problem,
       const struct rk_error *why)
{
	r->problem = problem;
	r->why = *why;
	queue_request_end(r, QUEUE_REFUSED);
}

static void
refuse_by_code(struct queue_request *r, const struct rk_error *why)
{
	refuse(r,
	       why->code == RK_USAGE      ? PROBLEM_BAD_REQUEST
	       : why->code == RK_ABSENT   ? PROBLEM_NOT_FOUND
	       : why->code == RK_REJECTED ? PROBLEM_CONFLICT
					  : PROBLEM_INTERNAL,
	       why);
}

static bool
is_open(const struct queue_request *r, enum queue_request_kind kind)
{
	return !r->is_over && r->kind == kind;
}

static void
wake_in(const struct turn_state *t, uint64_t in_ms)
{
	t->queue->wake_ms =
		deadline_min(t->queue->wake_ms, t->node->now_ms + in_ms);
}

/* ---- writing ---- */

static bool
is_writing(const struct node *n, const struct job_group *g, const char *prefix,
	   const char *suffix)
{
	char key[JOB_KEY_BYTES];

	return service_is_writing(n,
				  job_key_join(key, prefix, g->name, suffix));
}

/* A batch counts until the group's turn has seen what has become of it. */
bool
queues_is_writing(const struct node *n, const struct job_group *g)
{
	return (g->queue != nullptr && g->queue->last_key.len > 0) ||
	       is_writing(n, g, KEY_POSITIONS, "") ||
	       is_writing(n, g, KEY_SELECTIONS, "");
}

/* Whether the table has the newest entries of all keys that decide a step. */
static bool
is_settled(const struct turn_state *t)
{
	const struct slice last = {t->queue->last_key.data,
				   t->queue->last_key.len};

	if (last.len > 0 && service_is_writing(t->node, last))
		return false;
	t->queue->last_key.len = 0;
	return !queues_is_writing(t->node, t->group) &&
	       !is_writing(t->node, t->group, KEY_ATTEMPTS, KEY_PAUSED);
}

/* RK_REJECTED: nothing can be written, as the disks are full. */
static enum rk_code
check_space(const struct turn_state *t, struct rk_error *err)
{
	char why[256];

	if (!space_refuses(t->node, why))
		return RK_OK;
	wake_in(t, RETRY_MS);
	error_set(err, RK_REJECTED, "%s", why);
	return error_hint(err, "free space there");
}

/* Refuse `r` for a full disk, unless a member with space may soon take over. */
static void
lack_space(const struct turn_state *t, struct queue_request *r,
	   const struct rk_error *why)
{
	if (!space_may_come(t->node, r->came_ms))
		refuse(r, PROBLEM_DISK_FULL, why);
}

/* Send the batch, which is not empty; the next turn waits for it. */
static enum rk_code
send_batch(struct turn_state *t, struct rk_error *err)
{
	const struct append_body *const b = &t->batch.body;
	const size_t len = b->keys.each[b->count - 1].len;

	if (check_space(t, err)) {
		queue_batch_close(&t->batch);
		return err->code;
	}
	bytes_append(&t->queue->last_key,
		     b->keys.decoded.data + b->keys.decoded.len - len, len);
	queue_batch_send(t->node, &t->batch);
	t->queue->is_blocked = true;
	return RK_OK;
}

/* Send the batch of the request `r`. False: it is empty, or was refused. */
static bool
send_for(struct turn_state *t, struct queue_request *r)
{
	struct rk_error err;

	if (t->batch.body.count == 0)
		return false;
	if (send_batch(t, &err)) {
		lack_space(t, r, &err);
		return false;
	}
	r->has_written = true;
	return true;
}

/* ---- joins and removals ---- */

/* The lease is an entry of its own, which holds up no step. */
static void
write_lease(const struct turn_state *t, struct queue_request *r)
{
	char key[JOB_KEY_BYTES];
	struct own_entry e = {
		.key = job_key_of_lease(key, t->group->name, r->worker),
		.by = slice_of(r->join->by),
		.ttl_ms = r->join->ttl_ms};
	struct bytes text = {};
	struct key_entry ignored;
	struct rk_error err;

	if (keys_find(key_table(t->node), e.key, &ignored)) {
		queue_request_end(r, QUEUE_DONE);
	} else if (service_is_writing(t->node, e.key)) {
		t->queue->is_blocked = true;
	} else if (check_space(t, &err)) {
		lack_space(t, r, &err);
	} else if (service_check_room(t->node, &e, &err)) {
		refuse_by_code(r, &err);
	} else {
		queue_lease_format(&r->join->lease, &text);
		e.data = (struct slice){text.data, text.len};
		service_append(t->node, &e);
		bytes_close(&text);
		t->queue->is_blocked = true;
	}
}

static enum rk_code
join(struct turn_state *t, struct queue_request *r, struct rk_error *err)
{
	r->join->wish.kept = &t->queue->kept;
	t->queue->kept_until_ms = t->node->now_ms + KEPT_MS;
	return group_setup_join(t->node, t->group, &r->join->wish, &t->batch,
				err);
}

static enum rk_code
remove_group(struct turn_state *t, const struct queue_request *r,
	     struct rk_error *err)
{
	if (t->group->selection_index > r->change.seen)
		return RK_OK;
	return group_setup_remove(t->node, &t->source, r->is_forced, &t->batch,
				  err);
}

/* Keep the progress of a join that has run out of time, for its repeat. */
static void
await_repeat(const struct turn_state *t)
{
	struct queue *const q = t->queue;

	if (q->kept.selection != nullptr && t->node->now_ms < q->kept_until_ms)
		wake_in(t, q->kept_until_ms - t->node->now_ms);
	else
		kept_jobs_close(&q->kept);
}

/* True: the turn is over, as a batch was sent, or a search goes on. */
static bool
set_up(struct turn_state *t, struct queue_request *r)
{
	struct rk_error err;
	const enum rk_code rc = r->kind == REQUEST_JOIN
					? join(t, r, &err)
					: remove_group(t, r, &err);

	if (rc == RK_NO_LEADER) {
		wake_in(t, 1);
		return true;
	}
	if (rc) {
		queue_batch_close(&t->batch);
		refuse_by_code(r, &err);
	} else if (t->batch.body.count > 0) {
		return send_for(t, r);
	} else if (r->kind == REQUEST_JOIN) {
		write_lease(t, r);
	} else {
		queue_request_end(r, QUEUE_DONE);
	}
	return false;
}

/* A removal waits for the joins before it, whose leases may be in flight. */
static bool
set_up_all(struct turn_state *t)
{
	bool has_join = false;

	for (struct queue_request *r = t->queue->requests; r != nullptr;
	     r = r->next) {
		if ((is_open(r, REQUEST_JOIN) ||
		     (is_open(r, REQUEST_REMOVE) && !has_join)) &&
		    set_up(t, r))
			return true;
		has_join |= is_open(r, REQUEST_JOIN);
	}
	return false;
}

/* ---- takes ---- */

/* Find and renew the lease of a new take. Until the take is over, that is far
 * from its end. */
static void
admit(const struct turn_state *t, struct queue_request *r)
{
	struct keys *const keys = key_table(t->node);
	char text[JOB_KEY_BYTES];
	const struct slice key =
		job_key_of_lease(text, t->group->name, r->worker);
	const struct queue_lease *lease = nullptr;
	struct key_entry entry;
	struct rk_error err;

	if (service_is_writing(t->node, key)) {
		t->queue->is_blocked = true;
		return;
	}
	if (keys_find(keys, key, &entry))
		lease = queue_view_lease(&t->source.view, entry.index);
	if (lease == nullptr) {
		queue_request_end(r, QUEUE_DONE);
		return;
	}
	leases_renew(t->node, keys, key);
	r->take.lease = entry.index;
	if (r->take.most > 0 && entry.index < t->group->selection_index) {
		error_set(&err, RK_USAGE, "the group %s has changed its keys",
			  t->group->name);
		refuse_by_code(r, &err);
	}
}

/* What an idle take is answered for before its time. */
struct outlook {
	bool is_known;
	bool is_refused, is_drained;
};

static void
find_outlook(const struct turn_state *t, struct outlook *o)
{
	const struct queue_view *const v = &t->source.view;

	if (o->is_known)
		return;
	o->is_known = true;
	o->is_refused = queue_view_is_lost(v) && !v->is_paused;
	o->is_drained = queue_view_is_drained(v);
}

/* End a take that has no claim and changes nothing, or let it wait. */
static void
hold(const struct turn_state *t, struct queue_request *r, struct outlook *o)
{
	const uint64_t now_ms = t->node->now_ms;

	if (r->take.most > 0 && now_ms < r->hold_ms) {
		find_outlook(t, o);
		r->is_held = !o->is_refused && !(r->drains && o->is_drained);
		if (r->is_held) {
			wake_in(t, r->hold_ms - now_ms);
			return;
		}
	}
	queue_request_end(r, QUEUE_DONE);
}

/* ---- steps ---- */

static struct step_requests
collect(const struct turn_state *t)
{
	const struct erased_list *const erased = &t->node->erasures.done;
	struct step_requests s = {
		.in = {.claim = fencing_number(t->node, t->group->head_index),
		       .cancelled_kept = QUEUE_CANCELLED_KEPT,
		       .now_ms = clocks_now_ms(t->node),
		       .chance = prng_next(t->prng)}};
	struct queue_request *r;
	size_t count = 0;

	for (r = t->queue->requests; r != nullptr; r = r->next)
		count++;
	s.in.takes = s.takes = mem_alloc(count, sizeof *s.takes);
	s.in.changes = s.changes = mem_alloc(count, sizeof *s.changes);
	for (r = t->queue->requests; r != nullptr; r = r->next) {
		if (is_open(r, REQUEST_TAKE) && r->take.lease != 0)
			s.takes[s.in.take_count++] = &r->take;
		else if (is_open(r, REQUEST_CHANGE))
			s.changes[s.in.change_count++] = &r->change;
	}
	s.in.erased_count = t->queue->has_seen_erasures ? 0 : erased->count;
	s.in.erased = s.erased = mem_alloc(s.in.erased_count, sizeof *s.erased);
	for (size_t i = 0; i < s.in.erased_count; i++)
		s.erased[i] = erased->items[i].index;
	return s;
}

/* A worker that was killed while its take waited must not get a job, which
 * would then wait for its lease. True: such a take has got one, and now wants
 * none. */
static bool
drop_dead_takes(const struct turn_state *t)
{
	bool has_dead = false;

	for (struct queue_request *r = t->queue->requests; r != nullptr;
	     r = r->next) {
		if (is_open(r, REQUEST_TAKE) && r->take.is_granted &&
		    r->is_held && r->client->has_left(r)) {
			r->take.most = 0;
			has_dead = true;
		}
	}
	return has_dead;
}

/* Make a step in which no dead worker gets a job. */
static struct queue_plan
step_living(struct turn_state *t, const struct queue_input *in)
{
	struct queue_plan plan = queue_step(&t->source.view, in);

	while (drop_dead_takes(t)) {
		queue_plan_close(&plan);
		plan = queue_step(&t->source.view, in);
	}
	return plan;
}

static void
close_requests(struct step_requests *s)
{
	mem_free(s->takes);
	mem_free(s->changes);
	mem_free(s->erased);
}

/* Make a step, and fill the batch. */
static void
plan_step(struct turn_state *t)
{
	struct queue *const q = t->queue;
	struct step_requests s = collect(t);
	struct queue_plan plan;

	if (t->node->now_ms < q->cut_until_ms &&
	    q->cut_selection == t->group->selection_index)
		s.in.cut = q->cut;
	plan = step_living(t, &s.in);
	queue_batch_add_plan(&t->batch, &t->source, &plan);
	if (plan.write_count == 0 || t->source.error.code)
		q->cut_until_ms = 0;
	if (plan.wake_ms != UINT64_MAX)
		wake_in(t, plan.wake_ms - s.in.now_ms);
	queue_plan_close(&plan);
	close_requests(&s);
}

/* What has become of a step's batch. */
struct step_end {
	enum { NO_BATCH, BATCH_SENT, BATCH_REFUSED } batch;
	struct rk_error why;
	struct outlook outlook;
};

static void
conclude_take(const struct turn_state *t, struct queue_request *r,
	      struct step_end *end)
{
	r->has_skipped |= r->take.has_skipped && end->batch == BATCH_SENT;
	if (r->take.is_settled && r->take.is_idle)
		hold(t, r, &end->outlook);
	else if (r->take.is_settled)
		queue_request_end(r, QUEUE_DONE);
	else if (end->batch == BATCH_REFUSED)
		lack_space(t, r, &end->why);
	else if (end->batch == NO_BATCH)
		wake_in(t, 0); /* The search for a job goes on. */
}

static void
conclude_change(const struct turn_state *t, struct queue_request *r,
		const struct step_end *end)
{
	const struct change_result *const done = &r->change.result;

	if (end->batch == BATCH_REFUSED) {
		lack_space(t, r, &end->why);
	} else if (!done->is_complete && done->after == r->change.after) {
		wake_in(t, 1); /* Its rows are unread, or others came first. */
	} else if (end->batch == NO_BATCH) {
		queue_request_end(r, QUEUE_DONE);
	} else {
		r->has_written = r->is_writing = true;
		r->after_head = t->group->head_index;
	}
}

static void
step(struct turn_state *t)
{
	struct step_end end = {.batch = NO_BATCH};

	plan_step(t);
	if (t->source.error.code) {
		queue_batch_close(&t->batch);
		wake_in(t, RETRY_MS);
		return;
	}
	if (t->batch.body.count > 0)
		end.batch =
			send_batch(t, &end.why) ? BATCH_REFUSED : BATCH_SENT;
	else
		t->queue->has_seen_erasures = true;
	for (struct queue_request *r = t->queue->requests; r != nullptr;
	     r = r->next) {
		if (is_open(r, REQUEST_TAKE) && r->take.lease != 0)
			conclude_take(t, r, &end);
		else if (is_open(r, REQUEST_CHANGE))
			conclude_change(t, r, &end);
	}
}

/* ---- groups that cannot make a step ---- */

/* Drop failed jobs that a removed group has left. True: a batch was sent. */
static bool
drop_leftovers(struct turn_state *t, struct queue_request *r,
	       const struct rk_error *absent)
{
	struct queue_change portion = r->change;

	/* An earlier batch of this request is applied if nothing is left of it.
	 */
	if (r->has_written)
		portion.before = r->change.result.after + 1;
	group_setup_drop(t->group, &portion, &t->batch);
	if (!r->has_written)
		r->change.result = portion.result;
	if (t->batch.body.count > 0)
		return send_for(t, r);
	if (r->has_written || t->group->rows.block_count > 0 ||
	    r->change.after > 0)
		queue_request_end(r, QUEUE_DONE);
	else
		refuse_by_code(r, absent);
	return false;
}

static void
refuse_all(struct turn_state *t, const struct rk_error *why)
{
	for (struct queue_request *r = t->queue->requests; r != nullptr;
	     r = r->next) {
		const bool is_drop = is_open(r, REQUEST_CHANGE) &&
				     r->change.verb == VERB_CANCEL &&
				     r->change.kinds != 0;

		if (is_drop && why->code == RK_ABSENT) {
			if (drop_leftovers(t, r, why))
				return;
		} else if (is_open(r, REQUEST_CHANGE) ||
			   is_open(r, REQUEST_TAKE)) {
			refuse_by_code(r, why);
		}
	}
}

/* ---- groups of older releases ---- */

/* Send the next part of the conversion. Requests wait for its end, unless an
 * old lease or full disks hold it up. */
static void
convert(struct turn_state *t)
{
	struct queue_request *r;
	struct rk_error why;

	if (t->node->addresses.version < VERSION_QUEUES) {
		if (versions_may_raise(t->node) && changes_are_idle(t->node))
			changes_push_idle(t->node,
					  own_change(t->node, CHANGE_VERSION));
		wake_in(t, RETRY_MS);
		return;
	}
	if (old_group_check_leases(t->group, &why)) {
		for (r = t->queue->requests; r != nullptr; r = r->next) {
			if (!r->is_over)
				refuse_by_code(r, &why);
		}
		return;
	}
	if (t->group->rows.counts[ROW_UNREAD] == 0)
		old_group_convert(&t->source, &t->batch);
	if (t->source.error.code || t->batch.body.count == 0) {
		queue_batch_close(&t->batch);
		wake_in(t, RETRY_MS);
	} else if (send_batch(t, &why)) {
		for (r = t->queue->requests; r != nullptr; r = r->next) {
			if (!r->is_over)
				lack_space(t, r, &why);
		}
	}
}

/* ---- the turn ---- */

/* The batch of a change is applied if the head is a new one. */
static void
end_written_changes(const struct turn_state *t)
{
	for (struct queue_request *r = t->queue->requests; r != nullptr;
	     r = r->next) {
		if (r->is_writing && r->after_head != t->group->head_index)
			queue_request_end(r, QUEUE_DONE);
		r->is_writing = false;
	}
}

static void
decide(struct turn_state *t)
{
	struct rk_error err;

	if (old_group_is_pending(t->group)) {
		convert(t);
		return;
	}
	end_written_changes(t);
	for (struct queue_request *r = t->queue->requests; r != nullptr;
	     r = r->next) {
		if (is_open(r, REQUEST_TAKE) && r->take.lease == 0)
			admit(t, r);
	}
	if (set_up_all(t))
		return;
	if (group_setup_check(t->group, &err))
		refuse_all(t, &err);
	else
		step(t);
}

void
queue_turn(struct node *n, struct queue *q, struct prng *prng)
{
	struct turn_state t = {
		.node = n, .queue = q, .group = q->group, .prng = prng};
	struct rk_error err;

	if (!is_settled(&t)) {
		q->is_blocked = true;
		return;
	}
	if (job_table_read(n, t.group, budget_portion(&n->budget), &err)) {
		wake_in(&t, err.code == RK_REJECTED ? 0 : RETRY_MS);
		return;
	}
	if (q->gap_selection != t.group->selection_index)
		q->gap = (struct job_gap){0, 0};
	q->gap_selection = t.group->selection_index;
	job_source_open(&t.source, n, t.group, &q->gap);
	decide(&t);
	await_repeat(&t);
	job_source_close(&t.source);
}

/* ---- a job that is about to be proposed ---- */

static void
append_as_sequel(struct turn_state *t, const struct queue_head *head,
		 rk_index index)
{
	struct own_entry e = {.is_sequel = true, .only_at = index};
	struct bytes text = {};
	char key[JOB_KEY_BYTES];

	queue_head_format(head, &text);
	e.key = job_key_join(key, KEY_POSITIONS, t->group->name, "");
	e.data = (struct slice){text.data, text.len};
	service_append(t->node, &e);
	bytes_close(&text);
	t->queue->is_blocked = true;
}

/* The next turn follows the next applied entry, whether or not the head is
 * dropped. It settles the take like any other. */
void
queue_ride(struct node *n, struct queue *q, const struct newcomer *job)
{
	struct prng prng;
	struct turn_state t = {
		.node = n, .queue = q, .group = q->group, .prng = &prng};
	struct rk_error ignored;
	struct step_requests s;
	struct queue_plan plan;

	if (t.group->head.is_old || t.group->head.next == 0 ||
	    !q->has_seen_erasures || !is_settled(&t) ||
	    check_space(&t, &ignored))
		return;
	prng_init(&prng, job->index);
	job_source_open(&t.source, n, t.group, &q->gap);
	job_source_expect(&t.source, (struct job_entry){.index = job->index,
							.bytes = job->bytes});
	s = collect(&t);
	s.in.change_count = 0;
	plan = step_living(&t, &s.in);
	if (plan.write_count == 1 && plan.writes[0].kind == WRITE_HEAD &&
	    !t.source.error.code)
		append_as_sequel(&t, &plan.head, job->index + 1);
	queue_plan_close(&plan);
	close_requests(&s);
	job_source_close(&t.source);
}
