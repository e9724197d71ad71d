/* cmd_value.c - read times, numbers, durations and sizes on a command line. */

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/clock.h"
#include "records/date.h"
#include "shared/cmd.h"

/* ---- times ---- */

/* A number this large is Unix time, not a duration before now: as a duration
 * it would be 31 years or more. A thousand times as much is Unix time in ms. */
#define UNIX_MIN UINT64_C(1000000000)

/* To the library, 0 means that no time is given. */
static bool
parse_date(const char *text, uint64_t *time_ms)
{
	struct date date;

	if (!date_read(text, &date))
		return false;
	*time_ms = date.time_ms;
	return *time_ms > 0;
}

/* Read Unix time: `@1795417933.5`, or without @ as date(1) prints it; also in
 * ms. */
static bool
parse_unix(const char *text, uint64_t *time_ms)
{
	const char *digits = text + (*text == '@');
	size_t len = strspn(digits, "0123456789");
	int64_t fraction_ms;
	uint64_t n;

	if (len == 0 || len > 15 ||
	    *date_read_fraction(digits + len, &fraction_ms) != '\0')
		return false;
	n = strtoull(digits, nullptr, 10);
	if (*text != '@' && n < UNIX_MIN)
		return false;
	*time_ms = n < UNIX_MIN * 1000 ? n * 1000 + (uint64_t)fraction_ms : n;
	return *time_ms > 0;
}

/* Read `today` or `yesterday`: local midnight at the start of that day, as in
 * journalctl(1). */
static bool
parse_day(const char *text, time_t now, uint64_t *time_ms)
{
	bool is_yesterday = strcmp(text, "yesterday") == 0;
	struct tm tm;

	if (!is_yesterday && strcmp(text, "today") != 0)
		return false;
	localtime_r(&now, &tm);
	tm.tm_hour = tm.tm_min = tm.tm_sec = 0;
	tm.tm_mday -= is_yesterday;
	tm.tm_isdst = -1;
	*time_ms = (uint64_t)mktime(&tm) * 1000;
	return true;
}

/* Read a time of day, which may be empty, on the day `days` after today. With a
 * zone, the day is that of the zone. */
static bool
parse_time_of_day(const char *text, int days, uint64_t *time_ms)
{
	time_t now = (time_t)(clock_wall_ms() / 1000);
	struct date any;
	char date[128];
	struct tm tm;

	if (*text != '\0' && !isdigit((unsigned char)text[strspn(text, " ")]))
		return false;
	snprintf(date, sizeof date, "2000-01-01 %.64s", text);
	if (date_read(date, &any) && any.has_zone) {
		now += (time_t)(any.ahead_ms / 1000);
		gmtime_r(&now, &tm);
	} else {
		localtime_r(&now, &tm);
	}
	tm.tm_mday += days;
	timegm(&tm); /* It carries the day into the next month. */
	snprintf(date, sizeof date, "%04d-%02d-%02d%s%.64s", tm.tm_year + 1900,
		 tm.tm_mon + 1, tm.tm_mday, *text != '\0' ? " " : "", text);
	return parse_date(date, time_ms);
}

/* Read `15:48`, `today 15:48` or `yesterday 15:48`. Without the colon, a
 * number is a duration. */
static bool
parse_recent_time(const char *text, uint64_t *time_ms)
{
	const bool is_yesterday =
		strncmp(text, "yesterday ", strlen("yesterday ")) == 0;

	if (is_yesterday || strncmp(text, "today ", strlen("today ")) == 0)
		text = strchr(text, ' ');
	return strchr(text, ':') != nullptr &&
	       parse_time_of_day(text + strspn(text, " "),
				 is_yesterday ? -1 : 0, time_ms);
}

uint64_t
cmd_time_ms(const struct cmd *c, const char *what, const char *text)
{
	uint64_t time_ms, ago_ms, now_ms = clock_wall_ms();
	char ago[64], *end;

	if (strcmp(text, "now") == 0)
		return now_ms;
	if (parse_date(text, &time_ms) || parse_unix(text, &time_ms) ||
	    parse_day(text, (time_t)(now_ms / 1000), &time_ms) ||
	    parse_recent_time(text, &time_ms))
		return time_ms;
	if (!isdigit((unsigned char)*text) || strpbrk(text, "-:") != nullptr)
		cmd_usage(c,
			  "%s: '%s' is not a time like 2026-11-23, '2026-11-23 "
			  "22:00', 22:00, "
			  "2026-11-23T07:12:13Z, @1795417933, yesterday, "
			  "today, or 10m for ten minutes ago",
			  what, text);
	snprintf(ago, sizeof ago, "%s", text);
	end = strstr(ago, " ago");
	if (end != nullptr && end[strlen(" ago")] == '\0')
		*end = '\0';
	ago_ms = cmd_duration_ms(c, what, ago);
	return ago_ms < now_ms ? now_ms - ago_ms : 1;
}

