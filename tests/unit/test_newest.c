/* test_newest.c - the newest lines of a history, without its other gigabytes.
 */

#include "unit.h"

#include <string.h>

#include "sample.h"

#define LINES 2000

struct fixture {
	char *dir;
	struct history *history;
	struct bytes lines; /* All that it has. */
};

static void
append(struct fixture *f, rk_index from, rk_index to)
{
	size_t before = f->lines.len;
	struct rk_error err;

	sample_lines(&f->lines, from, to);
	assert_int_equal(history_append(f->history,
					(struct slice){f->lines.data + before,
						       f->lines.len - before},
					to - from, &err),
			 RK_OK);
}

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);
	struct rk_error err;

	f->dir = sample_dir();
	assert_int_equal(
		sample_history_open(f->dir, NULL, 0, 0, 0, &f->history, &err),
		RK_OK);
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	history_free(f->history);
	bytes_close(&f->lines);
	sample_dir_remove(f->dir);
	mem_free(f);
	return 0;
}

/* What fits into `most` are the last lines, whole, and one more would not. */
static void
check(const struct fixture *f, size_t most)
{
	struct bytes out = {.data = NULL};
	struct rk_error err;
	const uint8_t *start;

	assert_int_equal(history_newest(f->history, most, &out, &err), RK_OK);
	assert_true(out.len <= most);
	start = f->lines.data + f->lines.len - out.len;
	if (out.len > 0)
		assert_memory_equal(out.data, start, out.len);
	if (start > f->lines.data) {
		assert_int_equal(start[-1], '\n');
		start = memrchr(f->lines.data, '\n',
				(size_t)(start - 1 - f->lines.data));
		start = start != NULL ? start + 1 : f->lines.data;
		assert_true(f->lines.data + f->lines.len - start >
			    (ptrdiff_t)most);
	}
	bytes_close(&out);
}

static void
newest_lines_are_whole_wherever_they_are(void **state)
{
	struct fixture *f = *state;
	struct rk_error err;
	size_t most;

	check(f, 0);
	check(f, 1000);
	append(f, 1, LINES); /* Written at once. */
	for (most = 0; most < 400; most++)
		check(f, most);
	append(f, LINES, LINES + 3); /* Held in memory. */
	for (most = 0; most < 800; most++)
		check(f, most);
	check(f, f->lines.len - 1);
	check(f, f->lines.len);
	check(f, f->lines.len + 1);
	assert_int_equal(history_flush(f->history, &err), RK_OK);
	check(f, 500);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			newest_lines_are_whole_wherever_they_are, setup,
			teardown),
	};

	return unit_run("newest", tests, LEN(tests));
}
