/* derived.h - the entries that raftkit has made from other entries.
 *
 * These have the data of an entry, or may quote them:
 *
 *   a repeat      the client's request arrived again
 *   a copy        of the newest entry of a key (keep_keys.h), or under the key
 *                 of older entries (keep_older.h)
 *   a delivery    of a delayed entry (entry/later.h)
 *   a job's keys  its data when it is set aside or put back, the last message
 *                 in its record, and its kept runs (records/group_key.h)
 *
 * Each of them may be the source of others. Only erasing needs them, which is
 * rare. So they are searched for only then, and remembered. */

#ifndef MEMBER_SERVICES_DERIVED_H
#define MEMBER_SERVICES_DERIVED_H

#include "member/node/node.h"

/* The index of the entries that may be derived from others. */
void derived_index_open(struct node *n);
void derived_index_close(struct node *n);

/* Sorted by index. A zeroed structure is empty. */
struct derived_set {
	struct derived {
		rk_index index; /* It may be forgotten, or erased. */
		size_t root; /* The number of the named entry that it is from.
			      */
		bool is_named;
	} *items;
	size_t count;
	size_t cap;
};

/* Initialize with zeros. */
struct derived_search {
	/* The named entries, and all that were derived from them. */
	struct derived_set found;
	/* Entries whose data look derived, but may be a client's own. */
	struct derived_set unproven;
	/* The jobs whose data named entries have; only `index` is used. */
	struct derived_set jobs;
	rk_index followed; /* This round has seen the entries up to here. */
	rk_index upto;     /* The last entry when this round began. */
	bool needs_round;  /* Another round may find more. */
};

void derived_close(struct derived_search *s);

/* Continue the search; the named entries must stay the same, and nothing may be
 * erased meanwhile. RK_REJECTED: it is not done, or more derived entries are in
 * flight; ask again in the next pass. */
[[nodiscard]] enum rk_code derived_find(struct node *n, const rk_index *named,
					size_t count, struct derived_search *s,
					struct rk_error *err);

/* Whether an erasure may be in the log, and not in the history yet. Nothing may
 * be derived from the history meanwhile. */
bool derived_must_wait(const struct node *n);

/* A worker may still have an erased job in memory, and must not write it back.
 * The table of keys must be complete. */
enum derived_write {
	DERIVED_WRITE_ALLOWED,
	DERIVED_WRITE_WAITS, /* Ask again when entries were applied. */
	DERIVED_WRITE_ERASED,
};
enum derived_write derived_check_write(const struct node *n, struct slice key);

#endif /* MEMBER_SERVICES_DERIVED_H */
