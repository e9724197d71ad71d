/* worker_retries.c - jobs that were put back, or wait for their next try.
 *
 * Each worker follows the retry keys of its group, and the records that say how
 * long their jobs wait. It claims such a job by a write of its record. */

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "client/client.h"
#include "worker/worker.h"

/* The time between two updates. With very many keys or across a network an
 * update is slow, so it may take only a part of the time. */
#define UPDATE_MS      1000
#define UPDATE_MOST_MS 10000
#define UPDATE_PART    100

/* The most changes in a request. */
#define CHANGES 10000

/* For how long a job that is due is left to a sound worker of another team. */
#define OTHERS_MS 300000

/* ---- when a job is due ---- */

/* Get the cluster's time, by the entry of the lease. */
static enum rk_code
read_clock(struct worker *w, struct rk_error *err)
{
	struct rk_key_value value;

	if (w->lease.time_ms != 0)
		return RK_OK;
	if (key_calls_get(w->client, w->lease.key, &value, err))
		return err->code;
	/* Its data may be erased; the local clock will do then. */
	w->lease.time_ms = value.data != NULL
				   ? value.time_ms
				   : clock_wall_ms() - (clock_boot_ms() -
							w->lease.taken_ms);
	return RK_OK;
}

/* The row of a record. A clock may be wrong, so a job never waits longer than
 * its record says from now on. */
static struct mirror_row
wait_of(const struct worker *w, rk_index job, const struct job_record *r)
{
	const uint64_t now_ms = clock_boot_ms();
	const uint64_t time_ms =
		w->lease.time_ms + (now_ms - w->lease.taken_ms);
	const uint64_t age_ms =
		time_ms > r->written_ms ? time_ms - r->written_ms : 0;

	return (struct mirror_row){.job = job,
				   .index = r->index,
				   .due_ms = age_ms < r->wait_ms + now_ms
						     ? now_ms + r->wait_ms -
							       age_ms
						     : 0,
				   .is_own = strcmp(r->team, w->team) == 0,
				   .is_gone = r->wait_ms == 0};
}

/* When this worker may make the next try. */
static uint64_t
start_ms(const struct worker *w, const struct mirror_row *wait)
{
	const bool leaves = w->workers.has_new_sound &&
			    (wait->is_own || worker_is_failing(w));

	return wait->due_ms + (leaves ? OTHERS_MS : 0);
}

/* ---- following the keys ---- */

struct update {
	struct worker *worker;
	struct mirror *mirror;
	char tree[KEY_CALLS_BYTES];
	bool has_entries; /* In the last answer. */
};

static bool
on_key(void *user, const struct rk_entry *entry)
{
	struct update *u = user;
	struct mirror *m = u->mirror;
	struct mirror_row row = {.job = key_calls_job(entry, u->tree),
				 .index = entry->index,
				 .is_gone = entry->type == RK_ENTRY_DELETE};
	const struct rk_key_value value = {
		.index = entry->index,
		.time_ms = entry->time_ms,
		.data = entry->type == RK_ENTRY_DATA ? entry->data : NULL,
		.len = entry->len};
	struct job_record r;

	u->has_entries = true;
	if (row.job == 0)
		return true;
	if (m == &u->worker->retries.waits) {
		job_record_parse(&r, &value);
		row = wait_of(u->worker, row.job, &r);
	}
	m->rows = mem_grow(m->rows, &m->cap, m->count + 1, sizeof row);
	m->rows[m->count++] = row;
	return true;
}

static int
compare_jobs(const void *a, const void *b)
{
	const struct mirror_row *p = a, *q = b;

	return (p->job > q->job) - (p->job < q->job);
}

static int
compare_rows(const void *a, const void *b)
{
	const struct mirror_row *p = a, *q = b;

	return p->job != q->job ? compare_jobs(a, b)
				: (p->index > q->index) - (p->index < q->index);
}

/* Keep the newest row of each job, unless that is gone. */
static void
merge(struct mirror *m)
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

static enum rk_code
read_changes(struct update *u, struct rk_error *err)
{
	struct rk_read what = {.types = 1U << RK_ENTRY_DATA |
					1U << RK_ENTRY_GONE |
					1U << RK_ENTRY_DELETE};
	char pattern[KEY_CALLS_BYTES + 1];
	const struct rk_key_read keys = {.key = pattern};
	rk_index end = 0;

	snprintf(pattern, sizeof pattern, "%s*", u->tree);
	do {
		u->has_entries = false;
		what.from = (int64_t)u->mirror->next;
		if (rk_client_fetch(u->worker->client, &what, &keys, CHANGES, 0,
				    on_key, u, &u->mirror->next, err))
			return err->code;
		if (end == 0)
			end = client_applied(u->worker->client);
	} while (u->has_entries && u->mirror->next <= end);
	return RK_OK;
}

static enum rk_code
update(struct worker *w, struct mirror *m, const char *prefix,
       struct rk_error *err)
{
	struct update u = {.worker = w, .mirror = m};
	const size_t known = m->count;
	enum rk_code rc = RK_ABSENT;

