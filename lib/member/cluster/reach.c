/* reach.c - which voters can reach which, at their recorded addresses. */

#include "member/cluster/reach.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "member/cluster/contact.h"
#include "member/cluster/members.h"

/* Times, in halves of the longest election timeout. */
enum {
	/* From a good probe to the next, among three voters. Each costs a TLS
	 * handshake. */
	PERIOD = 30,
	/* A voter is missed after two failures in a row that span this time. A
	 * host that accepts the connection may only be busy. */
	PATIENCE = 3,
	BUSY_PATIENCE = 16,
	/* Without a leader's list for this long, failures are forgotten. */
	LIST_LIFE = 10,
};

/* The time for the kernel's answer doubles with this many failures. */
#define DOUBLINGS_MAX 2

/* But while connecting it is at most this. After 3 s the call fails by itself,
 * and its host would count as busy. */
#define CONNECT_WAIT_MAX_MS 2000

/* After a failure, this many probes follow without a long pause, and a voter
 * that is missed must pass them all. Over a link that loses many packets, one
 * passes now and then. */
#define SUCCESSES 3

/* A doubt is ignored for this multiple of a good probe's duration, so probes
 * take little of a narrow link or a busy host. */
#define DOUBT_FACTOR 8

/* The round trips of a probe: TCP, TLS, the request, and one to spare. */
#define PROBE_TRIPS 4

/* A gap of this many heartbeats raises a doubt about the leader. */
#define GAP_HEARTBEATS 3

/* A probe sends about six packets. If it must repeat this many, the link loses
 * far more than the 1 % that raftkit supports. */
#define RESENT_MAX 2

/* More than an Ethernet frame carries. */
#define PADDING_BYTES 1600

/* Another voter. */
struct target {
	struct node *node;
	rk_id id; /* 0: the slot is free. */
	struct outbound_call *call;
	uint64_t sent_ms;    /* When the last probe began. */
	uint64_t took_ms;    /* The usual duration of a good one. */
	uint64_t trip_ms;    /* Of the last request that it has answered. */
	uint64_t next_ms;    /* When the next one is due. */
	uint64_t failing_ms; /* When the first one that failed began. */
	unsigned failures;   /* In a row. */
	unsigned unproven;   /* Probes that it has yet to pass in a row. */
	char why[128];
	struct peer_contacts said; /* To this member as its leader. */
	bool has_said;             /* It has reported its probes. */
};

struct reach {
	/* A joint configuration has no more voters than that. */
	struct target targets[LIMIT_MEMBERS];
	struct peer_contacts own;
	struct peer_contacts list; /* The leader's. */
	uint64_t list_ms;          /* When it came; 0: never. */
	rk_term list_term;
	uint64_t term_ms; /* When the first list of that term came. */
	uint64_t due_ms;
};

void
reach_open(struct node *n)
{
	n->reach = mem_alloc(1, sizeof *n->reach);
}

void
reach_close(struct node *n)
{
	mem_free(n->reach);
}

static uint64_t
span_ms(const struct node *n, unsigned halves)
{
	return halves * n->settings.core.election_timeout_max_ms / 2;
}

/* Null: there is none. An id of 0 finds a free slot. */
static struct target *
find(const struct node *n, rk_id id)
{
	struct target *t = n->reach->targets;

	for (; t < n->reach->targets + LIMIT_MEMBERS; t++) {
		if (t->id == id)
			return t;
	}
	return nullptr;
}

static struct target *
find_leader(const struct node *n)
{
	return core_leader(n->core) != 0 ? find(n, core_leader(n->core))
					 : nullptr;
}

/* ---- the result of a probe ---- */

static bool
is_failing(const struct target *t)
{
	return t->failures != 0 ||
	       id_set_contains(&t->node->reach->own.misses, t->id);
}

static void
clear_failures(struct target *t)
{
	t->failures = 0;
	id_set_remove(&t->node->reach->own.misses, t->id);
}

/* When the next probe of a sound voter is due. More voters are probed less
 * often each, so that their number does not raise a member's traffic. Every
 * ordered pair has its own part of the period: probes do not come all at once.
 */
static uint64_t
routine_ms(const struct target *t)
{
	const struct node *n = t->node;
	uint64_t voters = 1, own_rank = 0, rank = 0, period_ms, phase_ms,
		 latest_ms;
	const struct target *other = n->reach->targets;

	for (; other < n->reach->targets + LIMIT_MEMBERS; other++) {
		voters += other->id != 0;
		own_rank += other->id != 0 && other->id < n->self.id;
		rank += other->id != 0 && other->id < t->id;
	}
	period_ms = span_ms(n, PERIOD) * (voters > 3 ? voters - 2 : 1);
	phase_ms = n->reach->term_ms +
		   period_ms * (own_rank * (voters - 1) + rank) /
			   (voters * (voters - 1));
	latest_ms = n->now_ms + period_ms + period_ms / 2;
	return latest_ms - (latest_ms - phase_ms) % period_ms;
}

