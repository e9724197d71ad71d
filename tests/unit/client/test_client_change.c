/* test_client_change.c - what a client says of changes whose answer is none of
 * a member's. */

#include "unit.h"

#include <stdatomic.h>
#include <string.h>

#include "fake_server.h"
#include "raftkit.h"

#define MEMBERS(changed, index)                                                \
	"{\"changed\":" #changed ",\"index\":" #index ","                      \
	"\"before\":{\"voters\":[1],\"learners\":[4],\"quorum\":1},"           \
	"\"after\":{\"voters\":[1,4],\"learners\":[],\"quorum\":2},"           \
	"\"from\":1,\"leader\":0}"

#define STEPPED_DOWN                                                           \
	"{\"type\":\"/v1/problems/outcome-unknown\",\"detail\":\"x\","         \
	"\"outcome\":\"unknown\"}"

/* Something between the client and member 1. */
struct gateway {
	struct fake_server *server;
	struct rk_client *client;
	int status; /* Of its own replies; 0: it cuts the connection. */
	const char *problem; /* If set, the member's reply with `status`. */
	/* The member's replies to a dry run before and after the change. Null:
	 * the gateway answers these, too. */
	const char *plan, *later;
	const char *second; /* If set, the member's reply to a second change. */
	atomic_uint changes; /* How many have arrived. */
};

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	struct gateway *g = user;
	const bool is_dry_run = strstr(r->path, "dry_run=1") != nullptr;

	g->changes += !is_dry_run && strcmp(r->method, "GET") != 0;
	if (is_dry_run && g->plan != nullptr)
		fake_reply(out, 200, "Raft-Leader: 1\r\n",
			   g->changes == 0 ? g->plan : g->later);
	else if (g->second != nullptr && strcmp(r->method, "GET") == 0)
		fake_reply(out, 200, "", "");
	else if (g->second != nullptr && g->changes == 2)
		fake_reply(out, 200, "", g->second);
	else if (g->status == 0)
		return FAKE_CUT;
	else if (g->problem != nullptr)
		fake_reply(out, g->status, "", g->problem);
	else
		fake_reply(out, g->status, "Raft-Node:\r\n",
			   "<html>busy</html>");
	return FAKE_REPLY;
}

static void
start(struct gateway *g, int status)
{
	struct rk_client_options options = {.timeout_ms = 2000};
	struct rk_error err;

	g->status = status;
	g->changes = 0;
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
	static const int statuses[] = {200, 503, 0};
	struct gateway g = {.plan = MEMBERS(true, 5),
			    .later = MEMBERS(true, 5)};
	struct rk_member_change change;
	struct rk_error err;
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
		assert_int_equal(g.changes, 1);
		assert_int_equal(rk_client_transfer(g.client, 0, false, &from,
						    &leader, &err),
				 RK_UNKNOWN);
		assert_non_null(strstr(err.hint, "leader may have changed"));
		assert_int_equal(g.changes, 2);
		stop(&g);
	}
}

static void
lost_reply_is_replaced_by_the_plan(void **state)
{
	struct gateway g = {.plan = MEMBERS(true, 5),
			    .later = MEMBERS(false, 7)};
	struct rk_member_change change;
	struct rk_error err;

	(void)state;
	start(&g, 0);
	assert_int_equal(
		rk_client_member_promote(g.client, 4, false, &change, &err),
		RK_OK);
	assert_true(change.changed);
	assert_int_equal(change.index, 7);
	assert_int_equal(g.changes, 1);
	stop(&g);
}

/* The request may still arrive, and would then undo a later change. */
static void
unchanged_members_prove_nothing(void **state)
{
	static const char *const replies[][2] = {
		{MEMBERS(false, 5), MEMBERS(false, 7)},
		{MEMBERS(true, 5), MEMBERS(false, 3)}, /* A deposed leader. */
	};
	struct rk_error err;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(replies); i++) {
		struct gateway g = {.plan = replies[i][0],
				    .later = replies[i][1]};

		start(&g, 0);
		assert_int_equal(rk_client_member_promote(g.client, 4, false,
							  nullptr, &err),
				 RK_UNKNOWN);
		stop(&g);
	}
}

static void
new_leader_counts_only_if_the_old_one_has_stepped_down(void **state)
{
	struct gateway g = {.plan = "{\"from\":1,\"leader\":0}",
			    .later = "{\"from\":3,\"leader\":0}",
			    .problem = STEPPED_DOWN};
	struct rk_error err;
	rk_id from, leader;

	(void)state;
	start(&g, 0);
	assert_int_equal(
		rk_client_transfer(g.client, 0, false, &from, &leader, &err),
		RK_UNKNOWN);
	stop(&g);
	start(&g, 504);
	assert_int_equal(
		rk_client_transfer(g.client, 0, false, &from, &leader, &err),
		RK_OK);
	assert_int_equal(from, 1);
	assert_int_equal(leader, 3);
	assert_int_equal(g.changes, 1);
	stop(&g);
}

static void
change_is_sent_again_only_if_the_leader_has_dropped_it(void **state)
{
	struct gateway g = {.plan = MEMBERS(true, 5),
			    .later = MEMBERS(true, 5),
			    .second = MEMBERS(true, 8),
			    .problem = STEPPED_DOWN};
	struct rk_member_change change;
	struct rk_error err;

	(void)state;
	start(&g, 0);
	assert_int_equal(
		rk_client_member_promote(g.client, 4, false, &change, &err),
		RK_UNKNOWN);
	assert_int_equal(g.changes, 1);
	stop(&g);
	start(&g, 504);
	assert_int_equal(
		rk_client_member_promote(g.client, 4, false, &change, &err),
		RK_OK);
	assert_int_equal(change.index, 8);
	assert_int_equal(g.changes, 2);
	stop(&g);
	/* The change may have been made, and undone by somebody else. */
	g.later = MEMBERS(true, 9);
	start(&g, 504);
	assert_int_equal(
		rk_client_member_promote(g.client, 4, false, &change, &err),
		RK_UNKNOWN);
	assert_int_equal(g.changes, 1);
	stop(&g);
}

static void
nothing_was_done_by_a_question(void **state)
{
	struct rk_member_change change;
	struct rk_error err;
	struct gateway g = {};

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
	struct gateway g = {};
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
		cmocka_unit_test(lost_reply_is_replaced_by_the_plan),
		cmocka_unit_test(unchanged_members_prove_nothing),
		cmocka_unit_test(
			new_leader_counts_only_if_the_old_one_has_stepped_down),
		cmocka_unit_test(
			change_is_sent_again_only_if_the_leader_has_dropped_it),
		cmocka_unit_test(nothing_was_done_by_a_question),
		cmocka_unit_test(first_endpoint_is_not_called_a_follower),
	};

	return unit_run("client_change", tests, LEN(tests));
}
