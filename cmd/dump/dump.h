/* dump.h - the parts of raft-dump. */

#ifndef DUMP_DUMP_H
#define DUMP_DUMP_H

#include "raftkit_keys.h"
#include "shared/cmd.h"

/* All types of entries, as bits. */
#define CMD_ALL_TYPES                                                          \
	(1U << RK_ENTRY_DATA | 1U << RK_ENTRY_NOOP |                           \
	 1U << RK_ENTRY_CONFIGURATION | 1U << RK_ENTRY_GONE |                  \
	 1U << RK_ENTRY_DELETE)

/* Which entries to read, and who gets them. */
struct cmd_reading {
	const struct rk_read *what;
	const struct rk_key_read *keys;
	bool (*entry)(void *user, const struct rk_entry *entry);
	void *user;
};

void cmd_sources_check(const struct cmd *c, char **sources);
RK_CHECKED enum rk_code cmd_source_read(const struct cmd *c, const char *source,
					const struct cmd_reading *reading,
					struct rk_error *err);

/* The error for a single entry that is not there, or whose data were erased.
 * Returns its code. */
enum rk_code cmd_source_lacks(const struct cmd *c, const char *source,
			      const struct cmd_reading *reading,
			      struct rk_error *err);

/* Print what a source says besides its entries. */
enum rk_code cmd_meta(const struct cmd *c, const char *source,
		      struct rk_error *err);

/* Counts of entries, in total and for each of up to CMD_SPANS equal spans of
 * time. A zeroed structure is valid and empty. */
#define CMD_SPANS 24
struct cmd_stats {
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
	} spans[CMD_SPANS];
};

void cmd_stats_add(struct cmd_stats *s, const struct rk_entry *entry);
void cmd_stats_print(const struct cmd *c, const struct cmd_stats *s);

#endif /* DUMP_DUMP_H */
