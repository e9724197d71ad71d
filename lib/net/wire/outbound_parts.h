/* outbound_parts.h - declarations that the files outbound*.c share.
 *
 * outbound_start() chooses one of three transports for a call:
 *
 *   outbound_direct.c  a client's calls, on sockets of its own
 *   outbound_peer.c    a member's messages to peers, on libcurl's connections
 *   outbound_curl.c    a member's other calls, which libcurl makes as a whole
 *
 * Each has a struct transport, and a structure for its calls that begins with
 * struct outbound_call. The first two share outbound_link.h. */

#ifndef NET_WIRE_OUTBOUND_PARTS_H
#define NET_WIRE_OUTBOUND_PARTS_H

#include <assert.h>

#include "base/bytes.h"
#include "base/flow.h"
#include "base/http_reply.h"
#include "base/limits.h"
#include "net/tls/trust.h"
#include "net/wire/lazy_curl.h"
#include "net/wire/outbound.h"
#include "net/wire/outbound_names.h"

/* Set an option that a transfer needs. If libcurl refuses it, the transfer
 * fails without connecting. */
#define TRANSFER_SET(t, option, value)                                         \
	transfer_require(t, curl_easy_setopt((t)->easy, option, value), #option)

/* For a multi handle. All versions have these options, so only a lack of memory
 * makes a call fail, and that aborts. */
#define MUST(call)                                                             \
	do {                                                                   \
		bool succeeded = (call) == 0;                                  \
		assert(succeeded);                                             \
	} while (0)

/* A host that drops all packets must not use up a long deadline. If the host
 * has several addresses, the first one gets half of this time, which is less
 * than a client waits for an answer. */
#define OUTBOUND_CONNECT_MS 3000L

/* The poller's tag of `lookups`; no lane has this index. */
#define TAG_LOOKUPS UINT64_MAX

/* Reasons why a call failed. */
#define OUTBOUND_LOST      "lost connection"
#define OUTBOUND_MALFORMED "the reply is not valid HTTP"
#define OUTBOUND_TOO_LONG  "the reply is too long"
#define OUTBOUND_UNWATCHED "the system cannot watch the connection"

/* ---- outbound.c ---- */

/* A zeroed structure uses no TLS. */
struct outbound_tls {
	struct tls_files files;
	struct tls_files files_before; /* For handshakes in progress. */
	uint64_t generation;           /* Counts the changes of the files. */
	bool is_on;
	bool is_clear_allowed;
	struct trust *trust; /* Of a member: only for its revocations. */
	/* A client has these instead of the files and the flags. */
	uint64_t read_ms; /* When its files were read. */
	char *token;      /* A header; null: none. */
};

struct outbound {
	int poller;
	struct outbound_lane **lanes;
	size_t lane_count;
	size_t lane_cap;
	struct transfer *transfers;   /* Started, on all lanes. */
	struct link_call *link_calls; /* The newest first. */
	struct outbound_host *hosts;
	int lookups; /* An eventfd for names_join(); -1: not needed yet. */
	bool has_lookup_ended; /* Calls that wait for one have work. */
	struct outbound_tls tls;
	const struct budget *budget; /* Null: a run does all that it can. */
	uint64_t check_ms; /* Not after that of any transfer; 0: never. */
	bool is_client;
	bool may_relay;
	char relay[LIMIT_URL_BYTES]; /* The URL of a socket; "": none. */
	bool has_left_address;       /* See resume_connecting(). */
	bool has_faulty;             /* See end_faulty(). */
};

struct outbound_lane {
	struct outbound *out;
	unsigned number;
	unsigned connections; /* See struct outbound_request. */
	uint64_t tag; /* For the poller: the lane's index, in the upper half. */
	CURLM *multi; /* Null before the first transfer. */
	uint64_t due_ms;         /* When libcurl wants to be called. */
	struct transfer *queued; /* Calls that wait for the budget, in order. */
	uint64_t start_ms;     /* They wait for others to connect until then. */
	struct transfer *idle; /* Ended calls, for reuse. */
	struct outbound_link *links;
};

/* Where a call or a link goes. */
struct destination {
	struct outbound_lane *lane;
	struct bytes url;           /* With a NUL. */
	struct outbound_host *host; /* Null before host_look_up(). */
};

struct outbound_lane *outbound_lane(struct outbound *out, unsigned number);

/* Create lane->multi. */
void outbound_lane_use_curl(struct outbound_lane *lane);

/* ---- outbound_transfer.c: an easy handle of libcurl ---- */

struct transfer {
	void *owner; /* The call or the link that it is a part of. */
	const struct destination *to; /* The owner's. */
	struct transfer *next;
	struct transfer **as_next; /* The pointer to it in its list, or null. */
	CURL *easy;
	struct curl_slist *addresses; /* For CURLOPT_RESOLVE. */
	/* libcurl is done, or the transfer is aborted. After a failure this
	 * must stop the transfer. */
	void (*end)(struct transfer *t, CURLcode result);
	uint64_t started_ms;
	uint64_t check_ms; /* When outbound_curl_check() is due; 0: never. */
	int fd;            /* The socket that libcurl waits for; -1: none. */
	bool is_clear;     /* Without TLS. */
	bool has_socket;   /* libcurl has begun to connect. */
	bool is_in_handshake;
	bool is_connected;
	bool is_added;        /* To the lane's multi handle. */
	bool is_unwatched;    /* The poller cannot watch its socket. */
	const char *refused;  /* An option that libcurl has refused; or null. */
	bool has_revocations; /* It began with a list of them. */
	bool is_revoked;      /* See transfer_check_revoked(). */
	char why[CURL_ERROR_SIZE];
	enum cause cause; /* Set by transfer_explain(). */
};

/* Move `t` to the front of `list`; null: off its list. */
void transfer_move(struct transfer *t, struct transfer **list);

/* Create the handle. It speaks only HTTP, directly to the host, without
 * proxies, redirects or credentials from files, even if the environment asks
 * for them. */
void transfer_init(struct transfer *t, void *owner,
		   const struct destination *to,
		   void (*end)(struct transfer *t, CURLcode result));
/* See TRANSFER_SET(). */
void transfer_require(struct transfer *t, CURLcode result, const char *option);
/* Whether `t` has opened a connection, rather than taken a kept one. */
bool transfer_is_fresh(const struct transfer *t);
/* Call this when `t` is connected, before anything is sent. False if the
 * server's certificate was revoked. libcurl does not get the list: it would
 * parse it for each connection, and knows no revocations of names. */
bool transfer_check_revoked(struct transfer *t);
/* Pass the URL to libcurl, with TLS if its host needs it. */
void transfer_set_url(struct transfer *t);
void transfer_start(struct transfer *t);
/* Like transfer_start(), but without libcurl: the transfer waits for a lookup.
 */
void transfer_hold(struct transfer *t);
/* Have a later run give the call to outbound_curl_begin(). */
void transfer_queue(struct transfer *t);
/* Have outbound_curl_check() called at `at_ms`, or earlier. */
void transfer_check_at(struct transfer *t, uint64_t at_ms);
void transfer_stop(struct transfer *t);  /* It can be started again. */
void transfer_close(struct transfer *t); /* Also stops it. */

/* The transfer has failed: write the reason to t->why. Returns whether the
 * server's certificate was rejected. */
bool transfer_explain(struct transfer *t, CURLcode result);

/* ---- outbound_call.c: one request and its reply ---- */

enum host_state {
	HOST_KNOWN, /* It has an address; or the call has not asked yet. */
	HOST_RESOLVING,
	HOST_NOT_FOUND,
};

struct transport {
	/* These do the work of the functions of outbound.h with their names. */
	struct outbound_call *(*start)(struct outbound_lane *lane,
				       const struct outbound_request *request);
	void (*cancel)(struct outbound_call *call);
	uint64_t (*moved_ms)(struct outbound_call *call);

	/* The rest is for outbound_link.h, and is null without links. */

	/* When `advance` has work for the call; UINT64_MAX: never. */
	uint64_t (*due_ms)(const struct link_call *c);
	/* End the call if it is late; otherwise connect or send, if it can. */
	void (*advance)(struct link_call *c, uint64_t now_ms);
	/* Find or open a link for `c`. Null: the call has ended, or waits for a
	 * later run. */
	struct outbound_link *(*find)(struct link_call *c);
	/* Send as much of the request as is possible now. This and the next two
	 * may close the link. */
	void (*send)(struct outbound_link *l);
	void (*receive)(struct outbound_link *l);
	/* `c` has ended before its reply came on `l`. */
	void (*abandon)(struct outbound_link *l, struct link_call *c);
	/* Release what only this kind of link has. */
	void (*close)(struct outbound_link *l);
};

extern const struct transport direct_transport, peer_transport,
	outbound_curl_transport;

struct outbound_call {
	const struct transport *transport;
	struct destination to;
	enum host_state host_state;
	uint64_t lookup_number; /* Of the lookup that it waits for. */
	uint64_t started_us;
	struct bytes head; /* The start of the body, or all of a small one. */
	struct payload *payload; /* The rest of the body. */
	size_t sent;             /* Bytes of head and payload that were sent. */
	/* libcurl's calls have only its `fields`. Those to peers leave it
	 * empty: a late reply outlives its call. */
	struct http_reply parsed;
	struct bytes reply;
	bool was_sent;       /* The request was sent, or may have been. */
	bool stopped;        /* `data` returned false. */
	bool too_long;       /* The reply exceeded max_reply_bytes. */
	bool may_have_moved; /* The host may have a new address. */
	/* The rest is as in the request. */
	bool once;
	uint64_t stall_ms;
	size_t max_reply_bytes;
	void *user;
	void (*done)(void *user, struct outbound_call *call,
		     const struct outbound_reply *reply);
	bool (*data)(void *user, struct outbound_call *call,
		     struct slice piece);
	void (*header)(void *user, struct slice line);
};

/* `c` is zeroed, or keeps the empty buffers of an earlier call. */
void call_init(struct outbound_call *c, const struct transport *transport,
	       struct outbound_lane *lane,
	       const struct outbound_request *request);
void call_close(struct outbound_call *c);

/* The next piece of the request's body after its first `at` bytes; empty at the
 * end. */
struct slice call_body(const struct outbound_call *c, size_t at);

/* Pass a piece of the reply's body to `data`, or keep it. False: the call must
 * end, because it is `stopped` or `too_long`. */
bool call_take(struct outbound_call *c, int status, struct slice piece);

/* Call `done`. That may start and cancel other calls, so `c` must be off its
 * list. */
void call_report(struct outbound_call *c, const struct outbound_reply *reply);

/* ---- outbound_curl.c: for the event loop ---- */

/* The owner of each transfer that is queued or idle, or has a check_ms. */
struct curl_call;

/* Start the transfer, with what is left of its time. */
void outbound_curl_begin(struct curl_call *c);
/* Resume an upload that is held. False: the transfer has stalled, has lost its
 * connection, or has got no address. */
bool outbound_curl_check(struct curl_call *c, uint64_t now_ms);
void outbound_curl_free(struct curl_call *c);

/* ---- outbound_host.c: a host's addresses, and whether it requires TLS ---- */

/* A URL without its scheme. */
const char *outbound_host(const struct bytes *url);

/* Set c->to.host, with its newest addresses, and c->host_state. If the
 * name has no address, the first call of this begins a lookup. Call it again
 * when out->has_lookup_ended. */
enum host_state host_look_up(struct outbound_call *c);

/* out->lookups is readable. */
void host_note_lookups(struct outbound *out);

/* Give the addresses of the host to libcurl. */
void host_use_addresses(struct transfer *t);

/* For a direct call: write the address for this turn to `a`. Returns how many
 * the host's name has. */
size_t host_address(const struct destination *to, size_t turn,
		    union address *a);

/* Whether the host's name no longer has the address to which `fd` is connected,
 * or the address `text`. */
bool host_has_left_socket(const struct destination *to, int fd);
bool host_has_left_address(const struct destination *to, const char *text);

/* The host may have a new address: resolve its name in the background, unless
 * that is in progress or was done a moment ago. */
void host_refresh(const struct destination *to);

bool host_requires_tls(const struct destination *to);
/* Whether this reply asks for TLS. Then the caller sends the request again. */
bool host_asks_for_tls(const struct transfer *t, int status, struct slice body);
/* A connection has failed: next time the host may speak clear text again. */
void host_forget_tls(const struct destination *to);

void host_free_all(struct outbound *out);

/* ---- outbound_peer.c: a member's links ---- */

enum peer_head {
	PEER_HEAD_SHORT, /* The head is not complete yet. */
	PEER_HEAD_WHOLE,
	PEER_HEAD_BAD, /* No member sends such a reply. */
};

/* Read the head with which `text` begins. If it is whole, `r` describes it, and
 * `*head_bytes` is its length. */
enum peer_head peer_read_head(struct slice text, struct http_reply *r,
			      size_t *head_bytes);

#endif /* NET_WIRE_OUTBOUND_PARTS_H */
