/* reader_open.c - find out what is at a path, and which entries it has.
 *
 * In a data directory, the history has the entries that were applied, and the
 * log the later ones. The member may be running, and may remove entries from
 * the log after it has written them to the history. So the history is read
 * first: if entries are missing between the two, they are in the history by
 * now, and both are read again.
 *
 * The entries that both have are compared: at first only those that are read.
 * Where one copy is damaged, the other is used. */

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/mem.h"
#include "machine/session.h"
#include "offline/reader.h"
#include "store/file.h"
#include "store/history_files.h"
#include "store/identity.h"
#include "store/log_salvage.h"

/* How often to read both, if the member compacts its log at the same time. */
#define LOOKS 5

char *
reader_join(const char *dir, const char *name)
{
	struct bytes path = {.data = NULL};

	bytes_printf(&path, "%s/%s", dir, name);
	bytes_append_char(&path, '\0');
	return (char *)path.data;
}

enum rk_code
reader_newest_snapshot(const char *dir, struct snapshot_header *h,
		       struct rk_error *err)
{
	struct rk_error why;
	size_t skipped;
	enum rk_code rc;

	*h = (struct snapshot_header){.bytes = 0};
	rc = snapshot_newest(dir, false, h, &skipped, &why);
	if (rc == RK_OK || rc == RK_ABSENT || rc == RK_CORRUPT)
		return RK_OK; /* Damage is reported by rk_check(), not here. */
	*err = why;
	return rc;
}

enum rk_code
reader_open_files(const char *dir, const struct snapshot_header *snapshot,
		  struct archive *a, struct rk_error *err)
{
	const struct beginning whole = {.index = 1};
	const struct beginning *begin =
		snapshot->begin.index > 1 ? &snapshot->begin : &whole;
	struct parts parts = {.count = 0};
	char *path = mem_strdup(history_dir_path(dir).text);
	enum rk_code rc;

	*a = (struct archive){.first = 1};
	rc = history_files_open(dir, begin, UINT64_MAX, FILE_READ, &parts, err);
	if (rc == RK_OK)
		rc = archive_open_parts(path, &parts, UINT64_MAX, a, err);
	parts_close(&parts);
	mem_free(path);
	return rc;
}

static enum rk_code
open_payload(const char *dir, const struct snapshot_header *h,
	     struct archive *a, struct rk_error *err)
{
	char *path = mem_strdup(snapshot_data_path(dir, h->meta.last).text);
	struct parts parts = {.count = 0};
	enum rk_code rc = snapshot_open(dir, h, FILE_READ, &parts, err);

	if (rc == RK_OK)
		rc = archive_open_parts(path, &parts, snapshot_end(h), a, err);
	parts_close(&parts);
	mem_free(path);
	return rc;
}

enum rk_code
reader_open_history(const char *dir, const struct snapshot_header *snapshot,
		    bool strict, struct archive *a, struct rk_error *err)
{
	char *path = reader_join(dir, HISTORY_FIRST_FILE);
	enum rk_code rc = RK_ABSENT;

	/* A power cut may bring the name of the old file back. */
	if (snapshot->begin.index > 1)
		rc = reader_open_files(dir, snapshot, a, err);
	if (rc == RK_ABSENT)
		rc = archive_open(path, 0, UINT64_MAX, a, err);
	mem_free(path);
	if (rc == RK_ABSENT)
		rc = reader_open_files(dir, snapshot, a, err);
	if (rc == RK_OK && a->last >= snapshot->meta.last.index)
		return RK_OK;
	if (rc == RK_CORRUPT && strict)
		return error_hint(err, "the member writes the history again "
				       "when it starts");
	archive_close(a);
	return snapshot->meta.last.index == 0
		       ? RK_OK
		       : open_payload(dir, snapshot, a, err);
}

/* One pass over the log. */
struct pass {
	struct rk_reader *r;
	struct archive_cursor cursor;
	bool differs;     /* From the archive. */
	bool is_replaced; /* By the snapshot, just before the member ended. */
	rk_index same;  /* The last entry that both have, so it is committed. */
	rk_index reach; /* The archive has whole lines up to here; or 0. */
	rk_index compacted; /* The log begins behind this entry. */
};

/* After a difference, only the archive's last line can be found for sure. */
static void
compare(struct pass *p, struct slice text, rk_index index)
{
	const struct archive *a = &p->r->archive;
	struct rk_error ignored;

	if (p->differs && index < a->last)
		return;
	if (p->differs) {
		archive_cursor_close(&p->cursor);
		p->cursor = (struct archive_cursor){.archive = a,
						    .offset = a->last_at};
	}
	if (archive_compare(a, &p->cursor, text, index, &ignored) == RK_OK) {
		p->same = index;
		return;
	}
	p->differs = true;
	/* Damage to the last line may be in its index. */
	if (p->cursor.offset + p->cursor.at < a->last_at)
		p->reach = a->last;
}

