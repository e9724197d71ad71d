/* configuration.h - sets of members: voters and learners.
 *
 * A configuration is joint while `old` is not empty (thesis, 4.3). */

#ifndef CORE_CONFIGURATION_H
#define CORE_CONFIGURATION_H

#include "core/types.h"

bool id_set_contains(const struct id_set *set, rk_id id);
bool id_set_equals(const struct id_set *a, const struct id_set *b);

/* Add `id`. False if it is already present, or the set is full. */
bool id_set_add(struct id_set *set, rk_id id);

/* Remove `id`, if present. */
void id_set_remove(struct id_set *set, rk_id id);

bool configuration_is_joint(const struct configuration *c);

/* Whether `id` has a vote, in `voters` or in `old`. */
bool configuration_is_voter(const struct configuration *c, rk_id id);

/* Whether `id` is the only voter. */
bool configuration_is_alone(const struct configuration *c, rk_id id);

/* Whether `id` is in any of the sets, so that it receives entries. */
bool configuration_has(const struct configuration *c, rk_id id);

/* Get all members that receive entries. A valid configuration has at most
 * LIMIT_MEMBERS. */
void configuration_members(const struct configuration *c,
			   struct id_set *members);

/* Whether the configuration may be in a log: the sets are in ascending order
 * and without 0, there is a voter, no voter is a learner, and there are at most
 * LIMIT_MEMBERS members. Only a member of `old` may also be a learner: it loses
 * its vote when the joint phase ends. */
bool configuration_is_valid(const struct configuration *c);

bool configuration_equals(const struct configuration *a,
			  const struct configuration *b);

#endif /* CORE_CONFIGURATION_H */