	snprintf(u.tree, sizeof u.tree, "%s%s/", prefix, w->group.name);
	if (m->next != 0)
		rc = read_changes(&u, err);
	if (!rc && m->count == known)
		return RK_OK;
	if (rc == RK_ABSENT) {
		/* Changes that the list has already do no harm. */
		m->next = client_applied(w->client);
		m->count = 0;
		rc = key_calls_list(w->client, u.tree, on_key, &u, err);
	}
	if (rc) {
		m->count = 0;
		m->next = 0;
	}
	if (m->count > 0)
		merge(m);
	return rc;
}

enum rk_code
worker_update_retries(struct worker *w, bool is_urgent, struct rk_error *err)
{
	const uint64_t began_ms = clock_boot_ms();
	struct worker_retries *r = &w->retries;
	uint64_t pause_ms;
	size_t i;

	if (!is_urgent && began_ms < r->update_ms)
		return RK_OK;
	/* Listing no keys is cheaper than a search in the log. */
	if (r->jobs.count == 0)
		r->jobs.next = r->waits.next = r->waits.count = 0;
	if (update(w, &r->jobs, KEY_RETRIES, err) ||
	    (r->jobs.count > 0 &&
	     (read_clock(w, err) || update(w, &r->waits, KEY_ATTEMPTS, err))) ||
	    (r->waits.count > 0 && worker_list(w, 0, err)))
		return err->code;
	for (i = 0; i < r->jobs.count; i++)
		r->jobs.rows[i].is_tried = false;
	/* A single worker keeps their order. */
	if (!r->has_lost)
		r->at = 0;
	r->has_lost = false;
	pause_ms = UPDATE_MS + (clock_boot_ms() - began_ms) * UPDATE_PART;
	r->update_ms = clock_boot_ms() +
		       (pause_ms < UPDATE_MOST_MS ? pause_ms : UPDATE_MOST_MS);
	return RK_OK;
}

/* ---- claiming a job ---- */

static const struct mirror_row *
find_wait(const struct worker *w, const struct mirror_row *row)
{
	const struct mirror *m = &w->retries.waits;

	return m->count > 0 ? bsearch(row, m->rows, m->count, sizeof *row,
				      compare_jobs)
			    : NULL;
}

bool
worker_has_retry(struct worker *w)
{
	struct worker_retries *r = &w->retries;
	const uint64_t now_ms = clock_boot_ms();
	size_t left;

	r->soonest_ms = UINT64_MAX;
	for (left = r->jobs.count; left > 0; left--, r->at++) {
		const struct mirror_row *row, *wait;
		uint64_t due_ms;

		r->at %= r->jobs.count;
		row = &r->jobs.rows[r->at];
		if (row->is_tried)
			continue;
		wait = find_wait(w, row);
		due_ms = wait != NULL ? start_ms(w, wait) : 0;
		if (due_ms <= now_ms)
			return true;
		if (due_ms < r->soonest_ms)
			r->soonest_ms = due_ms;
	}
	return false;
}

/* Whether the worker of a record still holds its key. */
static enum rk_code
is_taken(struct worker *w, const struct job_record *r, bool *is,
	 struct rk_error *err)
{
	const char *equals = strrchr(r->worker, '=');
	char key[JOB_FENCE_BYTES], fence[2 * JOB_FENCE_BYTES];
	struct rk_key_value value;

	*is = false;
	if (equals == NULL)
		return RK_OK;
	snprintf(key, sizeof key, "%.*s", (int)(equals - r->worker), r->worker);
	if (key_calls_get(w->client, key, &value, err))
		return err->code;
	snprintf(fence, sizeof fence, "%s=%" PRIu64, key, value.index);
	*is = strcmp(fence, r->worker) == 0;
	return RK_OK;
}

struct comparison {
	struct rk_data data;
	struct job_origin origin;
};

static bool
on_origin(void *user, const struct rk_entry *entry)
{
	struct comparison *c = user;

	job_origin_compare(&c->origin, c->data, entry);
	return false;
}

/* Give the job in the queue the key, time and author of its original entry, if
 * it has the data of that. The writer of the retry key is not their author: it
 * copies whatever a client has put among the failed jobs. */
static enum rk_code
restore_origin(struct worker *w, bool *is_erased, struct rk_error *err)
{
	struct queued_entry *entry = &w->queue.entries[0];
	struct comparison c = {job_queue_data(&w->queue, 0),
			       {.kind = ORIGIN_OTHER}};
	const enum rk_code rc =
		job_origin_read(w->client, w->options.key, entry->index,
				entry->index, on_origin, &c, err);

	if (rc == RK_ABSENT)
		job_origin_recall(&c.origin, w->options.key, &w->job.record);
	else if (rc)
		return rc;
	memcpy(entry->key, c.origin.key, sizeof entry->key);
	memcpy(entry->author, c.origin.author, sizeof entry->author);
	if (c.origin.time_ms != 0)
		entry->time_ms = c.origin.time_ms;
	if (c.origin.kind == ORIGIN_OTHER)
		worker_notice(w, true,
			      "job %" PRIu64
			      " is not a copy of an entry of the "
			      "group; it has no key and no author",
			      entry->index);
	*is_erased = c.origin.kind == ORIGIN_ERASED;
	return RK_OK;
}

