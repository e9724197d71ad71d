/* test_append_keyed.c - writes of keys, conditions, and reads of the table. */

#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "alone.h"
#include "member/api/waiter.h"
#include "member/history/key_table.h"
#include "member/leader/proposals_parts.h"

/* ---- writes ---- */

static void
repeated_write_is_answered_as_before(void **state)
{
	static const char put[] = "PUT /v1/keys/a\nIdempotency-Key: s/1";
	static const char drop[] = "DELETE /v1/keys/a\nIdempotency-Key: s/2";
	struct alone *f = *state;
	rk_index last;

	assert_int_equal(alone_ask(f, put, "one"), 200);
	assert_int_equal(alone_ask(f, put, "one"), 200);
	assert_true(alone_has_said(f, "Idempotency-Replayed: true"));
	assert_int_equal(alone_ask(f, drop, ""), 200);
	last = core_last(f->node->core).index;
	assert_int_equal(alone_ask(f, drop, ""), 200);
	assert_int_equal(alone_ask(f, put, "one"), 200);
	assert_int_equal(core_last(f->node->core).index, last);
	assert_int_equal(alone_find(f), 0);
}

static void
deletion_with_the_number_of_a_write_is_refused(void **state)
{
	struct alone *f = *state;

	assert_int_equal(
		alone_ask(f, "PUT /v1/keys/a\nIdempotency-Key: s/1", ""), 200);
	assert_int_equal(
		alone_ask(f, "DELETE /v1/keys/a\nIdempotency-Key: s/1", ""),
		422);
	assert_int_not_equal(alone_find(f), 0);
}

/* As when the leader was lost before the second one was replicated. */
static void
refusal_tells_of_entries_that_an_earlier_attempt_has_written(void **state)
{
	static const char put[] = "POST /v1/keys?split=lines&separator==&if=a=0"
				  "\nIdempotency-Key: s/1";
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, put, "a=one\n"), 200);
	assert_int_equal(alone_ask(f, put, "a=one\nb=two\n"), 412);
	assert_true(alone_has_said(f, "\"outcome\":\"partial\""));
	assert_true(alone_has_said(f, "1 of 2 entries were applied before"));
}

static void
one_of_two_writes_under_the_same_condition_takes_effect(void **state)
{
	static const char put[] = "PUT /v1/keys/a\nIf-None-Match: *";
	struct alone *f = *state;
	int first, second;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/b", ""), 200);
	alone_say(&f->clients[0], put, "one");
	alone_say(&f->clients[1], put, "two");
	first = alone_hear(f, &f->clients[0]);
	second = alone_hear(f, &f->clients[1]);
	assert_int_equal(first + second, 200 + 412);
	assert_int_equal(alone_find(f), core_last(f->node->core).index);
}

/* Whether the request is answered with `status`, but only once a majority has
 * confirmed that this member leads. */
static void
needs_majority(struct alone *f, const char *what, int status)
{
	unsigned i;

	alone_is_doubted = true;
	alone_say(&f->clients[0], what, "");
	for (i = 0; i < ALONE_SETTLE_PASSES; i++)
		alone_pass(f);
	assert_int_equal(http_status(&f->clients[0]), 0);
	alone_is_doubted = false;
	assert_int_equal(alone_hear(f, &f->clients[0]), status);
}

static void
refusal_needs_a_majority(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a", ""), 200);
	needs_majority(f, "PUT /v1/keys/a\nIf-None-Match: *", 412);
	needs_majority(f, "DELETE /v1/keys/b", 404);
}

static void
renewal_needs_a_majority(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?ttl=3s", ""), 200);
	needs_majority(f, "POST /v1/keys/a?renew\nIf-Match: *", 200);
}

static void
write_that_may_not_wait_is_decided_all_the_same(void **state)
{
	struct alone *f = *state;

	assert_int_equal(
		alone_ask(f, "PUT /v1/keys/a?ttl=3s\nRaft-Wait-Ms: 0", ""),
		200);
	assert_int_equal(
		alone_ask(f,
			  "PUT /v1/keys/a\nRaft-Wait-Ms: 0\nIf-None-Match: *",
			  ""),
		412);
	assert_int_equal(
		alone_ask(f,
			  "POST /v1/keys/a?renew\nRaft-Wait-Ms: 0\nIf-Match: *",
			  ""),
		200);
}

