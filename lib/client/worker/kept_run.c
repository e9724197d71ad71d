/* kept_run.c - write and read the entries that keep the runs of jobs.
 *
 * The data are a line of JSON, and then the two outputs:
 *
 *   {"host":"web1","began":"2027-02-02T02:30:01.120Z","ms":1033,"end":"status",
 *    "number":1,"try":1,"stdout":16384,"stdout_cut":912,"stderr":40}
 *
 * The request that writes the key also deletes it, so only the history has the
 * entry. It has no session. A repeated request leaves the same data twice, and
 * readers drop the second entry. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/hash.h"
#include "base/mem.h"
#include "client/worker/delayed.h"
#include "client/worker/take.h"
#include "raftkit_runs.h"
#include "records/group_key.h"

/* The longest first line that is read. */
#define HEAD_BYTES 4096

#define KEY_BYTES (2 * RK_KEY_BYTES)

/* ---- writing ---- */

static void
put_output(struct bytes *out, const char *name, const char *cut_name,
	   const struct rk_output *o)
{
	if (o->data == nullptr)
		return;
	json_put_u64(out, name, o->len);
	if (o->cut != 0)
		json_put_u64(out, cut_name, o->cut);
}

static void
put_run(struct bytes *out, const char *key, const struct rk_kept_run *r)
{
	char host[sizeof r->host] = "", began[TIMESTAMP_BYTES];

	memcpy(host, r->host, sizeof host - 1);
	if (host[0] == '\0')
		gethostname(host, sizeof host - 1);
	timestamp_format(r->began_ms, began);
	bytes_append_char(out, '{');
	json_put_text(out, "host", host, strlen(host));
	json_put_word(out, "began", began);
	json_put_u64(out, "ms", r->took_ms);
	json_put_word(out, "end", r->is_done ? "done" : take_end_name(r->end));
	if (!r->is_done)
		bytes_printf(out, ",\"number\":%d", r->number);
	json_put_u64(out, "try", r->attempt);
	if (strncmp(key, KEY_QUEUE_RUNS, strlen(KEY_QUEUE_RUNS)) != 0)
		json_put_u64(out, "run", r->job);
	put_output(out, "stdout", "stdout_cut", &r->out);
	put_output(out, "stderr", "stderr_cut", &r->errors);
	bytes_append_text(out, "}\n");
	if (r->out.data != nullptr)
		bytes_append(out, r->out.data, r->out.len);
	if (r->errors.data != nullptr)
		bytes_append(out, r->errors.data, r->errors.len);
}

static enum rk_code
check_run(const char *key, const struct rk_kept_run *r, struct rk_error *err)
{
	if (error_check_spare(r->spare, "rk_kept_run", err) ||
	    error_check_spare(r->out.spare, "rk_output", err) ||
	    error_check_spare(r->errors.spare, "rk_output", err))
		return err->code;
	if (key == nullptr || strncmp(key, KEY_RUNS, strlen(KEY_RUNS)) != 0)
		return error_set(err, RK_USAGE,
				 "the key of a run begins with " KEY_RUNS);
	if (!r->is_done && (unsigned)r->end > RK_JOB_NO_RETRY)
		return error_set(err, RK_USAGE, "%d is no end of a job",
				 (int)r->end);
	if (r->out.len > (size_t)RK_OUTPUT_BYTES ||
	    r->errors.len > (size_t)RK_OUTPUT_BYTES)
		return error_set(err, RK_USAGE,
				 "at most %d bytes of an output can be kept",
				 RK_OUTPUT_BYTES);
	return RK_OK;
}

enum rk_code
rk_client_keep_run(struct rk_client *c, const char *key, const char *only_if,
		   const struct rk_kept_run *run, struct rk_error *err)
{
	const struct rk_keyed keyed = {
		.key = key, .only_if = only_if, .reserved = true};
	struct rk_data rows[2];
	const struct rk_batch batch = {
		.entries = rows, .count = LEN(rows), .is_json = true};
	struct bytes data = {}, row = {}, deletion = {};
	enum rk_code rc;

	if (check_run(key, run, err))
		return err->code;
	put_run(&data, key, run);
	bytes_append_text(&row, "{\"data_base64\":\"");
	bytes_append_base64(&row, data.data, data.len);
	bytes_append_text(&row, "\"}");
	bytes_append_text(&deletion, "{\"type\":\"delete\"");
	json_put_text(&deletion, "key", key, strlen(key));
	bytes_append_char(&deletion, '}');
	rows[0] = (struct rk_data){row.data, row.len};
	rows[1] = (struct rk_data){deletion.data, deletion.len};
	rc = rk_client_append_whole(c, &batch, &keyed, nullptr, nullptr, err);
	bytes_close(&data);
	bytes_close(&row);
	bytes_close(&deletion);
	return rc;
}

