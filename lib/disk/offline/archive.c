/* archive.c - read the lines of a history or of a snapshot's payload. */

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "disk/history/history.h"
#include "disk/offline/archive.h"
#include "entry/erased.h"

#define PIECE (1U << 20) /* Bytes to read at a time. */

/* If the file was truncated, poll its size every POLL_MS, and give up when it
 * has not grown for REGROWN_MS: long enough for a few elections. */
#define REGROWN_MS 10000
#define POLL_MS    10

/* Find the end of the lines, or the first gap. At startup a member removes its
 * newest files, which are still open here, and truncates the previous one. */
static enum rk_code
find_size(const struct archive *a, uint64_t *size, struct rk_error *err)
{
	const struct history_files *p = &a->parts;
	size_t i;

	for (i = 0; i < p->count; i++) {
		if (file_size(p->items[i].fd, size, err))
			return err->code;
		*size += p->items[i].from;
		if (i + 1 < p->count && *size < p->items[i + 1].from)
			break;
	}
	return RK_OK;
}

/* At startup a member truncates its history to the newest snapshot, and then
 * rewrites the same lines. Wait until the file has `end` bytes again. */
static enum rk_code
wait_for(const struct archive *a, uint64_t end, struct rk_error *err)
{
	const struct timespec pause = {.tv_nsec = 1000000L * POLL_MS};
	uint64_t size, before = 0;
	unsigned polls = 0;

	for (;;) {
		if (find_size(a, &size, err))
			return error_wrap(err, "%s", a->path);
		if (size >= end)
			return RK_OK;
		if (size != before)
			polls = 0;
		if (polls++ == REGROWN_MS / POLL_MS)
			break;
		before = size;
		nanosleep(&pause, nullptr);
	}
	error_set(err, RK_ABSENT,
		  "%s: truncated at byte %" PRIu64 " while it was being read",
		  a->path, size);
	return error_hint(err, "the member has restarted and waits for a "
			       "leader; read the file again");
}

/* Read exactly the bytes [offset, offset + len). */
static enum rk_code
read_exactly(const struct archive *a, void *data, size_t len, uint64_t offset,
	     struct rk_error *err)
{
	const struct part *part;
	uint8_t *to = data;
	bool is_unreadable;
	enum rk_code rc;
	uint64_t room;
	size_t got;

	while (len > 0) {
		part = parts_find(&a->parts, offset, &room);
		if (room > len)
			room = len;
		if (a->reads_ahead)
			rc = file_read_lenient(part->fd, to, (size_t)room,
					       offset - part->from, &got,
					       &is_unreadable, err);
		else
			rc = file_read_at(part->fd, to, (size_t)room,
					  offset - part->from, &got, err);
		if (rc)
			return error_wrap(err, "%s", a->path);
		if (got == 0 && wait_for(a, offset + len, err))
			return err->code;
		to += got;
		len -= got;
		offset += got;
	}
	return RK_OK;
}

/* Find the offset after the last newline before `end`; a->start if there is
 * none. */
static enum rk_code
last_newline(const struct archive *a, uint64_t end, uint64_t *after,
	     struct rk_error *err)
{
	uint8_t *piece = mem_resize(nullptr, PIECE, 1);
	enum rk_code rc = RK_OK;
	const uint8_t *newline;
	size_t len;

	for (*after = a->start; end > a->start; end -= len) {
		len = end - a->start < PIECE ? (size_t)(end - a->start) : PIECE;
		rc = read_exactly(a, piece, len, end - len, err);
		if (rc)
			break;
		newline = memrchr(piece, '\n', len);
		if (newline != nullptr) {
			*after = end - len + (uint64_t)(newline - piece) + 1;
			break;
		}
	}
	mem_free(piece);
	return rc;
}

static enum rk_code
bad_line(const struct archive *a, uint64_t offset, rk_index index,
	 struct rk_error *err)
{
	return error_set(err, RK_CORRUPT,
			 "%s: bad line at byte %" PRIu64 " (index %" PRIu64 ")",
			 a->path, offset, index);
}

/* Read the index of the line at `offset`. */
static enum rk_code
index_at(const struct archive *a, uint64_t offset, rk_index *index,
	 struct rk_error *err)
{
	struct archive_cursor c = {.archive = a, .offset = offset};
	struct slice text;
	struct line line;
	enum rk_code rc = archive_next(&c, &text, &line, err);

	if (!rc)
		*index = line.index;
	archive_cursor_close(&c);
	return rc;
}

/* Find the first and the last index. */
static enum rk_code
find_ends(struct archive *a, bool whole_only, struct rk_error *err)
{
	uint64_t after;

	if (last_newline(a, a->end, &after, err))
		return err->code;
	if (after != a->end && !whole_only)
		return bad_line(a, after, 0, err);
	a->torn_bytes = a->end - after;
	a->end = after;
	if (a->end == a->start)
		return RK_OK;
	if (last_newline(a, a->end - 1, &a->last_at, err) ||
	    index_at(a, a->last_at, &a->last, err) ||
	    index_at(a, a->start, &a->first, err))
		return err->code;
	a->parts.begin.index = a->first;
	return a->last < a->first ? bad_line(a, a->last_at, a->last, err)
				  : RK_OK;
}

