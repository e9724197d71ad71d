/* test_succession.c - when a leader gives way, and when it stays.
 *
 * The test decides what the core and the probes say (-Wl,--wrap; see wrap.mk).
 */

#include "unit.h"

#include "core/configuration.h"
#include "member/cluster/members.h"
#include "member/cluster/reach.h"
#include "member/leader/succession.h"

/* The wrappers have no other place. */
static struct node *node;
static struct core_status status;
static struct peer_contacts contacts[4]; /* By id. */
static struct event stepped;
static unsigned step_count;
static bool is_moving;
static rk_id leader;

rk_id __wrap_core_leader(const struct core *c);
void __wrap_core_status(const struct core *c, struct core_status *s);
bool __wrap_node_is_leader(const struct node *n);
bool __wrap_node_awaits_link(const struct node *n, rk_index index);
int __wrap_node_step(struct node *n, struct event *ev, struct step_extra *x);
const struct peer_contacts *__wrap_reach_of(const struct node *n, rk_id id);
bool __wrap_transfers_progress(const struct node *n, rk_id peer,
			       uint64_t *offset, uint64_t *bytes);

rk_id
__wrap_core_leader(const struct core *c)
{
	(void)c;
	return leader;
}

void
__wrap_core_status(const struct core *c, struct core_status *s)
{
	(void)c;
	*s = status;
}

bool
__wrap_node_is_leader(const struct node *n)
{
	return leader == n->self.id;
}

bool
__wrap_node_awaits_link(const struct node *n, rk_index index)
{
	(void)n;
	(void)index;
	return is_moving;
}

int
__wrap_node_step(struct node *n, struct event *ev, struct step_extra *x)
{
	(void)n;
	(void)x;
	stepped = *ev;
	step_count++;
	return CORE_OK;
}

const struct peer_contacts *
__wrap_reach_of(const struct node *n, rk_id id)
{
	(void)n;
	return &contacts[id];
}

bool
__wrap_transfers_progress(const struct node *n, rk_id peer, uint64_t *offset,
			  uint64_t *bytes)
{
	(void)n;
	(void)peer;
	*offset = *bytes = 0;
	return false;
}

/* Member 1 leads 2 and 3, and all is well. */
static int
setup(void **state)
{
	const struct core_start start = {
		.hard_state.term = 1,
		.initial.voters = {.count = 3, .ids = {1, 2, 3}}};
	rk_id id;

	(void)state;
	node = mem_alloc(1, sizeof *node);
	core_settings_init(&node->settings.core);
	node->settings.core.id = node->self.id = 1;
	node->core = core_new(&node->settings.core, &start);
	node->members = members_new();
	node->now_ms = 1000000;
	succession_open(node);
	status = (struct core_status){.hard_state.term = 1,
				      .commit = 9,
				      .last = {9, 1},
				      .configuration.configuration =
					      start.initial,
				      .stream_count = 2};
	for (id = 2; id <= 3; id++) {
		status.streams[id - 2] =
			(struct core_stream_status){.peer = id,
						    .state = STREAM_LINE_RATE,
						    .match = 9,
						    .voter = true};
		contacts[id] =
			(struct peer_contacts){.reaches = {2, {1, 5 - id}}};
	}
	contacts[1] = (struct peer_contacts){.reaches = {2, {2, 3}}};
	step_count = 0;
	is_moving = false;
	leader = 1;
	return 0;
}

static int
teardown(void **state)
{
	(void)state;
	succession_close(node);
	members_free(node->members);
	core_free(node->core);
	mem_free(node);
	return 0;
}

/* Both followers answer their heartbeats meanwhile. */
static void
pass_ms(uint64_t ms)
{
	const uint64_t until_ms = node->now_ms + ms;

	while (node->now_ms < until_ms) {
		node->now_ms += 100;
		status.streams[0].contact_ms = node->now_ms;
		status.streams[1].contact_ms = node->now_ms;
		succession_tick(node);
	}
}

