/* outbound_link.c - persistent connections to peers.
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
 *   IDLE       -> BUSY    assign               the next request
 *   BUSY       -> LATE    abandon              the call ended at its deadline
 *   LATE       -> IDLE    finish               the late reply is dropped
 *   any        -> closed  link_close
 *
 * A link serves one call at a time, from start to end. If the call ends while
 * the link still resolves the host's name, the link stays, and the next call
 * waits for its result. libcurl uses a thread for each lookup, which cannot be
 * stopped; with a silent name server there would otherwise be hundreds of them.
 * A link also stays during its TLS handshake, which costs both sides much
 * processor time: if each heartbeat began another one, busy members would do
 * nothing else, and never elect a leader.
 *
 * For the same reason a link stays if only the reply is late. Besides, a
 * follower assumes that its leader is dead if the leader closes its connection.
 * No call waits for a late link, because the host may be cut off: only the
 * reply shows that the link still works.
 *
 * For a silent host there is also one link without a call, which has enough
 * time to try all addresses of the host.
 *
 * The link of a direct call (outbound_direct.c) has a socket instead of a
 * handle. It begins as BUSY, with a socket that accepts nothing until it is
 * connected. It is never LATE: a member must see that its client has gone. For
 * a name, the call gets a link for the lookup, then one for each attempt. */

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/poller.h"
#include "wire/codec_members.h"
#include "wire/fields.h"
#include "wire/outbound_parts.h"

/* The most to read at once. Replies of members are shorter. */
#define PIECE_BYTES        4096
#define DIRECT_PIECE_BYTES (64U << 10)

/* A firewall may have forgotten a direct link that was idle for longer. */
#define IDLE_MS 118000

/* A payload up to this size is copied after the head, so that both are sent
 * with one call. */
#define SMALL_BYTES (16U << 10)

/* After this time the next call begins a link of its own, because the DNS query
 * may have been lost, or the host may be down. */
#define CONNECT_AGAIN_MS 2000

/* How long a link waits for a late reply, and how many links to one host may
 * wait. Busy members take seconds to answer. */
#define LATE_MS    10000
#define LATE_LINKS 16

/* How long a link with old certificates stays open, unused, while a new one
 * takes over. A follower that has no connection from its leader takes it for
 * dead. */
#define RETIRE_MS 2000

/* The time to try all addresses of a host; the first one gets half of it. Most
 * calls are shorter. */
#define ROUND_MS 2000L

struct outbound_link {
	struct transfer transfer; /* Its handle owns the connection. */
	struct outbound_link *next;
	int fd; /* -1: connecting. */
	uint64_t begun_ms;
	uint64_t idle_since_ms; /* Only for a direct link. */
	uint64_t generation;    /* See struct outbound_tls. */
	/* NULL: idle, late, or connecting without a call. */
	struct outbound_call *call;
	uint64_t late_until_ms; /* 0: neither late nor retired. */
	size_t max_reply_bytes;
	/* It has no call, and tries all addresses of a silent host. */
	bool tries_all;
	bool is_lookup;  /* `fd` only reports the end of a lookup. */
	bool is_reused;  /* A reply has come on this connection before. */
	bool is_blocked; /* The socket does not accept the rest for now. */
	bool was_reset;  /* send() got the error, so recv() sees a clean end. */
	size_t sent;     /* Bytes of the request that were sent. */
	struct bytes in; /* The reply so far. */
};

static void on_connected(struct transfer *t, CURLcode result);
static void assign(struct outbound_call *c);
static void fail(struct outbound_link *l, const char *why);

/* ---- opening and closing ---- */

static void
link_close(struct outbound_link *l)
{
	struct outbound_lane *lane = l->transfer.lane;
	struct outbound_link **at = &lane->links;

	while (*at != l)
		at = &(*at)->next;
	*at = l->next;
	if (l->fd >= 0)
		poller_remove(lane->out->poller, l->fd);
	if (l->transfer.easy == NULL)
		close(l->fd);
	transfer_close(&l->transfer);
	bytes_close(&l->in);
	mem_free(l);
}

