/* query.c - queries to a user's machine, which bypass the log.
 *
 *   WAITING --the machine has applied `mark`, and a slot is free--> ASKED
 *   ASKED --the machine has answered--> ANSWERED --> the client gets it
 *
 * `mark` is an entry: by default the last one that a round of
 * cluster/read_index.c, begun after the query arrived, has found. So the answer
 * reflects everything that was acknowledged before the query.
 *
 * Each query that is ASKED has a thread. The machine's work on a query cannot
 * be cancelled. So if the client leaves, that thread keeps running, and the
 * slot is free for another query on another thread. */

#include "member/api/query.h"

#include <assert.h>
#include <stdatomic.h>
#include <stddef.h>

#include "base/mem.h"
#include "member/api/level.h"
#include "member/api/proxy.h"
#include "member/api/waiter.h"
#include "member/cluster/read_index.h"
#include "member/cluster/standing.h"
#include "member/feed/feed.h"
#include "member/reply/reply.h"

/* The most concurrent queries; and threads, of which the rest may still work
 * for clients that have left. */
#define SLOTS   8U
#define THREADS 32U

/* A state of the machine: it has applied the entries up to `index`. */
struct mark {
	rk_index index;  /* 0: not known yet. */
	uint64_t age_ms; /* Of the state, at `at_ms`; or LIMIT_NUMBER. */
	uint64_t at_ms;
};

enum stage {
	STAGE_WAITING,
	STAGE_ASKED,
	STAGE_ANSWERED,
};

struct query {
	/* Its request is null if the client has left. It waits for `mark` until
	 * held.until_ms. */
	struct waiter held;
	struct job job;
	/* For the thread. */
	struct queries *queries;
	struct bytes text;
	struct rk_replies *reply;
	enum rk_code rc;
	struct rk_error err;
	/* For the reactor. */
	enum stage stage;
	enum level level;
	struct mark mark;
	uint64_t round; /* In cluster/read_index.c; 0: none yet. */
	size_t thread;
	bool is_invalid; /* The machine restarted during the query. */
};

struct queries {
	const struct rk_machine *machine; /* Null: it accepts no queries. */
	int event_fd;
	atomic_bool is_stopped; /* No query may start. */
	struct janitor *threads[THREADS];
	struct query *asked[THREADS]; /* Null: the thread is idle. */
	/* The last known state of the machine, and the next state to check
	 * for. */
	struct mark done;
	struct mark next;
};

void
query_open(struct node *n, const struct rk_machine *machine, int event_fd)
{
	struct queries *qs = n->queries = mem_alloc(1, sizeof *qs);

	qs->machine = machine != nullptr && machine->query != nullptr ? machine
								      : nullptr;
	qs->event_fd = event_fd;
	atomic_init(&qs->is_stopped, false);
}

void
query_stop(struct node *n)
{
	atomic_store(&n->queries->is_stopped, true);
}

void
query_close(struct node *n)
{
	size_t i;

	assert(atomic_load(&n->queries->is_stopped));
	for (i = 0; i < THREADS; i++)
		janitor_close(n->queries->threads[i]);
	mem_free(n->queries);
}

static struct query *
query_of(struct job *job)
{
	return (struct query *)((char *)job - offsetof(struct query, job));
}

/* ---- on a query's thread ---- */

static void
run_query(struct job *job)
{
	struct query *q = query_of(job);
	const struct rk_machine *m = q->queries->machine;

	if (atomic_load(&q->queries->is_stopped))
		return;
	q->rc = m->query(m->user,
			 q->text.data != nullptr ? q->text.data : (uint8_t *)"",
			 q->text.len, q->reply, &q->err);
}

/* ---- the state of the machine ---- */

static struct mark
mark_applied(struct node *n)
{
	return (struct mark){.index = machine_applied(n->machine),
			     .age_ms = read_index_age_ms(n),
			     .at_ms = n->now_ms};
}

static uint64_t
age_ms(const struct node *n, const struct query *q)
{
	if (q->level == LEVEL_LINEARIZABLE)
		return 0;
	if (q->mark.age_ms == LIMIT_NUMBER)
		return LIMIT_NUMBER;
	return q->mark.age_ms + n->now_ms - q->mark.at_ms;
}

static void
note_done(struct node *n)
{
	struct queries *qs = n->queries;

	if (!feed_has_applied(n, qs->next.index))
		return;
	qs->done = qs->next;
	qs->next = mark_applied(n);
}

