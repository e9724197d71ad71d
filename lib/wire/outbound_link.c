/* outbound_link.c - kept connections to other members.
 *
 *        +--------------------------+
 *        |                          v
 *   CONNECTING -----> BUSY <-----> IDLE
 *        |             |            ^
 *        |             +---> LATE --+
 *        |                          |
 *        +--------------------------+-----> closed
 *
 *   CONNECTING -> BUSY    outbound_link_made   libcurl has the connection
 *   CONNECTING -> IDLE    the same             and its call is over
 *   BUSY       -> IDLE    finish               the reply is whole
 *   IDLE       -> BUSY    outbound_link_place  the next request
 *   BUSY       -> LATE    leave                the call ended at its deadline
 *   LATE       -> IDLE    finish               the late reply is dropped
 *   any        -> closed  link_close
 *
 * A link serves one call at a time, from start to end. If the call ends while
 * the link still looks up the host's name, the link stays, and the next call
 * waits for its result. libcurl uses a thread for each look-up, which cannot be
 * stopped; with a silent name server there would otherwise be hundreds of them.
 * A link also stays during its TLS handshake, which takes both sides much
 * processor time: if each heartbeat began another one, busy members would do
 * nothing else, and never elect a leader.
 *
 * For the same reason a link stays if only the reply is late. Besides, a
 * follower takes a leader for dead that closes its connection. No call waits
 * for a late link, because the host may be cut off: only the reply shows that
 * the link still works.
 *
 * For a silent host there is also one link without a call, which has enough
 * time to try all addresses of the host. */

#include <assert.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/poller.h"
#include "wire/outbound_parts.h"

/* The most to read at once. Replies of members are shorter. */
#define PIECE_BYTES 4096

/* A payload up to this size is copied after the head, so that both are sent
 * with one call. */
#define SMALL_BYTES (16U << 10)

/* After this time the next call begins a link of its own, because the question
 * to the name server may have been lost, or the host be gone. */
#define CONNECT_AGAIN_MS 2000

/* How long a link waits for a late reply, and how many links to a host do. Busy
 * members take seconds to answer. */
#define LATE_MS    10000
#define LATE_LINKS 16

/* The time to try all addresses of a host; the first one gets half of it. Most
 * calls are shorter. */
#define ROUND_MS 2000L

struct outbound_link {
	struct outbound_links *links;
	struct outbound_link *next;
	CURL *easy; /* Handle that owns the connection. */
	int fd;     /* -1: connecting. */
	struct bytes url;
	struct curl_slist *to;      /* See outbound_name_use(). */
	struct curl_slist *unknown; /* See outbound_name_retry(). */
	uint64_t begun_ms;
	uint64_t generation; /* See struct outbound_tls. */
	/* NULL: idle, late, or connecting without a call. */
	struct outbound_call *call;
	uint64_t late_until_ms; /* 0: not late. */
	size_t max_reply_bytes;
	bool tries_all;    /* The link without a call; see above. */
	bool shakes_hands; /* Its TLS handshake has begun. */
	bool is_clear;     /* Without TLS. */
	bool is_kept;      /* A reply has come on this connection before. */
	/* The socket does not take the rest of the request yet. */
	bool is_stuck;
	bool is_unwatched; /* The poller cannot watch its socket. */
	size_t sent;       /* Bytes of the request that were sent. */
	struct bytes in;   /* The reply so far. */
	char why[CURL_ERROR_SIZE];
};

/* ---- life ---- */

static void
link_close(struct outbound_link *l)
{
	struct outbound_link **at = &l->links->first;

	while (*at != l)
		at = &(*at)->next;
	*at = l->next;
	if (l->fd >= 0)
		poller_remove(l->links->poller, l->fd);
	curl_multi_remove_handle(l->links->multi, l->easy);
	curl_easy_cleanup(l->easy);
	curl_slist_free_all(l->to);
	curl_slist_free_all(l->unknown);
	bytes_close(&l->url);
	bytes_close(&l->in);
	mem_free(l);
}

static struct outbound_link *
link_new(struct outbound_links *links, const char *url, long connect_ms)
{
	struct outbound_link *l = mem_alloc(1, sizeof *l);

	l->links = links;
	l->fd = -1;
	l->begun_ms = clock_now_ms();
	l->generation = links->tls->generation;
	l->easy = curl_easy_init();
	assert(l->easy != NULL); /* Out of memory aborts. */
	bytes_append(&l->url, url, strlen(url) + 1);
	l->to = outbound_name_use(links->names, url, l->easy);
	l->unknown = outbound_name_retry(&links->unknown, l->easy);
	l->is_clear = !outbound_tls_set_url(links->tls, l->easy, url);
	outbound_set_network(l->easy, links->tls);
	MUST(curl_easy_setopt(l->easy, CURLOPT_ERRORBUFFER, l->why));
	MUST(curl_easy_setopt(l->easy, CURLOPT_CONNECT_ONLY, 1L));
	MUST(curl_easy_setopt(l->easy, CURLOPT_CONNECTTIMEOUT_MS, connect_ms));
	MUST(curl_multi_add_handle(links->multi, l->easy));
	l->next = links->first;
	links->first = l;
	return l;
}

