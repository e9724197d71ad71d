/* setup.h - make a cluster in the circumstances of a round. */

#ifndef WORK_SETUP_H
#define WORK_SETUP_H

#include "../net/cluster.h"
#include "host.h"

/* With rules, the entries of this key expire. All others are kept as copies. */
#define TRAIL_KEY "trail"

/* Start the members, and complete `site`. $RAFT_ENDPOINTS then has their own
 * addresses. False, with a message on stderr. */
bool setup_open(struct cluster *c, struct site *site);

/* These do nothing unless the round has such a member or host. */

/* Have the released member lead, or the one whose clock is wrong. */
void setup_lead(struct cluster *c, const struct site *site);

void setup_set_clock(struct cluster *c, const struct site *site, bool is_wrong);

#endif /* WORK_SETUP_H */
