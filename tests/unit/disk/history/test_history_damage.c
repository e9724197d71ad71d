/* test_history_damage.c - bytes that the disk has lost under a running member:
 * they are read for nobody, and get into no checksum. */

#include "unit.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/prng.h"
#include "disk/history/history.h"
#include "disk/history/history_parts.h"
#include "entry/line.h"
#include "sample.h"

#define LINES 30000
#define BLOCK LIMIT_SUMS_BLOCK_BYTES

struct fixture {
	char *dir;
	struct history *h;
	struct bytes lines; /* As they were appended. */
	uint64_t starts[LINES + 2];
	struct prng prng;
	struct rk_error err;
};

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);
	rk_index i;

	f->dir = sample_dir();
	prng_init(&f->prng, unit_seed());
	for (i = 1; i <= LINES; i++) {
		f->starts[i] = f->lines.len;
		sample_lines(&f->lines, i, i + 1);
	}
	f->starts[i] = f->lines.len;
	assert_true(f->lines.len > 2 * BLOCK);
	assert_int_equal(
		sample_history_open(f->dir, nullptr, 0, 0, 0, &f->h, &f->err),
		RK_OK);
	assert_int_equal(
		history_append(f->h,
			       (struct slice){f->lines.data, f->lines.len},
			       LINES, &f->err),
		RK_OK);
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	history_free(f->h);
	bytes_close(&f->lines);
	sample_dir_remove(f->dir);
	mem_free(f);
	return 0;
}

/* Another byte than there was; or the right one. */
static void
put(struct fixture *f, uint64_t at, bool is_right)
{
	uint8_t byte = f->lines.data[at] ^ (is_right ? 0 : 1);
	int fd = open(history_path(f->h), O_WRONLY | O_CLOEXEC);

	assert_int_equal(pwrite(fd, &byte, 1, (off_t)at), 1);
	close(fd);
}

/* Read some lines; false if they are damaged. They are never wrong. */
static bool
reads(struct fixture *f, rk_index from, rk_index to, size_t max)
{
	struct bytes out = {};
	enum rk_code rc;
	rk_index end;

	rc = history_read(f->h, from, to, max, &out, &end, &f->err);
	if (rc == RK_OK) {
		assert_int_equal(out.len, f->starts[end] - f->starts[from]);
		assert_memory_equal(out.data, f->lines.data + f->starts[from],
				    out.len);
	} else {
		assert_int_equal(rc, RK_CORRUPT);
		assert_int_equal(out.len, 0);
	}
	bytes_close(&out);
	return rc == RK_OK;
}

/* The entry whose line has the byte `at`. */
static rk_index
entry_at(const struct fixture *f, uint64_t at)
{
	rk_index index = 1;

	while (f->starts[index + 1] <= at)
		index++;
	return index;
}

static void
assert_damaged_block(const struct fixture *f, uint64_t at)
{
	uint64_t damaged;

	assert_true(history_is_damaged(f->h, &damaged));
	assert_int_equal(damaged / BLOCK, at / BLOCK);
}

/* Damage a byte, read at random, and return the offset of that byte. */
static uint64_t
damage_and_read(struct fixture *f)
{
	const uint64_t at = prng_range(&f->prng, 0, f->lines.len);
	rk_index from;
	unsigned i;

	/* All was read before, and was right. */
	for (from = 1; from < LINES; from += 400)
		assert_true(reads(f, from, LINES + 1, 65536));
	put(f, at, false);
	for (i = 0; i < 40; i++) {
		from = prng_range(&f->prng, 1, LINES + 1);
		if (!reads(f, from, prng_range(&f->prng, from + 1, LINES + 2),
			   (size_t)prng_range(&f->prng, 1, 100000)))
			assert_damaged_block(f, at);
	}
	return at;
}

static void
damage_is_read_for_nobody(void **state)
{
	struct fixture *f = *state;
	unsigned i;

	for (i = 0; i < unit_rounds(100); i++) {
		const uint64_t at = damage_and_read(f);
		const rk_index index = entry_at(f, at);

		/* Read the damaged line from the disk, because the random
		 * reads may all have missed it. */
		checked_bypass(&f->h->checked);
		assert_false(reads(f, index, index + 1, 1));
		assert_damaged_block(f, at);
		put(f, at, true);
		history_clear_damage(f->h);
		/* Start anew before a block becomes hot. */
		checked_reset(&f->h->checked);
	}
}

