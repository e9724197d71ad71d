/* test_judge.c - the judge finds each violation, and no other.
 *
 * Each test writes down what is said to have been done. Work 1 is a lock, 2 is
 * to be done once in a period, and 3 is a group with a single worker. */

#include "../../unit/support/unit.h"

#include "judge.h"

enum { LOCK = 1, ONCE, EACH };

struct fixture {
	struct work works[WORKS];
	struct events events;
	unsigned found[VIOLATION_COUNT];
};

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);

	f->works[0] = (struct work){.kind = WORK_LOCK};
	f->works[1] = (struct work){.kind = WORK_ONCE, .tries = 2};
	f->works[2] =
		(struct work){.kind = WORK_EACH, .tries = 2, .key = JOB_KEYS};
	for (size_t i = 0; i < WORKS; i++) {
		f->works[i].number = i + 1;
		f->works[i].hosts = HOSTS;
		f->works[i].copies = 1;
	}
	f->works[2].hosts = 1;
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	events_close(&f->events);
	mem_free(f);
	return 0;
}

/* ---- what was done ---- */

static void
add(struct fixture *f, struct event e)
{
	events_add(&f->events, &e);
}

static void
add_jobs(struct fixture *f, uint64_t from, uint64_t to)
{
	for (; from <= to; from++) {
		add(f, (struct event){.what = EVENT_ADDING, .job = from});
		add(f, (struct event){.what = EVENT_ADDED, .job = from});
	}
}

/* A command tells this. `fence` also names its host, program and run. */
static void
tell(struct fixture *f, enum what what, uint64_t work, uint64_t fence,
     uint64_t job, uint64_t status)
{
	add(f, (struct event){.what = what,
			      .work = work,
			      .host = fence % HOSTS + 1,
			      .launch = fence,
			      .fence = fence,
			      .run = what == EVENT_EXIT ? 0 : 100 * fence + job,
			      .job = job,
			      .status = status});
}

static void
run(struct fixture *f, uint64_t work, uint64_t fence, uint64_t job,
    uint64_t status)
{
	tell(f, EVENT_BEGIN, work, fence, job, 0);
	tell(f, EVENT_STEP, work, fence, job, 0);
	tell(f, EVENT_END, work, fence, job, status);
}

/* raft-once got its lock by the entry `index` at `ms`. */
static void
lock_at(struct fixture *f, uint64_t index, uint64_t ms)
{
	add(f, (struct event){.what = EVENT_LOCKED,
			      .work = ONCE,
			      .fence = index,
			      .ms = ms});
}

/* It recorded by the entry `index` how the run since `ms` has ended. */
static void
record(struct fixture *f, uint64_t index, uint64_t ms, uint64_t status,
       uint64_t try)
{
	struct told told = {.ok_ms = status == TOLD_DONE ? ms : 0,
			    .written_ms = ms};

	if (!f->works[1].is_for_ever) {
		told.every_ms = PERIOD_MS;
		told.due_ms = ms + PERIOD_MS;
		told.late_ms = ms + PERIOD_MS * 3 / 2;
	}
	add(f, (struct event){.what = EVENT_TOLD,
			      .told = told,
			      .work = ONCE,
			      .fence = index,
			      .status = status,
			      .run = try,
			      .ms = ms});
}

/* ---- what is found ---- */

static void
on_violation(void *user, enum violation v, const char *text)
{
	struct fixture *f = user;

	(void)text;
	f->found[v]++;
}

/* Just this one, once; VIOLATION_COUNT: none. */
static void
expect(struct fixture *f, enum violation expected)
{
	int v;

	judge(&f->events, f->works, on_violation, f);
	for (v = 0; v < VIOLATION_COUNT; v++) {
		if (f->found[v] != (v == (int)expected))
			fail_msg("%s: found %u times",
				 violation_name((enum violation)v),
				 f->found[v]);
	}
}

static unsigned
count_found(struct fixture *f, enum violation v)
{
	f->found[v] = 0;
	judge(&f->events, f->works, on_violation, f);
	return f->found[v];
}

#define NOTHING VIOLATION_COUNT

