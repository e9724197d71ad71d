/* exchange.h - one message to another member, and its answer.
 *
 * Entries and chunks are compressed while the link is narrow, if the member's
 * last answer to such a message has allowed it. A failure ends that permission,
 * as the member may have been restarted with another setting. */

#ifndef MEMBER_CLUSTER_EXCHANGE_H
#define MEMBER_CLUSTER_EXCHANGE_H

#include "member/node/node.h"

struct exchange {
	rk_id to;
	enum message_type type;
	size_t bytes;            /* Bytes of the whole body. */
	struct brief_sent brief; /* Of a heartbeat. */
};

struct exchange_request {
	const struct message *message;
	struct payload *payload; /* Sent after the message; may be null. */
	uint64_t stall_ms;       /* These two as in outbound_request. */
	enum outbound_order order;
	void *user;
	void (*done)(void *user, struct outbound_call *call,
		     const struct outbound_reply *reply);
};

/* Send a message to the member in `message.to`, whose URL must be known. `x`
 * keeps what exchange_end() needs. `done` is called as by outbound_start(). */
struct outbound_call *exchange_begin(struct node *n, struct exchange *x,
				     const struct exchange_request *request);

/* Whether a heartbeat was too brief for its receiver, and must be sent again.
 * Ask this before exchange_end(). */
bool exchange_was_too_brief(struct node *n, const struct exchange *x,
			    const struct outbound_reply *reply);

/* `done` must call this, unless the call was cancelled. RK_OK: the member has
 * answered, and the caller closes `m`. Otherwise `err` has the reason. */
[[nodiscard]] enum rk_code exchange_end(struct node *n,
					const struct exchange *x,
					const struct outbound_reply *reply,
					struct peer_message *m,
					struct rk_error *err);

/* Bytes of the message have moved at `moved_ms`: see node_awaits_link(). */
void exchange_note_moved(struct node *n, const struct exchange *x,
			 uint64_t moved_ms);

/* Whether the settings allow compression, and libzstd can be loaded. */
bool exchange_can_compress(const struct node *n);

/* Decode the request of another member. The caller closes `m`. False: the
 * request was refused, and is answered. */
bool exchange_receive(struct node *n, struct inbound_request *r,
		      struct peer_message *m);

#endif /* MEMBER_CLUSTER_EXCHANGE_H */
