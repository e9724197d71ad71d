/* failed.h - list, retry and drop jobs that were set aside, or wait. */

#ifndef EACH_FAILED_H
#define EACH_FAILED_H

#include "raftkit_worker.h"
#include "shared/cmd.h"

/* Do `action` for the jobs with these indexes; if `count` is 0, for all that
 * were set aside, or with `is_waiting` for all that wait for a try. Returns the
 * exit status. */
int failed_run(const struct cmd *c, const char *group, enum rk_waiting action,
	       bool is_waiting, const rk_index *jobs, size_t count);

#endif /* EACH_FAILED_H */
