/* test_log.c - a log as it is in health: write, read, roll, compact, reopen. */

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/file.h"
#include "disk/store/log_writer.h"
#include "store.h"

static void
new_log_is_empty(void **state)
{
	struct store_fixture *f = *state;

	assert_int_equal(f->recovered.count, 0);
	assert_int_equal(f->recovered.hard_state.term, 0);
	assert_int_equal(f->recovered.compacted.index, 0);
	assert_int_equal(f->recovered.commit_hint, 0);
	assert_int_equal(f->recovered.torn_bytes, 0);
}

static void
read_returns_what_was_written(void **state)
{
	struct store_fixture *f = *state;

	assert_int_equal(store_append(f, 1, 10, 20), RK_OK);
	store_expect(f, 1, 11, 1, 20);
	store_expect(f, 4, 6, 1, 20);
}

static void
deleted_segment_gets_no_successor(void **state)
{
	struct store_fixture *f = *state;
	struct log_op roll = {.new_segment = true};

	assert_int_equal(store_append(f, 1, 1, 20), RK_OK);
	assert_int_equal(unlink(path_join(f->log->log_dir, f->log->name).text),
			 0);
	assert_int_equal(store_write(f, &roll), RK_CORRUPT);
}

static void
reopened_log_holds_everything(void **state)
{
	struct store_fixture *f = *state;
	struct log_op vote = {.has_hard_state = true, .hard_state = {3, 2}};
	size_t i;

	assert_int_equal(store_append(f, 1, 7, 20), RK_OK);
	assert_int_equal(store_append(f, 3, 5, 9), RK_OK);
	assert_int_equal(store_write(f, &vote), RK_OK);
	store_reopen(f);
	assert_int_equal(f->recovered.count, 12);
	assert_int_equal(f->recovered.run_count, 2);
	assert_int_equal(f->recovered.runs[0].term, 1);
	assert_int_equal(f->recovered.runs[0].count, 7);
	assert_int_equal(f->recovered.runs[1].term, 3);
	assert_int_equal(f->recovered.runs[1].count, 5);
	assert_int_equal(f->recovered.hard_state.term, 3);
	assert_int_equal(f->recovered.hard_state.vote, 2);
	assert_int_equal(f->recovered.commit_hint, 12);
	for (i = 1; i < 7; i++)
		assert_int_equal(f->recovered.sizes[i], f->recovered.sizes[0]);
	store_expect(f, 1, 8, 1, 20);
	store_expect(f, 8, 13, 3, 9);
}

static void
single_entry_batches_share_extents(void **state)
{
	struct store_fixture *f = *state;
	rk_index i;

	f->options.sync = false;
	f->options.segment_bytes = SEGMENT_BYTES_DEFAULT;
	store_reopen(f);
	for (i = 0; i < 20000; i++)
		assert_int_equal(store_append(f, 1, 1, 30), RK_OK);
	/* 20000 times 210 bytes in pieces of 64 KiB. */
	assert_in_range(f->map->count, 60, 80);
	store_expect(f, 1, 20001, 1, 30);
	store_expect(f, 777, 778, 1, 30);
	store_reopen(f);
	assert_in_range(f->map->count, 60, 80);
	store_expect(f, 1, 20001, 1, 30);
}

static void
full_segment_is_followed_by_a_new_one(void **state)
{
	struct store_fixture *f = *state;
	rk_index i;

	for (i = 0; i < 40; i++)
		assert_int_equal(store_append(f, 1, 10, 1000), RK_OK);
	assert_true(store_count_files(f, ".seg") > 5);
	store_expect(f, 1, 401, 1, 1000);
	store_reopen(f);
	assert_int_equal(f->recovered.count, 400);
	store_expect(f, 1, 401, 1, 1000);
	store_expect(f, 55, 345, 1, 1000);
}

static void
batch_larger_than_a_segment_gets_one_of_its_own(void **state)
{
	struct store_fixture *f = *state;

	assert_int_equal(store_append(f, 1, 1, 10), RK_OK);
	assert_int_equal(store_append(f, 1, 300, 1000), RK_OK);
	assert_int_equal(store_append(f, 1, 1, 200000), RK_OK);
	assert_int_equal(store_append(f, 2, 3, 10), RK_OK);
	store_reopen(f);
	store_expect(f, 1, 2, 1, 10);
	store_expect(f, 2, 302, 1, 1000);
	store_expect(f, 302, 303, 1, 200000);
	store_expect(f, 303, 306, 2, 10);
}

