/* newcomer.h - the entry that the leader is about to propose last.
 *
 * A service that knows its index can append a sequel that refers to it, and so
 * saves a flush. See `is_sequel` and `only_at` in struct own_entry. */

#ifndef MEMBER_LEADER_NEWCOMER_H
#define MEMBER_LEADER_NEWCOMER_H

#include "member/node/node.h"

struct newcomer {
	rk_index index;   /* That it gets, if nothing comes between. */
	struct slice key; /* Empty: it has none. */
	size_t bytes;     /* About as many as its line will have. */
};

/* Find the last pending request, if it is a client's, and has one small entry
 * with data. False also if many entries are in flight. */
bool newcomer_find(const struct node *n, struct newcomer *c);

/* After newcomer_find(): whether `selects` rejects the key of each other entry
 * that is not applied. */
bool newcomer_is_alone(const struct node *n,
		       bool (*selects)(const void *user, struct slice key),
		       const void *user);

#endif /* MEMBER_LEADER_NEWCOMER_H */
