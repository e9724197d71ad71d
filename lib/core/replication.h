/* replication.h - the leader's streams, one to each other member.
 *
 * This file dispatches events to the streams, and turns the messages that they
 * produce into effects. */

#ifndef CORE_REPLICATION_H
#define CORE_REPLICATION_H

#include "core/state.h"

/* The leader state that a stream needs. */
struct stream_view replication_view(const struct core *c);

/* The stream to `target`; null if there is none. */
struct stream *replication_find(struct core *c, rk_id target);

/* Start and end streams after a membership change. A removed member keeps its
 * stream for a while, so that it learns of its removal. */
void replication_reconcile(struct core *c);

/* This server has stepped down: end all streams. */
void replication_terminate(struct core *c);

/* Notify all streams that the commit index has advanced. */
void replication_notify_commit(struct core *c);

void replication_on_append_reply(struct core *c, const struct message *m);
void replication_on_heartbeat_reply(struct core *c, const struct message *m);

/* A reply to neither an append nor a heartbeat shows only that the target is
 * up. */
void replication_on_reply(struct core *c, const struct message *m);

/* A reply has a newer term. Called before that term is adopted. */
void replication_on_newer_term(struct core *c, const struct message *m);

int replication_on_snapshot_sent(struct core *c,
				 const struct event_snapshot_sent *ev);
void replication_on_unreachable(struct core *c,
				const struct event_peer_unreachable *ev);
void replication_on_progress(struct core *c,
			     const struct event_peer_progress *ev);

/* Send heartbeats to all members now. */
void replication_heartbeats(struct core *c);
/* Start the next round for reads: send heartbeats now, except to members with
 * many unanswered rounds. A majority must have answered the current round. */
void replication_begin_round(struct core *c);

void replication_tick(struct core *c);
void replication_pump(struct core *c);
uint64_t replication_deadline_ms(const struct core *c);

#endif /* CORE_REPLICATION_H */
