/* same_log.h - detect a leader that has another log than this member. */

#ifndef MEMBERS_SAME_LOG_H
#define MEMBERS_SAME_LOG_H

#include "members/members.h"

/* Note whether `id` has another directory than the recorded one. */
void members_note_anew(struct members *m, rk_id id, bool is_anew);

/* A warning for a member without a leader, if most voters lost their
 * directories, so that perhaps nobody else has its entries; else NULL. */
const char *members_survivor_trouble(const struct node *n);

/* Whether this log and that of the leader have different entries at the same
 * index. */
bool members_have_another_entry(struct node *n, const struct peer_message *pm);

/* The leader with this incarnation has another log: do not follow it any
 * more. */
void members_estrange(struct node *n, const char *leader);

/* The same for the sender of `pm`, which has another entry. If that one is
 * committed here, see diverged.h. */
void members_note_other_entry(struct node *n, const struct peer_message *pm);

/* Whether that has happened since the last call. */
bool members_take_misled(struct node *n);

/* A warning while a leader with another log sends messages to this member; else
 * NULL. */
const char *members_claimed_trouble(const struct node *n);

/* Whether, by this member's log, nobody else can be the leader. */
bool members_rule_alone(const struct node *n);

#endif /* MEMBERS_SAME_LOG_H */
