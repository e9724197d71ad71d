/* test_delivery.c - delayed entries, with a clock that the test sets. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "alone.h"
#include "base/prng.h"
#include "entry/later.h"
#include "member/history/key_table.h"
#include "member/leader/proposals_parts.h"
#include "member/services/delivery.h"

#define START_MS UINT64_C(1795417933000) /* 2026-11-23T07:12:13Z */

static uint64_t wall_ms;
static bool is_full;

uint64_t __wrap_clock_wall_ms(void);
bool __wrap_space_refuses(const struct node *n, char why[256]);

uint64_t
__wrap_clock_wall_ms(void)
{
	return wall_ms;
}

bool
__wrap_space_refuses(const struct node *n, char why[256])
{
	(void)n;
	strcpy(why, "disk full");
	return is_full;
}

static int
setup(void **state)
{
	wall_ms = START_MS;
	is_full = false;
	return alone_setup(state);
}

/* Append one delayed entry, and return its index. */
static rk_index
delay(struct alone *f, const char *query, const char *data)
{
	char what[128];

	snprintf(what, sizeof what, "POST /v1/later?%s", query);
	assert_int_equal(alone_ask(f, what, data), 200);
	return core_last(f->node->core).index;
}

/* Pass until `count` entries wait, and the member has nothing more to do. */
static void
settle(struct alone *f, size_t count)
{
	struct node *n = f->node;
	unsigned i;

	alone_wait_ms(f, 3 * ALONE_STEP_MS);
	for (i = 0; key_table(n) == nullptr || !service_is_up_to_date(n) ||
		    keys_delayed(key_table(n)) != count ||
		    machine_applied(n->machine) != core_last(n->core).index;
	     i++) {
		assert_in_range(i, 0, ALONE_PATIENCE_PASSES);
		alone_pass(f);
	}
}

static void
assert_log(struct alone *f, const char *data)
{
	char length[64];

	assert_int_equal(alone_ask(f, "GET /v1/log?raw", ""), 200);
	snprintf(length, sizeof length, "Content-Length: %zu\r", strlen(data));
	assert_true(alone_has_said(f, length));
	assert_true(alone_has_said(f, data));
}

static void
entries_come_at_their_time_and_in_order(void **state)
{
	struct alone *f = *state;

	delay(f, "in=2s", "third");
	delay(f, "at=2026-11-23T07:12:14Z&key=a", "first");
	delay(f, "at=2026-11-23T07:12:14.000Z", "second");
	wall_ms += 999;
	settle(f, 3);
	assert_int_equal(delivery_deadline_ms(f->node), f->node->now_ms + 1);
	assert_int_equal(alone_find(f), 0);
	wall_ms += 1;
	settle(f, 1);
	assert_int_not_equal(alone_find(f), 0);
	wall_ms += 1000;
	settle(f, 0);
	assert_log(f, "first\nsecond\nthird\n");
	assert_int_equal(sessions_count(machine_sessions(f->node->machine)), 0);
}

static void
delivery_in_flight_is_not_repeated(void **state)
{
	struct alone *f = *state;
	rk_index index = delay(f, "in=1s", "once");

	wall_ms += 1000;
	f->disk_hangs = true;
	alone_wait_ms(f, 5 * ALONE_STEP_MS);
	assert_int_equal(core_last(f->node->core).index, index + 1);
	f->disk_hangs = false;
	alone_wait_ms(f, 5 * ALONE_STEP_MS);
	assert_int_equal(core_last(f->node->core).index, index + 1);
	settle(f, 0);
	alone_stop(f);
	alone_start(f);
	settle(f, 0);
	assert_log(f, "once\n");
}

static void
entry_is_not_delivered_while_it_is_being_cancelled(void **state)
{
	struct alone *f = *state;
	char what[128];

	delay(f, "in=1s", "before");
	snprintf(what, sizeof what,
		 "DELETE /v1/keys/@later/%" PRIu64 "/2026-11-23T07:12:14.000Z",
		 delay(f, "in=1s", "cancelled"));
	delay(f, "in=1s", "after");
	f->disk_hangs = true;
	alone_say(&f->clients[0], what, "");
	alone_take_in(f);
	wall_ms += 1000;
	alone_wait_ms(f, 3 * ALONE_STEP_MS);
	f->disk_hangs = false;
	assert_int_equal(alone_hear(f, &f->clients[0]), 200);
	settle(f, 0);
	assert_log(f, "before\nafter\n");
}

