/* job.h - a command in a process group of its own, and the terminal.
 *
 * The terminal lets only one group read, and sends its signals to that group.
 * So the command's group gets the terminal as long as the program would have
 * it. */

#ifndef SHARED_JOB_H
#define SHARED_JOB_H

#include "shared/guard.h"

struct cmd_job {
	int terminal; /* -1: there is none. */
	pid_t front;  /* The group of the program that the shell has started. */
	pid_t group;  /* The command's. */
	pid_t pid;    /* The command's; 0: it does not run. */
	int stopped;  /* By this signal; 0: it is not. */
	struct cmd_task task;
	char *outer; /* $RAFT_IF of the program. */
	char *fence; /* The variable for the command. */
};

/* A shell does not tell when a job in the background comes to the front. So ask
 * so often while the command waits for the terminal. */
#define CMD_JOB_ASK_MS 200

/* To be called in the program's group. Block SIGTTOU before. */
void cmd_job_open(struct cmd_job *j);

/* Start the command, with `fence` as a further line of $RAFT_IF. It is killed
 * if this process is. Returns 0, or why it cannot be started, as errno. */
int cmd_job_start(struct cmd_job *j, const struct cmd_guarded *what,
		  const char *fence, const struct cmd_task *task);

/* In a child made by vfork(2): become the command, or tell why not. */
_Noreturn void cmd_job_exec(char **command, volatile int *error);

/* Put the variables of a task into the environment, which points to them from
 * then on. */
void cmd_job_put(struct cmd_task *task);

/* The command was stopped by a signal. If the terminal did it, have it go on:
 * its lease would not wait. */
void cmd_job_stopped(struct cmd_job *j, int number);

/* Whether the command waits for the terminal; if it can have it, it gets it. */
bool cmd_job_is_waiting(struct cmd_job *j);

/* Pass on a signal that the program got. */
void cmd_job_signal(struct cmd_job *j, int number);

/* The command has ended: give the terminal back. Whether it had it. */
bool cmd_job_ended(struct cmd_job *j);

#endif /* SHARED_JOB_H */
