/* reclaim.h - reclaim the space of forgotten entries, even on a full disk.
 *
 * Their lines can be removed only after a snapshot, which itself needs space.
 * So DIR/reserve holds disk blocks for that snapshot. On a full disk the file
 * is removed, and the disk counts as full until the file is recreated:
 * otherwise new entries would take its space. */

#ifndef MEMBER_SNAPSHOTS_RECLAIM_H
#define MEMBER_SNAPSHOTS_RECLAIM_H

#include "member/node/node.h"

/* Call this when `bytes` of the history have just been forgotten. */
void reclaim_begin(struct node *n, uint64_t bytes);

/* Whether reclaiming is waiting for a snapshot. */
bool reclaim_needs_snapshot(const struct node *n);

/* Whether the newest snapshot is sufficient, but the pruning after it
 * failed. */
bool reclaim_repeats_snapshot(const struct node *n);

/* Call this before anything is written for a snapshot. */
void reclaim_make_room(struct node *n);

/* Make the reserve anew if it is much larger than the history needs. The
 * janitor must not be at work on it. */
void reclaim_shrink_reserve(struct node *n);

/* The snapshot `h` was taken and older files were pruned; or, unless err->code
 * is RK_OK, that failed. */
void reclaim_taken(struct node *n, const struct snapshot_header *h,
		   const struct rk_error *err);

/* This member's newest own snapshot begins with the entry `first`. */
void reclaim_note_first(struct node *n, rk_index first);

bool reclaim_is_under_way(const struct node *n);

/* Whether the janitor works on the reserve. */
bool reclaim_has_job(const struct node *n);

/* A snapshot from the leader replaces the history. */
void reclaim_replaced(struct node *n);

/* A description of what reclaiming is waiting for; null if it is done. */
const char *reclaim_waits_for(const struct node *n);

void reclaim_open(struct node *n);
void reclaim_close(struct node *n);
void reclaim_tick(struct node *n);
uint64_t reclaim_deadline_ms(const struct node *n);

#endif /* MEMBER_SNAPSHOTS_RECLAIM_H */
