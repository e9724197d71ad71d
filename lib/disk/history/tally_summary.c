/* tally_summary.c - what each part of the history contains. */

#include "disk/history/tally.h"

#include <assert.h>
#include <string.h>

#include "base/mem.h"
#include "entry/older_copy.h"

enum kind {
	KIND_PLAIN,
	KIND_SET_ASIDE, /* GROUP/failed/INDEX */
	KIND_BESIDE,    /* Any other key that contains /failed/. */
};
static_assert(KIND_BESIDE < STEM_COUNTS, "a count for each kind");

static enum kind
kind_of(const char *key, size_t len)
{
	if (strstr(key, KEY_FAILED) == nullptr)
		return KIND_PLAIN;
	return group_key_is_set_aside(key, len) ? KIND_SET_ASIDE : KIND_BESIDE;
}

#define SECTION_BYTES (SUMMARY_BYTES / SUMMARY_SECTIONS)

/* How many of the keys that may belong to a stem match a pattern. */
enum share {
	SHARE_NONE,
	SHARE_SOME,
	SHARE_ALL,
};

static enum share
share_of(const struct summary *c, const struct stem *s,
	 const struct key_pattern *p)
{
	struct slice text = stems_text(&c->keys, s);

	if ((p->is_prefix || !s->is_prefix) &&
	    key_pattern_has(p, text.data, text.len))
		return SHARE_ALL;
	if (s->is_prefix && p->len >= text.len &&
	    memcmp(p->text, text.data, text.len) == 0)
		return SHARE_SOME;
	return SHARE_NONE;
}

/* Not inline: `key` would be zeroed for entries without a key, too. */
static __attribute__((noinline)) void
add_key(struct summary *c, const struct line *line)
{
	char key[LIMIT_KEY_BYTES + 1];
	const size_t len = line_key(line, key);

	c->last_key =
		stems_add(&c->keys, (struct slice){(const uint8_t *)key, len});
	c->last_count = &c->last_key->counts[kind_of(key, len)];
}

static void
add_original(struct summary_copies *copies, const struct line *original,
	     size_t section)
{
	struct sums_times *const times = &copies->ranges[section].times;
	const uint64_t place = UINT64_C(1) << section;
	char key[LIMIT_KEY_BYTES + 1];
	size_t len;

	if (original->time_ms < times->first_ms)
		times->first_ms = original->time_ms;
	if (original->time_ms > times->last_ms)
		times->last_ms = original->time_ms;
	if (original->key.len == 0) {
		copies->unkeyed |= place;
		return;
	}
	len = line_key(original, key);
	stems_add(&copies->keys, (struct slice){(const uint8_t *)key, len})
		->places |= place;
}

/* Note the index, the time and the key of a copy's original. Not inline, as
 * add_key(). */
static __attribute__((noinline)) void
add_copy(struct summary *c, const struct line *copy, size_t section)
{
	struct bytes data = {};
	struct originals *range;
	struct line original;

	if (c->copies == nullptr)
		c->copies = mem_alloc(1, sizeof *c->copies);
	range = &c->copies->ranges[section];
	if (range->low == 0)
		*range = (struct originals){
			copy->was, copy->was, {UINT64_MAX, 0}};
	if (copy->was < range->low)
		range->low = copy->was;
	if (copy->was > range->high)
		range->high = copy->was;
	if (copy->type != RK_ENTRY_DATA)
		return;
	line_decode_data(copy, &data);
	if (older_copy_decode(copy, (struct slice){data.data, data.len},
			      &original))
		add_original(c->copies, &original, section);
	bytes_close(&data);
}

void
summary_add(struct summary *c, const struct line *line, bool is_repeat)
{
	const bool is_counted = line->type == RK_ENTRY_DATA && !is_repeat;
	const bool is_known = line->is_alike && c->to > c->from;
	const size_t section = c->line_bytes / SECTION_BYTES;
	uint64_t place;

	assert(section < SUMMARY_SECTIONS);
	/* A long line leaves the sections that it covers empty. */
	while (c->last_section < section)
		c->starts[++c->last_section] = (uint16_t)(c->to - c->from);
	place = UINT64_C(1) << section;
	c->to++;
	c->line_bytes += line->len;
	if (!is_repeat)
		c->unmarked |= place;
	if (line->by.len != 0) {
		if (!is_known)
			c->last_author = stems_add(&c->authors, line->by);
		c->last_author->places |= place;
	}
	if (line->key.len == 0) {
		c->unkeyed += is_counted;
		return;
	}
	if (line->was != 0 && older_copy_has_key(line))
		add_copy(c, line, section);
	if (!is_known)
		add_key(c, line);
	c->last_key->places |= place;
	*c->last_count += is_counted;
}

bool
summary_is_full(const struct summary *c)
{
	return c->line_bytes >= SUMMARY_BYTES;
}

void
summary_close(struct summary *c)
{
	stems_close(&c->keys);
	stems_close(&c->authors);
	if (c->copies != nullptr)
		stems_close(&c->copies->keys);
	mem_free(c->copies);
	*c = (struct summary){};
}