static struct outbound_link *
link_add(struct outbound_lane *lane, int fd)
{
	struct outbound_link *l = mem_alloc(1, sizeof *l);

	l->transfer.lane = lane;
	l->fd = fd;
	l->begun_ms = clock_now_ms();
	l->generation = lane->out->tls.generation;
	l->next = lane->links;
	lane->links = l;
	return l;
}

/* Open a link to the host of the call. */
static struct outbound_link *
link_new(const struct outbound_call *c, long connect_ms)
{
	struct outbound_link *l = link_add(c->transfer.lane, -1);
	struct transfer *t = &l->transfer;

	transfer_init(t, c->transfer.lane, on_connected);
	bytes_append(&t->url, c->transfer.url.data, c->transfer.url.len);
	transfer_set_url(t);
	host_use_address(t);
	MUST(curl_easy_setopt(t->easy, CURLOPT_CONNECT_ONLY, 1L));
	MUST(curl_easy_setopt(t->easy, CURLOPT_CONNECTTIMEOUT_MS, connect_ms));
	transfer_start(t);
	return l;
}

static bool
is_for(const struct outbound_link *l, const struct outbound_call *c)
{
	return c->is_direct == (l->transfer.easy == NULL) &&
	       strcmp((const char *)l->transfer.url.data,
		      (const char *)c->transfer.url.data) == 0;
}

/* Whether the link was opened with the current certificates. */
static bool
is_current(const struct outbound_link *l)
{
	return l->generation == l->transfer.lane->out->tls.generation;
}

/* Whether a later call can wait for the link: it still resolves its name, or is
 * in its TLS handshake. With old certificates it may trust a revoked member. */
static bool
is_worth_waiting(const struct outbound_link *l)
{
	return l->fd < 0 && !l->tries_all && is_current(l) &&
	       (l->transfer.is_in_handshake ||
		!transfer_has_resolved(&l->transfer));
}

/* ---- the call ---- */

/* Set the result of the call, which has ended. `why` must outlive it. */
static void
end(struct outbound_call *c, enum outbound_outcome outcome, const char *why)
{
	c->result.outcome = outcome;
	c->result.why = why;
	c->result.elapsed_us = clock_now_us() - c->started_us;
	if (c->link != NULL)
		c->link->call = NULL;
	c->link = NULL;
	c->has_ended = true;
}

static bool
watch(struct outbound_link *l, bool is_new)
{
	const struct outbound_lane *lane = l->transfer.lane;

	return (is_new ? poller_add : poller_change)(
		lane->out->poller, l->fd,
		POLLER_IN | (l->is_blocked ? POLLER_OUT : 0U),
		lane->tag | (uint32_t)l->fd);
}

/* End a call that has got no connection. */
static void
end_unconnected(struct outbound_call *c, const char *why)
{
	snprintf(c->transfer.why, sizeof c->transfer.why, "%s", why);
	end(c, c->was_sent ? OUTBOUND_CUT : OUTBOUND_UNREACHABLE,
	    c->transfer.why);
}

/* errno says why an attempt has failed. The call ends, unless its host has
 * another address. Its link, if any, must then be closed. */
static void
attempt_failed(struct outbound_call *c)
{
	c->link = NULL;
	c->until_ms = c->connecting.until_ms;
	if (c->connecting.failures++ == 0)
		c->connecting.error = errno;
	if (c->connecting.failures < c->connecting.addresses)
		return;
	end_unconnected(c, strerror(c->connecting.error));
	c->transfer.why[0] = (char)tolower((unsigned char)c->transfer.why[0]);
}

/* Like curl_easy_send(). */
static CURLcode
send_piece(struct outbound_link *l, struct slice piece, size_t *len)
{
	/* A head waits for its payload, so that the server is woken once. */
	const bool has_more = l->transfer.is_clear &&
			      l->call->payload != NULL &&
			      l->sent < l->call->head.len;
	ssize_t n;

	if (l->transfer.easy != NULL && !has_more)
		return curl_easy_send(l->transfer.easy, piece.data, piece.len,
				      len);
	n = send(l->fd, piece.data, piece.len,
		 MSG_NOSIGNAL | (has_more ? MSG_MORE : 0));
	l->was_reset |= n < 0 && errno == ECONNRESET;
	if (n < 0)
		return errno == EAGAIN ? CURLE_AGAIN : CURLE_SEND_ERROR;
	*len = (size_t)n;
	l->transfer.is_connected = true;
	l->call->until_ms = l->call->deadline_ms;
	l->call->may_have_moved = false;
	memset(&l->call->connecting, 0, sizeof l->call->connecting);
	return CURLE_OK;
}

