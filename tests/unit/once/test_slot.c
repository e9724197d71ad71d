/* test_slot.c - which runs of a job with a schedule are due, and which were
 * missed.
 */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "once/slot.h"
#include "once/zone.h"
#include "records/date.h"

/* A time of February 2027, as `01 06:30`; the first is a Monday. "": 0. */
static uint64_t
at(const char *text)
{
	char whole[32];
	struct date date;

	if (text[0] == '\0')
		return 0;
	snprintf(whole, sizeof whole, "2027-02-%s UTC", text);
	assert_true(date_read(whole, &date));
	return date.time_ms;
}

/* It is valid until the next call. `second` may be null. */
static const struct timetable *
timetable(const char *first, const char *second)
{
	static struct schedule schedules[2];
	static struct timetable t;
	const char *const texts[] = {first, second};
	struct rk_error err;

	zone_enter("UTC");
	t = (struct timetable){.schedules = schedules,
			       .count = second != nullptr ? 2 : 1,
			       .grace_ms = SLOT_GRACE_MS};
	for (size_t i = 0; i < t.count; i++)
		assert_int_equal(schedule_read(&schedules[i], texts[i], &err),
				 RK_OK);
	slot_set_text(&t, texts, t.count);
	return &t;
}

/* The record after a run in that slot. */
static struct run_record
ran(const struct timetable *t, const char *slot)
{
	struct run_record r = {.state = RUN_NONE};

	assert_false(slot_plan(&r, t, at(slot), at(slot)));
	assert_int_equal(r.due_ms, at(slot));
	slot_take(&r, t, at(slot));
	r.state = RUN_DONE;
	r.since_ms = at(slot);
	return r;
}

static void
call_belongs_to_the_last_slot_of_any_schedule(void **state)
{
	/* The call, its slot, the next one, and until when it waits. */
	static const char *const rows[][4] = {
		{"05 06:30", "05 06:30", "06 09:00", "05 06:35"},
		{"06 06:30", "05 06:30", "06 09:00", "05 06:35"},
		{"06 09:01", "06 09:00", "06 09:02", "06 09:02"},
		{"08 06:29", "07 09:02", "08 06:30", "07 09:07"},
	};
	const struct timetable *const t =
		timetable("30  6\t* * mon-fri", "0,2 9 * * sat,0");

	(void)state;
	assert_string_equal(t->text, "30 6 * * mon-fri|0,2 9 * * sat,0");
	for (size_t i = 0; i < LEN(rows); i++) {
		const uint64_t slot_ms = slot_last_ms(t, at(rows[i][0]));

		assert_int_equal(slot_ms, at(rows[i][1]));
		assert_int_equal(slot_next_ms(t, slot_ms), at(rows[i][2]));
		assert_int_equal(slot_end_ms(t, slot_ms), at(rows[i][3]));
	}
}

static void
two_lines_can_share_a_slot(void **state)
{
	const struct timetable *const t = timetable("@daily", "0 */12 * * *");

	(void)state;
	assert_string_equal(t->text, "0 0 * * *|0 */12 * * *");
	assert_int_equal(slot_count_calls(t, at("02 00:00")), 2);
	assert_int_equal(slot_count_calls(t, at("02 12:00")), 1);
}

static void
long_schedules_are_stored_as_a_hash(void **state)
{
	char minutes[256] = "0", other[RUN_CRON_BYTES + 1];

	(void)state;
	for (int i = 1; i < 60; i++)
		snprintf(minutes + strlen(minutes), 16,
			 i < 59 ? ",%d" : ",%d 1 * * *", i);
	memcpy(other, timetable(minutes, minutes)->text, sizeof other);
	assert_int_equal(other[0], '#');
	assert_string_not_equal(
		timetable(minutes, "1,2,3,4,5,6,7,8,9 1,2,3,4 * * *")->text,
		other);
	assert_string_equal(timetable(minutes, nullptr)->text, minutes);
}

