/* query.c - questions to a machine of the user's own, beside the log.
 *
 *   WAITING --the machine has done `mark`, and a place is free--> ASKED
 *   ASKED --the machine has answered--> ANSWERED --> the client gets it
 *
 * `mark` is an entry: by default the last one that a round of confirm.c, begun
 * after the question came, has found. So the answer knows of everything that
 * was acknowledged before the question.
 *
 * Each question that is ASKED has a thread. Nothing can end the machine's work
 * on one but its end. So if the client leaves meanwhile, the thread works on,
 * and the place is free for another question, with another thread. */

#include "api/query.h"

#include <assert.h>
#include <stdatomic.h>

#include "api/confirm.h"
#include "api/proxy.h"
#include "base/mem.h"
#include "feed/feed.h"
#include "node/reply.h"

/* Questions that are asked at the same time; and threads, of which the rest
 * work for clients that have left. */
#define PLACES  8U
#define THREADS 32U

/* Time between checks whether a client is still there. */
#define LOOK_MS 1000

/* A state of the machine: it has done the entries up to `index`. */
struct mark {
	rk_index index;  /* 0: not known yet. */
	uint64_t age_ms; /* Of that state, at `at_ms`; or LIMIT_NUMBER. */
	uint64_t at_ms;
};

enum stage {
	STAGE_WAITING,
	STAGE_ASKED,
	STAGE_ANSWERED,
};

struct question {
	struct job job;
	/* For the thread. */
	struct queries *queries;
	struct bytes text;
	struct rk_replies *reply;
	enum rk_code rc;
	struct rk_error err;
	/* For the reactor. */
	struct inbound_request *request; /* NULL: the client has left. */
	enum stage stage;
	enum level level;
	struct mark mark;
	uint64_t round;    /* In confirm.c; 0: none yet. */
	uint64_t until_ms; /* When to give up waiting for `mark`. */
	uint64_t look_ms;  /* When to look whether the client is there. */
	size_t thread;
	bool is_void; /* The machine began anew while it was asked. */
	struct question *next;
};

struct queries {
	const struct rk_machine *machine; /* NULL: it answers no questions. */
	bool has_machine;
	int event_fd;
	atomic_bool is_over;    /* No question may begin. */
	struct question *list;  /* In the order in which they came. */
	struct question **tail; /* Where the next one goes. */
	struct janitor *threads[THREADS];
	struct question *asked[THREADS]; /* NULL: the thread is idle. */
	/* What the machine has done, as far as is known; and the state that is
	 * looked for next. */
	struct mark done;
	struct mark next;
};

static void
question_free(struct question *q)
{
	bytes_close(&q->text);
	rk_replies_free(q->reply);
	mem_free(q);
}

struct queries *
queries_new(const struct rk_machine *machine, int event_fd)
{
	struct queries *qs = mem_alloc(1, sizeof *qs);

	qs->has_machine = machine != NULL;
	qs->machine = machine && machine->query ? machine : NULL;
	qs->event_fd = event_fd;
	qs->tail = &qs->list;
	atomic_init(&qs->is_over, false);
	return qs;
}

void
queries_stop(struct queries *qs)
{
	if (qs)
		atomic_store(&qs->is_over, true);
}

void
queries_free(struct queries *qs)
{
	struct question *q;
	size_t i;

	if (!qs)
		return;
	assert(atomic_load(&qs->is_over));
	for (i = 0; i < THREADS; i++)
		janitor_close(qs->threads[i]);
	while ((q = qs->list)) {
		qs->list = q->next;
		question_free(q);
	}
	mem_free(qs);
}

/* ---- on a question's thread ---- */

static void
run_question(struct job *job)
{
	struct question *q = (struct question *)job;
	const struct rk_machine *m = q->queries->machine;

	if (atomic_load(&q->queries->is_over))
		return;
	q->rc = m->query(m->user, q->text.data ? q->text.data : (uint8_t *)"",
			 q->text.len, q->reply, &q->err);
}

/* ---- the state of the machine ---- */

static struct mark
mark_applied(struct node *n)
{
	return (struct mark){.index = machine_applied(n->machine),
			     .age_ms = confirm_age_ms(n),
			     .at_ms = n->now_ms};
}

static uint64_t
age_ms(const struct node *n, const struct question *q)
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

	if (!feed_has_done(n, qs->next.index))
		return;
	qs->done = qs->next;
	qs->next = mark_applied(n);
}

