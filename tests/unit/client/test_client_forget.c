/* test_client_forget.c - what a client asks for when entries are to be
 * forgotten, and what it makes of the answers. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "fake_server.h"
#include "raftkit.h"

#define FORGOTTEN                                                              \
	"{\"changed\":true,\"dry_run\":false,\"first\":120001,\"held\":null,"  \
	"\"entries\":120000,\"bytes\":9007199254740991,\"index\":200007,"      \
	"\"derived\":[],\"version\":7}"

#define NOTHING_LEFT                                                           \
	"{\"changed\":false,\"dry_run\":false,\"first\":120001,"               \
	"\"entries\":0,\"bytes\":0,\"index\":200008}"

/* A member that answers in turn as `replies` says, and the last for ever. */
struct member {
	struct fake_server *server;
	struct rk_client *client;
	struct answer {
		int status; /* 0: cut the connection. */
		const char *body;
	} replies[3];
	unsigned asked;
	char path[512];
	char body[256];
	char planned[256]; /* The body of the last dry run. */
};

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	struct member *m = user;
	const struct answer *a;

	if (strncmp(r->path, "/v1/forget", 10) != 0) {
		/* The client looks for the leader. */
		fake_reply(out, 503, "", "{}");
		return FAKE_REPLY;
	}
	assert_string_equal(r->method, "POST");
	snprintf(m->path, sizeof m->path, "%s", r->path);
	snprintf(m->body, sizeof m->body, "%.*s", (int)r->body.len,
		 (const char *)r->body.data);
	if (strstr(r->path, "dry_run=1") != nullptr)
		memcpy(m->planned, m->body, sizeof m->planned);
	a = &m->replies[m->asked];
	if (m->asked + 1 < LEN(m->replies) && a[1].body)
		m->asked++;
	if (a->status == 0)
		return FAKE_CUT;
	fake_reply(out, a->status, "", a->body);
	return FAKE_REPLY;
}

static void
start(struct member *m)
{
	struct rk_client_options options = {.timeout_ms = 2000};
	struct rk_error err;

	m->server = fake_server_start(serve, m);
	options.endpoints = fake_server_url(m->server);
	assert_int_equal(rk_client_open(&options, &m->client, &err), RK_OK);
}

static void
stop(struct member *m)
{
	rk_client_close(m->client);
	fake_server_stop(m->server);
}

static void
the_request_says_what_to_forget(void **state)
{
	static const rk_index indexes[] = {7, 9};
	static const struct {
		struct rk_forget what;
		const char *path, *planned;
	} rows[] = {
		{{.before = 120001}, "/v1/forget", "{\"before_index\":120001}"},
		{{.before_ms = UINT64_C(1795417933794)},
		 "/v1/forget",
		 "{\"before_time\":\"2026-11-23T07:12:13.794Z\"}"},
		{{.keep_bytes = UINT64_C(10) << 30},
		 "/v1/forget",
		 "{\"keep_bytes\":10737418240}"},
		{{.keep_ms = UINT64_C(2592000000), .dry_run = true},
		 "/v1/forget?dry_run=1",
		 "{\"keep_ms\":2592000000}"},
		{{.erase = indexes, .erase_count = 2},
		 "/v1/forget",
		 "{\"erase\":[7,9]}"},
	};
	struct member m = {.replies = {{200, FORGOTTEN}}};
	struct rk_forgotten f;
	struct rk_error err;
	size_t i;

	(void)state;
	start(&m);
	for (i = 0; i < LEN(rows); i++) {
		assert_int_equal(
			rk_client_forget(m.client, &rows[i].what, &f, &err),
			RK_OK);
		assert_string_equal(m.path, rows[i].path);
		assert_string_equal(m.planned, rows[i].planned);
		/* A late copy of a size or a time would forget more. */
		assert_string_equal(m.body,
				    rows[i].what.dry_run ||
						    rows[i].what.erase_count > 0
					    ? rows[i].planned
					    : "{\"before_index\":120001}");
	}
	assert_true(f.changed);
	assert_true(f.first == 120001 && f.entries == 120000);
	assert_true(f.bytes == (UINT64_C(1) << 53) - 1 && f.index == 200007);
	stop(&m);
}

/* The connection breaks after the request: it is sent again, and finds nothing
 * left to do, unless it had not arrived. */
static void
a_lost_answer_is_asked_for_again(void **state)
{
	static const char *const second[] = {FORGOTTEN, NOTHING_LEFT};
	struct rk_forget what = {.before = 120001};
	struct rk_forgotten f;
	struct rk_error err;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(second); i++) {
		struct member m = {.replies = {{200, FORGOTTEN},
					       {0, ""},
					       {200, second[i]}}};

		start(&m);
		assert_int_equal(rk_client_forget(m.client, &what, &f, &err),
				 RK_OK);
		assert_true(f.changed);
		assert_true(f.entries == 120000);
		stop(&m);
	}
}

static void
what_another_has_forgotten_is_not_reported(void **state)
{
	struct member m = {.replies = {{200, FORGOTTEN}, {200, NOTHING_LEFT}}};
	struct rk_forget what = {.before = 120001};
	struct rk_forgotten f;
	struct rk_error err;

	(void)state;
	start(&m);
	assert_int_equal(rk_client_forget(m.client, &what, &f, &err), RK_OK);
	assert_false(f.changed);
	stop(&m);
}

#define PROBLEM(slug, detail)                                                  \
	"{\"type\":\"/v1/problems/" slug "\",\"detail\":\"" detail             \
	"\",\"outcome\":\"none\"}"

static void
refusals_say_why_and_that_nothing_was_done(void **state)
{
	static const struct {
		struct answer answer;
		enum rk_code code;
		const char *text, *hint;
	} rows[] = {
		{{404, PROBLEM("not-found", "there is no entry 9")},
		 RK_ABSENT,
		 "there is no entry 9",
		 ""},
		{{409, PROBLEM("conflict", "member 3 has an older version")},
		 RK_REJECTED,
		 "member 3",
		 ""},
		{{503, PROBLEM("no-leader", "no leader")},
		 RK_NO_LEADER,
		 "no leader",
		 "nothing was forgotten"},
		{{200, "{\"changed\":true}"},
		 RK_UNKNOWN,
		 "outcome unknown",
		 "safe to repeat the command with --before=120001"},
	};
	struct rk_forget what = {.before = 9};
	struct rk_forgotten f;
	struct rk_error err;
	struct member m;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		m = (struct member){
			.replies = {{200, FORGOTTEN}, rows[i].answer}};
		start(&m);
		assert_int_equal(rk_client_forget(m.client, &what, &f, &err),
				 rows[i].code);
		assert_non_null(strstr(err.text, rows[i].text));
		assert_non_null(strstr(err.hint, rows[i].hint));
		stop(&m);
	}
	m = (struct member){
		.replies = {{200, FORGOTTEN}, rows[LEN(rows) - 1].answer}};
	start(&m);
	what = (struct rk_forget){.keep_bytes = 9};
	assert_int_equal(rk_client_forget(m.client, &what, &f, &err),
			 RK_UNKNOWN);
	assert_non_null(strstr(err.hint, "with --before=120001"));
	stop(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_request_says_what_to_forget),
		cmocka_unit_test(a_lost_answer_is_asked_for_again),
		cmocka_unit_test(what_another_has_forgotten_is_not_reported),
		cmocka_unit_test(refusals_say_why_and_that_nothing_was_done),
	};

	return unit_run("client_forget", tests, LEN(tests));
}
