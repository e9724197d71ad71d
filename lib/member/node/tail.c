/* tail.c - the newest lines of the log in memory. */

#include <assert.h>
#include <string.h>

#include "base/mem.h"
#include "member/node/tail.h"

void
tail_chunk_unref(struct chunk *c)
{
	assert(c->refs > 0);
	if (--c->refs != 0)
		return;
	payload_unref(c->payload);
	mem_free(c->ends);
	mem_free(c);
}

static struct chunk *
at(const struct tail *t, size_t i)
{
	assert(i < t->count);
	return t->chunks[t->head + i];
}

static struct chunk *
newest(const struct tail *t)
{
	return at(t, t->count - 1);
}

static void
drop_newest(struct tail *t)
{
	struct chunk *c = newest(t);

	t->bytes -= c->lines.len;
	t->count--;
	tail_chunk_unref(c);
}

void
tail_clear(struct tail *t)
{
	while (t->count != 0)
		drop_newest(t);
	t->head = 0;
}

void
tail_close(struct tail *t)
{
	tail_clear(t);
	mem_free(t->chunks);
	memset(t, 0, sizeof *t);
}

struct chunk *
tail_append(struct tail *t, const struct step_lines *lines)
{
	struct chunk *c = mem_alloc(1, sizeof *c);
	uint32_t end = 0;
	uint64_t i;

	assert(lines->count > 0);
	assert(t->count == 0 || lines->first == tail_last(t) + 1);
	c->refs = 1;
	c->first = lines->first;
	c->count = lines->count;
	c->ends = mem_resize(nullptr, (size_t)lines->count, sizeof *c->ends);
	for (i = 0; i < lines->count; i++) {
		end += lines->sizes[i];
		c->ends[i] = end;
	}
	if (lines->payload != nullptr) {
		c->payload = payload_ref(lines->payload);
		c->lines = (struct slice){lines->lines, end};
	} else {
		struct bytes copy = {};

		bytes_append(&copy, lines->lines, end);
		c->payload = payload_new_take(&copy);
		c->lines = payload_slice(c->payload);
	}
	/* Move the chunks to the front, or the array would grow for ever. */
	if (t->head > t->count) {
		memmove(t->chunks, t->chunks + t->head,
			t->count * sizeof(struct chunk *));
		t->head = 0;
	}
	t->chunks = mem_grow(t->chunks, &t->cap, t->head + t->count + 1,
			     sizeof(struct chunk *));
	t->chunks[t->head + t->count++] = c;
	t->bytes += c->lines.len;
	return c;
}

void
tail_truncate(struct tail *t, rk_index from)
{
	struct chunk *c;

	while (t->count != 0 && newest(t)->first >= from)
		drop_newest(t);
	if (t->count == 0)
		return;
	c = newest(t);
	/* The bytes stay, as the writer may be reading them. */
	if (c->first + c->count > from)
		c->count = from - c->first;
}

void
tail_trim(struct tail *t, rk_index safe, size_t max_bytes)
{
	while (t->count != 0 && t->bytes > max_bytes &&
	       at(t, 0)->first + at(t, 0)->count - 1 <= safe) {
		t->bytes -= at(t, 0)->lines.len;
		tail_chunk_unref(at(t, 0));
		t->head++;
		t->count--;
	}
}

rk_index
tail_first(const struct tail *t)
{
	return t->count != 0 ? at(t, 0)->first : 0;
}

rk_index
tail_last(const struct tail *t)
{
	return t->count != 0 ? newest(t)->first + newest(t)->count - 1 : 0;
}

/* Find the chunk that has `index`. Most wanted entries are new, so go back from
 * the newest chunk in steps that double each time, then use binary search in
 * the last step. */
static size_t
find(const struct tail *t, rk_index index)
{
	size_t high = t->count, low = high - 1, step = 1;

	while (low != 0 && at(t, low)->first > index) {
		high = low;
		low -= step < low ? step : low;
		step *= 2;
	}
	while (high - low > 1) {
		size_t middle = low + (high - low) / 2;

		if (at(t, middle)->first <= index)
			low = middle;
		else
			high = middle;
	}
	return low;
}

/* The lines of the entries [from, to) that are in this chunk: as many as fit
 * into `max_bytes`, but at least one. `*end` is the index after the last
 * one. */
static struct slice
look(const struct chunk *c, rk_index from, rk_index to, size_t max_bytes,
     rk_index *end)
{
	uint32_t begin = from > c->first ? c->ends[from - c->first - 1] : 0;
	uint32_t stop = c->ends[from - c->first];

	if (to > c->first + c->count)
		to = c->first + c->count;
	for (*end = from + 1; *end < to; ++*end) {
		if (c->ends[*end - c->first] - begin > max_bytes)
			break;
		stop = c->ends[*end - c->first];
	}
	return (struct slice){c->lines.data + begin, stop - begin};
}

rk_index
tail_read(const struct tail *t, rk_index from, rk_index to, size_t max_bytes,
	  struct bytes *out)
{
	struct slice lines;
	size_t taken = 0;
	rk_index end;
	size_t i;

	assert(from < to);
	assert(from >= tail_first(t));
	assert(to <= tail_last(t) + 1);
	for (i = find(t, from); from < to; i++, from = end) {
		lines = look(at(t, i), from, to, max_bytes - taken, &end);
		if (taken != 0 && lines.len > max_bytes - taken)
			break; /* Not one more line fits. */
		bytes_append(out, lines.data, lines.len);
		taken += lines.len;
		if (taken >= max_bytes ||
		    end < at(t, i)->first + at(t, i)->count)
			return end;
	}
	return from;
}

struct slice
tail_look(const struct tail *t, rk_index from, rk_index to, size_t max_bytes,
	  rk_index *end)
{
	assert(from < to);
	assert(from >= tail_first(t));
	assert(to <= tail_last(t) + 1);
	return look(at(t, find(t, from)), from, to, max_bytes, end);
}

struct payload *
tail_share(const struct tail *t, rk_index from, rk_index to)
{
	const struct chunk *c;
	struct slice lines;
	rk_index end;

	if (t->count == 0 || from < tail_first(t))
		return nullptr;
	c = at(t, find(t, from));
	if (to > c->first + c->count)
		return nullptr;
	lines = look(c, from, to, SIZE_MAX, &end);
	return payload_new_part(c->payload, lines);
}
