/* halted.c - to be preloaded: stop the process before one file operation.
 *
 *   HALTED_AT=N LD_PRELOAD=.../halted.so PROGRAM...
 *
 * The parent sees the SIGSTOP, changes files, and continues or kills the
 * process. Operations count from the first flock(). */

#include <dlfcn.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

typedef long call(long, long, long, long, long, long);

static void
count(const char *name)
{
	static long left = -1;
	const char *const at = getenv("HALTED_AT");

	if (left < 0 && at != nullptr && strcmp(name, "flock") == 0)
		left = strtol(at, nullptr, 10);
	else if (left > 0 && --left == 0)
		raise(SIGSTOP);
}

#define COUNTED(name)                                                          \
	call counted_##name __asm__(#name);                                    \
	long counted_##name(long a, long b, long c, long d, long e, long f)    \
	{                                                                      \
		count(#name);                                                  \
		return ((call *)dlsym(RTLD_NEXT, #name))(a, b, c, d, e, f);    \
	}

COUNTED(flock)
COUNTED(statx)
COUNTED(realpath)
COUNTED(__realpath_chk)
COUNTED(opendir)
COUNTED(open)
COUNTED(read)
COUNTED(pread)
COUNTED(lseek)
COUNTED(write)
COUNTED(fsync)
COUNTED(fdatasync)
COUNTED(rename)
