/* test_core_replication.c - what is replicated to whom, and commits that must
 * or must not happen. */

#include "unit.h"

#include "cluster.h"
#include "lone.h"

/* R2: duplicates, reordering and delay. */
static void
duplicates_and_reordering_change_no_outcome(void **state)
{
	struct cluster *k = cluster_new(3, 3);
	int i;

	(void)state;
	k->settings.max_payload_entries = 2;
	cluster_start_all(k);
	cluster_elect(k, 1);
	for (i = 0; i < 300; i++) {
		cluster_propose(k, 1, 3);
		while (k->bag_count > 20) {
			size_t any =
				(size_t)prng_range(&k->prng, 0, k->bag_count);

			cluster_deliver(k, any,
					prng_range(&k->prng, 0, 3) == 0);
			cluster_persist(k, prng_range(&k->prng, 1, 4), 1);
		}
	}
	cluster_run(k, 3000);
	assert_int_equal(cluster_leader(k), 1);
	for (i = 1; i <= 3; i++)
		assert_true(core_commit(cluster_core(k, (rk_id)i)) >= 900);
	cluster_end(k);
}

static void
leader_tells_whether_a_member_lacks_old_entries(void **state)
{
	struct cluster *k = cluster_new_begun(3, 3);
	const struct core *leader = cluster_core(k, 1);
	rk_index next;

	(void)state;
	cluster_run(k, 100);
	next = core_last(leader).index + 1;
	cluster_crash(k, 3, 0);
	cluster_propose(k, 1, 5);
	cluster_run(k, 100);
	assert_false(core_has_member_before(leader, next));
	assert_true(core_has_member_before(leader, next + 1));
	assert_false(core_has_member_before(cluster_core(k, 2), next + 1));
	cluster_end(k);
}

/* R3 */
static void
fault_s17_append_over_a_compacted_log_appends_nothing(void **state)
{
	struct lone *l = *state;
	struct event taken = {.type = EVENT_SNAPSHOT_TAKEN};

	lone_append(l, 2, 1, (struct log_end){0, 0}, "11111", 5);
	lone_persist(l);
	lone_step(l, (struct event){.type = EVENT_APPLIED, .as.applied = 5});
	core_snapshot_meta(l->core, &taken.as.snapshot_taken);
	lone_step(l, taken);
	lone_step(l, (struct event){.type = EVENT_COMPACTED,
				    .as.compacted = {4, 1}});
	lone_append(l, 2, 1, (struct log_end){0, 0}, "111111", 5);
	assert_true(lone_reply(l)->success);
	assert_int_equal(lone_reply(l)->match, 6);
	assert_int_equal(l->effects.persist.append_from, 6);
	assert_int_equal(l->effects.persist.append_to, 7);
	/* Below the boundary all is equal by definition. */
	lone_append(l, 2, 1, (struct log_end){2, 1}, "", 5);
	assert_true(lone_reply(l)->success);
	assert_int_equal(lone_reply(l)->match, 2);
	assert_int_equal(core_last(l->core).index, 6);
}

/* What an append from the first entry on says is compared like the rest. */
static void
fault_s7_append_from_the_beginning_is_compared_too(void **state)
{
	struct lone *l = *state;
	char text[64];

	lone_append(l, 2, 2, (struct log_end){0, 0}, "1122", 0);
	lone_persist(l);
	lone_append(l, 2, 2, (struct log_end){0, 0}, "11", 0);
	assert_int_equal(lone_reply(l)->match, 2);
	assert_int_equal(l->effects.persist.seq, 0);
	lone_append(l, 2, 2, (struct log_end){0, 0}, "11222", 0);
	assert_int_equal(l->effects.persist.append_from, 5);
	assert_int_equal(l->effects.persist.truncate_from, 0);
	lone_append(l, 3, 3, (struct log_end){0, 0}, "113", 2);
	assert_int_equal(l->effects.persist.truncate_from, 3);
	assert_string_equal(lone_terms(l, text), "113");
	/* What is committed stays, whoever says otherwise. */
	assert_int_equal(lone_append(l, 3, 3, (struct log_end){0, 0}, "13", 2),
			 CORE_INVALID);
	assert_string_equal(lone_terms(l, text), "113");
}

