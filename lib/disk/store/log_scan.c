/* log_scan.c - read and check all segments to find out what the log holds. */

#include "disk/store/log_scan.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "entry/line.h"

/* Bytes to read at a time. */
#define CHUNK (1U << 20)

/* A record, or one entry of a record, that waits for the end of its batch. */
struct pending {
	enum record_kind kind;
	enum rk_entry_type type;
	rk_index index;
	rk_term term;
	rk_id vote;
	uint64_t offset; /* Of the record. */
	uint64_t end;
	uint32_t line_bytes; /* 0: there is no valid line. */
};

/* The batch that is being read. */
struct batch {
	struct pending *items;
	size_t count;
	size_t cap;
	uint32_t records;
	uint32_t crc32c; /* Of their checksums. */
};

/* One call of log_scan_run(). Until the newest segment is reached, `scan->end`
 * and `scan->is_sealed` describe the current one. */
struct walk {
	struct log_scan *scan;
	struct log_recovered *now; /* In `scan`. */
	size_t run_cap;
	size_t size_cap;
	size_t configuration_cap;
	const char *source;
	const struct log_files *files;
	size_t i; /* Index into `files`. */
	struct segment_reader reader;
	uint64_t at; /* Offset of the current record. */
	/* If sealed: id of the next segment. */
	uint8_t next_id[SEGMENT_ID_BYTES];
	struct batch batch;
	struct log_placement placement;
};

/* ---- the state of the log ---- */

void
log_recovered_close(struct log_recovered *r)
{
	mem_free(r->runs);
	mem_free(r->sizes);
	mem_free(r->configurations);
	*r = (struct log_recovered){};
}

struct log_end
log_recovered_last(const struct log_recovered *r)
{
	if (r->count == 0)
		return r->compacted;
	return (struct log_end){r->compacted.index + r->count,
				r->runs[r->run_count - 1].term};
}

void
log_recovered_reset(struct log_recovered *r, struct log_end to)
{
	r->compacted = to;
	r->count = 0;
	r->run_count = 0;
	r->configuration_count = 0;
}

static void
append(struct walk *w, const struct pending *p)
{
	struct log_recovered *now = w->now;

	now->sizes = mem_grow(now->sizes, &w->size_cap, now->count + 1,
			      sizeof *now->sizes);
	now->sizes[now->count++] = p->line_bytes;
	if (now->run_count == 0 ||
	    now->runs[now->run_count - 1].term != p->term) {
		now->runs = mem_grow(now->runs, &w->run_cap, now->run_count + 1,
				     sizeof *now->runs);
		now->runs[now->run_count++] = (struct term_run){p->term, 0};
	}
	now->runs[now->run_count - 1].count++;
	if (p->type != RK_ENTRY_CONFIGURATION)
		return;
	now->configurations = mem_grow(
		now->configurations, &w->configuration_cap,
		now->configuration_count + 1, sizeof *now->configurations);
	now->configurations[now->configuration_count++] = p->index;
}

/* Drop the entries from `from` on, which is at most the next index. */
static void
truncate_from(struct log_recovered *now, rk_index from)
{
	struct term_run *last;
	uint64_t drop;

	/* If the truncated entries were in an older segment, which has been
	 * removed, the log is empty now and continues at `from`. */
	if (from <= now->compacted.index)
		log_recovered_reset(now, (struct log_end){from - 1, 0});
	drop = now->compacted.index + now->count + 1 - from;
	now->count -= (size_t)drop;
	while (drop > 0) {
		last = &now->runs[now->run_count - 1];
		if (last->count > drop) {
			last->count -= drop;
			break;
		}
		drop -= last->count;
		now->run_count--;
	}
	while (now->configuration_count > 0 &&
	       now->configurations[now->configuration_count - 1] >= from)
		now->configuration_count--;
}

/* Apply a record. False if it is inconsistent with the log: its checksum is
 * correct, so the disk is not the cause. */
