/* outbound_parts.h - what the files outbound*.c share. */

#ifndef WIRE_OUTBOUND_PARTS_H
#define WIRE_OUTBOUND_PARTS_H

#include <assert.h>
#include <curl/curl.h>

#include "base/bytes.h"
#include "tls/trust.h"
#include "wire/outbound.h"

/* For setting an option, or adding a handle: these fail only if there is no
 * memory, and that aborts. A macro, so that the assertion names the line. */
#define MUST(call)                                                             \
	do {                                                                   \
		bool succeeded = (call) == 0;                                  \
		assert(succeeded);                                             \
	} while (0)

/* ---- outbound_call.c: encrypted connections to other hosts ---- */

/* While a cluster moves to encryption, its members speak clear text to one
 * another as long as that is answered. Who wants TLS says so, and the same
 * request is sent again. */

struct tls_host;

/* A zeroed structure uses no TLS. */
struct outbound_tls {
	struct tls_files files;
	struct tls_files files_before; /* For connections that have begun. */
	uint64_t generation;           /* How often the files were changed. */
	char *token;                   /* A header; NULL: none. */
	/* The server's public key counts, not its certificate; NULL: not
	 * so. */
	char *pin;
	bool is_on;
	bool is_clear_allowed;
	struct tls_host *first; /* Hosts that want TLS, if it is allowed. */
};

void outbound_tls_close(struct outbound_tls *tls);

/* Give `url` to `easy`, with the scheme that its host needs. Returns whether
 * that is https. */
bool outbound_tls_set_url(const struct outbound_tls *tls, CURL *easy,
			  const char *url);

/* A reply has come. True: the host wants TLS, and the caller is to send the
 * same request again. */
bool outbound_tls_is_wanted(struct outbound_tls *tls, const char *url,
			    bool was_clear, int status, struct slice body);
/* A connection has failed: next time the host may speak clear text again. */
void outbound_tls_failed(struct outbound_tls *tls, const char *url);

/* Whether the certificate of the other side was not accepted; then `why` gets
 * the reason. */
bool outbound_tls_distrusts(CURL *easy, CURLcode result, char *why,
			    size_t size);

/* The host in a URL, with its port. */
const char *outbound_host(const char *url);

/* ---- outbound_call.c: one request and its reply ---- */

/* A call uses a libcurl easy handle, which serves many requests one after
 * the other: preparing a handle takes longer than sending a small request. A
 * call to another member uses a link instead (see below). */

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
void outbound_set_network(CURL *easy, const struct outbound_tls *tls);

/* Whether libcurl has finished looking up the host's name. */
bool outbound_has_looked_up(CURL *easy);

/* Make libcurl continue a transfer that has no connection yet. */
void outbound_go_on(CURL *easy);

/* Write the reason in words why `easy` failed before sending. */
void outbound_say_unreachable(CURL *easy, CURLcode result, char *why,
			      size_t size);

/* ---- outbound_name.c: hosts whose address may have changed ---- */

/* The address of a name is used until it fails, so a dead name server does
 * no harm. If the host cannot be reached there, or another one answers, the
 * name is looked up again in the background. If a host answers at the new
 * address, the next connections go there. */

struct outbound_name;

/* A zeroed structure is valid and empty. */
struct outbound_names {
	struct outbound_name *first;
};

/* Let `easy` connect to the newest known address of the host of `url`. Returns
 * NULL if libcurl finds that by itself. Otherwise the caller frees the list
 * after the end of `easy`. */
struct curl_slist *outbound_name_use(const struct outbound_names *names,
				     const char *url, CURL *easy);

/* Whether a connection that was made with the list `used` leads to the newest
 * known address. */
bool outbound_name_is_current(const struct outbound_names *names,
			      const char *url, const struct curl_slist *used);

/* Since version 8.16 libcurl keeps in its cache that a name was not found, as
 * long as it keeps an address. Note that this happened to `easy`; then let the
 * next transfer with the same cache remove it from there. The caller frees the
 * list after the end of that one. */
