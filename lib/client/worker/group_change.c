/* group_change.c - put back, hurry and drop jobs; pause and remove a group.
 *
 * Many jobs are changed with one request, on the conditions of all. If that
 * fails for any reason, they are changed one by one, which can be repeated, and
 * finds out what is wrong. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "client/worker/failed_list.h"

/* The data of the jobs in one request, unless one job has more. */
#define BATCH_BYTES (4U << 20)

/* A leader compares so many keys of a request with erased jobs. */
#define BATCH_JOBS 256

struct group_change {
	struct failed_choice of;
	struct group_workers workers;
	const char *tree; /* Of the jobs, while a group is removed. */
	uint64_t count;
	bool is_stopped; /* By the caller. */
};

/* How to change the jobs [from, to) at once, or one of them. */
struct method {
	/* Append the conditions for a job. False: it must be changed alone. */
	bool (*describe)(struct group_change *c, const struct failed_row *row,
			 struct bytes *conditions);
	/* After any failure but RK_UNKNOWN, the jobs are changed one by one. */
	enum rk_code (*all)(struct group_change *c, size_t from, size_t to,
			    const char *conditions, struct rk_error *err);
	enum rk_code (*one)(struct group_change *c, struct failed_row *row,
			    struct rk_error *err);
};

/* The end of the batch that begins at `from`. */
static size_t
end_of_batch(struct group_change *c, const struct method *m, size_t from,
	     struct bytes *conditions)
{
	size_t to = from, bytes = 0, len = 0, url_bytes = 0;

	conditions->len = 0;
	while (to < c->of.jobs.count && to - from < BATCH_JOBS &&
	       bytes < BATCH_BYTES &&
	       m->describe(c, &c->of.jobs.rows[to], conditions)) {
		url_bytes += key_calls_url_bytes(conditions, len);
		if (url_bytes > KEY_CALLS_URL_BYTES)
			break;
		bytes += c->of.jobs.rows[to++].value.len;
		len = conditions->len;
	}
	conditions->len = len;
	bytes_append_char(conditions, '\0');
	return to > from ? to : from + 1;
}

static enum rk_code
change_jobs(struct group_change *c, const struct method *m,
	    struct rk_error *err)
{
	struct bytes conditions = {.data = NULL};
	enum rk_code rc = RK_OK;
	size_t from = 0, to;

	while (!rc && !c->is_stopped && from < c->of.jobs.count) {
		to = end_of_batch(c, m, from, &conditions);
		if (to - from > 1) {
			rc = m->all(c, from, to, (const char *)conditions.data,
				    err);
			if (!rc)
				from = to;
			else if (rc != RK_UNKNOWN)
				rc = RK_OK;
		}
		for (; !rc && !c->is_stopped && from < to; from++) {
			rc = m->one(c, &c->of.jobs.rows[from], err);
			failed_list_forget(&c->of.jobs.rows[from]);
		}
	}
	bytes_close(&conditions);
	return rc;
}

static enum rk_code
delete_all(struct group_change *c, size_t from, size_t to,
	   const char *conditions, struct rk_error *err)
{
	if (key_calls_delete_all(c->of.client, conditions, err))
		return err->code;
	c->count += to - from;
	return RK_OK;
}

/* The conditions that a job still waits. */
static void
describe_waiting(const struct job_keys *k, const struct failed_row *row,
		 struct bytes *conditions)
{
	bytes_printf(conditions, "%s=%" PRIu64 "\n%s=%" PRIu64 "\n", k->retry,
		     row->value.index, k->record, row->record);
}

/* ---- putting jobs back ----
 *
 * A failed job's data are copied to its retry key. A waiting job has that key,
 * and gets a record whose wait is over, which its row has in place of the data.
 */

