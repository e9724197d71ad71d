/* test_witness.c - what all data members have, and when a witness stands. */

#include "unit.h"

#include <stdlib.h>
#include <unistd.h>

#include "disk/store/snapshot.h"
#include "lone.h"
#include "member/cluster/diverged.h"
#include "member/cluster/members.h"
#include "member/node/node.h"
#include "member/storage/put_back.h"
#include "member/storage/torn.h"
#include "sample.h"

/* Member 1, whose core a test plays with. */
struct fixture {
	struct lone lone;
	struct node node;
};

static int
setup(void **state)
{
	*state = mem_alloc(1, sizeof(struct fixture));
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	lone_close(&f->lone);
	mem_free(f);
	return 0;
}

/* The log has three entries of term 1. `witness` 0: there is none. */
static struct node *
start(struct fixture *f, unsigned voters, rk_id learner, rk_id witness)
{
	struct node *n = &f->node;

	lone_init(&f->lone, voters);
	if (learner != 0)
		f->lone.start.initial.learners =
			(struct id_set){.count = 1, .ids = {learner}};
	lone_log(&f->lone, "111");
	lone_start(&f->lone);
	n->core = f->lone.core;
	n->settings.core = f->lone.settings;
	n->settings.witness = witness == 1;
	n->self.id = 1;
	n->now_ms = n->started_ms = f->lone.now_ms;
	if (witness > 1) {
		assert_true(
			addresses_set(&n->addresses, witness, "http://w:1"));
		addresses_set_witness(&n->addresses, witness, true);
	}
	return n;
}

static void
pass(struct fixture *f, uint64_t ms)
{
	f->node.now_ms = f->lone.now_ms += ms;
}

static bool
waits(const struct node *n)
{
	return witness_waits(n, &(struct event){.type = EVENT_TIME});
}

/* The first answer may be to a probe. */
static void
confirm(struct fixture *f, rk_id from)
{
	lone_ack(&f->lone, from);
	lone_ack(&f->lone, from);
}

static void
hear_everywhere(struct fixture *f, rk_id from, rk_term term, rk_index index)
{
	witness_hear(&f->node, &(struct peer_message){
				       .message = {.type = MESSAGE_HEARTBEAT,
						   .from = from,
						   .term = term},
				       .everywhere = index});
}

static void
hear_candidate(struct fixture *f, rk_index last)
{
	witness_hear(&f->node,
		     &(struct peer_message){
			     .message = {.type = MESSAGE_VOTE,
					 .from = 2,
					 .term = 2,
					 .as.vote = {.pre = true,
						     .last = {last, 1}}}});
}

static void
everywhere_waits_for_the_other_data_member(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 123, 0, 3);

	lone_lead(&f->lone);
	lone_persist(&f->lone);
	confirm(f, 3);
	assert_int_equal(core_commit(n->core), 4);
	assert_int_equal(witness_everywhere(n), 0);
	confirm(f, 2);
	assert_int_equal(witness_everywhere(n), 4);
}

static void
everywhere_waits_for_the_disk_of_the_leader(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 123, 0, 3);

	lone_lead(&f->lone);
	lone_persist(&f->lone);
	confirm(f, 2);
	confirm(f, 3);
	lone_propose(&f->lone, 2);
	confirm(f, 2);
	confirm(f, 3);
	assert_int_equal(core_commit(n->core), 6);
	assert_int_equal(witness_everywhere(n), 4);
	lone_persist(&f->lone);
	assert_int_equal(witness_everywhere(n), 6);
}

/* Its last heartbeats may leave after it has stepped down. */
static void
former_leader_says_that_nothing_is_everywhere(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 123, 0, 3);

	lone_lead(&f->lone);
	lone_persist(&f->lone);
	confirm(f, 3);
	assert_int_equal(core_commit(n->core), 4);
	lone_heartbeat(&f->lone, 3, 9, 0);
	assert_int_equal(witness_everywhere(n), 0);
}

static void
new_leader_remembers_what_a_silent_member_had(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 123, 0, 3);

	lone_heartbeat(&f->lone, 2, 1, 3);
	hear_everywhere(f, 2, 1, 2);
	hear_everywhere(f, 2, 1, 1); /* Late. */
	hear_everywhere(f, 3, 1, 3); /* Not from the leader. */
	lone_lead(&f->lone);
	lone_persist(&f->lone);
	confirm(f, 3);
	assert_int_equal(witness_everywhere(n), 2);
}

