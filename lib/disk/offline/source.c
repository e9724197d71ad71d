/* source.c - the lines of a data directory, for all offline readers. */

#include "disk/offline/source.h"

#include <inttypes.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/store/history_files.h"
#include "disk/store/log_begun.h"

/* One call of source_read_log(). */
struct walk {
	struct source *source;
	enum rk_code (*visit)(void *context, struct slice text,
			      const struct line *line, struct rk_error *err);
	void *context;
	bool has_lines;
	enum rk_code rc; /* Of `visit`. */
	struct rk_error err;
};

void
source_init(struct source *s, const char *path)
{
	*s = (struct source){.path = mem_strdup(path), .archive.first = 1};
}

void
source_close(struct source *s)
{
	archive_close(&s->archive);
	snapshot_header_close(&s->snapshot);
	log_recovered_close(&s->log);
	mem_free(s->path);
	*s = (struct source){};
}

enum rk_code
source_identify(struct source *s, struct rk_error *err)
{
	enum rk_code rc = identity_read(s->path, &s->identity, err);

	if (rc != RK_ABSENT)
		return rc;
	return error_set(err, rc,
			 "%s: not a data directory: it has no identity.json",
			 s->path);
}

enum rk_code
source_find_snapshot(struct source *s, struct rk_error *err)
{
	struct rk_error why;
	size_t skipped;
	enum rk_code rc;
	int attempts = 0;

	/* The member may replace the snapshot after it was listed. */
	do {
		snapshot_header_close(&s->snapshot);
		rc = snapshot_newest(s->path, false, &s->snapshot, &skipped,
				     &why);
		s->has_bad_snapshot = skipped > 0;
	} while (s->has_bad_snapshot && ++attempts < SOURCE_ATTEMPTS);
	if (!rc || rc == RK_ABSENT || rc == RK_CORRUPT)
		return RK_OK; /* Damage is reported by rk_check(), not here. */
	*err = why;
	return rc;
}

enum rk_code
source_open_history(struct source *s, struct rk_error *err)
{
	struct beginning begin = s->snapshot.begin;
	struct history_files parts = {};
	struct rk_error why; /* Also set if only DIR/history is absent. */
	struct path where;
	enum rk_code rc;

	archive_close(&s->archive);
	if (begin.index == 0)
		begin.index = 1;
	rc = history_files_find(s->path, &begin, &parts, &where, &why);
	/* The member may just have moved its file, or removed the newest. */
	if (rc == RK_ABSENT || rc == RK_CORRUPT)
		rc = history_files_find(s->path, &begin, &parts, &where, &why);
	if (rc) {
		*err = why;
		return rc;
	}
	rc = archive_open_parts(where.text, &parts, UINT64_MAX, &s->archive,
				err);
	parts_close(&parts);
	return rc;
}

enum rk_code
source_open_payload(struct source *s, const char *dir,
		    const struct snapshot_header *h, struct rk_error *err)
{
	struct path path = snapshot_data_path(dir, h->meta.last);
	struct history_files parts = {};
	enum rk_code rc;

	archive_close(&s->archive);
	if (snapshot_open(dir, h, FILE_READ, &parts, err))
		return err->code;
	rc = archive_open_parts(path.text, &parts, snapshot_end(h), &s->archive,
				err);
	parts_close(&parts);
	return rc;
}

enum rk_code
source_open_archive(struct source *s, bool strict, struct rk_error *err)
{
	rk_index covered = s->snapshot.meta.last.index;
	enum rk_code rc;

	if (s->identity.witness)
		return RK_OK;
	rc = source_open_history(s, err);
	if (!rc && s->archive.last >= covered)
		return RK_OK;
	if (rc == RK_CORRUPT && strict)
		return error_hint(
			err, "the member rebuilds the history when it starts");
	return covered == 0
		       ? RK_OK
		       : source_open_payload(s, s->path, &s->snapshot, err);
}

static bool
step(void *context, struct slice text)
{
	struct walk *w = context;
	struct source *s = w->source;
	struct line line;

	s->has_bad_line = !line_scan(text.data, text.len, false, &line);
	if (s->has_bad_line)
		return false;
	w->has_lines = true;
	if (line.index == s->snapshot.meta.last.index)
		s->is_replaced = line.term != s->snapshot.meta.last.term;
	w->rc = w->visit(w->context, text, &line, &w->err);
	return w->rc == RK_OK;
}

