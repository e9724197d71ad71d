/* thread.c - start a thread of the library or of a program. */

#include "base/thread.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

/* musl's default is 128 KiB, and the library alone needs most of that. A larger
 * default stays, as callbacks may rely on it. */
#define STACK_LEAST_BYTES ((size_t)1 << 20)

static int
create(pthread_t *thread, void *(*run)(void *), void *arg)
{
	pthread_attr_t attr;
	size_t size_bytes;
	int rc = pthread_attr_init(&attr);

	if (rc != 0)
		return rc;
	rc = pthread_attr_getstacksize(&attr, &size_bytes);
	if (rc == 0 && size_bytes < STACK_LEAST_BYTES)
		rc = pthread_attr_setstacksize(&attr, STACK_LEAST_BYTES);
	if (rc == 0)
		rc = pthread_create(thread, &attr, run, arg);
	pthread_attr_destroy(&attr);
	return rc;
}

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
	rc = create(thread, run, arg);
	pthread_sigmask(SIG_SETMASK, &old, nullptr);
	if (rc == 0)
		return RK_OK;
	*err = (struct rk_error){.code = RK_FAILED};
	snprintf(err->text, sizeof err->text, "start a thread: %s",
		 strerror(rc));
	return RK_FAILED;
}
