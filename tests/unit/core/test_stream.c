/* test_stream.c - the replication stream: what it sends in each state. */

#include "unit.h"

#include "base/prng.h"
#include "flow.h"

static void
fault_l6_starts_with_nothing_proven_and_probes_at_once(void **state)
{
	struct flow *f = *state;
	struct stream_action action;

	assert_int_equal(f->stream.state, STREAM_LAGGING);
	assert_int_equal(f->stream.match, 0);
	assert_int_equal(f->stream.next, 101);
	action = flow_next(f);
	assert_int_equal(action.type, STREAM_SENDS_APPEND);
	assert_int_equal(action.from, 101);
	assert_int_equal(action.to, 101);
	assert_int_equal(action.deadline_ms,
			 1000 + f->settings.request_timeout_ms);
}

static void
lagging_probes_with_one_request_and_little_in_it(void **state)
{
	struct flow *f = *state;
	struct stream_action action;

	flow_grow(f, 5);
	action = flow_next(f);
	assert_int_equal(action.from, 101);
	assert_int_equal(action.to, 102);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
}

static void
lagging_becomes_line_rate_when_proven_and_near(void **state)
{
	struct flow *f = *state;

	flow_next(f);
	flow_ack(f, f->request, 100);
	assert_int_equal(f->stream.state, STREAM_LINE_RATE);
	assert_int_equal(f->stream.match, 100);
	assert_int_equal(f->reports,
			 STREAM_RATE_UPDATE | STREAM_UPDATE_MATCH_INDEX);
}

static void
fault_l7_lagging_narrows_strictly_with_each_rejection(void **state)
{
	struct flow *f = *state;
	rk_index before = f->stream.next;

	flow_next(f);
	flow_reject(f, f->request, 41, 0); /* Its log ends at 40. */
	assert_int_equal(f->stream.next, 41);
	while (f->stream.next > 1) {
		before = f->stream.next;
		flow_next(f);
		/* Useless hints: the place that was asked about. */
		flow_reject(f, f->request, before, 9);
		assert_true(f->stream.next < before);
		assert_int_equal(f->stream.match, 0);
	}
}

static void
fault_s4_lagging_streams_in_large_payloads_once_proven(void **state)
{
	struct flow *f = *state;
	struct stream_action action;

	flow_next(f);
	flow_reject(f, f->request, 41, 0);
	action = flow_next(f);
	assert_int_equal(action.from, 41);
	flow_ack(f, f->request, action.to - 1);
	assert_int_equal(f->stream.state, STREAM_LAGGING);
	/* A window of three payloads of ten, with nothing left out. */
	action = flow_next(f);
	assert_int_equal(action.from, 42);
	assert_int_equal(action.to, 52);
	action = flow_next(f);
	assert_int_equal(action.from, 52);
	action = flow_next(f);
	assert_int_equal(action.to, 72);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
	flow_ack(f, f->request - 2, 51);
	assert_int_equal(flow_next(f).from, 72);
}

/* Lagging and proven up to 41, by a request that took `took_ms`, during which
 * others have committed `committed` entries. */
static void
lag(struct flow *f, uint64_t took_ms, uint64_t committed)
{
	flow_next(f);
	flow_reject(f, f->request, 41, 0);
	flow_next(f);
	f->view.now_ms += took_ms;
	f->view.commit += committed;
	flow_ack(f, f->request, 41);
	assert_int_equal(f->stream.state, STREAM_LAGGING);
}

static void
lagging_rests_while_others_commit(void **state)
{
	struct flow *f = *state;

	f->view.commit = 60;
	lag(f, 2, 30);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
	assert_int_equal(stream_deadline_ms(&f->stream), 1008);
	f->view.now_ms = 1008;
	assert_int_equal(flow_next(f).to, 52);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
	/* Nothing was committed since: nobody to be spared. */
	f->view.now_ms += 5;
	flow_ack(f, f->request, 51);
	assert_int_equal(flow_next(f).to, 62);
	assert_int_equal(flow_next(f).to, 72);
}

/* And is not woken for nothing, though the log goes under what is in flight. */
static void
lagging_rests_once_nothing_is_in_flight(void **state)
{
	struct flow *f = *state;

	lag(f, 2, 0);
	flow_next(f);
	flow_next(f);
	flow_next(f);
	f->view.commit = 90;
	f->view.now_ms += 2;
	flow_ack(f, f->request - 2, 51);
	flow_compact(f, 80);
	f->view.now_ms += 8;
	assert_true(stream_heartbeat(&f->stream, &f->view, false));
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
	assert_true(stream_deadline_ms(&f->stream) > f->view.now_ms);
	f->view.now_ms += 900; /* It rests for a moment at most. */
	flow_ack(f, f->request, 71);
	f->view.now_ms += 49;
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
	f->view.now_ms += 1;
	assert_int_equal(flow_next(f).type, STREAM_SENDS_SNAPSHOT);
}

