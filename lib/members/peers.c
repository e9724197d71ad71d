/* peers.c - exchange messages with other members.
 *
 * Some messages have a gate: they are only sent when certain data are on disk
 * (core/core.h). So a request of a peer waits until the reply may be sent. If
 * an append comes before the one that precedes it, on another connection, it
 * waits and is not refused. */

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "core/pace.h"
#include "members/bootstrap.h"
#include "members/contact.h"
#include "members/exchange.h"
#include "members/incarnations.h"
#include "members/members.h"
#include "members/peers.h"
#include "members/reach.h"
#include "members/rollback.h"
#include "members/versions.h"
#include "node/overwritten.h"
#include "node/reply.h"
#include "node/torn.h"

/* How long an early append waits if the leader is only probing, and how often
 * one that waits for room is tried again. */
#define EARLY_MS 30

/* How often within a request timeout the progress of an append is checked. */
#define PROGRESS_CHECKS 16

/* A request is answered with an error after this time, if the core has not
 * answered it. */
#define HELD_MS 60000

/* An append that came before the one that precedes it. */
struct early_append {
	struct inbound_request *request;
	struct peer_message message;
	rk_index last; /* Of the log, when `until_ms` was set. */
	uint64_t until_ms;
};

struct peers {
	struct held_list held;
	struct peer_call *appends; /* Those in flight, oldest first. */
	uint64_t checked_ms;       /* When their progress was checked. */
	struct id_set failed_once, failed_twice; /* See note_outcome(). */
	struct effect_send *gated;               /* Ascending by gate. */
	size_t gated_count;
	size_t gated_cap;
	struct early_append *early;
	size_t early_count;
	size_t early_cap;
	/* Failures during a step; the core is notified later. */
	struct event_peer_unreachable *failed;
	size_t failed_count;
	size_t failed_cap;
	/* The last body. The next stream probably needs the same. */
	struct payload *body;
	rk_index body_from;
	rk_index body_to;
	rk_term body_term;    /* The term of its last entry. */
	size_t watcher_count; /* Clients that follow the log here. */
};

void
peers_watcher_came(struct node *n)
{
	n->peers->watcher_count++;
}

void
peers_watcher_left(struct node *n)
{
	n->peers->watcher_count--;
}

struct peers *
peers_new(void)
{
	return mem_alloc(1, sizeof(struct peers));
}

void
peers_free(struct peers *p)
{
	size_t i;

	if (p == NULL)
		return;
	for (i = 0; i < p->early_count; i++)
		peer_message_close(&p->early[i].message);
	held_close(&p->held);
	payload_unref(p->body);
	mem_free(p->failed);
	mem_free(p->gated);
	mem_free(p->early);
	mem_free(p);
}

/* ---- requests that wait for the core's reply ---- */

/* The most requests of one peer. This is more than a peer normally sends at a
 * time. Each has its own connection, and the peer abandons the oldest long
 * before. */
#define HELD_MAX 128

void
held_close(struct held_list *list)
{
	mem_free(list->items);
	memset(list, 0, sizeof *list);
}

void
held_add(struct held_list *list, const struct held_request *h)
{
	list->items = mem_grow(list->items, &list->cap, list->count + 1,
			       sizeof *list->items);
	list->items[list->count++] = *h;
}

static void
take_at(struct held_list *list, size_t at, struct held_request *h)
{
	assert(at < list->count);
	*h = list->items[at];
	list->items[at] = list->items[--list->count];
}

/* Whether `reply` is the reply to `h`. */
static bool
held_is_answered(const struct held_request *h, const struct message *reply)
{
	return h->from == reply->to && h->reply == reply->type &&
	       h->stream == reply->stream && h->number == reply->request;
}

bool
held_take(struct held_list *list, const struct message *reply,
	  struct held_request *h)
{
	size_t i;

	for (i = 0; i < list->count; i++) {
		if (held_is_answered(&list->items[i], reply)) {
			take_at(list, i, h);
			return true;
		}
	}
	return false;
}

bool
held_take_expired(struct held_list *list, uint64_t now_ms,
		  struct held_request *h)
{
	size_t i;

