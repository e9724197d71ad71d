/* hold.c - get a lock, and keep it while a command runs. */

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "shared/hold.h"
#include "shared/progress.h"

/* ---- leases ---- */

/* A key that belongs to this program while it renews the lease.
 */

/* The longest that the cluster lets a request wait for a change. */
#define WAIT_MS 30000

/* Try once to get the key. RK_REJECTED, with `l->other`: somebody else has it.
 * RK_UNKNOWN: call it again to find out. */
static enum rk_code
cmd_lease_take(struct cmd_lease *l, struct rk_error *err)
{
	struct rk_data data = {l->data, strlen(l->data)};
	struct rk_batch batch = {.entries = &data,
				 .count = 1,
				 .session = l->session,
				 .first_seq = 1};
	struct rk_keyed keyed = {.key = l->key,
				 .only_if = "0",
				 .ttl_ms = l->ttl_ms,
				 .reserved = true};
	struct rk_appended done;
	rk_index there = 0;
	enum rk_code rc;

	assert(l->index == 0);
	if (!l->in_doubt) {
		rk_session_new(l->session);
		l->sent_ms = cmd_boot_ms();
	}
	rc = rk_client_append_keyed(l->client, &batch, &keyed, &done, &there,
				    err);
	/* In a session the same request can be sent again, and has the outcome
	 * of the first one. */
	l->in_doubt = rc == RK_UNKNOWN ||
		      (l->in_doubt && rc != RK_OK && rc != RK_REJECTED);
	l->other = 0;
	if (rc == RK_OK) {
		l->index = done.runs[0].first;
		l->since_ms = l->sent_ms;
	} else if (rc == RK_REJECTED && there != RK_KEY_NO_INDEX) {
		l->other = there;
	}
	return rc;
}

enum rk_code
cmd_lease_wait(struct cmd_lease *l, struct rk_error *err)
{
	struct rk_key_value value = {.index = l->other};
	enum rk_code rc;

	/* An entry whose data were erased still holds the key. */
	do {
		rc = rk_client_key_get(l->client, l->key, RK_LINEARIZABLE,
				       value.index, WAIT_MS, &value, err);
	} while (rc == RK_OK || (rc == RK_ABSENT && value.index != 0));
	return rc == RK_ABSENT ? RK_OK : rc;
}

uint64_t
cmd_lease_due_ms(const struct cmd_lease *l)
{
	return l->since_ms + l->ttl_ms / 4;
}

enum rk_code
cmd_lease_renew(struct cmd_lease *l, struct rk_error *err)
{
	uint64_t now_ms = cmd_boot_ms();
	rk_index there;
	enum rk_code rc;

	rc = rk_client_key_renew(l->client, l->key, l->index, &there, err);
	if (rc == RK_OK)
		l->since_ms = now_ms;
	return rc;
}

/* When a command that needs the key must end. */
static struct cmd_limits
cmd_lease_limits(const struct cmd_lease *l)
{
	return (struct cmd_limits){l->since_ms + l->ttl_ms * 6 / 10,
				   l->since_ms + l->ttl_ms * 9 / 10};
}

/* Give the key back. RK_REJECTED or RK_ABSENT: it was lost before. */
static enum rk_code
cmd_lease_release(struct cmd_lease *l, struct rk_error *err)
{
	char only_if[32];
	struct rk_keyed keyed = {
		.key = l->key, .only_if = only_if, .reserved = true};
	rk_index there;

	snprintf(only_if, sizeof only_if, "%" PRIu64, l->index);
	l->index = 0;
	return rk_client_key_delete(l->client, &keyed, &there, err);
}

/* ---- taking and releasing a lock ---- */

/* A lock that is not released goes by itself. So long it is worth trying. */
#define RELEASE_LEAST_MS 1000

/* The same if the cluster did not even say whether this program has it. */
#define DOUBT_MS 200

enum rk_code
cmd_hold_freshen(struct cmd_hold *h, struct rk_error *err)
{
	struct cmd_lease *l = &h->lease;
	enum rk_code rc = RK_OK;

	while (rc == RK_OK && cmd_boot_ms() >= cmd_lease_due_ms(l))
		rc = cmd_lease_renew(l, err);
	return rc;
}

