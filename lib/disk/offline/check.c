/* check.c - verify a data directory without changing it.
 *
 * Log, history and snapshots have the same entries, so errors are found by
 * comparing: log and history line by line, and the history with the checksum of
 * the newest snapshot. */

#include <inttypes.h>
#include <string.h>

#include "base/error.h"
#include "disk/offline/source.h"
#include "disk/store/erasing.h"
#include "disk/store/log_files.h"

struct check {
	struct source *source;
	struct rk_checked *checked;
	rk_term archive_term; /* Of its last line. */
	/* The next three are used while the log is visited. */
	struct archive_cursor cursor;
	rk_index next; /* 0: at the first line. */
	rk_term term;
	bool has_gap; /* Between the history and the log. */
};

/* Check the payload of a snapshot, which becomes the archive. */
static enum rk_code
check_snapshot(struct source *s, struct snapshot_header *h,
	       struct rk_error *err)
{
	const struct archive *a = &s->archive;

	if (s->identity.witness && snapshot_is_bare(h))
		return RK_OK;
	if (erasing_adapt(s->path, h, err) ||
	    source_open_payload(s, s->path, h, err) ||
	    erasing_adapt_to_files(s->path, &a->parts, h, err) ||
	    archive_verify(a, h->crc32c, err))
		return err->code;
	if (a->last != h->meta.last.index)
		return error_set(err, RK_CORRUPT,
				 "%s: ends with index %" PRIu64
				 " instead of %" PRIu64,
				 a->path, a->last, h->meta.last.index);
	if (strcmp(h->cluster, s->identity.cluster) != 0)
		return error_set(
			err, RK_CORRUPT,
			"%s: belongs to cluster %s, the directory to %s",
			a->path, h->cluster, s->identity.cluster);
	return RK_OK;
}

static enum rk_code
check_header(struct check *c, const char *path, struct rk_error *err)
{
	struct snapshot_header h = {};
	enum rk_code rc = snapshot_header_load(path, &h, err);

	if (!rc)
		rc = check_snapshot(c->source, &h, err);
	c->checked->snapshots += !rc;
	/* RK_ABSENT: the payload is missing, or the header is gone. */
	if (rc == RK_ABSENT || rc == RK_CORRUPT)
		rc = err->code =
			source_is_superseded(path, &h) ? RK_OK : RK_CORRUPT;
	snapshot_header_close(&h);
	return rc;
}

/* Check all snapshots, also those that a member would ignore. */
static enum rk_code
check_snapshots(struct check *c, struct rk_error *err)
{
	struct path dir = path_join(c->source->path, "snapshot");
	const char *ending;
	char **names;
	enum rk_code rc;
	size_t count;
	size_t i;

	c->checked->snapshots = 0;
	rc = file_list(dir.text, &names, &count, err);
	if (rc)
		return rc == RK_ABSENT ? RK_OK : rc;
	for (i = 0; i < count && !rc; i++) {
		ending = strrchr(names[i] + 1, '.');
		if (ending != nullptr && strcmp(ending, ".json") == 0)
			rc = check_header(c, path_join(dir.text, names[i]).text,
					  err);
	}
	file_list_free(names, count);
	return rc;
}

/* Check that each line is canonical and has the next index, and that the bytes
 * of the newest snapshot still have its checksum. */
static enum rk_code
check_history(struct check *c, struct rk_error *err)
{
	struct source *s = c->source;
	struct archive_cursor cursor;
	struct archive covered;
	struct slice text;
	struct line line;
	enum rk_code rc;

	if (source_open_archive(s, true, err))
		return err->code;
	if (s->archive.path == nullptr)
		return RK_OK;
	covered = s->archive;
	/* A member that has received the snapshot but not yet installed it
	 * still has all older entries. */
	covered.start = s->snapshot.begin.offset;
	covered.end = snapshot_end(&s->snapshot);
	if (s->snapshot.meta.last.index != 0 &&
	    (erasing_adapt_to_files(s->path, &covered.parts, &s->snapshot,
				    err) ||
	     archive_verify(&covered, s->snapshot.crc32c, err)))
		return err->code;
	rc = archive_seek(&s->archive, s->archive.first, &cursor, err);
	while (!rc) {
		rc = archive_next(&cursor, &text, &line, err);
		if (rc || text.len == 0)
			break;
		if (line.term < c->archive_term)
			rc = error_set(err, RK_CORRUPT,
				       "%s: term decreases from %" PRIu64
				       " to %" PRIu64 " at byte %" PRIu64
				       " (index %" PRIu64 ")",
				       s->archive.path, c->archive_term,
				       line.term,
				       cursor.offset + cursor.at - text.len,
				       line.index);
		c->archive_term = line.term;
	}
	archive_cursor_close(&cursor);
	return rc;
}

static enum rk_code
unexpected_line(const struct check *c, struct rk_error *err)
{
	return error_set(err, RK_CORRUPT,
			 "%s/log: expected the line of index %" PRIu64,
			 c->source->path, c->next);
}

