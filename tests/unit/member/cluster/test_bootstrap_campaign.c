/* test_bootstrap_campaign.c - how soon a cluster has a leader after its start.
 *
 * The linker puts the function below in place of the node's (-Wl,--wrap; see
 * tests.mk): the core is told nothing, and the test sees what it would be. */

#include "unit.h"

#include "core/configuration.h"
#include "member/cluster/bootstrap.h"
#include "member/cluster/contact.h"
#include "member/cluster/members_parts.h"
#include "member/cluster/peers.h"
#include "member/node/node.h"

/* How often this member stood for election; the wrapper has no other place. */
static unsigned stood;

int __wrap_node_step(struct node *n, struct event *ev,
		     struct step_extra *given);

int
__wrap_node_step(struct node *n, struct event *ev, struct step_extra *given)
{
	(void)n;
	(void)given;
	stood += ev->type == EVENT_CAMPAIGN;
	return CORE_OK;
}

/* Member 1 of three that starts with so many entries. */
static struct node *
start(uint64_t entries)
{
	struct term_run run = {.term = 1, .count = entries};
	struct node *n = mem_alloc(1, sizeof *n);
	struct core_start from = {
		.hard_state = {.term = entries > 0},
		.runs = &run,
		.run_count = entries > 0,
		.initial.voters = {.count = 3, .ids = {1, 2, 3}}};

	core_settings_init(&n->settings.core);
	n->settings.core.id = n->self.id = 1;
	n->core = core_new(&n->settings.core, &from);
	n->members = members_new();
	n->peers = peers_new();
	n->now_ms = 1000;
	stood = 0;
	prng_init(&n->members->prng, 1);
	campaign_soon(n);
	return n;
}

static void
end(struct node *n)
{
	contact_close(n);
	peers_free(n->peers);
	members_free(n->members);
	core_free(n->core);
	mem_free(n);
}

/* Long before an election timeout is over. */
static void
pass_time(struct node *n)
{
	n->now_ms += n->settings.core.election_timeout_min_ms / 2;
	campaign_tick(n);
}

static bool
hear_vote(struct node *n, rk_id from, bool pre, bool granted)
{
	struct message m = {.type = MESSAGE_VOTE_REPLY,
			    .from = from,
			    .to = 1,
			    .as.vote_reply = {.pre = pre, .granted = granted}};

	return bootstrap_hold_vote(n, &m);
}

static void
member_stands_soon_after_its_start(void **state)
{
	struct node *n = start(5);

	(void)state;
	campaign_tick(n);
	assert_int_equal(stood, 0); /* The others may not be up yet. */
	assert_true(n->members->campaign_ms > n->now_ms);
	pass_time(n);
	assert_int_equal(stood, 1);
	pass_time(n);
	assert_int_equal(stood, 1); /* The core's own timer goes on. */
	end(n);
}

static void
member_that_has_heard_a_leader_does_not_stand(void **state)
{
	struct node *n = start(5);
	struct message m = {
		.type = MESSAGE_HEARTBEAT, .from = 2, .to = 1, .term = 1};
	struct event ev = {.type = EVENT_RECEIVE, .as.receive = &m};
	struct effects effects;

	(void)state;
	assert_int_equal(core_step(n->core, &ev, &effects), CORE_OK);
	pass_time(n);
	assert_int_equal(stood, 0);
	end(n);
}

static void
first_member_whose_vote_is_refused_stands_again(void **state)
{
	struct node *n = start(0);

	(void)state;
	pass_time(n);
	assert_true(hear_vote(n, 2, false, true));
	/* By one that has a leader, perhaps: it will be heard. */
	assert_false(hear_vote(n, 3, true, false));
	assert_int_equal(n->members->campaign_ms, 0);
	/* By one that stands as well. */
	assert_false(hear_vote(n, 3, false, false));
	pass_time(n);
	assert_int_equal(stood, 2);
	end(n);
}

/* So that a leader that is stopped waits for nobody else to take over. */
static void
voters_that_are_gone_are_known(void **state)
{
	struct node *n = start(0);

	(void)state;
	assert_true(contact_has_voter(n));
	contact_lost(n, 2, "refused");
	contact_lost(n, 1, "refused");
	assert_true(contact_has_voter(n));
	contact_lost(n, 3, "refused");
	assert_false(contact_has_voter(n));
	contact_found(n, 2);
	assert_true(contact_has_voter(n));
	end(n);
}

static void
request_from_before_a_comeback_does_not_count(void **state)
{
	struct node *n = start(0);

	(void)state;
	contact_failed(n, 2, 900, "timed out");
	assert_true(id_set_contains(&n->down, 2));
	contact_found(n, 2);
	n->now_ms += 500;
	contact_failed(n, 2, 950, "timed out");
	assert_false(id_set_contains(&n->down, 2));
	contact_failed(n, 3, 950, "timed out");
	assert_true(id_set_contains(&n->down, 3));
	/* An answer of a member that was not down is no comeback. */
	contact_found(n, 2);
	contact_failed(n, 2, 1100, "refused");
	assert_true(id_set_contains(&n->down, 2));
	end(n);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(member_stands_soon_after_its_start),
		cmocka_unit_test(member_that_has_heard_a_leader_does_not_stand),
		cmocka_unit_test(
			first_member_whose_vote_is_refused_stands_again),
		cmocka_unit_test(voters_that_are_gone_are_known),
		cmocka_unit_test(request_from_before_a_comeback_does_not_count),
	};

	return unit_run("bootstrap_campaign", tests, LEN(tests));
}
