/* log_scan.c - read and check all segments to find out what the log holds. */

#include "store/log_scan.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "store/file.h"

/* Bytes to read at a time. */
#define CHUNK (1U << 20)

/* The scan of one segment. */
struct walk {
	struct log_scan *scan;
	const char *log_dir;
	const char *source;
	const struct log_files *files;
	size_t i; /* Index into `files`. */
	struct segment_reader reader;
	uint64_t at;  /* Offset of the current record. */
	uint64_t end; /* The end of the last complete batch. */
	bool sealed;
	/* If sealed: id of the next segment. */
	uint8_t next_id[SEGMENT_ID_BYTES];
	struct log_placement placement;
};

static const struct log_file *
file_at(const struct walk *w)
{
	return &w->files->files[w->i];
}

static uint64_t
expected_batch(const struct walk *w)
{
	return w->scan->state.now.batch + 1;
}

/* Open a reader for segment `i`, with a buffer no larger than the file. */
static enum rk_code
open_reader(const struct walk *w, size_t i, struct segment_reader *reader,
	    struct rk_error *err)
{
	struct path path = path_join(w->log_dir, w->files->files[i].name);
	uint64_t size;
	int fd;

	if (file_open(path.text, FILE_READ, &fd, err))
		return err->code;
	if (file_size(fd, &size, err)) {
		file_close(fd);
		return err->code;
	}
	segment_reader_init(reader, fd, size < CHUNK ? (size_t)size : CHUNK);
	return RK_OK;
}

static void
close_reader(struct segment_reader *reader)
{
	segment_reader_close(reader);
	file_close(reader->fd);
}

/* ---- error reports ---- */

/* Count the valid batch ends after the damage, in this and all later
 * segments. */
static enum rk_code
count_later_batches(const struct walk *w, uint64_t *count, struct rk_error *err)
{
	struct segment_found found;
	struct segment_reader reader;
	enum rk_code rc = RK_OK;
	uint64_t from = w->at;
	size_t i;

	*count = 0;
	for (i = w->i; i < w->files->count && rc == RK_OK; i++) {
		rc = open_reader(w, i, &reader, err);
		if (rc != RK_OK)
			return rc;
		rc = segment_search(&reader, from, w->files->files[i].seed,
				    expected_batch(w), &found, err);
		close_reader(&reader);
		*count += found.later_batches;
		from = SEGMENT_HEAD_BYTES;
	}
	return rc;
}

static enum rk_code
hint_at_valid(const struct walk *w, struct rk_error *err)
{
	rk_index good = log_state_last(&w->scan->state).index;

	if (good <= w->scan->state.now.compacted.index)
		return error_hint(err, "the disk or a copy damaged this file");
	return error_hint(err,
			  "the disk or a copy damaged this file. Good up to "
			  "%" PRIu64 ": raft-dump -i :%" PRIu64 " %s",
			  good, good, w->source);
}

static enum rk_code
report_damage(const struct walk *w, struct rk_error *err)
{
	uint64_t batches;

	if (count_later_batches(w, &batches, err))
		return err->code;
	error_set(err, RK_CORRUPT,
		  "%s/%s: bad checksum at byte %" PRIu64 " (index %" PRIu64
		  "); %" PRIu64 " valid batch%s",
		  w->log_dir, file_at(w)->name, w->at,
		  log_state_next_index(&w->scan->state), batches,
		  batches == 1 ? " follows" : "es follow");
	return hint_at_valid(w, err);
}

/* Report that the end of the log is missing: a later batch was on disk. */
static enum rk_code
report_truncated(const struct walk *w, struct rk_error *err)
{
	error_set(err, RK_CORRUPT,
		  "%s/%s: the end is missing from byte %" PRIu64
		  " on (index %" PRIu64 "); it was on disk",
		  w->log_dir, file_at(w)->name, w->end,
		  log_state_last(&w->scan->state).index + 1);
	return hint_at_valid(w, err);
}

static enum rk_code
report_inconsistent(const struct walk *w, uint64_t offset, struct rk_error *err)
{
	return error_set(err, RK_CORRUPT,
			 "%s/%s: a record with a good checksum does not fit at "
			 "byte %" PRIu64 " (index %" PRIu64 ")",
			 w->log_dir, file_at(w)->name, offset,
			 log_state_last(&w->scan->state).index + 1);
}

