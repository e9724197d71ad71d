/* history.c - the applied entries, one line each.
 *
 * A sparse index in memory has a mark about every 64 KiB; a line is found by
 * counting from the nearest mark. The part that existed when the history was
 * opened gets its marks when the scrub reads it. Until then, its lines are
 * found by binary search. */

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/history/history_parts.h"
#include "disk/history/linefile.h"

#define MARK_EVERY 65536
#define HOLD_BYTES 65536 /* The limit for lines buffered in memory. */

/* ---- opening and appending ---- */

uint64_t
history_written(const struct history *h)
{
	return h->checked.end;
}

rk_index
history_first_held(const struct history *h)
{
	return h->held.len > 0 ? h->held_from : h->last + 1;
}

void
history_note_written(struct history *h)
{
	h->checked.end = h->sums.bytes;
	h->checked.crc32c = h->sums.crc32c;
}

static void
add_mark(struct history *h, rk_index index, uint64_t offset)
{
	h->marks = mem_grow(h->marks, &h->mark_cap, h->mark_count + 1,
			    sizeof h->marks[0]);
	h->marks[h->mark_count++] =
		(struct mark){.index = index, .offset = offset};
}

/* Add marks for some of the `count` lines that are about to be appended. */
static void
mark_lines(struct history *h, struct slice lines, uint64_t count)
{
	/* The next mark is at this offset of the file or later. */
	uint64_t due = 0;
	const uint8_t *newline;
	rk_index index;
	size_t at = 0;

	if (h->mark_count > 0)
		due = h->marks[h->mark_count - 1].offset + MARK_EVERY;
	while (due < h->sums.bytes + lines.len) {
		if (due > h->sums.bytes) {
			if (count == 1)
				return; /* No line begins there. */
			at = (size_t)(due - h->sums.bytes) - 1;
			newline = memchr(lines.data + at, '\n', lines.len - at);
			at = (size_t)(newline + 1 - lines.data);
		}
		if (at == lines.len ||
		    !linefile_parse(lines.data + at, lines.len - at, &index))
			return;
		add_mark(h, index, h->sums.bytes + at);
		due = h->sums.bytes + at + MARK_EVERY;
	}
}

/* Check that the snapshot's payload ends with the complete line of the entry
 * `last`. */
static enum rk_code
check_end(const struct history *h, rk_index last, struct rk_error *err)
{
	uint64_t offset;
	rk_index index;
	uint64_t end;
	char newline;

	if (history_seek(&h->parts, h->sums.bytes, last, &offset, err) ||
	    linefile_index(&h->parts, offset, h->sums.bytes, &index, err) ||
	    linefile_read(&h->parts, &newline, 1, h->sums.bytes - 1, err) ||
	    linefile_next(&h->parts, offset, h->sums.bytes, &end, err))
		return err->code;
	if (index != last || end != h->sums.bytes || newline != '\n')
		return error_set(err, RK_CORRUPT,
				 "does not end with entry %" PRIu64, last);
	return RK_OK;
}

/* Only the total checksum is known: read everything to get those of the
 * blocks. */
static enum rk_code
read_all(struct history *h, struct rk_error *err)
{
	struct sums read = {};
	enum rk_code rc;

	sums_begin(&read, &h->parts.begin);
	rc = linefile_sum(&h->parts, &read, h->sums.bytes, err);
	if (!rc && read.crc32c != h->sums.crc32c)
		rc = error_set(err, RK_CORRUPT, "bad checksum");
	sums_close(&h->sums);
	h->sums = read;
	return rc;
}

/* Use a snapshot's payload as the history. If it is still unread, its last line
 * was checked when the checksums were computed. */
static enum rk_code
adopt_payload(struct history *h, bool has_sums, rk_index last,
	      struct rk_error *err)
{
	uint64_t bytes = h->sums.bytes;
	uint64_t begin = h->parts.begin.offset;
	const struct part *end = parts_last(&h->parts);