static void
work_as_promised_is_accepted(void **state)
{
	struct fixture *f = *state;

	add_jobs(f, 1, 3);
	run(f, LOCK, 10, 0, 0);
	run(f, ONCE, 11, 0, 1);
	run(f, EACH, 12, 1, 0);
	run(f, ONCE, 13, 0, 0);
	run(f, EACH, 12, 2, 0);
	add(f, (struct event){.what = EVENT_HEALED, .ms = 0});
	run(f, LOCK, 14, 0, 0);
	run(f, EACH, 12, 3, 0);
	run(f, ONCE, 20, 0, 0);
	lock_at(f, 11, 1000);
	record(f, 12, 1000, TOLD_FAILED, 1);
	lock_at(f, 13, 1500);
	record(f, 15, 1000, TOLD_DONE, 2);
	lock_at(f, 20, 1000 + PERIOD_MS / 2);
	expect(f, NOTHING);
}

/* ---- two at a time ---- */

/* The holder of a slot takes more steps than a busy machine explains. */
static void
take_steps(struct fixture *f, uint64_t fence, uint64_t slot)
{
	for (unsigned i = 0; i <= STEPS_MOST; i++)
		tell(f, EVENT_STEP, LOCK, fence, slot, 0);
}

/* A command with the lock 10 goes on after another has it. */
static void
go_on(struct fixture *f, uint64_t work, uint64_t job, unsigned steps)
{
	tell(f, EVENT_BEGIN, work, 10, job, 0);
	run(f, work, 11, job, 0);
	while (steps-- > 0)
		tell(f, EVENT_STEP, work, 10, job, 0);
}

static void
lock_with_two_holders_is_found(void **state)
{
	go_on(*state, LOCK, 0, STEPS_MOST + 1);
	expect(*state, VIOLATION_TOGETHER);
}

static void
job_done_by_two_workers_at_a_time_is_found(void **state)
{
	add_jobs(*state, 1, 1);
	go_on(*state, EACH, 1, STEPS_MOST + 1);
	expect(*state, VIOLATION_TOGETHER);
}

static void
command_of_a_frozen_host_may_take_its_last_steps(void **state)
{
	go_on(*state, LOCK, 0, STEPS_MOST);
	expect(*state, NOTHING);
}

static void
write_after_the_next_holder_is_found(void **state)
{
	struct fixture *f = *state;

	go_on(f, LOCK, 0, 1);
	add(f, (struct event){.what = EVENT_WROTE, .work = LOCK, .run = 1100});
	add(f, (struct event){.what = EVENT_WROTE, .work = LOCK, .run = 1000});
	expect(f, VIOLATION_WROTE);
}

static void
two_holders_of_a_slot_and_a_slot_too_many_are_found(void **state)
{
	struct fixture *f = *state;

	f->works[0].holders = 2;
	tell(f, EVENT_BEGIN, LOCK, 10, 0, 0);
	tell(f, EVENT_BEGIN, LOCK, 11, 1, 0);
	take_steps(f, 10, 0);
	assert_int_equal(count_found(f, VIOLATION_TOGETHER), 0);
	tell(f, EVENT_BEGIN, LOCK, 12, 1, 0);
	take_steps(f, 11, 1);
	assert_int_equal(count_found(f, VIOLATION_TOGETHER), 1);
	tell(f, EVENT_BEGIN, LOCK, 13, 2, 0);
	assert_int_equal(count_found(f, VIOLATION_TOGETHER), 2);
}

static void
cleanup_that_is_early_repeated_or_missing_is_found(void **state)
{
	struct fixture *f = *state;

	f->works[0].has_after = true;
	run(f, LOCK, 10, 0, 0);
	tell(f, EVENT_CLEANED, LOCK, 10, 0, 0);
	tell(f, EVENT_BEGIN, LOCK, 11, 0, 0);
	take_steps(f, 11, 0);
	assert_int_equal(count_found(f, VIOLATION_CLEANUP), 0);
	tell(f, EVENT_STEP, LOCK, 10, 0, 0);
	tell(f, EVENT_CLEANED, LOCK, 10, 0, 0);
	assert_int_equal(count_found(f, VIOLATION_CLEANUP), 2);
	tell(f, EVENT_BEGIN, LOCK, 12, 0, 0);
	take_steps(f, 12, 0);
	assert_int_equal(count_found(f, VIOLATION_CLEANUP), 3);
	add(f, (struct event){.what = EVENT_HALTED, .host = 11 % HOSTS + 1});
	assert_int_equal(count_found(f, VIOLATION_CLEANUP), 3);

	/* A holder whose host is halted in time owes nothing. */
	add(f, (struct event){.what = EVENT_HALTED, .host = 12 % HOSTS + 1});
	tell(f, EVENT_BEGIN, LOCK, 13, 0, 0);
	take_steps(f, 13, 0);
	assert_int_equal(count_found(f, VIOLATION_CLEANUP), 3);
}

