/* hold.c - acquire a lock, and keep it while a command runs. */

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "shared/cmd_progress.h"
#include "shared/hold.h"
#include "shared/host.h"
#include "shared/overtime.h"

/* The schedule of a lease, in percent of its length since the last renewal. */
enum {
	/* The library's thread should have renewed it: tell the guard. A pause
	 * is harmless if it fits between this and SIGTERM. */
	DUE_PERCENT = 11,
	/* The program renews it itself before it goes on. */
	OVERDUE_PERCENT = 30,
	/* The guard sends SIGTERM. The rest is the command's time to exit. */
	TERM_PERCENT = 60,
	/* The guard sends SIGKILL. The rest is a margin for the processes to
	 * die, and for clocks that run at different rates. */
	KILL_PERCENT = 90,
	/* The guard may be stopped: the program kills the command itself. */
	FALLBACK_PERCENT = 95,
	/* With a cleanup, both kills come earlier by this much. */
	CLEANUP_PERCENT = 15,
};

/* A lease that is kept is renewed at least this often, so that nearly all of it
 * is left when the host goes down. */
#define RENEW_KEPT_MS 5000

/* The pause before looking again at a lease or a command that is overdue. */
#define RETRY_MS 25

/* The least time to try to release a lock, which otherwise expires. */
#define RELEASE_LEAST_MS 1000

/* The longest delay between a signal to the command and the same signal to this
 * program, if both are being stopped. */
#define SIGNAL_DELAY_MS 1000

/* The variable that names the cluster of $RAFT_IF. A cluster that is restored
 * from a backup of that one may have the same key at the same index. */
#define FENCE_CLUSTER "RAFT_IF_CLUSTER"

/* ---- leases ---- */

/* Update `l->state`. False: the lock is lost. */
static bool
lease_update(struct cmd_lease *l)
{
	struct rk_error ignored;

	return rk_lock_check(l->lock, &l->state, &ignored) == RK_OK;
}

static uint64_t
lease_at_ms(const struct cmd_lease *l, unsigned percent)
{
	return l->state.renewed_ms + l->ttl_ms * percent / 100;
}

/* Like lease_at_ms(), for a kill, which must leave time for the cleanup. */
static uint64_t
lease_kill_ms(const struct cmd_lease *l, unsigned percent)
{
	return lease_at_ms(l, l->after != nullptr ? percent - CLEANUP_PERCENT
						  : percent);
}

static struct cmd_deadlines
lease_deadlines(const struct cmd_lease *l)
{
	return (struct cmd_deadlines){lease_at_ms(l, TERM_PERCENT),
				      lease_kill_ms(l, KILL_PERCENT)};
}

static const char *
lease_fate(const struct cmd_lease *l)
{
	return l->is_endless ? "stays until --break" : "expires with its lease";
}

void
cmd_hold_check_ttl(const struct cmd *c, uint64_t ttl_ms)
{
	if (ttl_ms < CMD_TTL_LEAST_MS || ttl_ms > CMD_TTL_MOST_MS)
		cmd_usage(c, "--ttl is not between 3s and 1h");
}

enum rk_code
cmd_hold_renew_if_due(struct cmd_lease *l, struct rk_error *err)
{
	enum rk_code rc;

	do {
		rc = rk_lock_check(l->lock, &l->state, err);
		if (rc || cmd_guard_boot_ms() < lease_at_ms(l, OVERDUE_PERCENT))
			return rc;
		rc = rk_lock_renew(l->client, l->lock, err);
	} while (!rc);
	return rc;
}

/* ---- events ---- */

/* Whether the signal means that the host is shutting down, or that a user wants
 * the command to stop. */
static bool
is_stop_request(int number)
{
	return number == SIGTERM || number == SIGINT || number == SIGHUP ||
	       number == SIGQUIT;
}

