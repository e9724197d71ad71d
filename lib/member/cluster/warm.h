/* warm.h - keep the connections for a write open between distant members.
 *
 * A write after a pause would otherwise wait for two handshakes: the follower's
 * with the leader, and the leader's with the followers. */

#ifndef MEMBER_CLUSTER_WARM_H
#define MEMBER_CLUSTER_WARM_H

#include "member/node/node.h"

/* Heartbeats cause the passes in which it is due. */
void warm_tick(struct node *n);

#endif /* MEMBER_CLUSTER_WARM_H */
