/* log_salvage_scan.c - find the valid records of a damaged log, and its end. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/file.h"
#include "disk/store/log_salvage_parts.h"

/* No record with an entry is shorter. */
#define ENTRY_RECORD_BYTES 104

/* A shorter gap cannot hide both a truncation and an entry. */
#define REPLACEMENT_BYTES (RECORD_HEAD_BYTES + ENTRY_RECORD_BYTES)

/* The size of a gap is unknown. */
#define ANY_BYTES UINT64_MAX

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
	/* What batch ends have said since the gap of `gap_bytes` began. */
	rk_index gap_commit;

	struct pending *pending;
	size_t pending_count;
	size_t pending_cap;
	uint64_t pending_batch;
	uint32_t pending_crc32c;
	bool has_end; /* The batch has its end, but is not whole. */

	uint64_t next_at; /* Where the last valid record of this file ends. */
	bool is_sealed;
};

/* ---- reading segments ---- */

enum rk_code
salvage_enter_file(struct log_salvage *s, size_t file, size_t chunk,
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

enum rk_code
salvage_read_again(struct log_salvage *s, uint64_t offset,
		   struct segment_record *r, struct rk_error *err)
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

/* Two successive records with the same start value of their checksums. */
struct pair {
	uint64_t next; /* Where the second one begins; 0: there is no pair. */
	uint32_t seed;
	uint64_t batch; /* Of the second one. */
};

/* Find the first pair from the byte `at` on. `*p` is the last one, or 0. */
static enum rk_code
find_pair(struct log_salvage *s, uint64_t at, struct pair *p,
	  struct rk_error *err)
{
	const uint8_t *data;
	uint8_t offset_bytes[8];
	struct segment_record r;
	uint64_t size;
	size_t got;
	bool valid = false;

	for (p->next = 0; p->next == 0; at += RECORD_ALIGN) {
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
		/* The last value usually fits, and a new one is slow. */
		if (segment_reader_record(&s->reader, at, p->seed, &r, &valid,
					  err) ||
		    segment_reader_get(&s->reader, at, (size_t)size, &data,
				       &got, err))
			return err->code;
		bytes_put_u64(offset_bytes, at);
		if (!valid && got >= size)
			p->seed = sums_without(
				sums_without(bytes_get_u32(data), data + 4,
					     (size_t)size - 4),
				offset_bytes, sizeof offset_bytes);
		if (segment_reader_record(&s->reader, at + size, p->seed, &r,
					  &valid, err))
			return err->code;
		if (valid)
			p->next = at + size;
	}
	p->batch = r.batch;
	return RK_OK;
}

/* Without the header, the start value of the checksums follows from a pair. Two
 * kinds give a wrong one: old records in a recycled file, and a sector that was
 * written in place of the header. Neither has a newer batch than the right
 * records, unless that sector is from the last write, or of a later file. */
static enum rk_code
find_seed(struct log_salvage *s, struct log_file *file, struct rk_error *err)
{
	struct pair p = {.next = SEGMENT_HEAD_BYTES}, newest = {};

	do {
		if (find_pair(s, p.next, &p, err))
			return err->code;
		if (p.next != 0 && p.batch >= newest.batch)
			newest = p;
	} while (p.next != 0);
	if (newest.next == 0)
		return RK_OK;
	p.next = SEGMENT_HEAD_BYTES;
	do {
		if (find_pair(s, p.next, &p, err))
			return err->code;
	} while (p.next != 0 && p.seed != newest.seed);
	file->seed = newest.seed;
	file->head.first_batch = p.next != 0 ? p.batch : newest.batch;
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
			   s->id, LOG_FILES_SALVAGE, err) &&
	    err->code != RK_ABSENT)
		return err->code;
	for (i = 0; i < s->files.count; i++) {
		file = &s->files.files[i];
		if (!file->is_headless)
			continue;
		file->head = (struct segment_head){};
		if (salvage_enter_file(s, i, CHUNK_BYTES, err) ||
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

static void
mark_unsure(const struct scan *c, struct span *span)
{
	span->is_unsure = true;
	span->may_be_replaced |= c->gap_bytes >= REPLACEMENT_BYTES;
}

/* What was not committed before a gap may have been replaced in it. */
static void
close_gap(struct scan *c)
{
	struct log_salvage *s = c->s;
	size_t i = s->count;
	struct span rest;

	while (i > 0 && s->spans[i - 1].first > s->commit)
		mark_unsure(c, &s->spans[--i]);
	if (i > 0 && span_last(&s->spans[i - 1]) > s->commit) {
		rest = s->spans[i - 1];
		rest.count = span_last(&rest) - s->commit;
		rest.first = s->commit + 1;
		rest.time_ms = 0;
		rest.term_before = rest.term;
		mark_unsure(c, &rest);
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
	span = s->count > 0 ? &s->spans[s->count - 1] : nullptr;
	if (span != nullptr && span_last(span) >= last.index) {
		span->count = last.index + 1 - span->first;
		if (last.term == 0 && span->run == c->run)
			last.term = span->term;
	}
	s->last = last;
}

/* Whether this member may be the leader of `term` at this point of the log. */
static bool
may_lead(const struct log_salvage *s, rk_term term)
{
	return s->hard_state.term < term || (s->hard_state.term == term &&
					     s->hard_state.vote == s->id->node);
}

static void
apply_entries(struct scan *c, const struct segment_record *r, uint64_t offset)
{
	struct log_salvage *s = c->s;
	struct slice rest = r->payload;
	struct span *span = nullptr;
	struct line line = {};
	rk_term before;

	if (r->index != s->last.index + 1)
		note_gap(c, ANY_BYTES, r->batch);
	before = c->gap_bytes == 0 ? s->last.term : 0;
	end_at(c, (struct log_end){r->index - 1, 0});
	while (rest.len > 0 && line_step(rest.data, rest.len, &line) &&
	       line.index == s->last.index + 1) {
		span = add_entry(s, span, &line);
		span->file = s->reading;
		span->offset = offset;
		span->run = c->run;
		if (span->first == r->index)
			span->term_before = before;
		span->may_be_own = may_lead(s, line.term);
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
apply_record(struct scan *c, const struct segment_record *r, struct pending p)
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
		note_commit(c, r->index); /* As all entries of a snapshot. */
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
	struct segment_record r;
	size_t i;

	if (c->pending_count == 0)
		return RK_OK;
	for (i = 0; i < c->pending_count; i++) {
		if (salvage_read_again(c->s, c->pending[i].offset, &r, err))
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
take_record(struct scan *c, const struct segment_record *r, uint64_t offset,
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
is_stale(const struct scan *c, const struct segment_record *r)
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
	struct segment_record r;
	uint64_t size;
	bool valid;

	/* A later segment shows that the last batch was on disk. */
	if (apply_batch(c, err) || salvage_enter_file(s, i, CHUNK_BYTES, err) ||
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
		    strtoull(files[i].name, nullptr, 10) > s->last.index + 1)
			return true;
		if (files[i].head.first_batch == 0 &&
		    strcmp(files[i].name, files[count - 1].name) >= 0)
			return true;
	}
	return count == 0;
}

/* Whether a read error hides how the log continues. The error may have passed:
 * then a second read finds a record that the scan has missed. */
static bool
is_end_unreadable(const struct scan *c)
{
	const struct log_salvage *s = c->s;
	struct segment_reader again;
	struct rk_error ignored;
	bool is_hidden, valid;
	struct segment_record r;

	if (!s->reader.is_unreadable || c->pending_count > 0)
		return s->reader.is_unreadable;
	segment_reader_init(&again, s->reader.fd, 0);
	is_hidden = segment_reader_record(&again, c->next_at,
					  s->files.files[s->reading].seed, &r,
					  &valid, &ignored) ||
		    again.is_unreadable || (valid && !is_stale(c, &r));
	segment_reader_close(&again);
	return is_hidden;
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
	/* After a truncation, the note may lack the term of the last entry. */
	if (note->is_closed &&
	    (s->last.index != note->last.index ||
	     (s->last.term != note->last.term && note->last.term != 0)))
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
	s->commit_behind = c->gap_commit;
	if (s->batch < note->batch && s->commit_behind < note->last.index)
		s->commit_behind = note->last.index;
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

/* Whether this member may have received other entries with the indexes and the
 * term of `span`. That happens only to a leader that was reverted with its
 * memory, and only in a later term: see leader_detect_rollback(). */
static bool
may_have_rivals(const struct log_salvage *s, const struct span *span)
{
	return span->may_be_own &&
	       (!s->has_vote || s->hard_state.term > span->term);
}

/* The entries before a gap at the end of the log usually stay, as a leader
 * replaces them if their terms differ from its own. Those with rivals do not.
 */
static void
close_last_gap(struct scan *c)
{
	struct log_salvage *s = c->s;

	if (c->gap_bytes < REPLACEMENT_BYTES || s->count == 0 ||
	    !may_have_rivals(s, &s->spans[s->count - 1]))
		return;
	close_gap(c);
	s->last.term = 0;
}

static struct span *
add_unsure(struct log_salvage *s, const struct span *span)
{
	s->unsure = mem_grow(s->unsure, &s->unsure_cap, s->unsure_count + 1,
			     sizeof *span);
	s->unsure[s->unsure_count] = *span;
	return &s->unsure[s->unsure_count++];
}

/* Keep the entries before a gap that later ones confirm. Of an entry that may
 * have a rival, they confirm only the term. */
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
		    (above != 0 && span->term > above)) {
			add_unsure(s, span);
			continue;
		}
		above = span->term;
		run = span->run;
		if (span->may_be_replaced && may_have_rivals(s, span))
			add_unsure(s, span)->has_sure_term = true;
		else
			s->spans[--kept] = *span;
	}
	s->count -= kept;
	if (s->count > 0)
		memmove(s->spans, s->spans + kept, s->count * sizeof *s->spans);
}

/* Whether the oldest segment begins right after the entry `last`. Its header
 * may lack the term, or be lost. As log_open() does, assume that the segments
 * before it were removed because the snapshot has their entries. */
static bool
begins_after(const struct log_salvage *s, struct log_end last)
{
	const struct log_file *oldest = s->files.files;

	return s->files.count > 0 && oldest->head.first_batch != 0 &&
	       strtoull(oldest->name, nullptr, 10) == last.index + 1 &&
	       (oldest->head.last.term == 0 ||
		oldest->head.last.term == last.term);
}

/* Whether the spans belong to a log that has the entry `last`. */
static bool
continues(const struct log_salvage *s, struct log_end last)
{
	const struct span *next = find_span(s, last.index);

	if (term_above(s, last.index) == last.term)
		return true;
	if (next == nullptr || next->first <= last.index)
		return false;
	return begins_after(s, last) || (next->first == last.index + 1 &&
					 next->term_before == last.term);
}

/* A crash may have come before the log was emptied for a snapshot that it does
 * not fit. Its entries count only if that is ruled out. */
static void
fit_to_snapshot(struct log_salvage *s)
{
	struct log_end last = s->snapshot->meta.last;

	if (s->commit >= last.index)
		return;
	if (!continues(s, last)) {
		s->count = 0;
		s->last.term = 0;
	}
	s->commit = last.index;
}

enum rk_code
salvage_scan(struct log_salvage *s, struct rk_error *err)
{
	struct scan c = {.s = s};
	enum rk_code rc = list_files(s, err);
	bool is_guessed = false;
	size_t i;

	if (!log_begun_is_of(&s->begun, s->id))
		s->begun.note = (struct log_note){.batch = s->begun.note.batch};
	for (i = 0; i < s->files.count && !rc; i++) {
		if (s->files.files[i].head.first_batch == 0)
			continue;
		is_guessed |= s->files.files[i].is_headless;
		rc = scan_file(&c, i, err);
	}
	if (!rc)
		rc = find_end(&c, err);
	mem_free(c.pending);
	if (s->count > 0) {
		s->first = s->spans[0].first;
		s->seen = span_last(&s->spans[s->count - 1]);
	}
	/* A start value that was guessed may be wrong, and hide all records. */
	if (is_guessed && s->seen < s->had.index)
		s->seen = s->had.index;
	/* A read error may pass, and nothing says what is behind it. */
	if (s->is_unreadable)
		s->seen = s->ending == LOG_ENDING_LOST ? LIMIT_NUMBER
						       : s->had.index;
	if (s->begun.note.has_state)
		note_vote(s, s->begun.note.hard_state);
	close_last_gap(&c);
	drop_unsure(s);
	fit_to_snapshot(s);
	return rc;
}
