/* test_judge.c - which jobs and queues have problems. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "records/judge.h"
#include "records/run_due.h"

#define MINUTE UINT64_C(60000)
#define HOUR   (60 * MINUTE)
#define DAY    (24 * HOUR)
#define NOW    (20000 * DAY)

#define AGO(ms)   (NOW - (ms))
#define LIMIT(ms) .has_limit = true, .limit_ms = (ms)

/* So many jobs, of which the oldest could have run for so long. */
#define JOBS(count, ms)                                                        \
	.left = (count), .oldest_ms = AGO(ms), .ready_ms = AGO(ms)

/* The same, but all have failed, and none is due. */
#define RETRIED(count, tries, ms)                                              \
	.left = (count), .retried = (count), .most_tries = (tries),            \
	.oldest_ms = AGO(ms)

/* The same, and all have begun to fail since the last success. */
#define NEWLY(count, tries, ms)                                                \
	RETRIED(count, tries, ms), .newly_retried = (count)

#define WORKING .has_workers = true
#define FAILING .has_workers = true, .are_all_failing = true

static void
expect(const char *scene, struct findings found, const char *wanted)
{
	char names[128] = "";

	for (size_t i = 0; i < found.count; i++)
		snprintf(names + strlen(names), sizeof names - strlen(names),
			 "%s%s", i > 0 ? " " : "",
			 judge_name(found.items[i].kind));
	if (strcmp(names, wanted) != 0)
		fail_msg("%s: '%s', not '%s'", scene, names, wanted);
}

