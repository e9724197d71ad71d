/* queues.c - which group has its turn at the leader, and when. */

#include "member/services/queues.h"

#include "base/error.h"
#include "base/mem.h"
#include "member/cluster/fencing.h"
#include "member/cluster/standing.h"
#include "member/history/key_table.h"
#include "member/leader/changes.h"
#include "member/leader/service.h"
#include "member/services/derived.h"
#include "member/services/queues_parts.h"

/* When to look again if no entry is applied, as after a batch was dropped. */
#define LOOK_MS 50

/* For so long, the steps work for a cut that nobody asks for again. */
#define CUT_MS 10000

/* If applied entries need more tests than this, all idle groups search. */
#define TESTS_MOST 16384

struct queues {
	struct queue *all;
	struct queue *ready, **ready_end;
	uint64_t wake_ms; /* No group's is earlier; 0: none has one. */
	/* All groups have had a turn in this term, with this table of jobs. */
	rk_term term;
	uint64_t table;
	struct prng prng;
};

/* ---- lists ---- */

static void
make_ready(struct node *n, struct queue *q)
{
	struct queues *const s = n->queues;

	if (q->is_ready)
		return;
	q->is_ready = true;
	q->next_ready = nullptr;
	*(s->ready != nullptr ? s->ready_end : &s->ready) = q;
	s->ready_end = &q->next_ready;
	node_wake(n);
}

static struct queue *
activate(struct node *n, struct job_group *g)
{
	struct queues *const s = n->queues;

	if (g->queue == nullptr) {
		g->queue = mem_alloc(1, sizeof *g->queue);
		*g->queue = (struct queue){
			.group = g, .next = s->all, .link = &s->all};
		if (s->all != nullptr)
			s->all->link = &g->queue->next;
		s->all = g->queue;
	}
	make_ready(n, g->queue);
	return g->queue;
}

static void
release(struct node *n, struct queue *q)
{
	*q->link = q->next;
	if (q->next != nullptr)
		q->next->link = q->link;
	q->group->queue = nullptr;
	job_table_release(n, q->group);
	kept_jobs_close(&q->kept);
	bytes_close(&q->last_key);
	mem_free(q);
}

/* ---- requests ---- */

void
queues_submit(struct node *n, const char *group, struct queue_request *r)
{
	struct queue *const q = activate(n, job_table_add(n, group));

	r->came_ms = n->now_ms;
	r->next = nullptr;
	*(q->requests != nullptr ? q->requests_end : &q->requests) = r;
	q->requests_end = &r->next;
}

void
queue_request_end(struct queue_request *q, enum queue_verdict verdict)
{
	q->is_over = true;
	q->verdict = verdict;
}

static void
expire(struct queue_request *r)
{
	r->problem = PROBLEM_OUTCOME_UNKNOWN;
	error_set(&r->why, RK_UNKNOWN,
		  "the leader could not finish this request in time");
	queue_request_end(r, QUEUE_REFUSED);
}

/* Give the requests that are over back to their clients, which may submit
 * others. */
static void
return_requests(struct node *n, struct queue *q)
{
	struct queue_request **link = &q->requests, *r;
	struct queue_request *over = nullptr, **over_end = &over;

	while ((r = *link) != nullptr) {
		if (!r->is_over && n->now_ms >= r->until_ms)
			expire(r);
		if (r->is_over) {
			*link = r->next;
			*over_end = r;
			over_end = &r->next;
		} else {
			q->wake_ms = deadline_min(q->wake_ms, r->until_ms);
			link = &r->next;
		}
	}
	q->requests_end = link;
	*over_end = nullptr;
	while ((r = over) != nullptr) {
		over = r->next;
		r->is_over = false;
		r->client->end(n, r, r->verdict);
	}
}

static void
give_up(struct node *n)
{
	struct queues *const s = n->queues;

	s->term = s->wake_ms = 0;
	s->ready = nullptr;
	while (s->all != nullptr) {
		struct queue *const q = s->all;

		for (struct queue_request *r = q->requests; r != nullptr;
		     r = r->next)
			queue_request_end(r, QUEUE_ELSEWHERE);
		return_requests(n, q);
		release(n, q);
	}
}

