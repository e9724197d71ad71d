/* skewed.c - to be preloaded: the wall clock is wrong by whole days; or by
 * minutes or seconds, if an m or an s follows the number.
 *
 *   SKEWED_DAYS=-400 LD_PRELOAD=.../skewed.so COMMAND...
 *
 * An absolute path stands for the target of that symbolic link, which a test
 * can change while the command runs. With SKEWED_MONOTONIC, the monotonic clock
 * is wrong instead. */

#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static long
read_seconds(const char *days)
{
	char target[16] = "", *unit;
	long count;

	if (days[0] == '/' && readlink(days, target, sizeof target - 1) > 0)
		days = target;
	count = strtol(days, &unit, 10);
	return count * (*unit == 's' ? 1 : *unit == 'm' ? 60 : 86400);
}

/* This asks the kernel directly. The address sanitizer reads the clock inside
 * free(), where dlsym() would free its last error a second time. */
__attribute__((visibility("default"))) int
clock_gettime(clockid_t id, struct timespec *t)
{
	const char *days = getenv("SKEWED_DAYS");
	const clockid_t wrong = getenv("SKEWED_MONOTONIC") != nullptr
					? CLOCK_MONOTONIC
					: CLOCK_REALTIME;
	const int rc = (int)syscall(SYS_clock_gettime, id, t);

	if (rc == 0 && id == wrong && days != nullptr)
		t->tv_sec += read_seconds(days);
	return rc;
}

/* GnuTLS verifies certificates by this one. */
__attribute__((visibility("default"))) time_t
time(time_t *out)
{
	struct timespec t = {};

	clock_gettime(CLOCK_REALTIME, &t);
	if (out != nullptr)
		*out = t.tv_sec;
	return t.tv_sec;
}
