/* init.h - run as process 1, the first process of a container.
 *
 * The kernel gives process 1 no signal that it does not handle, and makes it
 * the parent of all orphans. So that no program has to care, process 1 only
 * does the duties of init(1), and the program continues in its child. */

#ifndef SHARED_INIT_H
#define SHARED_INIT_H

#include "shared/cmd.h"

/* In process 1: fork, and return in the child, with all signals blocked. The
 * parent forwards signals, reaps orphans, and exits with the child's status, or
 * with 128 + N after signal N. In other processes: do nothing.
 *
 * Call it before any thread is started, and with SIGCHLD not ignored. */
void cmd_init_fork(const struct cmd *c);

#endif /* SHARED_INIT_H */
