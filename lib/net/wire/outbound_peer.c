/* outbound_peer.c - a member's persistent connections to its peers.
 *
 * Members exchange thousands of short messages a second. For each, libcurl
 * would prepare a transfer, look for a connection and parse the reply, which
 * takes as long as everything else that a member does for a small append. So
 * libcurl only opens these connections and sends and receives the bytes; the
 * simple HTTP that members need is here.
 *
 *        +--------------------------+
 *        |                          v
 *   CONNECTING -----> BUSY <-----> IDLE
 *        |             |            ^
 *        |             +---> LATE --+
 *        |                          |
 *        +--------------------------+-----> closed
 *
 *   CONNECTING -> BUSY    on_connected         libcurl has the connection
 *   CONNECTING -> IDLE    the same             and its call is over
 *   BUSY       -> IDLE    finish               the reply is complete
 *   IDLE       -> BUSY    find                 the next request
 *   BUSY       -> LATE    abandon              the call ended at its deadline
 *   LATE       -> IDLE    finish               the late reply is dropped
 *   any        -> closed  link_free
 *
 * Connections that share a narrow link finish in any order. So there, messages
 * that must arrive in order are pipelined on one connection (RFC 9112, 9.3.2).
 * So are heartbeats, if several members may share that link. If one of these
 * calls fails, all do.
 *
 * Otherwise a link serves one call at a time. If the call ends during the TLS
 * handshake, the link stays, and the next call waits for it. A handshake costs
 * both sides much processor time: if each heartbeat began another one, busy
 * members would do nothing else, and never elect a leader.
 *
 * For the same reason a link stays if only the reply is late. Besides, a
 * follower assumes that its leader is dead if the leader closes its connection.
 * No call waits for a late link, because the host may be cut off: only the
 * reply shows that the link still works. If the host has not even acknowledged
 * the request, the idle links to it are retired.
 *
 * For a silent host there is also one link without a call, which has enough
 * time to try all addresses of the host. */

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "net/wire/fields.h"
#include "net/wire/outbound_link.h"

/* The most to read at once. Replies of members are shorter. */
#define PIECE_BYTES 4096

/* Members do not send longer heads in their replies. */
#define REPLY_HEAD_BYTES 8192

/* Enough for the head of most requests. */
#define REQUEST_HEAD_BYTES 256

/* After this time the next call begins a link of its own, because the host may
 * be down. */
#define CONNECT_AGAIN_MS 2000

/* The time for a link to connect, with the handshake of a busy member. */
#define CONNECT_MS 12000L

/* How long a link waits for a late reply, and how many links to one host may
 * wait. Busy members take seconds to answer. */
#define LATE_MS    10000
#define LATE_LINKS 16

/* How long a retired link stays open, unused, while a new one takes over. A
 * follower that has no connection from its leader takes it for dead. */
#define RETIRE_MS 2000

/* The time to try all addresses of a host; the first one gets half of it. Most
 * calls are shorter. */
#define ROUND_MS 2000L

/* A request up to this size is too short to be overtaken by much. */
#define SHORT_BYTES 2048

/* Requests of this size stay on their connection if its window takes this long.
 * Another connection would need many such round trips to get up to speed. */
#define BULK_BYTES 12288
#define DISTANT_MS 20

struct peer_link {
	struct outbound_link link;
	struct transfer transfer; /* It owns the connection. */
	struct http_reply reply;  /* The head with which link.in begins. */
	uint64_t begun_ms;
	uint64_t late_until_ms; /* 0: neither late nor retired. */
	size_t max_reply_bytes;
	size_t refused_bytes; /* TLS must get the same bytes again; or 0. */
	/* It has no call, and tries all addresses of a silent host. */
	bool tries_all;
	bool is_extra; /* See open_another(). */
};

static struct peer_link *
peer(struct outbound_link *l)
{
	return (struct peer_link *)l;
}

/* ---- narrow links ---- */

/* While a link waits for its first window, it counts as narrow: by the time
 * that is known, handshakes and uncompressed entries would fill the queue. */
static bool
is_narrow(const struct outbound_link *l, uint64_t now_ms)
{
	return now_ms < l->flow.narrow_until_ms ||
	       (l->is_held && !flow_is_timed(&l->flow));
}

