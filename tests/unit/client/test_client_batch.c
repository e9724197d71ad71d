/* test_client_batch.c - what of many entries goes into which request. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "fake_server.h"
#include "raftkit.h"

static void
reply_appended(struct bytes *out, unsigned first, unsigned count,
	       const char *headers)
{
	char body[256];

	snprintf(body, sizeof body,
		 "{\"index\":%u,\"count\":%u,\"term\":1,\"runs\":[[%u,%u]],"
		 "\"replayed\":false}",
		 first, count, first, count);
	fake_reply(out, 200, headers, body);
}

static unsigned
lines_of(struct slice body)
{
	unsigned count = 0;
	size_t i;

	for (i = 0; i < body.len; i++)
		count += body.data[i] == '\n';
	return count;
}

/* Accepts all but entries that hold an X. */
static enum fake_action
refuse_x(void *user, const struct fake_request *r, struct bytes *out)
{
	unsigned *next = user;
	unsigned count =
		strcmp(r->path, "/v1/log") == 0 ? 1 : lines_of(r->body);

	if (memchr(r->body.data, 'X', r->body.len) != nullptr) {
		fake_reply(out, 413, "", "");
		return FAKE_REPLY;
	}
	reply_appended(out, *next, count, "");
	*next += count;
	return FAKE_REPLY;
}

/* How many lines each request had. */
struct counts {
	size_t count;
	unsigned lines[8];
};

/* Says at the second and third append that others wait. */
static enum fake_action
crowd(void *user, const struct fake_request *r, struct bytes *out)
{
	struct counts *c = user;
	unsigned lines = lines_of(r->body);

	if (strcmp(r->path, "/v1/log?split=lines") != 0) {
		fake_reply(out, 503, "", "");
		return FAKE_REPLY;
	}
	c->lines[c->count++ % LEN(c->lines)] = lines;
	reply_appended(out, 1, lines,
		       c->count == 2 || c->count == 3
			       ? "Raft-Batch-Bytes: 13200\r\n"
			       : "");
	return FAKE_REPLY;
}

static struct rk_client *
open_client(const struct fake_server *server)
{
	const struct rk_client_options options = {
		.endpoints = fake_server_url(server),
		.timeout_ms = 5000,
	};
	struct rk_client *c;
	struct rk_error err;

	assert_int_equal(rk_client_open(&options, &c, &err), RK_OK);
	return c;
}

static void
goes_in_up_to_the_entry_that_is_refused(void **state)
{
	struct rk_data entries[100];
	const struct rk_batch batch = {.entries = entries,
				       .count = LEN(entries),
				       .session = "s",
				       .first_seq = 1};
	unsigned next = 1;
	struct fake_server *server = fake_server_start(refuse_x, &next);
	struct rk_client *c = open_client(server);
	struct rk_appended done;
	struct rk_error err;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(entries); i++)
		entries[i] = (struct rk_data){"line", 4};
	entries[37] = (struct rk_data){"liXe", 4};
	assert_int_equal(rk_client_append(c, &batch, &done, &err), RK_REJECTED);
	assert_int_equal(done.count, 37);
	assert_int_equal(done.run_count, 1);
	assert_int_equal(done.runs[0].count, 37);
	assert_int_equal(next, 38);
	rk_client_close(c);
	fake_server_stop(server);
}

static void
is_cut_up_while_others_wait(void **state)
{
	/* Each counts as 4 bytes and 128. */
	static const unsigned expected[] = {250, 250, 100, 100, 300};
	struct rk_data entries[500];
	struct rk_batch batch = {.entries = entries};
	struct counts counts = {};
	struct fake_server *server = fake_server_start(crowd, &counts);
	struct rk_client *c = open_client(server);
	struct rk_appended done;
	struct rk_error err;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(entries); i++)
		entries[i] = (struct rk_data){"line", 4};
	for (i = 0; i < 3; i++) {
		batch.count = i < 2 ? 250 : 500;
		assert_int_equal(rk_client_append(c, &batch, &done, &err),
				 RK_OK);
		assert_int_equal(done.count, batch.count);
	}
	assert_int_equal(counts.count, LEN(expected));
	for (i = 0; i < LEN(expected); i++)
		assert_int_equal(counts.lines[i], expected[i]);
	rk_client_close(c);
	fake_server_stop(server);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(goes_in_up_to_the_entry_that_is_refused),
		cmocka_unit_test(is_cut_up_while_others_wait),
	};

	return unit_run("client_batch", tests, LEN(tests));
}
