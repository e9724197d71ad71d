/* log_salvage.c - rebuild a log from the remains of a damaged one. */

#include "store/log_salvage.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/line.h"
#include "base/mem.h"
#include "base/merge.h"
#include "store/history_files.h"
#include "store/log_writer.h"
#include "store/snapshot_files.h"

/* Bytes to read, and to write as one batch. */
#define CHUNK_BYTES (1U << 20)

/* The most bytes to take from the history: what a log has behind its snapshot
 * by default. Less with 32-bit addresses, as a repair holds a copy for each
 * member. */
#define HISTORY_MOST_BYTES (SIZE_MAX > UINT32_MAX ? 1U << 30 : 1U << 28)

/* No record with an entry is shorter. */
#define ENTRY_RECORD_BYTES 104

/* The size of a gap is unknown. */
#define ANY_BYTES UINT64_MAX

/* Consecutive entries of one term, in one record or in memory. */
struct span {
	rk_index first;
	uint64_t count;
	rk_term term;
	uint64_t time_ms;      /* Of the first one; 0: not known. */
	bool is_configuration; /* Then it is one entry. */
	struct bytes lines;    /* Empty: they are in a segment, */
	size_t file;
	uint64_t offset; /* in this record. */
	uint64_t run;    /* How many gaps came before it. */
	bool is_unsure;  /* A later gap may have truncated it. */
};

struct log_salvage {
	char *dir;
	const struct identity *id;
	const struct snapshot_header *snapshot;
	struct log_begun begun;
	struct log_files files;
	struct segment_reader reader;
	size_t reading; /* The file of `reader`. */

	struct span *spans; /* Ascending. */
	size_t count;
	size_t cap;
	/* The end of the log of which the spans are parts. Term 0: not known,
	 * or not of use to confirm other entries. */
	struct log_end last;
	struct log_end had;
	rk_index commit;
	/* The last committed entry that may have replaced one of the lost end.
	 * Lines after it count only if they follow it in the same offer. */
	rk_index replacing;
	struct hard_state hard_state;
	bool has_vote;
	enum log_ending ending;
	uint64_t batch; /* The last one that was applied. */
	rk_index first; /* The first entry that was found; 0: none. */
	rk_index seen;  /* As in struct log_salvaged. */
	bool is_unreadable;
};

/* A valid record of the batch that is being read. */
struct pending {
	uint64_t offset;
	uint64_t skipped; /* Bytes before it that are no valid records. */
};

/* The state of the scan. */
struct scan {
	struct log_salvage *s;
	uint64_t run;
	/* Bytes lost since the last record that says where the log ends, and
	 * the last batch that they may be of. */
	uint64_t gap_bytes;
	uint64_t gap_batch;
	rk_index gap_commit; /* What batch ends have said since then. */

	struct pending *pending;
	size_t pending_count;
	size_t pending_cap;
	uint64_t pending_batch;
	uint32_t pending_crc32c;
	bool has_end; /* The batch has its end, but is not whole. */

	uint64_t next_at; /* Where the last valid record of this file ends. */
	bool is_sealed;
};

/* ---- spans ---- */

static rk_index
span_last(const struct span *span)
{
	return span->first + span->count - 1;
}

/* The first span that ends at `index` or later; NULL: none. */
static const struct span *
find_span(const struct log_salvage *s, rk_index index)
{
	size_t low = 0;
	size_t high = s->count;
	size_t middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (span_last(&s->spans[middle]) < index)
			low = middle + 1;
		else
			high = middle;
	}
	return low < s->count ? &s->spans[low] : NULL;
}

static struct span *
add_span(struct log_salvage *s, struct span span)
{
	s->spans = mem_grow(s->spans, &s->cap, s->count + 1, sizeof span);
	s->spans[s->count] = span;
	return &s->spans[s->count++];
}

/* Add an entry to `span`, which may be NULL, or else to a new one. */
static struct span *
add_entry(struct log_salvage *s, struct span *span, const struct line *line)
{
	bool is_configuration = line->type == RK_ENTRY_CONFIGURATION;

	if (span == NULL || span->term != line->term ||
	    span_last(span) + 1 != line->index || span->is_configuration ||
	    is_configuration || span->lines.len >= CHUNK_BYTES)
		span = add_span(
			s, (struct span){.first = line->index,
					 .term = line->term,
					 .time_ms = line->time_ms,
					 .is_configuration = is_configuration});
	span->count++;
	return span;
}

/* The term that confirms an entry at `index`: that of the next known one. */
static rk_term
term_above(const struct log_salvage *s, rk_index index)
{
	const struct span *span = find_span(s, index);

	if (span != NULL)
		return span->term;
	return index <= s->last.index ? s->last.term : 0;
}

static bool
has_entry(const struct log_salvage *s, rk_index index)
{
	const struct span *span = find_span(s, index);

	return span != NULL && span->first <= index;
}

/* Whether a log that ends at `end` is older than one that ends at `other`. */
static bool
is_before(struct log_end end, struct log_end other)
{
	return end.term < other.term ||
	       (end.term == other.term && end.index < other.index);
}

/* ---- reading segments ---- */

