/* test_space.c - what a member decides when disks are full.
 *
 * Member 1 of three leads, by a real core; what it would have the core do is
 * kept here by the linker (-Wl,--wrap; see tests.mk). */

#include "unit.h"

#include "entry/line.h"
#include "lone.h"
#include "member/leader/changes.h"
#include "member/leader/proposals_parts.h"

struct fixture {
	struct lone lone;
	struct node node;
	char why[256];
};

/* To whom leadership was handed; the wrapper has no other place for it. */
static rk_id heir;

int __wrap_node_step(struct node *n, struct event *ev,
		     struct step_extra *given);

int
__wrap_node_step(struct node *n, struct event *ev, struct step_extra *given)
{
	(void)n;
	(void)given;
	assert_int_equal(ev->type, EVENT_TRANSFER);
	heir = ev->as.transfer_to;
	return CORE_OK;
}

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);

	lone_init(&f->lone, 123);
	lone_start(&f->lone);
	lone_lead_on(&f->lone); /* 3 lacks what is committed. */
	f->node.core = f->lone.core;
	f->node.self.id = 1;
	f->node.settings.core = f->lone.settings;
	f->node.now_ms = 1000;
	heir = 0;
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	lone_close(&f->lone);
	mem_free(f);
	return 0;
}

static void
entries_are_refused_while_no_majority_could_store_them(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	assert_false(space_refuses(n, f->why));
	space_heard(n, 2, true);
	assert_false(space_refuses(n, f->why));
	space_heard(n, 3, true);
	assert_true(space_refuses(n, f->why));
	assert_string_equal(f->why, "members 2, 3: disk full");
	space_heard(n, 2, false);
	assert_false(space_refuses(n, f->why));
	n->down = (struct id_set){.count = 1, .ids = {2}};
	assert_true(space_refuses(n, f->why));
	assert_string_equal(f->why, "member 3: disk full");
}

static void
entries_are_refused_while_the_leaders_own_disk_is_full(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	space_note(n, &n->disk.full, true, "no space");
	assert_true(n->self.is_full);
	assert_true(space_refuses(n, f->why));
	assert_string_equal(f->why, "member 1: disk full");
	/* The log has space again, but not what is applied. */
	space_note(n, &n->apply.is_unwritten, true, "no space");
	space_note(n, &n->disk.full, false, nullptr);
	assert_true(space_refuses(n, f->why));
	/* Nor is there room for the snapshot that this member needs. */
	space_note(n, &n->apply.is_unreceived, true, "no space");
	space_note(n, &n->apply.is_unwritten, false, nullptr);
	assert_true(n->self.is_full);
	space_note(n, &n->apply.is_unreceived, false, nullptr);
	assert_false(n->self.is_full);
	assert_false(space_refuses(n, f->why));
}

static void
disk_of_a_member_that_was_removed_is_nobodys_concern(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	space_heard(n, 4, true);
	n->down = (struct id_set){.count = 2, .ids = {2, 3}};
	assert_false(space_refuses(n, f->why));
}

/* Those that had asked it are told why it does not lead any more. */
static void
deposed_leader_still_names_full_disks(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	space_note(n, &n->disk.full, true, "no space");
	space_heard(n, 3, true);
	lone_heartbeat(&f->lone, 2, core_term(n->core) + 1, 0);
	assert_false(space_refuses(n, f->why));
	assert_true(space_is_short(n, f->why));
	assert_string_equal(f->why, "members 1, 3: disk full");
}

static void
heir_has_space_and_all_that_is_committed(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	assert_int_equal(space_handover_target(n), 0); /* There is space. */
	space_note(n, &n->disk.full, true, "no space");
	assert_int_equal(space_handover_target(n), 2);
	space_heard(n, 2, true);
	assert_int_equal(space_handover_target(n), 0);
	lone_ack(&f->lone, 3);
	assert_int_equal(space_handover_target(n), 3);
}

static void
clients_entries_wait_for_a_member_with_space(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	space_note(n, &n->disk.full, true, "no space");
	assert_true(space_may_come(n, 0));
	space_heard(n, 2, true); /* Nobody has space. */
	assert_false(space_may_come(n, n->now_ms));
	space_heard(n, 2, false);
	n->ending.is_stopping = true;
	assert_false(space_may_come(n, n->now_ms));
}

static void
clients_entries_wait_until_others_could_say_that_they_have_space(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;
	uint64_t came_ms = n->now_ms;

	space_heard(n, 2, true);
	space_heard(n, 3, true);
	assert_true(space_refuses(n, f->why));
	assert_true(space_may_come(n, came_ms));
	n->now_ms += 3 * n->settings.core.heartbeat_interval_ms;
	assert_false(space_may_come(n, came_ms));
}

