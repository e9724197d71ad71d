/* test_versions.c - which version of the cluster all members know. */

#include "unit.h"

#include <string.h>

#include "member/cluster/members.h"
#include "member/cluster/members_parts.h"
#include "member/cluster/versions.h"
#include "member/node/node.h"

/* Member 1, which leads 2 and 3, with 4 and 5 as learners. An older leader has
 * heard all of them before. */
static struct node *
leader(void)
{
	struct core_start start = {
		.hard_state = {.term = 7, .vote = 1},
		.initial = {.voters = {.count = 3, .ids = {1, 2, 3}},
			    .learners = {.count = 2, .ids = {4, 5}}}};
	struct node *n = mem_alloc(1, sizeof *n);
	struct core_settings settings;
	rk_id id;

	core_settings_init(&settings);
	settings.id = n->self.id = 1;
	n->members = members_new();
	n->core = core_new(&settings, &start);
	for (id = 1; id <= 5; id++) {
		assert_true(addresses_set(&n->addresses, id, "http://h:1"));
		addresses_set_incarnation(&n->addresses, id,
					  "0123456789abcdef");
	}
	return n;
}

static void
end(struct node *n)
{
	core_free(n->core);
	members_free(n->members);
	mem_free(n);
}

static void
hear_all(struct node *n, uint64_t known)
{
	rk_id id;

	for (id = 2; id <= 5; id++)
		versions_note(n, id, known);
}

static void
who_has_not_been_heard_may_be_old(void **state)
{
	struct node *n = leader();
	rk_id oldest;

	(void)state;
	assert_int_equal(versions_usable(n, &oldest), 1);
	assert_int_equal(oldest, 2);
	hear_all(n, CLUSTER_VERSION);
	assert_int_equal(versions_usable(n, &oldest), CLUSTER_VERSION);
	assert_int_equal(oldest, 0);
	end(n);
}

static void
an_older_learner_counts_and_is_named(void **state)
{
	struct node *n = leader();
	rk_id oldest;

	(void)state;
	hear_all(n, CLUSTER_VERSION + 1); /* More than we know. */
	versions_note(n, 5, 1);
	assert_int_equal(versions_usable(n, &oldest), 1);
	assert_int_equal(oldest, 5);
	versions_note(n, 5, CLUSTER_VERSION);
	assert_int_equal(versions_usable(n, &oldest), CLUSTER_VERSION);
	assert_int_equal(oldest, 0);
	end(n);
}

static void
what_was_said_in_another_term_is_forgotten(void **state)
{
	struct node *n = leader();
	rk_id oldest;

	(void)state;
	hear_all(n, CLUSTER_VERSION);
	n->members->versions.term--;
	assert_int_equal(versions_usable(n, &oldest), 1);
	versions_note(n, 2, CLUSTER_VERSION);
	assert_int_equal(versions_usable(n, &oldest), 1);
	assert_int_equal(oldest, 3);
	end(n);
}

static void
a_member_that_left_says_nothing_of_the_next_one(void **state)
{
	struct node *n = leader();

	(void)state;
	versions_note(n, 2, 1);
	versions_note(n, 3, CLUSTER_VERSION);
	versions_left(n, 2);
	assert_int_equal(versions_reported(n, 2), 0);
	assert_int_equal(versions_reported(n, 3), CLUSTER_VERSION);
	addresses_remove(&n->addresses, 2);
	versions_note(n, 2, 1); /* A late answer. */
	assert_int_equal(versions_reported(n, 2), 0);
	end(n);
}

static void
a_silent_member_has_the_version_that_is_recorded(void **state)
{
	struct node *n = leader();
	rk_id oldest;

	(void)state;
	for (rk_id id = 2; id <= 5; id++)
		addresses_set_knows(&n->addresses, id, VERSION_KEYS);
	assert_int_equal(versions_usable(n, &oldest), VERSION_KEYS);
	versions_note(n, 4, 1); /* It has gone back. */
	assert_int_equal(versions_usable(n, &oldest), 1);
	end(n);
}

static void
a_member_that_would_be_refused_holds_up_no_version(void **state)
{
	struct node *n = leader();

	(void)state;
	addresses_set_knows(&n->addresses, 3, VERSION_LEAST - 1);
	n->addresses.version = VERSION_KEYS;
	assert_true(versions_may_raise(n));
	n->addresses.version = CLUSTER_VERSION;
	assert_false(versions_may_raise(n));
	end(n);
}

static void
recorded_are(const struct node *n, const uint64_t knows[5])
{
	size_t i;

	for (i = 0; i < 5; i++)
		assert_int_equal(n->addresses.members[i].knows, knows[i]);
}

