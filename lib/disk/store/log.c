/* log.c - the writer's side of the log. Each batch needs one write and one
 * sync. */

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "disk/store/log_writer.h"
#include "entry/line.h"

/* A buffer larger than this is not kept for the next batch. */
#define BUFFER_KEPT (4U << 20)

/* The batch that is being encoded into the buffer. */
struct encoding {
	struct log *log;
	uint64_t start; /* The file offset of the buffer. */
	uint32_t records;
	uint32_t crc32c;
	struct log_end last;
	struct hard_state hard_state;
	struct log_placement *placement;
};

struct log *
log_writer_new(const char *dir, const struct identity *id,
	       const struct log_options *options)
{
	struct log *log = mem_alloc(1, sizeof *log);

	assert(options->segment_bytes > SEGMENT_HEAD_BYTES);
	log->log_dir = file_path(dir, LOG_DIR_NAME);
	log->absolute_dir = file_absolute_path(dir);
	log->options = *options;
	log->cluster = log_cluster_number(id);
	log->node = id->node;
	log->fd = log->begun_fd = -1;
	return log;
}

/* ---- encoding ---- */

static uint64_t
add_record(struct encoding *e, struct segment_record r)
{
	struct bytes *buffer = &e->log->buffer;
	uint64_t offset = e->start + buffer->len;

	r.batch = e->log->batch + 1;
	e->crc32c = record_add_checksum(
		e->crc32c, record_append(buffer, &r, e->log->seed, offset));
	e->records++;
	return offset;
}

/* How many bytes of `lines` go into the next record: complete lines, at least
 * one. */
static size_t
next_record_bytes(struct slice lines)
{
	const uint8_t *newline;

	if (lines.len <= RECORD_LINES_BYTES)
		return lines.len;
	newline = memrchr(lines.data, '\n', RECORD_LINES_BYTES);
	if (newline == nullptr)
		newline = memchr(lines.data + RECORD_LINES_BYTES, '\n',
				 lines.len - RECORD_LINES_BYTES);
	assert(newline != nullptr);
	return (size_t)(newline + 1 - lines.data);
}

/* Read the head of a line, which is known to be valid. */
static struct line
line_header(const uint8_t *text, const uint8_t *end)
{
	struct line line = {};
	bool is_line = line_head(text, (size_t)(end - text), &line);

	assert(is_line);
	return line;
}

/* Versions that predate keys treat a record of any other type as corrupt, and
 * would truncate it at the end of the log. */
static enum rk_entry_type
record_type(enum rk_entry_type first)
{
	return first == RK_ENTRY_NOOP || first == RK_ENTRY_CONFIGURATION
		       ? first
		       : RK_ENTRY_DATA;
}

/* Add one record with all of `lines`. Only the first and the last line are
 * read. */
static void
add_lines(struct encoding *e, struct slice lines)
{
	const uint8_t *end = lines.data + lines.len, *newline = nullptr;
	struct line first = line_header(lines.data, end);
	struct line last = first;
	struct log_placement_part part = {.kind = LOG_PART_ENTRIES};

	if (lines.len <= RECORD_LINES_BYTES) /* Else it is a single line. */
		newline = memrchr(lines.data, '\n', lines.len - 1);
	if (newline != nullptr)
		last = line_header(newline + 1, end);
	assert(first.index == e->last.index + 1);
	assert(first.term >= e->last.term);
	assert(last.index >= first.index);
	assert(last.term >= first.term);
	part.offset = add_record(
		e, (struct segment_record){.kind = RECORD_ENTRIES,
					   .type = record_type(first.type),
					   .index = first.index,
					   .term = first.term,
					   .payload = lines});
	part.end = e->start + e->log->buffer.len;
	part.index = first.index;
	part.count = last.index - first.index + 1;
	log_placement_add(e->placement, &part);
	e->last = (struct log_end){last.index, last.term};
}

static void
add_entries(struct encoding *e, const struct log_op *op)
{
	struct slice rest = op->lines;
	size_t len;

	assert(op->first == e->last.index + 1);
	for (; rest.len > 0; rest.data += len, rest.len -= len) {
		len = next_record_bytes(rest);
		add_lines(e, (struct slice){rest.data, len});
	}
	assert(e->last.index == op->first + op->count - 1);
}

