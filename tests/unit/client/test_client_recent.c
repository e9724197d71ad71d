/* test_client_recent.c - the last minutes, as a client reads them. */

#include "unit.h"

#include <stdio.h>

#include "fake_server.h"
#include "raftkit_recent.h"

#define SAMPLE                                                                 \
	"{\"ms_ago\":2004,\"term\":3,\"leader\":2,\"commit\":9,\"appends\":4," \
	"\"append_p99_us\":2400,\"lag\":1}"
#define EMPTY                                                                  \
	"{\"ms_ago\":4,\"term\":3,\"leader\":0,\"commit\":9,\"appends\":0,"    \
	"\"append_p99_us\":null,\"lag\":null}"
#define EVENT                                                                  \
	"{\"ms_ago\":7,\"time\":\"2026-11-23T07:12:13.000Z\","                 \
	"\"type\":\"leader\",\"term\":3,\"member\":2,"                         \
	"\"text\":\"member 2 leads in term 3\"}"

struct answer {
	int status;
	const char *body;
	char path[512]; /* Of the last request. */
};

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	struct answer *a = user;

	snprintf(a->path, sizeof a->path, "%s", r->path);
	fake_reply(out, a->status, "", a->body);
	return FAKE_REPLY;
}

/* Ask a member that answers so. */
static enum rk_code
ask(struct answer *a, bool any, struct rk_recent **recent, struct rk_error *err)
{
	struct rk_client_options options = {.timeout_ms = 500};
	struct fake_server *server = fake_server_start(serve, a);
	struct rk_client *c;
	enum rk_code rc;

	options.endpoints = fake_server_url(server);
	assert_int_equal(rk_client_open(&options, &c, err), RK_OK);
	rc = rk_client_recent(c, any, recent, err);
	rk_client_close(c);
	fake_server_stop(server);
	return rc;
}

static void
recent_has_samples_and_events(void **state)
{
	struct answer a = {
		.status = 200,
		.body = "{\"id\":2,\"time\":\"x\",\"samples\":[" SAMPLE
			"," EMPTY "],\"events\":[" EVENT "],\"later\":1}"};
	struct rk_recent *r;
	struct rk_error err;

	(void)state;
	assert_int_equal(ask(&a, false, &r, &err), RK_OK);
	assert_string_equal(a.path, "/v1/recent?level=leader");
	assert_int_equal(r->id, 2);
	assert_int_equal(r->sample_count, 2);
	assert_int_equal(r->samples[0]->append_p99_us, 2400);
	assert_int_equal(r->samples[0]->lag, 1);
	assert_int_equal(r->samples[1]->append_p99_us, RK_RECENT_NONE);
	assert_int_equal(r->samples[1]->lag, RK_RECENT_NONE);
	assert_int_equal(r->event_count, 1);
	assert_string_equal(r->events[0]->type, "leader");
	assert_string_equal(r->events[0]->text, "member 2 leads in term 3");
	rk_recent_free(r);
	assert_int_equal(ask(&a, true, &r, &err), RK_OK);
	assert_string_equal(a.path, "/v1/recent");
	rk_recent_free(r);
}

static void
older_member_has_none(void **state)
{
	struct answer a = {
		.status = 404,
		.body = "{\"type\":\"/v1/problems/not-found\",\"title\":"
			"\"Not found\",\"status\":404,\"detail\":\"no such "
			"path\",\"outcome\":\"none\",\"retryable\":false}"};
	struct rk_recent *r;
	struct rk_error err;

	(void)state;
	assert_int_equal(ask(&a, false, &r, &err), RK_ABSENT);
}

static void
answer_that_makes_no_sense_is_refused(void **state)
{
	static const char *const bodies[] = {
		"", "[]", "{\"id\":2,\"samples\":[]}",
		"{\"id\":2,\"samples\":[1],\"events\":[]}",
		"{\"id\":2,\"samples\":[" SAMPLE "],\"events\":[{}]}"};
	struct answer a = {.status = 200};
	struct rk_recent *r;
	struct rk_error err;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(bodies); i++) {
		a.body = bodies[i];
		assert_int_equal(ask(&a, false, &r, &err), RK_FAILED);
	}
	rk_recent_free(nullptr);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(recent_has_samples_and_events),
		cmocka_unit_test(older_member_has_none),
		cmocka_unit_test(answer_that_makes_no_sense_is_refused),
	};

	return unit_run("client_recent", tests, LEN(tests));
}
