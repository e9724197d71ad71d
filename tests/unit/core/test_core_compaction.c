/* test_core_compaction.c - when a snapshot is taken, and how much log it lets
 * go. */

#include "unit.h"

#include "lone.h"

static const struct log_end none = {0, 0};

static struct core_status
status_of(const struct core *c)
{
	struct core_status status;

	core_status(c, &status);
	return status;
}

static void
snapshot_is_asked_for_by_the_number_of_applied_entries(void **state)
{
	struct lone *l = *state;

	core_free(l->core);
	l->settings.snapshot_logs_since_last = 3;
	l->settings.trailing_entries = 0;
	lone_start(l);
	lone_append(l, 2, 1, none, "11111111", 8);
	assert_false(l->effects.snapshot_take);
	lone_apply(l, 2);
	assert_false(l->effects.snapshot_take);
	lone_apply(l, 3);
	assert_true(l->effects.snapshot_take);
	lone_apply(l, 4); /* It is being taken. */
	assert_false(l->effects.snapshot_take);
	lone_take_snapshot(l);
	assert_int_equal(status_of(l->core).snapshot.last.index, 4);
	assert_int_equal(l->effects.compact.index, 4);
	lone_apply(l, 7);
	assert_true(l->effects.snapshot_take);
	lone_apply(l, 8);
	assert_false(l->effects.snapshot_take);
}

static void
fault_l18_snapshot_that_never_came_is_asked_for_again(void **state)
{
	struct lone *l = *state;

	core_free(l->core);
	l->settings.snapshot_logs_since_last = 2;
	lone_start(l);
	lone_append(l, 2, 1, none, "11111111", 8);
	lone_apply(l, 2);
	assert_true(l->effects.snapshot_take);
	lone_apply(l, 3);
	assert_false(l->effects.snapshot_take);
	lone_apply(l, 4);
	assert_true(l->effects.snapshot_take);
}

static void
trailing_entries_stay_behind_a_snapshot(void **state)
{
	struct lone *l = *state;

	core_free(l->core);
	l->settings.trailing_entries = 3;
	lone_start(l);
	lone_append(l, 2, 1, none, "11111111", 8);
	lone_apply(l, 2);
	lone_take_snapshot(l);
	assert_int_equal(l->effects.compact.index, 0);
	lone_apply(l, 8);
	lone_take_snapshot(l);
	assert_int_equal(l->effects.compact.index, 5);
	assert_int_equal(l->effects.compact.term, 1);
	lone_step(l, (struct event){.type = EVENT_COMPACTED,
				    .as.compacted = {5, 1}});
	assert_int_equal(status_of(l->core).first, 6);
	assert_int_equal(core_term_at(l->core, 5), 1);
	assert_int_equal(core_term_at(l->core, 4), 0);
}

/* Entries may be large: a log that was cut by their number alone would be read
 * for minutes at a start. */
static void
log_is_bounded_by_bytes_as_well(void **state)
{
	struct lone *l = *state;

	core_free(l->core);
	l->settings.snapshot_bytes_since_last = 300;
	l->settings.trailing_bytes = 200;
	l->sizes[0] = l->sizes[1] = l->sizes[2] = l->sizes[3] = 100;
	lone_start(l);
	lone_append(l, 2, 1, none, "1111111", 7);
	lone_apply(l, 2);
	assert_false(l->effects.snapshot_take);
	lone_apply(l, 3);
	assert_true(l->effects.snapshot_take);
	lone_apply(l, 4);
	assert_false(l->effects.snapshot_take);
	lone_take_snapshot(l);
	assert_int_equal(l->effects.compact.index, 2);
	lone_apply(l, 7);
	assert_false(l->effects.snapshot_take);
	lone_take_snapshot(l);
	assert_int_equal(l->effects.compact.index, 0);
}

static void
s10_log_behind_the_snapshot_is_not_compacted(void **state)
{
	struct lone *l = *state;

	core_free(l->core);
	l->settings.trailing_entries = 0;
	lone_start(l);
	lone_append(l, 2, 1, none, "11111111", 8);
	lone_apply(l, 8);
	/* It was begun at 4, and more was applied meanwhile. */
	lone_step(l, (struct event){.type = EVENT_SNAPSHOT_TAKEN,
				    .as.snapshot_taken.last = {4, 1}});
	assert_int_equal(l->effects.compact.index, 4);
	assert_int_equal(lone_step(l, (struct event){.type = EVENT_COMPACTED,
						     .as.compacted = {5, 1}}),
			 CORE_INVALID);
}

/* Each compaction costs the store a walk, so one that waits for a peer goes on
 * only when that has got some way. */
static void
s5_log_is_let_go_in_steps_behind_a_slow_peer(void **state)
{
	struct lone *l = *state;
	rk_index first;

	core_free(l->core);
	l->settings.trailing_entries = 3000;
	l->settings.max_payload_entries = 400;
	l->settings.max_inflight_requests = 1;
	l->start.hard_state.term = 1;
	l->runs[0] = (struct term_run){1, 6000};
	l->start.runs = l->runs;
	l->start.run_count = 1;
	l->start.commit = l->start.applied = 6000;
	lone_start(l);
	lone_lead(l);
	/* It ends at 1500. */
	lone_receive(l,
		     (struct message){.type = MESSAGE_APPEND_REPLY,
				      .from = 2,
				      .term = 2,
				      .stream = l->appends[2].stream,
				      .request = l->appends[2].request,
				      .as.append_reply.conflict = {1501, 0}});
	lone_ack(l, 2);
	lone_take_snapshot(l);
	first = l->effects.compact.index;
	assert_in_range(first, 1500, 1501);
	lone_ack(l, 2);
	lone_pass(l, 1);
	assert_int_equal(l->effects.compact.index, 0);
	while (l->effects.compact.index == 0) {
		lone_ack(l, 2);
		lone_pass(l, 1);
	}
	assert_in_range(l->effects.compact.index, first + 1024, 3000);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, lone_setup, lone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(snapshot_is_asked_for_by_the_number_of_applied_entries),
		TEST(fault_l18_snapshot_that_never_came_is_asked_for_again),
		TEST(trailing_entries_stay_behind_a_snapshot),
		TEST(log_is_bounded_by_bytes_as_well),
		TEST(s10_log_behind_the_snapshot_is_not_compacted),
		TEST(s5_log_is_let_go_in_steps_behind_a_slow_peer),
	};

	return unit_run("core_compaction", tests, LEN(tests));
}
