/* work_survey.c - survey the jobs, queues and locks of raftkit's programs.
 *
 * A survey first lists the keys (work_survey_list.c). Then it reads the
 * records, and counts the entries of each queue. It keeps all results, and the
 * next survey repeats only what has changed. */

#include "member/queue/work_survey.h"

#include "base/mem.h"
#include "member/node/cursor.h"
#include "member/node/key_table.h"
#include "member/queue/group_list.h"
#include "member/queue/work_survey_parts.h"

/* Time between attempts to read damaged entries while they are repaired. */
#define REPAIR_MS 100

/* The shortest time between surveys that nobody has asked for. */
#define PREPARE_MS 1000

/* The bytes that are kept of a record without a message. No program writes
 * more, except in the position of a group, which is read again in full. */
#define TEXT_BYTES 511

/* The ranges of a group's position, while they are counted. */
struct claims_left {
	struct position position;
	bool is_read;
	struct backlog backlog; /* Of the last range. */
};

struct work {
	struct survey survey;
	/* Numbers of surveys. One is under way while `begun` > `done`. */
	uint64_t wanted, begun, done;
	struct listing listing; /* How far the survey has listed the keys. */
	size_t folder, record, queue; /* What it reads and counts next. */
	struct claims_left claims;
	uint64_t retry_ms;
	uint64_t begun_ms;
	uint64_t version; /* Of the tally, which changes with each erasure. */
	rk_index first;   /* Of the history. */
	struct bytes report;
};

/* ---- records ---- */

/* Read up to `most` bytes of the data. Unless `is_binary`, they must be text.
 */
static enum rk_code
read_data(struct node *n, struct work_record *r, size_t most, bool is_binary,
	  struct rk_error *err)
{
	struct line_cursor cursor = {.at = 0};
	char key[LIMIT_KEY_BYTES + 1];
	struct bytes data = {0};
	const uint8_t *ignored;
	struct line line;
	enum rk_code rc;

	rc = line_cursor_read(&cursor, n, r->entry.at, false, &line, &ignored,
			      err);
	r->is_read = !rc;
	if (!rc)
		r->time_ms = line.time_ms;
	if (!rc && r->name == NULL && line.key.len != 0) {
		line_key(&line, key);
		r->name = mem_strdup(key);
	}
	if (!rc && line.type == RK_ENTRY_DATA && (is_binary || !line.base64)) {
		line_decode_data(&line, &data);
		if (data.len > most)
			data.len = most;
		bytes_append_char(&data, '\0');
		r->text = mem_strdup((char *)data.data);
	}
	bytes_close(&data);
	line_cursor_close(&cursor);
	return rc;
}

static enum rk_code
read_record(struct node *n, struct work_record *r, struct rk_error *err)
{
	return read_data(n, r, TEXT_BYTES, false, err);
}

