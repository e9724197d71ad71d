/* diverged.h - detect a leader that has another log than this member.
 *
 * DIR/diverged is {"first":N,"last":N}: the committed entries that this member
 * has and the leader lacks. */

#ifndef MEMBER_CLUSTER_DIVERGED_H
#define MEMBER_CLUSTER_DIVERGED_H

#include "member/cluster/members.h"
#include "member/cluster/standing.h"

/* A warning for a member without a leader, if most voters lost their
 * directories, so that it may have the only copy of its entries; else null. */
const char *diverged_survivor_trouble(const struct node *n);

/* Whether entry `index` has another time here. False if either is not known. */
bool diverged_has_other_time(struct node *n, rk_index index, uint64_t time_ms);

/* Whether this log and that of the leader have different entries at the same
 * index. */
bool diverged_have_another_entry(struct node *n, const struct peer_message *pm);

/* The leader with this incarnation has another log: do not follow it any
 * more. */
void diverged_reject_leader(struct node *n, const char *leader);

/* Like diverged_reject_leader(), for the sender of `pm`, which has another
 * entry. If the entry is committed here, the divergence is recorded: see
 * diverged_note(). */
void diverged_note_other_entry(struct node *n, const struct peer_message *pm);

/* Whether diverged_reject_leader() has rejected a leader since the last call.
 */
bool diverged_take_misled(struct node *n);

/* Whether a leader was refused for its log since the start, and the last such
 * one is not `leader`. */
bool diverged_refused_another(const struct node *n, const char *leader);

/* A warning while a leader with another log sends messages to this member; else
 * null. */
const char *diverged_foreign_leader_trouble(const struct node *n);

/* Whether, by this member's log, no other member can be the leader. */
bool diverged_is_sole_voter(const struct node *n);

/* ---- committed entries that this member has, and its leader lacks ---- */

/* This only happens if a majority has lost them, for example because their
 * directories were restored from old copies. This member may have the last
 * copy, so it keeps the entries until an operator decides. The functions above
 * detect the divergence; these record it, also across restarts: once the others
 * have forgotten the entries at these indexes, nothing is left to compare. */

void diverged_read(struct node *n); /* Call this at the start. */

/* The last of these entries; 0: there are none. */
rk_index diverged_last(const struct node *n);

/* The leader lacks the entries that are committed here, from `first` on; 0: the
 * first one is unknown. */
void diverged_note(struct node *n, rk_index first);

/* A leader, or this member, has found that a majority has the same log up to
 * `index`. */
void diverged_agreed(struct node *n, rk_index index);

/* Which committed entries the leader lacks, and what to do; null if there are
 * none. */
const char *diverged_trouble(const struct node *n,
			     char text[MEMBERS_TROUBLE_BYTES]);

void diverged_tick(struct node *n);

#endif /* MEMBER_CLUSTER_DIVERGED_H */
