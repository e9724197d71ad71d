/* tally.c - summaries of the history: how many entries have which keys. */

#include "disk/history/tally.h"

#include <assert.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"

/* ---- chunks ---- */

/* No line is shorter than 64 bytes. */
static_assert(SUMMARY_BYTES / 64 < UINT16_MAX, "counts of entries fit");

static size_t
memory_of(const struct summary *c)
{
	return sizeof *c + stems_memory(&c->keys) + stems_memory(&c->authors) +
	       (c->copies != nullptr
			? sizeof *c->copies + stems_memory(&c->copies->keys)
			: 0);
}

/* ---- all chunks ---- */

/* The number of chunks that end before the entry `index`. */
static size_t
count_before(const struct tally *t, rk_index index)
{
	size_t low = 0, high = t->count, middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (t->chunks[middle].to <= index)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Remove the chunks [from, to). */
static void
drop(struct tally *t, size_t from, size_t to)
{
	size_t i;

	if (from == to)
		return;
	for (i = from; i < to; i++) {
		t->bytes -= memory_of(&t->chunks[i]);
		summary_close(&t->chunks[i]);
	}
	memmove(t->chunks + from, t->chunks + to,
		(t->count - to) * sizeof *t->chunks);
	t->count -= to - from;
}

void
tally_open(struct tally *t)
{
	*t = (struct tally){.version = clock_now_us()};
}

void
tally_close(struct tally *t)
{
	drop(t, 0, t->count);
	mem_free(t->chunks);
	summary_close(&t->open);
}

bool
tally_has_room(const struct tally *t)
{
	return t->bytes < LIMIT_TALLY_BYTES;
}

void
tally_take(struct tally *t, struct summary *c)
{
	size_t i = count_before(t, c->from);

	assert(i == t->count || c->to <= t->chunks[i].from);
	stems_shrink(&c->keys);
	stems_shrink(&c->authors);
	if (c->copies != nullptr)
		stems_shrink(&c->copies->keys);
	t->bytes += memory_of(c);
	t->chunks = mem_grow(t->chunks, &t->cap, t->count + 1, sizeof *c);
	memmove(t->chunks + i + 1, t->chunks + i, (t->count++ - i) * sizeof *c);
	t->chunks[i] = *c;
	*c = (struct summary){};
}

void
tally_note(struct tally *t, const struct line *line, bool is_repeat)
{
	if (t->open.from == 0)
		t->open.from = t->open.to = line->index;
	summary_add(&t->open, line, is_repeat);
	if (!summary_is_full(&t->open))
		return;
	/* Queues seldom reach back to the oldest entries. */
	if (!tally_has_room(t))
		drop(t, 0, t->count / 64 + 1);
	tally_take(t, &t->open);
}

const struct summary *
tally_find(const struct tally *t, rk_index index)
{
	size_t i = count_before(t, index);

	if (i < t->count)
		return &t->chunks[i];
	return index < t->open.to ? &t->open : nullptr;
}

/* Add the first of these lines, the entry `index`, to the chunk before it or to
 * a new one; and more lines, until that is full or reaches the entry `to`.
 * Returns their length. */
static size_t
fill_chunk(struct tally *t, struct slice lines, rk_index index, rk_index to)
{
	const size_t i = count_before(t, index);
	struct summary *before = i > 0 ? &t->chunks[i - 1] : nullptr;
	struct summary c = {.from = index, .to = index};
	struct line line = {};
	size_t at = 0;

	if (before != nullptr && before->to == index &&
	    !summary_is_full(before)) {
		c = *before;
		t->bytes -= memory_of(&c);
		memmove(before, before + 1, (t->count-- - i) * sizeof c);
	}
	while (at < lines.len && c.to < to && !summary_is_full(&c) &&
	       line_step(lines.data + at, lines.len - at, &line) &&
	       line.index == c.to) {
		summary_add(&c, &line, line_is_marked(lines.data + at, &line));
		at += line.len;
	}
	tally_take(t, &c);
	return at;
}

void
tally_fill(struct tally *t, struct slice lines)
{
	struct line line = {};

	while (lines.len > 0 && tally_has_room(t) &&
	       line_step(lines.data, lines.len, &line)) {
		const struct summary *next = tally_find(t, line.index);
		const rk_index to = next != nullptr ? next->from : UINT64_MAX;
		const size_t len =
			line.index < to ? fill_chunk(t, lines, line.index, to)
					: line.len;

		lines.data += len;
		lines.len -= len;
	}
}

void
tally_forget(struct tally *t, rk_index first)
{
	drop(t, 0, count_before(t, first));
}

void
tally_erase(struct tally *t, rk_index index)
{
	size_t i = count_before(t, index);
	uint64_t now_us = clock_now_us();

	t->version = now_us > t->version ? now_us : t->version + 1;
	if (i < t->count && t->chunks[i].from <= index)
		drop(t, i, i + 1);
	else if (t->open.from <= index)
		summary_close(&t->open);
}