static const struct {
	const char *scene, *wanted;
	struct queue_facts facts;
} queues[] = {
	{"idle for a week", "", {.succeeded_ms = AGO(7 * DAY), WORKING}},
	{"lost, stuck and failed jobs",
	 "lost stuck failed",
	 {.is_lost = true, .stuck = 1, .failed = 1}},
	{"those with the limit 0",
	 "lost stuck failed",
	 {.is_lost = true, .stuck = 1, .failed = 1, LIMIT(0)}},

	{"an unreadable record",
	 "unreadable",
	 {.is_unreadable = true, LIMIT(0)}},

	{"a run of 59 minutes", "", {.running_ms = AGO(59 * MINUTE)}},
	{"a run of an hour", "hung", {.running_ms = AGO(HOUR)}},
	{"a run within the limit",
	 "",
	 {.running_ms = AGO(5 * HOUR), LIMIT(6 * HOUR)}},
	{"a run beyond a short limit",
	 "hung",
	 {.running_ms = AGO(MINUTE), LIMIT(MINUTE)}},
	{"a run without a limit", "", {.running_ms = AGO(9 * DAY), LIMIT(0)}},
	{"jobs behind a hung one",
	 "hung",
	 {JOBS(9, 2 * DAY), .running_ms = AGO(2 * DAY), WORKING}},
	{"jobs behind a stuck one",
	 "stuck",
	 {JOBS(9, 2 * DAY), .stuck = 1, WORKING}},
	{"a failed job hides nothing",
	 "failed stalled",
	 {JOBS(9, HOUR), .failed = 1}},

	{"no worker for 59 minutes", "", {JOBS(3, 59 * MINUTE)}},
	{"no worker for an hour", "stalled", {JOBS(1, HOUR)}},
	{"a job after an idle week",
	 "",
	 {JOBS(1, MINUTE), .succeeded_ms = AGO(7 * DAY), WORKING}},
	{"a crash loop", "stalled", {JOBS(3, HOUR)}},
	{"a crash loop on one of two hosts",
	 "",
	 {JOBS(90, 2 * HOUR), .succeeded_ms = AGO(MINUTE), WORKING}},
	{"claims, but no success",
	 "stalled",
	 {JOBS(3, 2 * HOUR), .succeeded_ms = AGO(HOUR), WORKING}},
	{"a pause of hours", "", {JOBS(3, 23 * HOUR), .is_paused = true}},
	{"a daily drain", "", {JOBS(3, 23 * HOUR), LIMIT(26 * HOUR)}},
	{"two dead receivers", "", {RETRIED(2, 9, 5 * HOUR), FAILING}},
	{"one whose try is an hour late",
	 "stalled",
	 {RETRIED(1, 9, 5 * HOUR), .ready_ms = AGO(HOUR)}},
	{"a dead receiver, and two fresh jobs",
	 "",
	 {.left = 3,
	  .retried = 1,
	  .oldest_ms = AGO(5 * HOUR),
	  .ready_ms = NOW,
	  WORKING}},
	{"the hour after a pause",
	 "",
	 {JOBS(3, 5 * HOUR), .resumed_ms = AGO(59 * MINUTE), WORKING}},
	{"three jobs between their tries",
	 "stalled",
	 {RETRIED(3, 2, HOUR), .newly_retried = 3, WORKING}},
	{"three bad jobs, a success, and a quiet night",
	 "",
	 {RETRIED(3, 2, 9 * HOUR), .succeeded_ms = AGO(8 * HOUR), WORKING}},
	{"a job runs after an hour's wait",
	 "",
	 {JOBS(1, 119 * MINUTE), .running_ms = AGO(59 * MINUTE), WORKING}},
	{"it hangs, and is restarted again and again",
	 "stalled",
	 {JOBS(1, 2 * HOUR), .running_ms = AGO(MINUTE), WORKING}},
	{"each worker is killed after its claim", "stalled", {JOBS(50, HOUR)}},
	{"one is killed after a success",
	 "",
	 {JOBS(50, 3 * HOUR), .succeeded_ms = AGO(MINUTE)}},

	{"jobs have too many keys, and one hangs",
	 "hung blocked",
	 {JOBS(3, HOUR), .is_blocked = true, .running_ms = AGO(HOUR), WORKING}},
	{"jobs have too many keys",
	 "blocked",
	 {JOBS(1, 1), .is_blocked = true, LIMIT(0), WORKING}},

	{"a backlog of 23 hours",
	 "",
	 {JOBS(90, 23 * HOUR), .succeeded_ms = NOW, WORKING}},
	{"a backlog of a day",
	 "backlog",
	 {JOBS(90, DAY), .succeeded_ms = NOW, WORKING}},
	{"a pause of a day", "backlog", {JOBS(3, DAY), .is_paused = true}},
	{"a receiver that is dead for a day",
	 "backlog",
	 {RETRIED(1, 30, DAY), FAILING}},
	{"a new group on an old log",
	 "",
	 {JOBS(90, 7 * DAY), .created_ms = AGO(MINUTE)}},
	{"a drain that has stopped",
	 "backlog",
	 {JOBS(3, 26 * HOUR), LIMIT(26 * HOUR)}},
	{"a backlog without a limit", "", {JOBS(3, 99 * DAY), LIMIT(0)}},

	{"all jobs fail", "outage", {NEWLY(3, 3, MINUTE), FAILING}},
	{"that within a limit",
	 "",
	 {NEWLY(3, 3, 59 * MINUTE), FAILING, LIMIT(DAY)}},
	{"that for an hour despite a limit",
	 "outage",
	 {NEWLY(3, 3, HOUR), FAILING, LIMIT(DAY)}},
	{"that beyond a short limit",
	 "outage",
	 {NEWLY(3, 3, MINUTE), FAILING, LIMIT(MINUTE)}},
	{"a short one beside an old bad job",
	 "",
	 {RETRIED(4, 9, 5 * HOUR), FAILING, .newly_retried = 3,
	  .succeeded_ms = AGO(MINUTE), LIMIT(DAY)}},
	{"that with the limit 0", "", {NEWLY(3, 3, DAY), FAILING, LIMIT(0)}},
	{"that in a pause",
	 "",
	 {NEWLY(3, 3, MINUTE), FAILING, .is_paused = true}},
	{"that since the last success",
	 "outage",
	 {NEWLY(3, 3, MINUTE), FAILING, .succeeded_ms = AGO(MINUTE + 1)}},
	{"a success among them",
	 "",
	 {RETRIED(3, 3, MINUTE), FAILING, .succeeded_ms = AGO(MINUTE - 1)}},
	{"three more failures after that success",
	 "outage",
	 {RETRIED(9, 3, MINUTE), FAILING, .succeeded_ms = AGO(1),
	  .newly_retried = 3}},
	{"an outage outlasts a pause",
	 "outage",
	 {NEWLY(3, 3, MINUTE), FAILING, .resumed_ms = NOW}},
	{"a run that was under way",
	 "outage",
	 {NEWLY(3, 3, MINUTE), FAILING, .succeeded_ms = NOW}},
	{"a sound worker", "", {NEWLY(3, 3, MINUTE), WORKING}},
	{"two tries", "", {NEWLY(3, 2, MINUTE), FAILING}},
	{"an older worker notes a success after failures",
	 "outage",
	 {NEWLY(3, 3, MINUTE), FAILING}},

	{"ten jobs keep failing for 59 minutes, and another has succeeded",
	 "",
	 {RETRIED(10, 9, 59 * MINUTE), FAILING, .succeeded_ms = NOW}},
	{"that for an hour",
	 "outage",
	 {RETRIED(10, 9, HOUR), WORKING, .long_retried = 10,
	  .succeeded_ms = NOW}},
	{"nine of them",
	 "",
	 {RETRIED(9, 9, 9 * HOUR), FAILING, .long_retried = 9,
	  .succeeded_ms = AGO(8 * HOUR)}},
	{"ten of them beside good jobs, with a limit",
	 "",
	 {RETRIED(10, 9, HOUR), WORKING, .long_retried = 10,
	  .succeeded_ms = NOW, LIMIT(DAY)}},
	{"ten jobs have a long backoff, an hour after a success",
	 "stalled",
	 {RETRIED(10, 1, HOUR), WORKING, .succeeded_ms = AGO(HOUR)}},

	{"a note from the future",
	 "",
	 {JOBS(3, MINUTE), .succeeded_ms = NOW + DAY, WORKING}},
	{"that hides nothing",
	 "stalled",
	 {JOBS(3, HOUR), .succeeded_ms = NOW + DAY, WORKING}},
	{"nor does a group from the future",
	 "stalled",
	 {JOBS(3, HOUR), .created_ms = NOW + DAY}},
	{"a job from the future",
	 "stalled",
	 {.left = 1, .oldest_ms = NOW + DAY, .ready_ms = NOW + DAY}},
};