/* Nobody else says to whom. */
static void
whoever_succeeds_a_leader_has_space(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;
	struct change c = {
		.before.sets.voters = {.count = 3, .ids = {1, 2, 3}},
		.after.sets.voters = {.count = 2, .ids = {2, 3}},
	};

	lone_ack(&f->lone, 3);
	n->now_ms = f->lone.now_ms;
	assert_int_equal(space_successor(n), 0);
	assert_true(changes_handover_to_stay(n, &c));
	assert_int_equal(heir, 2);
	space_heard(n, 2, true);
	assert_int_equal(space_successor(n), 3);
	c.has_handed_over = false;
	assert_true(changes_handover_to_stay(n, &c));
	assert_int_equal(heir, 3);
	space_heard(n, 3, true);
	assert_int_equal(space_successor(n), 0);
	c.has_handed_over = false;
	assert_false(changes_handover_to_stay(n, &c));
}

static void
leader_without_space_hands_over_once_all_have_been_heard(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	space_note(n, &n->disk.full, true, "no space");
	space_tick(n);
	n->now_ms += 3 * f->lone.settings.heartbeat_interval_ms - 1;
	space_tick(n);
	assert_int_equal(heir, 0);
	n->now_ms++;
	space_tick(n);
	assert_int_equal(heir, 2);
	heir = 0;
	n->now_ms++;
	space_tick(n);
	assert_int_equal(heir, 0); /* Not again at once. */
}

/* However long all disks have been full. */
static void
first_member_to_have_space_again_is_given_the_lead(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;
	int i;

	space_heard(n, 2, true);
	space_heard(n, 3, true);
	space_note(n, &n->disk.full, true, "no space");
	for (i = 0; i < 1000; i++) {
		n->now_ms += 3600;
		space_tick(n);
	}
	assert_int_equal(heir, 0);
	space_heard(n, 2, false);
	n->now_ms += 900;
	space_tick(n);
	assert_int_equal(heir, 0); /* The leader may soon have some, too. */
	n->now_ms += 100;
	space_tick(n);
	assert_int_equal(heir, 2);
}

/* Elected again and again, leaders leave several behind one another. */
static void
first_entries_of_leaders_have_room_of_their_own(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;
	struct log_end last = core_last(n->core);
	struct term_run run = {.term = last.term + 1, .count = 2};
	struct rk_entry entry = {.term = run.term, .type = RK_ENTRY_NOOP};
	struct bytes lines = {};
	uint32_t sizes[2];
	struct message m = {.type = MESSAGE_APPEND,
			    .as.append = {.prev = last,
					  .runs = &run,
					  .run_count = 1,
					  .count = 2,
					  .sizes = sizes}};
	size_t i;

	for (i = 0; i < LEN(sizes); i++) {
		size_t before = lines.len;

		entry.index = last.index + 1 + i;
		line_encode(&lines, &entry);
		sizes[i] = (uint32_t)(lines.len - before);
	}
	space_note(n, &n->disk.full, true, "no space");
	n->disk.room = 0;
	assert_false(space_refuse_append(
		n, nullptr, &m, (struct slice){lines.data, lines.len}));
	bytes_close(&lines);
}

/* Though it is on this member's own disk. */
static void
requests_wait_while_others_have_much_to_store(void **state)
{
	struct fixture *f = *state;
	struct proposal w = {.bytes = 2U << 20};
	uint32_t size = 6U << 20;
	struct event ev = {.type = EVENT_PROPOSE,
			   .as.propose = {.count = 1, .sizes = &size}};

	assert_false(proposal_awaits_space(&f->node, &w));
	assert_int_equal(lone_step(&f->lone, ev), CORE_OK);
	lone_persist(&f->lone);
	assert_true(proposal_awaits_space(&f->node, &w));
	lone_ack(&f->lone, 2);
	assert_false(proposal_awaits_space(&f->node, &w));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(entries_are_refused_while_no_majority_could_store_them),
		TEST(entries_are_refused_while_the_leaders_own_disk_is_full),
		TEST(disk_of_a_member_that_was_removed_is_nobodys_concern),
		TEST(deposed_leader_still_names_full_disks),
		TEST(heir_has_space_and_all_that_is_committed),
		TEST(clients_entries_wait_for_a_member_with_space),
		TEST(clients_entries_wait_until_others_could_say_that_they_have_space),
		TEST(whoever_succeeds_a_leader_has_space),
		TEST(leader_without_space_hands_over_once_all_have_been_heard),
		TEST(first_member_to_have_space_again_is_given_the_lead),
		TEST(first_entries_of_leaders_have_room_of_their_own),
		TEST(requests_wait_while_others_have_much_to_store),
	};

	return unit_run("space", tests, LEN(tests));
}
