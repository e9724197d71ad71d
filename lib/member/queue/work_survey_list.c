/* work_survey_list.c - list the records and the queues of a survey from the
 * keys.
 *
 * A few thousand records take one step, and show the state after one entry.
 * With more, entries are applied between the steps. That must neither hide a
 * failure nor make a job or a queue seem lost. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "member/queue/group_list.h"
#include "member/queue/work_survey_parts.h"

/* A step ends after this much work, counted in keys that are walked. */
#define STEP_COST 32768

/* The work to allocate, sort or look up a name, in the unit of STEP_COST. */
#define NAME_COST 4

/* ---- records and folders ---- */

void
work_record_clear(struct work_record *r)
{
	mem_free(r->name);
	mem_free(r->text);
	*r = (struct work_record){.name = NULL};
}

static void
folder_close(struct folder *s)
{
	while (s->count > 0)
		work_record_clear(&s->records[--s->count]);
	mem_free(s->records);
	*s = (struct folder){.count = 0};
}

size_t
folder_seek(const struct folder *s, const char *name)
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

const struct work_record *
folder_next_of(const struct folder *s, const char *group,
	       const struct work_record *last)
{
	char prefix[LIMIT_KEY_BYTES + 2];
	const size_t len =
		(size_t)snprintf(prefix, sizeof prefix, "%s/", group);
	size_t i = last != NULL ? (size_t)(last - s->records) + 1
				: folder_seek(s, prefix);

	for (; i < s->count && strncmp(s->records[i].name, prefix, len) == 0;
	     i++) {
		if (strchr(s->records[i].name + len, '/') == NULL)
			return &s->records[i];
	}
	return NULL;
}

static int
compare_records(const void *a, const void *b)
{
	return strcmp(((const struct work_record *)a)->name,
		      ((const struct work_record *)b)->name);
}

static int
compare_priorities(const void *a, const void *b)
{
	const uint64_t first = ((const struct work_record *)a)->priority;
	const uint64_t second = ((const struct work_record *)b)->priority;

	return (first < second) - (first > second);
}

/* Keep only the records with the highest priorities. */
static void
folder_trim(struct folder *s)
{
	if (s->count <= LIMIT_WORK_RECORDS)
		return;
	qsort(s->records, s->count, sizeof *s->records, compare_priorities);
	while (s->count > LIMIT_WORK_RECORDS)
		work_record_clear(&s->records[--s->count]);
	s->is_truncated = true;
}

/* A walk gets a key twice if it is deleted and written again meanwhile. */
static void
folder_sort(struct folder *s)
{
	size_t count = 0, i;

	if (s->count > 1)
		qsort(s->records, s->count, sizeof *s->records,
		      compare_records);
	for (i = 0; i < s->count; i++) {
		if (count > 0 && compare_records(&s->records[count - 1],
						 &s->records[i]) == 0)
			work_record_clear(&s->records[i]);
		else
			s->records[count++] = s->records[i];
	}
	s->count = count;
}

/* Move what `old` has read of the same entries to `s`. */
static void
folder_reuse(struct folder *s, struct folder *old)
{
	struct work_record *r, *was;
	size_t i, j = 0;

	for (i = 0; i < s->count && j < old->count; i++) {
		r = &s->records[i];
		while (j + 1 < old->count &&
		       compare_records(&old->records[j], r) < 0)
			j++;
		was = &old->records[j];
		if (was->entry.index != r->entry.index)
			continue;
		r->is_read = was->is_read;
		r->time_ms = was->time_ms;
		r->run = was->run;
		r->attempt = was->attempt;
		r->text = was->text;
		was->text = NULL;
	}
}

/* ---- the stages of a folder ---- */

/* Workers come before positions. Otherwise one that ends in between would seem
 * to have left its claims undone. */
static const char *const folder_names[SURVEY_FOLDERS] = {
	KEY_LOCKS,      KEY_WORKERS, KEY_POSITIONS,
	KEY_SELECTIONS, KEY_JOBS,    KEY_ATTEMPTS};

struct folder *
survey_folder(struct survey *s, size_t i)
{
	struct folder *const folders[SURVEY_FOLDERS] = {
		&s->locks,      &s->workers, &s->positions,
		&s->selections, &s->jobs,    &s->attempts};

	return folders[i];
}