/* What it would be spared for may wait for this very target. */
static void
lagging_does_not_rest_when_the_commit_waits_for_it(void **state)
{
	struct flow *f = *state;

	f->view.commit = 20;
	lag(f, 2, 21);
	assert_int_equal(flow_next(f).to, 52);
	assert_int_equal(flow_next(f).to, 62);
}

static void
lagging_does_not_rest_when_it_would_never_arrive(void **state)
{
	struct flow *f = *state;

	f->view.commit = 60;
	lag(f, 2, 30);
	f->view.now_ms = 1008;
	flow_next(f);
	flow_grow(f, 2);
	f->view.now_ms += 2;
	f->view.commit += 2;
	flow_ack(f, f->request, 51);
	assert_int_equal(flow_next(f).to, 62);
	assert_int_equal(flow_next(f).to, 72);
}

/* Line rate begins before the end is reached: what lies between goes first. */
static void
fault_s4_line_rate_begins_behind_the_match(void **state)
{
	struct flow *f = *state;

	flow_next(f);
	flow_reject(f, f->request, 91, 0);
	assert_int_equal(flow_next(f).from, 91);
	flow_ack(f, f->request, 91);
	assert_int_equal(f->stream.state, STREAM_LINE_RATE);
	assert_int_equal(flow_next(f).from, 92);
	flow_grow(f, 1);
	assert_int_equal(flow_next(f).to, 102);
}

static void
fault_l8_lagging_asks_for_a_snapshot_when_compacted(void **state)
{
	struct flow *f = *state;

	flow_next(f);
	flow_reject(f, f->request, 41, 0);
	flow_compact(f, 50);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_SNAPSHOT);
	assert_int_equal(f->stream.state, STREAM_SNAPSHOTTING);
	assert_int_equal(f->reports, 0);
	assert_int_equal(f->stream.as.snapshotting.index, 50);
	assert_int_equal(f->stream.match, 0); /* Nothing is proven by it. */
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
}

static void
lagging_uses_the_compacted_boundary_as_previous(void **state)
{
	struct flow *f = *state;

	flow_next(f);
	flow_reject(f, f->request, 51, 0);
	flow_compact(f, 50);
	assert_int_equal(flow_next(f).from, 51);
	assert_int_equal(f->stream.state, STREAM_LAGGING);
}

static void
line_rate_keeps_several_requests_in_flight(void **state)
{
	struct flow *f = *state;
	struct stream_action action;

	flow_prove(f);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
	flow_grow(f, 1);
	action = flow_next(f);
	assert_int_equal(action.from, 101);
	assert_int_equal(action.to, 102);
	flow_grow(f, 2);
	action = flow_next(f);
	assert_int_equal(action.from, 102);
	assert_int_equal(action.to, 104);
	assert_int_equal(f->stream.window.count, 2);
	/* The later answer covers the earlier request. */
	flow_ack(f, f->request, 103);
	assert_int_equal(f->stream.match, 103);
	assert_int_equal(f->stream.window.count, 0);
}

static void
line_rate_honours_the_limit_of_bytes_but_sends_one_entry(void **state)
{
	struct flow *f = *state;
	uint32_t sizes[] = {600, 600, 5000};

	f->settings.max_payload_bytes = 1000;
	f->settings.max_inflight_bytes = 1000;
	flow_prove(f);
	ledger_append(&f->ledger, 1, LEN(sizes), sizes);
	assert_int_equal(flow_next(f).to, 102);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
	flow_ack(f, f->request, 101);
	assert_int_equal(flow_next(f).to, 103);
	flow_ack(f, f->request, 102);
	assert_int_equal(flow_next(f).to, 104);
	assert_int_equal(f->stream.window.bytes, 5000);
}

static void
line_rate_becomes_lagging_when_far_behind(void **state)
{
	struct flow *f = *state;

	flow_prove(f);
	flow_grow(f, 20);
	assert_int_equal(f->stream.state, STREAM_LINE_RATE);
	flow_grow(f, 1);
	assert_int_equal(f->stream.state, STREAM_LAGGING);
	assert_int_equal(f->reports, STREAM_RATE_UPDATE);
	assert_int_equal(f->stream.match, 100);
	/* And goes on sending: it is proven. */
	assert_int_equal(flow_next(f).from, 101);
	assert_int_equal(flow_next(f).from, 111);
}