/* Ask for the lock, and again while it is unknown whether this program has it,
 * as long as the cluster may take for an answer. */
static enum rk_code
ask(struct cmd_hold *h, struct rk_error *err)
{
	uint64_t patience_ms = h->cmd->client.timeout_ms;
	uint64_t end_ms =
		patience_ms > 0 ? cmd_boot_ms() + patience_ms : CMD_NEVER;
	uint64_t limit_ms = h->limit_ms;
	struct rk_error last;
	enum rk_code rc = cmd_lease_take(&h->lease, err);

	while (rc == RK_UNKNOWN && h->number == 0 && !h->is_late &&
	       cmd_boot_ms() < end_ms) {
		cmd_hold_limit(h, end_ms < limit_ms ? end_ms : limit_ms);
		rc = cmd_lease_take(&h->lease, &last);
		/* If this one was interrupted, the first one says more. */
		if (rc == RK_OK || !h->is_late)
			*err = last;
	}
	if (h->limit_ms != limit_ms) {
		cmd_hold_limit(h, limit_ms);
		h->is_late = cmd_boot_ms() >= limit_ms;
	}
	if (rc == RK_UNKNOWN)
		snprintf(err->hint, sizeof err->hint,
			 "the command was not run. If the lock was taken all "
			 "the same, it goes by itself after its lease");
	return rc;
}

enum rk_code
cmd_hold_take(struct cmd_hold *h, bool is_hasty, struct rk_error *err)
{
	struct cmd_lease *l = &h->lease;
	enum rk_code rc;

	h->is_ending = false;
	while (h->number == 0) {
		cmd_progress(h->cmd, "waiting for the cluster");
		rc = ask(h, err);
		if (rc == RK_OK)
			/* The answer may have taken most of its time. */
			rc = cmd_hold_freshen(h, err);
		if (h->number != 0)
			break;
		if (rc == RK_OK || h->is_late)
			return rc;
		if (l->index != 0 && (rc == RK_REJECTED || rc == RK_ABSENT)) {
			l->index = 0; /* The answer came too late. */
			continue;
		}
		if (rc != RK_REJECTED || l->other == 0 || is_hasty)
			return rc;
		cmd_progress(h->cmd, "waiting for the lock");
		rc = cmd_lease_wait(l, err);
		if (rc != RK_OK && h->number == 0)
			return h->is_late ? RK_REJECTED : rc;
	}
	return cmd_error(err, RK_FAILED, NULL, "interrupted");
}

void
cmd_hold_say_other(struct cmd_hold *h)
{
	struct cmd_lease *l = &h->lease;
	struct rk_key_value value;
	struct rk_error ignored;

	if (h->cmd->quiet)
		return;
	cmd_hold_limit(h, cmd_boot_ms() + RELEASE_LEAST_MS);
	if (rk_client_key_get(l->client, l->key, RK_LEADER, 0, 0, &value,
			      &ignored) != RK_OK)
		value = (struct rk_key_value){.data = "another", .len = 7};
	cmd_progress_end();
	fprintf(stderr, "%s: the lock is taken by ", h->cmd->spec->name);
	cmd_print_escaped(stderr, value.data, value.len, isatty(STDERR_FILENO));
	fputc('\n', stderr);
}

bool
cmd_hold_release(struct cmd_hold *h)
{
	struct cmd_lease *l = &h->lease;
	uint64_t now_ms = cmd_boot_ms();
	uint64_t end_ms = l->since_ms + l->ttl_ms;
	uint64_t until_ms = now_ms + RELEASE_LEAST_MS;
	struct rk_error err;
	enum rk_code rc;

	if (l->index == 0 && !l->in_doubt)
		return true;
	if (l->index != 0 && end_ms > until_ms)
		until_ms = end_ms;
	else if (l->index == 0 && h->number == 0)
		until_ms = now_ms + DOUBT_MS;
	cmd_hold_limit(h, until_ms);
	if (l->index == 0 && cmd_lease_take(l, &err) != RK_OK)
		return true;
	rc = cmd_lease_release(l, &err);
	if (rc == RK_REJECTED || rc == RK_ABSENT)
		/* While the lease lasts, only this program deletes the key: so
		 * it was a repetition that was refused. */
		return now_ms < end_ms;
	if (rc != RK_OK && !h->ended.is_lost)
		cmd_warn(h->cmd,
			 "%s\n  the lock was not released; it goes by itself "
			 "after its lease",
			 err.text);
	return true;
}

