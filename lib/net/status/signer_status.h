/* signer_status.h - which members can sign certificates, and which certificates
 * end.
 */

#ifndef NET_STATUS_SIGNER_STATUS_H
#define NET_STATUS_SIGNER_STATUS_H

#include "base/json.h"
#include "base/limits.h"
#include "raftkit.h"

/* Who can issue certificates. Members without certificates do not say. */
struct signers {
	rk_id ids[LIMIT_MEMBERS];
	size_t count;
	size_t told, untold; /* Members that have said whether they can. */
};

struct signers status_find_signers(const struct rk_cluster_status *s);

/* Whether all members are up, and rely on a signer among them. The authority of
 * a cluster that was set up by hand may be on another machine. */
bool status_relies_on_signer(const struct rk_cluster_status *s);

/* The clients whose certificates end soon at any member: an object of names
 * and times. The caller releases it. */
json_t *status_ending_clients(const struct rk_cluster_status *s);

/* Whether all members that are up say that they cannot sign. */
bool status_lacks_signer(const struct rk_cluster_status *s);
/* The same, though all members are up, and raft-setup manages them. */
bool status_has_lost_signer(const struct rk_cluster_status *s);

/* Whether the member says that raft-setup manages it. */
bool status_is_by_setup(const struct rk_member_status *m);

#endif /* NET_STATUS_SIGNER_STATUS_H */
