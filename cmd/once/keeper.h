/* keeper.h - the line `raft-once --crontab NAME`, which cron calls each minute.
 *
 * It takes the duty if that is free, and renews it if this host has it; a round
 * over all jobs follows (round.h). On other hosts it waits for most of its
 * minute, so that one of them takes a duty as soon as the lease expires. */

#ifndef ONCE_KEEPER_H
#define ONCE_KEEPER_H

#include "once/shell.h"

/* Print the faults of the file; see notice.h for how often. */
void keeper_report_faults(const struct shell *s);

/* Returns the exit status. */
int keeper_main(struct shell *s);

#endif /* ONCE_KEEPER_H */
