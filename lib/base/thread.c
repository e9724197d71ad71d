/* thread.c - start a thread of the library. */

#include "base/thread.h"

#include <signal.h>
#include <string.h>

#include "base/error.h"

enum rk_code
thread_start(pthread_t *thread, void *(*run)(void *), void *arg,
	     struct rk_error *err)
{
	sigset_t all, old;
	int rc;

	sigfillset(&all);
	/* If these are blocked, a fault kills the process without running its
	 * crash handler, or that of a sanitizer. */
	sigdelset(&all, SIGSEGV);
	sigdelset(&all, SIGBUS);
	sigdelset(&all, SIGFPE);
	sigdelset(&all, SIGILL);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	rc = pthread_create(thread, NULL, run, arg);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (rc != 0)
		return error_set(err, RK_FAILED, "start a thread: %s",
				 strerror(rc));
	return RK_OK;
}
