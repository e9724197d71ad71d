/* failed.h - list, retry and drop jobs that were set aside, or wait. */

#ifndef EACH_FAILED_H
#define EACH_FAILED_H

#include "raftkit_worker.h"
#include "shared/table.h"

#define FAILED_REASON_BYTES 32

/* Such as `status 7`; null: it is not known. */
const char *failed_reason(enum rk_job_end end, int number,
			  char text[FAILED_REASON_BYTES]);

/* Add the field `data` to a row; `data` is null if they are not known. */
void failed_print_data(struct table *t, const char *data, size_t len);

/* Do `action` for the jobs with these indexes; if `count` is 0, for all that
 * were set aside, or with `is_waiting` for all that wait for a try. Returns the
 * exit status. */
int failed_run(const struct cmd *c, const char *group, enum rk_waiting action,
	       bool is_waiting, const rk_index *jobs, size_t count);

#endif /* EACH_FAILED_H */
