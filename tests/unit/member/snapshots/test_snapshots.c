/* test_snapshots.c - when a member takes its snapshots.
 *
 * Every 10 entries, or later while entries keep coming. The clock is the
 * test's (-Wl,--wrap; see tests.mk), so that this does not depend on how fast
 * the machine is. */

#include <time.h>

#include "disk/store/snapshot.h"
#include "taker.h"

#define QUIET_MS 100

/* The wrapper has no other place for it. */
static uint64_t now_ms;

uint64_t __wrap_clock_now_ms(void);

uint64_t
__wrap_clock_now_ms(void)
{
	return now_ms;
}

static int
setup(void **state)
{
	struct rk_error err;
	struct taker *f;

	now_ms = 1000;
	taker_setup(state);
	f = *state;
	server_close(f->node);
	assert_int_equal(rk_settings_set(f->settings,
					 "snapshot-logs-since-last", "10", "",
					 &err),
			 RK_OK);
	taker_start(f);
	return 0;
}

/* Let its threads do something. */
static void
pass(struct taker *f)
{
	struct timespec moment = {.tv_nsec = 1000000};

	taker_pass(f);
	assert_int_equal(f->node->ending.fatal.code, RK_OK);
	nanosleep(&moment, nullptr);
}

static void
apply(struct taker *f, uint64_t count)
{
	int patience = TAKER_PATIENCE_MS;

	taker_append(f, 2, 1, count, count);
	while (machine_applied(f->node->machine) < count && patience-- > 0)
		pass(f);
	assert_int_equal(machine_applied(f->node->machine), count);
	pass(f);
}

/* Fail unless the next one is taken, at `index`, and there are `count` now. */
static void
expect_next(struct taker *f, rk_index index, size_t count)
{
	int patience = TAKER_PATIENCE_MS;
	struct snapshot_header *headers;
	struct core_status before, now;
	struct rk_error err;
	size_t found, i;

	core_status(f->node->core, &before);
	do {
		pass(f);
		core_status(f->node->core, &now);
	} while (now.snapshot.last.index == before.snapshot.last.index &&
		 now.snapshot.last.index != index && patience-- > 0);
	assert_int_equal(now.snapshot.last.index, index);
	assert_int_equal(snapshot_list(f->dir, &headers, &found, &err), RK_OK);
	assert_int_equal(found, count);
	for (i = 0; i < found; i++)
		snapshot_header_close(&headers[i]);
	mem_free(headers);
}

static void
one_that_is_due_waits_for_a_quiet_moment(void **state)
{
	struct taker *f = *state;
	uint64_t count;

	for (count = 5; count <= 75; count += 10) {
		apply(f, count);
		now_ms += QUIET_MS - 1;
	}
	now_ms++;
	expect_next(f, 70, 1);
}

static void
one_of_ten_does_not_wait(void **state)
{
	struct taker *f = *state;

	apply(f, 99);
	apply(f, 105);
	expect_next(f, 100, 1);
	apply(f, 199);
	apply(f, 200);
	expect_next(f, 200, 2);
}

static void
one_that_is_asked_for_does_not_wait(void **state)
{
	struct taker *f = *state;

	apply(f, 25);
	snapshot_wanted(f->node);
	expect_next(f, 25, 1);
	apply(f, 35);
	now_ms += QUIET_MS;
	expect_next(f, 30, 2);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			one_that_is_due_waits_for_a_quiet_moment, setup,
			taker_teardown),
		cmocka_unit_test_setup_teardown(one_of_ten_does_not_wait, setup,
						taker_teardown),
		cmocka_unit_test_setup_teardown(
			one_that_is_asked_for_does_not_wait, setup,
			taker_teardown),
	};

	return unit_run("snapshots", tests, LEN(tests));
}
