/* guard.c - a process that runs a command, and ends it before its lease does.
 */

#include <assert.h>
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "shared/cmd.h"
#include "shared/guard.h"
#include "shared/job.h"

/* ---- descendants ---- */

/* Signals to all processes that descend from this one.
 *
 * A process can leave its process group, but not its descent: whose own parent
 * has ended becomes a child of this process. What another service starts on
 * request, such as systemd or a container's, does not descend from it. */

#define AGAIN_MS 10

struct process {
	pid_t pid, parent, group;
};

/* All that run on this machine, by pid. */
struct processes {
	struct process *rows;
	size_t count, room;
};

/* Become the parent of all descendants whose own parent ends. */
static void
cmd_family_begin(void)
{
	prctl(PR_SET_CHILD_SUBREAPER, 1);
}

/* False: it has ended, though its parent may not know that yet. */
static bool
read_process(const char *pid, struct process *p)
{
	char path[32], text[512];
	const char *rest = NULL;
	int parent, group;
	FILE *file;
	char state;

	snprintf(path, sizeof path, "/proc/%.10s/stat", pid);
	file = fopen(path, "re");
	if (file == NULL)
		return false;
	/* `PID (NAME) STATE PARENT GROUP ...`, and the name may have any
	 * character. */
	if (fgets(text, sizeof text, file) != NULL)
		rest = strrchr(text, ')');
	fclose(file);
	if (rest == NULL ||
	    sscanf(rest, ") %c %d %d", &state, &parent, &group) != 3)
		return false;
	*p = (struct process){atoi(pid), parent, group};
	return state != 'Z' && state != 'X';
}

static int
compare(const void *a, const void *b)
{
	const struct process *p = a, *q = b;

	return (p->pid > q->pid) - (p->pid < q->pid);
}

/* In a container /proc may be that of the host, where the same numbers are
 * other processes. */
static DIR *
open_processes(void)
{
	char self[16] = "";

	if (readlink("/proc/self", self, sizeof self - 1) < 0 ||
	    atoi(self) != getpid())
		return NULL;
	return opendir("/proc");
}

static void
list(struct processes *all)
{
	const struct dirent *entry;
	DIR *dir = open_processes();

	*all = (struct processes){.rows = NULL};
	while (dir != NULL && (entry = readdir(dir)) != NULL) {
		if (!isdigit((unsigned char)entry->d_name[0]))
			continue;
		if (all->count == all->room) {
			all->room = all->room * 2 + 64;
			all->rows = realloc(all->rows,
					    all->room * sizeof *all->rows);
			if (all->rows == NULL)
				abort();
		}
		all->count +=
			read_process(entry->d_name, &all->rows[all->count]);
	}
	if (dir != NULL)
		closedir(dir);
	if (all->count > 0)
		qsort(all->rows, all->count, sizeof *all->rows, compare);
}

static bool
descends(const struct processes *all, const struct process *p, pid_t from)
{
	struct process key = {0, 0, 0};
	size_t steps = 0;

	/* The list is of several moments, so it could have a circle. */
	while (p != NULL && p->parent != from && steps++ < all->count) {
		key.pid = p->parent;
		p = bsearch(&key, all->rows, all->count, sizeof key, compare);
	}
	return p != NULL && p->parent == from;
}

/* Send a signal to the process group `group` (0: none), and to all descendants
 * of `root` outside of it. With 0 nothing is sent. Returns how many descendants
 * there are. */
static size_t
cmd_family_signal(pid_t root, pid_t group, int number)
{
	struct processes all;
	size_t count = 0;
	size_t i;
	/* Without /proc only the group is known. Otherwise it gets a signal
	 * only if it has a descendant: an empty group's number may be another
	 * one's by now. */
	bool has_group;

	list(&all);
	has_group = all.count == 0 && group != 0;
	for (i = 0; i < all.count; i++) {
		if (!descends(&all, &all.rows[i], root))
			continue;
		count++;
		if (all.rows[i].group == group)
			has_group = true;
		else if (number != 0)
			kill(all.rows[i].pid, number);
	}
	if (has_group && number != 0)
		kill(-group, number);
	free(all.rows);
	return count;
}

