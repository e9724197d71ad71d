/* clone.h - notice that this member is a copy of one that still runs.
 *
 * Nobody sends anything to a clone, as the original has the address. But it has
 * the original's vote, and could win an election with it. So a member that
 * hears no leader asks its own recorded address, and so does a leader that a
 * voter cannot reach. If another process answers there for the same data
 * directory, this one is a clone. It resigns, and wins no election until a
 * leader's message reaches it. */

#ifndef MEMBER_CLUSTER_CLONE_H
#define MEMBER_CLUSTER_CLONE_H

#include "member/node/node.h"

void clone_tick(struct node *n);

/* Call this for each request for the status. */
void clone_note_request(struct node *n, const struct inbound_request *r);

/* What to do about this clone; null: it is none. */
const char *clone_trouble(const struct node *n);

#endif /* MEMBER_CLUSTER_CLONE_H */