/* Keep the checksum of a line for whoever reads it. The archive's first and
 * last line say which entries it has, so they are compared at once. */
static void
note_line(struct pass *p, struct slice text, rk_index index)
{
	struct rk_reader *r = p->r;
	const struct archive *a = &r->archive;

	if (r->crc_count == 0)
		r->logged = index;
	r->crcs = mem_grow(r->crcs, &r->crc_cap, r->crc_count + 1,
			   sizeof *r->crcs);
	r->crcs[r->crc_count++] =
		crc32c(0, text.data, text.len - strlen("}\n"));
	if (index != a->first && index != a->last)
		return;
	archive_cursor_close(&p->cursor);
	p->cursor = (struct archive_cursor){
		.archive = a,
		.offset = index == a->last ? a->last_at : a->start};
	compare(p, text, index);
}

static bool
take_line(void *context, struct slice text)
{
	struct pass *p = context;
	struct rk_reader *r = p->r;
	struct line line;

	if (!line_scan(text.data, text.len, false, &line))
		return false; /* Not possible: the log was checked. */
	r->has_log = true;
	if (line.index == r->snapshot.meta.last.index)
		p->is_replaced = line.term != r->snapshot.meta.last.term;
	if (line.index <= r->archive.last) {
		if (r->check == READER_CHECK_ALL)
			compare(p, text, line.index);
		else
			note_line(p, text, line.index);
		return true;
	}
	if (r->tail.len == 0 && r->archive.path == NULL)
		r->first = line.index;
	r->last = line.index;
	bytes_append(&r->tail, text.data, text.len);
	return true;
}

/* The log is damaged. Take the entries behind the archive from what is left of
 * it, if that is all of them. */
static bool
salvage_tail(struct rk_reader *r)
{
	struct bytes tail = {.data = NULL};
	rk_index last = r->archive.last;
	struct log_salvage *salvage;
	struct log_salvaged state;
	struct rk_error ignored;
	bool is_whole;
	size_t i;

	if (log_salvage_open(r->path, &r->identity, &r->snapshot, &salvage,
			     &ignored))
		return false;
	state = log_salvage_state(salvage);
	is_whole =
		state.ending != LOG_ENDING_LOST &&
		!log_salvage_read(salvage, last + 1, SIZE_MAX, &tail, &ignored);
	log_salvage_free(salvage);
	for (i = 0; i < tail.len; i++)
		last += tail.data[i] == '\n';
	is_whole &= last >= state.had.index;
	if (is_whole) {
		r->tail.len = 0;
		bytes_take(&r->tail, &tail);
		r->last = last;
		r->has_log = true;
		r->hard_state = state.hard_state;
		if (r->committed < state.commit)
			r->committed = state.commit;
	}
	bytes_close(&tail);
	return is_whole;
}

/* Read the entries of the log, or of one segment, that are not in the archive.
 * RK_ABSENT: the log was compacted at the same time. */
static enum rk_code
take_log(struct pass *p, bool one_file, struct rk_error *err)
{
	struct log_recovered found = {.count = 0};
	struct rk_reader *r = p->r;
	enum rk_code rc;

	r->tail.len = 0;
	r->has_log = false;
	r->last = r->archive.last;
	r->crc_count = 0;
	r->damage.code = RK_OK;
	rc = one_file ? log_inspect_file(r->path, take_line, p, &found, err)
		      : log_inspect(r->path, take_line, p, &found, err);
	archive_cursor_close(&p->cursor);
	p->compacted = found.compacted.index;
	if (found.commit_hint > r->committed)
		r->committed = found.commit_hint;
	r->torn_bytes = found.torn_bytes;
	r->hard_state = found.hard_state;
	log_recovered_close(&found);
	if (rc == RK_ABSENT && !one_file && !r->has_log)
		return RK_OK; /* The directory is new and has no log yet. */
	if (rc == RK_CORRUPT && !one_file && salvage_tail(r))
		return RK_OK;
	if (rc == RK_CORRUPT && (r->tail.len > 0 || r->archive.path != NULL)) {
		r->damage = *err; /* Report it later, after the good entries. */
		return RK_OK;
	}
	return rc;
}

static bool
has_text(const struct bytes *tail, const char *text)
{
	return memmem(tail->data, tail->len, text, strlen(text)) != NULL;
}

