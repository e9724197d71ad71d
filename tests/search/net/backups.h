/* backups.h - backups that are saved while a cluster is under attack.
 *
 * A save may fail then. But one that exits 0 must restore to a beginning of the
 * log that has all that was acknowledged before, and the newest entry of each
 * key, even if that entry is forgotten. So with those that wait, or that a rule
 * keeps. */

#ifndef NET_BACKUPS_H
#define NET_BACKUPS_H

#include "check.h"
#include "cluster.h"

/* During the faults; one follows them, and two are saved beside expiry. */
#define BACKUPS_DURING 3
#define BACKUPS_MOST   (BACKUPS_DURING + 3)

/* All zero: there are none. */
struct backups {
	struct backup {
		pid_t saver;
		uint64_t start_us;
		bool is_saved;
	} items[BACKUPS_MOST];
	size_t count;
	size_t checked;
	size_t restored;
};

/* Have raft-snapshot save one in the background, unless there are enough. */
void backups_begin(struct backups *b, const struct cluster *c);

/* Wait for those. If the cluster `is_well`, one more must succeed. */
void backups_end(struct backups *b, struct cluster *c, bool is_well);

/* Save one that stalls during rules_expire() of `last`; it must succeed. Then
 * try the oldest snapshot that the member still lists. */
void backups_beside_expiry(struct backups *b, struct cluster *c, rk_index last);

/* Restore each new one that was saved, and compare it with `log`. Adds the
 * entries that it lacks as forgotten or erased to `h`, for check(). */
void backups_check(struct backups *b, struct cluster *c, struct history *h,
		   const struct replica *log);

#endif /* NET_BACKUPS_H */
