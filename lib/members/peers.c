/* peers.c - exchange messages with other members.
 *
 * Some messages have a gate: they are only sent when certain data are on disk
 * (core.h). So a request of a peer waits until the reply may be sent. If an
 * append comes before the one that precedes it, on another connection, it waits
 * for a moment and is not refused. */

#include <assert.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "members/contact.h"
#include "members/founding.h"
#include "members/held.h"
#include "members/incarnations.h"
#include "members/members.h"
#include "members/peer_calls.h"
#include "members/peers.h"
#include "members/versions.h"
#include "node/reply.h"

/* How long an append may wait for the one before it. */
#define EARLY_MS 30

/* A request is answered with an error after this time, if the core has not
 * answered it. */
#define HELD_MS 60000

/* An append that came before the one that precedes it. */
struct early_append {
	struct inbound_request *request;
	struct peer_message message;
	uint64_t until_ms;
};

struct peers {
	struct held_list held;
	struct effect_send *gated; /* Ascending by gate. */
	size_t gated_count;
	size_t gated_cap;
	struct early_append *early;
	size_t early_count;
	size_t early_cap;
};

struct peers *
peers_new(void)
{
	return mem_alloc(1, sizeof(struct peers));
}

void
peers_free(struct peers *p)
{
	size_t i;

	if (!p)
		return;
	for (i = 0; i < p->early_count; i++)
		peer_message_close(&p->early[i].message);
	held_close(&p->held);
	mem_free(p->gated);
	mem_free(p->early);
	mem_free(p);
}

/* ---- replies out ---- */

void
peers_reply(struct node *n, const struct message *reply)
{
	struct message m = *reply;
	struct bytes body = {0};
	struct held_request h;

	if (!held_take(&n->peers->held, reply, &h))
		/* The request was answered already, as it was too old. */
		return;
	if (m.type == MESSAGE_APPEND_REPLY)
		m.as.append_reply.is_watched = n->watchers > 0;
	peer_encode(&body, &n->self, &m, (struct slice){0});
	inbound_reply(h.request, 200, "application/json", &body);
}

void
peers_refuse(struct node *n, const struct message *reply,
	     enum problem_kind kind, const char *why)
{
	struct held_request h;

	if (held_take(&n->peers->held, reply, &h))
		reply_problem(n, h.request, kind, NULL, "%s", why);
}

static void
send_now(struct node *n, const struct effect_send *send)
{
	if (message_is_reply(send->message.type))
		peers_reply(n, &send->message);
	else
		peer_call(n, send);
}

void
peers_send(struct node *n, const struct effect_send *send)
{
	struct peers *p = n->peers;

	if (send->gate <= n->disk.durable) {
		send_now(n, send);
		return;
	}
	/* The message is sent later, when the effects are gone, so it must not
	 * point into them. */
	assert(send->message.type != MESSAGE_APPEND);
	p->gated = mem_grow(p->gated, &p->gated_cap, p->gated_count + 1,
			    sizeof *p->gated);
	p->gated[p->gated_count++] = *send;
}

void
peers_release(struct node *n)
{
	struct peers *p = n->peers;
	size_t kept = 0, i;

	for (i = 0; i < p->gated_count; i++) {
		if (p->gated[i].gate <= n->disk.durable)
			send_now(n, &p->gated[i]);
		else
			p->gated[kept++] = p->gated[i];
	}
	p->gated_count = kept;
}

/* ---- requests in ---- */

/* The core has not answered in time, or the disk hangs. Answer with an error,
 * and drop the reply that may still wait for the disk. */
static void
give_up_held(struct node *n, const struct held_request *h)
{
	struct peers *p = n->peers;
	size_t kept = 0, i;

	for (i = 0; i < p->gated_count; i++) {
		if (!held_is_answered(h, &p->gated[i].message))
			p->gated[kept++] = p->gated[i];
	}
	p->gated_count = kept;
	reply_problem(n, h->request, PROBLEM_SHUTTING_DOWN, NULL,
		      "no answer to this message in time");
}

static void
hold(struct node *n, struct inbound_request *r, const struct message *m)
{
	struct held_list *held = &n->peers->held;
	struct held_request oldest, h = {.request = r,
					 .reply = message_reply_to(m->type),
					 .from = m->from,
					 .stream = m->stream,
					 .number = m->request,
					 .until_ms = n->now_ms + HELD_MS};

	if (held_take_crowded(held, m->from, &oldest))
		give_up_held(n, &oldest);
	held_add(held, &h);
}

static void
refuse(struct node *n, const struct message *m, int rc)
{
	struct message reply = {.type = message_reply_to(m->type),
				.from = m->to,
				.to = m->from,
				.stream = m->stream,
				.request = m->request};

	peers_refuse(n, &reply,
		     rc == CORE_INVALID ? PROBLEM_BAD_REQUEST
					: PROBLEM_SHUTTING_DOWN,
		     core_rc_text(rc));
}

/* Keep the lines of a large append in the buffer of the request, which does not
 * need it any more. */
static void
keep_body(struct inbound_request *r, const struct peer_message *pm,
	  struct step_lines *lines)
{
	size_t head = (size_t)(pm->body.data - inbound_body(r).data);
	struct bytes body = {0};

