/* keys.h - the table of keys: the newest entry of each.
 *
 * The table is derived from the applied entries alone, so it is the same on all
 * members that have applied the same entries. It is not needed to apply an
 * entry: the leader checks conditions before an entry enters the log.
 *
 * With a million keys and 100 MB of key text it needs less than 200 MB. */

#ifndef MACHINE_KEYS_H
#define MACHINE_KEYS_H

#include "base/key.h"
#include "base/line.h"
#include "core/types.h"

struct keys;

/* The newest entry of a key. */
struct key_entry {
	rk_index index;
	/* The index of its line: `index`, or that of a later copy if the
	 * original was forgotten. */
	rk_index at;
	uint64_t ttl_ms; /* 0: it has no lease. */
};

struct keys *keys_new(void);
void keys_free(struct keys *k); /* `k` may be NULL. */

/* Update the table with an applied line, if it has a key or delivers a delayed
 * entry, and is not a repeat. Lines must come in index order. */
void keys_note(struct keys *k, const struct line *line);

/* Find the newest entry of a key; false if it has none. */
bool keys_find(const struct keys *k, struct slice key, struct key_entry *entry);

size_t keys_count(const struct keys *k);
uint64_t keys_bytes(const struct keys *k); /* Of the keys' text. */

/* Iterate over the rows by number. keys_row() returns false for a free row. */
size_t keys_rows(const struct keys *k);
bool keys_row(const struct keys *k, size_t i, struct slice *key,
	      struct key_entry *entry);

/* Folders list the keys of raftkit's programs without a scan of the table.
 * These are folders (base/key.h): KEY_JOBS, KEY_RUNNING, KEY_LOCKS,
 * KEY_POSITIONS, KEY_WORKERS, KEY_CHOICES, and for each group `GROUP/failed/`
 * and `@each-retry/GROUP/`. A key is in one folder at most.
 *
 * Get the next key of a folder, in no particular order. `*row` is 0 before the
 * first key, and again when the result is false. */
bool keys_folder_next(const struct keys *k, const char *folder, size_t *row,
		      struct slice *key, struct key_entry *entry);
/* A number that changes whenever the folder does, also in another table; 0: it
 * has always been empty. */
uint64_t keys_folder_version(const struct keys *k, const char *folder);

/* A lease. The table creates it with `due_ms` 0; the leader decides when it
 * expires. */
struct key_lease {
	uint32_t row;
	uint32_t ttl_ms;
	uint64_t due_ms;
	uint32_t owner; /* keys_owner() of the entry's author. */
};
/* A hash of a client's name; 0 only for an empty one. */
uint32_t keys_owner(struct slice name);
/* All leases, in no particular order; valid until the next keys_note(). */
struct key_lease *keys_leases(struct keys *k, size_t *count);
/* The lease of a key; NULL: it has none. */
struct key_lease *keys_lease(struct keys *k, struct slice key);
struct slice keys_lease_key(const struct keys *k, const struct key_lease *l,
			    struct key_entry *entry);

/* A delayed entry that waits (base/later.h). */
struct key_due {
	struct slice key; /* Valid until the next keys_note(). */
	struct key_entry entry;
	uint64_t due_ms;
};
/* Get up to `most` of those that are due at `time_ms`, in the order of their
 * times, then of their indexes. Returns how many there are. */
size_t keys_due(struct keys *k, uint64_t time_ms, struct key_due *due,
		size_t most);
size_t keys_delayed(const struct keys *k); /* How many wait. */

/* A set of entries, popped in index order. They are selected in one call, so
 * they form a consistent view. */
struct key_list {
	struct key_entry *entries; /* A heap. */
	size_t count;
	size_t cap;
};
void key_list_close(struct key_list *list);
bool key_list_pop(struct key_list *list, struct key_entry *entry);
/* Add an entry, but keep only the `most` newest. False: one was left out. */
bool key_list_offer(struct key_list *list, struct key_entry entry, size_t most);
/* Add the entries of all keys that match `p`. */
void keys_select(const struct keys *k, const struct key_pattern *p,
		 struct key_list *list);
/* The same for only the `most` keys that were written last. */
void keys_select_newest(const struct keys *k, const struct key_pattern *p,
			size_t most, struct key_list *list);

/* Encode about `bytes` of rows as text, starting at the row `from`. Returns the
 * next row, or 0 after the last one. Entries may be applied between two calls;
 * they must be replayed after the rows are loaded. */
size_t keys_encode(const struct keys *k, size_t from, size_t bytes,
		   struct bytes *out);
/* Read such rows into an empty table. False if they are damaged. */
bool keys_decode(struct keys *k, struct slice text);

#endif /* MACHINE_KEYS_H */
