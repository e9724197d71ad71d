/* join.h - --join: find the cluster and ask it to add this member. */

#ifndef MEMBER_CLUSTER_JOIN_H
#define MEMBER_CLUSTER_JOIN_H

#include "member/node/node.h"

/* Call this before the directory is opened. It finds the cluster's id and its
 * members. `cluster` is "" if the directory has an identity already. */
[[nodiscard]] enum rk_code join_begin(struct node *n,
				      const struct rk_member *member,
				      struct configuration *initial,
				      struct addresses *addresses,
				      char cluster[17], struct rk_error *err);
/* This member has a new address: report it to the member at `url`. */
void join_moved(struct node *n, const char *url);
void join_tick(struct node *n);
uint64_t join_deadline_ms(const struct node *n);

#endif /* MEMBER_CLUSTER_JOIN_H */
