/* entries.h - read the entries of a cluster or of files, and print them. */

#ifndef DUMP_ENTRIES_H
#define DUMP_ENTRIES_H

#include "dump/rows.h"
#include "dump/stats.h"
#include "raftkit_keys.h"
#include "shared/cmd.h"

#define ALL_TYPES ((1U << (RK_ENTRY_DELETE + 1)) - 1)

/* These are also the codes of their options. */
enum dump_mode {
	MODE_CHECK = 0x2100,
	MODE_DIFF,
	MODE_META,
	MODE_PRINT_HEAD,
	MODE_STATS,
};

struct dump {
	struct cmd cmd;
	struct rk_read what;
	struct rk_key_read keys;
	const char *by;
	struct stats stats;
	struct rows rows;
	int mode;         /* An enum dump_mode; 0: print entries. */
	const char *head; /* The file of --head. */
	/* If not null, it prints each entry. False: stop reading. */
	bool (*print)(void *user, const struct rk_entry *entry);
	void *user;
	bool raw;
	bool single;          /* Only one entry is asked for. */
	bool exact;           /* Print nothing after its data. */
	bool is_probe;        /* Count entries, but do not print them. */
	bool skips;           /* Continue after entries that were forgotten. */
	bool until_is_day;    /* --until has no time of day. */
	bool only_new;        /* -n 0 */
	uint64_t count;       /* Entries read. */
	rk_index oldest;      /* The first of them. */
	rk_index newest;      /* The highest index among them. */
	rk_index passed;      /* With `skips`: print no entry up to this. */
	rk_index first;       /* With `skips`: of the log, at the last gap. */
	rk_index kept;        /* Of --kept; or 0. */
	rk_index uncommitted; /* The first uncommitted entry; 0: none. */
	/* For the progress line: the index before the source's first entry, and
	 * the number of its entries, which is 0 if unknown. */
	rk_index before;
	uint64_t total;
};

/* Whether the source is a cluster: the default one (null), a URL, or an address
 * as for -e. An existing file takes precedence over an address. */
bool entries_is_cluster(const char *source);

/* Count and print an entry; `user` is a struct dump. False: stop reading. */
bool entries_take(void *user, const struct rk_entry *entry);

/* Pass the selected entries of `source` to entries_take(). */
[[nodiscard]] enum rk_code entries_read(struct dump *d, const char *source,
					struct rk_error *err);

/* The usual mode, and --stats. It fails if a single entry is missing. */
[[nodiscard]] enum rk_code entries_print(struct dump *d, const char *source,
					 struct rk_error *err);

#endif /* DUMP_ENTRIES_H */
