/* test_core_bounds.c - the ends of every range: settings, terms, indexes,
 * events of no known kind, and what is asked at an odd moment. */

#include "unit.h"

#include <string.h>

#include "core/configuration.h"
#include "core/state.h"
#include "lone.h"

static const struct log_end none = {0, 0};

struct bad_setting {
	size_t offset; /* Of a uint64_t in struct core_settings. */
	uint64_t value;
	const char *said;
};

static void
every_setting_has_a_range_and_a_sentence(void **state)
{
#define AT(field) offsetof(struct core_settings, field)
	static const struct bad_setting bad[] = {
		{AT(id), 0, "id"},
		{AT(id), LIMIT_NUMBER + 1, "id"},
		{AT(max_payload_entries), 0, "entries per payload"},
		{AT(max_payload_entries), 1U << 21, "entries per payload"},
		{AT(max_payload_bytes), 0, "size of a payload"},
		{AT(max_payload_bytes), 1U << 30, "size of a payload"},
		{AT(max_inflight_requests), 0, "requests in flight"},
		{AT(max_inflight_requests), 65, "requests in flight"},
		{AT(max_inflight_bytes), 1, "bytes in flight"},
		{AT(replication_lag_threshold), 0, "lag threshold"},
		{AT(max_uncommitted_bytes), 0, "uncommitted"},
		{AT(heartbeat_interval_ms), 0, "heartbeat"},
		{AT(heartbeat_interval_ms), 200, "third"},
		{AT(election_timeout_min_ms), 1000, "minimum"},
		{AT(election_timeout_max_ms), 3600001, "at most an hour"},
		{AT(election_timeout_fixed_ms), 3600001, "at most an hour"},
		{AT(disk_timeout_ms), 0, "disk timeout"},
		{AT(disk_timeout_ms), 3600001, "disk timeout"},
		{AT(request_timeout_ms), 0, "request timeout"},
		{AT(request_timeout_ms), 3600001, "request timeout"},
	};
#undef AT
	struct core_settings s;
	const char *said;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(bad); i++) {
		core_settings_init(&s);
		s.id = 1;
		assert_null(core_settings_error(&s));
		memcpy((char *)&s + bad[i].offset, &bad[i].value,
		       sizeof bad[i].value);
		said = core_settings_error(&s);
		assert_non_null(said);
		assert_non_null(strstr(said, bad[i].said));
	}
}

static void
what_is_of_no_known_kind_is_refused(void **state)
{
	struct lone *l = *state;
	struct message m = {
		.type = (enum message_type)98, .from = 2, .term = 1};
	struct event ev = {.type = (enum event_type)99};

	assert_int_equal(lone_receive(l, m), CORE_INVALID);
	assert_int_equal(lone_step(l, ev), CORE_INVALID);
	lone_step(l, (struct event){.type = EVENT_PERSIST_FAILED});
	assert_int_equal(lone_step(l, ev), CORE_INVALID);
}

static void
append_with_holes_is_refused(void **state)
{
	struct lone *l = *state;
	struct term_run run = {1, 1};
	struct message m = {
		.type = MESSAGE_APPEND,
		.from = 2,
		.term = 1,
		.stream = 1,
		.as.append = {.count = 1, .runs = &run, .run_count = 1},
	};

	assert_int_equal(lone_append(l, 2, 1, none, "0", 0), CORE_INVALID);
	assert_int_equal(lone_receive(l, m), CORE_INVALID); /* No sizes. */
	m.as.append.sizes = l->sizes;
	run.count = 0;
	assert_int_equal(lone_receive(l, m), CORE_INVALID);
	run.count = 1;
	assert_int_equal(lone_receive(l, m), CORE_OK);
}

static void
leader_takes_no_append_of_its_own_term(void **state)
{
	struct lone *l = *state;
	rk_term term;

	lone_lead(l);
	term = core_term(l->core);
	lone_append(l, 2, term, none, "", 0);
	assert_int_equal(core_role(l->core), ROLE_LEADER);
	lone_heartbeat(l, 3, term, 0);
	assert_int_equal(core_role(l->core), ROLE_LEADER);
	assert_int_equal(core_leader(l->core), 1);
}

