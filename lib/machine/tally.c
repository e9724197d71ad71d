/* tally.c - summaries of the history: how many entries have which keys. */

#include "machine/tally.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"

/* Reading this many bytes of lines takes about a millisecond. */
#define CHUNK_BYTES (1U << 20)

/* The most counts in a chunk, and how many are left after merging. Keys have
 * fewer different first bytes than that, so no prefix becomes empty. */
#define STEMS_MOST   256
#define STEMS_MERGED 192

/* ---- selections ---- */

enum kind {
	KIND_PLAIN,
	KIND_SET_ASIDE, /* GROUP/failed/INDEX */
	KIND_BESIDE,    /* Any other key that contains /failed/. */
	KINDS,
};

static enum kind
kind_of(const char *key, size_t len)
{
	if (strstr(key, KEY_FAILED) == NULL)
		return KIND_PLAIN;
	return group_key_is_set_aside(key, len) ? KIND_SET_ASIDE : KIND_BESIDE;
}

bool
selection_init(struct selection *s, const char *group, const char *key)
{
	struct rk_error ignored;

	*s = (struct selection){
		.has_unkeyed = key == NULL,
		.has_set_aside = key != NULL && strstr(key, KEY_FAILED) != NULL,
		.own = {.is_prefix = true}};
	snprintf(s->own.text, sizeof s->own.text, "%s" KEY_FAILED, group);
	s->own.len = strlen(s->own.text);
	return key_pattern_read(&s->keys, key != NULL ? key : "*", &ignored) ==
	       RK_OK;
}

bool
selection_read(struct selection *s, const char *group, const char *text)
{
	if (text == NULL)
		return false;
	if (strcmp(text, "all entries") == 0)
		return selection_init(s, group, NULL);
	return strncmp(text, "-k ", 3) == 0 &&
	       selection_init(s, group, text + 3);
}

bool
selection_has(const struct selection *s, const struct line *line,
	      bool is_repeat)
{
	char key[LIMIT_KEY_BYTES + 1];
	size_t len;

	if (line->type != RK_ENTRY_DATA || is_repeat)
		return false;
	if (line->key.len == 0)
		return s->has_unkeyed;
	len = line_key(line, key);
	return key_pattern_has(&s->keys, key, len) &&
	       !key_pattern_has(&s->own, key, len) &&
	       (s->has_set_aside || !group_key_is_set_aside(key, len));
}

/* ---- stems ---- */

/* One key, or all keys with a prefix. No key belongs to two stems. */
struct stem {
	uint32_t at; /* In the text of the chunk. */
	uint8_t len;
	bool is_prefix;
	uint32_t counts[KINDS];
};

static struct slice
text_of(const struct summary *c, const struct stem *s)
{
	return (struct slice){c->text.data + s->at, s->len};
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
merge_stems(struct summary *c)
{
	struct stem *last = c->stems, *end = c->stems + c->count, *s;
	size_t longest = 0, len;
	int kind;

	for (s = last + 1; s < end; s++) {
		len = common(text_of(c, s - 1), text_of(c, s));
		if (len > longest)
			longest = len;
	}
	assert(longest > 0);
	for (s = last + 1; s < end; s++) {
		if (common(text_of(c, last), text_of(c, s)) < longest) {
			*++last = *s;
			continue;
		}
		last->len = (uint8_t)longest;
		last->is_prefix = true;
		for (kind = 0; kind < KINDS; kind++)
			last->counts[kind] += s->counts[kind];
	}
	c->count = (size_t)(last + 1 - c->stems);
}

/* Whether the key is before the stem (< 0), belongs to it (0), or is after. */
static int
compare(const struct summary *c, const char *key, size_t len,
	const struct stem *s)
{
	int order =
		memcmp(key, c->text.data + s->at, len < s->len ? len : s->len);

	if (order != 0)
		return order;
	return len < s->len ? -1 : len > s->len && !s->is_prefix;
}

/* The stem to which a key belongs; it is added if there is none. */
static struct stem *
get_stem(struct summary *c, const char *key, size_t len)
{
	size_t low = 0, high = c->count, middle;
	int order;

	while (low < high) {
		middle = low + (high - low) / 2;
		order = compare(c, key, len, &c->stems[middle]);
		if (order == 0)
			return &c->stems[middle];
		if (order < 0)
			high = middle;
		else
			low = middle + 1;
	}
	c->stems = mem_grow(c->stems, &c->cap, c->count + 1, sizeof *c->stems);
	memmove(c->stems + low + 1, c->stems + low,
		(c->count++ - low) * sizeof *c->stems);
	c->stems[low] =
		(struct stem){.at = (uint32_t)c->text.len, .len = (uint8_t)len};
	bytes_append(&c->text, key, len);
	return &c->stems[low];
}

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
	struct slice text = text_of(c, s);

	if ((p->is_prefix || !s->is_prefix) &&
	    key_pattern_has(p, text.data, text.len))
		return SHARE_ALL;
	if (s->is_prefix && p->len >= text.len &&
	    memcmp(p->text, text.data, text.len) == 0)
		return SHARE_SOME;
	return SHARE_NONE;
}

/* ---- chunks ---- */

static void
add_key(struct summary *c, const struct line *line)
{
	char key[LIMIT_KEY_BYTES + 1];
	size_t len = line_key(line, key);

	get_stem(c, key, len)->counts[kind_of(key, len)]++;
	if (c->count < STEMS_MOST)
		return;
	while (c->count > STEMS_MERGED)
		merge_stems(c);
}

void
summary_add(struct summary *c, const struct line *line, bool is_repeat)
{
	c->to++;
	c->line_bytes += line->len;
	if (line->type != RK_ENTRY_DATA || is_repeat)
		return;
	if (line->key.len == 0)
		c->unkeyed++;
	else
		add_key(c, line);
}

bool
summary_is_full(const struct summary *c)
{
	return c->line_bytes >= CHUNK_BYTES;
}

void
summary_close(struct summary *c)
{
	mem_free(c->stems);
	bytes_close(&c->text);
	*c = (struct summary){.count = 0};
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
	for (i = 0; i < c->count; i++) {
		stem = &c->stems[i];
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

/* Free the memory that a finished chunk does not use. */
static void
shrink(struct summary *c)
{
	struct bytes text = {0};
	size_t i;

	if (c->count == 0)
		return;
	for (i = 0; i < c->count; i++) {
		bytes_append(&text, c->text.data + c->stems[i].at,
			     c->stems[i].len);
		c->stems[i].at = (uint32_t)(text.len - c->stems[i].len);
	}
	bytes_close(&c->text);
	bytes_take(&c->text, &text);
	c->cap = c->count;
	c->stems = mem_resize(c->stems, c->cap, sizeof *c->stems);
}

static size_t
memory_of(const struct summary *c)
{
	return sizeof *c + c->cap * sizeof *c->stems + c->text.cap;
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
	shrink(c);
	t->bytes += memory_of(c);
	t->chunks = mem_grow(t->chunks, &t->cap, t->count + 1, sizeof *c);
	memmove(t->chunks + i + 1, t->chunks + i, (t->count++ - i) * sizeof *c);
	t->chunks[i] = *c;
	*c = (struct summary){.count = 0};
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
	return index < t->open.to ? &t->open : NULL;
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