void outbound_name_failed(struct curl_slist **unknown, CURL *easy);
struct curl_slist *outbound_name_retry(struct curl_slist **unknown, CURL *easy);

/* The host of `url` may have another address: look up its name, unless that was
 * done a moment ago or is under way. `multi` must be used only for this. */
void outbound_name_doubt(struct outbound_names *names, const char *url,
			 CURLM *multi);

/* libcurl has finished with `easy`; false if that was not for looking up a
 * name. */
bool outbound_name_found(struct outbound_names *names, CURL *easy,
			 CURLcode result);

/* The poller cannot watch the socket of `easy`: outbound_names_end_unwatched()
 * ends the look-up later. */
void outbound_name_unwatched(struct outbound_names *names, const CURL *easy);
void outbound_names_end_unwatched(struct outbound_names *names);

/* Continue connecting, at the next address of the host: see
 * go_on_connecting(). */
void outbound_names_go_on(struct outbound_names *names);

void outbound_names_close(struct outbound_names *names);

/* ---- outbound_link.c: kept connections to other members ---- */

/* Members exchange thousands of short messages a second. For each, libcurl
 * would prepare a transfer, look for a connection and parse the reply, which
 * takes as long as everything else that a member does for a small append. So
 * libcurl only makes these connections and sends and receives the bytes; the
 * simple HTTP that members need is here. */

struct outbound_link;

/* The links of one lane. `multi` and `poller` belong to the lane. */
struct outbound_links {
	CURLM *multi;
	int poller;
	/* The lane's place in the upper half of an event's data. */
	uint64_t mark;
	const struct outbound_names *names;
	struct curl_slist *unknown; /* Names that were not found. */
	struct outbound_tls *tls;
	struct outbound_link *first;
};

/* The result of reading the head of a reply. */
enum reply_head {
	REPLY_HEAD_SHORT, /* The head is not complete yet. */
	REPLY_HEAD_WHOLE,
	REPLY_HEAD_BAD, /* Members do not answer like this. */
};
struct reply_form {
	int status;
	size_t head_bytes;
	size_t body_bytes;
	bool closes; /* The server closes the connection after the reply. */
};
enum reply_head outbound_read_head(struct slice text, struct reply_form *form);

/* Send the request, or as much of it as the socket takes now. The call may end
 * during this function and the next ones: then c->has_ended is true, and
 * c->result has the outcome. */
void outbound_link_start(struct outbound_links *links, struct outbound_call *c,
			 const struct outbound_request *request);

/* Find a link for a call that has none yet, and send the request. */
void outbound_link_place(struct outbound_links *links, struct outbound_call *c);

/* End a call whose deadline has passed, or that was cancelled. */
void outbound_link_expire(struct outbound_call *c);
void outbound_link_cancel(struct outbound_call *c);

/* Handle an event of `fd`; false if no link has this descriptor. */
bool outbound_link_event(struct outbound_links *links, int fd, uint32_t events);

/* libcurl has made the connection `easy`, or failed to; false if it is not for
 * a link. */
bool outbound_link_made(struct outbound_links *links, CURL *easy,
			CURLcode result);

/* libcurl waits for the host of `easy`, which may be for a link, to speak. */
void outbound_link_listens(struct outbound_links *links, CURL *easy);

/* The poller cannot watch the socket of `easy` while it connects; false if it
 * is not for a link. outbound_links_end_unwatched() ends the link and its call
 * later. */
bool outbound_link_unwatched(struct outbound_links *links, CURL *easy);
void outbound_links_end_unwatched(struct outbound_links *links);

/* Continue connecting, at the next address of the host: see
 * go_on_connecting(). */
void outbound_links_go_on(struct outbound_links *links);

void outbound_links_close(struct outbound_links *links);

#endif /* WIRE_OUTBOUND_PARTS_H */
