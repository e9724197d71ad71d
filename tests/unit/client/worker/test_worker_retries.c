/* test_worker_retries.c - when an idle worker wakes up for a retry. */

#include "unit.h"

#include "base/clock.h"
#include "client/worker/worker.h"

#define MINUTE_MS 60000

/* The next update then plans the retry. A worker that slept through that update
 * would be late by up to a whole poll. */
static void
retry_after_the_next_update_wakes_the_worker_for_that_update(void **state)
{
	const uint64_t update_ms = clock_boot_ms() + MINUTE_MS;
	struct worker w = {.retries.update_ms = update_ms};

	(void)state;
	worker_expect_retry(&w, 1, 2 * MINUTE_MS);
	assert_true(w.retries.is_expecting);
	assert_int_equal(w.retries.update_ms, update_ms);
	worker_expect_retry(&w, 2, 0);
	assert_in_range(w.retries.update_ms, 1, update_ms - 1);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			retry_after_the_next_update_wakes_the_worker_for_that_update),
	};

	return unit_run("worker_retries", tests, LEN(tests));
}
