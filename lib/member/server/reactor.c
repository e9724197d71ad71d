/* reactor.c - the loop that runs a member.
 *
 * The loop waits for requests (inbound), answers from other members
 * (outbound), results of the writer and the janitor, and orders of its owner.
 * All code in node/ and in the directories that use it runs on this thread. */

#include "member/server/reactor.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/error.h"
#include "base/mem.h"
#include "base/poller.h"
#include "disk/machine/program.h"
#include "member/cluster/contact.h"
#include "member/cluster/peers.h"
#include "member/leader/proposals.h"
#include "member/repair/repair.h"
#include "member/storage/disk.h"

/* How long a stop may take: to hand over leadership and to write to the
 * disk. */
#define STOP_MS 3000

/* ---- startup ---- */

/* Check that --ready-fd is open. If not, a descriptor that is opened later
 * would get this number, and then be written to and closed. */
static enum rk_code
check_ready_fd(int fd, struct rk_error *err)
{
	if (fd <= 0 || fcntl(fd, F_GETFD) >= 0)
		return RK_OK;
	error_set(err, RK_USAGE, "--ready-fd=%d: it is not open", fd);
	return error_hint(err, "in a shell: raft-node ... %d>FILE", fd);
}

/* Check the arguments of a program that embeds a member. */
static enum rk_code
check_call(const struct rk_member *member, const struct rk_machine *machine,
	   struct rk_error *err)
{
	if (member->dir == nullptr || *member->dir == '\0')
		return error_set(err, RK_USAGE, "a member needs a directory");
	if (member->id == 0 || member->id > LIMIT_NUMBER)
		return error_set(err, RK_USAGE,
				 "a member's id is a number from 1 to %" PRIu64,
				 LIMIT_NUMBER);
	if (machine != nullptr &&
	    (machine->begin == nullptr || machine->apply == nullptr))
		return error_set(err, RK_USAGE,
				 "a machine needs `begin' and `apply'");
	return program_check(machine, err);
}

static enum rk_code
watch(struct reactor *r, int fd, struct rk_error *err)
{
	if (!poller_add(r->poller, fd, POLLER_IN, (uint64_t)fd))
		return error_set(err, RK_FAILED, "watch a descriptor: %s",
				 strerror(errno));
	return RK_OK;
}

enum rk_code
reactor_init(struct reactor *r, struct rk_error *err)
{
	const struct rk_member *member = r->start.member;

	if (check_ready_fd(member->ready_fd, err))
		return err->code;
	r->ready_fd = member->ready_fd;
	return check_call(member, r->start.machine, err);
}

enum rk_code
reactor_open(struct reactor *r, struct rk_error *err)
{
	r->stop_ms = 0;
	r->stop_now = false;
	r->poller = poller_open();
	r->start.event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (r->poller < 0 || r->start.event_fd < 0)
		return error_set(err, RK_FAILED, "open descriptors: %s",
				 strerror(errno));
	if (watch(r, r->start.event_fd, err) || watch(r, r->order_fd, err) ||
	    server_open(&r->start, &r->node, err) ||
	    listen_open(r->node, &r->start, err) ||
	    watch(r, inbound_fd(r->node->in), err) ||
	    watch(r, outbound_fd(r->node->out), err))
		return err->code;
	outbound_use_budget(r->node->out, &r->node->budget);
	/* Clients must find the member again after a repair. */
	r->start.port = inbound_port(r->node->in);
	return RK_OK;
}

void
reactor_announce(struct reactor *r)
{
	char line[LIMIT_URL_BYTES + 16];
	int len;

	if (r->ready_fd <= 0)
		return;
	if (r->node != nullptr) {
		len = snprintf(line, sizeof line, "ready %s\n", r->node->url);
		/* Ignore errors: the reader may have ended, but the member
		 * keeps running. */
		(void)!write(r->ready_fd, line, (size_t)len);
	}
	close(r->ready_fd);
	r->ready_fd = 0;
}

/* ---- the loop ---- */

static uint64_t
shorter(uint64_t timeout_us, int other_ms)
{
	uint64_t other_us = (uint64_t)other_ms * 1000;

	return other_ms < 0 || other_us > timeout_us ? timeout_us : other_us;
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

	if (is_ready(ready, count, r->order_fd))
		r->take_orders(r);
	/* Reset the counter before looking for results, so that none is missed.
	 */
	if (is_ready(ready, count, r->start.event_fd) &&
	    !eventfd_read(r->start.event_fd, &ignored))
		server_collect(n);
	if (is_ready(ready, count, inbound_fd(n->in)) ||
	    inbound_timeout_ms(n->in) == 0)
		inbound_run(n->in);
	if (is_ready(ready, count, outbound_fd(n->out)) ||
	    outbound_timeout_ms(n->out) == 0)
		outbound_run(n->out);
}

bool
reactor_pass(struct reactor *r, int most_ms)
{
	struct node *n = r->node;
	bool has_core = n->repair == nullptr;
	struct poller_event ready[8];
	uint64_t us;
	int count;

	if (has_core ? should_exit(r) : r->stop_now || repair_tick(n))
		return false;
	us = has_core ? server_timeout_us(n) : REPAIR_TICK_MS * 1000;
	us = shorter(us, inbound_timeout_ms(n->in));
	us = shorter(us, outbound_timeout_ms(n->out));
	count = poller_wait(r->poller, ready, LEN(ready), shorter(us, most_ms));
	if (count < 0)
		return true; /* A signal, or a debugger. */
	if (!has_core) {
		r->take_orders(r);
		inbound_run(n->in);
		outbound_run(n->out);
		return true;
	}
	server_begin(n);
	run_ready(r, ready, count);
	server_end(n);
	inbound_flush(n->in);
	return true;
}

/* ---- shutdown ---- */

void
reactor_stop(struct reactor *r)
{
	struct event ev = {.type = EVENT_TRANSFER};
	struct node *n = r->node;

	if (r->stop_ms != 0 || n->repair != nullptr) {
		r->stop_now = true;
		return;
	}
	trace_line(n->trace, TRACE_INFO, "stopping");
	r->stop_ms = n->now_ms + STOP_MS;
	n->ending.is_stopping = true;
	/* Do not wait for more entries to send with these. */
	proposals_tick(n);
	ev.as.transfer_to = space_successor(n);
	if (node_is_leader(n))
		node_step(n, &ev, nullptr);
}

bool
reactor_restarts(const struct reactor *r)
{
	const struct node *n = r->node;

	if (n->repair != nullptr)
		return !n->ending.fatal.code && !r->stop_now;
	return n->ending.is_repairable && r->stop_ms == 0;
}

enum rk_code
reactor_finish(struct reactor *r, struct rk_error *err)
{
	struct node *n = r->node;

	if (n->repair == nullptr) {
		server_stop(n);
		inbound_run(n->in);
		if (!n->ending.fatal.code) {
			disk_note_commit(n);
			trace_line(n->trace, TRACE_INFO, "stopped");
		} else if (reactor_restarts(r)) {
			trace_line(n->trace, TRACE_WARNING,
				   "%s; starting again without it",
				   n->ending.fatal.text);
		}
	}
	r->start.need = repair_need(n->repair);
	*err = n->ending.fatal;
	return err->code;
}

void
reactor_close(struct reactor *r)
{
	server_close(r->node);
	r->node = nullptr;
	if (r->poller >= 0)
		close(r->poller);
	if (r->start.event_fd >= 0)
		close(r->start.event_fd);
}
