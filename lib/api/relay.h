/* relay.h - pass a local user's read on to another member.
 *
 * A local user has no certificate, and so can reach only the member on its
 * host. Changes get to the leader through proxy.h. But some reads are for one
 * member: its status, its snapshot, or the entries that a witness lacks. */

#ifndef API_RELAY_H
#define API_RELAY_H

#include "node/node.h"

/* Send `r` to the member at `url`, with the scope read, and stream the reply
 * back. Consumes `r`. False, and nothing is done, unless `r` is a local user's
 * and `url` is not this member's. */
bool relay_handle(struct node *n, struct inbound_request *r, const char *url);

#endif /* API_RELAY_H */
