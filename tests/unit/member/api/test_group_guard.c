/* test_group_guard.c - which keys of groups a client may write, and how many.
 */

#include "unit.h"

#include <stdio.h>

#include "alone.h"
#include "member/history/key_table.h"

static int
ask(struct alone *f, const char *method, const char *key, const char *more)
{
	char what[512];

	snprintf(what, sizeof what, "%s /v1/keys/%s?reserved=1%s", method, key,
		 more);
	return alone_ask(f, what, "");
}

/* Create the group a/g. Returns the key of its worker's lease. */
static const char *
join(struct alone *f)
{
	static char lease[LIMIT_KEY_BYTES + 1];

	assert_int_equal(alone_ask(f, "POST /v1/workers/a/g?key=jobs", ""),
			 200);
	assert_int_equal(sscanf(strstr(http_text(&f->clients[0]), "\"if\""),
				"\"if\":\"%255[^=]", lease),
			 1);
	return lease;
}

static void
only_the_leader_writes_the_state_of_a_group(void **state)
{
	static const char *const keys[] = {"@each/a/g", "@each-selection/a/g",
					   "@each-job/a/g/1",
					   "@each-retry/a/g/1"};
	struct alone *const f = *state;

	join(f);
	for (size_t i = 0; i < LEN(keys); i++) {
		assert_int_equal(ask(f, "PUT", keys[i], ""), 403);
		assert_true(alone_has_said(f, "only the leader"));
		assert_int_equal(ask(f, "PUT", keys[i], "&if=1"), 403);
		assert_int_equal(ask(f, "DELETE", keys[i], ""), 403);
	}
	assert_int_equal(alone_ask(f,
				   "POST /v1/keys?split=lines&separator=="
				   "&reserved=1",
				   "a=1\n@each/a/g=1\n"),
			 403);
	assert_int_equal(alone_find(f), 0);
	/* Nor before the group exists. */
	assert_int_equal(ask(f, "PUT", "@each/a", ""), 403);
	assert_int_equal(ask(f, "PUT", "@each-job/a/g/h/1", ""), 403);
}

static void
lease_is_renewed_and_deleted_but_not_written(void **state)
{
	struct alone *const f = *state;
	const char *const lease = join(f);

	assert_int_equal(ask(f, "PUT", lease, "&ttl=1h"), 403);
	assert_int_equal(ask(f, "PUT", "@each/@workers/a/g/w", "&ttl=1h"), 403);
	assert_int_equal(ask(f, "POST", lease, "&renew\nIf-Match: *"), 200);
	assert_int_equal(ask(f, "DELETE", lease, ""), 200);
}

static void
settings_and_failed_keys_stay_with_clients(void **state)
{
	static const char *const keys[] = {
		"@each-job/a/g/paused", "@each-job/a/g/warn-after",
		"@each-job/a/g/succeeded", "a/g/failed/1"};
	struct alone *const f = *state;

	join(f);
	for (size_t i = 0; i < LEN(keys); i++) {
		assert_int_equal(ask(f, "PUT", keys[i], ""), 200);
		assert_int_equal(ask(f, "DELETE", keys[i], ""), 200);
	}
	assert_int_equal(ask(f, "PUT", "a/g/failed/1000", ""), 400);
	assert_int_equal(ask(f, "PUT", "a/g/failed/01", ""), 400);
}

static void
failed_key_needs_its_group_unless_it_exists(void **state)
{
	struct alone *const f = *state;

	assert_int_equal(ask(f, "PUT", "pay/failed/1", ""), 400);
	assert_true(alone_has_said(f, "there is no group pay"));
	assert_int_equal(ask(f, "PUT", "pay/failed/007", ""), 400);
	assert_int_equal(
		alone_ask(f, "POST /v1/later?in=1s&key=pay/failed/1", "x"),
		400);
	assert_int_equal(ask(f, "PUT", "pay/failed/x1", ""), 200);
	assert_int_equal(ask(f, "PUT", "@lock/pay/failed/1", ""), 200);

	assert_int_equal(
		alone_ask(f, "POST /v1/workers/pay?ttl=3s&key=jobs", ""), 200);
	assert_int_equal(ask(f, "PUT", "pay/failed/1", ""), 200);
	alone_wait_ms(f, 4000);
	assert_int_equal(alone_ask(f, "POST /v1/jobs/pay?do=remove", ""), 200);
	assert_int_equal(ask(f, "PUT", "pay/failed/1", ""), 200);
	assert_int_equal(ask(f, "DELETE", "pay/failed/1", ""), 200);
	assert_int_equal(ask(f, "PUT", "pay/failed/1", ""), 400);
}

static void
keys_of_jobs_have_their_own_limit(void **state)
{
	struct alone *const f = *state;
	struct keys *keys;
	char text[32];

	assert_int_equal(alone_ask(f, "POST /v1/workers/g?ttl=1h&key=jobs", ""),
			 200);
	keys = key_table(f->node);
	while (keys_of_jobs(keys).count < LIMIT_JOB_KEYS - 1) {
		snprintf(text, sizeof text, "@each-job/g/%zu",
			 keys_count(keys));
		keys_note(keys, &(struct line){.index = 1,
					       .type = RK_ENTRY_DATA,
					       .key = slice_of(text)});
	}
	assert_int_equal(alone_ask(f, "GET /v1/status", ""), 200);
	assert_true(alone_has_said(f, "\"keys_warning\":null"));
	assert_int_equal(ask(f, "PUT", "g/failed/1", ""), 200);
	assert_int_equal(ask(f, "PUT", "g/failed/2", ""), 409);
	assert_true(alone_has_said(f, "2097152 keys, which is the limit"));
	assert_int_equal(
		alone_ask(f, "POST /v1/later?in=1s&key=g/failed/2", "x"), 409);
	assert_int_equal(ask(f, "PUT", "g/failed/1", ""), 200);
	assert_int_equal(ask(f, "PUT", "a", ""), 200);
	assert_int_equal(ask(f, "DELETE", "g/failed/1", ""), 200);
	assert_int_equal(ask(f, "PUT", "g/failed/2", ""), 200);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, alone_setup, alone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(only_the_leader_writes_the_state_of_a_group),
		TEST(lease_is_renewed_and_deleted_but_not_written),
		TEST(settings_and_failed_keys_stay_with_clients),
		TEST(failed_key_needs_its_group_unless_it_exists),
		TEST(keys_of_jobs_have_their_own_limit),
	};

	return unit_run("group_guard", tests, LEN(tests));
}
