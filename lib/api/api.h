/* api.h - the table of routes: which function handles which path. */

#ifndef API_API_H
#define API_API_H

#include "node/node.h"

/* The callbacks of struct inbound_settings. */
struct inbound_route api_route(void *node, enum inbound_method method,
			       const char *path);
void api_handle(void *node, struct inbound_request *r);
void api_answered(void *node, const struct inbound_request *r, int status);
void api_allow(void *node, const char *path, char *names, size_t size);

#endif /* API_API_H */
