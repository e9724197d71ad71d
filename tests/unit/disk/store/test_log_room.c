/* test_log_room.c - what is set aside for the longest line, and a disk that has
 * no room at all. */

#include <errno.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/vfs.h>

#include "base/error.h"
#include "base/file.h"
#include "disk/store/log_writer.h"
#include "file_fault.h"
#include "store.h"

#define SEGMENT (16U << 20)
#define LINE    (9U << 20)

static bool is_full;

enum rk_code __real_file_write_at(int fd, const struct iovec *parts, int count,
				  uint64_t offset, struct rk_error *err);
enum rk_code __wrap_file_write_at(int fd, const struct iovec *parts, int count,
				  uint64_t offset, struct rk_error *err);

enum rk_code
__wrap_file_write_at(int fd, const struct iovec *parts, int count,
		     uint64_t offset, struct rk_error *err)
{
	if (is_full)
		return error_set(err, RK_REJECTED, "no space");
	return __real_file_write_at(fd, parts, count, offset, err);
}

/* btrfs on a disk where it never writes in place. */
static bool always_copies;

int __real_fstatfs(int fd, struct statfs *s);
int __wrap_fstatfs(int fd, struct statfs *s);
int __wrap_ioctl(int fd, unsigned long request, int *flags);

int
__wrap_fstatfs(int fd, struct statfs *s)
{
	int rc = __real_fstatfs(fd, s);

	if (always_copies)
		s->f_type = BTRFS_SUPER_MAGIC;
	return rc;
}

int
__wrap_ioctl(int fd, unsigned long request, int *flags)
{
	(void)fd;
	if (request == FS_IOC_GETFLAGS) {
		*flags = 0;
		return 0;
	}
	errno = EINVAL;
	return -1;
}

static int
setup(void **state)
{
	struct store_fixture *f;

	if (store_setup(state) != 0)
		return -1;
	f = *state;
	f->options.segment_bytes = SEGMENT;
	f->options.line_bytes = LINE;
	return store_open_log(f) == RK_OK ? 0 : -1;
}

/* Behind the last batch, or in a segment that is ready. */
static bool
has_room(struct store_fixture *f)
{
	struct log_placement placement = {};
	enum rk_code rc = log_reserve(f->log, &placement, &f->err);

	log_map_note(f->map, &placement);
	log_placement_close(&placement);
	return rc == RK_OK && (f->log->at + LINE < f->log->reserved ||
			       store_count_files(f, "next") == 1);
}

/* The janitor prepares the next segment as soon as it is wanted: then segments
 * are used to their end all the same. */
static void
longest_line_has_room_wherever_the_log_ends(void **state)
{
	struct store_fixture *f = *state;
	int i;

	for (i = 0; i < 40; i++) {
		if (log_wants_segment(f->log))
			assert_int_equal(log_prepare(f->dir, SEGMENT,
						     LOG_BLOCKS_ALLOCATED,
						     &f->err),
					 RK_OK);
		assert_true(has_room(f));
		assert_int_equal(store_append(f, 1, 1, 1U << 20), RK_OK);
	}
	assert_int_equal(store_count_files(f, ".seg"), 3);
	assert_true(has_room(f));
	assert_int_equal(store_append(f, 1, 1, LINE - 1000), RK_OK);
}

static void
room_is_made_where_no_segment_is_ready(void **state)
{
	struct store_fixture *f = *state;
	int i;

	for (i = 0; i < 20; i++) {
		assert_true(has_room(f));
		assert_int_equal(store_append(f, 1, 1, 1U << 20), RK_OK);
	}
}

/* The next segment would hold the last blocks before the log can use them. */
static void
writer_has_the_last_space_to_itself(void **state)
{
	struct store_fixture *f = *state;

	fault_free_bytes = 2 * SEGMENT - 1;
	assert_int_equal(
		log_prepare(f->dir, SEGMENT, LOG_BLOCKS_ALLOCATED, &f->err),
		RK_REJECTED);
	assert_int_equal(store_count_files(f, "next"), 0);
	fault_free_bytes = 2 * SEGMENT;
	assert_int_equal(
		log_prepare(f->dir, SEGMENT, LOG_BLOCKS_ALLOCATED, &f->err),
		RK_OK);
	assert_int_equal(store_count_files(f, "next"), 1);
	fault_free_bytes = 0;
}

static void
large_batches_reserve_the_segment_if_space_is_ample(void **state)
{
	struct store_fixture *f = *state;
	bool can_reserve;

	assert_int_equal(
		file_set_aside(f->log->fd, 0, 1, &can_reserve, &f->err), RK_OK);
	assert_true(has_room(f));
	fault_free_bytes = 2 * SEGMENT - 1;
	assert_int_equal(store_append(f, 1, 1, 1U << 20), RK_OK);
	assert_true(has_room(f));
	assert_true(f->log->reserved < SEGMENT);
	fault_free_bytes = 2 * SEGMENT;
	assert_int_equal(store_append(f, 1, 2, 1U << 20), RK_OK);
	assert_true(has_room(f));
	assert_int_equal(f->log->reserved == SEGMENT, can_reserve);
	fault_free_bytes = 0;
}

/* btrfs may write blocks that are reserved, or in use, to a new place. */
static void
log_goes_on_after_a_disk_took_no_write_at_all(void **state)
{
	struct log_op vote = {.has_hard_state = true, .hard_state.term = 9};
	struct store_fixture *f = *state;

	assert_int_equal(store_append(f, 1, 1, 10), RK_OK);
	is_full = true;
	assert_int_equal(store_append(f, 1, 1, 10), RK_REJECTED);
	assert_int_equal(store_write(f, &vote), RK_REJECTED);
	is_full = false;
	assert_int_equal(store_write(f, &vote), RK_OK);
	assert_int_equal(store_append(f, 9, 1, 10), RK_OK);
	store_crash(f);
	assert_int_equal(store_open_log(f), RK_OK);
	assert_int_equal(f->recovered.hard_state.term, 9);
	assert_int_equal(f->last, 2);
}

/* A new segment would be no better, and each start would begin one. */
static void
segment_is_left_only_for_a_better_place(void **state)
{
	struct store_fixture *f = *state;

	always_copies = true;
	assert_int_equal(store_append(f, 1, 1, 10), RK_OK);
	store_crash(f);
	assert_int_equal(store_open_log(f), RK_OK);
	always_copies = false;
	assert_int_equal(store_count_files(f, ".seg"), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, store_teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(longest_line_has_room_wherever_the_log_ends),
		TEST(room_is_made_where_no_segment_is_ready),
		TEST(writer_has_the_last_space_to_itself),
		TEST(large_batches_reserve_the_segment_if_space_is_ample),
		TEST(log_goes_on_after_a_disk_took_no_write_at_all),
		TEST(segment_is_left_only_for_a_better_place),
	};

	return unit_run("log_room", tests, LEN(tests));
}
