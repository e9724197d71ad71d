/* append_body.h - the entries that are appended together, and their keys. */

#ifndef MEMBER_LEADER_APPEND_BODY_H
#define MEMBER_LEADER_APPEND_BODY_H

#include "base/bytes.h"
#include "base/limits.h"
#include "raftkit.h"

/* The keys of the entries. */
struct body_keys {
	bool is_used;     /* The entries may have keys. */
	struct bytes all; /* The key of all entries; empty: see `each`. */
	/* The key of each entry; empty: it has none. Null: all have none. */
	struct slice *each;
	struct bytes decoded; /* Keys from JSON lines. */
	uint64_t ttl_ms;
	enum rk_entry_type type;
	/* Whether each entry is a deletion instead; null: none is. */
	bool *deletes;
	rk_index was; /* The entry is a copy of this one. */
	/* The time of the entry `was`; 0: the current time. */
	uint64_t time_ms;
	/* The entries wait (entry/later.h): until `at_ms`, or if that is 0, for
	 * `in_ms`. */
	bool is_delayed;
	uint64_t at_ms;
	uint64_t in_ms;
	bool is_delivery; /* `each` has the keys under which they waited. */
};

struct append_body {
	/* They point into the request's body or into `decoded`. */
	struct slice *entries;
	size_t count;
	char session[LIMIT_SESSION_ID + 1]; /* "": none. */
	uint64_t seq;                       /* Of the first entry. */
	struct bytes decoded;               /* Data from JSON lines. */
	struct body_keys keys;
	char by[LIMIT_AUTHOR_BYTES + 1]; /* The author of all; "": none. */
	/* If not empty: the author of each entry instead, each with a NUL. */
	struct bytes each_by;
};

/* Set the pointers of entries and keys that have their lengths, and whose bytes
 * are in `decoded`. */
void append_body_point(struct append_body *b);

/* Give the next entry of a copy or delivery the author of its original. */
void append_body_add_author(struct append_body *b, struct slice by);

/* The key of an entry; empty: it has none. */
struct slice append_body_key(const struct append_body *b, uint64_t i);

enum rk_entry_type append_body_type(const struct append_body *b, uint64_t i);
void append_body_close(struct append_body *b);

#endif /* MEMBER_LEADER_APPEND_BODY_H */
