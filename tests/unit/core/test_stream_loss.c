/* test_stream_loss.c - a replication stream whose requests are lost, or whose
 * answers are late or untrue; and its end. */

#include "unit.h"

#include "base/prng.h"
#include "flow.h"

static void
fault_l4_line_rate_begins_again_when_one_is_lost(void **state)
{
	struct flow *f = *state;

	flow_prove(f);
	flow_grow(f, 15);
	flow_next(f);
	flow_next(f);
	flow_lose(f, f->request - 1);
	assert_int_equal(f->stream.state, STREAM_LAGGING);
	assert_int_equal(f->stream.next, 101);
	assert_int_equal(f->stream.window.count, 0);
	/* Not at once: retries back off. */
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
	assert_true(stream_deadline_ms(&f->stream) > f->view.now_ms);
	f->view.now_ms += f->settings.heartbeat_interval_ms;
	assert_int_equal(flow_next(f).from, 101);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
	flow_ack(f, f->request, 110);
	assert_int_equal(f->stream.state, STREAM_LINE_RATE);
	assert_int_equal(f->stream.counters.retries, 1);
}

static void
line_rate_needs_a_snapshot_when_compacted_under_a_lost_window(void **state)
{
	struct flow *f = *state;

	flow_prove(f);
	flow_grow(f, 15);
	flow_next(f);
	flow_compact(f, 105);
	/* What is in flight may yet arrive. */
	assert_int_equal(flow_next(f).type, STREAM_SENDS_APPEND);
	flow_lose(f, 0);
	f->view.now_ms += 1000;
	flow_step(f, (struct stream_event){.type = STREAM_EV_HEARD});
	assert_int_equal(flow_next(f).type, STREAM_SENDS_SNAPSHOT);
}

static void
fault_l2_pauses_grow_to_a_timeout_and_end_with_success(void **state)
{
	struct flow *f = *state;
	uint64_t longest_ms = 0;
	int i;

	for (i = 0; i < 40; i++) {
		uint64_t pause_ms;

		assert_int_equal(flow_next(f).type, STREAM_SENDS_APPEND);
		flow_lose(f, f->request);
		pause_ms = f->stream.backoff.retry_ms - f->view.now_ms;
		if (pause_ms > longest_ms)
			longest_ms = pause_ms;
		f->view.now_ms += pause_ms;
	}
	assert_in_range(longest_ms, f->settings.election_timeout_min_ms / 2,
			f->settings.election_timeout_min_ms);
	assert_int_equal(f->stream.counters.errors, 40);
	flow_prove(f);
	assert_int_equal(f->stream.backoff.failures, 0);
}

static void
a_target_that_is_heard_again_is_retried_at_once(void **state)
{
	struct flow *f = *state;

	flow_next(f);
	f->view.now_ms += 10000;
	flow_lose(f, f->request);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
	flow_step(f, (struct stream_event){.type = STREAM_EV_HEARD});
	assert_int_equal(flow_next(f).type, STREAM_SENDS_APPEND);
	/* But not if it was heard all the time: then waiting is due. */
	flow_lose(f, f->request);
	flow_step(f, (struct stream_event){.type = STREAM_EV_HEARD});
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
}

static void
any_answer_is_contact(void **state)
{
	struct flow *f = *state;

	flow_next(f);
	f->view.now_ms = 2000;
	flow_reject(f, f->request, 101, 1);
	assert_int_equal(f->stream.contact_ms, 2000);
	f->view.now_ms = 3000;
	flow_ack(f, 99, 5); /* Be it late. */
	assert_int_equal(f->stream.contact_ms, 3000);
	f->view.now_ms = 4000;
	flow_lose(f, 0);
	assert_int_equal(f->stream.contact_ms, 3000);
}

static void
an_overdue_request_counts_as_lost(void **state)
{
	struct flow *f = *state;

	flow_next(f);
	f->view.now_ms += f->settings.request_timeout_ms;
	flow_step(f, (struct stream_event){.type = STREAM_EV_TIME});
	assert_int_equal(f->stream.counters.errors, 1);
	flow_ack(f, f->request, 100); /* Late. */
	assert_int_equal(f->stream.match, 0);
	assert_false(f->stream.proven);
}

/* How long the next append may take, of one new entry. */
static uint64_t
time_for_one(struct flow *f)
{
	flow_grow(f, 1);
	return flow_next(f).deadline_ms - f->view.now_ms;
}

