/* ready.h - keep --ready-fd open until a start that failed has said why.
 *
 * The library closes its descriptor as soon as a start fails. But scripts read
 * the trace when they see the end of the file. So the library gets a pipe, and
 * a thread passes the line on. */

#ifndef NODE_READY_H
#define NODE_READY_H

#include <pthread.h>

struct ready {
	pthread_t thread;
	int from; /* -1: there is no thread. */
	int to;
};

/* Returns the descriptor for struct rk_member. `fd` may be -1. */
int ready_begin(struct ready *r, int fd);

/* Call this after the library has closed the descriptor from ready_begin(). */
void ready_end(struct ready *r);

#endif /* NODE_READY_H */
