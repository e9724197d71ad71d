/* outbound_curl.c - the transport for a member's calls other than its messages
 * to peers: libcurl makes the whole request.
 *
 * A call has an easy handle, which serves many requests in turn: preparing a
 * handle takes longer than sending a small request. */

#include <assert.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/mem.h"
#include "net/wire/outbound_parts.h"

/* A smaller body is sent together with the request's head, whatever the link.
 * libcurl does that for bodies below 64 KiB that are in one piece of memory. */
#define SMALL_BODY_BYTES (16U << 10)

/* With libcurl's default of 64 KiB, a body of 1 MiB takes twice the time. */
#define UPLOAD_BUFFER_BYTES (1L << 20)

#define DOWNLOAD_BUFFER_BYTES (64L << 10)

/* A firewall may forget all connections at once, and then drop their packets.
 * libcurl would try one kept connection after the other. So it keeps them only
 * for this time; versions that round down add a second. */
#define IDLE_S 1L

/* A call fails if its host acknowledges nothing for this long. That is more
 * than a queue of 2 s in each direction delays it. */
#define LOST_MS 5000

/* All calls check for that at multiples of this time, in one run. */
#define WATCH_MS 1000

struct curl_call {
	struct outbound_call base;
	struct transfer transfer;
	struct curl_slist *headers;
	uint64_t end_ms;  /* The deadline; 0: none. */
	struct flow flow; /* Of the connection from `port`. */
	int port;
	uint64_t watch_ms; /* When to check whether that is lost. */
	bool has_pings;    /* As in the request. */
	bool is_asking;    /* See flow_keep_asking(). */
	bool is_held;      /* The upload waits for the window of `flow`. */
	bool was_held;
	bool is_paused;      /* See outbound_pause(). */
	bool was_repeated;   /* libcurl has sent it again, or tried to. */
	bool is_misdirected; /* Its connection goes to an old address. */
};

/* ---- progress ---- */

static uint64_t
moved_ms(struct outbound_call *call)
{
	struct curl_call *c = (struct curl_call *)call;
	const struct transfer *t = &c->transfer;
	/* Until it is connected, c->flow is that of an earlier connection. */
	struct flow fresh = {};
	const uint64_t ms =
		flow_moved_ms(t->is_connected ? &c->flow : &fresh, t->fd);

	/* The end of a wait for the budget or for a lookup is no progress. */
	if (ms == 0 && !t->is_connected)
		return c->base.started_us / 1000;
	return ms > t->started_ms ? ms : t->started_ms;
}

static void
apply_pauses(struct curl_call *c)
{
	curl_easy_pause(c->transfer.easy,
			(c->is_paused ? CURLPAUSE_RECV : 0) |
				(c->is_held ? CURLPAUSE_SEND : 0));
}

static uint64_t
watch_after(uint64_t ms)
{
	return ms - ms % WATCH_MS + WATCH_MS;
}

static bool
has_lost_connection(struct curl_call *c, uint64_t now_ms)
{
	const struct transfer *t = &c->transfer;

	if (now_ms < c->watch_ms)
		return false;
	c->watch_ms = watch_after(now_ms);
	if (!t->is_connected || t->fd < 0 || c->has_pings)
		return false;
	if (!c->is_asking)
		flow_keep_asking(t->fd);
	c->is_asking = true;
	return flow_is_lost(t->fd, t->started_ms, LOST_MS);
}

bool
outbound_curl_check(struct curl_call *c, uint64_t now_ms)
{
	struct transfer *t = &c->transfer;
	uint64_t stalled_ms;

	t->check_ms = 0;
	if (c->base.host_state != HOST_KNOWN || has_lost_connection(c, now_ms))
		return false;
	transfer_check_at(t, c->watch_ms);
	if (c->is_held && flow_room(&c->flow, t->fd, 1) == 0) {
		transfer_check_at(t, c->flow.due_ms);
	} else if (c->is_held) {
		c->is_held = false;
		apply_pauses(c);
	}
	if (c->base.stall_ms == 0)
		return true;
	stalled_ms = c->is_paused ? now_ms : moved_ms(&c->base);
	if (stalled_ms < t->started_ms)
		stalled_ms = t->started_ms;
	stalled_ms += c->base.stall_ms;
	transfer_check_at(t, stalled_ms);
	return stalled_ms > now_ms;
}

