/* call.c - every short history of client_call(), for each kind of request.
 *
 * The real code calls three endpoints that are scripted, by a simulated clock.
 * Each of the first three attempts, or DEEPER more, has any outcome, and the
 * last outcome then stays. Short histories come first. Prints TAP. */

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "choices.h"
#include "client/client.h"
#include "net/wire/problem.h"

#pragma GCC diagnostic ignored "-Wmissing-prototypes" /* Of __wrap_NAME(). */
#pragma GCC diagnostic ignored "-Wunused-parameter"

#define ENDPOINTS  3
#define START_MS   1000
#define TIMEOUT_MS 4000

/* Each reply takes a millisecond, and may arrive just after the deadline. */
#define SLACK_MS 10

/* What can happen to an attempt. */
static const struct outcome {
	const char *name;
	bool has_effect; /* The request may have been executed. */
	bool is_lasting; /* The call need not succeed afterwards. */
	bool hangs;
	bool is_stranger;
	struct outbound_reply reply;
	bool is_problem;
	enum problem_kind problem;
	const char *leader;
} outcomes[] = {
	{"ok", .has_effect = true, .reply.status = 200},
	{"cut", .has_effect = true, .reply.outcome = OUTBOUND_CUT},
	{"hangs", .has_effect = true, .hangs = true,
	 .reply = {OUTBOUND_TIMEOUT, .cause = CAUSE_LATE}},
	{"unknown", .has_effect = true, .is_problem = true,
	 .problem = PROBLEM_OUTCOME_UNKNOWN},
	{"gateway-200", .has_effect = true, .is_stranger = true,
	 .reply.status = 200},
	{"gateway-502", .has_effect = true, .is_stranger = true,
	 .reply.status = 502},
	{"gateway-404", .is_stranger = true, .reply.status = 404},
	{"refused", .reply = {OUTBOUND_UNREACHABLE, .cause = CAUSE_REFUSED}},
	{"no-connection", .hangs = true,
	 .reply = {OUTBOUND_UNREACHABLE, .cause = CAUSE_CONNECT_LATE}},
	{"distrusted", .is_lasting = true,
	 .reply = {OUTBOUND_DISTRUSTED, .cause = CAUSE_FOREIGN}},
	{"no-leader", .is_problem = true, .problem = PROBLEM_NO_LEADER},
	{"other-leader", .is_problem = true, .problem = PROBLEM_NO_LEADER,
	 .leader = "http://127.0.0.3:1"},
	{"busy", .is_problem = true, .problem = PROBLEM_BUSY},
	{"removed", .is_lasting = true, .is_problem = true,
	 .problem = PROBLEM_REMOVED},
	{"other-cluster", .is_lasting = true, .is_problem = true,
	 .problem = PROBLEM_WRONG_CLUSTER},
	{"full", .is_lasting = true, .is_problem = true,
	 .problem = PROBLEM_DISK_FULL},
};
#define OUTCOME_OK    (&outcomes[0])
#define OUTCOME_HANGS (&outcomes[2])

struct outbound_call {
	struct outbound_request request;
	const struct outcome *outcome; /* Null: the call is not in flight. */
	uint64_t began_ms;
};

static struct world {
	struct outbound_call calls[2 * ENDPOINTS];
	uint64_t now_ms;
	unsigned choices_left;
	const struct outcome *last; /* Of an attempt. */
	const char *hanging;        /* The endpoint that answers no probe. */
	unsigned effects;
	bool has_lasting;
} w;

/* ---- the network ---- */

struct outbound_call *
__wrap_outbound_start(struct outbound *out, const struct outbound_request *q)
{
	struct outbound_call *call = w.calls;

	while (call->outcome != nullptr)
		call++;
	*call = (struct outbound_call){*q, OUTCOME_OK, w.now_ms};
	if (strstr(q->path, "limit=0") != nullptr) { /* A probe. */
		if (q->url == w.hanging)
			call->outcome = OUTCOME_HANGS;
		return call;
	}
	if (w.choices_left > 0) {
		w.choices_left--;
		w.last = &outcomes[choose(LEN(outcomes))];
		story_add(" %s", w.last->name);
	}
	call->outcome = w.last;
	w.effects += w.last->has_effect;
	w.has_lasting |= w.last->is_lasting;
	w.hanging = w.last->hangs ? q->url : nullptr;
	return call;
}

static void
end(struct outbound_call *call, struct outbound_reply reply)
{
	reply.why = "why";
	call->request.done(call->request.user, call, &reply);
	call->outcome = nullptr;
}

static void
answer(struct outbound_call *call)
{
	static struct bytes bodies[LEN(outcomes)];
	const struct outcome *o = call->outcome;
	struct bytes *body = &bodies[o - outcomes];
	struct outbound_reply reply = o->reply;

	if (o->is_problem && body->len == 0)
		problem_encode(body, o->problem, "detail", o->leader, nullptr);
	if (o->is_problem)
		reply.status = problem_status(o->problem);
	reply.body = (struct slice){body->data, body->len};
	end(call, reply);
}

static uint64_t
due_ms(const struct outbound_call *call)
{
	const struct outbound_request *q = &call->request;
	uint64_t limit_ms = q->stall_ms;

	if (!call->outcome->hangs)
		return w.now_ms + 1;
	if (q->deadline_ms != 0 && (limit_ms == 0 || q->deadline_ms < limit_ms))
		limit_ms = q->deadline_ms;
	return limit_ms != 0 ? call->began_ms + limit_ms : CLIENT_NEVER;
}

