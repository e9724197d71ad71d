/* stems.c - a set of keys or of authors in bounded memory. */

#include "disk/history/stems.h"

#include <assert.h>
#include <string.h>

#include "base/mem.h"

/* The most stems, and how many are left after merging. Keys and authors have
 * fewer different first bytes than that, so no prefix becomes empty. */
#define STEMS_MOST   512
#define STEMS_MERGED 384

void
stems_close(struct stems *set)
{
	mem_free(set->items);
	bytes_close(&set->text);
	*set = (struct stems){};
}

struct slice
stems_text(const struct stems *set, const struct stem *s)
{
	return (struct slice){set->text.data + s->at, s->len};
}

/* The length of the common prefix. */
static size_t
common(struct slice a, struct slice b)
{
	size_t len = 0;

	while (len < a.len && len < b.len && a.data[len] == b.data[len])
		len++;
	return len;
}

/* Merge the stems that have the longest common prefixes. */
static void
merge(struct stems *set)
{
	struct stem *last = set->items, *end = set->items + set->count, *s;
	size_t longest = 0, len, i;

	for (s = last + 1; s < end; s++) {
		len = common(stems_text(set, s - 1), stems_text(set, s));
		if (len > longest)
			longest = len;
	}
	assert(longest > 0);
	for (s = last + 1; s < end; s++) {
		if (common(stems_text(set, last), stems_text(set, s)) <
		    longest) {
			*++last = *s;
			continue;
		}
		last->len = (uint8_t)longest;
		last->is_prefix = true;
		last->places |= s->places;
		for (i = 0; i < STEM_COUNTS; i++)
			last->counts[i] += s->counts[i];
	}
	set->count = (size_t)(last + 1 - set->items);
}

/* Whether the text is before the stem (< 0), belongs to it (0), or is after. */
static int
compare(const struct stems *set, struct slice text, const struct stem *s)
{
	const int order = memcmp(text.data, set->text.data + s->at,
				 text.len < s->len ? text.len : s->len);

	if (order != 0)
		return order;
	return text.len < s->len ? -1 : text.len > s->len && !s->is_prefix;
}

/* Whether the text belongs to a stem. `*at` is that, or else the next one. */
static bool
find(const struct stems *set, struct slice text, size_t *at)
{
	size_t low = 0, high = set->count;
	int order;

	while (low < high) {
		*at = low + (high - low) / 2;
		order = compare(set, text, &set->items[*at]);
		if (order == 0)
			return true;
		if (order < 0)
			high = *at;
		else
			low = *at + 1;
	}
	*at = low;
	return false;
}

struct stem *
stems_add(struct stems *set, struct slice text)
{
	size_t at;

	assert(text.len > 0 && text.len <= UINT8_MAX);
	if (set->count == STEMS_MOST) {
		while (set->count > STEMS_MERGED)
			merge(set);
	}
	if (find(set, text, &at))
		return &set->items[at];
	set->items = mem_grow(set->items, &set->cap, set->count + 1,
			      sizeof *set->items);
	memmove(set->items + at + 1, set->items + at,
		(set->count++ - at) * sizeof *set->items);
	set->items[at] = (struct stem){.at = (uint32_t)set->text.len,
				       .len = (uint8_t)text.len};
	bytes_append(&set->text, text.data, text.len);
	return &set->items[at];
}

struct stem_range
stems_find(const struct stems *set, struct slice text, bool is_prefix)
{
	size_t from;
	size_t to = find(set, text, &from) ? from + 1 : from;

	while (is_prefix && to < set->count &&
	       common(text, stems_text(set, &set->items[to])) == text.len)
		to++;
	return (struct stem_range){from, to};
}

void
stems_shrink(struct stems *set)
{
	struct bytes text = {};
	struct stem *s, *items;

	if (set->count == 0)
		return;
	for (s = set->items; s < set->items + set->count; s++) {
		bytes_append(&text, set->text.data + s->at, s->len);
		s->at = (uint32_t)(text.len - s->len);
	}
	bytes_close(&set->text);
	/* Copy both arrays: shrinking them in place would leave holes in the
	 * heap that are too small for the next set. */
	set->text = (struct bytes){.data = mem_dup(text.data, text.len),
				   .len = text.len,
				   .cap = text.len};
	bytes_close(&text);
	items = mem_dup(set->items, set->count * sizeof *items);
	mem_free(set->items);
	set->items = items;
	set->cap = set->count;
}

size_t
stems_memory(const struct stems *set)
{
	return set->cap * sizeof *set->items + set->text.cap;
}
