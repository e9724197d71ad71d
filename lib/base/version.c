/* version.c - the versions of the library, and the names of entry types. */

#include "raftkit.h"

#include "base/mem.h"

static const char *const entry_type_name[] = {
	[RK_ENTRY_DATA] = "data",
	[RK_ENTRY_NOOP] = "noop",
	[RK_ENTRY_CONFIGURATION] = "configuration",
	[RK_ENTRY_GONE] = "gone",
	[RK_ENTRY_DELETE] = "delete",
};
_Static_assert(LEN(entry_type_name) == RK_ENTRY_DELETE + 1, "name every type");

int
rk_version_number(void)
{
	return RK_VERSION_NUMBER;
}

const char *
rk_version(void)
{
	return RK_VERSION_TEXT " (" RK_COMMIT_TEXT
			       "), data format 1 to 4, wire protocol 1";
}

const char *
rk_entry_type_name(enum rk_entry_type type)
{
	return (size_t)type < LEN(entry_type_name) ? entry_type_name[type]
						   : "invalid";
}
