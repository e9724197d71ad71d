/* work_survey_facts.c - the figures of a queue, and what judge.h needs of it.
 */

#include <stdio.h>
#include <string.h>

#include "member/queue/work_survey_parts.h"
#include "records/age.h"
#include "records/group_key.h"

/* A shorter run does not explain why other jobs wait. */
#define LONG_RUN_MS 5000

/* ---- figures ---- */

static uint64_t
minus(uint64_t a, uint64_t b)
{
	return a > b ? a - b : 0;
}

static uint64_t
earlier(uint64_t a_ms, uint64_t b_ms)
{
	return a_ms < b_ms ? a_ms : b_ms;
}

static uint64_t
or_zero(uint64_t n)
{
	return n != SURVEY_UNKNOWN ? n : 0;
}

static uint64_t
count_new(const struct queue *q)
{
	return minus(q->rest.count, q->sums.held_back_count);
}

uint64_t
facts_left(const struct queue *q)
{
	if (!q->has_selection || q->head.next == 0)
		return SURVEY_UNKNOWN;
	return q->claimed + count_new(q) +
	       minus(q->waiting, q->sums.also_in_head);
}

/* The oldest time among the jobs of the head, the new ones, and the waiting
 * ones: `rows_ms`, and with `has_copy` that of the oldest copy. */
static uint64_t
first_ms(const struct queue *q, uint64_t rows_ms, bool has_copy)
{
	uint64_t time_ms = SURVEY_UNKNOWN;

	if (facts_left(q) == SURVEY_UNKNOWN)
		return SURVEY_UNKNOWN;
	if (q->claimed > 0)
		time_ms = q->claimed_ms;
	else if (count_new(q) > 0)
		time_ms = q->rest.oldest_ms;
	if (q->waiting == 0)
		return time_ms;
	if (has_copy && q->oldest_copy.is_read)
		time_ms = earlier(time_ms, q->oldest_copy.time_ms);
	return earlier(time_ms, rows_ms);
}

uint64_t
facts_oldest_ms(const struct queue *q)
{
	return first_ms(q, q->sums.waiting_ms, true);
}

uint64_t
facts_ready_ms(const struct queue *q)
{
	return first_ms(q, q->sums.ready_ms, q->sums.is_copy_ready);
}

uint64_t
facts_unclaimed_ms(const struct queue *q)
{
	uint64_t time_ms = q->sums.unclaimed_ms;

	if (facts_left(q) == SURVEY_UNKNOWN)
		return SURVEY_UNKNOWN;
	if (q->free_ms != 0)
		time_ms = earlier(time_ms, q->free_ms);
	return count_new(q) > 0 ? earlier(time_ms, q->rest.oldest_ms) : time_ms;
}

enum queue_loss
facts_loss(const struct survey *s, const struct queue *q, bool has_workers)
{
	const struct queue_head *const h = &q->head;

	if (q->sums.uncopied != 0 && q->sums.uncopied < s->first)
		return LOSS_CERTAIN;
	for (size_t i = 0; i < h->range_count && h->ranges[i].first < s->first;
	     i++) {
		const struct job_range *const r = &h->ranges[i];

		if (!r->is_due && (r->worker == 0 || !has_workers))
			return LOSS_CERTAIN;
	}
	return h->next != 0 && h->next < s->first ? LOSS_POSSIBLE : LOSS_NONE;
}

/* ---- workers and their jobs ---- */

bool
facts_is_failing(const struct queue *q, const struct queue_lease *worker)
{
	return queue_view_is_failing(queue_head_team(&q->head, worker->team));
}

static bool
are_all_failing(const struct queue *q)
{
	for (size_t i = 0; i < q->lease_count; i++) {
		if (!facts_is_failing(q, &q->leases[i]))
			return false;
	}
	return q->lease_count > 0;
}

/* A worker pauses before it repeats a job. But this member's clock may be
 * behind the leader's, so a first run counts at once. */
bool
facts_job_is_running(const struct queue_job *job, uint64_t now_ms)
{
	return job->worker != nullptr && job->since_ms != 0 &&
	       (job->counts.failed == 0 || job->since_ms <= now_ms ||
		age_is_future(job->since_ms, now_ms));
}

