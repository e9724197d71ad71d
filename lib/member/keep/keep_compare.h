/* keep_compare.h - whether all members have the same setting `keep`.
 *
 * A leader must not forget what another member was told to keep. So heartbeats
 * and their replies have hashes of the setting. What a member has said last
 * holds while it is down, and across terms. One that has said nothing since
 * this member started holds nothing up: a lost member would fill the disks.
 *
 * A member whose lines of `keep` conflict sends hashes that match no setting.
 *
 * A new leader first waits for the settings of all voters, at most for an
 * election timeout. */

#ifndef MEMBER_KEEP_KEEP_COMPARE_H
#define MEMBER_KEEP_KEEP_COMPARE_H

#include "core/types.h"
#include "net/wire/codec_peer.h"
#include "raftkit.h"

struct node;

struct keep_reports {
	char conflict[512]; /* Of this member's own lines; "": none. */
	size_t count;
	struct keep_report {
		rk_id id;
		struct keep_hashes hashes;
	} items[LIMIT_MEMBERS];
};

/* Compute this member's hashes, for its messages. `given` may be null. */
void keep_compare_start(struct node *n, const struct rk_settings *given);

/* RK_REJECTED if this member's own lines conflict. The two checks below
 * include this one. */
[[nodiscard]] enum rk_code keep_compare_own(const struct node *n,
					    struct rk_error *err);

/* Note what a heartbeat, or the reply to one, says. */
void keep_compare_heard(struct node *n, const struct peer_message *m);

/* RK_REJECTED names the members whose setting differs from this member's. */
[[nodiscard]] enum rk_code keep_compare_all(const struct node *n,
					    struct rk_error *err);

/* For an operator's request, which spares only what the rules for keys keep:
 * RK_REJECTED if one of the members `up` has such rules, and not the same as
 * this member. */
[[nodiscard]] enum rk_code keep_compare_rules(const struct node *n,
					      const struct id_set *up,
					      struct rk_error *err);

#endif /* MEMBER_KEEP_KEEP_COMPARE_H */
