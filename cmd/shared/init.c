/* init.c - run as process 1, the first process of a container. */

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "shared/init.h"
#include "shared/job.h"

/* Reap all processes that have ended, and exit if `program` is among them. */
static void
reap(pid_t program)
{
	struct cmd_result r = {};
	pid_t pid;

	while ((pid = waitpid(-1, &r.status, WNOHANG | WUNTRACED)) > 0) {
		if (pid != program)
			continue;
		if (!WIFSTOPPED(r.status))
			_exit(cmd_job_result_status(&r));
		/* No shell is above the leader of a session, so nobody would
		 * resume the program after Ctrl-Z. */
		if (getsid(0) == 1)
			kill(program, SIGCONT);
	}
}

/* The program stays in this process group, so the terminal and job control
 * reach it directly. Only a hangup goes to the session's leader alone. */
[[noreturn]] static void
supervise(pid_t program, const sigset_t *signals)
{
	siginfo_t info;

	for (;;) {
		if (sigwaitinfo(signals, &info) < 0)
			continue;
		if (info.si_signo == SIGCHLD)
			reap(program);
		else if (info.si_code != SI_KERNEL || info.si_signo == SIGHUP)
			kill(program, info.si_signo);
	}
}

void
cmd_init_fork(const struct cmd *c)
{
	const char *watched = getenv("WATCHDOG_PID");
	sigset_t all;
	pid_t program;

	if (getpid() != 1)
		return;
	/* The watchdog of a service manager is meant for the program. */
	if (watched != nullptr && strcmp(watched, "1") == 0)
		unsetenv("WATCHDOG_PID");
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, nullptr);
	program = fork();
	if (program < 0)
		cmd_warn(c, "fork: %s; as process 1, it may ignore signals",
			 strerror(errno));
	if (program <= 0)
		return;
	/* Somebody may wait until the program closes one, as with --ready-fd.
	 */
	cmd_close_other_descriptors();
	supervise(program, &all);
}