static void
two_runs_with_one_lock_are_found(void **state)
{
	run(*state, LOCK, 10, 0, 1);
	run(*state, LOCK, 10, 0, 0);
	expect(*state, VIOLATION_REPEATED);
}

/* ---- once ---- */

static void
second_run_in_a_period_is_found(void **state)
{
	struct fixture *f = *state;

	run(f, ONCE, 10, 0, 0);
	run(f, ONCE, 20, 0, 0);
	lock_at(f, 10, 1000);
	record(f, 11, 1000, TOLD_DONE, 1);
	lock_at(f, 20, 1000 + PERIOD_MS / 2 - 1);
	expect(f, VIOLATION_REPEATED);
}

static void
record_from_the_future_ends_no_period(void **state)
{
	struct fixture *f = *state;

	run(f, ONCE, 10, 0, 0);
	run(f, ONCE, 20, 0, 0);
	lock_at(f, 10, 1000 + PERIOD_MS);
	record(f, 11, 1000 + PERIOD_MS, TOLD_DONE, 1);
	lock_at(f, 20, 1000);
	expect(f, NOTHING);
}

static void
forced_run_may_be_the_second_in_a_period(void **state)
{
	struct fixture *f = *state;

	f->works[1].is_forcing = true;
	run(f, ONCE, 10, 0, 0);
	run(f, ONCE, 20, 0, 0);
	lock_at(f, 10, 1000);
	record(f, 11, 1000, TOLD_DONE, 1);
	lock_at(f, 20, 1100);
	expect(f, NOTHING);
}

static void
forced_run_that_moves_the_period_is_found(void **state)
{
	struct fixture *f = *state;

	run(f, ONCE, 10, 0, 0);
	lock_at(f, 10, 1000);
	record(f, 11, 1000, TOLD_DONE, 1);
	record(f, 21, 1100, TOLD_DONE, 1);
	f->events.rows[f->events.count - 1].told.forced_ms = 1100;
	expect(f, VIOLATION_RECORD);
}

/* The run began at `since_ms`; its record says that it succeeded at 1000. */
static void
succeed_at_1000(struct fixture *f, uint64_t since_ms, uint64_t written_ms)
{
	run(f, ONCE, 10, 0, 0);
	lock_at(f, 10, 1000);
	record(f, 11, since_ms, TOLD_DONE, 1);
	f->events.rows[f->events.count - 1].told.ok_ms = 1000;
	f->events.rows[f->events.count - 1].told.written_ms = written_ms;
}

static void
success_before_its_run_is_found(void **state)
{
	succeed_at_1000(*state, 1100, 1200);
	expect(*state, VIOLATION_RECORD);
}

static void
clock_may_be_corrected_during_a_run(void **state)
{
	succeed_at_1000(*state, 1000 + 100 * PERIOD_MS, 1010);
	expect(*state, NOTHING);
}

static void
success_that_the_record_forgets_is_found(void **state)
{
	struct fixture *f = *state;

	run(f, ONCE, 10, 0, 0);
	lock_at(f, 10, 1000);
	record(f, 11, 1000, TOLD_DONE, 1);
	record(f, 21, 1000 + PERIOD_MS, TOLD_FAILED, 1);
	expect(f, VIOLATION_RECORD);
}

static void
run_that_a_long_one_swallows_is_found(void **state)
{
	struct fixture *f = *state;

	run(f, ONCE, 10, 0, 0);
	tell(f, EVENT_EXIT, ONCE, PERIOD_MS * 1000, 0, 0);
	expect(f, VIOLATION_SKIPPED);
}

