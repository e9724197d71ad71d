/* test_log_fault.c - fail the first, the second, ... call to the file system
 * until the work on a log succeeds.
 *
 * After each failure the log must be as it was before or after the batch at
 * hand, for this process and for the next. */

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/file.h"
#include "disk/store/log_writer.h"
#include "entry/line.h"
#include "file_fault.h"
#include "store.h"

/* What is done to a log of 5 entries while calls fail. */
struct deed {
	void (*prepare)(struct store_fixture *f); /* May be null. */
	enum rk_code (*act)(struct store_fixture *f);
	rk_index after; /* The log's last index if it succeeds; else it is 5
			 * or this. */
};

static void
begin(struct store_fixture *f)
{
	fault_disarm();
	store_renew(f);
	assert_int_equal(store_open_log(f), RK_OK);
	assert_int_equal(store_append(f, 1, 5, 1000), RK_OK);
}

/* After a crash: all of before, and all or nothing of the deed. */
static void
check_next_start(struct store_fixture *f, const struct deed *deed, bool done)
{
	fault_disarm();
	store_crash(f);
	if (store_open_log(f) != RK_OK)
		fail_msg("%s", f->err.text);
	if (done || f->last != 5)
		assert_int_equal(f->last, deed->after);
	store_expect(f, 1, f->last < 5 ? f->last + 1 : 6, 1, 1000);
	assert_int_equal(store_append(f, 9, 1, 10), RK_OK);
	store_close_log(f);
	assert_int_equal(store_open_log(f), RK_OK);
	store_close_log(f);
}

static bool
fail_call(struct store_fixture *f, const struct deed *deed, uint64_t n,
	  enum rk_code code)
{
	struct log_op nothing = {.has_hard_state = true, .hard_state = {9, 1}};
	rk_index before;
	enum rk_code rc;

	begin(f);
	if (deed->prepare != nullptr)
		deed->prepare(f);
	before = f->last;
	fault_arm(n, code);
	rc = deed->act(f);
	if (fault.calls < n) {
		assert_int_equal(rc, RK_OK);
		check_next_start(f, deed, true);
		return false;
	}
	if (rc != RK_OK)
		assert_int_equal(f->last, before);
	if (rc == RK_FAILED) /* Latched, though calls work again. */
		assert_int_equal(store_write(f, &nothing), RK_FAILED);
	if (rc == RK_REJECTED) { /* There is space again. */
		assert_int_equal(code, RK_REJECTED);
		assert_int_equal(deed->act(f), RK_OK);
		rc = RK_OK;
	}
	check_next_start(f, deed, rc == RK_OK);
	return true;
}

/* Returns how many calls the deed takes. */
static uint64_t
fail_every_call(struct store_fixture *f, const struct deed *deed)
{
	uint64_t n = 1;

	while (fail_call(f, deed, n, RK_FAILED))
		n++;
	for (n = 1; fail_call(f, deed, n, RK_REJECTED);)
		n++;
	return n - 1;
}

static enum rk_code
append_three(struct store_fixture *f)
{
	return store_append(f, 2, 3, 100);
}

static enum rk_code
append_many(struct store_fixture *f)
{
	return store_append(f, 2, 58, 1000);
}

static enum rk_code
cut_two(struct store_fixture *f)
{
	struct log_op op = {.truncate_from = 4};

	return store_write(f, &op);
}

static enum rk_code
reset_behind(struct store_fixture *f)
{
	struct log_op op = {.reset = true, .reset_to = {100, 3}};

	f->snapshot = op.reset_to;
	return store_write(f, &op);
}

static void
make_next(struct store_fixture *f)
{
	assert_int_equal(log_prepare(f->dir, f->options.segment_bytes,
				     LOG_BLOCKS_ZEROED, &f->err),
			 RK_OK);
}

