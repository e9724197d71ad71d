/* reader_open.c - find out what is at a path, and which entries it has.
 *
 * In a data directory, the history has the entries that were applied, and the
 * log the later ones. The member may be running, and may remove entries from
 * the log after it has written them to the history. So the history is read
 * first: if entries are missing between the two, they are in the history by
 * now, and both are read again.
 *
 * Entries that are in both are compared, initially only when they are read.
 * Where one copy is damaged, the other is used. */

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/machine/session.h"
#include "disk/offline/reader.h"
#include "disk/offline/saved.h"
#include "disk/offline/unpacked.h"
#include "disk/store/history_files.h"
#include "disk/store/log_salvage.h"

/* One pass over the log. */
struct pass {
	struct reader *r;
	struct archive_cursor cursor;
	bool differs;   /* From the archive. */
	rk_index same;  /* The last entry that both have, so it is committed. */
	rk_index reach; /* The archive is intact up to here; or 0. */
};

/* Compare a line of the log with the archive. After a difference, only the
 * archive's last line can be located reliably. */
static void
compare(struct pass *p, struct slice text, rk_index index)
{
	const struct archive *a = &p->r->source.archive;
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
	/* Damage to the last line may affect its index. */
	if (p->cursor.offset + p->cursor.at < a->last_at)
		p->reach = a->last;
}

/* Store a line's checksum for later comparison. The archive's first and last
 * lines determine its range, so they are compared immediately. */
static void
note_line(struct pass *p, struct slice text, rk_index index)
{
	const struct archive *a = &p->r->source.archive;

	sums_add_logged(&p->r->logged, text, index);
	if (index != a->first && index != a->last)
		return;
	archive_cursor_close(&p->cursor);
	p->cursor = (struct archive_cursor){
		.archive = a,
		.offset = index == a->last ? a->last_at : a->start};
	compare(p, text, index);
}

static enum rk_code
on_log_line(void *context, struct slice text, const struct line *line,
	    struct rk_error *err)
{
	struct pass *p = context;
	struct reader *r = p->r;

	(void)err;
	if (line->index <= r->source.archive.last) {
		if (r->checks_all)
			compare(p, text, line->index);
		else
			note_line(p, text, line->index);
		return RK_OK;
	}
	if (r->tail.len == 0 && r->source.archive.path == nullptr)
		r->first = line->index;
	r->last = line->index;
	sums_add_logged(&r->logged, text, line->index);
	bytes_append(&r->tail, text.data, text.len);
	return RK_OK;
}

/* The log is damaged. Salvage the entries after the archive from it, provided
 * that all of them survive. */
static bool
salvage_tail(struct reader *r)
{
	struct bytes tail = {};
	rk_index last = r->source.archive.last;
	struct log_salvage *salvage;
	struct log_salvaged state;
	struct rk_error ignored;
	bool is_whole;
	size_t i;

	if (log_salvage_open(r->source.path, &r->source.identity,
			     &r->source.snapshot, &salvage, &ignored))
		return false;
	state = log_salvage_state(salvage);
	is_whole = state.ending != LOG_ENDING_LOST &&
		   log_salvage_read(salvage, last + 1, SIZE_MAX, &tail,
				    &ignored) == RK_OK;
	log_salvage_free(salvage);
	for (i = 0; i < tail.len; i++)
		last += tail.data[i] == '\n';
	is_whole &= last >= state.had.index;
	if (is_whole) {
		r->tail.len = 0;
		bytes_take(&r->tail, &tail);
		r->last = last;
		r->source.log.hard_state = state.hard_state;
		if (r->committed < state.commit)
			r->committed = state.commit;
	}
	bytes_close(&tail);
	return is_whole;
}

/* Read the entries of the log, or of one segment, that are not in the archive.
 * RK_ABSENT: the log was compacted at the same time. */
