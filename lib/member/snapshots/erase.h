/* erase.h - erase the data of individual entries, in all files of this member.
 *
 * A configuration entry lists them. When it is applied, the data are
 * overwritten in the history, so that neither readers nor later snapshots have
 * them. Then the other files that may contain them are removed: older snapshots
 * and, after a new snapshot, the log up to its index. Until that is done, the
 * log's files are removed instead of recycled.
 *
 * The header of each snapshot lists its erased entries. So a member that was
 * offline erases the same data in its own history when the leader sends it a
 * snapshot, and needs only the missing part of the snapshot. */

#ifndef MEMBER_SNAPSHOTS_ERASE_H
#define MEMBER_SNAPSHOTS_ERASE_H

#include "member/node/node.h"

/* At startup: load the erased entries of the snapshot `h`, and resume an
 * erasure that a crash interrupted. */
[[nodiscard]] enum rk_code erase_resume(struct node *n,
					const struct snapshot_header *h,
					struct rk_error *err);
void erase_open(struct node *n);
void erase_close(struct node *n);

/* Call this after the entries [from, end) were applied; `lines` has them. */
void erase_applied(struct node *n, struct slice lines, rk_index from,
		   rk_index end);

/* The leader sends a snapshot with the header `h`. Returns whether data had to
 * be erased in this member's history. */
bool erase_from_snapshot(struct node *n, const struct snapshot_header *h);

/* The snapshot `h` replaces the state of this member. */
void erase_install(struct node *n, const struct snapshot_header *h);

/* Remove all segments of the log that exist now, as after an erasure. */
void erase_segments(struct node *n);

/* Whether the data of this entry are erased, or wait for that. */
bool erase_has_entry(const struct node *n, rk_index index);

/* Whether data are waiting to be erased. No snapshot may be taken meanwhile. */
bool erase_is_due(const struct node *n);

/* Whether a large erasure is applied, and needs a few more passes. Streams, and
 * reads that must show the newest state, wait for that. */
bool erase_is_under_way(const struct node *n);

/* Whether files with erased data may remain. No file is recycled meanwhile.
 * Snapshots that end before `*since` contain such data. */
bool erase_is_unfinished(const struct node *n, rk_index *since);

/* Encode the erased entries for a snapshot's header; empty if none ever
 * were. */
void erase_encode(const struct node *n, struct bytes *out);

void erase_tick(struct node *n);
uint64_t erase_deadline_ms(const struct node *n);

#endif /* MEMBER_SNAPSHOTS_ERASE_H */
