/* transfers.h - send snapshots to other members, chunk by chunk. */

#ifndef MEMBER_SNAPSHOTS_TRANSFERS_H
#define MEMBER_SNAPSHOTS_TRANSFERS_H

#include "member/node/node.h"

void transfers_open(struct node *n);
void transfers_close(struct node *n);
void transfers_start(struct node *n, const struct effect_snapshot_send *send);
/* Data were erased in the snapshots: restart all transfers. */
void transfers_restart(struct node *n);
void transfers_tick(struct node *n);
uint64_t transfers_deadline_ms(const struct node *n);
/* The progress of the transfer to `peer`, for raft-status; false if there is
 * none. */
bool transfers_progress(const struct node *n, rk_id peer, uint64_t *offset,
			uint64_t *bytes);
/* Its bytes per second; 0 if there is none. */
uint64_t transfers_rate(const struct node *n, rk_id peer);

#endif /* MEMBER_SNAPSHOTS_TRANSFERS_H */
