/* test_batching.c - when what has come is proposed, and when it waits. */

#include "member/leader/batching.h"

#include "unit.h"

#define TOOK_US 600 /* What an answer takes here. */

/* `count` requests at once, proposed at `now_us` and answered. */
static void
serve_all(struct batching *g, size_t count, uint64_t now_us)
{
	size_t i;

	assert_false(batching_holds(g, count, 0, now_us));
	g->until_us = 0;
	for (i = 0; i < count; i++)
		batching_note(g, TOOK_US);
}

static void
lone_request_waits_for_nobody(void **state)
{
	struct batching g = {};
	uint64_t now_us;

	(void)state;
	for (now_us = 1000; now_us < 100000; now_us += TOOK_US)
		serve_all(&g, 1, now_us);
}

static void
two_clients_do_not_wait_for_one_another(void **state)
{
	struct batching g = {};
	uint64_t now_us;

	(void)state;
	for (now_us = 1000; now_us < 100000; now_us += TOOK_US) {
		serve_all(&g, 1, now_us);
		assert_false(batching_holds(&g, 1, 1, now_us + 100));
		g.until_us = 0;
	}
}

static void
first_of_many_wait_for_the_rest(void **state)
{
	struct batching g = {};

	(void)state;
	serve_all(&g, 64, 1000);
	assert_true(batching_holds(&g, 1, 0, 2000));
	assert_true(batching_holds(&g, 20, 0, 2050));
	assert_false(batching_holds(&g, 60, 0, 2100));
}

static void
late_ones_wait_for_those_under_way(void **state)
{
	struct batching g = {};

	(void)state;
	serve_all(&g, 64, 1000);
	assert_false(batching_holds(&g, 60, 0, 2000));
	g.until_us = 0;
	assert_true(batching_holds(&g, 4, 60, 2050));
	assert_false(batching_holds(&g, 64, 0, 2500));
}

static void
those_that_do_not_come_are_not_waited_for_long(void **state)
{
	struct batching g = {};
	uint64_t until_us;

	(void)state;
	serve_all(&g, 64, 1000);
	assert_true(batching_holds(&g, 1, 0, 2000));
	until_us = g.until_us;
	assert_in_range(until_us, 2001, 2000 + TOOK_US);
	assert_true(batching_holds(&g, 2, 0, until_us - 1));
	assert_int_equal(g.until_us, until_us);
	assert_false(batching_holds(&g, 2, 0, until_us));
}

static void
nobody_is_held_for_long_where_answers_take_long(void **state)
{
	struct batching g = {};
	int i;

	(void)state;
	for (i = 0; i < 100; i++)
		batching_note(&g, 50000);
	assert_false(batching_holds(&g, 64, 0, 1000));
	g.until_us = 0;
	assert_true(batching_holds(&g, 1, 0, 2000));
	assert_in_range(g.until_us, 2001, 3000);
}

static void
load_that_is_over_is_forgotten(void **state)
{
	struct batching g = {};

	(void)state;
	serve_all(&g, 64, 1000);
	assert_false(batching_holds(&g, 1, 0, 11000));
	g.until_us = 0;
	assert_false(batching_holds(&g, 1, 0, 12000));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lone_request_waits_for_nobody),
		cmocka_unit_test(two_clients_do_not_wait_for_one_another),
		cmocka_unit_test(first_of_many_wait_for_the_rest),
		cmocka_unit_test(late_ones_wait_for_those_under_way),
		cmocka_unit_test(
			those_that_do_not_come_are_not_waited_for_long),
		cmocka_unit_test(
			nobody_is_held_for_long_where_answers_take_long),
		cmocka_unit_test(load_that_is_over_is_forgotten),
	};

	return unit_run("batching", tests, LEN(tests));
}