static void
upgraded_members_are_recorded_one_by_one(void **state)
{
	struct node *n = leader();

	(void)state;
	hear_all(n, 1);
	versions_left(n, 5);
	versions_record(n, &n->addresses);
	recorded_are(n, (uint64_t[]){CLUSTER_VERSION, 1, 1, 1, 0});
	versions_note(n, 3, CLUSTER_VERSION);
	versions_record(n, &n->addresses);
	recorded_are(n,
		     (uint64_t[]){CLUSTER_VERSION, 1, CLUSTER_VERSION, 1, 0});
	end(n);
}

static void
a_member_that_went_back_is_recorded_so(void **state)
{
	struct node *n = leader();

	(void)state;
	hear_all(n, CLUSTER_VERSION + 1);
	versions_record(n, &n->addresses);
	versions_note(n, 3, CLUSTER_VERSION);
	versions_record(n, &n->addresses);
	assert_int_equal(n->addresses.members[2].knows, CLUSTER_VERSION);
	assert_int_equal(n->addresses.members[3].knows, CLUSTER_VERSION + 1);
	end(n);
}

static void
a_member_that_is_too_old_is_refused(void **state)
{
	struct node *n = leader();
	struct rk_error err;

	(void)state;
	assert_int_equal(versions_accept(n, 2, 1, &err), RK_REJECTED);
	assert_int_equal(versions_accept(n, 3, 6, &err), RK_REJECTED);
	assert_non_null(strstr(err.text, "member 3 only knows version 6"));
	assert_int_equal(versions_accept(n, 3, 7, &err), RK_OK);
	end(n);
}

static void
a_member_that_never_started_does_not_count(void **state)
{
	struct node *n = leader();
	rk_id oldest;

	(void)state;
	hear_all(n, CLUSTER_VERSION);
	versions_left(n, 5);
	addresses_set_incarnation(&n->addresses, 5, "");
	assert_int_equal(versions_usable(n, &oldest), CLUSTER_VERSION);
	versions_note(n, 5, 1);
	assert_int_equal(versions_usable(n, &oldest), 1);
	assert_int_equal(oldest, 5);
	end(n);
}

static void
an_older_member_gets_no_vote_in_a_newer_cluster(void **state)
{
	struct membership before = {.sets.voters = {.count = 2, .ids = {1, 2}}};
	struct membership after = {
		.sets.voters = {.count = 3, .ids = {1, 2, 4}}};
	struct change_spec w = {.type = CHANGE_ASSIGN, .id = 4};
	struct node *n = leader();
	struct rk_error err;

	(void)state;
	versions_note(n, 2, 1);
	versions_note(n, 4, 4);
	assert_int_equal(versions_check(n, &w, &before, &after, &err),
			 RK_REJECTED);
	assert_string_equal(err.text, "the cluster needs version 7, and member "
				      "4 only knows version 4");
	versions_note(n, 4, VERSION_LEAST);
	assert_int_equal(versions_check(n, &w, &before, &after, &err), RK_OK);
	end(n);
}

static void
an_older_member_does_not_join_a_newer_cluster(void **state)
{
	struct membership m = {.sets.voters = {.count = 1, .ids = {1}}};
	struct change_spec w = {.type = CHANGE_ADD, .id = 4, .version = 1};
	struct node *n = leader();
	struct rk_error err;

	(void)state;
	/* Somebody else adds it: it says its version later. */
	assert_int_equal(versions_check(n, &w, &m, &m, &err), RK_OK);
	w.incarnation[0] = 'a';
	assert_int_equal(versions_check(n, &w, &m, &m, &err), RK_REJECTED);
	w.version = VERSION_LEAST;
	assert_int_equal(versions_check(n, &w, &m, &m, &err), RK_OK);
	end(n);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_has_not_been_heard_may_be_old),
		cmocka_unit_test(an_older_learner_counts_and_is_named),
		cmocka_unit_test(what_was_said_in_another_term_is_forgotten),
		cmocka_unit_test(
			a_member_that_left_says_nothing_of_the_next_one),
		cmocka_unit_test(
			a_silent_member_has_the_version_that_is_recorded),
		cmocka_unit_test(
			a_member_that_would_be_refused_holds_up_no_version),
		cmocka_unit_test(upgraded_members_are_recorded_one_by_one),
		cmocka_unit_test(a_member_that_went_back_is_recorded_so),
		cmocka_unit_test(a_member_that_is_too_old_is_refused),
		cmocka_unit_test(a_member_that_never_started_does_not_count),
		cmocka_unit_test(
			an_older_member_gets_no_vote_in_a_newer_cluster),
		cmocka_unit_test(an_older_member_does_not_join_a_newer_cluster),
	};

	return unit_run("versions", tests, LEN(tests));
}