	if (!has_sums && read_all(h, err))
		return err->code;
	history_note_written(h);
	h->parts.checked = &h->checked;
	/* A block that fails its checksum is repaired later, like any other. */
	if (bytes > begin && h->sums.unread == 0 &&
	    (linefile_index(&h->parts, begin, bytes, &h->first, err) ||
	     check_end(h, last, err)) &&
	    !h->checked.is_damaged)
		return err->code;
	if (bytes == begin && last != 0)
		return error_set(err, RK_CORRUPT,
				 "empty, but covers entry %" PRIu64, last);
	if (ftruncate(end->fd, (off_t)(bytes - end->from)) < 0 &&
	    (!linefile_clear_page(end->fd, bytes - end->from) ||
	     ftruncate(end->fd, (off_t)(bytes - end->from)) < 0))
		return error_set(err, RK_FAILED, "truncate: %s",
				 strerror(errno));
	if (bytes == 0)
		return RK_OK;
	h->last = last;
	h->after_snapshot = (struct mark){.index = last + 1, .offset = bytes};
	add_mark(h, last + 1, bytes);
	return RK_OK;
}

enum rk_code
history_open(const char *path, struct history_files *parts, struct sums *sums,
	     bool has_sums, rk_index last, struct history **history,
	     struct rk_error *err)
{
	struct history *h = mem_alloc(1, sizeof *h);

	h->path = mem_strdup(path);
	h->parts = *parts;
	h->is_split = parts->begin.index > 1;
	h->sums = *sums;
	h->checked.sums = &h->sums;
	h->untimed = sums_has_times(sums) ? 0 : sums->bytes;
	h->first = parts_first(parts);
	tally_open(&h->tally);
	h->verified = parts->begin.offset;
	*parts = (struct history_files){};
	*sums = (struct sums){};
	if (adopt_payload(h, has_sums, last, err)) {
		history_free(h);
		return error_wrap(err, "%s", path);
	}
	*history = h;
	return RK_OK;
}

struct history *
history_new_empty(const char *path, rk_index last)
{
	struct history *h = mem_alloc(1, sizeof *h);

	h->path = mem_strdup(path);
	h->checked.sums = &h->sums;
	tally_open(&h->tally);
	history_skip(h, last);
	return h;
}

void
history_skip(struct history *h, rk_index last)
{
	assert(h->parts.count == 0);
	assert(last >= h->last);
	h->last = last;
	h->first = last + 1;
}

void
history_free(struct history *h)
{
	if (h == nullptr)
		return;
	parts_close(&h->parts);
	checked_close(&h->checked);
	bytes_close(&h->held);
	bytes_close(&h->partial);
	sums_close(&h->sums);
	tally_close(&h->tally);
	mem_free(h->marks);
	mem_free(h->path);
	mem_free(h);
}

/* Write lines to the end of the file. */
static enum rk_code
write_lines(struct history *h, struct slice lines, struct rk_error *err)
{
	const struct part *end = parts_last(&h->parts);
	struct stat before;
	int rc;

	if (fstat(end->fd, &before) < 0)
		return error_set(err, RK_FAILED, "%s: %s", h->path,
				 strerror(errno));
	if (linefile_write(end->fd, lines, history_written(h) - end->from,
			   err)) {
		/* Readers of the file should not see an incomplete line.
		 * Truncate the file only to its old size: it may contain a
		 * snapshot that is ahead of the history. If this fails too, the
		 * next attempt overwrites the line. */
		rc = ftruncate(end->fd, before.st_size);
		(void)rc;
		return error_wrap(err, "%s", h->path);
	}
	return RK_OK;
}

enum rk_code
history_append(struct history *h, struct slice lines, uint64_t count,
	       struct rk_error *err)
{
	bool holds = lines.len <= HOLD_BYTES;
	enum rk_code rc = RK_OK;

	assert(count > 0 || lines.len == 0);
	if (count == 0)
		return RK_OK;
	assert(lines.data[lines.len - 1] == '\n');
	if (h->held.len + lines.len > HOLD_BYTES)
		rc = history_flush(h, err);
	if (!rc && !holds)
		rc = write_lines(h, lines, err);
	if (rc == RK_REJECTED && h->held.len + lines.len <= h->held_max)
		holds = true;
	else if (rc)
		return rc;
	if (holds) {
		if (h->held.len == 0)
			h->held_from = h->last + 1;
		bytes_append(&h->held, lines.data, lines.len);
	}
	mark_lines(h, lines, count);
	checked_append(&h->checked, &h->sums, lines);
	if (h->held.len == 0)
		history_note_written(h);
	h->last += count;
	return RK_OK;
}