static void
changed_schedule_is_due_from_this_minute_and_after_its_slot(void **state)
{
	/* The new schedule, when it is noticed, and the new `due`. */
	static const char *const rows[][3] = {
		{"30 2 * * *", "01 12:00", "02 02:30"},
		{"0 12 * * *", "01 12:00", "01 12:00"},
		{"0 11 * * *", "01 12:00", "02 11:00"},
		{"30 2,3 * * *", "01 02:30", "01 03:30"},
		{"0 0 30 2 *", "01 12:00", ""},
	};

	(void)state;
	for (size_t i = 0; i < LEN(rows); i++) {
		struct run_record r =
			ran(timetable("30 2 * * *", nullptr), "01 02:30");
		const uint64_t now_ms = at(rows[i][1]), due_ms = at(rows[i][2]);

		assert_false(slot_plan(&r, timetable(rows[i][0], nullptr),
				       now_ms, now_ms));
		assert_int_equal(r.due_ms, due_ms);
		assert_int_equal(r.late_ms,
				 due_ms != 0 ? due_ms + SLOT_GRACE_MS : 0);
		assert_int_equal(r.unreported_ms, 0);
	}
}

/* The last slot of the report in this minute, or 0. */
static uint64_t
report(struct run_record *r, const struct timetable *t, uint64_t minute_ms)
{
	return slot_report(r, t, minute_ms) != 0 ? r->missed_ms : 0;
}

static void
changed_schedule_does_not_hide_a_missed_run(void **state)
{
	struct run_record r = ran(timetable("30 2 * * *", nullptr), "01 02:30");
	const struct timetable *const t = timetable("30 4 * * *", nullptr);

	(void)state;
	slot_plan(&r, t, at("02 02:32"), at("02 02:32"));
	assert_int_equal(report(&r, t, at("02 02:32")), at("02 02:30"));
}

static void
job_that_had_a_period_does_not_repeat_its_run(void **state)
{
	struct run_record r = {.state = RUN_DONE,
			       .since_ms = at("01 02:30") + 1000,
			       .every_ms = 86400000,
			       .due_ms = at("02 02:30") + 1000};

	(void)state;
	slot_plan(&r, timetable("30 2 * * *", nullptr), at("01 02:30"),
		  at("01 02:31"));
	assert_int_equal(r.due_ms, at("02 02:30"));
	assert_int_equal(r.every_ms, 0);
}

static void
times_from_a_wrong_clock_are_corrected(void **state)
{
	const struct timetable *const t = timetable("30 2 * * *", nullptr);
	struct run_record r = ran(t, "20 02:30");

	(void)state;
	r.missed_ms = at("19 02:30");
	assert_true(slot_plan(&r, t, at("01 12:00"), at("01 12:00")));
	assert_int_equal(r.due_ms, at("02 02:30"));
	assert_int_equal(r.missed_ms, 0);
	r.due_ms = at("09 02:30");
	assert_true(slot_plan(&r, t, at("01 12:00"), at("01 12:00")));
	assert_int_equal(r.due_ms, at("02 02:30"));
	assert_false(slot_plan(&r, t, at("01 12:01"), at("01 12:01")));
}

static void
host_in_another_zone_repeats_no_run(void **state)
{
	const struct timetable *const t = timetable("30 2 * * *", nullptr);
	struct run_record r = ran(t, "01 02:30");

	(void)state;
	assert_false(slot_align(&r, t));
	zone_enter("America/Sao_Paulo");
	for (int minute = 0; minute < 2; minute++) {
		assert_false(slot_plan(&r, t, at("01 04:00"), at("01 04:00")));
		assert_int_equal(slot_align(&r, t), minute == 0);
		assert_int_equal(r.due_ms, at("02 05:30"));
	}
}

static void
zone_further_east_drops_no_run(void **state)
{
	const struct timetable *const t = timetable("30 2 * * *", nullptr);
	struct run_record r = ran(t, "01 02:30"), called = r;

	(void)state;
	zone_enter("Europe/Berlin");
	assert_true(slot_align(&r, t));
	assert_int_equal(r.due_ms, at("02 01:30"));
	assert_false(slot_advance(&called, t, at("01 01:30")));
	assert_true(slot_advance(&called, t, at("02 01:30")));
	assert_int_equal(called.due_ms, at("02 01:30"));
}

