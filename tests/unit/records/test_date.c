/* test_date.c - dates as people and programs write them. */

#include "unit.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/prng.h"
#include "entry/line.h"
#include "records/date.h"

#define NOON_MS UINT64_C(1795435200000) /* 2026-11-23T12:00:00Z */
#define HOUR_MS 3600000

static void
both_read(const char *text, uint64_t expected_ms)
{
	struct date date;
	uint64_t ms;

	if (!date_read(text, &date) || !date_read_zoned(text, &ms))
		fail_msg("'%s' is refused", text);
	else if (date.time_ms != expected_ms || ms != expected_ms)
		fail_msg("'%s' is misread", text);
}

static void
members_and_programs_read_the_same_zones(void **state)
{
	static const char *const noons[] = {
		"2026-11-23T12:00:00Z",      "2026-11-23t12:00:00z",
		"2026-11-23T12:00:00+00:00", "2026-11-23T14:00:00+02:00",
		"2026-11-23T14:00:00+0200",  "2026-11-23 14:00:00 +0200",
		"2026-11-23 14:00:00+02",    "2026-11-23 08:30-03:30",
		"2026-11-23 12:00 UTC",      "2026-11-23 12:00:00gmt",
		"20261123 12:00Z",           "2026-11-24+12:00",
	};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(noons); i++)
		both_read(noons[i], NOON_MS);
	both_read("2026-11-23T12:00:00.123456789Z", NOON_MS + 123);
	both_read("2026-11-23T12:00:00,5+00:00", NOON_MS + 500);
	both_read("2026-11-23 UTC", NOON_MS - 12 * HOUR_MS);
	both_read("1970-01-01T00:00:00.000Z", 0);
	both_read("2000-02-29T00:00Z", UINT64_C(951782400000));
	both_read("9999-12-31T23:59:59.999Z", TIMESTAMP_LAST_MS);
}

static void
what_may_mean_something_else_is_refused(void **state)
{
	static const char *const texts[] = {
		"",
		"2026-11-23T12Z",
		"2026-11-23-05",
		"20261123-0700",
		"2026-11-23 +02:00",
		"2026-11-23 12:00 02",
		"2026-11-23 12:00+2",
		"2026-11-23 12:00+020",
		"2026-11-23 12:00+02:",
		"2026-11-23 12:00+24:00",
		"2026-11-23 12:00+0260",
		"2026-11-23 12:00 CET",
		"2026-11-23 12:00 UTC+2",
		"2026-11-23 12:00:60Z",
		"2026-11-23 12:00:000200",
		"2026-11-31 12:00Z",
		"2100-02-29 12:00Z",
		"1970-01-01 01:00+02:00",
		"26-11-23 12:00Z",
	};
	struct date date;
	uint64_t ms;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(texts); i++) {
		if (date_read(texts[i], &date) ||
		    date_read_zoned(texts[i], &ms))
			fail_msg("'%s' is accepted", texts[i]);
	}
	assert_false(date_read_zoned("9999-12-31T23:59:59-01:00", &ms));
}

static void
only_programs_know_local_time(void **state)
{
	struct date date;
	uint64_t ms;

	(void)state;
	setenv("TZ", "EET-2", 1);
	tzset();
	assert_true(date_read("2026-11-23 14:00", &date));
	assert_int_equal(date.time_ms, NOON_MS);
	assert_false(date_read_zoned("2026-11-23 14:00", &ms));
	assert_false(date_read_zoned("2026-11-23", &ms));
}

static void
only_members_take_a_blank_for_a_plus(void **state)
{
	struct date date;
	uint64_t ms;

	(void)state;
	assert_true(date_read_zoned("2026-11-23T14:00:00 02:00", &ms));
	assert_int_equal(ms, NOON_MS);
	assert_false(date_read("2026-11-23T14:00:00 02:00", &date));
}

static void
the_time_of_any_entry_is_read_back(void **state)
{
	char text[25];
	struct prng prng;
	uint64_t ms;
	int i;

	(void)state;
	prng_init(&prng, unit_seed());
	for (i = 0; i < 20000; i++) {
		ms = prng_range(&prng, 0, TIMESTAMP_LAST_MS);
		timestamp_format(ms, text);
		both_read(text, ms);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(members_and_programs_read_the_same_zones),
		cmocka_unit_test(what_may_mean_something_else_is_refused),
		cmocka_unit_test(only_programs_know_local_time),
		cmocka_unit_test(only_members_take_a_blank_for_a_plus),
		cmocka_unit_test(the_time_of_any_entry_is_read_back),
	};

	return unit_run("date", tests, LEN(tests));
}