/* Whether an entry may be a repeat: of its session, or as a copy. This text may
 * also be found in an entry's data: then the sessions are read without need,
 * which does no harm. */
static bool
may_repeat(const struct bytes *tail)
{
	return has_text(tail, "\",\"session\":\"") ||
	       has_text(tail, ",\"was\":");
}

/* Find the sequence numbers that each session has used up to the end of the
 * archive. */
static enum rk_code
know_sessions(const struct rk_reader *r, struct sessions **sessions,
	      struct rk_error *err)
{
	const struct snapshot_header *snapshot = &r->snapshot;
	struct slice text = {snapshot->sessions.data, snapshot->sessions.len};
	rk_index from = snapshot->meta.last.index + 1;
	struct archive_cursor c;
	rk_index ignored;
	struct line line;
	enum rk_code rc;

	/* The table of the snapshot must not know entries of the tail. */
	if (from > r->archive.last + 1) {
		from = r->archive.first;
		text.len = 0;
	}
	if (text.len == 0)
		*sessions = sessions_new();
	else if (sessions_decode(text, sessions, err))
		return err->code;
	rc = archive_seek(&r->archive, from, &c, err);
	while (rc == RK_OK) {
		rc = archive_next(&c, &text, &line, err);
		if (rc || text.len == 0)
			break;
		if (line.session != NULL)
			sessions_note(*sessions, line.session, line.session_len,
				      line.seq, line.index, &ignored);
	}
	archive_cursor_close(&c);
	if (rc)
		sessions_free(*sessions);
	return rc;
}

/* Mark the repeats in the tail as the machine does when it applies them. */
static void
mark_repeats(struct rk_reader *r, struct sessions *sessions)
{
	struct bytes marked = {.data = NULL};
	enum session_verdict verdict;
	struct slice text;
	struct line line;
	rk_index repeat;
	bool canonical;
	size_t at;

	for (at = 0; at < r->tail.len; at += line.len) {
		canonical = line_scan(r->tail.data + at, r->tail.len - at,
				      false, &line);
		assert(canonical); /* Checked by take_line(). */
		text = (struct slice){r->tail.data + at, line.len};
		repeat = line.index; /* Stays if the number is too old. */
		verdict = SESSION_FRESH;
		if (line.session != NULL)
			verdict = sessions_note(sessions, line.session,
						line.session_len, line.seq,
						line.index, &repeat);
		if (verdict == SESSION_FRESH)
			repeat = line.was;
		if (repeat == 0)
			bytes_append(&marked, text.data, text.len);
		else
			line_mark_repeat(&marked, text, repeat);
	}
	r->tail.len = 0;
	bytes_take(&r->tail, &marked);
}

static enum rk_code
know_repeats(struct rk_reader *r, struct rk_error *err)
{
	struct sessions *sessions;

	if (r->tail.len == 0 || !may_repeat(&r->tail))
		return RK_OK;
	if (know_sessions(r, &sessions, err))
		return err->code;
	mark_repeats(r, sessions);
	sessions_free(sessions);
	return RK_OK;
}

/* How much of the history is used. The log has the rest. */
enum extent {
	EXTENT_ALL,
	/* Behind the snapshot it need not be on disk after a power cut. */
	EXTENT_SNAPSHOT,
	EXTENT_BEFORE_LOG,
};

static enum rk_code
open_before_log(struct rk_reader *r, struct rk_error *err)
{
	struct beginning begin = r->snapshot.begin;
	struct parts parts = {.count = 0};
	struct pass p = {.r = r};

	if (begin.index == 0)
		begin.index = 1;
	r->archive.first = begin.index;
	r->archive.last = begin.index - 1;
	if (take_log(&p, false, err))
		return err->code;
	if (p.compacted < begin.index)
		return RK_OK;
	if (history_files_read(r->path, &begin, &parts, err))
		return err->code;
	return archive_open_until(r->path, &parts, p.compacted, &r->archive,
				  err);
}

static enum rk_code
open_archive(struct rk_reader *r, enum extent extent, struct rk_error *err)
{
	snapshot_header_close(&r->snapshot);
	archive_close(&r->archive);
	if (reader_newest_snapshot(r->path, &r->snapshot, err))
		return err->code;
	switch (extent) {
	case EXTENT_ALL:
		return reader_open_history(r->path, &r->snapshot, false,
					   &r->archive, err);
	case EXTENT_SNAPSHOT:
		return r->snapshot.meta.last.index == 0
			       ? RK_OK
			       : open_payload(r->path, &r->snapshot,
					      &r->archive, err);
	case EXTENT_BEFORE_LOG:
		break;
	}
	return open_before_log(r, err);
}

