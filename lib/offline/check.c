/* check.c - verify a data directory without changing it.
 *
 * Log, history and snapshots have the same entries, so an error in one of them
 * can be found by comparing: log and history line by line, and the history with
 * the checksum of the newest snapshot. */

#include <inttypes.h>
#include <string.h>

#include "base/erased.h"
#include "base/error.h"
#include "base/mem.h"
#include "offline/reader.h"
#include "store/erasing.h"
#include "store/file.h"
#include "store/identity.h"
#include "store/log_files.h"

/* How often to look before an error is reported. A running member may remove or
 * change files while they are read. */
#define LOOKS 5

struct check {
	const char *dir;
	struct identity identity;
	struct rk_checked *checked;
	struct snapshot_header newest;
	struct archive archive;
	rk_term archive_term; /* Of its last line. */
	uint64_t half_erased; /* As in `cursor`, which is closed. */
	/* The next four are used while the log is visited. */
	struct archive_cursor cursor;
	rk_index next; /* 0: at the first line. */
	rk_term term;
	struct rk_error err; /* Set when visit_line() stops. */
};

static enum rk_code
check_snapshot(struct check *c, struct snapshot_header *h, struct rk_error *err)
{
	char *path = mem_strdup(snapshot_data_path(c->dir, h->meta.last).text);
	struct parts parts = {.count = 0};
	struct archive a;
	enum rk_code rc;

	rc = snapshot_open(c->dir, h, FILE_READ, &parts, err);
	if (rc == RK_OK)
		rc = archive_open_parts(path, &parts, snapshot_end(h), &a, err);
	if (rc == RK_OK && erasing_look(c->dir, &parts, h, err)) {
		archive_close(&a);
		rc = err->code;
	}
	parts_close(&parts);
	if (rc == RK_OK) {
		rc = archive_verify(&a, h->crc32c, err);
		if (rc == RK_OK && a.last != h->meta.last.index)
			rc = error_set(err, RK_CORRUPT,
				       "%s: ends with index %" PRIu64
				       " instead of %" PRIu64,
				       path, a.last, h->meta.last.index);
		archive_close(&a);
	}
	if (rc == RK_OK && strcmp(h->cluster, c->checked->cluster) != 0)
		rc = error_set(err, RK_CORRUPT,
			       "%s: belongs to cluster %s, the directory to %s",
			       path, h->cluster, c->checked->cluster);
	mem_free(path);
	return rc;
}

/* Check the header in the file `path`, and its payload. */
static enum rk_code
check_header(struct check *c, const char *path, struct rk_error *err)
{
	struct bytes text = {.data = NULL};
	struct snapshot_header h;
	enum rk_code rc;

	rc = file_read_whole(path, LIMIT_SNAPSHOT_HEAD_BYTES, &text, err);
	if (rc == RK_OK) {
		rc = snapshot_header_decode((struct slice){text.data, text.len},
					    &h, err);
		if (rc)
			error_wrap(err, "%s", path);
	}
	if (rc == RK_OK) {
		rc = erasing_adapt(c->dir, &h, err);
		if (rc == RK_OK)
			rc = check_snapshot(c, &h, err);
		snapshot_header_close(&h);
	}
	bytes_close(&text);
	return rc;
}

static bool
is_header(const char *name)
{
	size_t len = strlen(name);

	return len > 5 && strcmp(name + len - 5, ".json") == 0;
}

static bool
is_there(const char *path)
{
	struct rk_error ignored;
	int fd;

	if (file_open(path, FILE_READ, &fd, &ignored))
		return false;
	file_close(fd);
	return true;
}

/* Check all snapshots, also those that a member would ignore. */
static enum rk_code
check_snapshots(struct check *c, struct rk_error *err)
{
	char *dir = reader_join(c->dir, "snapshot");
	char **names;
	enum rk_code rc;
	size_t count;
	char *path;
	size_t i;

	c->checked->snapshots = 0;
	rc = file_list(dir, &names, &count, err);
	if (rc) {
		mem_free(dir);
		return rc == RK_ABSENT ? RK_OK : rc;
	}
	for (i = 0; i < count && rc == RK_OK; i++) {
		if (!is_header(names[i]))
			continue;
		path = reader_join(dir, names[i]);
		rc = check_header(c, path, err);
		if (rc == RK_OK)
			c->checked->snapshots++;
		if (rc == RK_ABSENT && !is_there(path))
			rc = RK_OK; /* The member has removed this snapshot. */
		else if (rc == RK_ABSENT)
			/* The payload is missing. */
			rc = err->code = RK_CORRUPT;
		mem_free(path);
	}
	file_list_free(names, count);
	mem_free(dir);
	return rc;
}

