/* worker_retries.c - jobs that were put back, or wait for their next try.
 *
 * Each worker mirrors the keys of these jobs, and chooses one that is due. It
 * reads the job's own entry, and the write that starts the try claims the job.
 * One more request deletes its keys. */

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "client/client.h"
#include "client/worker/worker.h"

/* The time between two updates. With very many keys or across a network an
 * update is slow, so it may take only a part of the time; a larger one while
 * workers get in each other's way. */
#define UPDATE_MS        1000
#define UPDATE_MOST_MS   10000
#define UPDATE_PART      100
#define UPDATE_RACE_PART 10

/* The workers of a team read a large mirror in turn, so far apart. */
#define TURN_MS 500

/* While at most so many jobs wait, a try reads the job's record first, so that
 * the last message stays visible during the try. With more jobs that request is
 * saved, as the messages of the others show the cause. */
#define MESSAGE_JOBS 10

/* A job that is due is left for so long to the worker that has postponed it. */
#define OWNER_MS 100

/* ---- following the keys ---- */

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

/* The workers are listed last, so that those of all records are among them. */
static enum rk_code
update_records(struct worker *w, struct rk_error *err)
{
	struct mirror_reader reader = {.team = w->team};

	if (read_clock(w, err))
		return err->code;
	reader.now_ms = clock_boot_ms();
	reader.time_ms = w->lease.time_ms + (reader.now_ms - w->lease.taken_ms);
	if (job_mirror_update(&w->retries.records, w->client, w->group.name,
			      &reader, err))
		return err->code;
	return worker_list(w, 0, err);
}

enum rk_code
worker_begin_retries(struct worker *w, struct rk_error *err)
{
	struct worker_retries *r = &w->retries;
	const struct group_workers *all = &w->workers;
	size_t i;

	r->keys.count = 0;
	r->first = 0;
	r->is_expecting = false;
	r->update_ms = r->load_ms = clock_boot_ms();
	r->look_ms = r->load_ms + WORKER_WAIT_MS;
	if (!job_mirror_is_large(w->client, w->group.name))
		return RK_OK;
	if (worker_list(w, 0, err))
		return err->code;
	for (i = 0; i < all->count && all->rows[i].lease < w->lease.entry; i++)
		r->load_ms += strcmp(all->rows[i].team, w->team) ? 0 : TURN_MS;
	return RK_OK;
}

bool
worker_may_have_retries(const struct worker *w)
{
	return w->retries.keys.count > 0 || w->retries.load_ms != 0;
}

enum rk_code
worker_update_retries(struct worker *w, bool is_urgent, struct rk_error *err)
{
	const uint64_t began_ms = clock_boot_ms();
	struct worker_retries *r = &w->retries;
	uint64_t took_ms, pause_ms;
	size_t i;

	if (began_ms < r->load_ms || (!is_urgent && began_ms < r->update_ms))
		return RK_OK;
	/* Listing no keys is cheaper than a search in the log. */
	if (r->keys.count == 0)
		r->keys.next = r->records.next = r->records.count = 0;
	if (job_mirror_update(&r->keys, w->client, w->group.name, NULL, err) ||
	    (r->keys.count > 0 && update_records(w, err)))
		return err->code;
	for (i = 0; i < r->keys.count; i++)
		r->keys.rows[i].is_tried = false;
	r->load_ms = r->soonest_ms = r->own_soonest_ms = 0;
	r->read_ms = began_ms;
	r->is_expecting = false;
	took_ms = clock_boot_ms() - began_ms;
	pause_ms = UPDATE_MS + took_ms * UPDATE_PART;
	r->race_ms = began_ms + took_ms * UPDATE_RACE_PART;
	r->update_ms = began_ms + took_ms +
		       (pause_ms < UPDATE_MOST_MS ? pause_ms : UPDATE_MOST_MS);
	worker_note_recovery(w);
	return RK_OK;
}