static void
read_stops_at_max_bytes_but_takes_one_entry(void **state)
{
	struct store_fixture *f = *state;
	struct bytes out = {};
	size_t line;
	rk_index end;

	assert_int_equal(store_append(f, 1, 9, 100), RK_OK);
	assert_int_equal(log_map_read(f->map, 1, 10, 1, &out, &end, &f->err),
			 RK_OK);
	assert_int_equal(end, 2);
	line = out.len;
	assert_int_equal(
		log_map_read(f->map, 2, 10, 3 * line, &out, &end, &f->err),
		RK_OK);
	assert_int_equal(end, 5);
	assert_int_equal(out.len, 4 * line);
	assert_int_equal(
		log_map_read(f->map, 5, 10, 2 * line - 1, &out, &end, &f->err),
		RK_OK);
	assert_int_equal(end, 6);
	bytes_close(&out);
}

static void
batch_of_many_kinds_is_one(void **state)
{
	struct store_fixture *f = *state;
	struct log_placement placement = {};
	struct bytes lines = {};
	struct log_op ops[3] = {{.first = 1, .count = 2},
				{.has_hard_state = true, .hard_state = {2, 1}},
				{.truncate_from = 2}};

	store_line(&lines, 1, 1, 10);
	store_line(&lines, 2, 1, 10);
	ops[0].lines = (struct slice){lines.data, lines.len};
	assert_int_equal(log_write(f->log, ops, LEN(ops), &placement, &f->err),
			 RK_OK);
	assert_int_equal(f->log->batch, 1);
	log_placement_close(&placement);
	store_reopen(f);
	assert_int_equal(f->recovered.count, 1);
	assert_int_equal(f->recovered.hard_state.term, 2);
	store_expect(f, 1, 2, 1, 10);
	bytes_close(&lines);
}

static void
memory_for_a_large_batch_is_given_back(void **state)
{
	struct store_fixture *f = *state;

	assert_int_equal(store_append(f, 1, 5, 1000000), RK_OK);
	assert_int_equal(f->log->buffer.cap, 0);
	assert_int_equal(store_append(f, 1, 5, 100), RK_OK);
	assert_true(f->log->buffer.cap > 0);
	store_reopen(f);
	store_expect(f, 1, 6, 1, 1000000);
	store_expect(f, 6, 11, 1, 100);
}

/* More segments than files are kept open. */
static void
log_is_read_backwards_as_well(void **state)
{
	struct store_fixture *f = *state;
	rk_index i;

	for (i = 0; i < 12; i++)
		assert_int_equal(store_append(f, 1, 50, 1000), RK_OK);
	assert_int_equal(store_count_files(f, ".seg"), 12);
	for (i = 600; i > 0; i -= 50)
		store_expect(f, i, i + 1, 1, 1000);
	store_expect(f, 1, 601, 1, 1000);
}

static void
read_past_the_ends_is_absent(void **state)
{
	struct store_fixture *f = *state;
	struct bytes out = {};
	rk_index end;

	assert_int_equal(log_map_read(f->map, 1, 2, 100, &out, &end, &f->err),
			 RK_ABSENT);
	assert_int_equal(store_append(f, 1, 9, 100), RK_OK);
	assert_int_equal(log_map_read(f->map, 10, 11, 100, &out, &end, &f->err),
			 RK_ABSENT);
	assert_int_equal(log_map_read(f->map, 9, 99, 1000, &out, &end, &f->err),
			 RK_OK);
	assert_int_equal(end, 10);
	bytes_close(&out);
}

static void
r8_truncated_entries_are_replaced(void **state)
{
	struct store_fixture *f = *state;
	struct log_op cut = {.truncate_from = 6};
	struct bytes out = {};
	rk_index end;
	int i;

	assert_int_equal(store_append(f, 1, 9, 100), RK_OK);
	assert_int_equal(store_write(f, &cut), RK_OK);
	assert_int_equal(log_map_read(f->map, 6, 7, 100, &out, &end, &f->err),
			 RK_ABSENT);
	assert_int_equal(store_append(f, 2, 4, 50), RK_OK);
	cut.truncate_from = 8;
	assert_int_equal(store_write(f, &cut), RK_OK);
	assert_int_equal(store_append(f, 3, 2, 10), RK_OK);
	for (i = 0; i < 2; i++) {
		store_expect(f, 1, 6, 1, 100);
		store_expect(f, 6, 8, 2, 50);
		store_expect(f, 8, 10, 3, 10);
		store_expect(f, 6, 8, 2, 50);
		store_reopen(f);
		assert_int_equal(f->recovered.count, 9);
		assert_int_equal(f->recovered.run_count, 3);
		assert_int_equal(f->recovered.runs[1].count, 2);
	}
	bytes_close(&out);
}