static enum rk_code
end_waits(struct group_change *c, struct rk_error *err)
{
	char text[JOB_RECORD_BYTES];
	struct job_record r;
	size_t i;

	for (i = 0; i < c->of.jobs.count; i++) {
		struct failed_row *row = &c->of.jobs.rows[i];

		if (row->record == 0)
			continue;
		if (failed_list_record(&c->of, row->job, &r, err))
			return err->code;
		r.wait_ms = 1;
		failed_list_forget(row);
		row->value.len = job_record_format(&r, text).len;
		row->value.data = mem_dup(text, row->value.len);
	}
	return RK_OK;
}

static bool
describe_retry(struct group_change *c, const struct failed_row *row,
	       struct bytes *conditions)
{
	struct job_keys k;

	if (row->value.data == NULL)
		return false;
	job_keys_init(&k, c->of.group.name, row->job);
	if (row->record != 0)
		describe_waiting(&k, row, conditions);
	else
		bytes_printf(conditions, "%s=0\n%s=%" PRIu64 "\n", k.retry,
			     k.failed, row->value.index);
	return true;
}

static enum rk_code
copy_all(struct group_change *c, size_t from, size_t to, const char *conditions,
	 struct rk_error *err)
{
	struct bytes lines = {.data = NULL};
	struct job_keys k;
	enum rk_code rc;
	size_t i;

	for (i = from; i < to; i++) {
		const struct failed_row *row = &c->of.jobs.rows[i];
		const char *key = row->record != 0 ? k.record : k.retry;

		job_keys_init(&k, c->of.group.name, row->job);
		key_calls_add_line(
			&lines, key,
			(struct rk_data){row->value.data, row->value.len});
	}
	rc = key_calls_write_all(c->of.client,
				 (struct slice){lines.data, lines.len},
				 conditions, err);
	bytes_close(&lines);
	return rc;
}

static enum rk_code
retry_all(struct group_change *c, size_t from, size_t to,
	  const char *conditions, struct rk_error *err)
{
	struct bytes failed = {.data = NULL};
	struct job_keys k;
	enum rk_code rc;
	size_t i;

	if (copy_all(c, from, to, conditions, err))
		return err->code;
	c->count += to - from;
	for (i = from; i < to; i++) {
		if (c->of.jobs.rows[i].record != 0)
			continue;
		job_keys_init(&k, c->of.group.name, c->of.jobs.rows[i].job);
		bytes_printf(&failed, "%s=%" PRIu64 "\n", k.failed,
			     c->of.jobs.rows[i].value.index);
	}
	if (failed.len == 0)
		return RK_OK;
	bytes_append_char(&failed, '\0');
	rc = key_calls_delete_all(c->of.client, (const char *)failed.data, err);
	bytes_close(&failed);
	return rc;
}

/* Copy the job to its retry key. RK_ABSENT: somebody else was faster, or its
 * data were erased. */
static enum rk_code
copy_one(struct group_change *c, const struct job_keys *k,
	 struct failed_row *row, struct rk_error *err)
{
	const struct rk_failed_job erased = {.index = row->job,
					     .key = "",
					     .end = RK_JOB_UNSTARTED,
					     .host = "",
					     .message = ""};
	char only_if[KEY_CALLS_CONDITIONS_BYTES];

	if (failed_list_read(c->of.client, k->failed, row, err))
		return err->code;
	if (row->value.data == NULL && row->value.index != 0 &&
	    c->of.which->job != NULL)
		c->is_stopped = !c->of.which->job(c->of.which->user, &erased);
	if (row->value.data == NULL)
		return RK_ABSENT;
	snprintf(only_if, sizeof only_if, "0\n%s=%" PRIu64, k->failed,
		 row->value.index);
	return key_calls_put(c->of.client, k->retry, only_if,
			     (struct rk_data){row->value.data, row->value.len},
			     NULL, err);
}

static enum rk_code
hurry_one(struct group_change *c, const struct job_keys *k,
	  const struct failed_row *row, struct rk_error *err)
{
	char only_if[KEY_CALLS_CONDITIONS_BYTES];
	enum rk_code rc;

	snprintf(only_if, sizeof only_if, "%" PRIu64 "\n%s=%" PRIu64,
		 row->record, k->retry, row->value.index);
	rc = key_calls_put(c->of.client, k->record, only_if,
			   (struct rk_data){row->value.data, row->value.len},
			   NULL, err);
	c->count += !rc;
	return rc == RK_ABSENT ? RK_OK : rc;
}

