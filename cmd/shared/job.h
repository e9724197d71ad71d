/* job.h - start a command: the one place where the programs do that.
 *
 * A job is a command in a process group of its own. A terminal lets only its
 * foreground group read, and sends its signals to that group. So the job gets
 * the terminal whenever the program would have it. */

#ifndef SHARED_JOB_H
#define SHARED_JOB_H

#include <signal.h>
#include <sys/types.h>

#include "raftkit_keys.h"

/* The exit statuses of shells and timeout(1) for a command that cannot run. */
#define CMD_STATUS_NOT_EXECUTABLE 126
#define CMD_STATUS_NOT_FOUND      127

/* The number of a task's variables. The last one is for hold.c. */
#define CMD_TASK_VARIABLES 5

/* The input of a single run of a command. */
struct cmd_task {
	int input;  /* Its standard input; -1: that of the program. */
	int output; /* Its standard output; 0: that of the program. */
	int errors; /* Its standard error; 0: that of the program. */
	/* The guard keeps this open until the command has ended, if it is above
	 * 0. */
	int life;
	/* `input` is a file of further arguments, each followed by NUL. It is
	 * emptied before the command starts. */
	bool has_arguments;
	/* For cmd_job_run_task(): it gets SIGTERM if the program dies. */
	bool ends_with_program;
	/* For cmd_job_start_task(): it leads a new session. */
	bool has_session;
	/* `NAME=VALUE`, or "". The environment points to these strings, so a
	 * name must have the same position in all tasks. */
	char variables[CMD_TASK_VARIABLES][RK_KEY_BYTES + 16];
};

/* How a command ended. */
struct cmd_result {
	int status;   /* As from waitpid(2). */
	int error;    /* The errno if it could not be started; or 0. */
	bool is_lost; /* It was not seen to end within its lease. */
	/* It had the terminal, whose signals reached only the job. */
	bool had_terminal;
};

/* The exit status that a shell would report. */
int cmd_job_result_status(const struct cmd_result *r);

/* End the program by the signal that has ended its command. */
void cmd_job_die_from(int number);

/* Start a command, by default in the program's own process group. The
 * environment points to `task` afterwards. Returns 0 or an errno. `*pid` is the
 * child to wait for, even after an error; or 0. */
int cmd_job_start_task(struct cmd_task *task, char **command, pid_t *pid);

/* Like cmd_job_start_task(), but wait for the command. */
struct cmd_result cmd_job_run_task(struct cmd_task *task, char **command);

struct cmd_job {
	char **command; /* As for execvp(3). */
	sigset_t mask;  /* The command's signal mask. */
	int terminal;   /* -1: there is none. */
	pid_t program_group;
	pid_t group; /* The command's. */
	pid_t pid;   /* The command's; 0: it is not running. */
	int stopped; /* The signal that has stopped it; or 0. */
	struct cmd_task task;
	const char *outer; /* The program's $RAFT_IF; or null. */
	char *variable;    /* The command's, from cmd_job_variable(). */
};

/* A shell does not announce that it moves a background job to the foreground.
 * So poll at this interval while the command waits for the terminal. */
#define CMD_JOB_POLL_MS 200

/* `RAFT_IF=`, the lines of `outer`, and `fence`; free() it. `outer` may be
 * null. Its lines for the same lock as `fence` are left out: they are from an
 * earlier holder, and would make every append fail. */
char *cmd_job_variable(const char *outer, const char *fence);

/* Call this in the program's process group, with SIGTTOU blocked. */
void cmd_job_open(struct cmd_job *j, char **command, const sigset_t *mask);

/* Start the command, with `fence` as another line of $RAFT_IF. It is killed if
 * this process dies. Returns 0, or the errno if it cannot be started. */
int cmd_job_start(struct cmd_job *j, const char *fence,
		  const struct cmd_task *task);

/* A signal has stopped the command. If it was suspended from the terminal,
 * continue it: its lease keeps running. */
void cmd_job_stopped(struct cmd_job *j, int number);

/* Give the terminal to a command that waits for it, if possible. Returns
 * whether the command is still waiting. */
bool cmd_job_poll_terminal(struct cmd_job *j);

/* Forward a signal that the program has received. */
void cmd_job_signal(struct cmd_job *j, int number);

/* The command has ended: take the terminal back. Returns whether it had it. */
bool cmd_job_ended(struct cmd_job *j);

/* Give a helper process its own `name`, and put `title` in place of its whole
 * argv[0], which may be a path. */
void cmd_job_rename(const char *name, const char *title);

#endif /* SHARED_JOB_H */