static void
learner_does_not_count_beside_two_data_members(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 123, 4, 3);

	lone_lead(&f->lone);
	lone_persist(&f->lone);
	confirm(f, 2);
	assert_int_equal(witness_everywhere(n), 4);
}

static void
learner_counts_if_it_is_the_second_copy(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 12, 4, 2);

	lone_lead(&f->lone);
	lone_persist(&f->lone);
	confirm(f, 2);
	assert_int_equal(core_commit(n->core), 4);
	assert_int_equal(witness_everywhere(n), 0);
	confirm(f, 4);
	assert_int_equal(witness_everywhere(n), 4);
}

static void
nothing_is_said_without_a_witness(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 123, 0, 0);

	lone_lead(&f->lone);
	lone_persist(&f->lone);
	confirm(f, 2);
	confirm(f, 3);
	assert_int_equal(witness_everywhere(n), 0);
	assert_false(waits(n));
	assert_true(witness_serves(n));
}

static void
witness_stands_late_and_serves_nobody(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 123, 0, 1);

	pass(f, 2 * n->settings.core.election_timeout_max_ms - 1);
	assert_true(waits(n));
	pass(f, 1);
	assert_false(waits(n));
	lone_lead(&f->lone);
	lone_persist(&f->lone);
	assert_false(witness_serves(n));
}

static void
witness_stands_at_once_if_a_candidate_lacks_entries(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 123, 0, 1);

	lone_heartbeat(&f->lone, 3, 1, 3);
	hear_candidate(f, 2);
	assert_true(waits(n)); /* There is a leader. */
	pass(f, n->settings.core.election_timeout_min_ms);
	hear_candidate(f, 3);
	assert_true(waits(n)); /* This one can win. */
	hear_candidate(f, 2);
	assert_false(waits(n));
}

static void
torn_debt_outlasts_the_loss_of_a_leader(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 123, 0, 1);

	n->debt = DEBT_TORN;
	pass(f, n->settings.torn_wait_ms);
	lone_heartbeat(&f->lone, 2, 1, 3);
	pass(f, n->settings.core.election_timeout_min_ms);
	lone_vote(&f->lone, 2, 2, (struct log_end){3, 1});
	assert_int_equal(core_leader(n->core), 0);
	put_back_follow(n);
	assert_int_equal(n->ending.retired.code, RK_OK);
}

/* A member that owes entries does not stand, so it never forgets its leader. */
static void
torn_debt_expires_though_a_dead_leader_is_remembered(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 123, 0, 0);
	uint64_t timeout_ms = n->settings.core.election_timeout_max_ms;
	char *dir = sample_dir();
	enum rk_code early;

	n->dir = dir;
	n->debt = DEBT_TORN;
	pass(f, timeout_ms);
	/* The wait counts from this message. */
	lone_heartbeat(&f->lone, 2, 1, 3);
	pass(f, TORN_DOUBTFUL_TIMEOUTS * timeout_ms - 1);
	put_back_follow(n);
	early = n->ending.retired.code;
	pass(f, 1);
	put_back_follow(n);
	sample_dir_remove(dir);
	assert_int_equal(core_leader(n->core), 2);
	assert_int_equal(early, RK_OK);
	assert_true(n->ending.is_repairable); /* It starts again. */
	assert_int_equal(n->self.torn_term, 1);
}

static void
witness_stands_if_the_leader_hands_over_to_it(void **state)
{
	struct node *n = start(*state, 123, 0, 1);
	struct message m = {.type = MESSAGE_HEARTBEAT};
	struct event ev = {.type = EVENT_RECEIVE, .as.receive = &m};

	assert_true(witness_waits(n, &ev));
	m.type = MESSAGE_TIMEOUT_NOW;
	assert_false(witness_waits(n, &ev));
}

static void
witness_takes_no_entry_that_an_erasure_would_drop(void **state)
{
	struct node *n = start(*state, 123, 0, 1);

	n->erasures.is_in_log = true;
	assert_true(witness_lacks_room(n, 1));
	n->erasures.is_in_log = false;
	n->erasures.awaits_segment = true;
	assert_true(witness_lacks_room(n, 1));
}

