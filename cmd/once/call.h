/* call.h - cron's call of a job's line in a shared crontab.
 *
 * On the host on duty, the call takes the job's lock and its slot, and runs the
 * command. On other hosts it waits until the slot is taken, its host has the
 * duty, or its time is over. A run that has begun is never repeated. */

#ifndef ONCE_CALL_H
#define ONCE_CALL_H

#include "once/shell.h"

/* Returns the exit status. */
int call_main(struct shell *s);

#endif /* ONCE_CALL_H */
