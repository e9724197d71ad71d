/* test_client_keys.c - the client's requests about keys, against a server that
 * follows a script. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "fake_server.h"
#include "net/wire/codec_members.h"
#include "raftkit_keys.h"

#define APPENDED                                                               \
	"{\"index\":7,\"count\":1,\"term\":2,\"runs\":[[7,1]],"                \
	"\"replayed\":false}"

#define PROBLEM(kind, detail)                                                  \
	"{\"type\":\"/v1/problems/" kind "\",\"detail\":\"" detail "\"}"

#define REFUSED PROBLEM("condition", "a has the index 9")
#define NO_KEY  PROBLEM("not-found", "no such key: a")

struct answer {
	int status; /* -1: the connection breaks. */
	const char *headers;
	const char *body;
};

/* A member that gives one answer after the other; the last goes on. */
struct member {
	struct fake_server *server;
	struct rk_client *client;
	const struct answer *answers;
	char seen[8][800]; /* The first requests: line, header, body. */
	unsigned count;
	rk_index there;
	struct rk_appended done;
	struct rk_error err;
};

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	struct member *m = user;
	const struct answer *a = m->answers;
	char match[128] = "";

	if (strcmp(r->path, "/v1/status") == 0 || fake_is_probe(r)) {
		fake_reply(out, 503, "", "");
		return FAKE_REPLY;
	}
	if (a[1].status != 0)
		m->answers++;
	if (!fake_header(r, "If-Match", match, sizeof match))
		fake_header(r, "If-None-Match", match, sizeof match);
	if (m->count < LEN(m->seen))
		snprintf(m->seen[m->count++], sizeof m->seen[0], "%s %s %s%.*s",
			 r->method, r->path, match, (int)r->body.len,
			 (const char *)r->body.data);
	if (a->status < 0)
		return FAKE_CUT;
	fake_reply(out, a->status, a->headers, a->body);
	return FAKE_REPLY;
}

static void
meet(struct member *m, const struct answer *answers)
{
	struct rk_client_options options = {.timeout_ms = 5000};

	*m = (struct member){.answers = answers};
	m->server = fake_server_start(serve, m);
	options.endpoints = fake_server_url(m->server);
	assert_int_equal(rk_client_open(&options, &m->client, &m->err), RK_OK);
}

static void
part(struct member *m)
{
	rk_client_close(m->client);
	fake_server_stop(m->server);
}

static enum rk_code
append(struct member *m, const char *text, const struct rk_keyed *keyed)
{
	const struct rk_data entry = {text, strlen(text)};
	const struct rk_batch batch = {.entries = &entry,
				       .count = 1,
				       .session = "s",
				       .first_seq = 1,
				       .is_json = text[0] == '{'};

	return rk_client_append_keyed(m->client, &batch, keyed, &m->done,
				      &m->there, &m->err);
}

static const struct answer taking[] = {{200, "", APPENDED}, {0}};

static void
append_says_key_lease_and_conditions(void **state)
{
	const struct rk_keyed keyed = {.key = "jobs/a b",
				       .only_if = "9\nlock=x=12\n",
				       .ttl_ms = 10000};
	struct member m;

	(void)state;
	meet(&m, taking);
	assert_int_equal(append(&m, "1", &keyed), RK_OK);
	assert_int_equal(m.done.runs[0].first, 7);
	assert_true(m.there == RK_KEY_NO_INDEX);
	part(&m);
	assert_string_equal(m.seen[0],
			    "POST /v1/keys?key=jobs/a%20b&ttl=10000ms&if="
			    "jobs/a%20b%3D9%0Alock%3Dx%3D12 1");
}

static void
only_what_needs_keys_asks_for_them(void **state)
{
	const struct rk_keyed nothing = {};
	const struct rk_keyed separated = {.separator = "="};
	const struct rk_keyed fenced = {.only_if = "lock=3"};
	struct member m;

	(void)state;
	meet(&m, taking);
	assert_int_equal(append(&m, "a", &nothing), RK_OK);
	assert_int_equal(append(&m, "{\"data\":\"\\\"key\\\"\"}", &nothing), 0);
	assert_int_equal(
		append(&m, "{\"a\":{\"key\":1},\"data\":\"\"}", &nothing),
		RK_OK);
	assert_int_equal(append(&m, "{\"data\":\"\",\"key\":\"a\"}", &nothing),
			 RK_OK);
	assert_int_equal(append(&m, "a=b", &separated), RK_OK);
	assert_int_equal(append(&m, "a", &fenced), RK_OK);
	part(&m);
	assert_string_equal(m.seen[0], "POST /v1/log a");
	assert_non_null(strstr(m.seen[1], "POST /v1/log {"));
	assert_non_null(strstr(m.seen[2], "POST /v1/log {"));
	assert_non_null(strstr(m.seen[3], "POST /v1/keys {"));
	assert_string_equal(m.seen[4], "POST /v1/keys?separator=%3D a=b");
	assert_string_equal(m.seen[5], "POST /v1/keys?if=lock%3D3 a");
}

