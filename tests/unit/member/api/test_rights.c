/* test_rights.c - the keys and entries of a client that has patterns. */

#include "unit.h"

#include <string.h>

#include "base/mem.h"
#include "entry/older_copy.h"
#include "member/api/rights.h"

#define LATER "@later/7/2026-11-23T07:12:13.794Z"

static void
patterns_match_keys_and_the_names_in_them(void **state)
{
	static const struct {
		const char *patterns, *key;
		bool has;
	} all[] = {
		{"web/*\n", "web/a/b", true},
		{"web/*\n", "web", false},
		{"web/*\n", "webs/a", false},
		{"web/*\n", "db/web/a", false},
		{"a\nweb\n", "web", true},
		{"a\nweb\n", "web/a", false},
		{"web/*\n", "@lock/web/a", true},
		{"web/*\n", "@once/@running/web/a", true},
		{"web/*\n", "@each/@workers/web/g/host", true},
		{"web/*\n", "@each-job/db/7", false},
		{"web/*\n", "@other/web/a", false},
		{"@lock/web\n", "@lock/web", true},
		{"@lock/web\n", "web", false},
		{"*\n", "@lock/a", true},
		{"*\n", "@head", false},
		{"*\n", "", false},
		{"web/*\n", LATER "/web/a", true},
		{"web/*\n", LATER "/db/a", false},
		{"*\n@*\n", LATER, false},
		{"@*\n", LATER "/db/a", false},
		{"@*\n", RK_KEPT_KEY, false},
	};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(all); i++) {
		if (rights_have_key(all[i].patterns, slice_of(all[i].key)) !=
		    all[i].has)
			fail_msg("%s: %s", all[i].key, all[i].patterns);
	}
}

/* Whether `patterns` allow the kept copy of an entry with this key. */
static bool
has_copy(const char *patterns, const char *key)
{
	struct rk_entry entry = {.index = 7,
				 .term = 1,
				 .type = RK_ENTRY_DATA,
				 .time_ms = 1,
				 .data = "x",
				 .len = 1};
	struct line_keyed keyed = {.key = slice_of(key)};
	struct bytes text = {}, data = {};
	struct rk_error err;
	struct line line;
	bool has;

	line_encode_keyed(&text, &entry, key[0] != '\0' ? &keyed : nullptr);
	assert_true(line_scan(text.data, text.len, true, &line));
	older_copy_encode(&line, &data);
	keyed = (struct line_keyed){.key = slice_of(RK_KEPT_KEY), .was = 7};
	entry.index = 9;
	entry.data = data.data;
	entry.len = data.len;
	text.len = 0;
	line_encode_keyed(&text, &entry, &keyed);
	assert_true(line_scan(text.data, text.len, true, &line));
	has = rights_allow_line(nullptr, patterns, &line, &err) == RK_OK;
	bytes_close(&text);
	bytes_close(&data);
	return has;
}

static void
kept_copy_belongs_to_the_key_of_its_original(void **state)
{
	(void)state;
	assert_true(has_copy("web/*\n", "web/a"));
	assert_false(has_copy("web/*\n@*\n", "db/a"));
	assert_false(has_copy("*\n@*\n", ""));
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(patterns_match_keys_and_the_names_in_them),
		cmocka_unit_test(kept_copy_belongs_to_the_key_of_its_original),
	};

	return unit_run("rights", tests, LEN(tests));
}