static enum rk_code
enter_file(struct log_salvage *s, size_t file, size_t chunk,
	   struct rk_error *err)
{
	s->reader.chunk = chunk;
	if (s->reader.fd >= 0 && s->reading == file)
		return RK_OK;
	file_close(s->reader.fd);
	segment_reader_close(&s->reader);
	segment_reader_init(&s->reader, -1, chunk);
	s->reading = file;
	return file_open(log_files_path(&s->files, file).text, FILE_READ,
			 &s->reader.fd, err);
}

/* Read a record of the current file that was valid before. */
static enum rk_code
read_again(struct log_salvage *s, uint64_t offset, struct record *r,
	   struct rk_error *err)
{
	const struct log_file *file = &s->files.files[s->reading];
	bool valid;

	if (segment_reader_record(&s->reader, offset, file->seed, r, &valid,
				  err))
		return err->code;
	return valid ? RK_OK
		     : error_set(err, RK_FAILED,
				 "%s: byte %" PRIu64
				 " differs from one read to the next",
				 log_files_path(&s->files, s->reading).text,
				 offset);
}

/* Without the header, the start value of the checksums follows from any record.
 * It counts if the next record has the same. */
static enum rk_code
find_seed(struct log_salvage *s, struct log_file *file, struct rk_error *err)
{
	const uint8_t *data;
	uint8_t place[8];
	struct record r;
	uint64_t size;
	uint64_t at;
	size_t got;
	bool valid = false;

	for (at = SEGMENT_HEAD_BYTES; !valid; at += RECORD_ALIGN) {
		if (segment_reader_get(&s->reader, at, RECORD_HEAD_BYTES, &data,
				       &got, err))
			return err->code;
		if (got < RECORD_HEAD_BYTES)
			return RK_OK;
		size = record_claimed_size(data);
		if (size == 0)
			continue;
		if (segment_reader_get(&s->reader, at, (size_t)size, &data,
				       &got, err))
			return err->code;
		if (got < size)
			continue;
		bytes_put_u64(place, at);
		file->seed =
			sums_without(sums_without(bytes_get_u32(data), data + 4,
						  (size_t)size - 4),
				     place, sizeof place);
		if (segment_reader_record(&s->reader, at + size, file->seed, &r,
					  &valid, err))
			return err->code;
	}
	file->head.first_batch = r.batch;
	return RK_OK;
}

/* List the segments in order. Those of which nothing is left come first, and
 * have the first batch 0. */
static enum rk_code
list_files(struct log_salvage *s, struct rk_error *err)
{
	struct log_file *file;
	size_t i;

	if (log_files_load(&s->files, path_join(s->dir, LOG_DIR_NAME).text,
			   s->id, LOG_FILES_SALVAGE, err))
		return err->code;
	for (i = 0; i < s->files.count; i++) {
		file = &s->files.files[i];
		if (!file->is_headless)
			continue;
		file->head = (struct segment_head){.first_batch = 0};
		if (enter_file(s, i, CHUNK_BYTES, err) ||
		    find_seed(s, file, err))
			return err->code;
		s->is_unreadable |= s->reader.is_unreadable;
	}
	log_files_sort(&s->files);
	s->reading = SIZE_MAX;
	return RK_OK;
}

/* ---- applying records ---- */

static void
note_gap(struct scan *c, uint64_t bytes, uint64_t batch)
{
	c->gap_bytes += bytes < ANY_BYTES - c->gap_bytes
				? bytes
				: ANY_BYTES - c->gap_bytes;
	c->gap_batch = batch;
	c->s->has_vote = false;
}

/* What was not committed before a gap may have been replaced in it. */
static void
close_gap(struct scan *c)
{
	struct log_salvage *s = c->s;
	size_t i = s->count;
	struct span rest;

	while (i > 0 && s->spans[i - 1].first > s->commit)
		s->spans[--i].is_unsure = true;
	if (i > 0 && span_last(&s->spans[i - 1]) > s->commit) {
		rest = s->spans[i - 1];
		rest.count = span_last(&rest) - s->commit;
		rest.first = s->commit + 1;
		rest.time_ms = 0;
		rest.is_unsure = true;
		s->spans[i - 1].count -= rest.count;
		add_span(s, rest);
		memmove(s->spans + i + 1, s->spans + i,
			(s->count - 1 - i) * sizeof rest);
		s->spans[i] = rest;
	}
	if (s->commit < c->gap_commit)
		s->commit = c->gap_commit;
	c->gap_bytes = 0;
	c->run++;
}

/* A record says that the log ends at `last`. */
static void
end_at(struct scan *c, struct log_end last)
{
	struct log_salvage *s = c->s;
	struct span *span;

	if (c->gap_bytes > 0)
		close_gap(c);
	while (s->count > 0 && s->spans[s->count - 1].first > last.index)
		s->count--;
	span = s->count > 0 ? &s->spans[s->count - 1] : NULL;
	if (span != NULL && span_last(span) >= last.index) {
		span->count = last.index + 1 - span->first;
		if (last.term == 0 && span->run == c->run)
			last.term = span->term;
	}
	s->last = last;
}

