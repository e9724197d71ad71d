/* last_seq.h - the reply to GET /v1/sessions/ID: how far a session has got. */

#ifndef MEMBER_API_LAST_SEQ_H
#define MEMBER_API_LAST_SEQ_H

#include "member/node/node.h"

/* Whether the path names a session. If not, the request was answered. */
bool last_seq_check(struct node *n, struct inbound_request *r);

/* Answer from the entries that this member has applied. */
void last_seq_reply(struct node *n, struct inbound_request *r);

#endif /* MEMBER_API_LAST_SEQ_H */
