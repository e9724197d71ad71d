/* kept_copies.h - find the copies of forgotten entries, in steps.
 *
 * The copies (entry/older_copy.h) are anywhere in the log and in no order, and
 * an entry may have several. So a reader finds all that it wants before it gets
 * the first one. If the log's beginning moves meanwhile, the copies that stay
 * have been copied again, and the search goes on to the new end of the log.
 *
 * A reader with a limit lists only the oldest entries. If some of these are
 * gone when it reads them, it searches again for those after the `ceiling`. It
 * also holds on to their lines, so that a page is read from the disk once. */

#ifndef MEMBER_KEEP_KEPT_COPIES_H
#define MEMBER_KEEP_KEPT_COPIES_H

#include "disk/history/tally.h"
#include "entry/key.h"
#include "entry/key_list.h"
#include "entry/line.h"
#include "member/node/node.h"

/* Initialize with zeros. */
struct kept_lines {
	struct bytes text;
	struct kept_line {
		rk_index at;
		size_t offset;
	} *items; /* Ascending. */
	size_t count, cap;
	uint64_t version; /* Of the tally, which changes with each erasure. */
};

struct kept_copies {
	rk_index first; /* The first entry of the log; 0: not begun. */
	rk_index next;  /* The lines [next, end) are still to be searched. */
	rk_index end;
	struct key_list list; /* `index` is the original's, `at` the copy's. */
	rk_index highest;     /* The newest original that was ever listed. */
	rk_index erased;  /* The last wanted entry, if its copy was erased. */
	rk_index ceiling; /* Later originals are left out; 0: none is. */
	struct kept_lines held;
};

/* Which copies to look for. */
struct kept_wish {
	struct wanted_copies copies;    /* Its `user` also serves `wants`. */
	const struct key_pattern *keys; /* Of the originals; null: any. */
	uint64_t most; /* So many of the oldest are enough; at least 1. */
	/* Whether to list the copy of this entry, whose line has no data. */
	bool (*wants)(void *user, const struct line *original);
};

void kept_copies_close(struct kept_copies *k);

/* The memory that the list takes. */
size_t kept_copies_bytes(const struct kept_copies *k);

/* Do a step of the search in a log that now begins at `first`, unless it
 * kept_copies_are_found(). `*bytes` grows by what is read. RK_NO_LEADER: this
 * member has not applied all copies yet. */
[[nodiscard]] enum rk_code kept_copies_search(struct kept_copies *k,
					      struct node *n, rk_index first,
					      const struct kept_wish *wish,
					      size_t *bytes,
					      struct rk_error *err);

bool kept_copies_are_found(const struct kept_copies *k, rk_index first);

/* Once they are found: get the copy of the oldest forgotten entry from `from`
 * on. It stays in the list. False: there is none. */
bool kept_copies_peek(struct kept_copies *k, rk_index from,
		      struct key_entry *copy);

/* Get the line of the copy `at`, if the search has held on to it. It is valid
 * until the next step of the search. */
bool kept_copies_line(const struct kept_copies *k, const struct node *n,
		      rk_index at, struct line *line);

#endif /* MEMBER_KEEP_KEPT_COPIES_H */