/* A truncation and what takes the place, in one batch: a follower's. */
static void
r8_place_of_what_was_cut_is_forgotten(void **state)
{
	struct store_fixture *f = *state;
	struct log_op cut = {.truncate_from = 4};

	assert_int_equal(store_append(f, 1, 9, 100), RK_OK);
	store_expect(f, 1, 5, 1, 100); /* Now it knows where 5 begins. */
	assert_int_equal(store_write(f, &cut), RK_OK);
	assert_int_equal(store_append(f, 2, 3, 100), RK_OK);
	store_expect(f, 5, 7, 2, 100);
}

static void
truncation_goes_before_entries_of_its_batch(void **state)
{
	struct store_fixture *f = *state;
	struct bytes lines = {};
	struct log_op op = {.has_hard_state = true,
			    .hard_state = {4, 0},
			    .truncate_from = 3,
			    .first = 3,
			    .count = 1};

	assert_int_equal(store_append(f, 1, 5, 10), RK_OK);
	store_line(&lines, 3, 4, 10);
	op.lines = (struct slice){lines.data, lines.len};
	assert_int_equal(store_write(f, &op), RK_OK);
	store_reopen(f);
	assert_int_equal(f->recovered.count, 3);
	assert_int_equal(f->recovered.hard_state.term, 4);
	store_expect(f, 1, 3, 1, 10);
	store_expect(f, 3, 4, 4, 10);
	bytes_close(&lines);
}

static void
segments_that_begin_at_one_index_have_two_names(void **state)
{
	struct store_fixture *f = *state;
	struct log_op cut = {.truncate_from = 1};
	int i;

	for (i = 0; i < 4; i++) {
		assert_int_equal(store_append(f, 1, 50, 1000), RK_OK);
		assert_int_equal(store_write(f, &cut), RK_OK);
	}
	assert_int_equal(store_append(f, 1, 5, 9), RK_OK);
	assert_int_equal(store_count_files(f, ".seg"), 4);
	store_reopen(f);
	assert_int_equal(f->recovered.count, 5);
	store_expect(f, 1, 6, 1, 9);
}

static void
compaction_frees_segments_that_hold_nothing_else(void **state)
{
	struct store_fixture *f = *state;
	struct bytes out = {};
	rk_index end;
	int i;

	for (i = 0; i < 5; i++)
		assert_int_equal(store_append(f, 1, 50, 1000), RK_OK);
	assert_int_equal(store_count_files(f, ".seg"), 5);
	store_compact(f, 120, 2);
	assert_int_equal(store_count_files(f, ".seg"), 3);
	assert_int_equal(store_count_files(f, "next"), 1);
	assert_int_equal(
		log_map_read(f->map, 120, 121, 10, &out, &end, &f->err),
		RK_ABSENT);
	store_expect(f, 121, 251, 1, 1000);
	f->snapshot = (struct log_end){120, 1};
	store_reopen(f);
	assert_int_equal(f->recovered.compacted.term, 1);
	assert_int_equal(f->recovered.count, 150);
	store_expect(f, 121, 251, 1, 1000);
	bytes_close(&out);
}

static void
two_spent_segments_are_kept_for_use(void **state)
{
	struct store_fixture *f = *state;
	int i;

	for (i = 0; i < 5; i++)
		assert_int_equal(store_append(f, 1, 50, 1000), RK_OK);
	store_compact(f, 249, 4);
	assert_int_equal(store_count_files(f, ""), 3);
	assert_int_equal(store_append(f, 1, 50, 1000), RK_OK);
	assert_int_equal(store_count_files(f, "next"), 0);
	assert_int_equal(log_prepare(f->dir, 0, LOG_BLOCKS_ZEROED, &f->err),
			 RK_OK);
	assert_int_equal(store_count_files(f, "next"), 1);
	assert_int_equal(store_count_files(f, "spare"), 0);
}

static void
discarding_again_what_has_gone_is_fine(void **state)
{
	struct store_fixture *f = *state;
	char **names;
	size_t count;
	size_t i;

	for (i = 0; i < 3; i++)
		assert_int_equal(store_append(f, 1, 50, 1000), RK_OK);
	log_map_compact(f->map, 120, &names, &count);
	assert_int_equal(count, 2);
	for (i = 0; i < 2 * count; i++)
		assert_int_equal(log_discard(f->dir, names[i / 2], &f->err),
				 RK_OK);
	assert_int_equal(store_count_files(f, ".seg"), 1);
	file_list_free(names, count);
	store_expect(f, 121, 151, 1, 1000);
}

