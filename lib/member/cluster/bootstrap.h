/* bootstrap.h - bootstrapping a cluster, and its first election after a
 * start.
 *
 * DIR/old-cluster has one line: the id of a cluster that knows this member by
 * another data directory. */

#ifndef MEMBER_CLUSTER_BOOTSTRAP_H
#define MEMBER_CLUSTER_BOOTSTRAP_H

#include "member/node/node.h"

/* ---- the first election needs the votes of all members ---- */

/* The address of a member that bootstraps alone, until others join. */
#define BOOTSTRAP_URL "http://localhost:1"

/* Whether this directory has no entries of a leader yet: it is empty, or has
 * only the snapshot from which it was restored. */
bool bootstrap_is_pending(const struct node *n);
/* Hold back this vote until all have come, if this is the first election.
 * False: pass the reply to the core now. */
bool bootstrap_hold_vote(struct node *n, const struct message *m);
/* For a leader: whether the configuration has the members' incarnations, so
 * that it may accept entries of clients. */
bool bootstrap_is_complete(const struct node *n);
/* What a new cluster is waiting for, as text; null if it is not waiting. */
const char *bootstrap_trouble(const struct node *n);
/* The configuration and addresses of a member that is started alone. */
void bootstrap_alone(rk_id id, struct configuration *c, struct addresses *a);
/* A request from another cluster was refused. If this member was in that
 * cluster, lost its directory and then began a new cluster alone, it exits
 * now. */
void bootstrap_detect_old_cluster(struct node *n, struct slice request);
/* Advice for a member that still has --new-cluster, although others have
 * joined; else null. */
const char *bootstrap_warning(const struct node *n);
/* RK_REJECTED if the member has exited before because of
 * bootstrap_detect_old_cluster(). */
[[nodiscard]] enum rk_code bootstrap_check(const struct node *n,
					   struct rk_error *err);

/* ---- become a candidate soon after the start ---- */

void campaign_soon(struct node *n);
void campaign_tick(struct node *n);
uint64_t campaign_deadline_ms(const struct node *n);
/* Seed the random pauses between early campaigns. */
void campaign_seed(struct node *n, uint64_t seed);
/* Do not become a candidate before the election timeout. */
void campaign_cancel(struct node *n);
/* The reason why no member can be elected, as text; null if one can. */
const char *campaign_trouble(const struct node *n);

/* ---- what --cluster means if the data directory is not new ---- */

/* The list of first members is only used once, to begin a cluster. Later the
 * log determines the members. If --cluster then has another list, it does not
 * change the members, but its addresses are tried to find them. If the
 * directory never took part in a cluster, it may begin again with another id or
 * list. */

/* The directory belongs to another member or cluster. If it has no entry and no
 * vote, remove its identity, so that it can be used again. */
[[nodiscard]] enum rk_code bootstrap_reset_unused(const char *dir,
						  bool *is_forgotten,
						  struct rk_error *err);

/* Use the addresses of `list`, which is not the list of the first start. */
void bootstrap_use_list(struct node *n, const struct addresses *list);

/* This member's own address in the list of bootstrap_use_list(); null: there is
 * none. */
const char *bootstrap_own_url(const struct node *n);

/* Others reach this member at n->url. Notify them if they know another
 * address. */
void bootstrap_announce(struct node *n);

/* The member `id` was not reached. If it has two addresses, in the log and in
 * the list, use the other one next time. */
void bootstrap_switch_address(struct node *n, rk_id id);

#endif /* MEMBER_CLUSTER_BOOTSTRAP_H */