static bool
apply(struct walk *w, const struct pending *p)
{
	struct log_end last = log_recovered_last(w->now);
	struct hard_state hard_state = {p->term, p->vote};
	struct log_placement_part part = {.index = p->index,
					  .count = 1,
					  .offset = p->offset,
					  .end = p->end};

	switch (p->kind) {
	case RECORD_ENTRIES:
		if (p->index != last.index + 1 || p->term < last.term ||
		    p->line_bytes == 0)
			return false;
		append(w, p);
		part.kind = LOG_PART_ENTRIES;
		break;
	case RECORD_HARD_STATE:
		if (p->term < w->now->hard_state.term)
			return false;
		w->now->hard_state = hard_state;
		w->now->has_voted |= hard_state.vote != 0;
		return true;
	case RECORD_TRUNCATE:
		if (p->index == 0 || p->index > last.index + 1)
			return false;
		truncate_from(w->now, p->index);
		part.kind = LOG_PART_TRUNCATE;
		break;
	case RECORD_RESET:
		log_recovered_reset(w->now,
				    (struct log_end){p->index, p->term});
		part.kind = LOG_PART_RESET;
		break;
	case RECORD_BATCH_END:
	case RECORD_SEAL:
		return false; /* These are never pending. */
	}
	log_placement_add(&w->placement, &part);
	return true;
}

/* ---- the batch that is being read ---- */

/* Add a record, which is at `offset`: each of its entries, up to the first line
 * that is not valid, or else the record itself. */
static void
add_record(struct batch *b, const struct segment_record *r, uint64_t offset)
{
	struct pending p = {
		.kind = r->kind,
		.index = r->index,
		.term = r->term,
		.vote = r->vote,
		.offset = offset,
		.end = offset + r->size,
	};
	struct slice rest = r->payload;
	struct line line = {};

	do {
		p.line_bytes = 0;
		if (r->kind == RECORD_ENTRIES &&
		    line_step(rest.data, rest.len, &line) &&
		    line.index == p.index) {
			p.type = line.type;
			p.term = line.term;
			p.line_bytes = (uint32_t)line.len;
		}
		b->items = mem_grow(b->items, &b->cap, b->count + 1, sizeof p);
		b->items[b->count++] = p;
		rest.data += p.line_bytes;
		rest.len -= p.line_bytes;
		p.index++;
	} while (rest.len > 0 && p.line_bytes > 0);
	b->records++;
	b->crc32c = record_add_checksum(b->crc32c, r->crc32c);
}

static void
clear_batch(struct batch *b)
{
	*b = (struct batch){.items = b->items, .cap = b->cap};
}

/* The index that the next record probably has; for messages. */
static rk_index
next_index(const struct walk *w)
{
	const struct pending *p;
	size_t i;

	for (i = w->batch.count; i > 0; i--) {
		p = &w->batch.items[i - 1];
		if (p->kind == RECORD_ENTRIES || p->kind == RECORD_RESET)
			return p->index + 1;
		if (p->kind == RECORD_TRUNCATE)
			return p->index;
	}
	return log_recovered_last(w->now).index + 1;
}

/* ---- the segments ---- */

static const struct log_file *
file_at(const struct walk *w)
{
	return &w->files->files[w->i];
}

static uint64_t
expected_batch(const struct walk *w)
{
	return w->now->batch + 1;
}

/* Open a reader for segment `i`, with a buffer no larger than the file. */
static enum rk_code
open_reader(const struct walk *w, size_t i, struct segment_reader *reader,
	    struct rk_error *err)
{
	uint64_t size;
	int fd;

	if (file_open_sized(log_files_path(w->files, i).text, FILE_READ, &fd,
			    &size, err))
		return err->code;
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
	size_t i;

	*count = 0;
	for (i = w->i; i < w->files->count && !rc; i++) {
		if (open_reader(w, i, &reader, err))
			return err->code;
		rc = segment_search(&reader,
				    i == w->i ? w->at : SEGMENT_HEAD_BYTES,
				    w->files->files[i].seed, expected_batch(w),
				    &found, err);
		close_reader(&reader);
		*count += found.later_batches;
	}
	return rc;
}

static enum rk_code
hint_at_valid(const struct walk *w, struct rk_error *err)
{
	char word[sizeof err->hint / 2];
	rk_index good = log_recovered_last(w->now).index;

	if (good <= w->now->compacted.index)
		return error_hint(err, "the disk or a copy damaged this file");
	return error_hint(err,
			  "the disk or a copy damaged this file. Good up to "
			  "%" PRIu64 ": raft-dump -i :%" PRIu64 " %s",
			  good, good,
			  rk_shell_word(w->source, word, sizeof word));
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
		  w->files->dir.text, file_at(w)->name, w->at, next_index(w),
		  batches, batches == 1 ? " follows" : "es follow");
	return hint_at_valid(w, err);
}

