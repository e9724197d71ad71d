/* parsing.h - decode large bodies of JSON Lines on a thread.
 *
 * The parser needs seconds for the largest body, and cannot stop within a line.
 * The bodies take turns on the thread of node/parser.h. A result
 * is kept until its request is answered. */

#ifndef MEMBER_API_PARSING_H
#define MEMBER_API_PARSING_H

#include "entry/json_lines.h"
#include "member/node/node.h"

void parsing_close(struct node *n);

/* Whether the entries of `r` can be read without delay. If not, `r` is given to
 * `resume` once they can, or is refused. */
bool parsing_is_done(struct node *n, struct inbound_request *r, bool has_keys,
		     void (*resume)(struct node *n, struct inbound_request *r));

/* What the thread has decoded of `r`; null: it was not needed. */
const struct json_lines *parsing_result(const struct node *n,
					const struct inbound_request *r);

/* Call this for each request that is being answered. */
void parsing_forget(struct node *n, const struct inbound_request *r);

#endif /* MEMBER_API_PARSING_H */
