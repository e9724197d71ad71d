/* log_reader.c - read the entries that GET /v1/log asks for, piece by piece. */

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/history/search.h"
#include "entry/author_pattern.h"
#include "entry/line.h"
#include "entry/older_copy.h"
#include "member/api/log_reader.h"
#include "member/api/rights.h"
#include "member/cluster/members.h"
#include "member/history/cursor.h"
#include "member/history/key_table.h"
#include "member/keep/keep_limits.h"
#include "member/reply/reply.h"
#include "member/retention/keep_fate.h"
#include "member/retention/past_rules.h"

/* Bytes to read from the history at a time. */
#define PIECE_BYTES (64U << 10)

/* One step searches at most this many times the bytes that it may put out, even
 * if few entries are wanted: the member has other work as well. */
#define STEP_TIMES 4

/* The most bytes in a step of a poll or a stream that has found no entry. A
 * thousand of them may take turns. */
#define SHORT_STEP_BYTES (128U << 10)

/* The most entries in a step to which the table of keys points. */
#define STEP_ROWS 5000

/* If too few rows are shown for a limit, this many times more are taken. */
#define MORE_ROWS_TIMES 8

/* A proof that holds for so much longer needs no search for a newer one. */
#define PROOF_SPARE_MS 600000

/* Entries within this distance are read together. */
#define NEAR_ENTRIES 100

rk_index
log_reader_first(struct node *n, const struct log_reader *reader)
{
	const rk_index own = history_first(machine_history(n->machine));
	struct snapshot_meta meta;
	rk_index kept;

	/* The newest configuration keeps the fewest entries. */
	if (reader->is_stale || n->addresses.kept.index <= own)
		return own;
	core_snapshot_meta(n->core, &meta);
	if (meta.configuration.index > machine_applied(n->machine))
		return own;
	kept = members_at(n, meta.configuration.index)->kept.index;
	return kept > own ? kept : own;
}

static void
find_begin(struct log_reader *reader)
{
	rk_index first = log_reader_first(reader->node, reader);
	rk_index last = machine_applied(reader->node->machine);

	reader->next = reader->kept.is_wanted ? 1 : first;
	if (reader->back != 0 && reader->back <= last &&
	    last + 1 - reader->back > reader->next)
		reader->next = last + 1 - reader->back;
	reader->kept.gaps_before = first;
	reader->kept.is_at_start = true;
	reader->has_begun = true;
}

bool
log_reader_mark_table(struct log_reader *reader)
{
	const struct node *n = reader->node;
	const struct portion portion = budget_portion(&n->budget);
	struct key_marks *m = &reader->marks;

	m->pattern = &reader->pattern;
	m->accepts = reader->rights != nullptr ? rights_may_read_key : nullptr;
	m->filter = reader->rights;
	if (m->most == 0)
		m->most = reader->most_keys < SIZE_MAX
				  ? (size_t)reader->most_keys
				  : SIZE_MAX;
	while (!keys_mark(key_table(n), machine_applied(n->machine), m)) {
		if (budget_portion_is_over(portion))
			return false;
	}
	return true;
}

void
log_reader_take_table(struct log_reader *reader)
{
	const struct node *n = reader->node;
	rk_index applied = machine_applied(n->machine);

	keys_take_marked(key_table(n), &reader->marks, &reader->list);
	key_marks_close(&reader->marks);
	reader->has_all_rows = reader->list.count < reader->marks.most;
	reader->is_sifting =
		!reader->has_all_rows || reader->list.count > reader->most_keys;
	reader->wants_table = reader->is_sifting;
	reader->next = applied + 1;
	if (reader->is_only_table)
		reader->to = applied;
}

void
log_reader_close(struct log_reader *reader)
{
	key_list_close(&reader->list);
	key_list_close(&reader->shown);
	kept_copies_close(&reader->kept.copies);
	mem_free(reader->rights);
	key_marks_close(&reader->marks);
}

bool
log_reader_is_over(const struct log_reader *reader)
{
	if (reader->wants_table || reader->list.count != 0)
		return false;
	return reader->remaining == 0 || reader->next > reader->to;
}