/* Whether a link to another host is narrow. */
static enum flow_company
company_of(const struct outbound_link *l)
{
	const struct outbound *out = l->to.lane->out;
	const uint64_t now_ms = clock_now_ms();
	const struct outbound_link *other;
	size_t i;

	for (i = 0; i < out->lane_count; i++) {
		for (other = out->lanes[i]->links; other != nullptr;
		     other = other->next) {
			if (is_narrow(other, now_ms) &&
			    strcmp((const char *)other->to.url.data,
				   (const char *)l->to.url.data) != 0)
				return FLOW_SHARED;
		}
	}
	return FLOW_ALONE;
}

bool
outbound_is_narrow(const struct outbound *out, const char *url)
{
	const uint64_t now_ms = clock_now_ms();
	const struct outbound_link *l;
	size_t i;

	for (i = 0; i < out->lane_count; i++) {
		for (l = out->lanes[i]->links; l != nullptr; l = l->next) {
			if (is_narrow(l, now_ms) &&
			    strcmp((const char *)l->to.url.data, url) == 0)
				return true;
		}
	}
	return false;
}

static size_t
room_for(struct outbound_link *l, size_t wanted)
{
	l->flow.company =
		l->flow.narrow_until_ms != 0 ? company_of(l) : FLOW_UNKNOWN;
	return link_room(l, wanted);
}

/* ---- sending and receiving ---- */

/* While the socket is corked, only full packets leave. TLS writes each record
 * separately, and each write would wake the server. */
static void
set_cork(const struct outbound_link *l, int is_on)
{
	(void)setsockopt(l->fd, IPPROTO_TCP, TCP_CORK, &is_on, sizeof is_on);
}

/* False: a part of the request is left. */
static bool
send_request(struct outbound_link *l, struct link_call *c)
{
	struct slice piece;
	size_t n;

	while ((piece = call_body(&c->base, c->base.sent)).len > 0) {
		piece.len = peer(l)->refused_bytes != 0
				    ? peer(l)->refused_bytes
				    : room_for(l, piece.len);
		c->base.was_sent = true;
		peer(l)->refused_bytes = piece.len;
		if (piece.len == 0 ||
		    curl_easy_send(peer(l)->transfer.easy, piece.data,
				   piece.len, &n) != CURLE_OK)
			return false;
		peer(l)->refused_bytes = 0;
		flow_wrote(&l->flow, n);
		c->base.sent += n;
	}
	return true;
}

static void
send_some(struct outbound_link *l)
{
	struct link_call *c = l->call;

	if (l->fd < 0)
		return;
	peer(l)->max_reply_bytes = c->base.max_reply_bytes;
	if (l->call->base.payload != nullptr)
		set_cork(l, true);
	while (c != nullptr && send_request(l, c))
		c = c->behind;
	if (l->call->base.payload != nullptr)
		set_cork(l, false);
	link_set_sending(l, c != nullptr);
}

static void
tell_head(struct link_call *c, struct slice head)
{
	const uint8_t *p = head.data, *end = p + head.len, *next;

	for (; c->base.header != nullptr && p < end; p = next) {
		next = (const uint8_t *)memchr(p, '\n', (size_t)(end - p)) + 1;
		c->base.header(c->base.user,
			       (struct slice){p, (size_t)(next - p)});
	}
}

/* End the call with its reply. False: the host asks for TLS, and the call has
 * another link. */
static bool
deliver(struct outbound_link *l, size_t head_bytes)
{
	const struct http_reply *r = &peer(l)->reply;
	const struct slice body = {l->in.data + head_bytes, (size_t)r->length};
	const char *date = http_reply_header(r, "Date");
	struct link_call *c = l->call;

	if (host_asks_for_tls(&peer(l)->transfer, r->status, body)) {
		c->base.was_sent = false;
		link_try_again(l);
		return false;
	}
	tell_head(c, (struct slice){l->in.data, head_bytes});
	bytes_append(&c->base.reply, body.data, body.len);
	c->result.status = r->status;
	c->result.date_ms =
		date != nullptr ? field_date_ms(date, strlen(date)) : 0;
	/* If the answer is an error, another member may have this address
	 * now. */
	c->base.may_have_moved = r->status != 200;
	c->result.body = (struct slice){c->base.reply.data, c->base.reply.len};
	link_call_end(c, OUTBOUND_OK, nullptr);
	return true;
}