/* Learn which entries the machine must have done. False: the question was
 * refused. */
static bool
find_mark(struct node *n, struct question *q)
{
	if (q->level == LEVEL_STALE) {
		/* The second call finds that it has done all, if so. */
		note_done(n);
		note_done(n);
		q->mark = n->queries->done;
		return true;
	}
	if (proxy_is_outside(n)) {
		proxy_refuse_outside(n, q->request);
		return false;
	}
	if (q->level == LEVEL_LEADER && node_is_leader(n))
		q->mark = mark_applied(n);
	else if (!q->round)
		q->round = confirm_want(n, q->until_ms);
	else if (confirm_is_done(n, q->round, &q->mark.index))
		q->level = LEVEL_LINEARIZABLE;
	return true;
}

/* ---- asking ---- */

static void
done_question(struct job *job)
{
	struct question *q = (struct question *)job;

	assert(q->stage == STAGE_ASKED);
	q->stage = STAGE_ANSWERED;
	q->queries->asked[q->thread] = NULL;
}

/* A thread for the next question; THREADS: there is no place for it yet. */
static size_t
find_thread(const struct queries *qs)
{
	size_t idle = THREADS, places = 0, i;

	for (i = 0; i < THREADS; i++) {
		if (!qs->asked[i])
			idle = idle < i ? idle : i;
		else if (qs->asked[i]->request)
			places++;
	}
	return places < PLACES ? idle : THREADS;
}

/* False: there can be no thread, and the question was refused. */
static bool
ask(struct node *n, struct question *q, size_t thread)
{
	struct queries *qs = n->queries;
	struct rk_error err;

	if (!qs->threads[thread] &&
	    janitor_open(qs->event_fd, &qs->threads[thread], &err)) {
		reply_problem(n, q->request, PROBLEM_BUSY, NULL, "%s",
			      err.text);
		return false;
	}
	q->job.run = run_question;
	q->job.done = done_question;
	q->reply = rk_replies_new();
	q->stage = STAGE_ASKED;
	q->thread = thread;
	qs->asked[thread] = q;
	janitor_submit(qs->threads[thread], &q->job);
	return true;
}

static void
give_up(struct node *n, struct question *q)
{
	const char *hint = "level=stale asks the machine as it is";

	if (q->level == LEVEL_STALE)
		reply_problem(n, q->request, PROBLEM_NO_LEADER,
			      "try again, or ask another member",
			      "the machine is still beginning");
	else if (!q->mark.index)
		reply_problem(n, q->request, PROBLEM_NO_LEADER, hint,
			      "no leader has confirmed the question");
	else
		reply_problem(n, q->request, PROBLEM_NO_LEADER, hint,
			      "the machine has not done all entries yet");
}

/* Ask the machine, if it is ready and there is a place. True: the question was
 * refused. */
static bool
advance(struct node *n, struct question *q)
{
	const char *why;
	size_t thread;

	if (q->stage != STAGE_WAITING)
		return false;
	why = feed_trouble(n);
	if (why) {
		reply_problem(n, q->request, PROBLEM_INTERNAL,
			      "ask another member", "%s", why);
		return true;
	}
	if (!q->mark.index && !find_mark(n, q))
		return true;
	if (q->mark.index && feed_has_done(n, q->mark.index)) {
		thread = find_thread(n->queries);
		return thread < THREADS && !ask(n, q, thread);
	}
	if (n->now_ms < q->until_ms && !n->ending.is_stopping)
		return false;
	give_up(n, q);
	return true;
}

/* ---- answering ---- */

static void
answer(struct node *n, struct question *q)
{
	struct inbound_request *r = q->request;
	struct rk_replies *reply = q->reply;

	if (q->is_void) {
		reply_problem(n, r, PROBLEM_NO_LEADER,
			      "try again, or ask another member",
			      "the machine began anew during the question");
	} else if (q->rc) {
		reply_problem(n, r,
			      q->rc == RK_USAGE ? PROBLEM_BAD_REQUEST
						: PROBLEM_INTERNAL,
			      q->err.hint[0] ? q->err.hint : NULL, "%s",
			      q->err.text);
	} else if (reply->count != 1) {
		reply_problem(n, r, PROBLEM_INTERNAL, NULL,
			      "the machine gave %zu answers to a question",
			      reply->count);
	} else if (reply->data.len > LIMIT_ANSWER_BYTES) {
		reply_problem(n, r, PROBLEM_TOO_LARGE, "ask for less",
			      "the answer has %zu bytes; at most %u",
			      reply->data.len, LIMIT_ANSWER_BYTES);
	} else {
		level_say(r, q->level, age_ms(n, q));
		inbound_add_number(r, "Raft-Index", q->mark.index);
		reply_send(n, r, 200, "application/octet-stream", &reply->data);
	}
}

