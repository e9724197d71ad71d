/* test_server_recover_fault.c - fail the first, the second, ... call to the
 * file system until a start, or a reader, comes to the end of the log.
 *
 * What cannot be read is never taken for missing, torn or damaged; and the next
 * start finds all there is. */

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "disk/store/log_writer.h"
#include "file_fault.h"
#include "member/cluster/bootstrap.h"
#include "store.h"

/* Entries as they are in most logs here. */
static void
append(struct store_fixture *f, uint64_t count)
{
	assert_int_equal(store_append(f, 1, count, 1000), RK_OK);
}

static void
begin(struct store_fixture *f)
{
	fault_disarm();
	store_renew(f);
	assert_int_equal(store_open_log(f), RK_OK);
	append(f, 5);
}

/* A process that ends while it writes one more entry. */
static void
tear(struct store_fixture *f)
{
	/* No padding, or half of the write could be the whole batch. */
	f->log->batch_bytes = 0;
	f->log->was_direct = false;
	fault_arm(1, RK_FAILED);
	fault.half = true;
	assert_int_equal(store_append(f, 2, 1, 1000), RK_FAILED);
	fault_disarm();
	store_crash(f);
}

/* Start on what `leave` leaves of a log up to `last`. */
static void
start_fails_everywhere(struct store_fixture *f,
		       void (*leave)(struct store_fixture *f), rk_index last)
{
	enum rk_code rc = RK_FAILED;
	uint64_t n;

	for (n = 1; n < 200; n++) {
		fault_disarm();
		store_renew(f);
		leave(f);
		fault_arm(n, RK_FAILED);
		rc = store_open_log(f);
		if (fault.calls < n)
			break;
		fault_disarm();
		if (rc == RK_OK)
			store_crash(f);
		else
			assert_int_equal(rc, RK_FAILED);
		assert_int_equal(store_open_log(f), RK_OK);
		assert_int_equal(f->last, last);
	}
	assert_int_equal(rc, RK_OK);
	assert_int_equal(f->last, last);
	assert_in_range(n, 10, 199);
}

static void
leave_nothing(struct store_fixture *f)
{
	(void)f;
}

static void
leave_torn_end(struct store_fixture *f)
{
	begin(f);
	append(f, 30);
	append(f, 30);
	assert_int_equal(store_count_files(f, ".seg"), 2);
	tear(f);
}

/* Larger than what is read at once, with one entry across its end, and so is
 * the room that is left. */
static void
leave_large_log(struct store_fixture *f)
{
	assert_int_equal(store_open_log(f), RK_OK);
	assert_int_equal(store_append(f, 1, 2, 700000), RK_OK);
	append(f, 1);
	tear(f);
}

static void
leave_missing_seal(struct store_fixture *f)
{
	struct bytes data = {};
	char path[256];

	begin(f);
	store_newest(f, path, sizeof path);
	store_read_file(path, &data);
	assert_int_equal(log_roll(f->log, 0, &f->err), RK_OK);
	store_crash(f);
	store_write_file(path, &data);
	bytes_close(&data);
}

static void
leave_snapshot_ahead(struct store_fixture *f)
{
	begin(f);
	store_crash(f);
	f->snapshot = (struct log_end){100, 3};
}

static void
first_start_fails_at_every_call(void **state)
{
	start_fails_everywhere(*state, leave_nothing, 0);
}

static void
start_behind_a_torn_end_fails_at_every_call(void **state)
{
	start_fails_everywhere(*state, leave_torn_end, 65);
}

static void
start_on_a_large_log_fails_at_every_call(void **state)
{
	struct store_fixture *f = *state;

	f->options.segment_bytes = 4U << 20;
	start_fails_everywhere(f, leave_large_log, 3);
}

static void
d8_start_that_seals_fails_at_every_call(void **state)
{
	start_fails_everywhere(*state, leave_missing_seal, 5);
}

static void
s1_start_that_finishes_an_installation_fails_at_every_call(void **state)
{
	start_fails_everywhere(*state, leave_snapshot_ahead, 100);
}

