/* outbound_link.h - kept connections to other members.
 *
 * Private to outbound*.c. Members exchange thousands of short messages a
 * second. For each, libcurl would prepare a transfer, look for a connection and
 * parse the reply, which takes as long as everything else that a member does
 * for a small append. So libcurl only makes these connections and sends and
 * receives the bytes; the simple HTTP that members need is here. */

#ifndef WIRE_OUTBOUND_LINK_H
#define WIRE_OUTBOUND_LINK_H

#include "wire/outbound_call.h"
#include "wire/outbound_name.h"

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

#endif /* WIRE_OUTBOUND_LINK_H */