/* Send as much of the request as the socket accepts. */
static void
send_some(struct outbound_link *l)
{
	struct slice piece = outbound_call_body(l->call, l->sent);
	bool was_blocked = l->is_blocked;
	CURLcode rc = CURLE_OK;
	size_t n;

	while (piece.len > 0) {
		rc = send_piece(l, piece, &n);
		if (rc != CURLE_OK)
			break;
		l->sent += n;
		piece = outbound_call_body(l->call, l->sent);
	}
	l->call->was_sent |= l->transfer.is_connected;
	if (rc == CURLE_SEND_ERROR && !l->transfer.is_connected) {
		attempt_failed(l->call);
		link_close(l);
		return;
	}
	/* If the server accepts no more, it may have answered already:
	 * receive_some() reads that first. */
	l->is_blocked = rc != CURLE_OK;
	if (l->is_blocked != was_blocked && !watch(l, false))
		fail(l, OUTBOUND_LOST);
}

/* Close the link. If it still has a call, move the call to another link. */
static void
try_again(struct outbound_link *l)
{
	struct outbound_call *c = l->call;

	if (c != NULL)
		c->link = NULL;
	link_close(l);
	if (c != NULL)
		assign(c);
}

/* The address may only be slow, so it gets another turn. */
static void
attempt_expired(struct outbound_call *c)
{
	c->connecting.failures = 0;
	try_again(c->link);
}

/* The connection has failed. If an earlier call has used it, the server may
 * have closed it before the request came. Then send the request on another
 * one, unless it must not be sent twice. */
static void
fail(struct outbound_link *l, const char *why)
{
	struct outbound_call *c = l->call;

	if (c != NULL &&
	    (!l->is_reused || l->in.len > 0 || c->direct.has_begun || c->once))
		end(c, OUTBOUND_CUT, why);
	try_again(l);
}

static void
tell_head(struct outbound_call *c, struct slice head)
{
	const uint8_t *p = head.data, *end = p + head.len, *next;

	for (; c->header != NULL && p < end; p = next) {
		next = (const uint8_t *)memchr(p, '\n', (size_t)(end - p)) + 1;
		c->header(c->user, (struct slice){p, (size_t)(next - p)});
	}
}

/* End the call with its reply. False: the host asks for TLS, and the call has
 * another link. */
static bool
deliver(struct outbound_link *l, const struct reply_form *form)
{
	const struct slice body = {l->in.data + form->head_bytes,
				   form->body_bytes};
	struct outbound_call *c = l->call;

	if (host_asks_for_tls(&l->transfer, form->status, body)) {
		c->was_sent = false;
		try_again(l);
		return false;
	}
	tell_head(c, (struct slice){l->in.data, form->head_bytes});
	bytes_append(&c->reply, body.data, body.len);
	c->result.status = form->status;
	c->result.date_ms = form->date_ms;
	/* If the answer is an error, another member may have this address
	 * now. */
	c->may_have_moved = form->status != 200;
	c->result.body = (struct slice){c->reply.data, c->reply.len};
	end(c, OUTBOUND_OK, NULL);
	return true;
}

static void
finish(struct outbound_link *l, const struct reply_form *form)
{
	if (l->call != NULL && !deliver(l, form))
		return;
	l->late_until_ms = 0;
	l->is_reused = true;
	/* There are bytes after the reply, or the reply came before the whole
	 * request was sent. */
	if (form->closes || l->is_blocked ||
	    l->in.len > form->head_bytes + form->body_bytes)
		link_close(l);
}