/* And another one behind it; then there is nothing to prepare. */
static void
make_spare(struct store_fixture *f)
{
	char next[256];
	char away[256];
	char spare[256];

	store_path(f, next, sizeof next, "next");
	store_path(f, spare, sizeof spare, "spare");
	snprintf(away, sizeof away, "%s/away", f->dir);
	assert_int_equal(rename(next, away), 0);
	make_next(f);
	assert_int_equal(rename(away, spare), 0);
	make_next(f);
	assert_int_equal(store_count_files(f, "spare"), 1);
}

/* So that blocks are set aside without being written. */
static void
think_batches_large(struct store_fixture *f)
{
	f->log->batch_bytes = 16 * LOG_LARGE_BATCH_BYTES;
}

static void
d3_append_fails_at_every_call(void **state)
{
	static const struct deed deed = {.act = append_three, .after = 8};

	assert_true(fail_every_call(*state, &deed) >= 2);
}

static void
d4_roll_fails_at_every_call(void **state)
{
	static const struct deed deed = {.act = append_many, .after = 63};

	assert_true(fail_every_call(*state, &deed) >= 10);
}

static void
d4_roll_to_a_prepared_segment_fails_at_every_call(void **state)
{
	static const struct deed deed = {
		.prepare = make_next, .act = append_many, .after = 63};

	assert_true(fail_every_call(*state, &deed) >= 10);
}

static void
d4_roll_among_large_batches_fails_at_every_call(void **state)
{
	static const struct deed deed = {.prepare = think_batches_large,
					 .act = append_many,
					 .after = 63};

	assert_true(fail_every_call(*state, &deed) >= 10);
}

static void
d8_truncation_fails_at_every_call(void **state)
{
	static const struct deed deed = {.act = cut_two, .after = 3};

	assert_true(fail_every_call(*state, &deed) >= 2);
}

static void
reset_fails_at_every_call(void **state)
{
	struct store_fixture *f = *state;
	uint64_t n;
	enum rk_code rc;

	/* The next start finishes it, for the snapshot is there. */
	for (n = 1; n < 100; n++) {
		begin(f);
		fault_arm(n, RK_FAILED);
		rc = reset_behind(f);
		if (fault.calls < n)
			break;
		assert_int_equal(rc, RK_FAILED);
		fault_disarm();
		store_crash(f);
		assert_int_equal(store_open_log(f), RK_OK);
		assert_int_equal(f->last, 100);
		store_close_log(f);
	}
	assert_in_range(n, 3, 99);
}

/* F7: a full disk refuses entries, takes votes, and recovers by itself. */
static void
f7_votes_are_written_while_entries_have_no_space(void **state)
{
	struct store_fixture *f = *state;
	struct log_op vote = {.has_hard_state = true};
	uint64_t refused = 0;

	f->options.segment_bytes = 1U << 20;
	begin(f);
	fault_arm(UINT64_MAX, RK_REJECTED);
	while (store_append(f, 1, 1, 1000) == RK_OK) {
		/* Only what grows a file fails. */
		fault.fail_at = f->log->at + 200000 > f->log->size
					? fault.calls + 1
					: UINT64_MAX;
	}
	assert_int_equal(f->err.code, RK_REJECTED);
	fault_disarm();
	f->log->options.segment_bytes = f->log->size;
	for (vote.hard_state.term = 2; vote.hard_state.term < 100;
	     vote.hard_state.term++) {
		fault_arm(1, RK_REJECTED);
		refused += store_append(f, 1, 1, 100000) == RK_REJECTED;
		fault_disarm();
		assert_int_equal(store_write(f, &vote), RK_OK);
	}
	assert_int_equal(refused, 98);
	assert_int_equal(store_append(f, 100, 1, 1000), RK_OK);
	store_crash(f);
	assert_int_equal(store_open_log(f), RK_OK);
	assert_int_equal(f->recovered.hard_state.term, 99);
}

/* F10: it may be full for long. */
static void
f10_last_batch_is_proven_when_the_next_has_no_space(void **state)
{
	struct store_fixture *f = *state;
	char path[256];
	uint64_t at;

	begin(f);
	at = f->log->at;
	assert_true(log_wants_proof(f->log));
	fault_arm(1, RK_REJECTED);
	assert_int_equal(store_append(f, 1, 1, 10), RK_REJECTED);
	assert_false(log_wants_proof(f->log));
	store_newest(f, path, sizeof path);
	store_crash(f);
	fault_disarm();
	store_flip(path, at - 20, 1);
	assert_int_equal(store_open_log(f), RK_CORRUPT);
}

