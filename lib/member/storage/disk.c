/* disk.c - pass the core's persist effects to the writer. */

#include <assert.h>
#include <string.h>

#include "base/mem.h"
#include "core/configuration.h"
#include "entry/line.h"
#include "member/storage/disk.h"

/* Old lines to keep in memory, besides those that are not on disk or not
 * applied yet. If entries cannot be applied for a long time, only
 * TAIL_BYTES_MOST are kept, besides those that are not on disk. */
#define TAIL_BYTES      (4U << 20)
#define TAIL_BYTES_MOST (64U << 20)

/* Pause after the next segment could not be prepared. */
#define SEGMENT_RETRY_MS 10000

/* When nothing was written for this long, a newer commit index is written. That
 * is just before the writer would prove the last batch, which this one does as
 * well. The time counts from the end of the last sync, as the writer's does: on
 * a slow disk the note would otherwise delay a client's next entry. */
#define NOTE_MS (WRITER_IDLE_MS - 20)

/* A chunk that an operation uses, until that is on disk. */
struct held_chunk {
	struct chunk *chunk;
	uint64_t seq;
};

static struct log_op
new_op(const struct node *n, uint64_t seq)
{
	const struct configuration *c =
		&core_configuration(n->core)->configuration;

	return (struct log_op){
		.seq = seq,
		.commit = core_commit(n->core),
		.is_alone = configuration_is_alone(c, n->self.id),
	};
}

static struct log_op *
queue_op(struct node *n, uint64_t seq)
{
	struct disk_queue *q = &n->disk;
	struct log_op *op;

	assert(seq > q->seq);
	q->ops = mem_grow(q->ops, &q->cap, q->count + 1, sizeof *q->ops);
	op = &q->ops[q->count++];
	*op = new_op(n, seq);
	q->seq = seq;
	return op;
}

static void
hold(struct disk_queue *q, struct chunk *chunk, uint64_t seq)
{
	q->chunks = mem_grow(q->chunks, &q->chunk_cap, q->chunk_count + 1,
			     sizeof *q->chunks);
	chunk->refs++;
	q->chunks[q->chunk_count++] =
		(struct held_chunk){.chunk = chunk, .seq = seq};
}

static void
release(struct disk_queue *q)
{
	size_t done = 0;

	while (done < q->chunk_count && q->chunks[done].seq <= q->durable)
		tail_chunk_unref(q->chunks[done++].chunk);
	if (done == 0)
		return;
	q->chunk_count -= done;
	memmove(q->chunks, q->chunks + done,
		q->chunk_count * sizeof *q->chunks);
}

/* Append the line of an entry that the core made itself. */
static struct chunk *
append_own(struct node *n, const struct effect_persist *p, struct slice data,
	   struct slice by)
{
	struct bytes line = {};
	struct rk_entry entry = {
		.index = p->append_from,
		.term = p->append_term,
		.type = p->append_type,
		.time_ms = clocks_now_ms(n),
	};
	struct chunk *chunk;
	uint32_t size;

	assert(p->append_to == p->append_from + 1);
	entry.data = data.data;
	entry.len = data.len;
	line_encode_keyed(&line, &entry, &(struct line_keyed){.by = by});
	size = (uint32_t)line.len;
	chunk = tail_append(&n->tail,
			    &(struct step_lines){.first = p->append_from,
						 .count = 1,
						 .lines = line.data,
						 .sizes = &size});
	bytes_close(&line);
	return chunk;
}

static struct chunk *
append_given(struct node *n, const struct effect_persist *p,
	     struct step_lines given)
{
	assert(p->append_from >= given.first);
	assert(p->append_to <= given.first + given.count);
	/* The first lines are in the log already: copy only the new ones. */
	for (; given.first < p->append_from; given.first++) {
		given.lines += *given.sizes++;
		given.payload = nullptr;
	}
	given.count = p->append_to - p->append_from;
	return tail_append(&n->tail, &given);
}

void
disk_persist(struct node *n, const struct effect_persist *p,
	     const struct step_lines *given, struct slice own, struct slice by)
{
	struct log_op *op;
	struct chunk *chunk;

	if (p->seq == 0)
		return;
	op = queue_op(n, p->seq);
	op->has_hard_state = p->has_hard_state;
	op->hard_state = p->hard_state;
	op->truncate_from = p->truncate_from;
	if (p->truncate_from != 0)
		tail_truncate(&n->tail, p->truncate_from);
	if (p->append_from == p->append_to)
		return;
	if (p->append_type == RK_ENTRY_DATA) {
		assert(given != nullptr);
		chunk = append_given(n, p, *given);
	} else {
		chunk = append_own(n, p, own, by);
		op->changes_members = p->append_type == RK_ENTRY_CONFIGURATION;
	}
	op->first = chunk->first;
	op->count = chunk->count;
	op->lines = chunk->lines;
	/* A member that is behind the tail gets its entries from the log. */
	op->keeps_cached =
		node_is_leader(n) &&
		core_has_member_before(n->core, tail_first(&n->tail));
	hold(&n->disk, chunk, p->seq);
}

void
disk_reset(struct node *n, uint64_t seq, struct log_end to, bool keep_tail)
{
	struct disk_queue *q = &n->disk;
	struct log_op *op;

	if (keep_tail)
		return; /* The log keeps its entries. */
	/* Use the operation of the same step, if there is one. */
	op = q->count != 0 && q->seq == seq ? &q->ops[q->count - 1]
					    : queue_op(n, seq);
	op->reset = true;
	op->reset_to = to;
	tail_clear(&n->tail);
}

