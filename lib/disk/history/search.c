/* search.c - skip the parts of the history that lack a key or an author. */

#include "disk/history/search.h"

#include <inttypes.h>

#include "base/error.h"

/* Bytes to read from the history at a time. */
#define PIECE_BYTES (64U << 10)

/* The fewest entries that get a summary. Otherwise short searches could fill
 * the memory with tiny summaries. */
#define ENTRIES_LEAST 64

static enum rk_code
add_lines(struct summary *c, const struct bytes *piece, struct rk_error *err)
{
	struct line line = {};
	size_t at;

	for (at = 0; at < piece->len && !summary_is_full(c); at += line.len) {
		if (!line_step(piece->data + at, piece->len - at, &line) ||
		    line.index != c->to)
			return error_set(err, RK_CORRUPT,
					 "history: no entry at index %" PRIu64,
					 c->to);
		summary_add(c, &line, line_is_marked(piece->data + at, &line));
	}
	return RK_OK;
}

enum rk_code
search_summarize(struct history *h, rk_index from, rk_index to,
		 struct rk_error *err)
{
	struct summary c = {.from = from, .to = from};
	struct bytes piece = {};
	enum rk_code rc = RK_OK;
	rk_index end;

	while (!rc && c.to < to && !summary_is_full(&c)) {
		/* Read no line of the next chunk. To go back to its start could
		 * push the current block out of memory. */
		const size_t room = SUMMARY_BYTES - c.line_bytes;
		const size_t max = room < PIECE_BYTES ? room : PIECE_BYTES;

		piece.len = 0;
		rc = history_read(h, c.to, to, max, &piece, &end, err);
		if (!rc)
			rc = add_lines(&c, &piece, err);
	}
	if (!rc)
		tally_take(history_tally(h), &c);
	summary_close(&c);
	bytes_close(&piece);
	return rc;
}

/* Make a summary at `from` if that is worth it. After a failure the caller
 * reads the entries itself, as far as it can, and reports the damage. */
static void
fill_gap(struct search *s, struct history *h, rk_index from)
{
	const struct tally *t = history_tally(h);
	const struct summary *next = tally_find(t, from);
	const rk_index end = next != nullptr ? next->from : history_last(h) + 1;
	struct rk_error ignored;

	if (from + ENTRIES_LEAST > end || from + ENTRIES_LEAST > s->to ||
	    !tally_has_room(t))
		return;
	(void)!search_summarize(h, from, end, &ignored);
	s->bytes += SUMMARY_BYTES;
}

/* The sections of a chunk that may have a wanted entry. */
static uint64_t
find_sections(struct search *s, const struct summary *c)
{
	uint64_t sections = s->skips_repeats ? c->unmarked : UINT64_MAX;

	if (s->copies != nullptr)
		return summary_find_copies(c, s->copies, s->keys, &s->bytes);
	if (s->keys != nullptr)
		sections &= summary_find_keys(c, s->keys, &s->bytes);
	if (s->by != nullptr)
		sections &= summary_find_authors(c, s->by);
	return sections;
}

rk_index
search_skip(struct search *s, struct history *h, rk_index from)
{
	size_t most_bytes;

	s->stop = s->to;
	if (s->keys != nullptr || s->by != nullptr || s->copies != nullptr)
		fill_gap(s, h, from);
	else if (!s->skips_repeats)
		return from;
	most_bytes = s->bytes + PIECE_BYTES;
	while (from < s->to && s->bytes < most_bytes) {
		const struct summary *c = tally_find(history_tally(h), from);
		rk_index stop;

		if (c == nullptr || from < c->from)
			break;
		from = summary_next(c, find_sections(s, c), from, &stop);
		if (from < c->to) {
			s->stop = stop < s->to ? stop : s->to;
			break;
		}
	}
	return from < s->to ? from : s->to;
}
