/* request_authors.h - who has written the entries of a request.
 *
 * The author is the client's authenticated name; nothing that it sends counts.
 */

#ifndef MEMBER_API_REQUEST_AUTHORS_H
#define MEMBER_API_REQUEST_AUTHORS_H

#include "member/node/node.h"

/* In a bundle (proxy.h), this header has the author of each entry:
 * `"alice","","bob"`. It counts only with a member's certificate. */
#define AUTHORS_HEADER "Raft-Authors"

/* Write the author of the request; "": it has none, or none is recorded. */
void authors_find(const struct node *n, const struct inbound_request *r,
		  char by[LIMIT_AUTHOR_BYTES + 1]);

/* If `r` is a bundle with authors, append them to `each`, each with a NUL.
 * False unless they are valid, and there are `count`. */
bool authors_find_each(const struct node *n, const struct inbound_request *r,
		       size_t count, struct bytes *each);

#endif /* MEMBER_API_REQUEST_AUTHORS_H */
