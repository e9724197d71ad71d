/* backups.h - backups that are saved while a cluster is under attack.
 *
 * A save may fail then. But one that exits 0 must restore to a beginning of the
 * log that has all that was acknowledged before, and the newest entry of each
 * key, even if that entry is forgotten. */

#ifndef NET_BACKUPS_H
#define NET_BACKUPS_H

#include "check.h"
#include "cluster.h"

/* The last one is saved after the faults. */
#define BACKUPS_MOST 4

/* All zero: there are none. */
struct backups {
	struct backup {
		pid_t saver;
		uint64_t start_us;
		bool is_saved;
	} items[BACKUPS_MOST];
	size_t count;
	size_t restored;
};

/* Have raft-snapshot save one in the background, unless there are enough. */
void backups_begin(struct backups *b, const struct cluster *c);

/* Wait for those. If the cluster `is_well`, one more must succeed. */
void backups_end(struct backups *b, struct cluster *c, bool is_well);

/* Restore each one that was saved, and compare it with `log`. Adds the entries
 * that it lacks as forgotten or erased to `h`, for check(). */
void backups_check(struct backups *b, struct cluster *c, struct history *h,
		   const struct replica *log);

#endif /* NET_BACKUPS_H */