/* What was torn was never acknowledged: no reason not to start. */
static void
torn_end_is_cut_though_a_full_disk_takes_no_copy(void **state)
{
	struct store_fixture *f = *state;
	uint64_t torn = 0;
	uint64_t n;
	enum rk_code rc = RK_FAILED;

	for (n = 1; n < 100; n++) {
		begin(f);
		tear(f);
		fault_arm(n, RK_REJECTED);
		rc = store_open_log(f);
		if (fault.calls < n)
			break;
		if (rc == RK_OK && f->recovered.torn_copy[0] == '\0') {
			assert_true(f->recovered.torn_bytes > 0);
			torn++;
		}
		fault_disarm();
		if (rc == RK_OK)
			store_crash(f);
		assert_int_equal(store_open_log(f), RK_OK);
		assert_int_equal(f->last, 5);
		assert_int_equal(store_count_files(f, ".torn-"), 0);
		store_close_log(f);
	}
	assert_int_equal(rc, RK_OK);
	assert_true(torn >= 2); /* Where it is made, and where it is written. */
}

static void
damage_is_told_once_all_is_read(struct store_fixture *f)
{
	enum rk_code rc = RK_OK;
	char path[256];
	uint64_t n;

	store_close_log(f);
	store_path(f, path, sizeof path, "00000000000000000001.seg");
	store_flip(path, SEGMENT_HEAD_BYTES + 60, 1);
	for (n = 1; n < 100; n++) {
		fault_arm(n, RK_FAILED);
		rc = store_open_log(f);
		if (fault.calls < n)
			break;
		assert_int_equal(rc, RK_FAILED);
	}
	fault_disarm();
	assert_int_equal(rc, RK_CORRUPT);
	assert_in_range(n, 10, 99);
}

/* F6: damage is told with how much follows it, and that must be read. */
static void
f6_damage_is_not_told_by_what_cannot_be_read(void **state)
{
	struct store_fixture *f = *state;

	begin(f);
	append(f, 58);
	assert_int_equal(store_count_files(f, ".seg"), 2);
	damage_is_told_once_all_is_read(f);

	f->options.segment_bytes = 8U << 20;
	begin(f);
	assert_int_equal(store_append(f, 1, 4, 700000), RK_OK);
	assert_int_equal(store_count_files(f, ".seg"), 1);
	damage_is_told_once_all_is_read(f);
}

/* ---- readers ---- */

/* F6: what cannot be read is not taken for the end of the log. */
static uint64_t
read_fails_everywhere(struct store_fixture *f, enum rk_code in_the_end)
{
	struct log_recovered r = {};
	enum rk_code rc = RK_FAILED;
	uint64_t count;
	uint64_t n;

	for (n = 1; n < 100; n++) {
		fault_arm(n, RK_FAILED);
		fault.for_ever = true;
		rc = inspect_log_dir(f->dir, nullptr, nullptr, &r, &f->err);
		if (fault.calls < n)
			break;
		assert_int_equal(rc, RK_FAILED);
	}
	fault_disarm();
	assert_int_equal(rc, in_the_end);
	count = r.count;
	log_recovered_close(&r);
	return count;
}

static void
f6_read_error_is_no_end_of_the_log(void **state)
{
	struct store_fixture *f = *state;
	char path[256];

	begin(f);
	assert_int_equal(read_fails_everywhere(f, RK_OK), 5);
	/* Nor is it a segment that is missing. */
	assert_int_equal(log_roll(f->log, 0, &f->err), RK_OK);
	store_newest(f, path, sizeof path);
	assert_int_equal(unlink(path), 0);
	read_fails_everywhere(f, RK_CORRUPT);
	assert_non_null(strstr(f->err.text, "a segment is missing"));
}

static void
reader_gives_up_on_a_log_that_never_fails_alike(void **state)
{
	struct store_fixture *f = *state;
	struct log_recovered r;

	begin(f);
	fault_arm(1, RK_FAILED);
	fault.for_ever = true;
	fault.numbered = true;
	assert_int_equal(inspect_log_dir(f->dir, nullptr, nullptr, &r, &f->err),
			 RK_FAILED);
	assert_in_range(fault.calls, 100, 1000);
}

/* Goes on to another segment before each of the first tries. */
static void
roll_on(void *context)
{
	struct store_fixture *f = context;
	struct file_fault armed = fault;

	fault_disarm();
	if (store_count_files(f, ".seg") < 3) {
		assert_int_equal(log_roll(f->log, 0, &f->err), RK_OK);
		append(f, 1);
	}
	fault = armed;
	fault.calls = 0;
}