static void
try_beyond_the_last_one_is_found(void **state)
{
	struct fixture *f = *state;

	run(f, ONCE, 10, 0, 1);
	run(f, ONCE, 20, 0, 1);
	run(f, ONCE, 30, 0, 0);
	lock_at(f, 10, 1000);
	record(f, 11, 1000, TOLD_FAILED, 1);
	lock_at(f, 20, 1100);
	record(f, 21, 1000, TOLD_FAILED, 2);
	lock_at(f, 30, 1200);
	expect(f, VIOLATION_REPEATED);
}

static void
run_after_one_that_succeeded_for_ever_is_found(void **state)
{
	struct fixture *f = *state;

	f->works[1].is_for_ever = true;
	run(f, ONCE, 10, 0, 0);
	run(f, ONCE, 20, 0, 0);
	lock_at(f, 10, 1000);
	record(f, 11, 1000, TOLD_DONE, 1);
	lock_at(f, 20, 1000 + 10 * PERIOD_MS);
	expect(f, VIOLATION_REPEATED);
}

static void
run_that_nobody_recorded_may_be_repeated(void **state)
{
	struct fixture *f = *state;

	run(f, ONCE, 10, 0, 0);
	run(f, ONCE, 20, 0, 0);
	lock_at(f, 10, 1000);
	record(f, 11, 1000, TOLD_OTHER, 1);
	lock_at(f, 20, 1100);
	expect(f, NOTHING);
}

static void
work_that_is_not_done_after_the_faults_is_found(void **state)
{
	struct fixture *f = *state;

	run(f, ONCE, 10, 0, 0);
	add(f, (struct event){.what = EVENT_HEALED, .ms = 5});
	add(f, (struct event){.what = EVENT_BEGIN,
			      .work = LOCK,
			      .fence = 12,
			      .run = 7,
			      .ms = 6});
	add(f, (struct event){
		       .what = EVENT_END, .work = LOCK, .fence = 12, .run = 7});
	expect(f, VIOLATION_UNDONE);
}

/* ---- entries ---- */

static void
job_that_was_never_done_is_found(void **state)
{
	add_jobs(*state, 1, 2);
	run(*state, EACH, 10, 1, 0);
	run(*state, EACH, 10, 2, 1);
	expect(*state, VIOLATION_UNDONE);
}

static void
job_that_is_set_aside_is_not_lost(void **state)
{
	struct fixture *f = *state;

	add_jobs(f, 1, 1);
	run(f, EACH, 10, 1, 1);
	run(f, EACH, 10, 1, 1);
	add(f, (struct event){.what = EVENT_ASIDE, .work = EACH, .job = 1});
	expect(f, NOTHING);
}

static void
job_that_is_set_aside_too_soon_is_found(void **state)
{
	struct fixture *f = *state;

	add_jobs(f, 1, 1);
	run(f, EACH, 10, 1, 1);
	add(f, (struct event){.what = EVENT_ASIDE, .work = EACH, .job = 1});
	expect(f, VIOLATION_TRIES);
}

static void
job_that_is_blamed_for_one_lost_worker_is_found(void **state)
{
	struct fixture *f = *state;

	f->works[EACH - 1].tries = 1;
	add_jobs(f, 1, 1);
	tell(f, EVENT_BEGIN, EACH, 10, 1, 0);
	add(f, (struct event){.what = EVENT_ASIDE, .work = EACH, .job = 1});
	expect(f, VIOLATION_TRIES);
}

/* Job 1 has failed, was set aside, and is put back. */
static void
put_back(struct fixture *f)
{
	f->works[EACH - 1].tries = 1;
	add_jobs(f, 1, 1);
	run(f, EACH, 10, 1, 1);
	add(f,
	    (struct event){
		    .what = EVENT_ASIDE, .work = EACH, .job = 1, .fence = 11});
	add(f,
	    (struct event){
		    .what = EVENT_BACK, .work = EACH, .job = 1, .fence = 12});
}

static void
job_that_is_lost_after_retry_is_found(void **state)
{
	put_back(*state);
	expect(*state, VIOLATION_UNDONE);
}

static void
job_that_is_put_back_twice_is_found(void **state)
{
	put_back(*state);
	run(*state, EACH, 20, 1, 0);
	add(*state,
	    (struct event){
		    .what = EVENT_BACK, .work = EACH, .job = 1, .fence = 21});
	expect(*state, VIOLATION_REPEATED);
}