static void
update_by(struct worker_retries *r, uint64_t when_ms)
{
	if (when_ms < r->update_ms)
		r->update_ms = when_ms;
	r->is_expecting = r->load_ms == 0;
}

void
worker_doubt_retries(struct worker *w)
{
	update_by(&w->retries, w->retries.race_ms);
}

void
worker_expect_retry(struct worker *w, rk_index job, uint64_t wait_ms)
{
	w->retries.own[job % WORKER_OWN_JOBS] = job;
	update_by(&w->retries, clock_boot_ms() + wait_ms);
}

/* ---- choosing a job ---- */

/* The record that holds for a retry key; NULL: the job was put back. */
static const struct mirror_row *
record_of(const struct worker *w, const struct mirror_row *key)
{
	const struct mirror_row *record =
		job_mirror_find(&w->retries.records, key->job);

	return job_mirror_continues(key, record) ? record : NULL;
}

void
worker_note_retriers(struct worker *w)
{
	const struct job_mirror *keys = &w->retries.keys;
	size_t i, j;

	for (i = 0; i < keys->count; i++) {
		const struct mirror_row *r = record_of(w, &keys->rows[i]);

		for (j = 0; r != NULL && r->lease != 0 && j < w->workers.count;
		     j++) {
			if (w->workers.rows[j].lease == r->lease)
				w->workers.rows[j].busy_with = r->job;
		}
	}
}

/* When this worker may make the next try; UINT64_MAX: it is another's. */
static uint64_t
due_ms(const struct worker *w, const struct mirror_row *record)
{
	if (record == NULL)
		return 0;
	if (group_workers_have(&w->workers, record->lease) ||
	    ((record->is_spared || record->failed + 1 == worker_tries(w)) &&
	     brake_skips(&w->brake, record->is_own)))
		return UINT64_MAX;
	return record->due_ms;
}

static bool
is_own(const struct worker *w, rk_index job)
{
	return w->workers.count <= 1 ||
	       w->retries.own[job % WORKER_OWN_JOBS] == job;
}

/* Whether the worker that has postponed a job may still make its next try. Then
 * look again later. */
static bool
is_left_to_owner(struct worker *w, const struct mirror_row *record)
{
	struct worker_retries *r = &w->retries;
	uint64_t look_ms = record->since_ms + OWNER_MS;

	if (!record->waits || look_ms <= r->read_ms)
		return false;
	if (look_ms < r->read_ms + OWNER_MS)
		look_ms = r->read_ms + OWNER_MS;
	update_by(r, look_ms > r->race_ms ? look_ms : r->race_ms);
	return true;
}

/* Move the cursor to the next job that is due. */
static const struct mirror_row *
find_due(struct worker *w, bool wants_own, uint64_t *soonest_ms)
{
	struct worker_retries *r = &w->retries;
	const uint64_t now_ms = clock_boot_ms();
	const size_t first = job_mirror_seek(&r->keys, r->cursor);
	size_t i;

	if (now_ms < *soonest_ms)
		return NULL;
	*soonest_ms = UINT64_MAX;
	for (i = 0; i < r->keys.count; i++) {
		const struct mirror_row *record;
		const struct mirror_row *key =
			&r->keys.rows[(first + i) % r->keys.count];
		uint64_t start_ms;

		if (key->is_tried || (wants_own && !is_own(w, key->job)))
			continue;
		record = key->is_erased ? NULL : record_of(w, key);
		start_ms = due_ms(w, record);
		if (start_ms == UINT64_MAX ||
		    (record != NULL && !is_own(w, key->job) &&
		     is_left_to_owner(w, record)))
			continue;
		if (start_ms < *soonest_ms)
			*soonest_ms = start_ms;
		if (start_ms <= now_ms) {
			r->cursor = key->job;
			return key;
		}
	}
	if (!wants_own)
		r->cursor = 0; /* A single worker keeps their order. */
	return NULL;
}

