/* leader.h - the leader: proposals, commitment, reads, membership changes and
 * leadership transfer. */

#ifndef CORE_LEADER_H
#define CORE_LEADER_H

#include "core/state.h"

/* Begin and end leadership. Only election_become() calls these. */
void leader_start(struct core *c);
void leader_stop(struct core *c);

/* CORE_NOT_LEADER, CORE_BUSY (a leadership transfer is in progress), CORE_FULL,
 * CORE_INVALID. */
int leader_on_propose(struct core *c, const struct event_propose *ev);

/* Step down, and do not stand for a while. CORE_NOT_LEADER. */
int leader_on_resign(struct core *c);

/* Whether this reply shows entries of the leader's term that the leader lacks.
 * Such a reply must confirm nothing. If the follower's log was proven to be the
 * leader's, the leader was rolled back: it steps down, drops its uncommitted
 * entries, and owes both. */
bool leader_detect_rollback(struct core *c, const struct message *m);

/* A write has completed, or a follower has acknowledged more entries: advance
 * the commit index. */
void leader_advance(struct core *c);

/* Step down if the majority is unreachable or the local disk hangs, and handle
 * expired timers. */
void leader_tick(struct core *c);

/* Called at the end of a step: send and begin everything that is due. */
void leader_pump(struct core *c);

/* When leader_tick() or leader_pump() must be called at the latest. */
uint64_t leader_deadline_ms(const struct core *c);

/* The latest time at or after which each member of a majority has replied. */
uint64_t leader_quorum_contact_ms(const struct core *c);

/* ---- linearizable reads: ReadIndex (thesis, 6.4) ---- */

/* A read is granted once a majority has acknowledged a heartbeat sent after the
 * read arrived, and an entry of the current term is committed. No other leader
 * can then have committed entries that this one lacks. One round of heartbeats
 * serves all reads that arrived before it. */

/* Start a read. CORE_NOT_LEADER, or 0: the result follows as an effect. */
int leader_on_read(struct core *c, uint64_t token);

/* ---- leadership transfer (thesis, 3.10) ---- */

/* Start a transfer to voter `to`; 0: to the most up-to-date voter that is
 * responsive. Proposals are refused until the transfer completes or an election
 * timeout passes. Does nothing if `to` is this server, or is already the
 * target. CORE_NOT_LEADER, CORE_BUSY (a transfer to another member is in
 * progress), CORE_INVALID (no such voter). */
int leader_on_transfer(struct core *c, rk_id to);

/* Member `from` has replied to TimeoutNow. */
void leader_on_transfer_reply(struct core *c, rk_id from);

/* ---- membership changes by joint consensus (thesis, 4.3) ---- */

/* A configuration takes effect as soon as it is appended. To change the voters,
 * the leader first appends a joint configuration of the old and the new voters.
 * When that is committed, it appends the final one, even if an earlier leader
 * started the change. */

/* Start a change. CORE_NOT_LEADER, CORE_BUSY (another change or a transfer is
 * in progress), CORE_NOT_READY (no entry of this term is committed),
 * CORE_INVALID. If nothing has to change, the result is immediate. */
int leader_on_configure(struct core *c, const struct event_configure *ev);

#endif /* CORE_LEADER_H */
