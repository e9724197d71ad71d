/* forget_api.h - POST /v1/forget: forget the oldest entries, or erase some.
 *
 * For a size, the leader does not count the copies that it makes, and keeps the
 * limit of the first attempt for 10 s. The copies do count once entries have
 * been forgotten, or the leader has changed. */

#ifndef MEMBER_API_FORGET_API_H
#define MEMBER_API_FORGET_API_H

#include "member/node/node.h"

void forget_handle(struct node *n, struct inbound_request *r);

#endif /* MEMBER_API_FORGET_API_H */