/* ---- reading one ---- */

/* Take an output from the beginning of `*rest`. False: that is too short. */
static bool
take_output(const json_t *head, const char *name, const char *cut_name,
	    struct slice *rest, struct rk_output *o)
{
	const uint64_t len = take_number(head, name);

	if (!json_is_integer(json_object_get(head, name)))
		return true;
	if (len > rest->len)
		return false;
	*o = (struct rk_output){.data = rest->data,
				.len = (size_t)len,
				.cut = take_number(head, cut_name)};
	*rest = (struct slice){rest->data + o->len, rest->len - o->len};
	return true;
}

static bool
read_head(const json_t *head, uint64_t written_ms, struct rk_kept_run *r)
{
	const char *const began = json_optional_text(head, "began");
	const char *const end = json_optional_text(head, "end");

	snprintf(r->host, sizeof r->host, "%s",
		 json_optional_text(head, "host"));
	r->job = take_number(head, "run");
	r->took_ms = take_number(head, "ms");
	r->attempt = take_number(head, "try");
	r->number = (int)json_integer_value(json_object_get(head, "number"));
	if (!timestamp_parse(began, strlen(began), &r->began_ms))
		r->began_ms =
			written_ms > r->took_ms ? written_ms - r->took_ms : 0;
	r->is_done = strcmp(end, "done") == 0;
	return r->is_done || take_read_end(end, &r->end);
}

bool
rk_entry_run(const struct rk_entry *entry, struct rk_kept_run *run)
{
	const uint8_t *const data = entry->data;
	const uint8_t *const newline =
		entry->len > 0 ? memchr(data, '\n', entry->len) : nullptr;
	char key[RK_KEY_BYTES + 1];
	struct rk_error ignored;
	struct slice line, rest;
	struct group_key k;
	json_t *head;
	bool is_valid;

	*run = (struct rk_kept_run){.index = entry->index};
	if (newline == nullptr)
		return false;
	line = (struct slice){data, (size_t)(newline + 1 - data)};
	rest = (struct slice){newline + 1, entry->len - line.len};
	if (json_read(line, HEAD_BYTES, &head, &ignored))
		return false;
	is_valid =
		read_head(head, entry->time_ms, run) &&
		take_output(head, "stdout", "stdout_cut", &rest, &run->out) &&
		take_output(head, "stderr", "stderr_cut", &rest, &run->errors);
	json_decref(head);
	if (rk_entry_key(entry, key) &&
	    group_key_parse_derived(key, strlen(key), &k))
		run->job = k.job;
	/* A writer that has counted characters would give a part as the whole.
	 */
	return is_valid && rest.len == 0;
}

/* ---- reading those of a group ---- */

struct reading {
	struct rk_client *client;
	const char *group;
	const struct rk_runs *which;
	rk_index asked; /* The index that the caller has given; or 0. */
	bool has_found, is_stopped;
	rk_index current_from; /* Earlier runs are left out. */
	bool is_removed;       /* The group is, at the entry that was read. */
	/* The hashes of the entries so far, in an open table; 0: free. */
	uint64_t *hashes;
	size_t count, cap;
};

/* False: the table has the hash already. */
static bool
insert(uint64_t *table, size_t cap, uint64_t hash)
{
	size_t i = (size_t)(hash >> 1) % cap;

	while (table[i] != 0 && table[i] != hash)
		i = (i + 1) % cap;
	if (table[i] == hash)
		return false;
	table[i] = hash;
	return true;
}

static bool
is_new(struct reading *r, const struct rk_entry *entry, rk_index job)
{
	const uint64_t hash =
		hash_fnv_number(hash_bytes(entry->data, entry->len), job) | 1;

	if (2 * ++r->count > r->cap) {
		const size_t cap = 8 * r->count;
		uint64_t *const table = mem_alloc(cap, sizeof *table);

		for (size_t i = 0; i < r->cap; i++) {
			if (r->hashes[i] != 0)
				insert(table, cap, r->hashes[i]);
		}
		mem_free(r->hashes);
		r->hashes = table;
		r->cap = cap;
	}
	return insert(r->hashes, r->cap, hash);
}

