/* test_recent.c - what a member remembers of the last minutes.
 *
 * Member 1 of three leads, by a real core. Which entries are kept, and how long
 * the machine was on, is decided here, by the linker (-Wl,--wrap; see
 * tests.mk). */

#include "unit.h"

#include <string.h>

#include "lone.h"
#include "member/node/node.h"

struct fixture {
	struct lone lone;
	struct node node;
};

/* The first entry that is kept; the wrapper has no other place for it. */
static rk_index kept;

/* The time since the machine was started, also while it slept. */
static uint64_t boot_ms;

uint64_t __wrap_clock_boot_ms(void);
struct history *__wrap_machine_history(struct machine *m);
rk_index __wrap_history_first(const struct history *h);

uint64_t
__wrap_clock_boot_ms(void)
{
	return boot_ms;
}

struct history *
__wrap_machine_history(struct machine *m)
{
	(void)m;
	return nullptr;
}

rk_index
__wrap_history_first(const struct history *h)
{
	(void)h;
	return kept;
}

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);

	kept = 1;
	lone_init(&f->lone, 123);
	lone_start(&f->lone);
	f->node.core = f->lone.core;
	f->node.self.id = 1;
	f->node.meters = meters_new();
	recent_open(&f->node);
	f->node.now_ms = 1000;
	boot_ms = 5000;
	recent_tick(&f->node);
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	recent_close(&f->node);
	meters_free(f->node.meters);
	lone_close(&f->lone);
	mem_free(f);
	return 0;
}

/* Let `ms` pass, and look. */
static const struct recent_sample *
pass(struct fixture *f, uint64_t ms)
{
	f->node.now_ms += ms;
	boot_ms += ms;
	recent_tick(&f->node);
	return recent_sample_at(f->node.recent,
				f->node.recent->sample_count - 1);
}

/* Event `i`, 0 being the newest. */
static const struct recent_event *
event(const struct fixture *f, size_t i)
{
	const struct recent *r = f->node.recent;

	assert_true(i < r->event_count);
	return &r->events[r->event_count - 1 - i];
}

static void
each_change_is_an_event(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	assert_string_equal(event(f, 0)->text, "member 1 was started");
	lone_lead_on(&f->lone);
	pass(f, 1);
	assert_int_equal(event(f, 0)->kind, RECENT_LEADER);
	assert_int_equal(event(f, 0)->member, 1);
	assert_string_equal(event(f, 0)->text, "member 1 leads in term 1");
	n->down = (struct id_set){.count = 1, .ids = {3}};
	pass(f, 1);
	assert_string_equal(event(f, 0)->text, "member 3 cannot be reached");
	n->down = (struct id_set){.count = 1, .ids = {2}};
	pass(f, 1);
	assert_string_equal(event(f, 1)->text, "member 3 is back");
	assert_string_equal(event(f, 0)->text, "member 2 cannot be reached");
	assert_int_equal(lone_configure(&f->lone, 123, 4), CORE_OK);
	pass(f, 1);
	assert_string_equal(event(f, 0)->text, "voters 1, 2, 3; learner 4");
	lone_heartbeat(&f->lone, 2, 9, 0);
	pass(f, 1);
	assert_string_equal(event(f, 0)->text, "member 2 leads in term 9");
	lone_time_out(&f->lone);
	pass(f, 1);
	assert_string_equal(event(f, 0)->text, "no leader is known");
	assert_int_equal(event(f, 0)->at_ms, boot_ms);
	pass(f, 1);
	assert_int_equal(n->recent->event_count, 8);
}

/* Voters change in two steps, which people need not know. */
static void
change_of_voters_is_one_event(void **state)
{
	struct fixture *f = *state;
	size_t before;

	lone_lead_on(&f->lone);
	pass(f, 1);
	before = f->node.recent->event_count;
	assert_int_equal(lone_configure(&f->lone, 12, 0), CORE_OK);
	assert_int_equal(
		core_configuration(f->lone.core)->configuration.old.count, 3);
	pass(f, 1);
	assert_int_equal(f->node.recent->event_count, before);
	lone_ack(&f->lone, 2);
	lone_persist(&f->lone);
	pass(f, 1);
	assert_int_equal(f->node.recent->event_count, before + 1);
	assert_string_equal(event(f, 0)->text, "voters 1, 2");
}