bool
log_reader_is_done(const struct log_reader *reader)
{
	if (reader->wants_table || reader->list.count != 0)
		return false;
	return log_reader_is_over(reader) ||
	       reader->next > machine_applied(reader->node->machine);
}

bool
log_reader_is_before_log(const struct log_reader *reader)
{
	return !reader->wants_table && reader->list.count == 0 &&
	       reader->has_begun &&
	       reader->next < log_reader_first(reader->node, reader) &&
	       !log_reader_is_over(reader);
}

/* How long all wanted entries stay at least; 0: some may go at any time. */
static uint64_t
least_age_ms(const struct log_reader *reader)
{
	const struct keep_setting setting = keep_limits_setting(reader->node);

	/* Of the other types, only erased entries have a key. */
	if ((reader->types & ~(1U << RK_ENTRY_DATA | 1U << RK_ENTRY_DELETE)) !=
		    0 &&
	    !(reader->has_pattern && (reader->types & 1U << RK_ENTRY_DATA)))
		return 0;
	return keep_fate_least_age_ms(
		&setting, reader->has_pattern ? &reader->pattern : nullptr);
}

static bool
accepts_gaps(const struct log_reader *reader)
{
	const struct kept_read *k = &reader->kept;

	return reader->next < k->gaps_before &&
	       (k->is_at_start ||
		log_reader_first(reader->node, reader) <= k->gaps_before);
}

/* Whether nothing is missing, and that can still be said after `spare_ms`. */
static bool
is_proven(const struct log_reader *reader, uint64_t spare_ms)
{
	const struct kept_read *k = &reader->kept;
	const struct past_proof proof = {
		.keys = reader->has_pattern ? &reader->pattern : nullptr,
		.from = reader->next,
		.since_ms = k->proof_ms,
		.now_ms = clocks_now_ms(reader->node) + spare_ms};
	uint64_t age_ms;

	if (accepts_gaps(reader) ||
	    (reader->next == reader->to && k->found == reader->next))
		return true;
	age_ms = least_age_ms(reader);
	return k->proof_ms != 0 && age_ms != 0 &&
	       (age_ms == KEEP_NEVER || k->proof_ms + age_ms >= proof.now_ms) &&
	       past_rules_have_kept(reader->node, &proof);
}

/* Whether a proof must wait for the table of keys, which has the past rules. */
static bool
awaits_table(const struct log_reader *reader)
{
	return key_table_with_gap(reader->node) == nullptr &&
	       least_age_ms(reader) != 0 && !is_proven(reader, 0);
}

bool
log_reader_is_behind(const struct log_reader *reader)
{
	if (!log_reader_is_before_log(reader))
		return false;
	if (!reader->kept.is_wanted || reader->kept.has_failed)
		return true;
	return !accepts_gaps(reader) && reader->next != reader->to &&
	       least_age_ms(reader) == 0;
}

bool
log_reader_refuse(const struct log_reader *reader, struct inbound_request *r)
{
	struct node *n = reader->node;
	const bool may_have_kept = n->settings.keep_rules.count != 0 &&
				   !reader->repeats &&
				   reader->next != reader->to;
	rk_index first;
	char hint[192];

	if (!log_reader_is_behind(reader))
		return false;
	first = log_reader_first(n, reader);
	if (reader->kept.is_wanted && inbound_query(r, "kept") != nullptr)
		inbound_add_header(r, HEADER_KEPT, "1");
	/* Nothing says whose key an erased copy had. A program that reads a
	 * range expects no other problem than the usual one. */
	if (reader->kept.copies.erased == reader->next &&
	    reader->rights == nullptr) {
		reply_problem(
			n, r,
			reader->repeats ? PROBLEM_ERASED : PROBLEM_FORGOTTEN,
			nullptr, "the data of entry %" PRIu64 " were erased",
			reader->next);
		return true;
	}
	/* The library then gives its own advice. */
	if (may_have_kept && reader->kept.is_wanted)
		inbound_add_number(r, "Raft-First", first);
	snprintf(hint, sizeof hint,
		 "add kept=%" PRIu64
		 " to get those that the setting keep has kept; to resume a "
		 "read from the start, give the Raft-First of its first reply",
		 first);
	reply_problem(n, r, PROBLEM_FORGOTTEN,
		      may_have_kept && inbound_header(r, "Raft-Wait-Ms") ==
					       nullptr
			      ? hint
			      : nullptr,
		      "entries before %" PRIu64 " were forgotten", first);
	return true;
}