static void
forgetting_keeps_what_waits_and_erasing_cancels_it(void **state)
{
	struct alone *f = *state;
	char body[64];
	rk_index last;

	delay(f, "in=1s", "kept");
	last = delay(f, "in=1s", "secret");
	assert_int_equal(alone_ask(f, "POST /v1/log", "last"), 200);
	snprintf(body, sizeof body, "{\"before_index\":%" PRIu64 "}", last + 1);
	assert_int_equal(alone_ask(f, "POST /v1/forget", body), 200);
	snprintf(body, sizeof body, "{\"erase\":[%" PRIu64 "]}", last);
	assert_int_equal(alone_ask(f, "POST /v1/forget", body), 200);
	alone_stop(f);
	alone_start(f);
	settle(f, 2);
	wall_ms += 1000;
	settle(f, 0);
	assert_log(f, "last\nkept\n");
}

static void
say_erase(struct alone *f, rk_index index)
{
	char body[64];

	snprintf(body, sizeof body, "{\"erase\":[%" PRIu64 "]}", index);
	alone_say(&f->clients[1], "POST /v1/forget", body);
}

/* Pass until the log has one more entry, which the disk does not take yet. */
static void
hold_next_entry(struct alone *f)
{
	rk_index last = core_last(f->node->core).index;
	unsigned i;

	f->disk_hangs = true;
	for (i = 0; core_last(f->node->core).index == last; i++) {
		assert_in_range(i, 0, ALONE_PATIENCE_PASSES);
		alone_pass(f);
	}
}

static void
finish_erasure(struct alone *f)
{
	unsigned i;

	for (i = 0; i < ALONE_SETTLE_PASSES; i++)
		alone_pass(f);
	f->disk_hangs = false;
	assert_int_equal(alone_hear(f, &f->clients[1]), 200);
	settle(f, 0);
	assert_log(f, "");
}

static void
erasure_includes_a_delivery_in_flight(void **state)
{
	struct alone *f = *state;
	rk_index index = delay(f, "in=1s", "secret");

	settle(f, 1);
	wall_ms += 1000;
	hold_next_entry(f);
	say_erase(f, index);
	finish_erasure(f);
}

static void
entry_is_not_delivered_behind_its_erasure(void **state)
{
	struct alone *f = *state;
	rk_index index = delay(f, "in=1s", "secret");

	settle(f, 1);
	say_erase(f, index);
	hold_next_entry(f);
	wall_ms += 1000;
	finish_erasure(f);
}

static void
full_disk_delays_an_entry_and_the_leader_rests(void **state)
{
	struct alone *f = *state;

	delay(f, "in=1s", "late");
	is_full = true;
	wall_ms += 1000;
	settle(f, 1);
	assert_in_range(alone_count_busy(f), 0, 10);
	is_full = false;
	settle(f, 0);
	assert_log(f, "late\n");
}

static void
note(struct keys *k, rk_index index, struct slice key, enum rk_entry_type type)
{
	keys_note(k, &(struct line){.index = index, .type = type, .key = key});
}

static void
fill(struct keys *k, size_t count)
{
	char text[24];
	struct slice key = {(uint8_t *)text, 0};

	while (keys_of_others(k).count < count) {
		key.len = (size_t)sprintf(text, "k%zu", keys_count(k));
		note(k, 1, key, RK_ENTRY_DATA);
	}
}

static void
status_warns_while_sessions_begin_too_fast(void **state)
{
	struct alone *f = *state;
	int i;

	for (i = 0; i < LIMIT_SESSIONS * 4 / 5; i++)
		meters_session_begun(f->node->meters, f->node->now_ms);
	assert_int_equal(alone_ask(f, "GET /v1/status", ""), 200);
	assert_true(alone_has_said(f, "\"keys_warning\":null"));
	meters_session_begun(f->node->meters, f->node->now_ms);
	assert_int_equal(alone_ask(f, "GET /v1/status", ""), 200);
	assert_true(alone_has_said(f, "\"keys_warning\":\"8001 sessions"));
	assert_int_equal(meters_recent_sessions(f->node->meters,
						f->node->now_ms + 60000),
			 0);
}

#define LOCK "?reserved=1&ttl=1h"

