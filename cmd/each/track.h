/* track.h - list, await and cancel the jobs of a group.
 *
 * Each function returns the exit status. */

#ifndef EACH_TRACK_H
#define EACH_TRACK_H

#include "raftkit_worker.h"
#include "shared/cmd.h"

/* What the command line asks about. */
struct track {
	const struct cmd *cmd;
	struct rk_client *client;
	const char *group;
	const rk_index *jobs; /* Null: none was given. */
	size_t count;
	bool has_all; /* --all */
	/* For a wait: */
	uint64_t max_wait_ms; /* RK_WORKER_FOREVER: no limit. */
	bool awaits_group;    /* -k was given. */
	bool allows_absent;   /* The status 3 comes without a message. */
};

/* Without `jobs`, list all that are not done; the cancelled ones only with
 * `has_all`. */
int track_list(const struct track *t);

int track_await(const struct track *t);
int track_cancel(const struct track *t);

#endif /* EACH_TRACK_H */