/* Learn which entries the machine must have applied. False: the query was
 * refused. */
static bool
find_mark(struct node *n, struct query *q)
{
	if (q->level == LEVEL_STALE) {
		/* The second call finds whether it has applied everything. */
		note_done(n);
		note_done(n);
		q->mark = n->queries->done;
		return true;
	}
	if (standing_is_outside(n)) {
		proxy_refuse_outside(n, q->held.request);
		return false;
	}
	if (q->level == LEVEL_LEADER && node_is_leader(n))
		q->mark = mark_applied(n);
	else if (q->round == 0)
		q->round = read_index_want(n, q->held.until_ms);
	else if (read_index_is_done(n, q->round, &q->mark.index))
		q->level = LEVEL_LINEARIZABLE;
	return true;
}

/* ---- asking ---- */

static void
done_query(struct job *job)
{
	struct query *q = query_of(job);

	assert(q->stage == STAGE_ASKED);
	q->stage = STAGE_ANSWERED;
	q->queries->asked[q->thread] = nullptr;
}

/* A thread for the next query; THREADS: no slot is free. */
static size_t
find_thread(const struct queries *qs)
{
	size_t idle = THREADS, slots = 0, i;

	for (i = 0; i < THREADS; i++) {
		if (qs->asked[i] == nullptr)
			idle = idle < i ? idle : i;
		else if (qs->asked[i]->held.request != nullptr)
			slots++;
	}
	return slots < SLOTS ? idle : THREADS;
}

/* Give the query to a thread. False: no thread could be started, and the query
 * was refused. */
static bool
ask(struct node *n, struct query *q, size_t thread)
{
	struct queries *qs = n->queries;
	struct rk_error err;

	if (qs->threads[thread] == nullptr &&
	    janitor_open(qs->event_fd, &qs->threads[thread], &err)) {
		reply_problem(n, q->held.request, PROBLEM_BUSY, nullptr, "%s",
			      err.text);
		return false;
	}
	q->job.run = run_query;
	q->job.done = done_query;
	q->reply = rk_replies_new();
	q->stage = STAGE_ASKED;
	q->thread = thread;
	qs->asked[thread] = q;
	janitor_submit(qs->threads[thread], &q->job);
	return true;
}

static void
give_up(struct node *n, struct query *q)
{
	const char *hint = "level=stale asks the machine as it is";

	if (q->level == LEVEL_STALE)
		reply_problem(n, q->held.request, PROBLEM_NO_LEADER,
			      "try again, or ask another member",
			      "the machine is still starting");
	else if (q->mark.index == 0)
		reply_problem(n, q->held.request, PROBLEM_NO_LEADER, hint,
			      "no leader has confirmed the question");
	else
		reply_problem(n, q->held.request, PROBLEM_NO_LEADER, hint,
			      "the machine has not done all entries yet");
}

/* Ask the machine, if it is ready and a slot is free. True: the query was
 * refused. */
static bool
try_to_ask(struct node *n, struct query *q)
{
	const char *why = feed_error(n);
	size_t thread;

	if (why != nullptr) {
		reply_ask_another(n, q->held.request, why);
		return true;
	}
	if (q->mark.index == 0 && !find_mark(n, q))
		return true;
	if (q->mark.index != 0 && feed_has_applied(n, q->mark.index)) {
		thread = find_thread(n->queries);
		return thread < THREADS && !ask(n, q, thread);
	}
	if (!waiter_is_expired(n, &q->held))
		return false;
	give_up(n, q);
	return true;
}

/* ---- answering ---- */

static void
answer(struct node *n, struct query *q)
{
	struct inbound_request *r = q->held.request;
	struct rk_replies *reply = q->reply;

	if (q->is_invalid) {
		reply_problem(n, r, PROBLEM_NO_LEADER,
			      "try again, or ask another member",
			      "the machine began anew during the question");
	} else if (q->rc) {
		reply_error(n, r,
			    q->rc == RK_USAGE ? PROBLEM_BAD_REQUEST
					      : PROBLEM_INTERNAL,
			    &q->err);
	} else if (reply->count != 1) {
		reply_problem(n, r, PROBLEM_INTERNAL, nullptr,
			      "the machine gave %zu answers to a question",
			      reply->count);
	} else if (reply->data.len > LIMIT_ANSWER_BYTES) {
		reply_problem(n, r, PROBLEM_TOO_LARGE, "ask for less",
			      "the answer has %zu bytes; at most %u",
			      reply->data.len, LIMIT_ANSWER_BYTES);
	} else if (inbound_method(r) == INBOUND_GET || /* See reply_send(). */
		   reply_charge(n, r, reply->data.len)) {
		level_add_headers(r, q->level, age_ms(n, q));
		inbound_add_number(r, "Raft-Index", q->mark.index);
		reply_send(n, r, 200, "application/octet-stream", &reply->data);
	}
}

