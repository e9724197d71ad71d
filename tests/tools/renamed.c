/* renamed.c - to be preloaded: the host has another name.
 *
 *   RENAMED_HOST=web1 LD_PRELOAD=.../renamed.so COMMAND... */

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

__attribute__((visibility("default"))) int
gethostname(char *name, size_t len)
{
	const char *const host = getenv("RENAMED_HOST");

	snprintf(name, len, "%s", host != nullptr ? host : "localhost");
	return 0;
}

/* _FORTIFY_SOURCE may send the call here. */
__attribute__((visibility("default"))) int
__gethostname_chk(char *name, size_t len, size_t size)
{
	return gethostname(name, len < size ? len : size);
}