static void
start_watched(struct curl_call *c)
{
	struct transfer *t = &c->transfer;

	c->is_held = c->is_paused = false;
	transfer_start(t);
	c->watch_ms = watch_after(t->started_ms + WATCH_MS);
	transfer_check_at(t, c->watch_ms);
	if (c->base.stall_ms != 0)
		transfer_check_at(t, t->started_ms + c->base.stall_ms);
}

/* How much of the body libcurl may have now. It names the socket of a reused
 * connection only when it first waits for it. */
static size_t
upload_room(struct curl_call *c, size_t wanted)
{
	struct transfer *t = &c->transfer;
	const size_t room = t->fd < 0 && c->base.sent > 0 && !c->was_held
				    ? 0
				    : flow_room(&c->flow, t->fd, wanted);

	if (room == 0) {
		c->is_held = c->was_held = true;
		transfer_check_at(t,
				  t->fd < 0 ? t->started_ms : c->flow.due_ms);
	}
	return room;
}

/* ---- callbacks of libcurl ---- */

static size_t
on_read(char *to, size_t size, size_t count, void *user)
{
	struct curl_call *c = user;
	size_t space, done = 0;

	if (call_body(&c->base, c->base.sent).len == 0)
		return 0;
	space = upload_room(c, size * count);
	if (space == 0)
		return CURL_READFUNC_PAUSE;
	while (done < space) {
		struct slice piece = call_body(&c->base, c->base.sent);
		size_t len =
			piece.len < space - done ? piece.len : space - done;

		if (len == 0)
			break;
		memcpy(to + done, piece.data, len);
		c->base.sent += len;
		done += len;
	}
	flow_wrote(&c->flow, done);
	return done;
}

/* libcurl calls this to start again when it repeats a request. */
static int
on_seek(void *user, curl_off_t offset, int origin)
{
	struct curl_call *c = user;

	if (origin != SEEK_SET || offset < 0)
		return CURL_SEEKFUNC_CANTSEEK;
	c->base.sent = (size_t)offset;
	return CURL_SEEKFUNC_OK;
}

/* Whether the call failed because its request must not be sent twice. */
static bool
is_lost(const struct curl_call *c)
{
	return c->base.once && c->was_repeated;
}

/* libcurl calls this when it has a connection, just before sending. If a reused
 * connection closes before a byte of the reply came, libcurl sends the request
 * again on a new one, even a POST. An append could then be applied twice; and
 * if the second attempt is refused, the first one may still have succeeded. So
 * this function can prevent the repetition. */