static void
full_table_refuses_new_entries_but_delivers(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/@each/g?reserved=1", ""),
			 200);
	delay(f, "in=1s&key=a", "waited");
	fill(key_table(f->node), LIMIT_KEYS * 4 / 5);
	assert_int_equal(alone_ask(f, "GET /v1/status", ""), 200);
	assert_true(alone_has_said(f, "\"keys_warning\":null"));
	fill(key_table(f->node), LIMIT_KEYS * 4 / 5 + 1);
	assert_int_equal(alone_ask(f, "GET /v1/status", ""), 200);
	assert_true(alone_has_said(f, "\"keys_warning\":\"838861 keys"));
	fill(key_table(f->node), LIMIT_KEYS);
	assert_int_equal(alone_ask(f, "POST /v1/later?in=1s", "x"), 409);
	assert_int_equal(alone_ask(f, "POST /v1/later?in=1s&key=k7", "x"), 409);
	wall_ms += 1000;
	settle(f, 0);
	assert_int_not_equal(alone_find(f), 0);
	/* The places beyond the limit are for the records of programs, */
	assert_int_equal(alone_ask(f, "PUT /v1/keys/b?ttl=1h", ""), 409);
	assert_true(alone_has_said(f, "the table of keys is full"));
	assert_int_equal(alone_ask(f, "PUT /v1/keys/g/failed/x", ""), 409);
	assert_int_equal(
		alone_ask(f, "POST /v1/later?in=1s&key=g/failed/1", "x"), 409);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/g/failed/1", ""), 200);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/@a?reserved=1", ""), 200);
	/* and the last ones for reserved keys with a lease. */
	fill(key_table(f->node), LIMIT_KEYS + LIMIT_SPARE_KEYS);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/g/failed/2", ""), 200);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/@b?reserved=1", ""), 409);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/@lock/a" LOCK, ""), 200);
	fill(key_table(f->node),
	     LIMIT_KEYS + LIMIT_SPARE_KEYS + LIMIT_LOCK_LEASES - 1);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/@lock/b" LOCK, ""), 200);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/@lock/c" LOCK, ""), 409);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/@lock/a" LOCK, ""), 200);
}

/* Clients of released versions may use these names for purposes of their own.
 */
static void
other_appends_refuse_a_delay(void **state)
{
	static const char *const plain[] = {
		"POST /v1/log?in=1s",
		"POST /v1/keys?key=b&at=2026-11-23T07:12:14Z",
		"PUT /v1/keys/a?in=berlin",
	};
	struct alone *f = *state;
	size_t i;

	for (i = 0; i < LEN(plain); i++)
		assert_int_equal(alone_ask(f, plain[i], "x"), 400);
	assert_int_equal(keys_delayed(key_table(f->node)), 0);
	assert_int_equal(keys_count(key_table(f->node)), 0);
}

static void
wrong_delay_is_refused(void **state)
{
	static const char *const wrong[] = {
		"POST /v1/later",
		"POST /v1/later?in=1s&at=2026-11-23T07:12:14Z",
		"POST /v1/later?at=2026-11-23T07:12:14",
		"POST /v1/later?in=99999d",
		"POST /v1/later?in=1s&key=a&ttl=3s",
		"PUT /v1/keys/@later/1/2026-11-23T07:12:14.000Z?reserved=1",
	};
	size_t i;

	for (i = 0; i < LEN(wrong); i++)
		assert_int_equal(alone_ask(*state, wrong[i], "x"), 400);
}

/* Entries of few different times begin to wait, and are cancelled or delivered,
 * at random. */
static void
table_has_waiting_entries_in_order(void **state)
{
	char text[LIMIT_KEY_BYTES + 1], session[LIMIT_SESSION_ID + 1];
	struct keys *k = keys_new();
	struct key_due due[500];
	struct later later;
	struct prng prng;
	size_t count, i;
	rk_index index;

	(void)state;
	prng_init(&prng, unit_seed());
	for (index = 1; index <= LEN(due); index++) {
		later = (struct later){index, prng_range(&prng, 0, 20), {0}};
		note(k, index, later_key(&later, text), RK_ENTRY_DATA);
		count = keys_due(k, UINT64_MAX, due, LEN(due));
		assert_int_equal(count, keys_count(k));
		for (i = 1; i < count; i++)
			assert_true(
				due[i - 1].due_ms < due[i].due_ms ||
				(due[i - 1].due_ms == due[i].due_ms &&
				 due[i - 1].entry.index < due[i].entry.index));
		assert_true(later_parse(due[prng_range(&prng, 0, count)].key,
					&later));
		later_session(&later, session);
		if (index % 4 == 0)
			note(k, index, later_key(&later, text),
			     RK_ENTRY_DELETE);
		if (index % 4 == 2)
			keys_note(k,
				  &(struct line){.index = index,
						 .session = session,
						 .session_len = strlen(session),
						 .seq = later.index});
	}
	assert_int_equal(keys_delayed(k), LEN(due) / 2);
	keys_free(k);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, alone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(entries_come_at_their_time_and_in_order),
		TEST(delivery_in_flight_is_not_repeated),
		TEST(entry_is_not_delivered_while_it_is_being_cancelled),
		TEST(forgetting_keeps_what_waits_and_erasing_cancels_it),
		TEST(erasure_includes_a_delivery_in_flight),
		TEST(entry_is_not_delivered_behind_its_erasure),
		TEST(full_disk_delays_an_entry_and_the_leader_rests),
		TEST(full_table_refuses_new_entries_but_delivers),
		TEST(status_warns_while_sessions_begin_too_fast),
		TEST(other_appends_refuse_a_delay),
		TEST(wrong_delay_is_refused),
		cmocka_unit_test(table_has_waiting_entries_in_order),
	};

	return unit_run("delivery", tests, LEN(tests));
}
