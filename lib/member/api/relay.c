/* relay.c - pass a read on to another member, and stream the reply back. */

#include "member/api/relay.h"

#include <string.h>

#include "base/http_reply.h"
#include "base/mem.h"
#include "member/api/proxy.h"
#include "member/cluster/members.h"
#include "member/cluster/standing.h"
#include "member/reply/reply.h"

/* The most calls at a time. Each needs one of the descriptors that are kept
 * from clients. */
#define RELAYS_MAX 256

/* With this much that the client has not taken, the other member waits. */
#define WAITING_BYTES (256U << 10)

/* A witness gives up on a data member that does not lead and is silent for this
 * long. A followed log has a keepalive every 15 s. */
#define SILENT_MS 20000

/* A read that is passed on. It is freed when it has neither a call nor a
 * stream. */
struct relay {
	struct node *node;
	struct relay *next;
	struct inbound_request *request; /* Null: the reply has begun. */
	struct inbound_stream *stream;
	struct outbound_call *call; /* Null: it has ended. */
	int status;
	uint64_t length;      /* Of the reply's body; 0: not known. */
	struct bytes headers; /* Of the reply, as lines. */
	struct bytes waiting; /* What the client has not taken yet. */
	bool is_paused;
	bool is_cut;
	rk_id sender; /* From the head of the reply; 0: it names none. */
	/* The rest is for a witness. */
	rk_id to;     /* The data member that it asks; 0: not a witness. */
	rk_id leader; /* The data member that led then, or 0. */
	size_t tries;
	uint64_t heard_ms; /* When the call began, or last had data. */
	bool can_resume; /* The client follows the log, and would ask again. */
};

static bool ask_data_member(struct relay *y);

static void
relay_free(struct relay *y)
{
	struct relay **at = &y->node->relays;

	while (*at != y)
		at = &(*at)->next;
	*at = y->next;
	bytes_close(&y->headers);
	bytes_close(&y->waiting);
	mem_free(y);
}

/* ---- the reply, towards the client ---- */

static bool
next_piece(void *user, struct bytes *out)
{
	struct relay *y = user;

	bytes_append(out, y->waiting.data, y->waiting.len);
	y->waiting.len = 0;
	if (y->call == nullptr) {
		if (y->is_cut)
			inbound_stream_fail(y->stream);
		return false;
	}
	if (y->is_paused) {
		y->is_paused = false;
		y->heard_ms = y->node->now_ms;
		outbound_pause(y->call, false);
	}
	return true;
}

static void
on_closed(void *user)
{
	struct relay *y = user;

	y->stream = nullptr;
	if (y->call != nullptr)
		outbound_cancel(y->call);
	else
		relay_free(y);
}

/* ---- the reply, from the other member ---- */

/* Whether the server writes this header itself. */
static bool
is_own_header(struct slice line)
{
	static const char *const names[] = {
		"Connection",        "Content-Length",
		"Transfer-Encoding", "Date",
		"Cache-Control",     "X-Content-Type-Options",
		"X-Accel-Buffering"};
	struct slice value;
	size_t i;

	for (i = 0; i < LEN(names); i++) {
		if (http_line_value(line, names[i], &value))
			return true;
	}
	return false;
}

/* Whether the reply may be passed on. */
static bool
is_acceptable(const struct relay *y)
{
	return y->to == 0 || y->sender == y->to;
}

static bool
has_little(const void *user)
{
	const struct relay *y = user;

	return y->waiting.len <= INBOUND_SMALL_BYTES;
}

static void
begin_stream(struct relay *y)
{
	inbound_add_lines(y->request, &y->headers);
	inbound_set_length(y->request, y->length);
	y->stream = inbound_stream(y->request, y->status, nullptr, y,
				   next_piece, on_closed);
	inbound_stream_on_small(y->stream, has_little);
	y->request = nullptr;
}

static void
on_header(void *user, struct slice line)
{
	const int status = http_line_status(line);
	struct relay *y = user;

	if (y->request == nullptr)
		return;
	if (status != 0) {
		y->status = status;
		y->length = y->headers.len = 0;
		y->sender = 0;
	} else if (line.len == 2 && line.data[0] == '\r') {
		if (y->status / 100 == 2 && y->status != 204 &&
		    is_acceptable(y))
			begin_stream(y);
	} else {
		http_line_number(line, "Content-Length", &y->length);
		http_line_number(line, "Raft-Node", &y->sender);
		if (!is_own_header(line))
			bytes_append(&y->headers, line.data, line.len);
	}
}

static bool
on_data(void *user, struct outbound_call *call, struct slice piece)
{
	struct relay *y = user;

	if (y->stream == nullptr)
		return false;
	y->heard_ms = y->node->now_ms;
	bytes_append(&y->waiting, piece.data, piece.len);
	inbound_wake(y->stream);
	if (y->waiting.len >= WAITING_BYTES && !y->is_paused) {
		y->is_paused = true;
		outbound_pause(call, true);
	}
	return true;
}

