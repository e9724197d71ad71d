/* test_core_transfer.c - handing leadership over. */

#include "unit.h"

#include "cluster.h"
#include "lone.h"

/* M13 */
static void
leadership_is_handed_over_once_the_target_has_everything(void **state)
{
	struct lone *l = *state;

	lone_lead_on(l);
	lone_propose(l, 1);
	assert_int_equal(lone_transfer(l, 2), CORE_OK);
	assert_null(lone_sent(l, MESSAGE_TIMEOUT_NOW, 2)); /* Behind. */
	assert_int_equal(lone_propose(l, 1), CORE_BUSY);
	assert_int_equal(lone_transfer(l, 2), CORE_OK);
	assert_int_equal(lone_transfer(l, 3), CORE_BUSY);
	lone_ack(l, 2);
	assert_non_null(lone_sent(l, MESSAGE_TIMEOUT_NOW, 2));
	lone_persist(l); /* Once is enough. */
	assert_null(lone_sent(l, MESSAGE_TIMEOUT_NOW, 2));
}

static void
leadership_is_kept_when_the_target_is_none_or_dead(void **state)
{
	struct lone *l = *state;
	struct core_status status;

	assert_int_equal(lone_transfer(l, 2), CORE_NOT_LEADER);
	lone_lead_on(l);
	assert_int_equal(lone_transfer(l, 9), CORE_INVALID);
	assert_int_equal(lone_transfer(l, 1),
			 CORE_OK); /* To itself: nothing. */
	assert_int_equal(lone_propose(l, 1), CORE_OK);
	assert_int_equal(lone_transfer(l, 3), CORE_OK); /* It says nothing. */
	lone_persist(l);
	lone_ack(l, 2);
	lone_pass(l, l->settings.election_timeout_max_ms - 1);
	core_status(l->core, &status);
	assert_true(status.transferring);
	lone_pass(l, 1);
	core_status(l->core, &status);
	assert_false(status.transferring);
}

static void
leadership_moves_at_once_and_skips_the_pre_vote(void **state)
{
	struct cluster *k = cluster_new_begun(3, 3);

	(void)state;
	cluster_propose(k, 1, 5);
	cluster_step(
		k, 1,
		(struct event){.type = EVENT_TRANSFER, .as.transfer_to = 3});
	cluster_settle(k); /* No time passes. */
	assert_int_equal(cluster_leader(k), 3);
	assert_int_equal(core_role(cluster_core(k, 1)), ROLE_FOLLOWER);
	cluster_step(k, 3, (struct event){.type = EVENT_TRANSFER});
	cluster_settle(k);
	assert_int_not_equal(cluster_leader(k), 3);
	assert_int_not_equal(cluster_leader(k), 0);
	cluster_end(k);
}

static void
change_is_refused_while_leadership_is_handed_over(void **state)
{
	struct lone *l = *state;

	lone_lead_on(l);
	assert_int_equal(lone_transfer(l, 3), CORE_OK);
	assert_int_equal(lone_configure(l, 12, 0), CORE_BUSY);
}

/* M8: the target would lack the entry, and lose the votes of who has it. */
static void
joint_phase_is_not_left_while_the_target_may_win(void **state)
{
	struct lone *l = *state;
	struct core_status status;

	lone_lead_on(l);
	lone_ack(l, 3);
	assert_int_equal(lone_configure(l, 1234, 0), CORE_OK);
	assert_int_equal(lone_transfer(l, 2), CORE_OK);
	l->now_ms++;
	lone_ack(l, 2);
	assert_non_null(lone_sent(l, MESSAGE_TIMEOUT_NOW, 2));
	lone_persist(l);
	lone_ack(l, 3);
	core_status(l->core, &status);
	assert_int_equal(status.commit, 2);
	assert_int_equal(status.last.index, 2);
	assert_int_not_equal(l->effects.deadline_ms, l->now_ms);
	/* It did not. */
	lone_pass(l, l->settings.election_timeout_max_ms - 1);
	core_status(l->core, &status);
	assert_int_equal(status.last.index, 3);
	assert_int_equal(status.configuration.configuration.old.count, 0);
}

static void
leadership_goes_to_one_that_is_heard(void **state)
{
	struct lone *l = *state;

	lone_lead_on(l);
	lone_propose(l, 1);
	lone_persist(l);
	lone_ack(l, 2); /* 2 has everything, and ends. */
	lone_pass(l, l->settings.election_timeout_min_ms);
	lone_ack(l, 3);
	assert_int_equal(lone_transfer(l, 0), CORE_OK);
	lone_ack(l, 3);
	assert_non_null(lone_sent(l, MESSAGE_TIMEOUT_NOW, 3));
}

static void
leadership_goes_to_no_learner(void **state)
{
	struct lone *l = *state;

	lone_lead_on(l);
	lone_configure(l, 123, 4);
	lone_ack(l, 4);
	lone_ack(l, 3);
	lone_persist(l);
	/* 4 may be furthest, but has no vote. */
	assert_int_equal(lone_transfer(l, 4), CORE_INVALID);
	assert_int_equal(lone_transfer(l, 0), CORE_OK);
	assert_null(lone_sent(l, MESSAGE_TIMEOUT_NOW, 4));
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, lone_setup, lone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(leadership_is_handed_over_once_the_target_has_everything),
		TEST(leadership_is_kept_when_the_target_is_none_or_dead),
		cmocka_unit_test(
			leadership_moves_at_once_and_skips_the_pre_vote),
		TEST(change_is_refused_while_leadership_is_handed_over),
		TEST(joint_phase_is_not_left_while_the_target_may_win),
		TEST(leadership_goes_to_one_that_is_heard),
		TEST(leadership_goes_to_no_learner),
	};

	return unit_run("core_transfer", tests, LEN(tests));
}