/* Whether the signal is to wait for the end of the command. */
static bool
grants_grace(struct cmd_hold *h, int number)
{
	if (number != SIGTERM || h->grace_ms == 0 || h->run_signal != 0)
		return false;
	h->grace_signal = number;
	h->grace_until_ms = cmd_guard_boot_ms() + h->grace_ms;
	if (h->grace_until_ms < h->deadline_ms)
		cmd_guard_timer_set(h->timer, h->grace_until_ms);
	return true;
}

static void
handle_signal(struct cmd_hold *h, int number)
{
	switch (number) {
	case SIGTSTP:
		/* A suspended holder would lose its lock. */
		if (!h->is_running && h->lease.lock == nullptr &&
		    !h->is_borrower)
			raise(SIGSTOP);
		break;
	case SIGTTIN:
	case SIGTTOU:
	case SIGURG:
		break;
	case SIGCONT:
	case SIGWINCH:
		if (h->is_running)
			cmd_guard_signal(&h->guard, number);
		break;
	default:
		if (number == h->grace_signal && h->run_signal == 0)
			break;
		if (!h->is_running) {
			h->idle_signal = number;
			break;
		}
		if (grants_grace(h, number))
			break;
		if (is_stop_request(number))
			h->run_signal = number;
		cmd_guard_signal(&h->guard, number);
	}
}

/* Handle all pending events. Returns whether one of them ends a wait. */
static bool
handle_events(struct cmd_hold *h)
{
	bool was_running = h->is_running;
	struct signalfd_siginfo info;
	int number = h->idle_signal;
	bool has_ended =
		h->guard.fd >= 0 && cmd_guard_poll(&h->guard, &h->result);
	uint64_t count;

	/* A signal that is pending now may be the reason for that end. */
	while (read(h->signals, &info, sizeof info) == sizeof info)
		handle_signal(h, (int)info.ssi_signo);
	if (has_ended)
		h->is_running = false;
	if (read(h->timer, &count, sizeof count) == sizeof count)
		h->is_late = true;
	/* A service manager signals all processes of a service, so the command
	 * may end before this program's signal arrives. */
	if (h->is_ending && number == 0)
		number = h->idle_signal;
	return h->is_late || h->is_running != was_running ||
	       h->idle_signal != number;
}

static enum rk_watch
on_event(void *user)
{
	struct cmd_hold *h = user;

	if (!handle_events(h))
		return RK_WATCH_ON;
	h->is_cancelled = true;
	return RK_WATCH_CANCEL;
}

[[noreturn]] static void
fail(const struct cmd *c, const struct rk_error *err)
{
	cmd_fail(c, err);
	exit(c->spec->failure);
}

static void
reopen_client(struct cmd_hold *h)
{
	const struct cmd *c = h->cmd;
	struct rk_client **client = &h->lease.client;
	struct rk_error err;

	rk_client_close(*client);
	*client = nullptr;
	if (h->idle_signal != 0
		    ? cmd_open_last_client(&c->client, &c->tls, client, &err)
		    : cmd_open_client(&c->client, &c->tls, client, &err))
		fail(c, &err);
	rk_client_watch(h->lease.client, h->events, on_event, h);
	h->is_cancelled = false;
}

void
cmd_hold_set_deadline(struct cmd_hold *h, uint64_t at_ms)
{
	if (h->is_cancelled)
		reopen_client(h);
	h->is_late = false;
	h->deadline_ms = at_ms;
	cmd_guard_timer_set(h->timer, at_ms);
}

/* As cmd_hold_wait(), or until `fd` is readable; -1: none. */
static void
wait_with(struct cmd_hold *h, uint64_t until_ms, int fd)
{
	struct pollfd polls[] = {{h->events, POLLIN, 0}, {fd, POLLIN, 0}};

	cmd_hold_set_deadline(h, until_ms);
	do {
		poll(polls, 2, -1);
	} while (!handle_events(h) && polls[1].revents == 0);
}

void
cmd_hold_wait(struct cmd_hold *h, uint64_t until_ms)
{
	wait_with(h, until_ms, -1);
}

