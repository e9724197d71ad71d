/* test_log_proof.c - an empty batch behind the last one: damage is damage then,
 * and not taken for a write that a crash cut short (F10). */

#include <stdio.h>
#include <string.h>

#include "disk/store/log_writer.h"
#include "store.h"

static void
prove(struct store_fixture *f)
{
	struct log_placement placement = {};

	assert_true(log_wants_proof(f->log));
	assert_int_equal(log_write(f->log, nullptr, 0, &placement, &f->err),
			 RK_OK);
	log_map_note(f->map, &placement);
	log_placement_close(&placement);
	assert_false(log_wants_proof(f->log));
}

/* Wherever in [from, to) of the file the disk changes a byte, the next start
 * after a crash says so. */
static void
expect_proven(struct store_fixture *f, const char *path, uint64_t from,
	      uint64_t to)
{
	uint64_t at;

	store_crash(f);
	assert_true(from < to);
	for (at = from; at < to; at += (to - from) / 30 + 1) {
		store_flip(path, at, 8);
		assert_int_equal(store_open_log(f), RK_CORRUPT);
		assert_non_null(strstr(f->err.text, "valid batch"));
		store_flip(path, at, 8);
	}
	assert_int_equal(store_open_log(f), RK_OK);
	assert_int_equal(f->recovered.torn_bytes, 0);
}

static void
f10_empty_batch_proves_whatever_was_last(void **state)
{
	static const struct log_op ops[] = {
		{.has_hard_state = true, .hard_state = {7, 3}},
		{.truncate_from = 2},
		{.reset = true, .reset_to = {90, 7}},
	};
	struct store_fixture *f = *state;
	char path[256];
	uint64_t from = f->log->at;
	uint64_t to;
	size_t i;

	store_newest(f, path, sizeof path);
	assert_int_equal(store_append(f, 1, 4, 100), RK_OK);
	to = f->log->at;
	prove(f);
	expect_proven(f, path, from, to);
	for (i = 0; i < LEN(ops); i++) {
		from = f->log->at;
		assert_int_equal(store_write(f, &ops[i]), RK_OK);
		to = f->log->at;
		prove(f);
		f->snapshot = ops[i].reset_to;
		expect_proven(f, path, from, to);
	}
}

/* It may have been acknowledged long ago, and what was behind it been cut. */
static void
f10_start_proves_what_it_finds(void **state)
{
	struct store_fixture *f = *state;
	uint64_t from = f->log->at;
	uint64_t to;
	char path[256];

	assert_false(log_wants_proof(f->log)); /* There is none. */
	assert_int_equal(store_append(f, 1, 1, 100), RK_OK);
	to = f->log->at;
	store_newest(f, path, sizeof path);
	store_crash(f);
	assert_int_equal(store_open_log(f), RK_OK);
	assert_false(log_wants_proof(f->log));
	expect_proven(f, path, from, to);
	/* Once. */
	to = f->log->at;
	store_reopen(f);
	assert_int_equal(f->log->at, to);
}

static void
f10_empty_batch_proves_the_first_one_of_a_segment(void **state)
{
	struct store_fixture *f = *state;
	char path[256];
	uint64_t at;

	do {
		at = f->log->at;
		assert_int_equal(store_append(f, 2, 5, 1000), RK_OK);
	} while (f->log->at > at);
	store_newest(f, path, sizeof path);
	at = f->log->at;
	prove(f);
	expect_proven(f, path, SEGMENT_HEAD_BYTES, at);
}

static void
f10_proof_is_in_the_next_segment_if_one_is_full(void **state)
{
	struct store_fixture *f = *state;
	uint64_t usual = f->options.segment_bytes;
	uint64_t from = f->log->at;
	uint64_t to;
	char path[256];

	store_newest(f, path, sizeof path);
	assert_int_equal(store_append(f, 1, 1, 150), RK_OK);
	to = f->log->at;
	f->log->options.segment_bytes = to + RECORD_SEAL_BYTES;
	prove(f);
	assert_int_equal(store_count_files(f, ".seg"), 2);
	f->log->options.segment_bytes = usual;
	assert_int_equal(store_append(f, 1, 1, 150), RK_OK);
	expect_proven(f, path, from, to);
	store_expect(f, 1, 3, 1, 150);
}

