/* jobs_change.h - POST /v1/jobs/GROUP: cancel or retry jobs, remove a group. */

#ifndef MEMBER_API_JOBS_CHANGE_H
#define MEMBER_API_JOBS_CHANGE_H

#include "member/node/node.h"

void jobs_change_handle(struct node *n, struct inbound_request *r);

#endif /* MEMBER_API_JOBS_CHANGE_H */
