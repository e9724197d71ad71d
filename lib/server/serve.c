/* serve.c - the reactor: the loop that runs a member.
 *
 * The loop waits for requests (inbound), answers from other members
 * (outbound), results of the writer and the janitor, and signals. All code in
 * node/ and in the directories that use it runs on this thread. */

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

#include "api/append.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "base/poller.h"
#include "members/peers.h"
#include "members/repair.h"
#include "members/standing.h"
#include "node/disk.h"
#include "node/node.h"
#include "server/notify.h"
#include "server/secure.h"
#include "server/server.h"
#include "snapshots/installs.h"
#include "snapshots/snapshots.h"
#include "snapshots/transfers.h"

/* How long a stop may take: to hand over leadership and to write to the
 * disk. */
#define STOP_MS 3000

/* Time between two requests to the service manager for more time. */
#define MORE_TIME_MS 5000

/* The same for a program that shows the status on a terminal. */
#define SHOW_MS 1000

struct reactor {
	struct node *node;
	struct trace trace;
	int poller;
	int event_fd;
	int signal_fd;
	uint64_t stop_ms; /* When to end at the latest; 0: not stopping. */
	bool stop_now;
	/* For the service manager's watchdog; 0: none. */
	uint64_t watchdog_every_ms;
	uint64_t watchdog_ms; /* When to notify the watchdog next. */
	/* When to report progress next; 0: there is no terminal. */
	uint64_t show_ms;
	bool is_busy; /* The last report was of a long operation. */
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

/* Block them, and SIGPIPE. Call this before any thread is made, so that all
 * threads block them. */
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
	pthread_sigmask(SIG_SETMASK, &set, NULL);
}

/* Discard a pending SIGPIPE, and restore `old_mask`. */
static void
signals_restore(const sigset_t *old_mask)
{
	const struct timespec at_once = {.tv_sec = 0};
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGPIPE);
	(void)sigtimedwait(&set, NULL, &at_once);
	pthread_sigmask(SIG_SETMASK, old_mask, NULL);
}

/* ---- progress of long operations ---- */

#define MB 1000000

/* Whether the trace goes to a terminal. There a program may show, in a line
 * that it erases, the status for the service manager: see notify.h. */
