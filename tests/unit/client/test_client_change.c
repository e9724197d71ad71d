/* test_client_change.c - what a client says of changes whose answer is none of
 * a member's. */

#include "unit.h"

#include <string.h>

#include "fake_server.h"
#include "raftkit.h"

/* Something between, which answers everything alike. */
struct gateway {
	struct fake_server *server;
	struct rk_client *client;
	int status;
};

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	const struct gateway *g = user;

	(void)r;
	fake_reply(out, g->status, "Raft-Node:\r\n", "<html>busy</html>");
	return FAKE_REPLY;
}

static void
start(struct gateway *g, int status)
{
	struct rk_client_options options = {.timeout_ms = 400};
	struct rk_error err;

	g->status = status;
	g->server = fake_server_start(serve, g);
	options.endpoints = fake_server_url(g->server);
	assert_int_equal(rk_client_open(&options, &g->client, &err), RK_OK);
}

static void
stop(struct gateway *g)
{
	rk_client_close(g->client);
	fake_server_stop(g->server);
}

static void
changes_are_unknown(void **state)
{
	static const int statuses[] = {200, 503};
	struct rk_member_change change;
	struct rk_error err;
	struct gateway g;
	rk_id from, leader;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(statuses); i++) {
		start(&g, statuses[i]);
		assert_int_equal(rk_client_member_promote(g.client, 4, false,
							  &change, &err),
				 RK_UNKNOWN);
		assert_non_null(strstr(err.text, "outcome unknown"));
		assert_non_null(strstr(err.hint, "may have changed"));
		assert_int_equal(rk_client_transfer(g.client, 0, false, &from,
						    &leader, &err),
				 RK_UNKNOWN);
		assert_non_null(strstr(err.hint, "leader may have changed"));
		stop(&g);
	}
}

static void
nothing_was_done_by_a_question(void **state)
{
	struct rk_member_change change;
	struct rk_error err;
	struct gateway g;

	(void)state;
	start(&g, 503);
	assert_int_equal(
		rk_client_member_promote(g.client, 4, true, &change, &err),
		RK_UNREACHABLE);
	assert_non_null(strstr(err.text, "not from a member"));
	assert_non_null(strstr(err.hint, "the membership is unchanged"));
	stop(&g);
}

/* It cannot know who leads. */
static void
first_endpoint_is_not_called_a_follower(void **state)
{
	struct rk_error err;
	struct gateway g;
	bool leads;

	(void)state;
	start(&g, 503);
	assert_int_equal(rk_client_first_leads(g.client, &leads, &err),
			 RK_UNREACHABLE);
	stop(&g);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(changes_are_unknown),
		cmocka_unit_test(nothing_was_done_by_a_question),
		cmocka_unit_test(first_endpoint_is_not_called_a_follower),
	};

	return unit_run("client_change", tests, LEN(tests));
}
