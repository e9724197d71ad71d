/* dumps.h - what raft-dump prints while a cluster is under attack.
 *
 * It may fail then. But if it exits 0, it must have printed only entries of
 * clients, each once, and all that were acknowledged before the call. It may
 * omit those that were asked to go, unless a rule keeps them. */

#ifndef NET_DUMPS_H
#define NET_DUMPS_H

#include "check.h"
#include "cluster.h"

/* During the faults; one follows them. */
#define DUMPS_DURING 8

/* All zero: there are none. */
struct dumps {
	struct dump {
		uint64_t start_us;
		uint64_t end_us;
		bool is_whole; /* It exited 0. */
	} items[DUMPS_DURING + 1];
	size_t count;
	pid_t dumper; /* Of the last one; 0: it has ended. */
	size_t compared;
};

/* Note whether the last one has ended, and begin the next if it is due. */
void dumps_step(struct dumps *d, const struct cluster *c);

/* Wait for the last one. If the cluster `is_well`, one more must succeed. */
void dumps_end(struct dumps *d, struct cluster *c, bool is_well);

/* Compare those that exited 0 with `log`. */
void dumps_check(struct dumps *d, struct cluster *c, const struct history *h,
		 const struct replica *log);

#endif /* NET_DUMPS_H */