static void
succeed(struct target *t)
{
	struct node *n = t->node;

	t->unproven -= t->unproven != 0;
	if (id_set_contains(&n->reach->own.misses, t->id) && t->unproven != 0) {
		t->failures = 0;
		t->next_ms = 0;
		return;
	}
	if (id_set_contains(&n->reach->own.misses, t->id))
		contact_trace(n, t->id, TRACE_INFO,
			      "member %" PRIu64 " can be reached again", t->id);
	clear_failures(t);
	id_set_add(&n->reach->own.reaches, t->id);
	/* A follower has no other way to learn that a voter is back. */
	if (!node_is_leader(n))
		contact_found(n, t->id);
	/* One slow probe may only have lost packets. */
	t->took_ms += t->took_ms + span_ms(n, 1) / 4;
	if (t->took_ms > n->now_ms - t->sent_ms)
		t->took_ms = n->now_ms - t->sent_ms;
	t->next_ms =
		t->unproven != 0 ? n->now_ms + span_ms(n, 1) : routine_ms(t);
}

/* The leader may have to choose a successor, and needs new results for that. */
static void
renew_results(struct reach *r)
{
	size_t i;

	r->own.reaches.count = 0;
	for (i = 0; i < LIMIT_MEMBERS; i++)
		r->targets[i].next_ms = 0;
}

/* From a probe that has failed to the next. A fault that has lasted long will
 * probably stay, and the link may be full. */
static uint64_t
pause_ms(const struct target *t)
{
	const struct node *n = t->node;
	const uint64_t ms = span_ms(n, 1) + (n->now_ms - t->failing_ms) / 4;

	if (!id_set_contains(&n->reach->own.misses, t->id))
		return span_ms(n, 1);
	return ms < span_ms(n, PERIOD) ? ms : span_ms(n, PERIOD);
}

static void
fail(struct target *t, const char *why, unsigned patience)
{
	struct node *n = t->node;
	struct peer_contacts *own = &n->reach->own;

	if (!is_failing(t)) {
		t->failing_ms = t->sent_ms;
		if (t == find_leader(n))
			renew_results(n->reach);
	}
	t->failures++;
	t->unproven = SUCCESSES;
	/* Its name may have another address now. */
	outbound_resolve(n->out, members_url(n, t->id), true);
	id_set_remove(&own->reaches, t->id);
	snprintf(t->why, sizeof t->why, "%s", why);
	bytes_utf8_trim(t->why);
	if (t->failures > 1 &&
	    n->now_ms >= t->failing_ms + span_ms(n, patience) &&
	    id_set_add(&own->misses, t->id))
		contact_trace(n, t->id, TRACE_WARNING,
			      "member %" PRIu64 " is up, but cannot be reached "
			      "from here: %s",
			      t->id, t->why);
	t->next_ms = t->sent_ms + pause_ms(t);
}

static bool
names(const struct outbound_call *call, const char *header, rk_id id)
{
	const char *text = outbound_reply_header(call, header);
	rk_id named;

	return text != nullptr &&
	       bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, &named) &&
	       named == id;
}

static void
on_answer(void *user, struct outbound_call *call,
	  const struct outbound_reply *reply)
{
	struct target *t = user;
	struct rk_error err;

	t->call = nullptr;
	if (reply->outcome == OUTBOUND_CANCELLED ||
	    members_url(t->node, t->id) == nullptr)
		return;
	if (reply->outcome != OUTBOUND_OK) {
		fail(t, reply->why,
		     reply->outcome == OUTBOUND_TIMEOUT ||
				     cause_is_silence(reply->cause)
			     ? BUSY_PATIENCE
			     : PATIENCE);
	} else if (reply->status != 200 && reply->status != 503) {
		/* 503 only means that it knows no leader. */
		problem_decode(reply->status, reply->body, &err, nullptr);
		fail(t, err.text, PATIENCE);
	} else if (!names(call, "Raft-Node", t->id) ||
		   (t == find_leader(t->node) &&
		    !names(call, "Raft-Leader", t->id))) {
		/* If the leader is a clone, the original answers. */
		fail(t, "another process answers at its address", PATIENCE);
	} else {
		succeed(t);
	}
}