/* Report that the end of the log is missing: a later batch was on disk. */
static enum rk_code
report_truncated(const struct walk *w, struct rk_error *err)
{
	error_set(err, RK_CORRUPT,
		  "%s/%s: the end is missing from byte %" PRIu64
		  " on (index %" PRIu64 "); it was on disk",
		  w->files->dir.text, file_at(w)->name, w->scan->end,
		  log_recovered_last(w->now).index + 1);
	return hint_at_valid(w, err);
}

static enum rk_code
report_inconsistent(const struct walk *w, uint64_t offset, struct rk_error *err)
{
	return error_set(err, RK_CORRUPT,
			 "%s/%s: a record with a good checksum does not fit at "
			 "byte %" PRIu64 " (index %" PRIu64 ")",
			 w->files->dir.text, file_at(w)->name, offset,
			 log_recovered_last(w->now).index + 1);
}

/* Report that the segment after the current one is missing. */
static enum rk_code
report_gap(const struct walk *w, struct rk_error *err)
{
	if (w->i + 1 == w->files->count)
		error_set(err, RK_CORRUPT,
			  "%s: a segment is missing: the one that follows %s",
			  w->files->dir.text, file_at(w)->name);
	else
		error_set(err, RK_CORRUPT,
			  "%s: a segment is missing between %s and %s",
			  w->files->dir.text, file_at(w)->name,
			  w->files->files[w->i + 1].name);
	return error_hint(err, "restore the file; without it the log of this "
			       "member is incomplete");
}

/* ---- following the chain ---- */

/* Whether a segment's header is consistent with the records before it. After a
 * truncation, either side may lack the term of the last entry, and has 0: the
 * writer until it is restarted, and the scan if the segment with that entry has
 * been removed. */
static bool
head_continues(const struct log_recovered *now, const struct segment_head *head)
{
	struct log_end last = log_recovered_last(now);

	return head->first_batch == now->batch + 1 &&
	       head->last.index == last.index &&
	       (head->last.term == last.term || head->last.term == 0 ||
		last.term == 0) &&
	       head->hard_state.term == now->hard_state.term &&
	       head->hard_state.vote == now->hard_state.vote;
}

static enum rk_code
apply_batch(struct walk *w, const struct segment_record *end,
	    struct rk_error *err)
{
	size_t i;

	w->placement.count = 0;
	for (i = 0; i < w->batch.count; i++)
		if (!apply(w, &w->batch.items[i]))
			return report_inconsistent(w, w->batch.items[i].offset,
						   err);
	clear_batch(&w->batch);
	log_map_note(w->scan->map, &w->placement);
	w->now->batch = end->batch;
	if (w->now->commit_hint < end->commit)
		w->now->commit_hint = end->commit;
	w->scan->is_proven = end->records == 0;
	w->scan->end = w->at + end->size;
	return RK_OK;
}

/* Read the records from w->at on, up to one that is not valid or does not
 * belong there. */
