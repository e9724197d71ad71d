/* known.h - the faults of raftkit that do not fail a round, until they are
 * fixed. There are no others than those in the table of known.c. */

#ifndef NET_KNOWN_H
#define NET_KNOWN_H

#include "cluster.h"
#include "history.h"

/* Whether programs must do without the endpoint of this member. */
bool known_of_endpoint(const struct cluster *c, rk_id id);

/* Whether this read may lack its end, although it has succeeded. */
bool known_of_read(const struct cluster *c, const struct op *op);

#endif /* NET_KNOWN_H */