static void
apply_entries(struct scan *c, const struct record *r, uint64_t offset)
{
	struct log_salvage *s = c->s;
	struct slice rest = r->payload;
	struct span *span = NULL;
	struct line line = {0};

	if (r->index != s->last.index + 1)
		note_gap(c, ANY_BYTES, r->batch);
	end_at(c, (struct log_end){r->index - 1, 0});
	while (rest.len > 0 && line_step(rest.data, rest.len, &line) &&
	       line.index == s->last.index + 1) {
		span = add_entry(s, span, &line);
		span->file = s->reading;
		span->offset = offset;
		span->run = c->run;
		s->last = (struct log_end){line.index, line.term};
		rest.data += line.len;
		rest.len -= line.len;
	}
	if (rest.len > 0)
		note_gap(c, ANY_BYTES, r->batch);
}

static void
note_commit(struct scan *c, rk_index commit)
{
	rk_index *known = c->gap_bytes > 0 ? &c->gap_commit : &c->s->commit;

	if (*known < commit)
		*known = commit;
}

static void
note_vote(struct log_salvage *s, struct hard_state hard_state)
{
	if (hard_state.term > s->hard_state.term ||
	    (hard_state.term == s->hard_state.term && hard_state.vote != 0))
		s->hard_state = hard_state;
	s->has_vote = true;
}

static void
apply_record(struct scan *c, const struct record *r, struct pending p)
{
	bool is_empty = r->kind == RECORD_BATCH_END && r->records == 0;

	if (p.skipped > 0)
		note_gap(c, p.skipped, r->batch - is_empty);
	switch (r->kind) {
	case RECORD_ENTRIES:
		apply_entries(c, r, p.offset);
		break;
	case RECORD_HARD_STATE:
		note_vote(c->s, (struct hard_state){r->term, r->vote});
		break;
	case RECORD_TRUNCATE:
		end_at(c, (struct log_end){r->index - 1, 0});
		break;
	case RECORD_RESET:
		c->s->count = 0;
		end_at(c, (struct log_end){r->index, r->term});
		break;
	case RECORD_BATCH_END:
		note_commit(c, r->commit);
		break;
	case RECORD_SEAL:
		break;
	}
}

/* Apply the records of a batch that was on disk. */
static enum rk_code
apply_batch(struct scan *c, struct rk_error *err)
{
	struct record r;
	size_t i;

	if (c->pending_count == 0)
		return RK_OK;
	for (i = 0; i < c->pending_count; i++) {
		if (read_again(c->s, c->pending[i].offset, &r, err))
			return err->code;
		apply_record(c, &r, c->pending[i]);
	}
	if (r.kind != RECORD_BATCH_END)
		note_gap(c, RECORD_BATCH_END_BYTES, c->pending_batch);
	c->s->batch = c->pending_batch;
	c->pending_count = 0;
	c->pending_crc32c = 0;
	c->has_end = false;
	return RK_OK;
}

/* ---- the scan ---- */

/* The log continues with the batch `batch`, in a new segment or after a
 * seal. */
static void
continue_with(struct scan *c, uint64_t batch)
{
	if (batch != c->s->batch + 1)
		note_gap(c, ANY_BYTES, batch - 1);
	c->s->batch = batch - 1;
}

static enum rk_code
take_record(struct scan *c, const struct record *r, uint64_t offset,
	    struct rk_error *err)
{
	struct pending p = {offset, offset - c->next_at};
	bool is_whole;

	if (r->batch != c->pending_batch && apply_batch(c, err))
		return err->code;
	if (r->kind == RECORD_SEAL) {
		if (p.skipped > 0)
			note_gap(c, p.skipped, r->batch - 1);
		continue_with(c, r->batch);
		c->is_sealed = true;
		return RK_OK;
	}
	/* A new file does not show how much is missing before it. */
	if (c->next_at == SEGMENT_HEAD_BYTES && r->batch != c->s->batch + 1)
		p.skipped = ANY_BYTES;
	is_whole = r->kind == RECORD_BATCH_END &&
		   r->records == c->pending_count &&
		   r->batch_crc32c == c->pending_crc32c;
	c->has_end = r->kind == RECORD_BATCH_END;
	if (c->has_end && !is_whole && p.skipped == 0 &&
	    r->records <= c->pending_count)
		p.skipped = ANY_BYTES; /* Some are of an earlier attempt. */
	c->pending = mem_grow(c->pending, &c->pending_cap, c->pending_count + 1,
			      sizeof p);
	c->pending[c->pending_count++] = p;
	c->pending_batch = r->batch;
	c->pending_crc32c = record_add_checksum(c->pending_crc32c, r->crc32c);
	c->next_at = offset + r->size;
	return is_whole ? apply_batch(c, err) : RK_OK;
}

/* A write that failed on a full disk leaves records behind the end of their
 * batch, and a copy of a segment repeats batches. */
static bool
is_stale(const struct scan *c, const struct record *r)
{
	return r->batch <= c->s->batch ||
	       (c->pending_count > 0 &&
		r->batch < c->pending_batch + c->has_end);
}