/* Put the job into the queue. RK_ABSENT: it does not wait any more. */
static enum rk_code
fetch_retry(struct worker *w, const struct mirror_row *row,
	    struct rk_error *err)
{
	const struct job_keys *k = &w->job.keys;
	struct rk_key_value failed, retry;
	bool is_void = true;

	if (key_calls_get(w->client, k->failed, &failed, err) ||
	    (failed.index < row->index &&
	     key_calls_delete(w->client, k->failed, failed.index, err)) ||
	    key_calls_get(w->client, k->retry, &retry, err))
		return err->code;
	if (retry.index != row->index)
		return RK_ABSENT;
	if (failed.index < row->index && retry.data != NULL) {
		retry.index = row->job;
		job_queue_add(&w->queue, "", "", &retry);
		if (restore_origin(w, &is_void, err))
			return err->code;
	}
	if (!is_void)
		return RK_OK;
	return key_calls_delete(w->client, k->retry, row->index, err)
		       ? err->code
		       : RK_ABSENT;
}

/* Write the position unchanged. Otherwise a group that works through such jobs
 * would seem to stand still. If this fails, only that is lost. */
static void
show_progress(struct worker *w)
{
	struct group_state *g = &w->group;
	struct rk_error ignored;

	if (clock_boot_ms() < w->retries.shown_ms + UPDATE_MS &&
	    w->retries.shown_ms != 0)
		return;
	w->retries.shown_ms = clock_boot_ms();
	if (!group_state_get(w->client, g, &ignored) && g->position.next > 0)
		(void)!group_state_put(w->client, g, worker_fence(w), &ignored);
}

/* Read the record of a row. RK_ABSENT: its job has a worker, or is not due. */
static enum rk_code
read_record(struct worker *w, const struct mirror_row *row,
	    struct rk_error *err)
{
	const struct mirror_row *known = find_wait(w, row);
	struct job_record *r = &w->job.record;
	struct mirror_row wait;
	bool has_worker = false;

	if (job_record_get(w->client, w->job.keys.record, r, err) ||
	    (r->retry == row->index && is_taken(w, r, &has_worker, err)))
		return err->code;
	if (has_worker)
		return RK_ABSENT;
	if (r->retry != row->index && (r->retry != 0 || r->wait_ms == 0)) {
		r->end = JOB_NONE;
		r->failed = r->lost = r->stopped = 0;
		r->wait_ms = 0;
	}
	r->retry = row->index;
	if (r->wait_ms == 0)
		return RK_OK;
	if (read_clock(w, err))
		return err->code;
	wait = known != NULL && known->index == r->index
		       ? *known
		       : wait_of(w, row->job, r);
	return start_ms(w, &wait) > clock_boot_ms() ? RK_ABSENT : RK_OK;
}

/* RK_ABSENT: another worker was faster, or the group is paused. */
static enum rk_code
write_claim(struct worker *w, struct rk_error *err)
{
	char only_if[KEY_CALLS_CONDITIONS_BYTES];
	const struct job_keys *k = &w->job.keys;
	const struct job_record *r = &w->job.record;
	struct group_state *g = &w->group;
	struct rk_key_value pause;
	enum rk_code rc;

	worker_adopt(w);
	snprintf(only_if, sizeof only_if,
		 "%" PRIu64 "\n%s=%" PRIu64 "\n%s=0\n%s=0\n%s", r->index,
		 k->retry, r->retry, k->failed, g->pause_key, worker_fence(w));
	rc = job_record_put(w->client, k->record, only_if, r, err);
	if (rc != RK_ABSENT)
		return rc;
	if (key_calls_get(w->client, g->pause_key, &pause, err))
		return err->code;
	g->is_paused = pause.index != 0;
	return RK_ABSENT;
}

enum rk_code
worker_claim_retry(struct worker *w, struct rk_error *err)
{
	struct worker_retries *r = &w->retries;
	struct mirror_row *row = &r->jobs.rows[r->at];
	enum rk_code rc;

	job_queue_clear(&w->queue);
	cutter_begin(&w->cutter);
	w->claim.is_prefetched = false;
	job_keys_init(&w->job.keys, w->group.name, row->job);
	rc = read_record(w, row, err);
	if (!rc)
		rc = fetch_retry(w, row, err);
	if (!rc)
		rc = write_claim(w, err);
	/* Whatever becomes of it shows in the next update. */
	row->is_tried = true;
	if (rc == RK_ABSENT && !w->group.is_paused) {
		/* Otherwise all workers would race for each job in turn. */
		r->at = (size_t)(prng_entropy() % r->jobs.count);
		r->has_lost = true;
	}
	if (rc)
		return rc == RK_ABSENT ? RK_OK : rc;
	show_progress(w);
	cutter_begin(&w->cutter);
	w->source = SOURCE_RETRY;
	w->job.count = 1;
	w->job.is_counted = true;
	w->group.is_current = false;
	return RK_OK;
}
