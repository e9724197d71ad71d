/* failed_list.c - the jobs that a group has set aside, or that wait for a try.
 */

#include "client/worker/failed_list.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"

/* The most data that a list keeps. */
#define DATA_BYTES (256U << 20)

struct loading {
	struct failed_list *list;
	const char *tree;
	size_t room;
};

static void
keep_data(struct failed_row *row, const void *data, size_t len)
{
	void *copy = mem_alloc(len + 1, 1);

	row->value.data = len > 0 ? memcpy(copy, data, len) : copy;
	row->value.len = len;
	row->is_read = true;
}

static void
add_row(struct failed_list *list, struct failed_row row)
{
	list->rows =
		mem_grow(list->rows, &list->cap, list->count + 1, sizeof row);
	list->rows[list->count++] = row;
}

static bool
on_key(void *user, const struct rk_entry *entry)
{
	struct loading *l = user;
	struct failed_row row = {
		.job = key_calls_job(entry, l->tree),
		.value = {.index = entry->index, .time_ms = entry->time_ms},
		.is_read = entry->type == RK_ENTRY_GONE};

	if (row.job == 0)
		return true;
	if (!row.is_read && entry->len < l->room) {
		keep_data(&row, entry->data, entry->len);
		l->room -= entry->len;
	}
	add_row(l->list, row);
	return true;
}

static int
compare(const void *a, const void *b)
{
	const struct failed_row *p = a, *q = b;

	return (p->job > q->job) - (p->job < q->job);
}

static void
sort(struct failed_list *list)
{
	if (list->count > 0)
		qsort(list->rows, list->count, sizeof *list->rows, compare);
}

enum rk_code
failed_list_load(struct rk_client *client, const char *tree, bool with_data,
		 struct failed_list *list, struct rk_error *err)
{
	struct loading l = {list, tree, with_data ? DATA_BYTES : 0};

	if (key_calls_list(client, tree, on_key, &l, err))
		return err->code;
	sort(list);
	return RK_OK;
}

void
failed_list_forget(struct failed_row *row)
{
	mem_free((void *)(uintptr_t)row->value.data);
	row->value.data = NULL;
	row->is_read = false;
}

void
failed_list_close(struct failed_list *list)
{
	while (list->count > 0)
		failed_list_forget(&list->rows[--list->count]);
	mem_free(list->rows);
	*list = (struct failed_list){.count = 0};
}

struct failed_row *
failed_list_find(const struct failed_list *list, rk_index job)
{
	const struct failed_row wanted = {.job = job};

	return list->count > 0 ? bsearch(&wanted, list->rows, list->count,
					 sizeof wanted, compare)
			       : NULL;
}

enum rk_code
failed_list_read(struct rk_client *client, const char *key,
		 struct failed_row *row, struct rk_error *err)
{
	struct rk_key_value value;

	if (row->is_read)
		return RK_OK;
	if (key_calls_get(client, key, &value, err))
		return err->code;
	if (value.index != row->value.index)
		row->value.index = 0;
	else if (value.data != NULL)
		keep_data(row, value.data, value.len);
	row->is_read = true;
	return RK_OK;
}

enum rk_code
failed_list_check_group(struct rk_client *client, const struct group_state *g,
			struct rk_error *err)
{
	struct rk_key_value value;

	if (key_calls_get(client, g->key, &value, err) ||
	    (value.index == 0 &&
	     key_calls_get(client, g->selection_key, &value, err)))
		return err->code;
	if (value.index != 0)
		return RK_OK;
	error_set(err, RK_ABSENT, "there is no group %s", g->name);
	return error_hint(err, "see raft-status --groups");
}