/* Report that the segment after the current one is missing. */
static enum rk_code
report_gap(const struct walk *w, struct rk_error *err)
{
	if (w->i + 1 == w->files->count)
		error_set(err, RK_CORRUPT,
			  "%s: a segment is missing: the one that follows %s",
			  w->log_dir, file_at(w)->name);
	else
		error_set(err, RK_CORRUPT,
			  "%s: a segment is missing between %s and %s",
			  w->log_dir, file_at(w)->name,
			  w->files->files[w->i + 1].name);
	return error_hint(err, "restore the file; without it the log of this "
			       "member is incomplete");
}

/* ---- following the chain ---- */

/* Whether a segment's header is consistent with the records before it. */
static bool
head_continues(const struct log_state *s, const struct segment_head *head)
{
	struct log_end last = log_state_last(s);

	return head->first_batch == s->now.batch + 1 &&
	       head->last.index == last.index &&
	       (head->last.term == last.term || head->last.term == 0) &&
	       head->hard_state.term == s->now.hard_state.term &&
	       head->hard_state.vote == s->now.hard_state.vote;
}

static enum rk_code
apply_batch(struct walk *w, const struct record *end, struct rk_error *err)
{
	uint64_t offset = w->at;

	w->placement.count = 0;
	if (!log_state_end_batch(&w->scan->state, end, &w->placement, &offset))
		return report_inconsistent(w, offset, err);
	log_map_note(w->scan->map, &w->placement);
	w->end = w->at + end->size;
	return RK_OK;
}

/* Read the records from w->at on, up to one that is not valid or does not
 * belong there. */
static enum rk_code
scan_records(struct walk *w, struct rk_error *err)
{
	struct log_state *s = &w->scan->state;
	struct record r;
	enum rk_code rc;
	bool valid;

	for (;; w->at += r.size) {
		rc = segment_reader_record(&w->reader, w->at, file_at(w)->seed,
					   &r, &valid, err);
		if (rc != RK_OK)
			return rc;
		if (!valid || r.batch != expected_batch(w))
			return RK_OK;
		if (r.kind == RECORD_SEAL) {
			w->sealed = s->pending_count == 0;
			memcpy(w->next_id, r.payload.data, SEGMENT_ID_BYTES);
			return RK_OK;
		}
		if (r.kind != RECORD_BATCH_END) {
			log_state_add(s, &r, w->at);
			continue;
		}
		if (!log_state_batch_is_whole(s, &r))
			return RK_OK;
		rc = apply_batch(w, &r, err);
		if (rc != RK_OK)
			return rc;
	}
}

/* Another process may be writing the log, and may have completed the record at
 * w->at since we read it. If it is still not valid now, it is damaged. */
static enum rk_code
rescan(struct walk *w, struct rk_error *err)
{
	uint64_t at = w->at;
	enum rk_code rc;

	segment_reader_forget(&w->reader);
	rc = scan_records(w, err);
	return rc == RK_OK && w->at == at ? report_damage(w, err) : rc;
}

/* Find the end of the log, in the newest segment. */
static enum rk_code
find_end(struct walk *w, struct rk_error *err)
{
	struct log_scan *scan = w->scan;
	struct segment_found found;

	for (;;) {
		found = (struct segment_found){0};
		if (w->sealed)
			break;
		if (segment_search(&w->reader, w->at, file_at(w)->seed,
				   expected_batch(w), &found, err))
			return err->code;
		if (!found.later)
			break;
		if (rescan(w, err))
			return err->code;
	}
	scan->is_sealed = w->sealed;
	if (w->sealed && !w->files->alone && !w->files->open_ended)
		return report_gap(w, err);
	if (scan->state.now.batch < w->files->proven)
		return report_truncated(w, err);
	scan->end = w->end;
	scan->torn_end = w->at > found.same_end ? w->at : found.same_end;
	/* In a recycled file, old data follow instead of zeros. */
	if (!file_at(w)->head.recycled && scan->torn_end < found.zeros_from)
		scan->torn_end = found.zeros_from;
	return RK_OK;
}

/* Check the end of an older segment, which must be sealed. Only the last of
 * them may lack its seal, and only if the newest segment is empty: then a crash
 * occurred before the seal was written. */
static enum rk_code
check_end(struct walk *w, struct rk_error *err)
{
	const struct log_file *next = &w->files->files[w->i + 1];

	if (w->sealed) {
		if (memcmp(w->next_id, next->head.id, SEGMENT_ID_BYTES) != 0)
			return report_gap(w, err);
		return RK_OK;
	}
	if (w->i + 2 == w->files->count &&
	    next->head.first_batch == expected_batch(w)) {
		w->scan->seal_at = w->end;
		return RK_OK;
	}
	return report_damage(w, err);
}

