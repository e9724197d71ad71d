/* next_waiter.h - who is next to take a key for which several clients race.
 *
 * Each client that waits for a key has a ticket, and lower tickets come first.
 * The leader remembers the lowest ticket that has found the key taken, and lets
 * it win the next time. Exclusion does not depend on that. */

#ifndef MEMBER_LEADER_NEXT_WAITER_H
#define MEMBER_LEADER_NEXT_WAITER_H

#include "member/node/node.h"

/* How long a free key is kept for one client, which may have left. */
#define TICKET_CALL_MS 500

/* The ticket of a client that has not waited yet: `ticket=new`. */
#define TICKET_NEW UINT64_MAX

void next_waiter_open(struct node *n);
void next_waiter_close(struct node *n);

/* A write with this ticket has found the key taken. */
void next_waiter_note_loss(struct node *n, struct slice key, uint64_t ticket);

/* The key is about to become free. */
void next_waiter_note_deletion(struct node *n, struct slice key);

/* A write with this ticket finds the key free. Returns until when it must wait
 * for a lower one; 0: it may take the key. */
uint64_t next_waiter_defer_ms(struct node *n, struct slice key,
			      uint64_t ticket);

#endif /* MEMBER_LEADER_NEXT_WAITER_H */
