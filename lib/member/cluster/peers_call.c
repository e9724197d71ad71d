/* peers_call.c - send requests to other members, and step the core with their
 * replies and failures. */

#include "base/mem.h"
#include "core/configuration.h"
#include "core/pace.h"
#include "member/cluster/bootstrap.h"
#include "member/cluster/contact.h"
#include "member/cluster/exchange.h"
#include "member/cluster/incarnations.h"
#include "member/cluster/members.h"
#include "member/cluster/peers_parts.h"
#include "member/cluster/reach.h"
#include "member/cluster/rollback.h"
#include "member/cluster/versions.h"
#include "member/storage/torn.h"

/* How often within a request timeout the progress of an append is checked. */
#define PROGRESS_CHECKS 16

/* Enough for a few no-ops and configurations. */
#define OWN_LINES_BYTES 2048

/* A request that was sent. */
struct peer_call {
	struct node *node;
	struct exchange sent;
	uint64_t stream;
	uint64_t number;
	uint64_t sent_ms;
	struct effect_send heartbeat; /* If it is one. */
	struct peer_call *next; /* Among the appends, or the heartbeats. */
	/* The rest is only for appends. */
	struct outbound_call *call;
	rk_term term;
	rk_index end;   /* The entry after its last one. */
	bool is_stale;  /* The stream has started again. */
	bool continues; /* It was sent behind another one. */
	bool has_moved;
};

/* The pointer to `c` in a list; null is after the last. */
static struct peer_call **
place_of(struct peer_call **at, const struct peer_call *c)
{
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

	for (c = p->appends; c != nullptr; c = c->next) {
		if (c->sent.to == m->to)
			continues = !c->is_stale && c->stream == m->stream &&
				    c->end == m->as.append.prev.index + 1 &&
				    m->held.index == 0;
	}
	for (c = p->appends; c != nullptr && !continues; c = c->next)
		c->is_stale |= c->sent.to == m->to;
	call->continues = continues;
	call->term = m->term;
	call->end = m->as.append.prev.index + 1 + m->as.append.count;
	*place_of(&p->appends, nullptr) = call;
	return continues;
}

/* When to check the appends next; 0: never. Most are answered before that. */
static uint64_t
progress_due_ms(const struct node *n)
{
	const struct peers *p = n->peers;

	if (p->appends == nullptr)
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
				.is_narrow = url != nullptr &&
					     outbound_is_narrow(n->out, url)}};

	if (moved_ms <= c->sent_ms)
		return;
	c->has_moved = true;
	if (!id_set_contains(&n->peers->failed_twice, c->sent.to))
		exchange_note_moved(n, &c->sent, ev.as.progress.moved_ms);
	node_step(n, &ev, nullptr);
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
	for (c = n->peers->appends; c != nullptr; c = next) {
		next = c->next;
		c->is_stale |=
			!node_is_leader(n) || c->term != core_term(n->core);
		if (!c->is_stale)
			step_progress(n, c);
		else if (c->sent.bytes > PACE_LEAST_BYTES)
			outbound_cancel(c->call);
	}
}

/* A request has failed. report_failures() notifies the core, as this may be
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
report_failures(struct node *n)
{
	struct event ev = {.type = EVENT_PEER_UNREACHABLE};
	struct peers *p = n->peers;

	while (p->failed_count != 0) {
		ev.as.unreachable = p->failed[--p->failed_count];
		node_step(n, &ev, nullptr);
	}
}

static void
receive(struct node *n, const struct peer_call *c, struct peer_message *m)
{
	struct event ev = {.type = EVENT_RECEIVE, .as.receive = &m->message};
	int rc = CORE_OK;

	versions_note(n, c->sent.to, m->knows);
	space_heard(n, c->sent.to, m->is_full);
	margin_heard(n, c->sent.to, m->is_at_margin, m->has_spent_margin);
	torn_hear(n, m);
	if (m->message.type == MESSAGE_HEARTBEAT_REPLY) {
		states_heard(n, m);
		keep_compare_heard(n, m);
		reach_hear(n, m);
	}
	rollback_compare(n, m);
	if (!bootstrap_hold_vote(n, &m->message) &&
	    incarnations_may_step_reply(n, &m->message) &&
	    !witness_discards(n, &m->message))
		rc = node_step(n, &ev, nullptr);
	if (rc == CORE_INVALID)
		peers_report_far_term(n, &m->message);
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
		*place_of(&n->peers->appends, c) = c->next;
		note_outcome(n->peers, c, reply->status == 200);
	} else if (c->sent.type == MESSAGE_HEARTBEAT) {
		*place_of(&n->peers->heartbeats, c) = c->next;
		reach_note_reply(n, c->sent.to, reply);
	}
	if (reply->outcome == OUTBOUND_CANCELLED) {
		mem_free(c);
		return;
	}
	if (exchange_was_too_brief(n, &c->sent, reply)) {
		if (node_is_leader(n) &&
		    c->heartbeat.message.term == core_term(n->core))
			peer_call(n, &c->heartbeat);
	} else if (exchange_end(n, &c->sent, reply, &m, &err) == RK_OK) {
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
			incarnations_note_refusal(n, c->sent.to, reply->body,
						  err.text);
		note_failure(n, c, reply->outcome, err.text);
		peer_call_failed(n, c->sent.to, c->stream, c->number);
	}
	report_failures(n);
	mem_free(c);
}

/* The room for the lines of an append. The core's own entries have size 0, so
 * they get an allowance. */
