/* failed.h - list, retry and drop the jobs that were set aside. */

#ifndef EACH_FAILED_H
#define EACH_FAILED_H

#include "shared/cmd.h"

enum failed_action { FAILED_LIST, FAILED_RETRY, FAILED_DROP };

/* Do `action` for the jobs with these indexes; if `count` is 0, for all.
 * Returns the exit status. */
int failed_run(const struct cmd *c, const char *group,
	       enum failed_action action, const rk_index *jobs, size_t count);

#endif /* EACH_FAILED_H */
