/* keys.h - the table of keys: the newest entry of each.
 *
 * The table is derived from the applied entries alone, so it is the same on all
 * members that have applied the same entries. It is not needed to apply an
 * entry: the leader checks conditions before an entry enters the log.
 *
 * With a million keys and 100 MB of key text it needs less than 200 MB. */

#ifndef DISK_MACHINE_KEYS_H
#define DISK_MACHINE_KEYS_H

#include "entry/key.h"
#include "entry/key_list.h"
#include "entry/line.h"

struct keys;

struct keys *keys_new(void);
void keys_free(struct keys *k); /* `k` may be null. */

/* Update the table with an applied line, if it has a key or delivers a delayed
 * entry, and is not a repeat. Lines must come in index order. */
void keys_note(struct keys *k, const struct line *line);

/* Find the newest entry of a key; false if it has none. */
bool keys_find(const struct keys *k, struct slice key, struct key_entry *entry);
/* Like keys_find(), for the key that is `folder` followed by `name`. */
bool keys_find_in(const struct keys *k, const char *folder, const char *name,
		  struct key_entry *entry);

size_t keys_count(const struct keys *k);
uint64_t keys_bytes(const struct keys *k); /* Of the keys' text. */

/* The same for the keys of jobs (group_key_is_of_job()), and for all others.
 * Each kind has its own limits. */
struct key_usage {
	size_t count;
	uint64_t bytes;
};
struct key_usage keys_of_jobs(const struct keys *k);
struct key_usage keys_of_others(const struct keys *k);

/* Iterate over the rows by number. keys_row() returns false for a free row. */
size_t keys_rows(const struct keys *k);
bool keys_row(const struct keys *k, size_t i, struct slice *key,
	      struct key_entry *entry);

/* Folders list the keys of raftkit's programs without a scan of the table.
 * These are folders (entry/key.h): KEY_JOBS, KEY_RUNNING, KEY_LOCKS,
 * KEY_POSITIONS, KEY_WORKERS, KEY_SELECTIONS, KEY_ATTEMPTS, and for each group
 * `GROUP/failed/` and `@each-retry/GROUP/`. A key is in one folder at most.
 *
 * A walk through a folder goes in steps, between which the table may change. It
 * gets each key that stays in the folder once, in no particular order. Set
 * the first two fields, and the others to zero. */
struct folder_walk {
	/* The most keys in a step. A smaller folder nearly always takes one. */
	size_t step_keys;
	rk_index since; /* Skip keys whose newest entry is not after this. */
	size_t count;   /* The keys so far. */
	size_t cost;    /* The work so far, in about the time for one key. */
	bool is_done;
	/* The rest is private. */
	uint64_t table; /* In another table the walk begins again. */
	bool is_sweep;
	size_t list, row;
	size_t step_row, step_count; /* Where this step began; its keys. */
};
/* Get the next key. False: the step is over, or the walk `is_done`. The table
 * must not change within a step. */
bool keys_walk(const struct keys *k, const char *folder, struct folder_walk *w,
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
/* The lease of a key; null: it has none. */
struct key_lease *keys_lease(struct keys *k, struct slice key);
struct slice keys_lease_key(const struct keys *k, const struct key_lease *l,
			    struct key_entry *entry);

/* A delayed entry that waits (entry/later.h). */
struct key_due {
	struct slice key; /* Valid until the next keys_note(). */
	struct key_entry entry;
	uint64_t due_ms;
};
/* Get up to `most` delayed entries that are due at `time_ms`, in the order of
 * their times, then of their indexes. Returns how many there are. */
size_t keys_due(struct keys *k, uint64_t time_ms, struct key_due *due,
		size_t most);
size_t keys_delayed(const struct keys *k); /* How many delayed entries wait. */

/* Add the entries of all keys that match `p` to an empty list. */
void keys_select(const struct keys *k, const struct key_pattern *p,
		 struct key_list *list);

/* A keys_select() in steps, between which the table may change. Matching a key
 * is the costly part, so rows are marked first. Initialize the first five
 * fields, and the others with zeros. */
struct key_marks {
	const struct key_pattern *pattern;
	/* If not null, it must accept the key, too. */
	bool (*accepts)(const char *filter, struct slice key);
	const char *filter;
	size_t most;     /* Only so many keys: those that were written last. */
	rk_index before; /* If not 0, only keys whose entries are before it. */
	uint64_t table;  /* Which one was marked; 0: none yet. */
	rk_index upto;   /* Rows that were written later are matched again. */
	size_t rows;     /* How many rows were looked at. */
	size_t count;    /* How many of `rows` matched. */
	struct bytes bits;
	struct key_list room; /* Empty, with memory for the matches. */
};
void key_marks_close(struct key_marks *m);

/* Mark the next rows of a table that has the entries up to `applied`. True: all
 * are marked. */
bool keys_mark(const struct keys *k, rk_index applied, struct key_marks *m);

/* About how much memory the marks so far and their list need. */
size_t key_marks_bytes(const struct key_marks *m);

/* Once all rows are marked, and before the table changes again: add the entries
 * of the matching keys to an empty list. They form a consistent view. */
void keys_take_marked(const struct keys *k, struct key_marks *m,
		      struct key_list *list);

/* Encode about `bytes` of rows as text, starting at the row `from`. Returns the
 * next row, or 0 after the last one. Entries may be applied between two calls;
 * they must be replayed after the rows are loaded. */
size_t keys_encode(const struct keys *k, size_t from, size_t bytes,
		   struct bytes *out);
/* Read the rows of keys_encode() into an empty table. False if they are
 * damaged. */
bool keys_decode(struct keys *k, struct slice text);

#endif /* DISK_MACHINE_KEYS_H */
