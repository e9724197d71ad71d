/* test_read_index.c - the rounds that make reads linearizable.
 *
 * The linker puts the functions below in place of the node's
 * (-Wl,--wrap; see tests.mk): this member leads, and its core has been asked
 * what the test sees, and answers when the test lets it. */

#include "unit.h"

#include <string.h>

#include "member/cluster/read_index.h"
#include "member/node/node.h"

/* What the core was asked last; the wrappers have no other place for it. */
static uint64_t asked;

static bool is_follower;
static struct outbound_request request; /* The last one to the leader. */

/* What a machine would say, and the clock that counts while it sleeps. */
static rk_index applied;
static uint64_t boot_ms;

bool __wrap_node_is_leader(const struct node *n);
const char *__wrap_members_leader_url(const struct node *n);
int __wrap_node_step(struct node *n, struct event *ev,
		     struct step_extra *given);

uint64_t __wrap_clock_boot_ms(void);
rk_index __wrap_machine_applied(const struct machine *m);

uint64_t
__wrap_clock_boot_ms(void)
{
	return boot_ms;
}

rk_index
__wrap_machine_applied(const struct machine *m)
{
	(void)m;
	return applied;
}

bool
__wrap_node_is_leader(const struct node *n)
{
	(void)n;
	return !is_follower;
}

struct outbound_call *__wrap_node_ask(struct node *n,
				      struct outbound_request r);
void __wrap_reach_doubt_leader(struct node *n);
void __wrap_reach_note_reply(struct node *n, rk_id from,
			     const struct outbound_reply *reply);

void
__wrap_reach_note_reply(struct node *n, rk_id from,
			const struct outbound_reply *reply)
{
	(void)n;
	(void)from;
	(void)reply;
}

struct outbound_call *
__wrap_node_ask(struct node *n, struct outbound_request r)
{
	(void)n;
	request = r;
	return nullptr;
}

void
__wrap_reach_doubt_leader(struct node *n)
{
	(void)n;
}

const char *
__wrap_members_leader_url(const struct node *n)
{
	(void)n;
	return "http://127.0.0.1:7401";
}

int
__wrap_node_step(struct node *n, struct event *ev, struct step_extra *given)
{
	(void)n;
	(void)given;
	assert_int_equal(ev->type, EVENT_READ);
	asked = ev->as.read_token;
	return CORE_OK;
}

static int
setup_with(size_t voters, void **state)
{
	struct node *n = mem_alloc(1, sizeof *n);
	struct core_settings settings;
	struct core_start start = {
		.initial.voters = {.count = voters, .ids = {1, 2, 3}}};

	core_settings_init(&settings);
	settings.id = 1;
	n->settings.core = settings;
	n->core = core_new(&settings, &start);
	read_index_open(n);
	n->now_ms = 1000;
	asked = 0;
	is_follower = false;
	*state = n;
	return 0;
}

static int
setup(void **state)
{
	return setup_with(1, state);
}

static int
setup_three(void **state)
{
	return setup_with(3, state);
}

static int
teardown(void **state)
{
	struct node *n = *state;

	read_index_close(n);
	core_free(n->core);
	mem_free(n);
	return 0;
}

static void
answer(struct node *n, uint64_t token, rk_index index, bool granted)
{
	struct effect_read read = {
		.token = token, .index = index, .granted = granted};

	read_index_released(n, &read);
}

static void
q3_read_is_not_confirmed_by_a_round_that_began_before_it(void **state)
{
	struct node *n = *state;
	uint64_t first, second;
	rk_index index;

	first = read_index_want(n, 2000);
	read_index_tick(n);
	assert_int_equal(asked, first);
	second = read_index_want(n, 2000);
	read_index_tick(n); /* One round at a time. */
	assert_int_equal(asked, first);
	answer(n, asked, 7, true);
	assert_true(read_index_is_done(n, first, &index));
	assert_int_equal(index, 7);
	assert_false(read_index_is_done(n, second, &index));
	read_index_tick(n);
	answer(n, asked, 9, true);
	assert_true(read_index_is_done(n, second, &index));
	assert_int_equal(index, 9);
}

static void
reads_that_come_during_a_round_share_the_next(void **state)
{
	struct node *n = *state;
	rk_index index;
	uint64_t round;

	read_index_want(n, 2000);
	read_index_tick(n);
	round = read_index_want(n, 2000);
	assert_int_equal(read_index_want(n, 2000), round);
	answer(n, asked, 7, true);
	read_index_tick(n);
	answer(n, asked, 8, true);
	assert_true(read_index_is_done(n, round, &index));
	asked = 0;
	read_index_tick(n);
	assert_int_equal(asked, 0); /* Nobody wants another. */
}

static void
q3_answer_to_a_round_that_was_given_up_counts_for_none(void **state)
{
	struct node *n = *state;
	uint64_t late, round;
	rk_index index;

	round = read_index_want(n, 5000);
	read_index_tick(n);
	late = asked;
	read_index_distrust(n);
	read_index_tick(n);
	assert_int_not_equal(asked, late);
	answer(n, late, 7, true);
	assert_false(read_index_is_done(n, round, &index));
	answer(n, asked, 8, true);
	assert_true(read_index_is_done(n, round, &index));
	assert_int_equal(index, 8);
}

