/* founding.h - bootstrapping a cluster, and its first election after a
 * start. */

#ifndef MEMBERS_FOUNDING_H
#define MEMBERS_FOUNDING_H

#include "node/node.h"

/* ---- the first election needs the votes of all members ---- */

/* The address of a member that bootstraps alone, until others join. */
#define FOUNDING_URL "http://localhost:1"

/* Whether this directory has no entries of a leader yet: it is empty, or has
 * only the snapshot from which it was restored. */
bool founding_is_ahead(const struct node *n);
/* Hold back this vote until all have come, if this is the first election.
 * False: pass the reply to the core now. */
bool founding_hold_vote(struct node *n, const struct message *m);
/* For a leader: whether the configuration has the members' incarnations, so
 * that it may accept entries of clients. */
bool founding_is_over(const struct node *n);
/* What a new cluster is waiting for, as text; NULL if it is not waiting. */
const char *founding_trouble(const struct node *n);
/* The configuration and addresses of a member that is started alone. */
void founding_alone(rk_id id, struct configuration *c, struct addresses *a);
/* A request from another cluster was refused. If this member was in that
 * cluster, lost its directory and then began a new cluster alone, it exits
 * now. */
void founding_detect_old_cluster(struct node *n, struct slice request);
/* RK_REJECTED if the member exited for this reason before. */
RK_CHECKED enum rk_code founding_check(const struct node *n,
				       struct rk_error *err);

/* ---- become a candidate soon after the start ---- */

void campaign_soon(struct node *n);
void campaign_tick(struct node *n);
/* The reason why no member can be elected, as text; NULL if one can. */
const char *campaign_trouble(const struct node *n);

/* ---- what --cluster means if the data directory is not new ---- */

/* The list of first members is only used once, to begin a cluster. Later the
 * log determines the members. If --cluster then has another list, it does not
 * change the members, but its addresses are tried to find them. If the
 * directory never took part in a cluster, it may begin again with another id or
 * list. */

/* The directory belongs to another member or cluster. If it has no entry and no
 * vote, remove its identity, so that it can be used again. */
RK_CHECKED enum rk_code birth_forget(const char *dir, bool *is_forgotten,
				     struct rk_error *err);

/* Use the addresses of `list`, which is not the list of the first start. */
void birth_relist(struct node *n, const struct addresses *list);

/* This member's own address in that list; NULL: there is none. */
const char *birth_own_url(const struct node *n);

/* Others reach this member at n->url. Notify them if they know another
 * address. */
void birth_listen(struct node *n);

/* The member `id` was not reached. If it has two addresses, in the log and in
 * the list, use the other one next time. */
void birth_switch_address(struct node *n, rk_id id);

#endif /* MEMBERS_FOUNDING_H */
