/* job_list.h - find the jobs of a group by their states, and describe them.
 *
 * The states are those of queue_view.h, except that a job that was put back is
 * `queued` until it fails again. */

#ifndef MEMBER_QUEUE_JOB_LIST_H
#define MEMBER_QUEUE_JOB_LIST_H

#include "member/queue/job_source.h"

/* Sets of states have the bit 1 << STATE for each. */
#define JOB_LIST_UNFINISHED                                                    \
	(1U << JOB_STATE_QUEUED | 1U << JOB_STATE_RUNNING |                    \
	 1U << JOB_STATE_CANCELLING | 1U << JOB_STATE_WAITING)
#define JOB_LIST_LISTED                                                        \
	(JOB_LIST_UNFINISHED | 1U << JOB_STATE_FAILED |                        \
	 1U << JOB_STATE_CANCELLED)

/* The rows alone have the jobs in these states. */
#define JOB_LIST_SET_BACK (1U << JOB_STATE_WAITING | 1U << JOB_STATE_FAILED)

enum job_state job_list_state(struct job_source *s, rk_index job);

/* Whether the job is unfinished, unless it is erased. This reads no entry, and
 * may be false of an unfinished job. */
bool job_list_seems_unfinished(const struct queue_view *v, rk_index job);

/* A walk through the jobs, by index. Set the first two fields, and zero the
 * rest whenever the source is opened. */
struct job_walk {
	unsigned states; /* Of JOB_LIST_LISTED. */
	rk_index at;     /* The jobs before this entry were passed. */
	rk_index row; /* Private: no row from `at` up to this job is wanted. */
};

/* Move `w->at` to the next entry that may be a job in one of the states. With
 * SEARCH_LATER, it has moved as far as it could. The source must have been
 * opened with a gap. */
enum job_search job_list_seek(struct job_source *s, struct job_walk *w);

/* Which fields of a job are shown. */
struct job_fields {
	bool has_key, has_data, has_message;
};

/* Append the job's line of JSON, as raft-http(5) describes it. */
void job_list_put(struct job_source *s, rk_index job, enum job_state state,
		  struct job_fields fields, struct bytes *out);

#endif /* MEMBER_QUEUE_JOB_LIST_H */