static void
parse_reply(struct outbound_link *l)
{
	struct reply_form form;

	switch (outbound_read_head((struct slice){l->in.data, l->in.len},
				   &form)) {
	case REPLY_HEAD_SHORT:
		return;
	case REPLY_HEAD_BAD:
		fail(l, "the reply is not from a member");
		return;
	case REPLY_HEAD_WHOLE:
		break;
	}
	if (form.body_bytes > l->max_reply_bytes)
		fail(l, OUTBOUND_TOO_LONG);
	else if (l->in.len >= form.head_bytes + form.body_bytes)
		finish(l, &form);
}

/* Read everything: data that TLS has already buffered cause no event. */
static void
receive_some(struct outbound_link *l)
{
	size_t before = l->in.len;
	CURLcode rc;
	size_t n;

	do {
		rc = curl_easy_recv(l->transfer.easy,
				    bytes_reserve(&l->in, PIECE_BYTES),
				    PIECE_BYTES, &n);
		l->in.len += rc == CURLE_OK ? n : 0;
	} while (rc == CURLE_OK && n > 0 && !l->transfer.is_clear);
	if (l->in.len == before && rc == CURLE_AGAIN)
		return;
	if (l->call == NULL && l->late_until_ms == 0)
		link_close(l); /* Closed, or data without a request. */
	else if (l->in.len == before)
		fail(l, OUTBOUND_LOST);
	else
		parse_reply(l);
}

/* ---- direct links ---- */

static void
on_closing(struct transfer *t, CURLcode result)
{
	(void)result;
	link_close((struct outbound_link *)t);
}

/* NULL: the call has ended, or goes on in the next run. */
static struct outbound_link *
link_new_direct(struct outbound_call *c)
{
	bool is_lookup = false;
	const int fd = direct_connect(c, &is_lookup);
	struct outbound_link *l;

	if (fd < 0) {
		if (is_lookup)
			end_unconnected(c, OUTBOUND_NO_NAME);
		else
			attempt_failed(c);
		return NULL;
	}
	l = link_add(c->transfer.lane, fd);
	l->is_lookup = is_lookup;
	l->transfer.end = on_closing;
	bytes_append(&l->transfer.url, c->transfer.url.data,
		     c->transfer.url.len);
	transfer_move(&l->transfer, &c->transfer.lane->out->transfers);
	if (!watch(l, true)) {
		end_unconnected(c, OUTBOUND_UNWATCHED);
		link_close(l);
		return NULL;
	}
	return l;
}

/* A client handles no events between its calls, so ask the socket. */
static bool
is_stale(const struct outbound_link *l, uint64_t now_ms)
{
	char byte;

	return l->transfer.easy == NULL && l->call == NULL &&
	       (now_ms - l->idle_since_ms > IDLE_MS ||
		recv(l->fd, &byte, 1, MSG_PEEK) >= 0 || errno != EAGAIN);
}

static void
finish_direct(struct outbound_link *l)
{
	struct outbound_call *c = l->call;

	c->result.status = c->direct.status;
	c->result.body = (struct slice){c->reply.data, c->reply.len};
	end(c, OUTBOUND_OK, NULL);
	l->is_reused = true;
	l->idle_since_ms = clock_now_ms();
	if (c->direct.closes || l->is_blocked || l->in.len > 0)
		link_close(l);
}

static void
receive_direct(struct outbound_link *l)
{
	struct outbound_call *c = l->call;
	const ssize_t n = recv(l->fd, bytes_reserve(&l->in, DIRECT_PIECE_BYTES),
			       DIRECT_PIECE_BYTES, 0);

	if (n < 0 && errno == EAGAIN)
		return;
	if (c == NULL) {
		link_close(l); /* Closed, or data without a request. */
		return;
	}
	if (n < 0 && !l->transfer.is_connected) {
		attempt_failed(c);
		link_close(l);
		return;
	}
	if (n > 0) {
		l->in.len += (size_t)n;
		direct_read(c, &l->in);
	}
	if (c->direct.stage == DIRECT_WHOLE ||
	    (n == 0 && !l->was_reset &&
	     c->direct.stage == DIRECT_UNTIL_CLOSED)) {
		finish_direct(l);
	} else if (c->stopped) {
		end(c, OUTBOUND_CANCELLED, "cancelled");
		link_close(l);
	} else if (c->direct.stage == DIRECT_BAD) {
		fail(l, c->too_long ? OUTBOUND_TOO_LONG : OUTBOUND_MALFORMED);
	} else if (n <= 0) {
		fail(l, OUTBOUND_LOST);
	}
}

