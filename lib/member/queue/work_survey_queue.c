/* work_survey_queue.c - copy what a survey needs of a group in the table of
 * jobs.
 *
 * The rows are added up in steps, between which entries may be applied. The
 * last step copies the head, the workers and the numbers of rows, so these show
 * the state after one entry. */

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "member/queue/job_key.h"
#include "member/queue/work_survey_parts.h"
#include "records/age.h"

/* The work for a row, and for a group, in the unit of SURVEY_STEP_COST. */
#define ROW_COST   2
#define GROUP_COST 64

/* What a step of copying works with. */
struct copying {
	struct queue *queue;
	const struct job_group *group;
	const struct keys *keys;
	uint64_t now_ms;
};

/* ---- the queues of a survey ---- */

/* Free what each survey copies anew. */
static void
forget_copy(struct queue *q)
{
	while (q->job_count > 0)
		work_record_clear(&q->jobs[--q->job_count].record);
	work_record_clear(&q->failure.record);
	queue_head_close(&q->head);
	mem_free(q->leases);
	mem_free(q->lease_order);
	mem_free(q->sums.held_back);
	q->failure = (struct queue_job){};
	q->leases = nullptr;
	q->lease_order = nullptr;
	q->sums = (struct row_sums){.waiting_ms = SURVEY_UNKNOWN,
				    .ready_ms = SURVEY_UNKNOWN,
				    .unclaimed_ms = SURVEY_UNKNOWN};
}

static void
queue_close(struct queue *q)
{
	forget_copy(q);
	work_record_clear(&q->position);
	work_record_clear(&q->selection_record);
	work_record_clear(&q->limit);
	work_record_clear(&q->note);
	work_record_clear(&q->failed_key);
	work_record_clear(&q->oldest_copy);
	mem_free(q->jobs);
	mem_free(q->name);
}

void
survey_close_queues(struct survey *s)
{
	while (s->queue_count > 0)
		queue_close(&s->queues[--s->queue_count]);
	mem_free(s->queues);
	s->queues = nullptr;
}

void
survey_renew_queues(struct survey *s)
{
	struct queue *const queues = mem_alloc(s->groups.count, sizeof *queues);
	size_t old = 0;

	for (size_t i = 0; i < s->groups.count; i++) {
		const char *const name = s->groups.records[i].name;
		struct queue *const q = &queues[i];

		while (old < s->queue_count &&
		       strcmp(s->queues[old].name, name) < 0)
			old++;
		if (old < s->queue_count &&
		    strcmp(s->queues[old].name, name) == 0) {
			*q = s->queues[old];
			s->queues[old++] = (struct queue){};
		} else {
			q->name = mem_strdup(name);
			q->counted_selection = UINT64_MAX;
		}
		forget_copy(q);
	}
	survey_close_queues(s);
	s->queues = queues;
	s->queue_count = s->groups.count;
}

void
survey_drop_removed(struct survey *s)
{
	size_t count = 0;

	for (size_t i = 0; i < s->queue_count; i++) {
		struct queue *const q = &s->queues[i];

		if (q->position.entry.index == 0 &&
		    q->selection_record.entry.index == 0)
			queue_close(q);
		else if (count++ < i)
			s->queues[count - 1] = *q;
	}
	s->queue_count = count;
}

/* ---- keys ---- */

/* Let `r` be the newest entry of `key`, if that is newer than `after`. What was
 * read of the same entry stays. */
static void
find_key(const struct copying *c, struct work_record *r, struct slice key,
	 rk_index after)
{
	struct key_entry entry;

	if (key.len == 0 || !keys_find(c->keys, key, &entry) ||
	    entry.index <= after)
		entry = (struct key_entry){};
	if (entry.index != r->entry.index)
		work_record_clear(r);
	r->entry = entry;
}

/* There is no job 0. */
static void
find_job_key(const struct copying *c, struct work_record *r,
	     enum group_key_kind kind, rk_index job)
{
	char key[JOB_KEY_BYTES];

	find_key(c, r,
		 job != 0 ? job_key_of(key, c->queue->name, kind, job)
			  : slice_of(""),
		 0);
}

/* An older raft-each --remove leaves the limit and the note to the next group
 * of that name, so they count only if they are newer than the group. */
static void
find_own_keys(const struct copying *c)
{
	struct queue *const q = c->queue;
	const rk_index created = c->group->selection_index != 0
					 ? c->group->selection_index
					 : UINT64_MAX;
	char key[JOB_KEY_BYTES];

	find_key(c, &q->position, job_key_join(key, KEY_POSITIONS, q->name, ""),
		 0);
	find_key(c, &q->selection_record,
		 job_key_join(key, KEY_SELECTIONS, q->name, ""), 0);
	find_key(c, &q->limit,
		 job_key_join(key, KEY_ATTEMPTS, q->name, KEY_WARN_AFTER),
		 created);
	find_key(c, &q->note,
		 job_key_join(key, KEY_ATTEMPTS, q->name, KEY_SUCCEEDED),
		 created);
}

