/* renew_clients.h - renew the certificate of a client, or have it renewed.
 *
 * A client may reach only one member. So one that cannot sign asks the others,
 * and passes on the first certificate that it gets. See tls/renewal.h.
 *
 * A signer renews only if a majority confirms that its clock is less than 12
 * hours ahead. A cluster of one lacks that check. */

#ifndef MEMBER_CERTS_RENEW_CLIENTS_H
#define MEMBER_CERTS_RENEW_CLIENTS_H

#include "member/node/node.h"

/* POST /v1/renewal: renew a client's `cert` after half its lifetime, given a
 * `request` with the same key. */
void renew_clients_handle(struct node *n, struct inbound_request *r);

#endif /* MEMBER_CERTS_RENEW_CLIENTS_H */