static void
put_line(const struct log_reader *reader, const uint8_t *text,
	 const struct line *line, bool is_row, struct bytes *out)
{
	size_t start = out->len;

	if (is_row && line->was != 0)
		line_put_original(text, line, out);
	else if (line->key.len != 0 && !reader->keys)
		line_put_without_key(text, line, out);
	else
		bytes_append(out, text, line->len);
	if (line->by.len != 0 && !reader->authors)
		line_drop_author(out, start, line->by);
}

static void
put_digest(const struct log_reader *reader, const uint8_t *text,
	   const struct line *line, bool is_row, struct bytes *out)
{
	struct bytes copy = {};
	struct line brief;

	line_put_digest(text, line, &copy);
	if (line_scan(copy.data, copy.len, true, &brief))
		put_line(reader, copy.data, &brief, is_row, out);
	bytes_close(&copy);
}

static bool
has_wanted_key(const struct log_reader *reader, const struct line *line)
{
	char key[LIMIT_KEY_BYTES + 1];

	return line->key.len != 0 &&
	       key_pattern_has(&reader->pattern, key, line_key(line, key));
}

/* Whether the entry passes the reader's filters. `is_row`: the table of keys
 * points to the entry. */
static bool
is_wanted(const struct log_reader *reader, const struct line *line, bool is_row)
{
	if ((reader->types & 1U << line->type) == 0)
		return false;
	if (line->repeat != 0 && !reader->repeats && !is_row)
		return false;
	if (line->time_ms < reader->times.first_ms ||
	    line->time_ms > reader->times.last_ms)
		return false;
	if (reader->by[0] != '\0' && !author_pattern_has(reader->by, line->by))
		return false;
	return reader->has_pattern ? has_wanted_key(reader, line)
				   : !line_is_reserved(line) || reader->repeats;
}

/* Write an entry if it is wanted, and the client may read it. */
static enum rk_code
emit(struct log_reader *reader, const uint8_t *text, const struct line *line,
     bool is_row, struct bytes *out, struct rk_error *err)
{
	enum rk_code rc = RK_OK;

	if (!is_wanted(reader, line, is_row))
		return RK_OK;
	if (reader->rights != nullptr)
		rc = rights_allow_line(reader->node, reader->rights, line, err);
	if (rc)
		return rc == RK_DENIED ? RK_OK : rc;
	if (reader->raw) {
		if (line->type != RK_ENTRY_GONE)
			line_decode_data(line, out);
		bytes_append_char(out, '\n');
	} else if (reader->digests && line->type == RK_ENTRY_DATA) {
		put_digest(reader, text, line, is_row, out);
	} else {
		put_line(reader, text, line, is_row, out);
	}
	reader->remaining--;
	reader->kept.is_at_start = false;
	return RK_OK;
}

/* Read the next piece of the history, up to `stop`, and write its wanted
 * entries. The next request continues after the last of these. */
static enum rk_code
read_piece(struct log_reader *reader, rk_index stop, struct bytes *piece,
	   struct bytes *out, struct rk_error *err)
{
	struct history *history = machine_history(reader->node->machine);
	struct line line = {};
	rk_index end;
	size_t at;

	piece->len = 0;
	if (history_read(history, reader->next, stop, PIECE_BYTES, piece, &end,
			 err))
		return err->code;
	for (at = 0; at < piece->len && reader->remaining != 0;
	     at += line.len) {
		if (!line_scan_next(piece->data + at, piece->len - at, true,
				    &line))
			return error_set(
				err, RK_CORRUPT,
				"history: no entries from index %" PRIu64 " on",
				reader->next);
		if (emit(reader, piece->data + at, &line, false, out, err))
			return err->code;
		reader->next = line.index + 1;
	}
	return RK_OK;
}

/* Whether an entry that is read soon closely follows the next one. */
static bool
is_near(const struct key_list *list)
{
	rk_index at = list->entries[0].at;
	size_t i;

	for (i = 1; i < 3 && i < list->count; i++) {
		if (list->entries[i].at > at &&
		    list->entries[i].at - at < NEAR_ENTRIES)
			return true;
	}
	return false;
}