	inbound_take_body(r, &body);
	lines->lines = body.data + head;
	lines->payload = payload_new_take(&body);
}

static void
step_message(struct node *n, struct inbound_request *r, struct peer_message *pm)
{
	struct event ev = {.type = EVENT_RECEIVE, .as.receive = &pm->message};
	const struct message *m = &pm->message;
	struct step_lines lines = {.lines = pm->body.data};
	int rc;

	if (space_turn_down(n, r, m, pm->body))
		return;
	if (m->type == MESSAGE_APPEND) {
		lines.first = m->as.append.prev.index + 1;
		lines.count = m->as.append.count;
		lines.sizes = m->as.append.sizes;
		if (pm->body.len >= KEEP_LINES_BYTES)
			keep_body(r, pm, &lines);
	}
	hold(n, r, m);
	rc = node_step(n, &ev, &(struct step_extra){.lines = &lines});
	payload_unref(lines.payload);
	if (rc)
		refuse(n, m, rc);
	else
		contact_asked(n, m);
	if (m->type == MESSAGE_HEARTBEAT && m->from == core_leader(n->core))
		n->self.to_forget = pm->to_forget;
}

/* Handle early appends, if those before them have come meanwhile. */
static void
retry_early(struct node *n)
{
	struct peers *p = n->peers;
	struct early_append e;
	size_t i = 0;

	while (i < p->early_count) {
		e = p->early[i];
		if (e.message.message.as.append.prev.index >
			    core_last(n->core).index &&
		    e.until_ms > n->now_ms) {
			i++;
			continue;
		}
		p->early[i] = p->early[--p->early_count];
		step_message(n, e.request, &e.message);
		peer_message_close(&e.message);
		i = 0; /* Another one may have waited for this one. */
	}
}

static bool
is_early(const struct node *n, const struct message *m)
{
	return m->type == MESSAGE_APPEND && m->term == core_term(n->core) &&
	       m->from == core_leader(n->core) && m->as.append.count &&
	       m->as.append.prev.index > core_last(n->core).index &&
	       n->peers->early_count < n->settings.core.max_inflight_requests;
}

void
peers_handle(struct node *n, struct inbound_request *r)
{
	struct peers *p = n->peers;
	enum problem_kind kind;
	struct peer_message m;
	struct rk_error err;
	char why[256];

	if (peer_decode_request(inbound_body(r), inbound_path(r), &n->self, &m,
				&err)) {
		if (err.code == RK_DENIED)
			founding_outlived(n, inbound_body(r));
		reply_problem(n, r,
			      err.code == RK_DENIED ? PROBLEM_WRONG_CLUSTER
						    : PROBLEM_BAD_REQUEST,
			      NULL, "%s", err.text);
		return;
	}
	if (!inbound_speaks_for(r, m.message.from)) {
		reply_problem(n, r, PROBLEM_FORBIDDEN, NULL,
			      "this needs the certificate of member %" PRIu64,
			      m.message.from);
		peer_message_close(&m);
		return;
	}
	if (versions_accept(n, m.message.from, m.knows, &err)) {
		reply_problem(n, r, PROBLEM_CONFLICT, err.hint, "%s", err.text);
		peer_message_close(&m);
		return;
	}
	if (!members_let_in(n, &m, &kind, why)) {
		reply_problem(n, r, kind, NULL, "%s", why);
		peer_message_close(&m);
		return;
	}
	/* If this connection closes, that member has probably ended. */
	if (m.message.type == MESSAGE_HEARTBEAT)
		inbound_mark(r, m.message.from);
	if (is_early(n, &m.message)) {
		p->early = mem_grow(p->early, &p->early_cap, p->early_count + 1,
				    sizeof *p->early);
		p->early[p->early_count++] =
			(struct early_append){.request = r,
					      .message = m,
					      .until_ms = n->now_ms + EARLY_MS};
		return;
	}
	step_message(n, r, &m);
	peer_message_close(&m);
	retry_early(n);
}

void
peers_gone(void *node, uint64_t peer)
{
	/* peers_tick() tells the core. */
	peer_call_failed(node, peer, 0, 0);
}

/* ---- time ---- */

static void
expire_held(struct node *n)
{
	struct held_request h;

	while (held_take_expired(&n->peers->held, n->now_ms, &h))
		give_up_held(n, &h);
}

void
peers_tick(struct node *n)
{
	peer_calls_tick(n);
	retry_early(n);
	expire_held(n);
}

uint64_t
peers_deadline_ms(const struct node *n)
{
	const struct peers *p = n->peers;
	uint64_t deadline = 0;
	size_t i;

	if (peer_calls_are_due(n))
		return n->now_ms;
	for (i = 0; i < p->early_count; i++) {
		if (!deadline || p->early[i].until_ms < deadline)
			deadline = p->early[i].until_ms;
	}
	return deadline;
}

void
peers_stop(struct node *n)
{
	struct peers *p = n->peers;

	while (p->held.count)
		reply_problem(n, p->held.items[--p->held.count].request,
			      PROBLEM_SHUTTING_DOWN, NULL, "shutting down");
	while (p->early_count) {
		struct early_append *e = &p->early[--p->early_count];

		reply_problem(n, e->request, PROBLEM_SHUTTING_DOWN, NULL,
			      "shutting down");
		peer_message_close(&e->message);
	}
}
