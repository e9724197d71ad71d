/* work_show.h - show the jobs, queues and locks of a cluster. */

#ifndef STATUS_WORK_SHOW_H
#define STATUS_WORK_SHOW_H

#include "status/work.h"

/* Print at most `most` lines, first those that need attention; returns how many
 * lines it printed. */
size_t work_print(const struct cmd *c, const struct work *w, size_t most);

/* --work and --metrics: print the table if `prints`, and write the metrics if
 * `metrics_dir` is not null. `fields` is the value of --fields, or null.
 * Returns the exit status. */
int work_show(const struct cmd *c, struct rk_client *client, bool prints,
	      const char *fields, const char *metrics_dir);

/* --groups. Returns the exit status. */
int work_show_groups(const struct cmd *c, struct rk_client *client,
		     const char *fields);

#endif /* STATUS_WORK_SHOW_H */
