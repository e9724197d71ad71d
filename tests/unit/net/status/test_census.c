/* test_census.c - whose answer describes the members. */

#include "unit.h"

#include <stdio.h>

#include "net/status/census_parts.h"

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

/* Whether the result has member 3, which answers as `role` and which the answer
 * of member 2 as `own_role` does not list. */
static bool
has_unlisted(bool adds_repairing, const char *own_role, const char *role)
{
	char json[] = "{}";
	struct query own = answer(2, own_role, 2, 10, "12");
	struct query other = answer(3, role, 2, 5, "13");
	struct census s = {.options.adds_repairing = adds_repairing,
			   .queries = {&own, &other},
			   .count = 2};
	struct rk_cluster_status *status;
	struct rk_error err;
	bool has_it;

	own.json = other.json = json;
	other.member.voter = true;
	assert_int_equal(census_result(&s, &status, &err), RK_OK);
	has_it = status->count == 3;
	assert_int_equal(status->members[status->count - 1].id, has_it ? 3 : 2);
	assert_false(status->members[status->count - 1].voter);
	rk_cluster_status_free(status);
	json_decref(other.root);
	json_decref(own.root);
	return has_it;
}

static void
repairing_members_hear_one_another_although_unlisted(void **state)
{
	(void)state;
	assert_true(has_unlisted(true, "repairing", "repairing"));
	assert_false(has_unlisted(false, "repairing", "repairing"));
	/* Either of these may mean that member 3 was removed. */
	assert_false(has_unlisted(true, "follower", "repairing"));
	assert_false(has_unlisted(true, "repairing", "follower"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(source_is_no_follower_with_an_older_log),
		cmocka_unit_test(source_is_no_follower_that_omits_an_answer),
		cmocka_unit_test(
			repairing_members_hear_one_another_although_unlisted),
	};

	return unit_run("census", tests, LEN(tests));
}
