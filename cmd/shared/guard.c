/* guard.c - the process that terminates a command before its lease expires. */

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "shared/cmd.h"
#include "shared/descendants.h"
#include "shared/guard.h"
#include "shared/packet.h"

/* ---- the clock ---- */

uint64_t
cmd_guard_boot_ms(void)
{
	struct timespec t = {0, 0};

	clock_gettime(CLOCK_BOOTTIME, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

int
cmd_guard_timer_open(void)
{
	return timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
}

void
cmd_guard_timer_set(int fd, uint64_t at_ms)
{
	struct itimerspec when = {.it_value = {0, 0}};

	if (at_ms != CMD_NEVER) {
		when.it_value.tv_sec = (time_t)(at_ms / 1000);
		/* Zero would disarm the timer. */
		when.it_value.tv_nsec = (long)(at_ms % 1000) * 1000000 + 1;
	}
	timerfd_settime(fd, TFD_TIMER_ABSTIME, &when, nullptr);
}

/* Call this when the command's processes are gone. `cleanup` may be null. */
static void
clean_up(struct cmd_cleanup *cleanup)
{
	if (cleanup != nullptr && !cmd_cleanup_run(cleanup))
		descendants_kill(getpid(), 0, cleanup);
}

/* ---- requests from the program to the guard ---- */

/* The guard's reply to REQUEST_START. */
struct report {
	struct cmd_result result;
	pid_t guard; /* The process that takes the next request. */
};

struct request {
	enum {
		REQUEST_START,
		REQUEST_DEADLINES,
		REQUEST_SIGNAL,
		REQUEST_CLOSE, /* The program is exiting normally. */
	} type;
	int number;
	char fence[CMD_FENCE_BYTES];
	struct cmd_deadlines deadlines;
	struct cmd_task task;
};

/* Point to the fields of the request that have a descriptor to pass on, and
 * return their number. */
static size_t
find_descriptors(struct request *r, int *fields[PACKET_DESCRIPTORS])
{
	size_t count = 0;

	if (r->type != REQUEST_START)
		return 0;
	if (r->task.input >= 0)
		fields[count++] = &r->task.input;
	if (r->task.output > 0)
		fields[count++] = &r->task.output;
	if (r->task.errors > 0)
		fields[count++] = &r->task.errors;
	if (r->task.life > 0)
		fields[count++] = &r->task.life;
	return count;
}

static void
send_request(const struct cmd_guard *g, struct request *r)
{
	int *fields[PACKET_DESCRIPTORS], fds[PACKET_DESCRIPTORS] = {};
	const size_t count = find_descriptors(r, fields);

	for (size_t i = 0; i < count; i++)
		fds[i] = *fields[i];
	/* If the guard has died, cmd_guard_poll() finds out. */
	packet_send(g->fd, r, sizeof *r, fds, count, 0);
}

/* False: the program has exited. */
static bool
receive_request(int fd, struct request *r)
{
	int *fields[PACKET_DESCRIPTORS], fds[PACKET_DESCRIPTORS];

	if (!packet_receive(fd, r, sizeof *r, fds))
		return false;
	for (size_t i = find_descriptors(r, fields); i-- > 0;)
		*fields[i] = fds[i];
	return true;
}

/* ---- the guard process ---- */

/*   IDLE -> RUNNING    start()      the program requests it
 *   RUNNING -> IDLE    reap()       the command has ended by itself
 *   RUNNING -> ENDING  terminate()  the lease runs out, the program has died,
 *                                   a signal has ended the command, or it has
 *                                   ended and has a cleanup
 *   ENDING -> IDLE     finish()     the guard has no descendants left */
enum state { IDLE, RUNNING, ENDING };

/* The longest time between SIGTERM and SIGKILL if the program or the command
 * has died. */
#define GRACE_MS 5000

/* How often to look for terminated processes that are not the guard's children.
 */
#define LEFTOVERS_POLL_MS 50

struct guard {
	int program, signals, timer;
	int lifeline; /* See struct cmd_guard; -1: all runs share the guard. */
	enum state state;
	struct cmd_job job;
	struct cmd_cleanup *cleanup;
	struct cmd_deadlines deadlines;
	struct cmd_result result;
	char fence[CMD_FENCE_BYTES]; /* "": there is no lock to release. */
	int life;       /* That of the task, until its processes are gone. */
	bool is_orphan; /* The program has exited. */
	bool is_told;   /* The command was told to exit. */
};

/* Reap the children that have ended, and return whether any is left. */
static bool
reap_ended(void)
{
	pid_t pid;

	while ((pid = waitpid(-1, nullptr, WNOHANG)) > 0)
		continue;
	return pid == 0;
}

/* Wait until a child ends, `fd` is readable, or `wait_ms` have passed; -1: no
 * descriptor, or no limit. Returns whether `fd` is readable. */
static bool
await_child(const struct guard *g, int fd, int wait_ms)
{
	struct pollfd polls[] = {{g->signals, POLLIN, 0}, {fd, POLLIN, 0}};
	struct signalfd_siginfo info;

	poll(polls, 2, wait_ms);
	(void)!read(g->signals, &info, sizeof info);
	reap_ended();
	return polls[1].revents != 0;
}

/* Stay with the processes that a run has left, until they or the program end.
 * The later guards are descendants, too, and have this process group. */
[[noreturn]] static void
keep_leftovers(const struct guard *g)
{
	bool is_over = false;
	uint64_t end_ms;
	char byte;

	close(g->program);
	while (!is_over && descendants_signal_other_groups(0) > 0)
		is_over = await_child(g, g->lifeline, -1);
	if (recv(g->lifeline, &byte, 1, MSG_PEEK | MSG_DONTWAIT) != 0)
		_exit(0);
	descendants_signal_other_groups(SIGTERM);
	end_ms = cmd_guard_boot_ms() + GRACE_MS;
	while (descendants_signal_other_groups(SIGCONT) > 0 &&
	       cmd_guard_boot_ms() < end_ms)
		await_child(g, -1, LEFTOVERS_POLL_MS);
	descendants_signal_other_groups(SIGKILL);
	_exit(0);
}

/* If the run has left processes, go on as a new guard, of which they are no
 * descendants. Otherwise the end of a later run would terminate them, too. */
static void
leave_leftovers(const struct guard *g)
{
	if (g->lifeline < 0 || !reap_ended())
		return;
	if (fork() > 0)
		keep_leftovers(g);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
}

static void
report(struct guard *g)
{
	struct report r = {.result = g->result};

	clean_up(g->cleanup);
	if (g->life > 0)
		close(g->life);
	leave_leftovers(g);
	g->state = IDLE;
	r.guard = getpid();
	/* If this fails, the program has exited, which the next poll shows. */
	(void)send(g->program, &r, sizeof r, MSG_NOSIGNAL);
}

static void
start(struct guard *g, const struct request *r)
{
	assert(g->state == IDLE);
	g->state = RUNNING;
	g->is_told = false;
	g->life = r->task.life;
	memcpy(g->fence, r->fence, sizeof g->fence);
	g->deadlines = r->deadlines;
	/* The program may have been stopped since it renewed the lease. */
	g->result = (struct cmd_result){.is_lost = cmd_guard_boot_ms() >=
						   g->deadlines.term_ms};
	if (!g->result.is_lost)
		g->result.error = cmd_job_start(&g->job, g->fence, &r->task);
	if (r->task.input >= 0)
		close(r->task.input);
	if (r->task.output > 0)
		close(r->task.output);
	if (r->task.errors > 0)
		close(r->task.errors);
	if (g->job.pid == 0)
		report(g);
}

static void
terminate(struct guard *g)
{
	assert(g->state == RUNNING);
	g->state = ENDING;
	descendants_signal(getpid(), g->job.group, SIGTERM);
	/* A stopped process does not handle signals. */
	descendants_signal(getpid(), g->job.group, SIGCONT);
}

static void
limit_grace(struct guard *g)
{
	uint64_t grace_ms = cmd_guard_boot_ms() + GRACE_MS;

	if (g->deadlines.kill_ms > grace_ms)
		g->deadlines.kill_ms = grace_ms;
}

/* A subreaper without children has no descendants. Unlike a search in /proc,
 * this cannot miss one. */
static bool
has_children(void)
{
	siginfo_t info;

	return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

static void
finish(struct guard *g)
{
	assert(g->state == ENDING);
	if (cmd_guard_boot_ms() >= g->deadlines.kill_ms)
		descendants_kill(getpid(), g->job.group, g->cleanup);
	else if (has_children())
		return;
	if (g->job.pid != 0)
		cmd_job_ended(&g->job);
	report(g);
}

static bool
is_overdue(const struct guard *g)
{
	return cmd_guard_boot_ms() >= g->deadlines.term_ms;
}

/* Reap children, including adopted ones. */
static void
reap(struct guard *g)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0) {
		if (pid != g->job.pid)
			continue;
		if (WIFSTOPPED(status)) {
			cmd_job_stopped(&g->job, WSTOPSIG(status));
			continue;
		}
		g->result.status = status;
		g->result.had_terminal = cmd_job_ended(&g->job);
		if (g->state != RUNNING)
			continue;
		/* If the guard was frozen, nobody knows when the command ended.
		 */
		g->result.is_lost = is_overdue(g);
		/* Only a command that ends by itself may leave processes, and
		 * only if they cannot undo a cleanup. */
		if (g->result.is_lost || g->is_told || WIFSIGNALED(status) ||
		    g->cleanup != nullptr) {
			limit_grace(g);
			terminate(g);
		} else {
			report(g);
		}
	}
}

static void
handle_request(struct guard *g)
{
	struct request r;

	if (!receive_request(g->program, &r)) {
		g->is_orphan = true;
		g->deadlines.term_ms = 0;
		limit_grace(g);
		return;
	}
	switch (r.type) {
	case REQUEST_START:
		start(g, &r);
		break;
	case REQUEST_DEADLINES:
		/* The command may have ended during the renewal. */
		if (g->state == RUNNING)
			g->deadlines = r.deadlines;
		break;
	case REQUEST_SIGNAL:
		g->is_told |= r.number == SIGTERM || r.number == SIGINT ||
			      r.number == SIGQUIT;
		if (g->job.pid != 0)
			cmd_job_signal(&g->job, r.number);
		break;
	case REQUEST_CLOSE:
		g->fence[0] = '\0';
		break;
	}
}

/* Wait for a request, a child or the next deadline, and handle it. */
static void
step(struct guard *g)
{
	struct pollfd polls[] = {{g->is_orphan ? -1 : g->program, POLLIN, 0},
				 {g->signals, POLLIN, 0},
				 {g->timer, POLLIN, 0}};
	const uint64_t deadline_ms[] = {[IDLE] = CMD_NEVER,
					[RUNNING] = g->deadlines.term_ms,
					[ENDING] = g->deadlines.kill_ms};
	struct signalfd_siginfo info;

	cmd_guard_timer_set(g->timer, deadline_ms[g->state]);
	poll(polls, 3, cmd_job_poll_terminal(&g->job) ? CMD_JOB_POLL_MS : -1);
	/* All requests come first: the last one may be a renewal. */
	while (!g->is_orphan && poll(polls, 1, 0) > 0)
		handle_request(g);
	if (polls[1].revents != 0 && read(g->signals, &info, sizeof info) > 0)
		reap(g);
	if (g->state == RUNNING && is_overdue(g)) {
		g->result.is_lost = true;
		terminate(g);
	}
	if (g->state == ENDING)
		finish(g);
}

/* Be the guard until the other end of `fd` is closed. */
[[noreturn]] static void
serve(const struct cmd_guard *options, int fd, int lifeline)
{
	struct guard g = {.program = fd,
			  .lifeline = lifeline,
			  .timer = cmd_guard_timer_open(),
			  .cleanup = options->cleanup};
	sigset_t set;

	/* If the program is killed by name (pkill -9, with or without -f), the
	 * guard must survive to clean up. */
	cmd_job_rename("raft-guard", "(guard)");
	cmd_job_open(&g.job, options->command, &options->mask);
	/* Signals for the program's group are not for the guard. */
	setpgid(0, 0);
	sigfillset(&set);
	sigprocmask(SIG_SETMASK, &set, nullptr);
	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	g.signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	while (g.state != IDLE || !g.is_orphan)
		step(&g);
	if (g.fence[0] != '\0')
		options->orphaned(options->user, g.fence);
	_exit(0);
}

/* ---- the program's side ---- */

bool
cmd_guard_open(struct cmd_guard *g)
{
	const int type = SOCK_SEQPACKET | SOCK_CLOEXEC;
	int ends[2], line[] = {-1, -1};

	if (socketpair(AF_UNIX, type, 0, ends) < 0 ||
	    (g->separates_runs && socketpair(AF_UNIX, type, 0, line) < 0))
		return false;
	g->fd = ends[0];
	g->lifeline = line[1];
	g->group = g->pid = fork();
	if (g->pid == 0) {
		close(ends[0]);
		if (g->separates_runs)
			close(line[1]);
		serve(g, ends[1], line[0]);
	}
	close(ends[1]);
	if (g->separates_runs)
		close(line[0]);
	if (g->pid < 0) {
		close(g->fd);
		return false;
	}
	/* If the guard is killed, this process adopts its children. */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	return true;
}

void
cmd_guard_start(const struct cmd_guard *g, const char *fence,
		struct cmd_deadlines deadlines, const struct cmd_task *task)
{
	struct request r = {
		.type = REQUEST_START, .deadlines = deadlines, .task = *task};

	snprintf(r.fence, sizeof r.fence, "%s", fence);
	if (g->cleanup != nullptr)
		cmd_cleanup_arm(g->cleanup, fence);
	send_request(g, &r);
}

void
cmd_guard_set_deadlines(const struct cmd_guard *g,
			struct cmd_deadlines deadlines)
{
	struct request r = {.type = REQUEST_DEADLINES, .deadlines = deadlines};

	send_request(g, &r);
}

void
cmd_guard_signal(const struct cmd_guard *g, int number)
{
	struct request r = {.type = REQUEST_SIGNAL, .number = number};

	send_request(g, &r);
}

bool
cmd_guard_poll(struct cmd_guard *g, struct cmd_result *result)
{
	struct report r;
	const ssize_t len = recv(g->fd, &r, sizeof r, MSG_DONTWAIT);

	if (len == sizeof r) {
		*result = r.result;
		/* Reap the earlier guards that have ended. */
		while (r.guard != g->pid &&
		       waitpid(-g->group, nullptr, WNOHANG) > 0)
			continue;
		g->pid = r.guard;
		/* The guard may have found the cleanup reserved. */
		clean_up(g->cleanup);
		return true;
	}
	if (len < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	if (g->cleanup == nullptr || cmd_cleanup_reserve(g->cleanup))
		descendants_kill(getpid(), 0, g->cleanup);
	/* Once the guard is reaped, its children are those of this process. */
	cmd_guard_close(g);
	clean_up(g->cleanup);
	*result = (struct cmd_result){.status = SIGKILL, .is_lost = true};
	return true;
}

bool
cmd_guard_kill_command(const struct cmd_guard *g)
{
	bool may_run = g->cleanup == nullptr || cmd_cleanup_reserve(g->cleanup);

	if (may_run)
		descendants_kill(g->pid, 0, g->cleanup);
	/* cmd_guard_poll() then runs the cleanup in the guard's place. */
	kill(g->pid, may_run && g->cleanup != nullptr ? SIGKILL : SIGCONT);
	return may_run;
}

void
cmd_guard_spare_leftovers(const struct cmd_guard *g)
{
	/* No guard reads the byte, so all of them see it. */
	if (g->separates_runs && g->fd >= 0)
		(void)send(g->lifeline, "", 1, MSG_NOSIGNAL);
}

void
cmd_guard_close(struct cmd_guard *g)
{
	struct request r = {.type = REQUEST_CLOSE};

	if (g->fd < 0)
		return;
	send_request(g, &r);
	close(g->fd);
	g->fd = -1;
	if (g->separates_runs)
		close(g->lifeline);
	waitpid(g->pid, nullptr, 0);
	while (g->separates_runs && waitpid(-g->group, nullptr, 0) > 0)
		continue;
}
