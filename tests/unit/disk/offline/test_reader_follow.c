/* test_reader_follow.c - a data directory, read while its member changes it. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "entry/line.h"
#include "member.h"
#include "sample.h"

/* What the member does while it is followed, one step each time that the
 * follower waits. */
struct play {
	struct member m;
	char *history;
	void (*act)(struct play *p, int step);
	int step;
	bool is_over;
	struct bytes seen; /* The indexes that came; a comma after each. */
	uint64_t stop_after;
	uint64_t count;
};

static bool
see(void *user, const struct rk_entry *entry)
{
	struct play *p = user;

	assert_true(entry->committed);
	assert_int_equal(entry->node, 1);
	bytes_printf(&p->seen, "%" PRIu64 ",", entry->index);
	return ++p->count != p->stop_after;
}

static bool
act(void *user)
{
	struct play *p = user;

	p->act(p, p->step++);
	return !p->is_over;
}

/* Put the lines [from, to) into the history, after `keep` of its bytes. */
static void
write_history(struct play *p, long keep, rk_index from, rk_index to)
{
	struct bytes lines = {};
	FILE *file;

	assert_int_equal(truncate(p->history, keep), 0);
	sample_lines(&lines, from, to);
	file = fopen(p->history, "ae");
	assert_non_null(file);
	if (lines.len > 0)
		assert_int_equal(fwrite(lines.data, lines.len, 1, file), 1);
	assert_int_equal(fclose(file), 0);
	bytes_close(&lines);
}

static long
size_of(const struct play *p)
{
	struct stat status;

	return stat(p->history, &status) < 0 ? 0 : (long)status.st_size;
}

static void
saw(struct play *p, const char *wanted)
{
	bytes_append_char(&p->seen, '\0');
	p->seen.len--;
	assert_string_equal((const char *)p->seen.data, wanted);
}

/* Follow a directory while `steps` run. The entries 1 to 3 are committed, but 4
 * is not. */
static void
follow(struct play *p, struct rk_read what, void (*steps)(struct play *p, int),
       enum rk_code code, const char *wanted)
{
	struct rk_reader *r;
	struct rk_error err = {.code = RK_OK};

	p->act = steps;
	member_init(&p->m);
	member_append_some(&p->m, 4, 3);
	member_apply(&p->m, 3);
	p->history = sample_path(p->m.dir, "machine/history.ndjson");
	assert_int_equal(rk_reader_open(p->m.dir, &r, &err), RK_OK);
	assert_int_equal(rk_reader_follow(r, &what, see, act, p, &err), code);
	assert_int_equal(err.code, code);
	saw(p, wanted);
	rk_reader_close(r);
	mem_free(p->history);
	bytes_close(&p->seen);
	if (access(p->m.dir, F_OK) < 0)
		assert_int_equal(mkdir(p->m.dir, 0700), 0);
	member_close(&p->m);
}

static void
applies_more(struct play *p, int step)
{
	switch (step) {
	case 0:
		member_append_some(&p->m, 1, 3);
		break;
	case 1:
		saw(p, "1,2,3,");
		member_apply(&p->m, 4);
		break;
	case 2:
		saw(p, "1,2,3,4,");
		member_apply(&p->m, 5);
		break;
	default:
		p->is_over = true;
	}
}

static void
entries_come_as_they_are_applied(void **state)
{
	struct play p = {};

	(void)state;
	follow(&p, (struct rk_read){}, applies_more, RK_OK, "1,2,3,4,5,");
}

static void
restarts(struct play *p, int step)
{
	long whole = size_of(p);

	switch (step) {
	case 0: /* Cut to a part, as after a snapshot at 1. */
		write_history(p, whole / 3, 2, 2);
		break;
	case 1:
		write_history(p, whole, 2, 3);
		break;
	case 2:
		write_history(p, whole, 3, 6);
		break;
	case 3: /* Half a line, then all of it. */
		write_history(p, whole, 6, 7);
		write_history(p, size_of(p) - 9, 7, 7);
		break;
	case 4:
		saw(p, "1,2,3,4,5,");
		write_history(p, 0, 1, 8);
		break;
	case 5: /* Without a snapshot, the file is made anew. */
		assert_int_equal(unlink(p->history), 0);
		break;
	case 6:
		sample_write(p->history, "", 0);
		break;
	case 7:
		write_history(p, 0, 1, 10);
		break;
	default:
		p->is_over = true;
	}
}

static void
lines_that_are_written_again_come_once(void **state)
{
	struct play p = {};

	(void)state;
	follow(&p, (struct rk_read){}, restarts, RK_OK, "1,2,3,4,5,6,7,8,9,");
}

static void
grows(struct play *p, int step)
{
	write_history(p, 0, 1, (rk_index)step + 5);
	p->is_over = step == 5;
}