static void
begin_walk(struct listing *l, enum listing_stage stage)
{
	l->walk = (struct folder_walk){.step_keys = STEP_COST};
	l->stage = stage;
}

static bool
walk(struct listing *l, const struct keys *keys, const char *folder,
     struct slice *key, struct key_entry *entry)
{
	const bool has_key = keys_walk(keys, folder, &l->walk, key, entry);

	l->cost += l->walk.cost;
	l->walk.cost = 0;
	return has_key;
}

/* Whether the key is the record of a job that was set aside after the record
 * was written. */
static bool
is_set_aside(struct listing *l, const struct keys *keys, struct slice key,
	     rk_index index)
{
	char failed[2 * LIMIT_KEY_BYTES];
	struct key_entry entry;
	struct group_key k;

	if (!group_key_parse(key.data, key.len, &k) ||
	    k.kind != GROUP_KEY_RECORD)
		return false;
	l->cost += NAME_COST;
	snprintf(failed, sizeof failed, "%.*s" KEY_FAILED "%" PRIu64,
		 (int)k.group_len, k.group, k.job);
	return keys_find(keys, slice_of(failed), &entry) && entry.index > index;
}

/* Get the next key of the current folder. The records of failed jobs are left
 * out, as they could crowd out the others. */
static bool
walk_records(struct listing *l, const struct keys *keys, struct slice *key,
	     struct key_entry *entry)
{
	while (walk(l, keys, folder_names[l->folder_number], key, entry)) {
		if (!is_set_aside(l, keys, *key, entry->index))
			return true;
	}
	return false;
}

/* Newer records have a higher priority. But a queue's job without a retry key
 * comes before all that have one: a job that hangs has an old record, and any
 * number of jobs may wait for a try. */
static uint64_t
priority_of(struct listing *l, const struct keys *keys, struct slice key,
	    rk_index index)
{
	const size_t skip = strlen(KEY_ATTEMPTS);
	char name[LIMIT_KEY_BYTES + 1];
	struct key_entry retry;

	if (strcmp(folder_names[l->folder_number], KEY_ATTEMPTS) != 0)
		return index;
	l->cost += NAME_COST;
	snprintf(name, sizeof name, "%.*s", (int)(key.len - skip),
		 (const char *)key.data + skip);
	if (keys_find_in(keys, KEY_RETRIES, name, &retry))
		return index;
	return LIMIT_NUMBER + index;
}

/* Go to the next folder that has changed. */
static void
choose_folder(struct listing *l, struct survey *s, const struct keys *keys)
{
	for (; l->folder_number < SURVEY_FOLDERS; l->folder_number++) {
		l->folder.version = keys_folder_version(
			keys, folder_names[l->folder_number]);
		if (l->folder.version !=
		    survey_folder(s, l->folder_number)->version) {
			begin_walk(l, LISTING_NEWEST);
			return;
		}
	}
	l->stage = LISTING_RETRY_KEYS;
}

static void
find_newest(struct listing *l, const struct keys *keys)
{
	struct key_entry entry;
	struct slice key;

	while (walk_records(l, keys, &key, &entry)) {
		entry.index = priority_of(l, keys, key, entry.index);
		l->folder.is_truncated |=
			!key_list_offer(&l->newest, entry, LIMIT_WORK_RECORDS);
	}
	if (!l->walk.is_done)
		return;
	l->least = l->folder.is_truncated ? l->newest.entries[0].index : 0;
	key_list_close(&l->newest);
	begin_walk(l, LISTING_NAMES);
}

static void
copy_names(struct listing *l, const struct keys *keys)
{
	const size_t skip = strlen(folder_names[l->folder_number]);
	struct folder *s = &l->folder;
	struct key_entry entry;
	struct work_record *r;
	struct slice key;

	while (walk_records(l, keys, &key, &entry)) {
		const uint64_t priority =
			priority_of(l, keys, key, entry.index);

		if (priority < l->least)
			continue;
		/* Older keys may have been written again since. */
		if (s->count == 2 * LIMIT_WORK_RECORDS)
			folder_trim(s);
		s->records = mem_grow(s->records, &s->cap, s->count + 1,
				      sizeof *s->records);
		r = &s->records[s->count++];
		*r = (struct work_record){
			.name = mem_alloc(key.len - skip + 1, 1),
			.entry = entry,
			.priority = priority};
		memcpy(r->name, key.data + skip, key.len - skip);
		l->cost += NAME_COST;
	}
	if (l->walk.is_done)
		l->stage = LISTING_SORT;
}