/* Its disk is, or was. */
static void
d9_slow_target_has_time_until_it_is_quick_again(void **state)
{
	struct flow *f = *state;
	uint64_t usual_ms = f->settings.request_timeout_ms;
	rk_index last;

	flow_prove(f);
	assert_int_equal(time_for_one(f), usual_ms);
	last = f->ledger.last;
	f->stream.pace.received = last;
	f->view.now_ms += usual_ms;
	f->stream.contact_ms = f->view.now_ms; /* By its heartbeats. */
	flow_step(f, (struct stream_event){.type = STREAM_EV_TIME});
	assert_int_equal(f->stream.counters.errors, 1);
	f->view.now_ms += f->settings.heartbeat_interval_ms;
	/* It may have been on its disk by then. */
	assert_true(flow_next(f).deadline_ms >= f->view.now_ms + 5 * usual_ms);
	flow_ack(f, f->request, last);
	assert_true(time_for_one(f) >= 5 * usual_ms);
	/* The next one may have to wait for such a write, and be late. */
	f->view.now_ms += usual_ms / 2 + 1;
	flow_ack(f, f->request, last + 1);
	assert_true(time_for_one(f) >= 5 * usual_ms);
	f->view.now_ms += usual_ms / 2;
	flow_ack(f, f->request, last + 2);
	assert_int_equal(time_for_one(f), usual_ms);
}

static void
fault_s20_a_late_reply_changes_nothing(void **state)
{
	struct flow *f = *state;
	struct stream before;

	flow_prove(f);
	flow_grow(f, 3);
	flow_next(f);
	before = f->stream;
	flow_ack(f, 99, 103);
	flow_reject(f, 99, 5, 1);
	flow_ack(f, f->request, 104); /* More than was asked. */
	before.contact_ms = f->stream.contact_ms;
	assert_memory_equal(&before, &f->stream, sizeof before);
}

static void
fault_s20_match_never_falls_and_its_denial_is_counted(void **state)
{
	struct flow *f = *state;

	flow_prove(f);
	flow_grow(f, 3);
	flow_next(f);
	flow_reject(f, f->request, 1, 0); /* A target that lost its disk. */
	assert_int_equal(f->stream.match, 100);
	assert_int_equal(f->stream.next, 101);
	assert_int_equal(f->stream.counters.backwards, 1);
	assert_true(f->reports & STREAM_ROLLED_BACK);
	assert_true(f->stream.backoff.retry_ms > f->view.now_ms);
}

static void
a_refusal_that_the_proof_has_overtaken_is_no_denial(void **state)
{
	struct flow *f = *state;
	uint64_t first;

	flow_prove(f);
	flow_grow(f, 3);
	flow_next(f);
	first = f->request;
	flow_grow(f, 3);
	flow_next(f); /* It came before the first. */
	flow_ack(f, first, 103);
	flow_reject(f, first + 1, 101, 0);
	assert_int_equal(f->stream.match, 103);
	assert_int_equal(f->stream.counters.backwards, 0);
	assert_false(f->reports & STREAM_ROLLED_BACK);
}

static void
fault_s20_match_does_not_fall_when_less_is_acknowledged(void **state)
{
	struct flow *f = *state;

	flow_prove(f);
	flow_grow(f, 3);
	flow_next(f);
	flow_ack(f, f->request, 90);
	assert_int_equal(f->stream.match, 100);
	assert_int_equal(f->stream.next, 101);
}

static void
snapshotting_tries_again_after_a_pause_when_it_failed(void **state)
{
	struct flow *f = *state;

	flow_next(f);
	flow_reject(f, f->request, 1, 0);
	flow_compact(f, 50);
	flow_next(f);
	flow_step(f, (struct stream_event){.type = STREAM_EV_SNAPSHOT_FAILED,
					   .request = f->request});
	assert_int_equal(f->stream.state, STREAM_LAGGING);
	assert_int_equal(f->stream.match, 0);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
	f->view.now_ms += 1000;
	flow_step(f, (struct stream_event){.type = STREAM_EV_HEARD});
	assert_int_equal(flow_next(f).type, STREAM_SENDS_SNAPSHOT);
}

/* End the stream; whatever comes then changes nothing. */
static void
end_for_good(struct flow *f)
{
	rk_index match = f->stream.match;
	enum stream_event_type type;

	flow_step(f, (struct stream_event){.type = STREAM_EV_TERMINATE});
	assert_int_equal(f->stream.state, STREAM_SHUTDOWN);
	assert_true(f->reports & STREAM_ENDED);
	assert_true(stream_deadline_ms(&f->stream) == UINT64_MAX);
	flow_grow(f, 5);
	for (type = STREAM_EV_REPLICATE; type <= STREAM_EV_PROGRESS; type++) {
		flow_step(f, (struct stream_event){.type = type,
						   .request = f->request,
						   .match = 100});
		assert_int_equal(f->stream.state, STREAM_SHUTDOWN);
		assert_int_equal(f->stream.match, match);
		assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
		assert_false(stream_heartbeat(&f->stream, &f->view, true));
	}
}

