/* shell.h - raft-once as the SHELL of a crontab: `raft-once -c LINE`.
 *
 * One host is on duty, and runs all jobs (records/duty.h). cron calls each line
 * on every host. This module finds the line in the crontab, and then goes on
 * with:
 *
 *   keeper.h  for the --crontab line, which takes and renews the duty, and
 * looks after the records of all jobs (round.h) call.h    for a job's line,
 * which takes its slot (slot.h) and runs the command (run.h), or waits for the
 * host on duty to do so */

#ifndef ONCE_SHELL_H
#define ONCE_SHELL_H

#include "once/crontab.h"
#include "once/store.h"
#include "records/duty.h"

/* A job's call stops waiting this long before its time is over. */
#define SHELL_GAP_MS 1000

/* One call by cron. */
struct shell {
	struct cmd *cmd;
	struct crontab crontab;
	const struct crontab_line *line;
	char *command;      /* As cron has passed it. */
	uint64_t minute_ms; /* When it was made, by this host's clock. */
	struct duty own;    /* The duty if this host has it; `file` may be 0. */
	struct store store;
	struct store_key duty_key, pause_key;
};

/* The duty as the cluster has it. */
struct shell_duty {
	rk_index index; /* 0: it is free. */
	bool is_valid;  /* `is` is set. */
	struct duty is;
	bool is_own;
};

/* Returns the exit status. */
int shell_main(struct cmd *c, char *command);

/* Set `own` and the keys. `source` tells the crontabs of a host apart. */
[[nodiscard]] enum rk_code shell_identify(struct shell *s, const char *source,
					  struct rk_error *err);

[[nodiscard]] enum rk_code shell_get_duty(struct shell *s, struct shell_duty *d,
					  struct rk_error *err);

/* How far this host's clock was ahead of the cluster's at the last request, if
 * that is more than the grace; otherwise 0. Such a host would take slots that
 * are yet to come. */
uint64_t shell_ahead_ms(const struct shell *s);

/* Refuse the call because of a failed request, or of settings that are wrong.
 * `what` is the result. Returns the exit status. */
int shell_fail(const struct shell *s, const char *what,
	       const struct rk_error *err);

/* The topic of those notices. */
#define SHELL_CLUSTER_TOPIC "cluster"

#endif /* ONCE_SHELL_H */