/* Read entries that the table points to. */
static enum rk_code
read_rows(struct log_reader *reader, size_t max_bytes, struct bytes *out,
	  struct rk_error *err)
{
	struct key_list *list = &reader->list;
	struct line_cursor cursor = {};
	struct key_entry ignored;
	enum rk_code rc = RK_OK;
	const uint8_t *text;
	struct line line;
	size_t rows;

	if (!key_list_prepare(list))
		return RK_OK;
	for (rows = 0; !rc && rows < STEP_ROWS && out->len < max_bytes &&
		       list->count != 0;
	     rows++) {
		rc = cursor_read(&cursor, reader->node, list->entries[0].at,
				 is_near(list), &line, &text, err);
		if (!rc)
			rc = emit(reader, text, &line, true, out, err);
		if (!rc)
			key_list_pop(list, &ignored);
	}
	cursor_close(&cursor);
	if (list->count == 0)
		key_list_close(list);
	return rc;
}

/* Whether read_rows() would write the next row. One that cannot be read counts,
 * so that read_rows() reports the error. */
static bool
is_next_row_shown(const struct log_reader *reader, struct line_cursor *cursor)
{
	const struct key_list *list = &reader->list;
	struct rk_error ignored;
	const uint8_t *text;
	struct line line;

	if (cursor_read(cursor, reader->node, list->entries[0].at,
			is_near(list), &line, &text, &ignored))
		return true;
	return is_wanted(reader, &line, true) &&
	       (reader->rights == nullptr ||
		rights_allow_line(reader->node, reader->rights, &line,
				  &ignored) != RK_DENIED);
}

void
log_reader_sift_table(struct log_reader *reader)
{
	const struct portion portion = budget_portion(&reader->node->budget);
	struct key_list *list = &reader->list;
	struct line_cursor cursor = {};
	struct key_entry row;

	if (!key_list_prepare(list))
		return;
	while (list->count != 0) {
		const bool is_shown = is_next_row_shown(reader, &cursor);

		key_list_pop(list, &row);
		if (is_shown)
			key_list_offer(&reader->shown, row,
				       (size_t)reader->most_keys);
		if (budget_portion_is_over(portion))
			break;
	}
	cursor_close(&cursor);
	if (list->count != 0)
		return;
	key_list_close(list);
	reader->is_sifting = false;
	if (reader->has_all_rows || reader->shown.count == reader->most_keys) {
		*list = reader->shown;
		reader->shown = (struct key_list){};
		reader->wants_table = false;
		return;
	}
	/* Begin again, so that all rows are of one moment. */
	key_list_close(&reader->shown);
	reader->marks =
		(struct key_marks){.most = reader->marks.most * MORE_ROWS_TIMES,
				   .before = reader->marks.before};
}

/* ---- the entries before the log ---- */

static void
note_proof(struct log_reader *reader, const struct line *original)
{
	struct kept_read *k = &reader->kept;

	if (original->time_ms > k->proof_ms &&
	    (reader->has_pattern ? has_wanted_key(reader, original)
				 : !line_is_reserved(original)))
		k->proof_ms = original->time_ms;
}

static bool
is_protected(const struct log_reader *reader, const struct line *original)
{
	const struct keep_setting setting = keep_limits_setting(reader->node);
	const struct keep_moment request = {.is_requested = true};
	char key[LIMIT_KEY_BYTES + 1];
	const struct keep_entry e = {
		.key = {(uint8_t *)key,
			original->key.len != 0 ? line_key(original, key) : 0},
		.is_original = true};

	return keep_fate(&setting, &e, &request) == KEEP_STAYS;
}

/* See struct wanted_copies. Keys that have a least age are protected. */
static bool
may_be_unprotected(void *user, struct slice key, bool is_prefix)
{
	const struct log_reader *const reader = user;
	const struct keep_setting setting = keep_limits_setting(reader->node);
	struct key_pattern keys = {.len = key.len, .is_prefix = is_prefix};

	memcpy(keys.text, key.data, key.len);
	return keep_fate_least_age_ms(&setting, &keys) == 0;
}

