/* leases.h - delete the keys whose leases have expired.
 *
 * Only the leader's clock counts. A new leader restarts each lease, as it does
 * not know when the lease was renewed. So does a leader that did not run for a
 * while, as renewals may be waiting to be read, and one that had no table of
 * keys, for example with a full disk. */

#ifndef MEMBER_SERVICES_LEASES_H
#define MEMBER_SERVICES_LEASES_H

#include "member/node/node.h"

void leases_open(struct node *n);
void leases_close(struct node *n);
void leases_tick(struct node *n);
uint64_t leases_deadline_ms(const struct node *n);

/* Restart the lease of a key. False: it has none. */
bool leases_renew(const struct node *n, struct keys *keys, struct slice key);

/* Restart all leases, as this member did not run for some time. */
void leases_restart(struct node *n);

#endif /* MEMBER_SERVICES_LEASES_H */
