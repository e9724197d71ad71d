/* ready.c - keep --ready-fd open until a start that failed has said why. */

#include "node/ready.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <unistd.h>

static void *
relay(void *arg)
{
	const struct ready *r = arg;
	char line[PIPE_BUF];
	ssize_t len = read(r->from, line, sizeof line);

	close(r->from);
	if (len > 0) {
		/* The reader may have ended. */
		(void)!write(r->to, line, (size_t)len);
		close(r->to);
	}
	return NULL;
}

int
ready_begin(struct ready *r, int fd)
{
	sigset_t all, old;
	int ends[2], rc;

	*r = (struct ready){.from = -1, .to = fd};
	/* The library reports a descriptor that is not open. */
	if (fcntl(fd, F_GETFD) < 0 || pipe2(ends, O_CLOEXEC) < 0)
		return fd;
	r->from = ends[0];
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	rc = pthread_create(&r->thread, NULL, relay, r);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (rc == 0)
		return ends[1];
	close(ends[0]);
	close(ends[1]);
	r->from = -1;
	return fd;
}

void
ready_end(struct ready *r)
{
	if (r->from >= 0)
		pthread_join(r->thread, NULL);
}