enum rk_code
queues_read_group(struct node *n, const char *group, struct job_group **g,
		  struct rk_error *err)
{
	if (job_table_version(n) == 0)
		return error_set(err, RK_NO_LEADER,
				 "this member is still reading its keys");
	*g = job_table_find(n, group);
	if (*g == nullptr) {
		*g = job_table_add(n, group);
		job_table_release(n, *g);
	}
	if (job_table_read(n, *g, budget_portion(&n->budget), err))
		return err->code = RK_NO_LEADER;
	return RK_OK;
}

enum rk_code
queues_open_source(struct node *n, const char *group, struct job_source *s,
		   struct rk_error *err)
{
	struct job_group *g = nullptr;

	if (queues_read_group(n, group, &g, err) || group_setup_check(g, err))
		return err->code;
	job_source_open(s, n, g,
			g->queue != nullptr && g->queue->gap_selection ==
						       g->selection_index
				? &g->queue->gap
				: nullptr);
	return RK_OK;
}

void
queues_prepare_cut(struct node *n, struct job_group *g,
		   const struct queue_cut *cut)
{
	struct queue *const q = activate(n, g);

	q->cut = *cut;
	q->cut_selection = g->selection_index;
	q->cut_until_ms = n->now_ms + CUT_MS;
}

/* ---- applied entries ---- */

static bool
leads(const struct node *n)
{
	return witness_serves(n) && !standing_is_outside(n) &&
	       !n->ending.is_stopping;
}

/* Whether a new job is all that the group may be waiting for. */
static bool
is_idle(const struct queue *q, rk_index from)
{
	return q->gap.to == from && q->group->selection != nullptr &&
	       !q->group->selection->has_unkeyed;
}

/* End the gap of each idle group that selects this entry. Returns the number of
 * tests. */
static size_t
offer(struct node *n, const struct line *line, rk_index from)
{
	char text[LIMIT_KEY_BYTES + 1];
	struct slice key = {(const uint8_t *)text, 0};
	size_t count = 0;

	if (n->queues->all != nullptr && line->key.len != 0)
		key.len = line_key(line, text);
	for (struct queue *q = n->queues->all; q != nullptr;
	     q = q->next, count++) {
		if (is_idle(q, from) &&
		    selection_has_key(q->group->selection, key))
			q->has_news = true;
	}
	return count;
}

/* A gap that has reached `from` goes on to `end`, unless its group has news. */
static void
move_gaps(struct node *n, rk_index from, rk_index end, bool are_tested)
{
	for (struct queue *q = n->queues->all; q != nullptr; q = q->next) {
		const bool is_quiet =
			are_tested && is_idle(q, from) && !q->has_news;

		if (is_quiet)
			q->gap.to = end;
		if (q->is_blocked || (!is_quiet && q->requests != nullptr))
			make_ready(n, q);
		q->has_news = false;
	}
}

void
queues_applied(struct node *n, struct slice lines, rk_index from,
	       uint64_t count, const struct machine_reply *replies)
{
	const bool is_active = n->queues->term != 0;
	struct line line = {};
	size_t tests = 0;

	if (!job_table_advance(n, from, count))
		return;
	for (const struct machine_reply *r = replies; r < replies + count;
	     r++) {
		const struct slice text = {lines.data + r->at,
					   lines.len - r->at};
		struct job_group *g;

		if (!r->changes_keys || !line_head(text.data, text.len, &line))
			continue;
		g = job_table_note(n, &line, text);
		if (g != nullptr && is_active)
			activate(n, g);
		if (tests <= TESTS_MOST)
			tests += offer(n, &line, from);
	}
	move_gaps(n, from, from + count, tests <= TESTS_MOST);
}

/* ---- turns ---- */

static bool
knows_groups(const struct node *n)
{
	return job_table_version(n) != 0 && service_is_up_to_date(n) &&
	       !derived_must_wait(n);
}

static bool
can_decide(const struct node *n)
{
	return knows_groups(n) && !fencing_is_due(n);
}

/* A new leader, or one that has loaded its table, may find claims without a
 * worker, half of a batch, or erased jobs. */
static void
visit_all(struct node *n)
{
	struct queues *const s = n->queues;

	s->term = core_term(n->core);
	s->table = job_table_version(n);
	for (struct job_group *g = job_table_next(n, nullptr); g != nullptr;
	     g = job_table_next(n, g))
		activate(n, g)->has_seen_erasures = false;
}

