/* test_kept.c - the answers of a machine that are kept, and their sum. */

#include "unit.h"

#include <string.h>

#include "member/feed/kept.h"

/* Add the answer to the entry `index`, and return the sum after it. */
static uint64_t
add(struct kept *k, uint64_t sum, rk_index index, const char *text)
{
	sum = kept_next_sum(sum, index, slice_of(text));
	kept_add(k, index, slice_of(text), sum);
	return sum;
}

static void
answers_are_found_by_their_entry(void **state)
{
	struct kept *k = kept_new();
	struct slice answer;

	(void)state;
	add(k, add(k, 0, 3, "three"), 7, "");
	assert_true(kept_find(k, 3, &answer));
	assert_int_equal(answer.len, 5);
	assert_memory_equal(answer.data, "three", 5);
	assert_true(kept_find(k, 7, &answer));
	assert_int_equal(answer.len, 0);
	assert_false(kept_find(k, 2, &answer));
	assert_false(kept_find(k, 5, &answer));
	assert_false(kept_find(k, 8, &answer));
	kept_free(k);
}

static void
sum_is_that_after_the_last_entry_before(void **state)
{
	struct kept *k = kept_new();
	uint64_t three, seven, sum;

	(void)state;
	kept_begin(k, 1, 42);
	three = add(k, 42, 3, "a");
	seven = add(k, three, 7, "b");
	assert_false(kept_sum(k, 0, &sum));
	assert_true(kept_sum(k, 2, &sum));
	assert_int_equal(sum, 42);
	assert_true(kept_sum(k, 6, &sum));
	assert_int_equal(sum, three);
	assert_true(kept_sum(k, 99, &sum));
	assert_int_equal(sum, seven);
	kept_free(k);
}

static void
sum_tells_answers_entries_and_order_apart(void **state)
{
	uint64_t a = kept_next_sum(0, 1, slice_of("a"));
	uint64_t b = kept_next_sum(0, 1, slice_of("b"));

	(void)state;
	assert_int_not_equal(a, b);
	assert_int_not_equal(a, kept_next_sum(0, 2, slice_of("a")));
	/* What comes after does not make up for it. */
	assert_int_not_equal(kept_next_sum(a, 2, slice_of("b")),
			     kept_next_sum(b, 2, slice_of("a")));
	assert_int_not_equal(kept_next_sum(a, 2, slice_of("c")),
			     kept_next_sum(b, 2, slice_of("c")));
}

static void
oldest_are_dropped(void **state)
{
	struct kept *k = kept_new();
	struct slice answer;
	uint64_t sum = 0;
	rk_index i;

	(void)state;
	for (i = 1; i <= 100000; i++)
		sum = add(k, sum, i, "x");
	assert_false(kept_find(k, 1, &answer));
	assert_false(kept_sum(k, 1, &sum));
	assert_true(kept_find(k, 50000, &answer));
	assert_true(kept_sum(k, 50000, &sum));
	kept_free(k);
}

/* Their sums stay, as they are small. */
static void
large_answers_are_dropped_first(void **state)
{
	struct kept *k = kept_new();
	struct bytes large = {};
	struct slice answer;
	uint64_t sum;
	rk_index i;

	(void)state;
	memset(bytes_reserve(&large, 8U << 20), 'x', 8U << 20);
	for (i = 1; i <= 20; i++)
		kept_add(k, i, (struct slice){large.data, 8U << 20}, i);
	assert_false(kept_find(k, 12, &answer));
	assert_true(kept_find(k, 13, &answer));
	assert_true(kept_sum(k, 1, &sum));
	assert_int_equal(sum, 1);
	for (i = 21; i <= 70000; i++)
		kept_add(k, i, (struct slice){}, i);
	assert_false(kept_sum(k, 20, &sum));
	kept_free(k);
	bytes_close(&large);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(answers_are_found_by_their_entry),
		cmocka_unit_test(sum_is_that_after_the_last_entry_before),
		cmocka_unit_test(sum_tells_answers_entries_and_order_apart),
		cmocka_unit_test(oldest_are_dropped),
		cmocka_unit_test(large_answers_are_dropped_first),
	};

	return unit_run("kept", tests, LEN(tests));
}
