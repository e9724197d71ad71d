/* date.c - read a date with its time and zone, for members and programs. */

#include "records/date.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/timestamp.h"

#define DIGITS    "0123456789"
#define MINUTE_MS 60000

const char *
date_read_fraction(const char *p, int64_t *ms)
{
	int64_t unit = 100;

	*ms = 0;
	if ((*p != '.' && *p != ',') || !isdigit((unsigned char)p[1]))
		return p;
	for (p++; isdigit((unsigned char)*p); p++, unit /= 10)
		*ms += (*p - '0') * unit;
	return p;
}

/* Read `T04:40` or ` 04:40:13.5`, if it is there. */
static const char *
read_clock(const char *p, struct tm *tm, int64_t *fraction_ms)
{
	const char *end;

	*fraction_ms = 0;
	if (*p != 'T' && *p != 't' && *p != ' ')
		return p;
	end = strptime(p + 1, "%H:%M:%S", tm);
	if (end != nullptr)
		return date_read_fraction(end, fraction_ms);
	tm->tm_sec = 0;
	end = strptime(p + 1, "%H:%M", tm);
	return end != nullptr ? end : p;
}

/* The forms that a zone's offset may have. */
enum offset_form {
	/* After a day, only `+02:00`: in `20261123-0700`, 0700 is no zone. */
	OFFSET_FULL,
	OFFSET_SHORT, /* OFFSET_FULL, `+0200` and `+02`, also after blanks. */
	OFFSET_QUERY, /* OFFSET_SHORT, ` 02:00` and ` 0200`. */
};

/* Read a zone, which must be all of the text. */
static bool
read_zone(const char *text, enum offset_form form, int64_t *ahead_ms)
{
	const char *p = text + strspn(text, " ");
	bool has_sign = *p == '+' || *p == '-';
	const char *hh = p + has_sign, *mm;
	size_t len = strlen(hh);
	int hours, minutes;

	*ahead_ms = 0;
	if (strcasecmp(p, "Z") == 0 || strcasecmp(p, "UTC") == 0 ||
	    strcasecmp(p, "GMT") == 0)
		return true;
	if (form == OFFSET_FULL && (p != text || len != strlen("02:00")))
		return false;
	if (!has_sign && (form != OFFSET_QUERY || p == text || len == 2))
		return false;
	if (strspn(hh, DIGITS) < 2)
		return false;
	mm = len == 2 ? "00" : hh + 2 + (hh[2] == ':');
	if (strspn(mm, DIGITS) != 2 || mm[2] != '\0')
		return false;
	hours = (hh[0] - '0') * 10 + hh[1] - '0';
	minutes = (mm[0] - '0') * 10 + mm[1] - '0';
	*ahead_ms = (int64_t)(hours * 60 + minutes) * MINUTE_MS;
	if (*p == '-')
		*ahead_ms = -*ahead_ms;
	return hours < 24 && minutes < 60;
}

/* The days from 1970 to the first of a month; 0 is January, 12 the next one.
 * Not by timegm(), which ends in 2038 on 32-bit systems. */
static int64_t
days_before(int year, int month)
{
	/* A year that begins in March has its leap day at the end. */
	int64_t y = year - (month < 2), m = (month + 10) % 12;

	return y * 365 + y / 4 - y / 100 + y / 400 + (153 * m + 2) / 5 - 719468;
}

/* Without `is_query`, a date without a zone is local time, as in date(1). */
static bool
read_date(const char *text, bool is_query, struct date *date)
{
	bool is_short = strspn(text, DIGITS) == strlen("20261123");
	enum offset_form form = is_query ? OFFSET_QUERY : OFFSET_SHORT;
	struct tm tm = {.tm_isdst = -1};
	int64_t fraction_ms, days, ms;
	const char *clock, *zone;

	clock = strptime(text, is_short ? "%Y%m%d" : "%Y-%m-%d", &tm);
	if (clock == nullptr)
		return false;
	zone = read_clock(clock, &tm, &fraction_ms);
	days = days_before(tm.tm_year + 1900, tm.tm_mon) + tm.tm_mday - 1;
	if (days >= days_before(tm.tm_year + 1900, tm.tm_mon + 1) ||
	    tm.tm_sec > 59)
		return false;
	*date = (struct date){.has_zone = *zone != '\0'};
	if (!date->has_zone && !is_query) {
		const int day = tm.tm_mday;

		ms = (int64_t)mktime(&tm) * 1000;
		if (tm.tm_mday != day) /* The zone has skipped it. */
			return false;
	} else if (read_zone(zone, zone != clock ? form : OFFSET_FULL,
			     &date->ahead_ms)) {
		ms = ((days * 24 + tm.tm_hour) * 60 + tm.tm_min) * MINUTE_MS +
		     tm.tm_sec * 1000 - date->ahead_ms;
	} else {
		return false;
	}
	date->time_ms = (uint64_t)(ms + fraction_ms);
	return ms >= 0;
}

bool
date_read(const char *text, struct date *date)
{
	return read_date(text, false, date);
}

bool
date_read_zoned(const char *text, uint64_t *time_ms)
{
	struct date date;

	if (!read_date(text, true, &date) || date.time_ms > TIMESTAMP_LAST_MS)
		return false;
	*time_ms = date.time_ms;
	return true;
}