	for (i = 0; i < list->count; i++) {
		if (list->items[i].until_ms <= now_ms) {
			take_at(list, i, h);
			return true;
		}
	}
	return false;
}

bool
held_take_crowded(struct held_list *list, rk_id from, struct held_request *h)
{
	size_t oldest = 0, count = 0, i;

	for (i = 0; i < list->count; i++) {
		const struct held_request *item = &list->items[i];

		if (item->from != from)
			continue;
		if (count == 0 || item->until_ms < list->items[oldest].until_ms)
			oldest = i;
		count++;
	}
	if (count < HELD_MAX)
		return false;
	take_at(list, oldest, h);
	return true;
}

/* A member's term is much too high, perhaps because of a forged message. The
 * core then ignores its messages, and it ignores those of the others: an
 * operator must act. */
static void
report_far_term(struct node *n, const struct message *m)
{
	char why[256];

	snprintf(why, sizeof why,
		 "it is in term %" PRIu64 ", too far ahead of %" PRIu64
		 " to be plausible; save the entries that only one of them has "
		 "(raft-dump), remove the member whose term differs, empty its "
		 "directory and add it again",
		 m->term, core_term(n->core));
	contact_lost(n, m->from, why);
}

/* ---- outgoing requests ---- */

/* A request that was sent. */
struct peer_call {
	struct node *node;
	struct exchange sent;
	uint64_t stream;
	uint64_t number;
	uint64_t sent_ms;
	/* The rest is only for appends. */
	struct peer_call *next;
	struct outbound_call *call;
	rk_term term;
	rk_index end;   /* The entry after its last one. */
	bool is_stale;  /* The stream has started again. */
	bool continues; /* It was sent behind another one. */
	bool has_moved;
};

/* The pointer to `c` in the list of appends; NULL is after the last. */
static struct peer_call **
place_of(struct peers *p, const struct peer_call *c)
{
	struct peer_call **at = &p->appends;

	while (*at != c)
		at = &(*at)->next;
	return at;
}

/* Add an append to those in flight. Returns whether it continues them. */
static bool
add_append(struct peers *p, struct peer_call *call, const struct message *m)
{
	bool continues = false;
	struct peer_call *c;

	for (c = p->appends; c != NULL; c = c->next) {
		if (c->sent.to == m->to)
			continues = !c->is_stale && c->stream == m->stream &&
				    c->end == m->as.append.prev.index + 1 &&
				    m->held.index == 0;
	}
	for (c = p->appends; c != NULL && !continues; c = c->next)
		c->is_stale |= c->sent.to == m->to;
	call->continues = continues;
	call->term = m->term;
	call->end = m->as.append.prev.index + 1 + m->as.append.count;
	*place_of(p, NULL) = call;
	return continues;
}

/* When to check the appends next; 0: never. Most are answered before that. */
static uint64_t
progress_due_ms(const struct node *n)
{
	const struct peers *p = n->peers;

	if (p->appends == NULL)
		return 0;
	return (p->appends->sent_ms > p->checked_ms ? p->appends->sent_ms
						    : p->checked_ms) +
	       n->settings.core.request_timeout_ms / PROGRESS_CHECKS + 1;
}

/* Entries that have moved twice in vain may do so for ever. Clients must not
 * take that for progress. */
static void
note_outcome(struct peers *p, const struct peer_call *c, bool is_answered)
{
	if (is_answered) {
		id_set_remove(&p->failed_once, c->sent.to);
		id_set_remove(&p->failed_twice, c->sent.to);
	} else if (c->has_moved && !c->continues &&
		   !id_set_add(&p->failed_once, c->sent.to)) {
		id_set_add(&p->failed_twice, c->sent.to);
	}
}

