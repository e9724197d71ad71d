/* version.c - the library's versions, and names of codes and entry types. */

#include "raftkit.h"

#include "base/mem.h"

static const char *const code_name[] = {
	[RK_OK] = "ok",
	[RK_FAILED] = "failed",
	[RK_USAGE] = "usage",
	[RK_ABSENT] = "absent",
	[RK_UNREACHABLE] = "unreachable",
	[RK_NO_LEADER] = "no-leader",
	[RK_UNKNOWN] = "unknown",
	[RK_REJECTED] = "rejected",
	[RK_DENIED] = "denied",
	[RK_CORRUPT] = "corrupt",
};
static_assert(LEN(code_name) == RK_CORRUPT + 1, "name every code");

static const char *const entry_type_name[] = {
	[RK_ENTRY_DATA] = "data",
	[RK_ENTRY_NOOP] = "noop",
	[RK_ENTRY_CONFIGURATION] = "configuration",
	[RK_ENTRY_GONE] = "gone",
	[RK_ENTRY_DELETE] = "delete",
};
static_assert(LEN(entry_type_name) == RK_ENTRY_DELETE + 1, "name every type");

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
rk_code_name(enum rk_code code)
{
	return (size_t)code < LEN(code_name) ? code_name[code] : "invalid";
}

const char *
rk_entry_type_name(enum rk_entry_type type)
{
	return (size_t)type < LEN(entry_type_name) ? entry_type_name[type]
						   : "invalid";
}
