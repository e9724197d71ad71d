/* invite.h - issue certificates to new members and clients, and renew those
 * of members.
 *
 * Only a signer, a member that has the authority's key, can issue them.
 *
 * A signer renews its own certificate if it is not valid yet while an
 * earlier one in issued/ still is, as after a renewal with a clock that was
 * ahead. A clock that is behind looks the same. So a running member keeps
 * the certificate if the new one would have expired by the time of its last
 * entry, or if it cannot read that entry. A member that starts does not
 * consult its log; with its clock behind, it may be cut off until the clock
 * is right. */

#ifndef MEMBER_CERTS_INVITE_H
#define MEMBER_CERTS_INVITE_H

#include "member/node/node.h"

/* POST /v1/invitations: invite a member or a client. The reply has a secret
 * that works for one key. For members only.
 *
 * The request has `id` and `address`; `any_member`; or `client`, `scope` and
 * optional `keys`. The reply has `inviter`, `pin` and `secret`. */
void invite_handle(struct node *n, struct inbound_request *r);

/* POST /v1/join: exchange the secret of an invitation for a certificate.
 * Safe to repeat with the same key.
 *
 * The request has the certificate `request`, the `secret` and, for
 * `any_member`, an `address`. The reply has `cert`, `authority`, and any lists
 * `revoked` and `tokens`. A member may add `names`, and its expired `cert`;
 * with `signer` it may get `authority_key`. */
void invite_join_handle(struct node *n, struct inbound_request *r);

/* POST /v1/certificate: renew a member's certificate for the same names.
 * As /v1/join, with the old `cert`, and without the lists. */
void invite_renew_handle(struct node *n, struct inbound_request *r);

#endif /* MEMBER_CERTS_INVITE_H */
