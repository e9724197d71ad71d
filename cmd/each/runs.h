/* runs.h - show the kept runs of a group's jobs: --runs, --output and --result.
 *
 * Each function returns the exit status. */

#ifndef EACH_RUNS_H
#define EACH_RUNS_H

#include "each/track.h"

/* `since_ms` is 0 for all runs. */
int runs_list(const struct track *t, uint64_t since_ms);

/* These take a single job. */
int runs_print_output(const struct track *t);
int runs_print_result(const struct track *t);

#endif /* EACH_RUNS_H */