/* Keep only the jobs of `which`. */
static enum rk_code
keep_only(struct failed_choice *c, struct rk_error *err)
{
	const struct rk_failed_jobs *which = c->which;
	struct failed_list *list = &c->jobs;
	bool *is_wanted = mem_alloc(list->count + 1, sizeof *is_wanted);
	const struct failed_row *row;
	size_t kept = 0, i;

	for (i = 0; i < which->count; i++) {
		row = failed_list_find(list, which->indexes[i]);
		if (row == NULL) {
			mem_free(is_wanted);
			error_set(err, RK_ABSENT,
				  "the group %s has no %s job %" PRIu64,
				  c->group.name,
				  c->is_waiting ? "waiting" : "failed",
				  which->indexes[i]);
			return error_hint(
				err,
				"nothing was changed; see --%s. raft-forget "
				"--erase withdraws a job that has not run",
				c->is_waiting ? "waiting" : "failed");
		}
		is_wanted[row - list->rows] = true;
	}
	for (i = 0; i < list->count; i++) {
		if (is_wanted[i])
			list->rows[kept++] = list->rows[i];
		else
			failed_list_forget(&list->rows[i]);
	}
	list->count = kept;
	mem_free(is_wanted);
	return RK_OK;
}

enum rk_code
failed_list_records(struct failed_choice *c, struct rk_error *err)
{
	char tree[KEY_CALLS_BYTES];

	snprintf(tree, sizeof tree, JOB_RECORD_TREE, c->group.name);
	return c->records.count > 0 ? RK_OK
				    : failed_list_load(c->client, tree, true,
						       &c->records, err);
}

enum rk_code
failed_list_record(struct failed_choice *c, rk_index job, struct job_record *r,
		   struct rk_error *err)
{
	struct failed_row *row = failed_list_find(&c->records, job);
	struct job_keys k;

	*r = (struct job_record){.index = 0};
	if (row == NULL)
		return RK_OK;
	job_keys_init(&k, c->group.name, job);
	if (failed_list_read(c->client, k.record, row, err))
		return err->code;
	job_record_parse(r, &row->value);
	return RK_OK;
}

/* Move the rows of `keys` whose jobs wait to `c->jobs`. */
static enum rk_code
take_waiting(struct failed_choice *c, struct failed_list *keys,
	     struct rk_error *err)
{
	struct failed_list *list = &c->jobs;
	struct job_record r;
	size_t i;

	for (i = 0; i < keys->count; i++) {
		struct failed_row *row = &keys->rows[i];

		if (failed_list_record(c, row->job, &r, err))
			return err->code;
		if (r.wait_ms != 0 && r.worker[0] == '\0' &&
		    (r.retry == 0 || r.retry == row->value.index) &&
		    failed_list_find(list, row->job) == NULL)
			row->record = r.index;
		row->value.time_ms = r.written_ms + r.wait_ms;
	}
	for (i = 0; i < keys->count; i++) {
		if (keys->rows[i].record == 0)
			continue;
		add_row(list, keys->rows[i]);
		keys->rows[i].value.data = NULL;
	}
	sort(list);
	return RK_OK;
}

static enum rk_code
add_waiting(struct failed_choice *c, bool with_data, struct rk_error *err)
{
	struct failed_list keys = {.count = 0};
	char tree[KEY_CALLS_BYTES];
	enum rk_code rc;

	snprintf(tree, sizeof tree, JOB_RETRY_TREE, c->group.name);
	rc = failed_list_load(c->client, tree, with_data, &keys, err);
	if (!rc && keys.count > 0)
		rc = failed_list_records(c, err);
	if (!rc)
		rc = take_waiting(c, &keys, err);
	failed_list_close(&keys);
	return rc;
}

enum rk_code
failed_list_select(struct failed_choice *c, bool with_data,
		   struct rk_error *err)
{
	const struct rk_failed_jobs *which = c->which;
	char tree[KEY_CALLS_BYTES];
	size_t i = 0;

	snprintf(tree, sizeof tree, JOB_FAILED_TREE, c->group.name);
	if (error_check_spare(which->spare, "rk_failed_jobs", err) ||
	    (!c->is_waiting &&
	     failed_list_load(c->client, tree, with_data, &c->jobs, err)))
		return err->code;
	while (i < which->count &&
	       failed_list_find(&c->jobs, which->indexes[i]) != NULL)
		i++;
	if ((c->is_waiting || i < which->count) &&
	    add_waiting(c, with_data, err))
		return err->code;
	/* An empty list must not hide a typo in the name. */
	if (c->jobs.count == 0 &&
	    failed_list_check_group(c->client, &c->group, err))
		return err->code;
	return which->count > 0 ? keep_only(c, err) : RK_OK;
}