static void
snapshotting_returns_to_lagging_when_installed(void **state)
{
	struct flow *f = *state;
	uint64_t transfer;

	flow_next(f);
	flow_reject(f, f->request, 1, 0);
	flow_compact(f, 50);
	flow_next(f);
	transfer = f->request;
	flow_install(f, transfer + 1, 50);
	assert_int_equal(f->stream.state, STREAM_SNAPSHOTTING);
	flow_install(f, transfer, 101); /* More than there is. */
	assert_int_equal(f->stream.state, STREAM_SNAPSHOTTING);
	flow_install(f, transfer, 50);
	assert_int_equal(f->stream.state, STREAM_LAGGING);
	assert_int_equal(f->stream.match, 50);
	assert_int_equal(f->stream.next, 51);
	assert_true(f->reports & STREAM_UPDATE_MATCH_INDEX);
	assert_int_equal(flow_next(f).from, 51);
}

static void
snapshotting_to_the_last_index_resumes_without_a_write(void **state)
{
	struct flow *f = *state;

	flow_next(f);
	flow_reject(f, f->request, 1, 0);
	flow_compact(f, 100);
	flow_next(f);
	flow_install(f, f->request, 100);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_APPEND);
	flow_ack(f, f->request, 100);
	assert_int_equal(f->stream.state, STREAM_LINE_RATE);
}

static void
fault_l11_fault_l19_heartbeat_has_a_timer_of_its_own(void **state)
{
	struct flow *f = *state;
	uint64_t interval_ms = f->settings.heartbeat_interval_ms;

	assert_false(stream_heartbeat(&f->stream, &f->view, false));
	flow_prove(f);
	flow_grow(f, 5);
	flow_next(f);
	f->view.now_ms += interval_ms;
	assert_true(stream_heartbeat(&f->stream, &f->view, false));
	assert_false(stream_heartbeat(&f->stream, &f->view, false));
	/* Missed ticks are not made up for. */
	f->view.now_ms += 10 * interval_ms;
	assert_true(stream_heartbeat(&f->stream, &f->view, false));
	assert_false(stream_heartbeat(&f->stream, &f->view, false));
	assert_true(stream_heartbeat(&f->stream, &f->view, true));
}

static void
heartbeat_tells_no_more_than_is_proven(void **state)
{
	struct flow *f = *state;

	f->view.commit = 90;
	assert_int_equal(stream_heartbeat_commit(&f->stream, &f->view), 0);
	flow_prove(f);
	assert_int_equal(stream_heartbeat_commit(&f->stream, &f->view), 90);
}

static void
commit_is_told_soon_when_no_append_carries_it(void **state)
{
	struct flow *f = *state;

	flow_prove(f);
	f->view.commit = 100;
	flow_step(f,
		  (struct stream_event){.type = STREAM_EV_UPDATE_COMMIT_INDEX});
	assert_in_range(stream_deadline_ms(&f->stream), f->view.now_ms,
			f->view.now_ms + 20);
	f->view.now_ms = stream_deadline_ms(&f->stream);
	assert_true(stream_heartbeat(&f->stream, &f->view, false));
	assert_int_equal(stream_deadline_ms(&f->stream),
			 f->view.now_ms + f->settings.heartbeat_interval_ms);
}

static void
commit_of_many_entries_waits_longer(void **state)
{
	const struct stream_event ev = {.type = STREAM_EV_UPDATE_COMMIT_INDEX};
	struct flow *f = *state;

	flow_prove(f);
	f->view.commit = 99;
	flow_step(f, ev);
	assert_int_equal(stream_deadline_ms(&f->stream), f->view.now_ms + 3);
	f->view.now_ms += 3;
	assert_true(stream_heartbeat(&f->stream, &f->view, false));
	f->view.commit = 100;
	flow_step(f, ev);
	assert_int_equal(stream_deadline_ms(&f->stream), f->view.now_ms + 1);
}

static void
commit_is_told_at_once_where_somebody_waits(void **state)
{
	struct stream_event ev = {.type = STREAM_EV_ACKED, .match = 100};
	struct flow *f = *state;

	flow_next(f);
	ev.request = f->request;
	ev.is_watched = true;
	f->view.now_ms += 5;
	flow_step(f, ev);
	f->view.commit = 99;
	ev.type = STREAM_EV_UPDATE_COMMIT_INDEX;
	flow_step(f, ev);
	assert_true(stream_heartbeat(&f->stream, &f->view, false));
	/* But not several times in a millisecond. */
	f->view.commit = 100;
	flow_step(f, ev);
	assert_false(stream_heartbeat(&f->stream, &f->view, false));
	f->view.now_ms++;
	assert_true(stream_heartbeat(&f->stream, &f->view, false));
}

/* Every snapshot that there is reaches to the log, so any will do. */
static void
fault_l9_old_snapshot_is_sent_all_the_same(void **state)
{
	struct flow *f = *state;

	flow_next(f);
	flow_reject(f, f->request, 1, 0);
	flow_compact(f, 50);
	flow_grow(f, 100000);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_SNAPSHOT);
	assert_int_equal(f->stream.as.snapshotting.index, 50);
	flow_install(f, f->request, 50);
	assert_int_equal(flow_next(f).from, 51);
}