static void
refuse_unreachable(struct node *n, struct inbound_request *r, enum cause cause,
		   const char *why)
{
	inbound_add_header(r, HEADER_RELAY_FAILED, why);
	inbound_add_header(r, HEADER_RELAY_CAUSE, cause_name(cause));
	reply_problem(n, r, PROBLEM_NO_LEADER, nullptr,
		      "cannot reach the other member: %s", why);
}

/* The leader, unless it is this witness; or 0. */
static rk_id
data_leader(const struct node *n)
{
	return node_is_leader(n) ? 0 : core_leader(n->core);
}

/* The leader; or else a data member, another one each second. Never `other`.
 * 0: there is none. A member that the cluster refuses for its version is left
 * out, as it might ignore that the client is limited to some keys. */
static rk_id
choose_data_member(const struct node *n, rk_id other)
{
	const struct addresses *a = &n->addresses;
	size_t i;

	if (data_leader(n) != other &&
	    members_url(n, data_leader(n)) != nullptr)
		return data_leader(n);
	for (i = 0; i < a->count; i++) {
		const struct member_address *const m =
			&a->members[(i + n->now_ms / 1000) % a->count];

		if (m->id != other && m->knows >= VERSION_LEAST &&
		    !witness_is_self(n, m->id) &&
		    members_url(n, m->id) != nullptr)
			return m->id;
	}
	return 0;
}

/* Refuse `r` at a witness, with the address of a data member. The library
 * follows that address. */
static void
refer(struct node *n, struct inbound_request *r, const char *why)
{
	struct bytes body = {};
	char detail[256];

	snprintf(
		detail, sizeof detail,
		"this is a witness, which has no entries, and cannot relay: %s",
		why);
	problem_encode(&body, PROBLEM_NO_LEADER, detail,
		       members_url(n, choose_data_member(n, 0)),
		       "ask a data member");
	inbound_add_header(r, "Retry-After", "1");
	reply_send(n, r, problem_status(PROBLEM_NO_LEADER),
		   "application/problem+json", &body);
}

/* Answer the client, or ask another member. The reply has not begun. */
static void
answer(struct relay *y, const struct outbound_reply *reply)
{
	const char *why = reply->outcome == OUTBOUND_OK ||
					  reply->outcome == OUTBOUND_CANCELLED
				  ? "no reply from that member"
				  : reply->why;
	struct bytes body = {};

	if (reply->outcome == OUTBOUND_OK && is_acceptable(y)) {
		bytes_append(&body, reply->body.data, reply->body.len);
		inbound_add_lines(y->request, &y->headers);
		inbound_reply(y->request, reply->status, nullptr, &body);
	} else if (!request_only_reads(y->request) &&
		   reply->outcome != OUTBOUND_UNREACHABLE &&
		   reply->outcome != OUTBOUND_DISTRUSTED) {
		reply_problem(y->node, y->request, PROBLEM_OUTCOME_UNKNOWN,
			      nullptr, "no reply from the other member: %s",
			      why);
	} else if (y->to == 0) {
		refuse_unreachable(y->node, y->request, reply->cause, why);
	} else if (inbound_has_left(y->request) || !ask_data_member(y)) {
		refer(y->node, y->request, why);
	}
}

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	struct relay *y = user;

	(void)call;
	y->call = nullptr;
	y->is_cut = reply->outcome != OUTBOUND_OK;
	if (y->request != nullptr)
		answer(y, reply);
	if (y->stream != nullptr)
		inbound_wake(y->stream);
	else if (y->call == nullptr)
		relay_free(y);
}

/* ---- the request ---- */

static struct relay *
relay_new(struct node *n, struct inbound_request *r)
{
	struct relay *y = mem_alloc(1, sizeof *y);

	*y = (struct relay){.node = n, .next = n->relays, .request = r};
	n->relays = y;
	return y;
}

