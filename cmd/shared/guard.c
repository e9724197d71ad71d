/* guard.c - the process that terminates a command before its lease expires. */

#include <assert.h>
#include <ctype.h>
#include <dirent.h>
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
#include "shared/guard.h"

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
	timerfd_settime(fd, TFD_TIMER_ABSTIME, &when, NULL);
}

/* ---- descendants ---- */

/* A process can leave its process group, but remains a descendant: the guard is
 * a subreaper, and adopts orphans. Processes that a service starts on request,
 * such as systemd or a container runtime, are not descendants. */

#define KILL_AGAIN_MS 10

struct process {
	pid_t pid, parent, group;
};

/* All processes of this machine, sorted by pid. */
struct processes {
	struct process *rows;
	size_t count, capacity;
};

struct survivors {
	size_t all;
	size_t foreign; /* No signal reaches those of other users. */
};

/* False: all threads of the process have ended. It may still be a zombie. */
static bool
read_process(const char *pid, struct process *p)
{
	char path[32], text[512];
	int parent, group, threads;
	const char *rest;
	FILE *file;
	char state;

	snprintf(path, sizeof path, "/proc/%.10s/stat", pid);
	file = fopen(path, "re");
	if (file == NULL)
		return false;
	/* `PID (NAME) STATE PARENT GROUP ...`, and the name may have any
	 * character, even a newline. Field 20 is the number of threads. */
	text[fread(text, 1, sizeof text - 1, file)] = '\0';
	fclose(file);
	rest = strrchr(text, ')');
	if (rest == NULL ||
	    sscanf(rest,
		   ") %c %d %d %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s "
		   "%*s %*s %d",
		   &state, &parent, &group, &threads) != 4)
		return false;
	*p = (struct process){atoi(pid), parent, group};
	/* The state is that of the main thread, which may end first. */
	return threads > 1 || (state != 'Z' && state != 'X');
}

static int
compare(const void *a, const void *b)
{
	const struct process *p = a, *q = b;

	return (p->pid > q->pid) - (p->pid < q->pid);
}

/* In a container /proc may be that of the host, where the same numbers are
 * other processes. */
static bool
has_own_proc(void)
{
	char self[16] = "";

	return readlink("/proc/self", self, sizeof self - 1) >= 0 &&
	       atoi(self) == getpid();
}

static void
list_processes(struct processes *all)
{
	const struct dirent *entry;
	DIR *dir = has_own_proc() ? opendir("/proc") : NULL;

	*all = (struct processes){.rows = NULL};
	if (dir == NULL)
		return;
	while ((entry = readdir(dir)) != NULL) {
		if (!isdigit((unsigned char)entry->d_name[0]))
			continue;
		if (all->count == all->capacity) {
			all->capacity = all->capacity * 2 + 64;
			all->rows = reallocarray(all->rows, all->capacity,
						 sizeof *all->rows);
			if (all->rows == NULL)
				abort();
		}
		all->count +=
			read_process(entry->d_name, &all->rows[all->count]);
	}
	closedir(dir);
	if (all->count > 0)
		qsort(all->rows, all->count, sizeof *all->rows, compare);
}

static bool
descends(const struct processes *all, const struct process *p, pid_t root)
{
	struct process key = {0, 0, 0};
	size_t steps = 0;

	/* The list is not read atomically, so it could have a cycle. */
	while (p != NULL && p->parent != root && steps++ < all->count) {
		key.pid = p->parent;
		p = bsearch(&key, all->rows, all->count, sizeof key, compare);
	}
	return p != NULL && p->parent == root;
}

/* Send a signal to the process group `group` (0: none), and to the descendants
 * of `root` outside that group. Returns the number of descendants. */
static struct survivors
signal_descendants(pid_t root, pid_t group, int number)
{
	struct survivors count = {0, 0};
	struct processes all;
	size_t i;
	/* Without /proc only the group is known. Otherwise it is signalled only
	 * if it has a descendant: an empty group's id may have been reused. */
	bool has_group;

	list_processes(&all);
	has_group = all.count == 0 && group != 0;
	for (i = 0; i < all.count; i++) {
		if (!descends(&all, &all.rows[i], root))
			continue;
		count.all++;
		count.foreign += kill(all.rows[i].pid, 0) < 0 && errno == EPERM;
		/* A group from outside this PID namespace has the id 0. */
		if (group != 0 && all.rows[i].group == group)
			has_group = true;
		else
			kill(all.rows[i].pid, number);
	}
	if (has_group)
		kill(-group, number);
	free(all.rows);
	return count;
}

/* Kill the children of this process. False: it has none that a signal reaches.
 * A search of all processes misses one that keeps forking and exiting; but a
 * subreaper always has a child then, if only a zombie. */
static bool
kill_children(void)
{
	FILE *file = has_own_proc() ? fopen("/proc/thread-self/children", "re")
				    : NULL;
	bool has_killed = false;
	int pid;

	if (file == NULL)
		return false;
	while (fscanf(file, "%d", &pid) == 1)
		has_killed |= kill(pid, SIGKILL) == 0;
	fclose(file);
	return has_killed;
}

/* Kill all descendants, and return when none is left. But those of other users
 * must not delay `cleanup` beyond the lease. It may be NULL. */