static void
nothing_is_sent_when_the_request_makes_no_sense(void **state)
{
	static const struct rk_keyed wrong[] = {
		{.key = "a//b"},
		{.key = "@lock"},
		{.key = "a", .separator = "="},
		{.separator = ""},
		{.key = "a", .ttl_ms = 2999},
		{.key = "a", .ttl_ms = 3600001},
		{.only_if = "5"},
		{.key = "a", .only_if = "x"},
		{.key = "a", .only_if = "b=-1"},
		{.key = "a", .only_if = "=1"},
	};
	const struct rk_keyed own = {.key = "@lock", .reserved = true};
	struct member m;
	size_t i;

	(void)state;
	meet(&m, taking);
	for (i = 0; i < LEN(wrong); i++)
		assert_int_equal(append(&m, "1", &wrong[i]), RK_USAGE);
	assert_int_equal(m.count, 0);
	assert_int_equal(append(&m, "1", &own), RK_OK);
	part(&m);
	assert_string_equal(m.seen[0],
			    "POST /v1/keys?key=%40lock&reserved=1 1");
}

static void
refused_condition_says_which_index_is_there(void **state)
{
	static const struct answer answers[] = {
		{412, "ETag: \"9\"\r\n", REFUSED}, {0}};
	const struct rk_keyed keyed = {.key = "a", .only_if = "5"};
	struct member m;

	(void)state;
	meet(&m, answers);
	assert_int_equal(append(&m, "1", &keyed), RK_REJECTED);
	assert_int_equal(m.there, 9);
	assert_string_equal(m.err.text, "a has the index 9");
	assert_int_equal(
		rk_client_key_renew(m.client, "a", 5, &m.there, &m.err),
		RK_REJECTED);
	assert_int_equal(m.there, 9);
	m.there = 0;
	assert_int_equal(
		rk_client_key_delete(m.client, &keyed, &m.there, &m.err),
		RK_REJECTED);
	assert_int_equal(m.there, 9);
	part(&m);
	assert_int_equal(m.count, 3);
	assert_string_equal(m.seen[1], "POST /v1/keys/a?renew \"5\"");
	assert_string_equal(m.seen[2], "DELETE /v1/keys/a?if=a%3D5 ");
}

/* The first attempt may have made the condition false. */
static void
condition_refused_after_a_cut_leaves_the_outcome_unknown(void **state)
{
	static const struct answer answers[] = {
		{-1, "", ""}, {412, "ETag: \"9\"\r\n", REFUSED}, {0}};
	const struct rk_keyed keyed = {.key = "a", .only_if = "5"};
	struct member m;

	(void)state;
	meet(&m, answers);
	assert_int_equal(append(&m, "1", &keyed), RK_UNKNOWN);
	assert_true(m.there == RK_KEY_NO_INDEX);
	part(&m);
}

#define VALUE                                                                  \
	{200,                                                                  \
	 "ETag: \"9\"\r\nRaft-Index: 9\r\n"                                    \
	 "Raft-Time-Ms: 1795417933794\r\nRaft-Ttl-Ms: "                        \
	 "3000\r\n",                                                           \
	 "abc"}

static void
get_gives_the_newest_entry(void **state)
{
	static const struct answer answers[] = {VALUE, {404, "", NO_KEY}, {0}};
	struct rk_key_value value;
	struct member m;

	(void)state;
	meet(&m, answers);
	assert_int_equal(rk_client_key_get(m.client, "a", RK_LEADER, 9, 0,
					   &value, &m.err),
			 RK_OK);
	assert_int_equal(value.index, 9);
	assert_int_equal(value.time_ms, 1795417933794);
	assert_int_equal(value.ttl_ms, 3000);
	assert_int_equal(value.len, 3);
	assert_memory_equal(value.data, "abc", 3);
	assert_int_equal(rk_client_key_get(m.client, "a", RK_LEADER, 9, 0,
					   &value, &m.err),
			 RK_ABSENT);
	assert_int_equal(value.index, 0);
	part(&m);
	assert_string_equal(m.seen[0], "GET /v1/keys/a?level=leader ");
}

static void
get_gives_the_index_of_an_erased_entry(void **state)
{
	static const struct answer answers[] = {
		{410, "ETag: \"9\"\r\n",
		 PROBLEM("erased", "the data of entry 9 were erased")},
		{0}};
	struct rk_key_value value;
	struct member m;

	(void)state;
	meet(&m, answers);
	assert_int_equal(rk_client_key_get(m.client, "a", RK_LEADER, 0, 0,
					   &value, &m.err),
			 RK_ABSENT);
	assert_int_equal(value.index, 9);
	assert_int_equal(value.len, 0);
	part(&m);
}

