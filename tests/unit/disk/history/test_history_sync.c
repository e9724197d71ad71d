/* test_history_sync.c - the applied entries' file, synced gently. */

#include "unit.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "disk/history/history.h"
#include "sample.h"

/* A file that grows while it is written back. */
static struct {
	char *path; /* Null: none. */
	off_t size;
	off_t step; /* At each call. */
} growing;

/* What sync_file_range() fails with, and how often it was called; 0: it does
 * not. The wrapper has no other place for it. */
static struct {
	int error;
	unsigned calls;
} write_back;

int __wrap_sync_file_range(int fd, off_t at, off_t len, unsigned flags);
int __wrap_posix_fadvise(int fd, off_t at, off_t len, int advice);

/* What was last to leave the page cache. */
static struct {
	off_t from;
	off_t to;
} dropped;

int
__wrap_posix_fadvise(int fd, off_t at, off_t len, int advice)
{
	(void)fd;
	assert_int_equal(advice, POSIX_FADV_DONTNEED);
	dropped.from = at;
	dropped.to = at + len;
	return 0;
}

int
__wrap_sync_file_range(int fd, off_t at, off_t len, unsigned flags)
{
	(void)fd;
	(void)at;
	(void)len;
	(void)flags;
	write_back.calls++;
	if (growing.path != nullptr) {
		growing.size += growing.step;
		assert_int_equal(truncate(growing.path, growing.size), 0);
	}
	errno = write_back.error;
	return write_back.error ? -1 : 0;
}

/* The lines of [from, to). */
static void
append(struct history *h, rk_index from, rk_index to)
{
	struct bytes lines = {};
	struct slice text;
	struct rk_error err;

	sample_lines(&lines, from, to);
	text = (struct slice){lines.data, lines.len};
	assert_int_equal(history_append(h, text, to - from, &err), RK_OK);
	bytes_close(&lines);
}

static enum rk_code
sync_all(struct history *h, uint64_t from, struct rk_error *err)
{
	struct history_files parts = sample_parts(sample_history(h));
	enum rk_code rc = history_sync(&parts, from, err);

	parts_close(&parts);
	return rc;
}

static struct history *
open_some(const char *dir)
{
	struct history *h;
	struct rk_error err;

	assert_int_equal(sample_history_open(dir, nullptr, 0, 0, 0, &h, &err),
			 RK_OK);
	append(h, 1, 100);
	return h;
}

/* Linux says what went wrong with a write-back once to each descriptor: the
 * sync that follows is fine. */
static void
failed_write_back_is_a_failed_sync(void **state)
{
	static const int errors[] = {EIO, ENOSPC, EDQUOT, ENODATA, ETIMEDOUT};
	static const int unsupported[] = {0, ENOSYS, EINVAL, EOPNOTSUPP};
	char *dir = sample_dir();
	struct history *h = open_some(dir);
	struct rk_error err;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(errors); i++) {
		write_back.error = errors[i];
		assert_int_equal(sync_all(h, 0, &err), RK_FAILED);
	}
	for (i = 0; i < LEN(unsupported); i++) {
		write_back.error = unsupported[i];
		assert_int_equal(sync_all(h, 0, &err), RK_OK);
	}
	assert_int_equal(write_back.calls, LEN(errors) + LEN(unsupported));
	write_back.error = 0;
	history_free(h);
	sample_dir_remove(dir);
}

static void
only_what_is_new_is_written(void **state)
{
	char *dir = sample_dir();
	struct history *h = open_some(dir);
	uint64_t bytes = history_bytes(h);
	struct rk_error err;

	(void)state;
	write_back.calls = 0;
	assert_int_equal(sync_all(h, bytes, &err), RK_OK);
	assert_int_equal(write_back.calls, 0);
	append(h, 100, 200);
	assert_int_equal(sync_all(h, bytes, &err), RK_OK);
	assert_int_equal(write_back.calls, 1);
	history_free(h);
	sample_dir_remove(dir);
}

/* Also if what was synced last is before that. */
static void
files_are_synced_that_are_left(void **state)
{
	char *dir = sample_dir();
	struct history *h = open_some(dir);
	struct history_files all = sample_parts(sample_history(h));
	struct history_files left = {};
	struct rk_error err;

	(void)state;
	parts_add(&left, dup(all.items[0].fd), 4096);
	write_back.calls = 0;
	assert_int_equal(history_sync(&left, 0, &err), RK_OK);
	assert_int_equal(write_back.calls, 1);
	parts_close(&left);
	parts_close(&all);
	history_free(h);
	sample_dir_remove(dir);
}

/* So that fdatasync() has little to do at once. */
static void
what_comes_meanwhile_is_written_gently(void **state)
{
	const off_t piece = 1048576;
	/* What comes during each piece, and how many pieces that makes. */
	const struct {
		off_t step;
		unsigned calls;
	} cases[] = {
		{0, 16},
		{piece / 4, 16 + 4},
		{piece / 2, 16 + 8 + 4},
		{piece, 16 + 16}, /* As fast as the disk: no use. */
	};
	char *dir = sample_dir();
	struct history_files parts;
	struct rk_error err;
	size_t i;

	(void)state;
	growing.path = sample_path(dir, "lines");
	for (i = 0; i < LEN(cases); i++) {
		growing.size = 16 * piece;
		growing.step = cases[i].step;
		write_back.calls = 0;
		sample_write(growing.path, "", 0);
		assert_int_equal(truncate(growing.path, growing.size), 0);
		parts = sample_parts(growing.path);
		assert_int_equal(history_sync(&parts, 0, &err), RK_OK);
		parts_close(&parts);
		assert_int_equal(write_back.calls, cases[i].calls);
	}
	mem_free(growing.path);
	growing.path = nullptr;
	sample_dir_remove(dir);
}

static void
only_what_is_on_the_disk_leaves_the_cache(void **state)
{
	struct history_files parts = {};
	struct rk_error err;

	(void)state;
	parts_add(&parts, -1, 0);
	write_back.error = EIO;
	assert_int_equal(history_write_back(&parts, 10, 30, &err), RK_FAILED);
	write_back.error = ENOSYS;
	assert_int_equal(history_write_back(&parts, 10, 30, &err), RK_OK);
	assert_int_equal(dropped.to, 0);
	write_back.error = 0;
	assert_int_equal(history_write_back(&parts, 10, 30, &err), RK_OK);
	assert_int_equal(dropped.from, 10);
	assert_int_equal(dropped.to, 30);
	parts_close(&parts);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(failed_write_back_is_a_failed_sync),
		cmocka_unit_test(only_what_is_new_is_written),
		cmocka_unit_test(files_are_synced_that_are_left),
		cmocka_unit_test(what_comes_meanwhile_is_written_gently),
		cmocka_unit_test(only_what_is_on_the_disk_leaves_the_cache),
	};

	return unit_run("history_sync", tests, LEN(tests));
}