/* ---- probes ---- */

static void
probe(struct target *t)
{
	struct node *n = t->node;
	char padding[PADDING_BYTES];
	const char *const headers[] = {"Connection: close", padding, nullptr};

	snprintf(padding, sizeof padding, "Raft-Padding: %0*d",
		 PADDING_BYTES - 16, 0);
	t->sent_ms = n->now_ms;
	t->call = node_ask(n, (struct outbound_request){
				      .url = members_url(n, t->id),
				      .path = "/v1/leader",
				      .lane = LANE_PROBE,
				      .headers = headers,
				      .deadline_ms = span_ms(n, BUSY_PATIENCE),
				      .stall_ms = span_ms(n, BUSY_PATIENCE / 2),
				      .user = t,
				      .done = on_answer});
}

/* How long a good probe would take now. A queue that has just formed delays all
 * probes that share the link to the leader, and more probes would lengthen it.
 */
static uint64_t
expected_ms(const struct target *t)
{
	const struct target *leader = find_leader(t->node);
	const uint64_t trip_ms =
		leader != nullptr ? leader->trip_ms : t->trip_ms;

	return t->took_ms > PROBE_TRIPS * trip_ms ? t->took_ms
						  : PROBE_TRIPS * trip_ms;
}

/* What the network does to the probe in flight; null: no harm so far. A host's
 * kernel answers at once, however busy the member is. */
static const char *
find_harm(const struct target *t)
{
	const unsigned doublings =
		t->failures < DOUBLINGS_MAX ? t->failures : DOUBLINGS_MAX;
	uint64_t wait_ms = span_ms(t->node, 1U << doublings);

	if (!outbound_awaits_kernel(t->call))
		return outbound_resent(t->call) >= RESENT_MAX
			       ? "many packets are lost"
			       : nullptr;
	if (!outbound_was_sent(t->call) && wait_ms > CONNECT_WAIT_MAX_MS)
		wait_ms = CONNECT_WAIT_MAX_MS;
	if (t->node->now_ms <
	    outbound_moved_ms(t->call) + expected_ms(t) + wait_ms)
		return nullptr;
	return outbound_was_sent(t->call) ? "large packets do not arrive"
					  : OUTBOUND_CONNECT_LATE;
}

static void
stop(struct target *t)
{
	if (t->call != nullptr)
		outbound_cancel(t->call);
	clear_failures(t);
}

static void
advance(struct target *t)
{
	struct node *n = t->node;
	const struct reach *r = n->reach;
	const bool is_listed =
		t == find_leader(n) || id_set_contains(&r->list.reaches, t->id);
	const char *harm;

	if (r->list_ms == 0 || !is_listed ||
	    n->now_ms >= r->list_ms + span_ms(n, LIST_LIFE)) {
		if (is_failing(t) || t->call != nullptr ||
		    id_set_contains(&n->down, t->id))
			t->next_ms = 0;
		stop(t);
		/* The last result for a member that is down has expired. */
		if (!is_listed && n->now_ms >= t->next_ms)
			id_set_remove(&n->reach->own.reaches, t->id);
		return;
	}
	harm = t->call != nullptr ? find_harm(t) : nullptr;
	if (harm != nullptr) {
		outbound_cancel(t->call);
		fail(t, harm, PATIENCE);
	}
	if (t->call == nullptr && n->now_ms >= t->next_ms &&
	    n->now_ms < r->list_ms + span_ms(n, 1))
		probe(t);
}

static void
doubt(struct target *t)
{
	const uint64_t soon_ms = t->sent_ms + span_ms(t->node, 2) +
				 DOUBT_FACTOR * expected_ms(t);

	if (!is_failing(t) && t->call == nullptr && soon_ms < t->next_ms)
		t->next_ms = soon_ms;
}

void
reach_doubt_leader(struct node *n)
{
	if (find_leader(n) != nullptr)
		doubt(find_leader(n));
}

void
reach_note_reply(struct node *n, rk_id from, const struct outbound_reply *reply)
{
	struct target *t = find(n, from);

	if (t != nullptr)
		t->trip_ms = reply->outcome == OUTBOUND_OK
				     ? reply->elapsed_us / 1000
				     : 0;
}

/* ---- the lists ---- */