/* The first entry of a leader. */
static enum rk_code
append_noop(struct store_fixture *f, rk_term term)
{
	struct rk_entry entry = {
		.index = f->last + 1, .term = term, .type = RK_ENTRY_NOOP};
	struct log_op op = {.first = entry.index, .count = 1};
	struct bytes line = {};
	enum rk_code rc;

	line_encode(&line, &entry);
	op.lines = (struct slice){line.data, line.len};
	rc = store_write(f, &op);
	bytes_close(&line);
	return rc;
}

static enum rk_code
reserve(struct store_fixture *f)
{
	struct log_placement placement = {};
	enum rk_code rc = log_reserve(f->log, &placement, &f->err);

	log_map_note(f->map, &placement);
	log_placement_close(&placement);
	return rc;
}

/* Until the disk is full, in a log that has set aside what it could. */
static void
append_until_full(struct store_fixture *f)
{
	enum rk_code rc = RK_OK;

	f->options.segment_bytes = 16U << 20;
	f->options.sync = false;
	begin(f);
	fault_free_bytes = f->options.segment_bytes;
	while (rc == RK_OK) {
		assert_true(f->last < 200);
		assert_int_equal(log_room(f->log), UINT64_MAX);
		assert_int_equal(store_append(f, 1, 1, 100000), RK_OK);
		fault_arm(f->last < 20 ? 0 : 1, RK_REJECTED);
		rc = reserve(f);
		fault_disarm();
	}
	assert_int_equal(rc, RK_REJECTED);
}

/* F7: clients' entries that are under way find a place, and leave one for what
 * a member writes of its own accord. */
static void
f7_what_is_under_way_has_room_on_a_full_disk(void **state)
{
	struct store_fixture *f = *state;
	uint64_t most;
	rk_term term;

	append_until_full(f);
	most = f->log->reserved;
	assert_in_range(log_room(f->log), 1U << 20, 2U << 20);
	while (f->log->at + 200000 < most)
		assert_int_equal(store_append(f, 1, 1, 100000), RK_OK);
	while (f->log->at + 70000 < most)
		assert_int_equal(store_append(f, 1, 1, 1000), RK_OK);
	for (term = 2; term < 100; term++)
		assert_int_equal(append_noop(f, term), RK_OK);
	assert_true(f->log->size <= most); /* Nothing new was needed. */
	assert_int_equal(store_append(f, term, 1, 10000), RK_OK);
	assert_true(f->log->size > most); /* But for this it was. */
	store_crash(f);
	assert_int_equal(store_open_log(f), RK_OK);
	assert_int_equal(append_noop(f, term), RK_OK);
	assert_int_equal(reserve(f), RK_OK); /* There is space again. */
	assert_int_equal(log_room(f->log), UINT64_MAX);
}

/* Also where this segment can have no more blocks. */
static void
segment_that_is_ready_is_begun_on_a_full_disk(void **state)
{
	struct store_fixture *f = *state;
	rk_index last;

	append_until_full(f);
	last = f->last;
	fault_free_bytes = 0;
	assert_int_equal(log_prepare(f->dir, f->options.segment_bytes,
				     LOG_BLOCKS_ALLOCATED, &f->err),
			 RK_OK);
	fault_free_bytes = f->options.segment_bytes;
	fault_arm(1, RK_REJECTED);
	assert_int_equal(reserve(f), RK_OK);
	fault_disarm();
	assert_int_equal(log_room(f->log), UINT64_MAX);
	assert_int_equal(store_count_files(f, ".seg"), 2);
	assert_int_equal(store_append(f, 1, 1, 1000), RK_OK);
	store_crash(f);
	assert_int_equal(store_open_log(f), RK_OK);
	assert_int_equal(f->last, last + 1);
}