static size_t
body_room(const struct message_append *a)
{
	size_t bytes = OWN_LINES_BYTES;

	for (uint64_t i = 0; i < a->count; i++)
		bytes += a->sizes[i];
	return bytes;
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
	struct bytes lines = {};
	struct payload *body;
	rk_index next = from;
	enum rk_code rc;

	if (p->body != nullptr && p->body_from == from && p->body_to == to &&
	    p->body_term == term)
		return payload_ref(p->body);
	body = tail_share(&n->tail, from, to);
	/* Allocate once: a buffer that grows is copied, and leaves holes in
	 * the heap. */
	if (body == nullptr)
		bytes_reserve(&lines, body_room(a));
	while (body == nullptr && next < to) {
		rc = node_read_lines(n, next, to, SIZE_MAX, &lines, &next, err);
		if (rc) {
			bytes_close(&lines);
			return nullptr;
		}
	}
	payload_unref(p->body);
	p->body = body != nullptr ? body : payload_new_take(&lines);
	p->body_from = from;
	p->body_to = to;
	p->body_term = term;
	return payload_ref(p->body);
}

/* Each heartbeat in flight needs a connection, and handshakes would lengthen
 * the queue that delays them. So while they are very late, or late on a narrow
 * link, only every other one is sent. To the core, the others are lost. */
static bool
is_crowded(const struct node *n, rk_id to)
{
	const uint64_t interval_ms = n->settings.core.heartbeat_interval_ms;
	const struct peer_call *c, *oldest = nullptr, *newest = nullptr;

	for (c = n->peers->heartbeats; c != nullptr; c = c->next) {
		if (c->sent.to == to) {
			oldest = oldest != nullptr ? oldest : c;
			newest = c;
		}
	}
	return oldest != newest && n->now_ms >= oldest->sent_ms + interval_ms &&
	       n->now_ms <
		       newest->sent_ms + 2 * interval_ms - interval_ms / 8 &&
	       (n->now_ms >= oldest->sent_ms + 4 * interval_ms ||
		outbound_is_narrow(n->out, members_url(n, to)));
}

void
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

	if (members_url(n, m->to) == nullptr ||
	    (m->type == MESSAGE_VOTE && !incarnations_try_campaign(n))) {
		peer_call_failed(n, m->to, m->stream, m->request);
		return;
	}
	if (m->type == MESSAGE_HEARTBEAT && is_crowded(n, m->to))
		return;
	if (m->type == MESSAGE_APPEND && m->as.append.count != 0) {
		request.payload = append_body(n, &m->as.append, &err);
		if (request.payload == nullptr) {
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
	if (m->type == MESSAGE_HEARTBEAT) {
		call->heartbeat = *send;
		*place_of(&n->peers->heartbeats, nullptr) = call;
	}
	if (m->type == MESSAGE_APPEND && add_append(n->peers, call, m))
		request.order = OUTBOUND_SHOULD_FOLLOW;
	call->call = exchange_begin(n, &call->sent, &request);
	payload_unref(request.payload);
}

void
peers_gone(void *node, uint64_t peer)
{
	peer_call_failed(node, peer, 0, 0);
}

void
peer_calls_tick(struct node *n)
{
	check_progress(n);
	report_failures(n);
}

uint64_t
peer_calls_deadline_ms(const struct node *n)
{
	return n->peers->failed_count != 0 ? n->now_ms : progress_due_ms(n);
}
