/* test_server_recover_resume.c - a start that does not read the past, and who
 * does it then. */

#include "unit.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/limits.h"
#include "base/prng.h"
#include "disk/history/history.h"
#include "disk/store/snapshot.h"
#include "file_fault.h"
#include "sample.h"
#include "store.h"

#define BLOCK      LIMIT_SUMS_BLOCK_BYTES
#define LINE_BYTES 300000
#define LINES      130

struct fixture {
	char *dir;
	char *payload; /* Of the newest snapshot. */
	struct bytes lines;
	size_t starts[LINES + 1]; /* Of the line after so many. */
	struct snapshot_header header;
	struct sums sums; /* As a start finds them. */
	bool is_new;
	size_t skipped;
	struct rk_error err;
};

/* Of the first `count` lines; as a member takes them, or as one that knows of
 * no checksums does. */
static void
take(struct fixture *f, rk_index count, bool saves)
{
	struct snapshot_header h = {
		.cluster = "00000000005c1e00",
		.meta.last = {count, 1},
		.machine = "log",
		.bytes = f->starts[count],
		.crc32c = crc32c(0, f->lines.data, f->starts[count]),
	};
	char *path = sample_path(f->dir, "lines");
	struct sums sums = {};

	unlink(path);
	sample_write(path, f->lines.data, f->lines.len);
	sums_add(&sums, f->lines.data, f->starts[count]);
	assert_int_equal(sums.crc32c, h.crc32c);
	if (saves)
		assert_int_equal(snapshot_sums_save(f->dir, &sums, &f->err),
				 RK_OK);
	assert_int_equal(snapshot_take(f->dir, path, &h, &f->err), RK_OK);
	mem_free(f->payload);
	f->payload = mem_strdup(snapshot_data_path(f->dir, h.meta.last).text);
	sums_close(&sums);
	mem_free(path);
}

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);
	char *data = mem_alloc(LINE_BYTES + 1, 1);
	rk_index i;

	f->dir = sample_dir();
	for (i = 1; i <= LINES; i++) {
		memset(data, 'a' + (int)(i % 26), LINE_BYTES);
		sample_line(&f->lines, i, nullptr, 0, data);
		f->starts[i] = f->lines.len;
	}
	mem_free(data);
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	snapshot_header_close(&f->header);
	sums_close(&f->sums);
	bytes_close(&f->lines);
	mem_free(f->payload);
	sample_dir_remove(f->dir);
	mem_free(f);
	return 0;
}

/* What a start finds: the snapshot of `count` lines, and their checksums. */
static void
start_finds(struct fixture *f, rk_index count, uint64_t unread)
{
	struct sums want = {};

	snapshot_header_close(&f->header);
	sums_close(&f->sums);
	if (snapshot_resume(f->dir, &f->header, &f->sums, &f->is_new,
			    &f->skipped, &f->err))
		fail_msg("%s", f->err.text);
	assert_int_equal(f->header.meta.last.index, count);
	assert_int_equal(f->sums.unread, unread);
	sums_add(&want, f->lines.data, f->starts[count]);
	assert_int_equal(f->sums.bytes, want.bytes);
	assert_int_equal(f->sums.crc32c, want.crc32c);
	assert_int_equal(f->sums.count, want.count);
	assert_memory_equal(f->sums.ends, want.ends,
			    want.count * sizeof *want.ends);
	sums_close(&want);
}

static uint64_t
whole_blocks(uint64_t bytes)
{
	return bytes - bytes % BLOCK;
}

static void
start_reads_only_what_no_checksum_is_known_of(void **state)
{
	struct fixture *f = *state;
	char *path = sample_path(f->dir, "snapshot/checksums");
	uint64_t newest = f->starts[LINES];

	take(f, LINES - 10, true);
	take(f, LINES, true);
	start_finds(f, LINES, newest);
	assert_false(f->is_new);
	/* Those of the snapshot before, as an older version leaves them. */
	take(f, LINES - 10, true);
	start_finds(f, LINES, whole_blocks(f->starts[LINES - 10]));
	assert_true(f->is_new);
	assert_int_equal(snapshot_sums_save(f->dir, &f->sums, &f->err), RK_OK);
	start_finds(f, LINES, newest);
	/* None at all. */
	assert_int_equal(unlink(path), 0);
	start_finds(f, LINES, 0);
	assert_true(f->is_new);
	mem_free(path);
}

