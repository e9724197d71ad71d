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

enum standing members_standing(const struct node *n);
/* Whether this member was removed or replaced. Then it does not learn which
 * member leads. */
bool members_is_outside(const struct node *n);
const char *standing_name(enum standing standing); /* The role in the status. */
/* The problem and what to do, for people; NULL if there is none. The result may
 * point to `text`. */
#define MEMBERS_TROUBLE_BYTES 600
const char *members_trouble(const struct node *n,
			    char text[MEMBERS_TROUBLE_BYTES]);
void members_set_joining(struct node *n, bool joining);
/* The leader says that this member was removed: stop asking to be added. */
void members_abandon_join(struct node *n);
/* Whether this member still wants to be added: it is joining, and no committed
 * configuration lists it. */
bool members_is_joining(const struct node *n);
/* Call this from time to time: when a committed configuration lists this
 * member, it never asks to be added again, not even after a removal. */
void members_note_joined(struct node *n);

/* Trace the standing, if it has changed. */
void members_trace_standing(struct node *n);

/* A learner without contact to a leader asks whether it was removed. */
void unsure_tick(struct node *n);

#endif /* MEMBER_CLUSTER_STANDING_H */
