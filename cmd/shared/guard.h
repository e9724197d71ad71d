/* guard.h - run a command that must not outlive a lease.
 *
 * A separate process, the guard, starts the command as a job and waits for it.
 * If the lease runs out, or the program that renews it is killed, the guard
 * terminates the command and all its descendants: first with SIGTERM, later
 * with SIGKILL. If there is a cleanup, it runs when all of them are gone. */

#ifndef SHARED_GUARD_H
#define SHARED_GUARD_H

#include "shared/cleanup.h"
#include "shared/job.h"

#define CMD_NEVER UINT64_MAX

/* The clock of leases, which keeps running while the machine is suspended. */
uint64_t cmd_guard_boot_ms(void);

/* Create a timerfd on the clock of cmd_guard_boot_ms(); set it to a time, or to
 * CMD_NEVER. */
int cmd_guard_timer_open(void);
void cmd_guard_timer_set(int fd, uint64_t at_ms);

/* The condition that a lease is still held, `KEY=INDEX`, fits in this size. */
#define CMD_FENCE_BYTES (RK_KEY_BYTES + 32)

/* When the command gets SIGTERM and SIGKILL, unless the lease is renewed. */
struct cmd_deadlines {
	uint64_t term_ms, kill_ms;
};

struct cmd_guard {
	/* Set by the caller. */
	char **command; /* As for execvp(3). */
	sigset_t mask;  /* The command's signal mask. */
	/* Called in the guard if the program was killed, after the command has
	 * ended: no other process would release the lock. */
	void (*orphaned)(void *user, const char *fence);
	void *user;
	struct cmd_cleanup *cleanup; /* Null: none. Only for a single run. */
	/* The processes that a run leaves belong to no later run. They get a
	 * guard of their own, which terminates them when the program ends. */
	bool separates_runs;

	int fd; /* Readable when cmd_guard_poll() has a result; -1: closed. */
	pid_t pid;   /* Of the guard for the current or the next run. */
	pid_t group; /* The process group of all guards. */
	/* With `separates_runs`, the earlier guards wait for its end. */
	int lifeline;
};

/* Start the guard. Call this before there are threads or connections, and block
 * all signals that must not terminate it. False: see errno. */
bool cmd_guard_open(struct cmd_guard *g);

/* Run the command, with `fence` in $RAFT_IF. It can be run again once it has
 * ended. */
void cmd_guard_start(const struct cmd_guard *g, const char *fence,
		     struct cmd_deadlines deadlines,
		     const struct cmd_task *task);

/* The lease was renewed; or lost, if the deadlines are in the past. */
void cmd_guard_set_deadlines(const struct cmd_guard *g,
			     struct cmd_deadlines deadlines);

/* Send a signal to the command's process group. */
void cmd_guard_signal(const struct cmd_guard *g, int number);

/* Whether the command has ended. If the guard has died, this kills the
 * processes that it left behind, runs the cleanup, and closes `g`. */
bool cmd_guard_poll(struct cmd_guard *g, struct cmd_result *result);

/* Kill the command and its descendants without the guard's help. Then continue
 * the guard, in case it is stopped, so that cmd_guard_poll() gets a result.
 * False: the command had ended, and its cleanup has started. */
bool cmd_guard_kill_command(const struct cmd_guard *g);

/* With `separates_runs`: let the processes that runs have left outlive the
 * program. */
void cmd_guard_spare_leftovers(const struct cmd_guard *g);

/* End the guard. Without `separates_runs`, background processes of the command
 * keep running. */
void cmd_guard_close(struct cmd_guard *g);

#endif /* SHARED_GUARD_H */
