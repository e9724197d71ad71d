/* test_keep_fate.c - what becomes of an entry when the log is cut. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "member/retention/keep_fate.h"

#define DAY_MS UINT64_C(86400000)
#define NOW_MS (1000 * DAY_MS)

/* The line of the entry that is judged. */
#define AT 100

/* Read the lines of a setting, which are separated by blanks. */
static struct keep_setting
setting_of(const char *lines, struct keep_rules *rules)
{
	struct keep_setting s = {.rules = rules};
	char text[200], *rest = text, *line;
	struct rk_error err;

	rules->count = 0;
	snprintf(text, sizeof text, "%s", lines);
	while ((line = strsep(&rest, " ")) != nullptr)
		assert_int_equal(
			strchr(line, '=') != nullptr
				? keep_rule_read(line,
						 &rules->items[rules->count++],
						 &err)
				: keep_limits_read(line, &s.size_bytes,
						   &s.age_ms, &err),
			RK_OK);
	return s;
}

enum circumstance {
	REQUESTED = 1,
	TOO_LARGE = 2, /* The entry is among those beyond the size. */
	AGED = 4,      /* Its place shows that it has the shortest age. */
	DUPLICATE = 8,
	SETTLED = 16, /* A failed job that was dropped or retried. */
};

static const struct row {
	const char *setting;
	const char *key;
	int age_days;
	unsigned circumstances;
	enum keep_fate fate;
} rows[] = {
	{"logs/*=30d,20GiB", "logs/a", 30, 0, KEEP_STAYS},
	{"logs/*=30d,20GiB", "logs/a", 31, 0, KEEP_GOES_BY_AGE},
	{"logs/*=30d,20GiB", "logs/a", 1, TOO_LARGE, KEEP_GOES_BY_SIZE},
	{"logs/*=30d,20GiB", "logs/a", 1, REQUESTED, KEEP_GOES_ON_REQUEST},
	{"logs/*=30d,20GiB", "orders", 900, TOO_LARGE | AGED, KEEP_STAYS},
	{"logs/*=30d,20GiB", "", 900, TOO_LARGE | AGED, KEEP_STAYS},
	{"logs/*=30d,20GiB", "orders", 1, DUPLICATE, KEEP_GOES_AS_NO_ORIGINAL},

	/* The line without a key applies to the entries without a rule. */
	{"1d a=forever", "", 2, 0, KEEP_GOES_BY_AGE},
	{"1d a=forever", "b", 2, 0, KEEP_GOES_BY_AGE},
	{"1d a=forever", "a", 900, AGED, KEEP_STAYS},
	{"1GiB a=forever", "b", 1, TOO_LARGE, KEEP_GOES_BY_SIZE},
	{"1GiB a=forever", "a", 1, TOO_LARGE, KEEP_STAYS},

	/* The most specific rule applies. */
	{"a/*=2d a/b/*=4d a/b/c=6d", "a/x", 3, 0, KEEP_GOES_BY_AGE},
	{"a/*=2d a/b/*=4d a/b/c=6d", "a/b/x", 3, 0, KEEP_STAYS},
	{"a/*=2d a/b/*=4d a/b/c=6d", "a/b/c", 5, 0, KEEP_STAYS},
	{"a/*=2d a/b/*=4d a/b/c=6d", "a/b/c", 7, 0, KEEP_GOES_BY_AGE},

	/* The place of an entry refutes a time in the future, but only for the
	 * shortest age. */
	{"a=1d b=2d", "a", -300, AGED, KEEP_GOES_BY_AGE},
	{"a=1d b=2d", "a", -300, 0, KEEP_STAYS},
	{"a=1d b=2d", "b", -300, AGED, KEEP_STAYS},

	/* An operator's request. */
	{"a=30d", "a", 1, REQUESTED, KEEP_STAYS},
	{"a=30d", "a", 31, REQUESTED, KEEP_GOES_BY_AGE},
	{"a=30d", "b", 1, REQUESTED, KEEP_GOES_ON_REQUEST},
	{"a=30d", "", 1, REQUESTED, KEEP_GOES_ON_REQUEST},
	{"1GiB a=30d", "b", 1, REQUESTED, KEEP_GOES_ON_REQUEST},
	{"logs/*=30d,1GiB", "b", 900, REQUESTED | TOO_LARGE, KEEP_STAYS},
	{"logs/*=30d,1GiB", "", 900, REQUESTED, KEEP_STAYS},
	{"logs/*=30d,1GiB", "@lock/a", 1, REQUESTED, KEEP_GOES_AS_BOOKKEEPING},
	{"logs/*=30d,1GiB 90d", "b", 90, REQUESTED, KEEP_STAYS},
	{"logs/*=30d,1GiB 90d", "b", 91, REQUESTED, KEEP_GOES_BY_AGE},
	{"logs/*=30d,1GiB 1GiB", "b", 1, REQUESTED, KEEP_GOES_ON_REQUEST},

	/* raftkit's own records. */
	{"logs/*=30d", "@lock/a", 1, 0, KEEP_GOES_AS_BOOKKEEPING},
	{"*=forever", "@lock/a", 1, 0, KEEP_GOES_AS_BOOKKEEPING},
	{"@once/*=365d", "@once/a", 100, REQUESTED, KEEP_STAYS},
	{"logs/*=30d", "g/failed/7", 900, 0, KEEP_STAYS},
	{"logs/*=30d", "g/failed/7", 1, SETTLED, KEEP_GOES_AS_BOOKKEEPING},
	{"logs/*=30d g/failed/*=9d", "g/failed/7", 9, SETTLED, KEEP_STAYS},
};