/* The newest segment has batches, so the previous one must be sealed. The scan
 * found no seal, but a running member may have written it since: check
 * again. */
static enum rk_code
recheck_seal(struct walk *w, struct rk_error *err)
{
	const struct log_file *newest = file_at(w);
	struct segment_reader reader;
	struct record r;
	enum rk_code rc;
	bool sealed;

	if (open_reader(w, w->i - 1, &reader, err))
		return err->code;
	reader.chunk = RECORD_SEAL_BYTES;
	rc = segment_reader_record(&reader, w->scan->seal_at, newest[-1].seed,
				   &r, &sealed, err);
	sealed = rc == RK_OK && sealed && r.kind == RECORD_SEAL &&
		 r.batch == newest->head.first_batch &&
		 memcmp(r.payload.data, newest->head.id, SEGMENT_ID_BYTES) == 0;
	close_reader(&reader);
	if (rc != RK_OK)
		return rc;
	if (!sealed) {
		w->i--;
		w->at = w->scan->seal_at;
		return report_damage(w, err);
	}
	w->scan->seal_at = 0;
	return RK_OK;
}

static enum rk_code
walk_segment(struct walk *w, struct rk_error *err)
{
	struct log_scan *scan = w->scan;
	bool newest = w->i + 1 == w->files->count;
	enum rk_code rc;

	if (w->i > 0 && !head_continues(&scan->state, &file_at(w)->head))
		return report_inconsistent(w, 0, err);
	w->at = SEGMENT_HEAD_BYTES;
	w->end = SEGMENT_HEAD_BYTES;
	w->sealed = false;
	scan->state.is_proven = true;
	log_map_add_segment(scan->map, file_at(w)->name, file_at(w)->seed);
	rc = scan_records(w, err);
	if (rc == RK_OK)
		rc = newest ? find_end(w, err) : check_end(w, err);
	if (rc == RK_OK && newest && scan->seal_at != 0 &&
	    w->end > SEGMENT_HEAD_BYTES)
		rc = recheck_seal(w, err);
	log_state_drop_batch(&scan->state);
	return rc;
}

static enum rk_code
walk_file(struct walk *w, struct rk_error *err)
{
	enum rk_code rc;

	rc = open_reader(w, w->i, &w->reader, err);
	if (rc != RK_OK)
		return rc;
	rc = walk_segment(w, err);
	/* What looks like the end of the log may be the unreadable part. */
	if (rc == RK_OK && w->reader.is_unreadable)
		rc = error_set(err, RK_CORRUPT,
			       "%s/%s: the disk cannot read a part after byte "
			       "%" PRIu64,
			       w->log_dir, file_at(w)->name, w->end);
	close_reader(&w->reader);
	return rc;
}

enum rk_code
log_scan_run(struct log_scan *scan, const char *log_dir, const char *source,
	     const struct log_files *files, struct rk_error *err)
{
	struct walk w = {
		.scan = scan,
		.log_dir = log_dir,
		.source = source,
		.files = files,
	};
	struct log_recovered *now = &scan->state.now;
	enum rk_code rc = RK_OK;

	assert(files->count > 0);
	*scan = (struct log_scan){0};
	log_state_init(&scan->state, &files->files[0].head);
	scan->map = log_map_new(log_dir, now->compacted.index);
	for (; w.i < files->count && rc == RK_OK; w.i++)
		rc = walk_file(&w, err);
	/* A leader may know that an entry is committed before it has written
	 * the entry itself: the others have it. */
	if (now->commit_hint > log_state_last(&scan->state).index)
		now->commit_hint = log_state_last(&scan->state).index;
	log_placement_close(&w.placement);
	return rc;
}

void
log_scan_take(struct log_scan *scan, const struct log_files *files,
	      struct log_recovered *recovered)
{
	*recovered = scan->state.now;
	scan->state.now = (struct log_recovered){0};
	recovered->torn_bytes = scan->torn_end - scan->end;
	recovered->unknown_files = files->unknown_count;
	memcpy(recovered->unknown_file, files->unknown,
	       sizeof recovered->unknown_file);
}

void
log_scan_close(struct log_scan *scan)
{
	log_state_close(&scan->state);
	log_map_free(scan->map);
	*scan = (struct log_scan){0};
}