bool
worker_has_retry(struct worker *w)
{
	struct worker_retries *r = &w->retries;
	const uint64_t now_ms = clock_boot_ms();
	const struct mirror_row *key = NULL;

	if (now_ms < r->shy_ms)
		key = find_due(w, true, &r->own_soonest_ms);
	if (key == NULL)
		key = find_due(w, false, &r->soonest_ms);
	return key != NULL && (key->is_erased || record_of(w, key) == NULL ||
			       now_ms < r->look_ms);
}

/* ---- fetching a job ---- */

/* Begin the job's record. The mirror has all that a waiting job needs. */
static enum rk_code
begin_record(struct worker *w, const struct mirror_row *key, bool needs_text,
	     struct rk_error *err)
{
	const struct mirror_row *any =
		job_mirror_find(&w->retries.records, key->job);
	const struct mirror_row *row = record_of(w, key);
	struct job_record *r = &w->job.record;

	*r = (struct job_record){.index = 0};
	if (row != NULL)
		needs_text |= row->lease != 0 ||
			      w->retries.keys.count <= MESSAGE_JOBS;
	if (needs_text && job_record_get(w->client, w->job.keys.record, r, err))
		return err->code;
	/* If the record has changed, the claim fails. */
	r->index = any != NULL ? any->index : 0;
	r->is_unreadable = any != NULL && any->is_unreadable;
	r->retry = key->index;
	r->failed = row != NULL ? row->failed : 0;
	r->lost = row != NULL ? row->lost : 0;
	r->stopped = row != NULL ? row->stopped : 0;
	r->wait_ms = row != NULL && row->waits;
	r->is_spared = row != NULL && row->is_spared;
	if (row == NULL) {
		r->end = JOB_NONE;
		r->message[0] = '\0';
	}
	w->job.is_repeat = row != NULL && row->is_own;
	return RK_OK;
}

struct finding {
	struct job_queue *queue;
	const struct mirror_row *key;
	struct job_origin origin;
};

static bool
on_origin(void *user, const struct rk_entry *entry)
{
	const struct rk_key_value value = {.index = entry->index,
					   .time_ms = entry->time_ms,
					   .data = entry->data,
					   .len = entry->len};
	struct finding *f = user;

	job_origin_take(&f->origin, entry, job_mirror_has_data(f->key, entry));
	if (f->origin.kind == ORIGIN_SAME)
		job_queue_add(f->queue, f->origin.key, f->origin.author,
			      &value);
	return false;
}

/* Put the job's own entry into the queue, if the retry key has its data. */
static enum rk_code
find_origin(struct worker *w, struct finding *f, struct rk_error *err)
{
	const struct rk_read now = {.level = RK_LINEARIZABLE};
	const rk_index job = f->key->job;
	enum rk_code rc = RK_ABSENT;

	if (job >= w->retries.first)
		rc = job_origin_read(w->client, w->options.key, job, job,
				     on_origin, f, err);
	if (rc != RK_ABSENT)
		return rc;
	f->origin.kind = ORIGIN_FORGOTTEN;
	return job >= w->retries.first ? rk_client_first(w->client, &now,
							 &w->retries.first, err)
				       : RK_OK;
}

static bool
on_intact(void *is_intact, const struct rk_entry *entry)
{
	*(bool *)is_intact = entry->type == RK_ENTRY_DATA;
	return false;
}

/* A job whose retry key is erased gets no further try. Say so if the job's own
 * entry is intact, as whoever erased the key may not have meant that. */
