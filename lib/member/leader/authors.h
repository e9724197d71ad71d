/* authors.h - whether the line of an entry may name its author.
 *
 * Lines with an author need the cluster version VERSION_AUTHORS. So the first
 * entry that has one follows a configuration, itself without an author, that
 * raises the version in use. Usually the leader has written one anyway
 * (versions_allow_authors()). Until that is possible, entries are appended
 * without their authors. */

#ifndef MEMBER_LEADER_AUTHORS_H
#define MEMBER_LEADER_AUTHORS_H

#include "member/node/node.h"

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

#endif /* MEMBER_LEADER_AUTHORS_H */