/* R4 */
static void
fault_s6_heartbeat_commits_no_tail_that_nobody_verified(void **state)
{
	struct lone *l = *state;

	lone_append(l, 2, 1, (struct log_end){0, 0}, "11", 0);
	lone_heartbeat(l, 3, 2, 0);
	assert_int_equal(core_commit(l->core), 0);
	/* A leader that claims more than is here is not followed blindly. */
	lone_heartbeat(l, 3, 2, 9);
	assert_int_equal(core_commit(l->core), 0);
	/* Nor one that claims what only an older leader has vouched for. */
	lone_heartbeat(l, 3, 2, 2);
	assert_int_equal(core_commit(l->core), 0);
	/* With an entry of its term, all of the log is the leader's. */
	lone_append(l, 3, 2, (struct log_end){2, 1}, "2", 0);
	lone_heartbeat(l, 3, 2, 9);
	assert_int_equal(core_commit(l->core), 0);
	lone_heartbeat(l, 3, 2, 3);
	assert_int_equal(core_commit(l->core), 3);
}

/* R7 */
static void
late_confirmation_of_overwritten_entries_proves_nothing(void **state)
{
	struct lone *l = *state;
	uint64_t old;

	lone_append(l, 2, 2, (struct log_end){0, 0}, "22", 0);
	old = l->seq;
	lone_append(l, 3, 3, (struct log_end){0, 0}, "33", 0);
	assert_int_equal(l->effects.send[0].gate, l->seq);
	lone_step(l, (struct event){.type = EVENT_PERSISTED,
				    .as.persisted_seq = old});
	lone_append(l, 3, 3, (struct log_end){0, 0}, "33", 0);
	assert_int_equal(l->effects.send[0].gate, l->seq);
	assert_true(l->seq > old);
}

/* R9 */
static void
sole_voter_commits_nothing_before_its_own_disk(void **state)
{
	struct lone l;
	uint64_t seq;

	(void)state;
	lone_init(&l, 1);
	lone_start(&l);
	lone_pass(&l, 0);
	lone_persist(&l);
	lone_persist(&l);
	assert_int_equal(core_commit(l.core), 1);
	lone_propose(&l, 2);
	assert_int_equal(core_commit(l.core), 1);
	assert_int_equal(l.effects.result_count, 0);
	assert_int_equal(l.effects.apply.from, l.effects.apply.to);
	lone_persist(&l);
	assert_int_equal(core_commit(l.core), 3);
	assert_int_equal(l.effects.result_count, 1);
	assert_int_equal(l.effects.results[0].index, 2);
	assert_int_equal(l.effects.results[0].count, 2);
	/* One write is confirmed while another is under way. */
	lone_propose(&l, 1);
	seq = l.seq;
	lone_propose(&l, 1);
	lone_step(&l, (struct event){.type = EVENT_PERSISTED,
				     .as.persisted_seq = seq});
	assert_int_equal(core_commit(l.core), 4);
	lone_close(&l);
}

/* R10 */
static void
leader_slower_than_its_followers_forgets_what_it_did_not_store(void **state)
{
	struct cluster *k = cluster_new(3, 3);
	rk_index committed;

	(void)state;
	cluster_start_all(k);
	cluster_elect(k, 1);
	cluster_settle(k);
	cluster_propose(k, 1, 3);
	while (core_commit(cluster_core(k, 1)) < 4) {
		cluster_persist(k, 2, SIZE_MAX);
		cluster_persist(k, 3, SIZE_MAX);
		cluster_deliver(k, 0, false);
	}
	committed = k->committed_last;
	assert_int_equal(cluster_member(k, 1)->disk.last, 1);
	cluster_crash(k, 1, 0);
	cluster_start(k, 1);
	cluster_run(k, 5000);
	assert_true(core_commit(cluster_core(k, 1)) > committed);
	cluster_end(k);
}

/* An old tail, one peer that disagrees, one that is
 * away; nothing may be committed on the leader's word alone. */
