/* work.h - show the jobs, queues and locks of a cluster. */

#ifndef STATUS_WORK_H
#define STATUS_WORK_H

#include "raftkit_work.h"
#include "shared/cmd.h"

/* A copy of a member's reply. A zeroed structure is empty. */
struct work {
	struct work_row {
		struct rk_work_row is; /* Only its numbers are valid. */
		char *name, *json, *state, *where;
		bool is_running; /* A job. */
		bool is_paused;  /* A queue. */
		bool has_failed; /* A job; or a queue with lost jobs. */
	} * rows;
	size_t count;
	struct rk_work_row summary; /* Only its numbers are valid. */
	bool is_stale;
};

/* The level at which the cluster can be read without waiting in vain. */
enum rk_level work_level(const struct rk_cluster_status *s);

/* Replace the contents of `w`. If that fails, it is empty. */
RK_CHECKED enum rk_code work_get(struct work *w, struct rk_client *client,
				 enum rk_level level, struct rk_error *err);
void work_clear(struct work *w);

/* Print at most `most` lines, first those that need attention; returns how many
 * lines it printed. */
size_t work_print(const struct cmd *c, const struct work *w, size_t most);

/* --work and --metrics: print the table if `prints`, and write the metrics if
 * `metrics_dir` is not NULL. Returns the exit status. */
int work_show(const struct cmd *c, struct rk_client *client, bool prints,
	      const char *metrics_dir);

/* --groups. Returns the exit status. */
int work_show_groups(const struct cmd *c, struct rk_client *client);

#endif /* STATUS_WORK_H */