static int
on_send(void *user, char *to, char *from, int to_port, int from_port)
{
	struct curl_call *c = user;

	(void)from;
	(void)to_port;
	/* libcurl chooses a kept connection by the name alone. It closes one
	 * that is refused here. */
	c->is_misdirected = !c->base.was_sent &&
			    !transfer_is_fresh(&c->transfer) &&
			    host_has_left_address(&c->base.to, to);
	if (c->is_misdirected)
		return CURL_PREREQFUNC_ABORT;
	if (from_port != c->port)
		c->flow = (struct flow){};
	c->port = from_port;
	c->was_held = c->is_asking = false;
	flow_drained(&c->flow);
	if (!transfer_check_revoked(&c->transfer))
		return CURL_PREREQFUNC_ABORT;
	c->was_repeated = c->base.was_sent;
	c->base.was_sent = c->transfer.is_connected = true;
	return is_lost(c) ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

static long
status_of(const struct curl_call *c)
{
	long status = 0;

	curl_easy_getinfo(c->transfer.easy, CURLINFO_RESPONSE_CODE, &status);
	return status;
}

static size_t
on_write(char *from, size_t size, size_t count, void *user)
{
	struct slice piece = {.data = (uint8_t *)from, .len = size * count};
	struct curl_call *c = user;
	const int status = (int)status_of(c);

	/* libcurl 8.9 to 8.14 spins after a pause by curl_easy_pause(),
	 * and 8.18 keeps such a pause for the next request. */
	if (c->is_paused)
		return CURL_WRITEFUNC_PAUSE;
	c->flow.moved_ms = clock_now_ms(); /* An old kernel does not say. */
	return call_take(&c->base, status, piece) ? piece.len : 0;
}

static size_t
on_header(char *from, size_t size, size_t count, void *user)
{
	const struct slice line = {(uint8_t *)from, size * count};
	struct curl_call *c = user;

	if (c->base.header != nullptr)
		c->base.header(c->base.user, line);
	c->base.too_long = !http_reply_keep_line(&c->base.parsed, line);
	return c->base.too_long ? 0 : line.len;
}

/* ---- the end of a call ---- */

void
outbound_curl_free(struct curl_call *c)
{
	transfer_close(&c->transfer);
	curl_slist_free_all(c->headers);
	call_close(&c->base);
	mem_free(c);
}

/* Remove the data of the request, but keep the handle and the buffers. */
static void
keep_for_reuse(struct curl_call *c)
{
	struct outbound_call *b = &c->base;

	curl_slist_free_all(c->headers);
	c->headers = nullptr;
	payload_unref(b->payload);
	b->payload = nullptr;
	b->to.url.len = b->head.len = b->reply.len = b->sent = 0;
	http_reply_reset(&b->parsed);
	b->was_sent = false;
	b->to.host = nullptr;
	transfer_move(&c->transfer, &b->to.lane->idle);
}

static void
finish(struct curl_call *c, const struct outbound_reply *reply)
{
	transfer_stop(&c->transfer);
	call_report(&c->base, reply);
	/* A handle can repeat a request only five times in its whole life. So
	 * one that may have done that is not reused. */
	if (c->was_repeated || reply->outcome != OUTBOUND_OK)
		outbound_curl_free(c);
	else
		keep_for_reuse(c);
}

/* A request that may have been sent counts as sent. CURLINFO_REQUEST_SIZE does
 * not help: it does not count bytes that had to wait for the socket. */
static enum outbound_outcome
failure_of(struct curl_call *c, CURLcode result)
{
	/* libcurl may have connected again, after the request was sent. */
	if (transfer_explain(&c->transfer, result) && !c->base.was_sent)
		return OUTBOUND_DISTRUSTED;
	if (is_lost(c) || c->transfer.is_revoked)
		return OUTBOUND_CUT;
	if (result == CURLE_ABORTED_BY_CALLBACK || c->base.stopped)
		return OUTBOUND_CANCELLED;
	if (!c->base.was_sent)
		return OUTBOUND_UNREACHABLE;
	return result == CURLE_OPERATION_TIMEDOUT ? OUTBOUND_TIMEOUT
						  : OUTBOUND_CUT;
}

static const char *
reason_of(const struct curl_call *c, enum outbound_outcome outcome,
	  CURLcode result)
{
	if (outcome == OUTBOUND_DISTRUSTED || c->transfer.is_unwatched ||
	    c->transfer.refused != nullptr)
		return c->transfer.why;
	if (outcome == OUTBOUND_CANCELLED)
		return "cancelled";
	if (c->base.too_long)
		return OUTBOUND_TOO_LONG;
	if (result == CURLE_OPERATION_TIMEDOUT && c->base.was_sent)
		return OUTBOUND_LATE;
	if (is_lost(c) || result == CURLE_GOT_NOTHING ||
	    result == CURLE_RECV_ERROR || result == CURLE_SEND_ERROR ||
	    result == CURLE_PARTIAL_FILE)
		return OUTBOUND_LOST;
	return c->transfer.why;
}

/* The request has had no effect. */
static void
begin_again(struct curl_call *c)
{
	transfer_stop(&c->transfer);
	c->base.sent = c->base.reply.len = 0;
	c->base.was_sent = c->was_repeated = c->is_misdirected = false;
	outbound_curl_begin(c);
}

/* libcurl has never got the transfer. */
static void
end_without_address(struct curl_call *c)
{
	const bool is_late = c->base.host_state == HOST_RESOLVING;
	const struct outbound_reply reply = {
		.outcome = OUTBOUND_UNREACHABLE,
		.why = is_late ? OUTBOUND_LOOKUP_LATE : OUTBOUND_NO_NAME,
		.cause = is_late ? CAUSE_LOOKUP_LATE : CAUSE_NO_NAME,
		.elapsed_us = clock_now_us() - c->base.started_us};

	finish(c, &reply);
}

static void
on_end(struct transfer *t, CURLcode result)
{
	struct curl_call *c = t->owner;
	struct outbound_reply reply = {.outcome = OUTBOUND_OK};
	curl_off_t elapsed_us = 0;

	if (c->is_misdirected) {
		begin_again(c);
		return;
	}
	if (c->base.host_state != HOST_KNOWN &&
	    result == CURLE_OPERATION_TIMEDOUT) {
		end_without_address(c);
		return;
	}
	curl_easy_getinfo(t->easy, CURLINFO_TOTAL_TIME_T, &elapsed_us);
	reply.elapsed_us = (uint64_t)elapsed_us;
	if (result == CURLE_OK) {
		reply.status = (int)status_of(c);
		reply.body =
			(struct slice){c->base.reply.data, c->base.reply.len};
	} else {
		reply.outcome = failure_of(c, result);
		reply.why = reason_of(c, reply.outcome, result);
		if (reply.outcome == OUTBOUND_TIMEOUT)
			reply.cause = CAUSE_LATE;
		else if (!c->base.was_sent)
			reply.cause = t->cause;
	}
	if (reply.outcome == OUTBOUND_UNREACHABLE) {
		c->base.may_have_moved = true;
		host_forget_tls(t->to);
	}
	if (host_asks_for_tls(t, reply.status, reply.body))
		begin_again(c);
	else
		finish(c, &reply);
}

static void
cancel(struct outbound_call *call)
{
	const struct outbound_reply reply = {.outcome = OUTBOUND_CANCELLED,
					     .why = "cancelled"};

	finish((struct curl_call *)call, &reply);
}

/* ---- the start of a call ---- */

static struct curl_call *
call_new(struct outbound_lane *lane)
{
	struct curl_call *c = mem_alloc(1, sizeof *c);
	struct transfer *t = &c->transfer;

	c->base.to.lane = lane;
	transfer_init(t, c, &c->base.to, on_end);
	TRANSFER_SET(t, CURLOPT_MAXAGE_CONN, IDLE_S);
	TRANSFER_SET(t, CURLOPT_BUFFERSIZE, DOWNLOAD_BUFFER_BYTES);
	TRANSFER_SET(t, CURLOPT_READFUNCTION, on_read);
	TRANSFER_SET(t, CURLOPT_READDATA, c);
	TRANSFER_SET(t, CURLOPT_SEEKFUNCTION, on_seek);
	TRANSFER_SET(t, CURLOPT_SEEKDATA, c);
	TRANSFER_SET(t, CURLOPT_PREREQFUNCTION, on_send);
	TRANSFER_SET(t, CURLOPT_PREREQDATA, c);
	TRANSFER_SET(t, CURLOPT_WRITEFUNCTION, on_write);
	TRANSFER_SET(t, CURLOPT_WRITEDATA, c);
	TRANSFER_SET(t, CURLOPT_HEADERFUNCTION, on_header);
	TRANSFER_SET(t, CURLOPT_HEADERDATA, c);
	return c;
}

static void
add_header(struct curl_call *c, const char *header)
{
	c->headers = curl_slist_append(c->headers, header);
	assert(c->headers != nullptr); /* Out of memory aborts. */
}

static void
prepare_headers(struct curl_call *c, const char *const *headers)
{
	bool has_type = false;

	/* With Expect, a request with a body would need another round trip. */
	add_header(c, "Expect:");
	for (; headers != nullptr && *headers != nullptr; headers++) {
		has_type |= strncasecmp(*headers, "Content-Type:", 13) == 0;
		add_header(c, *headers);
	}
	if (!has_type)
		/* Otherwise libcurl sends the type of a form. */
		add_header(c, "Content-Type:");
	TRANSFER_SET(&c->transfer, CURLOPT_HTTPHEADER, c->headers);
}

static void
prepare_body(struct curl_call *c, const struct outbound_request *request)
{
	struct slice rest = {};
	struct transfer *t = &c->transfer;
	size_t len;

	bytes_append(&c->base.head, request->head.data, request->head.len);
	if (request->payload != nullptr)
		rest = payload_slice(request->payload);
	len = c->base.head.len + rest.len;
	if (len <= SMALL_BODY_BYTES) {
		bytes_append(&c->base.head, rest.data, rest.len);
		TRANSFER_SET(t, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)len);
		TRANSFER_SET(t, CURLOPT_POSTFIELDS,
			     len > 0 ? (char *)c->base.head.data : "");
		return;
	}
	if (request->payload != nullptr)
		c->base.payload = payload_ref(request->payload);
	TRANSFER_SET(t, CURLOPT_POSTFIELDS, (char *)nullptr);
	TRANSFER_SET(t, CURLOPT_POST, 1L);
	TRANSFER_SET(t, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)len);
	TRANSFER_SET(t, CURLOPT_UPLOAD_BUFFERSIZE, UPLOAD_BUFFER_BYTES);
}

