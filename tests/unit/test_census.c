/* test_census.c - whose answer describes the members. */

#include "unit.h"

#include <stdio.h>

#include "wire/census_parts.h"

static struct query
answer(rk_id id, const char *role, rk_term last_term, rk_index last,
       const char *ids)
{
	struct query q = {.member = {.id = id, .term = 3, .last = last}};
	json_t *addresses = json_object();

	for (; *ids != '\0'; ids++)
		json_object_set_new(addresses, (char[]){*ids, '\0'},
				    json_string("url"));
	snprintf(q.member.role, sizeof q.member.role, "%s", role);
	q.root = json_pack("{s:s, s:I, s:o}", "cluster", "c", "last_term",
			   (json_int_t)last_term, "addresses", addresses);
	assert_non_null(q.root);
	return q;
}

/* Whether follower 4 is preferred to the repairing member 2 in the same term,
 * whose log ends at entry 10 of term 2 and lists members 1, 2 and 3. Each digit
 * of `ids` is a member that the follower lists. Member 1 is silent. */
static bool
is_preferred(rk_term last_term, rk_index last, const char *ids)
{
	struct query own = answer(2, "repairing", 2, 10, "123");
	struct query behind = answer(3, "follower", 1, 5, "123");
	struct query other = answer(4, "follower", last_term, last, ids);
	const struct census s = {.queries = {&own, &behind, &other},
				 .count = 3};
	const bool is_source = census_source(&s) == &other;

	json_decref(other.root);
	json_decref(behind.root);
	json_decref(own.root);
	return is_source;
}

static void
source_is_no_follower_with_an_older_log(void **state)
{
	(void)state;
	assert_false(is_preferred(2, 9, "1234"));
	assert_false(is_preferred(1, 11, "1234"));
	assert_true(is_preferred(2, 10, "1234"));
	assert_true(is_preferred(3, 9, "1234"));
}

static void
source_is_no_follower_that_omits_an_answer(void **state)
{
	(void)state;
	assert_false(is_preferred(2, 11, "124"));
	assert_false(is_preferred(2, 11, "134"));
	assert_true(is_preferred(2, 11, "234"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(source_is_no_follower_with_an_older_log),
		cmocka_unit_test(source_is_no_follower_that_omits_an_answer),
	};

	return unit_run("census", tests, LEN(tests));
}
