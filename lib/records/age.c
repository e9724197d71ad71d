/* age.c - compare a stored time with the present. */

#include "records/age.h"

#include <inttypes.h>
#include <stdio.h>

bool
age_is_future(uint64_t then_ms, uint64_t now_ms)
{
	return then_ms > now_ms + AGE_SLACK_MS;
}

uint64_t
age_ms(uint64_t then_ms, uint64_t now_ms)
{
	if (age_is_future(then_ms, now_ms))
		return now_ms;
	return now_ms > then_ms ? now_ms - then_ms : 0;
}

const char *
age_format_hours(uint64_t minutes, char text[AGE_TEXT_BYTES])
{
	snprintf(text, AGE_TEXT_BYTES, "%" PRIu64 "h%02" PRIu64 "m",
		 minutes / 60, minutes % 60);
	return text;
}

const char *
age_format(uint64_t ms, char text[AGE_TEXT_BYTES])
{
	const uint64_t s = (ms + 500) / 1000;

	if (s >= 3600)
		age_format_hours(s / 60, text);
	else if (s >= 60)
		snprintf(text, AGE_TEXT_BYTES, "%" PRIu64 "m%02" PRIu64 "s",
			 s / 60, s % 60);
	else
		snprintf(text, AGE_TEXT_BYTES, "%" PRIu64 "s", s);
	return text;
}
