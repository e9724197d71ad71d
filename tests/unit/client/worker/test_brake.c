/* test_brake.c - when a worker of a failing host is slowed. */

#include "unit.h"

#include "base/mem.h"
#include "client/worker/brake.h"

#define NOW_MS 100000

/* Show these leases, the oldest first, to a worker of the team "a". */
#define SEE(b, now_ms, ...)                                                    \
	do {                                                                   \
		struct group_worker rows[] = {__VA_ARGS__};                    \
		const struct group_workers all = {.rows = rows,                \
						  .count = LEN(rows)};         \
                                                                               \
		brake_note_workers(b, &all, "a", now_ms);                      \
	} while (0)

/* A worker with the lease 1 that has succeeded, beside the sound team "b". */
static struct brake
beside_sound(void)
{
	struct brake b = {.failures = 0};

	brake_note_lease(&b, 1, 0);
	brake_note_success(&b);
	SEE(&b, NOW_MS, {1, "a", false, 0}, {2, "b", false, 0});
	return b;
}

static void
one_bad_job_changes_nothing(void **state)
{
	struct brake b = beside_sound();

	(void)state;
	brake_note_failure(&b, false, NOW_MS);
	assert_false(brake_is_failing(&b) || brake_yields(&b) || b.is_untold);
	assert_int_equal(brake_until_ms(&b), 0);
}

static void
failed_first_job_makes_a_worker_failing(void **state)
{
	struct brake b = {.failures = 0};

	(void)state;
	brake_note_failure(&b, false, NOW_MS);
	assert_true(brake_is_failing(&b) && b.is_untold);
}

static void
second_failure_of_a_job_on_one_host_makes_it_yield(void **state)
{
	struct brake b = beside_sound();

	(void)state;
	brake_note_failure(&b, true, NOW_MS);
	assert_true(brake_is_failing(&b) && brake_yields(&b));
}

static void
pause_doubles_up_to_its_limit_and_ends_with_a_success(void **state)
{
	static const uint64_t pauses_ms[] = {250, 500, 1000, 2000, 2000};
	struct brake b = beside_sound();

	(void)state;
	brake_note_failure(&b, false, NOW_MS);
	for (size_t i = 0; i < LEN(pauses_ms); i++) {
		SEE(&b, NOW_MS, {b.lease, "a", i > 0, 0}, {2, "b", false, 0});
		brake_note_failure(&b, false, NOW_MS);
		assert_true(b.is_untold && brake_yields(&b));
		brake_note_lease(&b, 10 + i, 0);
		assert_int_equal(brake_until_ms(&b), NOW_MS + pauses_ms[i]);
	}
	brake_note_success(&b);
	assert_true(b.is_untold);
	assert_false(brake_is_failing(&b) || brake_yields(&b));
	assert_int_equal(brake_until_ms(&b), 0);
}

static void
fail_beside(struct brake *b, rk_index range)
{
	SEE(b, NOW_MS, {1, "a", true, 0}, {2, "b", false, range});
	brake_note_failure(b, false, NOW_MS);
}

static void
worker_is_slowed_only_while_a_sound_team_gets_a_free_slot(void **state)
{
	struct brake b = beside_sound();

	(void)state;
	for (rk_index range = 10; range < 30; range++)
		fail_beside(&b, range);
	assert_int_not_equal(brake_until_ms(&b), 0);
	for (int i = 0; i < 10; i++)
		fail_beside(&b, 30);
	assert_int_equal(brake_until_ms(&b), 0);
	assert_true(brake_yields(&b) && brake_skips(&b, false));
	fail_beside(&b, 0);
	assert_int_not_equal(brake_until_ms(&b), 0);
}

static void
worker_without_a_sound_team_is_not_slowed(void **state)
{
	struct brake b = {.failures = 0};

	(void)state;
	brake_note_failure(&b, false, NOW_MS);
	brake_note_lease(&b, 9, 0);
	/* A teammate, an old version, and a team whose newest lease fails. */
	SEE(&b, NOW_MS, {1, "a", false, 0}, {2, "", false, 0},
	    {3, "b", false, 0}, {4, "b", true, 0}, {9, "a", true, 0});
	for (int i = 0; i < 1000; i++)
		brake_note_failure(&b, false, NOW_MS);
	assert_false(b.is_untold);
	assert_int_equal(brake_until_ms(&b), 0);
}

static void
last_try_goes_to_any_other_team_but_to_a_sound_one_first(void **state)
{
	struct brake b = beside_sound();

	(void)state;
	brake_note_failure(&b, true, NOW_MS);
	assert_true(brake_skips(&b, true) && brake_skips(&b, false));
	SEE(&b, NOW_MS, {1, "a", true, 0}, {2, "b", true, 0});
	assert_true(brake_yields(&b) && brake_skips(&b, true));
	assert_false(brake_skips(&b, false));
	SEE(&b, NOW_MS, {1, "a", true, 0}, {2, "", false, 0});
	assert_false(brake_yields(&b) || brake_skips(&b, true));
}

