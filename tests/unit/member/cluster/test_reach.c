/* test_reach.c - when a voter probes the others, and what it concludes.
 *
 * The probes come here, and the test answers (-Wl,--wrap; see wrap.mk). */

#include <string.h>

#include "unit.h"

#include "core/configuration.h"
#include "member/cluster/contact.h"
#include "member/cluster/members.h"
#include "member/cluster/reach.h"

/* How a host treats probes. */
enum host {
	ANSWERS,
	REFUSES,
	DROPS,
	IS_NARROW,   /* Bytes move, and it answers after three seconds. */
	IS_BUSY,     /* Its kernel accepts, and then it is silent. */
	IS_ORIGINAL, /* It answers, but does not lead. */
};

struct outbound_call {
	struct outbound_request request;
	bool is_open;
	uint64_t sent_ms;
	enum host host;
	unsigned count;
	unsigned lookups;
	unsigned resent; /* Packets, of each probe. */
};

/* By id; the wrappers have no other place. */
static struct outbound_call calls[4];
static struct node *node;
static struct peer_message heartbeat;
static struct inbound_counts counts;

struct outbound_call *
__wrap_outbound_start(struct outbound *out,
		      const struct outbound_request *request);
void __wrap_outbound_cancel(struct outbound_call *call);
bool __wrap_outbound_awaits_kernel(const struct outbound_call *call);
const char *__wrap_outbound_reply_header(const struct outbound_call *call,
					 const char *name);

struct outbound_call *
__wrap_outbound_start(struct outbound *out,
		      const struct outbound_request *request)
{
	struct outbound_call *c =
		&calls[request->url[strlen("http://h")] - '0'];

	(void)out;
	assert_false(c->is_open);
	assert_true(strlen(request->headers[2]) > 1500);
	c->request = *request;
	c->is_open = true;
	c->sent_ms = node->now_ms;
	c->count++;
	return c;
}

static void
end_call(struct outbound_call *c, enum outbound_outcome outcome,
	 const char *why)
{
	c->is_open = false;
	c->request.done(c->request.user, c,
			&(struct outbound_reply){
				.outcome = outcome, .status = 200, .why = why});
}

void
__wrap_outbound_cancel(struct outbound_call *call)
{
	end_call(call, OUTBOUND_CANCELLED, "cancelled");
}

bool
__wrap_outbound_awaits_kernel(const struct outbound_call *call)
{
	return call->host == DROPS || call->host == IS_NARROW;
}

unsigned __wrap_outbound_resent(const struct outbound_call *call);

unsigned
__wrap_outbound_resent(const struct outbound_call *call)
{
	return call->resent;
}

void __wrap_outbound_resolve(struct outbound *out, const char *url,
			     bool is_again);

void
__wrap_outbound_resolve(struct outbound *out, const char *url, bool is_again)
{
	(void)out;
	calls[url[strlen("http://h")] - '0'].lookups += is_again;
}

struct inbound_counts __wrap_inbound_counts(const struct inbound *in);

struct inbound_counts
__wrap_inbound_counts(const struct inbound *in)
{
	(void)in;
	return counts;
}

uint64_t __wrap_outbound_moved_ms(struct outbound_call *call);
bool __wrap_outbound_was_sent(const struct outbound_call *call);

uint64_t
__wrap_outbound_moved_ms(struct outbound_call *call)
{
	return call->host == IS_NARROW ? node->now_ms : call->sent_ms;
}

bool
__wrap_outbound_was_sent(const struct outbound_call *call)
{
	return call->host != DROPS;
}

const char *
__wrap_outbound_reply_header(const struct outbound_call *call, const char *name)
{
	if (strcmp(name, "Raft-Leader") == 0)
		return call->host == IS_ORIGINAL ? "0" : "2";
	return call == &calls[2] ? "2" : "3";
}

static void
answer(struct outbound_call *c)
{
	if (!c->is_open)
		return;
	if (c->host == ANSWERS || c->host == IS_ORIGINAL ||
	    (c->host == IS_NARROW && node->now_ms >= c->sent_ms + 3000))
		end_call(c, OUTBOUND_OK, nullptr);
	else if (c->host == REFUSES)
		end_call(c, OUTBOUND_UNREACHABLE, "connection refused");
	else if (node->now_ms >= c->sent_ms + c->request.stall_ms)
		end_call(c, OUTBOUND_TIMEOUT, OUTBOUND_LATE);
}

static void
pass_ms(uint64_t ms)
{
	const uint64_t until_ms = node->now_ms + ms;

	while (node->now_ms < until_ms) {
		node->now_ms += 100;
		reach_tick(node);
		reach_hear(node, &heartbeat);
		answer(&calls[2]);
		answer(&calls[3]);
	}
}

