/* single.h - one line that names its job: raft-once NAME COMMAND.
 *
 * All hosts compete for the job's lock. One runs the command if it is due, and
 * the others wait for its status, or take over. The job has a period
 * (run_due.h), a schedule (slot.h), or neither. */

#ifndef ONCE_SINGLE_H
#define ONCE_SINGLE_H

#include "once/slot.h"
#include "records/run_due.h"
#include "shared/capture.h"

/* What the command line says. */
struct single_options {
	const char *name;
	char **command;
	struct run_call call;
	uint64_t ttl_ms;
	bool no_wait;
	struct capture_wish wish;
	struct timetable timetable; /* It has no schedule without --cron. */
	const char *zone;           /* Null: that of the host. */
};

[[noreturn]] void single_main(const struct cmd *c,
			      const struct single_options *options);

#endif /* ONCE_SINGLE_H */
