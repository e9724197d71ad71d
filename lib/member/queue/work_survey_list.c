/* work_survey_list.c - list the records and the groups of a survey from the
 * keys.
 *
 * A few thousand records take one step, and show the state after one entry.
 * With more, entries are applied between the steps. That must neither hide a
 * failure nor make a job or a queue seem lost. */

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "member/queue/work_survey_parts.h"
#include "records/group_key.h"
#include "records/holder.h"

/* ---- records and folders ---- */

void
work_record_clear(struct work_record *r)
{
	mem_free(r->name);
	mem_free(r->text);
	*r = (struct work_record){};
}

static void
folder_close(struct folder *s)
{
	while (s->count > 0)
		work_record_clear(&s->records[--s->count]);
	mem_free(s->records);
	*s = (struct folder){};
}

static int
compare_records(const void *a, const void *b)
{
	return strcmp(((const struct work_record *)a)->name,
		      ((const struct work_record *)b)->name);
}

static int
compare_newest_first(const void *a, const void *b)
{
	const rk_index first = ((const struct work_record *)a)->entry.index;
	const rk_index second = ((const struct work_record *)b)->entry.index;

	return (first < second) - (first > second);
}

static void
folder_add(struct folder *s, struct slice key, size_t skip,
	   struct key_entry entry)
{
	struct work_record *r;

	s->records =
		mem_grow(s->records, &s->cap, s->count + 1, sizeof *s->records);
	r = &s->records[s->count++];
	*r = (struct work_record){.name = mem_alloc(key.len - skip + 1, 1),
				  .entry = entry};
	memcpy(r->name, key.data + skip, key.len - skip);
}

/* Keep only the newest records. */
static void
folder_trim(struct folder *s)
{
	if (s->count <= LIMIT_WORK_RECORDS)
		return;
	qsort(s->records, s->count, sizeof *s->records, compare_newest_first);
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
		r->text = was->text;
		was->text = nullptr;
	}
}

/* ---- the stages of a folder ---- */

static const char *const folder_names[SURVEY_FOLDERS] = {KEY_LOCKS, KEY_JOBS};

struct folder *
survey_folder(struct survey *s, size_t i)
{
	struct folder *const folders[SURVEY_FOLDERS] = {&s->locks, &s->jobs};

	return folders[i];
}

static void
begin_walk(struct listing *l, enum listing_stage stage)
{
	l->walk = (struct folder_walk){.step_keys = SURVEY_STEP_COST};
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
	l->stage = LISTING_RUNNING;
}

static void
find_newest(struct listing *l, const struct keys *keys)
{
	struct key_entry entry;
	struct slice key;

	while (walk(l, keys, folder_names[l->folder_number], &key, &entry)) {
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
	const char *const folder = folder_names[l->folder_number];
	struct key_entry entry;
	struct slice key;

	while (walk(l, keys, folder, &key, &entry)) {
		if (entry.index < l->least)
			continue;
		/* Older keys may have been written again since. */
		if (l->folder.count == 2 * LIMIT_WORK_RECORDS)
			folder_trim(&l->folder);
		folder_add(&l->folder, key, strlen(folder), entry);
		l->cost += SURVEY_NAME_COST;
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
	l->cost += SURVEY_NAME_COST * l->folder.count + old->count;
	folder_close(old);
	*old = l->folder;
	l->folder = (struct folder){};
	l->stage = LISTING_FOLDER;
}

/* ---- jobs ---- */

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
		l->cost += SURVEY_NAME_COST;
		return;
	}
	l->folder = (struct folder){};
	begin_walk(l, LISTING_SELECTIONS);
}

/* ---- groups ---- */

/* Add the names in a folder. A group has a position, a selection, or both. It
 * may get its position meanwhile, so the selections come first. True: the walk
 * is done. */
static bool
add_groups(struct listing *l, const struct keys *keys, const char *folder)
{
	struct folder *const s = &l->folder;
	struct key_entry entry;
	struct slice key;

	while (walk(l, keys, folder, &key, &entry)) {
		struct work_record *r;

		folder_add(s, key, strlen(folder), entry);
		r = &s->records[s->count - 1];
		l->cost += SURVEY_NAME_COST;
		if (r->name[0] != KEY_RESERVED &&
		    (l->stage == LISTING_POSITIONS ||
		     !keys_find_in(keys, KEY_POSITIONS, r->name, &entry))) {
			if (s->count <= LIMIT_WORK_RECORDS)
				continue;
			s->is_truncated = true;
		}
		work_record_clear(&s->records[--s->count]);
	}
	return l->walk.is_done;
}

static void
replace_groups(struct listing *l, struct survey *s)
{
	folder_sort(&l->folder);
	folder_close(&s->groups);
	s->groups = l->folder;
	survey_renew_queues(s);
	*l = (struct listing){.stage = LISTING_DONE,
			      .cost = l->cost +
				      SURVEY_NAME_COST * s->groups.count};
}

/* ---- the whole ---- */

void
survey_list(struct survey *s, struct listing *l, const struct keys *keys)
{
	for (l->cost = 0; l->cost < SURVEY_STEP_COST;) {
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
		case LISTING_RUNNING:
			check_job(l, s, keys);
			break;
		case LISTING_SELECTIONS:
			if (add_groups(l, keys, KEY_SELECTIONS))
				begin_walk(l, LISTING_POSITIONS);
			break;
		case LISTING_POSITIONS:
			if (add_groups(l, keys, KEY_POSITIONS))
				l->stage = LISTING_GROUPS;
			break;
		case LISTING_GROUPS:
			replace_groups(l, s);
			break;
		}
	}
}

void
list_close(struct listing *l)
{
	key_list_close(&l->newest);
	folder_close(&l->folder);
	*l = (struct listing){.stage = LISTING_DONE};
}

void
survey_close(struct survey *s)
{
	size_t i;

	survey_close_queues(s);
	folder_close(&s->groups);
	for (i = 0; i < SURVEY_FOLDERS; i++)
		folder_close(survey_folder(s, i));
}
