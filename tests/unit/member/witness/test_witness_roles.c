/* test_witness_roles.c - what a leader knows of a witness, and whom it lets
 * lead. */

#include "unit.h"

#include "core/configuration.h"
#include "lone.h"
#include "member/node/node.h"

#define ONE "0123456789abcdef"
#define TWO "fedcba9876543210"

/* Member 1 leads. Only member 2 has confirmed its entries. */
static struct node *
leader(struct lone *l)
{
	struct node *n = mem_alloc(1, sizeof *n);

	lone_lead_on(l);
	n->self.id = 1;
	n->self.incarnation = ONE;
	n->core = l->core;
	n->settings.core = l->settings;
	n->now_ms = l->now_ms;
	assert_true(addresses_set(&n->addresses, 1, "http://h:1"));
	assert_true(addresses_set(&n->addresses, 2, "http://h:2"));
	assert_true(addresses_set(&n->addresses, 3, "http://h:3"));
	return n;
}

static void
hear_witness(struct node *n, rk_id from)
{
	roles_heard(n, &(struct peer_message){.message.from = from,
					      .incarnation = TWO,
					      .is_witness = true});
}

static void
role_belongs_to_an_incarnation(void **state)
{
	struct node *n = leader(*state);
	struct addresses a = n->addresses;

	hear_witness(n, 2);
	assert_true(witness_is_self(n, 2));
	assert_false(witness_is_self(n, 3));
	addresses_set_incarnation(&a, 2, TWO);
	roles_record(n, &a);
	assert_true(addresses_member(&a, 2)->witness);
	/* A data member has taken its id. */
	addresses_set_incarnation(&n->addresses, 2, ONE);
	assert_false(witness_is_self(n, 2));
	roles_record(n, &n->addresses);
	assert_false(addresses_member(&n->addresses, 2)->witness);
	mem_free(n);
}

static void
witness_is_no_successor(void **state)
{
	struct node *n = leader(*state);

	assert_int_equal(space_successor(n), 0);
	n->disk.full = true;
	assert_int_equal(space_handover_target(n), 2);
	hear_witness(n, 2);
	assert_int_equal(space_handover_target(n), 0);
	assert_int_equal(space_successor(n), 3);
	id_set_add(&n->down, 3);
	assert_int_equal(space_successor(n), 1);
	mem_free(n);
}

static void
witness_has_no_state_to_save(void **state)
{
	struct node *n = leader(*state);

	n->self.saved = 500;
	addresses_set_witness(&n->addresses, 3, true);
	states_heard(n,
		     &(struct peer_message){.message.from = 2, .saved = 100});
	assert_true(states_are_known(n));
	assert_int_equal(states_saved(n), 100);
	mem_free(n);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, lone_setup, lone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(role_belongs_to_an_incarnation),
		TEST(witness_is_no_successor),
		TEST(witness_has_no_state_to_save),
	};

	return unit_run("witness_roles", tests, LEN(tests));
}
