/* readback.c - read the history back from the disk after the start, and check
 * it. */

#include "node/readback.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "node/scrub.h"

/* After each piece, pause three times as long as it took, as nobody waits for
 * this. Pause only once as long if the log cannot be compacted before the end
 * of this. */
#define RESTS       3
#define RESTS_SHORT 1

/* The longest pause, even if the disk was slow. */
#define REST_MAX_MS 100

struct readback_job {
	struct job job;
	struct node *node;
	const char *dir;
	bool *is_damaged;
	uint64_t life; /* Number of the state machine. */
	struct parts parts;
	struct sums read;
	uint64_t end; /* Where this piece ends. */
	bool is_last; /* No piece follows. */
	/* Entries before it were forgotten. If it is damaged, older snapshots
	 * do not help, as they begin there, too: scrub.c mends it. */
	bool is_begin;
	bool is_wrong;
	bool is_unread; /* If not, only times are missing. */
	/* All that is unread; 0: this is not the first piece. */
	uint64_t whole;
	uint32_t crc32c; /* The right checksum. */
	uint64_t timed;  /* Size of what needs its times; 0: they are known. */
	uint64_t took_us;
	enum rk_code rc;
	struct rk_error err;
};

/* Go on as though the piece were right. */
static void
go_past(struct readback_job *r)
{
	struct sums *read = &r->read;

	read->crc32c = r->crc32c;
	if (read->count && sums_block(read->bytes) == read->bytes)
		read->ends[read->count - 1] = r->crc32c;
}

static void
run_readback(struct job *job)
{
	struct readback_job *r = (struct readback_job *)job;
	uint64_t start_us = clock_now_us();
	uint64_t from = r->read.bytes;
	struct rk_error ignored;

	/* All at once: a page that two pieces share would stay. */
	if (r->whole)
		history_drop(&r->parts, r->read.bytes, r->whole);
	r->rc = history_read_back(&r->parts, &r->read, r->end, r->timed,
				  r->is_unread, &r->err);
	r->is_wrong = r->read.crc32c != r->crc32c;
	if (!r->rc && r->is_wrong && r->is_begin)
		go_past(r);
	else if (!r->rc && r->is_wrong)
		r->rc = error_set(&r->err, RK_CORRUPT,
				  "damaged between bytes %" PRIu64
				  " and %" PRIu64,
				  from, r->end);
	r->took_us = clock_now_us() - start_us;
	/* Without this file the next start reads everything. */
	*r->is_damaged |= r->rc != RK_OK;
	if (r->rc && snapshot_sums_remove(r->dir, &ignored))
		return;
	if (!r->rc && r->is_last && r->timed &&
	    snapshot_sums_save(r->dir, &r->read, &ignored))
		return; /* The next start then only takes longer. */
}

/* Leave out what was forgotten meanwhile. */
static void
forget(struct sums *read, const struct history *history)
{
	const struct beginning *begin = history_beginning(history);

	if (read->begin.offset < begin->offset)
		sums_forget(read, begin);
}

void
readback_fail(struct node *n, struct rk_error *err)
{
	error_wrap(err, "%s", history_path(machine_history(n->machine)));
	node_retire(n, err);
}

static void
go_on(struct node *n, struct readback_job *r)
{
	struct reading_back *b = &n->readback;
	uint64_t rests = b->is_awaited ? RESTS_SHORT : RESTS;
	uint64_t rest_ms = rests * r->took_us / 1000;

	if (r->is_begin && r->is_wrong)
		history_note_damage(machine_history(n->machine),
				    r->read.begin.offset);
	forget(&r->read, machine_history(n->machine));
	history_note_read(machine_history(n->machine), &r->read);
	b->read = r->read;
	r->read = (struct sums){.bytes = 0};
	b->next_ms =
		n->now_ms + (rest_ms < REST_MAX_MS ? rest_ms : REST_MAX_MS);
	if (r->is_last)
		trace_line(n->trace, TRACE_DEBUG,
			   "read %" PRIu64 " bytes of the history back: all is "
			   "as it was written",
			   r->end);
}

static void
done_readback(struct job *job)
{
	struct readback_job *r = (struct readback_job *)job;
	struct node *n = r->node;

	n->readback.is_busy = false;
	if (!n->ending.is_closing && r->life == n->readback.life) {
		if (r->rc)
			readback_fail(n, &r->err);
		else
			go_on(n, r);
	}
	sums_close(&r->read);
	parts_close(&r->parts);
	mem_free(r);
}

static void
read_piece(struct node *n, uint64_t end)
{
	struct history *history = machine_history(n->machine);
	struct reading_back *b = &n->readback;
	struct parts parts = {.count = 0};
	struct readback_job *r;

	forget(&b->read, history);
	/* To find times, lines are read that end behind the piece. */
	if (!history_copy_parts(history, b->read.bytes, end, &parts)) {
		/* Too many files are open: try later. */
		b->next_ms = n->now_ms + REST_MAX_MS;
		return;
	}
	r = mem_alloc(1, sizeof *r);
	r->job.run = run_readback;
	r->job.done = done_readback;
	r->node = n;
	r->dir = n->dir;
	r->is_damaged = &b->is_damaged;
	r->life = b->life;
	r->parts = parts;
	r->read = b->read;
	b->read = (struct sums){.bytes = 0};
	if (r->read.bytes <= history_beginning(history)->offset)
		r->whole = history_unread(history);
	r->is_unread = r->read.bytes < history_unread(history);
	r->is_begin = r->read.begin.index > 1 &&
		      r->read.bytes == r->read.begin.offset;
	r->end = sums_block_end(r->read.bytes);
	r->is_last = r->end >= end;
	if (r->is_last)
		r->end = end;
	r->crc32c = history_sum(history, r->end);
	r->timed = history_has_times(history) ? 0 : end;
	b->is_busy = true;
	janitor_submit(n->janitor, &r->job);
}

void
readback_tick(struct node *n)
{
	uint64_t end = history_to_read(machine_history(n->machine));
	struct reading_back *b = &n->readback;

	/* While a snapshot is installed, installs.c reads the history. */
	if (!end || b->is_busy || n->now_ms < b->next_ms ||
	    n->ending.fatal.code || n->ending.retired.code ||
	    n->apply.is_paused)
		return;
	read_piece(n, end);
}

uint64_t
readback_deadline_ms(const struct node *n)
{
	const struct reading_back *b = &n->readback;

	if (b->is_busy || n->apply.is_paused || n->ending.retired.code ||
	    !history_to_read(machine_history(n->machine)))
		return 0;
	return b->next_ms > n->now_ms ? b->next_ms : n->now_ms;
}

void
readback_restart(struct node *n)
{
	sums_close(&n->readback.read);
	n->readback.life++;
	n->readback.is_awaited = false;
	scrub_restart(n);
}
