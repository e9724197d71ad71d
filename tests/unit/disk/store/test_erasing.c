/* test_erasing.c - data that are being erased when the member ends: each start
 * finds all files whole, and so does who reads them before. */

#include "member.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "disk/store/erasing.h"
#include "disk/store/snapshot.h"
#include "entry/erased.h"
#include "sample.h"
#include "store.h"

#define ENTRIES  60
#define SNAPSHOT 40
#define SINCE    50 /* Snapshots from this entry on are without the data. */

/* Two are in the snapshot, and one is behind it. */
static const rk_index erased[] = {7, 31, 45};

/* How far a member came before it ended. */
enum point {
	NOTHING_DONE,
	ONE_DONE,
	ONE_HALF_DONE,
	ALL_DONE,
	POINTS,
};

static void
start(struct member *m)
{
	struct bytes lines = {};
	char data[32];
	rk_index i;

	member_init(m);
	for (i = 1; i <= ENTRIES; i++) {
		snprintf(data, sizeof data, "secret %d", (int)i);
		sample_line(&lines, i, nullptr, 0, data);
	}
	member_append(m, &lines, ENTRIES, ENTRIES);
	bytes_close(&lines);
	member_apply(m, SNAPSHOT);
	member_snapshot(m, 1);
	member_apply(m, ENTRIES);
}

/* Note what is to be erased, and overwrite the data up to that point. */
static void
erase_up_to(struct member *m, enum point point)
{
	struct history *h = machine_history(m->machine);
	struct erased_list list = {};
	struct bytes line = {};
	struct erased e, half;
	struct rk_error err;
	uint64_t offset;
	rk_index end;
	size_t i;

	assert_int_equal(history_flush(h, &err), RK_OK);
	for (i = 0; i < LEN(erased); i++) {
		line.len = 0;
		assert_int_equal(history_read(h, erased[i], erased[i] + 1, 1,
					      &line, &end, &err),
				 RK_OK);
		assert_int_equal(history_offset(h, erased[i], &offset, &err),
				 RK_OK);
		assert_true(erased_describe((struct slice){line.data, line.len},
					    offset, &e));
		e.since = SINCE;
		erased_add(&list, &e);
	}
	assert_int_equal(erasing_write(m->dir, &list, &err), RK_OK);
	erased_encode(&list, &m->erased);
	for (i = 0; i < list.count; i++) {
		if (point == NOTHING_DONE || (point != ALL_DONE && i > 1) ||
		    (point == ONE_DONE && i == 1))
			break;
		half = list.items[i];
		if (point == ONE_HALF_DONE && i == 1)
			half.len /= 2;
		assert_int_equal(history_erase(h, &half, &err), RK_OK);
	}
	erased_close(&list);
	bytes_close(&line);
}

/* All snapshots are whole, by their checksums. */
static bool
is_whole(const struct member *m)
{
	struct snapshot_header h;
	struct rk_error err;
	size_t skipped;

	if (snapshot_newest(m->dir, true, &h, &skipped, &err) != RK_OK)
		return false;
	snapshot_header_close(&h);
	return skipped == 0;
}

static bool
has(const char *dir, const char *name, const char *text)
{
	char *path = sample_path(dir, name);
	struct bytes file = sample_read(path);
	bool found = memmem(file.data, file.len, text, strlen(text)) != nullptr;

	bytes_close(&file);
	mem_free(path);
	return found;
}

static void
a_start_goes_on_wherever_it_ended(void **state)
{
	struct rk_checked checked;
	struct rk_error err;
	struct member m;
	uint64_t half;
	int point, i;

	(void)state;
	for (point = 0; point < POINTS; point++) {
		start(&m);
		assert_true(is_whole(&m));
		erase_up_to(&m, (enum point)point);
		member_close_files(&m);
		/* A program that only reads finds no damage. */
		if (rk_check_erased(m.dir, &checked, &half, &err) != RK_OK)
			fail_msg("%d: %s", point, err.text);
		assert_int_equal(half, point);
		for (i = 0; i < 2; i++) {
			assert_int_equal(erasing_resume(m.dir, &err), RK_OK);
			assert_true(is_whole(&m));
			assert_false(has(m.dir, "snapshot/40-1.data",
					 "\"secret 7\""));
			assert_false(has(m.dir, "snapshot/40-1.data",
					 "\"secret 31\""));
			assert_true(has(m.dir, "snapshot/40-1.data",
					"\"secret 30\""));
		}
		member_close(&m);
	}
}

/* Nor does a cluster that is made of the directory get them back. */
static void
a_new_cluster_is_without_them(void **state)
{
	struct rk_restore what = {.id = 1, .cluster = "1=127.0.0.1:7401"};
	struct rk_saved *s;
	struct rk_error err;
	struct member m;
	char *target;
	int point, fd;

	(void)state;
	for (point = 0; point < POINTS; point++) {
		start(&m);
		erase_up_to(&m, (enum point)point);
		target = sample_path(m.dir, "restored");
		what.dir = target;
		fd = open(m.dir, O_RDONLY | O_CLOEXEC);
		assert_int_equal(rk_saved_open(fd, m.dir, &s, &err), RK_OK);
		assert_int_equal(rk_restore(s, &what, &err), RK_OK);
		rk_saved_close(s);
		close(fd);
		assert_false(
			has(target, "snapshot/40-1.data", "\"secret 31\""));
		assert_true(has(target, "snapshot/40-1.data", "\"secret 30\""));
		store_remove_dir(target);
		mem_free(target);
		member_close(&m);
	}
}

