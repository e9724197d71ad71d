/* test_core_slow_disk.c - disks that take seconds for a sync, of one member or
 * of all: elections take longer then, but come to an end. */

#include "unit.h"

#include "cluster.h"
#include "lone.h"

static const struct log_end none = {0, 0};

/* A disk that writes what has gathered, and then what came meanwhile. */
struct slow_disk {
	uint64_t sync_ms;
	uint64_t end_ms;
	size_t writes; /* Under way. */
};

static void
turn(struct cluster *k, rk_id id, struct slow_disk *d)
{
	struct cluster_member *m = cluster_member(k, id);

	if (d->writes > 0 && d->end_ms <= k->now_ms) {
		cluster_persist(k, id, d->writes);
		d->writes = 0;
	}
	if (d->writes == 0 && m->write_count > 0) {
		d->writes = m->write_count;
		d->end_ms = k->now_ms + d->sync_ms;
	}
	cluster_apply(k, id);
}

static void
pass(struct cluster *k, struct slow_disk *disks)
{
	size_t i;

	cluster_pass(k, 5);
	for (i = 0; i < k->count; i++)
		turn(k, i + 1, &disks[i]);
	for (i = k->bag_count; i > 0; i--)
		cluster_deliver(k, 0, false);
}

/* Until `index` is committed; returns how long that took. */
static uint64_t
run_until(struct cluster *k, struct slow_disk *disks, rk_index index)
{
	uint64_t since_ms = k->now_ms;

	while (k->committed_last < index) {
		assert_true(k->now_ms - since_ms < 120000);
		pass(k, disks);
	}
	return k->now_ms - since_ms;
}

static rk_term
highest_term(struct cluster *k)
{
	rk_term term = 0;
	rk_id id;

	for (id = 1; id <= k->count; id++)
		if (core_term(cluster_core(k, id)) > term)
			term = core_term(cluster_core(k, id));
	return term;
}

static void
d9_disks_that_are_all_slow_elect_a_leader(void **state)
{
	struct slow_disk disks[CLUSTER_MEMBERS];
	uint64_t sync_ms;
	size_t count, i;

	(void)state;
	for (count = 1; count <= CLUSTER_MEMBERS; count += 2) {
		for (sync_ms = 100; sync_ms <= 3000; sync_ms += 580) {
			struct cluster *k = cluster_new(count, count);

			for (i = 0; i < count; i++)
				disks[i] = (struct slow_disk){sync_ms, 0, 0};
			cluster_start_all(k);
			run_until(k, disks, 1);
			/* Not one a second. */
			assert_in_range(highest_term(k), 1, 10);
			cluster_end(k);
		}
	}
}

static void
d9_slow_and_quick_disks_elect_a_leader(void **state)
{
	struct slow_disk disks[5];
	size_t slow, i;

	(void)state;
	for (slow = 1; slow < LEN(disks); slow++) {
		struct cluster *k = cluster_new(LEN(disks), LEN(disks));

		for (i = 0; i < LEN(disks); i++)
			disks[i] =
				(struct slow_disk){i < slow ? 3000 : 5, 0, 0};
		cluster_start_all(k);
		run_until(k, disks, 1);
		assert_in_range(highest_term(k), 1, 10);
		cluster_end(k);
	}
}

/* The others' disks suffice. */
static void
d9_leader_with_a_slow_disk_leads_on_and_commits_at_once(void **state)
{
	struct slow_disk disks[3] = {{3000, 0, 0}, {5, 0, 0}, {5, 0, 0}};
	struct cluster *k = cluster_new_begun(3, 3);
	rk_term term = highest_term(k);
	int i;

	(void)state;
	for (i = 0; i < 100; i++) {
		assert_int_equal(cluster_propose(k, 1, 1), CORE_OK);
		assert_in_range(run_until(k, disks, k->committed_last + 1), 0,
				50);
		cluster_pass(k, 50);
	}
	assert_int_equal(cluster_leader(k), 1);
	assert_int_equal(highest_term(k), term);
	cluster_end(k);
}

