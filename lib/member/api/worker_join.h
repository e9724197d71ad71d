/* worker_join.h - POST /v1/workers/GROUP: a worker joins its group. */

#ifndef MEMBER_API_WORKER_JOIN_H
#define MEMBER_API_WORKER_JOIN_H

#include "member/node/node.h"

void worker_join_handle(struct node *n, struct inbound_request *r);

#endif /* MEMBER_API_WORKER_JOIN_H */