static enum rk_code
scan_file(struct scan *c, size_t i, struct rk_error *err)
{
	struct log_salvage *s = c->s;
	const struct log_file *file = &s->files.files[i];
	uint64_t at = SEGMENT_HEAD_BYTES;
	struct record r;
	uint64_t size;
	bool valid;

	/* A later segment shows that the last batch was on disk. */
	if (apply_batch(c, err) || enter_file(s, i, CHUNK_BYTES, err) ||
	    file_size(s->reader.fd, &size, err))
		return err->code;
	if (!file->is_headless && file->head.first_batch > s->batch) {
		continue_with(c, file->head.first_batch);
		end_at(c, file->head.last);
		note_vote(s, file->head.hard_state);
		note_commit(c, file->head.commit);
	}
	c->next_at = at;
	c->is_sealed = false;
	while (at < size && !c->is_sealed) {
		if (segment_reader_record(&s->reader, at, file->seed, &r,
					  &valid, err))
			return err->code;
		if (valid && !is_stale(c, &r) && take_record(c, &r, at, err))
			return err->code;
		at += valid ? r.size : RECORD_ALIGN;
	}
	s->is_unreadable |= s->reader.is_unreadable;
	return RK_OK;
}

/* Whether the newest segment may be one without a header, of which nothing was
 * found. Its name shows where it began. */
static bool
lacks_newest_file(const struct log_salvage *s)
{
	const struct log_file *files = s->files.files;
	size_t count = s->files.count;
	size_t i;

	for (i = 0; i < count; i++) {
		if (files[i].is_headless &&
		    strtoull(files[i].name, NULL, 10) > s->last.index + 1)
			return true;
		if (files[i].head.first_batch == 0 &&
		    strcmp(files[i].name, files[count - 1].name) >= 0)
			return true;
	}
	return count == 0;
}

/* Whether the disk cannot read the place where the log would continue. */
static bool
is_end_unreadable(const struct scan *c)
{
	uint8_t data[RECORD_HEAD_BYTES];
	struct rk_error ignored;
	bool is_unreadable;
	size_t got;

	return c->s->reader.is_unreadable &&
	       (c->pending_count > 0 ||
		file_read_lenient(c->s->reader.fd, data, sizeof data,
				  c->next_at, &got, &is_unreadable, &ignored) ||
		is_unreadable);
}

/* Find out where the log ended, after all records were read. */
static enum rk_code
find_end(struct scan *c, struct rk_error *err)
{
	struct log_salvage *s = c->s;
	struct log_note *note = &s->begun.note;
	bool is_lost = c->is_sealed || is_end_unreadable(c);

	s->ending = c->has_end ? LOG_ENDING_DOUBTFUL : LOG_ENDING_TORN;
	if (c->pending_count > 0 && (c->pending_batch <= note->batch ||
				     (c->has_end && s->reader.is_unreadable))) {
		is_lost |= !c->has_end;
		if (apply_batch(c, err))
			return err->code;
	}
	if (s->batch < note->batch) {
		note_gap(c, ANY_BYTES, note->batch);
		is_lost = true;
	}
	is_lost |= c->gap_bytes > 0 || lacks_newest_file(s);
	/* Only an older version writes to a log without a new note. */
	if (note->is_closed &&
	    (s->batch > note->batch + 1 || c->pending_batch > note->batch + 1))
		*note = (struct log_note){.batch = note->batch};
	if (note->is_closed &&
	    (is_before(s->last, note->last) || is_before(note->last, s->last)))
		note_gap(c, ANY_BYTES, note->batch);
	if (c->gap_bytes > 0 && note->has_state &&
	    (note->is_closed || c->gap_batch <= note->batch))
		end_at(c, note->last);
	if (note->is_closed)
		s->ending = LOG_ENDING_KNOWN;
	else if (is_lost)
		s->ending = LOG_ENDING_LOST;
	if (s->last.term == 0 && s->last.index > s->snapshot->meta.last.index)
		s->ending = LOG_ENDING_LOST;

	s->had = s->last;
	if (s->ending != LOG_ENDING_LOST)
		return RK_OK;
	s->has_vote = false;
	if (c->gap_bytes >= ENTRY_RECORD_BYTES)
		s->had.index++;
	if (c->gap_bytes > 0 && s->had.index < c->gap_commit)
		s->had.index = c->gap_commit;
	if (is_before(s->had, note->last))
		s->had = note->last;
	return RK_OK;
}

/* Keep the entries before a gap that later ones confirm. */
static void
drop_unsure(struct log_salvage *s)
{
	rk_term above = s->last.term;
	uint64_t run = UINT64_MAX;
	size_t kept = s->count;
	size_t i;

	for (i = s->count; i-- > 0;) {
		const struct span *span = &s->spans[i];

		if ((span->is_unsure && span->term != above &&
		     span->run != run) ||
		    (above != 0 && span->term > above))
			continue;
		above = span->term;
		run = span->run;
		s->spans[--kept] = *span;
	}
	s->count -= kept;
	if (s->count > 0)
		memmove(s->spans, s->spans + kept, s->count * sizeof *s->spans);
}

/* A crash may have come before the log was emptied for a snapshot that it does
 * not fit. Its entries count only if that is ruled out. */
