/* reply.h - send replies to HTTP requests. */

#ifndef MEMBER_REPLY_REPLY_H
#define MEMBER_REPLY_REPLY_H

#include "member/node/node.h"

/* The index of a key's newest entry, as an ETag. */
void reply_add_tag(struct inbound_request *r, rk_index index);

/* Add a header with the URLs of all members. */
void reply_add_members(const struct node *n, struct inbound_request *r,
		       const char *header);
void reply_add_headers(struct node *n, struct inbound_request *r);
/* Like inbound_charge(), but if there is not enough memory, answer `r`. */
bool reply_charge(struct node *n, struct inbound_request *r, size_t bytes);

/* If this member is stopping, answer `r` and return false. */
bool reply_check_running(struct node *n, struct inbound_request *r);

/* If the client of a held request has gone, end `r` and return false. Such a
 * client has no name and no rights any more. */
bool reply_check_client(struct node *n, struct inbound_request *r);

/* If raftkit's own client has given `r` up, end it and return false. That
 * client may have made its change elsewhere, or have exited. So call this
 * before a change begins, each time that its request has waited. */
bool reply_check_wanted(struct node *n, struct inbound_request *r);

/* The answer to a GET becomes a refusal if there is not enough memory. */
void reply_send(struct node *n, struct inbound_request *r, int status,
		const char *type, struct bytes *body);
/* Like reply_send() with 200, for a body that may have megabytes. Such a body
 * is copied and encrypted in pieces, over several passes. */
void reply_send_long(struct node *n, struct inbound_request *r,
		     const char *type, struct bytes *body);
void reply_problem(struct node *n, struct inbound_request *r,
		   enum problem_kind kind, const char *hint, const char *format,
		   ...) __attribute__((format(printf, 5, 6)));
/* Like reply_problem(), with the text and the hint of `err`. */
void reply_error(struct node *n, struct inbound_request *r,
		 enum problem_kind kind, const struct rk_error *err);
/* How the detail of a refusal names an entry, before the reason. */
enum reply_naming {
	REPLY_ENTRY,     /* "entry 3: " */
	REPLY_ENTRY_HAS, /* "entry 3 of the request has " */
	REPLY_LINE,      /* "line 3: " */
};

/* Like reply_problem(), because the entry at `position` is not valid. The
 * format gives the reason. */
void reply_refuse_entry(struct node *n, struct inbound_request *r,
			enum problem_kind kind, const char *hint,
			enum reply_naming naming, uint64_t position,
			const char *format, ...)
	__attribute__((format(printf, 7, 8)));
/* Like reply_problem(), for a request of which only a part was done. */
void reply_problem_partial(struct node *n, struct inbound_request *r,
			   enum problem_kind kind, const char *hint,
			   const char *detail);
/* This member has failed, but another one may be able to answer. */
void reply_ask_another(struct node *n, struct inbound_request *r,
		       const char *detail);

/* Answer 200 with `root` on one line, and release it. */
void reply_json(struct node *n, struct inbound_request *r, json_t *root);

/* The parameter in a path below /v1/, such as `7` in `/v1/log/7`; or null. */
const char *reply_request_parameter(const struct inbound_request *r);

/* Whether the method is GET or HEAD. */
static inline bool
request_only_reads(const struct inbound_request *r)
{
	return inbound_method(r) == INBOUND_GET ||
	       inbound_method(r) == INBOUND_HEAD;
}

/* Whether the method is LOCK or UNLOCK. */
static inline bool
request_is_for_lock(const struct inbound_request *r)
{
	return inbound_method(r) == INBOUND_LOCK ||
	       inbound_method(r) == INBOUND_UNLOCK;
}

#endif /* MEMBER_REPLY_REPLY_H */