static void
cut(rk_id from, rk_id to)
{
	id_set_remove(&contacts[from].reaches, to);
	id_set_add(&contacts[from].misses, to);
}

static void
leader_that_a_majority_misses_hands_over_to_a_data_member(void **state)
{
	(void)state;
	assert_true(addresses_set(&node->addresses, 2, "http://h2:1"));
	node->addresses.members[0].witness = true;
	cut(2, 1);
	pass_ms(60000);
	assert_int_equal(step_count, 0);
	cut(3, 1);
	pass_ms(100);
	assert_int_equal(step_count, 1);
	assert_int_equal(stepped.type, EVENT_TRANSFER);
	assert_int_equal(stepped.as.transfer_to, 3);
}

static void
leader_that_cannot_open_connections_hands_over(void **state)
{
	(void)state;
	cut(1, 2);
	pass_ms(60000);
	assert_int_equal(step_count, 0);
	cut(1, 3);
	pass_ms(100);
	assert_int_equal(step_count, 1);
	assert_int_equal(stepped.type, EVENT_TRANSFER);
}

static void
leader_resigns_if_its_handover_has_failed(void **state)
{
	(void)state;
	cut(2, 1);
	cut(3, 1);
	pass_ms(100);
	assert_int_equal(stepped.type, EVENT_TRANSFER);
	pass_ms(2200);
	assert_int_equal(step_count, 2);
	assert_int_equal(stepped.type, EVENT_RESIGN);
}

static void
leader_that_is_missed_resigns_if_no_heir_has_caught_up(void **state)
{
	(void)state;
	cut(2, 1);
	cut(3, 1);
	status.streams[0].state = status.streams[1].state = STREAM_LAGGING;
	pass_ms(100);
	assert_int_equal(step_count, 1);
	assert_int_equal(stepped.type, EVENT_RESIGN);
}

static void
leader_that_is_missed_stays_until_an_heir_is_close(void **state)
{
	(void)state;
	cut(2, 1);
	cut(3, 1);
	status.streams[0].state = status.streams[1].state = STREAM_LAGGING;
	status.last.index = status.commit =
		10 + node->settings.core.replication_lag_threshold;
	pass_ms(60000);
	assert_int_equal(step_count, 0);
	status.streams[0].match++;
	pass_ms(100);
	assert_int_equal(step_count, 1);
}

static void
leader_stays_if_only_it_can_open_connections(void **state)
{
	(void)state;
	cut(2, 1);
	cut(3, 1);
	cut(2, 3);
	pass_ms(60000);
	assert_int_equal(step_count, 0);
}

static void
leader_resigns_when_its_entries_have_not_moved_for_five_seconds(void **state)
{
	(void)state;
	status.last.index++;
	pass_ms(4900);
	assert_int_equal(succession_stalled_ms(node), 0);
	assert_int_equal(step_count, 0);
	pass_ms(300);
	assert_int_equal(step_count, 1);
	assert_int_equal(stepped.type, EVENT_RESIGN);
}

static void
link_that_moves_is_progress(void **state)
{
	(void)state;
	status.last.index++;
	is_moving = true;
	pass_ms(60000);
	assert_int_equal(succession_stalled_ms(node), 0);
	assert_int_equal(step_count, 0);
}

static void
message_that_arrives_through_a_proxy_is_progress(void **state)
{
	(void)state;
	status.last.index++;
	contacts[2].is_receiving = true;
	pass_ms(60000);
	assert_int_equal(succession_stalled_ms(node), 0);
	assert_int_equal(step_count, 0);
}

static void
follower_that_catches_up_is_progress(void **state)
{
	(void)state;
	status.last.index++;
	for (status.streams[0].match = 0; status.streams[0].match < 9;
	     status.streams[0].match++)
		pass_ms(4000);
	assert_int_equal(step_count, 0);
}

