/* stats.h - the counts of raft-dump --stats. */

#ifndef DUMP_STATS_H
#define DUMP_STATS_H

#include "raftkit_keys.h"
#include "shared/cmd.h"

/* Counts of entries, in total and for each of up to STATS_SPANS equal spans of
 * time. A zeroed structure is valid and empty. */
#define STATS_SPANS 24
struct stats {
	uint64_t entries;
	uint64_t bytes; /* Of data. */
	uint64_t types[RK_ENTRY_DELETE + 1];
	uint64_t repeats;
	uint64_t uncommitted;
	rk_index first;
	rk_index last;
	uint64_t start_ms;
	uint64_t end_ms; /* The latest entry's time. */
	uint64_t span_ms;
	struct {
		uint64_t entries;
		uint64_t bytes;
	} spans[STATS_SPANS];
};

void stats_add(struct stats *s, const struct rk_entry *entry);
void stats_print(const struct cmd *c, const struct stats *s);

#endif /* DUMP_STATS_H */
