/* failed_list.c - the jobs that a group has set aside, read with few requests.
 */

#include "worker/failed_list.h"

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

static bool
on_key(void *user, const struct rk_entry *entry)
{
	struct loading *l = user;
	struct failed_list *list = l->list;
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
	list->rows =
		mem_grow(list->rows, &list->cap, list->count + 1, sizeof row);
	list->rows[list->count++] = row;
	return true;
}

static int
compare(const void *a, const void *b)
{
	const struct failed_row *p = a, *q = b;

	return (p->job > q->job) - (p->job < q->job);
}

enum rk_code
failed_list_load(struct rk_client *client, const char *tree, bool with_data,
		 struct failed_list *list, struct rk_error *err)
{
	struct loading l = {list, tree, with_data ? DATA_BYTES : 0};

	if (key_calls_list(client, tree, on_key, &l, err))
		return err->code;
	if (list->count > 0)
		qsort(list->rows, list->count, sizeof *list->rows, compare);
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
keep_only(struct failed_list *list, const char *group,
	  const struct rk_failed_jobs *which, struct rk_error *err)
{
	bool *is_wanted = mem_alloc(list->count + 1, sizeof *is_wanted);
	const struct failed_row *row;
	size_t kept = 0, i;

	for (i = 0; i < which->count; i++) {
		row = failed_list_find(list, which->indexes[i]);
		if (row == NULL) {
			mem_free(is_wanted);
			error_set(err, RK_ABSENT,
				  "the group %s has no failed job %" PRIu64,
				  group, which->indexes[i]);
			return error_hint(err,
					  "nothing was changed; see --failed");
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
failed_list_select(struct rk_client *client, const struct group_state *g,
		   const struct rk_failed_jobs *which, bool with_data,
		   struct failed_list *list, struct rk_error *err)
{
	char tree[KEY_CALLS_BYTES];

	snprintf(tree, sizeof tree, JOB_FAILED_TREE, g->name);
	/* An empty list must not hide a typo in the name. */
	if (error_check_spare(which->spare, "rk_failed_jobs", err) ||
	    failed_list_load(client, tree, with_data, list, err) ||
	    (list->count == 0 && failed_list_check_group(client, g, err)))
		return err->code;
	return which->count > 0 ? keep_only(list, g->name, which, err) : RK_OK;
}
