/* test_turn.c - single entries beside large requests. */

#include "member/leader/turn.h"

#include "unit.h"

#define SMALL 300
#define LARGE (1U << 20)

/* A large request that goes on at once and takes so long. */
static void
serve_large(struct turn *t, uint64_t now_us, uint64_t took_us)
{
	turn_enter(t, LARGE, now_us);
	assert_true(turn_takes(t, LARGE, now_us));
	turn_leave(t, LARGE, now_us + took_us);
}

static void
large_requests_alone_wait_for_nothing(void **state)
{
	struct turn t = {};
	uint64_t now_us;

	(void)state;
	for (now_us = 0; now_us < 1000000; now_us += 15000) {
		serve_large(&t, now_us, 15000);
		assert_false(turn_is_shared(&t, now_us));
	}
	/* Not even for one another. */
	assert_true(turn_takes(&t, LARGE, now_us));
	assert_true(turn_takes(&t, LARGE, now_us));
}

static void
small_requests_after_large_ones_do_not_share(void **state)
{
	struct turn t = {};

	(void)state;
	serve_large(&t, 1000, 15000);
	turn_enter(&t, SMALL, 20000);
	turn_leave(&t, SMALL, 21000);
	serve_large(&t, 22000, 15000);
	assert_false(turn_is_shared(&t, 40000));
}

static void
large_request_waits_as_long_as_the_last_took_beside_small_ones(void **state)
{
	struct turn t = {};

	(void)state;
	turn_enter(&t, SMALL, 1000);
	turn_enter(&t, LARGE, 1000);
	assert_true(turn_is_shared(&t, 1000));
	assert_true(turn_takes(&t, LARGE, 1000));
	turn_enter(&t, LARGE, 2000);
	assert_false(turn_takes(&t, LARGE, 2000)); /* One at a time. */
	turn_leave(&t, LARGE, 16000);
	assert_int_equal(t.until_us, 31000);
	assert_false(turn_takes(&t, LARGE, 30999));
	assert_true(turn_takes(&t, LARGE, 31000));
}

static void
large_request_waits_for_no_slow_disk(void **state)
{
	struct turn t = {};

	(void)state;
	turn_enter(&t, SMALL, 0);
	turn_enter(&t, LARGE, 0);
	assert_true(turn_takes(&t, LARGE, 0));
	turn_leave(&t, LARGE, 3000000);
	assert_true(turn_takes(&t, LARGE, 3100000));
}

static void
meeting_is_forgotten_in_time(void **state)
{
	struct turn t = {};

	(void)state;
	turn_enter(&t, SMALL, 0);
	turn_enter(&t, LARGE, 0);
	assert_true(turn_takes(&t, LARGE, 0));
	turn_leave(&t, SMALL, 1000);
	turn_leave(&t, LARGE, 15000);
	assert_true(turn_is_shared(&t, 5000000)); /* Another may come soon. */
	assert_false(turn_is_shared(&t, 15000000));
}

/* ---- the limit ---- */

/* A leader, its links, and a bulk client that obeys the limit. */
struct scene {
	struct turn turn;
	uint64_t now_us;
	uint64_t trip_us;    /* The latency of a small request. */
	uint64_t us_per_mib; /* What a large request takes in addition. */
};

#define LOOPBACK ((struct scene){.trip_us = 500, .us_per_mib = 30000})
#define FAR      ((struct scene){.trip_us = 30000, .us_per_mib = 30000})
/* 1 Mbit/s. */
#define NARROW ((struct scene){.trip_us = 30000, .us_per_mib = 8000000})

static void
finish(struct scene *s, size_t bytes, uint64_t took_us)
{
	turn_note(&s->turn, bytes, took_us, s->now_us);
	turn_leave(&s->turn, bytes, s->now_us);
}

static void
small_alone(struct scene *s)
{
	turn_enter(&s->turn, SMALL, s->now_us);
	s->now_us += s->trip_us;
	finish(s, SMALL, s->trip_us);
}

/* After a pause, a large request arrives, and a small one waits behind it. */
static void
both(struct scene *s, size_t bytes, uint64_t pause_us)
{
	const uint64_t took_us =
		s->trip_us + bytes * s->us_per_mib / (1U << 20);

	s->now_us += pause_us;
	turn_enter(&s->turn, bytes, s->now_us);
	turn_enter(&s->turn, SMALL, s->now_us);
	s->now_us += took_us;
	finish(s, bytes, took_us);
	finish(s, SMALL, took_us);
}

/* Repeat that with requests as large as the limit allows, up to LARGE. */
static void
load(struct scene *s, int rounds, uint64_t pause_us)
{
	uint64_t limit;

	while (rounds-- > 0) {
		limit = turn_limit(&s->turn);
		both(s, limit < LARGE ? (size_t)limit : LARGE, pause_us);
	}
}