/* Read history and log once. `*gap`: entries are missing between the two,
 * perhaps only because the member compacted its log in between. */
static enum rk_code
look(struct pass *p, enum extent extent, bool *gap, struct rk_error *err)
{
	struct rk_reader *r = p->r;
	enum rk_code rc = open_archive(r, extent, err);

	/* The snapshot was removed meanwhile. */
	*gap = rc == RK_ABSENT;
	if (rc)
		return *gap ? RK_OK : rc;
	*p = (struct pass){.r = r};
	r->first = r->archive.first;
	r->committed = r->archive.last;
	rc = take_log(p, false, err);
	*gap = rc == RK_ABSENT;
	if (rc)
		return *gap ? RK_OK : rc;
	*gap = r->archive.path != NULL && p->compacted > r->archive.last;
	if (*gap)
		error_set(err, RK_CORRUPT,
			  "%s: the history ends at index %" PRIu64
			  ", but the log begins at %" PRIu64,
			  r->path, r->archive.last, p->compacted + 1);
	return RK_OK;
}

static enum rk_code
look_until_whole(struct pass *p, enum extent extent, struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	bool gap = true;
	int looks;

	for (looks = 0; rc == RK_OK && gap && looks < LOOKS; looks++)
		rc = look(p, extent, &gap, err);
	if (rc == RK_OK)
		rc = gap ? err->code : know_repeats(p->r, err);
	return rc;
}

/* The history is damaged: use less of it. False if the log does not have all
 * that is left out then. `first` is the pass that has found the damage. */
static bool
leave_history(const struct pass *first)
{
	struct rk_reader *r = first->r;
	struct pass p = {.r = r};
	struct rk_error ignored;
	enum extent extent;
	rk_index applied;

	for (extent = EXTENT_SNAPSHOT; extent <= EXTENT_BEFORE_LOG; extent++) {
		if (look_until_whole(&p, extent, &ignored) || p.differs ||
		    p.is_replaced)
			continue;
		applied = r->snapshot.meta.last.index;
		if (applied < first->same)
			applied = first->same;
		if (r->last < applied || r->last < first->reach)
			continue;
		if (r->committed < applied)
			r->committed = applied;
		return true;
	}
	return false;
}

static enum rk_code
look_closely(struct rk_reader *r, struct rk_error *err)
{
	struct pass p = {.r = r};
	enum rk_code rc;

	r->check = READER_CHECK_ALL;
	rc = look_until_whole(&p, EXTENT_ALL, err);
	if (rc == RK_OK && !p.differs)
		return RK_OK;
	/* If that does not help, the entries before the damage can be read. */
	return leave_history(&p) ? RK_OK
				 : look_until_whole(&p, EXTENT_ALL, err);
}

bool
reader_recover(struct rk_reader *r, rk_index from)
{
	struct rk_error ignored;

	return r->check == READER_CHECK_LINES && r->identity.node != 0 &&
	       look_closely(r, &ignored) == RK_OK && r->first <= from &&
	       r->last >= from;
}

enum rk_code
reader_open_directory(struct rk_reader *r, struct rk_error *err)
{
	struct pass p = {.r = r};
	enum rk_code rc;

	r->kind = "directory";
	rc = identity_read(r->path, &r->identity, err);
	if (rc == RK_ABSENT)
		return error_set(err, rc,
				 "%s: not a data directory: it has no "
				 "identity.json",
				 r->path);
	if (rc)
		return rc;
	rc = look_until_whole(&p, EXTENT_ALL, err);
	/* The last index of the history is in doubt if the log ends before it.
	 */
	if (rc == RK_OK && r->crc_count > 0 && p.same != r->archive.last)
		p.differs = true;
	return rc != RK_OK || p.differs ? look_closely(r, err) : RK_OK;
}

static enum rk_code
open_segment(struct rk_reader *r, struct rk_error *err)
{
	struct pass p = {.r = r};

	r->kind = "segment";
	if (take_log(&p, true, err))
		return err->code;
	if (r->tail.len == 0) {
		r->first = p.compacted + 1;
		r->last = p.compacted;
	}
	return know_repeats(r, err);
}

/* Read the header line at the beginning of a snapshot file. */
static enum rk_code
read_header(const char *path, int fd, struct snapshot_header *h, size_t *len,
	    struct rk_error *err)
{
	const uint8_t *newline = NULL;
	struct bytes text = {.data = NULL};
	enum rk_code rc = RK_OK;
	size_t seen = 0;
	size_t got = 1;

