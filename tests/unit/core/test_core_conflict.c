/* test_core_conflict.c - logs that differ and must become equal: figures 7 and
 * 8 of the paper. */

#include "unit.h"

#include <string.h>

#include "cluster.h"
#include "lone.h"

static void
assert_log(struct cluster *k, rk_id id, const char *terms)
{
	char text[64];

	assert_string_equal(cluster_log(k, id, text), terms);
}

/* F7 a to f: figure 7 of the paper. */
static void
figure_7_logs_converge(void **state)
{
	static const char *const logs[] = {
		"1114455666",   "111445566", "1114",       "11144556666",
		"111445566677", "1114444",   "11122233333"};
	struct cluster *k = cluster_new(7, 7);
	rk_id id;

	(void)state;
	for (id = 1; id <= 7; id++)
		cluster_set_log(k, id, logs[id - 1]);
	/* Term 8 is in progress: all but one voted for nobody. */
	for (id = 1; id <= 7; id++)
		cluster_member(k, id)->disk.hard_state.term = 7;
	cluster_start_all(k);
	cluster_elect(k, 1);
	assert_int_equal(core_term(cluster_core(k, 1)), 8);
	cluster_run(k, 3000);
	for (id = 1; id <= 7; id++) {
		assert_log(k, id, "11144556668");
		assert_int_equal(core_commit(cluster_core(k, id)), 11);
	}
	cluster_end(k);
}

static void
figure_7_c_and_d_refuse_their_vote(void **state)
{
	static const char *const logs[] = {"111445566",   "1114",
					   "11144556666", "111445566677",
					   "1114444",     "11122233333"};
	static const bool grants[] = {true, true, false, false, true, true};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(logs); i++) {
		struct lone l;

		lone_init(&l, 123);
		lone_log(&l, logs[i]);
		lone_start(&l);
		lone_vote(&l, 2, 8, (struct log_end){10, 6});
		assert_int_equal(lone_granted(&l), grants[i]);
		lone_close(&l);
	}
}

/* F8, R1: figure 8 of the paper. Members as there; term 4 is what S1 leads
 * last. */
static struct cluster *
figure_8_c(void)
{
	struct cluster *k = cluster_new(5, 5);
	rk_id id;

	cluster_set_log(k, 1, "12");
	cluster_set_log(k, 2, "12");
	cluster_set_log(k, 3, "1");
	cluster_set_log(k, 4, "1");
	cluster_set_log(k, 5, "13");
	for (id = 1; id <= 5; id++)
		cluster_member(k, id)->disk.hard_state.term = 3;
	k->settings.check_quorum = false;
	k->settings.pre_vote = false;
	cluster_start_all(k);
	k->cut[1][5] = k->cut[5][1] = true;
	return k;
}

/* What S1 is told by `from`. */
static void
deliver_replies(struct cluster *k, rk_id from)
{
	size_t i = 0;

	while (i < k->bag_count)
		if (k->bag[i].message.from == from &&
		    k->bag[i].message.type == MESSAGE_APPEND_REPLY)
			cluster_deliver(k, i, false);
		else
			i++;
}

/* What S1 knows that `peer` has. */
static rk_index
match_of(struct cluster *k, rk_id peer)
{
	struct core_status status;

	core_status(cluster_core(k, 1), &status);
	assert_int_equal(status.streams[peer - 2].peer, peer);
	return status.streams[peer - 2].match;
}

