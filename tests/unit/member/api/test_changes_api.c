/* test_changes_api.c - a request that waits for a handover.
 *
 * The member is alone. The replaced functions add a second voter, which takes
 * as long to take over as the test says. */

#include "unit.h"

#include "alone.h"
#include "member/leader/changes.h"

static bool is_transferring;

void __wrap_changes_now(const struct node *n, struct membership *now);
void __wrap_changes_up(const struct node *n, struct id_set *up);
bool __wrap_core_is_transferring(const struct core *c);
int __real_node_step(struct node *n, struct event *ev, struct step_extra *x);
int __wrap_node_step(struct node *n, struct event *ev, struct step_extra *x);

static const struct id_set both = {.count = 2, .ids = {1, 2}};

void
__wrap_changes_now(const struct node *n, struct membership *now)
{
	*now = (struct membership){.sets.voters = both,
				   .addresses = n->addresses};
}

void
__wrap_changes_up(const struct node *n, struct id_set *up)
{
	(void)n;
	*up = both;
}

bool
__wrap_core_is_transferring(const struct core *c)
{
	(void)c;
	return is_transferring;
}

int
__wrap_node_step(struct node *n, struct event *ev, struct step_extra *x)
{
	if (ev->type != EVENT_TRANSFER)
		return __real_node_step(n, ev, x);
	is_transferring = true;
	return CORE_OK;
}

static void
leader_sleeps_during_a_slow_handover(void **state)
{
	struct alone *f = *state;

	alone_say(&f->clients[0], "POST /v1/leader/transfer", "{\"to\":2}");
	alone_take_in(f);
	alone_wait_ms(f, 4 * f->node->settings.core.election_timeout_max_ms);
	assert_in_range(alone_count_busy(f), 0, 10);
	assert_int_equal(f->clients[0].got.len, 0);
	is_transferring = false;
	assert_int_equal(alone_hear(f, &f->clients[0]), 409);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			leader_sleeps_during_a_slow_handover, alone_setup,
			alone_teardown),
	};

	return unit_run("changes_api", tests, LEN(tests));
}