static void
fault_s1_unproven_match_commits_nothing(void **state)
{
	struct cluster *k = cluster_new(3, 3);

	(void)state;
	cluster_set_log(k, 1, "1111222222");
	cluster_set_log(k, 2, "1111");
	cluster_set_log(k, 3, "11113");
	cluster_member(k, 1)->disk.hard_state.term = 3;
	cluster_start_all(k);
	/* With 2's vote; then 2 is gone, and 3 only answers with conflicts. */
	k->cut[1][3] = true;
	cluster_step(k, 1, (struct event){.type = EVENT_CAMPAIGN});
	while (cluster_leader(k) != 1) {
		cluster_persist(k, 1, SIZE_MAX);
		cluster_persist(k, 2, SIZE_MAX);
		cluster_deliver(k, 0, false);
	}
	while (k->bag_count > 0)
		cluster_drop(k, 0, false);
	k->cut[1][2] = true;
	k->cut[1][3] = false;
	k->cut[3][1] = true;
	cluster_run(k, 900);
	assert_int_equal(k->committed_last, 0);
	cluster_end(k);
}

/* The limits of a window hold. */
static void
fault_l1_silent_follower_costs_no_more_than_its_window(void **state)
{
	struct cluster *k = cluster_new(3, 3);
	struct core_status status;
	size_t i;

	(void)state;
	k->settings.max_inflight_requests = 4;
	k->settings.max_payload_entries = 2;
	cluster_start_all(k);
	cluster_elect(k, 1);
	cluster_run(k, 100);
	for (i = 0; i < 100; i++)
		cluster_propose(k, 1, 1);
	core_status(cluster_core(k, 1), &status);
	for (i = 0; i < status.stream_count; i++) {
		assert_in_range(status.streams[i].inflight_requests, 1, 4);
		assert_true(status.streams[i].next <
			    status.streams[i].match + 9);
	}
	cluster_end(k);
}

static void
proposals_over_the_limit_are_refused_and_taken_later(void **state)
{
	struct lone *l = *state;
	size_t i;

	core_free(l->core);
	l->settings.max_uncommitted_bytes = 1000;
	lone_start(l);
	for (i = 0; i < LEN(l->sizes); i++)
		l->sizes[i] = 600;
	lone_lead(l);
	lone_ack(l, 2);
	lone_persist(l);
	/* One that is too large by itself goes while nothing waits. */
	assert_int_equal(lone_propose(l, 3), CORE_OK);
	assert_int_equal(lone_propose(l, 1), CORE_FULL);
	assert_int_equal(l->effects.persist.seq, 0);
	lone_persist(l);
	assert_int_equal(lone_propose(l, 1), CORE_FULL);
}

static void
fault_s1_what_is_merely_sent_commits_nothing(void **state)
{
	struct lone *l = *state;

	lone_lead(l);
	lone_ack(l, 2);
	lone_ack(l, 3);
	lone_persist(l);
	assert_int_equal(core_commit(l->core), 1);
	lone_propose(l, 1);
	assert_non_null(lone_sent(l, MESSAGE_APPEND, 2));
	assert_non_null(lone_sent(l, MESSAGE_APPEND, 3));
	lone_persist(l);
	assert_int_equal(core_commit(l->core), 1);
	lone_ack(l, 3);
	assert_int_equal(core_commit(l->core), 2);
}

/* A request that never left, for its entries could not be read, say, is the
 * matter of one stream. */
static void
fault_l17_request_that_fails_stops_no_other_stream(void **state)
{
	struct lone *l = *state;
	struct event ev = {.type = EVENT_PEER_UNREACHABLE};

	lone_lead(l);
	lone_ack(l, 2);
	lone_ack(l, 3);
	lone_persist(l);
	lone_propose(l, 1);
	ev.as.unreachable.peer = 3;
	ev.as.unreachable.stream = l->appends[3].stream;
	ev.as.unreachable.request = l->appends[3].request;
	assert_int_equal(lone_step(l, ev), CORE_OK);
	assert_null(lone_sent(l, MESSAGE_APPEND, 3));
	lone_propose(l, 1);
	assert_null(lone_sent(l, MESSAGE_APPEND, 3));
	assert_non_null(lone_sent(l, MESSAGE_APPEND, 2));
	lone_ack(l, 2);
	lone_persist(l);
	assert_int_equal(core_commit(l->core), 3);
	/* And after a pause it goes on, where it was. */
	lone_pass(l, l->settings.election_timeout_min_ms);
	assert_non_null(lone_sent(l, MESSAGE_APPEND, 3));
	assert_int_equal(l->appends[3].as.append.prev.index, 1);
}