/* If it returns with an older program, it is refused. */
static void
first_key_does_not_wait_for_a_silent_member(void **state)
{
	struct alone *f = *state;

	assert_int_equal(
		alone_ask(f, "POST /v1/members",
			  "{\"id\":2,\"url\":\"http://127.0.0.1:1\",\"role\":"
			  "\"learner\",\"incarnation\":\"0123456789abcdef\","
			  "\"knows\":7}"),
		200);
	addresses_set_knows(&f->node->addresses, 2, VERSION_KEYS);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/a", ""), 200);
	assert_int_equal(f->node->addresses.version, CLUSTER_VERSION);
}

static void
condition_on_any_entry_of_an_absent_key_does_not_hold(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a\nIf-Match: *", ""), 412);
	assert_true(alone_has_said(f, "ETag: \"0\""));
	assert_true(alone_has_said(f, "\"detail\":\"a has no entry\""));
	assert_int_equal(alone_ask(f, "DELETE /v1/keys/a\nIf-Match: *", ""),
			 412);
	assert_int_equal(alone_ask(f, "DELETE /v1/keys/a", ""), 404);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/a", ""), 200);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/a\nIf-Match: *", ""), 200);
}

static void
all_conditions_must_hold_however_they_are_given(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a", ""), 200);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/b?if=0&if=a=0", ""), 412);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/b?if=a=0&if=0", ""), 412);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/b?if=0%0Aa=0", ""), 412);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/b?if=0&if=c=0", ""), 200);
}

#define PLAIN_LEASES (LIMIT_CLIENT_LEASES - LIMIT_LOCK_LEASES)

/* One more for each of some keys, in one request. */
static int
write_leases(struct alone *f, unsigned count)
{
	char *lines = malloc(count * 16);
	size_t len = 0;
	unsigned i;
	int status;

	assert_non_null(lines);
	for (i = 0; i < count; i++)
		len += (size_t)snprintf(lines + len, 16, "%u=\n", i);
	assert_int_equal(
		alone_ask(f, "POST /v1/keys?split=lines&separator==", lines),
		200);
	status = alone_ask(f, "POST /v1/keys?split=lines&separator==&ttl=1h",
			   lines);
	free(lines);
	return status;
}

static void
keys_that_are_there_get_no_more_leases_than_there_may_be(void **state)
{
	struct alone *f = *state;

	assert_int_equal(write_leases(f, PLAIN_LEASES), 200);
	assert_int_equal(write_leases(f, 1), 200);
	assert_int_equal(alone_ask(f, "POST /v1/workers/g?key=g", ""), 409);
	assert_int_equal(write_leases(f, PLAIN_LEASES + 1), 409);
	assert_true(alone_has_said(f, "too many leases: the limit is 10240"));
	assert_int_equal(
		alone_ask(f, "PUT /v1/keys/@lock/a?reserved=1&ttl=1h", ""),
		200);
}

static void
lock_waits_for_leases_that_are_written_again(void **state)
{
	struct alone *f = *state;
	struct bytes lines = {};
	unsigned i;

	for (i = 0; i < LIMIT_LEASES; i++)
		bytes_append_text(&lines, "a=\n");
	bytes_append_char(&lines, '\0');
	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?ttl=1h", ""), 200);
	f->disk_hangs = true;
	alone_say(&f->clients[0],
		  "POST /v1/keys?split=lines&separator==&ttl=1h",
		  (char *)lines.data);
	while (f->node->proposals->claims.leases < LIMIT_LEASES)
		alone_pass(f);
	alone_say(&f->clients[1], "PUT /v1/keys/@lock/a?reserved=1&ttl=1h", "");
	for (i = 0; i < 10; i++)
		alone_pass(f);
	assert_int_equal(f->node->proposals->claims.leases, LIMIT_LEASES);
	f->disk_hangs = false;
	assert_int_equal(alone_hear(f, &f->clients[1]), 200);
	assert_int_equal(alone_hear(f, &f->clients[0]), 200);
	bytes_close(&lines);
}

/* Who loads many entries must not keep others from their locks. */
static void
entries_without_leases_leave_room_for_them(void **state)
{
	struct alone *f = *state;
	struct bytes lines = {};
	unsigned i;

	for (i = 0; i < PLAIN_LEASES; i++)
		bytes_append_text(&lines, "a=\n");
	bytes_append_char(&lines, '\0');
	assert_int_equal(alone_ask(f, "PUT /v1/keys/b", ""), 200);
	f->disk_hangs = true;
	alone_say(&f->clients[0],
		  "POST /v1/keys?split=lines&separator==", (char *)lines.data);
	while (f->node->proposals->claims.entries < PLAIN_LEASES)
		alone_pass(f);
	assert_int_equal(f->node->proposals->claims.leases, 0);
	alone_say(&f->clients[1], "PUT /v1/keys/lock?ttl=1h", "");
	while (f->node->proposals->claims.entries == PLAIN_LEASES &&
	       http_status(&f->clients[1]) == 0)
		alone_pass(f);
	assert_int_equal(f->node->proposals->claims.leases, 1);
	f->disk_hangs = false;
	assert_int_equal(alone_hear(f, &f->clients[1]), 200);
	assert_int_equal(alone_hear(f, &f->clients[0]), 200);
	assert_int_equal(f->node->proposals->claims.leases, 0);
	bytes_close(&lines);
}