static enum rk_code
check_line(void *context, struct slice text, const struct line *line,
	   struct rk_error *err)
{
	struct check *c = context;
	const struct source *s = c->source;

	if (c->next != 0 && line->index != c->next)
		return unexpected_line(c, err);
	if (c->next == 0 && line->index == s->archive.last + 1)
		c->term = c->archive_term;
	if (line->term < c->term)
		return error_set(err, RK_CORRUPT,
				 "%s/log: term decreases from %" PRIu64
				 " to %" PRIu64 " at index %" PRIu64,
				 s->path, c->term, line->term, line->index);
	c->next = line->index + 1;
	c->term = line->term;
	return archive_compare(&s->archive, &c->cursor, text, line->index, err);
}

/* Check that all segments belong to this member. */
static enum rk_code
check_owner(const struct source *s, struct rk_error *err)
{
	struct path log_dir = path_join(s->path, LOG_DIR_NAME);
	struct log_files files = {};
	enum rk_code rc = RK_CORRUPT;
	size_t count;
	int attempts;

	/* The member may remove or reuse a segment after it was listed. */
	for (attempts = 0; (rc == RK_CORRUPT || rc == RK_ABSENT) &&
			   attempts < SOURCE_ATTEMPTS;
	     attempts++)
		rc = log_files_load(&files, log_dir.text, &s->identity,
				    LOG_FILES_READ_ONLY, err);
	if (rc == RK_USAGE)
		/* There are files of another member. */
		return err->code = RK_CORRUPT;
	if (rc && rc != RK_ABSENT)
		return rc;
	count = files.count;
	log_files_close(&files);
	return count > 0 ? RK_OK : source_check_new(s, err);
}

static enum rk_code
check_log(struct check *c, struct rk_error *err)
{
	struct rk_checked *checked = c->checked;
	struct source *s = c->source;
	enum rk_code rc = source_read_log(s, check_line, c, err);

	if (!rc && s->has_bad_line)
		rc = unexpected_line(c, err);
	c->has_gap = !rc && source_has_gap(s, err);
	checked->first = s->archive.first;
	checked->last = s->archive.last;
	checked->term = c->archive_term;
	if (c->next > s->archive.last + 1) {
		checked->last = c->next - 1;
		checked->term = c->term;
	}
	checked->committed = s->log.commit_hint > s->archive.last
				     ? s->log.commit_hint
				     : s->archive.last;
	if (s->identity.witness) {
		checked->first = s->log.compacted.index + 1;
		if (c->next == 0)
			checked->last = s->log.compacted.index;
	}
	checked->torn_bytes = s->log.torn_bytes;
	return rc;
}

/* A number that changes when the member erases data, which invalidates the
 * checksums that were read earlier. */
static uint64_t
erasure_generation(struct source *s)
{
	struct erased_list list = {};
	struct rk_error ignored;
	uint64_t generation = 0;

	if (source_find_snapshot(s, &ignored) == RK_OK)
		generation = s->snapshot.meta.last.index * (LIMIT_ERASED + 1);
	if (erasing_read(s->path, &list, &ignored) == RK_OK)
		generation += list.count;
	erased_close(&list);
	return generation;
}

static enum rk_code
check(struct source *s, struct rk_checked *checked, uint64_t *half,
      struct rk_error *err)
{
	uint64_t generation;
	struct check c;
	enum rk_code rc;
	int attempts;

	if (source_identify(s, err))
		return err->code;
	*checked = (struct rk_checked){.node = s->identity.node};
	memcpy(checked->cluster, s->identity.cluster, STORE_ID_TEXT);
	for (attempts = 0; attempts < SOURCE_ATTEMPTS; attempts++) {
		c = (struct check){.source = s, .checked = checked};
		generation = erasure_generation(s);
		if (check_snapshots(&c, err) || source_find_snapshot(s, err) ||
		    check_history(&c, err) || check_owner(s, err))
			rc = err->code;
		else
			rc = check_log(&c, err);
		rc = source_check_begin(s, rc, err);
		*half = c.cursor.half_erased;
		archive_cursor_close(&c.cursor);
		if (!c.has_gap && rc != RK_ABSENT &&
		    (rc != RK_CORRUPT || erasure_generation(s) == generation))
			return rc;
	}
	return err->code;
}

enum rk_code
rk_check_erased(const char *dir, struct rk_checked *checked, uint64_t *half,
		struct rk_error *err)
{
	/* Also set on success, for example by an optional file that is
	 * absent. */
	struct rk_error own;
	struct source s;
	enum rk_code rc;

	source_init(&s, dir);
	rc = check(&s, checked, half, &own);
	source_close(&s);
	if (rc)
		*err = own;
	return rc;
}

enum rk_code
rk_check(const char *dir, struct rk_checked *checked, struct rk_error *err)
{
	uint64_t half;

	return rk_check_erased(dir, checked, &half, err);
}
