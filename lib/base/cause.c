/* cause.c - why a call got no reply, as far as callers act on that. */

#include "base/cause.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"

static const char *const names[] = {
	[CAUSE_OTHER] = "other",
	[CAUSE_REFUSED] = "refused",
	[CAUSE_NO_HOST] = "no-host",
	[CAUSE_NO_NAME] = "no-name",
	[CAUSE_LOOKUP_LATE] = "lookup-late",
	[CAUSE_CONNECT_LATE] = "connect-late",
	[CAUSE_LATE] = "late",
	[CAUSE_NO_TLS] = "no-tls",
	[CAUSE_FOREIGN] = "foreign",
	[CAUSE_OTHER_NAMES] = "other-names",
};
_Static_assert(LEN(names) == CAUSE_OTHER_NAMES + 1, "name every cause");

/* What older members say. These texts do not follow today's messages. */
static const struct {
	const char *message;
	enum cause cause;
} released[] = {
	{"connection refused", CAUSE_REFUSED},
	{"no route to host", CAUSE_NO_HOST},
	{"host is unreachable", CAUSE_NO_HOST}, /* With musl. */
	{"cannot resolve the host's name", CAUSE_NO_NAME},
	{"timed out while connecting", CAUSE_CONNECT_LATE},
	{"no answer in time", CAUSE_LATE},
	{"no TLS connection", CAUSE_NO_TLS},
	{"its certificate is of another authority", CAUSE_FOREIGN},
	{"its certificate has other names", CAUSE_OTHER_NAMES},
};

enum cause
cause_of_errno(int number)
{
	if (number == ECONNREFUSED || number == ENOENT)
		return CAUSE_REFUSED;
	return number == EHOSTUNREACH ? CAUSE_NO_HOST : CAUSE_OTHER;
}

const char *
cause_name(enum cause cause)
{
	return names[cause];
}

enum cause
cause_read(const char *name, const char *message)
{
	size_t i;

	for (i = 0; name != NULL && i < LEN(names); i++) {
		if (strcmp(name, names[i]) == 0)
			return (enum cause)i;
	}
	for (i = 0; name == NULL && i < LEN(released); i++) {
		if (strcasecmp(message, released[i].message) == 0)
			return released[i].cause;
	}
	return CAUSE_OTHER;
}
