/* reclaim.h - give the space of forgotten entries back, also on a full disk.
 *
 * Their lines can only go behind a snapshot, which needs space itself. So
 * DIR/reserve holds disk blocks for that. On a full disk the file is removed
 * for the snapshot, and the disk counts as full until the file is made again:
 * otherwise new entries would take its space. */

#ifndef SNAPSHOTS_RECLAIM_H
#define SNAPSHOTS_RECLAIM_H

#include "node/node.h"

/* So many bytes of the history were forgotten just now. */
void reclaim_begin(struct node *n, uint64_t bytes);

/* Whether a snapshot is needed for that. */
bool reclaim_needs_snapshot(const struct node *n);

/* Whether the newest one will do, but the removal behind it has failed. */
bool reclaim_repeats_snapshot(const struct node *n);

/* Call this before anything is written for a snapshot. */
void reclaim_make_room(struct node *n);

/* The snapshot `h` was taken and what is older removed, or that has failed with
 * `err`; else `err` is NULL. */
void reclaim_taken(struct node *n, const struct snapshot_header *h,
		   const struct rk_error *err);

/* A snapshot from the leader replaces the history. */
void reclaim_replaced(struct node *n);

/* Why the space is not back yet, for people; NULL if it is. */
const char *reclaim_waits_for(const struct node *n);

void reclaim_tick(struct node *n);
uint64_t reclaim_deadline_ms(const struct node *n);

#endif /* SNAPSHOTS_RECLAIM_H */