static void
wake_due(struct node *n)
{
	struct queues *const s = n->queues;

	s->wake_ms = 0;
	for (struct queue *q = s->all; q != nullptr; q = q->next) {
		if (q->wake_ms != 0 && q->wake_ms <= n->now_ms)
			make_ready(n, q);
		else
			s->wake_ms = deadline_min(s->wake_ms, q->wake_ms);
	}
}

static void
give_turn(struct node *n, struct queue *q, bool may_decide)
{
	struct queues *const s = n->queues;

	q->is_ready = false;
	q->is_blocked = !may_decide;
	q->wake_ms = 0;
	if (may_decide)
		queue_turn(n, q, &s->prng);
	if (q->is_blocked)
		q->wake_ms = deadline_min(q->wake_ms, n->now_ms + LOOK_MS);
	return_requests(n, q);
	s->wake_ms = deadline_min(s->wake_ms, q->wake_ms);
	if (q->wake_ms == 0 && !q->is_ready && q->group->lease_count == 0)
		release(n, q);
}

static bool
must_visit_all(const struct node *n)
{
	const struct queues *const s = n->queues;

	return n->addresses.version >= VERSION_KEYS &&
	       (s->term != core_term(n->core) ||
		s->table != job_table_version(n)) &&
	       knows_groups(n);
}

void
queues_tick(struct node *n)
{
	struct queues *const s = n->queues;
	struct portion portion;
	bool may_decide;

	if (!leads(n)) {
		give_up(n);
		return;
	}
	if (must_visit_all(n))
		visit_all(n);
	if (s->wake_ms != 0 && s->wake_ms <= n->now_ms)
		wake_due(n);
	if (s->ready == nullptr)
		return;
	/* A restored cluster must not give out the old numbers of claims. */
	if (fencing_is_due(n) && changes_are_idle(n))
		changes_push_idle(n, own_change(n, CHANGE_FENCE));
	may_decide = can_decide(n);
	portion = budget_portion(&n->budget);
	do {
		struct queue *const q = s->ready;

		s->ready = q->next_ready;
		give_turn(n, q, may_decide);
	} while (s->ready != nullptr && !budget_portion_is_over(portion));
}

/* ---- a job that is about to be proposed ---- */

static bool
selects(const void *selection, struct slice key)
{
	return selection_has_key(selection, key);
}

/* Whether the group has takes that wait, and has searched the whole log. */
static bool
awaits_job(const struct node *n, const struct queue *q)
{
	return q->requests != nullptr && !q->is_ready && !q->is_blocked &&
	       q->group->selection != nullptr &&
	       q->gap.to == machine_applied(n->machine) + 1;
}

void
queues_ride_tick(struct node *n)
{
	struct queues *const s = n->queues;
	struct newcomer job;

	if (s->all == nullptr || !newcomer_find(n, &job))
		return;
	for (struct queue *q = s->all; q != nullptr; q = q->next) {
		if (!awaits_job(n, q) || !selects(q->group->selection, job.key))
			continue;
		if (leads(n) && can_decide(n) && !must_visit_all(n) &&
		    newcomer_is_alone(n, selects, q->group->selection))
			queue_ride(n, q, &job);
		s->wake_ms = deadline_min(s->wake_ms, q->wake_ms);
		return;
	}
}

uint64_t
queues_deadline_ms(const struct node *n)
{
	const struct queues *const s = n->queues;

	if (!leads(n))
		return s->all != nullptr ? n->now_ms : 0;
	return s->ready != nullptr || must_visit_all(n) ? n->now_ms
							: s->wake_ms;
}

void
queues_open(struct node *n)
{
	n->queues = mem_alloc(1, sizeof *n->queues);
	prng_init(&n->queues->prng, prng_entropy());
}

void
queues_close(struct node *n)
{
	while (n->queues->all != nullptr) {
		struct queue *const q = n->queues->all;

		while (q->requests != nullptr) {
			struct queue_request *const r = q->requests;

			q->requests = r->next;
			r->client->free(r);
		}
		n->queues->all = q->next;
		kept_jobs_close(&q->kept);
		bytes_close(&q->last_key);
		mem_free(q);
	}
	mem_free(n->queues);
}
