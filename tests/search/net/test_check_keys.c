/* test_check_keys.c - the checker finds what is wrong with keys.
 *
 * Each test has a log of entries of key 1, and what clients were shown. */

#include "../../unit/support/unit.h"

#include "check.h"

#define HELD_MOST 8
#define LEASE_MS  1000

struct fixture {
	struct history history;
	struct replica log;
	struct held held[HELD_MOST];
	unsigned found[VIOLATION_COUNT];
};

static int
set_up(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);

	f->log.id = 1;
	f->log.entries = f->held;
	*state = f;
	return 0;
}

static int
tear_down(void **state)
{
	struct fixture *f = *state;

	history_close(&f->history);
	mem_free(f);
	return 0;
}

/* The next entry is an append of key 1, which was acknowledged between these
 * times. */
static void
put(struct fixture *f, uint64_t start_us, uint64_t end_us, rk_index expected,
    uint64_t ttl_ms)
{
	struct op op = {.kind = OP_APPEND,
			.start_us = start_us,
			.end_us = end_us,
			.payload = {1, f->log.count + 1, 10},
			.index = f->log.count + 1,
			.key = 1,
			.ttl_ms = ttl_ms,
			.expected = expected};

	f->held[f->log.count] = (struct held){.sum = f->log.count,
					      .is_data = true,
					      .is_named = true,
					      .payload = op.payload,
					      .key = 1};
	f->log.count++;
	history_add(&f->history, &op);
}

static void
lease_ends(struct fixture *f)
{
	f->held[f->log.count++] = (struct held){.key = 1, .is_deletion = true};
}

static void
see(struct fixture *f, uint64_t start_us, uint64_t end_us, rk_index index,
    bool renews)
{
	const struct op op = {.kind = OP_SEE,
			      .start_us = start_us,
			      .end_us = end_us,
			      .payload = {.client = 2},
			      .level = RK_LINEARIZABLE,
			      .key = 1,
			      .index = index,
			      .renews = renews};

	history_add(&f->history, &op);
}

static void
on_violation(void *user, enum violation v, const char *text)
{
	struct fixture *f = user;

	(void)text;
	f->found[v]++;
}

/* So often this is found, and nothing else. */
static void
finds(struct fixture *f, enum violation v, unsigned count)
{
	unsigned i;

	check(&f->history, &f->log, 1, on_violation, f);
	for (i = 0; i < VIOLATION_COUNT; i++)
		assert_int_equal(f->found[i], i == v ? count : 0);
}

static void
what_one_log_can_show_is_fine(void **state)
{
	struct fixture *f = *state;

	see(f, 1, 2, 0, false);
	put(f, 3, 9, 0, 0);
	see(f, 4, 5, 1, false);
	see(f, 4, 8, 0, false); /* It began before anybody knew. */
	put(f, 10, 11, 1, 0);
	see(f, 12, 13, 2, false);
	finds(f, VIOLATION_OLD_KEY, 0);
}

static void
older_entry_is_found(void **state)
{
	struct fixture *f = *state;

	put(f, 1, 2, NO_CONDITION, 0);
	put(f, 3, 4, NO_CONDITION, 0);
	see(f, 5, 6, 1, false);
	finds(f, VIOLATION_OLD_KEY, 1);
}

static void
entry_older_than_somebody_has_seen_is_found(void **state)
{
	struct fixture *f = *state;

	put(f, 1, 2, NO_CONDITION, 0);
	put(f, 3, 9, NO_CONDITION, 0);
	see(f, 4, 5, 2, false);
	see(f, 6, 7, 1, false);
	finds(f, VIOLATION_OLD_KEY, 1);
}

static void
write_without_its_condition_is_found(void **state)
{
	struct fixture *f = *state;

	put(f, 1, 2, 0, 0);
	put(f, 1, 2, 0, 0);
	put(f, 3, 4, 2, 0);
	finds(f, VIOLATION_CONDITION, 1);
}

static void
lease_that_ends_too_soon_is_found(void **state)
{
	struct fixture *f = *state;

	put(f, 1000, 2000, NO_CONDITION, LEASE_MS);
	lease_ends(f);
	see(f, 500000, 1000999, 0, false);
	finds(f, VIOLATION_LEASE, 1);
}

static void
lease_that_ends_in_spite_of_a_renewal_is_found(void **state)
{
	struct fixture *f = *state;

	put(f, 1000, 2000, NO_CONDITION, LEASE_MS);
	see(f, 500000, 500001, 1, true);
	lease_ends(f);
	see(f, 1400000, 1499999, 0, false);
	finds(f, VIOLATION_LEASE, 1);
}

static void
lease_that_ends_in_time_is_fine(void **state)
{
	struct fixture *f = *state;

	put(f, 1000, 2000, NO_CONDITION, LEASE_MS);
	see(f, 500000, 500001, 1, true);
	lease_ends(f);
	see(f, 1400000, 1500001, 0, false);
	finds(f, VIOLATION_LEASE, 0);
}

static void
end_of_what_has_no_lease_is_found(void **state)
{
	struct fixture *f = *state;

	put(f, 1, 2, NO_CONDITION, 0);
	lease_ends(f);
	finds(f, VIOLATION_LEASE, 1);
}

static void
forgotten_entry_that_must_stay_needs_a_copy(void **state)
{
	struct fixture *f = *state;

	put(f, 1, 2, NO_CONDITION, 0);
	f->held[0].must_stay = true;
	f->log.forgotten = 1;
	finds(f, VIOLATION_RULE, 1);
	f->held[f->log.count++] =
		(struct held){.copies = 1, .payload = f->held[0].payload};
	finds(f, VIOLATION_RULE, 1); /* No more. */
}

static void
delayed_entry_is_delivered_once_and_in_time(void **state)
{
	struct fixture *f = *state;
	struct held delivery = {.is_named = true, .delivers = 1};

	put(f, 1, 2, NO_CONDITION, LEASE_MS);
	f->history.ops[0].key = f->held[0].key = 0;
	finds(f, VIOLATION_DELAY, 1);
	delivery.payload = f->held[0].payload;
	f->held[f->log.count++] = delivery;
	finds(f, VIOLATION_DELAY, 1); /* No more. */
	f->held[f->log.count++] = delivery;
	finds(f, VIOLATION_DELAY, 2);
	f->log.count--;
	put(f, 3, 4, NO_CONDITION, 0); /* It shows that it was early. */
	finds(f, VIOLATION_DELAY, 3);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(what_one_log_can_show_is_fine),
		TEST(older_entry_is_found),
		TEST(entry_older_than_somebody_has_seen_is_found),
		TEST(write_without_its_condition_is_found),
		TEST(lease_that_ends_too_soon_is_found),
		TEST(lease_that_ends_in_spite_of_a_renewal_is_found),
		TEST(lease_that_ends_in_time_is_fine),
		TEST(end_of_what_has_no_lease_is_found),
		TEST(forgotten_entry_that_must_stay_needs_a_copy),
		TEST(delayed_entry_is_delivered_once_and_in_time),
	};

	return unit_run("check_keys", tests, LEN(tests));
}