/* Whether it was made with the present certificates. */
static bool
is_current(const struct outbound_link *l)
{
	return l->generation == l->links->tls->generation;
}

/* Whether a later call can wait for the link: it still looks up its name, or is
 * in its TLS handshake. With old certificates it may trust who was revoked. */
static bool
is_worth_waiting(const struct outbound_link *l)
{
	return l->fd < 0 && !l->tries_all && is_current(l) &&
	       (l->shakes_hands || !outbound_has_looked_up(l->easy));
}

/* ---- the call ---- */

/* Set the result of the call, which has ended. */
static void
end(struct outbound_call *c, enum outbound_outcome outcome, const char *why)
{
	c->result.outcome = outcome;
	c->result.elapsed_us = clock_now_us() - c->started_us;
	if (why != NULL) {
		snprintf(c->why, sizeof c->why, "%s", why);
		c->result.why = c->why;
	}
	if (c->link != NULL)
		c->link->call = NULL;
	c->link = NULL;
	c->has_ended = true;
}

static void fail(struct outbound_link *l, const char *why);

static bool
watch(struct outbound_link *l, bool is_new)
{
	return (is_new ? poller_add : poller_change)(
		l->links->poller, l->fd,
		POLLER_IN | (l->is_stuck ? POLLER_OUT : 0U),
		l->links->mark | (uint32_t)l->fd);
}

/* Send as much of the request as the socket takes now. */
static void
send_some(struct outbound_link *l)
{
	struct slice piece = outbound_call_body(l->call, l->sent);
	bool was_stuck = l->is_stuck;
	CURLcode rc = CURLE_OK;
	size_t n;

	l->call->was_sent = true;
	while (piece.len > 0) {
		rc = curl_easy_send(l->easy, piece.data, piece.len, &n);
		if (rc != CURLE_OK)
			break;
		l->sent += n;
		piece = outbound_call_body(l->call, l->sent);
	}
	/* If the server takes no more, it may have answered already:
	 * receive_some() reads that first. */
	l->is_stuck = rc != CURLE_OK;
	if (l->is_stuck != was_stuck && !watch(l, false))
		fail(l, OUTBOUND_LOST);
}

static void
carry(struct outbound_link *l, struct outbound_call *c)
{
	assert(l->call == NULL);
	l->call = c;
	l->max_reply_bytes = c->max_reply_bytes;
	c->link = l;
	l->sent = 0;
	l->in.len = 0;
	if (l->fd >= 0)
		send_some(l);
}

/* Close the link. If it still has a call, place that on another one. */
static void
try_again(struct outbound_link *l)
{
	struct outbound_links *links = l->links;
	struct outbound_call *c = l->call;

	if (c != NULL)
		c->link = NULL;
	link_close(l);
	if (c != NULL)
		outbound_link_place(links, c);
}

/* The connection has failed. If it was kept from an earlier call, the server
 * may have closed it before the request came. Then send the request on another
 * one, unless it must not be sent twice. */
static void
fail(struct outbound_link *l, const char *why)
{
	struct outbound_call *c = l->call;

	if (c != NULL && (!l->is_kept || l->in.len > 0 || c->once))
		end(c, OUTBOUND_CUT, why);
	try_again(l);
}

/* End the call with its reply. False: the host wants TLS, and the call has
 * another link. */
static bool
deliver(struct outbound_link *l, const struct reply_form *form)
{
	const struct slice body = {l->in.data + form->head_bytes,
				   form->body_bytes};
	struct outbound_call *c = l->call;

	if (outbound_tls_is_wanted(l->links->tls, (const char *)l->url.data,
				   l->is_clear, form->status, body)) {
		c->was_sent = false;
		try_again(l);
		return false;
	}
	bytes_append(&c->reply, body.data, body.len);
	c->result.status = form->status;
	/* If the answer is an error, another member may have this address
	 * now. */
	c->is_astray = form->status != 200;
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
	l->is_kept = true;
	/* There are bytes after the reply, or the reply came before the whole
	 * request was sent. */
	if (form->closes || l->is_stuck || !is_current(l) ||
	    l->in.len > form->head_bytes + form->body_bytes)
		link_close(l);
}

