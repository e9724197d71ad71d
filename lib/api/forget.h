/* forget.h - POST /v1/forget, and the setting `keep`: forget the oldest
 * entries.
 *
 * The first entry that is kept is a part of the cluster's configuration, so a
 * request is a change of that, and waits in the same queue: see changes.h. Each
 * member forgets the entries when it applies the configuration. */

#ifndef API_FORGET_H
#define API_FORGET_H

#include "api/changes.h"

/* How long the leader's own change may go without progress. Requests wait
 * meanwhile. */
#define FORGET_OWN_MS 500

/* An unfinished request that is repeated within this time goes on where it was.
 * The setting does not interrupt it. */
#define FORGET_REPEAT_MS 10000

void forget_handle(struct node *n, struct inbound_request *r);

/* For a leader: push a change if the setting `keep` asks for one. */
void forget_by_setting(struct node *n);
/* The size to which the setting cuts the log back; 0: it is not too large. */
uint64_t forget_size_bytes(const struct node *n);
/* The age from which entries may have expired; 0: none does. */
uint64_t forget_shortest_ms(const struct node *n);
/* When to check the setting again; 0: when entries were applied. */
uint64_t forget_deadline_ms(const struct node *n);

/* Set c->spec.kept to the first entry that is to be kept. RK_REJECTED with
 * c->needs_time: try again in the next pass. */
RK_CHECKED enum rk_code forget_plan(struct node *n, struct change *c,
				    struct rk_error *err);

/* For changes_push(): the change `c` is made, or the leader's own change was
 * refused. */
void forget_answer(struct node *n, struct change *c);
void forget_failed(struct node *n, const struct rk_error *err);

/* Entries were applied: forget those that the configuration among them does not
 * keep. */
void forget_applied(struct node *n);

/* RK_REJECTED if a member is too old to forget entries: it would keep them, and
 * would consider the other members' snapshots damaged. */
RK_CHECKED enum rk_code forget_check_versions(const struct node *n,
					      struct change *c,
					      struct rk_error *err);

#endif /* API_FORGET_H */
