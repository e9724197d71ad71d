/* test_flow.c - the window of a connection, on a model of a link. */

#include "unit.h"

#include <sys/socket.h>
#include <unistd.h>

#include "base/flow.h"

#define SEGMENT 1448
#define RUN_MS  10000

/* A link with an endless queue, and a writer that always has more. */
struct model {
	struct flow flow;
	uint64_t bytes_per_ms;
	uint64_t trip_ms;
	uint64_t detour_ms; /* The part of it that the kernel does not know. */
	uint64_t now_ms;
	uint64_t written;
	uint64_t unaware; /* Written while the link did not count as narrow. */
	uint64_t passed[4 * RUN_MS + 1]; /* What had left the queue, by time. */
	uint64_t longest_ms;             /* Of the queue, in the last run. */
};

static void
write_some(struct model *m)
{
	const uint64_t acked =
		m->now_ms > m->trip_ms ? m->passed[m->now_ms - m->trip_ms] : 0;
	struct flow_sample s = {.now_ms = m->now_ms,
				.acked = acked,
				.acked_ms = m->now_ms,
				.segment_bytes = SEGMENT,
				.least_trip_ms = m->trip_ms - m->detour_ms};
	size_t room;

	do {
		s.queued = m->written - acked;
		flow_note(&m->flow, &s);
		room = m->flow.window - m->flow.used;
		m->flow.used += room;
		m->written += room;
		m->unaware += m->flow.narrow_until_ms == 0 ? room : 0;
	} while (room != 0);
}

/* Returns the percentage of the link that was used. */
static uint64_t
run(struct model *m)
{
	const uint64_t began_ms = m->now_ms;
	uint64_t passed, queue_ms;

	m->longest_ms = 0;
	while (m->now_ms < began_ms + RUN_MS) {
		passed = m->passed[m->now_ms++] + m->bytes_per_ms;
		m->passed[m->now_ms] =
			passed < m->written ? passed : m->written;
		if (m->now_ms >= m->flow.due_ms)
			write_some(m);
		queue_ms =
			(m->written - m->passed[m->now_ms]) / m->bytes_per_ms;
		if (queue_ms > m->longest_ms)
			m->longest_ms = queue_ms;
	}
	return (m->passed[m->now_ms] - m->passed[began_ms]) * 100 /
	       (RUN_MS * m->bytes_per_ms);
}

static void
window_fills_a_narrow_link_but_not_its_queue(void **state)
{
	static const uint64_t rates[] = {32, 125, 1250, 12500};
	static const uint64_t trips[] = {0, 30, 300};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rates) * LEN(trips); i++) {
		struct model m = {.bytes_per_ms = rates[i / LEN(trips)],
				  .trip_ms = trips[i % LEN(trips)]};

		run(&m);
		assert_in_range(m.longest_ms, 1, 2 * FLOW_QUEUE_MS);
		assert_in_range(run(&m), 99, 100);
		assert_in_range(m.longest_ms, 1, 2 * FLOW_QUEUE_MS);
		assert_true(m.flow.narrow_until_ms > m.now_ms);
	}
}

static void
link_of_10_mbit_counts_as_narrow_within_100_kb(void **state)
{
	struct model m = {.bytes_per_ms = 1250};

	(void)state;
	run(&m);
	assert_in_range(m.unaware, 1, 100000);
}

static void
window_shrinks_when_the_link_narrows(void **state)
{
	struct model m = {.bytes_per_ms = 1250, .trip_ms = 30};

	(void)state;
	run(&m);
	m.bytes_per_ms = 125;
	run(&m);
	assert_in_range(run(&m), 99, 100);
	assert_in_range(m.longest_ms, 1, 2 * FLOW_QUEUE_MS);
}

static void
link_is_filled_after_its_round_trip_has_grown(void **state)
{
	struct model m = {
		.bytes_per_ms = 125, .trip_ms = 300, .detour_ms = 299};

	(void)state;
	run(&m);
	assert_in_range(run(&m), 85, 100);
}

/* The model has the queue of the others as a part of the round trip. */
static void
only_narrow_connection_gets_a_share_behind_a_foreign_queue(void **state)
{
	struct model m = {.flow.company = FLOW_ALONE,
			  .bytes_per_ms = 125,
			  .trip_ms = 620,
			  .detour_ms = 600};

	(void)state;
	run(&m);
	assert_in_range(run(&m), 85, 100);
}

static void
queue_that_may_be_our_own_keeps_the_window_small(void **state)
{
	struct model m = {
		.bytes_per_ms = 125, .trip_ms = 620, .detour_ms = 600};

	(void)state;
	run(&m);
	run(&m);
	assert_int_equal(m.flow.window, 2 * SEGMENT);
}

