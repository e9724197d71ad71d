/* job.c - a command in a process group of its own, and the terminal. */

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "shared/job.h"

/* As of timeout(1) and of shells. */
#define NOT_EXECUTABLE 126
#define NOT_FOUND      127

void
cmd_job_open(struct cmd_job *j)
{
	const char *outer = getenv("RAFT_IF");

	*j = (struct cmd_job){.front = getpgrp()};
	j->outer = strdup(outer != NULL ? outer : "");
	if (j->outer == NULL)
		abort();
	j->terminal = open("/dev/tty", O_RDWR | O_NOCTTY | O_CLOEXEC);
}

/* Give the terminal to the command if the program has it. Whether the command
 * has it then. */
static bool
give_terminal(const struct cmd_job *j, pid_t group)
{
	pid_t has = j->terminal >= 0 ? tcgetpgrp(j->terminal) : -1;

	return has == group ||
	       (has == j->front && tcsetpgrp(j->terminal, group) == 0);
}

/* Make the fence a further line of RAFT_IF. */
static void
put_fence(struct cmd_job *j, const char *fence)
{
	size_t size = sizeof "RAFT_IF=\n" + strlen(j->outer) + strlen(fence);
	char *before = j->fence;

	j->fence = malloc(size);
	if (j->fence == NULL)
		abort();
	snprintf(j->fence, size, "RAFT_IF=%s%s%s", j->outer,
		 j->outer[0] != '\0' ? "\n" : "", fence);
	putenv(j->fence);
	free(before);
}

void
cmd_job_put(struct cmd_task *task)
{
	size_t i;

	for (i = 0; i < CMD_TASK_VARIABLES; i++) {
		if (task->variables[i][0] != '\0')
			putenv(task->variables[i]);
	}
}

void
cmd_job_exec(char **command, volatile int *error)
{
	execvp(command[0], command);
	*error = errno;
	_exit(*error == ENOENT ? NOT_FOUND : NOT_EXECUTABLE);
}

/* Become the command. This runs in the memory of the guard, so it only makes
 * system calls. */
_Noreturn static void
become(const struct cmd_job *j, const struct cmd_guarded *what, pid_t parent,
       volatile int *error)
{
	setpgid(0, 0);
	if (j->task.input >= 0)
		dup2(j->task.input, STDIN_FILENO);
	/* In a pipeline the terminal may be another program's input. Then the
	 * command gets the terminal only when it asks for it. */
	if (isatty(STDIN_FILENO))
		give_terminal(j, getpid());
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (getppid() != parent)
		_exit(NOT_EXECUTABLE);
	sigprocmask(SIG_SETMASK, &what->signals, NULL);
	cmd_job_exec(what->command, error);
}

/* For short commands vfork() matters: fork() copies the page tables of all
 * libraries, which takes as long as the command itself. */
int
cmd_job_start(struct cmd_job *j, const struct cmd_guarded *what,
	      const char *fence, const struct cmd_task *task)
{
	volatile int error = 0;
	pid_t self = getpid();

	put_fence(j, fence);
	j->task = *task; /* The environment points to it. */
	cmd_job_put(&j->task);
	j->pid = vfork();
	if (j->pid == 0)
		become(j, what, self, &error);
	if (j->pid < 0) {
		j->pid = 0;
		return errno;
	}
	/* Also here: a signal may be for the group before the command has made
	 * it. */
	setpgid(j->pid, j->pid);
	j->group = j->pid;
	return error;
}

static void
go_on(struct cmd_job *j)
{
	j->stopped = 0;
	kill(-j->group, SIGCONT);
}

void
cmd_job_stopped(struct cmd_job *j, int number)
{
	j->stopped = number;
	if (number == SIGTSTP)
		go_on(j);
}

bool
cmd_job_is_waiting(struct cmd_job *j)
{
	if (j->stopped != SIGTTIN && j->stopped != SIGTTOU)
		return false;
	if (!give_terminal(j, j->group))
		return true;
	go_on(j);
	return false;
}

void
cmd_job_signal(struct cmd_job *j, int number)
{
	if (number == SIGCONT && isatty(STDIN_FILENO))
		give_terminal(j, j->group);
	if (number != SIGCONT)
		kill(-j->group, number);
	/* What is stopped would not hear it. */
	if (number == SIGCONT || j->stopped != 0)
		go_on(j);
}

bool
cmd_job_ended(struct cmd_job *j)
{
	bool had_terminal =
		j->terminal >= 0 && tcgetpgrp(j->terminal) == j->group;

	if (had_terminal)
		tcsetpgrp(j->terminal, j->front);
	j->pid = 0;
	j->stopped = 0;
	return had_terminal;
}