enum rk_code
source_read_log(struct source *s,
		enum rk_code (*visit)(void *context, struct slice text,
				      const struct line *line,
				      struct rk_error *err),
		void *context, struct rk_error *err)
{
	char word[sizeof err->hint / 2];
	struct walk w = {.source = s, .visit = visit, .context = context};
	bool is_directory = s->identity.node != 0;
	enum rk_code rc;

	log_recovered_close(&s->log);
	s->is_replaced = s->has_bad_line = false;
	rc = is_directory ? inspect_log_dir(s->path, step, &w, &s->log, err)
			  : inspect_log_file(s->path, step, &w, &s->log, err);
	s->is_new = rc == RK_ABSENT && is_directory && !w.has_lines;
	/* The log's own hint knows nothing of the history. */
	if (rc == RK_CORRUPT && is_directory)
		return error_hint(err,
				  "the disk or a copy damaged this file. A "
				  "start of the member repairs what it can; "
				  "raft-dump %s prints the entries that are "
				  "left",
				  rk_shell_word(s->path, word, sizeof word));
	if (rc && !s->is_new)
		return rc;
	if (w.rc)
		*err = w.err;
	return w.rc;
}

/* Find the first and the last entry of the snapshot that is the newest now;
 * both are 0 if there is none. */
static void
find_range_now(const struct source *s, rk_index *first, rk_index *last)
{
	struct rk_error ignored;
	struct source now;

	*first = *last = 0;
	source_init(&now, s->path);
	if (source_find_snapshot(&now, &ignored) == RK_OK) {
		*first = now.snapshot.begin.index;
		*last = now.snapshot.meta.last.index;
	}
	source_close(&now);
}

enum rk_code
source_check_begin(const struct source *s, enum rk_code rc,
		   struct rk_error *err)
{
	rk_index first, last;

	if (rc != RK_CORRUPT)
		return rc;
	find_range_now(s, &first, &last);
	if (first <= 1 || first <= s->snapshot.begin.index)
		return rc;
	return error_set(err, RK_ABSENT,
			 "%s: the entries before %" PRIu64
			 " were forgotten during the read",
			 s->path, first);
}

bool
source_is_superseded(const char *path, const struct snapshot_header *h)
{
	struct snapshot_header now = {};
	struct rk_error ignored;
	enum rk_code rc = snapshot_header_load(path, &now, &ignored);
	const bool is_cut = !rc && now.begin.index > h->begin.index;

	snapshot_header_close(&now);
	return rc == RK_ABSENT || is_cut;
}

bool
source_has_gap(const struct source *s, struct rk_error *err)
{
	rk_index first, last;

	if (s->identity.witness || s->log.compacted.index <= s->archive.last)
		return false;
	find_range_now(s, &first, &last);
	if (last > s->snapshot.meta.last.index &&
	    last >= s->log.compacted.index) {
		error_set(err, RK_ABSENT,
			  "%s: the member compacted its log during the read",
			  s->path);
		error_hint(err, "try again, or stop the member first");
		return true;
	}
	error_set(err, RK_CORRUPT,
		  "%s: the history ends at index %" PRIu64
		  ", but the log begins at %" PRIu64,
		  s->path, s->archive.last, s->log.compacted.index + 1);
	return true;
}

enum rk_code
source_check_history(const struct source *s, struct rk_error *err)
{
	if (!s->identity.witness)
		return RK_OK;
	error_set(err, RK_REJECTED,
		  "%s belongs to a witness, and has no history", s->path);
	return error_hint(err, "use the directory of a data member; raft-dump "
			       "prints the entries that are left here");
}

enum rk_code
source_check_new(const struct source *s, struct rk_error *err)
{
	enum rk_code rc =
		file_find(path_join(s->path, LOG_BEGUN_NAME).text, err);

	if (rc)
		return rc == RK_ABSENT ? RK_OK : rc;
	return error_set(err, RK_CORRUPT, "%s/log: all segments are missing",
			 s->path);
}
