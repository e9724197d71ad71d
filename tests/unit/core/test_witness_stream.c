/* test_witness_stream.c - the leader, member 1, spares the witness, member 3.
 */

#include "unit.h"

#include "lone.h"

#define HOUR_MS (3600 * 1000)

static struct core_stream_status
stream_to(const struct lone *l, rk_id peer)
{
	struct core_status s;

	core_status(l->core, &s);
	return s.streams[peer - 2];
}

static bool
is_spared(const struct lone *l)
{
	return stream_to(l, 3).is_spared;
}

static void
hear(struct lone *l, rk_id from)
{
	lone_receive(
		l, (struct message){
			   .type = MESSAGE_HEARTBEAT_REPLY,
			   .from = from,
			   .term = core_term(l->core),
			   .stream = l->appends[from].stream,
			   .as.heartbeat_reply.last = core_last(l->core).index,
		   });
}

/* Time passes, and both answer their heartbeats. No deadline is in the past. */
static void
idle(struct lone *l, uint64_t ms)
{
	for (; ms > 0; ms -= ms < 100 ? ms : 100) {
		lone_pass(l, ms < 100 ? ms : 100);
		assert_true(l->effects.deadline_ms > l->now_ms);
		hear(l, 2);
		hear(l, 3);
	}
}

/* The data members commit `count` entries of 10,000 bytes, one by one. */
static void
commit(struct lone *l, int count)
{
	while (count-- > 0) {
		lone_propose(l, 1);
		lone_persist(l);
		lone_ack(l, 2);
	}
	assert_int_equal(core_commit(l->core), core_last(l->core).index);
}

/* An entry is on the leader's disk alone. */
static void
begin_entry(struct lone *l)
{
	lone_propose(l, 1);
	lone_persist(l);
}

/* Answer the newest append to `from`, whose log ends at `last`. */
static void
reject(struct lone *l, rk_id from, rk_index last)
{
	struct message m = l->appends[from];

	m.type = MESSAGE_APPEND_REPLY;
	m.from = from;
	m.as.append_reply =
		(struct message_append_reply){.conflict.index = last + 1};
	lone_receive(l, m);
}

static void
lose(struct lone *l, rk_id peer)
{
	lone_step(l, (struct event){.type = EVENT_PEER_UNREACHABLE,
				    .as.unreachable.peer = peer});
}

/* The last step made the witness skip up to `index`; it does so. */
static void
skip_to(struct lone *l, rk_index index)
{
	const struct effect_snapshot_send *s = l->effects.snapshot_send;

	assert_int_equal(l->effects.snapshot_send_count, 1);
	assert_int_equal(s->peer, 3);
	assert_true(s->is_bare);
	assert_int_equal(s->meta.last.index, index);
	assert_int_equal(s->meta.last.term, core_term_at(l->core, index));
	lone_step(l, (struct event){.type = EVENT_SNAPSHOT_SENT,
				    .as.snapshot_sent = {
					    3, s->stream, s->request,
					    SNAPSHOT_INSTALLED, s->meta.last}});
}

static void
lead(struct lone *l)
{
	l->witness = 3;
	l->sizes[0] = 10000;
	lone_lead_on(l);
	lone_ack(l, 3);
	idle(l, 100);
}

static int
setup(void **state)
{
	lone_setup(state);
	lead(*state);
	assert_true(is_spared(*state));
	return 0;
}

static void
witness_gets_nothing_while_the_data_members_are_well(void **state)
{
	struct lone *l = *state;
	int i;

	for (i = 0; i < 4000; i++) {
		commit(l, 3);
		idle(l, i % 10 == 0 ? 5000 : 1);
	}
	assert_int_equal(stream_to(l, 3).next, 2);
	assert_int_equal(stream_to(l, 3).state, STREAM_LINE_RATE);
}

static void
witness_is_fed_when_a_data_member_is_late(void **state)
{
	struct lone *l = *state;

	commit(l, 2);
	begin_entry(l);
	assert_int_equal(l->effects.deadline_ms, l->now_ms + 50);
	idle(l, 49);
	assert_true(is_spared(l));
	idle(l, 1);
	lone_ack(l, 3);
	assert_int_equal(core_commit(l->core), 4);
	/* The next entry does not wait. */
	lone_propose(l, 1);
	assert_non_null(lone_sent(l, MESSAGE_APPEND, 3));
}