void
history_hold(struct history *h, size_t bytes)
{
	h->held_max = bytes;
}

enum rk_code
history_flush(struct history *h, struct rk_error *err)
{
	struct slice lines = {h->held.data, h->held.len};

	if (lines.len > 0 && write_lines(h, lines, err))
		return err->code;
	h->held.len = 0;
	history_note_written(h);
	return RK_OK;
}

rk_index
history_first(const struct history *h)
{
	return h->first;
}

rk_index
history_last(const struct history *h)
{
	return h->last;
}

uint64_t
history_bytes(const struct history *h)
{
	return h->sums.bytes;
}

struct slice
history_held(const struct history *h)
{
	return (struct slice){h->held.data, h->held.len};
}

uint32_t
history_crc32c(const struct history *h)
{
	return h->sums.crc32c;
}

struct tally *
history_tally(struct history *h)
{
	return &h->tally;
}

const char *
history_path(const struct history *h)
{
	return h->path;
}

bool
history_copy_parts(const struct history *h, uint64_t from, uint64_t end,
		   struct history_files *parts)
{
	return parts_copy(parts, &h->parts, from, end);
}

/* ---- learning from the scrub ---- */

/* Insert a mark, unless it closely follows another. */
static void
insert_mark(struct history *h, struct mark m)
{
	const size_t i = history_count_marks(h, m.index);

	if (i > 0 && m.offset - h->marks[i - 1].offset < MARK_EVERY / 2)
		return;
	h->marks =
		mem_grow(h->marks, &h->mark_cap, h->mark_count + 1, sizeof m);
	memmove(h->marks + i + 1, h->marks + i,
		(h->mark_count++ - i) * sizeof m);
	h->marks[i] = m;
}

/* Summarize and mark complete lines that begin at `offset`. */
static void
learn_lines(struct history *h, uint64_t offset, struct slice lines)
{
	const uint8_t *p = lines.data, *end = p + lines.len;
	struct mark m;

	tally_fill(&h->tally, lines);
	if (offset >= h->after_snapshot.offset)
		return;
	while (linefile_parse(p, (size_t)(end - p), &m.index)) {
		m.offset = offset + (uint64_t)(p - lines.data);
		insert_mark(h, m);
		if (end - p <= MARK_EVERY)
			break;
		p += MARK_EVERY;
		p = (const uint8_t *)memchr(p, '\n', (size_t)(end - p)) + 1;
	}
}

/* Whether `text` is what the block at `offset` now has. */
static bool
learn_block(struct history *h, uint64_t offset, struct slice text)
{
	const struct piece p = history_piece(h, offset);

	return p.from == offset && p.to == offset + text.len &&
	       checked_learn(&h->checked, &p, text.data);
}

void
history_learn(struct history *h, uint64_t offset, struct slice text)
{
	const uint64_t begin = h->parts.begin.offset;
	const uint8_t *first, *last;
	size_t head, tail;

	if (offset < begin || !learn_block(h, offset, text))
		return;
	if (offset == begin) {
		h->partial.len = 0;
		h->partial_at = begin;
	}
	/* The block has the end of a line up to `head`, then complete lines,
	 * and the start of a line from `tail` on. */
	first = memchr(text.data, '\n', text.len);
	head = first != nullptr ? (size_t)(first + 1 - text.data) : text.len;
	if (h->partial_at >= begin &&
	    h->partial_at + h->partial.len == offset) {
		bytes_append(&h->partial, text.data, head);
		if (first != nullptr)
			learn_lines(h, h->partial_at,
				    (struct slice){h->partial.data,
						   h->partial.len});
	}
	if (first == nullptr)
		return;
	last = memrchr(text.data, '\n', text.len);
	tail = (size_t)(last + 1 - text.data);
	learn_lines(h, offset + head, (struct slice){first + 1, tail - head});
	bytes_close(&h->partial);
	bytes_append(&h->partial, last + 1, text.len - tail);
	h->partial_at = offset + tail;
}

