/* thread.h - start a thread of the library or of a program.
 *
 * The programs link this file, too, so it needs only libc. */

#ifndef BASE_THREAD_H
#define BASE_THREAD_H

#include <pthread.h>

#include "raftkit.h"

/* Start `run` with all signals blocked but those of a crash, so that they reach
 * only the threads of the application. Its stack has at least 1 MiB. The caller
 * joins the thread. */
[[nodiscard]] enum rk_code thread_start(pthread_t *thread, void *(*run)(void *),
					void *arg, struct rk_error *err);

#endif /* BASE_THREAD_H */
