/* pair.h - read and commit with the leader alone, if the two are a quorum.
 *
 * A follower's request to the leader has Raft-Asker, which says what its answer
 * to a heartbeat would. If the leader agrees with all of it, its reply can have
 * a notice, which names an entry on the leader's disk. That entry is committed
 * once the follower has stored it, too. A reverted leader gives old indexes to
 * new entries (rollback.h), so both headers also have the entry's time. */

#ifndef MEMBER_CLUSTER_PAIR_H
#define MEMBER_CLUSTER_PAIR_H

#include "member/node/node.h"

struct pair_notice {
	struct log_end entry; /* Of the leader's term. */
	uint64_t time_ms;     /* Of that entry. */
	rk_index commit;      /* The leader's. */
};

/* ---- at a follower ---- */

/* Whether this member may count itself and its leader as a quorum. */
bool pair_is_possible(const struct node *n);

/* Write Raft-Asker into `text`, and return it; null: no pair is possible. */
constexpr size_t pair_asker_bytes = 160;
const char *pair_write_asker(struct node *n, char text[pair_asker_bytes]);

/* Whether this line of a reply's head is a notice. */
bool pair_read_notice(struct slice line, struct pair_notice *notice);

/* Commit the notice's entry, now or when it is on this disk. The notice is
 * ignored if the log lacks that entry, or the leader may have been reverted. */
void pair_take_notice(struct node *n, const struct pair_notice *notice);

/* ---- at the leader ---- */

/* The follower that confirms this leader with `r`, and is a quorum with it; or
 * 0. */
rk_id pair_asker(struct node *n, const struct inbound_request *r);

/* Add a notice to the reply. `index` is at most core_stored(). */
void pair_add_notice(struct node *n, struct inbound_request *r, rk_index index);

#endif /* MEMBER_CLUSTER_PAIR_H */