static void
start(struct relay *y, const char *url)
{
	static const char *const kept[] = {
		"Accept",   "Content-Type",  "Content-Encoding",
		"If-Match", "If-None-Match", "If-Range",
		"Range",    "Raft-Wait-Ms",  HEADER_END};
	const char *headers[LEN(kept) + PROXY_CLIENT_HEADERS + 4] = {
		INBOUND_SCOPE ": read"};
	const struct inbound_request *r = y->request;
	const bool is_followed = inbound_switch(r, "follow");
	const struct node *n = y->node;
	struct bytes text = {};
	size_t count = 1, i;

	proxy_put_header(&text, "Raft-Cluster", n->self.cluster);
	for (i = 0; i < LEN(kept); i++)
		proxy_put_header(&text, kept[i], inbound_header(r, kept[i]));
	if (y->to != 0) {
		proxy_put_header(&text, HEADER_WITNESS, "1");
		proxy_put_client(&text, r);
	}
	for (i = 0; i < text.len; i += strlen(headers[count++]) + 1)
		headers[count] = (const char *)text.data + i;
	y->call = outbound_start(
		n->out,
		&(struct outbound_request){
			.method = inbound_method(r) == INBOUND_POST   ? "POST"
				  : inbound_method(r) == INBOUND_HEAD ? "HEAD"
								      : "GET",
			.url = url,
			.path = inbound_url(r),
			.lane = LANE_RELAY,
			.stall_ms = is_followed ? SILENT_MS : 0,
			.has_pings = is_followed,
			.head = inbound_body(r),
			.headers = headers,
			.max_reply_bytes = LIMIT_JSON_BYTES,
			.user = y,
			.header = on_header,
			.data = on_data,
			.done = on_done});
	bytes_close(&text);
}

static size_t
count_calls(const struct node *n)
{
	const struct relay *y;
	size_t count = 0;

	for (y = n->relays; y != nullptr; y = y->next)
		count += y->call != nullptr;
	return count;
}

/* Whether another call may start. Calls have no deadline, as a reply may be
 * endless. So if there are too many, end those whose clients seem to have left;
 * not before, as such a client may have closed only its sending side. */
static bool
make_room(struct node *n)
{
	struct relay *y, *next;

	if (count_calls(n) < RELAYS_MAX)
		return true;
	for (y = n->relays; y != nullptr; y = next) {
		next = y->next;
		if (y->call != nullptr &&
		    (y->request != nullptr
			     ? inbound_has_left(y->request)
			     : inbound_stream_has_left(y->stream)))
			outbound_cancel(y->call);
	}
	return count_calls(n) < RELAYS_MAX;
}

/* The member's certificate is used for nobody but other members. */
static bool
is_member_url(const struct node *n, const char *url)
{
	size_t i;

	for (i = 0; i < n->addresses.count; i++) {
		if (strcmp(n->addresses.members[i].url, url) == 0)
			return true;
	}
	return false;
}

bool
relay_handle(struct node *n, struct inbound_request *r, const char *url)
{
	const char *own = members_own_url(n);

	if (inbound_user_scope(r) < SCOPE_READ || strcmp(url, n->url) == 0 ||
	    (own != nullptr && strcmp(url, own) == 0))
		return false;
	if (!is_member_url(n, url))
		refuse_unreachable(n, r, CAUSE_OTHER,
				   "not a member that this host knows");
	else if (!make_room(n))
		refuse_unreachable(n, r, CAUSE_OTHER,
				   "too many reads through this socket");
	else if (reply_charge(n, r, WAITING_BYTES))
		start(relay_new(n, r), url);
	return true;
}

/* ---- at a witness ---- */

/* Start the first or the next call. False: there is no member to ask. */
static bool
ask_data_member(struct relay *y)
{
	const struct node *n = y->node;
	const rk_id to = choose_data_member(n, y->to);

	if (to == 0 || y->tries++ >= n->addresses.count ||
	    n->ending.is_stopping || n->ending.is_closing)
		return false;
	y->to = to;
	y->leader = data_leader(n);
	y->heard_ms = n->now_ms;
	start(y, members_url(n, to));
	return true;
}

void
relay_to_data_member(struct node *n, struct inbound_request *r)
{
	struct relay *y;

	inbound_add_header(r, HEADER_WITNESS, "1");
	if (standing_is_outside(n)) {
		proxy_refuse_outside(n, r);
	} else if (inbound_header(r, HEADER_WITNESS) != nullptr ||
		   inbound_header(r, "Raft-Forwarded") != nullptr) {
		refer(n, r, "another member has passed the request on");
	} else if (!make_room(n)) {
		refer(n, r, "too many reads at once");
	} else if (reply_charge(n, r, WAITING_BYTES)) {
		y = relay_new(n, r);
		y->can_resume = inbound_switch(r, "follow") &&
				inbound_header(r, "Raft-Wait-Ms") != nullptr;
		if (ask_data_member(y))
			return;
		refer(n, r, "no data member is available");
		relay_free(y);
	}
}

/* A member that no longer leads may hang. */
static bool
should_give_up(const struct node *n, const struct relay *y)
{
	const rk_id leader = data_leader(n);

	if (y->to == 0 || y->to == leader || y->call == nullptr || y->is_paused)
		return false;
	if (leader != 0 && leader != y->leader &&
	    (y->request != nullptr || y->can_resume))
		return true;
	return n->now_ms >= y->heard_ms + SILENT_MS;
}

void
relay_tick(struct node *n)
{
	struct relay *y, *next;

	for (y = n->relays; y != nullptr; y = next) {
		next = y->next;
		if (should_give_up(n, y))
			outbound_cancel(y->call);
	}
}
