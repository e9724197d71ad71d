/* witness_snapshot.h - the snapshots of a witness, which are only headers.
 *
 * A witness applies nothing. For its core an entry counts as applied once it
 * may be dropped. So each snapshot ends where the log is to begin, and the log
 * is the only thing that a start or a repair has to know.
 *
 * The header has no sessions, and its machine is "witness". Its `everywhere`,
 * like DIR/everywhere, says up to where all data members had the log; the
 * witness votes for no member that has less. A segment of a witness has a 32nd
 * of its space, from 32 KiB to 2 MiB. */

#ifndef MEMBER_SNAPSHOTS_WITNESS_SNAPSHOT_H
#define MEMBER_SNAPSHOTS_WITNESS_SNAPSHOT_H

#include "member/node/node.h"

void witness_snapshot_open(struct node *n);
void witness_snapshot_close(struct node *n);

/* Pass over the committed entries, and drop those that are not needed. */
void witness_snapshot_tick(struct node *n);
uint64_t witness_snapshot_deadline_ms(const struct node *n);

/* Add `data`, the next bytes of a data member's snapshot, to `head`. True if
 * that is the whole header line now, or longer than any. */
bool witness_snapshot_collect(struct bytes *head, struct slice data);

/* Make the header of a witness from `head`, the line of
 * witness_snapshot_collect(). RK_CORRUPT if it is no header of this cluster. If
 * entries were erased, the log's files are removed soon. */
[[nodiscard]] enum rk_code witness_snapshot_decode(struct node *n,
						   const struct bytes *head,
						   struct snapshot_header *h,
						   struct rk_error *err);

#endif /* MEMBER_SNAPSHOTS_WITNESS_SNAPSHOT_H */
