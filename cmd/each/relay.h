/* relay.h - copy what commands write to standard error, and keep its last line.
 *
 * A separate process does this, so a standard error that blocks delays neither
 * the guard nor a lease. It lives until nobody has the pipe open, so the
 * background processes of a command can still write after the worker's exit.
 *
 * If the worker's two outputs are the same file, the command writes both to
 * this pipe, which keeps their order. */

#ifndef EACH_RELAY_H
#define EACH_RELAY_H

#include <stdatomic.h>

#include "raftkit_worker.h"
#include "shared/hold.h"

struct relay {
	int errors; /* The commands' standard error; 0: the relay has died. */
	int unread; /* The other end of that pipe. */
	/* Standard output and standard error are one file. So commands get the
	 * pipe for both, or their lines would be out of order. */
	bool merges_output;
	int socket;
	unsigned request;      /* The number of the last one. */
	atomic_bool *has_read; /* Since the last request; in shared memory. */
};

/* Start the relay, before the guard. False: see errno. */
bool relay_open(struct relay *r);

/* Call this after each run. Waits until all that the command has written is
 * copied, and renews the lease meanwhile. Gets the last line that is not
 * blank, or "". Returns 0, or an errno if some of it may not be written. */
int relay_flush(struct relay *r, struct cmd_hold *h,
		char line[RK_JOB_MESSAGE_BYTES + 1]);

#endif /* EACH_RELAY_H */