static void
replace_folder(struct listing *l, struct survey *s)
{
	struct folder *old = survey_folder(s, l->folder_number++);

	folder_trim(&l->folder);
	folder_sort(&l->folder);
	folder_reuse(&l->folder, old);
	l->cost += NAME_COST * l->folder.count + old->count;
	folder_close(old);
	*old = l->folder;
	l->folder = (struct folder){.count = 0};
	l->stage = LISTING_FOLDER;
}

/* ---- jobs ---- */

static void
find_retry_key(struct listing *l, struct survey *s, const struct keys *keys)
{
	struct key_entry entry;
	struct work_record *r;

	if (l->attempt == s->attempts.count) {
		l->stage = LISTING_RUNNING;
		return;
	}
	r = &s->attempts.records[l->attempt++];
	r->retry_key = keys_find_in(keys, KEY_RETRIES, r->name, &entry)
			       ? entry.index
			       : 0;
	l->cost += NAME_COST;
}

/* A record that was replaced since it was listed does not prove that its run is
 * lost: the run may have ended as it should. */
static bool
is_running(const struct keys *keys, const struct work_record *job)
{
	struct key_entry entry;

	return keys_find_in(keys, KEY_RUNNING, job->name, &entry) ||
	       !keys_find_in(keys, KEY_JOBS, job->name, &entry) ||
	       entry.index != job->entry.index;
}

static void
check_job(struct listing *l, struct survey *s, const struct keys *keys)
{
	if (l->job < s->jobs.count) {
		struct work_record *job = &s->jobs.records[l->job++];
		struct key_entry lock;

		job->run.is_locked = is_running(keys, job);
		job->run.has_foreign_lock =
			keys_find_in(keys, KEY_RUNNING, job->name, &lock) &&
			lock.ttl_ms == 0;
		l->cost += NAME_COST;
		return;
	}
	l->queues = mem_alloc(s->positions.count + s->selections.count,
			      sizeof *l->queues);
	l->stage = LISTING_QUEUE;
}

/* ---- queues ---- */

static void
queues_close(struct queue *queues, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		mem_free(queues[i].name);
		work_record_clear(&queues[i].failed.shown);
		work_record_clear(&queues[i].retried.shown);
		work_record_clear(&queues[i].tries);
		work_record_clear(&queues[i].failure);
		mem_free(queues[i].ranges);
	}
	mem_free(queues);
}

static const struct work_record *
record_at(const struct folder *s, size_t i)
{
	return i < s->count ? &s->records[i] : NULL;
}

/* Whether the records are those of a group, and none of them is left out. */
static bool
is_whole_group(const struct survey *s, const struct keys *keys,
	       const char *name, bool has_position, bool has_selection)
{
	struct key_entry ignored;

	return name[0] != KEY_RESERVED &&
	       (has_position || !s->positions.is_truncated ||
		!keys_find_in(keys, KEY_POSITIONS, name, &ignored)) &&
	       (has_selection || !s->selections.is_truncated ||
		!keys_find_in(keys, KEY_SELECTIONS, name, &ignored));
}

/* Take the queue with this name from the last survey, or make one. */
static struct queue
take_queue(struct listing *l, struct survey *s, const char *name)
{
	struct queue q;

	while (l->old_queue < s->queue_count &&
	       strcmp(s->queues[l->old_queue].name, name) < 0)
		l->old_queue++;
	if (l->old_queue == s->queue_count ||
	    strcmp(s->queues[l->old_queue].name, name) != 0)
		return (struct queue){.name = mem_strdup(name),
				      .counted_position = UINT64_MAX,
				      .counted_selection = UINT64_MAX};
	q = s->queues[l->old_queue];
	s->queues[l->old_queue++] = (struct queue){.name = NULL};
	return q;
}

static void
replace_queues(struct listing *l, struct survey *s)
{
	queues_close(s->queues, s->queue_count);
	s->queues = l->queues;
	s->queue_count = l->queue_count;
	*l = (struct listing){.stage = LISTING_DONE};
}

/* Add the queue with the next name in the folders of positions and selections.
 */