/* An append is acknowledged later than it is sent again, with what is new. */
static void
d9_slow_disks_commit_while_entries_keep_coming(void **state)
{
	struct slow_disk disks[3] = {{3000, 0, 0}, {3000, 0, 0}, {3000, 0, 0}};
	struct cluster *k = cluster_new_begun(3, 3);
	rk_term term = highest_term(k);
	rk_index before = 0;
	int i, j;

	(void)state;
	for (i = 0; i < 10; i++) {
		for (j = 0; j < 2000; j++) {
			if (j % 20 == 0)
				cluster_propose(k, 1, 1);
			pass(k, disks);
		}
		assert_true(k->committed_last > before);
		before = k->committed_last;
	}
	/* All but those of the last seconds. */
	assert_in_range(core_last(cluster_core(k, 1)).index - before, 1, 100);
	assert_int_equal(cluster_leader(k), 1);
	assert_int_equal(highest_term(k), term);
	cluster_end(k);
}

/* Two others have answered the pre-vote. */
static void
stand(struct lone *l)
{
	struct message yes = {
		.type = MESSAGE_VOTE_REPLY,
		.from = 2,
		.as.vote_reply = {.pre = true, .granted = true},
	};

	lone_time_out(l);
	yes.request = lone_sent(l, MESSAGE_VOTE, 2)->message.request;
	lone_receive(l, yes);
	assert_int_equal(core_role(l->core), ROLE_CANDIDATE);
}

static void
d9_campaign_begins_when_the_vote_is_on_disk(void **state)
{
	struct lone *l = *state;
	uint64_t sync_ms = 2000;

	stand(l);
	assert_int_equal(l->effects.deadline_ms, UINT64_MAX);
	assert_true(lone_sent(l, MESSAGE_VOTE, 2)->deadline_ms >
		    l->now_ms + 2 * sync_ms);
	lone_pass(l, sync_ms);
	assert_int_equal(core_term(l->core), 1);
	lone_persist(l);
	/* The others take as long, and may be busy at first. */
	assert_in_range(l->effects.deadline_ms - l->now_ms,
			2 * sync_ms + l->settings.election_timeout_min_ms,
			2 * sync_ms + l->settings.election_timeout_max_ms);
}

static void
d9_who_is_silent_is_asked_again_in_the_same_term(void **state)
{
	struct lone *l = *state;
	struct message yes = {
		.type = MESSAGE_VOTE_REPLY,
		.from = 2,
		.term = 1,
		.as.vote_reply.granted = true,
	};

	stand(l);
	yes.request = lone_sent(l, MESSAGE_VOTE, 2)->message.request;
	lone_persist(l);
	lone_time_out(l);
	assert_int_equal(core_term(l->core), 1);
	assert_false(lone_sent(l, MESSAGE_VOTE, 2)->message.as.vote.pre);
	assert_non_null(lone_sent(l, MESSAGE_VOTE, 3));
	/* What answers the first question still counts. */
	lone_receive(l, yes);
	assert_int_equal(core_role(l->core), ROLE_LEADER);
}

/* Its vote went to another, and the silent one may be gone for good. */
static void
d9_who_was_refused_does_not_wait_for_the_silent(void **state)
{
	struct lone *l = *state;
	struct message no = {.type = MESSAGE_VOTE_REPLY, .from = 2, .term = 1};

	stand(l);
	no.request = lone_sent(l, MESSAGE_VOTE, 2)->message.request;
	lone_persist(l);
	lone_receive(l, no);
	lone_time_out(l);
	assert_int_equal(core_role(l->core), ROLE_PRE_CANDIDATE);
}

