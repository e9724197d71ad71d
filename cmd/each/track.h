/* track.h - list, await and cancel the jobs of a group.
 *
 * Each function returns the exit status. */

#ifndef EACH_TRACK_H
#define EACH_TRACK_H

#include "raftkit_worker.h"
#include "shared/cmd.h"

/* If `count` is 0, list all jobs that are not done; the cancelled ones only
 * with `has_all`. */
int track_list(const struct cmd *c, const char *group, const rk_index *jobs,
	       size_t count, bool has_all);
int track_await(const struct cmd *c, const char *group, const rk_index *jobs,
		size_t count);

/* This sorts `jobs`. */
int track_cancel(const struct cmd *c, const char *group, rk_index *jobs,
		 size_t count);

#endif /* EACH_TRACK_H */
