/* test_history_times.c - entries of a certain time are found without the
 * others. */

#include "unit.h"

#include <string.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/limits.h"
#include "base/prng.h"
#include "disk/store/snapshot.h"
#include "entry/line.h"
#include "sample.h"

#define LINES 30000
#define BLOCK LIMIT_SUMS_BLOCK_BYTES

struct fixture {
	char *dir;
	struct prng prng;
	struct bytes lines;
	uint64_t times[LINES + 1];
	size_t ends[LINES + 1]; /* Of the first so many lines. */
	struct history *h;
	struct rk_error err;
};

/* Clocks differ, so that the next leader's may be behind; a few lines are
 * longer than a block. */
static void
make_lines(struct fixture *f)
{
	char *data = mem_alloc(3 * BLOCK, 1);
	struct rk_entry entry = {.term = 1, .data = data};
	uint64_t time_ms = 1000000000;
	rk_index i;

	memset(data, 'x', 3 * BLOCK);
	for (i = 1; i <= LINES; i++) {
		time_ms += prng_range(&f->prng, 0, 2000);
		if (prng_range(&f->prng, 0, 3000) == 0)
			time_ms -= prng_range(&f->prng, 0, 10000000);
		entry.index = i;
		entry.time_ms = f->times[i] = time_ms;
		entry.len = prng_range(&f->prng, 0, 5000) == 0
				    ? prng_range(&f->prng, 0, 3 * BLOCK)
				    : prng_range(&f->prng, 0, 1500);
		line_encode(&f->lines, &entry);
		f->ends[i] = f->lines.len;
	}
	mem_free(data);
}

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);

	f->dir = sample_dir();
	prng_init(&f->prng, unit_seed());
	make_lines(f);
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

/* As a member applies them. */
static void
append(struct fixture *f, rk_index from, rk_index to)
{
	struct sums_times times = {UINT64_MAX, 0};
	uint64_t before = history_bytes(f->h);
	struct slice lines = {f->lines.data + f->ends[from - 1],
			      f->ends[to - 1] - f->ends[from - 1]};
	rk_index i;

	for (i = from; i < to; i++) {
		if (times.first_ms > f->times[i])
			times.first_ms = f->times[i];
		if (times.last_ms < f->times[i])
			times.last_ms = f->times[i];
	}
	assert_int_equal(history_append(f->h, lines, to - from, &f->err),
			 RK_OK);
	history_note_times(f->h, before, times);
}

static void
append_all(struct fixture *f, rk_index from, rk_index to)
{
	rk_index next;

	for (; from < to; from = next) {
		next = from + prng_range(&f->prng, 1, 200);
		if (next > to)
			next = to;
		append(f, from, next);
	}
}

/* Read the history from `from` on, some lines at a time, and count those that
 * were looked at. No wanted one may be left out. */
static uint64_t
find(struct fixture *f, rk_index from, struct sums_times wanted)
{
	uint64_t seen = 0;
	rk_index next;

	while (from <= LINES) {
		next = history_find_times(f->h, from, wanted);
		assert_true(next >= from);
		assert_true(next <= LINES + 1);
		for (; from < next; from++)
			assert_false(f->times[from] >= wanted.first_ms &&
				     f->times[from] <= wanted.last_ms);
		from = next + 100;
		seen += next <= LINES ? 100 : 0;
	}
	return seen;
}

static void
nothing_is_left_out(struct fixture *f)
{
	struct sums_times wanted, all = {UINT64_MAX, 0};
	rk_index i;

	for (i = 1; i <= LINES; i++) {
		if (all.first_ms > f->times[i])
			all.first_ms = f->times[i];
		if (all.last_ms < f->times[i])
			all.last_ms = f->times[i];
	}
	for (i = 0; i < unit_rounds(200); i++) {
		wanted.first_ms = f->times[prng_range(&f->prng, 1, LINES + 1)];
		wanted.last_ms =
			wanted.first_ms + prng_range(&f->prng, 0, 3000000);
		find(f, prng_range(&f->prng, 1, LINES + 1), wanted);
	}
	/* These read the blocks that have some of them, and no others. */
	wanted = (struct sums_times){all.last_ms, UINT64_MAX};
	assert_true(find(f, 1, wanted) < LINES / 2);
	wanted = (struct sums_times){0, all.first_ms};
	assert_true(find(f, 1, wanted) < LINES / 2);
	wanted = (struct sums_times){1, 2};
	assert_true(find(f, 1, wanted) < 3000); /* Those in memory. */
}

static void
open_empty(struct fixture *f)
{
	assert_int_equal(
		sample_history_open(f->dir, nullptr, 0, 0, 0, &f->h, &f->err),
		RK_OK);
}