static void
new_data_member_is_not_known_to_have_anything(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 123, 0, 3);
	struct snapshot_header h = {.everywhere = 3};

	/* That was said before member 2 was added. */
	h.meta.configuration.configuration.voters =
		(struct id_set){.count = 2, .ids = {1, 3}};
	witness_adopt_snapshot(n, &h);
	lone_lead(&f->lone);
	lone_persist(&f->lone);
	confirm(f, 3);
	assert_int_equal(witness_everywhere(n), 0);
	assert_int_equal(n->witness.everywhere, 3);
	confirm(f, 2);
	assert_int_equal(witness_everywhere(n), 4);
}

static void
witness_counts_copies_anew_for_a_new_data_member(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 123, 0, 1);
	struct snapshot_header h = {.everywhere = 3};

	h.meta.configuration.configuration.voters =
		(struct id_set){.count = 2, .ids = {1, 2}};
	witness_adopt_snapshot(n, &h);
	lone_heartbeat(&f->lone, 2, 1, 3);
	hear_everywhere(f, 2, 1, 1);
	assert_int_equal(n->witness.copied, 1);
	assert_int_equal(n->witness.everywhere, 3);
}

static void
leader_with_another_log_leaves_no_mark(void **state)
{
	struct fixture *f = *state;
	struct node *n = start(f, 123, 0, 1);
	struct peer_message pm = {
		.message = {.type = MESSAGE_HEARTBEAT, .from = 3, .term = 2},
		.incarnation = "other",
		.everywhere = 900};

	n->members = members_new();
	lone_heartbeat(&f->lone, 2, 1, 3);
	hear_everywhere(f, 2, 1, 2);
	lone_heartbeat(&f->lone, 3, 2, 3);
	witness_hear(n, &pm);
	assert_int_equal(n->witness.everywhere, 900);
	assert_false(diverged_refused_another(n, "right"));
	diverged_reject_leader(n, pm.incarnation);
	assert_int_equal(n->witness.everywhere, 2);
	assert_int_equal(n->witness.copied, 2);
	assert_true(diverged_refused_another(n, "right"));
	assert_false(diverged_refused_another(n, "other"));
	members_free(n->members);
}

static void
restarted_witness_knows_what_all_had(void **state)
{
	struct node *n = start(*state, 123, 0, 1);
	char dir[] = "/tmp/witness-XXXXXX", *path;

	n->dir = mkdtemp(dir);
	assert_non_null(n->dir);
	n->witness.everywhere = 1000;
	n->ending.is_stopping = true;
	witness_close(n);
	n->witness = (struct witness){.everywhere = 400};
	witness_load(n);
	path = file_path(dir, "everywhere");
	assert_int_equal(unlink(path), 0);
	assert_int_equal(rmdir(dir), 0);
	mem_free(path);
	assert_int_equal(n->witness.everywhere, 1000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(everywhere_waits_for_the_other_data_member),
		TEST(everywhere_waits_for_the_disk_of_the_leader),
		TEST(former_leader_says_that_nothing_is_everywhere),
		TEST(new_leader_remembers_what_a_silent_member_had),
		TEST(learner_does_not_count_beside_two_data_members),
		TEST(learner_counts_if_it_is_the_second_copy),
		TEST(nothing_is_said_without_a_witness),
		TEST(witness_stands_late_and_serves_nobody),
		TEST(witness_stands_at_once_if_a_candidate_lacks_entries),
		TEST(torn_debt_outlasts_the_loss_of_a_leader),
		TEST(torn_debt_expires_though_a_dead_leader_is_remembered),
		TEST(witness_stands_if_the_leader_hands_over_to_it),
		TEST(witness_takes_no_entry_that_an_erasure_would_drop),
		TEST(new_data_member_is_not_known_to_have_anything),
		TEST(witness_counts_copies_anew_for_a_new_data_member),
		TEST(leader_with_another_log_leaves_no_mark),
		TEST(restarted_witness_knows_what_all_had),
	};

	return unit_run("witness", tests, LEN(tests));
}
