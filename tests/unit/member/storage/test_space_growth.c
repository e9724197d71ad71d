/* test_space_growth.c - how long a disk lasts that fills up in one way or
 * another. */

#include "unit.h"

#include "member/storage/space.h"

#define GB   UINT64_C(1000000000)
#define HOUR (6 * GROWTH_SPAN_MS)

/* A member that is looked at every ten seconds. */
struct life {
	struct growth growth;
	uint64_t now_ms;
	uint64_t log;
	uint64_t history;
};

/* Let `bytes` more come within the time, evenly. */
static void
live(struct life *l, uint64_t ms, uint64_t bytes)
{
	uint64_t looks = ms / 10000, i;

	for (i = 0; i < looks; i++) {
		l->now_ms += 10000;
		l->history += bytes / looks;
		growth_note(&l->growth, l->now_ms, l->log, l->history);
	}
}

static struct life
begin(void)
{
	struct life l = {.now_ms = 5, .log = GB / 10};

	growth_note(&l.growth, l.now_ms, l.log, l.history);
	live(&l, GROWTH_SPAN_MS, 0);
	return l;
}

static void
lasts_hours(const struct life *l, uint64_t free_bytes, uint64_t hours)
{
	uint64_t ms = growth_lasts_ms(&l->growth, free_bytes);

	assert_in_range(ms, hours * HOUR * 99 / 100, hours * HOUR * 101 / 100);
}

static void
has_no_time(const struct life *l, uint64_t free_bytes)
{
	assert_true(growth_lasts_ms(&l->growth, free_bytes) == GROWTH_NO_TIME);
}

static void
steady_load_is_known_after_an_hour(void **state)
{
	struct life l = begin();

	(void)state;
	live(&l, HOUR - GROWTH_SPAN_MS, 5 * GB);
	has_no_time(&l, 60 * GB);
	live(&l, GROWTH_SPAN_MS, GB);
	lasts_hours(&l, 60 * GB, 10);
	live(&l, 30 * HOUR, 180 * GB);
	lasts_hours(&l, 60 * GB, 10);
	lasts_hours(&l, 0, 0);
}

static void
disk_of_a_member_without_load_has_no_time(void **state)
{
	struct growth none = {};
	struct life l = begin();

	(void)state;
	assert_true(growth_lasts_ms(&none, 0) == GROWTH_NO_TIME);
	live(&l, 30 * HOUR, 0);
	has_no_time(&l, 0);
	/* Some terms and votes: that would be a million years. */
	l.history += 4096;
	live(&l, HOUR, 0);
	has_no_time(&l, 1000 * GB);
	/* Any number of bytes is counted with. */
	has_no_time(&l, UINT64_MAX);
}

static void
burst_is_spread_over_the_day(void **state)
{
	struct life l = begin();

	(void)state;
	live(&l, HOUR / 2, 10 * GB);
	live(&l, 2 * HOUR, 0);
	lasts_hours(&l, 100 * GB, 240);
	live(&l, 24 * HOUR, 0);
	has_no_time(&l, 100 * GB);
}

static void
idle_night_changes_nothing(void **state)
{
	struct life l = begin();
	int day;

	(void)state;
	for (day = 0; day < 3; day++) {
		live(&l, 12 * HOUR, 12 * GB);
		live(&l, 12 * HOUR, 0);
		lasts_hours(&l, 24 * GB, 48);
	}
}

static void
load_that_rises_is_seen_within_an_hour(void **state)
{
	struct life l = begin();

	(void)state;
	live(&l, 48 * HOUR, 48 * GB);
	lasts_hours(&l, 100 * GB, 100);
	live(&l, HOUR + GROWTH_SPAN_MS, 70 * GB);
	lasts_hours(&l, 600 * GB, 10);
}

/* What it frees, the next entries take. */
static void
compaction_changes_nothing(void **state)
{
	struct life l = begin();
	int i;

	(void)state;
	for (i = 0; i < 60; i++) {
		live(&l, HOUR, GB);
		l.log = i % 4 == 3 ? GB / 10 : l.log + GB;
		if (i > 30)
			lasts_hours(&l, 48 * GB, 48);
	}
}

/* It applies its log once more, and gets what the others have. */
static void
first_minutes_after_a_start_do_not_count(void **state)
{
	struct life l = {.now_ms = 77, .log = GB};

	(void)state;
	live(&l, GROWTH_SPAN_MS, 50 * GB);
	live(&l, 3 * HOUR, 0);
	has_no_time(&l, GB);
}

static void
history_may_get_shorter(void **state)
{
	struct life l = {.now_ms = 5, .history = 9 * GB};

	(void)state;
	live(&l, 2 * HOUR, 2 * GB);
	l.history = GB;
	live(&l, GROWTH_SPAN_MS, 0);
	has_no_time(&l, GB);
}

static void
time_without_a_look_does_no_harm(void **state)
{
	struct life l = begin();

	(void)state;
	live(&l, 2 * HOUR, 2 * GB);
	l.now_ms += 1000 * HOUR;
	live(&l, HOUR, 0);
	has_no_time(&l, GB);
	live(&l, 2 * HOUR, 2 * GB);
	lasts_hours(&l, 10 * GB, 10);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(steady_load_is_known_after_an_hour),
		cmocka_unit_test(disk_of_a_member_without_load_has_no_time),
		cmocka_unit_test(burst_is_spread_over_the_day),
		cmocka_unit_test(idle_night_changes_nothing),
		cmocka_unit_test(load_that_rises_is_seen_within_an_hour),
		cmocka_unit_test(compaction_changes_nothing),
		cmocka_unit_test(first_minutes_after_a_start_do_not_count),
		cmocka_unit_test(history_may_get_shorter),
		cmocka_unit_test(time_without_a_look_does_no_harm),
	};

	return unit_run("space_growth", tests, LEN(tests));
}
