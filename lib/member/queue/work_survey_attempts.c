/* work_survey_attempts.c - which jobs of a queue run, or are being retried.
 *
 * A job's record stays after its worker has died, and after the job was set
 * aside or put back. So it counts only if the position or a retry key shows
 * that the job is unfinished. */

#include <stdlib.h>
#include <string.h>

#include "member/queue/work_survey_parts.h"
#include "records/age.h"

/* The number after the last `mark` in `text`; 0: there is none. */
static rk_index
index_after(const char *text, char mark)
{
	const char *const at = text != NULL ? strrchr(text, mark) : NULL;
	rk_index index;

	if (at == NULL ||
	    !bytes_parse_u64(at + 1, strlen(at + 1), LIMIT_NUMBER, &index))
		return 0;
	return index;
}

struct job_record
attempt_record(const struct work_record *r)
{
	const struct rk_data data = work_record_data(r);
	const struct rk_key_value value = {.index = r->entry.index,
					   .time_ms = r->time_ms,
					   .data = data.data,
					   .len = data.len};
	struct job_record record;

	job_record_parse(&record, &value);
	return record;
}

void
attempt_summarize(struct work_record *r)
{
	const struct job_record record = attempt_record(r);
	const bool is_running = record.end == JOB_RUNNING;

	r->attempt = (struct attempt_summary){
		.job = index_after(r->name, '/'),
		.lease = index_after(record.worker, '='),
		.retry = record.retry,
		.began_ms = is_running ? r->time_ms - record.ran_ms : 0,
		.wait_ms = record.wait_ms,
		.failed = record.failed,
		.is_held = record.is_held,
		.has_setback = record.has_setback,
		.has_message = record.message[0] != '\0',
		.was_interrupted = record.lost + record.stopped > 0,
		.is_unstarted = record.end == JOB_NONE && record.has_setback &&
				record.message[0] != '\0'};
}

static int
compare_with_range(const void *index, const void *range)
{
	const rk_index job = *(const rk_index *)index;
	const struct position_range *const r = range;

	return (job > r->to) - (job < r->from);
}

/* Whether the record is about tries that are not over. A job that a user has
 * put back gets new tries, so its old record is not. */
static bool
is_current(const struct queue *q, const struct work_record *r)
{
	const struct attempt_summary *const s = &r->attempt;

	if (r->retry_key != 0)
		return s->retry == r->retry_key ||
		       (s->retry == 0 && s->wait_ms != 0);
	return q->range_count > 0 &&
	       bsearch(&s->job, q->ranges, q->range_count, sizeof *q->ranges,
		       compare_with_range) != NULL;
}

/* The worker that runs the job, or pauses before its next try; or NULL. */
static const struct work_record *
find_worker(const struct folder *workers, const struct work_record *r)
{
	struct job_record record;
	size_t i;

	if (r->attempt.lease == 0 ||
	    (r->attempt.began_ms == 0 && r->attempt.wait_ms == 0))
		return NULL;
	record = attempt_record(r);
	*strrchr(record.worker, '=') = '\0';
	if (strncmp(record.worker, KEY_WORKERS, strlen(KEY_WORKERS)) != 0)
		return NULL;
	i = folder_seek(workers, record.worker + strlen(KEY_WORKERS));
	if (i == workers->count ||
	    workers->records[i].entry.index != r->attempt.lease)
		return NULL;
	return &workers->records[i];
}

/* Whether the job's worker keeps it from one try to the next. With a backoff,
 * a worker has a job only while it runs, and through a retry key. */
static bool
is_kept_by_worker(const struct work_record *r)
{
	return r->retry_key == 0 || r->attempt.wait_ms != 0 ||
	       r->attempt.is_held;
}

bool
attempt_next(struct attempt_walk *w, struct attempt *a)
{
	const struct work_record *r;

	do {
		r = w->last = folder_next_of(&w->survey->attempts,
					     w->queue->name, w->last);
		if (r == NULL)
			return false;
	} while (!is_current(w->queue, r));
	*a = (struct attempt){.record = r,
			      .worker = find_worker(&w->survey->workers, r),
			      .is_retried = r->attempt.failed > 0};
	if (a->worker == NULL)
		return true;
	a->is_long = r->attempt.began_ms != 0 &&
		     age_ms(r->attempt.began_ms, w->now_ms) >= JOB_LONG_MS;
	a->is_stuck = r->attempt.failed >= JUDGE_TRIES && is_kept_by_worker(r);
	return true;
}
