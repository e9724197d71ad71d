/* serve.c - a member that owns its process: signals control it, its trace goes
 * to standard error, and it reports to the service manager. */

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "member/certs/cert_reload.h"
#include "member/cluster/standing.h"
#include "member/server/notify.h"
#include "member/server/reactor.h"
#include "member/settings/settings_changed.h"
#include "member/snapshots/installs.h"
#include "member/snapshots/snapshots.h"
#include "member/snapshots/transfers.h"

/* Time between two requests to the service manager for more time. */
#define MORE_TIME_MS 5000

/* Time until a message that the service manager must get is sent again. */
#define AGAIN_MS 100

/* Time between two reports to a program that shows the status on a terminal. */
#define SHOW_MS 1000

/* How long a message waits for a slow reader. This is half of the default
 * heartbeat interval, so the other members do not notice. */
#define TRACE_WAIT_MS 50

struct service {
	struct reactor reactor; /* Must be first. Its orders are signals. */
	struct settings_lines *file; /* As it was at the start; or null. */
	struct trace trace;
	sigset_t old_mask;
	/* For the service manager's watchdog; 0: none. */
	uint64_t watchdog_every_ms;
	uint64_t watchdog_ms; /* When to notify the watchdog next. */
	uint64_t ready_ms;    /* When to send READY=1 again; 0: never. */
	/* When to report progress next; 0: there is no terminal. */
	uint64_t show_ms;
	bool is_busy;      /* The last report was of a long operation. */
	bool is_early;     /* See struct server_start. */
	bool awaits_clock; /* It has said so. */
};

/* ---- signals ---- */

/* The signals that the reactor reads. */
static void
signals_fill(sigset_t *set)
{
	sigemptyset(set);
	sigaddset(set, SIGTERM);
	sigaddset(set, SIGINT);
	sigaddset(set, SIGHUP);
	sigaddset(set, SIGUSR1);
}

/* Block the signals of signals_fill(), and SIGPIPE. Call this before any thread
 * is made, so that all threads block them. */
static void
signals_block(sigset_t *old_mask)
{
	sigset_t set;

	signals_fill(&set);
	sigaddset(&set, SIGPIPE);
	pthread_sigmask(SIG_BLOCK, &set, old_mask);
}

/* Block only SIGPIPE and the signals in `old_mask`: the reader of the trace may
 * have gone, and the member must still end in order. */
static void
signals_unblock(const sigset_t *old_mask)
{
	sigset_t set = *old_mask;

	sigaddset(&set, SIGPIPE);
	pthread_sigmask(SIG_SETMASK, &set, nullptr);
}

/* Discard a pending SIGPIPE, and restore `old_mask`. */
static void
signals_restore(const sigset_t *old_mask)
{
	const struct timespec at_once = {};
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGPIPE);
	(void)sigtimedwait(&set, nullptr, &at_once);
	pthread_sigmask(SIG_SETMASK, old_mask, nullptr);
}

static void
take_signals(struct reactor *r)
{
	const struct service *s = (const struct service *)r;
	struct signalfd_siginfo info;
	struct node *n = r->node;
	bool reloads = false;
	struct rk_error traced;

	while (read(r->order_fd, &info, sizeof info) == (ssize_t)sizeof info) {
		if (info.ssi_signo == SIGUSR1) {
			if (n->repair == nullptr)
				snapshot_wanted(n);
		} else if (info.ssi_signo == SIGHUP) {
			reloads = true;
		} else {
			if (r->stop_ms == 0)
				notify_send("STOPPING=1\nSTATUS=Stopping");
			reactor_stop(r);
		}
	}
	/* Once a pass: the next signal may come before this has ended. */
	if (reloads) {
		cert_reload_now(n, &traced);
		cert_renewal_check_soon(n); /* It may expire sooner. */
		settings_lines_warn(s->file, &s->trace);
	}
}

static enum rk_code
signals_open(int *fd, struct rk_error *err)
{
	sigset_t set;

	signals_fill(&set);
	*fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	return *fd >= 0 ? RK_OK
			: error_set(err, RK_FAILED, "open descriptors: %s",
				    strerror(errno));
}

/* ---- progress of long operations ---- */