static void
add_hard_state(struct encoding *e, struct hard_state hard_state)
{
	uint8_t vote[8];

	assert(hard_state.term >= e->hard_state.term);
	bytes_put_u64(vote, hard_state.vote);
	add_record(e, (struct segment_record){.kind = RECORD_HARD_STATE,
					      .term = hard_state.term,
					      .payload = {vote, sizeof vote}});
	e->hard_state = hard_state;
}

static void
add_part(struct encoding *e, enum log_part_kind kind, rk_index index)
{
	struct log_placement_part part = {.kind = kind, .index = index};

	log_placement_add(e->placement, &part);
}

static void
add_op(struct encoding *e, const struct log_op *op)
{
	if (op->has_hard_state)
		add_hard_state(e, op->hard_state);
	if (op->reset) {
		add_record(e,
			   (struct segment_record){.kind = RECORD_RESET,
						   .index = op->reset_to.index,
						   .term = op->reset_to.term});
		add_part(e, LOG_PART_RESET, op->reset_to.index);
		e->last = op->reset_to;
	}
	if (op->truncate_from != 0) {
		assert(op->truncate_from <= e->last.index + 1);
		add_record(e,
			   (struct segment_record){.kind = RECORD_TRUNCATE,
						   .index = op->truncate_from});
		add_part(e, LOG_PART_TRUNCATE, op->truncate_from);
		e->last = (struct log_end){op->truncate_from - 1, 0};
	}
	if (op->count > 0)
		add_entries(e, op);
}

static void
add_batch_end(struct encoding *e, rk_index commit)
{
	uint8_t payload[16];

	bytes_put_u64(payload, commit);
	bytes_put_u32(payload + 8, e->records);
	bytes_put_u32(payload + 12, e->crc32c);
	add_record(e, (struct segment_record){
			      .kind = RECORD_BATCH_END,
			      .payload = {payload, sizeof payload}});
}

/* ---- disk space ---- */

/* The maximum number of records for these lines and bytes. Any two adjacent
 * records together exceed RECORD_LINES_BYTES. */
static uint64_t
record_count(uint64_t lines, size_t bytes)
{
	uint64_t max = 2 * (bytes / RECORD_LINES_BYTES) + 1;

	return lines < max ? lines : max;
}

/* Whether `op` has client entries. A leader's own entries come one at a time,
 * and must be stored even while the disk is full: until the first entry of its
 * term is stored, a leader cannot even answer reads. */
static bool
has_client_entries(const struct log_op *op)
{
	const uint8_t *lines = op->lines.data;
	enum rk_entry_type type;

	if (op->count != 1)
		return op->count > 1;
	type = line_header(lines, lines + op->lines.len).type;
	return type != RK_ENTRY_NOOP && type != RK_ENTRY_CONFIGURATION;
}

/* The maximum size of a batch with these operations. `*entries` tells whether
 * it has client entries. */
static uint64_t
batch_bytes(const struct log_op *ops, size_t count, bool *entries)
{
	uint64_t bytes = RECORD_BATCH_END_BYTES;
	size_t i;

	*entries = false;
	for (i = 0; i < count; i++) {
		/* Hard state, reset and truncation. */
		bytes += 3 * record_size(sizeof(uint64_t));
		bytes += ops[i].lines.len;
		bytes += record_count(ops[i].count, ops[i].lines.len) *
			 record_size(RECORD_ALIGN - 1);
		*entries |= has_client_entries(&ops[i]);
	}
	return bytes;
}

/* Make room for a batch of `bytes`, in this segment or in a new one. A new
 * segment that is wanted but not needed is postponed if the disk is full. */
static enum rk_code
make_room(struct log *log, uint64_t bytes, bool entries, bool is_wanted,
	  struct log_placement *placement, struct rk_error *err)
{
	bool is_needed;
	enum rk_code rc;

