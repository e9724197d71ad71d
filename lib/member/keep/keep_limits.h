/* keep_limits.h - the limits that the setting `keep` puts on a member's log. */

#ifndef MEMBER_KEEP_KEEP_LIMITS_H
#define MEMBER_KEEP_KEEP_LIMITS_H

#include "member/settings/keep_rules.h"

struct node;

/* Whether there are rules, and entries may have keys. */
bool keep_limits_have_rules(const struct node *n);

/* The setting, for keep_fate(). It points into `n`. */
struct keep_setting keep_limits_setting(const struct node *n);

/* The age from which entries may have expired; 0: none does. */
uint64_t keep_limits_shortest_ms(const struct node *n);

/* The size of the entries that are not forgotten. */
uint64_t keep_limits_used_bytes(const struct node *n);

/* The size that the setting allows for them; 0: any. */
uint64_t keep_limits_size_bytes(const struct node *n);

/* The size to which the setting cuts the log back; 0: it is not too large. */
uint64_t keep_limits_target_bytes(const struct node *n);

/* Find the entry from which on the log has about `size_bytes`; at most its last
 * one. 0: the whole history is no larger. */
[[nodiscard]] enum rk_code keep_limits_find_cut(const struct node *n,
						uint64_t size_bytes,
						rk_index *first,
						struct rk_error *err);

#endif /* MEMBER_KEEP_KEEP_LIMITS_H */
