/* keep_keys.h - copy the newest entries of keys before the log forgets them.
 *
 * A copy has the same data, key, lease and time, and says which entry it was
 * (entry/line.h). So the table of keys always follows from the entries that are
 * left, on every member. */

#ifndef MEMBER_RETENTION_KEEP_KEYS_H
#define MEMBER_RETENTION_KEEP_KEYS_H

#include "member/leader/changes.h"
#include "member/node/node.h"

/* Whether no key has its newest entry before `first`, so that all these may be
 * forgotten. If not, some are copied; ask again in the next pass, unless
 * `c->needs_time` is set to false. For an operator's request, a few copies are
 * made even though the disks are full. */
[[nodiscard]] enum rk_code keep_keys(struct node *n, struct change *c,
				     rk_index first, struct rk_error *err);

/* The entry for which keep_keys() has been asked and that is not reached yet;
 * 0: none. A later one would never be reached, as copies make the log longer.
 */
rk_index keep_keys_until(const struct node *n);

/* Whether at least half of the entries before `first` can be dropped. Otherwise
 * it is not worth it: copies would take their place. */
bool keep_keys_is_worth_it(const struct node *n, rk_index first);

/* Call this after key_table_tick(). A table that was made after entries were
 * forgotten is complete only when their copies are applied. */
void keep_keys_tick(struct node *n);

#endif /* MEMBER_RETENTION_KEEP_KEYS_H */