void
cmd_hold_exit(struct cmd_hold *h, int status)
{
	int number = h->number;
	sigset_t set;

	if (WIFSIGNALED(h->ended.status) && !h->ended.is_lost)
		number = WTERMSIG(h->ended.status);
	cmd_guard_close(&h->guard);
	rk_client_close(h->lease.client);
	status = cmd_finish(h->cmd, status);
	if (number != 0 && status == 128 + number) {
		/* Without a second core file. */
		prctl(PR_SET_DUMPABLE, 0);
		signal(number, SIG_DFL);
		raise(number);
		sigfillset(&set);
		sigprocmask(SIG_UNBLOCK, &set, NULL);
	}
	exit(status);
}

/* ---- running a command, and keeping its lock meanwhile ---- */

/* Between two requests that fail at once. */
#define PAUSE_MS 100

/* Between the same signal to the command and to this program. */
#define BOTH_MS 1000

/* A guard that was stopped itself does not end the command: when so much of the
 * lease's time has passed, this program does. */
static uint64_t
last_ms(const struct cmd_lease *l)
{
	return l->since_ms + l->ttl_ms * 95 / 100;
}

/* The lock is somebody else's: the command has no more than the time that it
 * usually has between the signals. */
static void
give_up(struct cmd_hold *h)
{
	const struct cmd_lease *l = &h->lease;
	struct cmd_limits limits = cmd_lease_limits(l);
	uint64_t kill_ms = cmd_boot_ms() + l->ttl_ms * 3 / 10;

	h->lease.index = 0;
	limits.term_ms = 0;
	if (limits.kill_ms > kill_ms)
		limits.kill_ms = kill_ms;
	cmd_guard_limit(&h->guard, limits);
}

/* Renew the lease; returns when to do so again. */
static uint64_t
renew(struct cmd_hold *h, struct rk_error *why)
{
	struct cmd_lease *l = &h->lease;
	struct rk_error err;
	enum rk_code rc;

	cmd_hold_limit(h, last_ms(l));
	rc = cmd_lease_renew(l, &err);
	if (rc == RK_OK) {
		cmd_guard_limit(&h->guard, cmd_lease_limits(l));
		return cmd_lease_due_ms(l);
	}
	if (!h->is_running || h->is_late)
		return last_ms(l);
	*why = err;
	if (rc != RK_REJECTED && rc != RK_ABSENT)
		return cmd_boot_ms() + PAUSE_MS;
	cmd_error(why, rc, NULL, "its entry was deleted");
	give_up(h);
	return last_ms(l);
}

int
cmd_hold_run(struct cmd_hold *h, const struct cmd_task *task)
{
	struct cmd_lease *l = &h->lease;
	struct rk_error why = {.text = "its lease was not renewed in time"};
	/* The first time at once: so the client knows the other members when
	 * its own one fails. But not for each of many short tasks. */
	uint64_t due_ms = task != NULL ? cmd_lease_due_ms(l) : 0;
	bool is_killed = false;
	int status;

	cmd_progress_end();
	if (h->guard.fd < 0) {
		cmd_warn(h->cmd, "the guard was killed, so nothing was run");
		return CMD_STATUS_FAILED;
	}
	h->is_running = true;
	h->told = 0;
	h->ended = (struct cmd_ended){.status = 0};
	cmd_guard_start(&h->guard, l->index, cmd_lease_limits(l), task);
	while (h->is_running) {
		cmd_hold_wait(h, due_ms);
		if (!h->is_running)
			break;
		if (cmd_boot_ms() < last_ms(l)) {
			due_ms = renew(h, &why);
			continue;
		}
		cmd_guard_kill(&h->guard);
		is_killed = true;
		due_ms = cmd_boot_ms() + PAUSE_MS;
	}
	h->ended.is_lost |= is_killed;
	h->is_ending = true;
	status = h->ended.status;
	if (h->ended.error != 0 && task == NULL)
		cmd_warn(h->cmd, "%s: %s", h->guarded.command[0],
			 strerror(h->ended.error));
	if (!h->ended.is_lost)
		return WIFSIGNALED(status) ? 128 + WTERMSIG(status)
					   : WEXITSTATUS(status);
	cmd_warn(h->cmd, "the lock was lost, and the command ended: %s",
		 why.text);
	return CMD_STATUS_LOST;
}

