/* test_leases.c - when leases end. */

#include "unit.h"

#include <stdio.h>

#include "alone.h"
#include "member/leader/proposals_parts.h"
#include "member/server/server.h"

static void
lease_ends_when_nobody_has_renewed_it_for_its_time(void **state)
{
	struct alone *f = *state;
	char renew[80];

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?ttl=3s", ""), 200);
	alone_wait_ms(f, 2500);
	snprintf(renew, sizeof renew,
		 "POST /v1/keys/a?renew\nIf-Match: \"%llu\"",
		 (unsigned long long)alone_find(f));
	assert_int_equal(alone_ask(f, renew, ""), 200);
	alone_wait_ms(f, 2500);
	assert_int_not_equal(alone_find(f), 0);
	alone_wait_ms(f, 1000);
	assert_int_equal(alone_find(f), 0);
	assert_int_equal(alone_ask(f, renew, ""), 412);
}

static void
lease_ends_at_a_member_that_has_nothing_else_to_do(void **state)
{
	struct alone *f = *state;
	uint64_t end_ms;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?ttl=5s", ""), 200);
	alone_wait_ms(f, ALONE_STEP_MS);
	end_ms = alone_now_ms + 10000;
	while (alone_find(f) && alone_now_ms < end_ms) {
		alone_now_ms += f->timeout_us / 1000;
		alone_pass(f);
	}
	assert_int_equal(alone_find(f), 0);
}

/* Replication defers the background parts, which give a new lease its deadline
 * and end it. */
static void
lease_ends_at_a_member_that_replicates_in_every_pass(void **state)
{
	struct alone *f = *state;
	unsigned deferred = 0;
	uint64_t end_ms;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?ttl=3s", ""), 200);
	end_ms = alone_now_ms + 3100;
	while (alone_now_ms < end_ms && !f->node->proposals->claims.entries &&
	       alone_find(f)) {
		f->node->schedule.is_replicating = true;
		alone_pass(f);
		if (!f->node->passes->has_deferred)
			continue;
		deferred++;
		assert_in_range(f->timeout_us, 0, 10000);
	}
	assert_true(alone_now_ms < end_ms);
	assert_true(deferred > 2000);
}

static void
pause_of_the_leader_lets_leases_begin_again(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?ttl=3s", ""), 200);
	alone_wait_ms(f, ALONE_STEP_MS);
	alone_now_ms += 60000;
	alone_wait_ms(f, 2500);
	assert_int_not_equal(alone_find(f), 0);
	alone_wait_ms(f, 1000);
	assert_int_equal(alone_find(f), 0);
}

static void
leader_rests_while_a_deletion_is_under_way(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?ttl=3s", ""), 200);
	alone_pass(f);
	f->disk_hangs = true;
	alone_wait_ms(f, 4000);
	assert_in_range(alone_count_busy(f), 0, 10);
	assert_int_not_equal(alone_find(f), 0);
	f->disk_hangs = false;
	alone_wait_ms(f, ALONE_STEP_MS);
	assert_int_equal(alone_find(f), 0);
}

/* As when the disk is full. */
static void
leases_begin_again_when_the_table_of_keys_was_not_complete(void **state)
{
	struct alone *f = *state;
	unsigned i;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?ttl=3s", ""), 200);
	alone_wait_ms(f, ALONE_STEP_MS);
	for (i = 0; i < 50; i++) {
		f->node->table.upto = machine_applied(f->node->machine) - 1;
		alone_now_ms += ALONE_STEP_MS;
		alone_pass(f);
	}
	alone_wait_ms(f, 2500);
	assert_int_not_equal(alone_find(f), 0);
	alone_wait_ms(f, 1000);
	assert_int_equal(alone_find(f), 0);
}

static void
lease_goes_on_while_its_renewal_waits_for_a_majority(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?ttl=3s", ""), 200);
	alone_wait_ms(f, 2500);
	alone_is_doubted = true;
	alone_say(&f->clients[0], "POST /v1/keys/a?renew\nIf-Match: *", "");
	alone_take_in(f);
	alone_wait_ms(f, 1000);
	alone_is_doubted = false;
	assert_int_equal(alone_hear(f, &f->clients[0]), 200);
	assert_int_not_equal(alone_find(f), 0);
}

static void
only_an_entry_that_is_written_gets_a_lease(void **state)
{
	struct alone *f = *state;

	assert_int_equal(alone_ask(f, "PUT /v1/keys/a?ttl=3s", ""), 200);
	assert_int_equal(
		alone_ask(f, "POST /v1/keys/a?renew&ttl=9s\nIf-Match: *", ""),
		400);
	assert_int_equal(alone_ask(f, "DELETE /v1/keys/a?ttl=3s", ""), 400);
	assert_int_equal(alone_ask(f, "DELETE /v1/keys/a", ""), 200);
	assert_int_equal(alone_ask(f, "GET /v1/log?keys=1&all=1", ""), 200);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, alone_setup, alone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(lease_ends_when_nobody_has_renewed_it_for_its_time),
		TEST(lease_ends_at_a_member_that_has_nothing_else_to_do),
		TEST(lease_ends_at_a_member_that_replicates_in_every_pass),
		TEST(pause_of_the_leader_lets_leases_begin_again),
		TEST(leader_rests_while_a_deletion_is_under_way),
		TEST(leases_begin_again_when_the_table_of_keys_was_not_complete),
		TEST(lease_goes_on_while_its_renewal_waits_for_a_majority),
		TEST(only_an_entry_that_is_written_gets_a_lease),
	};

	return unit_run("leases", tests, LEN(tests));
}