static void
recycled_segment_shows_nothing_of_what_it_held(void **state)
{
	struct store_fixture *f = *state;
	int i;

	for (i = 0; i < 5; i++)
		assert_int_equal(store_append(f, 1, 50, 1000), RK_OK);
	store_compact(f, 249, 4);
	assert_int_equal(store_append(f, 1, 50, 1000), RK_OK);
	assert_int_equal(store_count_files(f, "next"), 0);
	assert_int_equal(store_append(f, 1, 1, 10), RK_OK);
	f->snapshot = (struct log_end){249, 1};
	store_crash(f);
	assert_int_equal(store_open_log(f), RK_OK);
	assert_int_equal(f->recovered.torn_bytes, 0);
	assert_int_equal(f->last, 301);
	store_expect(f, 250, 301, 1, 1000);
	store_expect(f, 301, 302, 1, 10);
}

static void
prepared_segment_is_used(void **state)
{
	struct store_fixture *f = *state;

	assert_false(log_wants_segment(f->log));
	assert_int_equal(store_append(f, 1, 40, 1000), RK_OK);
	assert_true(log_wants_segment(f->log));
	assert_int_equal(log_prepare(f->dir, f->options.segment_bytes,
				     LOG_BLOCKS_ZEROED, &f->err),
			 RK_OK);
	assert_int_equal(log_prepare(f->dir, f->options.segment_bytes,
				     LOG_BLOCKS_ZEROED, &f->err),
			 RK_OK);
	assert_int_equal(store_count_files(f, "next"), 1);
	assert_int_equal(store_append(f, 1, 20, 1000), RK_OK);
	assert_int_equal(store_count_files(f, "next"), 0);
	assert_false(log_wants_segment(f->log));
	store_reopen(f);
	store_expect(f, 1, 61, 1, 1000);
}

/* Its blocks need no writing then, so it is soon made. */
static void
next_segment_is_wanted_later_among_large_batches(void **state)
{
	struct store_fixture *f = *state;

	assert_int_equal(store_append(f, 1, 40, 1000), RK_OK);
	assert_true(log_wants_segment(f->log));
	f->log->batch_bytes = LOG_LARGE_BATCH_BYTES;
	assert_false(log_wants_segment(f->log));
	assert_int_equal(store_append(f, 1, 8, 1000), RK_OK);
	f->log->batch_bytes = LOG_LARGE_BATCH_BYTES;
	assert_true(log_wants_segment(f->log));
}

static void
segment_that_cannot_be_prepared_leaves_nothing_behind(void **state)
{
	struct store_fixture *f = *state;
	struct rlimit before, small;

	/* As on a disk that fills up on the way. */
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
	small = (struct rlimit){.rlim_cur = 20000, .rlim_max = before.rlim_max};
	signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
	assert_int_not_equal(log_prepare(f->dir, f->options.segment_bytes,
					 LOG_BLOCKS_ZEROED, &f->err),
			     RK_OK);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
	assert_int_equal(store_count_files(f, "next"), 0);
	assert_int_equal(store_count_files(f, ".tmp"), 0);
	assert_int_equal(store_append(f, 1, 60, 1000), RK_OK);
}

static void
fault_s16_configurations_are_found_again(void **state)
{
	static const char line[] =
		"{\"index\":3,\"term\":1,\"type\":\"configuration\",\"time\":"
		"\"2026-11-23T07:12:13.794Z\",\"data\":\"{}\"}\n";
	struct store_fixture *f = *state;
	struct log_op op = {
		.first = 3,
		.count = 1,
		.lines = {(const uint8_t *)line, sizeof line - 1},
	};

	assert_int_equal(store_append(f, 1, 2, 10), RK_OK);
	assert_int_equal(store_write(f, &op), RK_OK);
	assert_int_equal(store_append(f, 1, 2, 10), RK_OK);
	store_reopen(f);
	assert_int_equal(f->recovered.configuration_count, 1);
	assert_int_equal(f->recovered.configurations[0], 3);
	assert_int_equal(f->recovered.count, 5);
}

static void
commit_hint_is_never_past_the_log(void **state)
{
	struct store_fixture *f = *state;
	struct log_op op = {.commit = 99, .has_hard_state = true};
	struct log_placement placement = {};

	assert_int_equal(store_append(f, 1, 5, 10), RK_OK);
	assert_int_equal(log_write(f->log, &op, 1, &placement, &f->err), RK_OK);
	log_placement_close(&placement);
	store_reopen(f);
	assert_int_equal(f->recovered.commit_hint, 5);
}

struct visits {
	rk_index expect;
	rk_index stop;
};

