/* older.c - judge the row of a member of 0.8.0 or older.
 *
 * The rules of records/judge.h would raise false alarms here: such a row has
 * neither the limit of --warn-after, nor the last success, nor the group's age.
 */

#include "status/older.h"

#include "records/age.h"
#include "records/judge.h"

/* A run, or a wait without a worker, of this length is a problem. */
#define TOO_LONG_MS (3600 * 1000)

static bool
has_problem(const struct work_row *row, enum finding_kind kind, uint64_t now_ms)
{
	const struct rk_work_row *const r = &row->is;
	const uint64_t waited_ms = work_unattended_ms(row, now_ms);

	if (r->kind == RK_WORK_JOB)
		return row->has_failed ? kind == FINDING_FAILED
				       : r->overdue && kind == FINDING_OVERDUE;
	if (r->kind != RK_WORK_QUEUE)
		return false;
	if (kind == FINDING_LOST)
		return row->has_failed;
	if (kind == FINDING_STUCK)
		return row->stuck > 0;
	if (kind == FINDING_FAILED)
		return r->failed != 0 && r->failed != RK_WORK_NONE;
	if (kind == FINDING_HUNG)
		return row->running_ms != RK_WORK_NONE &&
		       age_ms(row->running_ms, now_ms) >= TOO_LONG_MS;
	return kind == FINDING_STALLED && waited_ms != RK_WORK_NONE &&
	       waited_ms >= TOO_LONG_MS;
}

void
older_problems(const struct work_row *row, uint64_t now_ms,
	       void (*problem)(void *user,
			       const struct rk_work_problem *problem),
	       void *user)
{
	if (rk_work_problems(&row->is, problem, user))
		return;
	for (enum finding_kind kind = 0; kind < FINDING_KINDS; kind++) {
		const struct rk_work_problem p = {.kind = judge_name(kind),
						  .since_ms = RK_WORK_NONE,
						  .limit_ms = TOO_LONG_MS,
						  .text = "",
						  .message = "",
						  .advice = ""};

		if (has_problem(row, kind, now_ms))
			problem(user, &p);
	}
}