static void
delayed_job_that_comes_early_is_found(void **state)
{
	add(*state,
	    (struct event){.what = EVENT_CAME, .job = 9, .run = 2, .ms = 1});
	expect(*state, VIOLATION_ORDER);
}

static void
job_that_a_worker_does_twice_is_found(void **state)
{
	add_jobs(*state, 1, 1);
	run(*state, EACH, 10, 1, 0);
	run(*state, EACH, 10, 1, 0);
	expect(*state, VIOLATION_REPEATED);
}

/* The worker 10 takes more steps with the job than a busy machine explains. */
static void
keep_working(struct fixture *f, uint64_t job)
{
	for (unsigned i = 0; i <= STEPS_MOST; i++)
		tell(f, EVENT_STEP, EACH, 10, job, 0);
}

static void
another_worker_may_repeat_a_failure_but_no_success(void **state)
{
	struct fixture *f = *state;

	run(f, EACH, 10, 1, 1);
	run(f, EACH, 11, 1, 0);
	run(f, EACH, 10, 2, 0);
	keep_working(f, 3);
	expect(f, NOTHING);
	run(f, EACH, 11, 2, 0);
	keep_working(f, 4);
	expect(f, VIOLATION_TOGETHER);
}

/* ---- cancels ---- */

static void
tell_of_job_1(struct fixture *f, enum what what, uint64_t status)
{
	add(f, (struct event){
		       .what = what, .work = EACH, .job = 1, .status = status});
}

static void
cancel(struct fixture *f)
{
	tell_of_job_1(f, EVENT_CANCEL, 0);
	tell_of_job_1(f, EVENT_DROPPED, 0);
	tell_of_job_1(f, EVENT_CANCELLED, 0);
}

static void
cancelled_job_is_not_lost_but_must_not_begin(void **state)
{
	add_jobs(*state, 1, 1);
	cancel(*state);
	expect(*state, NOTHING);
	run(*state, EACH, 10, 1, 0);
	expect(*state, VIOLATION_CANCEL);
}

static void
frozen_host_may_begin_a_cancelled_job_but_not_go_on(void **state)
{
	struct fixture *f = *state;

	add(f, (struct event){.what = EVENT_HALTED, .host = 10 % HOSTS + 1});
	cancel(f);
	tell(f, EVENT_BEGIN, EACH, 10, 1, 0);
	expect(f, NOTHING);
	keep_working(f, 1);
	expect(f, VIOLATION_CANCEL);
}

static void
command_that_outlasts_its_cancel_is_found(void **state)
{
	struct fixture *f = *state;

	tell(f, EVENT_BEGIN, EACH, 10, 1, 0);
	cancel(f);
	keep_working(f, 2);
	expect(f, NOTHING);
	keep_working(f, 1);
	expect(f, VIOLATION_CANCEL);
}

static void
other_job_of_a_cancelled_batch_may_move_but_not_run_twice_at_a_time(
	void **state)
{
	struct fixture *f = *state;

	tell(f, EVENT_BEGIN, EACH, 10, 1, 0);
	tell(f, EVENT_BEGIN, EACH, 10, 2, 0);
	f->events.rows[1].run = f->events.rows[0].run;
	tell_of_job_1(f, EVENT_CANCEL, 0);
	run(f, EACH, 11, 2, 0);
	keep_working(f, 3);
	expect(f, NOTHING);
	keep_working(f, 1);
	expect(f, VIOLATION_CANCEL);
}

static void
cancel_that_nobody_asked_for_is_found(void **state)
{
	add_jobs(*state, 1, 1);
	tell_of_job_1(*state, EVENT_DROPPED, 0);
	expect(*state, VIOLATION_CANCEL);
}

static void
untrue_status_of_a_cancel_is_found(void **state)
{
	struct fixture *f = *state;

	tell_of_job_1(f, EVENT_CANCELLED, 7);
	tell_of_job_1(f, EVENT_CANCELLED, 3);
	run(f, EACH, 10, 1, 0);
	tell_of_job_1(f, EVENT_CANCELLED, 7);
	tell_of_job_1(f, EVENT_CANCELLED, 0);
	assert_int_equal(count_found(f, VIOLATION_STATUS), 3);
}