static enum rk_code
retry_one(struct group_change *c, struct failed_row *row, struct rk_error *err)
{
	struct rk_key_value retry;
	struct job_keys k;
	enum rk_code rc;

	job_keys_init(&k, c->of.group.name, row->job);
	if (row->record != 0)
		return hurry_one(c, &k, row, err);
	rc = key_calls_get(c->of.client, k.retry, &retry, err);
	if (!rc && retry.index < row->value.index) {
		rc = key_calls_delete(c->of.client, k.retry, retry.index, err);
		if (!rc)
			rc = copy_one(c, &k, row, err);
		c->count += !rc;
	}
	if (rc)
		return rc == RK_ABSENT ? RK_OK : rc;
	return key_calls_delete(c->of.client, k.failed, row->value.index, err);
}

static enum rk_code
retry(struct group_change *c, struct rk_error *err)
{
	static const struct method method = {describe_retry, retry_all,
					     retry_one};

	if (failed_list_select(&c->of, !c->of.is_waiting, err) ||
	    end_waits(c, err))
		return err->code;
	return change_jobs(c, &method, err);
}

/* ---- dropping jobs ---- */

static bool
describe_drop(struct group_change *c, const struct failed_row *row,
	      struct bytes *conditions)
{
	const struct failed_row *record =
		failed_list_find(&c->of.records, row->job);
	struct job_keys k;

	job_keys_init(&k, c->of.group.name, row->job);
	if (row->record != 0)
		describe_waiting(&k, row, conditions);
	else
		bytes_printf(conditions,
			     "%s=0\n%s=%" PRIu64 "\n%s=%" PRIu64 "\n", k.retry,
			     k.failed, row->value.index, k.record,
			     record != NULL ? record->value.index : 0);
	return true;
}

/* A job that a worker has claimed meanwhile stays. */
static enum rk_code
drop_waiting(struct group_change *c, const struct job_keys *k,
	     const struct failed_row *row, struct rk_error *err)
{
	char only_if[KEY_CALLS_CONDITIONS_BYTES];
	enum rk_code rc;

	snprintf(only_if, sizeof only_if, "%" PRIu64 "\n%s=%" PRIu64,
		 row->value.index, k->record, row->record);
	rc = key_calls_delete_if(c->of.client, k->retry, only_if, err);
	if (rc == RK_ABSENT && c->of.which->count > 0)
		return error_set(err, RK_REJECTED,
				 "job %" PRIu64 " has just begun a try",
				 row->job);
	if (rc)
		return rc == RK_ABSENT ? RK_OK : rc;
	c->count++;
	return key_calls_delete(c->of.client, k->record, row->record, err);
}

static enum rk_code
drop_one(struct group_change *c, struct failed_row *row, struct rk_error *err)
{
	struct rk_key_value retry, record;
	struct job_keys k;

	job_keys_init(&k, c->of.group.name, row->job);
	if (row->record != 0)
		return drop_waiting(c, &k, row, err);
	if (key_calls_get(c->of.client, k.record, &record, err) ||
	    key_calls_get(c->of.client, k.retry, &retry, err))
		return err->code;
	/* If putting it back was interrupted, it has both keys. That is undone
	 * as well. */
	if (key_calls_delete(c->of.client, k.retry, retry.index, err) ||
	    key_calls_delete(c->of.client, k.failed, row->value.index, err))
		return err->code;
	c->count++;
	return key_calls_delete(c->of.client, k.record, record.index, err);
}

static enum rk_code
drop(struct group_change *c, struct rk_error *err)
{
	static const struct method method = {describe_drop, delete_all,
					     drop_one};

	if (failed_list_select(&c->of, false, err) ||
	    (c->of.jobs.count > 1 && failed_list_records(&c->of, err)))
		return err->code;
	return change_jobs(c, &method, err);
}