/* Check that each line is canonical and has the next index, and that the bytes
 * of the newest snapshot still have its checksum. */
static enum rk_code
check_history(struct check *c, struct rk_error *err)
{
	struct archive_cursor cursor;
	struct archive covered;
	struct slice text;
	struct line line;
	enum rk_code rc;

	if (reader_open_history(c->dir, &c->newest, true, &c->archive, err))
		return err->code;
	if (c->archive.path == NULL)
		return RK_OK;
	covered = c->archive;
	/* A member that has received it, but not begun to use it, still has all
	 * older entries. */
	covered.start = c->newest.begin.offset;
	covered.end = snapshot_end(&c->newest);
	if (c->newest.meta.last.index != 0 &&
	    (erasing_look(c->dir, &covered.parts, &c->newest, err) ||
	     archive_verify(&covered, c->newest.crc32c, err)))
		return err->code;
	rc = archive_seek(&c->archive, c->archive.first, &cursor, err);
	while (rc == RK_OK) {
		rc = archive_next(&cursor, &text, &line, err);
		if (rc || text.len == 0)
			break;
		if (line.term < c->archive_term)
			rc = error_set(
				err, RK_CORRUPT,
				"%s: term falls from %" PRIu64 " to %" PRIu64
				" at byte %" PRIu64 " (index %" PRIu64 ")",
				c->archive.path, c->archive_term, line.term,
				cursor.offset + cursor.at - text.len,
				line.index);
		c->archive_term = line.term;
	}
	archive_cursor_close(&cursor);
	return rc;
}

static enum rk_code
check_line(struct check *c, struct slice text, struct rk_error *err)
{
	struct line line;

	if (!line_scan(text.data, text.len, false, &line) ||
	    (c->next != 0 && line.index != c->next))
		return error_set(err, RK_CORRUPT,
				 "%s/log: not the line of index %" PRIu64,
				 c->dir, c->next);
	if (c->next == 0 && line.index == c->archive.last + 1)
		c->term = c->archive_term;
	if (line.term < c->term)
		return error_set(err, RK_CORRUPT,
				 "%s/log: term falls from %" PRIu64
				 " to %" PRIu64 " at index %" PRIu64,
				 c->dir, c->term, line.term, line.index);
	c->next = line.index + 1;
	c->term = line.term;
	return archive_compare(&c->archive, &c->cursor, text, line.index, err);
}

static bool
visit_line(void *context, struct slice text)
{
	struct check *c = context;

	return check_line(c, text, &c->err) == RK_OK;
}

/* There are no segments: this is an error unless there never were any. */
static enum rk_code
check_never_begun(const struct check *c, struct rk_error *err)
{
	char *path = reader_join(c->dir, LOG_BEGUN_NAME);
	enum rk_code rc;
	int fd;

	rc = file_open(path, FILE_READ, &fd, err);
	mem_free(path);
	if (rc == RK_ABSENT)
		return RK_OK;
	if (rc)
		return rc;
	file_close(fd);
	return error_set(err, RK_CORRUPT, "%s/log: all segments are missing",
			 c->dir);
}

/* Check that all segments belong to this member. */
static enum rk_code
check_owner(const struct check *c, struct rk_error *err)
{
	char *log_dir = log_dir_path(c->dir);
	struct log_files files = {.count = 0};
	enum rk_code rc = RK_CORRUPT;
	size_t count;
	int looks;

	for (looks = 0; rc == RK_CORRUPT && looks < LOOKS; looks++)
		rc = log_files_load(&files, log_dir, &c->identity,
				    LOG_FILES_LOOK, err);
	mem_free(log_dir);
	if (rc == RK_USAGE)
		/* There are files of another member. */
		return err->code = RK_CORRUPT;
	if (rc != RK_OK && rc != RK_ABSENT)
		return rc;
	count = files.count;
	log_files_close(&files);
	return count > 0 ? RK_OK : check_never_begun(c, err);
}

