/* keep_older.h - forget entries by the rules for their keys.
 *
 * The log can only lose its beginning. So it is forgotten up to the shortest
 * age of all rules, and the entries there that are to stay longer are first
 * copied to the end (entry/older_copy.h). When a copy has reached the
 * beginning, it is copied again, or has expired. Nothing is copied until some
 * entry has expired, or the log is too large.
 *
 * The log has one size. It removes the oldest entries of the rules that name
 * it, and those without a rule if the setting without a key names it. All other
 * entries are copied.
 *
 * If copies fill most of a size limit, they are copied again only after
 * clients have written about as much. So an idle cluster writes nothing.
 *
 * A copy may be removed up to one shortest age after it expires. Reserved keys,
 * and those of failed jobs, keep older entries only if a rule names them.
 * Forgetting stops at an entry that cannot be copied, because a disk is full or
 * the entry has almost 8 MiB.
 */

#ifndef MEMBER_RETENTION_KEEP_OLDER_H
#define MEMBER_RETENTION_KEEP_OLDER_H

#include "member/leader/changes.h"

/* For the leader's own change `c`: the entries before `*first` are older than
 * the shortest age. Replace it with the first entry that is to stay in place.
 * RK_REJECTED: ask again in the next pass. */
[[nodiscard]] enum rk_code keep_older_choose(struct node *n, struct change *c,
					     rk_index *first,
					     struct rk_error *err);

/* Whether all entries before `*first` that are to stay have committed copies.
 * If not, some are copied; ask again in the next pass, unless c->needs_time is
 * set to false. For the leader's own change, `*first` may be lowered. */
[[nodiscard]] enum rk_code keep_older(struct node *n, struct change *c,
				      rk_index *first, struct rk_error *err);

/* For a dry run: continue its count of the entries before `first` that the
 * request would spare. RK_REJECTED: ask again in the next pass. The count may
 * end early, so that other changes need not wait; the client then goes on. */
[[nodiscard]] enum rk_code keep_older_count(struct node *n, struct change *c,
					    rk_index first,
					    struct rk_error *err);

#endif /* MEMBER_RETENTION_KEEP_OLDER_H */