static void
entries_are_found_by_their_time(void **state)
{
	struct fixture *f = *state;

	open_empty(f);
	append_all(f, 1, LINES + 1);
	nothing_is_left_out(f);
}

/* Start again from the first `count` lines, which have these sums. */
static void
resume(struct fixture *f, rk_index count, struct sums *sums)
{
	char *payload = sample_path(f->dir, "payload");

	sample_write(payload, f->lines.data, f->ends[count]);
	history_free(f->h);
	f->h = nullptr;
	assert_int_equal(sample_history_resume(f->dir, payload, sums, count,
					       &f->h, &f->err),
			 RK_OK);
	mem_free(payload);
}

/* The same with the sums in the directory, if `knows`. */
static void
restart(struct fixture *f, rk_index count, bool knows)
{
	struct sums sums = {};
	uint32_t crc = crc32c(0, f->lines.data, f->ends[count]);

	if (knows) {
		history_sums(f->h, f->ends[count], crc, &sums);
		assert_int_equal(snapshot_sums_save(f->dir, &sums, &f->err),
				 RK_OK);
		sums_close(&sums);
		snapshot_sums_load(f->dir, &sums);
		assert_int_equal(sums.bytes, f->ends[count]);
	} else {
		sums_add(&sums, f->lines.data, f->ends[count]);
	}
	resume(f, count, &sums);
	assert_int_equal(history_has_times(f->h), knows);
}

static void
times_outlast_a_restart(void **state)
{
	struct fixture *f = *state;
	rk_index count = prng_range(&f->prng, 1, LINES);

	open_empty(f);
	append_all(f, 1, LINES + 1);
	restart(f, count, true);
	append_all(f, count + 1, LINES + 1);
	nothing_is_left_out(f);
}

/* A history of which nobody noted the times. */
static void
times_are_learnt_when_the_history_is_read_back(void **state)
{
	struct fixture *f = *state;
	rk_index count = prng_range(&f->prng, 1, LINES);

	restart(f, count, false);
	append_all(f, count + 1, LINES + 1);
	assert_int_equal(history_find_times(f->h, 1, (struct sums_times){1, 2}),
			 1);
	assert_int_equal(history_to_read(f->h), f->ends[count]);
	assert_int_equal(sample_read_back(f->h), 0);
	assert_true(history_has_times(f->h));
	assert_int_equal(history_to_read(f->h), 0);
	nothing_is_left_out(f);
}

/* The last snapshot was received, or the disk was full: the file of checksums
 * is that of an older one. */
static void
older_times_do_not_hide_newer_entries(void **state)
{
	struct fixture *f = *state;
	rk_index count = prng_range(&f->prng, 1, LINES), newer = count, i;
	struct sums sums = {};
	size_t at;

	open_empty(f);
	append_all(f, 1, count + 1);
	restart(f, count, true);
	snapshot_sums_load(f->dir, &sums);
	while (newer < LINES &&
	       sums_blocks(f->ends[newer + 1]) == sums_blocks(f->ends[count]))
		newer++;
	sums_cut(&sums, f->ends[newer]);
	at = (size_t)sums.bytes;
	sums_add(&sums, f->lines.data + at, f->ends[newer] - at);
	resume(f, newer, &sums);
	for (i = count; i <= newer; i += 50)
		find(f, 1, (struct sums_times){f->times[i], f->times[i]});
}

static void
lost_newline_hides_no_entry(void **state)
{
	struct fixture *f = *state;
	uint64_t offset, bytes = f->lines.len;
	rk_index i = 1, found;
	struct history_files parts;

	open_empty(f);
	append_all(f, 1, LINES + 1);
	assert_int_equal(history_flush(f->h, &f->err), RK_OK);
	while (f->ends[i] < BLOCK)
		i++;
	parts = sample_all_parts(f->h);
	assert_int_equal(
		history_next(&parts, BLOCK, bytes, &offset, &found, &f->err),
		RK_OK);
	assert_int_equal(offset, f->ends[i]);
	assert_int_equal(found, i + 1);
	assert_int_equal(
		pwrite(parts.items[0].fd, "X", 1, (off_t)f->ends[i] - 1), 1);
	assert_int_equal(
		history_next(&parts, BLOCK, bytes, &offset, &found, &f->err),
		RK_CORRUPT);
	parts_close(&parts);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(entries_are_found_by_their_time),
		TEST(times_outlast_a_restart),
		TEST(times_are_learnt_when_the_history_is_read_back),
		TEST(older_times_do_not_hide_newer_entries),
		TEST(lost_newline_hides_no_entry),
	};

	return unit_run("history_times", tests, LEN(tests));
}
