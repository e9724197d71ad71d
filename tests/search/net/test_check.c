/* test_check.c - the checker finds each kind of violation, and no other.
 *
 * Each test writes a small history and what members hold, and names the
 * violations that are in them. */

#include "../../unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "check.h"

#define HELD_MOST 8

struct fixture {
	struct history history;
	struct replica replicas[3];
	struct held held[3][HELD_MOST];
	unsigned found[VIOLATION_COUNT];
};

/* ---- what happened ---- */

static void
appended(struct fixture *f, uint64_t client, uint64_t number, uint64_t start_us,
	 uint64_t end_us, enum op_outcome outcome, rk_index index)
{
	const struct op op = {.kind = OP_APPEND,
			      .outcome = outcome,
			      .start_us = start_us,
			      .end_us = end_us,
			      .payload = {client, number, 10},
			      .index = index};

	history_add(&f->history, &op);
}

/* What the line of an entry at `index` would sum up to. */
static uint64_t
sum_of(rk_index index)
{
	return 1000 * index * index;
}

static void
has_read(struct fixture *f, uint64_t start_us, uint64_t end_us,
	 enum rk_level level, rk_index from, rk_index to)
{
	struct op op = {.kind = OP_READ,
			.start_us = start_us,
			.end_us = end_us,
			.payload = {.client = 9},
			.level = level,
			.from = from,
			.to = to};

	for (; from <= to; from++)
		op.sum += sum_of(from);
	history_add(&f->history, &op);
}

/* All members have this client's entry next; 0: a no-op. */
static void
hold_next(struct fixture *f, uint64_t client, uint64_t number)
{
	struct replica *r;
	size_t i;

	for (i = 0; i < LEN(f->replicas); i++) {
		r = &f->replicas[i];
		assert_true(r->count < HELD_MOST);
		f->held[i][r->count] = (struct held){
			.sum = sum_of(r->count + 1),
			.is_data = client > 0,
			.is_named = client > 0,
			.payload = {client, number, client > 0 ? 10 : 0}};
		r->entries = f->held[i];
		r->count++;
	}
}

/* Somebody had these entries forgotten, or found them gone. */
static void
gone(struct fixture *f, enum op_kind kind, uint64_t us, rk_index from,
     rk_index to)
{
	const struct op op = {.kind = kind,
			      .start_us = us,
			      .end_us = us + 5,
			      .from = from,
			      .to = to};

	history_add(&f->history, &op);
}

/* All members hold this log: "- 1.2" is a no-op, then client 1's number 2. */
static void
hold(struct fixture *f, const char *log)
{
	for (; *log != '\0'; log++) {
		if (*log == '-')
			hold_next(f, 0, 0);
		if (*log == '.')
			hold_next(f, (uint64_t)(log[-1] - '0'),
				  (uint64_t)(log[1] - '0'));
	}
}

/* ---- what is found ---- */

static int
set_up(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);
	size_t i;

	for (i = 0; i < LEN(f->replicas); i++)
		f->replicas[i].id = i + 1;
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

static void
on_violation(void *user, enum violation v, const char *text)
{
	struct fixture *f = user;

	print_message("# %s: %s\n", violation_name(v), text);
	f->found[v]++;
}

static unsigned
violations(struct fixture *f)
{
	unsigned all = 0;
	size_t i;

	memset(f->found, 0, sizeof f->found);
	check(&f->history, f->replicas, LEN(f->replicas), on_violation, f);
	for (i = 0; i < LEN(f->found); i++)
		all += f->found[i];
	return all;
}

static void
expect_only(struct fixture *f, enum violation v)
{
	assert_int_equal(violations(f), 1);
	assert_int_equal(f->found[v], 1);
}

/* ---- good ones ---- */

