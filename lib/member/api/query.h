/* query.h - GET and POST /v1/query: queries to a user's machine, which bypass
 * the log. */

#ifndef MEMBER_API_QUERY_H
#define MEMBER_API_QUERY_H

#include "disk/machine/replies.h"
#include "member/node/node.h"

/* `machine` may be null. The threads of the queries write to `event_fd`. */
void query_open(struct node *n, const struct rk_machine *machine, int event_fd);
/* Start no more queries. */
void query_stop(struct node *n);
/* Waits for the running queries, so stop the machine first. Their requests
 * stay unanswered. */
void query_close(struct node *n);

void query_handle(struct node *n, struct inbound_request *r);
/* Collect the machine's answers. Call this before the waiters are advanced. */
void query_tick(struct node *n);

#endif /* MEMBER_API_QUERY_H */