static void
queues_are_judged_by_the_table(void **state)
{
	(void)state;
	for (size_t i = 0; i < LEN(queues); i++) {
		const struct findings f = judge_queue(&queues[i].facts, NOW);

		expect(queues[i].scene, f, queues[i].wanted);
		for (size_t k = 0; k < f.count; k++)
			assert_true(JUDGE_QUEUE_KINDS >> f.items[k].kind & 1);
	}
}

#define RUNS_FOR(ms) .state = RUN_BEGAN, .is_locked = true, .began_ms = AGO(ms)
#define NIGHTLY      .period_ms = 28 * HOUR, .late_ms = NOW + HOUR

static const struct {
	const char *scene, *wanted;
	struct job_facts facts;
} jobs[] = {
	{"done", "", {.state = RUN_DONE, NIGHTLY}},
	{"unreadable", "unreadable", {.state = RUN_NONE}},
	{"unreadable but for its deadline",
	 "overdue",
	 {.state = RUN_NONE, .late_ms = NOW}},
	{"a lock that is never released",
	 "unreadable",
	 {.state = RUN_DONE, .has_foreign_lock = true}},
	{"failed", "failed", {.state = RUN_FAILED}},
	{"abandoned", "failed", {.state = RUN_ABANDONED}},
	{"lost", "failed", {.state = RUN_BEGAN}},
	{"failed and overdue", "failed", {.state = RUN_FAILED, .late_ms = NOW}},
	{"running after a failure",
	 "failed",
	 {RUNS_FOR(1), .failing_ms = AGO(MINUTE)}},
	{"overdue", "overdue", {.state = RUN_DONE, .late_ms = NOW}},
	{"from the future",
	 "overdue",
	 {.state = RUN_DONE, .changed_ms = NOW + DAY, NIGHTLY}},
	{"five of its six hours",
	 "",
	 {RUNS_FOR(5 * HOUR), .ok_ms = AGO(23 * HOUR), NIGHTLY}},
	{"five hours on Sundays",
	 "",
	 {RUNS_FOR(5 * HOUR), .ok_ms = AGO(29 * HOUR), NIGHTLY}},
	{"14 hours instead of a second",
	 "hung",
	 {RUNS_FOR(14 * HOUR), .ok_ms = AGO(38 * HOUR), NIGHTLY}},
	{"14 hours of a weekly job",
	 "hung",
	 {RUNS_FOR(14 * HOUR), .ok_ms = AGO(8 * DAY), .period_ms = 7 * DAY}},
	{"59 minutes of a frequent job",
	 "",
	 {RUNS_FOR(59 * MINUTE), .ok_ms = AGO(DAY), .period_ms = MINUTE}},
	{"the first minutes after a gap",
	 "",
	 {RUNS_FOR(59 * MINUTE), .ok_ms = AGO(9 * DAY), NIGHTLY}},
	{"a long first run", "", {RUNS_FOR(20 * HOUR), NIGHTLY}},
	{"a long run without a period",
	 "",
	 {RUNS_FOR(9 * DAY), .ok_ms = AGO(99 * DAY)}},
};