void
disk_submit(struct node *n)
{
	struct disk_queue *q = &n->disk;

	if (q->count == 0)
		return;
	writer_submit(n->writer, q->ops, q->count);
	q->commit = q->ops[q->count - 1].commit;
	q->busy_ms = n->now_ms;
	q->count = 0;
}

static void
submit_last(struct node *n, bool new_segment)
{
	struct log_op op = new_op(n, n->disk.seq);

	op.new_segment = new_segment;
	disk_submit(n);
	writer_submit(n->writer, &op, 1);
	n->disk.commit = op.commit;
	n->disk.busy_ms = n->now_ms;
}

void
disk_note_commit(struct node *n)
{
	submit_last(n, false);
}

uint64_t
disk_deadline_ms(const struct node *n)
{
	const struct disk_queue *q = &n->disk;

	return q->durable == q->seq && q->commit < core_commit(n->core)
		       ? q->busy_ms + NOTE_MS
		       : 0;
}

void
disk_tick(struct node *n)
{
	uint64_t due_ms = disk_deadline_ms(n);

	if (due_ms != 0 && n->now_ms >= due_ms)
		disk_note_commit(n);
	disk_submit(n);
}

void
disk_new_segment(struct node *n)
{
	submit_last(n, true);
}

/* The job that prepares the next segment. */
struct segment_job {
	uint64_t segment_bytes;
	enum log_blocks blocks;
};

static enum rk_code
run_segment(void *job, const char *dir, struct rk_error *err)
{
	const struct segment_job *s = job;

	return log_prepare(dir, s->segment_bytes, s->blocks, err);
}

static void
done_segment(struct node *n, void *job, struct rk_error *err)
{
	(void)job;
	/* This is not fatal: the writer then makes the segment itself, but
	 * slower. Low space is reported elsewhere. */
	if (err->code && err->code != RK_REJECTED)
		trace_line(n->trace, TRACE_WARNING, "%s", err->text);
	if (err->code)
		n->segment.retry_ms = n->now_ms + SEGMENT_RETRY_MS;
	n->segment.is_wanted = false;
}

static void
want_segment(struct node *n, enum log_blocks blocks)
{
	struct segment_job s = {n->segment_bytes, blocks};

	if (n->segment.is_wanted || n->now_ms < n->segment.retry_ms)
		return;
	n->segment.is_wanted = true;
	node_submit(n, run_segment, done_segment, &s, sizeof s);
}

/* The last entry up to `safe` that is on disk, so that its line may leave
 * memory. A leader may commit and apply entries that are not on its own disk
 * yet. */
static rk_index
trimmable(const struct node *n, rk_index safe)
{
	size_t i;

	for (i = 0; i < n->disk.chunk_count; i++) {
		if (n->disk.chunks[i].chunk->first <= safe)
			safe = n->disk.chunks[i].chunk->first - 1;
	}
	return safe;
}

void
disk_trim(struct node *n)
{
	rk_index applied = machine_applied(n->machine);
	/* A witness seldom sends entries. */
	size_t keep = n->settings.witness != 0 ? 0 : TAIL_BYTES;

	if (n->tail.bytes <= keep)
		return;
	tail_trim(&n->tail, trimmable(n, applied), keep);
	tail_trim(&n->tail, trimmable(n, LIMIT_NUMBER),
		  keep != 0 ? TAIL_BYTES_MOST : 0);
}

size_t
disk_waiting_bytes(const struct node *n)
{
	size_t bytes = 0, i;

	for (i = 0; i < n->disk.chunk_count; i++) {
		if (n->disk.chunks[i].seq > n->disk.durable)
			bytes += n->disk.chunks[i].chunk->lines.len;
	}
	return bytes;
}

void
disk_collect(struct node *n)
{
	struct event ev = {.type = EVENT_PERSISTED};
	struct event answered = {.type = EVENT_DISK_ANSWERED};
	struct writer_done done;

	while (writer_poll(n->writer, &done)) {
		if (done.elapsed_us != 0) /* If it is 0, nothing was written. */
			meters_written(n->meters, &done);
		log_map_note(n->map, &done.placement);
		log_placement_close(&done.placement);
		if (done.rc && done.rc != RK_REJECTED) {
			node_step(n,
				  &(struct event){.type = EVENT_PERSIST_FAILED},
				  nullptr);
			node_fail(n, &done.err);
			return;
		}
		n->disk.room = done.rc ? 0 : done.room;
		space_note(n, &n->disk.full, n->disk.room != UINT64_MAX,
			   done.err.text);
		if (done.asked != 0)
			n->disk.reservation = done.is_reserved
						      ? RESERVATION_GRANTED
						      : RESERVATION_DENIED;
		if (done.rc)
			continue;
		if (done.seq == n->disk.durable) {
			/* The proof of the last batch, which the next one may
			 * have waited for. */
			if (done.elapsed_us != 0)
				node_step(n, &answered, nullptr);
			continue;
		}
		if (n->disk.busy_ms < done.ended_ms)
			n->disk.busy_ms = done.ended_ms;
		n->disk.durable = done.seq;
		ev.as.persisted_seq = done.seq;
		node_step(n, &ev, nullptr);
		if (done.wants_segment)
			want_segment(n, done.blocks);
	}
	release(&n->disk);
	disk_trim(n);
}

void
disk_close(struct node *n)
{
	size_t i;

	for (i = 0; i < n->disk.chunk_count; i++)
		tail_chunk_unref(n->disk.chunks[i].chunk);
	mem_free(n->disk.chunks);
	mem_free(n->disk.ops);
	memset(&n->disk, 0, sizeof n->disk);
}
