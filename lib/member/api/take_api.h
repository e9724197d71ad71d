/* take_api.h - POST /v1/take/GROUP: report on jobs, and take more. */

#ifndef MEMBER_API_TAKE_API_H
#define MEMBER_API_TAKE_API_H

#include "member/node/node.h"

#define TAKE_PATH "/v1/take/"

/* The longest time for which the leader holds a take. */
#define TAKE_WAIT_MOST_MS 1000

/* Enough for a failure of each job of a claim, with its message. */
#define TAKE_BODY_BYTES (4U << 20)

void take_api_handle(struct node *n, struct inbound_request *r);

#endif /* MEMBER_API_TAKE_API_H */
