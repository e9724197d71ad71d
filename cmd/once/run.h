/* run.h - run the command of a line in a shared crontab, as plain cron would.
 *
 * The job's lock only shows that the run is going on. The command was not
 * written to be ended or repeated, so it runs on if the lock is lost. */

#ifndef ONCE_RUN_H
#define ONCE_RUN_H

#include "once/shell.h"

struct run {
	struct shell *shell;
	struct store_key key; /* Of the job's lock. */
	rk_index lock;        /* 0: this process does not hold it. */
	struct run_record record;
	bool follows_failure; /* The previous run has failed, too. */
	/* If cron has not made the call: the command's variables, and its
	 * standard input. Otherwise `environment` is null. */
	char **environment;
	int input;
};

/* STORE_CHANGED: another process holds the lock. */
[[nodiscard]] enum rk_code run_lock(struct run *r, struct rk_error *err);

/* If this fails, the lock expires. */
void run_unlock(struct run *r);

/* The process holds the lock, and `r->record` tells of the start. Run the
 * command, record its end, and release the lock. Returns the command's status,
 * or dies from the same signal. */
int run_recorded(struct run *r);

/* Like run_recorded(), while another run of this host has the lock. Only a
 * success is recorded: a guard such as `flock -n` fails in just this case. */
int run_overlapping(struct run *r);

/* Become the command. Returns only if it cannot be started. */
int run_unrecorded(struct shell *s);

#endif /* ONCE_RUN_H */