static bool
has_terminal(void)
{
	const char *term = getenv("TERM");

	return isatty(STDERR_FILENO) && term != NULL && *term != '\0' &&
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
	if (members_standing(n) == STANDING_JOINING) {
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

/* ---- descriptors ---- */

static enum rk_code
watch(struct reactor *r, int fd, struct rk_error *err)
{
	if (!poller_add(r->poller, fd, POLLER_IN, (uint64_t)fd))
		return error_set(err, RK_FAILED, "watch a descriptor: %s",
				 strerror(errno));
	return RK_OK;
}

static enum rk_code
open_descriptors(struct reactor *r, struct rk_error *err)
{
	sigset_t set;

	signals_fill(&set);
	r->poller = poller_open();
	r->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	r->signal_fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (r->poller < 0 || r->event_fd < 0 || r->signal_fd < 0)
		return error_set(err, RK_FAILED, "open descriptors: %s",
				 strerror(errno));
	if (watch(r, r->event_fd, err) || watch(r, r->signal_fd, err))
		return err->code;
	return RK_OK;
}

static void
close_descriptors(struct reactor *r)
{
	if (r->poller >= 0)
		close(r->poller);
	if (r->event_fd >= 0)
		close(r->event_fd);
	if (r->signal_fd >= 0)
		close(r->signal_fd);
}

/* ---- startup ---- */

static void
notify_serving(const struct node *n, const char *before)
{
	notify_send("%sSTATUS=Serving at %s%s", before,
		    n->trust != NULL ? "https" : "http",
		    n->url + strlen("http"));
}

/* Write one line to --ready-fd, for the program that started this member. */
static void
notify_ready(const struct reactor *r, int fd)
{
	char line[LIMIT_URL_BYTES + 16];
	int len = snprintf(line, sizeof line, "ready %s\n", r->node->url);
	ssize_t n;

	notify_serving(r->node, "READY=1\n");
	if (fd < 0)
		return;
	n = write(fd, line, (size_t)len);
	/* Ignore errors: that program may have ended, but the member keeps
	 * running. */
	(void)n;
	close(fd);
}

/* ---- the loop ---- */

static void
begin_stop(struct reactor *r)
{
	struct event ev = {.type = EVENT_TRANSFER};
	struct node *n = r->node;

	if (r->stop_ms != 0) {
		r->stop_now = true; /* The second signal. */
		return;
	}
	trace_line(&r->trace, TRACE_INFO, "stopping");
	notify_send("STOPPING=1\nSTATUS=Stopping");
	r->stop_ms = n->now_ms + STOP_MS;
	n->ending.is_stopping = true;
	/* Do not wait for more entries to send with these. */
	append_propose(n);
	ev.as.transfer_to = space_successor(n);
	if (node_is_leader(n))
		node_step(n, &ev, NULL);
}

static void
handle_signals(struct reactor *r)
{
	struct signalfd_siginfo info;

	while (read(r->signal_fd, &info, sizeof info) == (ssize_t)sizeof info) {
		if (info.ssi_signo == SIGUSR1)
			snapshot_wanted(r->node);
		else if (info.ssi_signo == SIGHUP) {
			secure_reload(r->node);
			r->node->renew_ms = 0; /* It may expire sooner. */
		} else
			begin_stop(r);
	}
}

static uint64_t
shorter(uint64_t timeout_us, int other_ms)
{
	uint64_t other_us = (uint64_t)other_ms * 1000;

	return other_ms < 0 || other_us > timeout_us ? timeout_us : other_us;
}

/* Wait until a descriptor is ready or the next timer is due. */
static int
wait_for_work(struct reactor *r, struct poller_event *ready, int most)
{
	struct node *n = r->node;
	uint64_t us;

	us = shorter(server_timeout_us(n), inbound_timeout_ms(n->in));
	us = shorter(us, outbound_timeout_ms(n->out));
	if (r->watchdog_every_ms != 0)
		us = shorter(us, r->watchdog_ms <= n->now_ms
					 ? 0
					 : (int)(r->watchdog_ms - n->now_ms));
	return poller_wait(r->poller, ready, most, us);
}

static bool
is_handing_over(const struct node *n)
{
	struct core_status status;

	if (!node_is_leader(n))
		return false;
	core_status(n->core, &status);
	return status.transferring && contact_has_voter(n);
}

static bool
should_exit(const struct reactor *r)
{
	const struct node *n = r->node;

	if (n->ending.fatal.code || r->stop_now)
		return true;
	if (r->stop_ms == 0)
		return false;
	/* End when leadership is handed over, or no member can take it, and all
	 * data are on disk; or when the time is up. */
	return n->now_ms >= r->stop_ms ||
	       (!is_handing_over(n) && n->disk.durable == n->disk.seq);
}

/* Notify the watchdog: if the loop hangs, the service manager restarts the
 * member. */
static void
ping_watchdog(struct reactor *r)
{
	uint64_t now = r->node->now_ms;

	if (r->watchdog_every_ms == 0 || now < r->watchdog_ms)
		return;
	r->watchdog_ms = now + r->watchdog_every_ms;
	notify_send("WATCHDOG=1");
}

static void
show_progress(struct reactor *r)
{
	const struct node *n = r->node;
	char text[128];
	bool was_busy = r->is_busy;

	if (r->show_ms == 0 || n->now_ms < r->show_ms)
		return;
	r->show_ms = n->now_ms + SHOW_MS;
	r->is_busy = describe_progress(n, text, sizeof text);
	if (r->is_busy)
		notify_send("STATUS=%s", text);
	else if (was_busy)
		notify_serving(n, "");
}

static bool
is_ready(const struct poller_event *ready, int count, int fd)
{
	int i;

	for (i = 0; i < count; i++) {
		if (ready[i].tag == (uint64_t)fd)
			return true;
	}
	return false;
}

/* Call only the parts that have something to do. Each call costs some system
 * calls, and a single request takes about four passes. */
static void
run_ready(struct reactor *r, const struct poller_event *ready, int count)
{
	struct node *n = r->node;
	eventfd_t ignored;

	if (is_ready(ready, count, r->signal_fd))
		handle_signals(r);
	/* Reset the counter before looking for results, so that none is missed.
	 */
	if (is_ready(ready, count, r->event_fd) &&
	    !eventfd_read(r->event_fd, &ignored))
		server_collect(n);
	if (is_ready(ready, count, inbound_fd(n->in)) ||
	    inbound_timeout_ms(n->in) == 0)
		inbound_run(n->in);
	if (is_ready(ready, count, outbound_fd(n->out)) ||
	    outbound_timeout_ms(n->out) == 0)
		outbound_run(n->out);
}

static void
loop(struct reactor *r)
{
	struct node *n = r->node;
	struct poller_event ready[8];
	int count;

	while (!should_exit(r)) {
		count = wait_for_work(r, ready, LEN(ready));
		if (count < 0)
			continue; /* A signal, or a debugger. */
		server_begin(n);
		run_ready(r, ready, count);
		server_end(n);
		inbound_flush(n->in);
		ping_watchdog(r);
		show_progress(r);
	}
}

/* The loop of a member that has no core yet. It ends when the log is repaired,
 * or at a signal that stops the member. */
static void
repair_loop(struct reactor *r)
{
	struct node *n = r->node;
	struct signalfd_siginfo info;
	struct poller_event ready[8];
	uint64_t us;

	while (!r->stop_now && !repair_tick(n)) {
		us = shorter(REPAIR_TICK_MS * 1000, inbound_timeout_ms(n->in));
		us = shorter(us, outbound_timeout_ms(n->out));
		(void)poller_wait(r->poller, ready, LEN(ready), us);
		while (read(r->signal_fd, &info, sizeof info) > 0) {
			if (info.ssi_signo == SIGHUP)
				secure_reload(n);
			else if (info.ssi_signo != SIGUSR1)
				r->stop_now = true;
		}
		inbound_run(n->in);
		outbound_run(n->out);
		ping_watchdog(r);
	}
}

/* Check that --ready-fd is open. If not, a descriptor that is opened later
 * would get this number, and then be written to and closed. */
static enum rk_code
check_ready_fd(int fd, struct rk_error *err)
{
	if (fd < 0 || fcntl(fd, F_GETFD) >= 0)
		return RK_OK;
	error_set(err, RK_USAGE, "--ready-fd=%d: it is not open", fd);
	return error_hint(err, "in a shell: raft-node ... %d>FILE", fd);
}

/* Check the arguments of a program that embeds a member. */
static enum rk_code
check_call(const struct rk_member *member, const struct rk_machine *machine,
	   struct rk_error *err)
{
	if (member->dir == NULL || *member->dir == '\0')
		return error_set(err, RK_USAGE, "a member needs a directory");
	if (member->id == 0 || member->id > LIMIT_NUMBER)
		return error_set(err, RK_USAGE,
				 "a member's id is a number from 1 to %" PRIu64,
				 LIMIT_NUMBER);
	if (machine != NULL &&
	    (machine->begin == NULL || machine->apply == NULL))
		return error_set(err, RK_USAGE,
				 "a machine needs `begin' and `apply'");
	return check_ready_fd(member->ready_fd, err);
}

/* Run the member once. `*again`: it has repaired its log, or has found damage
 * that a start repairs. */
static enum rk_code
serve_once(const struct rk_member *member, bool new_cluster,
	   const struct rk_machine *machine, const sigset_t *old_mask,
	   bool *again, struct rk_error *err)
{
	struct reactor r = {
		.poller = -1,
		.event_fd = -1,
		.signal_fd = -1,
		.watchdog_every_ms = notify_watchdog_ms(),
		.trace = {.fd = STDERR_FILENO,
			  .level = member->verbose ? TRACE_DEBUG : TRACE_INFO,
			  .name = member->program != NULL ? member->program
							  : "raft-node",
			  .erases = has_terminal()},
	};
	struct server_start start = {
		.member = member,
		.new_cluster = new_cluster,
		.machine = machine,
		.trace = &r.trace,
	};
	struct more_time *more = NULL;
	enum rk_code rc;

	*again = false;
	rc = check_call(member, machine, err);
	if (!rc)
		rc = open_descriptors(&r, err);
	start.event_fd = r.event_fd;
	if (!rc) {
		more = more_time_begin(member->dir,
				       r.trace.erases ? SHOW_MS : MORE_TIME_MS);
		rc = server_open(&start, &r.node, err);
	}
	if (!rc)
		rc = listen_open(r.node, member, err);
	if (!rc)
		rc = watch(&r, inbound_fd(r.node->in), err);
	if (!rc)
		rc = watch(&r, outbound_fd(r.node->out), err);
	more_time_end(more);
	more = NULL;
	if (!rc)
		notify_ready(&r, member->ready_fd);
	if (!rc && r.node->repair != NULL) {
		repair_loop(&r);
		*err = r.node->ending.fatal;
		rc = err->code;
		*again = !rc && !r.stop_now;
	} else if (!rc) {
		r.show_ms = r.trace.erases ? clock_now_ms() : 0;
		loop(&r);
		*again = r.node->ending.is_repairable && r.stop_ms == 0;
		if (r.stop_ms == 0 && !*again)
			notify_send("STOPPING=1\nSTATUS=Stopping");
		more = more_time_begin(NULL, MORE_TIME_MS);
		server_stop(r.node);
		inbound_run(r.node->in);
		/* Closing waits for the disk, which may hang. From here on,
		 * another signal ends the process at once. */
		if (!*again)
			signals_unblock(old_mask);
		rc = r.node->ending.fatal.code;
		if (rc) {
			*err = r.node->ending.fatal;
			if (*again)
				trace_line(&r.trace, TRACE_WARNING,
					   "%s; starting again without it",
					   err->text);
		} else {
			disk_note_commit(r.node);
			trace_line(&r.trace, TRACE_INFO, "stopped");
		}
	}
	server_close(r.node);
	more_time_end(more);
	notify_send("STATUS=%s", rc ? err->text : "Stopped");
	close_descriptors(&r);
	return rc;
}

static enum rk_code
serve(const struct rk_member *member, bool new_cluster,
      const struct rk_machine *machine, struct rk_error *err)
{
	struct rk_member m = *member;
	struct rk_error own; /* A new member lacks most files. */
	sigset_t old_mask;
	bool again;
	enum rk_code rc;

	signals_block(&old_mask);
	do {
		rc = serve_once(&m, new_cluster, machine, &old_mask, &again,
				&own);
		m.ready_fd = -1; /* It was written to and closed. */
	} while (again);
	signals_restore(&old_mask);
	if (rc)
		*err = own;
	return rc;
}

enum rk_code
rk_serve(const struct rk_member *member, struct rk_error *err)
{
	return serve(member, false, NULL, err);
}

enum rk_code
rk_serve_new_cluster(const struct rk_member *member, struct rk_error *err)
{
	return serve(member, true, NULL, err);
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
