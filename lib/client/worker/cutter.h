/* cutter.h - return the jobs that wait behind a slow one.
 *
 * A worker claims as many jobs as it has lately done in a fraction of a second.
 * If they take longer, its caller is busy with one of them. So a thread cuts
 * the range behind that job. Whether or not the cut reaches the cluster, the
 * worker hands out nothing behind it, and its next step returns the same jobs.
 */

#ifndef CLIENT_WORKER_CUTTER_H
#define CLIENT_WORKER_CUTTER_H

#include <pthread.h>

#include "base/wakeup.h"
#include "client/worker/job_queue.h"
#include "client/worker/range_plan.h"

/* How far a worker is in its queue. Only these functions change it. */
struct cutter {
	const struct job_queue *queue;
	const char *name; /* As in struct group_taker. */
	size_t batch;
	/* These are constant while the thread runs. */
	struct rk_client *client;  /* The thread's; NULL: there is none yet. */
	struct group_state *group; /* The thread's. */
	struct runner *runner;
	struct wakeup stop;
	int timer;

	pthread_mutex_t mutex; /* For the rest. */
	/* The entries of the queue before `done` are done, and those from `end`
	 * on are given away. The thread only lowers `end`. */
	size_t done, end;
	bool is_armed; /* The queue must not change. */
	struct position_range range;
	rk_index heir, selection;
};

void cutter_init(struct cutter *t, const struct job_queue *queue,
		 const char *name, size_t batch);
/* In a forked child, `has_thread` is false. */
void cutter_close(struct cutter *t, bool has_thread);

/* Begin at the first entry of the queue. */
void cutter_begin(struct cutter *t);

/* Cut `range` in `g` if it is not done within `limit_ms`; `heir` gets the rest.
 */
RK_CHECKED enum rk_code cutter_arm(struct cutter *t, struct rk_client *client,
				   const struct group_state *g,
				   struct position_range range, rk_index heir,
				   uint64_t limit_ms, struct rk_error *err);
void cutter_disarm(struct cutter *t);

/* How many entries the next job has; 0: there is none. */
size_t cutter_next(struct cutter *t);
void cutter_advance(struct cutter *t, size_t count);

/* Plan to keep up to `count` entries from `done` on for `owner`, and to give
 * away the others. They are not handed out any more. */
void cutter_cut(struct cutter *t, size_t count, rk_index owner,
		struct range_plan *plan);

#endif /* CLIENT_WORKER_CUTTER_H */
