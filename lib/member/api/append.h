/* append.h - POST /v1/log: append the entries in a request's body. */

#ifndef MEMBER_API_APPEND_H
#define MEMBER_API_APPEND_H

#include "member/leader/proposals.h"

void append_handle(struct node *n, struct inbound_request *r);

/* A proposal without entries, whose outcome becomes the reply to `r`. */
struct proposal *append_for_request(struct node *n, struct inbound_request *r);

/* Write all runs, of which there must be at least one, in the format that
 * `accept` asks for: JSON, lines of JSON, or else one index on each line.
 * `accept` may be null. Returns the content type. */
const char *append_reply_write(const struct append_reply *r, const char *accept,
			       struct bytes *out);

#endif /* MEMBER_API_APPEND_H */