/* ---- a link for a call ---- */

/* Find a link for a call that has none, and send the request. */
static void
assign(struct outbound_call *c)
{
	struct outbound_link *pending = NULL, *idle = NULL;
	uint64_t now_ms = clock_now_ms();
	struct outbound_link *l, *next;

	for (l = c->transfer.lane->links; l != NULL; l = next) {
		next = l->next;
		if (!is_for(l, c))
			continue;
		if (is_stale(l, now_ms))
			link_close(l);
		else if (l->call == NULL && l->fd >= 0 &&
			 l->late_until_ms == 0 && !is_current(l))
			l->late_until_ms = now_ms + RETIRE_MS;
		else if (l->late_until_ms != 0 && l->late_until_ms <= now_ms)
			link_close(l);
		else if (idle == NULL && l->call == NULL && l->fd >= 0 &&
			 l->late_until_ms == 0 &&
			 host_address_is_current(&l->transfer))
			idle = l;
		else if (is_worth_waiting(l) &&
			 now_ms < l->begun_ms + CONNECT_AGAIN_MS)
			pending = l;
	}
	l = idle != NULL ? idle : pending;
	if (l == NULL)
		l = c->is_direct ? link_new_direct(c)
				 : link_new(c, OUTBOUND_RESOLVE_MS);
	if (l == NULL || l->call != NULL)
		return;
	l->call = c;
	l->max_reply_bytes = c->max_reply_bytes;
	c->link = l;
	l->sent = l->in.len = 0;
	if (l->fd >= 0 && !l->is_lookup)
		send_some(l);
}

static void
on_connected(struct transfer *t, CURLcode result)
{
	struct outbound_link *l = (struct outbound_link *)t;
	struct outbound_call *c = l->call;
	curl_socket_t fd = CURL_SOCKET_BAD;
	const char *why = OUTBOUND_UNWATCHED;

	if (result == CURLE_OK && transfer_check_name(t)) {
		curl_easy_getinfo(t->easy, CURLINFO_ACTIVESOCKET, &fd);
		l->fd = fd == CURL_SOCKET_BAD ? -1 : fd;
		t->is_connected = true;
		if (l->fd >= 0 && watch(l, true)) {
			if (c != NULL)
				send_some(l);
			return;
		}
	} else {
		host_forget_tls(t);
		transfer_explain(t, result);
		why = t->why;
	}
	if (c != NULL) {
		c->may_have_moved = result != CURLE_OK &&
				    result != CURLE_COULDNT_RESOLVE_HOST;
		end_unconnected(c, why);
	}
	link_close(l);
}

/* Open a link without a call, which tries all addresses of the host, unless
 * there is one already. */
static void
try_all_addresses(const struct outbound_call *c)
{
	struct outbound_link *l = c->transfer.lane->links;

	while (l != NULL && (!l->tries_all || l->fd >= 0 || !is_for(l, c)))
		l = l->next;
	if (l == NULL)
		link_new(c, ROUND_MS)->tries_all = true;
}

/* Let the link wait for the reply that comes too late for `c`. False: the host
 * has only a part of the request, or enough links wait. */
static bool
wait_for_late_reply(struct outbound_link *l, const struct outbound_call *c)
{
	const struct outbound_link *other = l->transfer.lane->links;
	size_t count = 0;

	for (; other != NULL; other = other->next)
		count += other->late_until_ms != 0 && is_for(other, c);
	if (l->fd < 0 || l->is_blocked || count >= LATE_LINKS)
		return false;
	l->late_until_ms = clock_now_ms() + LATE_MS;
	return true;
}

/* End a call before its reply has come. The late reply must not be mistaken for
 * that of the next call. */