/* Member 1 follows 2, which hears 1 and 3. */
static int
setup(void **state)
{
	struct core_start start = {
		.initial.voters = {.count = 3, .ids = {1, 2, 3}}};
	struct event ev = {.type = EVENT_RECEIVE,
			   .as.receive = &heartbeat.message};
	struct effects effects;

	(void)state;
	node = mem_alloc(1, sizeof *node);
	memset(calls, 0, sizeof calls);
	heartbeat = (struct peer_message){
		.message = {MESSAGE_HEARTBEAT, .from = 2, .to = 1, .term = 1},
		.tells_contacts = true,
		.contacts.reaches = start.initial.voters};
	core_settings_init(&node->settings.core);
	node->settings.core.id = node->self.id = 1;
	node->self.cluster = "2222222222222222";
	node->core = core_new(&node->settings.core, &start);
	assert_int_equal(core_step(node->core, &ev, &effects), CORE_OK);
	node->members = members_new();
	assert_true(addresses_set(&node->addresses, 1, "http://h1:1"));
	assert_true(addresses_set(&node->addresses, 2, "http://h2:1"));
	assert_true(addresses_set(&node->addresses, 3, "http://h3:1"));
	reach_open(node);
	node->now_ms = 1000000;
	return 0;
}

static int
teardown(void **state)
{
	(void)state;
	reach_close(node);
	contact_close(node);
	members_free(node->members);
	core_free(node->core);
	mem_free(node);
	return 0;
}

static bool
reaches(rk_id id)
{
	return id_set_contains(&reach_of(node, 1)->reaches, id);
}

static bool
misses(rk_id id)
{
	return id_set_contains(&reach_of(node, 1)->misses, id);
}

static void
sound_voters_are_probed_in_turn_four_times_a_minute(void **state)
{
	(void)state;
	pass_ms(60000);
	assert_true(calls[3].sent_ms > calls[2].sent_ms + 2000);
	assert_int_equal(calls[2].count, 4);
	assert_int_equal(calls[3].count, 4);
	assert_true(reaches(2));
	assert_true(reaches(3));
}

static void
nothing_is_probed_under_an_older_leader(void **state)
{
	(void)state;
	heartbeat.tells_contacts = false;
	pass_ms(60000);
	assert_int_equal(calls[2].count + calls[3].count, 0);
	assert_null(reach_contacts(node, MESSAGE_HEARTBEAT_REPLY));
}

static void
voter_that_the_leader_does_not_hear_is_not_missed(void **state)
{
	char text[200];

	(void)state;
	calls[3].host = REFUSES;
	pass_ms(3000);
	assert_string_equal(reach_trouble(node, text, sizeof text),
			    "cannot reach member 3: connection refused");
	id_set_remove(&heartbeat.contacts.reaches, 3);
	pass_ms(200);
	assert_null(reach_trouble(node, text, sizeof text));
	calls[3].count = 0;
	pass_ms(60000);
	assert_int_equal(calls[3].count, 0);

	calls[3].host = ANSWERS;
	id_set_add(&heartbeat.contacts.reaches, 3);
	pass_ms(200);
	assert_true(reaches(3));
}

static void
voter_that_has_gone_down_is_reached_only_until_its_next_probe(void **state)
{
	(void)state;
	pass_ms(1000);
	id_set_remove(&heartbeat.contacts.reaches, 3);
	pass_ms(10000);
	assert_true(reaches(3));
	pass_ms(7000);
	assert_false(reaches(3));
	assert_false(misses(3));
}

static void
voter_stays_missed_if_only_some_probes_pass(void **state)
{
	int i;

	(void)state;
	calls[3].host = REFUSES;
	pass_ms(3000);
	for (i = 0; i < 300; i++) {
		calls[3].host = calls[3].count % 3 == 0 ? REFUSES : ANSWERS;
		pass_ms(100);
		assert_true(misses(3));
	}
	calls[3].host = ANSWERS;
	pass_ms(10000);
	assert_false(misses(3));
	assert_true(reaches(3));
}

static void
short_outage_is_not_reported(void **state)
{
	(void)state;
	calls[3].host = REFUSES;
	pass_ms(1400);
	assert_false(misses(3));
	calls[3].host = ANSWERS;
	pass_ms(600);
	assert_true(reaches(3));
}

static void
doubted_leader_that_drops_packets_is_missed_within_two_seconds(void **state)
{
	(void)state;
	pass_ms(5000);
	calls[2].host = DROPS;
	reach_doubt_leader(node);
	pass_ms(2000);
	assert_true(misses(2));
	assert_false(reaches(2));
	assert_int_equal(calls[2].lookups, 2);
	/* The result for a successor is a new one. */
	assert_int_equal(calls[3].count, 2);
	assert_true(reaches(3));
}

