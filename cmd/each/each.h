/* each.h - process the log together with the other workers of a group.
 *
 * A worker fetches the next entries, then claims this range in the group's
 * entry: one conditional write for each range. The same write marks its
 * previous range as done. If two workers claim the same entries, the second
 * write is refused, and that worker fetches the next ones. Each worker has a
 * key with a lease; the ranges of expired workers are claimed first. */

#ifndef EACH_EACH_H
#define EACH_EACH_H

#include "shared/groups.h"
#include "shared/hold.h"

/* The most entries in a range. */
#define EACH_RANGE_ENTRIES 10000

/* Copies of the entries for which the command is to be run. */
struct each_queue {
	struct each_entry {
		rk_index index;
		uint64_t time_ms;
		char key[RK_KEY_BYTES + 1]; /* "": none. */
		size_t at, len;             /* Of its data in `data`. */
	} * entries;
	size_t count, cap;
	char *data;
	size_t len, data_cap;
};

/* A worker. With --latest it has only the first six fields. */
struct each {
	const struct cmd *cmd;
	char **command;  /* As for execvp(3). */
	const char *key; /* Only entries of these keys; NULL: all. */
	unsigned tries;
	bool is_draining;        /* Exit when all entries are done. */
	struct each_queue queue; /* Those of `range`, or the next to claim. */

	uint64_t batch; /* Entries for one run of the command. */
	bool skips;     /* Continue after entries that were forgotten. */
	char failed[RK_KEY_BYTES + 1]; /* The key prefix of failed entries. */
	struct cmd_hold hold;          /* Of the worker's own key. */
	struct cmd_place group;
	bool is_current;        /* `group` need not be read again. */
	bool has_skipped;       /* The group's entry does not record it yet. */
	struct cmd_range range; /* The claimed range; from 0: none. */
	rk_index rest;          /* Its first entry not done; 0: all are done. */
	size_t done;            /* How many entries of `queue` are done. */
	bool has_fetched;    /* The last answer had entries, wanted or not. */
	uint64_t span;       /* How many entries to claim next. */
	rk_index seen;       /* No unclaimed entry before this one is wanted. */
	unsigned refusals;   /* Consecutive writes that were refused. */
	uint64_t scanned_ms; /* The last search for abandoned ranges. */
	bool is_drained;     /* All entries are done. */
	int status;          /* 126 or 127 if the command cannot be started. */
};

/* ---- claim.c ---- */

/* Record or check which keys the group works on. RK_USAGE: on other keys than
 * this worker. */
RK_CHECKED enum rk_code each_select(struct each *e, struct rk_error *err);

/* Mark the last range as done, and claim the next one. Waits until there is
 * one, or `e->is_drained`. RK_ABSENT: unprocessed entries were forgotten. */
RK_CHECKED enum rk_code each_claim(struct each *e, struct rk_error *err);

/* Return the unprocessed part of the claimed range to the group. */
void each_unclaim(struct each *e);

/* ---- each.c ---- */

void each_queue_add(struct each_queue *q, const struct rk_entry *entry);
void each_queue_clear(struct each_queue *q);
void each_queue_close(struct each_queue *q);

/* Run the command for the entries of the range. False: not for all, because the
 * worker has lost its key or must exit. */
bool each_run(struct each *e);

/* The pause before the next attempt to reach the cluster. */
#define EACH_RECONNECT_MS 1000

/* --latest: run the command for the newest entry of each key, then for each
 * change. Returns the exit status. */
int each_latest(struct each *e);

#endif /* EACH_EACH_H */
