/* guard.h - run a command that must not outlive a lease.
 *
 * A process of its own, the guard, starts the command in a new process group
 * and waits for it. It ends the command when the lease is over, and when the
 * program is killed that renews the lease: first by SIGTERM, later by SIGKILL,
 * with all that descends from it.
 *
 * The lease is counted on a clock that goes on while the machine sleeps. */

#ifndef SHARED_GUARD_H
#define SHARED_GUARD_H

#include <signal.h>
#include <sys/types.h>

#include "raftkit_keys.h"

uint64_t cmd_boot_ms(void);

/* When the command gets SIGTERM and SIGKILL unless there is a later word, on
 * the clock of cmd_boot_ms(). */
struct cmd_limits {
	uint64_t term_ms, kill_ms;
};

#define CMD_TASK_VARIABLES 3

/* What a single run of the command gets. */
struct cmd_task {
	int input; /* Its standard input; -1: that of the program. */
	/* For its environment: `NAME=VALUE`, or "". The environment points to
	 * them, so each name has its own place in all tasks. */
	char variables[CMD_TASK_VARIABLES][RK_KEY_BYTES + 16];
};

struct cmd_guarded {
	char **command;   /* As of execvp(3). */
	const char *key;  /* $RAFT_IF gets `KEY=INDEX`. */
	sigset_t signals; /* The signal mask that the command shall have. */
	/* Called in the guard if the program was killed, after the command has
	 * ended: nobody else would release the lock. */
	void (*orphaned)(void *user, rk_index index);
	void *user;
};

struct cmd_guard {
	int fd; /* Can be read when cmd_guard_take() has something. */
	pid_t pid;
};

/* How the command ended. */
struct cmd_ended {
	int status;        /* As of waitpid(2). */
	int error;         /* It was not started, for this errno; or 0. */
	bool is_lost;      /* It was ended because of the lease. */
	bool had_terminal; /* Which sends its signals only to one group. */
};

/* Start the guard. To be called before there are threads and connections, with
 * all signals blocked that shall not end it. False: see errno. */
bool cmd_guard_open(struct cmd_guard *g, const struct cmd_guarded *what);

/* Run the command; when it has ended, that can be done again. `index` is the
 * fence. `task` may be NULL. */
void cmd_guard_start(const struct cmd_guard *g, rk_index index,
		     struct cmd_limits limits, const struct cmd_task *task);

/* The lease was renewed; or was lost, if the limits are in the past. */
void cmd_guard_limit(const struct cmd_guard *g, struct cmd_limits limits);

/* Send a signal to the command's process group. */
void cmd_guard_signal(const struct cmd_guard *g, int number);

/* Whether the command has ended. If the guard is gone, all that it leaves
 * behind is ended first. */
bool cmd_guard_take(struct cmd_guard *g, struct cmd_ended *ended);

/* Kill the command and its descendants without the guard's help. Then continue
 * the guard, in case it is stopped, so that cmd_guard_take() gets its report.
 */
void cmd_guard_kill(const struct cmd_guard *g);

/* End the guard. What the command has left in the background stays. */
void cmd_guard_close(struct cmd_guard *g);

#endif /* SHARED_GUARD_H */
