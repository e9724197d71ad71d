/* test_position_step.c - steps change a position once, and lose no job. */

#include "unit.h"

#include <string.h>

#include "records/position_step.h"

#define WORKER 9

static struct position position;

static void
parse(const char *text)
{
	assert_true(position_parse(&position, text, strlen(text)));
}

static void
assert_position(const char *wanted)
{
	static char text[POSITION_BYTES];

	position_format(&position, text);
	assert_string_equal(text, wanted);
}

/* Apply a step as if each entry before `end` were a job. */
static bool
apply(const struct position_step *s, rk_index end)
{
	bool has_changed = position_step_release(&position, s);
	struct position_jobs jobs = {.searched = end};
	struct position_range where;

	assert_true(position_step_is_valid(s));
	if (!position_step_wants(&position, s, &where))
		return has_changed;
	if (where.to != 0)
		end = where.to + 1;
	if (where.from < end) {
		jobs.first = where.from;
		jobs.last = (where.from + s->take < end ? where.from + s->take
							: end) -
			    1;
	}
	assert_true(
		position_step_take(&position, s, where, jobs, &has_changed));
	return has_changed;
}

static void
step_that_is_repeated_changes_nothing(void **state)
{
	const struct position_step s = {
		.worker = WORKER, .old = {10, 20, WORKER}, .take = 5};

	(void)state;
	parse("10 next=31 10:20@9 21:30@8");
	assert_true(apply(&s, 100));
	assert_false(apply(&s, 100));
	assert_position("21 next=36 21:30@8 31:35@9");
}

static void
late_cut_leaves_a_part_that_was_taken_again(void **state)
{
	const struct position_step cut = {
		.worker = WORKER,
		.old = {10, 20, WORKER},
		.parts = {{12, 12, WORKER}, {13, 20, POSITION_UNSTARTED}},
		.part_count = 2};
	const struct position_step next = {
		.worker = WORKER, .old = {12, 12, WORKER}, .take = 4};

	(void)state;
	parse("10 next=21 10:20@9");
	assert_true(apply(&cut, 100));
	assert_true(apply(&next, 100));
	assert_false(apply(&cut, 100));
	assert_position("13 next=21 13:16@9 17:20@1");
}

static void
takeover_gets_no_fresh_jobs(void **state)
{
	struct position_step s = {
		.worker = WORKER, .take = 1, .takes_over = true, .former = 7};

	(void)state;
	parse("10 next=31 10:20@8 21:30@1");
	assert_false(apply(&s, 100));
	s.former = 8;
	assert_true(apply(&s, 100));
	assert_position("10 next=31 10:10@9 11:20@8 21:30@1");
}

static void
full_position_splits_no_range(void **state)
{
	const struct position_step take = {.worker = WORKER, .take = 1};
	struct position_step give = {
		.worker = WORKER,
		.old = {10, 20, WORKER},
		.parts = {{10, 10, WORKER}, {11, 20, POSITION_UNSTARTED}},
		.part_count = 2};
	rk_index i;

	(void)state;
	parse("10 next=5000 10:20@1");
	for (i = 100; position.count < POSITION_RANGES; i++)
		position_add(&position, (struct position_range){i, i, i});
	assert_true(apply(&take, 6000));
	assert_int_equal(position_find(&position, WORKER)->to, 20);
	assert_false(apply(&give, 6000));
	give.parts[0].worker = 0;
	assert_true(apply(&give, 6000));
	assert_int_equal(position_find(&position, 0)->to, 20);
	assert_null(position_find(&position, WORKER));
}

static void
idle_position_moves_only_after_many_entries(void **state)
{
	struct position_step s = {.worker = WORKER, .take = 1};

	(void)state;
	parse("10 next=10");
	s.seen = 9 + POSITION_IDLE_ENTRIES;
	assert_false(apply(&s, s.seen));
	s.seen++;
	assert_true(apply(&s, s.seen));
	assert_position("1010 next=1010");
}

static void
unstarted_jobs_are_lost_although_the_group_has_workers(void **state)
{
	(void)state;
	parse("10 next=21 10:20@1");
	assert_int_equal(position_loss(&position, 21, true),
			 POSITION_LOSS_CERTAIN);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(step_that_is_repeated_changes_nothing),
		cmocka_unit_test(late_cut_leaves_a_part_that_was_taken_again),
		cmocka_unit_test(takeover_gets_no_fresh_jobs),
		cmocka_unit_test(full_position_splits_no_range),
		cmocka_unit_test(idle_position_moves_only_after_many_entries),
		cmocka_unit_test(
			unstarted_jobs_are_lost_although_the_group_has_workers),
	};

	return unit_run("position_step", tests, LEN(tests));
}