static void
a_history_of_all_that_is_allowed_passes(void **state)
{
	struct fixture *f = *state;

	hold(f, "- 1.1 2.1 1.2"); /* 2.1 is unknown, and there. */
	appended(f, 1, 1, 10, 20, OP_OK, 2);
	appended(f, 2, 1, 10, 20, OP_UNKNOWN, 0);
	appended(f, 2, 2, 25, 30, OP_UNKNOWN, 0); /* ... and not there. */
	appended(f, 2, 3, 35, 40, OP_FAILED, 0);
	appended(f, 1, 2, 30, 40, OP_OK, 4);
	has_read(f, 22, 28, RK_LINEARIZABLE, 1, 2);
	has_read(f, 32, 35, RK_LINEARIZABLE, 1, 3);
	has_read(f, 41, 45, RK_LINEARIZABLE, 3, 4);
	has_read(f, 41, 45, RK_LINEARIZABLE, 5, 4); /* Nothing, rightly. */
	has_read(f, 46, 50, RK_STALE, 1, 1);
	assert_int_equal(violations(f), 0);
}

static void
nothing_at_all_passes(void **state)
{
	assert_int_equal(violations(*state), 0);
}

static void
what_overlaps_may_come_in_either_order(void **state)
{
	struct fixture *f = *state;

	hold(f, "1.1 2.1");
	appended(f, 2, 1, 10, 20, OP_OK, 2);
	appended(f, 1, 1, 20, 30, OP_OK, 1);
	has_read(f, 15, 25, RK_LINEARIZABLE, 1, 2);
	assert_int_equal(violations(f), 0);
}

static void
a_removed_member_may_lag(void **state)
{
	struct fixture *f = *state;

	hold(f, "1.1 1.2");
	appended(f, 1, 1, 10, 20, OP_OK, 1);
	appended(f, 1, 2, 30, 40, OP_OK, 2);
	f->replicas[2].count = 1;
	f->replicas[2].may_lag = true;
	assert_int_equal(violations(f), 0);
}

/* ---- members ---- */

static void
members_that_differ_are_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "- -");
	f->held[1][1].sum++;
	expect_only(f, VIOLATION_DIVERGED);
}

static void
a_removed_member_that_differs_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "- -");
	f->replicas[2].count = 1;
	f->replicas[2].may_lag = true;
	f->held[2][0].sum++;
	expect_only(f, VIOLATION_DIVERGED);
}

static void
a_member_that_lacks_entries_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "- -");
	f->replicas[0].count = 1;
	expect_only(f, VIOLATION_BEHIND);
}

/* ---- appends ---- */

static void
an_acknowledged_entry_that_is_gone_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "-");
	appended(f, 1, 1, 10, 20, OP_OK, 2);
	expect_only(f, VIOLATION_LOST);
}

static void
an_acknowledged_entry_at_another_index_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "- 1.1");
	appended(f, 1, 1, 10, 20, OP_OK, 1);
	expect_only(f, VIOLATION_LOST);
}

static void
an_acknowledged_entry_in_another_ones_place_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "2.1");
	appended(f, 1, 1, 10, 20, OP_OK, 1);
	appended(f, 2, 1, 10, 20, OP_UNKNOWN, 0);
	expect_only(f, VIOLATION_LOST);
}

static void
a_failed_append_that_is_there_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "1.1");
	appended(f, 1, 1, 10, 20, OP_FAILED, 0);
	expect_only(f, VIOLATION_REVIVED);
}

static void
an_append_that_is_there_twice_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "1.1 1.1");
	appended(f, 1, 1, 10, 20, OP_OK, 1);
	expect_only(f, VIOLATION_TWICE);
}

static void
an_unknown_append_that_is_there_twice_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "1.1 - 1.1");
	appended(f, 1, 1, 10, 20, OP_UNKNOWN, 0);
	expect_only(f, VIOLATION_TWICE);
}

static void
an_entry_that_nobody_appended_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "1.1");
	expect_only(f, VIOLATION_INVENTED);
}

static void
an_entry_of_another_size_is_found(void **state)
{
	struct fixture *f = *state;
	size_t i;

	hold(f, "1.1");
	appended(f, 1, 1, 10, 20, OP_UNKNOWN, 0);
	for (i = 0; i < LEN(f->held); i++)
		f->held[i][0].payload.size_bytes++;
	expect_only(f, VIOLATION_INVENTED);
}