static void
team_is_sound_again_after_one_success(void **state)
{
	struct brake b = beside_sound();

	(void)state;
	SEE(&b, NOW_MS, {1, "a", false, 0}, {3, "b", true, 0},
	    {4, "b", false, 0});
	assert_true(b.has_sound);
}

static void
teammate_waits_after_a_failure_while_the_mark_changes(void **state)
{
	struct brake b = beside_sound();

	(void)state;
	SEE(&b, NOW_MS, {1, "a", false, 0}, {2, "b", false, 0},
	    {5, "a", true, 0});
	assert_true(brake_yields(&b));
	assert_int_equal(brake_until_ms(&b), 0);
	brake_note_failure(&b, false, NOW_MS);
	SEE(&b, NOW_MS + 900, {1, "a", false, 0}, {2, "b", false, 0},
	    {5, "a", true, 0});
	assert_int_equal(brake_until_ms(&b), NOW_MS + BRAKE_MARK_MS);
	SEE(&b, NOW_MS + 999, {1, "a", false, 0}, {2, "b", false, 0},
	    {6, "a", true, 0});
	assert_int_equal(brake_until_ms(&b), NOW_MS + 999 + BRAKE_MARK_MS);
	SEE(&b, NOW_MS, {1, "a", false, 0}, {2, "b", false, 0},
	    {7, "a", false, 0});
	assert_int_equal(brake_until_ms(&b), 0);
}

static void
success_of_a_teammate_takes_the_mark_back(void **state)
{
	struct brake b = beside_sound();

	(void)state;
	SEE(&b, NOW_MS, {1, "a", false, 0}, {2, "b", false, 0},
	    {5, "a", true, 0});
	brake_note_success(&b);
	assert_true(b.is_untold);
	assert_false(brake_is_failing(&b));
}

static void
failure_restores_the_mark_that_a_teammate_has_replaced(void **state)
{
	struct brake b = {.failures = 0};

	(void)state;
	brake_note_failure(&b, true, NOW_MS);
	brake_note_lease(&b, 2, NOW_MS);
	SEE(&b, NOW_MS, {1, "a", false, 0}, {2, "a", true, 0});
	brake_note_failure(&b, true, NOW_MS);
	assert_false(b.is_untold);
	SEE(&b, NOW_MS, {2, "a", true, 0}, {3, "a", false, 0});
	brake_note_failure(&b, true, NOW_MS);
	assert_true(brake_must_tell(&b, NOW_MS + 1000));
}

static void
lone_team_writes_one_mark_a_second_and_takes_it_back_at_once(void **state)
{
	struct brake b = {.failures = 0};

	(void)state;
	brake_note_failure(&b, true, NOW_MS);
	assert_true(brake_must_tell(&b, NOW_MS));
	brake_note_lease(&b, 1, NOW_MS);
	brake_note_success(&b);
	assert_true(brake_must_tell(&b, NOW_MS));
	brake_note_lease(&b, 2, NOW_MS);
	brake_note_failure(&b, true, NOW_MS);
	assert_false(brake_must_tell(&b, NOW_MS + 999));
	brake_note_success(&b);
	assert_false(brake_must_tell(&b, NOW_MS + 1000));
	brake_note_failure(&b, true, NOW_MS);
	assert_true(brake_must_tell(&b, NOW_MS + 1000));
	SEE(&b, NOW_MS, {2, "a", false, 0}, {3, "b", false, 0});
	assert_true(brake_must_tell(&b, NOW_MS));
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_bad_job_changes_nothing),
		cmocka_unit_test(failed_first_job_makes_a_worker_failing),
		cmocka_unit_test(
			second_failure_of_a_job_on_one_host_makes_it_yield),
		cmocka_unit_test(
			pause_doubles_up_to_its_limit_and_ends_with_a_success),
		cmocka_unit_test(worker_without_a_sound_team_is_not_slowed),
		cmocka_unit_test(
			last_try_goes_to_any_other_team_but_to_a_sound_one_first),
		cmocka_unit_test(
			worker_is_slowed_only_while_a_sound_team_gets_a_free_slot),
		cmocka_unit_test(team_is_sound_again_after_one_success),
		cmocka_unit_test(
			teammate_waits_after_a_failure_while_the_mark_changes),
		cmocka_unit_test(success_of_a_teammate_takes_the_mark_back),
		cmocka_unit_test(
			failure_restores_the_mark_that_a_teammate_has_replaced),
		cmocka_unit_test(
			lone_team_writes_one_mark_a_second_and_takes_it_back_at_once),
	};

	return unit_run("brake", tests, LEN(tests));
}