static enum rk_code
report_erased(struct worker *w, rk_index job, struct rk_error *err)
{
	bool is_intact = false;
	const enum rk_code rc =
		job_origin_read(w->client, w->options.key, job, job, on_intact,
				&is_intact, err);

	if (is_intact)
		worker_notice(
			w, true,
			"job %" PRIu64
			" gets no further try, as %s was erased\n"
			"  to run it, append it again; raft-dump -i %" PRIu64
			" shows it",
			job, w->job.keys.retry, job);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* Put the data of the retry key into the queue. Its writer is not their author:
 * it copies whatever a client has put among the failed jobs. RK_ABSENT: the job
 * does not wait any more. */
static enum rk_code
fetch_copy(struct worker *w, struct finding *f, struct rk_error *err)
{
	struct job_origin *o = &f->origin;
	struct rk_key_value copy;

	if (key_calls_get(w->client, w->job.keys.retry, &copy, err))
		return err->code;
	if (copy.index != f->key->index)
		return RK_ABSENT;
	if (copy.data == NULL)
		return report_erased(w, f->key->job, err);
	if (o->kind == ORIGIN_FORGOTTEN)
		job_origin_recall(o, w->options.key, &w->job.record);
	else
		worker_notice(w, true,
			      "job %" PRIu64 " is not a copy of an entry of "
			      "the group; it has %sno author",
			      f->key->job,
			      o->kind == ORIGIN_OTHER ? "no key and " : "");
	copy.index = f->key->job;
	if (o->time_ms != 0)
		copy.time_ms = o->time_ms;
	job_queue_add(&w->queue, o->key, "", &copy);
	return RK_OK;
}

/* The queue stays empty if the job was erased. */
static enum rk_code
fetch_retry(struct worker *w, const struct mirror_row *key,
	    struct rk_error *err)
{
	struct finding f = {&w->queue, key, {.kind = ORIGIN_OTHER}};

	if (key->is_erased)
		return report_erased(w, key->job, err);
	if (find_origin(w, &f, err) ||
	    begin_record(w, key, f.origin.kind == ORIGIN_FORGOTTEN, err))
		return err->code;
	return f.origin.kind == ORIGIN_SAME || f.origin.kind == ORIGIN_ERASED
		       ? RK_OK
		       : fetch_copy(w, &f, err);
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

/* An interrupted move leaves a job with both keys. Delete the older one. */
static enum rk_code
delete_older(struct worker *w, rk_index retry, struct rk_error *err)
{
	const struct job_keys *k = &w->job.keys;
	struct rk_key_value failed;

	if (key_calls_get(w->client, k->failed, &failed, err))
		return err->code;
	return failed.index < retry
		       ? key_calls_delete(w->client, k->failed, failed.index,
					  err)
		       : key_calls_delete(w->client, k->retry, retry, err);
}

enum rk_code
worker_miss_retry(struct worker *w, struct rk_error *err)
{
	struct worker_retries *r = &w->retries;

	/* Otherwise all workers would race for each job in turn. */
	r->cursor = r->keys.rows[prng_entropy() % r->keys.count].job;
	r->shy_ms = clock_boot_ms() + UPDATE_MS;
	worker_doubt_retries(w);
	return delete_older(w, w->job.record.retry, err);
}

static enum rk_code
delete_erased(struct worker *w, const struct mirror_row *key,
	      struct rk_error *err)
{
	const struct job_keys *k = &w->job.keys;
	const struct mirror_row *record =
		job_mirror_find(&w->retries.records, key->job);

	if (delete_older(w, key->index, err) ||
	    key_calls_delete(w->client, k->retry, key->index, err))
		return err->code;
	return key_calls_delete(w->client, k->record,
				record != NULL ? record->index : 0, err);
}

enum rk_code
worker_take_retry(struct worker *w, struct rk_error *err)
{
	struct worker_retries *r = &w->retries;
	struct mirror_row *key =
		&r->keys.rows[job_mirror_seek(&r->keys, r->cursor)];
	enum rk_code rc;

	worker_clear_queue(w);
	job_keys_init(&w->job.keys, w->group.name, key->job);
	/* Whatever becomes of the job shows in the next update. */
	key->is_tried = true;
	r->cursor++;
	rc = fetch_retry(w, key, err);
	if (rc)
		return rc == RK_ABSENT ? worker_miss_retry(w, err) : rc;
	if (w->queue.count == 0)
		return delete_erased(w, key, err);
	show_progress(w);
	cutter_begin(&w->cutter);
	worker_adopt(w);
	w->source = SOURCE_RETRY;
	w->job.count = 1;
	w->job.is_unclaimed = true;
	return RK_OK;
}