/* ---- order ---- */

static void
job_that_a_worker_leaves_for_later_is_found(void **state)
{
	struct fixture *f = *state;

	add_jobs(f, 1, 1);
	run(f, EACH, 10, 1, 0);
	add_jobs(f, 2, 3);
	run(f, EACH, 10, 3, 0);
	run(f, EACH, 10, 2, 0);
	expect(f, VIOLATION_ORDER);
}

/* They may be in a range that a worker has lost. */
static void
jobs_of_a_lost_worker_may_come_later(void **state)
{
	struct fixture *f = *state;

	add_jobs(f, 1, 3);
	tell(f, EVENT_BEGIN, EACH, 10, 1, 0);
	run(f, EACH, 11, 3, 0);
	run(f, EACH, 11, 1, 0);
	run(f, EACH, 11, 2, 0);
	expect(f, NOTHING);
}

static void
host_without_the_newest_entry_is_found(void **state)
{
	struct fixture *f = *state;

	f->works[2] = (struct work){
		.kind = WORK_LATEST, .number = EACH, .hosts = 1, .key = 1};
	add_jobs(f, 1, 4);
	run(f, EACH, 3, 1, 0);
	expect(f, VIOLATION_UNDONE);
}

static void
return_to_an_older_entry_is_found(void **state)
{
	struct fixture *f = *state;

	f->works[2] = (struct work){
		.kind = WORK_LATEST, .number = EACH, .hosts = 1, .key = 1};
	add_jobs(f, 1, 4);
	run(f, EACH, 3, 4, 0);
	run(f, EACH, 3, 1, 0);
	run(f, EACH, 3, 4, 0);
	expect(f, VIOLATION_ORDER);
}

/* ---- what programs say ---- */

static void
status_of_another_command_is_found(void **state)
{
	run(*state, LOCK, 10, 0, 1);
	tell(*state, EVENT_EXIT, LOCK, 10, 0, 0);
	expect(*state, VIOLATION_STATUS);
}

static void
command_that_ran_without_the_lock_is_found(void **state)
{
	run(*state, LOCK, 10, 0, 0);
	tell(*state, EVENT_EXIT, LOCK, 10, 0, 124);
	expect(*state, VIOLATION_STATUS);
}

static void
success_of_what_was_not_done_is_found(void **state)
{
	tell(*state, EVENT_EXIT, ONCE, 10, 0, 0);
	expect(*state, VIOLATION_STATUS);
}

static void
success_that_is_not_recorded_is_found(void **state)
{
	struct fixture *f = *state;

	run(f, ONCE, 10, 0, 0);
	tell(f, EVENT_EXIT, ONCE, 10, 0, 0);
	run(f, ONCE, 12, 0, 0);
	lock_at(f, 10, 1000);
	record(f, 11, 1000, TOLD_OTHER, 1);
	lock_at(f, 12, 1100);
	record(f, 13, 1000, TOLD_DONE, 1);
	expect(f, VIOLATION_STATUS);
}

static void
drain_early(struct fixture *f, uint64_t status)
{
	f->works[2].is_draining = true;
	add_jobs(f, 1, 2);
	tell(f, EVENT_START, EACH, 10, 0, 0);
	run(f, EACH, 10, 1, 0);
	tell(f, EVENT_EXIT, EACH, 10, 0, status);
	run(f, EACH, 11, 2, 0);
	expect(f, VIOLATION_DRAINED);
}

static void
drain_that_leaves_a_job_is_found(void **state)
{
	drain_early(*state, 0);
}

static void
failed_drain_that_leaves_a_job_is_found(void **state)
{
	drain_early(*state, 1);
}

static void
record_of_a_success_that_never_was_is_found(void **state)
{
	run(*state, ONCE, 10, 0, 1);
	lock_at(*state, 10, 1000);
	record(*state, 11, 1000, TOLD_DONE, 1);
	expect(*state, VIOLATION_UNTRUE);
}

static void
success_after_a_lost_lock_is_found(void **state)
{
	go_on(*state, LOCK, 0, 1);
	tell(*state, EVENT_END, LOCK, 10, 0, 0);
	tell(*state, EVENT_EXIT, LOCK, 10, 0, 0);
	expect(*state, VIOLATION_STATUS);
}

