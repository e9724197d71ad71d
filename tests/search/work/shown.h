/* shown.h - whether raft-status --work and raft-each --failed show what the log
 * says, when the work of a round is done. They use $RAFT_ENDPOINTS. */

#ifndef WORK_SHOWN_H
#define WORK_SHOWN_H

#include "events.h"
#include "host.h"

#define SHOWN_WHY_BYTES 256

/* Each returns false, and why, if it is not so or the cluster did not answer.
 */

/* No queue has a job left. */
bool shown_is_idle(const struct site *site, char why[SHOWN_WHY_BYTES]);

/* The jobs of raft-once have the state of their last record, and just the jobs
 * that are set aside are counted and listed, each with a reason. */
bool shown_agrees(const struct site *site, const struct events *all,
		  char why[SHOWN_WHY_BYTES]);

/* Run --drop for each group; none has failed jobs then. */
bool shown_drops(const struct site *site, char why[SHOWN_WHY_BYTES]);

#endif /* WORK_SHOWN_H */