/* ---- jobs that the report may name ---- */

static int
compare_jobs(const void *first, const void *second)
{
	const rk_index a = ((const struct queue_job *)first)->index;
	const rk_index b = ((const struct queue_job *)second)->index;

	return (a > b) - (a < b);
}

static struct queue_job *
add_job(const struct copying *c, rk_index index)
{
	struct queue *const q = c->queue;
	struct queue_job *job;

	q->jobs = mem_grow(q->jobs, &q->job_cap, q->job_count + 1, sizeof *job);
	job = &q->jobs[q->job_count++];
	*job = (struct queue_job){.index = index};
	find_job_key(c, &job->record, GROUP_KEY_RECORD, index);
	return job;
}

/* Name the first job of each claim, as its worker runs that one; and of some
 * free ranges, as a job that was interrupted may have no record. */
static void
name_jobs_of_head(const struct copying *c)
{
	struct queue *const q = c->queue;
	bool *const is_busy = mem_alloc(q->lease_count, sizeof *is_busy);
	const size_t sorted = q->job_count;
	size_t unclaimed = 0;

	for (size_t i = 0; i < q->head.range_count; i++) {
		const struct job_range *const r = &q->head.ranges[i];
		const struct queue_lease *const l = queue_worker(q, r->worker);
		const struct queue_job wanted = {.index = r->first};
		struct queue_job *job = nullptr;

		if (l != nullptr ? is_busy[l - q->leases]
				 : ++unclaimed > SURVEY_WAITING_ROWS)
			continue;
		if (sorted > 0)
			job = bsearch(&wanted, q->jobs, sorted, sizeof wanted,
				      compare_jobs);
		if (job == nullptr)
			job = add_job(c, r->first);
		job->counts = r->counts;
		if (l == nullptr)
			continue;
		is_busy[l - q->leases] = true;
		job->worker = l;
		job->since_ms = r->since_ms;
		job->is_kept = l->backoff_ms == 0;
	}
	if (q->job_count > 1)
		qsort(q->jobs, q->job_count, sizeof *q->jobs, compare_jobs);
	mem_free(is_busy);
}

const struct queue_lease *
queue_worker(const struct queue *q, rk_index lease)
{
	const struct queue_view view = {.leases = q->leases,
					.lease_count = q->lease_count};

	return queue_view_lease(&view, lease);
}

void
queue_parse_job(const struct queue *q, struct queue_job *job)
{
	const struct rk_data text = work_record_data(&job->record);

	queue_record_parse(&job->last, (struct slice){text.data, text.len});
	if (job == &q->failure)
		job->counts = job->last.counts;
}

/* ---- rows ---- */

static void
lower(uint64_t *least, uint64_t value)
{
	if (value < *least)
		*least = value;
}

/* Whether no run has succeeded that began after the job's first failure. A run
 * that was under way then may still succeed. Old workers write a job's copy at
 * that failure, and a note after the next success. */
static bool
is_newly_retried(const struct copying *c, const struct job_row *row)
{
	const struct queue_head *const h = &c->group->head;

	if (row->first_ms == 0)
		return h->ok_ms == 0 && row->copy > c->queue->note.entry.index;
	return row->first_ms > h->ok_began_ms ||
	       age_is_future(h->ok_began_ms, c->now_ms);
}

static void
add_retried(const struct copying *c, const struct job_row *row)
{
	struct row_sums *const s = &c->queue->sums;

	s->retried++;
	s->newly_retried += is_newly_retried(c, row);
	s->long_retried += row->counts.failed >= JUDGE_TRIES &&
			   row->first_ms != 0 &&
			   age_ms(row->first_ms, c->now_ms) >= JUDGE_FAILING_MS;
	if (row->counts.failed > s->most_tries)
		s->most_tries = row->counts.failed;
}

/* `r` is the range that has the job; or null. */
static void
add_waiting(const struct copying *c, const struct job_row *row,
	    const struct job_range *r)
{
	struct row_sums *const s = &c->queue->sums;
	const bool goes_by_copy = row->first_ms == 0 && row->copy != 0;
	const uint64_t since_ms =
		row->first_ms != 0 ? row->first_ms : row->due_ms;

	s->also_in_head += r != nullptr && !r->is_due;
	if (r == nullptr)
		lower(&s->unclaimed_ms, since_ms);
	if (!goes_by_copy) {
		lower(&s->waiting_ms, since_ms);
	} else if (s->oldest_copy.job == 0 || row->copy < s->oldest_copy.copy) {
		s->oldest_copy = *row;
	}
	if (goes_by_copy && row->counts.failed == 0)
		s->is_copy_ready = true;
	else if (r != nullptr && r->is_due)
		lower(&s->ready_ms, r->since_ms);
	else if (row->due_ms <= c->now_ms)
		lower(&s->ready_ms, row->due_ms);
}

