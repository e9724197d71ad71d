/* test_keep_keys.c - what forgetting entries does to keys. */

#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "alone.h"
#include "member/retention/forget_parts.h"

/* Write the key `a` again and again, up to the entry `last`; then `b`. */
static void
write_until(struct alone *f, rk_index last)
{
	while (alone_find(f) < last)
		assert_int_equal(alone_ask(f, "PUT /v1/keys/a", "one"), 200);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/b", "two"), 200);
}

static void
entries_are_copied_while_clients_write_many_keys(void **state)
{
	static const char put[] = "POST /v1/keys?split=lines&separator==";
	struct alone *f = *state;
	struct bytes many = {};
	rk_index last;
	unsigned i;

	write_until(f, 10);
	for (i = 0; i < 2000; i++)
		bytes_printf(&many, "k%u=x\n", i);
	bytes_append_char(&many, '\0');
	f->disk_hangs = true;
	alone_say(&f->clients[0], put, (char *)many.data);
	alone_take_in(f);
	alone_wait_ms(f, ALONE_STEP_MS);
	last = core_last(f->node->core).index;
	alone_say(&f->clients[1], "POST /v1/forget", "{\"before_index\":11}");
	alone_take_in(f);
	alone_wait_ms(f, ALONE_STEP_MS);
	assert_int_equal(core_last(f->node->core).index, last + 1);
	f->disk_hangs = false;
	assert_int_equal(alone_hear(f, &f->clients[1]), 200);
	bytes_close(&many);
}

/* As after an attempt that took too long. */
static void
all_that_is_asked_is_forgotten_after_an_attempt_for_less(void **state)
{
	struct alone *f = *state;

	write_until(f, 20);
	f->node->forgetting->keeping = (struct keeping){
		.first = 5, .rebuilds = f->node->table.rebuilds};
	assert_int_equal(
		alone_ask(f, "POST /v1/forget", "{\"before_index\":15}"), 200);
	assert_true(alone_has_said(f, "\"first\":15,"));
}

static rk_index
first(const struct alone *f)
{
	return history_first(machine_history(f->node->machine));
}

/* Ask to keep 1,000 bytes, but do not wait for the copy of `c`. */
static void
give_up_at_once(struct alone *f)
{
	assert_int_equal(alone_ask(f, "PUT /v1/keys/c", "early"), 200);
	write_until(f, 40);
	assert_int_equal(alone_ask(f, "POST /v1/forget\nRaft-Wait-Ms: 0",
				   "{\"keep_bytes\":1000}"),
			 429);
	assert_true(alone_has_said(f, "still copying"));
}

static void
size_is_counted_anew_long_after_an_attempt(void **state)
{
	struct alone *f = *state;

	give_up_at_once(f);
	write_until(f, 80);
	alone_wait_ms(f, FORGET_REPEAT_MS);
	assert_int_equal(
		alone_ask(f, "POST /v1/forget", "{\"keep_bytes\":1000}"), 200);
	assert_in_range(first(f), 60, 80);
}

static void
size_is_not_taken_for_an_index_of_the_same_number(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/c", "early"), 200);
	write_until(f, 80);
	assert_int_equal(alone_ask(f, "POST /v1/forget\nRaft-Wait-Ms: 0",
				   "{\"before_index\":30}"),
			 429);
	assert_int_equal(alone_ask(f, "POST /v1/forget", "{\"keep_bytes\":30}"),
			 200);
	assert_true(first(f) >= 80);
}

/* Fifty keys, then entries without keys. `kept` is set to the field of a reply
 * that names the first entry within 1,000 bytes. */
static void
write_keys_then_entries(struct alone *f, char kept[32])
{
	char put[40];
	unsigned i;

	for (i = 0; i < 50; i++) {
		snprintf(put, sizeof put, "PUT /v1/keys/k%u", i);
		assert_int_equal(alone_ask(f, put, "value"), 200);
	}
	for (i = 0; i < 30; i++)
		assert_int_equal(alone_ask(f, "POST /v1/log", "plain"), 200);
	for (i = 60; i < 85; i++) {
		snprintf(kept, 32, "\"first\":%u,", i);
		assert_int_equal(alone_ask(f, "POST /v1/forget?dry_run",
					   "{\"keep_bytes\":1000}"),
				 200);
		if (alone_has_said(f, kept))
			return;
	}
	fail_msg("the dry run keeps too much or too little");
}

/* As raft-forget does it: a dry run by size, then a request by index. */
static void
copies_of_an_attempt_do_not_count_for_a_size(void **state)
{
	struct alone *f = *state;
	char kept[32];

	write_keys_then_entries(f, kept);
	assert_int_equal(alone_ask(f, "POST /v1/forget\nRaft-Wait-Ms: 0",
				   "{\"before_index\":59}"),
			 429);
	alone_wait_ms(f, 2 * FORGET_REPEAT_MS);
	assert_true(machine_applied(f->node->machine) > 130);
	assert_int_equal(
		alone_ask(f, "POST /v1/forget", "{\"keep_bytes\":1000}"), 200);
	assert_true(alone_has_said(f, kept));
}

/* As raft-forget sends it; a client writes more than the size meanwhile. */
static void
size_stays_where_it_was_if_its_index_was_sent(void **state)
{
	struct alone *f = *state;
	char kept[32], index[48];
	unsigned i;

	write_keys_then_entries(f, kept);
	snprintf(index, sizeof index, "{\"before_index\":%lu}",
		 strtoul(strchr(kept, ':') + 1, nullptr, 10));
	assert_int_equal(
		alone_ask(f, "POST /v1/forget\nRaft-Wait-Ms: 0", index), 429);
	for (i = 0; i < 30; i++)
		assert_int_equal(alone_ask(f, "POST /v1/log", "plain"), 200);
	assert_int_equal(alone_ask(f, "POST /v1/forget?dry_run",
				   "{\"keep_bytes\":1000}"),
			 200);
	assert_true(alone_has_said(f, kept));
	/* Another size is counted anew. */
	assert_int_equal(
		alone_ask(f, "POST /v1/forget", "{\"keep_bytes\":999}"), 200);
	assert_true(first(f) > 140);
}