static enum rk_code
read_log(struct pass *p, struct rk_error *err)
{
	struct reader *r = p->r;
	struct source *s = &r->source;
	enum rk_code rc;

	r->tail.len = 0;
	r->last = s->archive.last;
	r->logged.count = 0;
	r->damage.code = RK_OK;
	rc = source_read_log(s, on_log_line, p, err);
	archive_cursor_close(&p->cursor);
	if (s->log.commit_hint > r->committed)
		r->committed = s->log.commit_hint;
	if (rc == RK_CORRUPT && s->identity.node != 0 && salvage_tail(r))
		return RK_OK;
	if (rc == RK_CORRUPT &&
	    (r->tail.len > 0 || s->archive.path != nullptr)) {
		r->damage = *err; /* Reported after the valid entries. */
		return RK_OK;
	}
	return rc;
}

/* Find the sequence numbers that each session has used up to the end of the
 * archive. */
static enum rk_code
load_sessions(const struct reader *r, struct sessions **sessions,
	      struct rk_error *err)
{
	const struct snapshot_header *snapshot = &r->source.snapshot;
	struct slice text = {snapshot->sessions.data, snapshot->sessions.len};
	rk_index from = snapshot->meta.last.index + 1;
	struct archive_cursor c;
	rk_index ignored;
	struct line line;
	enum rk_code rc;

