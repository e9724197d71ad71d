/* test_log_snapshot.c - a log that begins behind a snapshot, or is emptied for
 * one. */

#include <string.h>

#include "disk/store/log_writer.h"
#include "store.h"

static void
reset_empties_the_log_behind_a_snapshot(void **state)
{
	struct store_fixture *f = *state;
	struct log_op op = {.reset = true, .reset_to = {100, 7}};

	assert_int_equal(store_append(f, 1, 9, 10), RK_OK);
	assert_int_equal(store_write(f, &op), RK_OK);
	assert_int_equal(store_append(f, 7, 3, 10), RK_OK);
	store_expect(f, 101, 104, 7, 10);
	f->snapshot = op.reset_to;
	store_reopen(f);
	assert_int_equal(f->recovered.compacted.term, 7);
	assert_int_equal(f->recovered.count, 3);
	store_expect(f, 101, 104, 7, 10);
}

/* s1: an installation that was cut short is finished at the next start. */
static void
s1_open_empties_a_log_that_ends_before_the_snapshot(void **state)
{
	struct store_fixture *f = *state;

	assert_int_equal(store_append(f, 1, 9, 10), RK_OK);
	f->snapshot = (struct log_end){100, 7};
	store_reopen(f);
	assert_int_equal(f->recovered.count, 0);
	assert_int_equal(store_append(f, 7, 3, 10), RK_OK);
	store_reopen(f);
	assert_int_equal(f->recovered.count, 3);
	store_expect(f, 101, 104, 7, 10);
}

/* f1: the snapshot was on disk before the term in which it was sent. */
static void
s1_open_takes_the_term_of_a_snapshot_that_is_ahead(void **state)
{
	struct log_op vote = {.has_hard_state = true, .hard_state = {6, 2}};
	struct store_fixture *f = *state;

	assert_int_equal(store_write(f, &vote), RK_OK);
	f->snapshot = (struct log_end){100, 6};
	store_reopen(f);
	assert_int_equal(f->recovered.hard_state.term, 6);
	assert_int_equal(f->recovered.hard_state.vote, 2);
	f->snapshot = (struct log_end){200, 7};
	store_reopen(f);
	assert_int_equal(f->recovered.hard_state.term, 7);
	assert_int_equal(f->recovered.hard_state.vote, 0);
	store_reopen(f);
	assert_int_equal(f->recovered.hard_state.term, 7);
}

static void
log_that_begins_with_a_snapshot_is_in_its_term(void **state)
{
	struct store_fixture *f = *state;

	store_renew(f);
	f->snapshot = (struct log_end){100, 7};
	assert_int_equal(store_open_log(f), RK_OK);
	assert_int_equal(f->recovered.hard_state.term, 7);
	store_reopen(f);
	assert_int_equal(f->recovered.hard_state.term, 7);
}

static void
s1_open_empties_a_log_of_another_history_than_the_snapshot(void **state)
{
	struct store_fixture *f = *state;

	assert_int_equal(store_append(f, 1, 9, 10), RK_OK);
	f->snapshot = (struct log_end){5, 2};
	store_reopen(f);
	assert_int_equal(f->recovered.compacted.index, 5);
	assert_int_equal(f->recovered.compacted.term, 2);
	assert_int_equal(f->recovered.count, 0);
}

static void
s1_open_keeps_the_entries_behind_an_equal_one(void **state)
{
	struct store_fixture *f = *state;

	assert_int_equal(store_append(f, 1, 9, 10), RK_OK);
	f->snapshot = (struct log_end){5, 1};
	store_reopen(f);
	assert_int_equal(f->recovered.count, 9);
}

static void
s10_gap_between_snapshot_and_log_is_refused(void **state)
{
	struct store_fixture *f = *state;
	int i;

	for (i = 0; i < 3; i++)
		assert_int_equal(store_append(f, 1, 50, 1000), RK_OK);
	store_compact(f, 120, 2);
	f->snapshot = (struct log_end){99, 1};
	store_close_log(f);
	assert_int_equal(store_open_log(f), RK_ABSENT);
	assert_non_null(strstr(f->err.text, "entries 100 to 100 are missing"));
	f->snapshot = (struct log_end){100, 1};
	assert_int_equal(store_open_log(f), RK_OK);
}

/* Both are at one index, and the log goes on behind neither. */
static void
s1_open_empties_a_log_that_begins_behind_another_snapshot(void **state)
{
	struct store_fixture *f = *state;
	struct log_op op = {.reset = true, .reset_to = {100, 7}};

	assert_int_equal(store_write(f, &op), RK_OK);
	assert_int_equal(store_append(f, 7, 3, 10), RK_OK);
	f->snapshot = (struct log_end){100, 8};
	store_reopen(f);
	assert_int_equal(f->recovered.compacted.term, 8);
	assert_int_equal(f->recovered.count, 0);
}

/* Cut the log back to entry 40 as the first thing in a segment, so that when
 * the one before is gone nothing tells of what term that entry was. */
static void
cut_in_a_new_segment(struct store_fixture *f)
{
	struct log_op cut = {.truncate_from = 41};

	assert_int_equal(store_append(f, 1, 50, 1000), RK_OK);
	f->options.segment_bytes = 70U << 10;
	f->log->options.segment_bytes = 10;
	assert_int_equal(store_write(f, &cut), RK_OK);
	f->log->options.segment_bytes = 70U << 10;
}

