/* authors.h - who wrote an entry, and whether its line may say so.
 *
 * The author is the client's authenticated name; nothing that it sends counts.
 * Older members refuse lines with an author. So the first entry that has one
 * follows a configuration, itself without an author, that raises the version in
 * use. Usually the leader has written one anyway (versions_allow_authors()).
 * Until that is possible, entries are appended without their authors. */

#ifndef API_AUTHORS_H
#define API_AUTHORS_H

#include "node/node.h"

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

/* The author for a line that the leader appends next: `by`, or none. */
struct slice authors_for_line(const struct node *n, const char *by);

/* The leader's attempts to raise the version. Initialize with zeros. */
struct authors_raise {
	rk_term term;
	uint64_t since_ms; /* The first attempt in that term. */
	uint64_t retry_ms;
};

/* Call this before entries with authors are proposed. It raises the version if
 * all members support that. True: wait for it, and call again within
 * AUTHORS_RETRY_MS. */
bool authors_must_wait(struct node *n, struct authors_raise *raise);
#define AUTHORS_RETRY_MS 20

/* Whether the version must be raised, and all members have said in this term
 * that they support it. */
bool authors_may_raise(const struct node *n);

#endif /* API_AUTHORS_H */