	/* The snapshot's table must not include entries of the tail. */
	if (from > r->source.archive.last + 1) {
		from = r->source.archive.first;
		text.len = 0;
	}
	if (sessions_restore(text, sessions, err))
		return err->code;
	rc = archive_seek(&r->source.archive, from, &c, err);
	while (!rc) {
		rc = archive_next(&c, &text, &line, err);
		if (rc || text.len == 0)
			break;
		if (line.session != nullptr)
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
mark_repeats(struct reader *r, struct sessions *sessions)
{
	struct bytes marked = {};
	enum session_verdict verdict;
	struct slice text;
	struct line line;
	rk_index repeat;
	bool canonical;
	size_t at;

	for (at = 0; at < r->tail.len; at += line.len) {
		canonical = line_scan(r->tail.data + at, r->tail.len - at,
				      false, &line);
		assert(canonical); /* Checked by the source. */
		text = (struct slice){r->tail.data + at, line.len};
		repeat = line.index; /* Kept if the number is too old. */
		verdict = SESSION_FRESH;
		if (line.session != nullptr)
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
find_repeats(struct reader *r, struct rk_error *err)
{
	struct sessions *sessions;

	if (r->tail.len == 0 ||
	    !line_may_repeat((struct slice){r->tail.data, r->tail.len}))
		return RK_OK;
	if (load_sessions(r, &sessions, err))
		return err->code;
	mark_repeats(r, sessions);
	sessions_free(sessions);
	return RK_OK;
}

/* How much of the history is used. The log has the rest. */
enum extent {
	EXTENT_ALL,
	/* A power failure may lose the lines after the snapshot. */
	EXTENT_SNAPSHOT,
	EXTENT_BEFORE_LOG,
};

static enum rk_code
open_before_log(struct reader *r, struct rk_error *err)
{
	struct source *s = &r->source;
	struct beginning begin = s->snapshot.begin;
	struct history_files parts = {};
	struct pass p = {.r = r};

	if (begin.index == 0)
		begin.index = 1;
	s->archive.first = begin.index;
	s->archive.last = begin.index - 1;
	if (read_log(&p, err))
		return err->code;
	if (s->log.compacted.index < begin.index)
		return RK_OK;
	if (history_files_read(s->path, &begin, &parts, err))
		return err->code;
	return archive_open_until(s->path, &parts, s->log.compacted.index,
				  &s->archive, err);
}

static enum rk_code
open_archive(struct reader *r, enum extent extent, struct rk_error *err)
{
	struct source *s = &r->source;

	archive_close(&s->archive);
	if (source_find_snapshot(s, err))
		return err->code;
	if (extent == EXTENT_ALL || s->identity.witness)
		return source_open_archive(s, false, err);
	if (extent == EXTENT_BEFORE_LOG)
		return open_before_log(r, err);
	if (s->snapshot.meta.last.index == 0)
		return RK_OK;
	return source_open_payload(s, s->path, &s->snapshot, err);
}

/* Read history and log. Retry if entries are missing between the two: the
 * member may have compacted its log in between. */
static enum rk_code
read_until_complete(struct pass *p, enum extent extent, struct rk_error *err)
{
	struct reader *r = p->r;
	struct source *s = &r->source;
	enum rk_code rc;
	int attempts;

	for (attempts = 0; attempts < SOURCE_ATTEMPTS; attempts++) {
		rc = open_archive(r, extent, err);
		if (!rc) {
			*p = (struct pass){.r = r};
			r->first = s->archive.first;
			r->committed = s->archive.last;
			rc = read_log(p, err);
		}
		rc = source_check_begin(s, rc, err);
		/* RK_ABSENT: the snapshot or a segment was just removed. */
		if (rc && rc != RK_ABSENT)
			return rc;
		if (!rc &&
		    (s->archive.path == nullptr || !source_has_gap(s, err)))
			return find_repeats(r, err);
	}
	return err->code;
}

/* The history is damaged: use less of it. False if the log does not have all
 * the omitted entries. `first` is the pass that found the damage. */
static bool
fall_back_to_log(const struct pass *first)
{
	struct reader *r = first->r;
	struct pass p = {.r = r};
	struct rk_error ignored;
	enum extent extent;
	rk_index applied;

	for (extent = EXTENT_SNAPSHOT; extent <= EXTENT_BEFORE_LOG; extent++) {
		if (read_until_complete(&p, extent, &ignored) || p.differs ||
		    r->source.is_replaced)
			continue;
		applied = r->source.snapshot.meta.last.index;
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
verify_all(struct reader *r, struct rk_error *err)
{
	struct pass p = {.r = r};
	enum rk_code rc;

	r->checks_all = true;
	rc = read_until_complete(&p, EXTENT_ALL, err);
	if (!rc && !p.differs)
		return RK_OK;
	/* If the log cannot fill in, the entries before the damage are still
	 * readable. */
	return fall_back_to_log(&p) ? RK_OK
				    : read_until_complete(&p, EXTENT_ALL, err);
}

bool
reader_recover(struct reader *r, rk_index from)
{
	struct rk_error ignored;

	return !r->checks_all && r->source.identity.node != 0 &&
	       !r->source.identity.witness &&
	       verify_all(r, &ignored) == RK_OK && r->first <= from &&
	       r->last >= from;
}

static enum rk_code
open_directory(struct reader *r, struct rk_error *err)
{
	struct pass p = {.r = r};
	enum rk_code rc;

	r->kind = "directory";
	if (source_identify(&r->source, err))
		return err->code;
	rc = read_until_complete(&p, EXTENT_ALL, err);
	if (r->source.identity.witness) {
		r->kind = "witness";
		if (r->tail.len == 0) {
			r->last = r->source.log.compacted.index;
			r->first = r->last + 1;
		}
		return rc;
	}
	/* The history's last index is suspect if the log ends before it. */
	if (!rc && r->logged.count > 0 &&
	    r->logged.first <= r->source.archive.last &&
	    p.same != r->source.archive.last)
		p.differs = true;
	return rc || p.differs ? verify_all(r, err) : RK_OK;
}

static enum rk_code
open_segment(struct reader *r, struct rk_error *err)
{
	struct pass p = {.r = r};

	r->kind = "segment";
	if (read_log(&p, err))
		return err->code;
	if (r->tail.len == 0) {
		r->last = r->source.log.compacted.index;
		r->first = r->last + 1;
	}
	return find_repeats(r, err);
}

/* If `path` ends with `from`, the same path with the suffix `to`; else "". */
static struct path
sibling(const char *path, const char *from, const char *to)
{
	const char *dot = strrchr(path, '.');

	if (dot == nullptr || strcmp(dot, from) != 0)
		return (struct path){""};
	return path_printf("%.*s%s", (int)(dot - path), path, to);
}

/* Open the payload of the snapshot whose header is the file `path` of a data
 * directory: the .data file beside it, or the history. */
static enum rk_code
open_payload(struct source *s, const char *path, const char *data,
	     struct rk_error *err)
{
	const struct snapshot_header *h = &s->snapshot;
	const char *slash = strrchr(path, '/');
	int len = slash != nullptr ? (int)(slash + 1 - path) : 0;
	enum rk_code rc = archive_open(data, 0, h->bytes, &s->archive, err);

	if (rc != RK_ABSENT || h->begin.index <= 1)
		return rc;
	/* DIR/snapshot/NAME is in DIR/snapshot/.. */
	return source_open_payload(s, path_printf("%.*s..", len, path).text, h,
				   err);
}

/* Open a saved snapshot, or the header of a snapshot in a data directory. */
static enum rk_code
open_snapshot(struct reader *r, const char *path, int fd, struct rk_error *err)
{
	struct path data = sibling(path, ".json", ".data");
	struct source *s = &r->source;
	struct rk_saved *handle;
	struct saved *saved;
	enum rk_code rc = RK_OK;
	bool is_compressed;
	uint64_t size;
	size_t len;

	r->kind = "snapshot";
	if (rk_saved_open(fd, path, &handle, err))
		return err->code;
	saved = saved_of(handle);
	len = saved->line.len;
	is_compressed = saved->unpack != nullptr;
	if (is_compressed)
		rc = unpacked_open(handle, path, &s->archive, err);
	s->snapshot = saved->header;
	saved->header = (struct snapshot_header){};
	rk_saved_close(handle);
	r->is_backup = is_compressed;
	if (is_compressed)
		return rc;
	if (file_size(fd, &size, err))
		return err->code;
	if (data.text[0] != '\0' && size == len)
		return open_payload(s, path, data.text, err);
	r->is_backup = strcmp(path, s->path) == 0;
	return archive_open(path, len, len + s->snapshot.bytes, &s->archive,
			    err);
}

enum rk_code
reader_check_backup(const struct reader *r, struct rk_error *err)
{
	const char *path = r->source.path;
	struct rk_saved *saved;
	enum rk_code rc;
	int fd;

	/* A compressed backup was checked when it was unpacked; its archive has
	 * no header before the lines. */
	if (!r->is_backup || r->source.archive.start == 0)
		return RK_OK;
	/* Use the open file, as the backup may have been removed since. */
	fd = r->source.archive.parts.items[0].fd;
	if (lseek(fd, 0, SEEK_SET) < 0)
		return error_set(err, RK_FAILED, "%s: %s", path,
				 strerror(errno));
	if (rk_saved_open(fd, path, &saved, err))
		return err->code;
	rc = rk_saved_read(saved, nullptr, nullptr, err);
	rk_saved_close(saved);
	return rc;
}

/* Open a file that has only lines: a history, or a snapshot's payload. For a
 * payload, the header beside it tells how many bytes belong to the snapshot. */
static enum rk_code
open_lines(struct reader *r, struct rk_error *err)
{
	struct source *s = &r->source;
	struct path header = sibling(s->path, ".data", ".json");
	struct rk_error ignored;
	enum rk_code rc;
	int fd;

	r->kind = "history";
	if (header.text[0] == '\0' ||
	    file_open(header.text, FILE_READ, &fd, &ignored))
		return archive_open(s->path, 0, UINT64_MAX, &s->archive, err);
	rc = open_snapshot(r, header.text, fd, err);
	file_close(fd);
	return rc;
}

/* Whether a file that is compressed with zstd has a segment or only lines, and
 * so is no backup. Damage is left to the reader of backups. */
static bool
has_other_contents(int fd)
{
	char start[sizeof LINE_BEGIN - 1];
	struct rk_error ignored;
	size_t got;

	if (unpack_read_at(fd, start, sizeof start, 0, &got, &ignored) ||
	    got < sizeof start)
		return false;
	return start[0] != '{' || memcmp(start, LINE_BEGIN, sizeof start) == 0;
}

static enum rk_code
open_file(struct reader *r, struct rk_error *err)
{
	char start[sizeof LINE_BEGIN - 1] = "";
	struct slice head = {(const uint8_t *)start, 0};
	enum rk_code rc;
	int fd;

	if (file_open(r->source.path, FILE_READ, &fd, err))
		return err->code;
	rc = file_read_at(fd, start, sizeof start, 0, &head.len, err);
	if (!rc && unpack_is_zstd(head) && !has_other_contents(fd))
		rc = open_snapshot(r, r->source.path, fd, err);
	else if (rc || saved_refuse_compressed(r->source.path, head, err))
		rc = err->code;
	else if (head.len == 0 && reader_may_be_empty(r->source.path))
		rc = error_set(err, RK_ABSENT,
			       "%s is empty, but its member's log may have "
			       "entries; read the data directory instead",
			       r->source.path);
	else if (start[0] != '{')
		rc = open_segment(r, err);
	else if (memcmp(start, LINE_BEGIN, sizeof start) == 0)
		rc = open_lines(r, err);
	else
		rc = open_snapshot(r, r->source.path, fd, err);
	file_close(fd);
	if (!rc && r->source.archive.path != nullptr) {
		r->first = r->source.archive.first;
		r->last = r->source.archive.last;
		r->committed = r->last;
	}
	return reader_check_file(r, rc, err);
}

enum rk_code
rk_reader_open(const char *path, struct rk_reader **reader,
	       struct rk_error *err)
{
	struct rk_error own; /* Also set by a part that is absent or damaged. */
	struct reader *r = nullptr;
	enum rk_code rc = reader_open(path, false, &r, &own);

	if (rc)
		*err = own;
	else
		*reader = reader_handle(r);
	return rc;
}

enum rk_code
reader_open(const char *path, bool checks_all, struct reader **reader,
	    struct rk_error *err)
{
	struct stat status, link;
	char target[PATH_MAX];
	struct reader *r;
	enum rk_code rc;

	if (stat(path, &status) < 0)
		return error_set(err, errno == ENOENT ? RK_ABSENT : RK_FAILED,
				 "%s: %s", path, strerror(errno));
	if (S_ISFIFO(status.st_mode)) {
		error_set(err, RK_FAILED, "%s: a pipe, not a file", path);
		return error_hint(err, "raft-snapshot extract reads a saved "
				       "snapshot from a pipe");
	}
	/* file_open() follows no link, but the caller has chosen this one. */
	if (S_ISREG(status.st_mode) && lstat(path, &link) == 0 &&
	    S_ISLNK(link.st_mode) && realpath(path, target) != nullptr)
		path = target;
	r = mem_alloc(1, sizeof *r);
	source_init(&r->source, path);
	r->checks_all = checks_all;
	r->first = 1;
	rc = S_ISDIR(status.st_mode) ? open_directory(r, err)
				     : open_file(r, err);
	if (rc) {
		rk_reader_close(reader_handle(r));
		return rc;
	}
	assert(r->last + 1 >= r->first);
	*reader = r;
	return RK_OK;
}

void
rk_reader_close(struct rk_reader *handle)
{
	struct reader *r = reader_of(handle);

	if (r == nullptr)
		return;
	source_close(&r->source);
	sums_close(&r->sums);
	sums_close(&r->proof.sums);
	archive_close(&r->proof.whole);
	mem_free(r->proof.logged.crcs);
	bytes_close(&r->members);
	bytes_close(&r->tail);
	bytes_close(&r->data);
	mem_free(r->logged.crcs);
	mem_free(r);
}