static void
compacted_term_comes_from_the_next_entry_or_the_snapshot(void **state)
{
	struct store_fixture *f = *state;
	rk_index at;

	cut_in_a_new_segment(f);
	assert_int_equal(store_append(f, 2, 5, 10), RK_OK);
	store_compact(f, 40, 1);
	for (at = 40; at <= 42; at++) {
		f->snapshot = (struct log_end){at, at == 40 ? 1 : 2};
		store_reopen(f);
		assert_int_equal(f->recovered.compacted.index,
				 at == 40 ? 40 : 41);
		assert_int_equal(f->recovered.compacted.term, at == 40 ? 1 : 2);
		store_expect(f, 42, 46, 2, 10);
	}
}

/* A restart finds the term of entry 40 in the first segment, and the head of
 * the third segment then has that term. The second segment lacks it, in its
 * truncation or in its head. The log must open without the first segment. */
static void
head_may_have_a_term_that_the_segments_before_it_lack(void **state)
{
	const struct log_op cut = {.truncate_from = 41};
	const struct log_op vote = {.new_segment = true,
				    .has_hard_state = true,
				    .hard_state = {2, 1}};
	struct store_fixture *f = *state;
	int cuts_in_first;

	for (cuts_in_first = 0; cuts_in_first < 2; cuts_in_first++) {
		store_renew(f);
		assert_int_equal(store_open_log(f), RK_OK);
		if (cuts_in_first) {
			assert_int_equal(store_append(f, 1, 50, 1000), RK_OK);
			assert_int_equal(store_write(f, &cut), RK_OK);
			assert_int_equal(store_write(f, &vote), RK_OK);
		} else {
			cut_in_a_new_segment(f);
		}
		store_reopen(f);
		store_compact(f, 40, 1);
		f->log->options.segment_bytes = 10;
		assert_int_equal(store_append(f, 2, 5, 10), RK_OK);
		f->log->options.segment_bytes = f->options.segment_bytes;
		assert_int_equal(store_count_files(f, ".seg"), 2);
		f->snapshot = (struct log_end){40, 1};
		store_reopen(f);
		assert_int_equal(f->recovered.compacted.index, 40);
		assert_int_equal(f->recovered.compacted.term, 1);
		assert_int_equal(f->recovered.count, 5);
		store_expect(f, 41, 46, 2, 10);
	}
}

static void
append_configuration(struct store_fixture *f, rk_term term)
{
	struct log_op op = {.first = f->last + 1, .count = 1};
	struct bytes line = {};

	bytes_printf(&line,
		     "{\"index\":%d,\"term\":%d,\"type\":\"configuration\","
		     "\"time\":\"2026-11-23T07:12:13.794Z\",\"data\":\"{}\"}\n",
		     (int)op.first, (int)term);
	op.lines = (struct slice){line.data, line.len};
	assert_int_equal(store_write(f, &op), RK_OK);
	bytes_close(&line);
}

/* ...which then is no more in the log, nor is what was noted of it. */
static void
entry_that_gave_its_term_is_let_go(void **state)
{
	struct store_fixture *f = *state;
	size_t kept;

	for (kept = 0; kept < 2; kept++) {
		store_renew(f);
		assert_int_equal(store_open_log(f), RK_OK);
		cut_in_a_new_segment(f);
		if (kept)
			assert_int_equal(store_append(f, 2, 1, 10), RK_OK);
		append_configuration(f, 2 + kept);
		assert_int_equal(store_append(f, 3, 5, 10), RK_OK);
		store_compact(f, 40, 1);
		f->snapshot = (struct log_end){43, 3};
		store_reopen(f);
		assert_int_equal(f->recovered.compacted.index, 41);
		assert_int_equal(f->recovered.compacted.term, 2);
		assert_int_equal(f->recovered.count, 5 + kept);
		assert_int_equal(f->recovered.run_count, 1);
		assert_int_equal(f->recovered.runs[0].term, 3);
		assert_int_equal(f->recovered.configuration_count, kept);
		store_expect(f, 42 + kept, 47 + kept, 3, 10);
	}
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, store_setup_log, store_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(reset_empties_the_log_behind_a_snapshot),
		TEST(s1_open_empties_a_log_that_ends_before_the_snapshot),
		TEST(s1_open_takes_the_term_of_a_snapshot_that_is_ahead),
		TEST(log_that_begins_with_a_snapshot_is_in_its_term),
		TEST(s1_open_empties_a_log_of_another_history_than_the_snapshot),
		TEST(s1_open_keeps_the_entries_behind_an_equal_one),
		TEST(s10_gap_between_snapshot_and_log_is_refused),
		TEST(s1_open_empties_a_log_that_begins_behind_another_snapshot),
		TEST(compacted_term_comes_from_the_next_entry_or_the_snapshot),
		TEST(head_may_have_a_term_that_the_segments_before_it_lack),
		TEST(entry_that_gave_its_term_is_let_go),
	};

	return unit_run("log snapshot", tests, LEN(tests));
}
