/* known.h - the faults of raftkit that do not fail a round, until they are
 * fixed. There are no others than those in the table of known.c. */

#ifndef NET_KNOWN_H
#define NET_KNOWN_H

#include "cluster.h"

/* Whether one of them explains this exit status of raft-status in a cluster
 * that is well. */
bool known_of_status(const struct cluster *c, int status);

#endif /* NET_KNOWN_H */
