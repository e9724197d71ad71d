/* follow.h - raft-ship -f: ship the logs until a signal comes.
 *
 * A follower polls, which also works if a link is pointed at another file. In
 * each round it glances at every log, and does a pass for those that may have
 * changed. The logs of --many take turns, and one that fails is tried again
 * later, so that no log holds up the others. */

#ifndef SHIP_FOLLOW_H
#define SHIP_FOLLOW_H

#include "ship/logs.h"

/* Returns the exit status. */
int follow_logs(struct logs *all);

#endif /* SHIP_FOLLOW_H */
