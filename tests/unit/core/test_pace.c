/* test_pace.c - how many bytes to keep in flight to a member. */

#include "unit.h"

#include "core/pace.h"

#define LEAST PACE_LEAST_BYTES

/* The window is what a link carries in a second. */
static const struct core_settings settings = {.request_timeout_ms = 2000};

/* The window after one request. */
static uint64_t
after(uint64_t window, uint64_t bytes, uint64_t inflight_bytes, uint64_t ms)
{
	struct pace p = {.extra_bytes = window - LEAST};

	pace_note(&p, &settings,
		  (struct pace_arrival){bytes, inflight_bytes, 1}, ms);
	return pace_window_bytes(&p);
}

static void
request_is_a_quarter_of_the_window_up_to_the_limit(void **state)
{
	const struct pace p = {};

	(void)state;
	assert_int_equal(pace_window_bytes(&p), LEAST);
	assert_int_equal(pace_request_bytes(&p, LEAST), LEAST / 4);
	assert_int_equal(pace_request_bytes(&p, 100), 100);
}

static void
window_grows_to_a_second_of_the_link_and_at_most_eightfold(void **state)
{
	(void)state;
	assert_int_equal(after(LEAST, LEAST, LEAST, 1000), LEAST);
	assert_int_equal(after(LEAST, LEAST, LEAST, 500), 2 * LEAST);
	assert_int_equal(after(LEAST, LEAST, LEAST, 1), 8 * LEAST);
	/* One entry may be far larger than the window. */
	assert_int_equal(after(LEAST, 8 * LEAST, 8 * LEAST, 4000), 2 * LEAST);
}

static void
window_stays_while_it_is_hardly_used(void **state)
{
	(void)state;
	assert_int_equal(after(2 * LEAST, 1000, 1000, 1), 2 * LEAST);
	assert_int_equal(after(2 * LEAST, 1000, 1000, 900), 2 * LEAST);
	assert_int_equal(after(2 * LEAST, 0, 0, 5000), 2 * LEAST);
}

static void
window_shrinks_by_the_share_of_a_late_request(void **state)
{
	(void)state;
	assert_int_equal(after(8 * LEAST, 8 * LEAST, 8 * LEAST, 2000),
			 4 * LEAST);
	assert_int_equal(after(8 * LEAST, 2 * LEAST, 8 * LEAST, 2000),
			 7 * LEAST);
	assert_int_equal(after(8 * LEAST, LEAST, LEAST, 60000), LEAST);
}

/* One request a second. */
static void
carry(struct pace *p, uint64_t bytes, uint64_t from_ms, uint64_t to_ms)
{
	for (; from_ms < to_ms; from_ms += 1000)
		pace_note(p, &settings,
			  (struct pace_arrival){bytes, bytes, from_ms},
			  from_ms + 1000);
}

static void
rate_follows_the_link_and_leaves_out_pauses(void **state)
{
	struct pace p = {};

	(void)state;
	assert_int_equal(pace_rate(&p, 1000), 0);
	carry(&p, 100000, 1000, 20000);
	assert_in_range(pace_rate(&p, 20000), 99000, 101000);
	carry(&p, 50000, 20000, 40000);
	assert_in_range(pace_rate(&p, 40000), 49000, 51000);
	assert_int_equal(pace_rate(&p, 50000), 0);
	carry(&p, 200000, 50000, 51000);
	assert_in_range(pace_rate(&p, 51000), 199000, 201000);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			request_is_a_quarter_of_the_window_up_to_the_limit),
		cmocka_unit_test(
			window_grows_to_a_second_of_the_link_and_at_most_eightfold),
		cmocka_unit_test(window_stays_while_it_is_hardly_used),
		cmocka_unit_test(window_shrinks_by_the_share_of_a_late_request),
		cmocka_unit_test(rate_follows_the_link_and_leaves_out_pauses),
	};

	return unit_run("pace", tests, LEN(tests));
}
