/* remains.c - read a data directory through its damage, for a restore. */

#include "disk/offline/remains.h"

#include <inttypes.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/machine/session.h"
#include "disk/store/erasing.h"
#include "disk/store/history_files.h"
#include "disk/store/log_begun.h"

/* Bytes to read at a time. */
#define PIECE (UINT32_C(1) << 20)

/* Enough for the mark of a repeat. */
#define MARK_BYTES 32

/* ---- the header ---- */

enum rk_code
remains_find_snapshot(struct source *s, struct rk_error *err)
{
	struct snapshot_header copy;
	struct rk_error ignored;

	if (source_find_snapshot(s, err))
		return err->code;
	if (snapshot_header_load(path_join(s->path, "snapshot/header").text,
				 &copy, &ignored))
		return RK_OK;
	if (copy.meta.last.index <= s->snapshot.meta.last.index) {
		snapshot_header_close(&copy);
		return RK_OK;
	}
	snapshot_header_close(&s->snapshot);
	s->snapshot = copy;
	return erasing_adapt(s->path, &s->snapshot, err);
}

/* ---- the log ---- */

static enum rk_code
skip_line(void *context, struct slice text, const struct line *line,
	  struct rk_error *err)
{
	(void)context;
	(void)text;
	(void)line;
	(void)err;
	return RK_OK;
}

/* What looks like an unfinished write may have been applied, and damaged
 * later. */
static bool
may_lack_entries(struct source *s)
{
	struct rk_error ignored;

	return source_read_log(s, skip_line, nullptr, &ignored) || s->is_new ||
	       s->has_bad_line || s->log.torn_bytes > 0 ||
	       s->log.compacted.index > s->snapshot.meta.last.index ||
	       log_begun_check_end(s->path, s->snapshot.meta.last,
				   s->log.compacted.index + s->log.count,
				   &ignored);
}

/* Where the part of the history ends that has checkpoints. */
static uint64_t
checked_end(const struct source *s)
{
	struct log_begun begun;
	struct rk_error ignored;
	uint64_t end = 0, bytes;
	size_t i;

	if (log_begun_read(s->path, &begun, &ignored))
		return UINT64_MAX;
	for (i = 0; i < LOG_CHECKPOINTS; i++) {
		bytes = begun.checkpoints[i].bytes;
		if (bytes > end && bytes <= s->archive.end)
			end = bytes;
	}
	return end;
}

/* Whether the history has this entry, after its last checkpoint. */
static bool
is_unchecked(struct source *s, rk_index index)
{
	struct archive_cursor c = {};
	struct rk_error ignored;
	const bool is_after =
		archive_seek(&s->archive, index, &c, &ignored) == RK_OK &&
		c.offset + c.at >= checked_end(s);

	archive_cursor_close(&c);
	return is_after;
}

/* The payload of a snapshot may be a link to the history, and outlive that
 * name.
 */
static bool
open_lines(struct source *s)
{
	struct history_files parts = {};
	struct rk_error ignored;
	enum rk_code rc = source_open_history(s, &ignored);

	if (rc == RK_ABSENT && snapshot_open(s->path, &s->snapshot, FILE_READ,
					     &parts, &ignored) == RK_OK)
		rc = archive_open_parts(s->path, &parts, UINT64_MAX,
					&s->archive, &ignored);
	parts_close(&parts);
	return rc == RK_OK;
}

/* A member that was killed has no checkpoint of its newest lines. A start asks
 * the other members for those; here there are none, so take them as a reader
 * does. Lines that a checkpoint has failed to confirm stay out. */
static void
use_newest_lines(struct source *s, struct log_salvage *salvage)
{
	const rk_index missing = log_salvage_state(salvage).whole.index + 1;
	/* The log may not know that its last entries are committed. */
	const rk_index from = log_salvage_settled(salvage) + 1;
	struct archive_cursor c = {};
	struct bytes lines = {};
	struct rk_error ignored;
	struct slice text;
	struct line line;

	if (open_lines(s) && is_unchecked(s, missing) &&
	    archive_seek(&s->archive, from, &c, &ignored) == RK_OK) {
		while (archive_next(&c, &text, &line, &ignored) == RK_OK &&
		       text.len > 0)
			bytes_append(&lines, text.data, text.len);
		log_salvage_offer(salvage,
				  (struct slice){lines.data, lines.len},
				  LIMIT_NUMBER);
	}
	bytes_close(&lines);
	archive_cursor_close(&c);
	archive_close(&s->archive);
}