#define MB 1000000

/* Whether the trace goes to a terminal. There a program may show, in a line
 * that it erases, the status for the service manager: see notify.h. */
static bool
has_terminal(void)
{
	const char *term = getenv("TERM");

	return isatty(STDERR_FILENO) && term != nullptr && *term != '\0' &&
	       strcmp(term, "dumb") != 0;
}

/* Describe the current long operation, such as `Receiving a snapshot: 12 of 300
 * MB`. False if there is none. */
static bool
describe_progress(const struct node *n, char *text, size_t size)
{
	const struct addresses *a = &n->addresses;
	uint64_t offset, bytes;
	size_t i;

	if (install_progress(n, &offset, &bytes)) {
		snprintf(text, size,
			 offset < bytes ? "Receiving a snapshot: %" PRIu64
					  " of %" PRIu64 " MB"
					: "Checking a received snapshot",
			 offset / MB, bytes / MB);
		return true;
	}
	if (standing_of(n) == STANDING_JOINING) {
		snprintf(text, size, "Waiting to be added to the cluster");
		return true;
	}
	for (i = 0; i < a->count; i++) {
		if (!transfers_progress(n, a->members[i].id, &offset, &bytes))
			continue;
		snprintf(text, size,
			 "Sending member %" PRIu64 " a snapshot: %" PRIu64
			 " of %" PRIu64 " MB",
			 a->members[i].id, offset / MB, bytes / MB);
		return true;
	}
	return false;
}

/* ---- the service manager ---- */

/* The private field is for raft-node, which shows the status until then. */
static bool
notify_serving(const struct node *n, const char *before)
{
	return notify_send("%sX_RAFTKIT_SERVING=1\nSTATUS=Serving at %s",
			   before, node_show_url(n, n->url).text);
}

/* Without this message, the service manager ends the member after a while. */
static void
notify_ready(struct service *s)
{
	const struct reactor *r = &s->reactor;

	s->ready_ms = 0;
	if (r->stop_ms == 0 && !notify_serving(r->node, "READY=1\n"))
		s->ready_ms = r->node->now_ms + AGAIN_MS;
}

/* Notify the watchdog: if the loop hangs, the service manager restarts the
 * member. */
static void
ping_watchdog(struct service *s)
{
	uint64_t now = s->reactor.node->now_ms;

	if (s->watchdog_every_ms == 0 || now < s->watchdog_ms)
		return;
	s->watchdog_ms = now + s->watchdog_every_ms;
	if (!notify_send("WATCHDOG=1"))
		s->watchdog_ms = deadline_min(s->watchdog_ms, now + AGAIN_MS);
}

static void
show_progress(struct service *s)
{
	const struct node *n = s->reactor.node;
	char text[128];
	bool was_busy = s->is_busy;

	if (s->show_ms == 0 || n->now_ms < s->show_ms)
		return;
	s->show_ms = n->now_ms + SHOW_MS;
	s->is_busy = describe_progress(n, text, sizeof text);
	if (s->is_busy)
		notify_send("STATUS=%s", text);
	else if (was_busy)
		notify_serving(n, "");
}

/* Milliseconds until a message is due; -1: never. */
static int
notify_timeout_ms(const struct service *s)
{
	uint64_t now = s->reactor.node->now_ms;
	uint64_t due_ms = s->ready_ms;

	if (s->watchdog_every_ms != 0) {
		if (s->watchdog_ms <= now)
			return 0;
		due_ms = deadline_min(due_ms, s->watchdog_ms);
	}
	if (due_ms == 0)
		return -1;
	return due_ms <= now ? 0 : (int)(due_ms - now);
}

/* ---- running ---- */

