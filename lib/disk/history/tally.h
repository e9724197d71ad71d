/* tally.h - summaries of the history: how many entries have which keys.
 *
 * The history is divided into chunks of about 2 MiB. The summary of a
 * chunk has a count for each of its keys. If there are too many keys, those
 * with the longest common prefix share one count. So the entries of a selection
 * can be counted without reading them, unless it splits a shared count. The
 * summary also has the authors, and the keys of entries that are not counted.
 *
 * A chunk is divided into 64 sections. Each key and each author has a bit for
 * each section in which it occurs, so a search reads only those sections.
 * For the copies of forgotten entries, a summary also has the originals' keys,
 * and the ranges of their indexes and times in each section.
 *
 * Summaries are only in memory, and any of them may be missing. They are made
 * when entries are applied, and from what the scrub reads. search.c makes the
 * others when they are needed. */

#ifndef DISK_HISTORY_TALLY_H
#define DISK_HISTORY_TALLY_H

#include "core/types.h"
#include "disk/history/stems.h"
#include "disk/history/sums.h"
#include "entry/key.h"
#include "entry/line.h"

/* ---- which entries are the jobs of a group ---- */

/* The rules of records/selection_text.h, prepared for counting. */
struct selection {
	struct key_pattern keys;
	bool has_unkeyed;       /* Entries without a key, too. */
	bool has_set_aside;     /* Those that other groups have set aside. */
	struct key_pattern own; /* Never these: GROUP/failed/. */
};

/* `key` is as for raft-each -k; null: all entries. False if it is invalid. */
bool selection_init(struct selection *s, const char *group, const char *key);

/* Like selection_init(), but from `text`, the group's record below
 * KEY_SELECTIONS; null: it has none. */
bool selection_read(struct selection *s, const char *group, const char *text);

/* `is_repeat`: the history marks the line as a repeat, or as a copy. */
bool selection_has(const struct selection *s, const struct line *line,
		   bool is_repeat);

/* The same for a new entry with data; an empty key stands for none. */
bool selection_has_key(const struct selection *s, struct slice key);

/* ---- chunks ---- */

/* The lines of a chunk. Reading them takes about two milliseconds. */
#define SUMMARY_BYTES (2U << 20)
/* One for each bit of a stem's `places`. */
#define SUMMARY_SECTIONS 64

/* The originals of the copies in a section (entry/older_copy.h). */
struct originals {
	rk_index low, high; /* Both 0: there are none. */
	/* The least and the greatest time, as a clock can go back. Erased
	 * copies have none. */
	struct sums_times times;
};

/* Which copies to find, by their originals. */
struct wanted_copies {
	rk_index from, to; /* [from, to] */
	/* The rest applies only to the originals after this one. */
	rk_index unfiltered_to;
	struct sums_times times;
	/* Whether this key, or with `is_prefix` any that begins so, may be
	 * wanted; "" stands for no key. Null: all may. */
	bool (*may_want)(void *user, struct slice key, bool is_prefix);
	void *user;
};

/* What a summary knows of the copies among its entries. */
struct summary_copies {
	struct stems keys; /* Of the originals. */
	uint64_t unkeyed;  /* The sections in which an original has no key. */
	struct originals ranges[SUMMARY_SECTIONS];
};

struct summary {
	rk_index from, to; /* [from, to) */
	size_t line_bytes;
	uint32_t unkeyed;
	uint64_t unmarked; /* The sections that have more than repeats. */
	struct stems keys;
	struct stems authors;
	uint16_t starts[SUMMARY_SECTIONS]; /* Entries before each section. */
	unsigned last_section;
	struct summary_copies *copies; /* Null: it has none. */
	/* The stems of the last entry, while entries are added. */
	struct stem *last_key, *last_author;
	uint16_t *last_count; /* In `keys`: where the last key was counted. */
};

/* Add the entry `c->to`. The previous one in `line` was added last. */
void summary_add(struct summary *c, const struct line *line, bool is_repeat);
bool summary_is_full(const struct summary *c);
void summary_close(struct summary *c);

/* Count the selected entries. False: they must be read for that. */
bool summary_count(const struct summary *c, const struct selection *s,
		   uint64_t *count);

/* The sections in which an entry of any type may have one of these keys, as
 * bits. `*bytes` grows by the length of the keys that were compared. */
uint64_t summary_find_keys(const struct summary *c,
			   const struct key_pattern *keys, size_t *bytes);
/* Likewise for an author pattern (entry/author_pattern.h). */
uint64_t summary_find_authors(const struct summary *c, const char *pattern);

/* Likewise for the `wanted` copies whose originals have one of these keys;
 * null: any key, or none. */
uint64_t summary_find_copies(const struct summary *c,
			     const struct wanted_copies *wanted,
			     const struct key_pattern *keys, size_t *bytes);

/* The first entry from `from` on that is in one of these sections, or else
 * c->to. `*to` is the next entry after that which is in none of them. */
rk_index summary_next(const struct summary *c, uint64_t sections, rk_index from,
		      rk_index *to);

/* ---- all chunks of a history ---- */

/* A zeroed structure is valid and empty. */
struct tally {
	struct summary *chunks; /* Ascending. */
	size_t count;
	size_t cap;
	size_t bytes;        /* The memory of `chunks`. */
	struct summary open; /* The newest entries. */
	/* Counts that were made under another version may be wrong. No two
	 * histories of a process have the same. */
	uint64_t version;
};

void tally_open(struct tally *t);
void tally_close(struct tally *t);

/* Add the entry that is being applied. */
void tally_note(struct tally *t, const struct line *line, bool is_repeat);

/* The first chunk that ends after the entry `index`; null: there is none. */
const struct summary *tally_find(const struct tally *t, rk_index index);

/* Whether there is memory for more chunks. */
bool tally_has_room(const struct tally *t);
/* Add a chunk that overlaps no other, and zero `*c`. */
void tally_take(struct tally *t, struct summary *c);

/* Summarize those of these entries that are in no chunk. The lines are from the
 * history, complete and verified. */
void tally_fill(struct tally *t, struct slice lines);

/* The entries before `first` were forgotten. */
void tally_forget(struct tally *t, rk_index first);
/* The data of this entry were erased. */
void tally_erase(struct tally *t, rk_index index);

#endif /* DISK_HISTORY_TALLY_H */