static bool
wants_copy(void *user, const struct line *original)
{
	struct log_reader *reader = user;
	struct rk_error ignored;

	/* The entries of other clients must not change the answer. */
	if (reader->rights != nullptr &&
	    rights_allow_line(reader->node, reader->rights, original,
			      &ignored) == RK_DENIED)
		return false;
	if (original->index <= reader->next)
		note_proof(reader, original);
	if (original->index == reader->next)
		reader->kept.found = original->index;
	return original->index >= reader->next &&
	       is_wanted(reader, original, false) &&
	       !(reader->kept.is_only_unprotected &&
		 is_protected(reader, original));
}

/* Do a step of the search for copies. Those before `next` only serve as proof.
 */
static enum rk_code
search_kept(struct log_reader *reader, size_t *bytes, struct rk_error *err)
{
	const rk_index first = log_reader_first(reader->node, reader);
	/* The copy of a single entry is a proof, whatever its key. A search by
	 * the pattern would find it only if a neighbour matches, and so give
	 * away the keys of other clients. */
	const bool is_single = reader->next == reader->to;
	const bool needs_proof =
		!is_proven(reader, PROOF_SPARE_MS) && least_age_ms(reader) != 0;
	const struct kept_wish wish = {
		.copies = {.from = needs_proof ? 1 : reader->next,
			   .to = reader->to,
			   .unfiltered_to = reader->next,
			   .times = reader->times,
			   .may_want = reader->kept.is_only_unprotected
					       ? may_be_unprotected
					       : nullptr,
			   .user = reader},
		.keys = reader->has_pattern && !is_single ? &reader->pattern
							  : nullptr,
		.most = reader->remaining,
		.wants = wants_copy};
	struct kept_read *k = &reader->kept;

	if (awaits_table(reader))
		return error_set(err, RK_NO_LEADER,
				 "the member is still reading its keys");
	if (accepts_gaps(reader) && k->is_at_start)
		k->gaps_before = first;
	if (k->copies.first != first)
		k->found = 0;
	if (kept_copies_search(&k->copies, reader->node, first, &wish, bytes,
			       err))
		return err->code;
	k->has_failed = kept_copies_are_found(&k->copies, first) &&
			!is_proven(reader, 0);
	return RK_OK;
}

static bool
lacks_proof(const struct log_reader *reader)
{
	if (!log_reader_is_before_log(reader) || log_reader_is_behind(reader) ||
	    accepts_gaps(reader))
		return false;
	return reader->kept.copies.first !=
		       log_reader_first(reader->node, reader) ||
	       !is_proven(reader, 0);
}

/* If the copies cannot be read, there is no proof. */
bool
log_reader_seek_proof(struct log_reader *reader)
{
	struct rk_error ignored;
	size_t bytes = 0;

	while (lacks_proof(reader)) {
		if (bytes >= SHORT_STEP_BYTES || awaits_table(reader))
			return false;
		if (search_kept(reader, &bytes, &ignored))
			reader->kept.has_failed = true;
	}
	return true;
}

rk_index
log_reader_locate(struct log_reader *reader)
{
	struct key_entry copy;

	return log_reader_is_before_log(reader) &&
			       kept_copies_peek(&reader->kept.copies,
						reader->next, &copy)
		       ? copy.at
		       : reader->next;
}

/* Write the originals of the copies that were found, and then go on in the log.
 */
static enum rk_code
emit_kept(struct log_reader *reader, size_t max_bytes, size_t *bytes,
	  struct bytes *out, struct rk_error *err)
{
	struct kept_copies *copies = &reader->kept.copies;
	const size_t most_bytes = *bytes + PIECE_BYTES;
	struct line_cursor cursor = {};
	struct bytes unpacked = {};
	struct line line, original;
	struct key_entry copy;
	const uint8_t *text;
	enum rk_code rc = RK_OK;