static void
take_reply(struct outbound_link *l)
{
	struct reply_form form;

	switch (outbound_read_head((struct slice){l->in.data, l->in.len},
				   &form)) {
	case REPLY_HEAD_SHORT:
		return;
	case REPLY_HEAD_BAD:
		fail(l, "not an answer of a member");
		return;
	case REPLY_HEAD_WHOLE:
		break;
	}
	if (form.body_bytes > l->max_reply_bytes)
		fail(l, OUTBOUND_TOO_LONG);
	else if (l->in.len >= form.head_bytes + form.body_bytes)
		finish(l, &form);
}

/* Read all: what TLS has decrypted already wakes nobody. */
static void
receive_some(struct outbound_link *l)
{
	size_t before = l->in.len;
	CURLcode rc;
	size_t n;

	do {
		rc = curl_easy_recv(l->easy, bytes_reserve(&l->in, PIECE_BYTES),
				    PIECE_BYTES, &n);
		l->in.len += rc == CURLE_OK ? n : 0;
	} while (rc == CURLE_OK && n > 0 && l->links->tls->is_on);
	if (l->in.len == before && rc == CURLE_AGAIN)
		return;
	if (l->call == NULL && l->late_until_ms == 0)
		link_close(l); /* Closed, or data without a request. */
	else if (l->in.len == before)
		fail(l, OUTBOUND_LOST);
	else
		take_reply(l);
}

/* ---- for outbound.c ---- */

void
outbound_link_start(struct outbound_links *links, struct outbound_call *c,
		    const struct outbound_request *request)
{
	struct slice rest = {.len = 0};
	const char *const *header;

	if (request->payload != NULL)
		rest = payload_slice(request->payload);
	bytes_append(&c->url, request->url, strlen(request->url) + 1);
	bytes_printf(&c->head, "%s %s HTTP/1.1\r\nHost: %s\r\n",
		     request->method, request->path,
		     outbound_host(request->url));
	for (header = request->headers; header != NULL && *header != NULL;
	     header++)
		bytes_printf(&c->head, "%s\r\n", *header);
	bytes_printf(&c->head, "Content-Length: %zu\r\n\r\n",
		     request->head.len + rest.len);
	bytes_append(&c->head, request->head.data, request->head.len);
	if (rest.len <= SMALL_BYTES)
		bytes_append(&c->head, rest.data, rest.len);
	else
		c->payload = payload_ref(request->payload);
	outbound_link_place(links, c);
}

void
outbound_link_place(struct outbound_links *links, struct outbound_call *c)
{
	const char *url = (const char *)c->url.data;
	struct outbound_link *finder = NULL, *idle = NULL;
	uint64_t now_ms = clock_now_ms();
	struct outbound_link *l, *next;

	for (l = links->first; l != NULL; l = next) {
		next = l->next;
		if (strcmp((const char *)l->url.data, url) != 0)
			continue;
		if (l->call == NULL && l->fd >= 0 &&
		    (!is_current(l) ||
		     (l->late_until_ms != 0 && l->late_until_ms <= now_ms)))
			link_close(l);
		else if (idle == NULL && l->call == NULL && l->fd >= 0 &&
			 l->late_until_ms == 0 &&
			 outbound_name_is_current(links->names, url, l->to))
			idle = l;
		else if (is_worth_waiting(l) &&
			 now_ms < l->begun_ms + CONNECT_AGAIN_MS)
			finder = l;
	}
	l = idle != NULL ? idle : finder;
	if (l == NULL)
		l = link_new(links, url, OUTBOUND_LOOK_UP_MS);
	if (l->call == NULL)
		carry(l, c);
}

/* Start a link without a call, which tries all addresses of the host, unless
 * there is one already. */
static void
try_all_addresses(struct outbound_links *links, const char *url)
{
	struct outbound_link *l = links->first;

	while (l != NULL && (!l->tries_all || l->fd >= 0 ||
			     strcmp((const char *)l->url.data, url) != 0))
		l = l->next;
	if (l == NULL)
		link_new(links, url, ROUND_MS)->tries_all = true;
}

/* Let the link wait for the reply that comes too late for its call. False: the
 * host has only a part of the request, or enough links wait. */
static bool
wait_for_late_reply(struct outbound_link *l)
{
	const struct outbound_link *other = l->links->first;
	size_t count = 0;

	for (; other != NULL; other = other->next)
		count += other->late_until_ms != 0 &&
			 strcmp((const char *)other->url.data,
				(const char *)l->url.data) == 0;
	if (l->fd < 0 || l->is_stuck || count >= LATE_LINKS)
		return false;
	l->late_until_ms = clock_now_ms() + LATE_MS;
	return true;
}

/* End a call before its reply has come. The late reply must not be taken for
 * that of the next call. */
