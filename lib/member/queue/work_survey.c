/* work_survey.c - survey the jobs, queues and locks of raftkit's programs.
 *
 * A survey first lists the keys (work_survey_list.c), and copies the groups
 * from the table of jobs (work_survey_queue.c). Then it reads the records, and
 * counts the entries of each queue. It keeps its results for the next survey.
 */

#include "member/queue/work_survey.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/mem.h"
#include "member/history/cursor.h"
#include "member/history/key_table.h"
#include "member/queue/old_group.h"
#include "member/queue/work_survey_parts.h"
#include "records/group_key.h"

/* Time between attempts to read damaged entries while they are repaired. */
#define REPAIR_MS 100

/* The shortest time between surveys that nobody has asked for. */
#define PREPARE_MS 1000

/* The same while the table of jobs is loaded. */
#define TABLE_MS 5

/* The bytes that are kept of a record without a message; and of a queue's job.
 */
#define TEXT_BYTES       511
#define JOB_RECORD_BYTES 2048

/* How far a queue is read and counted. */
struct queue_progress {
	size_t job, range;
	struct backlog backlog; /* Of that range. */
};

struct work {
	struct survey survey;
	/* Numbers of surveys. One is under way while `begun` > `done`. */
	uint64_t wanted, begun, done;
	struct listing listing; /* How far the survey has listed the keys. */
	size_t copied;          /* The queues that it has copied. */
	size_t folder, record, queue; /* What it reads and counts next. */
	struct queue_progress progress;
	uint64_t retry_ms;
	uint64_t begun_ms;
	uint64_t version; /* Of the tally, which changes with each erasure. */
	uint64_t selections; /* The version of that folder. */
	struct bytes report;
};

/* ---- records ---- */

/* Read up to `most` bytes of the data. Unless `is_binary`, they must be text.
 */
static enum rk_code
read_data(struct node *n, struct work_record *r, size_t most, bool is_binary,
	  struct rk_error *err)
{
	struct line_cursor cursor = {};
	struct bytes data = {};
	const uint8_t *ignored;
	struct line line;
	enum rk_code rc;

	rc = cursor_read(&cursor, n, r->entry.at, false, &line, &ignored, err);
	r->is_read = !rc;
	if (!rc)
		r->time_ms = line.time_ms;
	if (!rc && line.type == RK_ENTRY_DATA && (is_binary || !line.base64)) {
		line_decode_data(&line, &data);
		if (data.len > most)
			data.len = most;
		bytes_append_char(&data, '\0');
		r->text = mem_strdup((char *)data.data);
	}
	bytes_close(&data);
	cursor_close(&cursor);
	return rc;
}

static enum rk_code
read_record(struct node *n, struct work_record *r, struct rk_error *err)
{
	return read_data(n, r, TEXT_BYTES, false, err);
}

static enum rk_code
read_job(struct node *n, struct work_record *r, struct rk_error *err)
{
	const struct job_facts listed = r->run;
	struct run_record run;

	if (read_data(n, r, RUN_RECORD_BYTES, false, err))
		return err->code;
	run_record_parse(&run, r->entry.index, r->time_ms, work_record_data(r));
	r->run = judge_job_facts(&run, listed.is_locked);
	r->run.has_foreign_lock = listed.has_foreign_lock;
	return RK_OK;
}

/* ---- counting a queue ---- */

static bool
is_unread(const struct work_record *r)
{
	return r->entry.index != 0 && !r->is_read;
}

/* A message may have any bytes. */
static enum rk_code
read_queue_job(struct node *n, const struct queue *q, struct queue_job *job,
	       struct rk_error *err)
{
	if (read_data(n, &job->record, JOB_RECORD_BYTES, true, err))
		return err->code;
	queue_parse_job(q, job);
	return RK_OK;
}

static void
read_selection(struct queue *q)
{
	q->has_selection = selection_read(&q->selection, q->name,
					  q->selection_record.text);
	q->counted_selection = q->selection_record.entry.index;
	q->counted_position = UINT64_MAX;
	q->rest = (struct backlog){};
	q->rest_from = 0;
}

/* Do a step of counting the jobs in the ranges of the head. */
static enum rk_code
count_claimed(struct node *n, struct queue *q, struct rk_error *err)
{
	struct queue_progress *const p = &n->work->progress;
	const struct job_range *r;
	bool is_done = true;

	if (p->range == 0) {
		q->counted_position = UINT64_MAX;
		q->claimed = q->free_ms = 0;
	}
	if (p->range == q->head.range_count || !q->has_selection) {
		q->counted_position = q->position.entry.index;
		return RK_OK;
	}
	r = &q->head.ranges[p->range];
	if (!r->is_due &&
	    backlog_step(&p->backlog, machine_history(n->machine),
			 &q->selection, r->first, r->last + 1, &is_done, err))
		return err->code;
	if (!is_done)
		return RK_OK;
	if (q->claimed == 0)
		q->claimed_ms = p->backlog.oldest_ms;
	if (r->worker == 0 && q->free_ms == 0 && p->backlog.count > 0)
		q->free_ms = p->backlog.oldest_ms;
	q->claimed += p->backlog.count;
	p->backlog = (struct backlog){};
	p->range++;
	return RK_OK;
}

