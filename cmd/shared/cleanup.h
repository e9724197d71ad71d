/* cleanup.h - the shell command that runs when the command of a lock has ended.
 *
 * The guard runs it; or the program, if the guard dies. So its state is in
 * memory that both share: it starts once, and the program can wait for a
 * cleanup that the guard has started. */

#ifndef SHARED_CLEANUP_H
#define SHARED_CLEANUP_H

#include <signal.h>

#include "shared/cmd.h"

struct cmd_cleanup;

/* Call this before the guard starts. The cleanup gets at least `least_ms`, also
 * if the lease has expired. Null: see errno. */
struct cmd_cleanup *cmd_cleanup_new(const struct cmd *c, const char *command,
				    const sigset_t *mask, uint64_t least_ms);

/* The lock's command is about to start; without this call there is nothing to
 * clean up. `fence` is for $RAFT_IF. */
void cmd_cleanup_arm(struct cmd_cleanup *c, const char *fence);

/* The lease was renewed: a cleanup may run until this time of
 * cmd_guard_boot_ms(). */
void cmd_cleanup_allow(struct cmd_cleanup *c, uint64_t until_ms);

/* Whether no more than its least time is left of the lease. Accepts null. */
bool cmd_cleanup_is_due(const struct cmd_cleanup *c);

/* For the program: forbid the guard to start the cleanup. False: it has started
 * already, so the command's processes are gone. */
bool cmd_cleanup_reserve(struct cmd_cleanup *c);

/* Start the cleanup unless that was done, wait for it, and warn if it fails.
 * False: its time is up, and the caller must kill its processes. */
bool cmd_cleanup_run(struct cmd_cleanup *c);

/* Whether a cleanup is needed and has not succeeded. Accepts null. */
bool cmd_cleanup_is_owed(const struct cmd_cleanup *c);

#endif /* SHARED_CLEANUP_H */
