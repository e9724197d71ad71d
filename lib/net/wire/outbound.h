/* outbound.h - the HTTP client. Nothing else uses libcurl.
 *
 * It has no thread: the caller's loop watches its descriptor and runs it; a
 * caller without a loop uses outbound_wait(). It speaks only HTTP/1.1, without
 * proxies, redirects, .netrc or Expect. Connections are kept for later calls.
 * Each lane has its own connections, so that for example a heartbeat does not
 * wait for data.
 *
 * libcurl carries what members send. A client's calls are direct: they use
 * sockets of their own, and GnuTLS if they are encrypted. Loading libcurl would
 * take ten times as long as all else that a short program does.
 *
 * Both take the addresses of names from one table (outbound_names.h). */

#ifndef NET_WIRE_OUTBOUND_H
#define NET_WIRE_OUTBOUND_H

#include "base/budget.h"
#include "base/bytes.h"
#include "base/cause.h"
#include "net/tls/trust_client.h"
#include "raftkit.h"

struct outbound;
struct outbound_call;

/* A body that several calls can use. It cannot be changed; references are
 * counted; only one thread may use it. */
struct payload;
struct payload *payload_new_take(struct bytes *bytes);
/* `part` must be within `whole`, and keeps a reference to it. */
struct payload *payload_new_part(struct payload *whole, struct slice part);
struct payload *payload_ref(struct payload *p);
void payload_unref(struct payload *p); /* Null is fine. */
struct slice payload_slice(const struct payload *p);

enum outbound_outcome {
	OUTBOUND_OK,          /* An HTTP reply came, with any status. */
	OUTBOUND_UNREACHABLE, /* No part of the request was sent. */
	/* Nothing was sent: the server's certificate is not accepted. */
	OUTBOUND_DISTRUSTED,
	OUTBOUND_CUT,     /* The connection broke; may have been received. */
	OUTBOUND_TIMEOUT, /* The deadline passed; may have been received. */
	OUTBOUND_CANCELLED,
};

/* The `why` of an OUTBOUND_UNREACHABLE that was not a refusal. */
#define OUTBOUND_CONNECT_LATE "timed out while connecting"
/* The same, if the call has waited for the first address of a name. */
#define OUTBOUND_LOOKUP_LATE "timed out while resolving the host's name"
/* The `why` of an OUTBOUND_TIMEOUT. */
#define OUTBOUND_LATE "no answer in time"

/* Other values of `why` that all transports share. */
#define OUTBOUND_NO_NAME "cannot resolve the host's name"
#define OUTBOUND_NO_TLS  "no TLS connection"
#define OUTBOUND_FOREIGN TRUST_FOREIGN

struct outbound_reply {
	enum outbound_outcome outcome;
	int status;        /* HTTP status; only with OUTBOUND_OK. */
	struct slice body; /* Valid only during the callback. */
	const char *why;   /* A message, if the outcome is not OK. */
	enum cause cause;  /* The same, for decisions. */
	uint64_t elapsed_us;
	/* For `is_peer`: the header Date, as Unix time; 0: there is none. */
	uint64_t date_ms;
};

/* How a message to a peer relates to the previous one with its URL and lane, if
 * that has no reply yet. A peer handles the requests of one connection in turn,
 * so its disk cannot write them together. */
enum outbound_order {
	OUTBOUND_ANY_ORDER,
	/* It takes the same connection if the link is the limit. */
	OUTBOUND_SHOULD_FOLLOW,
	OUTBOUND_MUST_FOLLOW, /* It always takes the same connection. */
	/* It takes the same one on a shared narrow link. Elsewhere it may wait
	 * while another connection is opened. */
	OUTBOUND_SAVE_CONNECTIONS,
};

struct outbound_request {
	const char *method; /* "GET", "POST", ... */
	const char
		*url; /* `http://host:port`; for a client also `unix:/path` */
	const char *path; /* With query. */
	/* Calls with the same URL and lane use the same connections. */
	unsigned lane;
	/* For a member: how many connections the lane keeps for later calls,
	 * the busy ones included; 0: the default. All its calls must agree. */
	unsigned lane_connections;
	/* For a client: if the host has several addresses, begin with this one.
	 * Calls with different values use different connections. */
	unsigned first_address;
	/* The body is `head`, which is copied, and then `payload`, which may be
	 * null. GET has no body. */
	struct slice head;
	struct payload *payload;
	/* The server may have closed a kept connection before the request was
	 * sent on it. Then the request is sent again on another one; or, with
	 * `once`, the call ends with OUTBOUND_CUT. */
	bool once;
	/* A message to another member. Its reply must be short and have a
	 * Content-Length. `data` and outbound_reply_header() cannot be used. */
	bool is_peer;
	enum outbound_order order;  /* For `is_peer`. */
	const char *const *headers; /* "Name: value", null-ended, copied. */
	uint64_t deadline_ms;       /* Time from now; 0: none. */
	/* Also time out if no byte moves for this long; 0: never. */
	uint64_t stall_ms;
	/* The server sends bytes within each `stall_ms`, so send no TCP
	 * keepalives. Some networks of containers do not answer them. */
	bool has_pings;
	size_t max_reply_bytes;
	void *user;
	void (*done)(void *user, struct outbound_call *call,
		     const struct outbound_reply *reply);
	/* If not null, gets the pieces of a 2xx body as they come. Returns
	 * false to cancel the call. It may call no function of this header but
	 * outbound_reply_header() and outbound_pause(). */
	bool (*data)(void *user, struct outbound_call *call,
		     struct slice piece);
	/* If not null, gets each line of the reply's head, with its CR LF. It
	 * may call no function of this header. Not for a client. */
	void (*header)(void *user, struct slice line);
};

