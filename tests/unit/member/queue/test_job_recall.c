/* test_job_recall.c - what the history of its keys proves about a job. */

#include "unit.h"

#include "member/queue/job_recall.h"

#define SELECTION 50

enum : unsigned { FORGOTTEN = 1, PASSED = 2, SEEN = 4 };

static void
evidence_gives_the_end(void **state)
{
	static const struct {
		uint64_t facts;
		struct job_trace trace;
		enum job_state end;
	} cases[] = {
		/* A job without a setback. */
		{SEEN | FORGOTTEN, {}, JOB_STATE_DONE},
		{SEEN | PASSED, {}, JOB_STATE_DONE},
		{SEEN | PASSED | FORGOTTEN, {}, JOB_STATE_UNKNOWN},
		{FORGOTTEN, {}, JOB_STATE_UNKNOWN},
		{PASSED, {}, JOB_STATE_UNKNOWN},
		/* Its copy was deleted after its record, or before. */
		{FORGOTTEN | PASSED, {RECORD_NONE, 60, 61}, JOB_STATE_DONE},
		{FORGOTTEN | PASSED, {RECORD_NONE, 61, 60}, JOB_STATE_UNKNOWN},
		{FORGOTTEN, {RECORD_NONE, 0, 60}, JOB_STATE_UNKNOWN},
		/* The removal of the group has deleted both. */
		{FORGOTTEN, {RECORD_WAITING, 40, 41}, JOB_STATE_UNKNOWN},
		/* It has waited without a copy, and may have been skipped. */
		{PASSED, {RECORD_WAITING, 60, 0}, JOB_STATE_DONE},
		{SEEN | PASSED | FORGOTTEN,
		 {RECORD_WAITING, 60, 0},
		 JOB_STATE_UNKNOWN},
		/* Its record was dropped. */
		{SEEN | PASSED,
		 {RECORD_CANCELLED, 61, 60},
		 JOB_STATE_CANCELLED},
		{SEEN | PASSED, {RECORD_FAILED, 60, 0}, JOB_STATE_CANCELLED},
		{SEEN | PASSED, {RECORD_UNREADABLE, 60, 0}, JOB_STATE_UNKNOWN},
		{SEEN | PASSED, {RECORD_AGAIN, 60, 0}, JOB_STATE_DONE},
		/* An earlier group has cancelled it. */
		{SEEN | PASSED, {RECORD_CANCELLED, 40, 0}, JOB_STATE_DONE},
	};

	(void)state;
	for (size_t i = 0; i < LEN(cases); i++) {
		const struct job_evidence e = {
			.trace = cases[i].trace,
			.selection_index = SELECTION,
			.is_forgotten = (cases[i].facts & FORGOTTEN) != 0,
			.is_passed = (cases[i].facts & PASSED) != 0,
			.was_seen = (cases[i].facts & SEEN) != 0};

		if (job_recall_judge(&e) != cases[i].end)
			fail_msg("case %zu", i);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(evidence_gives_the_end),
	};

	return unit_run("job_recall", tests, LEN(tests));
}