static void
fault_l10_large_payload_has_longer_to_arrive(void **state)
{
	struct flow *f = *state;
	const uint32_t sizes[] = {8 << 20, 100};
	uint64_t least_ms = f->view.now_ms + f->settings.request_timeout_ms;

	f->settings.max_payload_bytes = 16 << 20;
	f->settings.max_inflight_bytes = 16 << 20;
	f->settings.max_payload_entries = 1;
	flow_prove(f);
	ledger_append(&f->ledger, 1, LEN(sizes), sizes);
	assert_int_equal(flow_next(f).deadline_ms, least_ms);
	assert_int_equal(flow_next(f).deadline_ms, least_ms);
	f->view.now_ms = least_ms - 1;
	flow_step(f, (struct stream_event){.type = STREAM_EV_PROGRESS,
					   .request = f->request - 1,
					   .moved_ms = f->view.now_ms});
	/* Neither is late when a heartbeat is due, and that is not held up. */
	f->view.now_ms += f->settings.heartbeat_interval_ms;
	flow_step(f, (struct stream_event){.type = STREAM_EV_TIME});
	assert_int_equal(f->stream.window.count, 2);
	assert_true(stream_heartbeat(&f->stream, &f->view, false));
}

/* Any event at any time, sense or nonsense: stream_step() checks itself. */
static void
any_walk_keeps_the_invariants(void **state)
{
	struct flow *f = *state;
	struct prng prng;
	rk_index match = 0;
	int i;

	prng_init(&prng, unit_seed());
	for (i = 0; i < 100000; i++) {
		struct stream_event ev = {
			.type = (enum stream_event_type)prng_range(
				&prng, 0, STREAM_EV_SNAPSHOT_FAILED + 1),
			.request = f->request - prng_range(&prng, 0, 5),
			.match = prng_range(&prng, 0, f->ledger.last + 3),
			.conflict = {prng_range(&prng, 0, f->ledger.last + 3),
				     prng_range(&prng, 0, 4)},
		};

		if (ev.type == STREAM_EV_TERMINATE ||
		    ev.type == STREAM_EV_NEWER_TERM)
			ev.type = STREAM_EV_TIME;
		if (prng_range(&prng, 0, 4) == 0)
			ledger_append(&f->ledger, 1, 1, nullptr);
		if (f->ledger.last > f->ledger.snapshot.last.index &&
		    prng_range(&prng, 0, 400) == 0)
			flow_compact(
				f, prng_range(&prng,
					      f->ledger.snapshot.last.index + 1,
					      f->ledger.last + 1));
		f->view.now_ms += prng_range(&prng, 0, 100);
		flow_step(f, ev);
		while (flow_next(f).type != STREAM_SENDS_NOTHING)
			;
		assert_true(f->stream.match >= match);
		match = f->stream.match;
	}
	assert_true(match > 0);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, flow_setup, flow_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(fault_l6_starts_with_nothing_proven_and_probes_at_once),
		TEST(lagging_probes_with_one_request_and_little_in_it),
		TEST(lagging_becomes_line_rate_when_proven_and_near),
		TEST(fault_l7_lagging_narrows_strictly_with_each_rejection),
		TEST(fault_s4_lagging_streams_in_large_payloads_once_proven),
		TEST(lagging_rests_while_others_commit),
		TEST(lagging_rests_once_nothing_is_in_flight),
		TEST(lagging_does_not_rest_when_the_commit_waits_for_it),
		TEST(lagging_does_not_rest_when_it_would_never_arrive),
		TEST(fault_s4_line_rate_begins_behind_the_match),
		TEST(fault_l8_lagging_asks_for_a_snapshot_when_compacted),
		TEST(lagging_uses_the_compacted_boundary_as_previous),
		TEST(line_rate_keeps_several_requests_in_flight),
		TEST(line_rate_honours_the_limit_of_bytes_but_sends_one_entry),
		TEST(line_rate_becomes_lagging_when_far_behind),
		TEST(snapshotting_returns_to_lagging_when_installed),
		TEST(snapshotting_to_the_last_index_resumes_without_a_write),
		TEST(fault_l11_fault_l19_heartbeat_has_a_timer_of_its_own),
		TEST(heartbeat_tells_no_more_than_is_proven),
		TEST(commit_is_told_soon_when_no_append_carries_it),
		TEST(commit_of_many_entries_waits_longer),
		TEST(commit_is_told_at_once_where_somebody_waits),
		TEST(fault_l9_old_snapshot_is_sent_all_the_same),
		TEST(fault_l10_large_payload_has_longer_to_arrive),
		TEST(any_walk_keeps_the_invariants),
	};

	return unit_run("stream", tests, LEN(tests));
}
