/* work.c - survey the jobs, queues and locks of raftkit's programs.
 *
 * A survey first lists the keys, in one pass, so it shows the state after one
 * entry. Then it reads the records, and counts the entries of each queue. It
 * keeps all results, and the next survey repeats only what has changed. */

#include "api/work.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/group_list.h"
#include "api/log_reader.h"
#include "api/work_parts.h"
#include "base/clock.h"
#include "base/mem.h"
#include "node/key_table.h"

/* Time between attempts to read damaged entries while they are repaired. */
#define REPAIR_MS 100

/* The shortest time between surveys that nobody has asked for. */
#define PREPARE_MS 1000

/* The bytes of a record that are kept. No program writes more, except in the
 * position of a group, which is read again in full. */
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
	size_t shelf, record, queue; /* How far it is. */
	struct claims_left claims;
	uint64_t retry_ms;
	uint64_t begun_ms;
	uint64_t version; /* Of the tally, which changes with each erasure. */
	rk_index first;   /* Of the history. */
	struct bytes report;
};

/* ---- records ---- */

static enum rk_code
read_record(struct node *n, struct work_record *r, struct rk_error *err)
{
	struct line_cursor cursor = {.at = 0};
	struct bytes data = {0};
	const uint8_t *ignored;
	struct line line;
	enum rk_code rc;

	rc = line_cursor_read(&cursor, n, r->entry.at, false, &line, &ignored,
			      err);
	r->is_read = !rc;
	if (!rc)
		r->time_ms = line.time_ms;
	if (!rc && line.type == RK_ENTRY_DATA && !line.base64) {
		line_decode_data(&line, &data);
		if (data.len > TEXT_BYTES)
			data.len = TEXT_BYTES;
		bytes_append_char(&data, '\0');
		r->text = mem_strdup((char *)data.data);
	}
	bytes_close(&data);
	line_cursor_close(&cursor);
	return rc;
}

static void
clear_record(struct work_record *r)
{
	mem_free(r->name);
	mem_free(r->text);
	*r = (struct work_record){.name = NULL};
}

/* ---- shelves ---- */

static void
shelf_close(struct shelf *s)
{
	while (s->count > 0)
		clear_record(&s->records[--s->count]);
	mem_free(s->records);
	*s = (struct shelf){.count = 0};
}

