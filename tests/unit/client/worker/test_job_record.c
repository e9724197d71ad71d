/* test_job_record.c - the record of a job: its text, tries and waits. */

#include "unit.h"

#include <string.h>

#include "base/mem.h"
#include "client/worker/job_record.h"

static struct job_record
parsed(const char *text)
{
	const struct rk_key_value value = {
		.index = 9, .time_ms = 5000, .data = text, .len = strlen(text)};
	struct job_record r;

	job_record_parse(&r, &value);
	return r;
}

static void
record_is_written_as_it_was_read(void **state)
{
	static const char *const texts[] = {
		"status 7 failed=2 lost=1 stopped=3 retry=4 "
		"time=5\nw=6\nh\nk\nm",
		"signal 9 failed=1 lost=0 stopped=0 retry=0 time=5 wait=20 "
		"team=00000000000000ab spared\n\nh\n\n",
		"running 0 failed=0 lost=0 stopped=0 retry=4 time=5 "
		"spared\nw=6\n"
		"h\n\n"};
	char text[JOB_RECORD_BYTES];

	(void)state;
	for (size_t i = 0; i < LEN(texts); i++) {
		const struct job_record r = parsed(texts[i]);

		job_record_format(&r, text);
		assert_string_equal(text, texts[i]);
	}
}

static void
message_of_a_job_does_not_spare_it(void **state)
{
	(void)state;
	assert_false(parsed("status 1 failed=1 lost=0 stopped=0 retry=0 time=5"
			    "\n\nh\nk\nnone spared")
			     .is_spared);
}

static void
job_is_used_up_by_its_tries_unless_one_was_promised(void **state)
{
	struct job_record r = {.end = JOB_STATUS, .failed = 2};

	(void)state;
	assert_false(job_record_is_used_up(&r, 3));
	assert_true(job_record_is_used_up(&r, 2));
	r.wait_ms = 1;
	assert_false(job_record_is_used_up(&r, 1));
	/* The promised try was interrupted. */
	r = (struct job_record){.end = JOB_LOST, .failed = 2, .lost = 1};
	assert_false(job_record_is_used_up(&r, 1));
}

static void
job_is_used_up_by_lost_or_stopped_runs(void **state)
{
	const struct job_record lost = {.lost = JOB_LOST_MOST};
	const struct job_record stopped = {.stopped = JOB_STOPPED_MOST};

	(void)state;
	assert_true(job_record_is_used_up(&lost, 1000));
	assert_true(job_record_is_used_up(&stopped, 1000));
}

static void
backoff_doubles_with_up_to_a_quarter_more_until_its_limit(void **state)
{
	const struct rk_worker_options o = {.backoff_ms = 1000,
					    .backoff_most_ms = 5000};
	const struct rk_worker_options none = {.backoff_most_ms = 5000};

	(void)state;
	assert_int_equal(job_backoff_ms(&o, 1, 0), 1000);
	assert_int_equal(job_backoff_ms(&o, 1, 250), 1250);
	assert_int_equal(job_backoff_ms(&o, 1, 251), 1000);
	assert_int_equal(job_backoff_ms(&o, 3, 0), 4000);
	assert_int_equal(job_backoff_ms(&o, 1000, 7), 5000);
	assert_int_equal(job_backoff_ms(&none, 1, 7), 1);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(record_is_written_as_it_was_read),
		cmocka_unit_test(message_of_a_job_does_not_spare_it),
		cmocka_unit_test(
			job_is_used_up_by_its_tries_unless_one_was_promised),
		cmocka_unit_test(job_is_used_up_by_lost_or_stopped_runs),
		cmocka_unit_test(
			backoff_doubles_with_up_to_a_quarter_more_until_its_limit),
	};

	return unit_run("job_record", tests, LEN(tests));
}