/* Finish opening an archive whose files are open. */
static enum rk_code
begin(struct archive *a, uint64_t end, struct rk_error *err)
{
	enum rk_code rc;
	uint64_t size;

	a->start = a->parts.begin.offset;
	rc = find_size(a, &size, err);
	a->end = end == UINT64_MAX ? size : end;
	/* A member that has received a snapshot but not yet installed it still
	 * has its old files. */
	if (!rc && size < a->start)
		rc = error_set(err, RK_ABSENT,
			       "%s: ends at byte %" PRIu64 ", before entry "
			       "%" PRIu64,
			       a->path, size, a->parts.begin.index);
	if (!rc && size < a->end)
		rc = error_set(err, RK_CORRUPT,
			       "%s: ends at byte %" PRIu64
			       ", but should have %" PRIu64,
			       a->path, size, a->end);
	if (!rc)
		rc = find_ends(a, end == UINT64_MAX, err);
	if (rc)
		archive_close(a);
	return rc;
}

enum rk_code
archive_open(const char *path, uint64_t start, uint64_t end, struct archive *a,
	     struct rk_error *err)
{
	int fd;

	*a = (struct archive){.first = 1};
	if (file_open(path, FILE_READ, &fd, err))
		return err->code;
	a->path = mem_strdup(path);
	parts_add(&a->parts, fd, 0);
	a->parts.begin.offset = start;
	return begin(a, end, err);
}

enum rk_code
archive_open_parts(const char *path, const struct history_files *parts,
		   uint64_t end, struct archive *a, struct rk_error *err)
{
	*a = (struct archive){.first = 1};
	if (!parts_copy(&a->parts, parts, parts->begin.offset, end))
		return error_set(err, RK_FAILED, "%s: %s", path,
				 strerror(errno));
	a->path = mem_strdup(path);
	return begin(a, end, err);
}

enum rk_code
archive_open_until(const char *path, struct history_files *parts, rk_index last,
		   struct archive *a, struct rk_error *err)
{
	struct archive_cursor c = {.archive = a,
				   .offset = parts->begin.offset,
				   .next = parts->begin.index};
	struct slice text;
	struct line line;
	enum rk_code rc;

	*a = (struct archive){.parts = *parts,
			      .path = mem_strdup(path),
			      .start = c.offset,
			      .first = c.next,
			      .reads_ahead = true};
	*parts = (struct history_files){};
	rc = find_size(a, &a->end, err);
	while (!rc && c.next <= last) {
		a->last_at = c.offset + c.at;
		rc = a->last_at < a->end ? archive_next(&c, &text, &line, err)
					 : bad_line(a, a->end, c.next, err);
	}
	a->end = c.offset + c.at;
	a->last = c.next - 1;
	a->reads_ahead = false;
	archive_cursor_close(&c);
	if (rc)
		archive_close(a);
	return rc;
}

void
archive_close(struct archive *a)
{
	parts_close(&a->parts);
	mem_free(a->path);
	*a = (struct archive){.first = 1};
}

enum rk_code
archive_sum(const struct archive *a, uint32_t *crc, struct rk_error *err)
{
	uint8_t *piece = mem_resize(nullptr, PIECE, 1);
	enum rk_code rc = RK_OK;
	uint64_t at;
	size_t len;

	for (at = a->start; at < a->end && !rc; at += len) {
		len = a->end - at < PIECE ? (size_t)(a->end - at) : PIECE;
		rc = read_exactly(a, piece, len, at, err);
		if (!rc)
			*crc = crc32c(*crc, piece, len);
	}
	mem_free(piece);
	return rc;
}

enum rk_code
archive_verify(const struct archive *a, uint32_t crc, struct rk_error *err)
{
	uint32_t found = 0;
	enum rk_code rc = archive_sum(a, &found, err);

	if (!rc && found != crc)
		rc = error_set(err, RK_CORRUPT,
			       "%s: bad checksum over bytes %" PRIu64
			       " to %" PRIu64,
			       a->path, a->start, a->end);
	return rc;
}

enum rk_code
archive_seek(const struct archive *a, rk_index index, struct archive_cursor *c,
	     struct rk_error *err)
{
	enum rk_code rc = RK_OK;

	*c = (struct archive_cursor){.archive = a, .offset = a->end};
	if (index > a->last || a->last < a->first)
		return RK_OK;
	c->next = index > a->first ? index : a->first;
	c->offset = a->start;
	if (index > a->first)
		rc = history_seek(&a->parts, a->end, index, &c->offset, err);
	if (rc == RK_CORRUPT) { /* The file may just have been truncated. */
		if (wait_for(a, a->end, err))
			return err->code;
		rc = history_seek(&a->parts, a->end, index, &c->offset, err);
	}
	return rc ? error_wrap(err, "%s", a->path) : RK_OK;
}

