/* verdicts.h - whether a cluster is healthy when raft-status says so.
 *
 * It is asked again and again during the faults. It must not exit 0 if a member
 * was dead, stopped or unplugged during the whole call, or if its own rows show
 * that no majority has an entry that was acknowledged before the call. */

#ifndef NET_VERDICTS_H
#define NET_VERDICTS_H

#include "cluster.h"
#include "history.h"

/* All zero: it was not asked yet. */
struct verdicts {
	pid_t asker; /* 0: none runs. */
	uint64_t start_us;
	uint64_t held[MEMBERS_MOST]; /* Of those held down: 1 + comebacks. */
	uint64_t count;              /* Of all calls, */
	uint64_t healthy;            /* and of those that exited 0. */
	/* For each of these a read, `to` the last index of a majority. */
	struct history claims;
};

/* Judge the last call if it has ended, and begin the next. */
void verdicts_step(struct verdicts *v, struct cluster *c);

/* Judge the last call. It is a failure unless one more says "healthy" soon, if
 * the cluster `is_well`. */
void verdicts_end(struct verdicts *v, struct cluster *c, bool is_well);

/* Compare the rows with what was acknowledged. */
void verdicts_check(struct verdicts *v, struct cluster *c,
		    const struct history *h);

#endif /* NET_VERDICTS_H */
