/* new_ids.h - find an id for a new member that no other signer gives out.
 *
 * A majority of the voters must reserve the id. Each reserves an id only once,
 * and none below one that it has reserved. A first round only asks all members
 * for their next id, so attempts without a majority use up none. */

#ifndef MEMBER_CERTS_NEW_IDS_H
#define MEMBER_CERTS_NEW_IDS_H

#include "member/node/node.h"

/* Call `done` with the id, or else answer `r` with the reason. */
void new_ids_ask(struct node *n, struct inbound_request *r,
		 void (*done)(struct node *n, struct inbound_request *r,
			      rk_id id));

/* POST /v1/ids */
void new_ids_handle(struct node *n, struct inbound_request *r);

#endif /* MEMBER_CERTS_NEW_IDS_H */