static void
prepare_method(struct curl_call *c, const struct outbound_request *request)
{
	const char *custom = nullptr;
	struct transfer *t = &c->transfer;

	if (strcmp(request->method, "HEAD") == 0) {
		TRANSFER_SET(t, CURLOPT_NOBODY, 1L);
	} else if (strcmp(request->method, "GET") == 0) {
		TRANSFER_SET(t, CURLOPT_HTTPGET, 1L);
	} else {
		TRANSFER_SET(t, CURLOPT_POST, 1L);
		prepare_body(c, request);
		if (strcmp(request->method, "POST") != 0)
			custom = request->method;
	}
	TRANSFER_SET(t, CURLOPT_CUSTOMREQUEST, custom);
}

/* When a call ends that has no address. */
static uint64_t
lookup_end_ms(const struct curl_call *c)
{
	const uint64_t started_ms = c->base.started_us / 1000;
	uint64_t end_ms = started_ms + OUTBOUND_CONNECT_MS;

	if (c->base.host_state == HOST_NOT_FOUND)
		return started_ms;
	if (c->base.stall_ms != 0 && started_ms + c->base.stall_ms < end_ms)
		end_ms = started_ms + c->base.stall_ms;
	return c->end_ms != 0 && c->end_ms < end_ms ? c->end_ms : end_ms;
}