static enum rk_code
check_log(struct check *c, bool *gap, struct rk_error *err)
{
	struct log_recovered found = {.count = 0};
	struct rk_checked *checked = c->checked;
	enum rk_code rc;

	rc = log_inspect(c->dir, visit_line, c, &found, err);
	if (rc == RK_ABSENT && c->next == 0)
		rc = RK_OK; /* The directory is new. */
	if (rc == RK_OK && c->err.code != RK_OK) {
		*err = c->err;
		rc = err->code;
	}
	*gap = rc == RK_OK && found.compacted.index > c->archive.last;
	if (*gap)
		error_set(err, RK_CORRUPT,
			  "%s: the history ends at index %" PRIu64
			  ", but the log begins at %" PRIu64,
			  c->dir, c->archive.last, found.compacted.index + 1);
	checked->first = c->archive.first;
	checked->last = c->archive.last;
	checked->term = c->archive_term;
	if (c->next > c->archive.last + 1) {
		checked->last = c->next - 1;
		checked->term = c->term;
	}
	checked->committed = found.commit_hint > c->archive.last
				     ? found.commit_hint
				     : c->archive.last;
	checked->torn_bytes = found.torn_bytes;
	log_recovered_close(&found);
	return rc;
}

static enum rk_code
look(struct check *c, bool *gap, struct rk_error *err)
{
	enum rk_code rc;

	*gap = false;
	rc = check_snapshots(c, err);
	if (rc == RK_OK)
		rc = reader_newest_snapshot(c->dir, &c->newest, err);
	if (rc == RK_OK)
		rc = check_history(c, err);
	if (rc == RK_OK)
		rc = check_owner(c, err);
	if (rc == RK_OK)
		rc = check_log(c, gap, err);
	c->half_erased = c->cursor.half_erased;
	archive_cursor_close(&c->cursor);
	archive_close(&c->archive);
	snapshot_header_close(&c->newest);
	return rc;
}

/* A number that changes if the member erases data meanwhile: then checksums
 * that were read before are wrong. */
static uint64_t
erasing_mark(const char *dir)
{
	struct erased_list list = {.count = 0};
	struct snapshot_header h = {.bytes = 0};
	struct rk_error ignored;
	uint64_t mark = 0;

	if (reader_newest_snapshot(dir, &h, &ignored) == RK_OK)
		mark = h.meta.last.index * (LIMIT_ERASED + 1);
	if (erasing_read(dir, &list, &ignored) == RK_OK)
		mark += list.count;
	snapshot_header_close(&h);
	erased_close(&list);
	return mark;
}

static enum rk_code
check(const char *dir, struct rk_checked *checked, uint64_t *half,
      struct rk_error *err)
{
	struct identity identity;
	uint64_t mark;
	struct check c;
	enum rk_code rc;
	bool gap;
	int looks;

	rc = identity_read(dir, &identity, err);
	if (rc == RK_ABSENT)
		return error_set(err, rc,
				 "%s: not a data directory: it has no "
				 "identity.json",
				 dir);
	if (rc)
		return rc;
	*checked = (struct rk_checked){.node = identity.node};
	memcpy(checked->cluster, identity.cluster, sizeof identity.cluster);
	for (looks = 0; looks < LOOKS; looks++) {
		c = (struct check){
			.dir = dir, .identity = identity, .checked = checked};
		mark = erasing_mark(dir);
		rc = look(&c, &gap, err);
		*half = c.half_erased;
		if (!gap && rc != RK_ABSENT &&
		    (rc != RK_CORRUPT || erasing_mark(dir) == mark))
			return rc;
	}
	return err->code;
}

enum rk_code
rk_check_erased(const char *dir, struct rk_checked *checked, uint64_t *half,
		struct rk_error *err)
{
	/* Also filled by what is no error, such as a file that may be absent.
	 */
	struct rk_error own;
	enum rk_code rc = check(dir, checked, half, &own);

	if (rc != RK_OK)
		*err = own;
	return rc;
}

enum rk_code
rk_check(const char *dir, struct rk_checked *checked, struct rk_error *err)
{
	uint64_t half;

	return rk_check_erased(dir, checked, &half, err);
}