static void
success_of_an_append_that_the_log_lacks_is_found(void **state)
{
	struct fixture *f = *state;

	f->works[0].writes = true;
	run(f, LOCK, 10, 0, 0);
	expect(f, VIOLATION_STATUS);
}

static void
no_wait_that_leaves_the_job_to_nobody_is_found(void **state)
{
	struct fixture *f = *state;

	f->works[1].is_hasty = true;
	tell(f, EVENT_EXIT, ONCE, 10, 0, 0);
	expect(f, VIOLATION_STATUS);
}

static void
drain_that_leaves_an_old_version_is_found(void **state)
{
	struct fixture *f = *state;

	f->works[2] = (struct work){
		.kind = WORK_LATEST, .key = 1, .is_draining = true};
	add_jobs(f, 1, 4);
	tell(f, EVENT_START, EACH, 3, 0, 0);
	run(f, EACH, 3, 1, 0);
	tell(f, EVENT_EXIT, EACH, 3, 0, 0);
	expect(f, VIOLATION_DRAINED);
}

/* ---- idle workers ---- */

/* The group is on two hosts, whose workers have these fences. */
enum { BUSY = 12, OTHER = 13 };

static void
begin_long_job(struct fixture *f)
{
	f->works[2].hosts = 2;
	add_jobs(f, 1, 1);
	tell(f, EVENT_START, EACH, OTHER, 0, 0);
	tell(f, EVENT_BEGIN, EACH, BUSY, 1, 0);
}

/* Time passes, and the long job goes on. */
static void
stay_calm(struct fixture *f, unsigned calms)
{
	while (calms-- > 0) {
		tell(f, EVENT_STEP, EACH, BUSY, 1, 0);
		add(f, (struct event){.what = EVENT_CALM});
	}
}

static void
host_that_idles_beside_a_waiting_job_is_found(void **state)
{
	struct fixture *f = *state;

	begin_long_job(f);
	add_jobs(f, 2, 3);
	run(f, EACH, OTHER, 2, 1);
	stay_calm(f, IDLE_CALMS);
	assert_int_equal(count_found(f, VIOLATION_IDLE), 0);
	stay_calm(f, 1);
	assert_int_equal(count_found(f, VIOLATION_IDLE), 1);
	/* It is reported once, and a late run does not make up for it. */
	stay_calm(f, IDLE_CALMS);
	run(f, EACH, OTHER, 3, 0);
	assert_int_equal(count_found(f, VIOLATION_IDLE), 1);
}

static void
host_may_idle_while_others_keep_up(void **state)
{
	struct fixture *f = *state;

	begin_long_job(f);
	for (uint64_t job = 2; job < 2 * IDLE_CALMS; job++) {
		add_jobs(f, job, job);
		stay_calm(f, 2);
		run(f, EACH, BUSY, job, 0);
	}
	assert_int_equal(count_found(f, VIOLATION_IDLE), 0);
}

static void
host_that_runs_a_long_job_is_not_idle(void **state)
{
	struct fixture *f = *state;

	add_jobs(f, 1, 2);
	tell(f, EVENT_BEGIN, EACH, BUSY, 1, 0);
	stay_calm(f, 2 * IDLE_CALMS);
	assert_int_equal(count_found(f, VIOLATION_IDLE), 0);
}

static void
failing_host_may_pause_between_jobs(void **state)
{
	struct fixture *f = *state;

	begin_long_job(f);
	add_jobs(f, 2, 6);
	for (uint64_t job = 2; job < 6; job++) {
		run(f, EACH, OTHER, job, 1);
		stay_calm(f, IDLE_CALMS / 2);
	}
	assert_int_equal(count_found(f, VIOLATION_IDLE), 0);
}

static void
host_may_idle_during_faults(void **state)
{
	struct fixture *f = *state;

	begin_long_job(f);
	add_jobs(f, 2, 2);
	stay_calm(f, IDLE_CALMS);
	add(f, (struct event){.what = EVENT_HEALED, .ms = 60000});
	stay_calm(f, IDLE_CALMS);
	assert_int_equal(count_found(f, VIOLATION_IDLE), 0);
	stay_calm(f, 1);
	assert_int_equal(count_found(f, VIOLATION_IDLE), 1);
}