/* F7: a batch that is larger than what is set aside; the last of these has to
 * go to another segment. */
static void
f7_room_for_a_large_batch_is_had_before_it_is_written(void **state)
{
	struct store_fixture *f = *state;
	struct log_placement placement = {};
	uint64_t most;
	int i;

	f->options.segment_bytes = 16U << 20;
	begin(f);
	/* Too little to reserve a whole segment at once. */
	fault_free_bytes = f->options.segment_bytes;
	for (i = 0; i < 4; i++) {
		assert_int_equal(reserve(f), RK_OK);
		fault_arm(1, RK_REJECTED);
		assert_int_equal(
			log_reserve_for(f->log, 5000000, &placement, &f->err),
			RK_REJECTED);
		fault_disarm();
		assert_int_equal(log_room(f->log), UINT64_MAX);
		assert_int_equal(
			log_reserve_for(f->log, 5000000, &placement, &f->err),
			RK_OK);
		most = f->log->reserved;
		log_map_note(f->map, &placement);
		log_placement_close(&placement);
		assert_int_equal(store_append(f, 1, 50, 99900), RK_OK);
		assert_int_equal(append_noop(f, 1), RK_OK);
		assert_true(f->log->size <= most);
	}
	assert_int_equal(store_count_files(f, ".seg"), 2);
	store_crash(f);
	assert_int_equal(store_open_log(f), RK_OK);
	assert_int_equal(f->last, 5 + 4 * 51);
}

/* Two that begin with one batch would look like a copy. */
static void
segment_without_a_batch_is_never_left(void **state)
{
	struct store_fixture *f = *state;

	f->options.segment_bytes = 16U << 20;
	begin(f);
	assert_int_equal(log_roll(f->log, SEGMENT_HEAD_BYTES, &f->err), RK_OK);
	store_crash(f);
	assert_int_equal(store_open_log(f), RK_OK);
	make_next(f);
	fault_arm(1, RK_REJECTED);
	assert_int_equal(reserve(f), RK_REJECTED);
	fault_disarm();
	assert_int_equal(store_count_files(f, ".seg"), 2);
	store_crash(f);
	assert_int_equal(store_open_log(f), RK_OK);
}

/* One that was left early on a full disk, and recycled since. */
static void
segment_that_is_ready_but_short_gets_its_room(void **state)
{
	const uint64_t room = 4U << 20;
	struct store_fixture *f = *state;
	struct stat st;

	f->options.segment_bytes = 16U << 20;
	begin(f);
	assert_int_equal(
		log_prepare(f->dir, 1U << 20, LOG_BLOCKS_ZEROED, &f->err),
		RK_OK);
	fault_arm(4, RK_REJECTED); /* Renamed, opened, measured. */
	assert_int_equal(log_roll(f->log, room, &f->err), RK_REJECTED);
	fault_disarm();
	assert_int_equal(store_count_files(f, "next"), 1);
	assert_int_equal(store_count_files(f, ".seg"), 1);
	assert_int_equal(log_roll(f->log, room, &f->err), RK_OK);
	assert_int_equal(store_count_files(f, "next"), 0);
	assert_int_equal(fstat(f->log->fd, &st), 0);
	assert_true((uint64_t)st.st_blocks * 512 >= room);
}

/* F7: a start does not know how far blocks were set aside, and asks for more
 * than these. Zeros are written by 256 KiB. */
static void
f7_what_was_set_aside_is_used_up_after_a_restart(void **state)
{
	struct store_fixture *f = *state;
	uint64_t size;

	f->options.segment_bytes = 16U << 20;
	begin(f);
	store_crash(f);
	assert_int_equal(store_open_log(f), RK_OK);
	size = f->log->size;
	fault_arm(2, RK_REJECTED);
	assert_int_equal(log_grow(f->log, size + 1000, &f->err), RK_OK);
	fault_arm(2, RK_REJECTED);
	assert_int_equal(log_grow(f->log, size + 1000000, &f->err),
			 RK_REJECTED);
	fault_disarm();
	assert_in_range(f->log->size, size + 1000, size + 1000000);
	assert_int_equal(store_append(f, 1, 1, 1000), RK_OK);
}

