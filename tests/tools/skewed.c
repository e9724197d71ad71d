/* skewed.c - to be preloaded: the wall clock is wrong by whole days.
 *
 *   SKEWED_DAYS=-400 LD_PRELOAD=.../skewed.so COMMAND... */

#include <dlfcn.h>
#include <stdint.h>
#include <stdlib.h>
#include <time.h>

typedef int reader(clockid_t id, struct timespec *t);

__attribute__((visibility("default"))) int
clock_gettime(clockid_t id, struct timespec *t)
{
	reader *real = (reader *)(uintptr_t)dlsym(RTLD_NEXT, "clock_gettime");
	const char *days = getenv("SKEWED_DAYS");
	int rc = real(id, t);

	if (rc == 0 && id == CLOCK_REALTIME && days != NULL)
		t->tv_sec += strtol(days, NULL, 10) * 86400;
	return rc;
}