static void
range_may_begin_and_end_later(void **state)
{
	struct play a = {}, b = {}, c = {}, d = {};

	(void)state;
	follow(&a, (struct rk_read){.from = 6, .to = 7}, grows, RK_OK, "6,7,");
	assert_false(a.is_over);
	follow(&b, (struct rk_read){.from = -2}, grows, RK_OK,
	       "2,3,4,5,6,7,8,");
	follow(&c, (struct rk_read){.from = 6, .last = 2}, grows, RK_OK,
	       "6,7,8,");
	d.stop_after = 3;
	follow(&d, (struct rk_read){.last = 1}, grows, RK_OK, "3,4,5,");
	assert_false(d.is_over);
}

static void
is_removed(struct play *p, int step)
{
	if (step == 0)
		sample_dir_remove(mem_strdup(p->m.dir));
}

/* Member 2 gets a new directory in the place of the old one. */
static void
becomes_another(struct play *p, int step)
{
	struct identity other = {.format = STORE_FORMAT,
				 .cluster = "00000000005c1e00",
				 .node = 2};
	struct identity found;
	struct rk_error err;
	bool created;
	int lock_fd;
	char *machine;

	if (step != 0)
		return;
	sample_dir_remove(mem_strdup(p->m.dir));
	assert_int_equal(identity_open(p->m.dir, &other, &found, &created,
				       &lock_fd, &err),
			 RK_OK);
	file_close(lock_fd);
	machine = sample_path(p->m.dir, "machine");
	assert_int_equal(mkdir(machine, 0700), 0);
	mem_free(machine);
	sample_write(p->history, "", 0);
	write_history(p, 0, 1, 9);
}

static void
directory_that_is_gone_ends_it(void **state)
{
	struct play a = {}, b = {};

	(void)state;
	follow(&a, (struct rk_read){}, is_removed, RK_ABSENT, "1,2,3,");
	follow(&b, (struct rk_read){}, becomes_another, RK_DENIED, "1,2,3,");
}

/* An older copy is put back, and its member begins a new term. */
static void
goes_back(struct play *p, int step)
{
	struct rk_entry entry = {.term = 2, .data = "", .len = 0};
	struct bytes lines = {};

	p->is_over = step == 5; /* Not reached. */
	sample_lines(&lines, 1, 3);
	for (entry.index = 3; entry.index < 6; entry.index++)
		line_encode(&lines, &entry);
	sample_write(p->history, lines.data, lines.len);
	bytes_close(&lines);
}

static void
is_damaged(struct play *p, int step)
{
	if (step == 0)
		write_history(p, size_of(p), 5, 7);
	p->is_over = step == 5;
}

static void
lines_that_do_not_follow_are_corrupt(void **state)
{
	struct play a = {}, b = {};

	(void)state;
	follow(&a, (struct rk_read){}, goes_back, RK_CORRUPT, "1,2,3,");
	follow(&b, (struct rk_read){}, is_damaged, RK_CORRUPT, "1,2,3,");
}

static void
rewrites_the_last_line(struct play *p, int step)
{
	if (step == 4) {
		saw(p, "1,2,3,");
		write_history(p, 0, 1, 6);
	}
	p->is_over = step == 6;
}

/* The member was killed before its log said that the entry 4 is committed. */
static void
damaged_last_line_is_not_delivered(void **state)
{
	const struct rk_entry damaged = {.index = 4, .term = 1, .data = ""};
	struct play p = {.act = rewrites_the_last_line};
	const struct rk_read what = {};
	struct bytes lines = {};
	struct rk_reader *r;
	struct rk_error err;

	(void)state;
	member_init(&p.m);
	member_append_some(&p.m, 4, 3);
	member_apply(&p.m, 3);
	p.history = sample_path(p.m.dir, "machine/history.ndjson");
	sample_lines(&lines, 1, 4);
	line_encode(&lines, &damaged);
	sample_write(p.history, lines.data, lines.len);
	assert_int_equal(rk_reader_open(p.m.dir, &r, &err), RK_OK);
	assert_int_equal(rk_reader_follow(r, &what, see, act, &p, &err), RK_OK);
	saw(&p, "1,2,3,4,5,");
	rk_reader_close(r);
	bytes_close(&lines);
	bytes_close(&p.seen);
	mem_free(p.history);
	member_close(&p.m);
}

static void
file_cannot_be_followed(void **state)
{
	struct rk_read what = {};
	struct play p = {};
	struct rk_reader *r;
	struct rk_error err;

	(void)state;
	member_init(&p.m);
	member_append_some(&p.m, 3, 3);
	member_apply(&p.m, 3);
	p.history = sample_path(p.m.dir, "machine/history.ndjson");
	assert_int_equal(rk_reader_open(p.history, &r, &err), RK_OK);
	assert_int_equal(rk_reader_follow(r, &what, see, act, &p, &err),
			 RK_USAGE);
	rk_reader_close(r);
	mem_free(p.history);
	member_close(&p.m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(entries_come_as_they_are_applied),
		cmocka_unit_test(lines_that_are_written_again_come_once),
		cmocka_unit_test(range_may_begin_and_end_later),
		cmocka_unit_test(directory_that_is_gone_ends_it),
		cmocka_unit_test(lines_that_do_not_follow_are_corrupt),
		cmocka_unit_test(damaged_last_line_is_not_delivered),
		cmocka_unit_test(file_cannot_be_followed),
	};

	return unit_run("reader_follow", tests, LEN(tests));
}