static void
figure_8_old_term_is_not_committed_by_counting(void **state)
{
	struct cluster *k = figure_8_c();
	struct cluster_member *s1 = cluster_member(k, 1);

	(void)state;
	/* S1 leads term 4, but its own entry reaches nobody's disk: only the
	 * old entry at 2 gets to S3. */
	cluster_step(k, 1, (struct event){.type = EVENT_CAMPAIGN});
	cluster_persist(k, 1, SIZE_MAX);
	while (core_role(s1->core) != ROLE_LEADER) {
		cluster_deliver(k, 0, false);
		cluster_persist(k, 2, SIZE_MAX);
		cluster_persist(k, 3, SIZE_MAX);
		cluster_persist(k, 4, SIZE_MAX);
	}
	/* The probe with the no-op is refused by S3; then 2 alone arrives. */
	while (core_last(cluster_core(k, 3)).index < 2) {
		cluster_persist(k, 3, SIZE_MAX);
		cluster_deliver(k, 0, false);
	}
	assert_int_equal(core_term_at(cluster_core(k, 3), 2), 2);
	/* S1 hears from S2 and S3 that they have it: a majority. */
	cluster_persist(k, 2, SIZE_MAX);
	cluster_persist(k, 3, SIZE_MAX);
	deliver_replies(k, 2);
	deliver_replies(k, 3);
	assert_true(match_of(k, 2) >= 2);
	assert_int_equal(match_of(k, 3), 2);
	assert_int_equal(core_commit(s1->core), 0);
	/* d: S5 may win, with 3 and 4 whose logs are older, and erase it. */
	cluster_crash(k, 1, SIZE_MAX);
	cluster_crash(k, 2, SIZE_MAX);
	cluster_crash(k, 3, 0);
	while (k->bag_count > 0)
		cluster_drop(k, 0, false);
	cluster_start(k, 3);
	cluster_elect(k, 5);
	cluster_run(k, 3000);
	cluster_start(k, 1);
	cluster_start(k, 2);
	k->cut[1][5] = k->cut[5][1] = false;
	cluster_run(k, 3000);
	assert_int_equal(core_term_at(s1->core, 2), 3);
	assert_int_equal(k->committed[2].term, 3);
	cluster_end(k);
}

static void
figure_8_e_own_term_on_a_majority_commits_both(void **state)
{
	struct cluster *k = figure_8_c();
	int tries;

	(void)state;
	cluster_elect(k, 1);
	cluster_settle(k);
	assert_int_equal(k->committed[2].term, 2);
	assert_true(core_commit(cluster_core(k, 1)) >= 3);
	cluster_crash(k, 1, SIZE_MAX);
	for (tries = 0; tries < 5; tries++) {
		cluster_pass(k, 500);
		cluster_step(k, 5, (struct event){.type = EVENT_CAMPAIGN});
		cluster_settle(k);
		/* Not with its own entry there. */
		if (cluster_leader(k) == 5)
			assert_int_equal(core_term_at(cluster_core(k, 5), 2),
					 2);
	}
	cluster_end(k);
}

/* R11, and conflicts longer than any window. */
static void
long_conflict_is_found_and_replaced(void **state)
{
	struct cluster *k = cluster_new(3, 3);
	char tail[300];
	size_t i;

	(void)state;
	memset(tail, '2', sizeof tail);
	memcpy(tail, "1111", 4);
	tail[sizeof tail - 1] = '\0';
	k->settings.max_payload_entries = 1;
	k->settings.max_inflight_requests = 1;
	cluster_set_log(k, 1, "1111333");
	cluster_set_log(k, 2, "1111333");
	cluster_set_log(k, 3, tail);
	for (i = 1; i <= 3; i++)
		cluster_member(k, i)->disk.hard_state.term = 3;
	cluster_start_all(k);
	cluster_elect(k, 1);
	cluster_run(k, 500);
	assert_log(k, 3, "11113334");
	cluster_end(k);
}

/* What nobody writes after is replicated all the same. */
static void
fault_l5_old_tail_reaches_everybody_without_a_client(void **state)
{
	struct cluster *k = cluster_new(2, 2);

	(void)state;
	cluster_set_log(k, 1, "1122");
	cluster_set_log(k, 2, "1");
	cluster_member(k, 2)->disk.hard_state.term = 2;
	cluster_start_all(k);
	cluster_run(k, 5000);
	assert_log(k, 2, "11223");
	assert_int_equal(k->committed_last, 5);
	cluster_end(k);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, lone_setup, lone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(figure_7_logs_converge),
		cmocka_unit_test(figure_7_c_and_d_refuse_their_vote),
		cmocka_unit_test(
			figure_8_old_term_is_not_committed_by_counting),
		cmocka_unit_test(
			figure_8_e_own_term_on_a_majority_commits_both),
		cmocka_unit_test(long_conflict_is_found_and_replaced),
		cmocka_unit_test(
			fault_l5_old_tail_reaches_everybody_without_a_client),
	};

	return unit_run("core_conflict", tests, LEN(tests));
}