static void
host_may_idle_beside_jobs_that_are_not_due(void **state)
{
	struct fixture *f = *state;

	/* One has failed, one is set aside, one may not be in the log, and one
	 * is delayed. */
	begin_long_job(f);
	add_jobs(f, 2, 3);
	run(f, EACH, OTHER, 2, 1);
	add(f, (struct event){.what = EVENT_ASIDE, .work = EACH, .job = 3});
	add(f, (struct event){.what = EVENT_ADDING, .job = 4});
	add_jobs(f, 9, 9);
	stay_calm(f, 2 * IDLE_CALMS);
	assert_int_equal(count_found(f, VIOLATION_IDLE), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(work_as_promised_is_accepted),
		TEST(lock_with_two_holders_is_found),
		TEST(job_done_by_two_workers_at_a_time_is_found),
		TEST(command_of_a_frozen_host_may_take_its_last_steps),
		TEST(write_after_the_next_holder_is_found),
		TEST(two_holders_of_a_slot_and_a_slot_too_many_are_found),
		TEST(cleanup_that_is_early_repeated_or_missing_is_found),
		TEST(two_runs_with_one_lock_are_found),
		TEST(second_run_in_a_period_is_found),
		TEST(record_from_the_future_ends_no_period),
		TEST(forced_run_may_be_the_second_in_a_period),
		TEST(forced_run_that_moves_the_period_is_found),
		TEST(success_before_its_run_is_found),
		TEST(clock_may_be_corrected_during_a_run),
		TEST(success_that_the_record_forgets_is_found),
		TEST(run_that_a_long_one_swallows_is_found),
		TEST(try_beyond_the_last_one_is_found),
		TEST(run_after_one_that_succeeded_for_ever_is_found),
		TEST(run_that_nobody_recorded_may_be_repeated),
		TEST(work_that_is_not_done_after_the_faults_is_found),
		TEST(job_that_was_never_done_is_found),
		TEST(job_that_is_set_aside_is_not_lost),
		TEST(job_that_is_set_aside_too_soon_is_found),
		TEST(job_that_is_blamed_for_one_lost_worker_is_found),
		TEST(job_that_is_lost_after_retry_is_found),
		TEST(job_that_is_put_back_twice_is_found),
		TEST(delayed_job_that_comes_early_is_found),
		TEST(job_that_a_worker_does_twice_is_found),
		TEST(another_worker_may_repeat_a_failure_but_no_success),
		TEST(cancelled_job_is_not_lost_but_must_not_begin),
		TEST(frozen_host_may_begin_a_cancelled_job_but_not_go_on),
		TEST(command_that_outlasts_its_cancel_is_found),
		TEST(other_job_of_a_cancelled_batch_may_move_but_not_run_twice_at_a_time),
		TEST(cancel_that_nobody_asked_for_is_found),
		TEST(untrue_status_of_a_cancel_is_found),
		TEST(job_that_a_worker_leaves_for_later_is_found),
		TEST(jobs_of_a_lost_worker_may_come_later),
		TEST(host_without_the_newest_entry_is_found),
		TEST(return_to_an_older_entry_is_found),
		TEST(status_of_another_command_is_found),
		TEST(command_that_ran_without_the_lock_is_found),
		TEST(success_of_what_was_not_done_is_found),
		TEST(success_that_is_not_recorded_is_found),
		TEST(drain_that_leaves_a_job_is_found),
		TEST(failed_drain_that_leaves_a_job_is_found),
		TEST(record_of_a_success_that_never_was_is_found),
		TEST(success_after_a_lost_lock_is_found),
		TEST(success_of_an_append_that_the_log_lacks_is_found),
		TEST(no_wait_that_leaves_the_job_to_nobody_is_found),
		TEST(drain_that_leaves_an_old_version_is_found),
		TEST(host_that_idles_beside_a_waiting_job_is_found),
		TEST(host_may_idle_while_others_keep_up),
		TEST(host_that_runs_a_long_job_is_not_idle),
		TEST(failing_host_may_pause_between_jobs),
		TEST(host_may_idle_during_faults),
		TEST(host_may_idle_beside_jobs_that_are_not_due),
	};

	return unit_run("judge", tests, LEN(tests));
}