static void
fit_to_snapshot(struct log_salvage *s)
{
	struct log_end last = s->snapshot->meta.last;

	if (s->commit >= last.index)
		return;
	if (term_above(s, last.index) != last.term) {
		s->count = 0;
		s->last.term = 0;
	}
	s->commit = last.index;
}

static enum rk_code
scan_log(struct log_salvage *s, struct rk_error *err)
{
	struct scan c = {.s = s};
	enum rk_code rc = list_files(s, err);
	size_t i;

	if (!log_begun_is_of(&s->begun, s->id))
		s->begun.note = (struct log_note){.batch = s->begun.note.batch};
	for (i = 0; i < s->files.count && !rc; i++)
		if (s->files.files[i].head.first_batch != 0)
			rc = scan_file(&c, i, err);
	if (!rc)
		rc = find_end(&c, err);
	mem_free(c.pending);
	if (s->count > 0) {
		s->first = s->spans[0].first;
		s->seen = span_last(&s->spans[s->count - 1]);
	}
	/* A read error may pass, and nothing says what is behind it. */
	if (s->is_unreadable)
		s->seen = s->ending == LOG_ENDING_LOST ? LIMIT_NUMBER
						       : s->had.index;
	drop_unsure(s);
	fit_to_snapshot(s);
	if (s->begun.note.has_state)
		note_vote(s, s->begun.note.hard_state);
	return rc;
}

/* Raise s->seen to the highest index in the history. Data cannot be taken for
 * the start of a line, as their quotes are escaped. */
static void
see_history(struct log_salvage *s)
{
	static const char head[] = "{\"index\":";
	const size_t overlap = sizeof head + 20, len = CHUNK_BYTES + overlap;
	uint8_t *data = mem_alloc(len + 1, 1);
	const char *line, *end = (const char *)data + len;
	uint64_t at, to;
	rk_index index;

	for (log_salvage_history_range(s, &at, &to); at < to;
	     at += CHUNK_BYTES) {
		memset(data, 0, len);
		log_salvage_history_read(
			s, data, to - at < len ? (size_t)(to - at) : len, at);
		line = (const char *)data;
		while ((line = memmem(line, (size_t)(end - line), head,
				      sizeof head - 1)) != NULL) {
			line += sizeof head - 1;
			if (bytes_parse_u64(line, strspn(line, "0123456789"),
					    LIMIT_NUMBER, &index) &&
			    index > s->seen)
				s->seen = index;
		}
	}
	mem_free(data);
}

enum rk_code
log_salvage_open(const char *dir, const struct identity *id,
		 const struct snapshot_header *snapshot,
		 struct log_salvage **salvage, struct rk_error *err)
{
	struct log_salvage *s = mem_alloc(1, sizeof *s);

	s->dir = mem_strdup(dir);
	s->id = id;
	s->snapshot = snapshot;
	s->reader.fd = -1;
	if (log_begun_read(dir, &s->begun, err) || scan_log(s, err)) {
		log_salvage_free(s);
		return err->code;
	}
	if (s->ending == LOG_ENDING_LOST ||
	    log_salvage_state(s).missing_to != 0)
		see_history(s);
	*salvage = s;
	return RK_OK;
}

void
log_salvage_free(struct log_salvage *s)
{
	size_t i;

	if (s == NULL)
		return;
	for (i = 0; i < s->count; i++)
		bytes_close(&s->spans[i].lines);
	mem_free(s->spans);
	file_close(s->reader.fd);
	segment_reader_close(&s->reader);
	log_files_close(&s->files);
	mem_free(s->dir);
	mem_free(s);
}

/* ---- what is there ---- */

struct log_salvaged
log_salvage_state(const struct log_salvage *s)
{
	struct log_salvaged state = {
		.ending = s->ending,
		.has_vote = s->has_vote,
		.hard_state = s->hard_state,
		.commit = s->commit,
		.had = s->had,
		.whole = s->snapshot->meta.last,
		.seen = s->seen,
		.is_unreadable = s->is_unreadable,
	};
	const struct span *span = find_span(s, state.whole.index + 1);

	while (span != NULL && span->first <= state.whole.index + 1) {
		state.whole = (struct log_end){span_last(span), span->term};
		span = span + 1 < s->spans + s->count ? span + 1 : NULL;
	}
	if (!is_before(state.whole, state.had))
		state.had = state.whole;
	else if (span != NULL)
		state.missing_to = span->first - 1;
	else if (state.had.index > state.whole.index)
		state.missing_to = state.had.index;
	else
		state.missing_to = state.whole.index + 1;
	/* The vote in a term that only entries show is not known. With its own
	 * vote, the member gives none to others. */
	if (state.hard_state.term < state.had.term)
		state.hard_state =
			(struct hard_state){state.had.term, s->id->node};
	return state;
}

rk_index
log_salvage_configuration(const struct log_salvage *s)
{
	size_t i = s->count;

	while (i > 0 && !s->spans[i - 1].is_configuration)
		i--;
	return i > 0 ? s->spans[i - 1].first : 0;
}

/* The rest of `lines` after the first `*count` of them, or after all if there
 * are fewer. `*count` is lowered by their number. */
