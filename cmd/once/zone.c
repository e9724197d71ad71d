/* zone.c - the time zone in which cron reads schedules, and times for people.
 */

#include "once/zone.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/mem.h"
#include "shared/cmd.h"

#define ZONES "/usr/share/zoneinfo"

/* The TZ that the program was started with; or null. */
static char *inherited;
static bool is_entered;

/* The C library takes a name that it does not know for UTC. */
enum rk_code
zone_check(const char *name, struct rk_error *err)
{
	char path[PATH_MAX], magic[5] = "";
	FILE *file;

	if (strcmp(name, "UTC") == 0)
		return RK_OK;
	snprintf(path, sizeof path, ZONES "/%s", name);
	file = name[0] != '/' && strstr(name, "..") == nullptr
		       ? fopen(path, "re")
		       : nullptr;
	if (file != nullptr) {
		(void)!fread(magic, 1, sizeof magic - 1, file);
		fclose(file);
	}
	if (strcmp(magic, "TZif") == 0)
		return RK_OK;
	return cmd_error(err, RK_USAGE, nullptr,
			 "--zone: " ZONES " has no zone \"%.60s\"; give a name "
			 "such as Europe/Berlin",
			 name);
}

void
zone_enter(const char *name)
{
	const char *const before = getenv("TZ");

	if (!is_entered && before != nullptr)
		inherited = mem_strdup(before);
	is_entered = true;
	setenv("TZ", name != nullptr ? name : ":/etc/localtime", 1);
	tzset();
}

void
zone_leave(void)
{
	if (inherited != nullptr)
		setenv("TZ", inherited, 1);
	else if (is_entered)
		unsetenv("TZ");
}

const char *
zone_date(char text[ZONE_TEXT_BYTES], uint64_t time_ms)
{
	const time_t seconds = (time_t)(time_ms / 1000);
	struct tm tm = {};

	localtime_r(&seconds, &tm);
	strftime(text, ZONE_TEXT_BYTES, "%F %R", &tm);
	return text;
}

const char *
zone_time(char text[ZONE_TEXT_BYTES], uint64_t time_ms)
{
	const size_t date_len = strlen("2026-11-23 ");
	char now[ZONE_TEXT_BYTES];

	zone_date(text, time_ms);
	zone_date(now, clock_wall_ms());
	return strncmp(text, now, date_len) == 0 ? text + date_len : text;
}

uint64_t
zone_hash(void)
{
	/* The first of January and of July 2027. */
	static const uint64_t samples_ms[] = {1798761600000, 1814400000000};
	uint64_t hash = HASH_FNV_EMPTY;
	char date[ZONE_TEXT_BYTES];

	for (size_t i = 0; i < LEN(samples_ms); i++) {
		zone_date(date, samples_ms[i]);
		hash = hash_fnv(hash, date, strlen(date));
	}
	return hash;
}