/* Whether the failed key is from an earlier group of this name, and the group
 * has yet to finish its job. */
static bool
is_to_run(const struct job_group *g, const struct job_row *row,
	  const struct job_range *r)
{
	return row->failed < g->selection_index &&
	       !queue_view_is_held_back(row) &&
	       (r != nullptr || row->job >= g->head.next);
}

static void
add_row(const struct copying *c, const struct job_row *row)
{
	const struct queue_head *const h = &c->group->head;
	const struct job_range *const r = queue_head_find(h, row->job);
	const bool has_failed = row->counts.failed > 0;
	struct row_sums *const s = &c->queue->sums;

	if (row->job >= h->next && queue_view_is_held_back(row)) {
		s->held_back =
			mem_grow(s->held_back, &s->held_back_cap,
				 s->held_back_count + 1, sizeof row->job);
		s->held_back[s->held_back_count++] = row->job;
	}
	if (row->kind == ROW_FAILED && is_to_run(c->group, row, r))
		s->failed_earlier++;
	else if (row->kind == ROW_FAILED &&
		 row->failed > s->newest_failed.failed)
		s->newest_failed = *row;
	if (row->kind == ROW_WAITING && row->copy == 0 && r == nullptr &&
	    s->uncopied == 0)
		s->uncopied = row->job;
	if (row->kind == ROW_WAITING)
		add_waiting(c, row, r);
	else if (row->kind != ROW_OTHER || r == nullptr)
		return;
	if (has_failed)
		add_retried(c, row);
	if (row->record != 0 &&
	    s->named[has_failed]++ <
		    SURVEY_WAITING_ROWS + c->group->lease_count)
		add_job(c, row->job)->counts = row->counts;
}

/* ---- workers ---- */

static int
compare_names(const void *first, const void *second, void *user)
{
	const struct lease_name *const names = user;

	return strcmp(names[*(const size_t *)first].name,
		      names[*(const size_t *)second].name);
}

static void
copy_workers(const struct copying *c)
{
	const struct job_group *const g = c->group;
	struct queue *const q = c->queue;

	q->lease_count = g->lease_count;
	q->leases = mem_dup(g->leases, g->lease_count * sizeof *g->leases);
	q->lease_order = mem_alloc(g->lease_count, sizeof *q->lease_order);
	for (size_t i = 0; i < g->lease_count; i++)
		q->lease_order[i] = i;
	if (g->lease_count > 1)
		qsort_r(q->lease_order, g->lease_count, sizeof *q->lease_order,
			compare_names, g->names);
}

/* ---- the whole ---- */

static void
finish(const struct copying *c)
{
	const struct job_group *const g = c->group;
	const size_t failed = g->rows.counts[ROW_FAILED];
	struct queue *const q = c->queue;

	q->head = queue_head_copy(&g->head);
	q->is_paused = g->is_paused;
	q->waiting = g->rows.counts[ROW_WAITING];
	q->cancelled = g->rows.counts[ROW_CANCELLED];
	q->failed = failed > q->sums.failed_earlier
			    ? failed - q->sums.failed_earlier
			    : 0;
	q->failure.index = q->sums.newest_failed.job;
	find_job_key(c, &q->failure.record, GROUP_KEY_RECORD, q->failure.index);
	find_job_key(c, &q->failed_key, GROUP_KEY_FAILED, q->failure.index);
	find_job_key(c, &q->oldest_copy, GROUP_KEY_RETRY,
		     q->sums.oldest_copy.job);
	copy_workers(c);
	name_jobs_of_head(c);
}

bool
queue_copy(struct queue *q, const struct job_group *g, const struct keys *keys,
	   uint64_t now_ms, size_t *cost)
{
	const struct copying c = {q, g, keys, now_ms};
	const struct job_row *row;

	find_own_keys(&c);
	*cost += GROUP_COST;
	while ((row = job_rows_next(&g->rows, q->sums.from, ROW_ANY)) !=
	       nullptr) {
		add_row(&c, row);
		q->sums.from = row->job + 1;
		*cost += ROW_COST;
		if (*cost >= SURVEY_STEP_COST)
			return false;
	}
	finish(&c);
	*cost += g->head.range_count + SURVEY_NAME_COST * g->lease_count;
	return true;
}
