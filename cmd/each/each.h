/* each.h - work through the log with others of the same group.
 *
 * A worker fetches the next entries, then writes into the group's entry that it
 * works on this range: one conditional write a range. The same write says that
 * its last range is done. If two want the same entries, the second write is
 * refused, and that worker fetches the next ones. Each worker has a key with a
 * lease; what a worker has left behind whose key is gone comes first. */

#ifndef EACH_EACH_H
#define EACH_EACH_H

#include "shared/groups.h"
#include "shared/hold.h"

/* ---- jobs ---- */

/* Entries for which a command is run.
 *
 * The command gets their data on standard input, and what else is known of them
 * in its environment. */

/* The most entries to have at once. */
#define CMD_JOBS_MOST 10000

#define CMD_JOBS_FAILURE 64

struct cmd_jobs {
	struct cmd_jobs_entry {
		rk_index index;
		uint64_t time_ms;
		char key[RK_KEY_BYTES + 1]; /* "": none. */
		size_t at, len;             /* Of its data in `data`. */
	} * entries;
	size_t count, cap;
	char *data;
	size_t len, data_cap;
};

/* Copy an entry. */
void cmd_jobs_add(struct cmd_jobs *j, const struct rk_entry *entry);
void cmd_jobs_clear(struct cmd_jobs *j);
void cmd_jobs_close(struct cmd_jobs *j);

/* Make what the command gets of the entries [from, from + count): as lines, or
 * a single one as it is. The caller closes `t->input`. False: see errno. */
bool cmd_jobs_task(const struct cmd_jobs *j, size_t from, size_t count,
		   bool as_lines, struct cmd_task *t);

/* Say how a run of the command failed, from its status as of waitpid(2), such
 * as `failed with status 1`. */
void cmd_jobs_say_failure(int status, char text[CMD_JOBS_FAILURE]);

/* ---- the worker ---- */

struct cmd_each {
	const struct cmd *cmd;
	struct cmd_hold hold; /* Of the worker's own key. */
	struct cmd_place group;
	bool is_known; /* `group` was read since others may have changed it. */
	const char *key; /* Only entries of these keys; NULL: all. */
	char failed[RK_KEY_BYTES + 1]; /* How keys of failed entries begin. */
	uint64_t batch;                /* Entries for one run of the command. */
	unsigned tries;
	bool is_draining;       /* End when all is done. */
	bool skips;             /* Go on behind what was forgotten. */
	bool has_skipped;       /* The group's entry does not say so yet. */
	struct cmd_range range; /* At hand; from 0: none. */
	rk_index rest;          /* Its first entry not done; 0: all are. */
	struct cmd_jobs jobs;   /* Its entries, or those to take next. */
	size_t done;            /* So many of them are. */
	bool has_come;      /* The last answer had entries, wanted or not. */
	uint64_t span;      /* How many entries to take next. */
	rk_index seen;      /* Nothing is wanted before it that is free. */
	unsigned refusals;  /* Of the last writes. */
	uint64_t looked_ms; /* When others' ranges were last looked at. */
	bool is_over;       /* All is done. */
	int status;         /* The command cannot be started: 126, 127. */
};

/* Have the group work on the entries that this worker is to have. RK_USAGE: it
 * works on others. */
RK_CHECKED enum rk_code cmd_each_select(struct cmd_each *e,
					struct rk_error *err);

/* Say that the last range is done, and get the next one; wait for it, unless
 * `e->is_over`. RK_ABSENT: entries were forgotten that were not done. */
RK_CHECKED enum rk_code cmd_each_claim(struct cmd_each *e,
				       struct rk_error *err);

/* Give back what is not done of the range at hand. */
void cmd_each_return(struct cmd_each *e);

/* Run the command for the entries of the range. False: not for all, as the
 * worker has lost its key, or was told to end. */
bool cmd_each_run(struct cmd_each *e);

#endif /* EACH_EACH_H */