/* Look after a question: its client, and what the machine has answered. True:
 * it is over. */
static bool
look_after(struct node *n, struct question *q)
{
	/* What it is asked now, it may answer before it has done all entries
	 * again. */
	if (q->stage != STAGE_WAITING && !feed_has_done(n, q->mark.index))
		q->is_void = true;
	if (q->request && q->stage == STAGE_ANSWERED) {
		answer(n, q);
		q->request = NULL;
	}
	if (q->request && n->now_ms >= q->look_ms) {
		q->look_ms = n->now_ms + LOOK_MS;
		if (inbound_has_left(q->request)) {
			reply_problem(n, q->request, PROBLEM_BAD_REQUEST, NULL,
				      "the client did not wait");
			q->request = NULL;
		}
	}
	return !q->request && q->stage != STAGE_ASKED;
}

/* Call `step` for each question, in order, and free those for which it returns
 * true. */
static void
for_each(struct node *n, bool (*step)(struct node *n, struct question *q))
{
	struct question **link = &n->queries->list;
	struct question *q;

	while ((q = *link)) {
		if (!step(n, q)) {
			link = &q->next;
			continue;
		}
		*link = q->next;
		question_free(q);
	}
	n->queries->tail = link;
}

void
query_tick(struct node *n)
{
	struct queries *qs = n->queries;
	size_t i;

	if (!qs->machine)
		return;
	for (i = 0; i < THREADS; i++) {
		if (qs->asked[i])
			janitor_poll(qs->threads[i]);
	}
	note_done(n);
	for_each(n, look_after); /* First: this makes places free. */
	for_each(n, advance);
}

uint64_t
query_deadline_ms(const struct node *n)
{
	const struct question *q;
	uint64_t deadline = 0, at;

	for (q = n->queries->list; q; q = q->next) {
		if (!q->request)
			continue;
		at = q->look_ms;
		if (q->stage == STAGE_WAITING && q->until_ms > n->now_ms &&
		    q->until_ms < at)
			at = q->until_ms;
		if (!deadline || at < deadline)
			deadline = at;
	}
	return deadline;
}

/* ---- in ---- */

/* Take the question out of the request. False: it has none, and was refused. */
static bool
take_text(struct node *n, struct inbound_request *r, struct bytes *text)
{
	const char *q = inbound_query(r, "q");

	if (inbound_method(r) == INBOUND_POST && !q) {
		inbound_take_body(r, text);
		return true;
	}
	if (inbound_method(r) != INBOUND_POST && q) {
		bytes_append_text(text, q);
		return true;
	}
	reply_problem(n, r, PROBLEM_BAD_REQUEST, NULL,
		      q ? "the question is the body, not q="
			: "no question: GET /v1/query?q=TEXT");
	return false;
}

void
query_handle(struct node *n, struct inbound_request *r)
{
	struct queries *qs = n->queries;
	struct bytes text = {0};
	struct question *q;
	enum level level;

	if (!qs->machine) {
		reply_problem(n, r, PROBLEM_NOT_FOUND,
			      "start it with a program that answers: raft-node "
			      "serve ... --query=COMMAND -- PROGRAM",
			      qs->has_machine
				      ? "this member's machine takes no "
					"questions"
				      : "this member has no machine to ask");
		return;
	}
	if (!level_parse(n, r, &level) || !take_text(n, r, &text))
		return;
	q = mem_alloc(1, sizeof *q);
	q->queries = qs;
	q->text = text;
	q->request = r;
	q->level = level;
	q->until_ms = n->now_ms + proxy_patience_ms(r);
	q->look_ms = n->now_ms + LOOK_MS;
	if (level == LEVEL_LINEARIZABLE)
		q->round = confirm_want(n, q->until_ms);
	*qs->tail = q;
	qs->tail = &q->next;
}