/* A hot block is served from memory, so a read may succeed. */
static void
damage_is_read_for_nobody_while_blocks_become_hot(void **state)
{
	struct fixture *f = *state;
	unsigned i;

	for (i = 0; i < unit_rounds(100); i++) {
		put(f, damage_and_read(f), true);
		history_clear_damage(f->h);
	}
}

static void
single_entry_costs_few_bytes_and_is_verified_each_time(void **state)
{
	struct fixture *f = *state;
	rk_index index;
	unsigned i;

	for (i = 0; i < unit_rounds(200); i++) {
		/* Start anew before a block becomes hot. */
		if (i % 20 == 0)
			checked_reset(&f->h->checked);
		for (index = 1; i % 20 == 0 && index < LINES; index += 2000)
			assert_true(reads(f, index, index + 1, 4096));
		/* These lines have the same size, and are not in the last
		 * block. */
		index = prng_range(&f->prng, 2000, 9000);
		assert_true(reads(f, 1, 2, 4096));
		assert_true(reads(f, index, index + 1, 4096));
		assert_in_range(f->h->checked.bytes.len, 1, 2048);
		assert_true(reads(f, 1, 2, 4096));
		put(f, f->starts[index + 1] - 4, false);
		assert_false(reads(f, index, index + 1, 4096));
		assert_false(reads(f, index, index + 1, 4096));
		put(f, f->starts[index + 1] - 4, true);
		assert_true(reads(f, index, index + 1, 4096));
	}
}

/* Look up lines of the first block, enough to keep it in memory. */
static void
look_up_often(struct fixture *f)
{
	int i;

	for (i = 0; i < 1000; i++) {
		const rk_index index = prng_range(&f->prng, 2000, 4000);

		assert_true(reads(f, LINES, LINES + 1, 4096));
		assert_true(reads(f, index, index + 1, 4096));
	}
}

static void
hot_block_is_served_from_memory_but_checked_on_disk(void **state)
{
	struct fixture *f = *state;
	const uint64_t at = f->starts[3001] - 4;

	assert_true(f->starts[4001] < BLOCK);
	look_up_often(f);
	put(f, at, false);
	assert_true(reads(f, LINES, LINES + 1, 4096));
	assert_true(reads(f, 3000, 3001, 4096));
	assert_int_equal(history_check(f->h, at, at + 1, &f->err), RK_CORRUPT);
	/* As when data were erased. */
	checked_reset(&f->h->checked);
	assert_false(reads(f, 3000, 3001, 4096));
}

static void
hot_block_has_a_table_of_its_whole_lines(void **state)
{
	struct fixture *f = *state;
	struct slice line;
	rk_index i;

	assert_int_equal(history_hot_line(f->h, 3000).len, 0);
	look_up_often(f);
	for (i = 1; i <= LINES; i++) {
		line = history_hot_line(f->h, i);
		if (i == 1 || f->starts[i + 1] > BLOCK) {
			assert_int_equal(line.len, 0);
			continue;
		}
		assert_int_equal(line.len, f->starts[i + 1] - f->starts[i]);
		assert_memory_equal(line.data, f->lines.data + f->starts[i],
				    line.len);
	}
	assert_int_equal(history_hot_line(f->h, 0).len, 0);
	checked_reset(&f->h->checked);
	assert_int_equal(history_hot_line(f->h, 3000).len, 0);
}

static void
damaged_block_does_not_become_hot(void **state)
{
	struct fixture *f = *state;

	assert_true(reads(f, 2, 3, 4096));
	put(f, f->starts[1001] - 4, false);
	look_up_often(f);
	assert_false(reads(f, 1000, 1001, 4096));
	assert_int_equal(history_hot_line(f->h, 1000).len, 0);
}