/* Once all older snapshots are gone, so is the note. */
static void
a_later_snapshot_needs_no_note(void **state)
{
	struct rk_error err;
	struct member m;

	(void)state;
	start(&m);
	erase_up_to(&m, ALL_DONE);
	member_snapshot(&m, 1);
	assert_true(is_whole(&m));
	assert_int_equal(snapshot_prune(m.dir, 2, SINCE, 0, &err), RK_OK);
	assert_int_equal(erasing_remove(m.dir, &err), RK_OK);
	assert_int_equal(erasing_remove(m.dir, &err), RK_OK);
	assert_true(is_whole(&m));
	assert_int_equal(erasing_resume(m.dir, &err), RK_OK);
	member_close(&m);
}

/* A member that was away erases data of which the leader's snapshot tells,
 * before it has the entry that says so. */
static void
a_snapshot_of_old_entries_may_lack_the_data(void **state)
{
	struct erased_list list = {};
	struct rk_error err;
	struct member m;
	size_t i;

	(void)state;
	start(&m);
	erase_up_to(&m, ALL_DONE);
	assert_int_equal(erasing_read(m.dir, &list, &err), RK_OK);
	for (i = 0; i < list.count; i++)
		list.items[i].since = ENTRIES + 1;
	assert_int_equal(erasing_write(m.dir, &list, &err), RK_OK);
	erased_close(&list);
	member_snapshot(&m, 1);
	assert_true(is_whole(&m));
	assert_int_equal(erasing_resume(m.dir, &err), RK_OK);
	assert_true(is_whole(&m));
	member_close(&m);
}

static void
a_damaged_note_is_corrupt(void **state)
{
	static const char *const wrong[] = {"", "[", "[[1]]", "[7]"};
	struct rk_error err;
	struct member m;
	char *path;
	size_t i;

	(void)state;
	start(&m);
	path = sample_path(m.dir, "erasing");
	for (i = 0; i < LEN(wrong); i++) {
		sample_write(path, wrong[i], strlen(wrong[i]));
		assert_int_equal(erasing_resume(m.dir, &err), RK_CORRUPT);
		assert_non_null(strstr(err.text, "/erasing"));
	}
	mem_free(path);
	member_close(&m);
}

static void
a_damaged_note_is_read_from_its_copy(void **state)
{
	struct erased_list list = {};
	struct bytes note, again = {};
	struct rk_error err;
	struct member m;
	char *path;
	size_t at;

	(void)state;
	start(&m);
	erase_up_to(&m, ONE_DONE);
	path = sample_path(m.dir, "erasing");
	note = sample_read(path);
	for (at = 0; at < note.len; at++) {
		note.data[at] ^= 1;
		sample_write(path, note.data, note.len);
		note.data[at] ^= 1;
		list.count = again.len = 0;
		assert_int_equal(erasing_read(m.dir, &list, &err), RK_OK);
		erased_encode_private(&list, &again);
		assert_int_equal(again.len + 1, note.len);
		assert_memory_equal(again.data, note.data, again.len);
	}
	/* What an older version has written since is no damage. */
	sample_write(path, "[]\n", 3);
	list.count = 0;
	assert_int_equal(erasing_read(m.dir, &list, &err), RK_OK);
	assert_int_equal(list.count, 0);
	erased_close(&list);
	bytes_close(&again);
	bytes_close(&note);
	mem_free(path);
	member_close(&m);
}

static void
members_agree_while_one_has_erased_more(void **state)
{
	struct rk_difference d;
	uint64_t only_a, only_b;
	struct rk_error err;
	struct member a, b;

	(void)state;
	start(&a);
	start(&b);
	erase_up_to(&a, ALL_DONE);
	erase_up_to(&b, ONE_DONE);
	assert_int_equal(
		rk_diff_erased(a.dir, b.dir, &d, &only_a, &only_b, &err),
		RK_OK);
	assert_int_equal(d.index, 0);
	assert_int_equal(d.last, ENTRIES);
	assert_int_equal(only_a, 2);
	assert_int_equal(only_b, 0);
	assert_int_equal(
		rk_diff_erased(b.dir, a.dir, &d, &only_a, &only_b, &err),
		RK_OK);
	assert_int_equal(only_a, 0);
	assert_int_equal(only_b, 2);
	assert_int_equal(rk_diff(a.dir, b.dir, &d, &err), RK_OK);
	assert_int_equal(d.index, 0);
	member_close(&a);
	member_close(&b);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_start_goes_on_wherever_it_ended),
		cmocka_unit_test(a_new_cluster_is_without_them),
		cmocka_unit_test(a_later_snapshot_needs_no_note),
		cmocka_unit_test(a_snapshot_of_old_entries_may_lack_the_data),
		cmocka_unit_test(a_damaged_note_is_corrupt),
		cmocka_unit_test(a_damaged_note_is_read_from_its_copy),
		cmocka_unit_test(members_agree_while_one_has_erased_more),
	};

	return unit_run("erasing", tests, LEN(tests));
}
