/* test_log_drop.c - what of the log leaves the page cache.
 *
 * The linker puts __wrap_file_drop() in place of the function of base/file.c
 * (-Wl,--wrap; see tests.mk). */

#include "base/file.h"
#include "store.h"

#define SEGMENT (4U << 20)

static size_t dropped;

void __wrap_file_drop(int fd);

void
__wrap_file_drop(int fd)
{
	assert_true(fd >= 0);
	dropped++;
}

/* Append until the log has `segments`, in batches of one entry. */
static void
fill(struct store_fixture *f, size_t segments, size_t size)
{
	while (store_count_files(f, ".seg") < segments)
		assert_int_equal(store_append(f, 1, 1, size), RK_OK);
}

static int
setup(void **state)
{
	struct store_fixture *f;

	if (store_setup(state) != 0)
		return -1;
	f = *state;
	f->options.segment_bytes = SEGMENT;
	return store_open_log(f) == RK_OK ? 0 : -1;
}

static void
sealed_segments_of_large_entries_are_dropped(void **state)
{
	struct store_fixture *f = *state;

	dropped = 0;
	fill(f, 5, SEGMENT / 8);
	assert_int_equal(dropped, 4);
}

static void
sealed_segments_of_small_entries_stay(void **state)
{
	struct store_fixture *f = *state;

	dropped = 0;
	while (store_count_files(f, ".seg") < 3)
		assert_int_equal(store_append(f, 1, 100, SEGMENT / 800), RK_OK);
	assert_int_equal(dropped, 0);
}

static void
segments_that_are_not_synced_stay(void **state)
{
	struct store_fixture *f = *state;

	store_close_log(f);
	f->options.sync = false;
	assert_int_equal(store_open_log(f), RK_OK);
	dropped = 0;
	fill(f, 3, SEGMENT / 8);
	assert_int_equal(dropped, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, store_teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(sealed_segments_of_large_entries_are_dropped),
		TEST(sealed_segments_of_small_entries_stay),
		TEST(segments_that_are_not_synced_stay),
	};

	return unit_run("log_drop", tests, LEN(tests));
}
