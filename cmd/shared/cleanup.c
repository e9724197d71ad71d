/* cleanup.c - run the cleanup of a lock once, and within its time. */

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "shared/cleanup.h"
#include "shared/guard.h"

#define POLL_MS 5

/* Values of `pid` before the shell starts. */
enum { PID_OPEN = 0, PID_RESERVED = -1 };

enum outcome { NOT_NEEDED, PENDING, SUCCEEDED, FAILED };

struct cmd_cleanup {
	/* These point to memory that the guard inherits. */
	const struct cmd *cmd;
	const char *command;
	const char *outer; /* The program's $RAFT_IF; or null. */

	sigset_t mask;
	pid_t program;
	uint64_t least_ms;
	char fence[CMD_FENCE_BYTES];
	uint64_t limit_ms; /* When it is killed; fixed when it starts. */
	_Atomic uint64_t allowed_ms;
	_Atomic pid_t pid;
	_Atomic enum outcome outcome;
};

struct cmd_cleanup *
cmd_cleanup_new(const struct cmd *cmd, const char *command,
		const sigset_t *mask, uint64_t least_ms)
{
	struct cmd_cleanup *c = mmap(nullptr, sizeof *c, PROT_READ | PROT_WRITE,
				     MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (c == MAP_FAILED)
		return nullptr;
	*c = (struct cmd_cleanup){.cmd = cmd,
				  .command = command,
				  .outer = getenv("RAFT_IF"),
				  .mask = *mask,
				  .program = getpid(),
				  .least_ms = least_ms};
	return c;
}

void
cmd_cleanup_arm(struct cmd_cleanup *c, const char *fence)
{
	snprintf(c->fence, sizeof c->fence, "%s", fence);
	c->outcome = PENDING;
}

void
cmd_cleanup_allow(struct cmd_cleanup *c, uint64_t until_ms)
{
	c->allowed_ms = until_ms;
}

bool
cmd_cleanup_is_due(const struct cmd_cleanup *c)
{
	return c != nullptr &&
	       cmd_guard_boot_ms() + c->least_ms >= c->allowed_ms;
}

static bool
replace_pid(struct cmd_cleanup *c, pid_t from, pid_t to)
{
	return atomic_compare_exchange_strong(&c->pid, &from, to);
}

bool
cmd_cleanup_reserve(struct cmd_cleanup *c)
{
	return replace_pid(c, PID_OPEN, PID_RESERVED) || c->pid == PID_RESERVED;
}

/* The child records its own start: its parent may die at any moment. */
[[noreturn]] static void
exec_shell(struct cmd_cleanup *c, pid_t expected)
{
	/* A service manager sends SIGTERM to all processes of a service. */
	signal(SIGTERM, SIG_IGN);
	signal(SIGPIPE, SIG_DFL);
	setsid();
	if (!replace_pid(c, expected, getpid()))
		_exit(CMD_STATUS_NOT_EXECUTABLE);
	putenv(cmd_job_variable(c->outer, c->fence));
	dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
	sigprocmask(SIG_SETMASK, &c->mask, nullptr);
	execl("/bin/sh", "sh", "-c", "--", c->command, (char *)nullptr);
	_exit(CMD_STATUS_NOT_FOUND);
}

/* Returns the shell's pid; 0: it is the program's turn; -1: see errno. */
static pid_t
start(struct cmd_cleanup *c)
{
	pid_t expected = getpid() == c->program ? PID_RESERVED : PID_OPEN;
	uint64_t least_ms = cmd_guard_boot_ms() + c->least_ms;
	uint64_t allowed_ms = c->allowed_ms;
	pid_t pid = c->pid;

	if (pid != expected)
		return pid > 0 ? pid : 0;
	c->limit_ms = allowed_ms > least_ms ? allowed_ms : least_ms;
	pid = fork();
	if (pid == 0)
		exec_shell(c, expected);
	return pid;
}

static void
fail(struct cmd_cleanup *c, const char *why)
{
	c->outcome = FAILED;
	cmd_warn(c->cmd,
		 "--after failed: %s\n  the lock was not released; it expires "
		 "with its lease",
		 why);
}

bool
cmd_cleanup_run(struct cmd_cleanup *c)
{
	pid_t pid = c->outcome == PENDING ? start(c) : 0;
	siginfo_t info = {};
	char why[32];

	if (pid == 0)
		return true;
	/* The shell is not reaped here: if the guard dies before it has
	 * recorded the outcome, the program inherits the status. */
	for (;;) {
		if (pid < 0 || waitid(P_PID, (id_t)pid, &info,
				      WEXITED | WNOHANG | WNOWAIT) < 0) {
			fail(c, strerror(errno));
			return true;
		}
		if (info.si_pid != 0)
			break;
		if (cmd_guard_boot_ms() >= c->limit_ms) {
			/* Before the message, as standard error may block. */
			kill(-pid, SIGKILL);
			fail(c, "it did not end in time");
			return false;
		}
		cmd_nap(POLL_MS);
	}
	if (c->pid == PID_RESERVED)
		return true;
	snprintf(why, sizeof why, "%s %d",
		 info.si_code == CLD_EXITED ? "exit status" : "signal",
		 info.si_status);
	if (info.si_code == CLD_EXITED && info.si_status == 0)
		c->outcome = SUCCEEDED;
	else
		fail(c, why);
	return true;
}

bool
cmd_cleanup_is_owed(const struct cmd_cleanup *c)
{
	return c != nullptr && (c->outcome == PENDING || c->outcome == FAILED);
}
