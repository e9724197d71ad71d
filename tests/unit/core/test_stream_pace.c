/* test_stream_pace.c - a replication stream on a narrow link. */

#include "unit.h"

#include "flow.h"

#define QUARTER (PACE_LEAST_BYTES / 4)

static void
grow(struct flow *f, int count, uint32_t bytes)
{
	while (count-- > 0)
		ledger_append(&f->ledger, 1, 1, &bytes);
	flow_step(f, (struct stream_event){.type = STREAM_EV_REPLICATE});
}

static void
fill_window(struct flow *f)
{
	while (flow_next(f).type == STREAM_SENDS_APPEND)
		continue;
}

static void
hear(struct flow *f)
{
	flow_step(f, (struct stream_event){.type = STREAM_EV_HEARD});
}

static void
pass(struct flow *f, uint64_t ms)
{
	f->view.now_ms += ms;
	flow_step(f, (struct stream_event){.type = STREAM_EV_TIME});
}

static void
move(struct flow *f, uint64_t request, uint64_t moved_ms)
{
	flow_step(f, (struct stream_event){.type = STREAM_EV_PROGRESS,
					   .request = request,
					   .moved_ms = moved_ms,
					   .is_narrow = true});
}

static void
progress_of_the_oldest_request_extends_all_deadlines(void **state)
{
	struct flow *f = *state;
	int i;

	flow_prove(f);
	grow(f, 2, QUARTER);
	fill_window(f);
	for (i = 0; i < 10; i++) {
		move(f, f->request - 1, f->view.now_ms);
		move(f, f->request - 1, 1); /* This shortens nothing. */
		pass(f, f->settings.request_timeout_ms - 1);
		assert_int_equal(f->stream.window.count, 2);
	}
	pass(f, 1);
	assert_int_equal(f->stream.counters.errors, 1);
}

static void
other_progress_extends_nothing(void **state)
{
	struct flow *f = *state;

	flow_prove(f);
	move(f, f->request, f->view.now_ms); /* It is answered. */
	grow(f, 2, QUARTER);
	fill_window(f);
	pass(f, f->settings.request_timeout_ms - 1);
	move(f, f->request, f->view.now_ms);
	move(f, f->request - 1, f->view.now_ms + 1);
	assert_false(f->stream.pace.is_narrow);
	pass(f, 1);
	assert_int_equal(f->stream.counters.errors, 1);
}

static void
window_grows_once_with_what_arrives_until_a_failure(void **state)
{
	struct flow *f = *state;

	f->settings.max_inflight_requests = 8;
	flow_prove(f);
	grow(f, 10, QUARTER);
	fill_window(f);
	assert_int_equal(f->stream.window.count, 5);
	f->stream.pace.received = 101;
	hear(f);
	assert_int_equal(pace_window_bytes(&f->stream.pace.link), 8 * QUARTER);
	/* Its disk is slow, not the link. */
	pass(f, f->settings.request_timeout_ms - 1);
	flow_ack(f, f->request - 4, 101);
	assert_int_equal(pace_window_bytes(&f->stream.pace.link), 8 * QUARTER);
	flow_lose(f, 0);
	assert_int_equal(pace_window_bytes(&f->stream.pace.link), 4 * QUARTER);
}

static void
requests_that_wait_behind_a_slow_disk_count_as_arrived(void **state)
{
	struct flow *f = *state;
	const uint64_t sent_ms = f->view.now_ms;

	flow_prove(f);
	grow(f, 2, QUARTER);
	fill_window(f);
	f->stream.pace.received = 101;
	hear(f);
	pass(f, 100);
	move(f, f->request - 1, f->view.now_ms);
	assert_false(f->stream.window.requests[1].has_arrived);
	grow(f, 1, QUARTER);
	fill_window(f);
	move(f, f->request - 2, sent_ms);
	assert_true(f->stream.window.requests[1].has_arrived);
	assert_false(f->stream.window.requests[2].has_arrived);
}

/* Let the next append time out. Returns how many request timeouts it had. */
static uint64_t
time_out(struct flow *f, bool answers_heartbeats)
{
	const uint64_t ms = flow_next(f).deadline_ms - f->view.now_ms;

	pass(f, ms - 1);
	if (answers_heartbeats)
		hear(f);
	pass(f, 1);
	pass(f, f->settings.election_timeout_min_ms);
	return ms / f->settings.request_timeout_ms;
}

static void
timeout_of_a_large_entry_doubles_until_it_arrives(void **state)
{
	static const uint64_t factors[] = {1, 2, 4, 8, 16, 32, 32};
	struct flow *f = *state;
	size_t i;

	flow_prove(f);
	grow(f, 2, PACE_LEAST_BYTES + 1);
	for (i = 0; i < LEN(factors); i++)
		assert_int_equal(time_out(f, true), factors[i]);
	flow_next(f);
	flow_ack(f, f->request, 101);
	assert_int_equal(time_out(f, true), 1);
}

static void
timeout_stays_for_a_small_entry_or_a_silent_target(void **state)
{
	struct flow *f = *state;

	flow_prove(f);
	grow(f, 1, PACE_LEAST_BYTES);
	assert_int_equal(time_out(f, true), 1);
	assert_int_equal(time_out(f, true), 1);
	flow_prove(f);
	grow(f, 1, PACE_LEAST_BYTES + 1);
	assert_int_equal(time_out(f, false), 1);
	assert_int_equal(time_out(f, false), 1);
}

/* Whether the stream pauses after an append during which others committed. */
static bool
pauses(struct flow *f, bool is_narrow)
{
	const struct stream_action action = flow_next(f);

	pass(f, 10);
	if (is_narrow)
		move(f, f->request, f->view.now_ms);
	f->view.commit++;
	flow_ack(f, f->request, action.to - 1);
	return f->stream.backoff.retry_ms > f->view.now_ms;
}

static void
lagging_is_not_throttled_on_a_narrow_link(void **state)
{
	struct flow *f = *state;

	flow_prove(f);
	flow_grow(f, 100);
	f->view.commit = 190;
	assert_true(pauses(f, false));
	pass(f, 100);
	assert_false(pauses(f, true));
	fill_window(f);
	assert_int_equal(f->stream.window.count, 3);
}

static void
member_that_is_down_is_offered_no_snapshot(void **state)
{
	struct flow *f = *state;
	int i;

	flow_prove(f);
	flow_grow(f, 10);
	flow_compact(f, 105);
	for (i = 0; i < 10; i++) {
		pass(f, f->settings.election_timeout_min_ms);
		assert_int_equal(flow_next(f).type, STREAM_SENDS_NOTHING);
		assert_true(stream_heartbeat(&f->stream, &f->view, false));
	}
	hear(f);
	assert_int_equal(flow_next(f).type, STREAM_SENDS_SNAPSHOT);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, flow_setup, flow_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(progress_of_the_oldest_request_extends_all_deadlines),
		TEST(requests_that_wait_behind_a_slow_disk_count_as_arrived),
		TEST(other_progress_extends_nothing),
		TEST(window_grows_once_with_what_arrives_until_a_failure),
		TEST(timeout_of_a_large_entry_doubles_until_it_arrives),
		TEST(timeout_stays_for_a_small_entry_or_a_silent_target),
		TEST(lagging_is_not_throttled_on_a_narrow_link),
		TEST(member_that_is_down_is_offered_no_snapshot),
	};

	return unit_run("stream_pace", tests, LEN(tests));
}
