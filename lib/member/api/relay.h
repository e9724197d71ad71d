/* relay.h - pass a read on to another member, and stream the reply back.
 *
 * Changes get to the leader through proxy.h. But a witness has no entries to
 * read. And a local user has no certificate, and so can reach only the member
 * on its host, while some reads are for one member: its status, or its
 * snapshot. A relayed request has the scope read, and its client's keys.
 *
 * Replies on the local socket have `Raft-Relay: 1`. There, Raft-Relay-To has
 * the URL of the member that is to answer a read. A failure is 503, with
 * Raft-Relay-Failed and Raft-Relay-Cause. */

#ifndef MEMBER_API_RELAY_H
#define MEMBER_API_RELAY_H

#include "member/node/node.h"

/* Send `r` to the member at `url`. Consumes `r`. False, and nothing is done,
 * unless `r` is a local user's and `url` is not this member's. */
bool relay_handle(struct node *n, struct inbound_request *r, const char *url);

/* For a witness: send `r` to the leader, or else to another data member. If
 * that is not possible, refuse it and name such a member. Consumes `r`. */
void relay_to_data_member(struct node *n, struct inbound_request *r);

/* For a witness: give up on a data member that may hang. */
void relay_tick(struct node *n);

#endif /* MEMBER_API_RELAY_H */
