/* queue_call.c - a client's request for a group, on its way through the leader.
 */

#include "member/api/queue_call.h"

#include "base/error.h"
#include "base/mem.h"
#include "member/api/append_keyed.h"
#include "member/api/proxy.h"
#include "member/api/rights.h"
#include "member/api/waiter.h"
#include "member/cluster/read_index.h"
#include "member/queue/job_key.h"
#include "member/reply/reply.h"

/* How long a request may wait for the writes before it. */
#define PATIENCE_MS 10000

struct call_waiter {
	struct waiter held;
	struct queue_call *call; /* Null: it was passed on. */
};

/* ---- reading a request ---- */

bool
queue_call_read_group(struct node *n, struct inbound_request *r,
		      char group[LIMIT_KEY_BYTES + 1])
{
	const char *const name = reply_request_parameter(r);
	const size_t len = strlen(name);
	struct rk_error err;
	enum rk_code rc = key_check(name, len, &err);

	if (!rc && name[0] == KEY_RESERVED)
		rc = error_set(&err, RK_USAGE,
			       "'%.60s' begins with @, which is reserved for "
			       "raftkit's own keys",
			       name);
	if (!rc && len > JOB_KEY_GROUP_BYTES)
		rc = error_set(&err, RK_USAGE,
			       "the name of a group has at most %zu bytes",
			       JOB_KEY_GROUP_BYTES);
	if (rc)
		reply_error(n, r, PROBLEM_BAD_REQUEST, &err);
	else
		memcpy(group, name, len + 1);
	return !rc;
}

bool
queue_call_check_name(struct node *n, struct inbound_request *r,
		      const char *group)
{
	struct key_pattern folder = {.is_prefix = true};
	char key[JOB_KEY_BYTES];
	struct who client;

	inbound_client(r, &client);
	if (client.keys[0] == '\0')
		return true;
	folder.len = job_key_join(key, KEY_ATTEMPTS, group, "/").len;
	memcpy(folder.text, key, folder.len);
	return rights_check_key(n, r, &client,
				job_key_join(key, KEY_POSITIONS, group, "")) &&
	       rights_check_pattern(n, r, &client, &folder, true);
}

bool
queue_call_check_selection(struct node *n, struct inbound_request *r,
			   const char *group)
{
	struct rk_error err;
	struct who client;
	enum rk_code rc;

	inbound_client(r, &client);
	if (client.keys[0] == '\0')
		return true;
	rc = rights_allow_selection(n, client.keys, slice_of(group), &err);
	if (rc == RK_DENIED)
		rights_refuse_selection(n, r, slice_of(group));
	else if (rc)
		reply_error(n, r, PROBLEM_NO_LEADER, &err);
	return !rc;
}

enum rk_code
queue_call_read(const struct inbound_request *r, const char *name,
		enum rk_quantity what, uint64_t most, uint64_t *value,
		struct rk_error *err)
{
	const char *const text = inbound_query(r, name);

	if (text == nullptr)
		return RK_OK;
	if (rk_quantity_read(what, text, value, err))
		return error_wrap(err, "%s", name);
	if (*value <= most)
		return RK_OK;
	return error_set(err, RK_USAGE, "%s=%.40s: at most %" PRIu64 "%s", name,
			 text, what == RK_DURATION ? most / 1000 : most,
			 what == RK_DURATION ? "s" : "");
}

void
queue_call_refuse(struct node *n, struct inbound_request *r,
		  const struct rk_error *err)
{
	reply_error(n, r,
		    err->code == RK_ABSENT     ? PROBLEM_NOT_FOUND
		    : err->code == RK_REJECTED ? PROBLEM_CONFLICT
		    : err->code == RK_FAILED   ? PROBLEM_INTERNAL
					       : PROBLEM_NO_LEADER,
		    err);
}

/* ---- waiting ---- */

void
queue_call_free(struct queue_call *c)
{
	if (c->route->close != nullptr)
		c->route->close(c);
	mem_free(c);
}

static void
free_waiter(struct node *n, struct waiter *held)
{
	struct call_waiter *const w = (struct call_waiter *)held;

	(void)n;
	if (w->call != nullptr)
		queue_call_free(w->call);
	mem_free(w);
}

static void
wait_as(struct node *n, struct queue_call *c, const struct waiter_type *type)
{
	struct call_waiter *const w = mem_alloc(1, sizeof *w);

	w->held = (struct waiter){.type = type,
				  .request = c->http,
				  .until_ms = c->request.until_ms};
	w->call = c;
	waiter_add(n, n->waiters, &w->held);
}