/* Whether the end of the log may have had entries that are nowhere now. A
 * directory without log and log.begun is taken as it is. */
static bool
has_lost_end(const struct source *s, const struct log_salvaged *state)
{
	struct rk_error ignored;

	return state->ending == LOG_ENDING_LOST &&
	       !(s->is_new && source_check_new(s, &ignored) == RK_OK);
}

struct log_salvage *
remains_salvage_log(struct source *s)
{
	struct log_salvage *salvage;
	struct log_salvaged state;
	struct rk_error ignored;

	if (!may_lack_entries(s) ||
	    log_salvage_open(s->path, &s->identity, &s->snapshot, &salvage,
			     &ignored))
		return nullptr;
	while (log_salvage_use_history(salvage) > 0)
		continue;
	use_newest_lines(s, salvage);
	state = log_salvage_state(salvage);
	if (state.missing_to == 0 && state.whole.index > 0 &&
	    state.whole.index >= s->log.compacted.index &&
	    !has_lost_end(s, &state))
		return salvage;
	log_salvage_free(salvage);
	return nullptr;
}

enum rk_code
remains_read_log(struct source *s, struct log_salvage *salvage,
		 enum rk_code (*visit)(void *context, struct slice text,
				       const struct line *line,
				       struct rk_error *err),
		 void *context, struct rk_error *err)
{
	rk_index next = s->snapshot.meta.last.index + 1;
	struct bytes lines = {};
	struct line line;
	enum rk_code rc;
	size_t at;

	if (salvage == nullptr)
		return source_read_log(s, visit, context, err);
	s->is_replaced = false;
	do {
		lines.len = 0;
		rc = log_salvage_read(salvage, next, PIECE, &lines, err);
		for (at = 0; at < lines.len && !rc; at += line.len, next++) {
			if (!line_scan(lines.data + at, lines.len - at, false,
				       &line))
				rc = error_set(err, RK_CORRUPT,
					       "%s: entry %" PRIu64
					       " is damaged",
					       s->path, next);
			else
				rc = visit(context,
					   (struct slice){lines.data + at,
							  line.len},
					   &line, err);
		}
	} while (!rc && lines.len > 0);
	bytes_close(&lines);
	return rc;
}

/* ---- the payload ---- */

enum rk_code
remains_copy_payload(const struct source *s, int fd, struct rk_error *err)
{
	const struct snapshot_header *h = &s->snapshot;
	struct history_files parts = {};
	uint8_t *piece;
	enum rk_code rc = snapshot_open(s->path, h, FILE_READ, &parts, err);
	uint64_t at;
	size_t len;

	if (rc == RK_ABSENT || rc == RK_CORRUPT)
		rc = history_files_read(s->path, &h->begin, &parts, err);
	if (rc && rc != RK_ABSENT && rc != RK_CORRUPT)
		return rc;
	piece = mem_alloc(1, PIECE);
	for (at = 0, rc = RK_OK; at < h->bytes && !rc; at += len) {
		len = h->bytes - at < PIECE ? (size_t)(h->bytes - at) : PIECE;
		memset(piece, 0, len);
		if (parts.count > 0)
			parts_salvage(&parts, piece, len, h->begin.offset + at);
		rc = file_write(fd, piece, len, at, err);
	}
	parts_close(&parts);
	mem_free(piece);
	return rc;
}

/* A pass over the copy of a payload. All lines before the current one are
 * right, so its offset is known even if newlines are damaged. */
struct repair {
	int fd;
	uint64_t offset;     /* Of the current line. */
	struct bytes window; /* The copy from `offset - at` on. */
	size_t at;
	struct log_salvage *log;
	struct bytes logged; /* Lines of the log; the current one is next. */
	size_t logged_at;
	struct sessions *sessions; /* As far as the lines so far show them. */
	struct erased_list erased;
	struct bytes text; /* The current line, as it should be. */
};

