/* test_core_read.c - reads are granted only by who surely leads. */

#include "unit.h"

#include "lone.h"

static int
ask(struct lone *l, uint64_t token)
{
	return lone_step(
		l, (struct event){.type = EVENT_READ, .as.read_token = token});
}

/* Answer the heartbeat that the last step sent to `from`. */
static struct message
answer_to(const struct lone *l, rk_id from)
{
	const struct effect_send *send = lone_sent(l, MESSAGE_HEARTBEAT, from);

	assert_non_null(send);
	return (struct message){
		.type = MESSAGE_HEARTBEAT_REPLY,
		.from = from,
		.term = send->message.term,
		.stream = send->message.stream,
		.request = send->message.request,
		.as.heartbeat_reply = {
			.round = send->message.as.heartbeat.round, .last = 1}};
}

static void
lead(struct lone *l)
{
	lone_lead(l);
	lone_ack(l, 2);
	lone_persist(l);
	assert_int_equal(core_commit(l->core), 1);
}

/* Q1 */
static void
read_waits_for_an_entry_of_the_own_term(void **state)
{
	struct lone *l = *state;
	struct message answer;

	lone_lead(l);
	ask(l, 7);
	answer = answer_to(l, 2);
	lone_receive(l, answer);
	assert_int_equal(l->effects.read_count, 0);
	lone_ack(l, 2);
	assert_int_equal(l->effects.read_count, 0);
	lone_persist(l);
	assert_int_equal(l->effects.read_count, 1);
	assert_true(l->effects.reads[0].granted);
	assert_int_equal(l->effects.reads[0].token, 7);
	assert_int_equal(l->effects.reads[0].index, 1);
}

static void
fault_s9_read_needs_a_majority_that_was_asked_after_it(void **state)
{
	struct lone *l = *state;
	struct message early, answer;

	lead(l);
	lone_pass(l, l->settings.heartbeat_interval_ms);
	early = answer_to(l, 2);
	ask(l, 1);
	answer = answer_to(l, 3);
	lone_receive(l, early); /* To a heartbeat from before the read. */
	assert_int_equal(l->effects.read_count, 0);
	answer.term = 0; /* Of another term. */
	lone_receive(l, answer);
	assert_int_equal(l->effects.read_count, 0);
	answer.term = 1;
	lone_receive(l, answer);
	assert_int_equal(l->effects.read_count, 1);
	assert_true(l->effects.reads[0].granted);
}

static void
reads_that_wait_share_the_next_round(void **state)
{
	struct lone *l = *state;
	struct message first, second;

	lead(l);
	ask(l, 1);
	first = answer_to(l, 2);
	ask(l, 2);
	assert_null(lone_sent(l, MESSAGE_HEARTBEAT, 2));
	ask(l, 3);
	lone_receive(l, first);
	assert_int_equal(l->effects.read_count, 1);
	assert_int_equal(l->effects.reads[0].token, 1);
	second = answer_to(l, 2);
	lone_receive(l, first); /* Once more: proves nothing new. */
	assert_int_equal(l->effects.read_count, 0);
	lone_receive(l, second);
	assert_int_equal(l->effects.read_count, 2);
	assert_int_equal(l->effects.reads[0].token, 2);
	assert_int_equal(l->effects.reads[1].token, 3);
}

static void
lost_round_is_asked_again_by_the_next_heartbeat(void **state)
{
	struct lone *l = *state;
	struct message answer;

	lead(l);
	ask(l, 1);
	lone_pass(l, l->settings.heartbeat_interval_ms);
	answer = answer_to(l, 3);
	lone_receive(l, answer);
	assert_int_equal(l->effects.read_count, 1);
}

/* Or a busy leader had thousands of connections to one that hangs. */
static void
silent_member_is_asked_for_few_rounds(void **state)
{
	struct lone *l = *state;
	struct message answer;
	size_t asked = 0;
	uint64_t i;

	lead(l);
	for (i = 1; i <= 100; i++) {
		ask(l, i);
		asked += lone_sent(l, MESSAGE_HEARTBEAT, 3) != nullptr;
		answer = answer_to(l, 2);
		lone_receive(l, answer);
		assert_int_equal(l->effects.read_count, 1);
	}
	assert_in_range(asked, 1, 20);
	lone_pass(l, l->settings.heartbeat_interval_ms);
	answer = answer_to(l, 3);
	lone_receive(l, answer);
	ask(l, i);
	answer = answer_to(l, 3);
	lone_receive(l, answer);
	assert_int_equal(l->effects.read_count, 1);
}

/* Begin a round right after one that both members have answered. */
static void
ask_in_quick_succession(struct lone *l, uint64_t token)
{
	struct message second, third;

	ask(l, 1);
	second = answer_to(l, 2);
	third = answer_to(l, 3);
	lone_receive(l, second);
	lone_receive(l, third);
	ask(l, token);
}

static void
quick_rounds_go_only_to_a_majority(void **state)
{
	struct lone *l = *state;
	struct message answer;
	uint64_t i;

	lead(l);
	ask_in_quick_succession(l, 2);
	for (i = 2; i < 100; i++) {
		assert_null(lone_sent(l, MESSAGE_HEARTBEAT, 3));
		answer = answer_to(l, 2);
		lone_receive(l, answer);
		assert_int_equal(l->effects.read_count, 1);
		assert_int_equal(l->effects.reads[0].token, i);
		ask(l, i + 1);
	}
	answer = answer_to(l, 2);
	lone_receive(l, answer);
	lone_pass(l, 2);
	assert_null(lone_sent(l, MESSAGE_HEARTBEAT, 3));
	/* After a pause, all are asked again. */
	ask(l, 101);
	assert_non_null(lone_sent(l, MESSAGE_HEARTBEAT, 2));
	assert_non_null(lone_sent(l, MESSAGE_HEARTBEAT, 3));
}