static void
step_progress(struct node *n, struct peer_call *c)
{
	const uint64_t moved_ms = outbound_moved_ms(c->call);
	const char *url = members_url(n, c->sent.to);
	struct event ev = {
		.type = EVENT_PEER_PROGRESS,
		.as.progress = {.peer = c->sent.to,
				.request = c->number,
				.moved_ms = moved_ms < n->now_ms ? moved_ms
								 : n->now_ms,
				.is_narrow = url != NULL &&
					     outbound_is_narrow(n->out, url)}};

	if (moved_ms <= c->sent_ms)
		return;
	c->has_moved = true;
	if (!id_set_contains(&n->peers->failed_twice, c->sent.to))
		exchange_note_moved(n, &c->sent, ev.as.progress.moved_ms);
	node_step(n, &ev, NULL);
}

/* Tell the core which appends are moving. Cancel large ones that it has given
 * up, as they could occupy a narrow link for minutes. */
static void
check_progress(struct node *n)
{
	struct peer_call *c, *next;

	if (progress_due_ms(n) == 0 || progress_due_ms(n) > n->now_ms)
		return;
	n->peers->checked_ms = n->now_ms;
	for (c = n->peers->appends; c != NULL; c = next) {
		next = c->next;
		c->is_stale |=
			!node_is_leader(n) || c->term != core_term(n->core);
		if (!c->is_stale)
			step_progress(n, c);
		else if (c->sent.bytes > PACE_LEAST_BYTES)
			outbound_cancel(c->call);
	}
}

/* A request has failed. peer_calls_tick() notifies the core, as this may be
 * called during a step. Request 0: all connections to that member are
 * closed. */
static void
peer_call_failed(struct node *n, rk_id to, uint64_t stream, uint64_t number)
{
	struct peers *p = n->peers;

	p->failed = mem_grow(p->failed, &p->failed_cap, p->failed_count + 1,
			     sizeof *p->failed);
	p->failed[p->failed_count++] = (struct event_peer_unreachable){
		.peer = to, .stream = stream, .request = number};
}

static void
peer_calls_tick(struct node *n)
{
	struct event ev = {.type = EVENT_PEER_UNREACHABLE};
	struct peers *p = n->peers;

	while (p->failed_count != 0) {
		ev.as.unreachable = p->failed[--p->failed_count];
		node_step(n, &ev, NULL);
	}
}

static void
receive(struct node *n, const struct peer_call *c, struct peer_message *m)
{
	struct event ev = {.type = EVENT_RECEIVE, .as.receive = &m->message};
	int rc = CORE_OK;

	versions_note(n, c->sent.to, m->knows);
	space_heard(n, c->sent.to, m->is_full);
	torn_hear(n, m);
	if (m->message.type == MESSAGE_HEARTBEAT_REPLY) {
		states_heard(n, m);
		keep_compare_heard(n, m);
		reach_hear(n, m);
	}
	rollback_compare(n, m);
	if (!bootstrap_hold_vote(n, &m->message) &&
	    members_may_step_reply(n, &m->message) &&
	    !witness_discards(n, &m->message))
		rc = node_step(n, &ev, NULL);
	if (rc == CORE_INVALID)
		report_far_term(n, &m->message);
	else
		contact_found(n, m->message.from);
}

/* Whether a failed request shows that its member cannot be reached. */
static bool
is_out_of_reach(const struct node *n, const struct peer_call *c,
		enum outbound_outcome outcome)
{
	struct core_status s;
	size_t i;

	/* The connection of a stale append may have been closed on purpose. */
	if (outcome == OUTBOUND_CUT)
		return !c->is_stale;
	if (outcome == OUTBOUND_OK)
		return true;
	/* Later heartbeats may be answered while a request loses its packets or
	 * waits for a handshake. */
	core_status(n->core, &s);
	for (i = 0; i < s.stream_count; i++) {
		if (s.streams[i].peer != c->sent.to)
			continue;
		/* Older connections outlast a certificate. For a voter, reach.c
		 * reports that new ones fail. */
		if (outcome == OUTBOUND_DISTRUSTED)
			return !s.streams[i].voter ||
			       s.streams[i].contact_ms +
					       n->settings.core
						       .election_timeout_min_ms <=
				       n->now_ms;
		return s.streams[i].contact_ms <=
		       c->sent_ms + n->settings.core.heartbeat_interval_ms;
	}
	return true;
}

