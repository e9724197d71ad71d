/* clock.c - to be preloaded: a wall clock that can be set while a process runs.
 *
 * $NET_CLOCK names a file of eight bytes, the seconds by which this process'
 * wall clock is off. The monotonic clock stays what it is. */

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define IN_ITS_PLACE __attribute__((visibility("default")))

/* Before main() there is one thread; later nobody writes this. */
static const volatile int64_t *off_s;

__attribute__((constructor)) static void
find_file(void)
{
	const char *path = getenv("NET_CLOCK");
	int fd = path != nullptr ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	void *map;

	if (fd < 0)
		return;
	map = mmap(nullptr, sizeof *off_s, PROT_READ, MAP_SHARED, fd, 0);
	close(fd);
	if (map != MAP_FAILED)
		off_s = map;
}

static int
read_clock(clockid_t id, struct timespec *to)
{
	if (syscall(SYS_clock_gettime, id, to) < 0)
		return -1;
	if (off_s != nullptr &&
	    (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE))
		to->tv_sec += *off_s;
	return 0;
}

IN_ITS_PLACE int
clock_gettime(clockid_t id, struct timespec *to)
{
	return read_clock(id, to);
}

IN_ITS_PLACE time_t
time(time_t *to)
{
	struct timespec now = {};

	read_clock(CLOCK_REALTIME, &now);
	if (to != nullptr)
		*to = now.tv_sec;
	return now.tv_sec;
}

IN_ITS_PLACE int
gettimeofday(struct timeval *restrict to, void *restrict zone)
{
	struct timespec now = {};

	(void)zone;
	if (read_clock(CLOCK_REALTIME, &now) < 0)
		return -1;
	*to = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
	return 0;
}