static void
an_entry_with_changed_bytes_is_found(void **state)
{
	struct fixture *f = *state;
	size_t i;

	hold(f, "1.1");
	appended(f, 1, 1, 10, 20, OP_UNKNOWN, 0);
	for (i = 0; i < LEN(f->held); i++)
		f->held[i][0].is_named = false;
	expect_only(f, VIOLATION_INVENTED);
}

/* ---- real time ---- */

static void
a_later_append_at_a_lower_index_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "2.1 1.1");
	appended(f, 1, 1, 10, 20, OP_OK, 2);
	appended(f, 2, 1, 21, 30, OP_OK, 1);
	expect_only(f, VIOLATION_ORDER);
}

static void
an_unknown_append_before_its_time_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "2.1 1.1");
	appended(f, 1, 1, 10, 20, OP_OK, 2);
	appended(f, 2, 1, 21, 30, OP_UNKNOWN, 0);
	expect_only(f, VIOLATION_ORDER);
}

static void
an_entry_that_was_read_before_its_append_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "1.1");
	has_read(f, 5, 9, RK_STALE, 1, 1);
	appended(f, 1, 1, 10, 20, OP_OK, 1);
	expect_only(f, VIOLATION_ORDER);
}

static void
a_read_that_misses_an_append_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "1.1 1.2");
	appended(f, 1, 1, 10, 20, OP_OK, 1);
	appended(f, 1, 2, 22, 30, OP_OK, 2);
	has_read(f, 31, 40, RK_LINEARIZABLE, 1, 1);
	expect_only(f, VIOLATION_OLD_READ);
}

static void
a_read_of_nothing_that_misses_an_append_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "1.1 1.2");
	appended(f, 1, 2, 22, 30, OP_OK, 2);
	appended(f, 1, 1, 10, 20, OP_OK, 1);
	has_read(f, 31, 40, RK_LINEARIZABLE, 2, 1);
	expect_only(f, VIOLATION_OLD_READ);
}

static void
a_read_older_than_a_read_before_it_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "- -");
	has_read(f, 10, 20, RK_LINEARIZABLE, 1, 2);
	has_read(f, 21, 30, RK_LINEARIZABLE, 1, 1);
	expect_only(f, VIOLATION_OLD_READ);
}

static void
a_stale_read_may_be_old(void **state)
{
	struct fixture *f = *state;

	hold(f, "- -");
	has_read(f, 10, 20, RK_LINEARIZABLE, 1, 2);
	has_read(f, 21, 30, RK_STALE, 1, 1);
	has_read(f, 21, 30, RK_LEADER, 1, 1);
	assert_int_equal(violations(f), 0);
}

/* ---- what is read ---- */

static void
a_read_of_other_entries_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "- -");
	has_read(f, 10, 20, RK_LINEARIZABLE, 1, 2);
	f->history.ops[0].sum++;
	expect_only(f, VIOLATION_WRONG_READ);
}

static void
a_stale_read_of_other_entries_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "- -");
	has_read(f, 10, 20, RK_STALE, 2, 2);
	f->history.ops[0].sum = sum_of(1);
	expect_only(f, VIOLATION_WRONG_READ);
}

static void
a_read_beyond_the_log_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "-");
	has_read(f, 10, 20, RK_STALE, 1, 2);
	expect_only(f, VIOLATION_WRONG_READ);
}

static void
what_was_to_be_forgotten_may_be_gone(void **state)
{
	struct fixture *f = *state;

	hold(f, "- - -");
	gone(f, OP_FORGET, 10, 1, 2);
	gone(f, OP_GONE, 8, 1, 2); /* At the same time. */
	gone(f, OP_GONE, 20, 2, 2);
	assert_int_equal(violations(f), 0);
}

static void
an_entry_that_goes_before_that_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "- - -");
	gone(f, OP_FORGET, 20, 1, 2);
	gone(f, OP_GONE, 10, 1, 2);
	expect_only(f, VIOLATION_GONE);
}