static void
kill_descendants(pid_t root, pid_t group, const struct cmd_cleanup *cleanup)
{
	struct survivors left;
	bool has_killed;

	for (;;) {
		left = signal_descendants(root, group, SIGKILL);
		has_killed = root == getpid() && kill_children();
		if (!has_killed &&
		    left.all ==
			    (cmd_cleanup_is_due(cleanup) ? left.foreign : 0))
			return;
		cmd_nap(KILL_AGAIN_MS);
		while (waitpid(-1, NULL, WNOHANG) > 0)
			continue;
	}
}

/* Call this when the command's processes are gone. `cleanup` may be NULL. */
static void
clean_up(struct cmd_cleanup *cleanup)
{
	if (cleanup != NULL && !cmd_cleanup_run(cleanup))
		kill_descendants(getpid(), 0, cleanup);
}

/* ---- requests from the program to the guard ---- */

/* The guard replies to REQUEST_START with a struct cmd_result. */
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

/* Space for the descriptors that a request may have: `task.input`, and then
 * `task.life`. */
union control {
	struct cmsghdr align;
	char bytes[CMSG_SPACE(2 * sizeof(int))];
};

static void
send_request(const struct cmd_guard *g, struct request *r)
{
	const int fds[] = {r->task.input, r->task.life};
	const socklen_t fds_len = r->task.life > 0 ? sizeof fds : sizeof *fds;
	struct iovec part = {r, sizeof *r};
	struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
	union control control = {.bytes = {0}};
	struct cmsghdr *head;

	if (r->type == REQUEST_START && r->task.input >= 0) {
		message.msg_control = control.bytes;
		message.msg_controllen = (socklen_t)CMSG_SPACE(fds_len);
		head = CMSG_FIRSTHDR(&message);
		head->cmsg_level = SOL_SOCKET;
		head->cmsg_type = SCM_RIGHTS;
		head->cmsg_len = (socklen_t)CMSG_LEN(fds_len);
		memcpy(CMSG_DATA(head), fds, fds_len);
	}
	/* If the guard has died, cmd_guard_poll() finds out. */
	(void)sendmsg(g->fd, &message, MSG_NOSIGNAL);
}

/* False: the program has exited. */
static bool
receive_request(int fd, struct request *r)
{
	struct iovec part = {r, sizeof *r};
	union control control;
	struct msghdr message = {.msg_iov = &part,
				 .msg_iovlen = 1,
				 .msg_control = control.bytes,
				 .msg_controllen = sizeof control.bytes};
	const struct cmsghdr *head;
	int fds[] = {-1, 0};

	if (recvmsg(fd, &message, MSG_CMSG_CLOEXEC) != sizeof *r)
		return false;
	head = CMSG_FIRSTHDR(&message);
	if (head != NULL && head->cmsg_type == SCM_RIGHTS)
		memcpy(fds, CMSG_DATA(head), head->cmsg_len - CMSG_LEN(0));
	r->task.input = fds[0];
	r->task.life = fds[1];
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

struct guard {
	int program, signals, timer;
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

static void
report(struct guard *g)
{
	clean_up(g->cleanup);
	if (g->life > 0)
		close(g->life);
	g->state = IDLE;
	/* If this fails, the program has exited, which the next poll shows. */
	(void)send(g->program, &g->result, sizeof g->result, MSG_NOSIGNAL);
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
	if (g->job.pid == 0)
		report(g);
}

static void
terminate(struct guard *g)
{
	assert(g->state == RUNNING);
	g->state = ENDING;
	signal_descendants(getpid(), g->job.group, SIGTERM);
	/* A stopped process does not handle signals. */
	signal_descendants(getpid(), g->job.group, SIGCONT);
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
		kill_descendants(getpid(), g->job.group, g->cleanup);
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
		    g->cleanup != NULL) {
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
_Noreturn static void
serve(const struct cmd_guard *options, int fd)
{
	struct guard g = {.program = fd,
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
	sigprocmask(SIG_SETMASK, &set, NULL);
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
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return false;
	g->fd = ends[0];
	g->pid = fork();
	if (g->pid == 0) {
		close(ends[0]);
		serve(g, ends[1]);
	}
	close(ends[1]);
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
	if (g->cleanup != NULL)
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
	ssize_t len = recv(g->fd, result, sizeof *result, MSG_DONTWAIT);

	if (len == sizeof *result) {
		/* The guard may have found the cleanup reserved. */
		clean_up(g->cleanup);
		return true;
	}
	if (len < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	if (g->cleanup == NULL || cmd_cleanup_reserve(g->cleanup))
		kill_descendants(getpid(), 0, g->cleanup);
	/* Once the guard is reaped, its children are those of this process. */
	cmd_guard_close(g);
	clean_up(g->cleanup);
	*result = (struct cmd_result){.status = SIGKILL, .is_lost = true};
	return true;
}

bool
cmd_guard_kill_command(const struct cmd_guard *g)
{
	bool may_run = g->cleanup == NULL || cmd_cleanup_reserve(g->cleanup);

	if (may_run)
		kill_descendants(g->pid, 0, g->cleanup);
	/* cmd_guard_poll() then runs the cleanup in the guard's place. */
	kill(g->pid, may_run && g->cleanup != NULL ? SIGKILL : SIGCONT);
	return may_run;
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
	waitpid(g->pid, NULL, 0);
}
