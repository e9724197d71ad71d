/* last_seq.h - the reply to GET /v1/sessions/ID: how far a session has got. */

#ifndef API_LAST_SEQ_H
#define API_LAST_SEQ_H

#include "node/node.h"

/* Whether the path names a session. If not, the request was answered. */
bool last_seq_check(struct node *n, struct inbound_request *r);

/* Answer from the entries that this member has applied. */
void last_seq_reply(struct node *n, struct inbound_request *r);

#endif /* API_LAST_SEQ_H */