/* Whether the signal means that the host shuts down, or somebody there no
 * longer wants the command. */
static bool
cmd_hold_is_request(int number)
{
	return number == SIGTERM || number == SIGINT || number == SIGHUP ||
	       number == SIGQUIT;
}

void
cmd_hold_await_signal(struct cmd_hold *h)
{
	const struct cmd_ended *e = &h->ended;
	int number = WIFSIGNALED(e->status) ? WTERMSIG(e->status) : 0;

	/* If the lock was lost, that signal was the guard's. */
	if (h->told != 0 || e->is_lost || !cmd_hold_is_request(number))
		return;
	if (e->had_terminal && number != SIGTERM) {
		h->told = number;
		return;
	}
	h->is_ending = false; /* So the signal ends the pause. */
	if (h->number == 0)
		cmd_hold_wait(h, cmd_boot_ms() + BOTH_MS);
	cmd_hold_limit(h, CMD_NEVER);
	h->is_ending = true;
	h->told = h->number;
}

/* What the cluster allows. */
#define TTL_LEAST_MS 3000
#define TTL_MOST_MS  3600000

/* ---- what may happen ---- */

static void
take_signal(struct cmd_hold *h, int number)
{
	switch (number) {
	case SIGTSTP:
		/* A command would lose its lock. */
		if (!h->is_running && h->lease.index == 0)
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
		if (!h->is_running) {
			h->number = number;
			break;
		}
		if (cmd_hold_is_request(number))
			h->told = number;
		cmd_guard_signal(&h->guard, number);
	}
}

/* Handle all that has happened. Whether somebody waits for it. */
static bool
handle(struct cmd_hold *h)
{
	bool was_running = h->is_running;
	struct signalfd_siginfo info;
	int number = h->number;
	uint64_t count;

	if (h->guard.fd >= 0 && cmd_guard_take(&h->guard, &h->ended))
		h->is_running = false;
	while (read(h->signals, &info, sizeof info) == sizeof info)
		take_signal(h, (int)info.ssi_signo);
	if (read(h->timer, &count, sizeof count) == sizeof count)
		h->is_late = true;
	/* Who ends a service sends a signal to all of its processes, so the
	 * command may end before this one comes. */
	if (h->is_ending && number == 0)
		number = h->number;
	return h->is_late || h->is_running != was_running ||
	       h->number != number;
}

static enum rk_watch
on_event(void *user)
{
	struct cmd_hold *h = user;

	if (!handle(h))
		return RK_WATCH_ON;
	h->is_cancelled = true;
	return RK_WATCH_CANCEL;
}

_Noreturn static void
fail(const struct cmd *c, const struct rk_error *err)
{
	cmd_fail(c, err);
	exit(c->spec->failure);
}

/* A client of which a call was cancelled cannot be used any more. */
static void
connect_anew(struct cmd_hold *h)
{
	struct rk_error err;

	rk_client_close(h->lease.client);
	h->lease.client = NULL;
	if (cmd_open_client(&h->cmd->client, &h->cmd->tls, &h->lease.client,
			    &err) != RK_OK)
		fail(h->cmd, &err);
	rk_client_watch(h->lease.client, h->events, on_event, h);
	h->is_cancelled = false;
}

