/* claims_api.h - POST /v1/claims/GROUP: the step of a worker. */

#ifndef API_CLAIMS_API_H
#define API_CLAIMS_API_H

#include "node/node.h"

void claims_api_handle(struct node *n, struct inbound_request *r);

void claims_api_open(struct node *n);
void claims_api_close(struct node *n);
void claims_api_tick(struct node *n);
uint64_t claims_api_deadline_ms(const struct node *n);

#endif /* API_CLAIMS_API_H */
