/* test_schedule.c - the five time fields of a crontab's line. */

#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/bytes.h"
#include "base/prng.h"
#include "once/schedule.h"
#include "once/zone.h"
#include "records/date.h"

#define DAY_MINUTES 1440

static uint64_t
time_of(const char *text)
{
	struct date date;

	assert_true(date_read(text, &date));
	return date.time_ms;
}

static void
check_row(char *row)
{
	const char *const text = strsep(&row, "\t");
	const char *const zone = strsep(&row, "\t");
	uint64_t ms = time_of(strsep(&row, "\t"));
	const uint64_t end_ms = ms + 740 * DAY_MINUTES * MINUTE_MS;
	struct schedule s;
	struct rk_error err;
	const enum rk_code rc = schedule_read(&s, text, &err);

	if (strstr(row, "invalid\t") == row ||
	    strstr(row, "\trefused\t") != nullptr) {
		if (rc != RK_USAGE)
			fail_msg("%s is accepted", text);
		return;
	}
	if (rc)
		fail_msg("%s: %s", text, err.text);
	assert_int_equal(zone_check(zone, &err), RK_OK);
	zone_enter(zone);
	for (int i = 0; i < 3; i++) {
		const char *const wanted = strsep(&row, "\t");
		const uint64_t before_ms = ms;

		ms = schedule_next_ms(&s, ms);
		if (strcmp(wanted, "never") == 0) {
			assert_true(ms == 0 || ms > end_ms);
			return;
		}
		if (ms != time_of(wanted))
			fail_msg("%s in %s: not at %s", text, zone, wanted);
		assert_int_equal(schedule_last_ms(&s, ms + MINUTE_MS - 1), ms);
		if (i > 0)
			assert_int_equal(schedule_last_ms(&s, ms - 1),
					 before_ms);
	}
}

static void
lines_start_when_debians_cron_starts_them(void **state)
{
	FILE *const file = fopen(SCHEDULES, "re");
	unsigned count = 0;
	char row[512];

	(void)state;
	assert_non_null(file);
	while (fgets(row, sizeof row, file) != nullptr) {
		if (row[0] != '#' && count++ > 0)
			check_row(row);
	}
	fclose(file);
	assert_int_equal(count, 1 + 165);
}

static void
refusal_names_the_field(void **state)
{
	static const char *const rows[][2] = {
		{"0~30 * * * *", "bad minute \"0~30\""},
		{"0 24 * * *", "bad hour \"24\""},
		{"0 0 * * monday", "bad day of the week \"monday\""},
		{"0 0 *", "the month is missing"},
		{"", "the minute is missing"},
		{"4294967296 * * * *", "bad minute \"4294967296\""},
		{"0 0 12 * * *", "there are more than five fields"},
		{"@reboot", "bad time \"@reboot\""},
	};
	struct schedule s;
	struct rk_error err;

	(void)state;
	for (size_t i = 0; i < LEN(rows); i++) {
		assert_int_equal(schedule_read(&s, rows[i][0], &err), RK_USAGE);
		assert_string_equal(err.text, rows[i][1]);
	}
}

static void
leap_day_on_a_weekday_is_found_across_a_century(void **state)
{
	struct schedule s;
	struct rk_error err;

	(void)state;
	zone_enter("UTC");
	assert_int_equal(schedule_read(&s, "0 0 29 2 */7", &err), RK_OK);
	assert_int_equal(schedule_next_ms(&s, time_of("2088-03-01T00:00Z")),
			 time_of("2128-02-29T00:00Z"));
}

/* ---- against a scan of every minute ---- */

/* A schedule as the sets of values from which its text was made. */
struct model {
	bool has[5][60];
	bool is_star[5];
};

static void
add_range(struct prng *prng, struct bytes *text, bool *has, unsigned least,
	  unsigned most)
{
	const bool is_star = prng_range(prng, 0, 3) == 0;
	const unsigned first =
		is_star ? least : (unsigned)prng_range(prng, least, most + 1);
	const bool is_one = !is_star && prng_range(prng, 0, 2) == 0;
	const unsigned last =
		is_star  ? most
		: is_one ? first
			 : (unsigned)prng_range(prng, least, most + 1);
	const unsigned step = !is_one && prng_range(prng, 0, 2) == 0
				      ? (unsigned)prng_range(prng, 1, most)
				      : 1;

	if (is_star)
		bytes_append_char(text, '*');
	else if (is_one)
		bytes_printf(text, "%u", first);
	else
		bytes_printf(text, "%u-%u", first, last);
	if (step > 1)
		bytes_printf(text, "/%u", step);
	for (unsigned value = first; value <= last; value += step)
		has[value] = true;
}

