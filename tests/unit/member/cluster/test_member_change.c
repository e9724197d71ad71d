/* test_member_change.c - from a spec to a membership. */

#include "unit.h"

#include <string.h>

#include "core/configuration.h"
#include "member/cluster/member_change.h"

#define ONE "0123456789abcdef"
#define TWO "fedcba9876543210"

/* Voters 1, 2, 3; 3 is known as ONE. */
static struct membership
three(void)
{
	struct membership m = {.sets.voters = {.count = 3, .ids = {1, 2, 3}}};

	assert_true(addresses_set(&m.addresses, 1, "http://h:1"));
	assert_true(addresses_set(&m.addresses, 2, "http://h:2"));
	assert_true(addresses_set(&m.addresses, 3, "http://h:3"));
	addresses_set_incarnation(&m.addresses, 3, ONE);
	return m;
}

static struct change_spec
add(rk_id id, const char *url, const char *incarnation)
{
	struct change_spec w = {
		.type = CHANGE_ADD, .id = id, .kind = MEMBER_JOINING};

	memcpy(w.url, url, strlen(url) + 1);
	memcpy(w.incarnation, incarnation, strlen(incarnation) + 1);
	return w;
}

static void
expect(struct change_spec w, enum rk_code code, bool changed,
       struct membership *then)
{
	struct membership now = three();
	struct rk_error err;
	bool is_changed;

	assert_int_equal(member_change(&now, &w, then, &is_changed, &err),
			 code);
	assert_int_equal(is_changed, changed);
}

static void
add_makes_a_learner_that_waits_for_its_vote(void **state)
{
	struct membership then;

	(void)state;
	expect(add(4, "http://h:4", TWO), RK_OK, true, &then);
	assert_int_equal(member_change_kind(&then, 4), MEMBER_JOINING);
	assert_string_equal(addresses_member(&then.addresses, 4)->incarnation,
			    TWO);
	assert_int_equal(then.sets.voters.count, 3);
}

static void
add_of_a_member_changes_nothing(void **state)
{
	struct membership then;

	(void)state;
	expect(add(3, "http://h:3", ""), RK_OK, false, &then);
	expect(add(3, "http://h:3", ONE), RK_OK, false, &then);
}

static void
learner_cannot_promote_itself(void **state)
{
	const struct change_spec own = add(4, "http://h:4", TWO);
	struct change_spec w = add(4, "http://h:4", "");
	struct membership added, heard, then;
	struct rk_error err;
	bool is_changed;

	(void)state;
	w.kind = MEMBER_LEARNER;
	expect(w, RK_OK, true, &added);
	assert_int_equal(member_change(&added, &own, &heard, &is_changed, &err),
			 RK_OK);
	assert_int_equal(member_change_kind(&heard, 4), MEMBER_LEARNER);
	assert_int_equal(member_change(&heard, &own, &then, &is_changed, &err),
			 RK_OK);
	assert_false(is_changed);
	w.kind = MEMBER_JOINING;
	assert_int_equal(member_change(&heard, &w, &then, &is_changed, &err),
			 RK_OK);
	assert_int_equal(member_change_kind(&then, 4), MEMBER_JOINING);
}

static void
add_moves_only_the_same_incarnation(void **state)
{
	struct membership then;

	(void)state;
	expect(add(3, "http://h:9", ONE), RK_OK, true, &then);
	assert_string_equal(addresses_find(&then.addresses, 3), "http://h:9");
	expect(add(3, "http://h:9", ""), RK_REJECTED, false, &then);
	expect(add(3, "http://h:3", TWO), RK_REJECTED, false, &then);
	expect(add(4, "http://h:3", TWO), RK_REJECTED, false, &then);
}

static void
remove_forgets_address_and_incarnation(void **state)
{
	struct change_spec w = {.type = CHANGE_REMOVE, .id = 3};
	struct membership then;

	(void)state;
	expect(w, RK_OK, true, &then);
	assert_int_equal(member_change_kind(&then, 3), MEMBER_NONE);
	assert_null(addresses_member(&then.addresses, 3));
	w.id = 9;
	expect(w, RK_OK, false, &then);
}