/* Kill all descendants, and return when none is left. */
static void
cmd_family_end(pid_t root, pid_t group)
{
	while (cmd_family_signal(root, group, SIGKILL) > 0) {
		cmd_nap(AGAIN_MS);
		while (waitpid(-1, NULL, WNOHANG) > 0)
			continue;
	}
}

/* ---- the guard process ---- */

/* The guard process: it waits for the command, and ends it in time.
 *
 *   IDLE -> RUNNING   start()   told to
 *   RUNNING -> IDLE   reap()    the command has ended
 *   RUNNING -> ENDING end()     the lease is nearly over, or the program gone
 *   ENDING -> IDLE    settle()  nothing that descends from the guard is left */

/* What the program tells its guard; it answers with a struct cmd_ended. */
struct cmd_order {
	enum {
		CMD_ORDER_START,
		CMD_ORDER_LIMIT,
		CMD_ORDER_SIGNAL,
		CMD_ORDER_CLOSE, /* The program will end as it should. */
	} what;
	int number;
	rk_index index;
	struct cmd_limits limits;
	struct cmd_task task;
};

/* When the program is gone, its command has so long to end by itself, or until
 * the lease is nearly over. */
#define ALONE_MS 5000

/* As if the command had exited with 126. */
#define NOT_STARTED (126 << 8)

enum state { IDLE, RUNNING, ENDING };

struct ward {
	const struct cmd_guarded *what;
	int program, signals, timer;
	enum state state;
	struct cmd_job job;
	struct cmd_limits limits;
	struct cmd_ended ended;
	rk_index index;
	bool is_alone; /* The program is gone. */
};

static void
say_ended(struct ward *w)
{
	w->state = IDLE;
	/* If this fails, the program is gone, which is seen next. */
	(void)send(w->program, &w->ended, sizeof w->ended, MSG_NOSIGNAL);
}

static void
start(struct ward *w, const struct cmd_order *order)
{
	char fence[RK_KEY_BYTES + 32];

	assert(w->state == IDLE);
	snprintf(fence, sizeof fence, "%s=%" PRIu64, w->what->key,
		 order->index);
	w->index = order->index;
	w->limits = order->limits;
	w->ended = (struct cmd_ended){.status = NOT_STARTED};
	w->state = RUNNING;
	/* The program may have been stopped since it renewed the lease. */
	w->ended.is_lost = cmd_boot_ms() >= w->limits.term_ms;
	if (!w->ended.is_lost)
		w->ended.error =
			cmd_job_start(&w->job, w->what, fence, &order->task);
	if (order->task.input >= 0)
		close(order->task.input);
	if (w->job.pid == 0)
		say_ended(w);
}

/* Ask the command to end. */
static void
end(struct ward *w)
{
	assert(w->state == RUNNING);
	w->state = ENDING;
	w->ended.is_lost = true;
	cmd_family_signal(getpid(), w->job.group, SIGTERM);
	/* What is stopped would not hear it. */
	cmd_family_signal(getpid(), w->job.group, SIGCONT);
}

static void
settle(struct ward *w)
{
	assert(w->state == ENDING);
	if (cmd_boot_ms() >= w->limits.kill_ms)
		cmd_family_end(getpid(), w->job.group);
	else if (w->job.pid != 0 ||
		 cmd_family_signal(getpid(), w->job.group, 0) > 0)
		return;
	if (w->job.pid != 0)
		cmd_job_ended(&w->job);
	say_ended(w);
}

/* Wait for children, also those whose own parent has ended. */
static void
reap(struct ward *w)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0) {
		if (pid != w->job.pid)
			continue;
		if (WIFSTOPPED(status)) {
			cmd_job_stopped(&w->job, WSTOPSIG(status));
			continue;
		}
		w->ended.status = status;
		w->ended.had_terminal = cmd_job_ended(&w->job);
		if (w->state == RUNNING)
			say_ended(w);
	}
}

