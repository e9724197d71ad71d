/* test_work_survey_queue.c - a survey adds up many rows in steps. */

#include "unit.h"

#include "base/mem.h"
#include "member/queue/work_survey_parts.h"

#define MANY 1000000
#define NOW  UINT64_C(1800000000000)
#define HOUR UINT64_C(3600000)

struct fixture {
	struct keys *keys;
	struct job_group *group;
	struct survey survey;
	struct queue *queue;
};

static int
setup(void **state)
{
	static char name[] = "g";
	static struct work_record record = {.name = name};
	static struct fixture f;

	f = (struct fixture){.keys = keys_new(),
			     .group = mem_alloc(1, sizeof *f.group + 1),
			     .survey.groups = {.records = &record, .count = 1}};
	f.group->head.next = 2 * MANY;
	survey_renew_queues(&f.survey);
	f.queue = &f.survey.queues[0];
	*state = &f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	survey_close_queues(&f->survey);
	job_rows_close(&f->group->rows);
	mem_free(f->group);
	keys_free(f->keys);
	return 0;
}

static void
put_waiting(struct fixture *f, rk_index job)
{
	job_rows_put(&f->group->rows,
		     (struct job_row){.job = job,
				      .record = job,
				      .due_ms = NOW + HOUR,
				      .first_ms = NOW - 4 * job,
				      .counts.failed = 3,
				      .state = RECORD_WAITING});
}

static void
put_failed(struct fixture *f, rk_index job, rk_index entry)
{
	job_rows_put(&f->group->rows, (struct job_row){.job = job,
						       .record = entry - 1,
						       .failed = entry,
						       .state = RECORD_FAILED});
}

/* False: it was the last step. */
static bool
step(struct fixture *f)
{
	size_t cost = 0;

	return !queue_copy(f->queue, f->group, f->keys, NOW, &cost);
}

static void
million_waiting_jobs_take_many_steps(void **state)
{
	struct fixture *f = *state;
	const struct row_sums *const sums = &f->queue->sums;
	unsigned steps = 1;

	for (rk_index job = 1; job <= MANY; job++)
		put_waiting(f, job);
	f->group->head.ok_began_ms = NOW - 4 * 100;
	while (step(f))
		steps++;
	assert_true(steps > 50);
	assert_int_equal(f->queue->waiting, MANY);
	assert_int_equal(f->queue->job_count, SURVEY_WAITING_ROWS);
	assert_int_equal(sums->retried, MANY);
	assert_int_equal(sums->newly_retried, 99);
	assert_int_equal(sums->long_retried, MANY - HOUR / 4 + 1);
	assert_int_equal(sums->waiting_ms, NOW - 4 * MANY);
	assert_int_equal(sums->ready_ms, SURVEY_UNKNOWN);
}

static void
job_that_is_set_aside_between_steps_is_counted_once(void **state)
{
	struct fixture *f = *state;
	rk_index low = 1, high = MANY / 10, entry = MANY;

	for (rk_index job = low; job <= high; job++)
		put_waiting(f, job);
	while (step(f)) {
		put_failed(f, low++, entry += 2);
		put_failed(f, high--, entry += 2);
	}
	assert_int_equal(f->queue->failed, 2 * (low - 1));
	assert_int_equal(f->queue->failed + f->queue->waiting, MANY / 10);
}

static void
newest_failed_job_need_not_be_the_last(void **state)
{
	struct fixture *f = *state;

	put_failed(f, 1, 20);
	put_failed(f, 2, 30);
	put_failed(f, 3, 10);
	assert_false(step(f));
	assert_int_equal(f->queue->failure.index, 2);
}

static void
limit_of_keys_blocks_only_new_jobs(void **state)
{
	struct fixture *f = *state;
	struct queue_case c;

	put_waiting(f, 1);
	assert_false(step(f));
	f->survey.is_full = f->queue->has_selection = true;
	assert_int_equal(
		facts_examine(&f->survey, f->queue, NOW).findings.count, 0);
	f->queue->rest = (struct backlog){.count = 1, .oldest_ms = NOW};
	c = facts_examine(&f->survey, f->queue, NOW);
	assert_int_equal(c.findings.items[0].kind, FINDING_BLOCKED);
	assert_true(c.facts.is_blocked);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(million_waiting_jobs_take_many_steps),
		TEST(job_that_is_set_aside_between_steps_is_counted_once),
		TEST(newest_failed_job_need_not_be_the_last),
		TEST(limit_of_keys_blocks_only_new_jobs),
	};

	return unit_run("work_survey_queue", tests, LEN(tests));
}