/* True: the link has a part of the next reply. */
static bool
finish(struct outbound_link *l, size_t head_bytes)
{
	const struct http_reply *r = &peer(l)->reply;
	/* The reply may come before the whole request was sent. */
	const bool is_early =
		l->call != nullptr &&
		call_body(&l->call->base, l->call->base.sent).len > 0;

	if (l->call != nullptr && !deliver(l, head_bytes))
		return false;
	peer(l)->late_until_ms = 0;
	l->is_reused = true;
	bytes_consume(&l->in, head_bytes + (size_t)r->length);
	if (!r->closes && !is_early && (l->call != nullptr || l->in.len == 0))
		return l->in.len > 0;
	link_try_again(l);
	return false;
}

/* Members answer one another with HTTP/1.1, a Content-Length and a body. Any
 * other form is refused and the connection closed, because after a reply that
 * was misunderstood the next one cannot be found. */
enum peer_head
peer_read_head(struct slice text, struct http_reply *r, size_t *head_bytes)
{
	const uint8_t *end = memmem(text.data, text.len, "\r\n\r\n", 4);
	struct slice piece;

	if (end == nullptr)
		return text.len < REPLY_HEAD_BYTES ? PEER_HEAD_SHORT
						   : PEER_HEAD_BAD;
	text.len = *head_bytes = (size_t)(end - text.data) + 4;
	http_reply_reset(r);
	if (http_reply_read(r, &text, &piece) || text.len > 0 ||
	    r->stage == HTTP_BAD)
		return PEER_HEAD_BAD;
	if (r->status < 200 || r->status > 599 || r->is_unusual ||
	    r->is_chunked || r->length > SIZE_MAX / 2)
		return PEER_HEAD_BAD;
	return PEER_HEAD_WHOLE;
}

/* Like finish(), if the reply is whole. */
static bool
parse_reply(struct outbound_link *l)
{
	struct http_reply *r = &peer(l)->reply;
	size_t head_bytes;

	switch (peer_read_head((struct slice){l->in.data, l->in.len}, r,
			       &head_bytes)) {
	case PEER_HEAD_SHORT:
		return false;
	case PEER_HEAD_BAD:
		link_fail(l, "the reply is not from a member");
		return false;
	case PEER_HEAD_WHOLE:
		break;
	}
	if (r->length > peer(l)->max_reply_bytes) {
		link_fail(l, OUTBOUND_TOO_LONG);
		return false;
	}
	return l->in.len >= head_bytes + r->length && finish(l, head_bytes);
}

/* Read everything: data that TLS has already buffered cause no event. */
static void
receive_some(struct outbound_link *l)
{
	size_t before = l->in.len;
	CURLcode rc;
	size_t n;

	do {
		rc = curl_easy_recv(peer(l)->transfer.easy,
				    bytes_reserve(&l->in, PIECE_BYTES),
				    PIECE_BYTES, &n);
		l->in.len += rc == CURLE_OK ? n : 0;
	} while (rc == CURLE_OK && n > 0 && !peer(l)->transfer.is_clear);
	if (l->in.len == before && rc == CURLE_AGAIN)
		return;
	if (l->call == nullptr && peer(l)->late_until_ms == 0)
		link_free(l); /* Closed, or data without a request. */
	else if (l->in.len == before)
		link_fail(l, OUTBOUND_LOST);
	else
		while (parse_reply(l))
			continue;
}

/* ---- a link for a call ---- */

static void
on_connected(struct transfer *t, CURLcode result)
{
	struct outbound_link *l = t->owner;
	struct link_call *c = l->call;
	curl_socket_t fd = CURL_SOCKET_BAD;
	const char *why = OUTBOUND_UNWATCHED;
	bool is_distrusted = false;

	if (result == CURLE_OK && transfer_check_revoked(t)) {
		curl_easy_getinfo(t->easy, CURLINFO_ACTIVESOCKET, &fd);
		l->fd = fd == CURL_SOCKET_BAD ? -1 : fd;
		l->is_connected = t->is_connected = true;
		if (l->fd >= 0 && link_watch(l)) {
			/* Until its first use, libcurl may close it. */
			if (c != nullptr)
				send_some(l);
			else
				receive_some(l);
			return;
		}
	} else {
		host_forget_tls(&l->to);
		is_distrusted = transfer_explain(t, result);
		why = t->why;
	}
	while ((c = l->call) != nullptr) {
		c->base.may_have_moved = result != CURLE_OK;
		c->result.cause = t->cause;
		link_call_unconnected(c, why);
		if (is_distrusted && !c->base.was_sent)
			c->result.outcome = OUTBOUND_DISTRUSTED;
	}
	link_free(l);
}

