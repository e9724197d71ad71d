/* test_rollback.c - how the entries of a leader that was rolled back are told
 * from those that it has forgotten. */

#include "unit.h"

#include "entry/line.h"
#include "lone.h"
#include "member/cluster/rollback.h"
#include "peers.h"

#define TERM 7

uint64_t __wrap_node_entry_time_ms(struct node *n, rk_index index);

static uint64_t time_ms; /* Of every entry here. */

uint64_t
__wrap_node_entry_time_ms(struct node *n, rk_index index)
{
	(void)n;
	(void)index;
	return time_ms;
}

/* The log has one entry of an older term, and two of this one. */
static int
setup(void **state)
{
	static const struct term_run runs[] = {{TERM - 1, 1}, {TERM, 2}};
	const struct core_start start = {
		.hard_state.term = TERM,
		.commit = 1,
		.runs = runs,
		.run_count = LEN(runs),
		.initial.voters = {.count = 3, .ids = {1, 2, 3}}};
	struct node *n = mem_alloc(1, sizeof *n);

	core_settings_init(&n->settings.core);
	n->settings.core.id = 1;
	n->core = core_new(&n->settings.core, &start);
	*state = n;
	return 0;
}

static int
teardown(void **state)
{
	struct node *n = *state;

	core_free(n->core);
	mem_free(n);
	return 0;
}

/* Whether two entries after `prev` fork a log whose times differ by `skew_ms`.
 */
static bool
forks(struct node *n, rk_index prev, uint64_t skew_ms)
{
	struct peer_message pm = {
		.message = {MESSAGE_APPEND, .term = TERM,
			    .as.append = {.prev = {prev, TERM}, .count = 2}}};
	struct line line = {};
	struct bytes lines = {};
	bool is_fork;

	peers_append_line(&lines, prev + 1, TERM, RK_ENTRY_DATA, "a");
	peers_append_line(&lines, prev + 2, TERM, RK_ENTRY_DATA, "b");
	assert_true(line_step(lines.data, lines.len, &line));
	pm.body = peers_slice(&lines);
	time_ms = line.time_ms;
	pm.prev_time_ms = rollback_prev_time_ms(n, &pm.message);
	time_ms += skew_ms;
	is_fork = rollback_is_fork(n, &pm);
	bytes_close(&lines);
	return is_fork;
}

static void
append_that_repeats_another_entry_is_a_fork(void **state)
{
	assert_false(forks(*state, 2, 0));
	assert_true(forks(*state, 2, 1));
}

static void
append_that_continues_another_entry_is_a_fork(void **state)
{
	assert_false(forks(*state, 3, 0));
	assert_true(forks(*state, 3, 1));
}

static void
append_beyond_the_log_is_no_fork(void **state)
{
	assert_false(forks(*state, 4, 1));
}

static void
reply_with_another_entry_shows_what_was_forgotten(void **state)
{
	struct peer_message reply = {
		.message = {
			MESSAGE_HEARTBEAT_REPLY, .term = TERM,
			.as.heartbeat_reply = {.last = 2, .is_of_term = true}}};

	time_ms = 1000;
	rollback_describe(*state, &reply.message);
	rollback_compare(*state, &reply);
	assert_int_equal(reply.message.forgotten, 0);
	time_ms++;
	rollback_compare(*state, &reply);
	assert_int_equal(reply.message.forgotten, 2);
}

static rk_index
forgotten_by(struct node *n, rk_term term, rk_index committed)
{
	struct peer_message reply = {
		.message = {MESSAGE_APPEND_REPLY, .term = term},
		.committed = committed};

	rollback_compare(n, &reply);
	return reply.message.forgotten;
}

static void
higher_commit_index_of_this_term_shows_what_was_forgotten(void **state)
{
	assert_int_equal(forgotten_by(*state, TERM, 1), 0);
	assert_int_equal(forgotten_by(*state, TERM, 2), 2);
	assert_int_equal(forgotten_by(*state, TERM - 1, 2), 0);
}