static void
an_entry_that_goes_with_others_is_found(void **state)
{
	struct fixture *f = *state;

	hold(f, "- - -");
	gone(f, OP_FORGET, 10, 1, 2);
	gone(f, OP_GONE, 20, 1, 3);
	expect_only(f, VIOLATION_GONE);
}

/* ---- payloads and text ---- */

static void
payloads_are_known_by_every_byte(void **state)
{
	static char bytes[PAYLOAD_BYTES_MOST];
	const struct payload p = {12, 345, 40};
	struct payload q;
	size_t len = payload_write(&p, bytes);
	size_t i;

	(void)state;
	assert_int_equal(len, 40);
	assert_true(payload_read(bytes, len, &q));
	assert_memory_equal(&p, &q, sizeof p);
	assert_false(payload_read(bytes, len - 1, &q));
	for (i = 0; i < len; i++) {
		bytes[i] ^= 0x40;
		assert_false(payload_read(bytes, len, &q));
		bytes[i] ^= 0x40;
	}
}

static void
histories_survive_being_text(void **state)
{
	struct fixture *f = *state;
	struct history again = {};
	char path[] = "/tmp/net-history-XXXXXX";
	int fd = mkstemp(path);
	FILE *to = fdopen(fd, "w");
	size_t i;

	assert_non_null(to);
	appended(f, 1, 2, 10, 20, OP_UNKNOWN, 0);
	appended(f, 1, 3, 10, 20, OP_OK, 7);
	has_read(f, 30, 40, RK_STALE, 2, 5);
	gone(f, OP_GONE, 50, 1, 6);
	gone(f, OP_FORGET, 60, 7, 7);
	for (i = 0; i < f->history.count; i++)
		op_write(to, &f->history.ops[i]);
	fclose(to);
	assert_true(history_load(path, &again));
	remove(path);
	assert_int_equal(again.count, f->history.count);
	for (i = 0; i < again.count; i++)
		assert_memory_equal(&again.ops[i], &f->history.ops[i],
				    sizeof again.ops[i]);
	history_close(&again);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_history_of_all_that_is_allowed_passes),
		TEST(nothing_at_all_passes),
		TEST(what_overlaps_may_come_in_either_order),
		TEST(a_removed_member_may_lag),
		TEST(members_that_differ_are_found),
		TEST(a_removed_member_that_differs_is_found),
		TEST(a_member_that_lacks_entries_is_found),
		TEST(an_acknowledged_entry_that_is_gone_is_found),
		TEST(an_acknowledged_entry_at_another_index_is_found),
		TEST(an_acknowledged_entry_in_another_ones_place_is_found),
		TEST(a_failed_append_that_is_there_is_found),
		TEST(an_append_that_is_there_twice_is_found),
		TEST(an_unknown_append_that_is_there_twice_is_found),
		TEST(an_entry_that_nobody_appended_is_found),
		TEST(an_entry_of_another_size_is_found),
		TEST(an_entry_with_changed_bytes_is_found),
		TEST(a_later_append_at_a_lower_index_is_found),
		TEST(an_unknown_append_before_its_time_is_found),
		TEST(an_entry_that_was_read_before_its_append_is_found),
		TEST(a_read_that_misses_an_append_is_found),
		TEST(a_read_of_nothing_that_misses_an_append_is_found),
		TEST(a_read_older_than_a_read_before_it_is_found),
		TEST(a_stale_read_may_be_old),
		TEST(a_read_of_other_entries_is_found),
		TEST(a_stale_read_of_other_entries_is_found),
		TEST(a_read_beyond_the_log_is_found),
		TEST(what_was_to_be_forgotten_may_be_gone),
		TEST(an_entry_that_goes_before_that_is_found),
		TEST(an_entry_that_goes_with_others_is_found),
		TEST(payloads_are_known_by_every_byte),
		TEST(histories_survive_being_text),
	};

	return unit_run("check", tests, LEN(tests));
}
