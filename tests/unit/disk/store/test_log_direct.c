/* test_log_direct.c - large batches bypass the page cache.
 *
 * The linker puts the two __wrap_ functions in place of those of base/file.c
 * (-Wl,--wrap; see tests.mk). So the tests do not depend on the file system. */

#include <errno.h>

#include "base/error.h"
#include "disk/store/log_writer.h"
#include "store.h"

#define SEGMENT (1U << 20)
#define DATA    101

static struct {
	enum { ACCEPTS, LACKS_FLAG, REFUSES_WRITE } support;
	bool is_direct;
	size_t direct_writes;
	uint64_t end; /* Of the last write. */
} disk;

bool __real_file_set_direct(int fd, bool is_direct);
bool __wrap_file_set_direct(int fd, bool is_direct);
enum rk_code __real_file_write_at(int fd, const struct iovec *parts, int count,
				  uint64_t offset, struct rk_error *err);
enum rk_code __wrap_file_write_at(int fd, const struct iovec *parts, int count,
				  uint64_t offset, struct rk_error *err);

bool
__wrap_file_set_direct(int fd, bool is_direct)
{
	if (disk.support == LACKS_FLAG)
		return false;
	disk.is_direct = is_direct;
	(void)__real_file_set_direct(fd, is_direct);
	return true;
}

enum rk_code
__wrap_file_write_at(int fd, const struct iovec *parts, int count,
		     uint64_t offset, struct rk_error *err)
{
	if (disk.is_direct && disk.support == REFUSES_WRITE) {
		error_set(err, RK_FAILED, "write: not aligned");
		errno = EINVAL;
		return RK_FAILED;
	}
	if (disk.is_direct) {
		assert_int_equal(offset % FILE_BLOCK_BYTES, 0);
		assert_int_equal(parts->iov_len % FILE_BLOCK_BYTES, 0);
		assert_int_equal((uintptr_t)parts->iov_base % FILE_BLOCK_BYTES,
				 0);
		disk.direct_writes++;
	}
	disk.end = offset + parts->iov_len;
	return __real_file_write_at(fd, parts, count, offset, err);
}

static int
setup(void **state)
{
	struct store_fixture *f;

	if (store_setup(state) != 0)
		return -1;
	f = *state;
	f->options.segment_bytes = SEGMENT;
	disk.support = ACCEPTS;
	disk.direct_writes = 0;
	return store_open_log(f) == RK_OK ? 0 : -1;
}

/* Append `count` entries, as if recent batches had been large or small. */
static void
append(struct store_fixture *f, uint64_t count, bool is_large)
{
	f->log->batch_bytes = is_large ? 2 * LOG_LARGE_BATCH_BYTES : 0;
	assert_int_equal(store_append(f, 1, count, DATA), RK_OK);
	assert_false(disk.is_direct);
}

/* Batches within a block and across blocks, in three segments. */
static void
fill_and_check(struct store_fixture *f)
{
	static const uint64_t counts[] = {700, 1, 2, 23, 400, 1, 90};
	size_t i;

	for (i = 0; store_count_files(f, ".seg") < 3; i++) {
		append(f, counts[i % LEN(counts)], i % 11 != 10);
		store_expect(f, f->last, f->last + 1, 1, DATA);
	}
	store_crash(f);
	assert_int_equal(store_open_log(f), RK_OK);
	store_expect(f, 1, f->last + 1, 1, DATA);
}

static void
direct_writes_keep_the_previous_batch(void **state)
{
	fill_and_check(*state);
	assert_true(disk.direct_writes > 20);
}

static void
a_file_system_may_lack_direct_io(void **state)
{
	disk.support = LACKS_FLAG;
	fill_and_check(*state);
}

static void
a_file_system_may_need_larger_blocks(void **state)
{
	disk.support = REFUSES_WRITE;
	fill_and_check(*state);
}

static void
small_batches_and_wanted_entries_are_cached(void **state)
{
	struct store_fixture *f = *state;
	struct log_op op = {.first = 201, .count = 1, .keeps_cached = true};
	struct bytes line = {};

	append(f, 100, false);
	append(f, 100, false);
	f->log->batch_bytes = 2 * LOG_LARGE_BATCH_BYTES;
	store_line(&line, op.first, 1, DATA);
	op.lines = (struct slice){line.data, line.len};
	assert_int_equal(store_write(f, &op), RK_OK);
	assert_int_equal(disk.direct_writes, 0);
	bytes_close(&line);
}

static void
large_entries_are_cached(void **state)
{
	struct store_fixture *f = *state;

	append(f, 100, true);
	assert_int_equal(store_append(f, 1, 2, LOG_LARGE_ENTRY_BYTES), RK_OK);
	assert_int_equal(disk.direct_writes, 0);
}

static void
later_small_batches_fill_new_blocks(void **state)
{
	struct store_fixture *f = *state;

	append(f, 100, true);
	append(f, 100, true);
	append(f, 30, false);
	assert_int_equal(disk.direct_writes, 1);
	assert_true(f->log->at % FILE_BLOCK_BYTES != 0);
	assert_true(disk.end > f->log->at);
	assert_int_equal(disk.end % FILE_BLOCK_BYTES, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, store_teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(direct_writes_keep_the_previous_batch),
		TEST(a_file_system_may_lack_direct_io),
		TEST(a_file_system_may_need_larger_blocks),
		TEST(small_batches_and_wanted_entries_are_cached),
		TEST(large_entries_are_cached),
		TEST(later_small_batches_fill_new_blocks),
	};

	return unit_run("log_direct", tests, LEN(tests));
}