	bytes += RECORD_SEAL_BYTES;
	if (entries)
		bytes += log_cap_reserve(log, LOG_RESERVE_BYTES);
	is_needed = log->at + bytes > log->options.segment_bytes;
	if ((is_needed || is_wanted) && log->at > SEGMENT_HEAD_BYTES) {
		rc = log_roll(log, SEGMENT_HEAD_BYTES + bytes, err);
		if (!rc)
			log_placement_segment(placement, log->name, log->seed);
		else if (is_needed || rc != RK_REJECTED)
			return rc;
	}
	return log_grow(log, log->at + bytes, err);
}

/* ---- writing ---- */

size_t
log_batch_count(const struct log *log, const struct log_op *ops, size_t count)
{
	uint64_t left = log->options.segment_bytes / 16;
	size_t i;

	assert(count > 0);
	for (i = 0; i < count && (i == 0 || ops[i].lines.len <= left); i++)
		left -= ops[i].lines.len < left ? ops[i].lines.len : left;
	return i;
}

/* The disk filled up in the middle of a batch. Zero the header of its first
 * record, so that the batch is never mistaken for a complete one. Skip this if
 * that header was not written: some file systems have no space for the zeros
 * either. */
static enum rk_code
invalidate_batch(struct log *log, struct slice batch, struct rk_error *err)
{
	uint8_t zeros[RECORD_HEAD_BYTES] = {}, head[RECORD_HEAD_BYTES];
	size_t got;

	if (file_read_at(log->fd, head, sizeof head, log->at, &got, err))
		return err->code;
	if (got < sizeof head || memcmp(head, batch.data, sizeof head) != 0)
		return RK_OK;
	return file_write(log->fd, zeros, sizeof zeros, log->at, err);
}

/* Empty the buffer for a batch of at most `bytes`, and return where the batch
 * begins in it. Blocks are aligned in the buffer as they are in the file. */
static size_t
reset_buffer(struct log *log, size_t bytes)
{
	uintptr_t address;

	log->buffer.len = 0;
	address = (uintptr_t)bytes_reserve(
		&log->buffer, bytes + 3 * (size_t)FILE_BLOCK_BYTES);
	log->buffer.len = (size_t)(-address % FILE_BLOCK_BYTES +
				   log->at % FILE_BLOCK_BYTES);
	return log->buffer.len;
}

/* Add zeros to the batch in the buffer, up to the end of its last block. False
 * if the file ends before that. */
static bool
pad(struct log *log, struct slice *batch)
{
	size_t zeros = -(log->at + batch->len) % FILE_BLOCK_BYTES;

	if (log->at + batch->len + zeros > log->size)
		return false;
	memset(log->buffer.data + log->buffer.len, 0, zeros);
	batch->len += zeros;
	return true;
}

/* Direct I/O saves a copy and the allocation of pages. It needs whole blocks,
 * so the end of the previous batch is written again, as the kernel would do.
 * RK_ABSENT if the batch must go through the page cache. */
static enum rk_code
write_direct(struct log *log, struct slice batch, struct rk_error *err)
{
	size_t before = log->at % FILE_BLOCK_BYTES;
	uint8_t *data = log->buffer.data + log->buffer.len - batch.len - before;
	enum rk_code rc;

	if (!log->has_block || !pad(log, &batch) ||
	    !file_set_direct(log->fd, true))
		return RK_ABSENT;
	memcpy(data, log->block, before);
	errno = 0;
	rc = file_write(log->fd, data, before + batch.len, log->at - before,
			err);
	if (rc && errno == EINVAL) /* The file system needs larger blocks. */
		rc = RK_ABSENT;
	if (!file_set_direct(log->fd, false))
		return error_set(err, RK_FAILED, "turn off direct I/O: %s",
				 strerror(errno));
	log->was_direct |= !rc;
	return rc;
}

/* After direct I/O, recycled segments are not in the page cache. The kernel
 * would read each block that is written only in part, so fill new blocks. */
static enum rk_code
write_cached(struct log *log, struct slice batch, struct rk_error *err)
{
	if (log->was_direct && batch.len > -log->at % FILE_BLOCK_BYTES)
		pad(log, &batch);
	return file_write(log->fd, batch.data, batch.len, log->at, err);
}

/* Keep a copy of the last block, for the next direct write. */
static void
keep_block(struct log *log, struct slice batch)
{
	size_t end = (log->at + batch.len) % FILE_BLOCK_BYTES;
	size_t len = end < batch.len ? end : batch.len;

	memcpy(log->block + end - len, batch.data + batch.len - len, len);
	log->has_block |= len == end;
}

