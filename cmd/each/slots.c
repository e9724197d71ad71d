/* slots.c - run several commands at a time (-j). */

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "each/each.h"
#include "each/slots.h"
#include "shared/hold.h"

/* ---- the first process ---- */

struct parent {
	const struct cmd *cmd;
	pid_t pids[SLOTS_MOST]; /* 0: it has ended. */
	size_t started, running;
	sigset_t signals, before;
	bool is_stopping;
	bool has_failed_jobs; /* A slot has ended with that status. */
	int status; /* Of the first slot that failed, as from waitpid(2). */
};

static void
block_signals(struct parent *p)
{
	static const int forwarded[] = {SIGTERM, SIGINT,  SIGHUP,
					SIGQUIT, SIGUSR1, SIGUSR2};
	struct sigaction action;
	size_t i;

	sigemptyset(&p->signals);
	sigaddset(&p->signals, SIGCHLD);
	sigaddset(&p->signals, SIGTSTP);
	for (i = 0; i < sizeof forwarded / sizeof forwarded[0]; i++) {
		if (sigaction(forwarded[i], nullptr, &action) == 0 &&
		    action.sa_handler != SIG_IGN)
			sigaddset(&p->signals, forwarded[i]);
	}
	sigprocmask(SIG_BLOCK, &p->signals, &p->before);
}

static void
signal_slots(const struct parent *p, int number)
{
	size_t i;

	for (i = 0; i < p->started; i++) {
		if (p->pids[i] != 0)
			kill(p->pids[i], number);
	}
}

static void
fail(struct parent *p, int status)
{
	if (p->status == 0)
		p->status = status;
	if (!p->is_stopping)
		signal_slots(p, SIGTERM);
	p->is_stopping = true;
}

/* Start `count` slots. Returns true in each of them. */
static bool
fork_slots(struct parent *p, size_t count)
{
	pid_t self = getpid();
	pid_t pid;

	while (!p->is_stopping && p->started < count) {
		pid = fork();
		if (pid == 0) {
			prctl(PR_SET_PDEATHSIG, SIGKILL);
			if (getppid() != self)
				_exit(CMD_STATUS_FAILED);
			sigprocmask(SIG_SETMASK, &p->before, nullptr);
			return true;
		}
		if (pid < 0) {
			cmd_warn(p->cmd, "-j: %s", strerror(errno));
			/* As waitpid() reports that exit status. */
			fail(p, CMD_STATUS_FAILED << 8);
			break;
		}
		p->pids[p->started++] = pid;
		p->running++;
	}
	return false;
}

static void
reap(struct parent *p)
{
	int status;
	pid_t pid;
	size_t i;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		for (i = 0; i < p->started; i++) {
			if (p->pids[i] != pid)
				continue;
			p->pids[i] = 0;
			p->running--;
			if (status == EACH_STATUS_FAILED_JOBS << 8)
				p->has_failed_jobs = true;
			else if (status != 0)
				fail(p, status);
		}
	}
}

static void
forward(struct parent *p, const siginfo_t *info)
{
	int number = info->si_signo;

	/* The slots have got the terminal's signals themselves. */
	if (info->si_code != SI_KERNEL || number == SIGHUP)
		signal_slots(p, number);
	if (number != SIGUSR1 && number != SIGUSR2 && number != SIGTSTP)
		p->is_stopping = true;
}

[[noreturn]] static void
exit_as_slot(const struct parent *p)
{
	if (p->status == 0 && p->has_failed_jobs)
		exit(EACH_STATUS_FAILED_JOBS);
	if (!WIFSIGNALED(p->status))
		exit(WEXITSTATUS(p->status));
	prctl(PR_SET_DUMPABLE, 0); /* Avoid a second core file. */
	sigprocmask(SIG_SETMASK, &p->before, nullptr);
	raise(WTERMSIG(p->status));
	exit(128 + WTERMSIG(p->status));
}

void
slots_start(struct slots *s, const struct cmd *c, size_t count)
{
	struct parent p = {.cmd = c};
	siginfo_t info;

	s->locks = memfd_create("slots", MFD_CLOEXEC);
	if (s->locks < 0) {
		cmd_warn(c, "-j: %s", strerror(errno));
		exit(CMD_STATUS_FAILED);
	}
	block_signals(&p);
	if (fork_slots(&p, count)) {
		s->number = p.started;
		return;
	}
	while (p.running > 0) {
		if (sigwaitinfo(&p.signals, &info) < 0)
			continue;
		if (info.si_signo == SIGCHLD)
			reap(&p);
		else
			forward(&p, &info);
	}
	exit_as_slot(&p);
}

/* ---- a slot ---- */

/* The bytes of `locks`. A slot that waits to run alone keeps the first locked,
 * so that no other command starts meanwhile. */
enum { BYTE_WAITING, BYTE_RUNNING };

static bool
lock(const struct slots *s, short type, off_t from, off_t len)
{
	struct flock l = {.l_type = type, .l_start = from, .l_len = len};

	return s->locks == 0 || fcntl(s->locks, F_SETLK, &l) == 0;
}

bool
slots_enter(const struct slots *s, bool is_alone)
{
	if (is_alone)
		return lock(s, F_WRLCK, BYTE_WAITING, 1) &&
		       lock(s, F_WRLCK, BYTE_RUNNING, 1);
	return lock(s, F_RDLCK, BYTE_WAITING, 2) &&
	       lock(s, F_UNLCK, BYTE_WAITING, 1);
}

void
slots_leave(const struct slots *s)
{
	lock(s, F_UNLCK, BYTE_WAITING, 2);
}
