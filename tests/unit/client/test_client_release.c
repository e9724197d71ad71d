/* test_client_release.c - a member that is too old gets a refusal that names
 * its release, wherever its reply would give a wrong result. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "fake_server.h"
#include "raftkit_keys.h"
#include "raftkit_work.h"

#define PROBLEM(type, detail)                                                  \
	"{\"type\":\"/v1/problems/" type "\",\"detail\":\"" detail             \
	"\",\"outcome\":\"none\",\"retryable\":false}"

#define PLAN                                                                   \
	"{\"changed\":true,\"first\":1,\"entries\":1,\"bytes\":9,\"index\":0}"

/* Member 1 of two. It gives the same reply to all requests but those for the
 * status. */
struct member {
	const char *release;       /* NULL: the client may not read that. */
	const char *other_release; /* That of member 2. */
	int status;
	const char *headers, *body;

	unsigned changes; /* Requests that were neither reads nor dry runs. */
	char last_body[256];
	struct fake_server *server;
	struct rk_client *client;
	struct rk_error err;
};

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	struct member *const m = user;
	char text[256];

	if (strcmp(r->path, "/v1/status") == 0 && m->release == NULL) {
		fake_reply(out, 403, "", PROBLEM("forbidden", "no"));
	} else if (strcmp(r->path, "/v1/status") == 0) {
		snprintf(text, sizeof text, "{\"id\":1,\"version\":\"%s\"}",
			 m->release);
		fake_reply(out, 200, "", text);
	} else if (strcmp(r->path, "/v1/cluster") == 0) {
		snprintf(text, sizeof text,
			 "{\"members\":[{\"id\":3},{\"id\":2,\"status\":"
			 "{\"id\":2,\"version\":\"%s\"}}]}",
			 m->other_release);
		fake_reply(out, 200, "", text);
	} else {
		m->changes += strcmp(r->method, "GET") != 0 &&
			      strstr(r->path, "dry_run=1") == NULL;
		snprintf(m->last_body, sizeof m->last_body, "%.*s",
			 (int)r->body.len,
			 r->body.len != 0 ? (const char *)r->body.data : "");
		fake_reply(out, m->status, m->headers != NULL ? m->headers : "",
			   m->body);
	}
	return FAKE_REPLY;
}

static struct rk_client *
start(struct member *m)
{
	struct rk_client_options options = {.timeout_ms = 60000};

	m->server = fake_server_start(serve, m);
	options.endpoints = fake_server_url(m->server);
	assert_int_equal(rk_client_open(&options, &m->client, &m->err), RK_OK);
	return m->client;
}

/* Stop the member, and check the result of the client's call. */
static void
expect(struct member *m, enum rk_code rc, enum rk_code wanted, const char *text)
{
	rk_client_close(m->client);
	fake_server_stop(m->server);
	assert_int_equal(rc, wanted);
	if (strstr(m->err.text, text) == NULL)
		fail_msg("the error is: %s", m->err.text);
}

static enum rk_code
get_key(struct member *m)
{
	struct rk_key_value value;

	m->status = 404;
	m->body = PROBLEM("not-found", "no such resource: /v1/keys/a");
	return rk_client_key_get(start(m), "a", RK_LINEARIZABLE, 0, 0, &value,
				 &m->err);
}

static void
missing_route_is_no_missing_key(void **state)
{
	struct member m = {.release = "0.1.0"};

	(void)state;
	expect(&m, get_key(&m), RK_REJECTED,
	       "member 1: raftkit 0.1.0 is too old");
}

static void
old_leader_behind_a_newer_member_is_named(void **state)
{
	struct member m = {.release = "0.10.0", .other_release = "0.1.0"};

	(void)state;
	expect(&m, get_key(&m), RK_REJECTED,
	       "member 2: raftkit 0.1.0 is too old");
}

static void
client_that_may_not_read_the_status_is_refused_too(void **state)
{
	struct member m = {.release = NULL};

	(void)state;
	expect(&m, get_key(&m), RK_REJECTED, "is too old for this request");
}

static bool
no_entry(void *user, const struct rk_entry *entry)
{
	(void)user;
	fail_msg("entry %d was delivered", (int)entry->index);
	return false;
}

static void
read_that_would_lack_kept_entries_is_refused(void **state)
{
	static const char *const headers[] = {
		"Raft-First: 5\r\n", "Raft-First: 5\r\nRaft-Kept: 1\r\n"};
	static const char *const releases[] = {"0.7.0", "0.8.0"};
	const struct rk_read what = {.from = 0};

	(void)state;
	for (size_t i = 0; i < LEN(headers); i++) {
		struct member m = {
			.release = releases[i],
			.status = 200,
			.headers = headers[i],
			.body = "{\"index\":5,\"term\":1,\"type\":\"data\","
				"\"time\":\"2026-01-01T00:00:00.000Z\","
				"\"data\":\"x\"}\n"};

		expect(&m,
		       rk_client_read(start(&m), &what, no_entry, NULL, &m.err),
		       RK_REJECTED, releases[i]);
	}
}

