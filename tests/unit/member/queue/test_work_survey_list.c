/* test_work_survey_list.c - a survey lists many records in steps. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "member/queue/work_survey_parts.h"
#include "records/group_key.h"
#include "records/holder.h"

/* More than a step walks through. */
#define MANY 70000

struct fixture {
	struct keys *keys;
	rk_index last;
	struct survey survey;
	struct listing listing;
};

static int
setup(void **state)
{
	static struct fixture f;

	f = (struct fixture){.keys = keys_new()};
	*state = &f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	list_close(&f->listing);
	survey_close(&f->survey);
	keys_free(f->keys);
	return 0;
}

/* Apply an entry whose key is `prefix` and the number. */
static void
apply(struct fixture *f, enum rk_entry_type type, const char *prefix,
      unsigned number)
{
	char key[64];
	const int len = snprintf(key, sizeof key, "%s%06u", prefix, number);
	const struct line line = {.index = ++f->last,
				  .type = type,
				  .key = {(const uint8_t *)key, (size_t)len}};

	keys_note(f->keys, &line);
}

static void
put_all(struct fixture *f, const char *prefix, unsigned from, unsigned to)
{
	for (; from < to; from++)
		apply(f, RK_ENTRY_DATA, prefix, from);
}

/* Do a step; the first one begins a listing. False: it was the last one. */
static bool
step(struct fixture *f)
{
	if (f->listing.stage == LISTING_DONE)
		f->listing = (struct listing){.stage = LISTING_FOLDER};
	survey_list(&f->survey, &f->listing, f->keys);
	return f->listing.stage != LISTING_DONE;
}

static unsigned
count_steps(struct fixture *f)
{
	unsigned steps = 1;

	while (step(f))
		steps++;
	return steps;
}

static void
usual_numbers_take_one_step(void **state)
{
	struct fixture *f = *state;

	put_all(f, "other/", 0, MANY);
	put_all(f, KEY_JOBS, 0, 1000);
	put_all(f, KEY_POSITIONS, 0, 100);
	put_all(f, "000007" KEY_FAILED, 0, 1000);
	put_all(f, KEY_LOCKS, 0, 1000);
	assert_int_equal(count_steps(f), 1);
	assert_int_equal(f->survey.jobs.count, 1000);
	assert_int_equal(f->survey.locks.count, 1000);
	assert_int_equal(f->survey.queue_count, 100);
}

static void
folder_has_the_newest_records_by_name(void **state)
{
	struct fixture *f = *state;
	const struct folder *jobs = &f->survey.jobs;

	put_all(f, KEY_JOBS, 0, MANY);
	put_all(f, KEY_JOBS, 5, 6);
	assert_true(count_steps(f) > 4);
	assert_true(jobs->is_truncated);
	assert_int_equal(jobs->count, LIMIT_WORK_RECORDS);
	assert_string_equal(jobs->records[0].name, "000005");
	assert_int_equal(jobs->records[1].entry.index,
			 MANY - LIMIT_WORK_RECORDS + 2);
	assert_string_equal(jobs->records[jobs->count - 1].name, "069999");
}

static void
newest_record_stays_while_old_ones_are_written_again(void **state)
{
	struct fixture *f = *state;
	const struct folder *jobs = &f->survey.jobs;
	unsigned steps = 0;

	put_all(f, KEY_JOBS, 0, MANY);
	for (; step(f); steps++)
		put_all(f, KEY_JOBS, 10 * steps, 10 * steps + 10);
	assert_int_equal(jobs->count, LIMIT_WORK_RECORDS);
	assert_string_equal(jobs->records[0].name, "000000");
	assert_string_equal(jobs->records[jobs->count - 1].name, "069999");
}

static void
folder_has_the_newest_if_all_are_written_again(void **state)
{
	struct fixture *f = *state;
	const struct folder *jobs = &f->survey.jobs;

	put_all(f, KEY_JOBS, 0, MANY);
	while (step(f))
		put_all(f, KEY_JOBS, 0, MANY);
	assert_int_equal(jobs->count, LIMIT_WORK_RECORDS);
	assert_string_equal(jobs->records[jobs->count - 1].name, "069999");
}

