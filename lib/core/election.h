/* election.h - the role of a server; campaigns, votes and the election timer
 * (thesis, 3.4, 9.6). */

#ifndef CORE_ELECTION_H
#define CORE_ELECTION_H

#include "core/state.h"

/* ---- the role ---- */

/* Transition to `role`. When a leader steps down, its streams end, and all
 * pending proposals and reads get their results. */
void election_become(struct core *c, enum role role);

/* Revert to follower, or to learner if this server is not a voter. */
void election_revert(struct core *c);

/* Adopt a newer term, with no vote and no known leader. */
void election_adopt_term(struct core *c, rk_term term);

/* The latest configuration may have changed. */
void election_on_configuration(struct core *c);

/* ---- elections ---- */

/* A message arrived from the leader of the current term. */
void election_on_leader(struct core *c, rk_id leader);

/* Start an election if the timer has expired. */
void election_tick(struct core *c);

/* Start an election now. CORE_INVALID if this server is not eligible. */
int election_on_campaign(struct core *c);

int election_on_vote(struct core *c, const struct message *m);
int election_on_vote_reply(struct core *c, const struct message *m);

/* The leader has asked this server to take over. */
int election_on_timeout_now(struct core *c, const struct message *m);

/* The process of `peer` has probably exited. If it was the leader, start an
 * election without waiting for the full timeout, and retry quickly if rejected.
 * The other voters still apply their usual rules. */
void election_on_peer_down(struct core *c, rk_id peer);

/* A write has completed. A candidate's vote for itself counts once it is
 * durable. */
void election_on_persisted(struct core *c);

/* When election_tick() is due; UINT64_MAX: never. */
uint64_t election_deadline_ms(const struct core *c);

#endif /* CORE_ELECTION_H */
