/* test_client_keys_read.c - reading entries with keys through a client, against
 * a server that follows a script. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "fake_server.h"
#include "raftkit_authors.h"

#define TIME "\"time\":\"2026-11-23T07:12:13.794Z\""

/* Lines of entries 2, 5 and 7, and the deletion of b at 9. */
#define PLAIN                                                                  \
	"{\"index\":2,\"term\":1,\"type\":\"data\"," TIME ",\"data\":\"2\"}\n"
#define A                                                                      \
	"{\"index\":5,\"term\":1,\"type\":\"data\"," TIME                      \
	",\"key\":\"a\\\"\",\"data\":\"5\"}\n"
#define B                                                                      \
	"{\"index\":7,\"term\":1,\"type\":\"data\"," TIME                      \
	",\"key\":\"b\",\"ttl_ms\":3000,\"data\":\"7\"}\n"
#define NO_B                                                                   \
	"{\"index\":9,\"term\":1,\"type\":\"delete\"," TIME                    \
	",\"key\":\"b\",\"data\":\"\"}\n"

struct answer {
	int status;
	const char *body;
	size_t cut; /* Break the connection after so many bytes; 0: do not. */
};

struct member {
	struct fake_server *server;
	struct rk_client *client;
	const struct answer *answers; /* The last goes on. */
	char seen[8][512];            /* The first paths. */
	unsigned count;
	char came[200]; /* Index and key of each entry. */
	unsigned left;  /* Stop after so many. */
	struct rk_error err;
};

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	struct member *m = user;
	const struct answer *a = m->answers;

	if (strcmp(r->path, "/v1/status") == 0 || fake_is_probe(r)) {
		fake_reply(out, 503, "", "");
		return FAKE_REPLY;
	}
	if (a[1].status != 0)
		m->answers++;
	if (m->count < LEN(m->seen))
		snprintf(m->seen[m->count++], sizeof m->seen[0], "%s", r->path);
	fake_reply(out, a->status, "Raft-Applied: 8\r\n", a->body);
	if (a->cut == 0)
		return FAKE_REPLY;
	out->len -= strlen(a->body) - a->cut;
	return FAKE_REPLY_CLOSE;
}

static void
meet(struct member *m, const struct answer *answers)
{
	struct rk_client_options options = {.timeout_ms = 5000};

	*m = (struct member){.answers = answers, .left = UINT32_MAX};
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

static bool
note(void *user, const struct rk_entry *entry)
{
	struct member *m = user;
	size_t len = strlen(m->came);
	char key[RK_KEY_BYTES + 1] = "-";

	rk_entry_key(entry, key);
	snprintf(m->came + len, sizeof m->came - len, "%d%s%s ",
		 (int)entry->index, key,
		 entry->type == RK_ENTRY_DELETE ? "!" : "");
	return --m->left > 0;
}

static enum rk_code
read_keys(struct member *m, const struct rk_read *what,
	  const struct rk_key_read *keys)
{
	m->came[0] = '\0';
	return rk_client_read_keys(m->client, what, keys, note, m, &m->err);
}

static const struct rk_read data = {};
static const struct rk_read every = {.types = 31, .repeats = true};
static const struct rk_key_read any = {};

static void
entries_come_with_their_keys(void **state)
{
	static const struct answer answers[] = {{200, PLAIN A B NO_B, 0}, {0}};
	const struct rk_key_read jobs = {.key = "jobs/*"};
	struct member m;

	(void)state;
	meet(&m, answers);
	assert_int_equal(read_keys(&m, &data, &any), RK_OK);
	assert_string_equal(m.came, "2- 5a\" 7b ");
	assert_int_equal(read_keys(&m, &every, &any), RK_OK);
	assert_string_equal(m.came, "2- 5a\" 7b 9b! ");
	assert_int_equal(read_keys(&m, &data, &jobs), RK_OK);
	part(&m);
	assert_string_equal(m.seen[0],
			    "/v1/log?authors=1&level=linearizable&keys=1"
			    "&kept=0&type=data");
	assert_string_equal(m.seen[1],
			    "/v1/log?authors=1&level=linearizable&keys=1"
			    "&type=data,noop,configuration,gone,delete&all=1");
	assert_string_equal(m.seen[2],
			    "/v1/log?authors=1&level=linearizable&keys=1"
			    "&key=jobs/%2A&kept=0&type=data,delete");
}

/* Between the two answers, a has got a newer entry. */
static void
entries_without_an_author_are_not_by_anybody(void **state)
{
	static const struct answer answers[] = {{200, PLAIN A B, 0}, {0}};
	struct member m;

	(void)state;
	meet(&m, answers);
	assert_int_equal(rk_client_read_by(m.client, &data, &any, "member 2",
					   note, &m, &m.err),
			 RK_OK);
	part(&m);
	assert_string_equal(m.came, "");
	assert_non_null(strstr(m.seen[0], "&by=member%202"));
}

static void
table_that_was_cut_is_read_from_its_beginning(void **state)
{
	static const struct answer answers[] = {
		{200, A B, sizeof A + 9}, {200, B, 0}, {0}};
	const struct rk_key_read latest = {.latest = true};
	struct member m;

	(void)state;
	meet(&m, answers);
	assert_int_equal(read_keys(&m, &data, &latest), RK_OK);
	assert_string_equal(m.came, "7b ");
	part(&m);
	assert_string_equal(m.seen[0],
			    "/v1/keys?authors=1&level=linearizable&key=%2A");
	assert_string_equal(m.seen[0], m.seen[1]);
}

static void
changes_of_the_table_come_from_the_log(void **state)
{
	static const struct answer answers[] = {
		{200, A B, 0}, {200, NO_B, 0}, {0}};
	const struct rk_key_read latest = {.latest = true};
	const struct rk_read follow = {.follow = true, .from = 100, .last = 1};
	struct member m;

	(void)state;
	meet(&m, answers);
	m.left = 3;
	assert_int_equal(read_keys(&m, &follow, &latest), RK_OK);
	assert_string_equal(m.came, "5a\" 7b 9b! ");
	part(&m);
	assert_string_equal(
		m.seen[1],
		"/v1/log?authors=1&level=linearizable&keys=1&key=%2A&from=9"
		"&type=data,delete&follow=1&positions=1");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(entries_come_with_their_keys),
		cmocka_unit_test(entries_without_an_author_are_not_by_anybody),
		cmocka_unit_test(table_that_was_cut_is_read_from_its_beginning),
		cmocka_unit_test(changes_of_the_table_come_from_the_log),
	};

	return unit_run("client_keys_read", tests, LEN(tests));
}