static void
reader_tries_again_while_the_log_goes_on(void **state)
{
	struct store_fixture *f = *state;
	struct log_recovered r;
	struct rk_error err;

	begin(f);
	fault_arm(9, RK_FAILED); /* After each list: see roll_on(). */
	fault.before_list = roll_on;
	fault.context = f;
	assert_int_equal(inspect_log_dir(f->dir, nullptr, nullptr, &r, &err),
			 RK_FAILED);
	/* Two that found another log each, one that found the same, a last. */
	assert_int_equal(fault.lists, 4);
}

/* The newest segment has its name when files are listed for the second time. */
static void
show_late(void *context)
{
	struct store_fixture *f = context;
	char aside[256];
	char path[256];

	store_path(f, path, sizeof path, f->log->name);
	store_path(f, aside, sizeof aside, "next");
	assert_int_equal(fault.lists == 1 ? rename(path, aside)
					  : rename(aside, path),
			 0);
}

static void
reader_is_content_with_the_log_as_it_was_listed(void **state)
{
	struct store_fixture *f = *state;
	struct log_recovered r;

	begin(f);
	assert_int_equal(log_roll(f->log, 0, &f->err), RK_OK);
	append(f, 1);
	fault_disarm();
	fault.before_list = show_late;
	fault.context = f;
	assert_int_equal(inspect_log_dir(f->dir, nullptr, nullptr, &r, &f->err),
			 RK_OK);
	assert_int_equal(fault.lists, 2);
	assert_int_equal(r.count, 5);
	log_recovered_close(&r);
}

/* A write is seen in pieces by whoever reads at that moment. */
static void
reader_looks_again_at_what_a_writer_has_not_finished(void **state)
{
	struct store_fixture *f = *state;
	struct log_recovered r;
	char path[256];
	uint64_t last_batch;
	uint64_t end;
	uint64_t at;

	begin(f);
	store_newest(f, path, sizeof path);
	last_batch = f->log->at;
	append(f, 1);
	end = f->log->at;
	store_crash(f);
	for (at = SEGMENT_HEAD_BYTES; at < last_batch; at += 8) {
		fault.unwritten = at;
		assert_int_equal(store_open_log(f), RK_OK);
		assert_int_equal(fault.unwritten, 0);
		assert_int_equal(f->last, 6);
		assert_int_equal(f->recovered.torn_bytes, 0);
		store_crash(f);
	}
	/* The seal behind it says that the last one is whole, too. */
	assert_int_equal(store_open_log(f), RK_OK);
	assert_int_equal(log_roll(f->log, 0, &f->err), RK_OK);
	for (at = SEGMENT_HEAD_BYTES; at < end; at += 8) {
		fault.unwritten = at;
		assert_int_equal(
			inspect_log_file(path, nullptr, nullptr, &r, &f->err),
			RK_OK);
		assert_int_equal(r.count, 6);
		assert_int_equal(r.torn_bytes, 0);
		log_recovered_close(&r);
	}
}

/* D8: what is behind the last batch when it is looked at again. */
static void
d8_only_the_seal_for_the_next_segment_is_one(void **state)
{
	static const struct {
		enum record_kind kind;
		uint64_t batches; /* Later than it should be. */
		uint8_t id;       /* Its first byte, changed. */
		enum rk_code code;
	} cases[] = {{RECORD_HARD_STATE, 0, 0, RK_CORRUPT},
		     {RECORD_SEAL, 1, 0, RK_CORRUPT},
		     {RECORD_SEAL, 0, 1, RK_CORRUPT},
		     {RECORD_SEAL, 0, 0, RK_OK}};
	struct store_fixture *f = *state;
	struct bytes older = {};
	struct bytes newest = {};
	struct bytes forged = {};
	struct segment_record r;
	char path[256];
	enum rk_code code = RK_FAILED;
	uint64_t next; /* The number of the next segment's first batch. */
	uint64_t at;
	size_t i;

	begin(f);
	next = f->log->batch + 1;
	at = f->log->at;
	assert_int_equal(log_roll(f->log, 0, &f->err), RK_OK);
	append(f, 1);
	store_newest(f, path, sizeof path);
	store_read_file(path, &newest);
	store_path(f, path, sizeof path, "00000000000000000001.seg");
	store_read_file(path, &older);
	store_crash(f);
	for (i = 0; i < LEN(cases); i++) {
		newest.data[16] ^= cases[i].id;
		r = (struct segment_record){
			.kind = cases[i].kind,
			.batch = next + cases[i].batches,
			.payload = {newest.data + 16, SEGMENT_ID_BYTES}};
		if (r.kind == RECORD_HARD_STATE)
			r.payload.len = 8;
		forged.len = 0;
		record_append(&forged, &r, segment_seed(older.data + 16), at);
		memcpy(older.data + at, forged.data, forged.len);
		store_write_file(path, &older);
		newest.data[16] ^= cases[i].id;
		fault.unwritten = at;
		assert_int_equal(store_open_log(f), cases[i].code);
	}
	/* Nor is it missing if it cannot be read. */
	for (i = 1; i < 100; i++) {
		store_close_log(f);
		fault_arm(i, RK_FAILED);
		fault.unwritten = at;
		code = store_open_log(f);
		if (fault.calls < i)
			break;
		fault_disarm();
		assert_int_equal(code, RK_FAILED);
	}
	assert_int_equal(code, RK_OK);
	bytes_close(&older);
	bytes_close(&newest);
	bytes_close(&forged);
}

