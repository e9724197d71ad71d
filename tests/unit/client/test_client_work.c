/* test_client_work.c - jobs, queues and locks, as a client reads them. */

#include "unit.h"

#include "fake_server.h"
#include "raftkit_work.h"

#define TIME "\"time\":\"1970-01-01T00:00:09.000Z\""

struct answer {
	int status;
	const char *body;
};

static struct answer complete = {
	200, "{" TIME ",\"delayed\":3,\"truncated\":true,\"new\":1,"
	     "\"jobs\":[{\"name\":\"j\",\"state\":\"lost\",\"status\":null,"
	     "\"problems\":[]}],"
	     "\"queues\":[{\"name\":\"q\",\"left\":7,\"problems\":[],"
	     "\"workers\":[{\"host\":\"a\"},{\"host\":\"b\"}]}],"
	     "\"locks\":[{\"name\":\"l\",\"pid\":5}]}"};

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	const struct answer *a = user;

	(void)r;
	fake_reply(out, a->status, "", a->body);
	return FAKE_REPLY;
}

struct rows {
	size_t count, most;
};

/* Expects the rows of `complete`. */
static bool
check_row(void *user, const struct rk_work_row *row)
{
	struct rows *rows = user;

	assert_int_equal(row->kind, rows->count);
	switch (row->kind) {
	case RK_WORK_SUMMARY:
		assert_int_equal(row->time_ms, 9000);
		assert_int_equal(row->delayed, 3);
		assert_true(row->truncated);
		break;
	case RK_WORK_JOB:
		assert_string_equal(row->state, "lost");
		assert_string_equal(row->host, "");
		assert_int_equal(row->status, RK_WORK_NONE);
		break;
	case RK_WORK_QUEUE:
		assert_int_equal(row->left, 7);
		assert_int_equal(row->worker_count, 2);
		assert_string_equal(row->workers[1], "b");
		break;
	case RK_WORK_LOCK:
		assert_string_equal(row->json, "{\"name\":\"l\",\"pid\":5}");
	}
	return ++rows->count < rows->most;
}

/* Ask a member that answers so. */
static enum rk_code
ask(struct answer *answer, struct rows *rows, struct rk_error *err)
{
	struct fake_server *a = fake_server_start(serve, answer);
	const struct rk_client_options options = {
		.endpoints = fake_server_url(a), .timeout_ms = 60000};
	struct rk_client *c;
	enum rk_code rc;

	assert_int_equal(rk_client_open(&options, &c, err), RK_OK);
	rc = rk_client_work(c, RK_LINEARIZABLE, check_row, rows, err);
	rk_client_close(c);
	fake_server_stop(a);
	return rc;
}

static void
all_rows_are_delivered(void **state)
{
	struct rows rows = {.most = 9};
	struct rk_error err;

	(void)state;
	assert_int_equal(ask(&complete, &rows, &err), RK_OK);
	assert_int_equal(rows.count, 4);
}

static void
callback_stops_the_rows(void **state)
{
	struct rows rows = {.most = 2};
	struct rk_error err;

	(void)state;
	assert_int_equal(ask(&complete, &rows, &err), RK_OK);
	assert_int_equal(rows.count, 2);
}

static void
malformed_reply_gives_no_row(void **state)
{
	static const char *const bodies[] = {
		"", "[]", "{\"jobs\":[],\"queues\":[],\"locks\":[]}",
		"{" TIME ",\"jobs\":[],\"queues\":[]}",
		"{" TIME ",\"jobs\":[],\"queues\":[],\"locks\":[1]}"};
	struct answer a = {.status = 200};
	struct rows rows = {.most = 9};
	struct rk_error err;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(bodies); i++) {
		a.body = bodies[i];
		assert_int_equal(ask(&a, &rows, &err), RK_FAILED);
		assert_int_equal(rows.count, 0);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_rows_are_delivered),
		cmocka_unit_test(callback_stops_the_rows),
		cmocka_unit_test(malformed_reply_gives_no_row),
	};

	return unit_run("client_work", tests, LEN(tests));
}