/* Room for the one descriptor that a message may have. */
union control {
	struct cmsghdr align;
	char bytes[CMSG_SPACE(sizeof(int))];
};

static bool
cmd_order_receive(int fd, struct cmd_order *order)
{
	struct iovec part = {order, sizeof *order};
	union control control;
	struct msghdr message = {.msg_iov = &part,
				 .msg_iovlen = 1,
				 .msg_control = control.bytes,
				 .msg_controllen = sizeof control.bytes};
	const struct cmsghdr *head;

	if (recvmsg(fd, &message, MSG_CMSG_CLOEXEC) != sizeof *order)
		return false;
	head = CMSG_FIRSTHDR(&message);
	order->task.input = -1;
	if (head != NULL && head->cmsg_type == SCM_RIGHTS)
		memcpy(&order->task.input, CMSG_DATA(head),
		       sizeof order->task.input);
	return true;
}

static void
obey(struct ward *w)
{
	struct cmd_order order;
	uint64_t now_ms = cmd_boot_ms();

	if (!cmd_order_receive(w->program, &order)) {
		w->is_alone = true;
		w->limits.term_ms = 0;
		if (w->limits.kill_ms > now_ms + ALONE_MS)
			w->limits.kill_ms = now_ms + ALONE_MS;
		return;
	}
	switch (order.what) {
	case CMD_ORDER_START:
		start(w, &order);
		break;
	case CMD_ORDER_LIMIT:
		/* A renewal may have crossed the end of the command. */
		if (w->state == RUNNING)
			w->limits = order.limits;
		break;
	case CMD_ORDER_SIGNAL:
		if (w->job.pid != 0)
			cmd_job_signal(&w->job, order.number);
		break;
	case CMD_ORDER_CLOSE:
		w->index = 0;
		break;
	}
}

/* Wait for something to do, at most until the next limit. */
static void
wait_for_work(struct ward *w, struct pollfd polls[3])
{
	uint64_t at_ms =
		w->state == RUNNING ? w->limits.term_ms : w->limits.kill_ms;
	struct itimerspec when = {.it_value = {.tv_nsec = 1}};

	when.it_value.tv_sec = (time_t)(at_ms / 1000);
	when.it_value.tv_nsec += (long)(at_ms % 1000) * 1000000;
	if (w->state == IDLE)
		when.it_value = (struct timespec){0, 0};
	timerfd_settime(w->timer, TFD_TIMER_ABSTIME, &when, NULL);
	polls[0] = (struct pollfd){w->is_alone ? -1 : w->program, POLLIN, 0};
	polls[1] = (struct pollfd){w->signals, POLLIN, 0};
	polls[2] = (struct pollfd){w->timer, POLLIN, 0};
	poll(polls, 3, cmd_job_is_waiting(&w->job) ? CMD_JOB_ASK_MS : -1);
}

static void
watch(struct ward *w)
{
	struct signalfd_siginfo info;
	struct pollfd polls[3];

	while (w->state != IDLE || !w->is_alone) {
		wait_for_work(w, polls);
		if (polls[1].revents != 0 &&
		    read(w->signals, &info, sizeof info) > 0)
			reap(w);
		if (polls[0].revents != 0)
			obey(w);
		if (w->state == RUNNING && cmd_boot_ms() >= w->limits.term_ms)
			end(w);
		if (w->state == ENDING)
			settle(w);
	}
}

/* Be the guard until the other end of `fd` is closed. */
static void
cmd_ward(const struct cmd_guarded *what, int fd)
{
	struct ward w = {.what = what, .program = fd};
	sigset_t set;

	cmd_job_open(&w.job);
	/* Signals for the program's group are not for the guard. */
	setpgid(0, 0);
	sigfillset(&set);
	sigprocmask(SIG_SETMASK, &set, NULL);
	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	w.signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	w.timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
	cmd_family_begin();
	watch(&w);
	if (w.index != 0)
		what->orphaned(what->user, w.index);
	_exit(0);
}