/* Open a link to the host of the call. */
static struct outbound_link *
link_new(const struct link_call *c, long connect_ms)
{
	struct outbound_link *l = link_add(c, sizeof(struct peer_link), -1);
	struct transfer *t = &peer(l)->transfer;

	peer(l)->begun_ms = clock_now_ms();
	transfer_init(t, l, &l->to, on_connected);
	transfer_set_url(t);
	host_use_addresses(t);
	TRANSFER_SET(t, CURLOPT_CONNECT_ONLY, 1L);
	TRANSFER_SET(t, CURLOPT_CONNECTTIMEOUT_MS, connect_ms);
	transfer_start(t);
	return l;
}

/* Whether a later call can wait for the link: it has not begun yet, or is in
 * its TLS handshake. With old certificates it may trust a revoked member. */
static bool
is_worth_waiting(struct outbound_link *l)
{
	return l->fd < 0 && !peer(l)->tries_all && link_is_current(l) &&
	       (peer(l)->transfer.is_in_handshake ||
		!peer(l)->transfer.has_socket);
}

/* The link of the call that `c` follows, if `c` is to be pipelined there. */
static struct outbound_link *
pipeline_for(const struct link_call *c, uint64_t now_ms)
{
	const struct link_call *before = link_call_before(c);
	struct outbound_link *l = before != nullptr ? before->link : nullptr;

	if (l == nullptr || !link_is_current(l))
		return nullptr;
	if (c->order == OUTBOUND_SAVE_CONNECTIONS)
		return l->fd >= 0 && company_of(l) == FLOW_SHARED &&
				       outbound_is_narrow(
					       l->to.lane->out,
					       (const char *)l->to.url.data)
			       ? l
			       : nullptr;
	if (c->order == OUTBOUND_MUST_FOLLOW || l->fd < 0 || l->is_held ||
	    (before->base.sent >= BULK_BYTES && l->flow.took_ms >= DISTANT_MS))
		return l;
	if (now_ms >= l->flow.narrow_until_ms)
		return nullptr;
	return l->is_blocked || l->call->base.sent > SHORT_BYTES ||
			       before->base.sent > SHORT_BYTES
		       ? l
		       : nullptr;
}

/* Whether `c` should rather use `l` than `other`, which may be null. */
static bool
is_better(const struct outbound_link *l, const struct outbound_link *other,
	  const struct link_call *c)
{
	return other == nullptr || (c->base.payload != nullptr &&
				    l->flow.window > other->flow.window);
}

static bool
is_idle(struct outbound_link *l)
{
	return l->call == nullptr && l->fd >= 0 && peer(l)->late_until_ms == 0;
}

/* Heartbeats that are late would open ever more links, whose handshakes make
 * them later. So beside a busy link they open one at a time, for all hosts.
 * Null: the call waits. */
static struct outbound_link *
open_another(const struct link_call *c, uint64_t now_ms)
{
	bool is_extra = false, has_extra = false;
	struct outbound_link *l = c->base.to.lane->links;

	for (; l != nullptr && c->order == OUTBOUND_SAVE_CONNECTIONS;
	     l = l->next) {
		is_extra |=
			l->fd >= 0 && l->call != nullptr && link_is_for(l, c);
		has_extra |= l->fd < 0 && peer(l)->is_extra &&
			     now_ms < peer(l)->begun_ms + CONNECT_AGAIN_MS;
	}
	if (is_extra && has_extra)
		return nullptr;
	l = link_new(c, CONNECT_MS);
	peer(l)->is_extra = is_extra;
	return l;
}