static void
refuse_as_unknown(struct node *n, const struct queue_call *c, const char *why)
{
	reply_problem(n, c->http, PROBLEM_OUTCOME_UNKNOWN,
		      c->route->is_repeatable
			      ? "it is safe to repeat this request"
			      : nullptr,
		      "%s", why);
}

/* Whether the call may go on here. If not, it is passed on or answered. */
static bool
is_here(struct node *n, const struct queue_call *c)
{
	if (c->route->is_repeatable || !c->request.has_written)
		return proxy_check_leader(n, c->http, c->route->handle);
	if (witness_serves(n) && !n->ending.is_stopping)
		return true;
	refuse_as_unknown(n, c, "the leader has changed during the request");
	return false;
}

static bool
is_in_time(struct node *n, const struct queue_call *c)
{
	if (n->now_ms < c->request.until_ms)
		return true;
	refuse_as_unknown(n, c,
			  "the leader could not finish this request in time");
	return false;
}

/* ---- after the decision ---- */

/* An entry that this member has proposed after the request arrived, and that is
 * committed, proves as much as a round of ReadIndex. */
static bool
is_confirmed(struct node *n, struct queue_call *c)
{
	return (c->term == core_term(n->core) &&
		machine_applied(n->machine) > c->came_after) ||
	       read_index_confirms(n, &c->round);
}

/* True: the call is over. */
static bool
answer(struct node *n, struct queue_call *c)
{
	if (!is_here(n, c))
		return true;
	if (!is_confirmed(n, c))
		return !is_in_time(n, c);
	if (!c->is_refused)
		return c->route->answer(n, c);
	reply_error(n, c->http, c->request.problem, &c->request.why);
	return true;
}

static bool
advance_answer(struct node *n, struct waiter *held)
{
	return answer(n, ((struct call_waiter *)held)->call);
}

static uint64_t
answer_deadline_ms(const struct node *n, const struct waiter *held)
{
	const struct queue_call *const c =
		((const struct call_waiter *)held)->call;

	(void)n;
	return c->answer_ms != 0 ? c->answer_ms : held->until_ms;
}

static void
end(struct node *n, struct queue_request *q, enum queue_verdict verdict)
{
	static const struct waiter_type type = {
		advance_answer, answer_deadline_ms, free_waiter};
	struct queue_call *const c = (struct queue_call *)q;

	c->is_refused = verdict == QUEUE_REFUSED;
	if (verdict == QUEUE_ELSEWHERE) {
		if (is_here(n, c))
			refuse_as_unknown(n, c, "the leader has been removed");
	} else if (c->is_refused && q->why.code != RK_ABSENT) {
		reply_error(n, c->http, q->problem, &q->why);
	} else if (!answer(n, c)) {
		/* A deposed leader must not say that a group is absent. */
		wait_as(n, c, &type);
		return;
	}
	queue_call_free(c);
}

/* ---- before the decision ---- */

static bool
has_left(const struct queue_request *q)
{
	return inbound_has_left(((const struct queue_call *)q)->http);
}

static void
free_request(struct queue_request *q)
{
	queue_call_free((struct queue_call *)q);
}

/* Submit the call if the version allows it. `*is_answered`: the call was
 * refused. */
static bool
submit(struct node *n, struct queue_call *c, bool *is_answered)
{
	static const struct queue_client client = {end, has_left, free_request};

	*is_answered = false;
	if (!keyed_may_use(n, c->http, true, is_answered))
		return false;
	c->request.client = &client;
	queues_submit(n, c->group, &c->request);
	return true;
}

static bool
advance_version(struct node *n, struct waiter *held)
{
	struct call_waiter *const w = (struct call_waiter *)held;
	bool is_answered;

	if (!is_here(n, w->call) || !is_in_time(n, w->call))
		return true;
	if (!submit(n, w->call, &is_answered))
		return is_answered;
	w->call = nullptr;
	return true;
}

static uint64_t
version_deadline_ms(const struct node *n, const struct waiter *held)
{
	(void)held;
	return n->now_ms + KEYED_RAISE_MS;
}

void
queue_call_begin(struct node *n, struct queue_call *c)
{
	static const struct waiter_type type = {
		advance_version, version_deadline_ms, free_waiter};
	bool is_answered;

	c->came_ms = n->now_ms;
	c->came_after = core_last(n->core).index;
	c->term = core_term(n->core);
	c->request.until_ms = n->now_ms + PATIENCE_MS;
	if (submit(n, c, &is_answered))
		return;
	if (is_answered)
		queue_call_free(c);
	else
		wait_as(n, c, &type);
}