static void
limit_is_lowest_beside_a_busy_client_on_loopback(void **state)
{
	struct scene s = LOOPBACK;

	(void)state;
	small_alone(&s);
	load(&s, 10, 20000);
	assert_true(turn_limit(&s.turn) >= LARGE);
	load(&s, 1, 100); /* At once. */
	assert_int_equal(turn_limit(&s.turn), TURN_BYTES);
	load(&s, 100, 100);
	assert_int_equal(turn_limit(&s.turn), TURN_BYTES);
}

static void
limit_rises_beside_a_client_that_pauses(void **state)
{
	struct scene s = LOOPBACK;

	(void)state;
	small_alone(&s);
	load(&s, 10, 100);
	load(&s, 10, 20000);
	assert_true(turn_limit(&s.turn) >= LARGE);
}

static void
limit_ignores_jitter_and_short_stalls_of_a_busy_client(void **state)
{
	struct scene s = LOOPBACK;

	(void)state;
	small_alone(&s);
	load(&s, 10, 500);
	assert_int_equal(turn_limit(&s.turn), TURN_BYTES);
	load(&s, 1, 0);
	load(&s, 2, 20000);
	assert_int_equal(turn_limit(&s.turn), TURN_BYTES);
}

static void
limit_is_high_beside_a_busy_client_far_away(void **state)
{
	struct scene s = FAR;

	(void)state;
	small_alone(&s);
	load(&s, 5, 0);
	assert_true(turn_limit(&s.turn) >= LARGE);
}

static void
short_rest_of_a_batch_does_not_lower_the_limit(void **state)
{
	struct scene s = FAR;

	(void)state;
	small_alone(&s);
	load(&s, 5, 0);
	both(&s, 20000, 0);
	assert_true(turn_limit(&s.turn) >= LARGE);
}

static void
limit_stays_lowest_on_a_narrow_link_even_beside_rare_requests(void **state)
{
	struct scene s = NARROW;
	int i;

	(void)state;
	small_alone(&s);
	for (i = 0; i < 100; i++) {
		load(&s, 1, 5000000);
		assert_int_equal(turn_limit(&s.turn), TURN_BYTES);
	}
}

static void
latency_behind_a_large_request_is_not_the_usual_one(void **state)
{
	struct scene s = NARROW;

	(void)state;
	both(&s, LARGE, 0);
	load(&s, 10, 0);
	assert_int_equal(turn_limit(&s.turn), TURN_BYTES);
}

static void
usual_latency_follows_the_links(void **state)
{
	struct scene s = LOOPBACK;

	(void)state;
	small_alone(&s);
	s.trip_us = 30000; /* The near follower has failed. */
	s.now_us += 10000000;
	small_alone(&s);
	load(&s, 5, 0);
	assert_true(turn_limit(&s.turn) >= LARGE);
	s.trip_us = 500;
	small_alone(&s);
	load(&s, 1, 0);
	assert_int_equal(turn_limit(&s.turn), TURN_BYTES);
}

static void
only_requests_over_the_limit_wait(void **state)
{
	struct scene s = FAR;
	size_t limit;

	(void)state;
	small_alone(&s);
	load(&s, 5, 0);
	limit = (size_t)turn_limit(&s.turn);
	assert_true(turn_takes(&s.turn, limit + 1, s.now_us));
	assert_false(turn_takes(&s.turn, limit + 1, s.now_us));
	assert_true(turn_takes(&s.turn, limit, s.now_us));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(large_requests_alone_wait_for_nothing),
		cmocka_unit_test(small_requests_after_large_ones_do_not_share),
		cmocka_unit_test(
			large_request_waits_as_long_as_the_last_took_beside_small_ones),
		cmocka_unit_test(large_request_waits_for_no_slow_disk),
		cmocka_unit_test(meeting_is_forgotten_in_time),
		cmocka_unit_test(
			limit_is_lowest_beside_a_busy_client_on_loopback),
		cmocka_unit_test(limit_rises_beside_a_client_that_pauses),
		cmocka_unit_test(
			limit_ignores_jitter_and_short_stalls_of_a_busy_client),
		cmocka_unit_test(limit_is_high_beside_a_busy_client_far_away),
		cmocka_unit_test(
			short_rest_of_a_batch_does_not_lower_the_limit),
		cmocka_unit_test(
			limit_stays_lowest_on_a_narrow_link_even_beside_rare_requests),
		cmocka_unit_test(
			latency_behind_a_large_request_is_not_the_usual_one),
		cmocka_unit_test(usual_latency_follows_the_links),
		cmocka_unit_test(only_requests_over_the_limit_wait),
	};

	return unit_run("turn", tests, LEN(tests));
}
