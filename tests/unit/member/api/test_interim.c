/* test_interim.c - when a follower acts on its leader's interim reply.
 *
 * This is member 1, and member 2 leads in term 1. The log has three entries on
 * disk, of which the first is committed. */

#include "unit.h"

#include <stdio.h>

#include "lone.h"
#include "member/api/interim.h"
#include "member/cluster/rollback.h"

constexpr uint64_t entry_time_ms = 1000; /* Of each entry here. */
constexpr uint64_t heartbeat_ms = 100;

static struct lone *lone;
static struct node node;
static struct interim interim;

uint64_t __wrap_node_entry_time_ms(struct node *n, rk_index index);
int __wrap_node_step(struct node *n, struct event *ev, struct step_extra *x);
bool __wrap_incarnations_lists_other_directory(const struct node *n);

uint64_t
__wrap_node_entry_time_ms(struct node *, rk_index)
{
	return entry_time_ms;
}

int
__wrap_node_step(struct node *, struct event *ev, struct step_extra *)
{
	return lone_step(lone, *ev);
}

bool
__wrap_incarnations_lists_other_directory(const struct node *)
{
	return false;
}

/* A heartbeat with these numbers arrives after `ms`. */
static void
hear(uint64_t ms, struct told told)
{
	const struct peer_message pm = {
		.message = {MESSAGE_HEARTBEAT, .from = 2, .to = 1, .term = 1,
			    .as.heartbeat = {.commit = 1, .round = told.round}},
		.committed = told.commit};

	node.now_ms = lone->now_ms += ms;
	rollback_recall(&node, &pm);
	lone_receive(lone, pm.message);
}

static void
hear_steadily(struct told told)
{
	for (uint64_t ms = 0; ms <= node.settings.core.election_timeout_max_ms;
	     ms += heartbeat_ms)
		hear(heartbeat_ms, told);
}

/* The leader has stored entry 3 with this time. Whether that commits it. */
static bool
commits(uint64_t time_ms, rk_index leader_commit)
{
	char notice[100];

	snprintf(notice, sizeof notice,
		 "Raft-Stored: 3 1 %" PRIu64 " %" PRIu64 "\r\n", time_ms,
		 leader_commit);
	http_reply_close(&interim.head);
	interim = (struct interim){};
	interim_read(&interim, slice_of("HTTP/1.1 102 Processing\r\n"));
	interim_read(&interim, slice_of("Raft-Index: 2\r\n"));
	interim_read(&interim, slice_of("Raft-Count: 2\r\n"));
	interim_read(&interim, slice_of(notice));
	assert_false(interim_advance(&node, &interim));
	return core_commit(lone->core) == 3;
}

/* Whether the client is answered when [from, to) were applied as fresh. */
static bool
is_answered(rk_index from, rk_index to)
{
	node.apply.fresh_from = from;
	node.apply.fresh_to = to;
	return interim_advance(&node, &interim);
}

static const struct told usual = {.commit = 1, .round = 7};

static int
setup(void **state)
{
	lone_setup(state);
	lone = *state;
	node = (struct node){.core = lone->core,
			     .self.id = 1,
			     .settings.core = lone->settings};
	lone_append(lone, 2, 1, (struct log_end){}, "111", 1);
	lone_persist(lone);
	hear_steadily(usual);
	return 0;
}

static int
teardown(void **state)
{
	http_reply_close(&interim.head);
	interim = (struct interim){};
	return lone_teardown(state);
}

static void
client_is_answered_when_all_its_entries_were_applied_as_fresh(void **)
{
	assert_true(commits(entry_time_ms, 1));
	assert_false(is_answered(1, 3));
	assert_false(is_answered(3, 4));
	assert_true(is_answered(2, 4));
}

static void
entry_with_another_time_is_neither_committed_nor_answered(void **)
{
	assert_false(commits(entry_time_ms + 1, 1));
	assert_false(is_answered(1, 4));
}

/* In the next three tests, the leader's machine was saved at entry 2, has
 * committed another entry 3 with the third member, and was reverted. */

/* test_read_index_asker.c shows that the leader then does not pair. */
static void
leader_is_reminded_of_its_highest_round(void **)
{
	char text[pair_asker_bytes];

	hear(heartbeat_ms, (struct told){1, usual.round + 1});
	hear(heartbeat_ms, usual);
	assert_string_equal(pair_write_asker(&node, text),
			    "Raft-Asker: 1 1 3 1000 1 8");
}

static void
leader_whose_commit_index_has_gone_back_is_ignored(void **)
{
	const struct told later = {2, usual.round};

	hear(heartbeat_ms, later);
	assert_false(commits(entry_time_ms, 1));
	assert_true(commits(entry_time_ms, later.commit));
}

static void
leader_that_was_silent_is_ignored_for_an_election_timeout(void **)
{
	char text[pair_asker_bytes];

	node.now_ms = lone->now_ms +=
		node.settings.core.election_timeout_min_ms;
	assert_false(commits(entry_time_ms, 1));
	hear(0, usual);
	assert_false(commits(entry_time_ms, 1));
	assert_null(pair_write_asker(&node, text));
	hear_steadily(usual);
	assert_true(commits(entry_time_ms, 1));
}

static void
reply_says_which_commits_the_leader_has_not_told(void **)
{
	const struct peer_message pm = {.message = {MESSAGE_HEARTBEAT,
						    .from = 2, .term = 1,
						    .as.heartbeat.commit = 1}};

	assert_true(commits(entry_time_ms, 1));
	assert_int_equal(rollback_recall(&node, &pm), 3);
	assert_int_equal(rollback_untold(&node, 3), 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(client_is_answered_when_all_its_entries_were_applied_as_fresh),
		TEST(entry_with_another_time_is_neither_committed_nor_answered),
		TEST(leader_is_reminded_of_its_highest_round),
		TEST(leader_whose_commit_index_has_gone_back_is_ignored),
		TEST(leader_that_was_silent_is_ignored_for_an_election_timeout),
		TEST(reply_says_which_commits_the_leader_has_not_told),
	};

	return unit_run("interim", tests, LEN(tests));
}
