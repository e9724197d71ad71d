/* job.c - start a command, and share the terminal with it. */

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "shared/job.h"

/* Give the terminal to `group` if the program has it. Returns whether `group`
 * has it afterwards. */
static bool
give_terminal(const struct cmd_job *j, pid_t group)
{
	pid_t owner = j->terminal >= 0 ? tcgetpgrp(j->terminal) : -1;

	return owner == group || (owner == j->program_group &&
				  tcsetpgrp(j->terminal, group) == 0);
}

/* Become the command. This runs in the parent's memory, so it only makes system
 * calls. */
[[noreturn]] static void
exec_child(char **command, const struct cmd_task *task, const struct cmd_job *j,
	   pid_t parent, volatile int *error)
{
	if (task->input >= 0)
		dup2(task->input, STDIN_FILENO);
	if (task->errors != 0)
		dup2(task->errors, STDERR_FILENO);
	if (task->output != 0)
		dup2(task->output, STDOUT_FILENO);
	signal(SIGPIPE, SIG_DFL); /* A library may be ignoring it. */
	if (task->has_session)
		setsid();
	if (task->ends_with_program) {
		prctl(PR_SET_PDEATHSIG, SIGTERM);
		if (getppid() != parent)
			_exit(CMD_STATUS_NOT_EXECUTABLE);
	}
	if (j != nullptr) {
		setpgid(0, 0);
		/* In a pipeline the terminal may be another program's input.
		 * Then the command gets the terminal only when it uses it. */
		if (isatty(STDIN_FILENO))
			give_terminal(j, getpid());
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (getppid() != parent)
			_exit(CMD_STATUS_NOT_EXECUTABLE);
		sigprocmask(SIG_SETMASK, &j->mask, nullptr);
	}
	execvp(command[0], command);
	*error = errno;
	_exit(errno == ENOENT ? CMD_STATUS_NOT_FOUND
			      : CMD_STATUS_NOT_EXECUTABLE);
}

/* Start the command, as the job `j` unless that is null. Returns 0 or an errno.
 * `*pid` is the child to wait for, even after an error; or 0.
 *
 * vfork() matters for short commands: fork() copies the page tables of all
 * libraries, which takes as long as the command itself. */
static int
spawn(char **command, struct cmd_task *task, const struct cmd_job *j,
      pid_t *pid)
{
	volatile int error = 0;
	pid_t self = getpid();
	pid_t child;
	size_t i;

	for (i = 0; i < CMD_TASK_VARIABLES; i++) {
		if (task->variables[i][0] != '\0')
			putenv(task->variables[i]);
	}
	child = vfork();
	if (child == 0)
		exec_child(command, task, j, self, &error);
	*pid = child > 0 ? child : 0;
	return child > 0 ? error : errno;
}

/* The words of `command`, followed by the arguments that this takes out of the
 * file `fd`. The caller frees the list, and with it the arguments. Null: see
 * errno. */
static char **
take_arguments(char *const *command, int fd)
{
	size_t count = 0, len, room;
	char **words, *text;
	struct stat s;

	if (fstat(fd, &s) < 0)
		return nullptr;
	len = (size_t)s.st_size;
	while (command[count] != nullptr)
		count++;
	room = count + len + 1; /* Each argument has at least one byte. */
	words = calloc(1, room * sizeof *words + len + 1);
	if (words == nullptr)
		return nullptr;
	text = (char *)(words + room);
	if (pread(fd, text, len, 0) != s.st_size || ftruncate(fd, 0) < 0) {
		free(words);
		errno = EIO;
		return nullptr;
	}
	memcpy(words, command, count * sizeof *words);
	for (char *at = text; at < text + len; at += strlen(at) + 1)
		words[count++] = at;
	return words;
}

/* As spawn(), but with the task's arguments, if it has any. */
static int
spawn_task(char **command, struct cmd_task *task, const struct cmd_job *j,
	   pid_t *pid)
{
	char **words;
	int error;

	if (!task->has_arguments)
		return spawn(command, task, j, pid);
	*pid = 0;
	words = take_arguments(command, task->input);
	if (words == nullptr)
		return errno;
	error = spawn(words, task, j, pid);
	free(words);
	return error;
}

int
cmd_job_result_status(const struct cmd_result *r)
{
	if (r->error != 0)
		return r->error == ENOENT ? CMD_STATUS_NOT_FOUND
					  : CMD_STATUS_NOT_EXECUTABLE;
	return WIFSIGNALED(r->status) ? 128 + WTERMSIG(r->status)
				      : WEXITSTATUS(r->status);
}