enum rk_code
archive_skip(struct archive_cursor *c, uint64_t offset, struct rk_error *err)
{
	const struct archive *a = c->archive;
	enum rk_code rc = RK_OK;
	uint64_t start = a->end;

	if (offset <= c->offset + c->at)
		return RK_OK;
	c->next = 0;
	if (offset < a->end)
		rc = history_next(&a->parts, offset, a->end, &start, &c->next,
				  err);
	/* As in archive_seek(). */
	if (rc == RK_CORRUPT && wait_for(a, a->end, err) == RK_OK)
		rc = history_next(&a->parts, offset, a->end, &start, &c->next,
				  err);
	c->buffer.len = c->at = 0;
	c->offset = start;
	return rc ? error_wrap(err, "%s", a->path) : RK_OK;
}

void
archive_cursor_close(struct archive_cursor *c)
{
	bytes_close(&c->buffer);
	*c = (struct archive_cursor){};
}

/* Read more of the file into the buffer, after the unconsumed bytes. */
static enum rk_code
fill(struct archive_cursor *c, struct rk_error *err)
{
	const struct archive *a = c->archive;
	uint64_t from;
	size_t len;

	bytes_consume(&c->buffer, c->at);
	c->offset += c->at;
	c->at = 0;
	from = c->offset + c->buffer.len;
	len = a->end - from < PIECE ? (size_t)(a->end - from) : PIECE;
	if (read_exactly(a, bytes_reserve(&c->buffer, len), len, from, err))
		return err->code;
	c->buffer.len += len;
	return RK_OK;
}

enum rk_code
archive_next(struct archive_cursor *c, struct slice *text, struct line *line,
	     struct rk_error *err)
{
	const struct archive *a = c->archive;
	uint64_t left = a->end - c->offset - c->at;
	const uint8_t *newline = nullptr;
	size_t seen = 0;

	*text = (struct slice){nullptr, 0};
	if (left == 0)
		return RK_OK;
	for (;;) {
		if (c->at + seen < c->buffer.len)
			newline = memchr(c->buffer.data + c->at + seen, '\n',
					 c->buffer.len - c->at - seen);
		if (newline != nullptr)
			break;
		seen = c->buffer.len - c->at;
		if (seen == left || seen > LIMIT_LINE_BYTES)
			return bad_line(a, c->offset + c->at, c->next, err);
		if (fill(c, err))
			return err->code;
	}
	text->data = c->buffer.data + c->at;
	text->len = (size_t)(newline + 1 - text->data);
	if (!line_scan(text->data, text->len, true, line) ||
	    (c->next != 0 && line->index != c->next))
		return bad_line(a, c->offset + c->at, c->next, err);
	c->next = line->index + 1;
	c->at += text->len;
	return RK_OK;
}

/* Whether both lines have the same entry. `marked`, from the history, may also
 * have the mark of a repeat. */
static bool
is_same_entry(struct slice marked, struct slice text)
{
	size_t len = text.len - 2; /* Without `}` and the newline. */

	return marked.len >= text.len &&
	       memcmp(marked.data, text.data, len) == 0 &&
	       (marked.data[len] == '}' || marked.data[len] == ',');
}

/* Whether `marked` is the line of the log after its data were erased. */
static bool
is_half_erased(struct slice marked, struct slice text)
{
	struct bytes plain = {};
	bool is_half;

	if (marked.len < text.len)
		return false;
	/* Without the mark of a repeat. */
	bytes_append(&plain, marked.data, text.len - 2);
	bytes_append_text(&plain, "}\n");
	is_half =
		is_same_entry(marked, (struct slice){plain.data, plain.len}) &&
		erased_is_of((struct slice){plain.data, plain.len}, text);
	bytes_close(&plain);
	return is_half;
}

enum rk_code
archive_compare(const struct archive *a, struct archive_cursor *c,
		struct slice text, rk_index index, struct rk_error *err)
{
	struct slice other;
	struct line line;

	if (index < a->first || index > a->last)
		return RK_OK;
	if (c->archive == nullptr && archive_seek(a, index, c, err))
		return err->code;
	if (archive_next(c, &other, &line, err))
		return err->code;
	if (index == a->last && c->offset + c->at != a->end)
		return bad_line(a, a->last_at, a->last, err);
	if (other.len > 0 && line.index == index && is_same_entry(other, text))
		return RK_OK;
	if (other.len > 0 && is_half_erased(other, text)) {
		c->half_erased++;
		return RK_OK;
	}
	error_set(err, RK_CORRUPT,
		  "%s: line at byte %" PRIu64 " (index %" PRIu64
		  ") differs from the log",
		  a->path, c->offset + c->at - other.len, index);
	return error_hint(err,
			  "the member rebuilds the history when it starts");
}
