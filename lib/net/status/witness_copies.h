/* witness_copies.h - which disks have the entries, in a cluster with a witness.
 *
 * A witness keeps only the newest entries. So a majority that is up does not
 * prove that there is a second copy, or that the cluster survives a failure.
 * Pure; in a cluster without a witness these functions find nothing. */

#ifndef NET_STATUS_WITNESS_COPIES_H
#define NET_STATUS_WITNESS_COPIES_H

#include "raftkit.h"

#define COPIES_TEXT_BYTES 320

/* For a cluster with a leader: write why its members are not a sound set, or
 * entries have one copy. False: there is no such reason. */
bool copies_reason(const struct rk_cluster_status *s, char *text, size_t size);

/* For a cluster with a leader: write where the entries are while only one data
 * member has them, and what to do. False: others have them, too. */
bool copies_note(const struct rk_cluster_status *s,
		 char text[COPIES_TEXT_BYTES]);

/* How many data members may fail before the rest lacks entries that the witness
 * has dropped; SIZE_MAX: there is no witness. */
size_t copies_spare(const struct rk_cluster_status *s);

/* For a cluster without a leader: write why the witness cannot help the data
 * members that are up, and set `*start` to the member to start, or 0. False:
 * that is not the reason. */
bool copies_are_missing(const struct rk_cluster_status *s, rk_id *start,
			char *text, size_t size);

#endif /* NET_STATUS_WITNESS_COPIES_H */