static void
damaged_checksums_cost_time_alone(void **state)
{
	struct fixture *f = *state;
	char *path = sample_path(f->dir, "snapshot/checksums");
	struct bytes file;

	take(f, LINES, true);
	file = sample_read(path);
	sample_write(path, file.data, 3);
	start_finds(f, LINES, 0);
	sample_write(path, file.data, file.len - 4);
	start_finds(f, LINES, 0);
	file.data[30] ^= 1;
	sample_write(path, file.data, file.len);
	start_finds(f, LINES, 0);
	/* Sound, but of another log. */
	f->sums.ends[3]++;
	f->sums.ends[f->sums.count - 1]++;
	f->sums.crc32c++;
	assert_int_equal(snapshot_sums_save(f->dir, &f->sums, &f->err), RK_OK);
	start_finds(f, LINES, 0);
	assert_int_equal(f->skipped, 0);
	assert_true(f->is_new);
	bytes_close(&file);
	mem_free(path);
}

/* In a directory that was copied a moment ago, the payload may be in the cache
 * alone, and the log may be compacted soon. */
static void
d6_payload_is_synced_though_it_is_not_read(void **state)
{
	struct fixture *f = *state;

	take(f, LINES, true);
	fault_arm(1, RK_FAILED);
	assert_int_equal(snapshot_resume(f->dir, &f->header, &f->sums,
					 &f->is_new, &f->skipped, &f->err),
			 RK_FAILED);
	fault_disarm();
	start_finds(f, LINES, f->starts[LINES]);
}

/* Lines of [from, to) as they were written, or none: and why. */
static enum rk_code
read_lines(struct fixture *f, struct history *h, rk_index from, rk_index to)
{
	struct bytes out = {};
	rk_index end = from;
	enum rk_code rc = RK_OK;

	while (end < to && !rc)
		rc = history_read(h, end, to, 65536, &out, &end, &f->err);
	assert_int_equal(out.len, f->starts[end - 1] - f->starts[from - 1]);
	assert_memory_equal(out.data, f->lines.data + f->starts[from - 1],
			    out.len);
	bytes_close(&out);
	return rc;
}

/* One digit is another: a line like any other. */
static void
f12_damage_is_not_served_before_it_is_found(void **state)
{
	struct fixture *f = *state;
	struct history *h;
	uint64_t at = f->starts[9] + 200000;
	rk_index from = 1, to = 1;
	size_t skipped;

	take(f, LINES - 10, false);
	take(f, LINES, true);
	store_flip(f->payload, (size_t)at, 1);
	start_finds(f, LINES, f->starts[LINES]);
	assert_int_equal(sample_history_resume(f->dir, f->payload, &f->sums,
					       LINES, &h, &f->err),
			 RK_OK);
	while (f->starts[from] <= whole_blocks(at))
		from++;
	while (f->starts[to - 1] < whole_blocks(at) + BLOCK)
		to++;
	assert_int_equal(read_lines(f, h, 1, from), RK_OK);
	assert_int_equal(read_lines(f, h, to, LINES + 1), RK_OK);
	for (; from < to; from++)
		assert_int_equal(read_lines(f, h, from, from + 1), RK_CORRUPT);
	assert_int_equal(sample_read_back(h), whole_blocks(at) + BLOCK);
	history_free(h);
	/* A start without checksums does without it. */
	assert_int_equal(snapshot_sums_remove(f->dir, &f->err), RK_OK);
	start_finds(f, LINES - 10, 0);
	assert_int_equal(f->skipped, 1);
	snapshot_header_close(&f->header);
	assert_int_equal(
		snapshot_newest(f->dir, true, &f->header, &skipped, &f->err),
		RK_OK);
}

/* Of the header itself, that is. */
static void
damage_header(const struct fixture *f, rk_index count)
{
	char name[64], *path;

	snprintf(name, sizeof name, "snapshot/%d-1.json", (int)count);
	path = sample_path(f->dir, name);
	store_flip(path, 30, 1);
	mem_free(path);
}