/* ---- acquiring and releasing a lock ---- */

void
cmd_hold_note_waiting(struct cmd_hold *h)
{
	cmd_progress(h->cmd, "waiting for the lock");
}

static void
on_waiting(void *user)
{
	cmd_hold_note_waiting(user);
}

/* How long to wait for another holder. */
static uint64_t
time_left_ms(const struct cmd_hold *h)
{
	uint64_t now_ms = cmd_guard_boot_ms();

	if (h->deadline_ms == CMD_NEVER)
		return RK_LOCK_FOREVER;
	return h->deadline_ms > now_ms ? h->deadline_ms - now_ms : 1;
}

static void
note_lock(struct cmd_lease *l)
{
	lease_update(l);
	l->entry = rk_lock_entry(l->lock);
	snprintf(l->fence, sizeof l->fence, "%s", rk_lock_condition(l->lock));
}

void
cmd_hold_borrow(struct cmd_hold *h, struct rk_lock *lock)
{
	h->lease.lock = lock;
	if (lock != nullptr)
		note_lock(&h->lease);
}

enum rk_code
cmd_hold_acquire(struct cmd_hold *h, bool no_wait, struct rk_error *err)
{
	struct cmd_lease *l = &h->lease;
	const struct rk_lock_options options = {
		.wait_ms = no_wait ? 0 : time_left_ms(h),
		.ttl_ms = l->is_endless ? RK_LOCK_FOREVER : l->ttl_ms,
		.renew_ms = l->is_kept ? RENEW_KEPT_MS : 0,
		.data = l->data,
		.is_key = true,
		.waiting = on_waiting,
		.user = h};
	enum rk_code rc = RK_FAILED;

	assert(l->lock == nullptr);
	h->is_ending = false;
	if (h->idle_signal == 0) {
		cmd_progress(h->cmd, "waiting for the cluster");
		rc = rk_lock_retake(l->client, l->key, l->replaces, &options,
				    &l->other, &l->lock, err);
	}
	if (!rc)
		note_lock(l);
	if (h->idle_signal != 0)
		return cmd_error(err, RK_FAILED, nullptr, "interrupted");
	if (rc == RK_UNKNOWN)
		snprintf(err->hint, sizeof err->hint,
			 "the command was not run. If the lock was acquired "
			 "anyway, it %s",
			 lease_fate(l));
	return rc;
}

bool
cmd_hold_confirm(struct cmd_hold *h)
{
	struct cmd_lease *l = &h->lease;
	struct rk_error ignored;

	cmd_hold_set_deadline(h, cmd_guard_boot_ms() + RENEW_KEPT_MS);
	return rk_lock_renew(l->client, l->lock, &ignored) != RK_REJECTED;
}

bool
cmd_hold_release(struct cmd_hold *h)
{
	struct cmd_lease *l = &h->lease;
	uint64_t least_ms = cmd_guard_boot_ms() + RELEASE_LEAST_MS, end_ms;
	struct rk_error err;
	enum rk_code rc;

	if (l->lock == nullptr || l->replaces != 0)
		return true;
	lease_update(l);
	end_ms = lease_at_ms(l, 100);
	cmd_hold_set_deadline(h, end_ms > least_ms ? end_ms : least_ms);
	rc = rk_lock_release(l->client, l->lock, &err);
	l->lock = nullptr;
	if (rc && rc != RK_REJECTED && !h->result.is_lost)
		cmd_warn(h->cmd, "%s\n  the lock was not released; it %s",
			 err.text, lease_fate(l));
	return rc != RK_REJECTED;
}

/* ---- running the command ---- */

/* The lock is lost: terminate the command now, with no more than the usual time
 * between SIGTERM and SIGKILL. */