/* The record of a queue's job, whose message may have any bytes. */
static enum rk_code
read_attempt(struct node *n, struct work_record *r, struct rk_error *err)
{
	if (read_data(n, r, JOB_RECORD_BYTES, true, err))
		return err->code;
	attempt_summarize(r);
	return RK_OK;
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

static enum rk_code
read_position(struct node *n, struct queue *q, struct claims_left *c,
	      struct rk_error *err)
{
	struct position *p = &c->position;
	struct group g = {.name = ""};

	if (q->position != NULL)
		g.position = q->position->entry;
	if (q->selection_record != NULL)
		g.selection = q->selection_record->entry;
	if (group_list_position(n, &g, p, err))
		return err->code;
	q->first = position_first(p);
	q->next = p->next;
	mem_free(q->ranges);
	q->ranges = mem_dup(p->ranges, p->count * sizeof *p->ranges);
	q->range_count = p->count;
	q->claimed = 0;
	q->loss = position_loss(p, n->work->first, true);
	q->loss_without_workers = position_loss(p, n->work->first, false);
	c->is_read = true;
	return RK_OK;
}

static rk_index
index_of(const struct work_record *r)
{
	return r != NULL ? r->entry.index : 0;
}

static void
read_selection(struct queue *q)
{
	const char *text =
		q->selection_record != NULL ? q->selection_record->text : NULL;

	q->has_selection = selection_read(&q->selection, q->name, text);
	q->counted_selection = index_of(q->selection_record);
	q->counted_position = UINT64_MAX;
	q->rest = (struct backlog){.count = 0};
}

/* Do a step of counting the ranges of the position, from the last to the first
 * one. */
static enum rk_code
count_claimed(struct node *n, struct queue *q, struct rk_error *err)
{
	struct claims_left *c = &n->work->claims;
	struct position *p = &c->position;
	bool is_done;

	if (!c->is_read)
		return read_position(n, q, c, err);
	if (p->count == 0 || !q->has_selection) {
		q->counted_position = index_of(q->position);
		c->is_read = false;
		return RK_OK;
	}
	if (backlog_step(&c->backlog, machine_history(n->machine),
			 &q->selection, p->ranges[p->count - 1].from,
			 p->ranges[p->count - 1].to + 1, &is_done, err))
		return err->code;
	if (!is_done)
		return RK_OK;
	q->claimed += c->backlog.count;
	if (c->backlog.count > 0)
		q->claimed_ms = c->backlog.oldest_ms;
	c->backlog = (struct backlog){.count = 0};
	p->count--;
	return RK_OK;
}

/* Find the record `r` of the job that `g` shows. False: it must be read. */
static bool
has_record(const struct keys *keys, const struct queue *q,
	   const struct group_keys *g, struct work_record *r)
{
	const char *const key = g->shown.name;
	struct key_entry entry = {.index = 0};
	struct job_keys names;
	struct group_key k;

	if (key != NULL && keys != NULL &&
	    group_key_parse(key, strlen(key), &k)) {
		job_keys_init(&names, q->name, k.job);
		if (!keys_find(keys, slice_of(names.record), &entry))
			entry = (struct key_entry){.index = 0};
	}
	if (entry.index == 0 || entry.index != r->entry.index)
		work_record_clear(r);
	r->entry = entry;
	return entry.index == 0 || r->is_read;
}

/* Do the next step for a queue. */
static enum rk_code
count_queue(struct node *n, struct queue *q, bool *is_done,
	    struct rk_error *err)
{
	*is_done = false;
	if (q->failed.count > 0 && !q->failed.shown.is_read)
		return read_record(n, &q->failed.shown, err);
	if (q->retried.count > 0 && !q->retried.shown.is_read)
		return read_record(n, &q->retried.shown, err);
	if (!has_record(key_table(n), q, &q->retried, &q->tries))
		return read_attempt(n, &q->tries, err);
	if (!has_record(key_table(n), q, &q->failed, &q->failure))
		return read_attempt(n, &q->failure, err);
	if (q->counted_selection != index_of(q->selection_record))
		read_selection(q);
	if (q->counted_position != index_of(q->position))
		return count_claimed(n, q, err);
	*is_done = !q->has_selection || q->first == 0;
	if (*is_done)
		return RK_OK;
	return backlog_step(&q->rest, machine_history(n->machine),
			    &q->selection, q->next, n->work->survey.applied + 1,
			    is_done, err);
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
	for (i = 0; w->first != history_first(h) && i < s->queue_count; i++)
		s->queues[i].counted_position = UINT64_MAX;
	w->version = history_tally(h)->version;
	w->first = history_first(h);
	w->listing = (struct listing){.stage = LISTING_FOLDER};
	w->folder = w->record = w->queue = 0;
	w->claims.is_read = false;
	w->claims.backlog = (struct backlog){.count = 0};
	w->begun++;
	w->begun_ms = n->now_ms;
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

	if (w->listing.stage != LISTING_DONE) {
		survey_list(s, &w->listing, key_table(n));
		s->applied = machine_applied(n->machine);
		s->delayed = keys_delayed(key_table(n));
		return RK_OK;
	}
	for (; w->folder < SURVEY_FOLDERS; w->folder++, w->record = 0) {
		folder = survey_folder(s, w->folder);
		for (; w->record < folder->count; w->record++) {
			r = &folder->records[w->record];
			if (r->is_read)
				continue;
			if (folder == &s->attempts)
				return read_attempt(n, r, err);
			return folder == &s->jobs ? read_job(n, r, err)
						  : read_record(n, r, err);
		}
	}
	if (w->queue < s->queue_count) {
		rc = count_queue(n, &s->queues[w->queue], &is_done, err);
		w->queue += is_done;
		return rc;
	}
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
	       (selections != w->survey.selections.version ||
		w->version !=
			history_tally(machine_history(n->machine))->version);
}

uint64_t
surveys_deadline_ms(const struct node *n)
{
	const struct keys *keys = key_table(n);
	const struct work *w = n->work;

	if (keys == NULL || n->apply.is_paused)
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
	while (!rc && w->begun > w->done && !portion_is_over(portion))
		rc = step(n, &err);
	if (!rc)
		return;
	/* A record was forgotten meanwhile, or is damaged (node/scrub.c), and
	 * may be replaced: list the keys again. */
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
	listing_close(&n->work->listing);
	survey_close(&n->work->survey);
	bytes_close(&n->work->report);
	mem_free(n->work);
}