static void
abandon(struct outbound_call *c, enum outbound_outcome outcome, const char *why)
{
	struct outbound_link *l = c->link;

	end(c, outcome, why);
	if (l == NULL)
		return;
	if (c->is_direct) {
		link_close(l);
		return;
	}
	c->may_have_moved = outcome == OUTBOUND_UNREACHABLE &&
			    transfer_has_resolved(&l->transfer);
	if (is_worth_waiting(l) ||
	    (outcome == OUTBOUND_TIMEOUT && wait_for_late_reply(l, c)))
		return;
	link_close(l);
	if (outcome == OUTBOUND_UNREACHABLE)
		try_all_addresses(c);
}

/* ---- for the other files ---- */

/* Enough for the head of most requests. */
#define REQUEST_HEAD_BYTES 256

static void
put(struct bytes *out, const char *text, const char *after)
{
	bytes_append_text(out, text);
	bytes_append_text(out, after);
}

void
outbound_link_start(struct outbound_call *c,
		    const struct outbound_request *request)
{
	struct transfer *t = &c->transfer;
	struct slice rest = {.len = 0};
	const bool is_path =
		strncmp(request->url, URL_OF_PATH, strlen(URL_OF_PATH)) == 0;
	struct bytes more = c->head;
	const char *const *header;

	assert(request->data == NULL || c->is_direct);
	c->head = (struct bytes){.data = NULL};
	c->started_us = clock_now_us();
	if (request->deadline_ms != 0)
		c->until_ms = clock_now_ms() + request->deadline_ms;
	c->deadline_ms = c->until_ms;
	if (request->payload != NULL)
		rest = payload_slice(request->payload);
	bytes_append(&t->url, request->url, strlen(request->url) + 1);
	bytes_reserve(&c->head, REQUEST_HEAD_BYTES + request->head.len);
	put(&c->head, request->method, " ");
	put(&c->head, request->path, " HTTP/1.1\r\nHost: ");
	if (is_path)
		bytes_append_text(&c->head, "127.0.0.1");
	else if (c->is_direct)
		direct_put_host(&c->head, outbound_host(&t->url));
	else
		bytes_append_text(&c->head, outbound_host(&t->url));
	bytes_append_text(&c->head, "\r\n");
	bytes_append(&c->head, more.data, more.len);
	bytes_close(&more);
	for (header = request->headers; header != NULL && *header != NULL;
	     header++)
		put(&c->head, *header, "\r\n");
	/* Strict gateways refuse a GET with a length. */
	if (request->head.len + rest.len > 0 ||
	    strcmp(request->method, "GET") != 0)
		bytes_printf(&c->head, "Content-Length: %zu\r\n",
			     request->head.len + rest.len);
	bytes_append_text(&c->head, "\r\n");
	bytes_append(&c->head, request->head.data, request->head.len);
	if (rest.len <= SMALL_BYTES)
		bytes_append(&c->head, rest.data, rest.len);
	else
		c->payload = payload_ref(request->payload);
	transfer_move(t, &t->lane->out->peer_calls);
	if (!c->is_direct)
		assign(c);
}

void
outbound_link_refuse(struct outbound_call *c, const char *why)
{
	c->started_us = clock_now_us();
	transfer_move(&c->transfer, &c->transfer.lane->out->peer_calls);
	end_unconnected(c, why);
}

void
outbound_link_cancel(struct outbound_call *c)
{
	abandon(c, OUTBOUND_CANCELLED, "cancelled");
}

bool
outbound_link_event(struct outbound_lane *lane, int fd, uint32_t events)
{
	struct outbound_link *l = lane->links;

	while (l != NULL && l->fd != fd)
		l = l->next;
	if (l == NULL)
		return false;
	if (l->is_lookup)
		try_again(l);
	else if (l->is_blocked && (events & POLLER_IN) == 0)
		send_some(l);
	else if (l->transfer.easy == NULL)
		receive_direct(l);
	else
		receive_some(l);
	return true;
}