static struct slice
skip_lines(struct slice lines, uint64_t *count)
{
	const uint8_t *end = lines.data + lines.len;
	const uint8_t *at = lines.data;

	for (; *count > 0 && at < end; --*count, at++) {
		at = memchr(at, '\n', (size_t)(end - at));
		if (at == NULL)
			return (struct slice){end, 0};
	}
	return (struct slice){at, (size_t)(end - at)};
}

/* Append the lines of a span from the entry `from` on. */
static enum rk_code
read_span(struct log_salvage *s, const struct span *span, rk_index from,
	  struct bytes *out, struct rk_error *err)
{
	struct record r = {.index = span->first,
			   .payload = {span->lines.data, span->lines.len}};
	struct slice lines;
	uint64_t count;

	if (span->lines.len == 0 &&
	    (enter_file(s, span->file, LOG_EXTENT_BYTES, err) ||
	     read_again(s, span->offset, &r, err)))
		return err->code;
	count = from - r.index;
	lines = skip_lines(r.payload, &count);
	count = span_last(span) + 1 - from;
	bytes_append(out, lines.data,
		     lines.len - skip_lines(lines, &count).len);
	return RK_OK;
}

/* As log_salvage_read(); `*from` is moved past the lines. */
static enum rk_code
read_lines(struct log_salvage *s, rk_index *from, size_t max_bytes,
	   struct bytes *out, struct rk_error *err)
{
	size_t before = out->len;
	const struct span *span;

	while (out->len - before < max_bytes && has_entry(s, *from)) {
		span = find_span(s, *from);
		if (read_span(s, span, *from, out, err))
			return err->code;
		*from = span_last(span) + 1;
	}
	return RK_OK;
}

enum rk_code
log_salvage_read(struct log_salvage *s, rk_index from, size_t max_bytes,
		 struct bytes *out, struct rk_error *err)
{
	return read_lines(s, &from, max_bytes, out, err);
}

enum rk_code
log_salvage_read_across(struct log_salvage *s, rk_index from, rk_term term,
			size_t max_bytes, struct bytes *out,
			struct rk_error *err)
{
	const struct span *span;

	while (out->len < max_bytes && (span = find_span(s, from)) != NULL &&
	       span->term <= term) {
		if (read_span(s, span, from > span->first ? from : span->first,
			      out, err))
			return err->code;
		from = span_last(span) + 1;
	}
	return RK_OK;
}

/* ---- filling holes ---- */

/* Read the next one of consecutive lines, of a log or a history. An entry whose
 * data were erased cannot go back into the log. */
static bool
next_line(struct slice *rest, struct line *line)
{
	rk_index before = line->index;

	if (rest->len == 0 ||
	    !line_scan_next(rest->data, rest->len, true, line) ||
	    (before != 0 && line->index != before + 1) ||
	    line->type == RK_ENTRY_GONE)
		return false;
	rest->data += line->len;
	rest->len -= line->len;
	return true;
}

/* Directories that were put back may use a term again, so times are compared,
 * too. Such logs differ from the first entry of that term on. */
bool
log_salvage_is_foreign(const struct log_salvage *s, const struct line *line)
{
	const struct log_end *covered = &s->snapshot->meta.last;
	const struct span *span = find_span(s, line->index);

	if (line->index == covered->index && line->term != covered->term)
		return true;
	if (span == NULL || span->first > s->commit || line->index > s->commit)
		return false;
	if (line->index < span->first)
		return line->term > span->term;
	return line->term != span->term ||
	       (line->index == span->first && span->time_ms != 0 &&
		line->time_ms != span->time_ms);
}

/* The last of the lines that is known to belong to this log; 0: none. Committed
 * entries may also make the log longer. */
static rk_index
confirm_lines(struct log_salvage *s, struct slice lines, rk_index commit)
{
	struct line line = {0};
	rk_index confirmed = 0;
	rk_index first = 0;
	bool is_known;
	bool is_same;

	while (next_line(&lines, &line)) {
		if (first == 0)
			first = line.index;
		if (line.index <= commit && log_salvage_is_foreign(s, &line))
			return 0;
		is_known = has_entry(s, line.index);
		is_same = line.term == term_above(s, line.index);
		if (is_known && !is_same)
			break;
		if (line.index <= commit && line.index == s->commit + 1 &&
		    (is_known || find_span(s, line.index) == NULL)) {
			s->commit++;
			if (!is_same)
				s->replacing = line.index;
		}
		is_same &= s->replacing == 0 || first <= s->replacing;
		if (is_same ||
		    (line.index <= commit && line.index <= s->commit))
			confirmed = line.index;
	}
	return confirmed;
}

static int
compare_spans(const void *a, const void *b)
{
	rk_index one = ((const struct span *)a)->first;
	rk_index other = ((const struct span *)b)->first;

	return (one > other) - (one < other);
}

/* Copy the lines up to the entry `confirmed` that are missing. Returns their
 * number. */
