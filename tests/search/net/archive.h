/* archive.h - the entries of a cluster as they were before any was forgotten or
 * erased.
 *
 * They are read from the cluster first. So the checker still knows in the end
 * what was there, and sees whether anything else is missing. */

#ifndef NET_ARCHIVE_H
#define NET_ARCHIVE_H

#include "replica.h"

struct archive {
	bool has_rules;       /* The members have RULES_OPTIONS. */
	bool forgets;         /* So the entries of keys may be copied. */
	struct replica log;   /* The first entries. */
	struct history asked; /* What was to go, as OP_FORGET. */
	uint64_t forgotten;   /* How many entries went for certain, */
	uint64_t erased;      /* and of how many the data. */
};

/* Add what the cluster has besides. False if it does not answer. */
bool archive_read(struct archive *a, struct rk_client *c);

/* Whether this is an entry of a client, with about the right time. */
bool archive_is_timely(const struct held *e);

/* The entries before this one may expire from now on; they have gone. */
void archive_expire(struct archive *a, rk_index before);
void archive_gone(struct archive *a, rk_index before);

/* Forget all entries before this one; erase the data of these. False if it is
 * not certain that they have gone. */
bool archive_forget(struct archive *a, struct rk_client *c, rk_index before,
		    struct rk_error *err);
bool archive_erase(struct archive *a, struct rk_client *c,
		   const rk_index *indexes, size_t count, struct rk_error *err);

#endif /* NET_ARCHIVE_H */
