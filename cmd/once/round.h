/* round.h - what the host on duty does for the jobs of its crontab each minute.
 *
 * 1. It gives each job a record, so that a job which has never run can be
 * missed.
 * 2. It sets a `due` that is absent or wrong, or whose schedule has changed.
 * 3. It prints the runs that were missed or lost, which cron mails. The record
 *    notes each report, so there is one mail.
 * 4. It deletes the records of removed lines, unless their jobs are running.
 *
 * If nothing is to be done, this takes two requests at most. */

#ifndef ONCE_ROUND_H
#define ONCE_ROUND_H

#include "once/shell.h"

/* `duty` is the entry by which this host has the duty. Each write depends on
 * it. */
[[nodiscard]] enum rk_code round_make(struct shell *s, rk_index duty,
				      struct rk_error *err);

#endif /* ONCE_ROUND_H */