/* C4 */
static void
c4_fault_l15_proposals_in_flight_are_lost_when_deposed(void **state)
{
	struct lone *l = *state;

	lone_lead(l);
	lone_propose(l, 2);
	lone_propose(l, 1);
	lone_heartbeat(l, 2, 9, 0);
	assert_int_equal(l->effects.result_count, 2);
	assert_int_equal(l->effects.results[0].status, RESULT_LOST);
	assert_int_equal(l->effects.results[0].token, 77);
	assert_int_equal(l->effects.results[0].index, 2);
	assert_int_equal(l->effects.results[1].index, 4);
	assert_int_equal(l->effects.results[0].term, 1);
	assert_int_equal(lone_propose(l, 1), CORE_NOT_LEADER);
}

static void
followers_learn_of_a_commit_soon_without_further_writes(void **state)
{
	struct cluster *k = cluster_new(3, 3);

	(void)state;
	cluster_start_all(k);
	cluster_elect(k, 1);
	cluster_run(k, 200);
	cluster_propose(k, 1, 1);
	cluster_settle(k);
	cluster_pass(k, 15);
	cluster_settle(k);
	assert_int_equal(core_commit(cluster_core(k, 2)), 2);
	assert_int_equal(core_commit(cluster_core(k, 3)), 2);
	cluster_end(k);
}

/* For whoever has another entry there. */
static void
leader_says_what_should_be_held_until_that_is_proven(void **state)
{
	struct lone l;

	(void)state;
	lone_init(&l, 123);
	lone_log(&l, "111");
	lone_start(&l);
	lone_lead(&l);
	assert_int_equal(l.appends[2].as.append.prev.index, 3);
	assert_int_equal(l.appends[2].held.index, 3);
	lone_ack(&l, 2);
	lone_pass(&l, l.settings.heartbeat_interval_ms);
	assert_int_equal(
		lone_sent(&l, MESSAGE_HEARTBEAT, 2)->message.held.index, 0);
	assert_int_equal(
		lone_sent(&l, MESSAGE_HEARTBEAT, 3)->message.held.index, 3);
	lone_close(&l);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, lone_setup, lone_teardown)

static void
node_is_told_who_gets_entries_at_once(void **state)
{
	struct lone *l = *state;

	lone_lead(l);
	assert_int_equal(l->effects.rate_count, 0);
	lone_ack(l, 2);
	assert_int_equal(l->effects.rate_count, 1);
	assert_int_equal(l->effects.rates[0].peer, 2);
	assert_true(l->effects.rates[0].is_line_rate);
	lone_step(l, (struct event){.type = EVENT_PEER_UNREACHABLE,
				    .as.unreachable = {.peer = 2}});
	assert_int_equal(l->effects.rate_count, 0); /* Nothing is on its way. */
	lone_propose(l, 1);
	lone_step(l, (struct event){.type = EVENT_PEER_UNREACHABLE,
				    .as.unreachable = {.peer = 2}});
	assert_int_equal(l->effects.rate_count, 1);
	assert_false(l->effects.rates[0].is_line_rate);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(duplicates_and_reordering_change_no_outcome),
		cmocka_unit_test(
			leader_tells_whether_a_member_lacks_old_entries),
		TEST(fault_s17_append_over_a_compacted_log_appends_nothing),
		TEST(fault_s7_append_from_the_beginning_is_compared_too),
		TEST(fault_s1_what_is_merely_sent_commits_nothing),
		TEST(fault_l17_request_that_fails_stops_no_other_stream),
		TEST(fault_s6_heartbeat_commits_no_tail_that_nobody_verified),
		TEST(late_confirmation_of_overwritten_entries_proves_nothing),
		cmocka_unit_test(
			sole_voter_commits_nothing_before_its_own_disk),
		cmocka_unit_test(
			leader_slower_than_its_followers_forgets_what_it_did_not_store),
		cmocka_unit_test(fault_s1_unproven_match_commits_nothing),
		cmocka_unit_test(
			fault_l1_silent_follower_costs_no_more_than_its_window),
		TEST(node_is_told_who_gets_entries_at_once),
		TEST(proposals_over_the_limit_are_refused_and_taken_later),
		TEST(c4_fault_l15_proposals_in_flight_are_lost_when_deposed),
		cmocka_unit_test(
			followers_learn_of_a_commit_soon_without_further_writes),
		cmocka_unit_test(
			leader_says_what_should_be_held_until_that_is_proven),
	};

	return unit_run("core_replication", tests, LEN(tests));
}
