/* job_mirror.c - a worker's copy of the retry keys and records of its group. */

#include "client/worker/job_mirror.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "client/client.h"
#include "entry/line.h"

/* The most changes in a request. */
#define CHANGES 10000

/* So many keys make a mirror large. */
#define LARGE 1000

#define ANY_TYPE                                                               \
	(1U << RK_ENTRY_DATA | 1U << RK_ENTRY_GONE | 1U << RK_ENTRY_DELETE)

/* ---- rules ---- */

/* A clock may be wrong, so a job never waits longer than its record says from
 * now on. */
struct mirror_row
job_mirror_row(const struct mirror_reader *reader, rk_index job,
	       const struct job_record *r)
{
	const uint64_t age_ms = reader->time_ms > r->written_ms
					? reader->time_ms - r->written_ms
					: 0;
	const char *equals = strrchr(r->worker, '=');

	return (struct mirror_row){
		.job = job,
		.index = r->index,
		.waits = r->wait_ms != 0,
		.is_spared = r->is_spared,
		.is_unreadable = r->is_unreadable,
		.is_own = strcmp(r->team, reader->team) == 0,
		.failed = r->failed,
		.lost = r->lost,
		.stopped = r->stopped,
		.retry = r->retry,
		.lease = equals != NULL ? strtoull(equals + 1, NULL, 10) : 0,
		.since_ms = age_ms < reader->now_ms + r->wait_ms
				    ? reader->now_ms + r->wait_ms - age_ms
				    : 0,
		.due_ms = age_ms < r->wait_ms
				  ? reader->now_ms + r->wait_ms - age_ms
				  : 0};
}

/* A job gets its retry key after the record of its first wait. */
bool
job_mirror_continues(const struct mirror_row *key,
		     const struct mirror_row *record)
{
	return record != NULL && (record->retry == key->index ||
				  (record->retry == 0 && record->waits));
}

static struct line
line_of(const struct rk_entry *entry)
{
	struct line line;

	return line_scan(entry->line, entry->line_len, true, &line)
		       ? line
		       : (struct line){.index = 0};
}

bool
job_mirror_has_data(const struct mirror_row *key, const struct rk_entry *entry)
{
	const struct line line = line_of(entry);
	char text[LINE_DIGEST_BYTES];
	const struct line brief = {.data = line_digest_text(&line, text)};

	return key->digest == line_digest(&brief);
}

/* ---- following the keys ---- */

struct update {
	struct job_mirror *mirror;
	const struct mirror_reader *reader;
	char tree[KEY_CALLS_BYTES];
	bool has_entries; /* In the last answer. */
};

static struct mirror_row
row_of(const struct update *u, rk_index job, const struct rk_entry *entry)
{
	const bool is_erased = entry->type == RK_ENTRY_GONE;
	const struct rk_key_value value = {.index = entry->index,
					   .time_ms = entry->time_ms,
					   .data = is_erased ? NULL
							     : entry->data,
					   .len = entry->len};
	struct job_record r;
	struct line line;

	if (entry->type == RK_ENTRY_DELETE)
		return (struct mirror_row){
			.job = job, .index = entry->index, .is_gone = true};
	if (u->reader != NULL) {
		job_record_parse(&r, &value);
		return job_mirror_row(u->reader, job, &r);
	}
	line = line_of(entry);
	return (struct mirror_row){.job = job,
				   .index = entry->index,
				   .is_erased = is_erased,
				   .digest = line_digest(&line)};
}

static bool
on_key(void *user, const struct rk_entry *entry)
{
	struct update *u = user;
	struct job_mirror *m = u->mirror;
	const rk_index job = key_calls_job(entry, u->tree);

	u->has_entries = true;
	if (job == 0)
		return true;
	m->rows = mem_grow(m->rows, &m->cap, m->count + 1, sizeof *m->rows);
	m->rows[m->count++] = row_of(u, job, entry);
	return true;
}

static int
compare_rows(const void *a, const void *b)
{
	const struct mirror_row *p = a, *q = b;

	return p->job != q->job ? (p->job > q->job) - (p->job < q->job)
				: (p->index > q->index) - (p->index < q->index);
}

/* Keep the newest row of each job, unless that is gone. */
static void
merge(struct job_mirror *m)
{
	size_t count = 0, i;

	qsort(m->rows, m->count, sizeof *m->rows, compare_rows);
	for (i = 0; i < m->count; i++) {
		if (!m->rows[i].is_gone &&
		    (i + 1 == m->count || m->rows[i + 1].job != m->rows[i].job))
			m->rows[count++] = m->rows[i];
	}
	m->count = count;
}

/* Read the changes from `next` on, or if that is 0, all keys. */
static enum rk_code
read_keys(struct update *u, struct rk_client *client, struct rk_error *err)
{
	struct job_mirror *m = u->mirror;
	char pattern[KEY_CALLS_BYTES + 1];
	const struct rk_key_read keys = {.key = pattern,
					 .latest = m->next == 0};
	const uint64_t most = keys.latest ? 0 : CHANGES;
	struct rk_read what = {.types = ANY_TYPE};
	rk_index end = 0;

	snprintf(pattern, sizeof pattern, "%s*", u->tree);
	if (keys.latest)
		m->count = 0;
	do {
		u->has_entries = false;
		what.from = (int64_t)m->next;
		if (u->reader != NULL
			    ? rk_client_fetch(client, &what, &keys, most, 0,
					      on_key, u, &m->next, err)
			    : client_fetch_digests(client, &what, &keys, most,
						   on_key, u, &m->next, err))
			return err->code;
		if (end == 0)
			end = client_applied(client);
	} while (!keys.latest && u->has_entries && m->next <= end);
	return RK_OK;
}

enum rk_code
job_mirror_update(struct job_mirror *m, struct rk_client *client,
		  const char *group, const struct mirror_reader *reader,
		  struct rk_error *err)
{
	struct update u = {.mirror = m, .reader = reader};
	size_t known = m->next != 0 ? m->count : 0;
	enum rk_code rc;

	snprintf(u.tree, sizeof u.tree,
		 reader != NULL ? JOB_RECORD_TREE : JOB_RETRY_TREE, group);
	rc = read_keys(&u, client, err);
	if (rc == RK_ABSENT) { /* Changes were forgotten. */
		m->next = known = 0;
		rc = read_keys(&u, client, err);
	}
	if (rc)
		m->next = m->count = 0;
	if (m->count > known)
		merge(m);
	return rc;
}

static bool
count_key(void *user, const struct rk_entry *entry)
{
	(void)entry;
	++*(size_t *)user;
	return true;
}

bool
job_mirror_is_large(struct rk_client *client, const char *group)
{
	const struct rk_read what = {.types = ANY_TYPE};
	char pattern[KEY_CALLS_BYTES];
	const struct rk_key_read keys = {.key = pattern, .latest = true};
	struct rk_error ignored;
	size_t count = 0;
	rk_index next;

	snprintf(pattern, sizeof pattern, JOB_RETRY_TREE "*", group);
	return !client_fetch_digests(client, &what, &keys, LARGE, count_key,
				     &count, &next, &ignored) &&
	       count == LARGE;
}

size_t
job_mirror_seek(const struct job_mirror *m, rk_index job)
{
	size_t low = 0, high = m->count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (m->rows[middle].job < job)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct mirror_row *
job_mirror_find(const struct job_mirror *m, rk_index job)
{
	const size_t i = job_mirror_seek(m, job);

	return i < m->count && m->rows[i].job == job ? &m->rows[i] : NULL;
}