void
outbound_links_run(struct outbound *out)
{
	const uint64_t now_ms = clock_now_ms();
	struct transfer *t = out->peer_calls;

	while (t != NULL) {
		struct outbound_call *c = (struct outbound_call *)t;
		const bool has_expired = !c->has_ended && c->until_ms != 0 &&
					 c->until_ms <= now_ms;

		if (has_expired && now_ms < c->connecting.until_ms)
			attempt_expired(c);
		else if (has_expired && c->was_sent)
			abandon(c, OUTBOUND_TIMEOUT, OUTBOUND_LATE);
		else if (has_expired)
			abandon(c, OUTBOUND_UNREACHABLE, OUTBOUND_CONNECT_LATE);
		else if (!c->has_ended && c->link == NULL)
			assign(c);
		if (!c->has_ended) {
			t = t->next;
			continue;
		}
		outbound_call_check_relay(c, &c->result);
		outbound_call_finish(c, &c->result);
		t = out->peer_calls; /* `done` may have ended others. */
	}
}

/* ---- the head of a reply ---- */

/* Members answer one another with HTTP/1.1, a Content-Length and a body. Any
 * other form is refused and the connection closed, because after a reply that
 * was misunderstood the next one cannot be found. */

/* Members do not send longer heads. */
#define HEAD_BYTES 8192

static const char end_of_head[] = "\r\n\r\n";

/* Whether the line is the header `name`; if so, `*value` gets its value. */
static inline bool
is_header(struct slice line, const char *name, struct slice *value)
{
	size_t len = strlen(name);

	if (line.len <= len || line.data[len] != ':' ||
	    strncasecmp((const char *)line.data, name, len) != 0)
		return false;
	for (len++; len < line.len; len++) {
		if (line.data[len] != ' ' && line.data[len] != '\t')
			break;
	}
	*value = (struct slice){line.data + len, line.len - len};
	return true;
}

static bool
read_line(struct slice line, bool *has_length, struct reply_form *form)
{
	struct slice value;
	uint64_t number;

	if (is_header(line, "Content-Length", &value)) {
		if (*has_length ||
		    !bytes_parse_u64((const char *)value.data, value.len,
				     SIZE_MAX / 2, &number))
			return false;
		*has_length = true;
		form->body_bytes = (size_t)number;
	}
	if (is_header(line, "Connection", &value) && value.len == 5 &&
	    strncasecmp((const char *)value.data, "close", 5) == 0)
		form->closes = true;
	if (is_header(line, "Date", &value))
		form->date_ms =
			field_date_ms((const char *)value.data, value.len);
	return !is_header(line, "Transfer-Encoding", &value);
}

/* The first CR LF from `p` on; there is one at `last`. memmem() is much slower
 * for two bytes. */
static const uint8_t *
line_end(const uint8_t *p, const uint8_t *last)
{
	while ((p = memchr(p, '\r', (size_t)(last - p))) != NULL &&
	       p[1] != '\n')
		p++;
	return p != NULL ? p : last;
}

enum reply_head
outbound_read_head(struct slice text, struct reply_form *form)
{
	static const char version[] = "HTTP/1.1 ";
	const uint8_t *p = text.data;
	const uint8_t *end = memmem(p, text.len, end_of_head, 4);
	const uint8_t *next;
	bool has_length = false;
	uint64_t status;

	if (end == NULL)
		return text.len < HEAD_BYTES ? REPLY_HEAD_SHORT
					     : REPLY_HEAD_BAD;
	*form = (struct reply_form){.head_bytes = (size_t)(end - p) +
						  sizeof end_of_head - 1};
	if (end - p < (ptrdiff_t)sizeof version + 2 ||
	    memcmp(p, version, sizeof version - 1) != 0 ||
	    !bytes_parse_u64((const char *)p + sizeof version - 1, 3, 599,
			     &status) ||
	    status < 200)
		return REPLY_HEAD_BAD;
	form->status = (int)status;
	for (; p < end; p = next + 2) {
		next = line_end(p, end);
		if (!read_line((struct slice){p, (size_t)(next - p)},
			       &has_length, form))
			return REPLY_HEAD_BAD;
	}
	return has_length ? REPLY_HEAD_WHOLE : REPLY_HEAD_BAD;
}