static enum rk_code
scan_records(struct walk *w, struct rk_error *err)
{
	struct segment_record r;
	bool valid;

	for (;; w->at += r.size) {
		if (segment_reader_record(&w->reader, w->at, file_at(w)->seed,
					  &r, &valid, err))
			return err->code;
		if (!valid || r.batch != expected_batch(w))
			return RK_OK;
		if (r.kind == RECORD_SEAL) {
			w->scan->is_sealed = w->batch.count == 0;
			memcpy(w->next_id, r.payload.data, SEGMENT_ID_BYTES);
			return RK_OK;
		}
		if (r.kind != RECORD_BATCH_END) {
			add_record(&w->batch, &r, w->at);
			continue;
		}
		if (r.records != w->batch.records ||
		    r.batch_crc32c != w->batch.crc32c)
			return RK_OK;
		if (apply_batch(w, &r, err))
			return err->code;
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
	return !rc && w->at == at ? report_damage(w, err) : rc;
}

/* Find the end of the log, in the newest segment. */
static enum rk_code
find_end(struct walk *w, struct rk_error *err)
{
	struct log_scan *scan = w->scan;
	struct segment_found found = {};

	while (!scan->is_sealed) {
		if (segment_search(&w->reader, w->at, file_at(w)->seed,
				   expected_batch(w), &found, err))
			return err->code;
		if (!found.later)
			break;
		if (rescan(w, err))
			return err->code;
		found = (struct segment_found){};
	}
	if (scan->is_sealed && !w->files->open_ended)
		return report_gap(w, err);
	if (w->now->batch < w->files->proven)
		return report_truncated(w, err);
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

	if (w->scan->is_sealed) {
		if (memcmp(w->next_id, next->head.id, SEGMENT_ID_BYTES) != 0)
			return report_gap(w, err);
		return RK_OK;
	}
	if (w->i + 2 == w->files->count &&
	    next->head.first_batch == expected_batch(w)) {
		w->scan->seal_at = w->scan->end;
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
	struct segment_record r;
	enum rk_code rc;
	bool sealed;

	if (open_reader(w, w->i - 1, &reader, err))
		return err->code;
	reader.chunk = RECORD_SEAL_BYTES;
	rc = segment_reader_record(&reader, w->scan->seal_at, newest[-1].seed,
				   &r, &sealed, err);
	sealed = !rc && sealed && r.kind == RECORD_SEAL &&
		 r.batch == newest->head.first_batch &&
		 memcmp(r.payload.data, newest->head.id, SEGMENT_ID_BYTES) == 0;
	close_reader(&reader);
	if (rc)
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

	if (w->i > 0 && !head_continues(w->now, &file_at(w)->head))
		return report_inconsistent(w, 0, err);
	w->at = scan->end = SEGMENT_HEAD_BYTES;
	scan->is_sealed = false;
	scan->is_proven = true;
	clear_batch(&w->batch);
	log_map_add_segment(scan->map, file_at(w)->name, file_at(w)->seed);
	if (scan_records(w, err))
		return err->code;
	if (w->i + 1 < w->files->count)
		return check_end(w, err);
	if (find_end(w, err))
		return err->code;
	return scan->seal_at != 0 && scan->end > SEGMENT_HEAD_BYTES
		       ? recheck_seal(w, err)
		       : RK_OK;
}

static enum rk_code
walk_file(struct walk *w, struct rk_error *err)
{
	enum rk_code rc;

	if (open_reader(w, w->i, &w->reader, err))
		return err->code;
	rc = walk_segment(w, err);
	/* What looks like the end of the log may be the unreadable part. */
	if (!rc && w->reader.is_unreadable)
		rc = error_set(err, RK_CORRUPT,
			       "%s/%s: the disk cannot read a part after byte "
			       "%" PRIu64,
			       w->files->dir.text, file_at(w)->name,
			       w->scan->end);
	close_reader(&w->reader);
	return rc;
}

enum rk_code
log_scan_run(struct log_scan *scan, const char *source,
	     const struct log_files *files, struct rk_error *err)
{
	struct log_recovered *now = &scan->now;
	struct walk w = {
		.scan = scan, .now = now, .source = source, .files = files};
	const struct segment_head *head = &files->files[0].head;
	enum rk_code rc = RK_OK;

	assert(files->count > 0);
	*scan = (struct log_scan){
		.now.hard_state = head->hard_state,
		.now.has_voted = head->hard_state.vote != 0,
		.now.compacted = head->last,
		.now.commit_hint = head->commit,
		.now.batch = head->first_batch - 1,
		.map = log_map_new(files->dir.text, head->last.index),
	};
	for (; w.i < files->count && !rc; w.i++)
		rc = walk_file(&w, err);
	/* A leader may know that an entry is committed before it has written
	 * the entry itself: the others have it. */
	if (now->commit_hint > log_recovered_last(now).index)
		now->commit_hint = log_recovered_last(now).index;
	log_placement_close(&w.placement);
	mem_free(w.batch.items);
	return rc;
}

void
log_scan_take(struct log_scan *scan, const struct log_files *files,
	      struct log_recovered *recovered)
{
	*recovered = scan->now;
	scan->now = (struct log_recovered){};
	recovered->torn_bytes = scan->torn_end - scan->end;
	recovered->unknown_files = files->unknown_count;
	memcpy(recovered->unknown_file, files->unknown,
	       sizeof recovered->unknown_file);
}

void
log_scan_close(struct log_scan *scan)
{
	log_recovered_close(&scan->now);
	log_map_free(scan->map);
	*scan = (struct log_scan){};
}
