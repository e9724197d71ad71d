/* claims_api.c - POST /v1/claims/GROUP: the step of a worker. */

#include "member/api/claims_api.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "member/api/proxy.h"
#include "member/api/rights.h"
#include "member/api/waiter.h"
#include "member/cluster/read_index.h"
#include "member/node/reply.h"
#include "member/queue/dispatch.h"
#include "records/group_key.h"

/* How long a step may wait for the writes before it. */
#define PATIENCE_MS 10000

/* When to look again if no entry is applied, as after a write was dropped. */
#define LOOK_MS 50

struct claims_api {
	/* Not in n->waiters, as they are decided before entries are proposed.
	 */
	struct waiter_list requests;
	struct dispatch dispatch;
	rk_index applied; /* In the last tick. */
};

struct claim_request {
	struct waiter held;
	struct dispatch_order order;
	bool is_new;
};

/* A request that is decided, and waits for a round of cluster/read_index.c. */
struct claim_answer {
	struct waiter held;
	struct dispatch_order order;
	uint64_t round;
};

/* ---- reading a request ---- */

static bool
read_number(const struct inbound_request *r, const char *name, uint64_t *n)
{
	const char *text = inbound_query(r, name);

	return text == NULL ||
	       bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, n);
}

static bool
read_order(const struct inbound_request *r, struct dispatch_order *o)
{
	const char *group = request_parameter(r);
	const char *name = inbound_query(r, "name");
	struct position_step *s = &o->step;
	size_t count;

	snprintf(o->group, sizeof o->group, "%s", group);
	s->takes_over = inbound_query(r, "former") != NULL;
	return name != NULL && strchr(name, '/') == NULL &&
	       snprintf(o->lease, sizeof o->lease, KEY_WORKERS "%s/%s", group,
			name) < (int)sizeof o->lease &&
	       key_is_valid(o->lease, strlen(o->lease)) &&
	       read_number(r, "selection", &o->selection) &&
	       read_number(r, "worker", &s->worker) &&
	       read_number(r, "take", &s->take) &&
	       read_number(r, "former", &s->former) &&
	       read_number(r, "seen", &s->seen) &&
	       position_parse_ranges(inbound_query(r, "old"), &s->old, 1,
				     &count) &&
	       position_parse_ranges(inbound_query(r, "parts"), s->parts,
				     POSITION_STEP_PARTS, &s->part_count) &&
	       position_step_is_valid(s);
}

/* If the client lacks the group, answer the request and return false. */
static bool
check_rights(struct node *n, struct inbound_request *r, const char *group)
{
	char key[2 * LIMIT_KEY_BYTES];
	struct who client;

	inbound_client(r, &client);
	snprintf(key, sizeof key, KEY_POSITIONS "%s", group);
	return client.keys[0] == '\0' ||
	       rights_check_key(n, r, &client, slice_of(key));
}

/* ---- answering it ---- */

/* Whether `w` may go on waiting here. If not, it is forwarded or answered. */
static bool
may_wait(struct node *n, struct waiter *w)
{
	if (!proxy_check_leader(n, w->request, claims_api_handle))
		return false;
	if (!waiter_is_expired(n, w))
		return true;
	reply_problem(n, w->request, PROBLEM_OUTCOME_UNKNOWN,
		      "it is safe to repeat this request",
		      "the leader could not finish this step in time");
	return false;
}

static void
answer(struct node *n, struct inbound_request *r,
       const struct dispatch_order *o)
{
	struct bytes body = {.data = NULL};
	struct rk_error err;

	if (dispatch_report(n, o, &body, &err))
		reply_error(n, r, PROBLEM_CONFLICT, &err);
	else
		reply_send(n, r, 200, "application/json", &body);
}

static bool
advance_answer(struct node *n, struct waiter *held)
{
	struct claim_answer *a = (struct claim_answer *)held;

	if (!may_wait(n, held))
		return true;
	if (!read_index_confirms(n, &a->round))
		return false;
	answer(n, held->request, &a->order);
	return true;
}