static void
checksums_of_a_later_snapshot_serve_a_damaged_payload(void **state)
{
	struct fixture *f = *state;

	take(f, LINES - 10, false);
	store_flip(f->payload, f->starts[LINES - 10] - 20, 1);
	take(f, LINES, true);
	damage_header(f, LINES);
	start_finds(f, LINES - 10, f->starts[LINES - 10]);
	assert_int_equal(f->skipped, 1);
	assert_true(f->is_new);
}

static void
newest_header_is_restored_from_its_copy(void **state)
{
	struct fixture *f = *state;

	take(f, 5, true);
	assert_false(snapshot_restore_header(f->dir));
	start_finds(f, 5, f->starts[5]);
	snapshot_copy_header(f->dir, &f->header);
	assert_false(snapshot_restore_header(f->dir));
	damage_header(f, 5);
	assert_true(snapshot_restore_header(f->dir));
	start_finds(f, 5, f->starts[5]);
	/* One that was removed does not come back. */
	take(f, 6, true);
	assert_int_equal(snapshot_prune(f->dir, 1, 0, 0, &f->err), RK_OK);
	assert_false(snapshot_restore_header(f->dir));
}

static void
short_or_missing_payload_is_filled_up(void **state)
{
	struct fixture *f = *state;
	struct bytes file;

	take(f, 5, true);
	assert_int_equal(truncate(f->payload, 1000), 0);
	start_finds(f, 5, f->starts[5]);
	file = sample_read(f->payload);
	assert_int_equal(file.len, f->starts[5]);
	assert_memory_equal(file.data, f->lines.data, 1000);
	bytes_close(&file);
	assert_int_equal(unlink(f->payload), 0);
	start_finds(f, 5, f->starts[5]);
	file = sample_read(f->payload);
	assert_int_equal(file.len, f->starts[5]);
	bytes_close(&file);
}

/* What was read back goes on as though it had been read at the start. What no
 * sums are known of is read at once, and later only for the times. */
static void
history_that_was_read_back_has_checksums(void **state)
{
	struct fixture *f = *state;
	uint32_t crc = crc32c(0, f->lines.data, f->starts[LINES - 10]);
	uint32_t whole = crc32c(0, f->lines.data, f->lines.len);
	struct slice more = {f->lines.data + f->starts[LINES - 10],
			     f->lines.len - f->starts[LINES - 10]};
	struct sums sums = {};
	struct history *h;

	take(f, LINES - 10, true);
	start_finds(f, LINES - 10, f->starts[LINES - 10]);
	assert_int_equal(sample_history_resume(f->dir, f->payload, &f->sums,
					       LINES - 10, &h, &f->err),
			 RK_OK);
	assert_int_equal(history_append(h, more, 10, &f->err), RK_OK);
	assert_true(history_is_unread(h));
	assert_int_equal(sample_read_back(h), 0);
	assert_int_equal(history_to_read(h), 0);
	assert_int_equal(read_lines(f, h, 1, LINES + 1), RK_OK);
	history_free(h);

	assert_int_equal(sample_history_open(f->dir, f->payload,
					     f->starts[LINES - 10], crc,
					     LINES - 10, &h, &f->err),
			 RK_OK);
	assert_false(history_is_unread(h));
	assert_int_equal(history_append(h, more, 10, &f->err), RK_OK);
	assert_int_equal(history_to_read(h), f->starts[LINES - 10]);
	assert_int_equal(sample_read_back(h), 0);
	assert_int_equal(history_to_read(h), 0);
	history_sums(h, f->lines.len, whole, &sums);
	assert_int_equal(snapshot_sums_save(f->dir, &sums, &f->err), RK_OK);
	history_free(h);
	sums_close(&sums);
	take(f, LINES, false);
	start_finds(f, LINES, f->lines.len);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(start_reads_only_what_no_checksum_is_known_of),
		TEST(damaged_checksums_cost_time_alone),
		TEST(d6_payload_is_synced_though_it_is_not_read),
		TEST(f12_damage_is_not_served_before_it_is_found),
		TEST(checksums_of_a_later_snapshot_serve_a_damaged_payload),
		TEST(newest_header_is_restored_from_its_copy),
		TEST(short_or_missing_payload_is_filled_up),
		TEST(history_that_was_read_back_has_checksums),
	};

	return unit_run("server_recover_resume", tests, LEN(tests));
}
