/* outbound_link.h - a connection that serves one call after another.
 *
 * A member's links belong to libcurl (outbound_peer.c), and a client's are
 * sockets of its own (outbound_direct.c). struct link_ops has what differs. */

#ifndef NET_WIRE_OUTBOUND_LINK_H
#define NET_WIRE_OUTBOUND_LINK_H

#include "base/flow.h"
#include "net/wire/outbound_parts.h"

/* The first member of a link of either kind. */
struct outbound_link {
	struct transfer transfer;
	struct outbound_link *next;
	int fd;                     /* -1: libcurl is connecting. */
	uint64_t generation;        /* See struct outbound_tls. */
	struct outbound_call *call; /* The oldest; may be NULL. */
	bool is_reused;  /* A reply has come on this connection before. */
	bool is_blocked; /* The socket does not accept the rest for now. */
	bool is_held;    /* The rest waits for `flow`. */
	struct flow flow;
	struct bytes in; /* The reply so far. */
};

/* All but `close` may close the link. */
struct link_ops {
	/* Find or open a link for `c`. NULL: the call has ended,
	 * or waits for a later run. */
	struct outbound_link *(*find)(struct outbound_call *c);
	/* Send as much of the request as is possible now. */
	void (*send)(struct outbound_link *l);
	void (*receive)(struct outbound_link *l);
	/* `c` has ended before its reply came on `l`. */
	void (*abandon)(struct outbound_link *l, struct outbound_call *c);
	/* Release what only this kind of link has. May be NULL. */
	void (*close)(struct outbound_link *l);
};

/* Add a zeroed link of `size` bytes to the lane. */
void *link_add(struct outbound_lane *lane, size_t size, int fd);
/* Calls that it still has end as lost. */
void link_free(struct outbound_link *l);

/* Whether the link goes to the URL of the call. */
bool link_is_for(const struct outbound_link *l, const struct outbound_call *c);

/* Whether the link was opened with the current certificates. */
bool link_is_current(const struct outbound_link *l);

/* Whether the host has not even acknowledged the request of `c`, which has
 * ended. A firewall may have forgotten this link, and the idle ones with it. */
bool link_is_silent(const struct outbound_link *l,
		    const struct outbound_call *c);

/* Have the poller watch a new link. False: it cannot. */
bool link_watch(struct outbound_link *l);

/* How many of `wanted` bytes may be written now. If none, `send` is called
 * again later. */
size_t link_room(struct outbound_link *l, size_t wanted);

/* While a link waits for its first window, it counts as narrow: by the time
 * that is known, handshakes and uncompressed entries would fill the queue. */
bool link_is_narrow(const struct outbound_link *l, uint64_t now_ms);

/* Whether a link to another host is narrow. A client cannot know. */
enum flow_company link_company(const struct outbound_link *l);

/* Note whether more is left to send. This may close the link. */
void link_set_sending(struct outbound_link *l, bool has_more);
bool link_is_sending(const struct outbound_link *l);

/* Close the link, and move its calls to other links. */
void link_try_again(struct outbound_link *l);

/* The connection has failed, and is closed. If an earlier call has used it, the
 * server may have closed it before the request came. Then the request is sent
 * on another one, unless it must not be sent twice. */
void link_fail(struct outbound_link *l, const char *why);

/* Begin a call on a link. c->head has its request line, and the headers that
 * `request` lacks. */
void link_call_start(struct outbound_call *c,
		     const struct outbound_request *request);

/* The call that `c` follows (enum outbound_order); NULL: none. */
struct outbound_call *link_call_before(const struct outbound_call *c);

/* False: the call waits for a lookup, or has ended as that has failed. */
bool link_call_has_address(struct outbound_call *c);

/* Find a link for a call that has none, and send the request. */
void link_call_assign(struct outbound_call *c);

/* Set the result of the call, and take it off its link. `why` is copied. */
void link_call_end(struct outbound_call *c, enum outbound_outcome outcome,
		   const char *why);

/* End a call that has got no connection. */
void link_call_unconnected(struct outbound_call *c, const char *why);

#endif /* NET_WIRE_OUTBOUND_LINK_H */
