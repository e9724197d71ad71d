/* leader.h - the leader: proposals, the commit rule, reads, changes of the
 * members, and handing over. */

#ifndef CORE_LEADER_H
#define CORE_LEADER_H

#include "core/state.h"

/* Begin and end leadership. Only role_become() calls these. */
void leader_start(struct core *c);
void leader_stop(struct core *c);

/* CORE_NOT_LEADER, CORE_BUSY (leadership is being handed over), CORE_FULL,
 * CORE_INVALID. */
int leader_on_propose(struct core *c, const struct event_propose *ev);

/* A write is on disk, or a follower has confirmed more: commit what a majority
 * has. */
void leader_advance(struct core *c);

/* Time passed: step down if a majority or the own disk does not answer. */
void leader_tick(struct core *c);

/* Called at the end of a step: send and begin everything that is due. */
void leader_pump(struct core *c);

/* When leader_tick() or leader_pump() must be called at the latest. */
uint64_t leader_deadline_ms(const struct core *c);

/* The latest time since which a whole majority has answered. */
uint64_t leader_quorum_contact_ms(const struct core *c);

/* ---- linearizable reads without writing to the log (thesis, 6.4) ---- */

/* A read is granted when two things are true: a majority has answered a
 * heartbeat that was sent after the read came, and an entry of the leader's own
 * term is committed. Then no other leader can have committed entries that this
 * one lacks. One round of heartbeats is enough for all reads that came before
 * it. */

/* Begin a read. CORE_NOT_LEADER, or 0: the answer comes as an effect later. */
int read_on_read(struct core *c, uint64_t token);

/* ---- handing leadership to another member (thesis, 3.10) ---- */

/* Begin to hand leadership to voter `to`; 0: to the one with the newest log
 * that is up. Proposals are refused until that is done or an election timeout
 * has passed. Does nothing if `to` is this server, or the same as before.
 * CORE_NOT_LEADER, CORE_BUSY (a transfer to another member is under way),
 * CORE_INVALID (no such voter). */
int transfer_on_transfer(struct core *c, rk_id to);

/* Member `from` has answered TimeoutNow. */
void transfer_on_reply(struct core *c, rk_id from);

/* ---- changing the members by joint consensus (thesis, 4.3) ---- */

/* A configuration is in force as soon as it is appended. To change the voters,
 * the leader first appends a joint configuration of the old and the new voters.
 * When that is committed, it appends the final one, even if an earlier leader
 * began the change. */

/* Begin a change. CORE_NOT_LEADER, CORE_BUSY (another change or a transfer is
 * under way), CORE_NOT_READY (no entry of this term is committed),
 * CORE_INVALID. If nothing has to change, the result comes at once. */
int membership_on_configure(struct core *c, const struct event_configure *ev);

#endif /* CORE_LEADER_H */
