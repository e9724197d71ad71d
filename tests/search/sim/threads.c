/* threads.c - writer.h and janitor.h without threads: their work is done when
 * the world comes to it, and takes as long as the world says. */

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "check.h"
#include "faults.h"
#include "platter.h"
#include "world.h"

#define FULL_RETRY_US 200000

struct writer {
	struct host *host;
	struct log *log;
	struct log_op *ops; /* Queued, those of the batch first. */
	size_t count;
	size_t cap;
	size_t batch;     /* Of them, being written. */
	uint64_t durable; /* Up to this number. */
	uint64_t asked;   /* By writer_reserve(); or 0. */
	uint64_t idle_us; /* When it has been idle for long enough. */
	bool is_busy;
	bool is_written; /* The batch, but that is not reported yet. */
	bool has_failed;
	bool is_full;           /* The disk, as last reported. */
	struct writer_done now; /* What the batch came to. */
	struct log_end *ends;   /* Entries of the batch. */
	size_t end_count;
	size_t end_cap;
	struct writer_done *done;
	size_t done_count;
	size_t done_cap;
};

static void begin(void *writer);

/* As real ones need: a batch gathers what comes while the last is written. */
static void
go_on(struct writer *w, uint64_t after_us)
{
	if (w->is_busy || w->has_failed || (!w->count && !w->asked))
		return;
	w->is_busy = true;
	world_after(after_us, w->host, begin, nullptr, w);
}

/* Perhaps nothing has come for a while: then the last batch is proven, or is to
 * be; and a full disk is looked at again. */
static void
prove(void *writer)
{
	struct writer *w = writer;

	if (w->is_busy || w->has_failed || w->count ||
	    world_now()->now_us < w->idle_us)
		return;
	if (!log_wants_proof(w->log)) {
		w->host->proven = w->host->kept;
		if (!w->is_full)
			return;
	}
	w->is_busy = true;
	begin(w);
}

static void
rest(struct writer *w)
{
	uint64_t us = WRITER_IDLE_MS * 1000;

	w->idle_us = world_now()->now_us + us;
	world_after(us, w->host, prove, nullptr, w);
}

/* The batch has reached the disk. What was there before is proven by it; and an
 * empty one has nothing that could be lost. */
static void
note_kept(struct writer *w)
{
	struct host *h = w->host;
	size_t i;

	h->proven = w->batch ? h->kept : h->writing;
	for (i = 0; i < w->end_count; i++) {
		h->terms_kept = host_terms(h, w->ends[i].index);
		h->terms_kept[w->ends[i].index] = w->ends[i].term;
	}
	h->kept = h->writing;
	h->is_writing = false;
}

/* Then the log is as it was, and the batch before is proven if there is space
 * for that. */
static void
note_full(struct writer *w)
{
	struct host *h = w->host;

	h->is_writing = false;
	if (!log_wants_proof(w->log))
		h->proven = h->kept;
}

static void
report(void *writer)
{
	struct writer *w = writer;
	bool full = w->now.rc == RK_REJECTED;

	platter_settle(w->host->disk);
	if (!w->now.rc)
		note_kept(w);
	else if (full)
		note_full(w);
	w->is_full = w->now.room != UINT64_MAX;
	w->done = mem_grow(w->done, &w->done_cap, w->done_count + 1,
			   sizeof *w->done);
	w->done[w->done_count++] = w->now;
	w->is_busy = w->is_written = false;
	w->has_failed = w->now.rc && !full;
	host_wake(w->host, 0);
	go_on(w, full ? FULL_RETRY_US : 0);
	if (!w->is_busy)
		rest(w);
}

/* Of the line at `at`; the lines end at `end`, not with a NUL. */
static rk_term
term_in(const uint8_t *at, const uint8_t *end)
{
	static const char key[] = "\"term\":";
	const char *found = memmem(at, (size_t)(end - at), key, sizeof key - 1);

	return found ? strtoull(found + sizeof key - 1, nullptr, 10) : 0;
}

static void
note_end(struct writer *w, struct log_end end)
{
	w->ends = mem_grow(w->ends, &w->end_cap, w->end_count + 1,
			   sizeof *w->ends);
	w->ends[w->end_count++] = end;
}

static void
note_entries(struct writer *w, const struct log_op *op)
{
	const uint8_t *at = op->lines.data;
	const uint8_t *end = at + op->lines.len;
	uint64_t i;

	for (i = 0; i < op->count; i++) {
		note_end(w, (struct log_end){op->first + i, term_in(at, end)});
		at = (const uint8_t *)memchr(at, '\n', (size_t)(end - at)) + 1;
	}
}

/* What the log will say once `op` is on disk. */
static void
note_op(struct writer *w, const struct log_op *op)
{
	struct kept *k = &w->host->writing;

	if (op->has_hard_state)
		k->hard_state = op->hard_state;
	if (op->reset) {
		k->last = k->base = op->reset_to.index;
		note_end(w, op->reset_to);
	}
	if (op->truncate_from && op->truncate_from <= k->last)
		k->last = op->truncate_from - 1;
	if (op->count)
		k->last = op->first + op->count - 1;
	note_entries(w, op);
}

static void
reserve(struct writer *w)
{
	struct writer_done *done = &w->now;
	enum rk_code rc = log_reserve(w->log, &done->placement, &done->err);

	if (rc == RK_OK && w->asked) {
		rc = log_reserve_for(w->log, w->asked, &done->placement,
				     &done->err);
		done->is_reserved = rc == RK_OK;
	}
	done->asked = w->asked;
	w->asked = 0;
	if (rc != RK_REJECTED)
		done->rc = rc;
	done->seq = w->durable;
	done->room = log_room(w->log);
	done->wants_segment = log_wants_segment(w->log);
	done->blocks = log_blocks(w->log);
}