/* Start anew with the log's last entry at `last`, in `term`. */
static void
start_at(struct lone *l, unsigned int voters, rk_index last, rk_term term)
{
	lone_close(l);
	lone_init(l, voters);
	l->start.hard_state.term = term;
	if (last > 0) {
		l->start.compacted = (struct log_end){last, 1};
		l->start.snapshot.last = l->start.compacted;
		l->start.snapshot.configuration.configuration =
			l->start.initial;
		l->start.commit = last;
		l->start.applied = last;
	}
	lone_start(l);
}

static void
nobody_stands_in_the_last_term_there_is(void **state)
{
	struct lone *l = *state;

	start_at(l, 123, 0, LIMIT_NUMBER);
	lone_time_out(l);
	assert_int_equal(core_role(l->core), ROLE_FOLLOWER);
	assert_int_equal(l->effects.send_count, 0);
}

static void
nobody_stands_with_the_last_index_there_is(void **state)
{
	struct lone *l = *state;

	start_at(l, 123, STATE_INDEX_MAX + 1, 5);
	lone_time_out(l);
	assert_int_equal(core_role(l->core), ROLE_FOLLOWER);
	assert_int_equal(l->effects.send_count, 0);
}

static void
leader_at_the_last_index_proposes_nothing(void **state)
{
	struct lone *l = *state;
	struct event change = {.type = EVENT_CONFIGURE,
			       .as.configure.token = 5};

	id_set_add(&change.as.configure.voters, 1);
	id_set_add(&change.as.configure.voters, 2);
	start_at(l, 1, STATE_INDEX_MAX - 5, 5);
	lone_time_out(l);
	lone_persist(l); /* Its vote, and then its no-op. */
	lone_persist(l);
	assert_int_equal(core_role(l->core), ROLE_LEADER);
	assert_int_equal(lone_propose(l, 10), CORE_INVALID);
	assert_int_equal(lone_propose(l, 0), CORE_INVALID);
	assert_int_equal(lone_step(l, (struct event){.type = EVENT_PROPOSE,
						     .as.propose.count = 1}),
			 CORE_INVALID); /* Without sizes. */
	assert_int_equal(lone_propose(l, 4), CORE_OK);
	lone_persist(l);
	assert_int_equal(core_last(l->core).index, STATE_INDEX_MAX);
	assert_int_equal(lone_propose(l, 1), CORE_INVALID);
	start_at(l, 1, STATE_INDEX_MAX, 5);
	lone_time_out(l);
	lone_persist(l);
	lone_persist(l);
	assert_int_equal(core_last(l->core).index, STATE_INDEX_MAX + 1);
	assert_int_equal(lone_propose(l, 1), CORE_INVALID);
	assert_int_equal(lone_step(l, change), CORE_INVALID);
}

static void
same_members_are_written_again_if_that_is_asked(void **state)
{
	struct lone *l = *state;
	struct event change = {.type = EVENT_CONFIGURE,
			       .as.configure = {.token = 5, .always = true}};
	rk_index last;

	id_set_add(&change.as.configure.voters, 1);
	start_at(l, 1, 0, 0);
	lone_time_out(l);
	lone_persist(l);
	lone_persist(l);
	last = core_last(l->core).index;
	assert_int_equal(lone_step(l, change), CORE_OK);
	assert_int_equal(core_last(l->core).index, last + 1);
	lone_persist(l);
	assert_int_equal(l->effects.result_count, 1);
	change.as.configure.always = false;
	assert_int_equal(lone_step(l, change), CORE_OK);
	assert_int_equal(core_last(l->core).index, last + 1);
	assert_int_equal(l->effects.result_count, 1);
}

/* A leader ends a change that one before it began; its own has to wait. */
static void
change_waits_for_the_end_of_an_earlier_leaders(void **state)
{
	struct lone *l = *state;
	struct configuration_at joint = {.index = 1};
	struct event change = {.type = EVENT_CONFIGURE,
			       .as.configure.token = 5};

	lone_close(l);
	lone_init(l, 12);
	lone_log(l, "1");
	joint.configuration.old = l->start.initial.voters;
	joint.configuration.voters = l->start.initial.voters;
	id_set_add(&joint.configuration.voters, 3);
	change.as.configure.voters = joint.configuration.voters;
	l->start.configurations = &joint;
	l->start.configuration_count = 1;
	lone_start(l);
	lone_lead(l);
	assert_int_equal(lone_step(l, change), CORE_NOT_READY);
	lone_persist(l);
	lone_ack(l, 2);
	lone_ack(l, 3);
	/* Both entries are committed, and the final one is appended. */
	assert_int_equal(core_commit(l->core), 2);
	assert_int_equal(core_last(l->core).index, 3);
	assert_int_equal(lone_step(l, change), CORE_BUSY);
}

