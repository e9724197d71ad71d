/* skewed.c - to be preloaded: the wall clock is wrong by whole days; or by
 * minutes or seconds, if an m or an s follows the number.
 *
 *   SKEWED_DAYS=-400 LD_PRELOAD=.../skewed.so COMMAND...
 *
 * An absolute path stands for the target of that symbolic link, which a test
 * can change while the command runs. With SKEWED_MONOTONIC, the monotonic clock
 * is wrong instead. */

#include <dlfcn.h>
#include <stdint.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

typedef int reader(clockid_t id, struct timespec *t);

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

__attribute__((visibility("default"))) int
clock_gettime(clockid_t id, struct timespec *t)
{
	reader *real = (reader *)(uintptr_t)dlsym(RTLD_NEXT, "clock_gettime");
	const char *days = getenv("SKEWED_DAYS");
	const clockid_t wrong = getenv("SKEWED_MONOTONIC") != nullptr
					? CLOCK_MONOTONIC
					: CLOCK_REALTIME;
	int rc = real(id, t);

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
