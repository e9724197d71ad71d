/* leaders.h - whether every term had one leader at most, by what all members
 * have said in their traces. */

#ifndef NET_LEADERS_H
#define NET_LEADERS_H

#include "cluster.h"

/* The last term so far in which member `id` led; with 0, in which any did. */
rk_term leaders_last(struct cluster *c, rk_id id);

/* Counts a failure for each term that had two. Returns the last term; `*terms`
 * is how many had a leader. */
rk_term leaders_check(struct cluster *c, uint64_t *terms);

#endif /* NET_LEADERS_H */
