/* test_merge.c - lines are rebuilt from damaged copies, or not at all. */

#include "unit.h"

#include <string.h>

#include "base/crc32c.h"
#include "disk/history/merge.h"
#include "sample.h"

#define LINES  100
#define COPIES 3
#define BEFORE 0x12345678U

struct fixture {
	struct bytes lines;
	size_t starts[LINES + 1];
	struct piece piece;
	uint8_t *copies[COPIES];
	uint8_t *out;
};

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);
	size_t i;

	for (i = 1; i <= LINES; i++) {
		sample_line(&f->lines, i, nullptr, 0, "some data");
		f->starts[i] = f->lines.len;
	}
	f->piece = (struct piece){1000, 1000 + f->lines.len, BEFORE,
				  crc32c(BEFORE, f->lines.data, f->lines.len)};
	for (i = 0; i < COPIES; i++)
		f->copies[i] = mem_dup(f->lines.data, f->lines.len);
	f->out = mem_alloc(f->lines.len, 1);
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;
	size_t i;

	for (i = 0; i < COPIES; i++)
		mem_free(f->copies[i]);
	mem_free(f->out);
	bytes_close(&f->lines);
	mem_free(f);
	return 0;
}

static bool
merges(struct fixture *f, size_t count)
{
	if (!merge_copies(&f->piece, f->copies, count, f->out))
		return false;
	assert_memory_equal(f->out, f->lines.data, f->lines.len);
	return true;
}

static void
holes_are_filled_from_any_copy(void **state)
{
	struct fixture *f = *state;

	memset(f->copies[0] + 100, 0, 2000);
	memset(f->copies[1] + 2000, 0, 2000);
	memset(f->copies[2], 0, 2000);
	assert_false(merges(f, 1));
	assert_false(merges(f, 2));
	assert_true(merges(f, 3));
}

static void
one_whole_copy_wins_against_two_that_agree(void **state)
{
	struct fixture *f = *state;
	size_t i;

	for (i = 0; i < LINES; i++) {
		f->copies[0][f->starts[i] + 20] ^= 1;
		f->copies[1][f->starts[i] + 20] ^= 1;
	}
	assert_false(merges(f, 2));
	assert_true(merges(f, 3));
}

static void
most_copies_win_at_any_number_of_places(void **state)
{
	struct fixture *f = *state;
	size_t i;

	for (i = 0; i < LINES; i++)
		f->copies[i % COPIES][f->starts[i] + 20] ^= 1;
	assert_true(merges(f, 3));
}

/* Also if a newline is lost, or there is one more. */
static void
two_copies_give_one_another_single_lines(void **state)
{
	struct fixture *f = *state;

	f->copies[0][f->starts[5] - 1] = 'x';
	f->copies[1][f->starts[7] + 10] = '\n';
	memset(f->copies[0] + f->starts[20] + 5, '?', 1000);
	f->copies[1][f->lines.len - 1] ^= 4;
	assert_true(merges(f, 2));
}

static void
line_that_is_whole_nowhere_is_not_made_up(void **state)
{
	struct fixture *f = *state;
	size_t i;

	for (i = 0; i < COPIES; i++)
		f->copies[i][500] ^= (uint8_t)(1U << i);
	assert_false(merges(f, 3));
}

static void
one_flipped_bit_is_told_from_other_differences(void **state)
{
	struct fixture *f = *state;
	uint8_t *text = f->copies[0];

	assert_false(merge_is_one_bit_off(&f->piece, text));
	text[0] ^= 1;
	assert_true(merge_is_one_bit_off(&f->piece, text));
	text[f->lines.len - 1] ^= 0x80;
	assert_false(merge_is_one_bit_off(&f->piece, text));
	text[0] ^= 1;
	assert_true(merge_is_one_bit_off(&f->piece, text));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(holes_are_filled_from_any_copy),
		TEST(one_whole_copy_wins_against_two_that_agree),
		TEST(most_copies_win_at_any_number_of_places),
		TEST(two_copies_give_one_another_single_lines),
		TEST(line_that_is_whole_nowhere_is_not_made_up),
		TEST(one_flipped_bit_is_told_from_other_differences),
	};

	return unit_run("merge", tests, LEN(tests));
}