/* A deposed leader would show a range that the worker has given up. */
static void
answer_when_confirmed(struct node *n, const struct claim_request *q)
{
	static const struct waiter_type type = {.advance = advance_answer};
	struct claim_answer *a = mem_alloc(1, sizeof *a);

	a->held = (struct waiter){.type = &type,
				  .request = q->held.request,
				  .until_ms = q->held.until_ms};
	a->order = q->order;
	(void)read_index_confirms(n, &a->round);
	waiter_add(n, n->waiters, &a->held);
}

/* A claim shows where the selected entries are, so a limited client must have
 * them all. It gets no 403 here: its worker learns the cause from a read. */
static enum dispatch_result
apply(struct node *n, struct claim_request *q, struct rk_error *why)
{
	struct who client;

	inbound_client(q->held.request, &client);
	if (client.keys[0] != '\0' && q->order.step.take > 0 &&
	    rights_allow_selection(n, client.keys, slice_of(q->order.group),
				   why)) {
		error_set(why, RK_REJECTED,
			  "the client may lack keys that the group selects");
		return DISPATCH_REFUSED;
	}
	return dispatch_apply(n, &n->claims_api->dispatch, &q->order, why);
}

static bool
advance(struct node *n, struct waiter *held)
{
	struct claim_request *q = (struct claim_request *)held;
	struct claims_api *c = n->claims_api;
	enum dispatch_result result;
	struct rk_error why;

	if (!may_wait(n, held))
		return true;
	if (c->requests.is_spent)
		return false;
	q->is_new = false;
	result = apply(n, q, &why);
	waiter_list_note_work(&c->requests);
	held->is_working = result == DISPATCH_SEARCHES;
	if (result == DISPATCH_REFUSED)
		reply_error(n, held->request, PROBLEM_CONFLICT, &why);
	else if (result == DISPATCH_DONE && dispatch_is_proven(n, &q->order))
		answer(n, held->request, &q->order);
	else if (result == DISPATCH_DONE)
		answer_when_confirmed(n, q);
	return result == DISPATCH_REFUSED || result == DISPATCH_DONE;
}

static uint64_t
deadline_ms(const struct node *n, const struct waiter *held)
{
	const struct claim_request *q = (const struct claim_request *)held;

	return q->is_new || n->claims_api->applied !=
				       machine_applied(n->machine)
		       ? n->now_ms
		       : n->now_ms + LOOK_MS;
}

void
claims_api_handle(struct node *n, struct inbound_request *r)
{
	static const struct waiter_type type = {advance, deadline_ms, NULL};
	struct dispatch_order order = {.changed = 0};
	struct claim_request *q;

	if (!read_order(r, &order)) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, "use raft-each(1)",
			      "this is not the step of a worker");
		return;
	}
	if (!check_rights(n, r, order.group) ||
	    !proxy_check_leader(n, r, claims_api_handle))
		return;
	q = mem_alloc(1, sizeof *q);
	*q = (struct claim_request){
		.held = {.type = &type,
			 .request = r,
			 .until_ms = n->now_ms + PATIENCE_MS},
		.order = order,
		.is_new = true};
	waiter_add(n, &n->claims_api->requests, &q->held);
}

/* ---- as a part of the member ---- */

void
claims_api_open(struct node *n)
{
	n->claims_api = mem_alloc(1, sizeof *n->claims_api);
}

void
claims_api_close(struct node *n)
{
	waiter_list_close(n, &n->claims_api->requests);
	mem_free(n->claims_api);
}

void
claims_api_tick(struct node *n)
{
	struct claims_api *c = n->claims_api;

	c->applied = machine_applied(n->machine);
	waiter_list_advance(n, &c->requests);
	dispatch_write(n, &c->dispatch);
}

uint64_t
claims_api_deadline_ms(const struct node *n)
{
	return waiter_list_deadline_ms(n, &n->claims_api->requests);
}
