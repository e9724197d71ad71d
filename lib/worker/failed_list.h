/* failed_list.h - the jobs that a group has set aside, read with few requests.
 *
 * Listing, retrying or dropping takes one or two requests for about 50 jobs. It
 * takes more if the group's name is long or not ASCII, or beyond 256 MiB of
 * data; and one for each gap of over 10,000 entries to read the originals. */

#ifndef WORKER_FAILED_LIST_H
#define WORKER_FAILED_LIST_H

#include "worker/group_state.h"

/* The newest entry of a job's key. */
struct failed_row {
	rk_index job;
	struct rk_key_value value; /* The list owns its data. */
	bool is_read;              /* Otherwise it lacks them. */
};

/* The keys that are a prefix and a number, sorted by that. */
struct failed_list {
	struct failed_row *rows;
	size_t count, cap;
};

/* Fill a zeroed list. With `with_data` it has as many data as fit in memory;
 * failed_list_read() gets the others. Close it in any case. */
RK_CHECKED enum rk_code failed_list_load(struct rk_client *client,
					 const char *tree, bool with_data,
					 struct failed_list *list,
					 struct rk_error *err);
void failed_list_close(struct failed_list *list);

/* Load the failed jobs of `g` that `which` selects. RK_ABSENT: there is no such
 * group, or no such job. */
RK_CHECKED enum rk_code
failed_list_select(struct rk_client *client, const struct group_state *g,
		   const struct rk_failed_jobs *which, bool with_data,
		   struct failed_list *list, struct rk_error *err);

/* NULL: the list lacks this job. */
struct failed_row *failed_list_find(const struct failed_list *list,
				    rk_index job);

/* Get the data of a row, whose key is `key`. Its index becomes 0 if that entry
 * is no longer the newest. */
RK_CHECKED enum rk_code failed_list_read(struct rk_client *client,
					 const char *key,
					 struct failed_row *row,
					 struct rk_error *err);
void failed_list_forget(struct failed_row *row);

/* RK_ABSENT: there is no such group. */
RK_CHECKED enum rk_code failed_list_check_group(struct rk_client *client,
						const struct group_state *g,
						struct rk_error *err);

#endif /* WORKER_FAILED_LIST_H */