void
__wrap_client_wait(struct client *c, uint64_t until_ms)
{
	struct outbound_call *call, *first = nullptr;

	for (call = w.calls; call < w.calls + LEN(w.calls); call++) {
		if (call->outcome != nullptr && due_ms(call) <= until_ms) {
			until_ms = due_ms(call);
			first = call;
		}
	}
	if (until_ms > w.now_ms)
		w.now_ms = until_ms;
	if (first != nullptr)
		answer(first);
}

void
__wrap_outbound_cancel(struct outbound_call *call)
{
	end(call, (struct outbound_reply){.outcome = OUTBOUND_CANCELLED});
}

bool
__wrap_outbound_was_sent(const struct outbound_call *call)
{
	return call->outcome->reply.outcome != OUTBOUND_UNREACHABLE;
}

enum cause
__wrap_outbound_late_cause(const struct outbound_call *call)
{
	return __wrap_outbound_was_sent(call) ? CAUSE_LATE : CAUSE_CONNECT_LATE;
}

const char *
__wrap_outbound_reply_header(const struct outbound_call *call, const char *name)
{
	return strcmp(name, "Raft-Node") == 0 && !call->outcome->is_stranger
		       ? "1"
		       : nullptr;
}

uint64_t
__wrap_outbound_moved_ms(struct outbound_call *call)
{
	return call->began_ms;
}

bool
__wrap_outbound_has_moved(struct outbound *out, const char *url, int wait_ms)
{
	return false;
}

size_t
__wrap_outbound_address_count(struct outbound *out, const char *url)
{
	return 1;
}

/* ---- the rest of the client ---- */

uint64_t
__wrap_clock_now_ms(void)
{
	return w.now_ms;
}

void
__wrap_client_pause(struct client *c, uint64_t pause_ms,
		    const struct client_deadline *deadline)
{
	if (w.now_ms + pause_ms < deadline->end_ms)
		w.now_ms += pause_ms;
	else if (w.now_ms < deadline->end_ms)
		w.now_ms = deadline->end_ms;
}

enum rk_code
__wrap_client_no_leader(struct client *c, const char *otherwise,
			struct rk_error *err)
{
	return err->code = RK_NO_LEADER;
}

uint64_t
__wrap_client_renew(struct client *c, const char *url, unsigned first_address)
{
	return CLIENT_NEVER;
}

/* ---- the rules ---- */

static const char *
broken_rule(const struct client_request *q, enum rk_code rc)
{
	size_t i;

	for (i = 0; i < LEN(w.calls); i++) {
		if (w.calls[i].outcome != nullptr)
			return "a request is left in flight";
	}
	if (w.effects > 0 && rc && rc != RK_UNKNOWN)
		return "it may have taken effect, but is reported as not done";
	if (w.effects > 1 && !q->is_fenced)
		return "it has no session, and may have taken effect twice";
	if (!rc && w.last != OUTCOME_OK)
		return "it succeeds without a member's answer";
	if (w.now_ms > START_MS + TIMEOUT_MS + SLACK_MS)
		return "it ends after its deadline";
	if (rc && q->is_fenced && !q->may_be_blocked && !w.has_lasting &&
	    (w.last == OUTCOME_OK || w.now_ms < START_MS + TIMEOUT_MS / 2))
		return "it fails, although the faults pass";
	return nullptr;
}

/* Make one call. Returns the rule that it breaks, or null. */
static const char *
call_once(unsigned depth)
{
	static struct client c;
	struct client_request q = {.path = "/v1/log", .changes = true};
	struct rk_error err;
	enum rk_code rc;
	size_t i;

	q.is_fenced = choose(2);
	q.is_urgent = choose(2);
	q.may_be_blocked = choose(2);
	q.given_only = choose(2);
	story_clear();
	story_add("idempotent %d, urgent %d, may be blocked %d, given only %d:",
		  q.is_fenced, q.is_urgent, q.may_be_blocked, q.given_only);
	w = (struct world){.now_ms = START_MS, .choices_left = depth};
	bytes_close(&c.reply.body);
	memset(&c, 0, sizeof c);
	c.timeout_ms = TIMEOUT_MS;
	c.was_reached = true;
	c.members_ms = CLIENT_NEVER;
	prng_init(&c.prng, 1);
	for (i = 0; i < ENDPOINTS; i++) {
		snprintf(c.endpoints[i].url, sizeof c.endpoints[i].url,
			 "http://127.0.0.%zu:1", i + 1);
		c.endpoints[c.endpoint_count++].is_given = true;
	}
	rc = client_call(&c, &q, nullptr, &err);
	story_add("; result %d after %d ms", rc, (int)(w.now_ms - START_MS));
	return broken_rule(&q, rc);
}

int
main(void)
{
	const unsigned most = 3 + choices_deeper();
	const char *rule = nullptr;
	unsigned long calls = 0;
	unsigned depth;

	for (depth = 1; depth <= most && rule == nullptr; depth++) {
		do {
			rule = call_once(depth);
			calls++;
		} while (rule == nullptr && choices_next());
	}
	printf("1..1\n%sok 1 - client_call() keeps its rules for %u attempts\n",
	       rule != nullptr ? "not " : "", most);
	if (rule != nullptr)
		printf("# %s\n# %s\n", rule, story_text());
	printf("# %lu calls\n", calls);
	return rule != nullptr;
}