static void
witness_has_at_most_two_payloads_in_flight(void **state)
{
	struct lone *l = *state;
	uint64_t most = 2 * l->settings.max_payload_bytes;
	int i;

	begin_entry(l);
	idle(l, 50);
	lone_ack(l, 3);
	l->sizes[0] = (uint32_t)l->settings.max_payload_bytes;
	/* Both links prove to be fast. */
	lone_ack(l, 2);
	lone_propose(l, 1);
	lone_ack(l, 3);
	lone_ack(l, 2);
	for (i = 0; i < 5; i++)
		lone_propose(l, 1);
	assert_true(stream_to(l, 2).inflight_bytes > most);
	assert_in_range(stream_to(l, 3).inflight_bytes, most / 2, most);
}

static void
witness_is_fed_when_the_leaders_disk_is_late(void **state)
{
	struct lone *l = *state;

	lone_propose(l, 1);
	lone_ack(l, 2);
	idle(l, 50);
	lone_ack(l, 3);
	assert_int_equal(core_commit(l->core), 2);
}

static void
nobody_is_late_if_all_are_slow_or_make_progress(void **state)
{
	struct lone *l = *state;
	struct message first;

	lone_propose(l, 1);
	first = l->appends[2];
	idle(l, 400);
	begin_entry(l);
	idle(l, 40);
	l->appends[2] = first;
	lone_ack(l, 2);
	idle(l, 40);
	assert_int_equal(stream_to(l, 3).next, 2);
}

static void
witness_skips_only_what_all_data_members_have(void **state)
{
	struct lone *l = *state;

	commit(l, 100);
	begin_entry(l);
	begin_entry(l);
	lose(l, 2);
	skip_to(l, 101);
	assert_int_equal(core_commit(l->core), 101);
	assert_int_equal(l->appends[3].as.append.prev.index, 101);
	lone_ack(l, 3); /* The first payload has room for one entry. */
	lone_ack(l, 3);
	assert_int_equal(core_commit(l->core), 103);
}

/* The witness was put back while member 2 was down. */
static void
witness_skips_nothing_that_a_data_member_lacks(void **state)
{
	struct lone *l = *state;
	int i;

	lone_propose(l, 1);
	lose(l, 2);
	for (i = 0; i < 100; i++) {
		begin_entry(l);
		lone_ack(l, 3);
	}
	lone_propose(l, 1);
	reject(l, 3, 1);
	idle(l, 100);
	reject(l, 3, 1);
	assert_int_equal(l->effects.snapshot_send_count, 0);
	assert_int_equal(l->appends[3].as.append.prev.index, 1);
}

static void
witness_is_moved_forward_when_a_data_member_is_silent(void **state)
{
	struct lone *l = *state;

	commit(l, 100);
	lone_pass(l, 400);
	hear(l, 3);
	lone_pass(l, 100);
	skip_to(l, 101);
}

static void
sparing_resumes_soon_after_one_slow_moment(void **state)
{
	struct lone *l = *state;

	idle(l, 1000);
	begin_entry(l);
	idle(l, 50);
	idle(l, 10);
	lone_ack(l, 2);
	assert_false(is_spared(l));
	idle(l, 11);
	assert_true(is_spared(l));
}

static void
member_that_is_often_late_does_not_make_it_flap(void **state)
{
	struct lone *l = *state;
	int i;

	for (i = 0; i < 20; i++) {
		assert_true(i < 3 || !is_spared(l));
		begin_entry(l);
		idle(l, 50);
		lone_ack(l, 3);
		lone_ack(l, 2);
		idle(l, 300);
	}
	idle(l, 200);
	assert_true(is_spared(l));
}