static bool
visit(void *context, struct slice line)
{
	struct visits *v = context;
	struct bytes want = {};

	store_line(&want, v->expect++, 1, 1000);
	assert_int_equal(line.len, want.len);
	assert_memory_equal(line.data, want.data, want.len);
	bytes_close(&want);
	return v->expect != v->stop;
}

static void
inspect_visits_what_is_live_beside_a_writer(void **state)
{
	struct store_fixture *f = *state;
	struct log_op cut = {.truncate_from = 150};
	struct log_recovered r;
	struct visits v = {.expect = 1};
	char path[256];
	int i;

	for (i = 0; i < 4; i++)
		assert_int_equal(store_append(f, 1, 50, 1000), RK_OK);
	assert_int_equal(store_write(f, &cut), RK_OK);
	assert_int_equal(inspect_log_dir(f->dir, visit, &v, &r, &f->err),
			 RK_OK);
	assert_int_equal(v.expect, 150);
	assert_int_equal(r.count, 149);
	log_recovered_close(&r);
	v = (struct visits){.expect = 1, .stop = 10};
	assert_int_equal(inspect_log_dir(f->dir, visit, &v, &r, &f->err),
			 RK_OK);
	assert_int_equal(v.expect, 10);
	log_recovered_close(&r);
	store_path(f, path, sizeof path, "00000000000000000051.seg");
	v = (struct visits){.expect = 51};
	assert_int_equal(inspect_log_file(path, visit, &v, &r, &f->err), RK_OK);
	assert_int_equal(v.expect, 101);
	assert_int_equal(r.compacted.index, 50);
	log_recovered_close(&r);
}

static void
inspect_says_absent_where_there_is_no_log(void **state)
{
	struct store_fixture *f = *state;
	struct log_recovered r;
	char path[256];

	assert_int_equal(
		inspect_log_dir("/tmp/no/such", nullptr, nullptr, &r, &f->err),
		RK_ABSENT);
	store_newest(f, path, sizeof path);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(inspect_log_dir(f->dir, nullptr, nullptr, &r, &f->err),
			 RK_ABSENT);
	assert_non_null(strstr(f->err.text, "no segments"));
}

static void
inspect_takes_any_name_of_a_segment(void **state)
{
	static const char too_long[] =
		"00000000000000000001-00000000000000000001.seg.copy";
	struct store_fixture *f = *state;
	struct log_recovered r;
	char path[256];
	int before;

	assert_int_equal(store_append(f, 1, 3, 10), RK_OK);
	before = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	store_path(f, path, sizeof path, "");
	assert_int_equal(chdir(path), 0);
	assert_int_equal(inspect_log_file("00000000000000000001.seg", nullptr,
					  nullptr, &r, &f->err),
			 RK_OK);
	assert_int_equal(r.count, 3);
	log_recovered_close(&r);
	assert_int_equal(
		inspect_log_file(too_long, nullptr, nullptr, &r, &f->err),
		RK_USAGE);
	assert_int_equal(fchdir(before), 0);
	close(before);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, store_setup_log, store_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(new_log_is_empty),
		TEST(read_returns_what_was_written),
		TEST(reopened_log_holds_everything),
		TEST(single_entry_batches_share_extents),
		TEST(full_segment_is_followed_by_a_new_one),
		TEST(batch_larger_than_a_segment_gets_one_of_its_own),
		TEST(read_stops_at_max_bytes_but_takes_one_entry),
		TEST(batch_of_many_kinds_is_one),
		TEST(memory_for_a_large_batch_is_given_back),
		TEST(log_is_read_backwards_as_well),
		TEST(read_past_the_ends_is_absent),
		TEST(r8_truncated_entries_are_replaced),
		TEST(r8_place_of_what_was_cut_is_forgotten),
		TEST(truncation_goes_before_entries_of_its_batch),
		TEST(segments_that_begin_at_one_index_have_two_names),
		TEST(compaction_frees_segments_that_hold_nothing_else),
		TEST(two_spent_segments_are_kept_for_use),
		TEST(discarding_again_what_has_gone_is_fine),
		TEST(recycled_segment_shows_nothing_of_what_it_held),
		TEST(prepared_segment_is_used),
		TEST(deleted_segment_gets_no_successor),
		TEST(next_segment_is_wanted_later_among_large_batches),
		TEST(segment_that_cannot_be_prepared_leaves_nothing_behind),
		TEST(fault_s16_configurations_are_found_again),
		TEST(commit_hint_is_never_past_the_log),
		TEST(inspect_visits_what_is_live_beside_a_writer),
		TEST(inspect_says_absent_where_there_is_no_log),
		TEST(inspect_takes_any_name_of_a_segment),
	};

	return unit_run("log", tests, LEN(tests));
}
