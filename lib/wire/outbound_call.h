/* outbound_call.h - one request and its reply.
 *
 * Private to outbound*.c. A call uses a libcurl easy handle, which serves many
 * requests one after the other: preparing a handle takes longer than sending a
 * small request. A call to another member uses a link instead
 * (outbound_link.h). */

#ifndef WIRE_OUTBOUND_CALL_H
#define WIRE_OUTBOUND_CALL_H

#include <curl/curl.h>

#include "wire/outbound.h"
#include "wire/outbound_tls.h"

struct outbound_lane;

/* How long to look up a name. The system needs 5 s to give up a silent name
 * server and ask the next one. Calls are often shorter, but the result is used
 * by later ones. */
#define OUTBOUND_LOOK_UP_MS 12000L

/* How long libcurl keeps the address of a name. Its own value for this, -1,
 * means no time at all to version 8.14. */
#define OUTBOUND_FOR_EVER_S 2000000000L

/* Reasons why a call failed after sending. */
#define OUTBOUND_LATE     "no answer in time"
#define OUTBOUND_LOST     "lost connection"
#define OUTBOUND_TOO_LONG "the reply is too long"

/* The poller accepts no more descriptors. */
#define OUTBOUND_UNWATCHED "the system cannot wait for the connection"

struct outbound_call {
	struct outbound_lane *lane;
	const struct outbound_tls *tls;
	/* In the list of active or of idle calls. */
	struct outbound_call *next;
	/* The pointer to this call in that list, while it is active. */
	struct outbound_call **as_next;
	CURL *easy; /* NULL: a call to a member. */
	struct curl_slist *headers;
	struct curl_slist *to;      /* See outbound_name_use(). */
	struct curl_slist *unknown; /* See outbound_name_retry(). */
	struct bytes url;
	struct bytes head; /* The start of the body, or all of a small one. */
	struct payload *payload; /* The rest of the body. */
	size_t sent; /* Bytes of head and payload that libcurl has read. */
	struct bytes reply;
	size_t max_reply_bytes;
	bool once;         /* The request must not be sent twice. */
	bool is_clear;     /* Without TLS. */
	bool was_sent;     /* The request was sent, or may have been. */
	bool was_repeated; /* libcurl has sent it again, or tried to. */
	bool stopped;      /* `data` returned false. */
	bool too_long;     /* The reply went over max_reply_bytes. */
	bool is_astray;    /* The host may have another address by now. */
	bool is_unwatched; /* The poller cannot watch its socket. */
	char why[CURL_ERROR_SIZE];
	/* From here to `result` the fields are only for calls to members. */
	/* NULL: the call waits for a link, or has ended. */
	struct outbound_link *link;
	uint64_t started_us;
	uint64_t until_ms; /* 0: for ever. */
	bool has_ended;
	struct outbound_reply result; /* Valid after the end. */
	void *user;
	void (*done)(void *user, struct outbound_call *call,
		     const struct outbound_reply *reply);
	bool (*data)(void *user, struct outbound_call *call,
		     struct slice piece);
};

/* Make a call, with the options that are the same for all requests. */
struct outbound_call *outbound_call_new(struct outbound_lane *lane,
					const struct outbound_tls *tls);
void outbound_call_free(struct outbound_call *c);

/* Set the request; then the handle can be added to the lane. */
void outbound_call_prepare(struct outbound_call *c,
			   const struct outbound_request *request);

/* Make the reply from libcurl's result. It points into `c`. */
struct outbound_reply outbound_call_reply(struct outbound_call *c,
					  CURLcode result);

/* Remove all data of a request that has ended. */
void outbound_call_reset(struct outbound_call *c);

/* The next piece of the request's body after its first `at` bytes; empty at the
 * end. */
struct slice outbound_call_body(const struct outbound_call *c, size_t at);

/* Take the URL of the call again: its host may not speak TLS. */
void outbound_call_set_url(struct outbound_call *c);

/* Set the network options: only HTTP, directly to that host, without proxies,
 * redirects or credentials from files, even if the environment asks for
 * them. */
bool outbound_set_network(CURL *easy, const struct outbound_tls *tls);

/* Whether libcurl has finished looking up the host's name. */
bool outbound_has_looked_up(CURL *easy);

/* Make libcurl continue a transfer that has no connection yet. */
void outbound_go_on(CURL *easy);

/* Write the reason in words why `easy` failed before sending. */
void outbound_say_unreachable(CURL *easy, CURLcode result, char *why,
			      size_t size);

#endif /* WIRE_OUTBOUND_CALL_H */
