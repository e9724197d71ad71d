/* now.h - raft-once --run-now: run a job of a crontab as cron would.
 *
 * The process becomes the job's user before it reads any settings, as the
 * crontab may name a cluster and a certificate. */

#ifndef ONCE_NOW_H
#define ONCE_NOW_H

#include "shared/cmd.h"

/* `path` is the crontab, or null to look for it. `is_forced`: run the job here,
 * even if another host is on duty. Returns the exit status. */
int now_main(struct cmd *c, const char *name, const char *path, bool is_forced);

#endif /* ONCE_NOW_H */
