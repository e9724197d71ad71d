/* outbound_link.h - a connection that serves one call after another.
 *
 * A member's links belong to libcurl (outbound_peer.c), and a client's are
 * sockets of its own (outbound_direct.c). struct transport has what differs. */

#ifndef NET_WIRE_OUTBOUND_LINK_H
#define NET_WIRE_OUTBOUND_LINK_H

#include "base/flow.h"
#include "net/wire/outbound_parts.h"

/* The first member of a link of either kind. */
struct outbound_link {
	const struct transport *transport;
	struct destination to;
	struct outbound_link *next;
	int fd;                 /* -1: libcurl is connecting. */
	uint64_t generation;    /* See struct outbound_tls. */
	struct link_call *call; /* The oldest; may be null. */
	bool is_connected;
	bool is_reused;  /* A reply has come on this connection before. */
	bool is_blocked; /* The socket does not accept the rest for now. */
	bool is_held;    /* The rest waits for `flow`. */
	struct flow flow;
	struct bytes in; /* The reply so far. */
};

/* A call to a peer, or the first member of a direct call. */
struct link_call {
	struct outbound_call base;
	struct link_call *next;     /* In out->link_calls. */
	struct outbound_link *link; /* Null: it waits for one, or has ended. */
	struct link_call *behind;   /* The next call on that link. */
	enum outbound_order order;
	uint64_t stalled_ms;  /* When to check for a stall; 0: never. */
	uint64_t until_ms;    /* 0: no deadline. */
	bool has_reply_begun; /* Bytes of it have left the link's `in`. */
	bool has_ended;
	struct outbound_reply result; /* Valid after the end. */
	char why[CURL_ERROR_SIZE];    /* The text of result.why. */
};

/* Add a link of `size` bytes to the destination of `c`. What follows its first
 * member is zeroed. */
void *link_add(const struct link_call *c, size_t size, int fd);
/* Calls that it still has end as lost. */
void link_free(struct outbound_link *l);

/* Whether the link goes to the URL of the call. */
bool link_is_for(const struct outbound_link *l, const struct link_call *c);

/* Whether the link was opened with the current certificates. */
bool link_is_current(const struct outbound_link *l);

/* Whether the host has not even acknowledged the request of `c`, which has
 * ended. A firewall may have forgotten this link, and the idle ones with it. */
bool link_is_silent(const struct outbound_link *l, const struct link_call *c);

/* Have the poller watch a new link. False: it cannot. */
bool link_watch(struct outbound_link *l);

/* How many of `wanted` bytes may be written now. If none, `send` is called
 * again later. */
size_t link_room(struct outbound_link *l, size_t wanted);

/* Note whether more is left to send. This may close the link. */
void link_set_sending(struct outbound_link *l, bool has_more);
bool link_is_sending(const struct outbound_link *l);

/* Close the link, and move its calls to other links. */
void link_try_again(struct outbound_link *l);

/* The connection has failed, and is closed. If an earlier call has used it, the
 * server may have closed it before the request came. Then the request is sent
 * on another one, unless it must not be sent twice. */
void link_fail(struct outbound_link *l, const char *why);

/* Handle an event of `fd`; false if no link has this descriptor. */
bool link_handle_event(struct outbound_lane *lane, int fd, uint32_t events);

/* Begin a call on a link. Its `head` has its request line, and the headers that
 * `request` lacks. */
void link_call_start(struct link_call *c,
		     const struct outbound_request *request);

/* The call that `c` follows (enum outbound_order); null: none. */
struct link_call *link_call_before(const struct link_call *c);

/* False: the call waits for a lookup, or has ended as that has failed. */
bool link_call_has_address(struct link_call *c);

/* Find a link for a call that has none, and send the request. */
void link_call_assign(struct link_call *c);

/* Set the result of the call, and take it off its link. `why` is copied. */
void link_call_end(struct link_call *c, enum outbound_outcome outcome,
		   const char *why);

/* End a call that has got no connection. */
void link_call_unconnected(struct link_call *c, const char *why);

/* For struct transport. */
void link_call_cancel(struct outbound_call *call);
uint64_t link_call_moved_ms(struct outbound_call *call);
uint64_t link_call_due_ms(const struct link_call *c);
void link_call_advance(struct link_call *c, uint64_t now_ms);

/* Finish the calls that have ended or expired, and try again to find a
 * link for those that have none. */
void outbound_links_run(struct outbound *out);

#endif /* NET_WIRE_OUTBOUND_LINK_H */