static int
compare_indexes(const void *first, const void *second)
{
	const rk_index a = *(const rk_index *)first;
	const rk_index b = *(const rk_index *)second;

	return (a > b) - (a < b);
}

/* Do a step of counting the new jobs. The count begins after the oldest ones
 * that are cancelled, as those do not wait. */
static enum rk_code
count_rest(struct node *n, struct queue *q, bool *is_done, struct rk_error *err)
{
	const struct row_sums *const sums = &q->sums;

	if (q->rest_from < q->head.next || sums->held_back_count == 0)
		q->rest_from = q->head.next;
	if (backlog_step(&q->rest, machine_history(n->machine), &q->selection,
			 q->rest_from, n->work->survey.applied + 1, is_done,
			 err))
		return err->code;
	if (*is_done && q->rest.count > 0 && sums->held_back_count > 0 &&
	    bsearch(&q->rest.oldest, sums->held_back, sums->held_back_count,
		    sizeof *sums->held_back, compare_indexes) != nullptr) {
		q->rest_from = q->rest.oldest + 1;
		*is_done = false;
	}
	return RK_OK;
}

/* Keep only the jobs that are held back, and that `rest` has counted. */
static void
drop_uncounted(const struct node *n, struct queue *q)
{
	struct row_sums *const sums = &q->sums;
	size_t count = 0;

	for (size_t i = 0; i < sums->held_back_count; i++) {
		const rk_index job = sums->held_back[i];

		if (job >= q->rest.from && job < q->rest.to &&
		    erased_find(&n->erasures.done, job) == nullptr)
			sums->held_back[count++] = job;
	}
	sums->held_back_count = count;
}

/* Do the next step for a queue. */
static enum rk_code
count_queue(struct node *n, struct queue *q, bool *is_done,
	    struct rk_error *err)
{
	struct queue_progress *const p = &n->work->progress;
	struct work_record *const records[] = {
		&q->position, &q->selection_record, &q->limit,
		&q->note,     &q->failed_key,       &q->oldest_copy};

	*is_done = false;
	for (size_t i = 0; i < LEN(records); i++) {
		if (is_unread(records[i]))
			return read_record(n, records[i], err);
	}
	if (is_unread(&q->failure.record))
		return read_queue_job(n, q, &q->failure, err);
	for (; p->job < q->job_count; p->job++) {
		if (is_unread(&q->jobs[p->job].record))
			return read_queue_job(n, q, &q->jobs[p->job], err);
	}
	if (q->counted_selection != q->selection_record.entry.index)
		read_selection(q);
	if (q->counted_position != q->position.entry.index)
		return count_claimed(n, q, err);
	*is_done = !q->has_selection || q->head.next == 0;
	if (!*is_done && count_rest(n, q, is_done, err))
		return err->code;
	if (*is_done)
		drop_uncounted(n, q);
	return RK_OK;
}

/* ---- the survey ---- */

static void
begin(struct node *n)
{
	struct history *h = machine_history(n->machine);
	struct work *w = n->work;
	struct survey *s = &w->survey;
	size_t i;

	/* Any record may have been erased. */
	if (w->version != history_tally(h)->version)
		survey_close(s);
	for (i = 0; s->first != history_first(h) && i < s->queue_count; i++)
		s->queues[i].counted_position = UINT64_MAX;
	w->version = history_tally(h)->version;
	w->selections = keys_folder_version(key_table(n), KEY_SELECTIONS);
	s->first = history_first(h);
	list_close(&w->listing);
	w->listing.stage = LISTING_FOLDER;
	w->copied = w->folder = w->record = w->queue = 0;
	w->progress = (struct queue_progress){};
	w->begun++;
	w->begun_ms = n->now_ms;
}

/* Whether the leader is about to convert the group. An old lease may hold that
 * up for an hour, and the group's figures are then only estimates. */
static bool
is_converting(const struct job_group *g)
{
	struct rk_error ignored;

	return old_group_is_pending(g) && !old_group_check_leases(g, &ignored);
}

/* Copy queues until the step is over. RK_REJECTED: the table of jobs is not
 * ready. */