static struct outbound_link *
find(struct link_call *c)
{
	struct outbound_link *pending = nullptr, *idle = nullptr;
	uint64_t now_ms = clock_now_ms();
	struct outbound_link *l, *next;

	if (!link_call_has_address(c))
		return nullptr;
	l = pipeline_for(c, now_ms);
	if (l != nullptr)
		return l;
	for (l = c->base.to.lane->links; l != nullptr; l = next) {
		next = l->next;
		if (!link_is_for(l, c))
			continue;
		if (is_idle(l) && (!link_is_current(l) ||
				   host_has_left_socket(&l->to, l->fd)))
			peer(l)->late_until_ms = now_ms + RETIRE_MS;
		else if (peer(l)->late_until_ms != 0 &&
			 peer(l)->late_until_ms <= now_ms)
			link_free(l);
		else if (is_idle(l) && is_better(l, idle, c))
			idle = l;
		else if (is_worth_waiting(l) &&
			 now_ms < peer(l)->begun_ms + CONNECT_AGAIN_MS)
			pending = l;
	}
	l = idle != nullptr ? idle : pending;
	if (l == nullptr)
		return open_another(c, now_ms);
	return l->call == nullptr ? l : nullptr;
}

/* Open a link without a call, which tries all addresses of the host, unless
 * there is one already. */
static void
try_all_addresses(const struct link_call *c)
{
	struct outbound_link *l = c->base.to.lane->links;

	while (l != nullptr &&
	       (!peer(l)->tries_all || l->fd >= 0 || !link_is_for(l, c)))
		l = l->next;
	if (l == nullptr)
		peer(link_new(c, ROUND_MS))->tries_all = true;
}

/* Let the link wait for the reply that comes too late for `c`. False: the host
 * has only a part of the request, other calls follow, or enough links wait. */
static bool
wait_for_late_reply(struct outbound_link *l, const struct link_call *c)
{
	struct outbound_link *other = l->to.lane->links;
	size_t count = 0;

	for (; other != nullptr; other = other->next)
		count += peer(other)->late_until_ms != 0 &&
			 link_is_for(other, c);
	if (l->fd < 0 || link_is_sending(l) || l->call != nullptr ||
	    count >= LATE_LINKS)
		return false;
	peer(l)->late_until_ms = clock_now_ms() + LATE_MS;
	return true;
}

/* Otherwise each of them would cost a timeout of its own. */
static void
retire_idle(const struct link_call *c)
{
	struct outbound_link *l;

	for (l = c->base.to.lane->links; l != nullptr; l = l->next) {
		if (is_idle(l) && link_is_for(l, c))
			peer(l)->late_until_ms = clock_now_ms() + RETIRE_MS;
	}
}

/* The late reply must not be mistaken for that of the next call. */
static void
abandon(struct outbound_link *l, struct link_call *c)
{
	const enum outbound_outcome outcome = c->result.outcome;

	c->base.may_have_moved = outcome == OUTBOUND_UNREACHABLE;
	if (link_is_silent(l, c))
		retire_idle(c);
	if (is_worth_waiting(l) ||
	    (outcome == OUTBOUND_TIMEOUT && wait_for_late_reply(l, c)))
		return;
	link_free(l);
	if (outcome == OUTBOUND_UNREACHABLE)
		try_all_addresses(c);
}

static void
close_link(struct outbound_link *l)
{
	transfer_close(&peer(l)->transfer);
	http_reply_close(&peer(l)->reply);
}

static struct outbound_call *
start(struct outbound_lane *lane, const struct outbound_request *request)
{
	struct link_call *c = mem_alloc(1, sizeof *c);
	struct bytes *head = &c->base.head;

	assert(request->data == nullptr);
	call_init(&c->base, &peer_transport, lane, request);
	bytes_append(&c->base.to.url, request->url, strlen(request->url) + 1);
	bytes_reserve(head, REQUEST_HEAD_BYTES + request->head.len);
	bytes_append_text(head, request->method);
	bytes_append_char(head, ' ');
	bytes_append_text(head, request->path);
	bytes_append_text(head, " HTTP/1.1\r\nHost: ");
	bytes_append_text(head, outbound_host(&c->base.to.url));
	bytes_append_text(head, "\r\n");
	link_call_start(c, request);
	link_call_assign(c);
	return &c->base;
}

const struct transport peer_transport = {
	.start = start,
	.cancel = link_call_cancel,
	.moved_ms = link_call_moved_ms,
	.due_ms = link_call_due_ms,
	.advance = link_call_advance,
	.find = find,
	.send = send_some,
	.receive = receive_some,
	.abandon = abandon,
	.close = close_link,
};