static void
remove_spares_another_incarnation(void **state)
{
	struct change_spec w = {
		.type = CHANGE_REMOVE, .id = 3, .incarnation = TWO};
	struct membership then;

	(void)state;
	expect(w, RK_REJECTED, false, &then);
	w.id = 2; /* Of which none is recorded: it is new. */
	expect(w, RK_REJECTED, false, &then);
	w.id = 9;
	expect(w, RK_OK, false, &then);
	w = (struct change_spec){
		.type = CHANGE_REMOVE, .id = 3, .incarnation = ONE};
	expect(w, RK_OK, true, &then);
}

static void
record_leaves_what_is_known(void **state)
{
	struct change_spec w = {.type = CHANGE_RECORD};
	struct membership then;

	(void)state;
	assert_true(addresses_set(&w.members, 2, "http://h:2"));
	assert_true(addresses_set(&w.members, 3, "http://h:3"));
	addresses_set_incarnation(&w.members, 2, TWO);
	addresses_set_incarnation(&w.members, 3, TWO);
	expect(w, RK_OK, true, &then);
	assert_string_equal(addresses_member(&then.addresses, 2)->incarnation,
			    TWO);
	assert_string_equal(addresses_member(&then.addresses, 3)->incarnation,
			    ONE);
}

static void
record_follows_a_version_up_and_down(void **state)
{
	struct change_spec w = {.type = CHANGE_RECORD};
	struct membership now = three(), then;
	struct rk_error err;
	static const uint64_t said[] = {4, 1};
	bool changed;
	size_t i;

	(void)state;
	assert_true(addresses_set(&w.members, 2, "http://h:2"));
	for (i = 0; i < LEN(said); i++) {
		addresses_set_knows(&w.members, 2, said[i]);
		assert_int_equal(member_change(&now, &w, &then, &changed, &err),
				 RK_OK);
		assert_true(changed);
		now = then;
		assert_int_equal(addresses_member(&now.addresses, 2)->knows,
				 said[i]);
		assert_int_equal(member_change(&now, &w, &then, &changed, &err),
				 RK_OK);
		assert_false(changed);
	}
}

static void
the_quorum_must_be_up(void **state)
{
	const struct id_set two = {.count = 2, .ids = {2, 1}};
	const struct id_set one = {.count = 1, .ids = {1}};
	struct membership m = three();
	struct rk_error err;

	(void)state;
	assert_int_equal(member_change_check(&m, &two, &err), RK_OK);
	assert_int_equal(member_change_check(&m, &one, &err), RK_REJECTED);
}

static void
forget_keeps_fewer_entries_and_raises_the_version(void **state)
{
	struct change_spec w = {.type = CHANGE_FORGET,
				.kept = {.index = 9, .offset = 900}};
	struct membership now = three(), then;
	struct rk_error err;
	bool changed;

	(void)state;
	expect(w, RK_OK, true, &then);
	assert_int_equal(then.addresses.kept.index, 9);
	assert_int_equal(then.addresses.kept.offset, 900);
	assert_int_equal(then.addresses.version, VERSION_FORGETS);

	now.addresses.kept.index = 9;
	assert_int_equal(member_change(&now, &w, &then, &changed, &err), RK_OK);
	assert_false(changed);
	w.kept.index = 8;
	assert_int_equal(member_change(&now, &w, &then, &changed, &err), RK_OK);
	assert_false(changed);
	assert_int_equal(then.addresses.kept.index, 9);
}