/* The prefix of the group a also matches the runs of the group a/b. */
static bool
is_of_group(const struct rk_entry *entry, const char *group)
{
	char key[RK_KEY_BYTES + 1];
	struct group_key k;

	return rk_entry_key(entry, key) &&
	       group_key_parse_derived(key, strlen(key), &k) &&
	       k.group_len == strlen(group);
}

static bool
on_entry(void *user, const struct rk_entry *entry)
{
	struct reading *const r = user;
	struct rk_kept_run run;

	if (!is_of_group(entry, r->group) || !rk_entry_run(entry, &run) ||
	    !is_new(r, entry, run.job))
		return true;
	if (r->asked != 0)
		run.job = r->asked;
	r->has_found = true;
	if (entry->index < r->current_from)
		return true;
	r->is_stopped = !r->which->run(r->which->user, &run);
	return !r->is_stopped;
}

static bool
on_selection(void *user, const struct rk_entry *entry)
{
	struct reading *const r = user;

	if (r->is_removed && entry->type == RK_ENTRY_DATA)
		r->current_from = entry->index;
	r->is_removed = entry->type == RK_ENTRY_DELETE;
	return true;
}

static bool
on_put_back(void *user, const struct rk_entry *entry)
{
	struct reading *const r = user;

	if (entry->index > r->current_from)
		r->current_from = entry->index;
	return true;
}

/* A new group and a retry both count the job's tries from 1 again. */
static enum rk_code
find_current(struct reading *r, rk_index job, struct rk_error *err)
{
	const struct rk_read deletions = {.types = 1U << RK_ENTRY_DELETE};
	const struct rk_read changes = {.types = deletions.types |
						 1U << RK_ENTRY_DATA};
	char key[KEY_BYTES];

	r->current_from = 0;
	r->is_removed = false;
	snprintf(key, sizeof key, KEY_SELECTIONS "%s", r->group);
	if (delayed_read_from(r->client, changes, job, key, on_selection, r,
			      err))
		return err->code;
	snprintf(key, sizeof key, "%s" KEY_FAILED "%" PRIu64, r->group, job);
	return delayed_read_from(r->client, deletions, job, key, on_put_back, r,
				 err);
}

/* Read the runs of a job; with 0, of all jobs. */
static enum rk_code
read_runs(struct reading *r, rk_index job, struct rk_error *err)
{
	const struct rk_read what = {.since_ms = r->which->since_ms};
	char key[KEY_BYTES], last[24] = "*";

	if (job != 0 && r->which->is_current && find_current(r, job, err))
		return err->code;
	if (job != 0)
		snprintf(last, sizeof last, "%" PRIu64, job);
	snprintf(key, sizeof key, KEY_QUEUE_RUNS "%s/%s", r->group, last);
	return delayed_read_from(r->client, what, job, key, on_entry, r, err);
}

static enum rk_code
read_runs_of(struct reading *r, struct delayed_job *d, rk_index job,
	     struct rk_error *err)
{
	r->asked = job;
	r->has_found = false;
	if (job == 0 || job > LIMIT_NUMBER)
		return RK_OK;
	if (read_runs(r, job, err) ||
	    (!r->has_found && delayed_find(d, job, err)))
		return err->code;
	return !r->has_found && d->state == DELAYED_DELIVERED
		       ? read_runs(r, d->delivery, err)
		       : RK_OK;
}

enum rk_code
rk_group_runs(struct rk_client *c, const char *group,
	      const struct rk_runs *which, struct rk_error *err)
{
	struct reading r = {.client = c, .group = group, .which = which};
	struct delayed_job d = {.client = c};
	enum rk_code rc = RK_OK;

	if (group == nullptr || which == nullptr || which->run == nullptr)
		return error_set(err, RK_USAGE,
				 "the group or the function is missing");
	if (error_check_spare(which->spare, "rk_runs", err) ||
	    rk_key_check(group, err))
		return err->code;
	if (which->indexes == nullptr)
		rc = read_runs(&r, 0, err);
	for (size_t i = 0; which->indexes != nullptr && i < which->count &&
			   !rc && !r.is_stopped;
	     i++)
		rc = read_runs_of(&r, &d, which->indexes[i], err);
	mem_free(r.hashes);
	return rc;
}