static void
get_waits_for_another_entry_or_for_the_first(void **state)
{
	static const struct answer changed[] = {
		{304, "", ""}, {304, "", ""}, VALUE, {0}};
	static const struct answer made[] = {
		{404, "", NO_KEY}, {404, "", NO_KEY}, VALUE, {0}};
	struct rk_key_value value;
	struct member m;

	(void)state;
	meet(&m, changed);
	assert_int_equal(rk_client_key_get(m.client, "a", RK_LINEARIZABLE, 5,
					   30000, &value, &m.err),
			 RK_OK);
	assert_int_equal(value.index, 9);
	part(&m);
	assert_int_equal(m.count, 3);
	assert_string_equal(m.seen[2], "GET /v1/keys/a?level=linearizable&"
				       "wait=5000ms \"5\"");
	meet(&m, made);
	assert_int_equal(rk_client_key_get(m.client, "a", RK_LINEARIZABLE, 0,
					   UINT64_MAX, &value, &m.err),
			 RK_OK);
	part(&m);
	assert_int_equal(m.count, 3);
	assert_string_equal(m.seen[2], "GET /v1/keys/a?level=linearizable&"
				       "wait=5000ms ");
}

static void
get_says_after_the_wait_that_nothing_changed(void **state)
{
	static const struct answer same[] = {{304, "", ""}, {0}};
	static const struct answer none[] = {{404, "", NO_KEY}, {0}};
	struct rk_key_value value;
	struct member m;

	(void)state;
	meet(&m, same);
	assert_int_equal(rk_client_key_get(m.client, "a", RK_LINEARIZABLE, 5,
					   20, &value, &m.err),
			 RK_OK);
	assert_int_equal(value.index, 5);
	assert_int_equal(value.len, 0);
	part(&m);
	meet(&m, none);
	assert_int_equal(rk_client_key_get(m.client, "a", RK_LINEARIZABLE, 0,
					   20, &value, &m.err),
			 RK_ABSENT);
	part(&m);
}

static void
fetch_refuses_to_count_from_the_end(void **state)
{
	static const struct answer none[] = {{200, "", ""}, {0}};
	const struct rk_read what = {.from = -5};
	struct member m;
	rk_index next;

	(void)state;
	meet(&m, none);
	assert_int_equal(rk_client_fetch(m.client, &what, nullptr, 1, 0,
					 nullptr, nullptr, &next, &m.err),
			 RK_USAGE);
	part(&m);
	assert_int_equal(m.count, 0);
}

static void
fetch_continues_a_search_that_is_not_finished(void **state)
{
	static const struct answer searching[] = {
		{200, "Raft-Next: 50\r\n", MORE_LINE},
		{200, "Raft-Next: 70\r\n", MORE_LINE},
		{200, "Raft-Next: 91\r\n", ""},
		{0}};
	static const struct answer stripped[] = {{200, "", MORE_LINE}, {0}};
	const struct rk_read what = {.from = 3};
	struct member m;
	rk_index next;

	(void)state;
	meet(&m, searching);
	assert_int_equal(rk_client_fetch(m.client, &what, nullptr, 1, 0,
					 nullptr, nullptr, &next, &m.err),
			 RK_OK);
	part(&m);
	assert_int_equal(next, 91);
	assert_int_equal(m.count, 3);
	assert_non_null(strstr(m.seen[0], "&partial=1"));
	assert_non_null(strstr(m.seen[2], "&from=70&"));
	/* This must not look like the end of the log. */
	meet(&m, stripped);
	assert_int_equal(rk_client_fetch(m.client, &what, nullptr, 1, 0,
					 nullptr, nullptr, &next, &m.err),
			 RK_FAILED);
	part(&m);
	assert_int_equal(next, 3);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(append_says_key_lease_and_conditions),
		cmocka_unit_test(only_what_needs_keys_asks_for_them),
		cmocka_unit_test(
			nothing_is_sent_when_the_request_makes_no_sense),
		cmocka_unit_test(refused_condition_says_which_index_is_there),
		cmocka_unit_test(
			condition_refused_after_a_cut_leaves_the_outcome_unknown),
		cmocka_unit_test(get_gives_the_newest_entry),
		cmocka_unit_test(get_gives_the_index_of_an_erased_entry),
		cmocka_unit_test(get_waits_for_another_entry_or_for_the_first),
		cmocka_unit_test(get_says_after_the_wait_that_nothing_changed),
		cmocka_unit_test(fetch_refuses_to_count_from_the_end),
		cmocka_unit_test(fetch_continues_a_search_that_is_not_finished),
	};

	return unit_run("client_keys", tests, LEN(tests));
}