void
cmd_job_die_from(int number)
{
	sigset_t set;

	/* Avoid a second core file. */
	prctl(PR_SET_DUMPABLE, 0);
	signal(number, SIG_DFL);
	raise(number);
	sigfillset(&set);
	sigprocmask(SIG_UNBLOCK, &set, nullptr);
}

int
cmd_job_start_task(struct cmd_task *task, char **command, pid_t *pid)
{
	return spawn_task(command, task, nullptr, pid);
}

struct cmd_result
cmd_job_run_task(struct cmd_task *task, char **command)
{
	struct cmd_result r = {};
	pid_t pid;

	r.error = cmd_job_start_task(task, command, &pid);
	while (pid != 0 && waitpid(pid, &r.status, 0) < 0 && errno == EINTR)
		continue;
	return r;
}

/* The length of the key in a line KEY=TOKEN, without the /@N of a slot. */
static size_t
lock_len(const char *line)
{
	size_t len = strcspn(line, "\n"), digits;

	while (len > 0 && line[--len] != '=')
		continue;
	for (digits = len;
	     digits > 0 && isdigit((unsigned char)line[digits - 1]);)
		digits--;
	if (digits >= 2 && digits < len &&
	    memcmp(line + digits - 2, "/@", 2) == 0)
		return digits - 2;
	return len;
}

char *
cmd_job_variable(const char *outer, const char *fence)
{
	const size_t own_len = lock_len(fence);
	char *variable;
	size_t len, size;
	FILE *const out = open_memstream(&variable, &size);

	if (out == nullptr)
		abort();
	fputs("RAFT_IF=", out);
	for (; outer != nullptr && *outer != '\0';
	     outer += len + (outer[len] != '\0')) {
		len = strcspn(outer, "\n");
		if (lock_len(outer) != own_len ||
		    memcmp(outer, fence, own_len) != 0)
			fprintf(out, "%.*s\n", (int)len, outer);
	}
	fputs(fence, out);
	if (fclose(out) != 0)
		abort();
	return variable;
}

void
cmd_job_open(struct cmd_job *j, char **command, const sigset_t *mask)
{
	*j = (struct cmd_job){.command = command,
			      .mask = *mask,
			      .program_group = getpgrp(),
			      .outer = getenv("RAFT_IF")};
	j->terminal = open("/dev/tty", O_RDWR | O_NOCTTY | O_CLOEXEC);
}

int
cmd_job_start(struct cmd_job *j, const char *fence, const struct cmd_task *task)
{
	char *previous = j->variable;
	int error;

	j->variable = cmd_job_variable(j->outer, fence);
	putenv(j->variable);
	free(previous);
	j->task = *task; /* The environment points to it. */
	error = spawn_task(j->command, &j->task, j, &j->pid);
	if (j->pid != 0) {
		/* The parent creates the group too: a signal for the group may
		 * arrive before the child has done so. */
		setpgid(j->pid, j->pid);
		j->group = j->pid;
	}
	return error;
}

static void
resume(struct cmd_job *j)
{
	j->stopped = 0;
	kill(-j->group, SIGCONT);
}

void
cmd_job_stopped(struct cmd_job *j, int number)
{
	j->stopped = number;
	if (number == SIGTSTP)
		resume(j);
}

bool
cmd_job_poll_terminal(struct cmd_job *j)
{
	if (j->stopped != SIGTTIN && j->stopped != SIGTTOU)
		return false;
	if (!give_terminal(j, j->group))
		return true;
	resume(j);
	return false;
}

void
cmd_job_signal(struct cmd_job *j, int number)
{
	if (number == SIGCONT && isatty(STDIN_FILENO))
		give_terminal(j, j->group);
	if (number != SIGCONT)
		kill(-j->group, number);
	/* A stopped process does not handle signals. */
	if (number == SIGCONT || j->stopped != 0)
		resume(j);
}

bool
cmd_job_ended(struct cmd_job *j)
{
	bool had_terminal =
		j->terminal >= 0 && tcgetpgrp(j->terminal) == j->group;

	if (had_terminal)
		tcsetpgrp(j->terminal, j->program_group);
	j->pid = 0;
	j->stopped = 0;
	return had_terminal;
}

void
cmd_job_rename(const char *name, const char *title)
{
	const size_t size = strlen(program_invocation_name) + 1;

	prctl(PR_SET_NAME, name);
	memset(program_invocation_name, 0, size);
	snprintf(program_invocation_name, size, "%s", title);
}