static void
leave(struct outbound_call *c, enum outbound_outcome outcome, const char *why)
{
	struct outbound_link *l = c->link;
	struct outbound_links *links;

	end(c, outcome, why);
	if (l == NULL)
		return;
	c->is_astray = outcome == OUTBOUND_UNREACHABLE &&
		       outbound_has_looked_up(l->easy);
	if (is_worth_waiting(l) ||
	    (outcome == OUTBOUND_TIMEOUT && wait_for_late_reply(l)))
		return;
	links = l->links;
	link_close(l);
	if (outcome == OUTBOUND_UNREACHABLE)
		try_all_addresses(links, (const char *)c->url.data);
}

void
outbound_link_expire(struct outbound_call *c)
{
	if (c->was_sent)
		leave(c, OUTBOUND_TIMEOUT, OUTBOUND_LATE);
	else
		leave(c, OUTBOUND_UNREACHABLE, "timed out while connecting");
}

void
outbound_link_cancel(struct outbound_call *c)
{
	leave(c, OUTBOUND_CANCELLED, "cancelled");
}

bool
outbound_link_event(struct outbound_links *links, int fd, uint32_t events)
{
	struct outbound_link *l = links->first;

	while (l != NULL && l->fd != fd)
		l = l->next;
	if (l == NULL)
		return false;
	if (l->is_stuck && !(events & POLLER_IN))
		send_some(l);
	else
		receive_some(l);
	return true;
}

static struct outbound_link *
link_of(const struct outbound_links *links, CURL *easy)
{
	struct outbound_link *l = links->first;

	while (l != NULL && l->easy != easy)
		l = l->next;
	return l;
}

/* End a link that has no connection that can be used, and its call. */
static void
give_up(struct outbound_link *l, const char *why)
{
	if (l->call != NULL)
		end(l->call,
		    l->call->was_sent ? OUTBOUND_CUT : OUTBOUND_UNREACHABLE,
		    why);
	link_close(l);
}

bool
outbound_link_made(struct outbound_links *links, CURL *easy, CURLcode result)
{
	struct outbound_link *l = link_of(links, easy);
	curl_socket_t fd = CURL_SOCKET_BAD;
	char why[CURL_ERROR_SIZE] = OUTBOUND_UNWATCHED;

	if (l == NULL)
		return false;
	if (result == CURLE_OK)
		curl_easy_getinfo(easy, CURLINFO_ACTIVESOCKET, &fd);
	l->fd = fd == CURL_SOCKET_BAD ? -1 : fd;
	if (l->fd >= 0 && watch(l, true)) {
		if (l->call != NULL)
			send_some(l);
		return true;
	}
	if (result != CURLE_OK) {
		outbound_tls_failed(links->tls, (const char *)l->url.data);
		memcpy(why, l->why, sizeof why);
		if (!outbound_tls_distrusts(easy, result, why, sizeof why))
			outbound_say_unreachable(easy, result, why, sizeof why);
	}
	if (l->call != NULL)
		l->call->is_astray = result != CURLE_OK &&
				     result != CURLE_COULDNT_RESOLVE_HOST;
	give_up(l, why);
	return true;
}

void
outbound_link_listens(struct outbound_links *links, CURL *easy)
{
	struct outbound_link *l = link_of(links, easy);

	if (l != NULL && outbound_has_looked_up(easy))
		l->shakes_hands = true;
}

bool
outbound_link_unwatched(struct outbound_links *links, CURL *easy)
{
	struct outbound_link *l = link_of(links, easy);

	if (l != NULL)
		l->is_unwatched = true;
	return l != NULL;
}

void
outbound_links_end_unwatched(struct outbound_links *links)
{
	struct outbound_link *l = links->first, *next;

	for (; l != NULL; l = next) {
		next = l->next;
		if (l->is_unwatched)
			give_up(l, OUTBOUND_UNWATCHED);
	}
}

void
outbound_links_go_on(struct outbound_links *links)
{
	struct outbound_link *l;

	for (l = links->first; l != NULL; l = l->next) {
		if (l->fd < 0)
			outbound_go_on(l->easy);
	}
}

void
outbound_links_close(struct outbound_links *links)
{
	while (links->first != NULL)
		link_close(links->first);
}

/* ---- the head of a reply ---- */

/* Members answer one another with HTTP/1.1, a Content-Length and a body. Any
 * other form is refused and the connection closed, because after a reply that
 * was misunderstood the next one cannot be found. */

/* Members do not send longer heads. */
#define HEAD_BYTES 8192

static const char end_of_head[] = "\r\n\r\n";

/* Whether the line is the header `name`; gets its value. */
static bool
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
	return !is_header(line, "Transfer-Encoding", &value);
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
		next = memmem(p, (size_t)(end + 2 - p), "\r\n", 2);
		if (!read_line((struct slice){p, (size_t)(next - p)},
			       &has_length, form))
			return REPLY_HEAD_BAD;
	}
	return has_length ? REPLY_HEAD_WHOLE : REPLY_HEAD_BAD;
}
