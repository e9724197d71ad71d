/* backlog.c - count the selected entries in a range of the history. */

#include "disk/history/backlog.h"

#include <inttypes.h>

#include "base/error.h"
#include "disk/history/search.h"

/* Bytes to read from the history at a time. */
#define PIECE_BYTES (64U << 10)

/* A walk over the entries [at, to). */
struct walk {
	struct history *history;
	const struct selection *selection;
	rk_index at, to;
	uint64_t count; /* The selected entries that it has passed. */
	uint64_t most;  /* It ends at this selected entry; 0: at none. */
	/* With `most`: the first and last selected entries, and the time of the
	 * last. */
	rk_index first, last;
	uint64_t time_ms;
};

/* Pass the next entry. False: the walk ends at it. */
static bool
visit(struct walk *w, const struct line *line, const uint8_t *text)
{
	if (selection_has(w->selection, line, line_is_marked(text, line))) {
		if (w->count++ == 0)
			w->first = w->at;
		w->last = w->at;
		w->time_ms = line->time_ms;
		if (w->count == w->most)
			return false;
	}
	w->at++;
	return true;
}

/* Read and pass some of the entries before `to`. */
static enum rk_code
read_piece(struct walk *w, rk_index to, struct rk_error *err)
{
	struct bytes piece = {};
	struct line line = {};
	enum rk_code rc;
	rk_index end;
	size_t at;

	rc = history_read(w->history, w->at, to, PIECE_BYTES, &piece, &end,
			  err);
	for (at = 0; !rc && at < piece.len; at += line.len) {
		if (!line_step(piece.data + at, piece.len - at, &line) ||
		    line.index != w->at)
			rc = error_set(err, RK_CORRUPT,
				       "history: no entry at index %" PRIu64,
				       w->at);
		else if (!visit(w, &line, piece.data + at))
			break;
	}
	bytes_close(&piece);
	return rc;
}

/* Like read_piece() within a chunk, but skip the sections that lack the keys.
 */
static enum rk_code
read_sections(struct walk *w, const struct summary *c, rk_index to,
	      struct rk_error *err)
{
	uint64_t sections = UINT64_MAX;
	size_t ignored = 0;
	rk_index stop;

	if (!w->selection->has_unkeyed)
		sections = summary_find_keys(c, &w->selection->keys, &ignored);
	w->at = summary_next(c, sections, w->at, &stop);
	if (w->at < to)
		return read_piece(w, stop < to ? stop : to, err);
	w->at = to;
	return RK_OK;
}

/* Pass a chunk by its summary if that is possible, or else read on. */
static enum rk_code
walk_some(struct walk *w, struct rk_error *err)
{
	const struct tally *t = history_tally(w->history);
	const struct summary *c = tally_find(t, w->at);
	rk_index end = c != nullptr ? c->from : history_last(w->history) + 1;
	uint64_t count;

	if (w->at < end && tally_has_room(t))
		return search_summarize(w->history, w->at, end, err);
	if (c == nullptr || w->at < end)
		return read_piece(w, end < w->to ? end : w->to, err);
	end = c->to < w->to ? c->to : w->to;
	if (!summary_count(c, w->selection, &count))
		return read_sections(w, c, end, err);
	/* If all entries are selected, only the last one need be read. */
	if (count == c->to - c->from && w->count + 1 < w->most) {
		count = w->most - w->count - 1;
		count = count < end - w->at ? count : end - w->at;
		w->first = w->count == 0 ? w->at : w->first;
		end = w->at + count;
		w->last = end - 1;
	} else if (count > 0 &&
		   (w->most != 0 || w->at > c->from || end < c->to)) {
		return read_sections(w, c, end, err);
	}
	w->count += count;
	w->at = end;
	return RK_OK;
}

/* Whether what is counted helps to count [from, to). */
static bool
is_useful(const struct backlog *b, struct history *h, rk_index from,
	  rk_index to)
{
	return b->version == history_tally(h)->version &&
	       history_first(h) <= b->from && b->from <= from && b->to <= to &&
	       (from == b->from || from + (from - b->from) < b->to);
}

enum rk_code
backlog_step(struct backlog *b, struct history *h, const struct selection *s,
	     rk_index from, rk_index to, bool *is_done, struct rk_error *err)
{
	struct walk w = {.history = h, .selection = s};
	enum rk_code rc = RK_OK;

	if (from < history_first(h))
		from = history_first(h);
	if (to > history_last(h) + 1)
		to = history_last(h) + 1;
	if (from > to)
		from = to;
	if (!is_useful(b, h, from, to))
		*b = (struct backlog){.from = from,
				      .to = from,
				      .version = history_tally(h)->version};
	if (b->oldest < from) {
		b->oldest = from;
		b->has_oldest = false;
	}
	*is_done = false;
	if (b->from < from) {
		w.at = b->from;
		w.to = from;
		rc = walk_some(&w, err);
		b->from = w.at;
		b->count -= w.count;
	} else if (b->to < to) {
		w.at = b->to;
		w.to = to;
		rc = walk_some(&w, err);
		b->to = w.at;
		b->count += w.count;
		if (b->count == 0)
			b->oldest = b->to;
	} else if (b->oldest < to && b->count > 0 && !b->has_oldest) {
		w.at = b->oldest;
		w.to = to;
		w.most = 1;
		rc = walk_some(&w, err);
		b->oldest = w.at;
		b->has_oldest = w.count > 0;
		b->oldest_ms = w.time_ms;
	} else {
		*is_done = true;
	}
	return rc;
}

enum rk_code
backlog_search(struct backlog_search *b, struct history *h,
	       const struct selection *s, rk_index to, uint64_t most,
	       struct rk_error *err)
{
	struct walk w = {.history = h,
			 .selection = s,
			 .at = b->at,
			 .to = to,
			 .count = b->count,
			 .most = most,
			 .first = b->first,
			 .last = b->last};

	if (w.at < to && walk_some(&w, err))
		return err->code;
	*b = (struct backlog_search){w.at + (w.count == most), w.count, w.first,
				     w.last};
	return RK_OK;
}