/* The cache may hold what the disk lacks, if a sync has failed before: so a
 * file is synced and dropped from the cache before it is read and trusted. */
static void
d3_what_is_trusted_is_read_from_the_disk(void **state)
{
	struct store_fixture *f = *state;

	begin(f);
	append(f, 58);
	store_close_log(f);
	fault_disarm();
	assert_int_equal(store_open_log(f), RK_OK);
	assert_int_equal(fault.drops, 2);
	assert_int_equal(store_count_files(f, ".seg"), 2);
}

/* A process that ends while it forgets what a directory was for: the next one
 * begins anew there, or forgets the rest first. */
static void
directory_that_never_ran_can_always_begin_anew(void **state)
{
	struct store_fixture *f = *state;
	struct identity first = f->id, there;
	enum rk_code rc = RK_FAILED;
	bool is_new, is_forgotten;
	int lock_fd;
	uint64_t n;

	for (n = 1; n < 200 && rc != RK_OK; n++) {
		fault_disarm();
		store_renew(f);
		f->id = first;
		assert_int_equal(identity_open(f->dir, &f->id, &there, &is_new,
					       &lock_fd, &f->err),
				 RK_OK);
		close(lock_fd);
		assert_int_equal(store_open_log(f), RK_OK);
		store_close_log(f);
		fault_arm(n, RK_FAILED);
		fault.for_ever = true;
		rc = bootstrap_reset_unused(f->dir, &is_forgotten, &f->err);
		fault_disarm();
		f->id.node = 2;
		if (identity_read(f->dir, &there, &f->err) == RK_OK)
			assert_int_equal(bootstrap_reset_unused(f->dir,
								&is_forgotten,
								&f->err),
					 RK_OK);
		assert_int_equal(identity_open(f->dir, &f->id, &there, &is_new,
					       &lock_fd, &f->err),
				 RK_OK);
		close(lock_fd);
		assert_int_equal(store_open_log(f), RK_OK);
	}
	assert_in_range(n, 10, 199);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, fault_setup, fault_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(first_start_fails_at_every_call),
		TEST(start_behind_a_torn_end_fails_at_every_call),
		TEST(start_on_a_large_log_fails_at_every_call),
		TEST(d8_start_that_seals_fails_at_every_call),
		TEST(s1_start_that_finishes_an_installation_fails_at_every_call),
		TEST(torn_end_is_cut_though_a_full_disk_takes_no_copy),
		TEST(f6_damage_is_not_told_by_what_cannot_be_read),
		TEST(f6_read_error_is_no_end_of_the_log),
		TEST(reader_gives_up_on_a_log_that_never_fails_alike),
		TEST(reader_tries_again_while_the_log_goes_on),
		TEST(reader_is_content_with_the_log_as_it_was_listed),
		TEST(reader_looks_again_at_what_a_writer_has_not_finished),
		TEST(d8_only_the_seal_for_the_next_segment_is_one),
		TEST(d3_what_is_trusted_is_read_from_the_disk),
		TEST(directory_that_never_ran_can_always_begin_anew),
	};

	return unit_run("start fault", tests, LEN(tests));
}
