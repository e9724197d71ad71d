/* reach.h - which voters can reach which, at their recorded addresses.
 *
 * Heartbeats use old connections, go in one direction and are small. So they
 * pass a port that is closed, an address that has changed and a wrong MTU. A
 * probe does not: it opens a new connection, and is larger than a packet.
 *
 * Each voter probes the others slowly, and at once if a request to the leader
 * has trouble. A heartbeat lists the voters that answer the leader, and only
 * those are probed: a member that is down is no news. The reply has the
 * results. The leader leaves itself out of its list if a voter's probe has
 * failed, which makes the other voters check. */

#ifndef MEMBER_CLUSTER_REACH_H
#define MEMBER_CLUSTER_REACH_H

#include "member/node/node.h"

void reach_open(struct node *n);
void reach_close(struct node *n);
void reach_tick(struct node *n);

/* A request to the leader has failed, or is late: probe the leader soon. */
void reach_doubt_leader(struct node *n);

/* A short request to that member has ended. Its time tells that of a probe. */
void reach_note_reply(struct node *n, rk_id from,
		      const struct outbound_reply *reply);

/* What to say in a heartbeat or its reply; null: nothing. */
const struct peer_contacts *reach_contacts(const struct node *n,
					   enum message_type type);
/* Note what an accepted heartbeat or its reply says. */
void reach_hear(struct node *n, const struct peer_message *m);

/* The results of the probes of voter `id`. Only the leader knows those of
 * others. Without a result, a voter is in neither list. */
const struct peer_contacts *reach_of(const struct node *n, rk_id id);

/* The voters that this member cannot reach, and why; null: there are none. */
const char *reach_trouble(const struct node *n, char *text, size_t size);

#endif /* MEMBER_CLUSTER_REACH_H */
