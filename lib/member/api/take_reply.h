/* take_reply.h - the reply to a take: the worker's claim, and its jobs. */

#ifndef MEMBER_API_TAKE_REPLY_H
#define MEMBER_API_TAKE_REPLY_H

#include "member/api/queue_call.h"

/* Whether the reply says what has become of some of the take's jobs. */
bool take_reply_has_endings(const struct queue_take *take);

/* Answer a take from the applied entries. */
void take_reply_send(struct node *n, const struct queue_call *c);

#endif /* MEMBER_API_TAKE_REPLY_H */