static void
sparing_resumes_only_when_the_member_has_caught_up(void **state)
{
	struct lone *l = *state;
	int i;

	lone_propose(l, 1);
	lose(l, 2);
	for (i = 0; i < 4000; i++) {
		begin_entry(l);
		lone_ack(l, 3);
	}
	idle(l, 500);
	while (stream_to(l, 2).match + 200 < core_commit(l->core)) {
		assert_false(is_spared(l));
		lone_ack(l, 2);
		idle(l, 40);
		idle(l, 60);
	}
	while (stream_to(l, 2).match < core_commit(l->core))
		lone_ack(l, 2);
	idle(l, 500);
	assert_true(is_spared(l));
}

static void
witness_is_fed_while_it_owes_entries(void **state)
{
	struct lone *l = *state;
	struct message m = {.type = MESSAGE_HEARTBEAT_REPLY,
			    .from = 3,
			    .term = core_term(l->core),
			    .stream = l->appends[3].stream,
			    .as.heartbeat_reply = {.last = 1, .owes = true}};

	commit(l, 2);
	lone_receive(l, m);
	lone_ack(l, 3);
	assert_int_equal(stream_to(l, 3).match, 3);
	hear(l, 3);
	assert_true(is_spared(l));
}

static void
witness_gets_each_configuration(void **state)
{
	struct lone *l = *state;

	commit(l, 100);
	lone_configure(l, 123, 4);
	skip_to(l, 101);
	assert_int_equal(l->appends[3].as.append.configuration_count, 1);
	lone_ack(l, 3);
	/* A learner that is down is no reason to feed it. */
	assert_true(is_spared(l));
}

/* The first configuration is no entry of the log. */
static void
witness_does_not_skip_to_members_that_may_be_forgotten(void **state)
{
	struct lone *l = *state;

	l->witness = 3;
	l->everywhere = 8;
	l->sizes[0] = l->sizes[1] = 50000;
	lone_append(l, 2, 1, (struct log_end){0, 0}, "1111111111", 10);
	lone_lead(l);
	lone_persist(l);
	lone_ack(l, 3);
	lone_ack(l, 3);
	assert_int_equal(lone_configure(l, 123, 4), CORE_OK);
	lone_persist(l);
	lone_ack(l, 3);
	assert_int_equal(core_commit(l->core), 12);
	/* The witness has lost its log. */
	lone_propose(l, 1);
	reject(l, 3, 0);
	idle(l, 100);
	reject(l, 3, 0);
	assert_int_equal(l->effects.snapshot_send_count, 0);
	assert_int_equal(l->appends[3].as.append.prev.index, 0);
}

static void
witness_follows_the_leaders_snapshots(void **state)
{
	struct lone *l = *state;

	commit(l, 100);
	lone_apply(l, 90);
	lone_take_snapshot(l);
	skip_to(l, 101);
	commit(l, 5);
	assert_int_equal(l->appends[3].as.append.count, 0);
	lone_ack(l, 3);
	assert_int_equal(stream_to(l, 3).state, STREAM_LINE_RATE);
	assert_int_equal(stream_to(l, 3).next, 102);
}

static void
witness_is_moved_forward_hourly_but_never_while_idle(void **state)
{
	struct lone *l = *state;

	commit(l, 1);
	idle(l, 2 * HOUR_MS);
	assert_int_equal(stream_to(l, 3).state, STREAM_LINE_RATE);
	commit(l, 1);
	skip_to(l, 3);
}

static void
witness_is_not_spared_if_no_majority_is_without_it(void **state)
{
	struct lone *l = *state;

	lone_configure(l, 13, 2);
	while (core_configuration(l->core)->index < 3 ||
	       core_commit(l->core) < 3) {
		lone_persist(l);
		lone_ack(l, 2);
		lone_ack(l, 3);
	}
	idle(l, 1000);
	assert_false(is_spared(l));
}

static void
new_leader_lets_the_witness_skip_what_the_old_one_had(void **state)
{
	struct lone *l = *state;

	l->witness = 3;
	l->everywhere = 8;
	l->sizes[0] = l->sizes[1] = 50000;
	lone_append(l, 2, 1, (struct log_end){0, 0}, "1111111111", 10);
	lone_lead(l);
	reject(l, 3, 0);
	skip_to(l, 8);
}