static void
groups_are_listed_once_while_they_get_positions(void **state)
{
	struct fixture *f = *state;
	const unsigned count = LIMIT_WORK_RECORDS / 2;
	unsigned steps = 0;

	put_all(f, KEY_JOBS, 0, 1000);
	put_all(f, KEY_SELECTIONS, 0, count);
	put_all(f, KEY_POSITIONS, 100, count + 1);
	while (step(f))
		put_all(f, KEY_POSITIONS, 0, 10 * ++steps);
	assert_true(steps > 0);
	assert_false(f->survey.groups.is_truncated);
	assert_int_equal(f->survey.queue_count, count + 1);
	assert_string_equal(f->survey.queues[7].name, "000007");
}

static void
too_many_groups_are_left_out(void **state)
{
	struct fixture *f = *state;

	put_all(f, KEY_POSITIONS, 0, LIMIT_WORK_RECORDS + 1);
	put_all(f, KEY_SELECTIONS, 0, 2);
	assert_true(count_steps(f) > 1);
	assert_int_equal(f->survey.queue_count, LIMIT_WORK_RECORDS);
	assert_true(f->survey.groups.is_truncated);
}

/* Each run writes its record, and then releases its lock. */
static void
run_that_ends_between_steps_is_not_lost(void **state)
{
	struct fixture *f = *state;
	const struct folder *jobs = &f->survey.jobs;
	const unsigned count = LIMIT_WORK_RECORDS;
	unsigned ended = 1, began = 0, i;

	put_all(f, KEY_JOBS, 0, count);
	put_all(f, KEY_RUNNING, 1, count);
	while (step(f)) {
		apply(f, RK_ENTRY_DATA, KEY_JOBS, count - ended);
		apply(f, RK_ENTRY_DELETE, KEY_RUNNING, count - ended++);
	}
	assert_false(jobs->records[0].run.is_locked);
	for (i = count - ended + 1; i < count; i++) {
		if (jobs->records[i].entry.index > count)
			continue;
		assert_true(jobs->records[i].run.is_locked);
		began++;
	}
	assert_true(began > 0);
}

static void
key_that_moves_during_a_walk_is_listed_once(void **state)
{
	struct fixture *f = *state;
	const struct folder *locks = &f->survey.locks;
	unsigned moves = 0;
	size_t i;

	put_all(f, KEY_LOCKS, 0, MANY);
	/* Its row goes to another key, and it gets a new last one. */
	while (step(f)) {
		apply(f, RK_ENTRY_DELETE, KEY_LOCKS, moves);
		apply(f, RK_ENTRY_DATA, "other/", moves);
		apply(f, RK_ENTRY_DATA, KEY_LOCKS, moves++);
		apply(f, RK_ENTRY_DATA, KEY_LOCKS, moves);
	}
	assert_in_range(locks->count, LIMIT_WORK_RECORDS - moves,
			LIMIT_WORK_RECORDS);
	for (i = 1; i < locks->count; i++)
		assert_true(strcmp(locks->records[i - 1].name,
				   locks->records[i].name) < 0);
}

static void
listing_goes_on_in_another_table(void **state)
{
	struct fixture *f = *state;

	put_all(f, KEY_JOBS, 0, MANY);
	assert_true(step(f));
	keys_free(f->keys);
	f->keys = keys_new();
	put_all(f, KEY_JOBS, MANY, MANY + 3);
	put_all(f, KEY_POSITIONS, 1, 2);
	count_steps(f);
	assert_int_equal(f->survey.queue_count, 1);
	assert_string_equal(f->survey.jobs.records[2].name, "070002");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(usual_numbers_take_one_step),
		TEST(folder_has_the_newest_records_by_name),
		TEST(newest_record_stays_while_old_ones_are_written_again),
		TEST(folder_has_the_newest_if_all_are_written_again),
		TEST(groups_are_listed_once_while_they_get_positions),
		TEST(too_many_groups_are_left_out),
		TEST(run_that_ends_between_steps_is_not_lost),
		TEST(key_that_moves_during_a_walk_is_listed_once),
		TEST(listing_goes_on_in_another_table),
	};

	return unit_run("work_survey_list", tests, LEN(tests));
}