static struct model
make_model(struct prng *prng, struct bytes *text)
{
	static const unsigned limits[5][2] = {
		{0, 59}, {0, 23}, {1, 31}, {1, 12}, {0, 7}};
	struct model m = {.is_star = {false}};

	for (int i = 0; i < 5; i++) {
		const size_t begin = text->len;

		/* Most schedules must match near the clock change. */
		if (i >= 2 && prng_range(prng, 0, 4) != 0) {
			bytes_append_char(text, '*');
			memset(m.has[i], true, sizeof m.has[i]);
		} else {
			do {
				add_range(prng, text, m.has[i], limits[i][0],
					  limits[i][1]);
				bytes_append_char(text, ',');
			} while (prng_range(prng, 0, 2) == 0);
			text->len--;
		}
		m.is_star[i] = text->data[begin] == '*';
		bytes_append_char(text, i < 4 ? ' ' : '\0');
	}
	return m;
}

static bool
matches(const struct model *m, int64_t local)
{
	const time_t seconds = (time_t)(local * 60);
	struct tm tm;
	bool has_day, has_weekday;

	gmtime_r(&seconds, &tm);
	has_day = m->has[2][tm.tm_mday];
	has_weekday =
		m->has[4][tm.tm_wday] || (tm.tm_wday == 0 && m->has[4][7]);
	return m->has[0][tm.tm_min] && m->has[1][tm.tm_hour] &&
	       m->has[3][tm.tm_mon + 1] &&
	       (m->is_star[2] || m->is_star[4] ? has_day && has_weekday
					       : has_day || has_weekday);
}

static int64_t
local_minute(int64_t real)
{
	const time_t seconds = (time_t)(real * 60);
	struct tm tm;

	localtime_r(&seconds, &tm);
	return real + tm.tm_gmtoff / 60;
}

/* Whether a cron that wakes up each minute starts the line now. It remembers
 * the latest local minute that it has served. */
static bool
cron_starts(const struct model *m, int64_t real, int64_t *served)
{
	const int64_t local = local_minute(real), shift = local - *served;
	bool starts = false;

	if (m->is_star[0] || m->is_star[1] || shift > 180 || shift <= -180) {
		*served = local;
		return matches(m, local);
	}
	while (*served < local)
		starts |= matches(m, ++*served);
	return starts;
}

static void
compare_with_scan(const struct model *m, const char *text, int64_t from,
		  int64_t to)
{
	int64_t served = local_minute(from - 1);
	uint64_t last_ms = 0, next_ms;
	struct schedule s;
	struct rk_error err;

	assert_int_equal(schedule_read(&s, text, &err), RK_OK);
	next_ms = schedule_next_ms(&s, (uint64_t)(from - 1) * MINUTE_MS);
	for (int64_t real = from; real < to; real++) {
		const uint64_t ms = (uint64_t)real * MINUTE_MS;
		const bool starts = cron_starts(m, real, &served);

		if (starts != (next_ms == ms))
			fail_msg("%s in %s: minute %lld", text, getenv("TZ"),
				 (long long)real);
		if (starts) {
			last_ms = ms;
			next_ms = schedule_next_ms(&s, ms);
		}
		/* Each search must agree, wherever it begins. */
		if (last_ms != 0 && real % 7 == 0 &&
		    (schedule_last_ms(&s, ms) != last_ms ||
		     schedule_next_ms(&s, ms) != next_ms))
			fail_msg("%s in %s: from minute %lld", text,
				 getenv("TZ"), (long long)real);
	}
}

static void
random_schedules_agree_with_a_scan_of_every_minute(void **state)
{
	/* Shifts of 30 minutes, of one, two, three and 24 hours, and at
	 * midnight. */
	static const char *const changes[][2] = {
		{"Europe/Berlin", "2027-03-28"},
		{"Europe/Berlin", "2027-10-31"},
		{"America/New_York", "2027-03-14"},
		{"America/New_York", "2027-11-07"},
		{"Australia/Lord_Howe", "2027-04-03"},
		{"Australia/Lord_Howe", "2027-10-02"},
		{"America/Santiago", "2027-04-04"},
		{"America/Santiago", "2027-09-05"},
		{"Antarctica/Troll", "2027-03-28"},
		{"Antarctica/Troll", "2027-10-31"},
		{"Antarctica/Casey", "2020-10-03"},
		{"Antarctica/Casey", "2021-03-13"},
		{"Pacific/Apia", "2011-12-30"},
		{"Asia/Kathmandu", "2028-02-29"},
	};
	struct prng prng;

	(void)state;
	prng_init(&prng, unit_seed());
	for (unsigned round = 0; round < unit_rounds(112); round++) {
		const char *const *const change = changes[round % LEN(changes)];
		struct bytes text = {};
		const struct model m = make_model(&prng, &text);
		int64_t day;

		zone_enter("UTC");
		day = (int64_t)(time_of(change[1]) / MINUTE_MS);
		zone_enter(change[0]);
		compare_with_scan(&m, (char *)text.data, day - DAY_MINUTES,
				  day + 2 * DAY_MINUTES);
		bytes_close(&text);
	}
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(lines_start_when_debians_cron_starts_them),
		cmocka_unit_test(refusal_names_the_field),
		cmocka_unit_test(
			leap_day_on_a_weekday_is_found_across_a_century),
		cmocka_unit_test(
			random_schedules_agree_with_a_scan_of_every_minute),
	};

	return unit_run("schedule", tests, LEN(tests));
}