static uint64_t
take_lines(struct log_salvage *s, struct slice lines, rk_index confirmed)
{
	struct log_salvage taken = {.count = 0};
	const uint8_t *text = lines.data;
	const uint8_t *end;
	struct span *span = NULL;
	struct line line = {0};
	uint64_t count = 0;
	size_t i;

	for (; next_line(&lines, &line) && line.index <= confirmed;
	     text = lines.data) {
		if (has_entry(s, line.index))
			continue;
		/* Only the history marks repeats. */
		end = memrchr(text, line.repeat != 0 ? ',' : '}', line.len);
		span = add_entry(&taken, span, &line);
		bytes_append(&span->lines, text, (size_t)(end - text));
		bytes_append_text(&span->lines, "}\n");
		count++;
	}
	for (i = 0; i < taken.count; i++)
		add_span(s, taken.spans[i]);
	mem_free(taken.spans);
	if (count > 0)
		qsort(s->spans, s->count, sizeof *s->spans, compare_spans);
	return count;
}

uint64_t
log_salvage_offer(struct log_salvage *s, struct slice lines, rk_index commit)
{
	return take_lines(s, lines, confirm_lines(s, lines, commit));
}

rk_index
log_salvage_settled(const struct log_salvage *s)
{
	rk_index whole = log_salvage_state(s).whole.index;

	return whole < s->commit ? whole : s->commit;
}

rk_index
log_salvage_landmark(const struct log_salvage *s)
{
	rk_index settled = log_salvage_settled(s);

	return has_entry(s, settled) ? find_span(s, settled)->first : settled;
}

bool
log_salvage_replace(struct log_salvage *s, struct slice lines)
{
	rk_index settled = log_salvage_settled(s);
	struct line line = {.index = settled};
	struct slice rest = lines;
	struct span *span;

	while (next_line(&rest, &line)) {
		if (log_salvage_is_foreign(s, &line))
			return false;
	}
	if (rest.len > 0)
		return false;
	while (s->count > 0 && s->spans[s->count - 1].first > settled)
		bytes_close(&s->spans[--s->count].lines);
	span = s->count > 0 ? &s->spans[s->count - 1] : NULL;
	if (span != NULL && span_last(span) > settled)
		span->count = settled + 1 - span->first;
	take_lines(s, lines, LIMIT_NUMBER);
	s->last = log_salvage_state(s).whole;
	s->seen = 0;
	return true;
}

/* The first checkpoint after the byte `at`; NULL: none. */
static const struct log_checkpoint *
next_checkpoint(const struct log_salvage *s, uint64_t at)
{
	const struct log_checkpoint *all = s->begun.checkpoints;
	const struct log_checkpoint *next = NULL;
	size_t i;

	for (i = 0; i < LOG_CHECKPOINTS; i++)
		if (all[i].bytes > at &&
		    (next == NULL || all[i].bytes < next->bytes))
			next = &all[i];
	return next;
}

/* The last checkpoint that is not after the byte `at`; NULL: there is none
 * behind the snapshot. */
static const struct log_checkpoint *
last_checkpoint(const struct log_salvage *s, uint64_t at)
{
	const struct log_checkpoint *next;
	const struct log_checkpoint *last = NULL;

	for (next = next_checkpoint(s, snapshot_end(s->snapshot));
	     next != NULL && next->bytes <= at;
	     next = next_checkpoint(s, next->bytes))
		last = next;
	return last;
}

/* How many entries behind the snapshot are whole and committed in the log. */
static uint64_t
count_unwanted(const struct log_salvage *s)
{
	return log_salvage_settled(s) - s->snapshot->meta.last.index;
}

void
log_salvage_history_range(const struct log_salvage *s, uint64_t *from,
			  uint64_t *to)
{
	const struct log_checkpoint *last;

	*from = snapshot_end(s->snapshot);
	last = last_checkpoint(s, *from + HISTORY_MOST_BYTES);
	*to = last != NULL ? last->bytes : *from;
}

void
log_salvage_history_read(const struct log_salvage *s, uint8_t *data, size_t len,
			 uint64_t offset)
{
	struct parts parts = {.count = 0};
	struct rk_error ignored;

	if (history_files_read(s->dir, &(struct beginning){.offset = offset},
			       &parts, &ignored) == RK_OK)
		parts_salvage(&parts, data, len, offset);
	parts_close(&parts);
}

uint64_t
log_salvage_use_history(struct log_salvage *s)
{
	uint64_t unwanted = count_unwanted(s);
	uint64_t at = snapshot_end(s->snapshot);
	uint32_t crc = snapshot_end_crc32c(s->snapshot);
	uint8_t *data = mem_alloc(CHUNK_BYTES, 1);
	const struct log_checkpoint *next;
	struct bytes lines = {0};
	size_t confirmed = 0;
	struct slice wanted;
	uint64_t count;
	size_t len;

	while ((next = next_checkpoint(s, at)) != NULL) {
		len = next->bytes - at < CHUNK_BYTES
			      ? (size_t)(next->bytes - at)
			      : CHUNK_BYTES;
		memset(data, 0, len);
		log_salvage_history_read(s, data, len, at);
		if (memchr(data, 0, len) != NULL)
			break;
		at += len;
		crc = crc32c(crc, data, len);
		wanted = skip_lines((struct slice){data, len}, &unwanted);
		if (lines.len < HISTORY_MOST_BYTES)
			bytes_append(&lines, wanted.data, wanted.len);
		if (at == next->bytes && crc == next->crc32c)
			confirmed = lines.len;
	}
	count = log_salvage_offer(s, (struct slice){lines.data, confirmed},
				  LIMIT_NUMBER);
	bytes_close(&lines);
	mem_free(data);
	return count;
}