static enum rk_code
copy_queues(struct node *n, size_t cost, struct rk_error *err)
{
	static const struct job_group removed;
	struct work *const w = n->work;
	struct survey *const s = &w->survey;

	while (w->copied < s->queue_count && cost < SURVEY_STEP_COST) {
		struct queue *const q = &s->queues[w->copied];
		struct job_group *g;

		if (job_table_version(n) == 0)
			return error_set(err, RK_REJECTED, "jobs are unread");
		g = job_table_find(n, q->name);
		if (g != nullptr &&
		    job_table_read(n, g, budget_portion(&n->budget), err))
			return err->code;
		if (g != nullptr &&
		    (g->rows.counts[ROW_UNREAD] > 0 || is_converting(g)))
			return error_set(err, RK_REJECTED, "jobs are unread");
		w->copied +=
			queue_copy(q, g != nullptr ? g : &removed, key_table(n),
				   clocks_cluster_ms(n), &cost);
	}
	return RK_OK;
}

/* Do a step of taking the state from the tables of keys and of jobs. */
static enum rk_code
take_state(struct node *n, struct rk_error *err)
{
	struct work *const w = n->work;
	struct survey *const s = &w->survey;

	s->applied = machine_applied(n->machine);
	s->delayed = keys_delayed(key_table(n));
	s->is_full = job_table_is_full(n);
	survey_list(s, &w->listing, key_table(n));
	return w->listing.stage == LISTING_DONE
		       ? copy_queues(n, w->listing.cost, err)
		       : RK_OK;
}

/* List some keys, read a record, or count a little. After the last step, write
 * the report. */
static enum rk_code
step(struct node *n, struct rk_error *err)
{
	struct work *w = n->work;
	struct survey *s = &w->survey;
	const struct folder *folder;
	struct work_record *r;
	enum rk_code rc;
	bool is_done;

	if (w->listing.stage != LISTING_DONE || w->copied < s->queue_count)
		return take_state(n, err);
	for (; w->folder < SURVEY_FOLDERS; w->folder++, w->record = 0) {
		folder = survey_folder(s, w->folder);
		for (; w->record < folder->count; w->record++) {
			r = &folder->records[w->record];
			if (r->is_read)
				continue;
			return folder == &s->jobs ? read_job(n, r, err)
						  : read_record(n, r, err);
		}
	}
	if (w->queue < s->queue_count) {
		rc = count_queue(n, &s->queues[w->queue], &is_done, err);
		if (!rc && is_done) {
			w->queue++;
			w->progress = (struct queue_progress){};
		}
		return rc;
	}
	survey_drop_removed(s);
	w->report.len = 0;
	survey_write(s, clocks_cluster_ms(n), &w->report);
	w->done = w->begun;
	return RK_OK;
}

/* After a start or a received snapshot, older entries have no summaries. If
 * there are groups, a survey makes them before anybody asks. */
static bool
should_prepare(const struct node *n, const struct keys *keys)
{
	uint64_t selections = keys_folder_version(keys, KEY_SELECTIONS);
	const struct work *w = n->work;

	return selections != 0 &&
	       (selections != w->selections ||
		w->version !=
			history_tally(machine_history(n->machine))->version);
}

uint64_t
surveys_deadline_ms(const struct node *n)
{
	const struct keys *keys = key_table(n);
	const struct work *w = n->work;

	if (keys == nullptr || n->apply.is_paused)
		return 0;
	if (w->wanted > w->done || w->begun > w->done)
		return w->retry_ms > n->now_ms ? w->retry_ms : n->now_ms;
	return should_prepare(n, keys) ? w->begun_ms + PREPARE_MS : 0;
}

void
surveys_tick(struct node *n)
{
	uint64_t due_ms = surveys_deadline_ms(n);
	struct portion portion;
	struct work *w = n->work;
	struct rk_error err;
	enum rk_code rc;

	if (due_ms == 0 || n->now_ms < due_ms)
		return;
	portion = budget_portion(&n->budget);
	if (w->begun == w->done)
		begin(n);
	rc = step(n, &err);
	while (!rc && w->begun > w->done && !budget_portion_is_over(portion))
		rc = step(n, &err);
	if (!rc)
		return;
	if (rc == RK_REJECTED) {
		w->retry_ms = n->now_ms + TABLE_MS;
		return;
	}
	/* A record was forgotten meanwhile, or is damaged
	 * (member/history/scrub.c), and may be replaced: list the keys again.
	 */
	w->retry_ms = n->now_ms + REPAIR_MS;
	w->begun = w->done;
}

uint64_t
surveys_want(struct node *n)
{
	node_wake(n);
	return n->work->wanted = n->work->begun + 1;
}

bool
surveys_is_done(const struct node *n, uint64_t survey)
{
	return n->work->done >= survey;
}

struct slice
surveys_report(const struct node *n)
{
	return (struct slice){n->work->report.data, n->work->report.len};
}

void
surveys_open(struct node *n)
{
	n->work = mem_alloc(1, sizeof *n->work);
}

void
surveys_close(struct node *n)
{
	list_close(&n->work->listing);
	survey_close(&n->work->survey);
	bytes_close(&n->work->report);
	mem_free(n->work);
}