static void
leader_that_leaves_itself_out_is_probed_once(void **state)
{
	(void)state;
	pass_ms(5000);
	id_set_remove(&heartbeat.contacts.reaches, 2);
	pass_ms(5000);
	assert_int_equal(calls[2].count, 2);
}

static void
busy_leader_is_missed_only_after_eight_seconds(void **state)
{
	(void)state;
	calls[2].host = IS_BUSY;
	pass_ms(7500);
	assert_false(misses(2));
	pass_ms(1500);
	assert_true(misses(2));
}

static void
leader_behind_a_narrow_link_is_reached_and_seldom_probed(void **state)
{
	int i;

	(void)state;
	calls[2].host = IS_NARROW;
	for (i = 0; i < 240; i++) {
		/* By now it has learned how long a probe takes. */
		if (i == 120)
			calls[2].count = 0;
		reach_doubt_leader(node);
		pass_ms(500);
		assert_false(misses(2));
	}
	assert_true(reaches(2));
	assert_int_equal(calls[2].count, 4); /* As without any doubt. */
}

static void
leader_is_missed_if_its_address_does_not_lead(void **state)
{
	(void)state;
	calls[2].host = IS_ORIGINAL;
	pass_ms(2000);
	assert_true(misses(2));
}

static void
follower_tells_its_leader_while_a_long_message_arrives(void **state)
{
	(void)state;
	counts.slow_body_ms = node->now_ms;
	pass_ms(500);
	assert_true(
		reach_contacts(node, MESSAGE_HEARTBEAT_REPLY)->is_receiving);
	pass_ms(1000);
	assert_false(
		reach_contacts(node, MESSAGE_HEARTBEAT_REPLY)->is_receiving);
	counts.slow_body_ms = 0;
}

static void
gap_in_the_heartbeats_makes_a_follower_probe_its_leader(void **state)
{
	(void)state;
	pass_ms(3000);
	assert_int_equal(calls[2].count, 1);
	node->now_ms += 400;
	pass_ms(500);
	assert_int_equal(calls[2].count, 2);
	assert_int_equal(calls[3].count, 1);
}

static void
member_without_descriptors_probes_at_once(void **state)
{
	(void)state;
	pass_ms(3000);
	assert_int_equal(calls[3].count, 1);
	counts.starved_ms = node->now_ms;
	pass_ms(3000);
	assert_int_equal(calls[3].count, 2);
	counts.starved_ms = 0;
}

static void
voter_is_missed_if_each_probe_loses_two_packets(void **state)
{
	char text[200];

	(void)state;
	calls[2].host = calls[3].host = IS_BUSY;
	calls[2].resent = 1;
	calls[3].resent = 2;
	pass_ms(2500);
	assert_string_equal(reach_trouble(node, text, sizeof text),
			    "cannot reach member 3: many packets are lost");
	assert_int_equal(calls[2].count, 1);
}

static void
follower_notices_at_once_that_a_voter_is_back(void **state)
{
	(void)state;
	pass_ms(1000);
	contact_lost(node, 3, "connection refused");
	id_set_remove(&heartbeat.contacts.reaches, 3);
	pass_ms(1000);
	assert_true(id_set_contains(&node->down, 3));
	id_set_add(&heartbeat.contacts.reaches, 3);
	pass_ms(200);
	assert_false(id_set_contains(&node->down, 3));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(sound_voters_are_probed_in_turn_four_times_a_minute),
		TEST(nothing_is_probed_under_an_older_leader),
		TEST(voter_that_the_leader_does_not_hear_is_not_missed),
		TEST(voter_that_has_gone_down_is_reached_only_until_its_next_probe),
		TEST(voter_stays_missed_if_only_some_probes_pass),
		TEST(voter_is_missed_if_each_probe_loses_two_packets),
		TEST(short_outage_is_not_reported),
		TEST(doubted_leader_that_drops_packets_is_missed_within_two_seconds),
		TEST(leader_that_leaves_itself_out_is_probed_once),
		TEST(busy_leader_is_missed_only_after_eight_seconds),
		TEST(leader_behind_a_narrow_link_is_reached_and_seldom_probed),
		TEST(leader_is_missed_if_its_address_does_not_lead),
		TEST(follower_tells_its_leader_while_a_long_message_arrives),
		TEST(gap_in_the_heartbeats_makes_a_follower_probe_its_leader),
		TEST(member_without_descriptors_probes_at_once),
		TEST(follower_notices_at_once_that_a_voter_is_back),
	};

	return unit_run("reach", tests, LEN(tests));
}