static void
condition_that_says_nothing_is_refused(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?if=", ""), 400);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?if", ""), 400);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?if=0%0A", ""), 400);
	assert_int_equal(alone_find(f), 0);
}

static void
entry_has_one_key_in_front_of_its_data_or_beside_them(void **state)
{
	static const char post[] = "POST /v1/keys?separator==\n"
				   "Content-Type: application/x-ndjson";
	struct alone *f = *state;

	assert_int_equal(
		alone_ask(f, post, "{\"key\":\"b\",\"data\":\"a=1\"}\n"), 400);
	assert_int_equal(alone_find(f), 0);
	assert_int_equal(alone_ask(f, post, "{\"data\":\"a=1\"}\n"), 200);
	assert_int_not_equal(alone_find(f), 0);
}

static void
renewal_names_the_entry_of_its_own_key(void **state)
{
	struct alone *f = *state;
	char what[80];

	assert_int_equal(alone_ask(f, "PUT /v1/keys/b", ""), 200);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?ttl=3s", ""), 200);
	snprintf(what, sizeof what, "POST /v1/keys/a?renew&if=b=%llu",
		 (unsigned long long)alone_find(f) - 1);
	assert_int_equal(alone_ask(f, what, ""), 400);
	assert_int_equal(alone_ask(f, "POST /v1/keys/a?renew", ""), 400);
	assert_int_equal(
		alone_ask(f, "POST /v1/keys/a?renew\nIf-None-Match: *", ""),
		400);
	assert_int_equal(alone_ask(f, "POST /v1/keys/a?renew\nIf-Match: *", ""),
			 200);
	snprintf(what, sizeof what, "ETag: \"%llu\"",
		 (unsigned long long)alone_find(f));
	assert_true(alone_has_said(f, what));
}

static void
leave(struct http_client *c)
{
	http_reset(c);
	c->is_closed = true;
}

static void
clients_may_leave_while_their_requests_wait(void **state)
{
	struct alone *f = *state;
	rk_index last;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a", ""), 200);
	last = alone_find(f);
	alone_is_doubted = f->disk_hangs = true;
	alone_say(&f->clients[0], "PUT /v1/keys/a\nIf-None-Match: *", "one");
	alone_take_in(f);
	leave(&f->clients[0]);
	alone_say(&f->clients[1], "PUT /v1/keys/a", "two");
	alone_take_in(f);
	alone_wait_ms(f, ALONE_STEP_MS);
	leave(&f->clients[1]);
	alone_wait_ms(f, ALONE_STEP_MS);
	alone_is_doubted = f->disk_hangs = false;
	http_connect(&f->http, &f->clients[0]);
	http_connect(&f->http, &f->clients[1]);
	/* It was taken in, and the other one was refused. */
	assert_int_equal(alone_ask(f, "GET /v1/keys/a", ""), 200);
	assert_true(alone_has_said(f, "two"));
	assert_int_equal(alone_find(f), last + 1);
}

static void
requests_that_wait_are_answered_at_the_end(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a", ""), 200);
	alone_is_doubted = true;
	alone_say(&f->clients[0], "PUT /v1/keys/a\nIf-None-Match: *", "one");
	alone_take_in(f);
	alone_pass(f);
	f->node->ending.is_stopping = true;
	alone_pass(f);
	alone_is_doubted = false;
	assert_int_equal(alone_hear(f, &f->clients[0]), 503);
	assert_true(alone_has_said(f, "shutting-down"));
}

static void
leader_rests_while_a_refusal_waits_for_a_write(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a", ""), 200);
	f->disk_hangs = true;
	alone_say(&f->clients[0], "PUT /v1/keys/a\nIf-Match: \"1\"", "one");
	alone_take_in(f);
	alone_say(&f->clients[1], "PUT /v1/keys/a", "two");
	alone_take_in(f);
	assert_in_range(alone_count_busy(f), 0, 10);
	f->disk_hangs = false;
	assert_int_equal(alone_hear(f, &f->clients[0]), 412);
	assert_int_equal(alone_hear(f, &f->clients[1]), 200);
}