static void
kept_entry_is_not_called_forgotten(void **state)
{
	const struct rk_read what = {.from = 2, .to = 2};
	struct member m = {
		.release = "0.7.0",
		.status = 410,
		.body = PROBLEM("forgotten", "entry 2 is forgotten")};

	(void)state;
	expect(&m, rk_client_read(start(&m), &what, no_entry, NULL, &m.err),
	       RK_REJECTED, "raftkit 0.7.0 is too old");
}

static bool
no_row(void *user, const struct rk_work_row *row)
{
	(void)user;
	fail_msg("a row of kind %d was delivered", row->kind);
	return false;
}

static void
report_without_problems_is_refused(void **state)
{
	struct member m = {
		.release = "0.8.0",
		.status = 200,
		.body = "{\"time\":\"2026-01-01T00:00:00.000Z\",\"jobs\":[],"
			"\"queues\":[{\"name\":\"q\"}],\"locks\":[]}"};

	(void)state;
	expect(&m,
	       rk_client_work(start(&m), RK_LINEARIZABLE, no_row, NULL, &m.err),
	       RK_REJECTED, "raftkit 0.8.0 is too old");
}

static void
erasure_that_would_leave_copies_is_not_sent(void **state)
{
	const rk_index index = 2;
	const struct rk_forget what = {.erase = &index, .erase_count = 1};
	struct member m = {.release = "0.3.0", .status = 200, .body = PLAN};

	(void)state;
	expect(&m, rk_client_forget(start(&m), &what, NULL, &m.err),
	       RK_REJECTED, "raftkit 0.3.0 is too old");
	assert_int_equal(m.changes, 0);
}

static void
cut_that_would_spare_too_little_is_not_sent(void **state)
{
	const struct rk_forget what = {.before = 9};
	struct member m = {.release = "0.7.0", .status = 200, .body = PLAN};

	(void)state;
	expect(&m, rk_client_forget(start(&m), &what, NULL, &m.err),
	       RK_REJECTED, "raftkit 0.7.0 is too old");
	assert_int_equal(m.changes, 0);
}

static void
plan_without_spared_entries_is_refused(void **state)
{
	struct member m = {.release = "0.7.0", .status = 200, .body = PLAN};
	uint64_t count;

	(void)state;
	expect(&m, rk_client_count_spared(start(&m), 9, &count, &m.err),
	       RK_REJECTED, "raftkit 0.7.0 is too old");
}

static enum rk_code
delete_in_a_batch(struct member *m)
{
	static const char line[] =
		"{\"type\":\"delete\",\"key\":\"a\",\"data\":\"\"}";
	const struct rk_data entry = {line, sizeof line - 1};
	const struct rk_batch batch = {
		.entries = &entry, .count = 1, .is_json = true};
	const struct rk_keyed keyed = {.key = NULL};

	m->status = 400;
	m->body = PROBLEM("bad-request", "line 1: not valid");
	return rk_client_append_keyed(start(m), &batch, &keyed, NULL, NULL,
				      &m->err);
}

/* With `data`, a leader of 0.3.0 would store an empty value. */
static void
deletion_is_sent_so_that_an_old_leader_refuses_it(void **state)
{
	struct member m = {.release = "0.3.0"};

	(void)state;
	expect(&m, delete_in_a_batch(&m), RK_REJECTED,
	       "raftkit 0.3.0 is too old");
	assert_string_equal(m.last_body,
			    "{\"type\":\"delete\",\"key\":\"a\"}\n");
}

static void
refusal_of_a_current_leader_keeps_its_reason(void **state)
{
	struct member m = {.release = "0.10.0", .other_release = "1.0.0"};

	(void)state;
	expect(&m, delete_in_a_batch(&m), RK_USAGE, "not valid");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(missing_route_is_no_missing_key),
		cmocka_unit_test(old_leader_behind_a_newer_member_is_named),
		cmocka_unit_test(
			client_that_may_not_read_the_status_is_refused_too),
		cmocka_unit_test(read_that_would_lack_kept_entries_is_refused),
		cmocka_unit_test(kept_entry_is_not_called_forgotten),
		cmocka_unit_test(cut_that_would_spare_too_little_is_not_sent),
		cmocka_unit_test(report_without_problems_is_refused),
		cmocka_unit_test(erasure_that_would_leave_copies_is_not_sent),
		cmocka_unit_test(plan_without_spared_entries_is_refused),
		cmocka_unit_test(
			deletion_is_sent_so_that_an_old_leader_refuses_it),
		cmocka_unit_test(refusal_of_a_current_leader_keeps_its_reason),
	};

	return unit_run("client_release", tests, LEN(tests));
}
