/* verdict.h - judge a cluster's health from the status of its members. */

#ifndef NET_STATUS_VERDICT_H
#define NET_STATUS_VERDICT_H

#include "raftkit.h"

/* Set leader, term, verdict and reason from the status of all members. */
void verdict_judge(struct rk_cluster_status *s);

/* Whether the leader has not heard for seconds from any member that has not
 * answered. Otherwise one may only be slow. */
bool verdict_are_absent_down(const struct rk_cluster_status *s);

/* Whether the member is up, and has an error of this `error_kind`. */
bool verdict_has_error(const struct rk_member_status *m, const char *kind);

#endif /* NET_STATUS_VERDICT_H */
