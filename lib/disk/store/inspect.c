/* inspect.c - read a log that may belong to a running member.
 *
 * First all files are scanned, then the entries that are still in the log are
 * visited. Meanwhile the member may compact the log and remove or reuse its
 * files. So after any error the files are listed and read again, and the error
 * is only reported if it recurs. If the log is damaged, the good entries before
 * the damage are visited anyway: there may be no other copy of them. */

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/error.h"
#include "disk/store/log_scan.h"

#define TRIES 100

/* The approximate number of bytes to read at a time. */
#define VISIT_BYTES (1U << 20)

/* The first batch of the oldest and of the newest segment in the list. They
 * show whether the member has changed its segments. */
struct segment_range {
	uint64_t oldest;
	uint64_t newest;
};

/* One traversal of all entries, which may take several attempts. */
struct traversal {
	bool (*visit)(void *context, struct slice line);
	void *context;
	const char *source; /* The directory or the single file. */
	bool is_file;
	rk_index next; /* The next entry to visit; 0: none was visited. */
	bool stopped;
	/* The error recurred, so it is real: visit the valid entries. */
	bool last_try;
};

static void
visit_lines(struct traversal *t, const struct bytes *lines)
{
	const uint8_t *p = lines->data;
	const uint8_t *end = p + lines->len;
	const uint8_t *newline;
	struct slice line;

	while (p < end && !t->stopped) {
		newline = memchr(p, '\n', (size_t)(end - p));
		assert(newline != nullptr); /* The scan has checked this. */
		line = (struct slice){p, (size_t)(newline + 1 - p)};
		t->stopped = !t->visit(t->context, line);
		t->next++;
		p = newline + 1;
	}
}

static enum rk_code
visit_all(struct traversal *t, const struct log_scan *scan,
	  struct rk_error *err)
{
	rk_index first = scan->now.compacted.index + 1;
	rk_index end = log_map_end(scan->map);
	struct bytes lines = {};
	enum rk_code rc = RK_OK;
	rk_index got;

	if (t->next == 0)
		t->next = first;
	if (t->next < first)
		return error_set(err, RK_ABSENT,
				 "entries %" PRIu64 " to %" PRIu64
				 " were compacted while they were read",
				 t->next, first - 1);
	while (t->next < end && !t->stopped && !rc) {
		lines.len = 0;
		rc = log_map_read(scan->map, t->next, end, VISIT_BYTES, &lines,
				  &got, err);
		if (!rc)
			visit_lines(t, &lines);
	}
	bytes_close(&lines);
	return rc;
}

/* The number of the newest segment's first batch; 0 if there is none. */
static uint64_t
newest_batch(const struct log_files *f)
{
	return f->count > 0 ? f->files[f->count - 1].head.first_batch : 0;
}

/* Whether a segment exists that is newer than all in `files`. */
static bool
has_newer_segment(const struct log_files *files)
{
	struct log_files now;
	struct rk_error ignored;
	bool followed;

	followed = log_files_load(&now, files->dir.text, nullptr,
				  LOG_FILES_READ_ONLY, &ignored) == RK_OK &&
		   newest_batch(&now) > newest_batch(files);
	log_files_close(&now);
	return followed;
}

static enum rk_code
scan_and_visit(struct traversal *t, struct log_files *files,
	       struct log_recovered *recovered, struct rk_error *err)
{
	struct log_scan scan;
	struct rk_error ignored;
	enum rk_code rc;

	/* A busy member may start new segments while the listed ones are read.
	 * That is not an error: the result is then the log as it was when they
	 * were listed. But if the last segment is sealed and there is no newer
	 * one, a segment is lost. */
	files->open_ended = true;
	rc = log_scan_run(&scan, t->source, files, err);
	if (!rc && scan.is_sealed && !t->is_file && !has_newer_segment(files)) {
		log_scan_close(&scan);
		files->open_ended = false;
		rc = log_scan_run(&scan, t->source, files, err);
	}
	if (!rc && t->visit != nullptr)
		rc = visit_all(t, &scan, err);
	else if (rc == RK_CORRUPT && t->visit != nullptr && t->last_try)
		(void)(visit_all(t, &scan, &ignored) == RK_OK);
	if (!rc)
		log_scan_take(&scan, files, recovered);
	log_scan_close(&scan);
	return rc;
}

static enum rk_code
inspect_once(struct traversal *t, struct log_recovered *recovered,
	     struct segment_range *seen, struct rk_error *err)
{
	struct path log_dir = path_join(t->source, LOG_DIR_NAME);
	struct log_files files;
	struct log_begun begun;
	enum rk_code rc;

	*seen = (struct segment_range){};
	if (log_begun_read(t->source, &begun, err) ||
	    log_files_load(&files, log_dir.text, nullptr, LOG_FILES_READ_ONLY,
			   err))
		return err->code;
	if (files.count == 0)
		return error_set(err, RK_ABSENT, "%s: no segments",
				 log_dir.text);
	files.proven = begun.note.batch;
	seen->oldest = files.files[0].head.first_batch;
	seen->newest = newest_batch(&files);
	rc = scan_and_visit(t, &files, recovered, err);
	log_files_close(&files);
	return rc;
}

enum rk_code
inspect_log_dir(const char *dir,
		bool (*visit)(void *context, struct slice line), void *context,
		struct log_recovered *recovered, struct rk_error *err)
{
	struct traversal t = {
		.visit = visit, .context = context, .source = dir};
	struct segment_range before = {};
	struct segment_range seen;
	struct rk_error last = {.code = RK_OK};
	int i;

	for (i = 0; i < TRIES; i++) {
		if (inspect_once(&t, recovered, &seen, err) == RK_OK)
			return RK_OK;
		if (strcmp(err->text, last.text) == 0 &&
		    seen.oldest == before.oldest &&
		    seen.newest == before.newest)
			break;
		last = *err;
		before = seen;
	}
	/* The error is real. Visit the good entries before it. */
	t.last_try = true;
	return inspect_once(&t, recovered, &seen, err);
}

enum rk_code
inspect_log_file(const char *path,
		 bool (*visit)(void *context, struct slice line), void *context,
		 struct log_recovered *recovered, struct rk_error *err)
{
	struct traversal t = {.visit = visit,
			      .context = context,
			      .source = path,
			      .is_file = true,
			      .last_try = true};
	struct log_files files;
	enum rk_code rc = log_files_load_one(&files, path, err);

	if (!rc)
		rc = scan_and_visit(&t, &files, recovered, err);
	log_files_close(&files);
	return rc;
}