static void
fault_l3_terminate_is_final_in_every_state(void **state)
{
	struct flow *f = *state;

	flow_next(f);
	end_for_good(f);
	stream_init(&f->stream, 2, 8, &f->view);
	flow_prove(f);
	end_for_good(f);
	stream_init(&f->stream, 2, 9, &f->view);
	flow_next(f);
	flow_reject(f, f->request, 1, 0);
	flow_compact(f, 50);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_SNAPSHOT);
	end_for_good(f);
}

/* One that nobody answers repeats what was lost, and still learns everything
 * at once: what is new, what is committed, and that it is to end. */
static void
fault_l1_stream_that_repeats_is_not_deaf(void **state)
{
	struct flow *f = *state;
	struct stream_action action;
	int i;

	flow_prove(f);
	for (i = 0; i < 20; i++) {
		flow_grow(f, 1);
		while (flow_next(f).type != STREAM_SENDS_NOTHING)
			;
		assert_in_range(f->stream.window.count, 0, 3);
		flow_lose(f, 0);
		f->view.now_ms += 1000;
	}
	f->view.commit = 105;
	action = flow_next(f);
	assert_int_equal(action.from, 101);
	assert_int_equal(action.to, 111); /* Not merely what was lost. */
	assert_int_equal(f->stream.heartbeat.commit_sent, 105);
	flow_lose(f, f->request);
	end_for_good(f);
}

/* Whatever a rejection says: another request at once, or after a pause. */
static void
fault_l16_every_rejection_is_followed_by_a_request(void **state)
{
	struct flow *f = *state;
	struct prng prng;
	int i;

	prng_init(&prng, unit_seed());
	for (i = 0; i < 1000; i++) {
		stream_init(&f->stream, 2, 7, &f->view);
		if (prng_range(&prng, 0, 2) == 0)
			flow_prove(f);
		flow_grow(f, 1);
		assert_int_equal(flow_next(f).type, STREAM_SENDS_APPEND);
		flow_reject(f, f->request, prng_range(&prng, 0, 2000),
			    prng_range(&prng, 0, 4));
		if (flow_next(f).type != STREAM_SENDS_NOTHING)
			continue;
		assert_in_range(f->stream.backoff.retry_ms, f->view.now_ms + 1,
				f->view.now_ms +
					f->settings.election_timeout_min_ms);
		f->view.now_ms = f->stream.backoff.retry_ms;
		assert_int_equal(flow_next(f).type, STREAM_SENDS_APPEND);
	}
}

static void
newer_term_ends_the_stream(void **state)
{
	struct flow *f = *state;

	flow_prove(f);
	flow_step(f, (struct stream_event){.type = STREAM_EV_NEWER_TERM});
	assert_int_equal(f->stream.state, STREAM_SHUTDOWN);
	assert_true(f->reports & STREAM_ENDED);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, flow_setup, flow_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(fault_l4_line_rate_begins_again_when_one_is_lost),
		TEST(line_rate_needs_a_snapshot_when_compacted_under_a_lost_window),
		TEST(fault_l2_pauses_grow_to_a_timeout_and_end_with_success),
		TEST(a_target_that_is_heard_again_is_retried_at_once),
		TEST(any_answer_is_contact),
		TEST(an_overdue_request_counts_as_lost),
		TEST(d9_slow_target_has_time_until_it_is_quick_again),
		TEST(fault_s20_a_late_reply_changes_nothing),
		TEST(fault_s20_match_never_falls_and_its_denial_is_counted),
		TEST(a_refusal_that_the_proof_has_overtaken_is_no_denial),
		TEST(fault_s20_match_does_not_fall_when_less_is_acknowledged),
		TEST(snapshotting_tries_again_after_a_pause_when_it_failed),
		TEST(fault_l3_terminate_is_final_in_every_state),
		TEST(fault_l1_stream_that_repeats_is_not_deaf),
		TEST(fault_l16_every_rejection_is_followed_by_a_request),
		TEST(newer_term_ends_the_stream),
	};

	return unit_run("stream_loss", tests, LEN(tests));
}