size_t
shelf_seek(const struct shelf *s, const char *name)
{
	size_t low = 0, high = s->count, middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (strcmp(s->records[middle].name, name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static int
compare_records(const void *a, const void *b)
{
	return strcmp(((const struct work_record *)a)->name,
		      ((const struct work_record *)b)->name);
}

/* Move what `old` has read of the same entry to `r`. */
static void
reuse_record(struct shelf *old, struct work_record *r)
{
	size_t i = shelf_seek(old, r->name);

	if (i == old->count || old->records[i].entry.index != r->entry.index)
		return;
	r->is_read = old->records[i].is_read;
	r->time_ms = old->records[i].time_ms;
	r->text = old->records[i].text;
	old->records[i].text = NULL;
}

/* List the keys of a folder, if it has changed. */
static void
shelf_list(struct shelf *s, const struct keys *keys, const char *folder)
{
	struct shelf new = {.version = keys_folder_version(keys, folder)};
	size_t skip = strlen(folder), row = 0;
	struct key_list list = {.count = 0};
	struct key_entry entry;
	struct work_record *r;
	struct slice key;

	if (new.version == s->version)
		return;
	while (keys_folder_next(keys, folder, &row, &key, &entry))
		new.is_truncated |=
			!key_list_offer(&list, entry, LIMIT_WORK_RECORDS);
	new.records = mem_alloc(list.count, sizeof *r);
	while (new.count < list.count &&
	       keys_folder_next(keys, folder, &row, &key, &entry)) {
		if (entry.index < list.entries[0].index)
			continue;
		r = &new.records[new.count++];
		r->name = mem_alloc(key.len - skip + 1, 1);
		memcpy(r->name, key.data + skip, key.len - skip);
		r->entry = entry;
		reuse_record(s, r);
	}
	key_list_close(&list);
	qsort(new.records, new.count, sizeof *r, compare_records);
	shelf_close(s);
	*s = new;
}

static void
find_running(struct shelf *jobs, const struct keys *keys)
{
	char key[2 * LIMIT_KEY_BYTES] = KEY_RUNNING;
	struct slice text = {(uint8_t *)key, 0};
	struct key_entry ignored;
	size_t i;

	for (i = 0; i < jobs->count; i++) {
		text.len = (size_t)snprintf(key, sizeof key, KEY_RUNNING "%s",
					    jobs->records[i].name);
		jobs->records[i].is_running = keys_find(keys, text, &ignored);
	}
}

/* ---- listing the queues ---- */

/* Count the keys of a folder, if it has changed, and choose its newest or its
 * oldest entry. */
static void
list_group_keys(struct group_keys *g, const struct keys *keys,
		const char *folder, bool shows_newest)
{
	uint64_t version = keys_folder_version(keys, folder);
	struct key_entry entry;
	struct slice key;
	size_t row = 0;

	if (version == g->version)
		return;
	clear_record(&g->shown);
	*g = (struct group_keys){.version = version};
	while (keys_folder_next(keys, folder, &row, &key, &entry)) {
		if (g->count++ == 0 ||
		    (entry.index > g->shown.entry.index) == shows_newest)
			g->shown.entry = entry;
	}
}

static void
queue_close(struct queue *q)
{
	mem_free(q->name);
	clear_record(&q->failed.shown);
	clear_record(&q->retried.shown);
}

static void
queues_close(struct survey *s)
{
	while (s->queue_count > 0)
		queue_close(&s->queues[--s->queue_count]);
	mem_free(s->queues);
	s->queues = NULL;
}

/* NULL: the shelf has no record with this name. */
static const struct work_record *
find_record(const struct shelf *s, const char *name)
{
	size_t i = shelf_seek(s, name);

	return i < s->count && strcmp(s->records[i].name, name) == 0
		       ? &s->records[i]
		       : NULL;
}

static int
compare_queues(const void *a, const void *b)
{
	return strcmp(((const struct queue *)a)->name,
		      ((const struct queue *)b)->name);
}

/* Name a queue in `all` for each group whose records are on the shelves, and
 * return their number. */
static size_t
name_queues(const struct survey *s, const struct keys *keys, struct queue *all)
{
	struct group_list list = {.row = 0};
	size_t count = 0;
	struct group g;

	while (group_list_next(&list, keys, &g)) {
		if ((g.position.index == 0 ||
		     find_record(&s->positions, g.name) != NULL) &&
		    (g.selection.index == 0 ||
		     find_record(&s->choices, g.name) != NULL))
			all[count++].name = mem_strdup(g.name);
	}
	qsort(all, count, sizeof *all, compare_queues);
	return count;
}

static void
list_queues(struct survey *s, const struct keys *keys)
{
	struct queue *all =
		mem_alloc(s->positions.count + s->choices.count, sizeof *all);
	size_t count = name_queues(s, keys, all), old = 0;
	char folder[2 * LIMIT_KEY_BYTES];
	struct queue *q;

	for (q = all; q < all + count; q++) {
		while (old < s->queue_count &&
		       strcmp(s->queues[old].name, q->name) < 0)
			old++;
		if (old < s->queue_count &&
		    strcmp(s->queues[old].name, q->name) == 0) {
			mem_free(q->name);
			*q = s->queues[old];
			s->queues[old++] = (struct queue){.name = NULL};
		} else {
			q->counted_position = q->counted_choice = UINT64_MAX;
		}
		q->position = find_record(&s->positions, q->name);
		q->choice = find_record(&s->choices, q->name);
		snprintf(folder, sizeof folder, "%s" KEY_FAILED, q->name);
		list_group_keys(&q->failed, keys, folder, true);
		snprintf(folder, sizeof folder, KEY_RETRIES "%s/", q->name);
		list_group_keys(&q->retried, keys, folder, false);
	}
	queues_close(s);
	s->queues = all;
	s->queue_count = count;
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
	if (q->choice != NULL)
		g.selection = q->choice->entry;
	if (group_list_position(n, &g, p, err))
		return err->code;
	q->first = position_first(p);
	q->next = p->next;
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
read_choice(struct queue *q)
{
	const char *text = q->choice != NULL ? q->choice->text : NULL;

	q->has_selection = selection_read(&q->selection, q->name, text);
	q->counted_choice = index_of(q->choice);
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
	if (q->counted_choice != index_of(q->choice))
		read_choice(q);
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
survey_close(struct survey *s)
{
	queues_close(s);
	shelf_close(&s->jobs);
	shelf_close(&s->locks);
	shelf_close(&s->positions);
	shelf_close(&s->choices);
	shelf_close(&s->workers);
}

static void
begin(struct node *n, const struct keys *keys)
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
	s->applied = machine_applied(n->machine);
	s->delayed = keys_delayed(keys);
	shelf_list(&s->jobs, keys, KEY_JOBS);
	shelf_list(&s->locks, keys, KEY_LOCKS);
	shelf_list(&s->positions, keys, KEY_POSITIONS);
	shelf_list(&s->choices, keys, KEY_CHOICES);
	shelf_list(&s->workers, keys, KEY_WORKERS);
	find_running(&s->jobs, keys);
	list_queues(s, keys);
	w->shelf = w->record = w->queue = 0;
	w->claims.is_read = false;
	w->claims.backlog = (struct backlog){.count = 0};
	w->begun++;
	w->begun_ms = n->now_ms;
}

/* Read a record, or count a little. After the last step, write the report. */
static enum rk_code
step(struct node *n, struct rk_error *err)
{
	struct work *w = n->work;
	struct survey *s = &w->survey;
	struct shelf *shelves[] = {&s->jobs, &s->locks, &s->positions,
				   &s->choices, &s->workers};
	struct work_record *r;
	enum rk_code rc;
	bool is_done;

	for (; w->shelf < LEN(shelves); w->shelf++, w->record = 0) {
		for (; w->record < shelves[w->shelf]->count; w->record++) {
			r = &shelves[w->shelf]->records[w->record];
			if (!r->is_read)
				return read_record(n, r, err);
		}
	}
	if (w->queue < s->queue_count) {
		rc = count_queue(n, &s->queues[w->queue], &is_done, err);
		w->queue += is_done;
		return rc;
	}
	w->report.len = 0;
	survey_write(s, clock_wall_ms(), &w->report);
	w->done = w->begun;
	return RK_OK;
}

/* After a start or a received snapshot, older entries have no summaries. If
 * there are groups, a survey makes them before anybody asks. */
static bool
should_prepare(const struct node *n, const struct keys *keys)
{
	uint64_t choices = keys_folder_version(keys, KEY_CHOICES);
	const struct work *w = n->work;

	return choices != 0 &&
	       (choices != w->survey.choices.version ||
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
	enum rk_code rc = RK_OK;
	struct rk_error err;

	if (due_ms == 0 || n->now_ms < due_ms)
		return;
	portion = budget_portion(&n->budget);
	if (w->begun == w->done)
		begin(n, key_table(n));
	else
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
	survey_close(&n->work->survey);
	bytes_close(&n->work->report);
	mem_free(n->work);
}