/* Read `today` or `tomorrow`, which a time of day may follow. */
static bool
parse_coming_day(const char *text, uint64_t *time_ms)
{
	static const char *const names[] = {"today", "tomorrow"};
	size_t len = strcspn(text, " ");
	int days;

	for (days = 0; days < 2; days++) {
		if (len == strlen(names[days]) &&
		    strncasecmp(text, names[days], len) == 0)
			return parse_time_of_day(
				text + len + strspn(text + len, " "), days,
				time_ms);
	}
	return false;
}

/* Without @, Unix time has 10 digits, or 13 in ms. Another number may be a date
 * as in touch -t: 202701050700 must not be taken for the year 8393. */
static bool
parse_coming_unix(const char *text, uint64_t *time_ms)
{
	size_t digits = strspn(text, "0123456789");

	return (*text == '@' || digits == 10 || digits == 13) &&
	       parse_unix(text, time_ms);
}

uint64_t
cmd_future_ms(const struct cmd *c, const char *what, const char *given)
{
	uint64_t time_ms, now_ms = clock_wall_ms();
	size_t len = strlen(given);
	char text[64] = "";

	while (len > 0 && isspace((unsigned char)given[len - 1]))
		len--;
	if (len < sizeof text)
		memcpy(text, given, len);
	if (strcasecmp(text, "now") == 0)
		return now_ms;
	if (parse_date(text, &time_ms) || parse_coming_unix(text, &time_ms) ||
	    parse_coming_day(text, &time_ms))
		return time_ms;
	if (*text == '\0' || !parse_time_of_day(text, 0, &time_ms) ||
	    (time_ms <= now_ms && !parse_time_of_day(text, 1, &time_ms)))
		cmd_usage(c,
			  "%s: '%s' is not a time like 18:30, 'tomorrow "
			  "03:00', '2026-11-23 07:12', 2026-11-23T07:12:13Z or "
			  "@1795417933; for a duration use --in",
			  what, given);
	return time_ms;
}

/* ---- numbers, durations and sizes ---- */

static uint64_t
within(const struct cmd *c, const char *what, uint64_t value, uint64_t min,
       uint64_t max)
{
	if (value < min || value > max)
		cmd_usage(c,
			  "%s: %" PRIu64 " is not between %" PRIu64
			  " and %" PRIu64,
			  what, value, min, max);
	return value;
}

/* For numbers that are not quantities, such as ids. They may not have commas,
 * as a comma would look like a list. */
uint64_t
cmd_number(const struct cmd *c, const char *what, const char *text,
	   uint64_t min, uint64_t max)
{
	uint64_t value;
	char *end;

	errno = 0;
	value = strtoull(text, &end, 10);
	/* strtoull() also accepts a sign and blanks in front. */
	if (!isdigit((unsigned char)text[0]) || *end != '\0' || errno != 0)
		cmd_usage(c, "%s: '%s' is not a number", what, text);
	return within(c, what, value, min, max);
}

static uint64_t
quantity(const struct cmd *c, const char *what, enum rk_quantity kind,
	 const char *text)
{
	struct rk_error err;
	uint64_t value;

	if (rk_quantity_read(kind, text, &value, &err))
		cmd_usage(c, "%s: %s", what, err.text);
	return value;
}

uint64_t
cmd_count(const struct cmd *c, const char *what, const char *text, uint64_t min,
	  uint64_t max)
{
	return within(c, what, quantity(c, what, RK_COUNT, text), min, max);
}

uint64_t
cmd_duration_ms(const struct cmd *c, const char *what, const char *text)
{
	const uint64_t max_ms = UINT64_C(1) << 40;
	const uint64_t ms = quantity(c, what, RK_DURATION, text);

	if (ms > max_ms)
		cmd_usage(c, "%s: %s is too long; at most %" PRIu64 "d", what,
			  text, max_ms / 86400000);
	return ms;
}

uint64_t
cmd_size(const struct cmd *c, const char *what, const char *text, uint64_t min,
	 uint64_t max)
{
	return within(c, what, quantity(c, what, RK_SIZE, text), min, max);
}

void
cmd_refuse_reserved_key(const struct cmd *c, const char *key)
{
	if (key[0] == '@')
		cmd_usage(c,
			  "-k: '%s' begins with @, which is reserved for "
			  "raftkit's own programs",
			  key);
}