	while (!rc && !log_reader_is_over(reader) && out->len < max_bytes) {
		if (!kept_copies_peek(copies, reader->next, &copy)) {
			if (copies->ceiling == 0 ||
			    copies->ceiling >= copies->first)
				reader->next = copies->first;
			else if (copies->ceiling >= reader->next)
				reader->next = copies->ceiling + 1;
			kept_copies_close(copies);
			break;
		}
		/* A step uses up what the cursor has read ahead. */
		if (*bytes >= most_bytes &&
		    (copy.at < cursor.from || copy.at >= cursor.to))
			break;
		if (!kept_copies_line(copies, reader->node, copy.at, &line))
			rc = cursor_read(&cursor, reader->node, copy.at,
					 is_near(&copies->list), &line, &text,
					 err);
		if (rc)
			break;
		*bytes += line.len;
		/* It may have been erased since the search. */
		if (older_copy_unpack(&line, &unpacked, &original)) {
			note_proof(reader, &original);
			rc = emit(reader, unpacked.data, &original, false, out,
				  err);
		}
		if (!rc)
			reader->next = copy.index + 1;
	}
	cursor_close(&cursor);
	bytes_close(&unpacked);
	return rc;
}

static enum rk_code
read_kept(struct log_reader *reader, size_t max_bytes, size_t *bytes,
	  struct bytes *out, struct rk_error *err)
{
	const struct kept_read *k = &reader->kept;

	if (search_kept(reader, bytes, err))
		return err->code;
	if (k->has_failed ||
	    !kept_copies_are_found(&k->copies, k->copies.first))
		return RK_OK;
	return emit_kept(reader, max_bytes, bytes, out, err);
}

/* ---- the log ---- */

/* Skip some entries that are not wanted, or else read a piece. */
static enum rk_code
read_on(struct log_reader *reader, struct search *search, struct bytes *piece,
	struct bytes *out, struct rk_error *err)
{
	struct history *history = machine_history(reader->node->machine);
	const rk_index from = reader->next;
	rk_index stop;

	reader->next = history_find_times(history, from, reader->times);
	if (reader->next < search->to)
		reader->next = search_skip(search, history, reader->next);
	if (reader->next != from)
		return RK_OK;
	stop = search->stop;
	if (!reader->has_pattern && reader->rights == nullptr &&
	    reader->by[0] == '\0' && reader->remaining < stop - from)
		stop = from + reader->remaining;
	if (read_piece(reader, stop, piece, out, err))
		return err->code;
	search->bytes += piece->len;
	return RK_OK;
}

static size_t
step_bytes(const struct log_reader *reader, size_t max_bytes,
	   const struct bytes *out)
{
	return reader->has_short_steps && out->len == 0
		       ? SHORT_STEP_BYTES
		       : STEP_TIMES * max_bytes;
}

bool
log_reader_read(struct log_reader *reader, size_t max_bytes, struct bytes *out)
{
	struct node *n = reader->node;
	const rk_index applied = machine_applied(n->machine);
	struct search search = {
		.keys = reader->has_pattern ? &reader->pattern : nullptr,
		.by = reader->by[0] != '\0' ? reader->by : nullptr,
		.skips_repeats = !reader->repeats,
		.to = (reader->to < applied ? reader->to : applied) + 1};
	struct bytes piece = {};
	enum rk_code rc = RK_OK;
	struct rk_error err;

	if (!reader->has_begun)
		find_begin(reader);
	if (max_bytes == 0)
		return true;
	if (reader->list.count != 0)
		rc = read_rows(reader, max_bytes, out, &err);
	while (!rc && reader->list.count == 0 && !log_reader_is_done(reader) &&
	       out->len < max_bytes &&
	       search.bytes < step_bytes(reader, max_bytes, out)) {
		if (!log_reader_is_before_log(reader))
			rc = read_on(reader, &search, &piece, out, &err);
		else if (!log_reader_is_behind(reader))
			rc = read_kept(reader, max_bytes, &search.bytes, out,
				       &err);
		else
			break;
	}
	/* member/history/scrub.c reports damage, once. A missing table of keys
	 * is no fault. */
	if (rc && rc != RK_CORRUPT && rc != RK_NO_LEADER)
		trace_line(n->trace, TRACE_ERROR, "%s", err.text);
	bytes_close(&piece);
	return !rc;
}

const char *
log_reader_content_type(const struct log_reader *reader)
{
	return reader->raw ? "application/octet-stream"
			   : "application/x-ndjson";
}