/* The leader has committed entry 1, and has offered entry 2. */
static void
follower_may_have_committed_an_offered_entry_but_was_not_told_so(void **)
{
	struct peer_message reply = {
		.message = {MESSAGE_APPEND_REPLY, .term = 1}, .committed = 2};
	static struct node leader;
	struct lone l;

	lone_init(&l, 123);
	lone_start(&l);
	lone_lead_on(&l);
	lone_step(&l, (struct event){.type = EVENT_PROPOSE,
				     .as.propose = {1, 1, l.sizes, true}});
	lone_persist(&l);
	leader.core = l.core;
	reply.ahead = 1;
	rollback_compare(&leader, &reply);
	assert_int_equal(reply.message.forgotten, 0);
	reply.ahead = 0;
	rollback_compare(&leader, &reply);
	assert_int_equal(reply.message.forgotten, 2);
	reply.committed = reply.ahead = 3;
	rollback_compare(&leader, &reply);
	assert_int_equal(reply.message.forgotten, 3);
	lone_close(&l);
}

/* What the follower answers to a heartbeat of member 2. */
static rk_index
recalled(struct node *n, rk_term term, rk_index committed)
{
	const struct peer_message pm = {.message = {MESSAGE_HEARTBEAT,
						    .from = 2, .to = 1,
						    .term = term},
					.committed = committed};
	const struct event ev = {.type = EVENT_RECEIVE,
				 .as.receive = &pm.message};
	struct effects effects;

	assert_int_equal(core_step(n->core, &ev, &effects), CORE_OK);
	return rollback_recall(n, &pm);
}

static void
follower_recalls_a_higher_commit_index_only_within_a_term(void **state)
{
	assert_int_equal(recalled(*state, TERM, 50), 0);
	assert_int_equal(recalled(*state, TERM, 50), 0);
	assert_int_equal(recalled(*state, TERM, 49), 50);
	assert_int_equal(recalled(*state, TERM + 1, 40), 0);
}

/* Whether late heartbeats make this member say that the others lost entries. */
static bool
reports_loss(struct node *n, rk_index everywhere)
{
	struct peer_message pm = {
		.message = {MESSAGE_HEARTBEAT, .from = 2, .term = TERM},
		.everywhere = everywhere,
		.committed = 50};
	char text[160];

	recalled(n, TERM, 50);
	witness_hear(n, &pm);
	pm.everywhere = pm.committed = 40;
	for (n->now_ms = 1000; n->now_ms < 10000; n->now_ms += 1000)
		witness_hear(n, &pm);
	return witness_trouble(n, text, sizeof text) != nullptr;
}

static void
only_a_witness_that_knows_more_than_was_told_reports_a_loss(void **state)
{
	struct node *n = *state;

	assert_false(reports_loss(n, 50));
	n->settings.witness = 1;
	assert_false(reports_loss(n, 50));
	n->settings.witness = 0;
	assert_false(reports_loss(n, 60));
	n->settings.witness = 1;
	assert_true(reports_loss(n, 60));
}

/* Otherwise a leader that reuses the term would take the log for its own. */
static void
restarted_follower_recalls_its_commit_index_in_its_first_reply(void **state)
{
	struct node *n = *state;
	const struct peer_message pm = {
		.message = {MESSAGE_APPEND, .from = 2, .term = TERM}};
	const struct term_run run = {TERM, 3};
	const struct core_start start = {.hard_state.term = TERM,
					 .commit = 3,
					 .runs = &run,
					 .run_count = 1};

	core_free(n->core);
	n->core = core_new(&n->settings.core, &start);
	assert_int_equal(rollback_recall(n, &pm), 3);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(append_that_repeats_another_entry_is_a_fork),
		TEST(append_that_continues_another_entry_is_a_fork),
		TEST(append_beyond_the_log_is_no_fork),
		TEST(reply_with_another_entry_shows_what_was_forgotten),
		TEST(higher_commit_index_of_this_term_shows_what_was_forgotten),
		TEST(follower_may_have_committed_an_offered_entry_but_was_not_told_so),
		TEST(follower_recalls_a_higher_commit_index_only_within_a_term),
		TEST(only_a_witness_that_knows_more_than_was_told_reports_a_loss),
		TEST(restarted_follower_recalls_its_commit_index_in_its_first_reply),
	};

	return unit_run("rollback", tests, LEN(tests));
}