static void
give_up(struct cmd_hold *h)
{
	struct cmd_deadlines usual = lease_deadlines(&h->lease);
	struct cmd_deadlines now = {.kill_ms = cmd_guard_boot_ms() +
					       usual.kill_ms - usual.term_ms};

	if (now.kill_ms > usual.kill_ms)
		now.kill_ms = usual.kill_ms;
	cmd_guard_set_deadlines(&h->guard, now);
}

static void
allow_cleanup(struct cmd_hold *h)
{
	if (h->guard.cleanup != nullptr)
		cmd_cleanup_allow(h->guard.cleanup,
				  lease_at_ms(&h->lease, KILL_PERCENT));
}

/* Pass a renewal or the loss of the lock on to the guard. Returns when to look
 * again. */
static uint64_t
follow_lease(struct cmd_hold *h)
{
	struct cmd_lease *l = &h->lease;
	uint64_t renewed_ms = l->state.renewed_ms;
	bool was_held = l->state.until_ms != 0;

	if (!lease_update(l)) {
		if (was_held)
			give_up(h);
	} else if (l->state.renewed_ms != renewed_ms) {
		allow_cleanup(h);
		cmd_guard_set_deadlines(&h->guard, lease_deadlines(l));
		return lease_at_ms(l, DUE_PERCENT);
	}
	return cmd_guard_boot_ms() + RETRY_MS;
}

/* End the grace if it is over. Returns when to look again: `due_ms` at the
 * latest. */
static uint64_t
follow_grace(struct cmd_hold *h, uint64_t due_ms)
{
	if (h->grace_signal == 0 || h->run_signal != 0)
		return due_ms;
	if (cmd_guard_boot_ms() < h->grace_until_ms)
		return h->grace_until_ms < due_ms ? h->grace_until_ms : due_ms;
	h->run_signal = h->grace_signal;
	cmd_guard_signal(&h->guard, h->grace_signal);
	return due_ms;
}

static void
start_command(const struct cmd_hold *h, struct cmd_deadlines deadlines,
	      const struct cmd_task *task)
{
	struct cmd_task own = {.input = -1};

	if (task != nullptr)
		own = *task;
	snprintf(own.variables[CMD_TASK_VARIABLES - 1], sizeof own.variables[0],
		 FENCE_CLUSTER "=%s", rk_client_cluster(h->lease.client));
	cmd_guard_start(&h->guard, h->lease.fence, deadlines, &own);
}

int
cmd_hold_run(struct cmd_hold *h, const struct cmd_task *task)
{
	struct cmd_lease *l = &h->lease;
	struct cmd_deadlines deadlines = {0, 0}; /* These start nothing. */
	const char *reason = "its lease was not renewed in time";
	const uint64_t began_ms = cmd_guard_boot_ms();
	bool is_killed = false;
	uint64_t due_ms;

	cmd_progress_end();
	if (h->guard.fd < 0) {
		cmd_warn(h->cmd, "the guard was killed, so nothing was run");
		return CMD_STATUS_FAILED;
	}
	h->is_running = true;
	h->run_signal = 0;
	h->result = (struct cmd_result){};
	if (lease_update(l))
		deadlines = lease_deadlines(l);
	allow_cleanup(h);
	start_command(h, deadlines, task);
	due_ms = lease_at_ms(l, DUE_PERCENT);
	while (h->is_running) {
		wait_with(h, due_ms,
			  l->state.until_ms != 0 ? rk_lock_fd(l->lock) : -1);
		cmd_overtime_check(h->cmd, cmd_guard_boot_ms() - began_ms);
		if (!h->is_running)
			break;
		due_ms = follow_grace(h, follow_lease(h));
		if (cmd_guard_boot_ms() >= lease_kill_ms(l, FALLBACK_PERCENT))
			is_killed |= cmd_guard_kill_command(&h->guard);
	}
	lease_update(l);
	h->is_ending = true;
	h->result.is_lost |= is_killed || l->state.is_deleted;
	if (h->result.error != 0 && task == nullptr)
		cmd_warn(h->cmd, "%s: %s", h->guard.command[0],
			 strerror(h->result.error));
	if (!h->result.is_lost)
		return cmd_job_result_status(&h->result);
	/* The worker reports a job that was cancelled. */
	if (l->state.cancelled != 0 && h->guard.fd >= 0)
		return CMD_STATUS_LOST;
	if (h->guard.fd < 0 && !is_killed)
		reason = "the guard was killed";
	else if (l->state.problem[0] != '\0')
		reason = l->state.problem;
	cmd_warn(h->cmd, "the lock was lost, and the command ended: %s",
		 reason);
	return CMD_STATUS_LOST;
}