static void
each_entry_has_its_fate(void **state)
{
	struct keep_rules rules;
	const struct row *r;

	(void)state;
	for (r = rows; r < rows + LEN(rows); r++) {
		const unsigned is = r->circumstances;
		const struct keep_setting s = setting_of(r->setting, &rules);
		const struct keep_entry e = {
			.at = AT,
			.key = slice_of(r->key),
			.time_ms = (uint64_t)(1000 - r->age_days) * DAY_MS,
			.is_original = (is & DUPLICATE) == 0,
			.is_settled_job = (is & SETTLED) != 0};
		const struct keep_moment m = {
			.is_requested = (is & REQUESTED) != 0,
			.now_ms = NOW_MS,
			.aged = (is & AGED) != 0 ? AT + 1 : AT,
			.within_size = (is & TOO_LARGE) != 0 ? AT + 1 : AT};

		if (keep_fate(&s, &e, &m) != r->fate)
			fail_msg("row %td (%s, key '%s'): fate %d, not %d",
				 r - rows, r->setting, r->key,
				 keep_fate(&s, &e, &m), r->fate);
	}
}

static const struct promise {
	const char *setting;
	const char *keys; /* Null: all entries. */
	uint64_t age_ms;
} promises[] = {
	{"logs/*=30d,20GiB", "orders", KEEP_NEVER},
	{"logs/*=30d,20GiB", "orders/*", KEEP_NEVER},
	{"logs/*=30d,20GiB", "logs/a", 0},
	{"logs/*=30d,20GiB", "l*", 0},
	{"logs/*=30d,20GiB", "*", 0},
	{"logs/*=30d,20GiB", nullptr, 0},
	{"logs/*=30d,20GiB", "@lock/*", 0},
	{"logs/*=30d,20GiB", "g/failed/*", 0},
	{"logs/*=30d,20GiB 90d", "orders", 90 * DAY_MS},
	{"logs/*=30d,20GiB 20GiB", "orders", 0},
	{"logs/*=30d", "orders", 0}, /* An operator may remove them. */
	{"logs/*=30d", "logs/a/*", 30 * DAY_MS},
	{"logs/*=30d", "logs*", 0},
	{"a/*=9d a/b/*=4d a/c=2d", "a/*", 2 * DAY_MS},
	{"a/*=9d a/b/*=4d a/c=2d", "a/b*", 4 * DAY_MS},
	{"a/*=9d a/c=2d,1GiB", "a/c*", 0},
	{"a/*=9d,1GiB a/c=2d", "a/c*", 0},
	{"a/*=9d,1GiB a/c=2d", "a/c", 2 * DAY_MS},
	{"a/*=9d a/b/*=4d a/c=2d", "a/*/x", 4 * DAY_MS},
	{"a/*=9d a/b/x=2d", "a/*/x", 2 * DAY_MS},
	{"logs/*=30d,20GiB", "*/x", 0},
	{"logs/*=30d,20GiB", "g/*/failed/*", 0},
	{"*=forever", "*", KEEP_NEVER},
	{"*=forever", nullptr,
	 0}, /* No rule names the entries without a key. */
	{"@once/*=5d,1GiB", nullptr, KEEP_NEVER},
};

static void
selection_stays_as_long_as_its_weakest_rule(void **state)
{
	const struct promise *p;
	struct key_pattern keys;
	struct keep_rules rules;
	struct rk_error err;

	(void)state;
	for (p = promises; p < promises + LEN(promises); p++) {
		const struct keep_setting s = setting_of(p->setting, &rules);

		if (p->keys != nullptr)
			assert_int_equal(
				key_pattern_read_glob(&keys, p->keys, &err),
				RK_OK);
		if (keep_fate_least_age_ms(&s, p->keys != nullptr
						       ? &keys
						       : nullptr) != p->age_ms)
			fail_msg("row %td (%s)", p - promises, p->setting);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_entry_has_its_fate),
		cmocka_unit_test(selection_stays_as_long_as_its_weakest_rule),
	};

	return unit_run("keep_fate", tests, LEN(tests));
}
