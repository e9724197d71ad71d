/* test_warm.c - the requests that keep connections open. */

#include "unit.h"

#include <assert.h>

#include "lone.h"
#include "member/cluster/warm.h"

static struct node node;
static bool is_far;
static struct outbound_request calls[8];
static size_t call_count;

struct outbound_call *__wrap_node_ask(const struct node *n,
				      struct outbound_request request);
const char *__wrap_members_url(const struct node *n, rk_id id);
bool __wrap_read_index_is_far(const struct node *n);
bool __wrap_pair_is_possible(const struct node *n);

struct outbound_call *
__wrap_node_ask(const struct node *, struct outbound_request request)
{
	assert(call_count < LEN(calls));
	calls[call_count++] = request;
	return nullptr;
}

const char *
__wrap_members_url(const struct node *, rk_id)
{
	return "http://127.0.0.1:7402";
}

bool
__wrap_read_index_is_far(const struct node *)
{
	return is_far;
}

bool
__wrap_pair_is_possible(const struct node *)
{
	return true;
}

/* Answer all calls, and count the new ones after `ms`. */
static size_t
calls_after(uint64_t ms)
{
	for (size_t i = 0; i < call_count; i++)
		calls[i].done(calls[i].user, nullptr,
			      &(struct outbound_reply){});
	call_count = 0;
	node.now_ms += ms;
	warm_tick(&node);
	return call_count;
}

static int
setup(void **state)
{
	lone_setup(state);
	const struct lone *l = *state;

	node = (struct node){
		.core = l->core, .self.id = 1, .settings.core = l->settings};
	is_far = true;
	call_count = 0;
	return 0;
}

static void
follower_uses_two_connections_of_libcurl_within_each_second(void **state)
{
	lone_heartbeat(*state, 2, 1, 0);
	assert_int_equal(calls_after(100), 0);
	assert_int_equal(calls_after(700), 2);
	assert_int_equal(calls[0].lane, LANE_CLIENT);
	assert_false(calls[0].is_peer);
	/* No more requests are sent while these have no answer. */
	node.now_ms += 5000;
	warm_tick(&node);
	assert_int_equal(call_count, 2);
	assert_int_equal(calls_after(800), 2);
}

static void
follower_sends_nothing_to_a_near_leader_or_on_a_metered_link(void **state)
{
	lone_heartbeat(*state, 2, 1, 0);
	is_far = false;
	assert_int_equal(calls_after(60000), 0);
	is_far = true;
	node.settings.core.heartbeat_interval_ms = 1000;
	assert_int_equal(calls_after(60000), 0);
}

static void
leader_uses_its_connections_for_entries_if_it_sends_none(void **state)
{
	lone_lead_on(*state);
	assert_int_equal(calls_after(20000), 0);
	assert_int_equal(calls_after(20000), 4);
	assert_int_equal(calls[0].lane, LANE_APPEND);
	assert_true(calls[0].is_peer);
	lone_propose(*state, 1);
	assert_int_equal(calls_after(20000), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, lone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(follower_uses_two_connections_of_libcurl_within_each_second),
		TEST(follower_sends_nothing_to_a_near_leader_or_on_a_metered_link),
		TEST(leader_uses_its_connections_for_entries_if_it_sends_none),
	};

	return unit_run("warm", tests, LEN(tests));
}
