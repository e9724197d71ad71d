/* runner.h - the background thread of a lock, a follower, a queue or a worker.
 *
 * GnuTLS allocates a random generator for each thread that uses it, and frees
 * none before the process exits. So a client with TLS shares a pool with its
 * copies, in which a thread that has finished waits for the next object. */

#ifndef CLIENT_RUNNER_H
#define CLIENT_RUNNER_H

#include "raftkit.h"

struct runner;

/* The idle threads. Any thread may use a pool, but a forked child must not. A
 * pool that is null keeps none. */
struct runner_pool;

struct runner_pool *runner_pool_new(void);
struct runner_pool *runner_pool_ref(struct runner_pool *pool);

/* With the last reference, the idle threads end. */
void runner_pool_unref(struct runner_pool *pool);

/* Call `run` on an idle thread, or on a new one as from thread_start(). `*out`
 * is set before that call. RK_FAILED: no thread can be started. */
[[nodiscard]] enum rk_code runner_start(struct runner_pool *pool,
					void (*run)(void *arg), void *arg,
					struct runner **out,
					struct rk_error *err);

/* Whether the caller is the runner's thread. */
bool runner_is_self(const struct runner *r);

/* Wait until `run` has returned, and give up the runner. Its pool must still
 * have a reference. */
void runner_join(struct runner *r);

/* Only for `run`: give up the runner. Its thread ends when `run` returns. */
void runner_detach(struct runner *r);

#endif /* CLIENT_RUNNER_H */