static void
note_failure(struct node *n, const struct peer_call *c,
	     enum outbound_outcome outcome, const char *why)
{
	if (!is_out_of_reach(n, c, outcome))
		return;
	if (outcome == OUTBOUND_DISTRUSTED)
		contact_distrusted(n, c->sent.to, c->sent_ms, why);
	else
		contact_failed(n, c->sent.to, c->sent_ms, why);
}

static void
on_reply(void *user, struct outbound_call *call,
	 const struct outbound_reply *reply)
{
	struct peer_call *c = user;
	struct node *n = c->node;
	struct peer_message m;
	struct rk_error err;

	(void)call;
	if (c->sent.type == MESSAGE_APPEND) {
		*place_of(n->peers, c) = c->next;
		note_outcome(n->peers, c, reply->status == 200);
	}
	if (reply->outcome == OUTBOUND_CANCELLED) {
		mem_free(c);
		return;
	}
	if (exchange_end(n, &c->sent, reply, &m, &err) == RK_OK) {
		if (c->sent.type != MESSAGE_APPEND)
			clocks_heard(n, c->sent.to, reply);
		receive(n, c, &m);
		peer_message_close(&m);
	} else if (reply->outcome == OUTBOUND_OK &&
		   reply->status == problem_status(PROBLEM_DISK_FULL)) {
		space_heard(n, c->sent.to, true);
		peer_call_failed(n, c->sent.to, c->stream, c->number);
	} else {
		if (reply->outcome == OUTBOUND_OK && reply->status != 200)
			members_note_refusal(n, c->sent.to, reply->body,
					     err.text);
		note_failure(n, c, reply->outcome, err.text);
		peer_call_failed(n, c->sent.to, c->stream, c->number);
	}
	peer_calls_tick(n);
	mem_free(c);
}

/* Build the body of an append, its canonical lines. All streams can share
 * it. */
static struct payload *
append_body(struct node *n, const struct message_append *a,
	    struct rk_error *err)
{
	rk_index from = a->prev.index + 1, to = from + a->count;
	rk_term term = a->runs[a->run_count - 1].term;
	struct peers *p = n->peers;
	struct bytes lines = {0};
	struct payload *body;
	rk_index next = from;
	enum rk_code rc;

	if (p->body != NULL && p->body_from == from && p->body_to == to &&
	    p->body_term == term)
		return payload_ref(p->body);
	body = tail_share(&n->tail, from, to);
	while (body == NULL && next < to) {
		rc = node_read_lines(n, next, to, SIZE_MAX, &lines, &next, err);
		if (rc) {
			bytes_close(&lines);
			return NULL;
		}
	}
	payload_unref(p->body);
	p->body = body != NULL ? body : payload_new_take(&lines);
	p->body_from = from;
	p->body_to = to;
	p->body_term = term;
	return payload_ref(p->body);
}

static void
peer_call(struct node *n, const struct effect_send *send)
{
	const struct message *m = &send->message;
	struct exchange_request request = {
		.message = m,
		.stall_ms = send->deadline_ms > n->now_ms
				    ? send->deadline_ms - n->now_ms
				    : 1,
		.done = on_reply,
	};
	struct peer_call *call;
	struct rk_error err;

	if (members_url(n, m->to) == NULL ||
	    (m->type == MESSAGE_VOTE && !members_try_campaign(n))) {
		peer_call_failed(n, m->to, m->stream, m->request);
		return;
	}
	if (m->type == MESSAGE_APPEND && m->as.append.count != 0) {
		request.payload = append_body(n, &m->as.append, &err);
		if (request.payload == NULL) {
			/* RK_ABSENT: the entries were compacted meanwhile, and
			 * the stream will notice. After other errors the log
			 * cannot be read, and only another leader can send
			 * these entries. */
			if (err.code != RK_ABSENT)
				node_retire(n, &err);
			peer_call_failed(n, m->to, m->stream, m->request);
			return;
		}
	}
	call = mem_alloc(1, sizeof *call);
	*call = (struct peer_call){.node = n,
				   .stream = m->stream,
				   .number = m->request,
				   .sent_ms = n->now_ms};
	request.user = call;
	if (m->type == MESSAGE_APPEND && add_append(n->peers, call, m))
		request.order = OUTBOUND_SHOULD_FOLLOW;
	call->call = exchange_begin(n, &call->sent, &request);
	payload_unref(request.payload);
}

