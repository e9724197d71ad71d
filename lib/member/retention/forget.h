/* forget.h - forget the oldest entries, on request or by the setting `keep`.
 *
 * The first entry that is kept is a part of the cluster's configuration. So to
 * forget is a change of that, and waits in the same queue: see
 * leader/changes.h. Each member forgets the entries when it applies the
 * configuration. */

#ifndef MEMBER_RETENTION_FORGET_H
#define MEMBER_RETENTION_FORGET_H

#include "member/retention/forget_spec.h"

void forget_spec_free(void *spec);

void forget_open(struct node *n);
void forget_close(struct node *n);

/* As the leader, push a change if the setting `keep` asks for one. */
void forget_tick(struct node *n);
/* When to check the setting again; 0: when entries were applied. */
uint64_t forget_deadline_ms(const struct node *n);

/* Set c->spec.kept to the first entry that is to be kept. RK_REJECTED with
 * c->needs_time: try again in the next pass. */
[[nodiscard]] enum rk_code forget_plan(struct node *n, struct change *c,
				       struct rk_error *err);

/* RK_REJECTED: a group has stopped the request `c`, which has forgotten only
 * the entries before `first`; 0: none. */
enum rk_code forget_refuse_held(const struct change *c, rk_index first,
				struct rk_error *err);

/* The change `c` that an operator has asked for is made. */
void forget_note_made(struct node *n, const struct change *c);

/* Entries were applied: forget those that the configuration among them does not
 * keep. */
void forget_applied(struct node *n);

#endif /* MEMBER_RETENTION_FORGET_H */