/* ---- pausing a group ---- */

static enum rk_code
pause_group(struct group_change *c, struct rk_error *err)
{
	static const char text[] = "paused";
	const struct group_state *g = &c->of.group;
	enum rk_code rc;

	if (failed_list_check_group(c->of.client, g, err))
		return err->code;
	rc = key_calls_put(c->of.client, g->pause_key, "0",
			   (struct rk_data){text, strlen(text)}, NULL, err);
	if ((rc && rc != RK_ABSENT) ||
	    group_state_workers(c->of.client, g, &c->workers, err))
		return err->code;
	if (c->workers.teamless == 0)
		return RK_OK;
	error_set(err, RK_FAILED,
		  "the group %s is paused, but %zu of its %zu workers run "
		  "raftkit 0.2.0 or older, and go on",
		  g->name, c->workers.teamless, c->workers.count);
	return error_hint(err, "stop or upgrade them");
}

/* Delete a key, whatever entry it has. */
static enum rk_code
delete_key(struct group_change *c, const char *key, struct rk_error *err)
{
	const struct rk_keyed keyed = {.key = key, .reserved = true};
	const enum rk_code rc =
		rk_client_key_delete(c->of.client, &keyed, NULL, err);

	c->count += !rc;
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* Delete the key KEY_ATTEMPTS, GROUP and `suffix`, if it exists. */
static enum rk_code
delete_own_key(struct group_change *c, const char *suffix, struct rk_error *err)
{
	char key[KEY_CALLS_BYTES];
	struct rk_key_value there;

	snprintf(key, sizeof key, KEY_ATTEMPTS "%s%s", c->of.group.name,
		 suffix);
	if (key_calls_get(c->of.client, key, &there, err))
		return err->code;
	return there.index != 0 ? delete_key(c, key, err) : RK_OK;
}

/* Write KEY_SUCCEEDED, so that the pause does not count as a time without a
 * success. The group goes on even if that fails. */
static void
note_resumption(const struct group_change *c)
{
	char key[KEY_CALLS_BYTES];
	struct rk_error ignored;

	snprintf(key, sizeof key, KEY_ATTEMPTS "%s" KEY_SUCCEEDED,
		 c->of.group.name);
	(void)!key_calls_put(
		c->of.client, key, "",
		(struct rk_data){NOTE_RESUMED, strlen(NOTE_RESUMED)}, NULL,
		&ignored);
}

static enum rk_code
resume_group(struct group_change *c, struct rk_error *err)
{
	if (delete_key(c, c->of.group.pause_key, err))
		return err->code;
	if (c->count == 0)
		return failed_list_check_group(c->of.client, &c->of.group, err);
	note_resumption(c);
	return RK_OK;
}

/* ---- removing a group ---- */

static bool
describe_removal(struct group_change *c, const struct failed_row *row,
		 struct bytes *conditions)
{
	bytes_printf(conditions, "%s%" PRIu64 "=%" PRIu64 "\n", c->tree,
		     row->job, row->value.index);
	return true;
}

static enum rk_code
remove_one(struct group_change *c, struct failed_row *row, struct rk_error *err)
{
	char key[KEY_CALLS_BYTES];

	snprintf(key, sizeof key, "%s%" PRIu64, c->tree, row->job);
	c->count++;
	return key_calls_delete(c->of.client, key, row->value.index, err);
}

static enum rk_code
remove_tree(struct group_change *c, const char *prefix, struct rk_error *err)
{
	static const struct method method = {describe_removal, delete_all,
					     remove_one};
	char tree[KEY_CALLS_BYTES];
	enum rk_code rc;

	snprintf(tree, sizeof tree, "%s%s/", prefix, c->of.group.name);
	c->tree = tree;
	rc = failed_list_load(c->of.client, tree, false, &c->of.jobs, err);
	if (!rc)
		rc = change_jobs(c, &method, err);
	failed_list_close(&c->of.jobs);
	c->tree = NULL;
	return rc;
}

/* A removal that was interrupted can be repeated. */
static enum rk_code
remove_group(struct group_change *c, struct rk_error *err)
{
	const struct group_state *g = &c->of.group;

	if (group_state_workers(c->of.client, g, &c->workers, err))
		return err->code;
	if (c->workers.count > 0) {
		error_set(err, RK_REJECTED, "group %s has %zu workers", g->name,
			  c->workers.count);
		return error_hint(err, "stop them first");
	}
	if (delete_key(c, g->key, err) ||
	    delete_key(c, g->selection_key, err) ||
	    delete_own_key(c, KEY_PAUSED, err) ||
	    delete_own_key(c, KEY_WARN_AFTER, err) ||
	    delete_own_key(c, KEY_SUCCEEDED, err) ||
	    remove_tree(c, KEY_RETRIES, err) ||
	    remove_tree(c, KEY_ATTEMPTS, err))
		return err->code;
	return c->count > 0 ? RK_OK
			    : failed_list_check_group(c->of.client, g, err);
}

/* ---- the public functions ---- */

static enum rk_code
list(struct group_change *c, struct rk_error *err)
{
	return failed_list_report(&c->of, err);
}

/* `of` has the caller's arguments. */
static enum rk_code
run(struct failed_choice of, const char *group,
    enum rk_code (*action)(struct group_change *c, struct rk_error *err),
    uint64_t *count, struct rk_error *err)
{
	static const struct rk_failed_jobs all;
	struct group_change c = {.of = of};
	struct rk_error why; /* A step may fail although the call succeeds. */
	enum rk_code rc = group_state_init(&c.of.group, group, &why);

	if (of.which == NULL)
		c.of.which = &all;
	if (!rc)
		rc = action(&c, &why);
	failed_list_close(&c.of.jobs);
	failed_list_close(&c.of.records);
	mem_free(c.workers.rows);
	if (count != NULL)
		*count = c.count;
	if (rc)
		*err = why;
	return rc;
}

enum rk_code
rk_group_failed(struct rk_client *c, const char *group,
		const struct rk_failed_jobs *which, struct rk_error *err)
{
	return run((struct failed_choice){.client = c, .which = which}, group,
		   list, NULL, err);
}

enum rk_code
rk_group_retry(struct rk_client *c, const char *group,
	       const struct rk_failed_jobs *which, uint64_t *count,
	       struct rk_error *err)
{
	return run((struct failed_choice){.client = c, .which = which}, group,
		   retry, count, err);
}

enum rk_code
rk_group_drop(struct rk_client *c, const char *group,
	      const struct rk_failed_jobs *which, uint64_t *count,
	      struct rk_error *err)
{
	return run((struct failed_choice){.client = c, .which = which}, group,
		   drop, count, err);
}

enum rk_code
rk_group_waiting(struct rk_client *c, const char *group, enum rk_waiting action,
		 const struct rk_failed_jobs *which, uint64_t *count,
		 struct rk_error *err)
{
	const struct failed_choice of = {
		.client = c, .which = which, .is_waiting = true};

	switch (action) {
	case RK_WAITING_LIST:
		return run(of, group, list, count, err);
	case RK_WAITING_RETRY:
		return run(of, group, retry, count, err);
	case RK_WAITING_DROP:
		return run(of, group, drop, count, err);
	}
	return error_set(err, RK_USAGE, "%d is no action for waiting jobs",
			 (int)action);
}

enum rk_code
rk_group_pause(struct rk_client *c, const char *group, struct rk_error *err)
{
	return run((struct failed_choice){.client = c}, group, pause_group,
		   NULL, err);
}

enum rk_code
rk_group_resume(struct rk_client *c, const char *group, struct rk_error *err)
{
	return run((struct failed_choice){.client = c}, group, resume_group,
		   NULL, err);
}

enum rk_code
rk_group_remove(struct rk_client *c, const char *group, struct rk_error *err)
{
	return run((struct failed_choice){.client = c}, group, remove_group,
		   NULL, err);
}