/* ---- outgoing replies ---- */

void
peers_reply(struct node *n, const struct message *reply)
{
	struct peer_identity self = n->self;
	struct message m = *reply;
	struct bytes body = {0};
	struct held_request h;

	if (!held_take(&n->peers->held, reply, &h))
		/* The request was answered already, because it had expired. */
		return;
	if (m.type == MESSAGE_APPEND_REPLY)
		m.as.append_reply.is_watched = n->peers->watcher_count > 0;
	self.contacts = reach_contacts(n, m.type);
	self.committed = h.committed;
	rollback_describe(n, &m);
	peer_encode(&body, &self, &m, (struct slice){0});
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

/* ---- incoming requests ---- */

/* The core has not answered in time, or the disk hangs. Answer with an error,
 * and drop the reply that may still wait for the disk. */
static void
expire_held(struct node *n, const struct held_request *h)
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
hold(struct node *n, struct inbound_request *r, const struct peer_message *pm)
{
	const struct message *m = &pm->message;
	struct held_list *held = &n->peers->held;
	struct held_request oldest, h = {.request = r,
					 .reply = message_reply_to(m->type),
					 .from = m->from,
					 .stream = m->stream,
					 .number = m->request,
					 .committed = rollback_recall(n, pm),
					 .until_ms = n->now_ms + HELD_MS};

	if (held_take_crowded(held, m->from, &oldest))
		expire_held(n, &oldest);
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
keep_body(struct inbound_request *r, struct peer_message *pm,
	  struct step_lines *lines)
{
	struct bytes body = {0};
	size_t head;

	if (pm->expanded.len != 0) {
		lines->payload = payload_new_take(&pm->expanded);
		return;
	}
	head = (size_t)(pm->body.data - inbound_body(r).data);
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

	torn_hear(n, pm);
	if (space_refuse_append(n, r, m, pm->body) ||
	    overwritten_refuse(n, r, m))
		return;
	if (rollback_is_fork(n, pm)) {
		hold(n, r, pm);
		return;
	}
	if (m->type == MESSAGE_APPEND) {
		lines.first = m->as.append.prev.index + 1;
		lines.count = m->as.append.count;
		lines.sizes = m->as.append.sizes;
		if (pm->body.len >= KEEP_LINES_BYTES)
			keep_body(r, pm, &lines);
	}
	hold(n, r, pm);
	rc = node_step(n, &ev, &(struct step_extra){.lines = &lines});
	payload_unref(lines.payload);
	if (rc != 0)
		refuse(n, m, rc);
	else if (m->type != MESSAGE_VOTE && m->term > core_term(n->core))
		/* The core adopts a leader's term if it is plausible. */
		report_far_term(n, m);
	if (m->type == MESSAGE_HEARTBEAT && m->from == core_leader(n->core)) {
		n->self.to_forget = pm->to_forget;
		n->told_commit = pm->committed;
		keep_compare_heard(n, pm);
		reach_hear(n, pm);
	}
	if (rc == 0)
		witness_hear(n, pm);
}

/* Whether this is a witness that must drop old entries before it takes these.
 */
static bool
lacks_room(struct node *n, const struct peer_message *m)
{
	return n->settings.witness != 0 && m->message.type == MESSAGE_APPEND &&
	       m->body.len != 0 && witness_lacks_room(n, m->body.len);
}

/* Begin the wait of an early append. Unless the leader probes, the appends
 * before it are on their way. The answer must come before the leader gives
 * up. */
static void
begin_wait(const struct node *n, struct early_append *e)
{
	e->last = core_last(n->core).index;
	e->until_ms = n->now_ms +
		      (e->message.message.held.index != 0
			       ? EARLY_MS
			       : n->settings.core.request_timeout_ms * 3 / 4);
}

/* Handle early appends, if those before them have come meanwhile. */
static void
retry_early(struct node *n)
{
	struct peers *p = n->peers;
	struct early_append e;
	size_t i = 0;

	while (i < p->early_count) {
		if (p->early[i].last < core_last(n->core).index)
			begin_wait(n, &p->early[i]);
		e = p->early[i];
		if (lacks_room(n, &e.message)) {
			p->early[i++].until_ms = n->now_ms + EARLY_MS;
			continue;
		}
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
	       m->from == core_leader(n->core) && m->as.append.count != 0 &&
	       m->as.append.prev.index > core_last(n->core).index &&
	       n->peers->early_count < n->settings.core.max_inflight_requests;
}

/* Whether to accept the request; if not, it is answered. */
static bool
admit(struct node *n, struct inbound_request *r, const struct peer_message *m)
{
	enum problem_kind kind;
	struct rk_error err;
	char why[256];

	if (!inbound_speaks_for(r, m->message.from))
		reply_problem(n, r, PROBLEM_FORBIDDEN, NULL,
			      "this needs the certificate of member %" PRIu64,
			      m->message.from);
	else if (versions_accept(n, m->message.from, m->knows, &err))
		reply_problem(n, r, PROBLEM_CONFLICT, err.hint, "%s", err.text);
	else if (!members_accept_request(n, m, &kind, why))
		reply_problem(n, r, kind, NULL, "%s", why);
	else
		return true;
	return false;
}

void
peers_handle(struct node *n, struct inbound_request *r)
{
	struct peers *p = n->peers;
	struct peer_message m;

	if (!exchange_receive(n, r, &m))
		return;
	if (!admit(n, r, &m)) {
		peer_message_close(&m);
		return;
	}
	/* If this connection closes, that member has probably exited. */
	if (m.message.type == MESSAGE_HEARTBEAT)
		inbound_mark(r, m.message.from);
	/* A witness must know what its leader can do: see api/relay.c. */
	if (n->settings.witness != 0 && m.message.term == core_term(n->core) &&
	    m.message.from == core_leader(n->core))
		versions_note(n, m.message.from, m.knows);
	if (lacks_room(n, &m) &&
	    p->early_count >= n->settings.core.max_inflight_requests) {
		reply_problem(n, r, PROBLEM_BUSY, NULL,
			      "the witness is still dropping old entries");
		peer_message_close(&m);
		return;
	}
	if (is_early(n, &m.message) || lacks_room(n, &m)) {
		p->early = mem_grow(p->early, &p->early_cap, p->early_count + 1,
				    sizeof *p->early);
		p->early[p->early_count] =
			(struct early_append){.request = r, .message = m};
		begin_wait(n, &p->early[p->early_count++]);
		return;
	}
	step_message(n, r, &m);
	peer_message_close(&m);
	retry_early(n);
}

void
peers_gone(void *node, uint64_t peer)
{
	/* peers_tick() notifies the core. */
	peer_call_failed(node, peer, 0, 0);
}

/* ---- time ---- */

void
peers_tick(struct node *n)
{
	struct held_request h;

	check_progress(n);
	peer_calls_tick(n);
	retry_early(n);
	while (held_take_expired(&n->peers->held, n->now_ms, &h))
		expire_held(n, &h);
}

uint64_t
peers_deadline_ms(const struct node *n)
{
	const struct peers *p = n->peers;
	uint64_t deadline = progress_due_ms(n);
	size_t i;

	if (p->failed_count != 0)
		return n->now_ms;
	for (i = 0; i < p->early_count; i++) {
		if (deadline == 0 || p->early[i].until_ms < deadline)
			deadline = p->early[i].until_ms;
	}
	return deadline;
}

void
peers_stop(struct node *n)
{
	struct peers *p = n->peers;

	while (p->held.count != 0)
		reply_problem(n, p->held.items[--p->held.count].request,
			      PROBLEM_SHUTTING_DOWN, NULL, "shutting down");
	while (p->early_count != 0) {
		struct early_append *e = &p->early[--p->early_count];

		reply_problem(n, e->request, PROBLEM_SHUTTING_DOWN, NULL,
			      "shutting down");
		peer_message_close(&e->message);
	}
}
