/* test_turn.c - single entries beside large requests. */

#include "leader/turn.h"

#include "unit.h"

#define SMALL 300
#define LARGE (1U << 20)

/* A large request that goes on at once and takes so long. */
static void
serve_large(struct turn *t, uint64_t now_us, uint64_t took_us)
{
	turn_enter(t, LARGE, now_us);
	assert_true(turn_takes(t, now_us));
	turn_leave(t, LARGE, now_us + took_us);
}

static void
large_requests_alone_wait_for_nothing(void **state)
{
	struct turn t = {0};
	uint64_t now_us;

	(void)state;
	for (now_us = 0; now_us < 1000000; now_us += 15000) {
		serve_large(&t, now_us, 15000);
		assert_false(turn_is_shared(&t, now_us));
	}
	/* Not even for one another. */
	assert_true(turn_takes(&t, now_us));
	assert_true(turn_takes(&t, now_us));
}

static void
small_requests_after_large_ones_do_not_share(void **state)
{
	struct turn t = {0};

	(void)state;
	serve_large(&t, 1000, 15000);
	turn_enter(&t, SMALL, 20000);
	turn_leave(&t, SMALL, 21000);
	serve_large(&t, 22000, 15000);
	assert_false(turn_is_shared(&t, 40000));
}

static void
large_request_waits_as_long_as_the_last_took_beside_small_ones(void **state)
{
	struct turn t = {0};

	(void)state;
	turn_enter(&t, SMALL, 1000);
	turn_enter(&t, LARGE, 1000);
	assert_true(turn_is_shared(&t, 1000));
	assert_true(turn_takes(&t, 1000));
	turn_enter(&t, LARGE, 2000);
	assert_false(turn_takes(&t, 2000)); /* One at a time. */
	turn_leave(&t, LARGE, 16000);
	assert_int_equal(t.until_us, 31000);
	assert_false(turn_takes(&t, 30999));
	assert_true(turn_takes(&t, 31000));
}

static void
large_request_waits_for_no_slow_disk(void **state)
{
	struct turn t = {0};

	(void)state;
	turn_enter(&t, SMALL, 0);
	turn_enter(&t, LARGE, 0);
	assert_true(turn_takes(&t, 0));
	turn_leave(&t, LARGE, 3000000);
	assert_true(turn_takes(&t, 3100000));
}

static void
meeting_is_forgotten_in_time(void **state)
{
	struct turn t = {0};

	(void)state;
	turn_enter(&t, SMALL, 0);
	turn_enter(&t, LARGE, 0);
	assert_true(turn_takes(&t, 0));
	turn_leave(&t, SMALL, 1000);
	turn_leave(&t, LARGE, 15000);
	assert_true(turn_is_shared(&t, 5000000)); /* Another may come soon. */
	assert_false(turn_is_shared(&t, 15000000));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(large_requests_alone_wait_for_nothing),
		cmocka_unit_test(small_requests_after_large_ones_do_not_share),
		cmocka_unit_test(
			large_request_waits_as_long_as_the_last_took_beside_small_ones),
		cmocka_unit_test(large_request_waits_for_no_slow_disk),
		cmocka_unit_test(meeting_is_forgotten_in_time),
	};

	return unit_run("turn", tests, LEN(tests));
}