void
cmd_hold_await_signal(struct cmd_hold *h)
{
	const struct cmd_result *r = &h->result;
	int number = WIFSIGNALED(r->status) ? WTERMSIG(r->status) : 0;

	/* If the lock was lost, that signal was the guard's. */
	if (h->run_signal != 0 || r->is_lost || !is_stop_request(number))
		return;
	if ((r->had_terminal && number != SIGTERM) ||
	    number == h->grace_signal) {
		h->run_signal = number;
		return;
	}
	h->is_ending = false; /* So that the signal ends the wait. */
	if (h->idle_signal == 0)
		cmd_hold_wait(h, cmd_guard_boot_ms() + SIGNAL_DELAY_MS);
	cmd_hold_set_deadline(h, CMD_NEVER);
	h->is_ending = true;
	h->run_signal = h->idle_signal;
}

/* ---- start and exit ---- */

/* Receive signals through a descriptor, except those that the parent has set to
 * be ignored, and those that report a bug in this program. */
static int
open_signals(sigset_t *before)
{
	static const int others[] = {SIGKILL, SIGSTOP, SIGCHLD, SIGPIPE,
				     SIGSEGV, SIGBUS,  SIGFPE,  SIGILL,
				     SIGABRT, SIGTRAP, SIGSYS};
	struct sigaction action;
	sigset_t set;
	size_t i;
	int n;

	sigfillset(&set);
	for (i = 0; i < sizeof others / sizeof others[0]; i++)
		sigdelset(&set, others[i]);
	for (n = 1; n <= SIGRTMAX; n++) {
		if (sigaction(n, nullptr, &action) == 0 &&
		    action.sa_handler == SIG_IGN)
			sigdelset(&set, n);
	}
	sigprocmask(SIG_BLOCK, &set, before);
	return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

/* This runs in the guard, after the program was killed. */
static void
release_orphaned(void *user, const char *fence)
{
	struct cmd_hold *h = user;
	struct rk_client_options options = h->cmd->client;
	const char *equals = strrchr(fence, '=');
	const struct rk_keyed keyed = {
		.key = h->lease.key, .only_if = equals + 1, .reserved = true};
	struct rk_error err;
	rk_index there;

	if (h->lease.is_kept || cmd_cleanup_is_owed(h->guard.cleanup))
		return;
	/* The program may have chosen another key since the guard started. */
	snprintf(h->lease.key, sizeof h->lease.key, "%.*s",
		 (int)(equals - fence), fence);
	options.timeout_ms = h->lease.ttl_ms;
	if (getenv(FENCE_CLUSTER) != nullptr)
		options.cluster = getenv(FENCE_CLUSTER);
	if (cmd_open_client(&options, &h->cmd->tls, &h->lease.client, &err) ==
	    RK_OK)
		(void)!rk_client_key_delete(h->lease.client, &keyed, &there,
					    &err);
}

/* The token that $RAFT_IF has for the key; 0: none. */
static uint64_t
inherited_token(const char *key)
{
	const char *line = getenv("RAFT_IF");
	size_t len = strlen(key);

	while (line != nullptr &&
	       (strncmp(line, key, len) != 0 || line[len] != '=')) {
		line = strchr(line, '\n');
		line += line != nullptr;
	}
	return line != nullptr ? strtoull(line + len + 1, nullptr, 10) : 0;
}

enum rk_code
cmd_hold_check_outer(struct cmd_hold *h, const char *key, const char *name,
		     struct rk_error *err)
{
	const uint64_t token = inherited_token(key);
	struct rk_key_value holder;
	enum rk_code rc;

	if (token == 0)
		return RK_OK;
	cmd_progress(h->cmd, "waiting for the cluster");
	rc = rk_client_key_get(h->lease.client, key, RK_LINEARIZABLE, 0, 0,
			       &holder, err);
	if (rc)
		return rc == RK_ABSENT ? RK_OK : rc;
	/* A token is the index of its entry, or higher in a restored cluster.
	 * So an entry beyond the token belongs to a later holder. */
	if (holder.index <= token)
		cmd_usage(h->cmd,
			  "'%s' would wait for itself: an outer command "
			  "holds this lock",
			  name);
	return RK_OK;
}

void
cmd_hold_choose(struct cmd_hold *h, const char *key)
{
	struct rk_error err;

	assert(h->lease.lock == nullptr);
	if (rk_key_check(key, &err))
		cmd_usage(h->cmd, "%s", err.text);
	memcpy(h->lease.key, key, strlen(key) + 1);
}

static void
init_lease(struct cmd_hold *h, const char *tree, const char *name)
{
	struct cmd_lease *l = &h->lease;
	char key[2 * sizeof l->key];
	char host[HOLDER_HOST_BYTES + 1];

	h->is_borrower = tree == nullptr;
	if (tree != nullptr && name[0] == '@')
		cmd_usage(h->cmd,
			  "'%s' begins with @, which is reserved for "
			  "raftkit's own keys",
			  name);
	if (tree != nullptr) {
		snprintf(key, sizeof key, "%s%s", tree, name);
		cmd_hold_choose(h, key);
	}
	cmd_hold_check_ttl(h->cmd, l->ttl_ms);
	host_name(host);
	holder_format_process(h->holder, host, getpid());
}

void
cmd_hold_open(struct cmd_hold *h, const struct cmd *c, const char *tree,
	      const char *name, char **command)
{
	struct epoll_event any = {.events = EPOLLIN};
	struct rk_error err;

	h->cmd = c;
	h->deadline_ms = CMD_NEVER;
	init_lease(h, tree, name);
	h->guard = (struct cmd_guard){.command = command,
				      .orphaned = release_orphaned,
				      .user = h,
				      .separates_runs = h->is_borrower};
	h->signals = open_signals(&h->guard.mask);
	if (h->lease.after != nullptr)
		h->guard.cleanup = cmd_cleanup_new(
			c, h->lease.after, &h->guard.mask,
			h->lease.ttl_ms * CLEANUP_PERCENT / 100);
	if ((h->lease.after != nullptr && h->guard.cleanup == nullptr) ||
	    !cmd_guard_open(&h->guard)) {
		cmd_error(&err, RK_FAILED, nullptr, "%s", strerror(errno));
		fail(c, &err);
	}
	h->timer = cmd_guard_timer_open();
	h->events = epoll_create1(EPOLL_CLOEXEC);
	epoll_ctl(h->events, EPOLL_CTL_ADD, h->signals, &any);
	epoll_ctl(h->events, EPOLL_CTL_ADD, h->timer, &any);
	epoll_ctl(h->events, EPOLL_CTL_ADD, h->guard.fd, &any);
	reopen_client(h);
}

void
cmd_hold_exit(struct cmd_hold *h, int status)
{
	int number = h->idle_signal;

	if (WIFSIGNALED(h->result.status) && !h->result.is_lost)
		number = WTERMSIG(h->result.status);
	rk_lock_close(h->lease.lock);
	if (h->idle_signal == 0)
		cmd_guard_spare_leftovers(&h->guard);
	cmd_guard_close(&h->guard);
	rk_client_close(h->lease.client);
	status = cmd_finish(h->cmd, status);
	if (number != 0 && status == 128 + number)
		cmd_job_die_from(number);
	exit(status);
}
