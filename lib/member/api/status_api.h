/* status_api.h - GET /v1/status, /v1/leader, /v1/cluster, /v1/recent and
 * /metrics. */

#ifndef MEMBER_API_STATUS_API_H
#define MEMBER_API_STATUS_API_H

#include "member/node/node.h"

void status_handle(struct node *n, struct inbound_request *r);
void status_leader_handle(struct node *n, struct inbound_request *r);
void status_cluster_handle(struct node *n, struct inbound_request *r);
void status_handle_recent(struct node *n, struct inbound_request *r);
void status_handle_metrics(struct node *n, struct inbound_request *r);

#endif /* MEMBER_API_STATUS_API_H */
