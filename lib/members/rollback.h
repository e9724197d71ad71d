/* rollback.h - keep a leader that was rolled back from forking the log.
 *
 * If a leader's machine is reverted with its memory, it goes on in its term,
 * and gives old indexes to new entries. The core notices a follower with a
 * longer log. Once the leader has appended as much again, only the times of the
 * entries differ. So the times of entries of the current term are compared,
 * unless the leader knows them as committed:
 *
 *   - A heartbeat's reply has the time of the follower's last entry.
 *   - A follower does not answer an append that continues or repeats another
 *     entry than its own. The next heartbeat ends that leadership. */

#ifndef MEMBERS_ROLLBACK_H
#define MEMBERS_ROLLBACK_H

#include "node/node.h"

/* The `prev_time_ms` for a leader's message; 0: none is needed. */
uint64_t rollback_prev_time_ms(struct node *n, const struct message *m);

/* Whether this request is an append that would fork the log. */
bool rollback_is_fork(struct node *n, const struct peer_message *pm);

/* Complete a follower's reply before it is sent. */
void rollback_describe(struct node *n, struct message *reply);

/* Call this before the core gets a reply. If the follower has another entry
 * than this leader, the reply then says that its log is longer. */
void rollback_compare(struct node *n, struct message *reply);

#endif /* MEMBERS_ROLLBACK_H */
