/* ready.c - keep --ready-fd open until a start that failed has said why. */

#include "node/ready.h"

#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

#include "base/thread.h"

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
	return nullptr;
}

int
ready_begin(struct ready *r, int fd)
{
	struct rk_error ignored;
	int ends[2];

	*r = (struct ready){.from = -1, .to = fd};
	/* The library reports a descriptor that is not open. */
	if (fcntl(fd, F_GETFD) < 0 || pipe2(ends, O_CLOEXEC) < 0)
		return fd;
	r->from = ends[0];
	if (thread_start(&r->thread, relay, r, &ignored) == RK_OK)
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
		pthread_join(r->thread, nullptr);
}
