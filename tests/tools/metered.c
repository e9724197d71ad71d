/* metered.c - to be preloaded into a member: time the passes of its reactor.
 *
 *   METERED=DIR LD_PRELOAD=.../metered.so raft-node ...
 *
 * The processor time of each pass above a millisecond is appended to
 * DIR/passes, in milliseconds. While DIR/slow exists, the reactor gets 1/25 of
 * a processor. */

#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* No other caller waits for this many events. */
#define REACTOR_EVENTS 8

#define SLOWDOWN 25

#define EXPORTED __attribute__((visibility("default")))

typedef long caller(long number, ...);

static long
used_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (long)t.tv_sec * 1000000 + t.tv_nsec / 1000;
}

static void
record(const char *dir, long took_us)
{
	char path[PATH_MAX];
	int fd;

	snprintf(path, sizeof path, "%s/passes", dir);
	fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666);
	if (fd < 0)
		return;
	dprintf(fd, "%ld\n", took_us / 1000);
	close(fd);
}

static void
end_pass(void)
{
	static long begun_us, owed_us;
	const char *dir = getenv("METERED");
	const long took_us = used_us() - begun_us;
	char path[PATH_MAX];

	if (dir == nullptr)
		return;
	if (begun_us != 0 && took_us > 1000)
		record(dir, took_us);
	owed_us += took_us;
	if (owed_us > 500) {
		snprintf(path, sizeof path, "%s/slow", dir);
		if (access(path, F_OK) == 0)
			usleep((useconds_t)((SLOWDOWN - 1) * owed_us));
		owed_us = 0;
	}
	begun_us = used_us();
}

EXPORTED int
epoll_wait(int poller, struct epoll_event *events, int most, int timeout_ms)
{
	if (most == REACTOR_EVENTS)
		end_pass();
	return epoll_pwait(poller, events, most, timeout_ms, nullptr);
}

/* Like the C library's, it passes six arguments on, however many there are. */
EXPORTED long
syscall(long number, ...)
{
	static caller *real;
	long a[6];
	va_list args;
	int i;

	va_start(args, number);
	for (i = 0; i < 6; i++)
		a[i] = va_arg(args, long);
	va_end(args);
	if (real == nullptr)
		real = (caller *)(uintptr_t)dlsym(RTLD_NEXT, "syscall");
	if (number == SYS_epoll_pwait2 && (int)a[2] == REACTOR_EVENTS)
		end_pass();
	return real(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