uint64_t
log_salvage_use_histories(struct log_salvage *s, uint8_t *const *copies,
			  size_t count)
{
	struct piece piece = {.before = snapshot_end_crc32c(s->snapshot)};
	uint64_t unwanted = count_unwanted(s);
	const struct log_checkpoint *last;
	uint64_t taken = 0;
	struct slice lines;
	uint8_t *text;

	log_salvage_history_range(s, &piece.from, &piece.to);
	text = mem_resize(NULL, (size_t)(piece.to - piece.from), 1);
	for (; (last = last_checkpoint(s, piece.to)) != NULL; piece.to--) {
		piece.to = last->bytes;
		piece.crc32c = last->crc32c;
		if (!merge_copies(&piece, copies, count, text))
			continue;
		lines = (struct slice){text, (size_t)(piece.to - piece.from)};
		taken = log_salvage_offer(s, skip_lines(lines, &unwanted),
					  LIMIT_NUMBER);
		break;
	}
	mem_free(text);
	return taken;
}

/* ---- writing ---- */

/* Where the new log begins. Entries that the snapshot has, too, stay as far
 * back as none is missing: they are the second copy of the history. */
static struct log_end
find_base(const struct log_salvage *s)
{
	struct log_end base = s->snapshot->meta.last;

	if (!has_entry(s, base.index) || term_above(s, base.index) != base.term)
		return base;
	while (has_entry(s, base.index))
		base.index = find_span(s, base.index)->first - 1;
	return (struct log_end){base.index, 0};
}

bool
log_salvage_leaves_out(const struct log_salvage *s)
{
	return s->first != 0 && s->first <= find_base(s).index;
}

/* Write the entries up to `whole` and a proof to the new segment. */
static enum rk_code
copy_entries(struct log_salvage *s, struct log *log, rk_index whole,
	     struct rk_error *err)
{
	struct log_placement placement = {0};
	struct bytes lines = {0};
	struct log_op op = {.count = 0};
	rk_index next = log->last.index + 1;
	enum rk_code rc = RK_OK;

	while (!rc && next <= whole) {
		op.first = next;
		lines.len = placement.count = 0;
		rc = read_lines(s, &next, CHUNK_BYTES, &lines, err);
		op.count = next - op.first;
		op.lines = (struct slice){lines.data, lines.len};
		op.commit = s->commit < next ? s->commit : next - 1;
		if (!rc)
			rc = log_write(log, &op, 1, &placement, err);
	}
	if (!rc)
		rc = log_write(log, NULL, 0, &placement, err);
	log_placement_close(&placement);
	bytes_close(&lines);
	return rc;
}

/* Write one segment of any size, which has the whole log, to the file `path`.
 */
static enum rk_code
write_segment(struct log_salvage *s, const char *path,
	      struct segment_head *head, struct rk_error *err)
{
	const struct log_options options = {.segment_bytes = LIMIT_NUMBER};
	struct log_salvaged state = log_salvage_state(s);
	struct log *log = log_writer_new(s->dir, s->id, &options);
	bool failed;

	/* No batch of the old segments has such a number, nor is it next. */
	log->batch = 2 + (s->batch > s->begun.note.batch ? s->batch
							 : s->begun.note.batch);
	log->last = find_base(s);
	log->hard_state = state.hard_state;
	log->commit = log->last.index;
	failed = log_begin_file(log, path, head, err) ||
		 copy_entries(s, log, state.whole.index, err) ||
		 file_truncate(log->fd, log->at + RECORD_SEAL_BYTES, err) ||
		 file_sync(log->fd, err);
	log->is_proven = true; /* Write nothing more. */
	log_close(log);
	return failed ? err->code : RK_OK;
}

/* Take an old segment out of the log. With that name it is removed like the
 * copy of a torn write, when entries are erased. */
static enum rk_code
retire_segment(const struct log_salvage *s, const char *name, bool keeps,
	       struct rk_error *err)
{
	return keeps ? file_publish(s->files.dir.text, name,
				    path_printf("%s.torn-0", name).text, err)
		     : log_remove(s->dir, name, err);
}

enum rk_code
log_salvage_write(struct log_salvage *s, bool keeps_old, struct rk_error *err)
{
	struct path tmp = path_join(s->files.dir.text, LOG_ROLL_TMP_NAME);
	char name[SEGMENT_NAME_BYTES];
	struct segment_head head;
	struct rk_error ignored;
	enum rk_code rc = write_segment(s, tmp.text, &head, err);
	size_t i;

	log_file_name(name, &head, true);
	if (!rc)
		rc = file_publish(s->files.dir.text, LOG_ROLL_TMP_NAME, name,
				  err);
	if (rc)
		(void)!file_unlink(tmp.text, &ignored);
	for (i = 0; i < s->files.count && !rc; i++)
		if (strcmp(s->files.files[i].name, name) != 0)
			rc = retire_segment(s, s->files.files[i].name,
					    keeps_old, err);
	return !rc ? RK_OK : error_wrap(err, "repair the log");
}