/* View the block's first and last byte, until it is in memory as a whole. */
static void
heat(struct fixture *f, uint64_t block)
{
	struct checked *c = &f->h->checked;
	uint64_t start = block * BLOCK;
	uint8_t byte;
	int i;

	assert_int_equal(checked_read(c, &f->h->parts, &byte, 1,
				      start + BLOCK - 1, &f->err),
			 RK_OK);
	checked_bypass(c);
	for (i = 0; i < 1000; i++) {
		uint64_t at = start + (uint64_t)(i % 2) * (BLOCK - 1);

		assert_int_equal(*checked_view(c, &f->h->parts, at, 1),
				 f->lines.data[at]);
	}
	assert_int_equal(checked_buffered(c, start).len, BLOCK);
}

/* Whether the first line after the byte `at` is in a table. */
static void
assert_hot_line(struct fixture *f, uint64_t at, bool is_hot)
{
	const uint8_t *text = f->lines.data + at;
	struct slice line;
	struct line whole;

	text = (const uint8_t *)memchr(text, '\n', BLOCK / 4) + 1;
	assert_true(line_scan(text, BLOCK / 4, true, &whole));
	line = history_hot_line(f->h, whole.index);
	assert_int_equal(line.len, is_hot ? whole.len : 0);
	if (is_hot)
		assert_memory_equal(line.data, text, line.len);
}

static void
only_the_newest_hot_blocks_stay_in_memory(void **state)
{
	const uint64_t count = CHECKED_HOT_BLOCKS + 3;
	struct fixture *f = *state;
	struct checked *c = &f->h->checked;
	size_t before = f->lines.len;
	const uint8_t *view;
	rk_index last;
	uint64_t i;

	for (last = LINES; f->lines.len < count * BLOCK; last++)
		sample_lines(&f->lines, last + 1, last + 2);
	assert_int_equal(history_append(f->h,
					(struct slice){f->lines.data + before,
						       f->lines.len - before},
					last - LINES, &f->err),
			 RK_OK);
	for (i = 0; i < count; i++)
		heat(f, i);
	/* The first one comes back, in place of the oldest. */
	heat(f, 0);
	for (i = 0; i < count; i++) {
		put(f, i * BLOCK, false);
		checked_bypass(c);
		view = checked_view(c, &f->h->parts, i * BLOCK, 1);
		assert_int_equal(view != nullptr,
				 i == 0 || i > count - CHECKED_HOT_BLOCKS);
		if (view != nullptr)
			assert_true(memcmp(view, f->lines.data + i * BLOCK,
					   BLOCK) == 0);
		assert_hot_line(f, i * BLOCK + BLOCK / 2, view != nullptr);
	}
}

/* As after a snapshot was received on top of the member's own lines. */
static void
damaged_block_does_not_prevent_opening(void **state)
{
	struct fixture *f = *state;
	const uint64_t places[] = {100, f->lines.len - 100};
	struct history_files parts = {};
	struct sums sums = {};
	struct history *h;
	uint64_t damaged;
	size_t i;

	for (i = 0; i < LEN(places); i++) {
		history_sums(f->h, f->lines.len, history_crc32c(f->h), &sums);
		assert_true(history_copy_parts(f->h, 0, UINT64_MAX, &parts));
		put(f, places[i], false);
		assert_int_equal(history_open("history", &parts, &sums, true,
					      LINES, &h, &f->err),
				 RK_OK);
		assert_int_equal(history_first(h), 1);
		assert_int_equal(history_last(h), LINES);
		assert_true(history_is_damaged(h, &damaged));
		assert_int_equal(damaged / BLOCK, places[i] / BLOCK);
		history_free(h);
		put(f, places[i], true);
	}
}

static uint32_t
sum_before(const struct fixture *f, rk_index index)
{
	return crc32c(0, f->lines.data, f->starts[index]);
}

/* An entry in the second block, with lines before and behind it there. */
static rk_index
any_cut(struct fixture *f)
{
	rk_index from = 1, to;

	while (f->starts[from] < BLOCK + 20000)
		from++;
	for (to = from; f->starts[to] < 2 * BLOCK - 1000;)
		to++;
	return prng_range(&f->prng, from, to);
}

