/* api.h - the table of routes: which function handles which path.
 *
 * A new route needs a function, a row in the table of api.c, a paragraph in
 * raft-http(5) or, if it is internal, in net/README.md, and rows in
 * tests/programs/access.bats. Its function sees only the parameters that the
 * row lists; the paragraph lists them, too. It answers with reply/reply.h. It
 * is closed to clients with patterns of keys unless it checks them (rights.h).
 * If only the leader can answer, see proxy.h; if it must wait, waiter.h. */

#ifndef MEMBER_API_API_H
#define MEMBER_API_API_H

#include "member/node/node.h"

/* The callbacks of struct inbound_settings. */
struct inbound_route api_route(void *node, enum inbound_method method,
			       const char *path);
void api_handle(void *node, struct inbound_request *r);
void api_answered(void *node, const struct inbound_request *r, int status);
void api_allow(void *node, const char *path, char *names, size_t size);

/* In place of api_handle(), while the member waits for its repair. */
void api_handle_in_repair(void *node, struct inbound_request *r);

#endif /* MEMBER_API_API_H */