enum rk_code
log_check_linked(const struct log *log, struct rk_error *err)
{
	struct path path;

	/* The segment that a repair writes gets its name when it is whole. */
	if (log->fd < 0 || log->name[0] == '\0')
		return RK_OK;
	path = path_printf("%s/" LOG_DIR_NAME "/%s", log->absolute_dir,
			   log->name);
	if (!file_is_displaced(log->fd, log->absolute_dir, path.text))
		return RK_OK;
	return error_set(
		err, RK_CORRUPT,
		"%s/%s was deleted or replaced while the member ran, "
		"as by a move to another disk; a copy lacks the "
		"entries that came after it: see raftkit-operations(7)",
		log->log_dir, log->name);
}

bool
log_segment_is_missing(const char *dir, const char *name)
{
	const struct path path =
		path_printf("%s/" LOG_DIR_NAME "/%s", dir, name);
	struct rk_error ignored;

	return file_find(path.text, &ignored) == RK_ABSENT && file_exists(dir);
}

/* Write and sync the batch that begins at `from` in the buffer. */
static enum rk_code
write_buffer(struct log *log, size_t from, bool is_direct, struct rk_error *err)
{
	struct slice batch = {log->buffer.data + from, log->buffer.len - from};
	enum rk_code rc = is_direct ? write_direct(log, batch, err) : RK_ABSENT;
	struct rk_error second;

	if (rc == RK_ABSENT)
		rc = write_cached(log, batch, err);
	if (!rc)
		keep_block(log, batch);
	if (rc == RK_REJECTED && invalidate_batch(log, batch, &second))
		return err->code = RK_FAILED;
	if (rc || log_sync(log, log->fd, err))
		return err->code;
	return log_check_linked(log, err);
}

/* Whether a batch that ends with `op` should bypass the page cache. A client
 * that waits for each large entry is served faster through the cache. Small
 * batches would gain nothing: flash memory writes whole pages anyway. */
static bool
wants_direct(const struct log *log, const struct log_op *op)
{
	return log->options.sync && !op->keeps_cached &&
	       op->lines.len / LOG_LARGE_ENTRY_BYTES < op->count &&
	       log->batch_bytes >= LOG_LARGE_BATCH_BYTES;
}

/* Without syncs, nothing is known to be durable. */
struct log_note
log_note(const struct log *log)
{
	if (!log->options.sync)
		return (struct log_note){};
	return (struct log_note){
		.batch = log->batch - (log->is_proven && log->batch > 0),
		.has_state = true,
		.hard_state = log->hard_state,
		.last = log->last,
	};
}

/* A term or a vote counts only when both of its copies are on disk. The same
 * holds for a new configuration: a member that loses its log must not believe
 * that it is still alone.
 *
 * Nobody can tell a sole voter where its log ended. So its log counts as closed
 * whenever it is idle, which costs a sync before the next batch. */
static enum rk_code
note_batch(struct log *log, bool must_sync, struct rk_error *err)
{
	struct log_note note = log_note(log);

	log->is_closed = note.has_state && log->is_proven && log->is_alone;
	note.is_closed = log->is_closed;
	if (note.has_state && must_sync)
		return log_begun_sync(log->begun_fd, &note, err);
	if (note.has_state && log->is_proven)
		log_begun_write(log->begun_fd, &note);
	return RK_OK;
}

/* No batch may be on disk while the note says that none follows. */
static enum rk_code
reopen(struct log *log, struct rk_error *err)
{
	struct log_note note = log_note(log);

	if (!log->is_closed)
		return RK_OK;
	log->is_closed = false;
	return log_begun_sync(log->begun_fd, &note, err);
}

static enum rk_code
write_batch(struct log *log, const struct log_op *ops, size_t count,
	    struct log_placement *placement, struct rk_error *err)
{
	struct encoding e = {
		.log = log,
		.last = log->last,
		.hard_state = log->hard_state,
		.placement = placement,
	};
	rk_index commit = log->commit;
	bool new_segment = false;
	bool must_sync = false;
	uint64_t bytes;
	bool entries;
	enum rk_code rc;
	size_t from, i;

