/* invite.h - certificates for new members, and new ones for old members.
 *
 * Only the member that has the authority's key can give them. */

#ifndef API_INVITE_H
#define API_INVITE_H

#include "node/node.h"

struct invites;

void invites_open(struct node *n);
void invites_close(struct node *n);

/* POST /v1/invitations: invite a member. The reply has a word that works
 * once. */
void invite_handle(struct node *n, struct inbound_request *r);

/* POST /v1/join: who has such a word gets a certificate. */
void invite_join_handle(struct node *n, struct inbound_request *r);

/* POST /v1/certificate: a member gets a new one for the same names. */
void invite_renew_handle(struct node *n, struct inbound_request *r);

#endif /* API_INVITE_H */
