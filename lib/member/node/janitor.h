/* janitor.h - a thread for slow work that nobody waits for.
 *
 * It prepares the next segment of the log, removes old ones, and syncs and
 * checks snapshots. Jobs run one after another, in order. */

#ifndef MEMBER_NODE_JANITOR_H
#define MEMBER_NODE_JANITOR_H

#include "raftkit.h"

struct janitor;

/* A job. Put this first in a struct that has all data that `run` needs. `run`
 * is called on the janitor's thread and must not use a struct node. `done` is
 * called on the thread that calls janitor_poll(), and frees the job. */
struct job {
	void (*run)(struct job *job);
	void (*done)(struct job *job);
	struct job *next;
};

/* The janitor writes to `event_fd`, an eventfd, after each job. */
[[nodiscard]] enum rk_code janitor_open(int event_fd, struct janitor **janitor,
					struct rk_error *err);

/* Run all jobs that are queued, and call `done` for each. `janitor` may be
 * null. */
void janitor_close(struct janitor *janitor);

void janitor_submit(struct janitor *janitor, struct job *job);

/* Call `done` for each job that has run. False if there was none. */
bool janitor_poll(struct janitor *janitor);

/* Whether the caller runs on the thread of any janitor, as the callbacks of a
 * user's machine do. */
bool janitor_is_caller(void);

#endif /* MEMBER_NODE_JANITOR_H */