	for (i = 0; i < count; i++) {
		new_segment |= ops[i].new_segment;
		must_sync |= ops[i].has_hard_state || ops[i].changes_members;
		log->is_alone = ops[i].is_alone;
	}
	if (count > 0 && ops[count - 1].commit > commit)
		commit = ops[count - 1].commit;
	bytes = batch_bytes(ops, count, &entries);
	if (count > 0)
		log->batch_bytes = (7 * log->batch_bytes + bytes) / 8;
	/* A load that is over must not reserve all of the new segment. */
	if (new_segment)
		log->batch_bytes = bytes;
	if (reopen(log, err) ||
	    make_room(log, bytes, entries, new_segment, placement, err))
		return err->code;
	from = reset_buffer(log, (size_t)bytes);
	e.start = log->at - from;
	for (i = 0; i < count; i++)
		add_op(&e, &ops[i]);
	add_batch_end(&e, commit);
	assert(log->buffer.len - from <= bytes);
	rc = write_buffer(log, from,
			  count > 0 && wants_direct(log, &ops[count - 1]), err);
	if (rc)
		return rc;
	log->at += log->buffer.len - from;
	log->batch++;
	log->last = e.last;
	log->hard_state = e.hard_state;
	log->commit = commit;
	log->is_proven = e.records == 1; /* Only the batch end. */
	if (log->buffer.cap > BUFFER_KEPT)
		bytes_close(&log->buffer);
	return note_batch(log, must_sync, err);
}

/* The disk is full, and may stay full for a long time. Write the proof for the
 * last batch now: an empty batch still fits. `*err` changes only if this fails
 * for a reason other than a full disk. */
static enum rk_code
prove_on_full_disk(struct log *log, struct log_placement *placement,
		   struct rk_error *err)
{
	struct rk_error second;
	enum rk_code rc = write_batch(log, nullptr, 0, placement, &second);

	if (!rc || rc == RK_REJECTED)
		return RK_REJECTED;
	*err = second;
	return rc;
}

enum rk_code
log_write(struct log *log, const struct log_op *ops, size_t count,
	  struct log_placement *placement, struct rk_error *err)
{
	size_t before = placement->count;
	enum rk_code rc;

	if (log->failed.code) {
		*err = log->failed;
		return err->code;
	}
	rc = write_batch(log, ops, count, placement, err);
	if (!rc)
		return RK_OK;
	/* The batch is void, but a new segment may have been started: keep only
	 * that in `placement`. */
	while (placement->count > before &&
	       placement->parts[placement->count - 1].kind != LOG_PART_SEGMENT)
		placement->count--;
	if (rc == RK_REJECTED && count > 0 && !log->is_proven)
		rc = prove_on_full_disk(log, placement, err);
	if (rc != RK_REJECTED)
		log->failed = *err;
	return error_wrap(err, "append to the log");
}

enum log_blocks
log_blocks(const struct log *log)
{
	return log->batch_bytes < LOG_LARGE_BATCH_BYTES ? LOG_BLOCKS_ZEROED
							: LOG_BLOCKS_ALLOCATED;
}

bool
log_wants_proof(const struct log *log)
{
	/* Without syncs a later batch may be on disk before an earlier one, so
	 * it proves nothing. */
	return !log->is_proven && log->options.sync;
}

void
log_close(struct log *log)
{
	struct log_placement placement = {};
	struct rk_error ignored;
	struct log_note note;

	if (log == nullptr)
		return;
	/* If this fails, only the proof is missing. */
	if (log->fd >= 0 && log->failed.code == RK_OK && !log->is_proven)
		(void)!log_write(log, nullptr, 0, &placement, &ignored);
	log_placement_close(&placement);
	note = log_note(log);
	note.is_closed = true;
	if (log->begun_fd >= 0 && log->failed.code == RK_OK && note.has_state)
		log_begun_write(log->begun_fd, &note);
	file_close(log->begun_fd);
	file_close(log->fd);
	bytes_close(&log->buffer);
	mem_free(log->log_dir);
	mem_free(log->absolute_dir);
	mem_free(log);
}