bool
summary_count(const struct summary *c, const struct selection *s,
	      uint64_t *count)
{
	enum share selected, own;
	const struct stem *stem;
	uint64_t failed;
	size_t i;

	*count = s->has_unkeyed ? c->unkeyed : 0;
	for (i = 0; i < c->keys.count; i++) {
		stem = &c->keys.items[i];
		selected = share_of(c, stem, &s->keys);
		if (selected == SHARE_NONE)
			continue;
		own = share_of(c, stem, &s->own);
		if (own == SHARE_ALL)
			continue;
		failed = stem->counts[KIND_BESIDE];
		if (s->has_set_aside)
			failed += stem->counts[KIND_SET_ASIDE];
		if (selected == SHARE_SOME || (own == SHARE_SOME && failed > 0))
			return false;
		*count += stem->counts[KIND_PLAIN] + failed;
	}
	return true;
}

static uint64_t
find_keys(const struct stems *set, const struct key_pattern *keys,
	  size_t *bytes)
{
	const struct slice head = {(const uint8_t *)keys->text, keys->len};
	const struct stem_range r = stems_find(set, head, keys->is_prefix);
	uint64_t sections = 0;
	size_t i;

	for (i = r.from; i < r.to && sections != UINT64_MAX; i++) {
		const struct stem *s = &set->items[i];
		const struct slice key = stems_text(set, s);

		*bytes += key.len;
		if (s->is_prefix || key_pattern_has(keys, key.data, key.len))
			sections |= s->places;
	}
	return sections;
}

uint64_t
summary_find_keys(const struct summary *c, const struct key_pattern *keys,
		  size_t *bytes)
{
	return find_keys(&c->keys, keys, bytes);
}

static uint64_t
find_author(const struct summary *c, struct slice text, bool is_prefix)
{
	const struct stem_range r = stems_find(&c->authors, text, is_prefix);
	uint64_t sections = 0;
	size_t i;

	for (i = r.from; i < r.to; i++)
		sections |= c->authors.items[i].places;
	return sections;
}

/* The cases are those of author_pattern_has(). */
uint64_t
summary_find_authors(const struct summary *c, const char *pattern)
{
	const size_t len = strcspn(pattern, "*");
	uint8_t text[LIMIT_AUTHOR_BYTES + 1];

	assert(len <= LIMIT_AUTHOR_BYTES);
	memcpy(text, pattern, len);
	text[len] = '@';
	return find_author(c, (struct slice){text, len}, pattern[len] == '*') |
	       find_author(c, (struct slice){text, len + 1}, true);
}

/* The sections that have an original whose key may be wanted. */
static uint64_t
ask_about_keys(const struct summary_copies *copies,
	       const struct wanted_copies *wanted, size_t *bytes)
{
	uint64_t sections = wanted->may_want(wanted->user, slice_of(""), false)
				    ? copies->unkeyed
				    : 0;

	for (size_t i = 0; i < copies->keys.count; i++) {
		const struct stem *const s = &copies->keys.items[i];
		const struct slice key = stems_text(&copies->keys, s);

		*bytes += LIMIT_KEY_BYTES;
		if (wanted->may_want(wanted->user, key, s->is_prefix))
			sections |= s->places;
	}
	return sections;
}

uint64_t
summary_find_copies(const struct summary *c, const struct wanted_copies *wanted,
		    const struct key_pattern *keys, size_t *bytes)
{
	uint64_t sections = 0, unfiltered = 0;

	if (c->copies == nullptr)
		return 0;
	*bytes += SUMMARY_SECTIONS;
	for (unsigned i = 0; i <= c->last_section; i++) {
		const struct originals *const r = &c->copies->ranges[i];

		if (r->low == 0 || r->low > wanted->to ||
		    r->high < wanted->from)
			continue;
		if (r->low <= wanted->unfiltered_to)
			unfiltered |= UINT64_C(1) << i;
		else if (r->times.first_ms <= wanted->times.last_ms &&
			 r->times.last_ms >= wanted->times.first_ms)
			sections |= UINT64_C(1) << i;
	}
	if (wanted->may_want != nullptr && sections != 0)
		sections &= ask_about_keys(c->copies, wanted, bytes);
	sections |= unfiltered;
	if (keys == nullptr || sections == 0)
		return sections;
	return sections & find_keys(&c->copies->keys, keys, bytes);
}

static rk_index
section_start(const struct summary *c, unsigned i)
{
	return i <= c->last_section ? c->from + c->starts[i] : c->to;
}

rk_index
summary_next(const struct summary *c, uint64_t sections, rk_index from,
	     rk_index *to)
{
	unsigned i = 0;

	while (i <= c->last_section &&
	       ((sections >> i & 1) == 0 || section_start(c, i + 1) <= from))
		i++;
	if (from < section_start(c, i))
		from = section_start(c, i);
	while (i <= c->last_section && (sections >> i & 1) != 0)
		i++;
	*to = section_start(c, i);
	return from;
}