static void
add_queue(struct listing *l, struct survey *s, const struct keys *keys)
{
	const struct work_record *position =
		record_at(&s->positions, l->position);
	const struct work_record *selection_record =
		record_at(&s->selections, l->selection_record);
	const int order = position != NULL && selection_record != NULL
				  ? compare_records(position, selection_record)
				  : 0;
	const char *name;
	struct queue *q;

	if (order > 0)
		position = NULL;
	else if (order < 0)
		selection_record = NULL;
	if (position == NULL && selection_record == NULL) {
		replace_queues(l, s);
		return;
	}
	l->position += position != NULL;
	l->selection_record += selection_record != NULL;
	l->cost += 2 * NAME_COST;
	name = position != NULL ? position->name : selection_record->name;
	if (!is_whole_group(s, keys, name, position != NULL,
			    selection_record != NULL))
		return;
	q = &l->queues[l->queue_count++];
	*q = take_queue(l, s, name);
	q->position = position;
	q->selection_record = selection_record;
	q->is_paused = group_list_is_paused(keys, q->name);
	/* First, so that a job that fails again meanwhile is counted. */
	begin_walk(l, LISTING_RETRIED);
}

/* Count the keys of a folder, if it has changed, and choose its newest or its
 * oldest entry. False: that needs another step. */
static bool
count_keys(struct listing *l, const struct keys *keys, const char *folder,
	   struct group_keys *g, bool shows_newest)
{
	struct key_entry entry;
	struct slice key;

	if (!l->is_counting) {
		const uint64_t version = keys_folder_version(keys, folder);

		if (version == g->version)
			return true;
		work_record_clear(&g->shown);
		*g = (struct group_keys){.version = version};
	}
	while (walk(l, keys, folder, &key, &entry)) {
		if (l->walk.count == 1 ||
		    (entry.index > g->shown.entry.index) == shows_newest)
			g->shown.entry = entry;
	}
	g->count = l->walk.count;
	l->is_counting = !l->walk.is_done;
	return l->walk.is_done;
}

static void
count_failed(struct listing *l, const struct keys *keys)
{
	struct queue *q = &l->queues[l->queue_count - 1];
	char folder[2 * LIMIT_KEY_BYTES];

	snprintf(folder, sizeof folder, "%s" KEY_FAILED, q->name);
	if (count_keys(l, keys, folder, &q->failed, true))
		l->stage = LISTING_QUEUE;
}

static void
count_retried(struct listing *l, const struct keys *keys)
{
	struct queue *q = &l->queues[l->queue_count - 1];
	char folder[2 * LIMIT_KEY_BYTES];

	snprintf(folder, sizeof folder, KEY_RETRIES "%s/", q->name);
	if (count_keys(l, keys, folder, &q->retried, false))
		begin_walk(l, LISTING_FAILED);
}

/* ---- the whole ---- */

void
survey_list(struct survey *s, struct listing *l, const struct keys *keys)
{
	for (l->cost = 0; l->cost < STEP_COST;) {
		switch (l->stage) {
		case LISTING_DONE:
			return;
		case LISTING_FOLDER:
			choose_folder(l, s, keys);
			break;
		case LISTING_NEWEST:
			find_newest(l, keys);
			break;
		case LISTING_NAMES:
			copy_names(l, keys);
			break;
		case LISTING_SORT:
			replace_folder(l, s);
			break;
		case LISTING_RETRY_KEYS:
			find_retry_key(l, s, keys);
			break;
		case LISTING_RUNNING:
			check_job(l, s, keys);
			break;
		case LISTING_QUEUE:
			add_queue(l, s, keys);
			break;
		case LISTING_FAILED:
			count_failed(l, keys);
			break;
		case LISTING_RETRIED:
			count_retried(l, keys);
			break;
		}
	}
}

void
listing_close(struct listing *l)
{
	key_list_close(&l->newest);
	folder_close(&l->folder);
	queues_close(l->queues, l->queue_count);
	*l = (struct listing){.stage = LISTING_DONE};
}

void
survey_close(struct survey *s)
{
	size_t i;

	queues_close(s->queues, s->queue_count);
	s->queues = NULL;
	s->queue_count = 0;
	for (i = 0; i < SURVEY_FOLDERS; i++)
		folder_close(survey_folder(s, i));
}