/* Another candidate may win with a vote that is still being written. */
static void
d9_who_has_lost_waits_for_the_winner(void **state)
{
	struct lone *l = *state;
	struct message no[2];
	const uint64_t sync_ms = 2000;
	size_t i;

	stand(l);
	for (i = 0; i < LEN(no); i++)
		no[i] = (struct message){
			.type = MESSAGE_VOTE_REPLY,
			.from = i + 2,
			.term = 1,
			.request = lone_sent(l, MESSAGE_VOTE, i + 2)
					   ->message.request,
		};
	lone_pass(l, sync_ms);
	lone_persist(l);
	for (i = 0; i < LEN(no); i++)
		lone_receive(l, no[i]);
	assert_int_equal(core_role(l->core), ROLE_FOLLOWER);
	assert_in_range(l->effects.deadline_ms - l->now_ms,
			2 * sync_ms + l->settings.election_timeout_min_ms,
			2 * sync_ms + l->settings.election_timeout_max_ms);
}

static void
d9_who_has_won_waits_for_no_more_votes(void **state)
{
	struct lone *l = *state;
	struct message yes = {
		.type = MESSAGE_VOTE_REPLY,
		.from = 2,
		.term = 1,
		.as.vote_reply.granted = true,
	};

	stand(l);
	yes.request = lone_sent(l, MESSAGE_VOTE, 2)->message.request;
	lone_pass(l, 2500);
	lone_persist(l);
	lone_receive(l, yes);
	lone_persist(l);
	assert_int_equal(core_role(l->core), ROLE_LEADER);
	/* Nobody answers, so it steps down. */
	while (core_role(l->core) == ROLE_LEADER)
		lone_pass(l, 10);
	assert_in_range(l->effects.deadline_ms - l->now_ms,
			l->settings.election_timeout_min_ms,
			l->settings.election_timeout_max_ms);
}

static void
d9_voter_waits_for_the_one_that_it_votes_for(void **state)
{
	struct lone *l = *state;

	lone_time_out(l);
	assert_int_equal(core_role(l->core), ROLE_PRE_CANDIDATE);
	lone_vote(l, 2, 1, none);
	assert_true(lone_granted(l));
	assert_int_equal(core_role(l->core), ROLE_FOLLOWER);
	lone_pass(l, 3000);
	assert_int_equal(core_role(l->core), ROLE_FOLLOWER);
	/* It helps nobody else to the next term, either. */
	lone_pre_vote(l, 3, 2, none);
	assert_false(lone_granted(l));
	lone_persist(l);
	lone_pre_vote(l, 3, 2, none);
	assert_true(lone_granted(l));
	lone_time_out(l);
	lone_pass(l, l->settings.disk_timeout_ms);
	assert_int_equal(core_role(l->core), ROLE_PRE_CANDIDATE);
}

static void
status_tells_how_long_a_write_has_taken(void **state)
{
	struct lone *l = *state;
	struct core_status status;
	int i;

	lone_vote(l, 2, 1, none);
	for (i = 0; i < 30; i++)
		lone_pass(l, 100);
	core_status(l->core, &status);
	assert_int_equal(status.writing_ms, 3000);
	lone_persist(l);
	core_status(l->core, &status);
	assert_int_equal(status.writing_ms, 0);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, lone_setup, lone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(d9_disks_that_are_all_slow_elect_a_leader),
		cmocka_unit_test(d9_slow_and_quick_disks_elect_a_leader),
		cmocka_unit_test(
			d9_leader_with_a_slow_disk_leads_on_and_commits_at_once),
		cmocka_unit_test(
			d9_slow_disks_commit_while_entries_keep_coming),
		TEST(d9_campaign_begins_when_the_vote_is_on_disk),
		TEST(d9_who_is_silent_is_asked_again_in_the_same_term),
		TEST(d9_who_was_refused_does_not_wait_for_the_silent),
		TEST(d9_who_has_lost_waits_for_the_winner),
		TEST(d9_who_has_won_waits_for_no_more_votes),
		TEST(d9_voter_waits_for_the_one_that_it_votes_for),
		TEST(status_tells_how_long_a_write_has_taken),
	};

	return unit_run("core_slow_disk", tests, LEN(tests));
}