static void
round_that_failed_is_begun_again_after_a_pause(void **state)
{
	struct node *n = *state;
	uint64_t round;
	rk_index index;

	round = read_index_want(n, 5000);
	read_index_tick(n);
	answer(n, asked, 0, false);
	asked = 0;
	read_index_tick(n);
	assert_int_equal(asked, 0);
	n->now_ms += 100;
	read_index_tick(n);
	assert_int_not_equal(asked, 0);
	answer(n, asked, 8, true);
	assert_true(read_index_is_done(n, round, &index));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

static void
age_counts_from_the_last_round_whose_entries_are_applied(void **state)
{
	struct node *n = *state;

	applied = 0;
	boot_ms = 50000;
	assert_int_equal(read_index_age_ms(n), LIMIT_NUMBER);
	read_index_tick(n); /* Nobody reads. */
	assert_int_not_equal(asked, 0);
	boot_ms += 30;
	answer(n, asked, 7, true);
	/* It hears of the others, and lacks what they have. */
	assert_int_equal(read_index_age_ms(n), LIMIT_NUMBER);
	applied = 7;
	assert_int_equal(read_index_age_ms(n), 30);
	n->now_ms += 1000;
	boot_ms += 1000;
	read_index_tick(n);
	answer(n, asked, 9, true);
	assert_int_equal(read_index_age_ms(n), 1030);
	applied = 9;
	assert_int_equal(read_index_age_ms(n), 0);
	/* The other clock stands still while the machine sleeps. */
	boot_ms += 3600000;
	assert_int_equal(read_index_age_ms(n), 3600000);
}

static void
answer_from_before_a_sleep_is_as_old_as_its_question(void **state)
{
	struct node *n = *state;

	applied = 7;
	boot_ms = 50000;
	read_index_tick(n);
	boot_ms += 3600000;
	answer(n, asked, 7, true);
	assert_int_equal(read_index_age_ms(n), 3600000);
}

static void
leader_says(const char *commit, const char *age)
{
	request.header(request.user,
		       (struct slice){(const uint8_t *)commit, strlen(commit)});
	request.header(request.user,
		       (struct slice){(const uint8_t *)age, strlen(age)});
	request.done(request.user, nullptr,
		     &(struct outbound_reply){.outcome = OUTBOUND_OK,
					      .status = 200});
}

/* Whether the leader is far after an answer that took this long. */
static bool
is_far_after(struct node *n, uint64_t elapsed_us)
{
	read_index_want(n, n->now_ms + 1);
	read_index_tick(n);
	request.header(request.user, slice_of("Raft-Commit: 7\r\n"));
	request.header(request.user, slice_of("Raft-Now-Ms: 1\r\n"));
	request.done(request.user, nullptr,
		     &(struct outbound_reply){.outcome = OUTBOUND_OK,
					      .status = 200,
					      .elapsed_us = elapsed_us});
	return read_index_is_far(n);
}

static void
leader_is_far_only_while_all_its_answers_are_slow(void **state)
{
	is_follower = true;
	assert_false(is_far_after(*state, 5000));
	assert_false(is_far_after(*state, 5000));
	assert_true(is_far_after(*state, 5000));
	assert_true(is_far_after(*state, 300000));
	assert_false(is_far_after(*state, 4999));
	assert_false(is_far_after(*state, 5000));
}

static void
age_of_the_leader_adds_to_a_followers_and_confirms_no_read(void **state)
{
	struct node *n = *state;
	uint64_t round;
	rk_index index;

	is_follower = true;
	applied = 7;
	boot_ms = 50000;
	read_index_tick(n);
	assert_non_null(strstr(request.path, "level=stale"));
	round = read_index_want(n, 5000);
	boot_ms += 30;
	leader_says("Raft-Commit: 7\r\n", "Raft-Stale-Ms: 100\r\n");
	assert_int_equal(read_index_age_ms(n), 130);
	assert_false(read_index_is_done(n, round, &index));
	read_index_tick(n);
	assert_null(strstr(request.path, "level=stale"));
	leader_says("Raft-Commit: 8\r\n", "Raft-Stale-Ms: 0\r\n");
	assert_true(read_index_is_done(n, round, &index));
	assert_int_equal(index, 8);
}

static void
follower_begins_a_round_if_its_leader_does_not_know_its_age(void **state)
{
	struct node *n = *state;

	is_follower = true;
	applied = 7;
	boot_ms = 50000;
	read_index_tick(n);
	leader_says("Raft-Commit: 7\r\n",
		    "Raft-Stale-Ms: 9007199254740991\r\n");
	assert_int_equal(read_index_age_ms(n), LIMIT_NUMBER);
	n->now_ms += 500;
	read_index_tick(n);
	assert_null(strstr(request.path, "level=stale"));
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(q3_read_is_not_confirmed_by_a_round_that_began_before_it),
		TEST(reads_that_come_during_a_round_share_the_next),
		TEST(q3_answer_to_a_round_that_was_given_up_counts_for_none),
		TEST(round_that_failed_is_begun_again_after_a_pause),
		cmocka_unit_test_setup_teardown(
			age_counts_from_the_last_round_whose_entries_are_applied,
			setup_three, teardown),
		cmocka_unit_test_setup_teardown(
			answer_from_before_a_sleep_is_as_old_as_its_question,
			setup_three, teardown),
		cmocka_unit_test_setup_teardown(
			age_of_the_leader_adds_to_a_followers_and_confirms_no_read,
			setup_three, teardown),
		cmocka_unit_test_setup_teardown(
			leader_is_far_only_while_all_its_answers_are_slow,
			setup_three, teardown),
		cmocka_unit_test_setup_teardown(
			follower_begins_a_round_if_its_leader_does_not_know_its_age,
			setup_three, teardown),
	};

	return unit_run("read_index", tests, LEN(tests));
}
