/* roles.h - which member is a witness.
 *
 * A witness says so in each of its messages, and the leader records that in the
 * configuration. A data directory never changes its role, so what a member has
 * said holds as long as it has that incarnation. */

#ifndef NODE_ROLES_H
#define NODE_ROLES_H

#include "wire/codec_members.h"

struct node;
struct peer_message;

/* The members that have said that they are witnesses. */
struct roles {
	size_t count;
	struct said_witness {
		rk_id id;
		char incarnation[MEMBER_INCARNATION];
	} items[LIMIT_MEMBERS];
};

/* Note what an accepted message of another member says. */
void roles_heard(struct node *n, const struct peer_message *m);

/* Forget what a member has said: its id may be used again. */
void roles_left(struct node *n, rk_id id);

/* Mark the witnesses in `a` whose incarnations it has. */
void roles_record(const struct node *n, struct addresses *a);

/* For this member its setting decides; for another one the configuration, or
 * what it has said. */
bool node_is_witness(const struct node *n, rk_id id);

#endif /* NODE_ROLES_H */
