/* stems.h - a set of keys or of authors in bounded memory.
 *
 * If there are too many texts, those with the longest common prefix become one
 * stem. So the set may seem to have more than was added, but never less. */

#ifndef DISK_HISTORY_STEMS_H
#define DISK_HISTORY_STEMS_H

#include "base/bytes.h"

#define STEM_COUNTS 3

/* One text, or all texts with a prefix. No text belongs to two stems. */
struct stem {
	uint32_t at; /* In the text of the set. */
	uint8_t len;
	bool is_prefix;
	uint16_t counts[STEM_COUNTS]; /* The caller's; merging adds them up. */
	uint64_t places; /* The caller's bits; merging unites them. */
};

/* A zeroed structure is valid and empty. */
struct stems {
	struct stem *items; /* Sorted. */
	size_t count;
	size_t cap;
	struct bytes text;
};

void stems_close(struct stems *set);

/* Add a key or an author. Its stem is valid until the next call. */
struct stem *stems_add(struct stems *set, struct slice text);

struct slice stems_text(const struct stems *set, const struct stem *s);

/* The positions [from, to) in the items of a set. */
struct stem_range {
	size_t from, to;
};

/* The stems to which this text may belong; with `is_prefix`, any text that
 * begins with it. */
struct stem_range stems_find(const struct stems *set, struct slice text,
			     bool is_prefix);

/* Free the memory that the set does not use. */
void stems_shrink(struct stems *set);
size_t stems_memory(const struct stems *set);

#endif /* DISK_HISTORY_STEMS_H */
