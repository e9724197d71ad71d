/* test_client_denied.c - who denies does not speak for the others. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "fake_server.h"
#include "raftkit.h"

/* What a server answers to everything. */
struct answer {
	int status;
	const char *body;
};

/* It may be a proxy that wants a password, or not know the Host. */
static const struct answer strange = {401, "<html>Who are you?</html>"};
static const struct answer silent = {403, ""};
static const struct answer removed = {
	403, "{\"type\":\"/v1/problems/removed\",\"title\":\"Removed\","
	     "\"status\":403,\"detail\":\"member 3 was removed\"}"};
static const struct answer taking = {
	200, "{\"index\":7,\"count\":1,\"term\":2,\"runs\":[[7,1]],"
	     "\"replayed\":false}"};

static enum fake_action
play(void *user, const struct fake_request *r, struct bytes *out)
{
	const struct answer *a = user;

	(void)r;
	fake_reply(out, a->status, "", a->body);
	return FAKE_REPLY;
}

/* Append by way of two endpoints; null: nobody listens at the second. */
static enum rk_code
append(const struct answer *first, const struct answer *second,
       uint64_t timeout_ms, struct rk_error *err)
{
	struct fake_server *a =
		fake_server_start(play, (void *)(uintptr_t)first);
	struct fake_server *b =
		second ? fake_server_start(play, (void *)(uintptr_t)second)
		       : nullptr;
	const struct rk_data entry = {"x", 1};
	const struct rk_batch batch = {
		.entries = &entry, .count = 1, .session = "s", .first_seq = 1};
	struct rk_client_options options = {.timeout_ms = timeout_ms};
	struct rk_appended done;
	struct rk_client *c;
	char both[128];
	enum rk_code rc;

	snprintf(both, sizeof both, "%s,%s", fake_server_url(a),
		 b ? fake_server_url(b) : "127.0.0.1:1");
	options.endpoints = both;
	assert_int_equal(rk_client_open(&options, &c, err), RK_OK);
	rc = rk_client_append(c, &batch, &done, err);
	rk_client_close(c);
	fake_server_stop(a);
	if (b)
		fake_server_stop(b);
	return rc;
}

static void
next_endpoint_is_asked(void **state)
{
	struct rk_error err;

	(void)state;
	assert_int_equal(append(&strange, &taking, 5000, &err), RK_OK);
	assert_int_equal(append(&silent, &taking, 5000, &err), RK_OK);
	assert_int_equal(append(&removed, &taking, 5000, &err), RK_OK);
}

static void
denied_by_all_is_the_end(void **state)
{
	struct rk_error err;

	(void)state;
	assert_int_equal(append(&removed, &strange, 60000, &err), RK_DENIED);
	assert_non_null(strstr(err.text, "401"));
}

/* What may pass by itself is worth another try. */
static void
denied_while_others_are_down_is_no_end(void **state)
{
	struct rk_error err;

	(void)state;
	assert_int_equal(append(&removed, nullptr, 1000, &err), RK_NO_LEADER);
	assert_non_null(strstr(err.text, "member 3 was removed"));
	assert_non_null(strstr(err.text, "127.0.0.1:1: "));
}

static enum fake_action
stop_then_deny(void *user, const struct fake_request *r, struct bytes *out)
{
	int *count = user;

	(void)r;
	if ((*count)++ == 0)
		fake_reply(out, 503, "",
			   "{\"type\":\"/v1/problems/no-leader\","
			   "\"status\":503,\"detail\":\"stopping\"}");
	else
		fake_reply(out, removed.status, "", removed.body);
	return FAKE_REPLY;
}

static void
denied_by_all_replaces_an_earlier_no_leader(void **state)
{
	int count = 0;
	struct fake_server *s = fake_server_start(stop_then_deny, &count);
	const struct rk_client_options options = {
		.endpoints = fake_server_url(s), .timeout_ms = 60000};
	const struct rk_data entry = {"x", 1};
	const struct rk_batch batch = {.entries = &entry, .count = 1};
	struct rk_appended done;
	struct rk_client *c;
	struct rk_error err;

	(void)state;
	assert_int_equal(rk_client_open(&options, &c, &err), RK_OK);
	assert_int_equal(rk_client_append(c, &batch, &done, &err), RK_DENIED);
	rk_client_close(c);
	fake_server_stop(s);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(next_endpoint_is_asked),
		cmocka_unit_test(denied_by_all_is_the_end),
		cmocka_unit_test(denied_while_others_are_down_is_no_end),
		cmocka_unit_test(denied_by_all_replaces_an_earlier_no_leader),
	};

	return unit_run("client_denied", tests, LEN(tests));
}