static void
damaged_block_gives_no_checksum(void **state)
{
	struct fixture *f = *state;
	rk_index cut = any_cut(f), from;
	struct beginning b;

	for (from = 1; from < LINES; from += 400)
		assert_true(reads(f, from, LINES + 1, 65536));
	/* Long before the cut: nothing else reads that to find the line. */
	put(f, f->starts[cut] - 10000, false);
	assert_int_equal(history_find_beginning(f->h, cut, &b, &f->err),
			 RK_CORRUPT);
	put(f, f->starts[cut] - 10000, true);
	assert_int_equal(history_find_beginning(f->h, cut, &b, &f->err), RK_OK);
	assert_int_equal(b.offset, f->starts[cut]);
	assert_int_equal(b.crc32c, sum_before(f, cut));
}

static void
checksum_of_another_member_is_compared(void **state)
{
	struct fixture *f = *state;
	rk_index cut = any_cut(f);
	struct beginning right = {cut, f->starts[cut], sum_before(f, cut)};
	struct beginning wrong = {cut, f->starts[cut], right.crc32c ^ 1};
	struct beginning b;
	int i;

	assert_int_equal(history_confirm_beginning(f->h, &wrong, &b, &f->err),
			 RK_OK);
	assert_int_equal(b.crc32c, right.crc32c);
	/* A part of the block is damaged, before the cut or behind it: the
	 * other part tells. */
	for (i = 0; i < 2; i++) {
		uint64_t at = f->starts[cut] + (i ? 500 : 0) - (i ? 0 : 500);

		assert_true(reads(f, 1, 2, 1)); /* Not that of before. */
		put(f, at, false);
		/* Behind the cut, not all of the block may be needed. */
		if (history_confirm_beginning(f->h, &wrong, &b, &f->err))
			assert_int_equal(f->err.code, RK_CORRUPT);
		else
			assert_int_equal(b.crc32c, right.crc32c);
		assert_int_equal(
			history_confirm_beginning(f->h, &right, &b, &f->err),
			RK_OK);
		assert_int_equal(b.crc32c, right.crc32c);
		put(f, at, true);
	}
}

static void
erasing_keeps_the_bytes_that_cannot_be_read(void **state)
{
	struct fixture *f = *state;
	const rk_index index = any_cut(f);
	const int fd = f->h->parts.items[0].fd;
	const int readable = dup(fd);
	const int unreadable = open(history_path(f->h), O_WRONLY | O_CLOEXEC);
	uint8_t *line = f->lines.data + f->starts[index];
	struct erased e;

	assert_true(erased_describe(
		(struct slice){line, f->starts[index + 1] - f->starts[index]},
		f->starts[index], &e));
	assert_int_equal(dup2(unreadable, fd), fd);
	assert_int_equal(history_erase(f->h, &e, &f->err), RK_OK);
	assert_int_equal(dup2(readable, fd), fd);
	erased_apply(&e, line);
	assert_true(reads(f, index, index + 1, 1));
	close(readable);
	close(unreadable);
}

/* The sums must be those of the lines without the data. */
static void
erased_damage_leaves_the_right_checksums(void **state)
{
	struct fixture *f = *state;
	struct rk_error err;
	struct erased e;
	rk_index cut;
	int i;

	for (i = 0; i < 2; i++) {
		cut = any_cut(f);
		assert_true(erased_describe(
			(struct slice){f->lines.data + f->starts[cut],
				       f->starts[cut + 1] - f->starts[cut]},
			f->starts[cut], &e));
		/* In the data, or in the line before. */
		put(f, f->starts[cut] + (i ? e.data : 0) - (i ? 0 : 5), false);
		assert_true(reads(f, 1, 2, 1)); /* Another block. */
		assert_int_equal(history_erase(f->h, &e, &err), RK_OK);
		erased_apply(&e, f->lines.data + f->starts[cut]);
		put(f, f->starts[cut] - 5, true);
		assert_int_equal(history_crc32c(f->h),
				 crc32c(0, f->lines.data, f->lines.len));
		assert_true(reads(f, cut, cut + 1, 1));
	}
}