static void
last_voter_does_not_lead_before_the_others_have_left(void **state)
{
	struct lone *l = *state;
	struct configuration_at joint = {.index = 1};

	lone_close(l);
	lone_init(l, 12);
	lone_log(l, "1");
	joint.configuration.old = l->start.initial.voters;
	id_set_add(&joint.configuration.voters, 1);
	l->start.configurations = &joint;
	l->start.configuration_count = 1;
	lone_start(l);
	lone_pass(l, 0);
	assert_int_equal(core_role(l->core), ROLE_FOLLOWER);
}

/* It is told of it for a while, and then the leader has done what it can. */
static void
fault_l14_member_that_cannot_hear_of_its_removal_is_given_up(void **state)
{
	struct lone *l = *state;
	struct event change = {.type = EVENT_CONFIGURE};
	struct core_status status;
	uint64_t began_ms;

	lone_close(l);
	lone_init(l, 123);
	l->settings.check_quorum = false; /* All fall silent. */
	id_set_add(&l->start.initial.learners, 4);
	change.as.configure.voters = l->start.initial.voters;
	lone_start(l);
	lone_lead(l);
	lone_ack(l, 2);
	lone_persist(l);
	assert_int_equal(lone_step(l, change), CORE_OK);
	lone_persist(l);
	lone_ack(l, 2);
	assert_int_equal(core_commit(l->core), core_last(l->core).index);
	began_ms = l->now_ms;
	core_status(l->core, &status);
	assert_int_equal(status.stream_count, 3);
	while (status.stream_count == 3) {
		assert_true(l->now_ms - began_ms < 60000);
		lone_pass(l, l->settings.heartbeat_interval_ms);
		core_status(l->core, &status);
	}
	assert_int_equal(status.stream_count, 2);
	assert_int_equal(core_role(l->core), ROLE_LEADER);
}

static void
empty_runs_at_the_start_are_passed_over(void **state)
{
	struct lone *l = *state;

	lone_close(l);
	lone_init(l, 123);
	l->runs[0] = (struct term_run){1, 2};
	l->runs[1] = (struct term_run){2, 0};
	l->runs[2] = (struct term_run){3, 1};
	l->start.runs = l->runs;
	l->start.run_count = 3;
	l->start.hard_state.term = 3;
	lone_start(l);
	core_check(l->core);
	assert_int_equal(core_last(l->core).index, 3);
	assert_int_equal(core_term_at(l->core, 2), 1);
	assert_int_equal(core_term_at(l->core, 3), 3);
}

/* The hint that a leader has gone hastens an election, and delays none. */
static void
hint_that_the_leader_has_gone_delays_no_election(void **state)
{
	struct lone *l = *state;
	uint64_t deadline_ms;

	lone_heartbeat(l, 2, 1, 0);
	deadline_ms = l->effects.deadline_ms;
	lone_pass(l, deadline_ms - l->now_ms - 1);
	assert_int_equal(core_role(l->core), ROLE_FOLLOWER);
	lone_step(l, (struct event){.type = EVENT_PEER_UNREACHABLE,
				    .as.unreachable = {.peer = 2}});
	assert_int_equal(core_leader(l->core), 0);
	assert_true(l->effects.deadline_ms <= deadline_ms);
}

/* Two that stand at the same time refuse one another: neither then waits as
 * long as for a leader that may still be there. */