bool
facts_job_is_stuck(const struct queue_job *job)
{
	return job->worker != nullptr && job->is_kept &&
	       job->counts.failed >= JUDGE_TRIES;
}

bool
facts_job_describe(const struct queue_job *job, char text[FAILURE_TEXT_BYTES])
{
	const struct queue_record *const r = &job->last;

	if (r->end == END_STATUS || r->end == END_SIGNAL)
		failure_describe(r->end == END_SIGNAL, r->number, text);
	else if (r->end == END_LOST)
		snprintf(text, FAILURE_TEXT_BYTES, "lost its worker %u times",
			 r->counts.lost);
	else if (r->end == END_STOPPED)
		snprintf(text, FAILURE_TEXT_BYTES, "was interrupted %u times",
			 r->counts.stopped);
	else
		return false;
	return true;
}

/* Prefer a job with a message, and then the newer record. */
static void
keep_better(const struct queue_job **kept, const struct queue_job *job)
{
	const bool has_message = job->last.message.len > 0;

	if (*kept == nullptr ||
	    (has_message != ((*kept)->last.message.len > 0)
		     ? has_message
		     : job->record.entry.index > (*kept)->record.entry.index))
		*kept = job;
}

static void
add_job(struct queue_case *c, const struct queue_job *job, uint64_t now_ms)
{
	const struct job_counts counts = job->counts;
	const bool is_long = facts_job_is_running(job, now_ms) &&
			     age_ms(job->since_ms, now_ms) >= LONG_RUN_MS;
	struct queue_facts *const f = &c->facts;

	if (facts_job_is_stuck(job) && f->stuck++ == 0)
		c->stuck = job;
	if (is_long &&
	    (c->longest == nullptr || job->since_ms < f->running_ms)) {
		f->running_ms = job->since_ms;
		c->longest = job;
	}
	if (job->last.end == END_UNSTARTED && !is_long)
		keep_better(&c->unstarted, job);
	else if (counts.failed + counts.lost + counts.stopped > 0)
		keep_better(&c->setback, job);
}

/* ---- the whole ---- */

static bool
read_ms(const struct work_record *r, uint64_t *ms)
{
	return r->text != nullptr &&
	       bytes_parse_u64(r->text, strlen(r->text), LIMIT_NUMBER, ms);
}

static void
add_own_keys(struct queue_facts *f, const struct queue *q)
{
	uint64_t ignored;

	f->has_limit = read_ms(&q->limit, &f->limit_ms);
	if (!read_ms(&q->note, &ignored))
		f->resumed_ms = q->note.time_ms;
}

struct queue_case
facts_examine(const struct survey *s, const struct queue *q, uint64_t now_ms)
{
	const bool has_workers = q->lease_count > 0;
	const bool has_bad_selection =
		q->selection_record.entry.index != 0 && !q->has_selection;
	struct queue_case c = {
		.facts = {.is_lost = facts_loss(s, q, has_workers) != LOSS_NONE,
			  .is_unreadable =
				  q->head.next == 0 || has_bad_selection,
			  .is_paused = q->is_paused,
			  .created_ms = q->selection_record.time_ms,
			  .left = or_zero(facts_left(q)),
			  .failed = q->failed,
			  .retried = q->sums.retried,
			  .newly_retried = q->sums.newly_retried,
			  .long_retried = q->sums.long_retried,
			  .most_tries = q->sums.most_tries,
			  .oldest_ms = or_zero(facts_oldest_ms(q)),
			  .ready_ms = or_zero(facts_ready_ms(q)),
			  .has_workers = has_workers,
			  .are_all_failing = are_all_failing(q),
			  .is_blocked = s->is_full &&
					facts_left(q) != SURVEY_UNKNOWN &&
					count_new(q) > 0,
			  .succeeded_ms = q->head.ok_ms}};

	add_own_keys(&c.facts, q);
	for (size_t i = 0; i < q->job_count; i++)
		add_job(&c, &q->jobs[i], now_ms);
	c.findings = judge_queue(&c.facts, now_ms);
	return c;
}