static void
checksum_before_is_found_from_what_follows(void **state)
{
	struct fixture *f = *state;
	rk_index cut = any_cut(f);

	assert_int_equal(sums_without(crc32c(0, f->lines.data, f->lines.len),
				      f->lines.data + f->starts[cut],
				      f->lines.len - f->starts[cut]),
			 sum_before(f, cut));
}

/* They need not be written for that. */
static void
lines_in_memory_can_be_forgotten_while_the_disk_is_full(void **state)
{
	struct fixture *f = *state;
	uint64_t before = f->lines.len, written;
	struct bytes out = {};
	struct beginning b;
	rk_index end;

	sample_lines(&f->lines, LINES + 1, LINES + 10);
	assert_int_equal(history_append(f->h,
					(struct slice){f->lines.data + before,
						       f->lines.len - before},
					9, &f->err),
			 RK_OK);
	written = history_written(f->h);
	assert_int_equal(written, before);
	assert_int_equal(history_find_beginning(f->h, LINES + 5, &b, &f->err),
			 RK_OK);
	assert_int_equal(history_written(f->h), before);
	assert_int_equal(b.crc32c, crc32c(0, f->lines.data, b.offset));
	history_forget(f->h, &b);
	assert_int_equal(history_read(f->h, LINES + 5, LINES + 10, 65536, &out,
				      &end, &f->err),
			 RK_OK);
	assert_int_equal(end, LINES + 10);
	assert_int_equal(out.len, f->lines.len - b.offset);
	assert_memory_equal(out.data, f->lines.data + b.offset, out.len);
	out.len = 0;
	assert_int_equal(history_flush(f->h, &f->err), RK_OK);
	assert_int_equal(history_read(f->h, LINES + 5, LINES + 10, 65536, &out,
				      &end, &f->err),
			 RK_OK);
	assert_memory_equal(out.data, f->lines.data + b.offset, out.len);
	bytes_close(&out);
}

/* Another member gets them as they are, also those in memory. */
static void
salvaged_bytes_are_zeros_where_they_are_not_known(void **state)
{
	struct fixture *f = *state;
	struct bytes out = {};
	size_t before = f->lines.len, begin, at;
	struct beginning b;

	assert_int_equal(history_find_beginning(f->h, LINES - 5, &b, &f->err),
			 RK_OK);
	history_forget(f->h, &b);
	begin = (size_t)b.offset;
	sample_lines(&f->lines, LINES + 1, LINES + 3);
	assert_int_equal(history_append(f->h,
					(struct slice){f->lines.data + before,
						       f->lines.len - before},
					2, &f->err),
			 RK_OK);
	put(f, begin + 20, false);
	history_salvage(f->h, begin - 10, f->lines.len + 10, &out);
	assert_int_equal(out.len, f->lines.len - begin + 20);
	for (at = begin - 10; at < f->lines.len + 10; at++) {
		uint8_t byte = out.data[at - (begin - 10)];

		if (at < begin || at >= f->lines.len)
			assert_int_equal(byte, 0);
		else
			assert_int_equal(byte == f->lines.data[at],
					 at != begin + 20);
	}
	bytes_close(&out);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(damage_is_read_for_nobody),
		TEST(damage_is_read_for_nobody_while_blocks_become_hot),
		TEST(single_entry_costs_few_bytes_and_is_verified_each_time),
		TEST(hot_block_is_served_from_memory_but_checked_on_disk),
		TEST(hot_block_has_a_table_of_its_whole_lines),
		TEST(damaged_block_does_not_become_hot),
		TEST(only_the_newest_hot_blocks_stay_in_memory),
		TEST(damaged_block_does_not_prevent_opening),
		TEST(damaged_block_gives_no_checksum),
		TEST(checksum_of_another_member_is_compared),
		TEST(erasing_keeps_the_bytes_that_cannot_be_read),
		TEST(erased_damage_leaves_the_right_checksums),
		TEST(checksum_before_is_found_from_what_follows),
		TEST(lines_in_memory_can_be_forgotten_while_the_disk_is_full),
		TEST(salvaged_bytes_are_zeros_where_they_are_not_known),
	};

	return unit_run("history_damage", tests, LEN(tests));
}
