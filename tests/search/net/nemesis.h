/* nemesis.h - what befalls a cluster: one kind of fault each. */

#ifndef NET_NEMESIS_H
#define NET_NEMESIS_H

#include "cluster.h"

struct strike;

struct nemesis {
	const char *name;
	size_t least_members;
	void (*begin)(struct strike *s);
	void (*again)(struct strike *s); /* Every AGAIN_MS; null: nothing. */
	void (*end)(struct strike *s);
	bool is_failover; /* It befalls just the leader, at once. */
};

#define AGAIN_MS 120

/* One nemesis at work. All that it draws comes from its own numbers, so that
 * they are the same however long things take. */
struct strike {
	const struct nemesis *kind;
	struct cluster *cluster;
	size_t slot; /* Of the switchboard. */
	struct prng prng;
	rk_id victims[MEMBERS_MOST];
	size_t victim_count;
	uint64_t step; /* How often `again` was called. */
};

/* The i-th; null past the last. */
const struct nemesis *nemesis_at(size_t i);
size_t nemesis_count(void);

/* Null: there is none of that name. */
const struct nemesis *nemesis_find(const char *name);

#endif /* NET_NEMESIS_H */