/* ---- orders to the guard ---- */

static void
add_input(struct msghdr *message, union control *control, int input)
{
	struct cmsghdr *head;

	memset(control, 0, sizeof *control);
	message->msg_control = control->bytes;
	message->msg_controllen = sizeof control->bytes;
	head = CMSG_FIRSTHDR(message);
	head->cmsg_level = SOL_SOCKET;
	head->cmsg_type = SCM_RIGHTS;
	head->cmsg_len = CMSG_LEN(sizeof input);
	memcpy(CMSG_DATA(head), &input, sizeof input);
}

/* Send and receive an order, with the descriptor in it. If the other end is
 * gone, sending does nothing, and receiving returns false. */
static void
cmd_order_send(int fd, const struct cmd_order *order)
{
	struct cmd_order copy = *order;
	struct iovec part = {&copy, sizeof copy};
	struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
	union control control;

	if (order->what == CMD_ORDER_START && order->task.input >= 0)
		add_input(&message, &control, order->task.input);
	/* If the guard is gone, cmd_guard_take() finds out. */
	(void)sendmsg(fd, &message, MSG_NOSIGNAL);
}

/* ---- the program's side ---- */

uint64_t
cmd_boot_ms(void)
{
	struct timespec t = {0, 0};

	clock_gettime(CLOCK_BOOTTIME, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

/* Whoever kills all processes of the program's name (pkill -9, with -f or not)
 * does not mean the guard, which has to tidy up then. */
static void
rename_self(void)
{
	size_t len = strlen(program_invocation_name);

	prctl(PR_SET_NAME, "raft-guard");
	snprintf(program_invocation_name, len + 1, "(guard)");
}

bool
cmd_guard_open(struct cmd_guard *g, const struct cmd_guarded *what)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return false;
	g->fd = ends[0];
	g->pid = fork();
	if (g->pid == 0) {
		close(ends[0]);
		rename_self();
		cmd_ward(what, ends[1]);
	}
	close(ends[1]);
	if (g->pid < 0) {
		close(g->fd);
		return false;
	}
	/* If the guard is killed, its children become this process'. */
	cmd_family_begin();
	return true;
}

void
cmd_guard_start(const struct cmd_guard *g, rk_index index,
		struct cmd_limits limits, const struct cmd_task *task)
{
	struct cmd_order order = {.what = CMD_ORDER_START,
				  .index = index,
				  .limits = limits,
				  .task.input = -1};

	if (task != NULL)
		order.task = *task;
	cmd_order_send(g->fd, &order);
}

void
cmd_guard_limit(const struct cmd_guard *g, struct cmd_limits limits)
{
	const struct cmd_order order = {.what = CMD_ORDER_LIMIT,
					.limits = limits};

	cmd_order_send(g->fd, &order);
}

void
cmd_guard_signal(const struct cmd_guard *g, int number)
{
	const struct cmd_order order = {.what = CMD_ORDER_SIGNAL,
					.number = number};

	cmd_order_send(g->fd, &order);
}

bool
cmd_guard_take(struct cmd_guard *g, struct cmd_ended *ended)
{
	ssize_t len = recv(g->fd, ended, sizeof *ended, MSG_DONTWAIT);

	if (len == sizeof *ended)
		return true;
	if (len < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	cmd_family_end(getpid(), 0);
	cmd_guard_close(g);
	*ended = (struct cmd_ended){.status = SIGKILL, .is_lost = true};
	return true;
}

void
cmd_guard_kill(const struct cmd_guard *g)
{
	cmd_family_end(g->pid, 0);
	kill(g->pid, SIGCONT);
}

void
cmd_guard_close(struct cmd_guard *g)
{
	const struct cmd_order order = {.what = CMD_ORDER_CLOSE};

	if (g->fd < 0)
		return;
	cmd_order_send(g->fd, &order);
	close(g->fd);
	g->fd = -1;
	waitpid(g->pid, NULL, 0);
}
