/* failed_list.h - the jobs that a group has set aside, or that wait for a try.
 *
 * Listing, retrying or dropping takes one or two requests for about 50 jobs. It
 * takes more if the group's name is long or not ASCII, or beyond 256 MiB of
 * data; and one for each gap of over 10,000 entries to read the originals. */

#ifndef CLIENT_WORKER_FAILED_LIST_H
#define CLIENT_WORKER_FAILED_LIST_H

#include "client/worker/group_state.h"

/* The newest entry of a job's key. */
struct failed_row {
	rk_index job;
	struct rk_key_value value; /* The list owns its data. */
	bool is_read;              /* Otherwise it lacks them. */
	/* If the job waits: the entry of its record. `value` is then that of
	 * its retry key, with the time when the job is due. Otherwise 0. */
	rk_index record;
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

/* The jobs that a command is about. Begin with zeros for the lists. */
struct failed_choice {
	struct rk_client *client;
	struct group_state group;
	const struct rk_failed_jobs *which;
	bool is_waiting; /* Only those that wait for a try. */
	struct failed_list jobs, records;
};

/* Load the jobs that `c->which` selects, and if one of them waits, all records.
 * An index also selects a job that waits. RK_ABSENT: there is no such group, or
 * no such job. */
RK_CHECKED enum rk_code failed_list_select(struct failed_choice *c,
					   bool with_data,
					   struct rk_error *err);

/* Load all records, unless `c` has them. */
RK_CHECKED enum rk_code failed_list_records(struct failed_choice *c,
					    struct rk_error *err);

/* Get a job's record from those. */
RK_CHECKED enum rk_code failed_list_record(struct failed_choice *c,
					   rk_index job, struct job_record *r,
					   struct rk_error *err);

/* Call `c->which->job` for each job that `c` selects. */
RK_CHECKED enum rk_code failed_list_report(struct failed_choice *c,
					   struct rk_error *err);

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

#endif /* CLIENT_WORKER_FAILED_LIST_H */
