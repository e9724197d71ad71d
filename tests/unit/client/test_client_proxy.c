/* test_client_proxy.c - a client whose first endpoint misleads it. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "fake_server.h"
#include "net/wire/problem.h"
#include "raftkit_keys.h"

#define LINE(index)                                                            \
	"{\"index\":" #index ",\"term\":1,\"type\":\"data\","                  \
	"\"time\":\"2026-11-23T07:12:13.794Z\",\"data\":\"x\"}\n"

#define STRANGER "Raft-Node:\r\n"
#define MARKED   "Raft-End: 1\r\n"

/* A server that answers everything alike. */
struct server {
	int status;
	const char *headers;
	const char *body;
	struct fake_server *fake;
};

struct world {
	struct server first;
	struct server member;
	struct rk_client *client;
};

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	const struct server *s = user;

	(void)r;
	fake_reply(out, s->status, s->headers, s->body);
	return FAKE_REPLY;
}

static void
start(struct world *w)
{
	char endpoints[128];
	const struct rk_client_options options = {endpoints, 60000, nullptr};
	struct rk_error err;

	w->first.fake = fake_server_start(serve, &w->first);
	w->member.fake = fake_server_start(serve, &w->member);
	snprintf(endpoints, sizeof endpoints, "%s,%s",
		 fake_server_url(w->first.fake),
		 fake_server_url(w->member.fake));
	assert_int_equal(rk_client_open(&options, &w->client, &err), RK_OK);
}

static void
stop(struct world *w)
{
	rk_client_close(w->client);
	fake_server_stop(w->first.fake);
	fake_server_stop(w->member.fake);
}

static bool
count_entry(void *user, const struct rk_entry *e)
{
	(void)e;
	++*(unsigned *)user;
	return true;
}

/* After `first`, the member's reply `rest` completes two entries. */
static void
assert_reads_both(struct server first, const char *rest, bool latest)
{
	const struct rk_key_read keys = {.latest = latest};
	struct world w = {first, {200, MARKED, rest, nullptr}, nullptr};
	const struct rk_read what = {.from = 1};
	struct rk_error err;
	unsigned count = 0;

	start(&w);
	assert_int_equal(rk_client_read_keys(w.client, &what, &keys,
					     count_entry, &count, &err),
			 RK_OK);
	assert_int_equal(count, 2);
	stop(&w);
}

#define END  "{\"end\":true}\n"
#define BOTH LINE(1) LINE(2) END

static void
partial_line_is_a_cut(void **state)
{
	const struct server cut = {200, "", LINE(1) "{\"index\":2", nullptr};

	(void)state;
	assert_reads_both(cut, LINE(2) END, false);
	assert_reads_both(cut, BOTH, true);
}

static void
missing_last_line_is_a_cut(void **state)
{
	const struct server cut = {200, MARKED, LINE(1), nullptr};
	const struct server empty = {200, MARKED, "", nullptr};

	(void)state;
	assert_reads_both(cut, LINE(2) END, false);
	assert_reads_both(cut, BOTH, true);
	assert_reads_both(empty, BOTH, false);
	assert_reads_both(empty, BOTH, true);
}

/* A member that marks no end, and has applied four entries. Its replies have
 * the bodies in `user`, one after the other. */
static enum fake_action
serve_unmarked(void *user, const struct fake_request *r, struct bytes *out)
{
	const char *const **bodies = user;

	(void)r;
	if (**bodies == nullptr)
		fake_reply(out, 410, "", "");
	else
		bytes_printf(out,
			     "HTTP/1.1 200 X\r\nRaft-Node: 1\r\n"
			     "Raft-Applied: 4\r\nConnection: close\r\n\r\n%s",
			     *(*bodies)++);
	return FAKE_REPLY_CLOSE;
}

/* The number of entries that a read delivers; -1: it fails. */
static int
read_unmarked(const char *const *bodies)
{
	struct fake_server *fake = fake_server_start(serve_unmarked, &bodies);
	const struct rk_client_options options = {fake_server_url(fake), 60000,
						  nullptr};
	const struct rk_read what = {.from = 1};
	struct rk_client *client;
	struct rk_error err;
	unsigned count = 0;
	enum rk_code rc;

	assert_int_equal(rk_client_open(&options, &client, &err), RK_OK);
	rc = rk_client_read(client, &what, count_entry, &count, &err);
	rk_client_close(client);
	fake_server_stop(fake);
	return rc ? -1 : (int)count;
}

#define BODIES(...) ((const char *const[]){__VA_ARGS__, nullptr})

static void
unmarked_reply_that_ends_early_is_continued(void **state)
{
	(void)state;
	assert_int_equal(read_unmarked(BODIES(LINE(1) LINE(4))), 2);
	assert_int_equal(read_unmarked(BODIES(LINE(1), LINE(2), LINE(4))), 3);
	assert_int_equal(read_unmarked(BODIES("", LINE(2), "")), 1);
	assert_int_equal(read_unmarked(BODIES(LINE(1))), -1);
}

static void
read_goes_past_a_stranger(void **state)
{
	static const int statuses[] = {200, 301, 400, 404, 409, 410, 502};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(statuses); i++)
		assert_reads_both(
			(struct server){statuses[i], STRANGER, "{}", nullptr},
			BOTH, false);
}

/* Delete a key, which the member refuses. */
static enum rk_code
delete_after_stranger(int status)
{
	struct world w = {{status, STRANGER, "", nullptr},
			  {409, "", "", nullptr},
			  nullptr};
	const struct rk_keyed keyed = {.key = "k"};
	struct rk_error err;
	enum rk_code rc;
	rk_index index;

	start(&w);
	rc = rk_client_key_delete(w.client, &keyed, &index, &err);
	stop(&w);
	return rc;
}

static void
write_to_a_stranger_is_unknown_or_goes_on(void **state)
{
	(void)state;
	assert_int_equal(delete_after_stranger(200), RK_UNKNOWN);
	assert_int_equal(delete_after_stranger(502), RK_UNKNOWN);
	assert_int_equal(delete_after_stranger(301), RK_REJECTED);
	assert_int_equal(delete_after_stranger(404), RK_REJECTED);
}

static void
hint_that_is_out_of_reach_starves_no_endpoint(void **state)
{
	struct bytes problem = {};
	char dead[64];

	(void)state;
	fake_dead_url(dead);
	problem_encode(&problem, PROBLEM_NO_LEADER, "ask there", dead, nullptr);
	bytes_append_char(&problem, '\0');
	assert_reads_both(
		(struct server){503, "", (const char *)problem.data, nullptr},
		BOTH, false);
	bytes_close(&problem);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(partial_line_is_a_cut),
		cmocka_unit_test(missing_last_line_is_a_cut),
		cmocka_unit_test(unmarked_reply_that_ends_early_is_continued),
		cmocka_unit_test(read_goes_past_a_stranger),
		cmocka_unit_test(write_to_a_stranger_is_unknown_or_goes_on),
		cmocka_unit_test(hint_that_is_out_of_reach_starves_no_endpoint),
	};

	return unit_run("client_proxy", tests, LEN(tests));
}