	while (rc == RK_OK && newline == NULL && got > 0 &&
	       text.len < LIMIT_SNAPSHOT_HEAD_BYTES) {
		rc = file_read_at(fd, bytes_reserve(&text, 65536), 65536,
				  text.len, &got, err);
		if (rc)
			break;
		text.len += got;
		newline = memchr(text.data + seen, '\n', text.len - seen);
		seen = text.len;
	}
	if (rc == RK_OK && newline == NULL)
		rc = error_set(err, RK_CORRUPT, "no header line");
	if (rc == RK_OK) {
		*len = (size_t)(newline + 1 - text.data);
		rc = snapshot_header_decode((struct slice){text.data, *len}, h,
					    err);
	}
	bytes_close(&text);
	return rc ? error_wrap(err, "%s", path) : RK_OK;
}

/* If `path` ends with `from`, the same path with the ending `to`; else NULL. */
static char *
sibling(const char *path, const char *from, const char *to)
{
	struct bytes other = {.data = NULL};
	size_t len = strlen(path);

	if (len < strlen(from) || strcmp(path + len - strlen(from), from) != 0)
		return NULL;
	bytes_append(&other, path, len - strlen(from));
	bytes_append_text(&other, to);
	bytes_append_char(&other, '\0');
	return (char *)other.data;
}

/* Open the payload of the snapshot whose header is the file `path` of a data
 * directory: the .data file beside it, or the history. */
static enum rk_code
open_beside(struct rk_reader *r, const char *path, const char *data,
	    struct rk_error *err)
{
	const struct snapshot_header *h = &r->snapshot;
	const char *name = strrchr(path, '/');
	struct bytes dir = {.data = NULL};
	enum rk_code rc;

	rc = archive_open(data, 0, h->bytes, &r->archive, err);
	if (rc != RK_ABSENT || h->begin.index <= 1)
		return rc;
	/* DIR/snapshot/NAME is in DIR/snapshot/.. */
	if (name != NULL)
		bytes_append(&dir, path, (size_t)(name + 1 - path));
	bytes_append(&dir, "..", sizeof "..");
	rc = open_payload((const char *)dir.data, h, &r->archive, err);
	bytes_close(&dir);
	return rc;
}

/* Open a saved snapshot, or the header of a snapshot in a data directory. */
static enum rk_code
open_snapshot(struct rk_reader *r, const char *path, int fd,
	      struct rk_error *err)
{
	char *data = sibling(path, ".json", ".data");
	struct snapshot_header *h = &r->snapshot;
	size_t len = 0;
	uint64_t size;
	enum rk_code rc;

	r->kind = "snapshot";
	rc = read_header(path, fd, h, &len, err);
	if (rc == RK_OK) {
		rc = file_size(fd, &size, err);
		if (rc == RK_OK && data != NULL && size == len)
			rc = open_beside(r, path, data, err);
		else if (rc == RK_OK)
			rc = archive_open(path, len, len + h->bytes,
					  &r->archive, err);
	}
	mem_free(data);
	return rc;
}

/* Open a file that has only lines: a history, or a snapshot's payload. For a
 * payload, the header beside it tells how many bytes belong to the snapshot. */
static enum rk_code
open_lines(struct rk_reader *r, struct rk_error *err)
{
	char *header = sibling(r->path, ".data", ".json");
	struct rk_error ignored;
	enum rk_code rc;
	int fd;

	if (header != NULL &&
	    file_open(header, FILE_READ, &fd, &ignored) == RK_OK) {
		rc = open_snapshot(r, header, fd, err);
		file_close(fd);
	} else {
		r->kind = "history";
		rc = archive_open(r->path, 0, UINT64_MAX, &r->archive, err);
	}
	mem_free(header);
	return rc;
}

enum rk_code
reader_open_file(struct rk_reader *r, struct rk_error *err)
{
	static const char line_start[] = "{\"index\":";
	char start[sizeof line_start - 1] = "";
	enum rk_code rc;
	size_t got;
	int fd;

	rc = file_open(r->path, FILE_READ, &fd, err);
	if (rc)
		return rc;
	rc = file_read_at(fd, start, sizeof start, 0, &got, err);
	if (rc == RK_OK && start[0] != '{')
		rc = open_segment(r, err);
	else if (rc == RK_OK && memcmp(start, line_start, sizeof start) == 0)
		rc = open_lines(r, err);
	else if (rc == RK_OK)
		rc = open_snapshot(r, r->path, fd, err);
	file_close(fd);
	if (rc == RK_OK && r->archive.path != NULL) {
		r->first = r->archive.first;
		r->last = r->archive.last;
		r->committed = r->last;
	}
	return rc;
}