/* Here member 1 is the witness. */
static void
spared_witness_helps_no_member_that_was_put_back_to_lead(void **state)
{
	struct lone *l = *state;

	l->witness = 1;
	lone_append(l, 2, 1, (struct log_end){0, 0}, "11", 2);
	l->everywhere = 900;
	lone_time_out(l);
	assert_int_equal(core_role(l->core), ROLE_FOLLOWER);
	lone_pre_vote(l, 3, 2, (struct log_end){899, 1});
	assert_false(lone_granted(l));
	lone_vote(l, 3, 2, (struct log_end){899, 1});
	assert_false(lone_granted(l));
	lone_vote(l, 2, 2, (struct log_end){900, 1});
	assert_true(lone_granted(l));
}

static void
leading_witness_tries_the_start_of_its_log(void **state)
{
	struct lone *l = *state;

	lone_close(l);
	lone_init(l, 123);
	l->settings.trailing_entries = 0;
	l->witness = 1;
	lone_start(l);
	lone_append(l, 2, 1, (struct log_end){0, 0}, "1111111111", 10);
	lone_persist(l);
	lone_apply(l, 5);
	lone_take_snapshot(l);
	lone_step(l, (struct event){.type = EVENT_COMPACTED,
				    .as.compacted = {5, 1}});
	assert_int_equal(l->rc, CORE_OK);
	lone_lead(l);
	reject(l, 2, 2);
	assert_int_equal(l->effects.snapshot_send_count, 0);
	assert_int_equal(l->appends[2].as.append.prev.index, 5);
	reject(l, 2, 2);
	assert_int_equal(stream_to(l, 2).state, STREAM_SNAPSHOTTING);
}

static bool
says_that_it_owes(struct lone *l, rk_index commit)
{
	lone_heartbeat(l, 2, 1, commit);
	return lone_sent(l, MESSAGE_HEARTBEAT_REPLY, 2)
		->message.as.heartbeat_reply.owes;
}

static void
only_a_witness_says_that_it_owes_entries(void **state)
{
	struct lone *l = *state;

	lone_append(l, 2, 1, (struct log_end){0, 0}, "1", 1);
	lone_persist(l);
	assert_false(says_that_it_owes(l, 2));
	l->witness = 1;
	assert_true(says_that_it_owes(l, 1));
	lone_append(l, 2, 1, (struct log_end){1, 1}, "1", 1);
	assert_false(says_that_it_owes(l, 1));
}

#define FRESH(f) cmocka_unit_test_setup_teardown(f, lone_setup, lone_teardown)
#define TEST(f)  cmocka_unit_test_setup_teardown(f, setup, lone_teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(witness_gets_nothing_while_the_data_members_are_well),
		TEST(witness_is_fed_when_a_data_member_is_late),
		TEST(witness_has_at_most_two_payloads_in_flight),
		TEST(witness_is_fed_when_the_leaders_disk_is_late),
		TEST(nobody_is_late_if_all_are_slow_or_make_progress),
		TEST(witness_skips_only_what_all_data_members_have),
		TEST(witness_skips_nothing_that_a_data_member_lacks),
		TEST(witness_is_moved_forward_when_a_data_member_is_silent),
		TEST(sparing_resumes_soon_after_one_slow_moment),
		TEST(member_that_is_often_late_does_not_make_it_flap),
		TEST(sparing_resumes_only_when_the_member_has_caught_up),
		TEST(witness_is_fed_while_it_owes_entries),
		TEST(witness_gets_each_configuration),
		TEST(witness_follows_the_leaders_snapshots),
		TEST(witness_is_moved_forward_hourly_but_never_while_idle),
		TEST(witness_is_not_spared_if_no_majority_is_without_it),
		FRESH(new_leader_lets_the_witness_skip_what_the_old_one_had),
		FRESH(witness_does_not_skip_to_members_that_may_be_forgotten),
		FRESH(spared_witness_helps_no_member_that_was_put_back_to_lead),
		FRESH(leading_witness_tries_the_start_of_its_log),
		FRESH(only_a_witness_says_that_it_owes_entries),
	};

	return unit_run("witness_stream", tests, LEN(tests));
}