/* Then a later batch may be on disk and an earlier one not. */
/* As a copy would that broke off: the whole newest segment, up to `end`. */
static enum rk_code
open_cut_copy(struct store_fixture *f, const char *path, uint64_t end)
{
	struct bytes data = {};
	struct bytes part;
	enum rk_code rc;

	store_read_file(path, &data);
	part = (struct bytes){.data = data.data, .len = end};
	assert_true(end < data.len);
	store_write_file(path, &part);
	rc = store_open_log(f);
	if (rc != RK_OK)
		store_write_file(path, &data);
	bytes_close(&data);
	return rc;
}

static void
f10_log_that_is_shorter_than_it_was_is_damaged(void **state)
{
	struct store_fixture *f = *state;
	struct log_recovered found;
	char path[256];
	uint64_t proven, last;

	store_newest(f, path, sizeof path);
	assert_int_equal(store_append(f, 1, 4, 100), RK_OK);
	assert_int_equal(store_append(f, 1, 1, 100), RK_OK);
	proven = f->log->at;
	prove(f);
	assert_int_equal(store_append(f, 1, 1, 100), RK_OK);
	last = f->log->at;
	store_crash(f);
	assert_int_equal(open_cut_copy(f, path, proven - 1), RK_CORRUPT);
	assert_non_null(strstr(f->err.text, "(index 5); it was on disk"));
	assert_non_null(strstr(f->err.hint, "Good up to 4"));
	assert_int_equal(open_cut_copy(f, path, SEGMENT_HEAD_BYTES),
			 RK_CORRUPT);
	assert_int_equal(
		inspect_log_dir(f->dir, nullptr, nullptr, &found, &f->err),
		RK_OK);
	log_recovered_close(&found);
	/* Of what came last nobody can tell. */
	assert_int_equal(open_cut_copy(f, path, last - 1), RK_OK);
	assert_int_equal(f->last, 5);
}

/* Earlier versions leave it empty, and a power cut may. */
static void
file_that_does_not_say_how_far_the_log_reached_is_no_damage(void **state)
{
	static const char *const texts[] = {"", "garbage here", "short"};
	struct store_fixture *f = *state;
	struct bytes text;
	char path[256], begun[256];
	uint64_t at;
	size_t i;

	store_newest(f, path, sizeof path);
	snprintf(begun, sizeof begun, "%s/log.begun", f->dir);
	for (i = 0; i < LEN(texts); i++) {
		at = f->log->at;
		assert_int_equal(store_append(f, 1, 1, 100), RK_OK);
		prove(f);
		store_crash(f);
		text = (struct bytes){.data = (uint8_t *)(uintptr_t)texts[i],
				      .len = strlen(texts[i])};
		store_write_file(begun, &text);
		assert_int_equal(open_cut_copy(f, path, at + 10), RK_OK);
		assert_int_equal(f->last, 0);
	}
}

static void
f10_nothing_is_proven_without_syncs(void **state)
{
	struct store_fixture *f = *state;

	f->options.sync = false;
	store_reopen(f);
	assert_int_equal(store_append(f, 1, 1, 10), RK_OK);
	assert_false(log_wants_proof(f->log));
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, store_setup_log, store_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(f10_empty_batch_proves_whatever_was_last),
		TEST(f10_start_proves_what_it_finds),
		TEST(f10_empty_batch_proves_the_first_one_of_a_segment),
		TEST(f10_proof_is_in_the_next_segment_if_one_is_full),
		TEST(f10_log_that_is_shorter_than_it_was_is_damaged),
		TEST(file_that_does_not_say_how_far_the_log_reached_is_no_damage),
		TEST(f10_nothing_is_proven_without_syncs),
	};

	return unit_run("log proof", tests, LEN(tests));
}