static void
disk_is_an_event_when_it_fills_and_when_it_has_space(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	n->fullness = (struct fullness){.is_known = true,
					.is_low = true,
					.free_bytes = 5U << 20,
					.lasts_ms = UINT64_MAX};
	pass(f, 2000);
	assert_string_equal(event(f, 0)->text,
			    "member 1: disk almost full: 5 MiB free");
	n->fullness.free_bytes = 4U << 20;
	n->disk.full = true;
	pass(f, 2000);
	assert_string_equal(event(f, 0)->text, "member 1: disk full");
	n->disk.full = false;
	pass(f, 2000);
	n->fullness.is_low = false;
	pass(f, 2000);
	assert_string_equal(event(f, 0)->text,
			    "member 1: the disk has enough free space again");
	assert_int_equal(n->recent->event_count, 4);
}

/* With --keep there may be one every few seconds. */
static void
only_the_newest_forgetting_is_kept(void **state)
{
	struct fixture *f = *state;

	for (kept = 2; kept < 9; kept++)
		pass(f, 2000);
	kept--;
	assert_int_equal(f->node.recent->event_count, 2);
	assert_string_equal(event(f, 0)->text,
			    "entries before 8 are forgotten");
}

static void
oldest_events_go_first(void **state)
{
	struct fixture *f = *state;
	struct recent_event e = {.kind = RECENT_LOST};

	for (e.member = 1; e.member <= RECENT_EVENTS + 1; e.member++)
		recent_note(f->node.recent, &e);
	assert_int_equal(f->node.recent->event_count, RECENT_EVENTS);
	assert_int_equal(f->node.recent->events[0].member, 2);
	assert_int_equal(event(f, 0)->member, RECENT_EVENTS + 1);
}

static void
sample_tells_of_the_time_since_the_one_before(void **state)
{
	struct fixture *f = *state;
	const struct recent_sample *s;
	int i;

	lone_lead_on(&f->lone);
	for (i = 0; i < 99; i++)
		meters_appended(f->node.meters, 200);
	meters_appended(f->node.meters, 5000000);
	s = pass(f, 2000);
	assert_int_equal(s->commit, 1);
	assert_int_equal(s->leader, 1);
	assert_int_equal(s->appends, 100);
	assert_int_equal(s->append_p99_us, 250);
	/* Of few, it is the slowest. */
	meters_appended(f->node.meters, 201);
	assert_int_equal(pass(f, 2000)->append_p99_us, 201);
	assert_int_equal(pass(f, 2000)->appends, 0);
}

static void
lag_is_that_of_the_slowest_who_has_said_what_it_has(void **state)
{
	struct fixture *f = *state;

	lone_lead(&f->lone);
	assert_false(pass(f, 2000)->has_lag);
	lone_ack(&f->lone, 2);
	assert_int_equal(lone_propose(&f->lone, 5), CORE_OK);
	assert_true(pass(f, 2000)->has_lag);
	assert_int_equal(pass(f, 2000)->lag, 5);
}

/* A clock that stands still meanwhile would call old events new. */
static void
sleep_of_the_machine_counts(void **state)
{
	struct fixture *f = *state;
	const struct recent_sample *s;

	boot_ms += 3600000;
	f->node.down = (struct id_set){.count = 1, .ids = {3}};
	s = pass(f, 2000);
	assert_int_equal(s->at_ms, boot_ms);
	assert_int_equal(event(f, 0)->at_ms, boot_ms);
	assert_int_equal(event(f, 1)->at_ms, boot_ms - 3602000);
}

static void
samples_cover_ten_minutes(void **state)
{
	struct fixture *f = *state;
	struct recent *r = f->node.recent;
	uint64_t first_ms = boot_ms;
	size_t i;

	pass(f, RECENT_EVERY_MS - 1);
	assert_int_equal(r->sample_count, 1);
	pass(f, 1);
	assert_int_equal(r->sample_count, 2);
	for (i = 2; i <= RECENT_SAMPLES; i++)
		pass(f, RECENT_EVERY_MS);
	assert_int_equal(r->sample_count, RECENT_SAMPLES);
	for (i = 0; i < RECENT_SAMPLES; i++)
		assert_int_equal(recent_sample_at(r, i)->at_ms,
				 first_ms + (i + 1) * RECENT_EVERY_MS);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(each_change_is_an_event),
		TEST(change_of_voters_is_one_event),
		TEST(disk_is_an_event_when_it_fills_and_when_it_has_space),
		TEST(only_the_newest_forgetting_is_kept),
		TEST(oldest_events_go_first),
		TEST(sample_tells_of_the_time_since_the_one_before),
		TEST(lag_is_that_of_the_slowest_who_has_said_what_it_has),
		TEST(sleep_of_the_machine_counts),
		TEST(samples_cover_ten_minutes),
	};

	return unit_run("recent", tests, LEN(tests));
}
