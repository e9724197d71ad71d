/* test_states.c - how far the members have saved the states of their machines.
 */

#include "unit.h"

#include "member/node/node.h"

#define NO_MACHINE LIMIT_NUMBER

/* Member 1, which leads, with 4 as a learner. */
static struct node *
leader(struct configuration c)
{
	struct core_start start = {.hard_state = {.term = 7, .vote = 1},
				   .initial = c};
	struct node *n = mem_alloc(1, sizeof *n);
	struct core_settings settings;

	core_settings_init(&settings);
	settings.id = n->self.id = 1;
	n->core = core_new(&settings, &start);
	return n;
}

static struct node *
leader_of_three(void)
{
	return leader(
		(struct configuration){.voters = {.count = 3, .ids = {1, 2, 3}},
				       .learners = {.count = 1, .ids = {4}}});
}

static void
end(struct node *n)
{
	core_free(n->core);
	mem_free(n);
}

static void
hear(struct node *n, rk_id from, rk_index saved)
{
	states_heard(n, &(struct peer_message){.message.from = from,
					       .saved = saved});
}

static void
entries_are_needed_until_a_majority_has_saved(void **state)
{
	struct node *n = leader_of_three();
	struct rk_error err;

	(void)state;
	n->self.saved = 500;
	assert_int_equal(states_saved(n), 0);
	hear(n, 2, 100);
	hear(n, 4, 500); /* A learner is no voter. */
	assert_int_equal(states_saved(n), 100);
	assert_int_equal(states_need(n, 100, &err), RK_OK);
	assert_int_equal(n->self.to_forget, 0);
	assert_int_equal(states_need(n, 199, &err), RK_REJECTED);
	assert_int_equal(n->self.to_forget, 199); /* All are asked to save. */
	assert_string_equal(err.text, "members 2, 3: the machine's state is "
				      "not saved up to entry 199 yet");
	assert_string_equal(err.hint, "try again soon; entries before 101 can "
				      "be forgotten now");
	hear(n, 3, 300);
	assert_int_equal(states_saved(n), 300);
	assert_int_equal(states_need(n, 199, &err), RK_OK);
	end(n);
}

static void
both_majorities_of_a_joint_configuration_count(void **state)
{
	struct node *n = leader(
		(struct configuration){.voters = {.count = 3, .ids = {1, 2, 3}},
				       .old = {.count = 3, .ids = {1, 4, 5}}});

	(void)state;
	n->self.saved = 500;
	hear(n, 2, 400);
	hear(n, 3, 400);
	assert_int_equal(states_saved(n), 0);
	hear(n, 5, 300);
	assert_int_equal(states_saved(n), 300);
	end(n);
}

static void
new_leader_has_to_hear_it_again(void **state)
{
	struct node *n = leader_of_three();

	(void)state;
	n->self.saved = 500;
	hear(n, 2, 400);
	hear(n, 3, 400);
	assert_int_equal(states_saved(n), 400);
	n->states.term--;
	assert_int_equal(states_saved(n), 0);
	hear(n, 3, 200);
	assert_int_equal(states_saved(n), 200);
	end(n);
}

static void
only_members_with_a_machine_count(void **state)
{
	struct node *n = leader_of_three();

	(void)state;
	n->self.saved = NO_MACHINE;
	assert_false(states_exist(n));
	assert_int_equal(states_saved(n), NO_MACHINE);
	hear(n, 2, NO_MACHINE);
	hear(n, 3, 100);
	assert_true(states_exist(n));
	assert_int_equal(states_saved(n), 100);
	/* Of two, both are a majority. */
	hear(n, 2, 50);
	assert_int_equal(states_saved(n), 50);
	end(n);
}

static void
silent_voter_does_not_matter_if_only_a_learner_has_a_machine(void **state)
{
	struct node *n = leader_of_three();

	(void)state;
	n->self.saved = NO_MACHINE;
	hear(n, 2, NO_MACHINE);
	hear(n, 4, 100);
	assert_true(states_exist(n));
	assert_int_equal(states_saved(n), NO_MACHINE);
	assert_false(states_are_known(n));
	hear(n, 3, NO_MACHINE);
	assert_true(states_are_known(n));
	end(n);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(entries_are_needed_until_a_majority_has_saved),
		cmocka_unit_test(
			both_majorities_of_a_joint_configuration_count),
		cmocka_unit_test(new_leader_has_to_hear_it_again),
		cmocka_unit_test(only_members_with_a_machine_count),
		cmocka_unit_test(
			silent_voter_does_not_matter_if_only_a_learner_has_a_machine),
	};

	return unit_run("states", tests, LEN(tests));
}