static void
refusal_is_soon_answered_while_the_leader_has_just_gone(void **state)
{
	struct lone *l = *state;
	struct message refusal = {.type = MESSAGE_VOTE_REPLY,
				  .from = 3,
				  .term = 1,
				  .as.vote_reply.pre = true};
	uint64_t least_ms = l->settings.election_timeout_min_ms;
	uint64_t until_ms;

	lone_heartbeat(l, 2, 1, 0);
	until_ms = l->now_ms + least_ms;
	lone_step(l, (struct event){.type = EVENT_PEER_UNREACHABLE,
				    .as.unreachable = {.peer = 2}});
	while (l->now_ms < until_ms) {
		assert_in_range(l->effects.deadline_ms - l->now_ms, 1,
				l->settings.heartbeat_interval_ms);
		lone_pass(l, l->effects.deadline_ms - l->now_ms);
		assert_int_equal(core_role(l->core), ROLE_PRE_CANDIDATE);
		refusal.request =
			lone_sent(l, MESSAGE_VOTE, 3)->message.request;
		lone_receive(l, refusal);
	}
	assert_true(l->effects.deadline_ms - l->now_ms >= least_ms);
}

/* One that is refused may still win, and had better not begin anew then. */
static void
campaign_that_may_be_won_is_not_given_up_in_a_hurry(void **state)
{
	struct lone *l = *state;
	struct message refusal = {.type = MESSAGE_VOTE_REPLY,
				  .term = 1,
				  .as.vote_reply.pre = true};
	uint64_t least_ms;

	lone_close(l);
	lone_init(l, 12345);
	lone_start(l);
	least_ms = l->settings.election_timeout_min_ms;
	lone_heartbeat(l, 2, 1, 0);
	lone_step(l, (struct event){.type = EVENT_PEER_UNREACHABLE,
				    .as.unreachable = {.peer = 2}});
	lone_pass(l, l->effects.deadline_ms - l->now_ms);
	refusal.request = lone_sent(l, MESSAGE_VOTE, 3)->message.request;
	refusal.from = 3;
	lone_receive(l, refusal);
	assert_true(l->effects.deadline_ms - l->now_ms >= least_ms);
	refusal.request++;
	refusal.from = 4;
	lone_receive(l, refusal); /* Now only 2 could help. */
	assert_in_range(l->effects.deadline_ms - l->now_ms, 1,
			l->settings.heartbeat_interval_ms);
}

static void
queries_tell_contact_and_transfer(void **state)
{
	struct lone *l = *state;

	assert_int_equal(core_contact_ms(l->core), 0);
	lone_heartbeat(l, 2, 1, 0);
	assert_int_equal(core_contact_ms(l->core), l->now_ms);
	assert_false(core_is_transferring(l->core));
	lone_persist(l);
	lone_lead(l);
	lone_persist(l);
	assert_false(core_is_transferring(l->core));
	lone_ack(l, 2);
	assert_int_equal(core_contact_ms(l->core), l->now_ms);
	lone_step(l,
		  (struct event){.type = EVENT_TRANSFER, .as.transfer_to = 3});
	assert_true(core_is_transferring(l->core));
	assert_int_equal(lone_propose(l, 1), CORE_BUSY);
}

int
main(void)
{
#define LONE(test)                                                             \
	cmocka_unit_test_setup_teardown(test, lone_setup, lone_teardown)
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_setting_has_a_range_and_a_sentence),
		LONE(what_is_of_no_known_kind_is_refused),
		LONE(append_with_holes_is_refused),
		LONE(leader_takes_no_append_of_its_own_term),
		LONE(nobody_stands_in_the_last_term_there_is),
		LONE(nobody_stands_with_the_last_index_there_is),
		LONE(leader_at_the_last_index_proposes_nothing),
		LONE(same_members_are_written_again_if_that_is_asked),
		LONE(change_waits_for_the_end_of_an_earlier_leaders),
		LONE(last_voter_does_not_lead_before_the_others_have_left),
		LONE(fault_l14_member_that_cannot_hear_of_its_removal_is_given_up),
		LONE(empty_runs_at_the_start_are_passed_over),
		LONE(hint_that_the_leader_has_gone_delays_no_election),
		LONE(refusal_is_soon_answered_while_the_leader_has_just_gone),
		LONE(campaign_that_may_be_won_is_not_given_up_in_a_hurry),
		LONE(queries_tell_contact_and_transfer),
	};
#undef LONE

	return unit_run("core_bounds", tests, LEN(tests));
}