/* Run the member once. `*again`: see reactor_restarts(). */
static enum rk_code
serve_once(struct service *s, bool *again, struct rk_error *err)
{
	struct reactor *r = &s->reactor;
	struct more_time *more = notify_more_time_begin(
		r->start.member->dir, s->trace.erases ? SHOW_MS : MORE_TIME_MS);
	enum rk_code rc = reactor_open(r, err);

	notify_more_time_end(more);
	more = nullptr;
	*again = false;
	if (!rc) {
		notify_ready(s);
		reactor_announce(r);
		s->show_ms = s->trace.erases && r->node->repair == nullptr
				     ? clock_now_ms()
				     : 0;
		while (reactor_pass(r, notify_timeout_ms(s))) {
			if (s->ready_ms != 0 && r->node->now_ms >= s->ready_ms)
				notify_ready(s);
			ping_watchdog(s);
			show_progress(s);
			trace_report_dropped(&s->trace);
		}
		*again = reactor_restarts(r);
		if (r->stop_ms == 0 && !*again)
			notify_send("STOPPING=1\nSTATUS=Stopping");
		more = notify_more_time_begin(nullptr, MORE_TIME_MS);
		/* Closing waits for the disk, which may hang. From here on,
		 * another signal ends the process at once. */
		if (!*again)
			signals_unblock(&s->old_mask);
		rc = reactor_finish(r, err);
	}
	reactor_close(r);
	notify_more_time_end(more);
	notify_send("STATUS=%s", rc ? err->text : "Stopped");
	return rc;
}

/* If the start has failed only because the certificate is not valid yet, wait a
 * second. Returns whether to try again; a signal to stop clears `*rc`. */
static bool
await_clock(struct service *s, enum rk_code *rc, const struct rk_error *err)
{
	struct pollfd order = {.fd = s->reactor.order_fd, .events = POLLIN};
	struct signalfd_siginfo info;

	if (*rc != RK_FAILED || !s->is_early)
		return false;
	s->is_early = false;
	if (!s->awaits_clock)
		trace_line(&s->trace, TRACE_WARNING, "%s; %s. Waiting",
			   err->text, err->hint);
	s->awaits_clock = true;
	if (poll(&order, 1, 1000) > 0 &&
	    read(order.fd, &info, sizeof info) == (ssize_t)sizeof info &&
	    info.ssi_signo != SIGHUP && info.ssi_signo != SIGUSR1)
		*rc = RK_OK;
	return *rc != RK_OK;
}

static enum rk_code
serve(const struct rk_member *member, bool new_cluster,
      const struct rk_machine *machine, struct rk_error *err)
{
	struct service s = {
		.reactor = {.start = {.member = member,
				      .new_cluster = new_cluster,
				      .machine = machine,
				      .trace = &s.trace,
				      .is_early = &s.is_early,
				      .raises_limits = true},
			    .order_fd = -1,
			    .take_orders = take_signals},
		.trace = {.fd = STDERR_FILENO,
			  .level = member->verbose ? TRACE_DEBUG : TRACE_INFO,
			  .name = member->program != nullptr ? member->program
							     : "raft-node",
			  .erases = has_terminal(),
			  .wait_ms = TRACE_WAIT_MS},
		.file = settings_lines_new(member->settings),
		.watchdog_every_ms = notify_watchdog_ms(),
	};
	struct rk_error own; /* A new member lacks most files. */
	bool again = true;
	enum rk_code rc;

	signals_block(&s.old_mask);
	rc = reactor_init(&s.reactor, &own);
	if (!rc)
		rc = signals_open(&s.reactor.order_fd, &own);
	if (rc) {
		notify_send("STATUS=%s", own.text);
	} else {
		while (again || await_clock(&s, &rc, &own))
			rc = serve_once(&s, &again, &own);
		close(s.reactor.order_fd);
	}
	reactor_announce(&s.reactor);
	signals_restore(&s.old_mask);
	settings_lines_free(s.file);
	if (rc)
		*err = own;
	return rc;
}

enum rk_code
rk_serve(const struct rk_member *member, struct rk_error *err)
{
	return serve(member, false, nullptr, err);
}

enum rk_code
rk_serve_new_cluster(const struct rk_member *member, struct rk_error *err)
{
	return serve(member, true, nullptr, err);
}

enum rk_code
rk_serve_machine(const struct rk_member *member,
		 const struct rk_machine *machine, struct rk_error *err)
{
	return serve(member, false, machine, err);
}

enum rk_code
rk_serve_machine_new_cluster(const struct rk_member *member,
			     const struct rk_machine *machine,
			     struct rk_error *err)
{
	return serve(member, true, machine, err);
}
