/* worker_fetch.c - read the entries of a worker's jobs. */

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "client/client.h"
#include "client/worker/worker.h"
#include "entry/line.h"
#include "records/selection_text.h"

/* The failed entries of this group are not new work, nor usually those of
 * others. */
bool
worker_is_job(const struct worker *w, const char *key)
{
	if (strncmp(key, w->failed_tree, strlen(w->failed_tree)) == 0)
		return false;
	return !group_key_is_set_aside(key, strlen(key)) ||
	       selection_takes_set_aside(w->options.key);
}

static bool
on_entry(void *user, const struct rk_entry *entry)
{
	const struct rk_key_value value = {.index = entry->index,
					   .time_ms = entry->time_ms,
					   .data = entry->data,
					   .len = entry->len};
	const struct line *line = ((const struct client_entry *)entry)->line;
	struct worker *w = user;
	char key[RK_KEY_BYTES + 1] = "", author[RK_AUTHOR_BYTES + 1] = "";

	w->claim.has_fetched = true;
	if (entry->type != RK_ENTRY_DATA)
		return true;
	if (line->key.len != 0)
		line_key(line, key);
	if (line->by.len != 0)
		memcpy(author, line->by.data, line->by.len);
	if (worker_is_job(w, key))
		job_queue_add(&w->queue, key, author, &value);
	return true;
}

/* Ask the member to call only one of the group's idle workers for a job
 * (api/idle_workers.h). */
static void
put_group(const struct worker *w, struct bytes *query)
{
	bytes_append_text(query, "&group=");
	keys_put_text(query, w->group.name);
	bytes_printf(query, "&selection=%" PRIu64 "&retries=%" PRIu64 "%c",
		     w->group.selection, w->retries.keys.next, '\0');
}

/* Fetch up to `most` entries of [*next, to], and move `*next` to the first one
 * that was not examined. */
static enum rk_code
fetch(struct worker *w, enum rk_level level, rk_index *next, rk_index to,
      uint64_t most, uint64_t wait_ms, struct rk_error *err)
{
	struct bytes query = {.data = NULL};
	/* Members send the deletions of a key anyway. */
	struct rk_read what = {.from = (int64_t)*next,
			       .to = to,
			       .level = level,
			       .types = 1U << RK_ENTRY_DATA |
					1U << RK_ENTRY_DELETE};
	const struct rk_key_read keys = {.key = w->options.key};
	enum rk_code rc;

	w->claim.has_fetched = false;
	/* A worker that ends with the last job must see those of the others. */
	if (wait_ms != 0 && !w->options.drain)
		put_group(w, &query);
	rc = client_fetch_stored(w->client, &what, &keys, most, wait_ms,
				 (const char *)query.data, on_entry, w, next,
				 err);
	bytes_close(&query);
	if (rc != RK_ABSENT || !w->options.skip)
		return rc;
	w->claim.has_skipped = true;
	what.from = 0; /* The first one that is kept. */
	return client_fetch_stored(w->client, &what, &keys, most, wait_ms, NULL,
				   on_entry, w, next, err);
}

void
worker_clear_queue(struct worker *w)
{
	job_queue_clear(&w->queue);
	cutter_begin(&w->cutter);
	w->claim.is_prefetched = false;
	w->checked_ms = clock_boot_ms();
}

enum rk_code
worker_fetch_range(struct worker *w, struct position_range r, uint64_t most,
		   struct rk_error *err)
{
	/* A majority has just confirmed the leader. What a deposed one lacks
	 * comes with the next request. */
	enum rk_level level = w->group.is_current ? RK_LEADER : RK_LINEARIZABLE;
	rk_index next = r.from, from;
	bool was_confirmed;

	worker_clear_queue(w);
	do {
		from = next;
		if (fetch(w, level, &next, r.to, most - w->queue.count, 0, err))
			return err->code;
		was_confirmed = level == RK_LINEARIZABLE;
		level = RK_LINEARIZABLE;
	} while ((next > from || !was_confirmed) && next <= r.to &&
		 w->queue.count < most);
	/* What is missing would count as done. */
	if (next <= r.to && w->queue.count < most)
		return error_set(
			err, RK_UNKNOWN,
			"the entries from %" PRIu64 " on did not arrive", next);
	w->claim.is_prefetched = w->queue.count > 0;
	return RK_OK;
}

enum rk_code
worker_fetch_next(struct worker *w, uint64_t most, uint64_t wait_ms,
		  struct rk_error *err)
{
	struct worker_claim *c = &w->claim;
	rk_index next = c->seen > w->group.position.next
				? c->seen
				: w->group.position.next;

	worker_clear_queue(w);
	/* An answer without any entry comes from the end of the log. A worker
	 * that waits need not reach the end. */
	do {
		if (fetch(w, RK_LINEARIZABLE, &next, 0, most, wait_ms, err))
			return err->code;
	} while (c->has_fetched && w->queue.count == 0 && wait_ms == 0);
	c->is_prefetched = w->queue.count > 0;
	c->seen = c->is_prefetched ? w->queue.entries[0].index : next;
	return RK_OK;
}

/* ---- jobs that are erased while the worker has them ---- */

struct erased_search {
	const struct job_queue *queue;
	size_t at;      /* In the queue. */
	rk_index found; /* 0: none is erased. */
};

static bool
on_erased(void *user, const struct rk_entry *entry)
{
	struct erased_search *s = user;
	const struct job_queue *q = s->queue;

	while (s->at < q->count && q->entries[s->at].index < entry->index)
		s->at++;
	if (s->at < q->count && q->entries[s->at].index == entry->index)
		s->found = entry->index;
	return s->found == 0;
}

static enum rk_code
search_retry(const struct worker *w, struct erased_search *s,
	     struct rk_error *err)
{
	struct rk_key_value retry;

	if (key_calls_get(w->client, w->job.keys.retry, &retry, err))
		return err->code;
	if (retry.index != 0 && retry.data == NULL)
		s->found = s->queue->entries[0].index;
	return RK_OK;
}

static enum rk_code
search_range(const struct worker *w, struct erased_search *s,
	     struct rk_error *err)
{
	const struct job_queue *q = s->queue;
	const struct rk_key_read keys = {.key = w->options.key};
	struct rk_read what = {.from = (int64_t)q->entries[s->at].index,
			       .to = q->entries[q->count - 1].index,
			       .types = 1U << RK_ENTRY_GONE};
	rk_index first;
	enum rk_code rc;

	/* What was forgotten meanwhile cannot be erased. */
	while ((rc = rk_client_read_keys(w->client, &what, &keys, on_erased, s,
					 err)) == RK_ABSENT) {
		rc = rk_client_first(w->client, &what, &first, err);
		if (rc || first > what.to)
			break;
		what.from = (int64_t)first;
	}
	return rc;
}

enum rk_code
worker_find_erased(const struct worker *w, rk_index *index,
		   struct rk_error *err)
{
	struct erased_search s = {.queue = &w->queue, .at = w->cutter.done};
	const enum rk_code rc = w->source == SOURCE_RETRY
					? search_retry(w, &s, err)
					: search_range(w, &s, err);

	*index = s.found;
	return rc;
}