void
outbound_curl_begin(struct curl_call *c)
{
	const uint64_t now_ms = clock_now_ms();
	struct transfer *t = &c->transfer;
	long left_ms = c->end_ms != 0 ? 1 : 0;

	if (host_look_up(&c->base) != HOST_KNOWN) {
		transfer_hold(t);
		transfer_check_at(t, lookup_end_ms(c));
		return;
	}
	transfer_set_url(t);
	if (c->end_ms > now_ms)
		left_ms = (long)(c->end_ms - now_ms);
	TRANSFER_SET(t, CURLOPT_TIMEOUT_MS, left_ms);
	host_use_addresses(t);
	start_watched(c);
}

static struct outbound_call *
start(struct outbound_lane *lane, const struct outbound_request *request)
{
	struct curl_call *c =
		lane->idle != nullptr ? lane->idle->owner : call_new(lane);
	struct bytes *url = &c->base.to.url;

	call_init(&c->base, &outbound_curl_transport, lane, request);
	bytes_append_text(url, request->url);
	bytes_append(url, request->path, strlen(request->path) + 1);
	c->end_ms = request->deadline_ms != 0 && request->deadline_ms < LONG_MAX
			    ? clock_now_ms() + request->deadline_ms
			    : 0;
	c->has_pings = request->has_pings;
	prepare_headers(c, request->headers);
	prepare_method(c, request);
	if (lane->out->budget != nullptr)
		transfer_queue(&c->transfer);
	else
		outbound_curl_begin(c);
	return &c->base;
}

const struct transport outbound_curl_transport = {
	.start = start,
	.cancel = cancel,
	.moved_ms = moved_ms,
};

/* ---- what only this transport offers ---- */

void
outbound_pause(struct outbound_call *call, bool is_paused)
{
	struct curl_call *c = (struct curl_call *)call;

	assert(call->transport == &outbound_curl_transport);
	c->is_paused = is_paused;
	if (!is_paused)
		apply_pauses(c);
}

static int
socket_of(const struct outbound_call *call)
{
	assert(call->transport == &outbound_curl_transport);
	return ((const struct curl_call *)call)->transfer.fd;
}

bool
outbound_awaits_kernel(const struct outbound_call *call)
{
	return flow_packets(socket_of(call)).unacknowledged != 0;
}

unsigned
outbound_resent(const struct outbound_call *call)
{
	return flow_packets(socket_of(call)).resent;
}