static void
no_other_change_brings_back_what_is_forgotten(void **state)
{
	struct change_spec specs[] = {
		add(4, "http://h:4", TWO),
		{.type = CHANGE_ASSIGN, .id = 2, .kind = MEMBER_LEARNER},
		{.type = CHANGE_REMOVE, .id = 2},
		{.type = CHANGE_SET},
		{.type = CHANGE_RECORD},
	};
	struct membership now = three(), then;
	struct rk_error err;
	bool changed;
	size_t i;

	(void)state;
	now.addresses.version = 3;
	now.addresses.kept = (struct beginning){9, 900, 7};
	assert_true(addresses_set(&specs[3].members, 1, "http://h:1"));
	assert_true(addresses_set(&specs[4].members, 1, "http://h:1"));
	addresses_set_incarnation(&specs[4].members, 1, TWO);
	for (i = 0; i < LEN(specs); i++) {
		assert_int_equal(
			member_change(&now, &specs[i], &then, &changed, &err),
			RK_OK);
		assert_true(changed);
		assert_int_equal(then.addresses.version, 3);
		assert_memory_equal(&then.addresses.kept, &now.addresses.kept,
				    sizeof then.addresses.kept);
	}
}

/* A letter for each member: D is a data member and W a witness with a vote, in
 * lower case without; - is no member. Adds the witnesses to `witnesses`. */
static struct membership
members_of(const char *letters, struct id_set *witnesses)
{
	struct membership m = {.sets.voters.count = 0};
	char url[] = "http://h:0";
	rk_id id;

	for (id = 1; letters[id - 1] != '\0'; id++) {
		char letter = letters[id - 1];

		if (letter == '-')
			continue;
		url[sizeof url - 2] = (char)('0' + id);
		assert_true(addresses_set(&m.addresses, id, url));
		id_set_add(letter < 'a' ? &m.sets.voters : &m.sets.learners,
			   id);
		if (letter == 'W' || letter == 'w')
			id_set_add(witnesses, id);
	}
	return m;
}

static void
each_majority_has_a_data_member(void **state)
{
	static const char *const cases[][3] = {
		{"DD-", "DDw", nullptr},
		{"DDw", "DDW", nullptr},
		{"D--", "D-w", nullptr},
		{"Ddw", "DdW", "needs two data members"},
		{"DDW", "D-W", nullptr},
		{"D-W", "DdW", nullptr},
		{"D-W", "--W", "only a witness"},
		{"DdW", "ddW", "only a witness"},
		{"DDW-", "DDWw", "member 3 is a witness already"},
		{"DDWw", "DDWW", "member 3 is a witness already"},
		{"DDWw", "DD-W", nullptr},
		{"DDWW", "DDW-", nullptr},
	};
	struct membership now, then;
	struct rk_error err;
	enum rk_code rc;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(cases); i++) {
		struct id_set witnesses = {};

		now = members_of(cases[i][0], &witnesses);
		then = members_of(cases[i][1], &witnesses);
		rc = member_change_check_witness(&now, &then, &witnesses, &err);
		if (cases[i][2] == nullptr
			    ? rc != RK_OK
			    : rc != RK_REJECTED ||
				      strstr(err.text, cases[i][2]) == nullptr)
			fail_msg("%s to %s: %s", cases[i][0], cases[i][1],
				 rc ? err.text : "allowed");
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(add_makes_a_learner_that_waits_for_its_vote),
		cmocka_unit_test(add_of_a_member_changes_nothing),
		cmocka_unit_test(learner_cannot_promote_itself),
		cmocka_unit_test(add_moves_only_the_same_incarnation),
		cmocka_unit_test(remove_forgets_address_and_incarnation),
		cmocka_unit_test(remove_spares_another_incarnation),
		cmocka_unit_test(record_leaves_what_is_known),
		cmocka_unit_test(record_follows_a_version_up_and_down),
		cmocka_unit_test(the_quorum_must_be_up),
		cmocka_unit_test(each_majority_has_a_data_member),
		cmocka_unit_test(
			forget_keeps_fewer_entries_and_raises_the_version),
		cmocka_unit_test(no_other_change_brings_back_what_is_forgotten),
	};

	return unit_run("member_change", tests, LEN(tests));
}