static void
check_client(struct node *n, struct query *q)
{
	if (q->held.request == nullptr || !waiter_has_left(n, &q->held))
		return;
	reply_problem(n, q->held.request, PROBLEM_BAD_REQUEST, nullptr,
		      "the client did not wait");
	q->held.request = nullptr;
}

static bool
advance(struct node *n, struct waiter *held)
{
	struct query *q = (struct query *)held;

	if (atomic_load(&n->queries->is_stopped))
		return false; /* inbound_close() answers it. */
	if (q->stage == STAGE_WAITING) {
		check_client(n, q);
		return held->request == nullptr || try_to_ask(n, q);
	}
	/* A restarted machine may answer before it has applied all entries
	 * again. */
	if (!feed_has_applied(n, q->mark.index))
		q->is_invalid = true;
	if (held->request != nullptr && q->stage == STAGE_ANSWERED)
		answer(n, q);
	return q->stage == STAGE_ANSWERED;
}

static uint64_t
deadline_ms(const struct node *n, const struct waiter *held)
{
	const struct query *q = (const struct query *)held;

	if (held->request == nullptr)
		return 0;
	return q->stage == STAGE_WAITING && held->until_ms > n->now_ms
		       ? deadline_min(held->check_ms, held->until_ms)
		       : held->check_ms;
}

static void
query_free(struct node *n, struct waiter *held)
{
	struct query *q = (struct query *)held;

	(void)n;
	bytes_close(&q->text);
	rk_replies_free(q->reply);
	mem_free(q);
}

static const struct waiter_type query_type = {advance, deadline_ms, query_free};

void
query_tick(struct node *n)
{
	struct queries *qs = n->queries;
	size_t i;

	if (qs->machine == nullptr)
		return;
	for (i = 0; i < THREADS; i++) {
		if (qs->asked[i] != nullptr)
			janitor_poll(qs->threads[i]);
		/* Still running. If its client has left, its slot is free. */
		if (qs->asked[i] != nullptr)
			check_client(n, qs->asked[i]);
	}
	note_done(n);
}

/* ---- requests ---- */

/* Take the query's text from the request. False: it has none, and was
 * refused. */
static bool
parse_text(struct node *n, struct inbound_request *r, struct bytes *text)
{
	const char *q = inbound_query(r, "q");

	if (inbound_method(r) == INBOUND_POST) {
		inbound_take_body(r, text);
		return true;
	}
	if (q != nullptr) {
		bytes_append_text(text, q);
		return true;
	}
	reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr,
		      "no question: GET /v1/query?q=TEXT");
	return false;
}

void
query_handle(struct node *n, struct inbound_request *r)
{
	struct queries *qs = n->queries;
	struct bytes text = {};
	struct query *q;
	enum level level;

	if (qs->machine == nullptr) {
		reply_problem(n, r, PROBLEM_NOT_FOUND,
			      "start it with a program that answers: raft-node "
			      "serve ... --query=COMMAND -- PROGRAM",
			      n->feed != nullptr
				      ? "this member's machine takes no "
					"questions"
				      : "this member has no machine to ask");
		return;
	}
	if (!level_parse(n, r, &level) || !parse_text(n, r, &text))
		return;
	q = mem_alloc(1, sizeof *q);
	q->held.type = &query_type;
	q->queries = qs;
	q->text = text;
	q->held.request = r;
	q->level = level;
	q->held.until_ms = n->now_ms + proxy_wait_limit_ms(r);
	q->held.check_ms = n->now_ms + WAITER_CHECK_MS;
	if (level == LEVEL_LINEARIZABLE)
		q->round = read_index_want(n, q->held.until_ms);
	waiter_add(n, n->waiters, &q->held);
}
