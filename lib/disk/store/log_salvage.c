/* log_salvage.c - rebuild a log from the remains of a damaged one. */

#include "disk/store/log_salvage.h"

#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/mem.h"
#include "disk/history/merge.h"
#include "disk/store/history_files.h"
#include "disk/store/log_salvage_parts.h"
#include "disk/store/log_writer.h"
#include "disk/store/snapshot_files.h"
#include "entry/line.h"

/* The most bytes to take from the history: what a log has behind its snapshot
 * by default. Less with 32-bit addresses, as a repair holds a copy for each
 * member. */
#define HISTORY_MOST_BYTES (SIZE_MAX > UINT32_MAX ? 1U << 30 : 1U << 28)

/* Raise s->seen to the highest index in the history. Data cannot be taken for
 * the start of a line, as their quotes are escaped. */
static void
see_history(struct log_salvage *s)
{
	static const char head[] = LINE_BEGIN;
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
				      sizeof head - 1)) != nullptr) {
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
	if (log_begun_read(dir, &s->begun, err) || salvage_scan(s, err)) {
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

	if (s == nullptr)
		return;
	for (i = 0; i < s->count; i++)
		bytes_close(&s->spans[i].lines);
	mem_free(s->spans);
	mem_free(s->unsure);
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

	while (span != nullptr && span->first <= state.whole.index + 1) {
		state.whole = (struct log_end){span_last(span), span->term};
		span = span + 1 < s->spans + s->count ? span + 1 : nullptr;
	}
	if (s->applied > state.whole.index)
		state.applied = s->applied;
	state.may_lack_committed = s->commit > state.whole.index ||
				   s->commit_behind > state.whole.index;
	if (!is_before(state.whole, state.had))
		state.had = state.whole;
	else if (span != nullptr)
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

bool
log_salvage_abstain(struct log_salvage *s, rk_term term)
{
	const rk_term least = log_salvage_state(s).hard_state.term;

	if (term < least)
		term = least;
	if (s->begun.note.has_state || s->begun.note.batch != 0 || term == 0 ||
	    (term == s->hard_state.term && s->hard_state.vote != 0))
		return false;
	s->hard_state = (struct hard_state){term, s->id->node};
	return true;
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
		if (at == nullptr)
			return (struct slice){end, 0};
	}
	return (struct slice){at, (size_t)(end - at)};
}

/* Append the lines of a span from the entry `from` on. */
static enum rk_code
read_span(struct log_salvage *s, const struct span *span, rk_index from,
	  struct bytes *out, struct rk_error *err)
{
	struct segment_record r = {
		.index = span->first,
		.payload = {span->lines.data, span->lines.len}};
	struct slice lines;
	uint64_t count;

	if (span->lines.len == 0 &&
	    (salvage_enter_file(s, span->file, LOG_EXTENT_BYTES, err) ||
	     salvage_read_again(s, span->offset, &r, err)))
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

	while (out->len < max_bytes && (span = find_span(s, from)) != nullptr &&
	       span->term <= term) {
		if (read_span(s, span, from > span->first ? from : span->first,
			      out, err))
			return err->code;
		from = span_last(span) + 1;
	}
	return RK_OK;
}

enum rk_code
log_salvage_read_unsure(struct log_salvage *s, rk_index from, size_t max_bytes,
			struct bytes *out, struct rk_error *err)
{
	size_t i = s->unsure_count;
	const struct span *span;

	while (i > 0 && span_last(&s->unsure[i - 1]) < from)
		i--;
	while (i > 0 && s->unsure[i - 1].first <= from &&
	       out->len < max_bytes) {
		span = &s->unsure[--i];
		if (read_span(s, span, from, out, err))
			return err->code;
		/* The entries behind a gap need not continue these. */
		if (i > 0 && s->unsure[i - 1].run != span->run)
			break;
		from = span_last(span) + 1;
	}
	return RK_OK;
}

rk_index
log_salvage_next(const struct log_salvage *s, rk_index from)
{
	const struct span *next = find_span(s, from);
	size_t i;

	for (i = 0; i < s->unsure_count; i++) {
		if (span_last(&s->unsure[i]) >= from &&
		    (next == nullptr || s->unsure[i].first < next->first))
			next = &s->unsure[i];
	}
	return next != nullptr && next->first > from ? next->first : from;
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

/* The term of the entry `index`, if only its data are unsure; else 0. */
static rk_term
sure_term(const struct log_salvage *s, rk_index index)
{
	size_t i;

	for (i = 0; i < s->unsure_count; i++) {
		const struct span *span = &s->unsure[i];

		if (span->has_sure_term && span->first <= index &&
		    index <= span_last(span))
			return span->term;
	}
	return 0;
}

/* Directories that were put back may use a term again, so times are compared,
 * too. Such logs differ from the first entry of that term on. */
bool
log_salvage_is_foreign(const struct log_salvage *s, const struct line *line)
{
	const struct snapshot_header *h = s->snapshot;
	const struct span *span = find_span(s, line->index);
	const rk_term term = sure_term(s, line->index);

	if (term != 0 && line->term != term && line->index <= s->commit)
		return true;
	if (line->index == h->meta.last.index &&
	    (line->term != h->meta.last.term ||
	     (h->time_ms != 0 && line->time_ms != h->time_ms)))
		return true;
	if (span == nullptr || span->first > s->commit ||
	    line->index > s->commit)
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
	struct line line = {};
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
		    (is_known || find_span(s, line.index) == nullptr)) {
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
	struct log_salvage taken = {};
	const uint8_t *text = lines.data;
	const uint8_t *end;
	struct span *span = nullptr;
	struct line line = {};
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
	span = s->count > 0 ? &s->spans[s->count - 1] : nullptr;
	if (span != nullptr && span_last(span) > settled)
		span->count = settled + 1 - span->first;
	take_lines(s, lines, LIMIT_NUMBER);
	s->last = log_salvage_state(s).whole;
	s->seen = 0;
	return true;
}

/* The first checkpoint after the byte `at`; null: none. */
static const struct log_checkpoint *
next_checkpoint(const struct log_salvage *s, uint64_t at)
{
	const struct log_checkpoint *all = s->begun.checkpoints;
	const struct log_checkpoint *next = nullptr;
	size_t i;

	for (i = 0; i < LOG_CHECKPOINTS; i++)
		if (all[i].bytes > at &&
		    (next == nullptr || all[i].bytes < next->bytes))
			next = &all[i];
	return next;
}

/* The last checkpoint that is not after the byte `at`; null: there is none
 * behind the snapshot. */
static const struct log_checkpoint *
last_checkpoint(const struct log_salvage *s, uint64_t at)
{
	const struct log_checkpoint *next;
	const struct log_checkpoint *last = nullptr;

	for (next = next_checkpoint(s, snapshot_end(s->snapshot));
	     next != nullptr && next->bytes <= at;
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
	*to = last != nullptr ? last->bytes : *from;
}

void
log_salvage_history_read(const struct log_salvage *s, uint8_t *data, size_t len,
			 uint64_t offset)
{
	struct history_files parts = {};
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
	struct bytes lines = {};
	size_t confirmed = 0;
	struct slice wanted;
	uint64_t count;
	size_t len;

	while ((next = next_checkpoint(s, at)) != nullptr) {
		len = next->bytes - at < CHUNK_BYTES
			      ? (size_t)(next->bytes - at)
			      : CHUNK_BYTES;
		memset(data, 0, len);
		log_salvage_history_read(s, data, len, at);
		if (memchr(data, 0, len) != nullptr)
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

enum rk_code
log_salvage_expect_history(struct log_salvage *s, struct rk_error *err)
{
	const struct log_salvaged state = log_salvage_state(s);
	rk_index end;

	if (log_begun_find_end(s->dir, &s->begun, s->snapshot->meta.last, &end,
			       err))
		return err->code;
	if (end <= state.whole.index)
		return RK_OK;
	s->ending = LOG_ENDING_LOST;
	s->applied = end;
	if (s->seen < end)
		s->seen = end;
	if (state.had.index < end)
		s->had = (struct log_end){end, state.had.term};
	if (s->commit_behind < end)
		s->commit_behind = end;
	return RK_OK;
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
	text = mem_resize(nullptr, (size_t)(piece.to - piece.from), 1);
	for (; (last = last_checkpoint(s, piece.to)) != nullptr; piece.to--) {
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
	struct log_placement placement = {};
	struct bytes lines = {};
	struct log_op op = {};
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
		rc = log_write(log, nullptr, 0, &placement, err);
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
