/* outbound_call.c - one request and its reply, on any transport. */

#include "base/clock.h"
#include "net/wire/outbound_parts.h"

/* ---- for the transports ---- */

void
call_init(struct outbound_call *c, const struct transport *transport,
	  struct outbound_lane *lane, const struct outbound_request *request)
{
	c->transport = transport;
	c->to.lane = lane;
	c->started_us = clock_now_us();
	c->user = request->user;
	c->done = request->done;
	c->data = request->data;
	c->header = request->header;
	c->max_reply_bytes = request->max_reply_bytes;
	c->stall_ms = request->stall_ms;
	c->once = request->once;
}

void
call_close(struct outbound_call *c)
{
	payload_unref(c->payload);
	bytes_close(&c->to.url);
	bytes_close(&c->head);
	bytes_close(&c->reply);
	http_reply_close(&c->parsed);
}

struct slice
call_body(const struct outbound_call *c, size_t at)
{
	struct slice rest = {.data = c->head.data, .len = c->head.len};

	if (at >= c->head.len && c->payload != nullptr) {
		rest = payload_slice(c->payload);
		at -= c->head.len;
	}
	assert(at <= rest.len);
	return (struct slice){.data = rest.len > 0 ? rest.data + at : nullptr,
			      .len = rest.len - at};
}

bool
call_take(struct outbound_call *c, int status, struct slice piece)
{
	if (c->data != nullptr && status / 100 == 2) {
		c->stopped = !c->data(c->user, c, piece);
		return !c->stopped;
	}
	if (piece.len > c->max_reply_bytes - c->reply.len) {
		c->too_long = true;
		return false;
	}
	bytes_append(&c->reply, piece.data, piece.len);
	return true;
}

void
call_report(struct outbound_call *c, const struct outbound_reply *reply)
{
	if (c->may_have_moved)
		host_refresh(&c->to);
	c->done(c->user, c, reply);
}

/* ---- for the caller ---- */

struct outbound_call *
outbound_start(struct outbound *out, const struct outbound_request *request)
{
	struct outbound_lane *lane = outbound_lane(out, request->lane);

	lane->connections = request->lane_connections;
	if (out->is_client)
		return direct_transport.start(lane, request);
	if (request->is_peer)
		return peer_transport.start(lane, request);
	return outbound_curl_transport.start(lane, request);
}

void
outbound_cancel(struct outbound_call *call)
{
	call->transport->cancel(call);
}

uint64_t
outbound_moved_ms(struct outbound_call *call)
{
	return call->transport->moved_ms(call);
}

bool
outbound_was_sent(const struct outbound_call *call)
{
	return call->was_sent;
}

const char *
outbound_reply_header(const struct outbound_call *call, const char *name)
{
	return http_reply_header(&call->parsed, name);
}