/* ---- for a member ---- */

/* RK_FAILED if libcurl cannot be loaded, or is too old. The thread must block
 * SIGPIPE, as a member's threads do: older versions let OpenSSL raise it. */
[[nodiscard]] enum rk_code outbound_open(struct outbound **out,
					 struct rk_error *err);

/* Encrypt all later calls. The files are moved. With `is_clear_allowed`, only
 * calls to hosts that ask for TLS are encrypted. */
void outbound_use_tls(struct outbound *out, struct tls_files *files,
		      bool is_clear_allowed);

/* Use other files, which are moved, for all calls from now on. */
void outbound_renew_tls(struct outbound *out, struct tls_files *files);

/* From now on, a run takes a portion of this budget for all but the messages to
 * peers. A new encrypted connection costs milliseconds. */
void outbound_use_budget(struct outbound *out, const struct budget *budget);

/* Stop or resume receiving. `data` may be called before this returns. */
void outbound_pause(struct outbound_call *call, bool is_paused);

/* Whether the host's kernel has yet to accept the call's connection, or to
 * acknowledge some of its bytes. Not for `is_peer`. */
bool outbound_awaits_kernel(const struct outbound_call *call);
/* How many packets of its connection were sent again. Not for `is_peer`. */
unsigned outbound_resent(const struct outbound_call *call);

/* Whether the network has lately held back messages to this peer. */
bool outbound_is_narrow(const struct outbound *out, const char *url);

/* ---- for a client ---- */

[[nodiscard]] enum rk_code outbound_open_client(struct outbound **out,
						struct rk_error *err);

/* The trust in use, which follows its files; null: none. */
const struct trust *outbound_trust(const struct outbound *out);

/* Send this token, which is copied, with all later calls. */
void outbound_use_token(struct outbound *out, const char *token);

/* Once a unix socket has offered to relay, send calls for all other URLs
 * through it. */
void outbound_allow_relay(struct outbound *out);
bool outbound_has_relay(const struct outbound *out);

/* Use the same trust, token and relay as `other`. */
void outbound_use_settings_of(struct outbound *out,
			      const struct outbound *other);

/* How many addresses are known for the name in `url`. 1 if it is no name, or
 * has only one of each family, as a single host does. */
size_t outbound_address_count(struct outbound *out, const char *url);

/* Close the idle connections to `url`; null: all. */
void outbound_close_idle(struct outbound *out, const char *url);

/* Whether the process has used so many quarters of its descriptors. From three
 * on, a client closes its idle connections whenever it opens one. */
bool outbound_has_used_quarters(unsigned quarters);

/* The wrong server has answered at `url`. If that has a name, close the idle
 * connections to it, and look it up again. Returns whether it has other
 * addresses now; the answer may take up to `wait_ms`. */
bool outbound_has_moved(struct outbound *out, const char *url, int wait_ms);

/* ---- for both ---- */

/* A client encrypts all later calls but those to unix sockets. A member refuses
 * the servers that `trust` revokes. The reference is taken over. Links of an
 * earlier trust are not used again. */
void outbound_use_trust(struct outbound *out, struct trust *trust);

/* Cancels all calls; null is fine. */
void outbound_close(struct outbound *out);

int outbound_fd(const struct outbound *out);
int outbound_timeout_ms(struct outbound *out); /* -1: none. */
void outbound_run(struct outbound *out);

/* Wait for an event and handle it, but at most `timeout_ms` (-1: for ever). */
void outbound_wait(struct outbound *out, int timeout_ms);

/* If `url` has a name without an address, look it up in the background, so that
 * no later call has to wait. With `is_again`, also if it has an address. */
void outbound_resolve(struct outbound *out, const char *url, bool is_again);

/* Start a call. `done` is called once, but not before this function returns.
 * The call belongs to `out` and is not valid after `done`. */
struct outbound_call *outbound_start(struct outbound *out,
				     const struct outbound_request *request);

/* End the call with OUTBOUND_CANCELLED; `done` is called before this
 * returns. */
void outbound_cancel(struct outbound_call *call);

/* Whether a part of the request was sent, or may have been. */
bool outbound_was_sent(const struct outbound_call *call);

/* Whether the call waits for the first address of its host's name. */
bool outbound_awaits_lookup(const struct outbound_call *call);

/* The cause of a call that is overdue, and the `why` for such a cause. */
static inline enum cause
outbound_late_cause(const struct outbound_call *call)
{
	if (outbound_was_sent(call))
		return CAUSE_LATE;
	return outbound_awaits_lookup(call) ? CAUSE_LOOKUP_LATE
					    : CAUSE_CONNECT_LATE;
}

static inline const char *
outbound_late_text(enum cause cause)
{
	if (cause == CAUSE_LOOKUP_LATE)
		return OUTBOUND_LOOKUP_LATE;
	return cause == CAUSE_LATE ? OUTBOUND_LATE : OUTBOUND_CONNECT_LATE;
}

/* When the call began, or bytes last moved for it or for a call that it
 * follows. This asks the kernel. */
uint64_t outbound_moved_ms(struct outbound_call *call);

/* A header of the reply; only `done` and `data` may call this. Null if it is
 * missing. */
const char *outbound_reply_header(const struct outbound_call *call,
				  const char *name);

#endif /* NET_WIRE_OUTBOUND_H */