static void
stalled_leader_stays_if_the_disks_of_the_others_are_the_cause(void **state)
{
	(void)state;
	status.last.index++;
	status.streams[0].is_slow = true;
	pass_ms(60000);
	status.streams[0].is_slow = false;
	id_set_add(&node->space.full, 3);
	pass_ms(60000);
	assert_int_not_equal(succession_stalled_ms(node), 0);
	assert_int_equal(step_count, 0);
}

static void
stalled_leader_stays_if_the_others_have_not_probed_each_other(void **state)
{
	(void)state;
	status.last.index++;
	contacts[3].reaches.count = 0;
	pass_ms(60000);
	assert_int_equal(step_count, 0);
}

static void
giving_way_in_vain_becomes_ever_rarer(void **state)
{
	(void)state;
	status.last.index++;
	pass_ms(3600000);
	assert_in_range(step_count, 9, 11);
	step_count = 0;
	pass_ms(3600000);
	assert_in_range(step_count, 0, 1);
}

static void
leader_gives_way_at_once_again_after_a_quiet_time(void **state)
{
	(void)state;
	status.last.index++;
	pass_ms(10000);
	assert_int_equal(step_count, 2);
	status.commit++;
	pass_ms(300000);
	status.last.index++;
	pass_ms(5200);
	assert_int_equal(step_count, 3);
}

/* Member 2 leads for a moment, and then member 1 again. */
static void
lose_and_regain_leadership(void)
{
	leader = 2;
	status.hard_state.term++;
	pass_ms(100);
	leader = 1;
	status.hard_state.term++;
}

static void
leader_gives_way_at_once_again_if_it_has_reached_its_successor(void **state)
{
	unsigned fault;

	(void)state;
	cut(2, 1);
	cut(3, 1);
	for (fault = 1; fault <= 4; fault++) {
		pass_ms(100);
		assert_int_equal(step_count, fault);
		lose_and_regain_leadership();
	}
}

static void
leader_waits_longer_if_it_has_not_reached_its_successor(void **state)
{
	(void)state;
	cut(1, 2);
	cut(1, 3);
	pass_ms(100);
	assert_int_equal(step_count, 1);
	lose_and_regain_leadership();
	pass_ms(1000);
	assert_int_equal(step_count, 1);
	pass_ms(1200);
	assert_int_equal(step_count, 2);
}

/* Probes that pass do not show that entries arrive. */
static void
stalled_leader_waits_longer_even_if_it_has_reached_its_successor(void **state)
{
	(void)state;
	status.last.index++;
	pass_ms(5200);
	assert_int_equal(step_count, 1);
	lose_and_regain_leadership();
	pass_ms(5200);
	assert_int_equal(step_count, 1);
	pass_ms(2200);
	assert_int_equal(step_count, 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(leader_that_a_majority_misses_hands_over_to_a_data_member),
		TEST(leader_that_cannot_open_connections_hands_over),
		TEST(leader_resigns_if_its_handover_has_failed),
		TEST(leader_that_is_missed_resigns_if_no_heir_has_caught_up),
		TEST(leader_that_is_missed_stays_until_an_heir_is_close),
		TEST(leader_stays_if_only_it_can_open_connections),
		TEST(leader_resigns_when_its_entries_have_not_moved_for_five_seconds),
		TEST(link_that_moves_is_progress),
		TEST(message_that_arrives_through_a_proxy_is_progress),
		TEST(follower_that_catches_up_is_progress),
		TEST(stalled_leader_stays_if_the_disks_of_the_others_are_the_cause),
		TEST(stalled_leader_stays_if_the_others_have_not_probed_each_other),
		TEST(giving_way_in_vain_becomes_ever_rarer),
		TEST(leader_gives_way_at_once_again_after_a_quiet_time),
		TEST(leader_gives_way_at_once_again_if_it_has_reached_its_successor),
		TEST(leader_waits_longer_if_it_has_not_reached_its_successor),
		TEST(stalled_leader_waits_longer_even_if_it_has_reached_its_successor),
	};

	return unit_run("succession", tests, LEN(tests));
}
