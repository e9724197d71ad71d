/* standing.h - whether the cluster has this process as a member. */

#ifndef MEMBER_CLUSTER_STANDING_H
#define MEMBER_CLUSTER_STANDING_H

#include "member/node/node.h"

/* The relation of this process to the cluster. */
enum standing {
	STANDING_MEMBER,
	STANDING_JOINING,  /* It has asked to be added. */
	STANDING_REMOVED,  /* It was removed. */
	STANDING_REPLACED, /* Its id belongs to another data directory. */
};

enum standing standing_of(const struct node *n);
/* Whether this member was removed or replaced. Then it does not learn which
 * member leads. */
bool standing_is_outside(const struct node *n);
const char *standing_name(enum standing standing); /* The role in the status. */
/* The problem and what to do, for people; null if there is none. The result may
 * point to `text`. */
#define MEMBERS_TROUBLE_BYTES 600
const char *standing_trouble(const struct node *n,
			     char text[MEMBERS_TROUBLE_BYTES]);
void standing_set_joining(struct node *n, bool joining);
/* The leader says that this member was removed: stop asking to be added. */
void standing_abandon_join(struct node *n);
/* Whether this member still wants to be added: it is joining, and no committed
 * configuration lists it. */
bool standing_is_joining(const struct node *n);
/* Call this from time to time: when a committed configuration lists this
 * member, it never asks to be added again, not even after a removal. */
void standing_note_joined(struct node *n);

/* Trace the standing, if it has changed. */
void standing_trace(struct node *n);

/* A learner without contact to a leader asks whether it was removed. */
void standing_tick_unsure(struct node *n);

#endif /* MEMBER_CLUSTER_STANDING_H */
