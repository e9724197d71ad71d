/* runs.h - raft-once --runs and --output. Each returns the exit status. */

#ifndef ONCE_RUNS_H
#define ONCE_RUNS_H

#include "shared/cmd.h"

/* `name` is that of a job or a crontab; null: all jobs. `since_ms` may be 0. */
int runs_show(const struct cmd *c, const char *name, uint64_t since_ms);

/* `run` is 0 for the last run that has ended. */
int runs_show_output(const struct cmd *c, const char *name, rk_index run);

#endif /* ONCE_RUNS_H */