/* Scan the current line of the copy, which has at most `most` bytes. */
static bool
scan_copy(struct repair *r, rk_index index, size_t most, struct line *line)
{
	struct bytes *w = &r->window;
	struct rk_error ignored;
	size_t got = 1;

	while (got > 0 && w->len - r->at < most &&
	       (w->len == r->at ||
		memchr(w->data + r->at, '\n', w->len - r->at) == nullptr)) {
		bytes_consume(w, r->at);
		r->at = 0;
		if (file_read_at(r->fd, bytes_reserve(w, PIECE), PIECE,
				 r->offset + w->len, &got, &ignored))
			return false;
		w->len += got;
	}
	return line_scan(w->data + r->at, w->len - r->at, true, line) &&
	       line->index == index;
}

/* Get the current line of the log; false if it lacks that entry. */
static bool
scan_log(struct repair *r, rk_index index, struct slice *text,
	 struct line *line)
{
	struct bytes *b = &r->logged;
	struct rk_error ignored;

	if (r->logged_at == b->len) {
		r->logged_at = b->len = 0;
		if (log_salvage_read(r->log, index, PIECE, b, &ignored))
			b->len = 0;
	}
	if (b->len == 0 || !line_scan(b->data + r->logged_at,
				      b->len - r->logged_at, false, line)) {
		r->logged_at = b->len;
		return false;
	}
	*text = (struct slice){b->data + r->logged_at, line->len};
	r->logged_at += line->len;
	return true;
}

/* The entry that `line` repeats, as a machine finds it; 0: none. */
static rk_index
note_session(struct repair *r, const struct line *line)
{
	rk_index repeat = line->index; /* Kept if the number is too old. */

	if (line->session == nullptr ||
	    sessions_note(r->sessions, line->session, line->session_len,
			  line->seq, line->index, &repeat) == SESSION_FRESH)
		return line->was;
	return repeat;
}

/* Put the entry `index` into r->text; false if it is intact nowhere. */
static bool
find_line(struct repair *r, rk_index index)
{
	const struct erased *e = erased_find(&r->erased, index);
	struct line logged, copied;
	struct slice text;
	rk_index repeat;

	r->text.len = 0;
	if (scan_log(r, index, &text, &logged)) {
		repeat = note_session(r, &logged);
		/* It may repeat an entry that is forgotten. */
		if (repeat == 0 &&
		    scan_copy(r, index, text.len + MARK_BYTES, &copied))
			repeat = copied.repeat;
		if (repeat != 0)
			line_mark_repeat(&r->text, text, repeat);
		else
			bytes_append(&r->text, text.data, text.len);
	} else if (scan_copy(r, index, LIMIT_LINE_BYTES, &copied)) {
		note_session(r, &copied);
		bytes_append(&r->text, r->window.data + r->at, copied.len);
	}
	if (e != nullptr && (uint64_t)e->data + e->len < r->text.len)
		erased_apply(e, r->text.data);
	return r->text.len > 0;
}

/* Write r->text unless the copy has it, and go on to the next line. */
static enum rk_code
put_line(struct repair *r, struct rk_error *err)
{
	const struct bytes *text = &r->text;
	bool is_read = r->window.len - r->at >= text->len;
	bool is_same = is_read && memcmp(r->window.data + r->at, text->data,
					 text->len) == 0;

	if (!is_same &&
	    file_write(r->fd, text->data, text->len, r->offset, err))
		return err->code;
	r->offset += text->len;
	r->at = is_read ? r->at + text->len : r->window.len;
	return RK_OK;
}

enum rk_code
remains_repair_payload(const struct source *s, int fd, struct rk_error *err)
{
	const struct snapshot_header *h = &s->snapshot;
	rk_index index = h->begin.index > 1 ? h->begin.index : 1;
	struct repair r = {.fd = fd};
	enum rk_code rc;

	if (log_salvage_open(s->path, &s->identity, h, &r.log, err))
		return err->code;
	r.sessions = sessions_new();
	rc = snapshot_header_erased(h, &r.erased, err);
	for (; index <= h->meta.last.index && !rc; index++)
		rc = find_line(&r, index)
			     ? put_line(&r, err)
			     : error_set(err, RK_CORRUPT,
					 "entry %" PRIu64 " is lost", index);
	log_salvage_free(r.log);
	sessions_free(r.sessions);
	erased_close(&r.erased);
	bytes_close(&r.window);
	bytes_close(&r.logged);
	bytes_close(&r.text);
	return rc;
}
