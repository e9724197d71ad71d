/* test_reader_keys.c - entries read offline by their keys. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "entry/line.h"
#include "member.h"
#include "raftkit_keys.h"
#include "sample.h"

/* What was read: `index:key=data` of each; a deletion has `!` instead. */
struct seen {
	char text[400];
	uint64_t left; /* Stop after so many. */
};

static bool
see(void *user, const struct rk_entry *entry)
{
	struct seen *s = user;
	size_t len = strlen(s->text);
	char key[RK_KEY_BYTES + 1] = "";

	rk_entry_key(entry, key);
	snprintf(s->text + len, sizeof s->text - len, "%" PRIu64 ":%s%c%.*s ",
		 entry->index, key, entry->type == RK_ENTRY_DELETE ? '!' : '=',
		 (int)entry->len, (const char *)entry->data);
	return --s->left > 0;
}

static void
reads(const char *path, const char *key, bool latest, unsigned types,
      const char *wanted)
{
	const struct rk_key_read keys = {.key = key, .latest = latest};
	const struct rk_read what = {.types = types};
	struct seen s = {.left = 100};
	struct rk_reader *r;
	struct rk_error err;

	assert_int_equal(rk_reader_open(path, &r, &err), RK_OK);
	assert_int_equal(rk_reader_read_keys(r, &what, &keys, see, &s, &err),
			 RK_OK);
	assert_string_equal(s.text, wanted);
	rk_reader_close(r);
}

/* Entries that are written together. */
struct group {
	struct bytes lines;
	rk_index count;
};

/* Add an entry. Data that are null delete the key; `was` makes it a copy. */
static void
add(struct group *g, const char *key, const char *data, uint64_t seq,
    rk_index was)
{
	const struct rk_entry entry = {
		.index = ++g->count,
		.term = 1,
		.type = data != nullptr ? RK_ENTRY_DATA : RK_ENTRY_DELETE,
		.session = seq != 0 ? "s" : nullptr,
		.seq = seq,
		.data = data,
		.len = data != nullptr ? strlen(data) : 0};
	const struct line_keyed keyed = {
		.key = {(const uint8_t *)key, strlen(key)}, .was = was};

	line_encode_keyed(&g->lines, &entry, key[0] != '\0' ? &keyed : nullptr);
}

/* A member whose log has these entries, which are released. */
static void
begin(struct member *m, struct group *g)
{
	member_init(m);
	member_append(m, &g->lines, g->count, 0);
	bytes_close(&g->lines);
}

static void
entries_have_a_table(const char *path)
{
	reads(path, nullptr, true, 0, "3:a \"=3 7:b/1=7 ");
	reads(path, "a \"", true, 0, "3:a \"=3 ");
	reads(path, "b/2", true, 0, "");
	reads(path, "b/*", true, 0, "7:b/1=7 ");
	reads(path, "b/*", false, 0, "4:b/1=4 5:b/2=5 7:b/1=7 ");
	reads(path, "b/2", false, 1U << RK_ENTRY_DELETE, "6:b/2! ");
	reads(path, nullptr, false, 0,
	      "1:a \"=1 2:=2 3:a \"=3 4:b/1=4 5:b/2=5 7:b/1=7 ");
}

/* A repeat does not change the table, whether it is known from the history or
 * from the sessions. */
static void
table_is_the_same_from_log_history_and_snapshot(void **state)
{
	struct group g = {};
	struct member m;
	char *saved;

	(void)state;
	add(&g, "a \"", "1", 0, 0);
	add(&g, "", "2", 0, 0);
	add(&g, "a \"", "3", 1, 0);
	add(&g, "b/1", "4", 0, 0);
	add(&g, "b/2", "5", 0, 0);
	add(&g, "b/2", nullptr, 0, 0);
	add(&g, "b/1", "7", 2, 0);
	add(&g, "a \"", "3", 1, 0);
	begin(&m, &g);
	entries_have_a_table(m.dir);
	member_apply(&m, 4);
	entries_have_a_table(m.dir);
	member_apply(&m, 8);
	entries_have_a_table(m.dir);
	member_snapshot(&m, 1);
	saved = sample_path(m.dir, "saved");
	member_save(&m, saved);
	entries_have_a_table(saved);
	mem_free(saved);
	member_close(&m);
}

/* Its original may be forgotten by then. */
static void
copy_is_shown_as_its_original_and_only_in_the_table(void **state)
{
	struct group g = {};
	struct member m;

	(void)state;
	add(&g, "a", "1", 0, 0);
	add(&g, "b", "2", 0, 0);
	add(&g, "a", "1", 0, 1);
	begin(&m, &g);
	reads(m.dir, nullptr, true, 0, "1:a=1 2:b=2 ");
	reads(m.dir, nullptr, false, 0, "1:a=1 2:b=2 ");
	member_apply(&m, 3);
	reads(m.dir, nullptr, true, 0, "1:a=1 2:b=2 ");
	reads(m.dir, nullptr, false, 0, "1:a=1 2:b=2 ");
	member_close(&m);
}

static bool
never_idle(void *user)
{
	struct seen *s = user;

	return s->left > 0;
}

static void
followed_table_has_only_what_is_applied(void **state)
{
	const struct rk_key_read latest = {.latest = true};
	const struct rk_read what = {.follow = true};
	struct seen s = {.left = 1};
	struct rk_reader *r;
	struct rk_error err;
	struct group g = {};
	struct member m;

	(void)state;
	add(&g, "a", "1", 0, 0);
	add(&g, "a", "2", 0, 0);
	begin(&m, &g);
	member_apply(&m, 1);
	assert_int_equal(rk_reader_open(m.dir, &r, &err), RK_OK);
	assert_int_equal(rk_reader_follow_keys(r, &what, &latest, see,
					       never_idle, &s, &err),
			 RK_OK);
	assert_string_equal(s.text, "1:a=1 ");
	rk_reader_close(r);
	member_close(&m);
}

static void
wrong_pattern_is_refused(void **state)
{
	const struct rk_key_read keys = {.key = "a**b"};
	const struct rk_read what = {};
	struct seen s = {.left = 1};
	struct rk_reader *r;
	struct rk_error err;
	struct member m;

	(void)state;
	member_init(&m);
	assert_int_equal(rk_reader_open(m.dir, &r, &err), RK_OK);
	assert_int_equal(rk_reader_read_keys(r, &what, &keys, see, &s, &err),
			 RK_USAGE);
	rk_reader_close(r);
	member_close(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			table_is_the_same_from_log_history_and_snapshot),
		cmocka_unit_test(
			copy_is_shown_as_its_original_and_only_in_the_table),
		cmocka_unit_test(followed_table_has_only_what_is_applied),
		cmocka_unit_test(wrong_pattern_is_refused),
	};

	return unit_run("reader_keys", tests, LEN(tests));
}