void
cmd_hold_limit(struct cmd_hold *h, uint64_t until_ms)
{
	struct itimerspec when = {.it_value = {.tv_nsec = 1}};

	when.it_value.tv_sec = (time_t)(until_ms / 1000);
	when.it_value.tv_nsec += (long)(until_ms % 1000) * 1000000;
	if (until_ms == CMD_NEVER)
		when.it_value = (struct timespec){0, 0};
	if (h->is_cancelled)
		connect_anew(h);
	h->is_late = false;
	h->limit_ms = until_ms;
	timerfd_settime(h->timer, TFD_TIMER_ABSTIME, &when, NULL);
}

void
cmd_hold_wait(struct cmd_hold *h, uint64_t until_ms)
{
	struct pollfd events = {h->events, POLLIN, 0};

	cmd_hold_limit(h, until_ms);
	do {
		poll(&events, 1, -1);
	} while (!handle(h));
}

/* ---- begin ---- */

/* All signals go through a descriptor, but for those that the caller has had
 * ignored, and those of a mistake in the program. */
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
		if (sigaction(n, NULL, &action) == 0 &&
		    action.sa_handler == SIG_IGN)
			sigdelset(&set, n);
	}
	sigprocmask(SIG_BLOCK, &set, before);
	return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

/* In the guard, if the program was killed. */
static void
release_for(void *user, rk_index index)
{
	struct cmd_hold *h = user;
	struct rk_client_options options = h->cmd->client;
	struct rk_error err;

	options.timeout_ms = h->lease.ttl_ms;
	h->lease.index = index;
	if (cmd_open_client(&options, &h->cmd->tls, &h->lease.client, &err) ==
	    RK_OK)
		(void)!cmd_lease_release(&h->lease, &err);
}

/* Whether this program runs in a command that has the key already. */
static bool
is_ours(const char *key)
{
	const char *line = getenv("RAFT_IF");
	size_t len = strlen(key);

	while (line != NULL &&
	       (strncmp(line, key, len) != 0 || line[len] != '=')) {
		line = strchr(line, '\n');
		line += line != NULL;
	}
	return line != NULL;
}

static void
name_key(struct cmd_hold *h, const char *tree, const char *name)
{
	struct cmd_lease *l = &h->lease;
	char key[2 * sizeof l->key];
	char host[64] = "";
	struct rk_error err;

	if (name[0] == '@')
		cmd_usage(h->cmd,
			  "'%s' begins with @, as only keys of "
			  "raftkit's own do",
			  name);
	snprintf(key, sizeof key, "%s%s", tree, name);
	if (rk_key_check(key, &err) != RK_OK)
		cmd_usage(h->cmd, "%s", err.text);
	if (is_ours(key))
		cmd_usage(h->cmd,
			  "'%s' would wait for itself: it runs in a "
			  "command that has this lock",
			  name);
	memcpy(l->key, key, sizeof l->key);
	if (l->ttl_ms < TTL_LEAST_MS || l->ttl_ms > TTL_MOST_MS)
		cmd_usage(h->cmd, "--ttl is not between 3s and 1h");
	gethostname(host, sizeof host - 1);
	snprintf(h->holder, sizeof h->holder, "%s %d", host, (int)getpid());
	if (l->data == NULL)
		l->data = h->holder;
}

void
cmd_hold_open(struct cmd_hold *h, const struct cmd *c, const char *tree,
	      const char *name, char **command)
{
	struct epoll_event any = {.events = EPOLLIN};
	struct rk_error err;

	h->cmd = c;
	h->limit_ms = CMD_NEVER;
	name_key(h, tree, name);
	h->guarded = (struct cmd_guarded){.command = command,
					  .key = h->lease.key,
					  .orphaned = release_for,
					  .user = h};
	h->signals = open_signals(&h->guarded.signals);
	if (!cmd_guard_open(&h->guard, &h->guarded)) {
		cmd_error(&err, RK_FAILED, NULL, "%s", strerror(errno));
		fail(c, &err);
	}
	h->timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
	h->events = epoll_create1(EPOLL_CLOEXEC);
	epoll_ctl(h->events, EPOLL_CTL_ADD, h->signals, &any);
	epoll_ctl(h->events, EPOLL_CTL_ADD, h->timer, &any);
	epoll_ctl(h->events, EPOLL_CTL_ADD, h->guard.fd, &any);
	connect_anew(h);
}
