/* descendants.h - signal all processes that a command has started.
 *
 * A process can leave its process group, but remains a descendant: the guard is
 * a subreaper, and adopts orphans. Processes that a service starts on request,
 * such as systemd or a container runtime, are not descendants. */

#ifndef SHARED_DESCENDANTS_H
#define SHARED_DESCENDANTS_H

#include <sys/types.h>

#include "shared/cleanup.h"

/* Send a signal to the process group `group` (0: none), and to the descendants
 * of `root` outside that group. */
void descendants_signal(pid_t root, pid_t group, int number);

/* Kill all descendants, and return when none is left. But those of other users
 * must not delay `cleanup` beyond the lease. It may be null. */
void descendants_kill(pid_t root, pid_t group,
		      const struct cmd_cleanup *cleanup);

/* Send a signal to the descendants of this process, except for its children in
 * its own process group, and their descendants. Returns to how many processes
 * the signal was sent, which with the signal 0 only counts them. */
size_t descendants_signal_other_groups(int number);

#endif /* SHARED_DESCENDANTS_H */