static void
miss_is_reported_after_the_grace_and_then_hourly(void **state)
{
	/* A minute, and the slot that it reports. */
	static const char *const rows[][2] = {
		{"01 12:10", ""},         {"01 12:14", ""},
		{"01 12:15", "01 12:10"}, {"01 12:16", ""},
		{"01 12:25", ""},         {"01 13:14", ""},
		{"01 13:15", "01 13:10"}, {"01 13:16", ""},
	};
	const struct timetable *const t = timetable("*/10 * * * *", nullptr);
	struct run_record r = ran(t, "01 12:00");

	(void)state;
	for (size_t i = 0; i < LEN(rows); i++)
		assert_int_equal(report(&r, t, at(rows[i][0])), at(rows[i][1]));
	assert_int_equal(r.late_ms, at("01 12:15"));
}

static void
long_grace_does_not_delay_further_reports(void **state)
{
	struct timetable t = *timetable("0 * * * *", nullptr);
	struct run_record r;

	(void)state;
	t.grace_ms = 24 * 60 * MINUTE_MS;
	r = ran(&t, "01 12:00");
	assert_int_equal(report(&r, &t, at("01 14:00")), at("01 13:00"));
	assert_int_equal(report(&r, &t, at("01 15:00")), at("01 14:00"));
}

/* After an outage, the job's call and the --crontab line come in either order.
 */
static void
miss_is_reported_once_whoever_sees_it_first(void **state)
{
	const struct timetable *const t = timetable("* * * * *", nullptr);

	(void)state;
	for (int is_call_first = 0; is_call_first < 2; is_call_first++) {
		struct run_record r = ran(t, "01 12:00");

		if (is_call_first)
			slot_take(&r, t, at("01 13:00"));
		assert_int_equal(slot_report(&r, t, at("01 13:00")),
				 at("01 12:01"));
		assert_int_equal(r.missed_ms, at("01 12:59"));
		if (!is_call_first)
			slot_take(&r, t, at("01 13:00"));
		assert_int_equal(r.unreported_ms, 0);
	}
}

static void
paused_job_misses_nothing(void **state)
{
	const struct timetable *const t = timetable("0 * * * *", nullptr);
	struct run_record r = ran(t, "01 12:00");

	(void)state;
	r.paused_ms = at("01 15:30");
	assert_int_equal(report(&r, t, at("01 13:05")), 0);
	assert_int_equal(r.due_ms, at("01 14:00"));
	slot_take(&r, t, at("01 16:00"));
	assert_int_equal(r.paused_ms, 0);
	assert_int_equal(report(&r, t, at("01 16:01")), 0);
	assert_int_equal(report(&r, t, at("01 17:05")), at("01 17:00"));
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(call_belongs_to_the_last_slot_of_any_schedule),
		cmocka_unit_test(two_lines_can_share_a_slot),
		cmocka_unit_test(long_schedules_are_stored_as_a_hash),
		cmocka_unit_test(
			changed_schedule_is_due_from_this_minute_and_after_its_slot),
		cmocka_unit_test(changed_schedule_does_not_hide_a_missed_run),
		cmocka_unit_test(job_that_had_a_period_does_not_repeat_its_run),
		cmocka_unit_test(times_from_a_wrong_clock_are_corrected),
		cmocka_unit_test(host_in_another_zone_repeats_no_run),
		cmocka_unit_test(zone_further_east_drops_no_run),
		cmocka_unit_test(
			miss_is_reported_after_the_grace_and_then_hourly),
		cmocka_unit_test(miss_is_reported_once_whoever_sees_it_first),
		cmocka_unit_test(long_grace_does_not_delay_further_reports),
		cmocka_unit_test(paused_job_misses_nothing),
	};

	return unit_run("slot", tests, LEN(tests));
}
