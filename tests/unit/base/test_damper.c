/* test_damper.c - how many lines a recurring condition may write. */

#include "unit.h"

#include "base/damper.h"

/* The lines of a condition that recurs every `step_ms`. */
static unsigned
count_lines(struct damper *d, uint64_t from_ms, uint64_t to_ms,
	    uint64_t step_ms)
{
	unsigned count = 0;

	for (; from_ms < to_ms; from_ms += step_ms)
		count += damper_allows(d, from_ms);
	return count;
}

static void
frequent_condition_gets_a_burst_and_then_two_lines_a_minute(void **state)
{
	struct damper d = {};

	(void)state;
	assert_int_equal(count_lines(&d, 1000, 30000, 100), DAMPER_BURST);
	assert_int_equal(count_lines(&d, 30000, 630000, 100), 20);
}

static void
rare_condition_does_not_save_its_burst_for_later(void **state)
{
	struct damper d = {};

	(void)state;
	assert_int_equal(count_lines(&d, 1000, 31000, 10000), 3);
	assert_int_equal(count_lines(&d, 31000, 91000, 10000), 2);
}

static void
quiet_minute_allows_another_burst(void **state)
{
	struct damper d = {};

	(void)state;
	assert_int_equal(count_lines(&d, 1000, 2000, 10), DAMPER_BURST);
	assert_int_equal(count_lines(&d, 62000, 63000, 10), DAMPER_BURST);
}

static void
repeated_text_gets_nothing_of_the_burst(void **state)
{
	struct damper d = {};

	(void)state;
	assert_true(damper_allows_text(&d, "refused", 1000));
	assert_false(damper_allows_text(&d, "refused", 2000));
	assert_true(damper_allows_text(&d, "too slow", 3000));
	assert_false(damper_allows_text(&d, "too slow", 32999));
	assert_true(damper_allows_text(&d, "too slow", 33000));
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			frequent_condition_gets_a_burst_and_then_two_lines_a_minute),
		cmocka_unit_test(
			rare_condition_does_not_save_its_burst_for_later),
		cmocka_unit_test(quiet_minute_allows_another_burst),
		cmocka_unit_test(repeated_text_gets_nothing_of_the_burst),
	};

	return unit_run("damper", tests, LEN(tests));
}