static void
jobs_are_judged_by_the_table(void **state)
{
	(void)state;
	for (size_t i = 0; i < LEN(jobs); i++) {
		const struct findings f = judge_job(&jobs[i].facts, NOW);

		expect(jobs[i].scene, f, jobs[i].wanted);
		assert_true(f.count == 0 ||
			    JUDGE_JOB_KINDS >> f.items[0].kind & 1);
	}
}

/* Begin a run, and pass its record through the text, as the cluster does. */
static struct findings
begin(struct run_record *r, struct run_call call, uint64_t now_ms)
{
	char text[RUN_RECORD_BYTES];
	struct job_facts facts;

	run_begin(r, &call, now_ms, "web1");
	run_record_parse(r, r->index + 1, now_ms,
			 (struct rk_data){text, run_record_format(r, text)});
	facts = judge_job_facts(r, true);
	return judge_job(&facts, now_ms);
}

static void
finish(struct run_record *r, enum run_state end)
{
	r->state = end;
	run_end(r, r->changed_ms);
}

static void
a_job_stays_failed_until_a_run_succeeds(void **state)
{
	struct run_call call = {
		.every_ms = HOUR, .tries = 2, .made_ms = NOW, .first = 1};
	struct run_record r = {};

	(void)state;
	expect("the first run", begin(&r, call, NOW), "");
	finish(&r, RUN_FAILED);
	expect("its second try", begin(&r, call, NOW + 1), "");
	finish(&r, RUN_ABANDONED);
	expect("a waiting host takes over", begin(&r, call, NOW + 2), "");
	finish(&r, RUN_ABANDONED);
	call.first = r.index + 1;
	expect("a later call", begin(&r, call, NOW + 3), "failed");
	finish(&r, RUN_DONE);
	call.made_ms += HOUR;
	expect("after a success", begin(&r, call, call.made_ms), "");
	finish(&r, RUN_FAILED);
	call.made_ms += HOUR;
	expect("the next period", begin(&r, call, call.made_ms), "failed");
	finish(&r, RUN_FAILED);
	expect("its second try", begin(&r, call, call.made_ms + 1), "failed");
	finish(&r, RUN_DONE);
	call.is_forced = true;
	expect("a forced run", begin(&r, call, call.made_ms + 2), "");
	finish(&r, RUN_FAILED);
	expect("another", begin(&r, call, call.made_ms + 3), "failed");
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(queues_are_judged_by_the_table),
		cmocka_unit_test(jobs_are_judged_by_the_table),
		cmocka_unit_test(a_job_stays_failed_until_a_run_succeeds),
	};

	return unit_run("judge", tests, LEN(tests));
}