static void
write_batch(struct writer *w)
{
	struct writer_done *done = &w->now;
	size_t i;

	memset(done, 0, sizeof *done);
	w->batch = w->count ? log_batch_count(w->log, w->ops, w->count) : 0;
	w->end_count = 0;
	w->host->writing = w->host->kept;
	w->host->is_writing = true;
	if (!w->count && (w->asked || !log_wants_proof(w->log))) {
		reserve(w);
		return;
	}
	for (i = 0; i < w->batch; i++) {
		done->entries += w->ops[i].count;
		done->bytes += w->ops[i].lines.len;
		note_op(w, &w->ops[i]);
	}
	done->rc = log_write(w->log, w->ops, w->batch, &done->placement,
			     &done->err);
	if (done->rc)
		return;
	if (w->batch)
		w->durable = w->ops[w->batch - 1].seq;
	reserve(w);
	w->count -= w->batch;
	memmove(w->ops, w->ops + w->batch, w->count * sizeof *w->ops);
}

static void
begin(void *writer)
{
	struct writer *w = writer;
	uint64_t us = world_draw(w->host->sync_us / 2, w->host->sync_us + 1);

	strike_note_sync(w->host);
	platter_take_time(w->host->disk, true);
	write_batch(w);
	platter_take_time(w->host->disk, false);
	w->is_written = true;
	w->now.elapsed_us = us;
	w->host->synced_us = world_now()->now_us + us;
	w->now.ended_ms = (host_clock_us(w->host) + us) / 1000;
	world_after(us, w->host, report, nullptr, w);
}

bool
writer_is_idle(const struct writer *w)
{
	return !w->is_busy && !w->count && !w->has_failed;
}

enum rk_code
writer_open(struct log *log, int event_fd, struct writer **writer,
	    struct rk_error *err)
{
	struct writer *w = mem_alloc(1, sizeof *w);

	(void)event_fd;
	(void)err;
	w->host = world_now()->running;
	w->log = log;
	w->is_full = log_room(log) != UINT64_MAX;
	rest(w);
	*writer = w;
	return RK_OK;
}

void
writer_close(struct writer *w)
{
	struct writer_done done;

	if (!w)
		return;
	platter_settle(w->host->disk);
	if (w->is_written) {
		if (!w->now.rc)
			note_kept(w);
		w->has_failed = w->now.rc && w->now.rc != RK_REJECTED;
		log_placement_close(&w->now.placement);
	}
	while ((w->count || log_wants_proof(w->log)) && !w->has_failed) {
		write_batch(w);
		w->has_failed = w->now.rc != RK_OK;
		if (!w->now.rc)
			note_kept(w);
		log_placement_close(&w->now.placement);
	}
	while (writer_poll(w, &done))
		log_placement_close(&done.placement);
	log_close(w->log);
	mem_free(w->ops);
	mem_free(w->ends);
	mem_free(w->done);
	mem_free(w);
}

void
writer_submit(struct writer *w, const struct log_op *ops, size_t count)
{
	assert(count > 0);
	w->ops = mem_grow(w->ops, &w->cap, w->count + count, sizeof *ops);
	memcpy(w->ops + w->count, ops, count * sizeof *ops);
	w->count += count;
	go_on(w, world_draw(1, 100));
}

void
writer_reserve(struct writer *w, uint64_t bytes)
{
	w->asked = bytes;
	go_on(w, world_draw(1, 100));
}

bool
writer_poll(struct writer *w, struct writer_done *done)
{
	if (!w->done_count)
		return false;
	*done = w->done[0];
	w->done_count--;
	memmove(w->done, w->done + 1, w->done_count * sizeof *w->done);
	return true;
}

/* ---- the janitor ---- */

struct janitor {
	struct host *host;
	struct job *todo; /* Oldest first. */
	struct job *ran;
	bool is_busy;
};

static void
push(struct job **list, struct job *job)
{
	while (*list)
		list = &(*list)->next;
	*list = job;
	job->next = nullptr;
}

static struct job *
pop(struct job **list)
{
	struct job *job = *list;

	if (job)
		*list = job->next;
	return job;
}

static void
work(void *janitor)
{
	struct janitor *j = janitor;
	struct job *job = pop(&j->todo);

	job->run(job);
	push(&j->ran, job);
	host_wake(j->host, 0);
	j->is_busy = j->todo != nullptr;
	if (j->is_busy)
		world_after(world_draw(100, 20000), j->host, work, nullptr, j);
}

enum rk_code
janitor_open(int event_fd, struct janitor **janitor, struct rk_error *err)
{
	struct janitor *j = mem_alloc(1, sizeof *j);

	(void)event_fd;
	(void)err;
	j->host = world_now()->running;
	*janitor = j;
	return RK_OK;
}

void
janitor_submit(struct janitor *j, struct job *job)
{
	push(&j->todo, job);
	if (j->is_busy)
		return;
	j->is_busy = true;
	world_after(world_draw(100, 20000), j->host, work, nullptr, j);
}

bool
janitor_is_idle(const struct janitor *j)
{
	return !j->is_busy;
}

bool
janitor_poll(struct janitor *j)
{
	bool any = j->ran != nullptr;
	struct job *job;

	while ((job = pop(&j->ran)))
		job->done(job);
	return any;
}

void
janitor_close(struct janitor *j)
{
	struct job *job;

	if (!j)
		return;
	while ((job = pop(&j->todo))) {
		job->run(job);
		push(&j->ran, job);
	}
	janitor_poll(j);
	mem_free(j);
}
