/* test_restore_survivor.c - a new cluster is made of the data directory of an
 * old one, with all that is in its log. */

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "disk/store/segment.h"
#include "disk/store/snapshot.h"
#include "member.h"
#include "sample.h"
#include "store.h"

#define MEMBERS "1=127.0.0.1:7401,2=127.0.0.1:7402,3=127.0.0.1:7403"

#define SEGMENT "log/00000000000000000001.seg"

#define ENTRIES   60
#define COMMITTED 40

/* A member that has taken a snapshot at `snapshot`; 0: none. */
static void
start(struct member *m, rk_index snapshot)
{
	member_init(m);
	member_append_some(m, ENTRIES, COMMITTED);
	if (snapshot == 0)
		return;
	member_apply(m, snapshot);
	member_snapshot(m, 1);
}

/* Make the directory of member `id` next to that of `m`. */
static enum rk_code
restore(const struct member *m, rk_id id, char **target, struct rk_error *err)
{
	struct rk_restore what = {.id = id, .cluster = MEMBERS};
	int fd = open(m->dir, O_RDONLY | O_CLOEXEC);
	struct rk_saved *s;
	enum rk_code rc;

	assert_true(fd >= 0);
	*target = sample_path(m->dir, "restored");
	what.dir = *target;
	rc = rk_saved_open(fd, m->dir, &s, err);
	if (rc == RK_OK) {
		assert_int_equal(rk_saved_info(s)->snapshot.index, m->last);
		rc = rk_restore(s, &what, err);
		rk_saved_close(s);
	}
	close(fd);
	return rc;
}

static bool
append_line(void *lines, const struct rk_entry *entry)
{
	bytes_append(lines, entry->line, entry->line_len);
	return true;
}

/* All entries are there, and committed, and one more, which names the
 * members. */
static void
check_lines(const struct member *m, const char *target)
{
	const struct rk_read all = {.types = ~0U, .repeats = true};
	struct bytes lines = {};
	struct rk_reader_info info;
	struct rk_reader *r;
	struct rk_error err;

	assert_int_equal(rk_reader_open(target, &r, &err), RK_OK);
	rk_reader_info(r, &info);
	assert_int_equal(info.first, 1);
	assert_int_equal(info.last, m->last + 1);
	assert_int_equal(info.committed, m->last + 1);
	assert_int_equal(rk_reader_read(r, &all, append_line, &lines, &err),
			 RK_OK);
	assert_true(lines.len > m->lines.len);
	assert_memory_equal(lines.data, m->lines.data, m->lines.len);
	bytes_append_char(&lines, '\0');
	assert_non_null(
		strstr((char *)lines.data + m->lines.len, "127.0.0.1:7403"));
	bytes_close(&lines);
	rk_reader_close(r);
}

/* Those that are not known to be committed, too; and whatever snapshots the
 * members have, their new directories are of one cluster. */
static void
all_entries_are_taken_over(void **state)
{
	static const rk_index snapshots[] = {0, 1, COMMITTED, ENTRIES};
	char cluster[STORE_ID_TEXT] = "";
	struct rk_checked checked;
	struct rk_error err;
	struct member m;
	char *target;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(snapshots); i++) {
		start(&m, snapshots[i]);
		assert_int_equal(restore(&m, i % 3 + 1, &target, &err), RK_OK);
		check_lines(&m, target);
		assert_int_equal(rk_check(target, &checked, &err), RK_OK);
		assert_int_equal(checked.node, i % 3 + 1);
		if (i > 0)
			assert_string_equal(checked.cluster, cluster);
		memcpy(cluster, checked.cluster, sizeof cluster);
		store_remove_dir(target);
		mem_free(target);
		member_close(&m);
	}
}

/* A crash came between the snapshot of a leader and the end of the log that it
 * replaces. */
static void
a_replaced_log_is_left_out(void **state)
{
	struct rk_error err;
	struct member m;
	struct rk_checked checked;
	char *target;

	(void)state;
	member_init(&m);
	member_append_some(&m, ENTRIES, COMMITTED);
	member_apply(&m, COMMITTED);
	member_snapshot(&m, 2);
	m.last = COMMITTED;
	assert_int_equal(restore(&m, 1, &target, &err), RK_OK);
	assert_int_equal(rk_check(target, &checked, &err), RK_OK);
	assert_int_equal(checked.last, COMMITTED + 1);
	store_remove_dir(target);
	mem_free(target);
	member_close(&m);
}