/* Give each other voter a target, if this member is a voter. */
static void
follow_voters(struct node *n)
{
	const struct configuration *c =
		&core_configuration(n->core)->configuration;
	const bool is_voter = configuration_is_voter(c, n->self.id);
	struct target *t = n->reach->targets;
	size_t i;

	for (; t < n->reach->targets + LIMIT_MEMBERS; t++) {
		if (t->id == 0 ||
		    (is_voter && configuration_is_voter(c, t->id) &&
		     members_url(n, t->id) != nullptr))
			continue;
		stop(t);
		id_set_remove(&n->reach->own.reaches, t->id);
		t->id = 0;
	}
	for (i = 0; is_voter && i < n->addresses.count; i++) {
		const rk_id id = n->addresses.members[i].id;

		if (id != n->self.id && configuration_is_voter(c, id) &&
		    find(n, id) == nullptr)
			*find(n, 0) = (struct target){.node = n, .id = id};
	}
}

static void
date_list(struct node *n)
{
	struct reach *r = n->reach;

	if (r->list_term != core_term(n->core))
		r->term_ms = n->now_ms;
	r->list_term = core_term(n->core);
	r->list_ms = n->now_ms;
}

static void
make_list(struct node *n)
{
	struct reach *r = n->reach;
	const struct core_stream_status *p;
	bool is_doubted = false;
	struct core_status s;
	struct target *t;
	uint64_t heard_ms;

	core_status(n->core, &s);
	r->list.reaches.count = 0;
	for (p = s.streams; p < s.streams + s.stream_count; p++) {
		t = find(n, p->peer);
		if (t == nullptr)
			continue;
		heard_ms = p->contact_ms != 0 ? p->contact_ms : p->since_ms;
		if (id_set_contains(&n->down, p->peer) ||
		    n->now_ms >= heard_ms + span_ms(n, 1))
			continue;
		id_set_add(&r->list.reaches, p->peer);
		is_doubted |= t->has_said &&
			      !id_set_contains(&t->said.reaches, n->self.id);
	}
	if (!is_doubted)
		id_set_add(&r->list.reaches, n->self.id);
	date_list(n);
}

void
reach_tick(struct node *n)
{
	struct reach *r = n->reach;
	size_t i;

	if (n->now_ms < r->due_ms)
		return;
	r->due_ms = n->now_ms + n->settings.core.heartbeat_interval_ms / 2;
	follow_voters(n);
	r->own.is_receiving = node_awaits_link(n, LIMIT_NUMBER);
	if (node_is_leader(n))
		make_list(n);
	for (i = 0; i < LIMIT_MEMBERS; i++) {
		if (r->targets[i].id == 0)
			continue;
		/* To the others, a lack of descriptors looks like a busy host.
		 */
		if (inbound_counts(n->in).starved_ms > r->targets[i].sent_ms)
			doubt(&r->targets[i]);
		advance(&r->targets[i]);
	}
}

const struct peer_contacts *
reach_contacts(const struct node *n, enum message_type type)
{
	const struct reach *r = n->reach;

	if (r->list_term != core_term(n->core))
		return nullptr;
	if (type == MESSAGE_HEARTBEAT)
		return &r->list;
	return type == MESSAGE_HEARTBEAT_REPLY ? &r->own : nullptr;
}

void
reach_hear(struct node *n, const struct peer_message *pm)
{
	const struct message *m = &pm->message;
	struct reach *r = n->reach;
	struct target *t = find(n, m->from);

	if (m->term != core_term(n->core) || t == nullptr)
		return;
	if (m->type == MESSAGE_HEARTBEAT_REPLY) {
		t->said = pm->contacts;
		t->has_said = pm->tells_contacts;
		return;
	}
	if (!pm->tells_contacts || t != find_leader(n))
		return;
	if ((id_set_contains(&r->list.reaches, m->from) &&
	     !id_set_contains(&pm->contacts.reaches, m->from)) ||
	    n->now_ms >
		    r->list_ms + GAP_HEARTBEATS *
					 n->settings.core.heartbeat_interval_ms)
		reach_doubt_leader(n);
	r->list = pm->contacts;
	date_list(n);
}

const struct peer_contacts *
reach_of(const struct node *n, rk_id id)
{
	static const struct peer_contacts none = {.reaches.count = 0};
	const struct target *t = find(n, id);

	if (id == n->self.id)
		return &n->reach->own;
	return t != nullptr ? &t->said : &none;
}

const char *
reach_trouble(const struct node *n, char *text, size_t size)
{
	const struct id_set *misses = &n->reach->own.misses;
	char members[SPACE_NAMES_BYTES];

	if (misses->count == 0)
		return nullptr;
	space_name_members(misses, members);
	snprintf(text, size, "cannot reach %s: %s", members,
		 find(n, misses->ids[0])->why);
	return text;
}
