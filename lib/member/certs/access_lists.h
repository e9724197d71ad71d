/* access_lists.h - receive the authority's lists, and pass them on.
 *
 * A member exchanges its lists with each other member once: after its start,
 * after they have changed, and when that member is new. This needs no leader.
 * Nobody sends lists to a member that was removed, and it may not know that it
 * was. So a member without a leader repeats the exchange every few seconds.
 * A member with the authority's key merges two lists of which neither has all
 * facts.
 * A list that cannot be stored is used from memory, and stored when that works.
 * For the lists themselves, see tls/lists.h.
 *
 * For raft-cert, a member is down if its host refuses the other members or
 * has no route or address, and the leader does not hear from it. Any other
 * silent member may be running. */

#ifndef MEMBER_CERTS_ACCESS_LISTS_H
#define MEMBER_CERTS_ACCESS_LISTS_H

#include "member/node/node.h"

void access_lists_open(struct node *n);
void access_lists_close(struct node *n);
void access_lists_tick(struct node *n);

/* Why the lists in use are not stored; null: they are. */
const char *access_lists_error(const struct node *n);

/* Whether the other members refuse this member's certificate, so that it cannot
 * learn which clients were revoked. */
bool access_lists_are_withheld(const struct node *n);

/* POST /v1/access: offer `revoked` and `tokens` in base64. The member adopts
 * each list that the authority has signed and that extends its own. It returns
 * the lists in use, and `by_name`, which is always true. 500: they
 * are in use, but not stored. 404: the cluster has no certificates. */
void access_lists_handle(struct node *n, struct inbound_request *r);
/* GET /v1/revoked */
void access_revoked_handle(struct node *n, struct inbound_request *r);

#endif /* MEMBER_CERTS_ACCESS_LISTS_H */