static void
shared_window_shrinks_to_one_segment_and_grows_again(void **state)
{
	struct model m = {.flow.company = FLOW_SHARED,
			  .bytes_per_ms = 125,
			  .trip_ms = 420,
			  .detour_ms = 400};

	(void)state;
	run(&m);
	assert_in_range(m.flow.window, SEGMENT / 2, SEGMENT);
	m.trip_ms = 20;
	m.detour_ms = 0;
	assert_in_range(run(&m), 90, 100);
}

static void
queue_is_short_again_after_a_foreign_one_has_gone(void **state)
{
	struct model m = {.flow.company = FLOW_ALONE,
			  .bytes_per_ms = 125,
			  .trip_ms = 620,
			  .detour_ms = 600};

	(void)state;
	run(&m);
	m.trip_ms = 20;
	m.detour_ms = 0;
	run(&m);
	run(&m);
	run(&m);
	assert_in_range(m.longest_ms, 1, 2 * FLOW_QUEUE_MS);
}

static void
link_that_widens_to_a_gigabit_is_filled_and_not_narrow(void **state)
{
	struct model m = {.bytes_per_ms = 125, .trip_ms = 1};

	(void)state;
	run(&m);
	m.bytes_per_ms = 125000;
	assert_in_range(run(&m), 95, 100);
	assert_int_equal(m.flow.narrow_until_ms, 0);
}

static void
slow_reader_is_no_narrow_link(void **state)
{
	struct flow_sample s = {.now_ms = 1000,
				.queued = 100000,
				.segment_bytes = SEGMENT,
				.is_refused = true};
	struct flow f = {};

	(void)state;
	for (; s.now_ms < RUN_MS; s.acked_ms = s.now_ms += 100) {
		s.acked += 10000;
		flow_note(&f, &s);
	}
	assert_int_equal(f.narrow_until_ms, 0);
	assert_true(f.window > 10 * s.queued);
}

static void
narrow_link_keeps_its_window_while_the_reader_pauses(void **state)
{
	struct model m = {.bytes_per_ms = 125, .trip_ms = 30};
	struct flow_sample s = {.now_ms = 10 * RUN_MS,
				.segment_bytes = SEGMENT,
				.is_refused = true};

	(void)state;
	run(&m);
	s.acked = m.flow.acked;
	s.queued = m.flow.window;
	flow_note(&m.flow, &s);
	assert_int_equal(m.flow.window, s.queued);
}

static void
acknowledgement_of_no_new_bytes_is_no_progress(void **state)
{
	struct flow_sample s = {.now_ms = 50, .acked = 7, .acked_ms = 40};
	struct flow f = {};

	(void)state;
	flow_note(&f, &s);
	s.now_ms = s.acked_ms = s.received_ms = 90;
	flow_note(&f, &s);
	assert_int_equal(f.moved_ms, 40);
	s.received++;
	flow_note(&f, &s);
	assert_int_equal(f.moved_ms, 90);
}

static void
unix_socket_always_has_room(void **state)
{
	struct flow f = {};
	int fds[2], i;
	size_t room;

	(void)state;
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	for (i = 0; i < 100; i++) {
		room = flow_room(&f, fds[0], 1U << 20);
		assert_int_not_equal(room, 0);
		flow_wrote(&f, room);
	}
	close(fds[0]);
	close(fds[1]);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(window_fills_a_narrow_link_but_not_its_queue),
		cmocka_unit_test(window_shrinks_when_the_link_narrows),
		cmocka_unit_test(
			link_that_widens_to_a_gigabit_is_filled_and_not_narrow),
		cmocka_unit_test(link_is_filled_after_its_round_trip_has_grown),
		cmocka_unit_test(
			link_of_10_mbit_counts_as_narrow_within_100_kb),
		cmocka_unit_test(
			only_narrow_connection_gets_a_share_behind_a_foreign_queue),
		cmocka_unit_test(
			queue_that_may_be_our_own_keeps_the_window_small),
		cmocka_unit_test(
			queue_is_short_again_after_a_foreign_one_has_gone),
		cmocka_unit_test(
			shared_window_shrinks_to_one_segment_and_grows_again),
		cmocka_unit_test(slow_reader_is_no_narrow_link),
		cmocka_unit_test(
			narrow_link_keeps_its_window_while_the_reader_pauses),
		cmocka_unit_test(
			acknowledgement_of_no_new_bytes_is_no_progress),
		cmocka_unit_test(unix_socket_always_has_room),
	};

	return unit_run("flow", tests, LEN(tests));
}