static void
refuse(const struct member *m, enum rk_code code, const char *why)
{
	struct rk_error err;
	struct stat status;
	char *target;

	assert_int_equal(restore(m, 1, &target, &err), code);
	if (strstr(err.text, why) == nullptr)
		fail_msg("%s", err.text);
	assert_int_equal(stat(target, &status), -1);
	mem_free(target);
}

static void
flip(const struct member *m, const char *name, uint64_t at)
{
	char *path = sample_path(m->dir, name);

	store_flip(path, at, 1);
	mem_free(path);
}

static void
remove_file(const struct member *m, const char *name)
{
	char *path = sample_path(m->dir, name);

	assert_int_equal(unlink(path), 0);
	mem_free(path);
}

static void
what_is_missing_or_damaged_is_said(void **state)
{
	const struct log_op reset = {.reset = true, .reset_to = {9, 1}};
	struct log_placement placement = {};
	struct rk_error err;
	struct member m;

	(void)state;
	member_init(&m);
	refuse(&m, RK_ABSENT, "no entries");
	assert_int_equal(log_write(m.log, &reset, 1, &placement, &err), RK_OK);
	log_placement_close(&placement);
	refuse(&m, RK_CORRUPT, "the entries 1 to 9 are missing");
	member_close(&m);

	start(&m, ENTRIES);
	flip(&m, "snapshot/60-1.data", 100);
	flip(&m, SEGMENT, SEGMENT_HEAD_BYTES + 100);
	refuse(&m, RK_CORRUPT, "the snapshot at 60 is damaged");
	remove_file(&m, "identity.json");
	remove_file(&m, "log.begun");
	refuse(&m, RK_ABSENT, "identity.json");
	member_close(&m);
}

static void
check_restores(const struct member *m)
{
	struct rk_checked checked;
	struct rk_error err;
	char *target;

	assert_int_equal(restore(m, 1, &target, &err), RK_OK);
	check_lines(m, target);
	assert_int_equal(rk_check(target, &checked, &err), RK_OK);
	store_remove_dir(target);
	mem_free(target);
}

static void
the_log_repairs_any_part_of_the_payload(void **state)
{
	struct stat status;
	struct member m;
	char *path;
	off_t at;

	(void)state;
	start(&m, COMMITTED);
	path = sample_path(m.dir, "snapshot/40-1.data");
	assert_int_equal(stat(path, &status), 0);
	/* The damage adds up. */
	for (at = status.st_size - 1; at >= 0; at -= 397) {
		store_flip(path, (uint64_t)at, 1);
		check_restores(&m);
	}
	assert_int_equal(truncate(path, 1000), 0);
	check_restores(&m);
	remove_file(&m, "identity.json");
	check_restores(&m);
	mem_free(path);
	member_close(&m);
}

static void
it_has_no_payload(void **state)
{
	struct rk_error err;
	struct rk_saved *s;
	struct member m;
	int fd;

	(void)state;
	start(&m, 0);
	fd = open(m.dir, O_RDONLY | O_CLOEXEC);
	assert_int_equal(rk_saved_open(fd, m.dir, &s, &err), RK_OK);
	assert_string_equal(rk_saved_info(s)->snapshot.id, "60-1");
	assert_string_equal(rk_saved_info(s)->cluster, m.identity.cluster);
	assert_int_equal(rk_saved_read(s, nullptr, nullptr, &err), RK_USAGE);
	rk_saved_close(s);
	close(fd);
	member_close(&m);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_entries_are_taken_over),
		cmocka_unit_test(a_replaced_log_is_left_out),
		cmocka_unit_test(what_is_missing_or_damaged_is_said),
		cmocka_unit_test(the_log_repairs_any_part_of_the_payload),
		cmocka_unit_test(it_has_no_payload),
	};

	return unit_run("restore_survivor", tests, LEN(tests));
}
