/* status_page.h - GET /: the status page. */

#ifndef MEMBER_API_STATUS_PAGE_H
#define MEMBER_API_STATUS_PAGE_H

#include "member/node/node.h"

void pages_open(struct node *n);
void pages_close(struct node *n);
void page_handle(struct node *n, struct inbound_request *r);

#endif /* MEMBER_API_STATUS_PAGE_H */
