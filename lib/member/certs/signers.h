/* signers.h - what the members that have the authority's key tell one another.
 *
 * Each gets a copy of all certificates that the others issue. So any of them
 * lists all clients, and none warns of a certificate that another has renewed.
 * A signer asks each other data member after its start, after its issued/ has
 * changed, and when a request shows that the other has more.
 *
 * Revocations and tokens go to all members: see access_lists.h. */

#ifndef MEMBER_CERTS_SIGNERS_H
#define MEMBER_CERTS_SIGNERS_H

#include "member/node/node.h"

void signers_open(struct node *n);
void signers_close(struct node *n);
void signers_tick(struct node *n);

/* POST /v1/issued */
void signers_handle(struct node *n, struct inbound_request *r);

#endif /* MEMBER_CERTS_SIGNERS_H */