static void
new_leader_decides_when_it_has_applied_all(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a", "one"), 200);
	alone_stop(f);
	alone_start(f);
	/* The newest entries are committed by one of the new term. */
	assert_true(machine_applied(f->node->machine) <
		    core_last(f->node->core).index);
	assert_int_equal(
		alone_ask(f, "PUT /v1/keys/a\nIf-None-Match: *", "two"), 412);
}

static void
erased_data_are_gone_from_an_older_copy(void **state)
{
	struct alone *f = *state;
	rk_index first;
	char body[80];

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a", "secret"), 200);
	first = alone_find(f);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/b", "other"), 200);
	snprintf(body, sizeof body, "{\"before_index\":%llu}",
		 (unsigned long long)first + 1);
	assert_int_equal(alone_ask(f, "POST /v1/forget", body), 200);
	alone_wait_ms(f, ALONE_STEP_MS);
	/* So the copy is not the newest entry of its key any more. */
	assert_int_equal(alone_ask(f, "PUT /v1/keys/a", "new"), 200);
	snprintf(body, sizeof body, "{\"erase\":[%llu]}",
		 (unsigned long long)first);
	assert_int_equal(alone_ask(f, "POST /v1/forget", body), 200);
	alone_wait_ms(f, ALONE_STEP_MS);
	assert_int_equal(alone_ask(f, "GET /v1/log?all=1&gone=1", ""), 200);
	assert_false(alone_has_said(f, "secret"));
}

/* ---- reads ---- */

/* As when a snapshot has replaced the history, or the disk is full. */
static void
stream_waits_for_a_table_that_is_being_read_again(void **state)
{
	struct alone *f = *state;
	size_t i;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a", "one"), 200);
	alone_say(&f->clients[0], "GET /v1/keys?follow=1", "");
	for (i = 0; !alone_has_said(f, "one") && i < ALONE_PATIENCE_PASSES;
	     i++) {
		alone_pass(f);
		f->node->table.upto = machine_applied(f->node->machine) - 1;
	}
	assert_true(alone_has_said(f, "\"key\":\"a\",\"data\":\"one\""));
}

static void
member_rests_while_a_poll_waits_for_the_table(void **state)
{
	struct alone *f = *state;
	char poll[80];

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a", "one"), 200);
	snprintf(poll, sizeof poll,
		 "GET /v1/keys/a?wait=30s\nIf-None-Match: \"%llu\"",
		 (unsigned long long)alone_find(f));
	alone_say(&f->clients[0], poll, "");
	alone_take_in(f);
	alone_wait_ms(f, ALONE_STEP_MS);
	/* The table waits for an entry, and the poll's check gets overdue. */
	f->node->table.least = machine_applied(f->node->machine) + 1;
	alone_wait_ms(f, WAITER_CHECK_MS);
	assert_null(key_table(f->node));
	assert_in_range(alone_count_busy(f), 0, 10);
	f->node->table.least = 0;
	alone_say(&f->clients[1], "PUT /v1/keys/a", "two");
	assert_int_equal(alone_hear(f, &f->clients[0]), 200);
	assert_true(alone_has_said(f, "two"));
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, alone_setup, alone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(repeated_write_is_answered_as_before),
		TEST(deletion_with_the_number_of_a_write_is_refused),
		TEST(refusal_tells_of_entries_that_an_earlier_attempt_has_written),
		TEST(one_of_two_writes_under_the_same_condition_takes_effect),
		TEST(condition_on_any_entry_of_an_absent_key_does_not_hold),
		TEST(all_conditions_must_hold_however_they_are_given),
		TEST(keys_that_are_there_get_no_more_leases_than_there_may_be),
		TEST(entries_without_leases_leave_room_for_them),
		TEST(lock_waits_for_leases_that_are_written_again),
		TEST(condition_that_says_nothing_is_refused),
		TEST(entry_has_one_key_in_front_of_its_data_or_beside_them),
		TEST(renewal_names_the_entry_of_its_own_key),
		TEST(new_leader_decides_when_it_has_applied_all),
		TEST(erased_data_are_gone_from_an_older_copy),
		TEST(refusal_needs_a_majority),
		TEST(renewal_needs_a_majority),
		TEST(write_that_may_not_wait_is_decided_all_the_same),
		TEST(first_key_does_not_wait_for_a_silent_member),
		TEST(clients_may_leave_while_their_requests_wait),
		TEST(requests_that_wait_are_answered_at_the_end),
		TEST(leader_rests_while_a_refusal_waits_for_a_write),
		TEST(stream_waits_for_a_table_that_is_being_read_again),
		TEST(member_rests_while_a_poll_waits_for_the_table),
	};

	return unit_run("append_keyed", tests, LEN(tests));
}
