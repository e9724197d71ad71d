/* exchange.c - one message to another member, and its answer. */

#include "members/exchange.h"

#include "base/error.h"
#include "members/incarnations.h"
#include "members/members.h"
#include "members/versions.h"

/* The most bytes of a peer's reply, which is one JSON object. */
#define REPLY_BYTES 4096

static enum lane
lane_of(enum message_type type)
{
	if (type == MESSAGE_APPEND)
		return LANE_APPEND;
	return type == MESSAGE_SNAPSHOT ? LANE_SNAPSHOT : LANE_HEARTBEAT;
}

struct outbound_call *
exchange_begin(struct node *n, struct exchange *x,
	       const struct exchange_request *request)
{
	static const char *const json[] = {"Content-Type: application/json",
					   NULL};
	static const char *const bytes[] = {
		"Content-Type: application/octet-stream", NULL};
	struct message m = *request->message;
	struct peer_identity self = members_identity(n, m.to);
	struct outbound_request out = {
		.method = "POST",
		.url = members_url(n, m.to),
		.path = peer_path(m.type),
		.lane = lane_of(m.type),
		.payload = request->payload,
		.is_peer = true,
		.headers = m.type == MESSAGE_SNAPSHOT ? bytes : json,
		.stall_ms = request->stall_ms,
		.order = request->order,
		.max_reply_bytes = REPLY_BYTES,
		.user = request->user,
		.done = request->done,
	};
	struct outbound_call *call;
	struct slice lines = {0};
	struct bytes head = {0};

	if (out.payload != NULL)
		lines = payload_slice(out.payload);
	if (m.held.index != 0)
		m.held.time_ms = node_entry_time_ms(n, m.held.index);
	if (m.type == MESSAGE_HEARTBEAT ||
	    (m.type == MESSAGE_APPEND && node_is_witness(n, m.to)))
		self.everywhere = witness_everywhere(n);
	peer_encode(&head, &self, &m, lines);
	out.head = (struct slice){head.data, head.len};
	*x = (struct exchange){m.to, m.type, head.len + lines.len};
	call = outbound_start(n->out, &out);
	meters_sent(n->meters, &m);
	bytes_close(&head);
	return call;
}

enum rk_code
exchange_end(struct node *n, const struct exchange *x,
	     const struct outbound_reply *reply, struct peer_message *m,
	     struct rk_error *err)
{
	const struct meters_end end = {
		.peer = x->to,
		.type = x->type,
		.is_answered = reply->status == 200,
		.bytes = reply->outcome == OUTBOUND_UNREACHABLE ||
					 reply->outcome == OUTBOUND_DISTRUSTED
				 ? 0
				 : x->bytes,
		.elapsed_us = reply->elapsed_us,
	};

	meters_ended(n->meters, &end);
	if (reply->outcome != OUTBOUND_OK)
		return error_set(err, RK_UNREACHABLE, "%s", reply->why);
	if (reply->status != 200) {
		problem_decode(reply->status, reply->body, err, NULL);
		return err->code;
	}
	if (peer_decode_reply(reply->body, x->type, &n->self, m, err))
		return err->code;
	if (versions_accept(n, x->to, m->knows, err)) {
		versions_note(n, x->to, m->knows);
		peer_message_close(m);
		return err->code;
	}
	if (members_accept_reply(n, m))
		return RK_OK;
	peer_message_close(m);
	return error_set(err, RK_DENIED,
			 "its data directory was lost or replaced; remove the "
			 "member and add it again");
}
