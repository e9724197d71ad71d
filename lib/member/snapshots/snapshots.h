/* snapshots.h - take snapshots, and remove the entries that they cover from the
 * log. */

#ifndef MEMBER_SNAPSHOTS_SNAPSHOTS_H
#define MEMBER_SNAPSHOTS_SNAPSHOTS_H

#include "member/node/node.h"

/* The newest, and one more in case that is damaged. */
#define SNAPSHOTS_KEPT 2

void snapshots_open(struct node *n);
void snapshots_close(struct node *n);
/* GET /v1/snapshots, and a download. */
void snapshot_handle(struct node *n, struct inbound_request *r);
/* Take a snapshot of what is applied, and then answer `r`. */
void snapshot_take_for(struct node *n, struct inbound_request *r);
/* A snapshot is due according to the settings; it may be deferred briefly. */
void snapshot_due(struct node *n);
void snapshot_wanted(struct node *n); /* Take a snapshot without delay. */
/* Call this after entries were applied, so that a due snapshot covers exactly
 * these. */
void snapshot_applied(struct node *n);
/* Call this after entries were applied: it starts the next history file if one
 * is due. */
void snapshot_next_part(struct node *n);
/* Call this before a snapshot from the leader replaces the state machine. */
void snapshot_replaced(struct node *n);
/* The history has changed, so the header of a pending snapshot has the wrong
 * checksum. */
void snapshot_renew(struct node *n);
/* The first offset of the history that is still read: by this member, or by a
 * download. */
uint64_t snapshot_first_read(const struct node *n);
/* Remove all lines before the newest snapshot from the history's files, as soon
 * as no download reads them. */
void snapshot_clear_forgotten(struct node *n);
void snapshot_compact(struct node *n, struct log_end to);
/* Whether all obsolete files of the log have been removed. */
bool snapshot_has_compacted(const struct node *n);
void snapshot_tick(struct node *n);
/* The part of snapshot_tick() that compacts the log; a witness needs no
 * other. */
void snapshot_compact_tick(struct node *n);

#endif /* MEMBER_SNAPSHOTS_SNAPSHOTS_H */