static void
copies_before_a_size_do_not_add_to_it(void **state)
{
	struct alone *f = *state;
	char kept[32];
	rk_index last;
	unsigned i;

	write_keys_then_entries(f, kept);
	assert_int_equal(alone_ask(f, "POST /v1/forget\nRaft-Wait-Ms: 0",
				   "{\"before_index\":59}"),
			 429);
	alone_wait_ms(f, 2 * FORGET_REPEAT_MS);
	for (i = 0; i < 100; i++)
		assert_int_equal(alone_ask(f, "POST /v1/log", "plain"), 200);
	last = machine_applied(f->node->machine);
	assert_int_equal(
		alone_ask(f, "POST /v1/forget", "{\"keep_bytes\":1000}"), 200);
	assert_in_range(first(f), last - 15, last - 5);
}

static void
copies_count_once_their_originals_are_forgotten(void **state)
{
	struct alone *f = *state;
	char kept[32];
	rk_index plain;

	write_keys_then_entries(f, kept);
	plain = machine_applied(f->node->machine);
	assert_int_equal(
		alone_ask(f, "POST /v1/forget", "{\"keep_bytes\":1000}"), 200);
	assert_true(alone_has_said(f, kept));
	assert_int_equal(
		alone_ask(f, "POST /v1/forget", "{\"keep_bytes\":1000}"), 200);
	assert_true(first(f) > plain);
}

static void
setting_does_not_wait_after_a_finished_request(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/c", "early"), 200);
	write_until(f, 80);
	assert_int_equal(
		alone_ask(f, "POST /v1/forget", "{\"before_index\":10}"), 200);
	f->node->settings.keep_bytes = 2000;
	alone_wait_ms(f, FORGET_REPEAT_MS / 4);
	assert_true(first(f) > 40);
}

/* Each would count its size from an end that the other's copies have moved. */
static void
setting_waits_for_a_request_to_be_repeated(void **state)
{
	struct alone *f = *state;

	give_up_at_once(f);
	f->node->settings.keep_bytes = 3000;
	alone_wait_ms(f, FORGET_REPEAT_MS / 2);
	assert_int_equal(first(f), 1);
	alone_wait_ms(f, FORGET_REPEAT_MS);
	assert_in_range(first(f), 2, 40);
}

static void
new_leader_sleeps_until_it_may_forget(void **state)
{
	struct alone *f = *state;

	f->node->settings.keep_ms = 1000;
	/* It has been due since an earlier term. */
	f->node->forgetting->next_ms = 1;
	assert_in_range(alone_count_busy(f), 0, 10);
	assert_int_equal(f->node->forgetting->next_ms, 1);
}

static void
only_stale_reads_get_forgotten_entries_during_a_repair(void **state)
{
	struct alone *f = *state;

	write_until(f, 20);
	/* As while its history is damaged. */
	f->node->forgetting->mend_ms = UINT64_MAX;
	assert_int_equal(
		alone_ask(f, "POST /v1/forget", "{\"before_index\":15}"), 200);
	assert_int_equal(first(f), 1);
	assert_int_equal(alone_ask(f, "GET /v1/log?from=14", ""), 410);
	assert_int_equal(alone_ask(f, "GET /v1/log?from=14&level=stale", ""),
			 200);
}

static void
new_leader_erases_what_it_has_not_applied_yet(void **state)
{
	struct alone *f = *state;
	struct bytes large = {};
	char erase[80];
	rk_index last;
	unsigned i;

	bytes_printf(&large, "%0900000d", 0);
	for (i = 0; i < 8; i++)
		assert_int_equal(
			alone_ask(f, "POST /v1/log", (char *)large.data), 200);
	last = core_last(f->node->core).index;
	snprintf(erase, sizeof erase, "{\"erase\":[%llu]}",
		 (unsigned long long)last);
	alone_stop(f);
	alone_start(f);
	alone_say(&f->clients[0], "POST /v1/forget", erase);
	alone_take_in(f);
	while (machine_applied(f->node->machine) == 0)
		alone_pass(f);
	assert_true(machine_applied(f->node->machine) < last);
	assert_int_equal(alone_hear(f, &f->clients[0]), 200);
	bytes_close(&large);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, alone_setup, alone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(entries_are_copied_while_clients_write_many_keys),
		TEST(all_that_is_asked_is_forgotten_after_an_attempt_for_less),
		TEST(size_is_counted_anew_long_after_an_attempt),
		TEST(size_is_not_taken_for_an_index_of_the_same_number),
		TEST(copies_of_an_attempt_do_not_count_for_a_size),
		TEST(size_stays_where_it_was_if_its_index_was_sent),
		TEST(copies_before_a_size_do_not_add_to_it),
		TEST(copies_count_once_their_originals_are_forgotten),
		TEST(setting_does_not_wait_after_a_finished_request),
		TEST(setting_waits_for_a_request_to_be_repeated),
		TEST(new_leader_sleeps_until_it_may_forget),
		TEST(only_stale_reads_get_forgotten_entries_during_a_repair),
		TEST(new_leader_erases_what_it_has_not_applied_yet),
	};

	return unit_run("keep_keys", tests, LEN(tests));
}