/* ---- checksums and times, block by block ---- */

void
history_note_times(struct history *h, uint64_t from, struct sums_times times)
{
	sums_note_times(&h->sums, from, h->sums.bytes, times);
}

uint64_t
history_to_read(const struct history *h)
{
	uint64_t end = h->untimed > 0 ? h->untimed : h->sums.unread;

	return h->verified < end ? end : 0;
}

uint64_t
history_read_to(const struct history *h)
{
	return h->verified;
}

bool
history_has_times(const struct history *h)
{
	return h->untimed == 0;
}

bool
history_is_unread(const struct history *h)
{
	return h->verified < h->sums.unread;
}

uint64_t
history_verified(const struct history *h, uint32_t *crc32c)
{
	bool is_unread = history_is_unread(h);

	*crc32c = is_unread ? sums_at(&h->sums, h->verified) : h->sums.crc32c;
	return is_unread ? h->verified : h->sums.bytes;
}

void
history_note_read(struct history *h, const struct piece *piece,
		  struct sums_times times)
{
	if (h->verified < piece->from || h->verified >= piece->to)
		return;
	h->verified = piece->to;
	if (h->untimed > 0)
		sums_note_times(&h->sums, piece->from, piece->to, times);
	if (h->verified >= h->untimed)
		h->untimed = 0;
}

void
history_invalidate_times(struct history *h, const struct piece *piece)
{
	if (h->untimed > 0)
		sums_note_times(
			&h->sums,
			piece->from - (piece->from > h->parts.begin.offset),
			piece->to + (piece->to < h->sums.bytes), SUMS_ANY_TIME);
}

void
history_sums(const struct history *h, uint64_t bytes, uint32_t crc32c,
	     struct sums *sums)
{
	sums_copy(sums, &h->sums, bytes, crc32c);
	if (h->untimed > 0)
		sums->time_count = 0;
}

struct piece
history_piece(const struct history *h, uint64_t offset)
{
	struct piece p = {.to = h->checked.end, .crc32c = h->checked.crc32c};

	p.from = sums_before(&h->sums, offset, &p.before);
	if (sums_block_end(offset) <= p.to) {
		p.to = sums_block_end(offset);
		p.crc32c = sums_at(&h->sums, p.to);
	}
	return p;
}

bool
history_is_damaged(const struct history *h, uint64_t *offset)
{
	*offset = h->checked.damaged;
	return h->checked.is_damaged;
}

void
history_clear_damage(struct history *h)
{
	h->checked.is_damaged = false;
}

void
history_note_damage(struct history *h, uint64_t offset)
{
	h->checked.is_damaged = true;
	h->checked.damaged = offset;
}

void
history_correct_beginning(struct history *h, uint32_t crc32c)
{
	h->sums.begin.crc32c = h->parts.begin.crc32c = crc32c;
	checked_reset(&h->checked);
}

void
history_salvage(const struct history *h, uint64_t from, uint64_t to,
		struct bytes *out)
{
	uint8_t *data = bytes_reserve(out, (size_t)(to - from));
	uint64_t end = h->checked.end, at = from > end ? from : end;

	out->len = (size_t)(to - from);
	memset(data, 0, out->len);
	if (from < end)
		parts_salvage(&h->parts, data,
			      (size_t)((to < end ? to : end) - from), from);
	if (to > h->sums.bytes)
		to = h->sums.bytes;
	if (at < to)
		memcpy(data + (at - from), h->held.data + (at - end),
		       (size_t)(to - at));
}

enum rk_code
history_check(struct history *h, uint64_t from, uint64_t to,
	      struct rk_error *err)
{
	uint32_t ignored = 0;

	if (from < h->parts.begin.offset)
		from = h->parts.begin.offset;
	if (to > h->checked.end)
		to = h->checked.end;
	/* The caller asks about the disk, so bypass the buffer. */
	checked_bypass(&h->checked);
	if (linefile_crc(&h->parts, from, to, &ignored, err))
		return error_wrap(err, "%s", h->path);
	return RK_OK;
}