/* D3: one failed sync, and nothing is acknowledged any more. */
static void
d3_failed_sync_latches(void **state)
{
	struct store_fixture *f = *state;
	int i;

	begin(f);
	fault_arm(2, RK_FAILED);
	assert_int_equal(store_append(f, 1, 1, 10), RK_FAILED);
	fault_disarm();
	for (i = 0; i < 10; i++)
		assert_int_equal(store_append(f, 1, 1, 10), RK_FAILED);
}

/* ---- segments made ready and removed ---- */

/* Whoever prepares one tries again; and what a failure left is in nobody's
 * way. */
static void
preparing_a_segment_fails_at_every_call(void **state)
{
	static const enum log_blocks how[] = {LOG_BLOCKS_ZEROED,
					      LOG_BLOCKS_ALLOCATED};
	const uint64_t segment_bytes = 5U << 19; /* Synced in three pieces. */
	struct store_fixture *f = *state;
	enum rk_code rc;
	uint64_t n;
	size_t i;

	for (i = 0; i < LEN(how); i++) {
		begin(f);
		for (n = 1; n < 100; n++) {
			fault_arm(n, RK_REJECTED);
			rc = log_prepare(f->dir, segment_bytes, how[i],
					 &f->err);
			if (fault.calls < n)
				break;
			fault_disarm();
			if (rc != RK_OK)
				assert_int_equal(store_count_files(f, ".tmp"),
						 0);
		}
		assert_int_equal(rc, RK_OK);
		assert_int_equal(store_count_files(f, "next"), 1);
		assert_in_range(n, 6, 99);
	}
}

static void
discarding_a_segment_fails_at_every_call(void **state)
{
	struct store_fixture *f = *state;
	enum rk_code rc = RK_FAILED;
	char **names;
	size_t count;
	uint64_t n;
	int there; /* Two that are ready: then the old one is removed. */

	for (there = 0; there < 3; there++) {
		for (n = 1; n < 100; n++) {
			begin(f);
			assert_int_equal(append_many(f), RK_OK);
			if (there > 0)
				make_next(f);
			if (there > 1)
				make_spare(f);
			log_map_compact(f->map, f->last, &names, &count);
			assert_int_equal(count, 1);
			fault_arm(n, RK_FAILED);
			rc = log_discard(f->dir, names[0], &f->err);
			if (fault.calls < n)
				break;
			fault_disarm();
			assert_int_equal(rc, RK_FAILED);
			assert_int_equal(log_discard(f->dir, names[0], &f->err),
					 RK_OK);
			assert_int_equal(store_count_files(f, ".seg"), 1);
			file_list_free(names, count);
		}
		file_list_free(names, count);
		assert_int_equal(rc, RK_OK);
		assert_in_range(n, 4, 99);
	}
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, fault_setup, fault_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(d3_append_fails_at_every_call),
		TEST(d4_roll_fails_at_every_call),
		TEST(d4_roll_to_a_prepared_segment_fails_at_every_call),
		TEST(d4_roll_among_large_batches_fails_at_every_call),
		TEST(d8_truncation_fails_at_every_call),
		TEST(reset_fails_at_every_call),
		TEST(f7_votes_are_written_while_entries_have_no_space),
		TEST(f7_what_is_under_way_has_room_on_a_full_disk),
		TEST(segment_that_is_ready_is_begun_on_a_full_disk),
		TEST(f7_room_for_a_large_batch_is_had_before_it_is_written),
		TEST(segment_without_a_batch_is_never_left),
		TEST(segment_that_is_ready_but_short_gets_its_room),
		TEST(f7_what_was_set_aside_is_used_up_after_a_restart),
		TEST(f10_last_batch_is_proven_when_the_next_has_no_space),
		TEST(d3_failed_sync_latches),
		TEST(preparing_a_segment_fails_at_every_call),
		TEST(discarding_a_segment_fails_at_every_call),
	};

	return unit_run("store fault", tests, LEN(tests));
}
