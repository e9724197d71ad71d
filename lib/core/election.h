/* election.h - the role of a server; campaigns, votes and the election timer
 * (thesis, 3.4, 9.6). */

#ifndef CORE_ELECTION_H
#define CORE_ELECTION_H

#include "core/state.h"

/* ---- the role ---- */

/* Change to `role`. When a leader stops leading, its streams end, and all
 * waiting clients get an answer. */
void role_become(struct core *c, enum role role);

/* Become a follower, or a learner if this server has no vote. */
void role_rest(struct core *c);

/* Change to a newer term, in which there is no vote and no known leader yet. */
void role_adopt_term(struct core *c, rk_term term);

/* The configuration in force may have changed. */
void role_on_configuration(struct core *c);

/* ---- elections ---- */

/* A message came from the accepted leader of this term. */
void election_on_leader(struct core *c, rk_id leader);

/* Time passed. */
void election_tick(struct core *c);

/* Campaign at once. CORE_INVALID if this server is no voter. */
int election_on_campaign(struct core *c);

int election_on_vote(struct core *c, const struct message *m);
int election_on_vote_reply(struct core *c, const struct message *m);

/* The leader has asked this server to take over. */
int election_on_timeout_now(struct core *c, const struct message *m);

/* The process of `peer` has probably ended. If it was the leader, stand for
 * election soon, without waiting for the timer, and try again soon if the
 * others refuse. They still decide by what they know themselves. */
void election_on_gone(struct core *c, rk_id peer);

/* A write is on disk. If it has this server's vote for itself, that vote counts
 * now. */
void election_on_persisted(struct core *c);

/* When election_tick() is due; UINT64_MAX: never. */
uint64_t election_deadline_ms(const struct core *c);

#endif /* CORE_ELECTION_H */
