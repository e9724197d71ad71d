/* serve.h - raft-node serve. */

#ifndef NODE_SERVE_H
#define NODE_SERVE_H

#include "node/config.h"

/* Run the member until it is stopped. Returns the exit status. */
int serve_run(struct config *c, struct rk_program program);

#endif /* NODE_SERVE_H */