static void
rounds_spare_a_narrow_link_that_is_not_needed(void **state)
{
	struct lone *l = *state;

	lead(l);
	ask_in_quick_succession(l, 2);
	lone_receive(l, answer_to(l, 2));
	lone_ack(l, 3);
	lone_propose(l, 1);
	lone_step(l, (struct event){.type = EVENT_PEER_PROGRESS,
				    .as.progress = {3, l->appends[3].request,
						    l->now_ms, true}});
	lone_pass(l, 10);
	ask(l, 3);
	assert_non_null(lone_sent(l, MESSAGE_HEARTBEAT, 2));
	assert_null(lone_sent(l, MESSAGE_HEARTBEAT, 3));
	lone_pass(l, 2);
	assert_non_null(lone_sent(l, MESSAGE_HEARTBEAT, 3));
}

static void
stalled_round_goes_to_the_others(void **state)
{
	struct lone *l = *state;
	struct message answer;

	lead(l);
	ask_in_quick_succession(l, 2);
	assert_int_equal(l->effects.deadline_ms, l->now_ms + 2);
	lone_pass(l, 1);
	assert_null(lone_sent(l, MESSAGE_HEARTBEAT, 3));
	lone_pass(l, 1);
	assert_int_equal(l->effects.read_count, 0);
	answer = answer_to(l, 3);
	lone_receive(l, answer);
	assert_int_equal(l->effects.read_count, 1);
	assert_int_equal(l->effects.reads[0].token, 2);
	ask(l, 3);
	answer = answer_to(l, 3);
	lone_receive(l, answer);
	/* Further rounds do not wait for the member that stalls. */
	ask(l, 4);
	assert_null(lone_sent(l, MESSAGE_HEARTBEAT, 2));
	answer = answer_to(l, 3);
	lone_receive(l, answer);
	assert_int_equal(l->effects.read_count, 1);
}

/* Rounds that leave it out must not make room for more. */
static void
silent_member_is_asked_for_few_rounds_between_quick_ones(void **state)
{
	struct lone *l = *state;
	struct message answer, late = {};
	size_t asked = 0;
	uint64_t i;

	lead(l);
	ask_in_quick_succession(l, 2);
	for (i = 2; i < 90; i++) {
		answer = answer_to(l, 2);
		lone_receive(l, answer);
		lone_pass(l, i % 2 * 2);
		ask(l, i + 1);
		if (lone_sent(l, MESSAGE_HEARTBEAT, 3) != nullptr &&
		    asked++ == 0)
			late = answer_to(l, 3);
	}
	assert_in_range(asked, 1, 20);
	/* An answer does. */
	answer = answer_to(l, 2);
	lone_receive(l, answer);
	lone_receive(l, late);
	lone_pass(l, 2);
	ask(l, i + 1);
	assert_non_null(lone_sent(l, MESSAGE_HEARTBEAT, 3));
}

/* Q2, Q3 */
static void
deposed_leader_grants_nothing(void **state)
{
	struct lone *l = *state;
	struct message answer;

	lead(l);
	ask(l, 1);
	answer = answer_to(l, 2);
	lone_heartbeat(l, 3, 2, 0);
	assert_int_equal(l->effects.read_count, 1);
	assert_false(l->effects.reads[0].granted);
	lone_receive(l, answer);
	assert_int_equal(l->effects.read_count, 0);
	assert_int_equal(ask(l, 2), CORE_NOT_LEADER);
}

static void
read_names_what_was_committed_when_it_came(void **state)
{
	struct lone *l = *state;
	struct message answer;

	lead(l);
	lone_propose(l, 3);
	ask(l, 1);
	answer = answer_to(l, 2);
	lone_ack(l, 2);
	lone_persist(l);
	assert_int_equal(core_commit(l->core), 4);
	ask(l, 2);
	lone_receive(l, answer);
	assert_int_equal(l->effects.reads[0].index, 1);
	answer = answer_to(l, 2);
	lone_receive(l, answer);
	assert_int_equal(l->effects.reads[0].index, 4);
}

static void
sole_voter_grants_at_once(void **state)
{
	struct lone l;

	(void)state;
	lone_init(&l, 1);
	lone_start(&l);
	lone_pass(&l, 0);
	lone_persist(&l);
	ask(&l, 1);
	assert_int_equal(l.effects.read_count, 0); /* Q1 here, too. */
	lone_persist(&l);
	assert_int_equal(l.effects.read_count, 1);
	ask(&l, 2);
	assert_int_equal(l.effects.read_count, 1);
	assert_int_equal(l.effects.reads[0].index, 1);
	lone_close(&l);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, lone_setup, lone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(read_waits_for_an_entry_of_the_own_term),
		TEST(fault_s9_read_needs_a_majority_that_was_asked_after_it),
		TEST(reads_that_wait_share_the_next_round),
		TEST(lost_round_is_asked_again_by_the_next_heartbeat),
		TEST(silent_member_is_asked_for_few_rounds),
		TEST(quick_rounds_go_only_to_a_majority),
		TEST(stalled_round_goes_to_the_others),
		TEST(rounds_spare_a_narrow_link_that_is_not_needed),
		TEST(silent_member_is_asked_for_few_rounds_between_quick_ones),
		TEST(deposed_leader_grants_nothing),
		TEST(read_names_what_was_committed_when_it_came),
		cmocka_unit_test(sole_voter_grants_at_once),
	};

	return unit_run("core_read", tests, LEN(tests));
}
