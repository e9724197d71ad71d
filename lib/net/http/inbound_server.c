/* inbound_server.c - the HTTP server: open it, give each link its turn, and
 * close it. */

#include "net/http/inbound.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "base/poller.h"
#include "net/http/inbound_parts.h"

/* How long a run looks for more requests while writes keep coming. This makes
 * larger batches for the disk and for the other members. Reads would only wait
 * longer for their confirmation. */
#define TURN_US 1000

/* How long replies are gathered while there are more requests. If each were
 * sent at once, a proxy or a client with many connections would sleep after it,
 * and waking it takes longer than a read. If all were sent at the end, it would
 * have nothing to do meanwhile. */
#define BURST_US 100

/* How many rounds the server makes at its end, to send the last replies. */
#define CLOSING_ROUNDS 8

/* The shortest time between two checks of all deadlines. */
#define REAP_STEP_MS 20

/* How often links look whether the name of their user has come. */
#define UNNAMED_STEP_MS 2

#define WARNING_STEP_MS 1000

static const struct portion unlimited = {NEVER}, one_step = {};

void
inbound_list_move(struct link_node *node, struct link_list *list)
{
	struct link_list *old = node->list;

	if (old != nullptr) {
		*(node->prev != nullptr ? &node->prev->next : &old->first) =
			node->next;
		*(node->next != nullptr ? &node->next->prev : &old->last) =
			node->prev;
		old->count--;
	}
	node->list = list;
	if (list == nullptr)
		return;
	node->prev = list->last;
	node->next = nullptr;
	*(list->last != nullptr ? &list->last->next : &list->first) = node;
	list->last = node;
	list->count++;
}

/* Call `visit` for each link. It may close that link, but no other. */
static void
for_each_link(struct inbound *in, void (*visit)(struct link *l))
{
	struct link_node *node, *next;
	size_t i;

	for (i = 0; i < RANKS; i++) {
		for (node = in->ranks[i].first; node != nullptr; node = next) {
			next = node->next;
			visit(node->link);
		}
	}
}

void
inbound_warn(struct inbound *in, const char *what, const char *why)
{
	uint64_t now_ms = clock_now_ms();

	if ((in->warned_ms != 0 && now_ms < in->warned_ms + WARNING_STEP_MS) ||
	    !damper_allows_text(&in->warnings, why, now_ms)) {
		in->suppressed++;
		return;
	}
	if (in->suppressed > 0)
		trace_line(in->settings.trace, TRACE_WARNING,
			   "http: %s: %s (and %" PRIu64 " suppressed)", what,
			   why, in->suppressed);
	else
		trace_line(in->settings.trace, TRACE_WARNING, "http: %s: %s",
			   what, why);
	in->warned_ms = now_ms;
	in->suppressed = 0;
}

/* Prepare to tell the users apart who connect over loopback. */
static enum rk_code
open_loopback(struct inbound *in, struct rk_error *err)
{
	in->users = users_new(in->settings.local_users);
	if (!users_know_own(in->users)) {
		error_set(err, RK_USAGE,
			  "cannot tell who connects over loopback: in this "
			  "user namespace, all unmapped users have the "
			  "member's uid, %u",
			  geteuid());
		return error_hint(err, "run the member as another user, or "
				       "with --tls=DIR --require-tls");
	}
	in->kernel = owner_open(&in->listeners[0].at);
	if (in->kernel >= 0)
		return RK_OK;
	if (errno == EMFILE || errno == ENFILE)
		return error_set(err, RK_FAILED, "listen on loopback: %s",
				 strerror(errno));
	error_set(err, RK_USAGE,
		  "cannot ask the kernel who connects over loopback "
		  "(NETLINK_SOCK_DIAG): %s",
		  strerror(errno));
	return error_hint(err, "allow AF_NETLINK, and load the module "
			       "tcp_diag; or use --tls=DIR --require-tls; or "
			       "--insecure, which admits everybody");
}

enum rk_code
inbound_open(const struct inbound_settings *settings, struct inbound **in,
	     struct rk_error *err)
{
	struct inbound *n = mem_alloc(1, sizeof *n);
	enum rk_code rc;

	assert(settings->handle != nullptr);
	assert(settings->route != nullptr);
	assert(settings->trust != nullptr ||
	       settings->clear_text != CLEAR_TEXT_NONE);
	assert(settings->local_users < SCOPE_ADMIN);
	n->settings = *settings;
	n->kernel = -1;
	/* Only access_hosts_init() uses these two strings, which belong to the
	 * caller. */
	n->settings.host = nullptr;
	n->settings.allowed_hosts = nullptr;
	access_hosts_init(&n->hosts, settings->host, settings->allowed_hosts);
	n->reap_ms = n->accept_ms = NEVER;
	n->verified_ms = clock_now_ms();
	if (settings->trust != nullptr)
		n->trust = trust_ref(settings->trust);
	n->pool.poller = poller_open();
	if (n->pool.poller < 0)
		rc = error_set(err, RK_FAILED, "listen on %s: %s",
			       settings->host, strerror(errno));
	else
		rc = inbound_open_door(n, settings->host, settings->port,
				       &n->port, err);
	if (!rc && settings->clear_text == CLEAR_TEXT_LOOPBACK)
		rc = open_loopback(n, err);
	if (rc)
		inbound_close(n);
	else
		*in = n;
	return rc;
}

/* ---- certificates ---- */

/* Verifying thousands of certificates takes seconds. So links are verified one
 * by one, each before any other work on it. */
static void
schedule_verify(struct link *l)
{
	if (l->conn.tls == nullptr || l->state == LINK_HANDSHAKE ||
	    l->refusal != nullptr)
		return;
	l->must_verify = true;
	if (l->queue.list == nullptr)
		inbound_list_move(&l->queue, &l->in->unverified);
}

/* A token may have been revoked. If not, its client reconnects. */
static void
close_if_token(struct link *l)
{
	if (l->has_token)
		link_close(l);
}

void
inbound_set_trust(struct inbound *in, struct trust *trust)
{
	if (in->trust != nullptr && !trust_keeps_tokens(trust, in->trust))
		for_each_link(in, close_if_token);
	trust_ref(trust);
	trust_unref(in->trust);
	in->trust = trust;
	in->verified_ms = clock_now_ms();
	for_each_link(in, schedule_verify);
}

/* ---- runs ---- */

/* Take one batch of events from the poller. True: there may be more. */
static bool
take_some_events(struct inbound *in)
{
	struct poller_event events[POLLER_EVENTS];
	int count = poller_wait(in->pool.poller, events, POLLER_EVENTS, 0);
	struct link *l;
	int i;

	for (i = 0; i < count; i++) {
		if (events[i].tag < INBOUND_LISTENERS) {
			in->listeners[events[i].tag].is_pending = true;
			in->accept_ms = 0;
			continue;
		}
		l = (struct link *)(uintptr_t)events[i].tag;
		conn_note_event(&l->conn, events[i].what);
		l->has_sent = true;
		evict_rank(l);
		link_schedule(l);
	}
	return count == POLLER_EVENTS;
}

/* Take all events, as that of a member may be behind thousands. */
static void
take_events(struct inbound *in)
{
	uint64_t rounds = in->counts.open / POLLER_EVENTS;

	while (take_some_events(in) && rounds-- > 0)
		continue;
}

static void
pace(struct inbound *in, uint64_t now_us)
{
	if (in->answered.count == 0)
		return;
	if (in->burst_us == 0)
		in->burst_us = now_us + BURST_US;
	else if (now_us >= in->burst_us)
		inbound_flush(in);
}

void
inbound_pace(struct inbound *in)
{
	pace(in, clock_now_us());
}

/* Drive the links that are in the queue now, at least one. */
static void
drive_queue(struct inbound *in, struct link_list *queue, struct portion portion)
{
	size_t count = queue->count;
	uint64_t now_us;
	struct link *l;

	while (count-- > 0 && queue->first != nullptr) {
		l = queue->first->link;
		inbound_list_move(&l->queue, nullptr);
		link_drive(l, portion);
		now_us = clock_now_us();
		pace(in, now_us);
		if (now_us >= portion.until_us)
			break;
	}
	inbound_flush(in);
}

void
inbound_flush(struct inbound *in)
{
	struct link *l;

	while (in->answered.first != nullptr) {
		l = in->answered.first->link;
		inbound_list_move(&l->queue, nullptr);
		link_flush(l);
	}
	in->burst_us = 0;
}

/* Each stage of a request has a deadline of its own. One that restarted with
 * each byte would let a slow client keep its connection for ever. */
static void
reap(struct link *l)
{
	struct inbound *in = l->in;

	if (l->deadline_ms > clock_now_ms()) {
		if (l->deadline_ms < in->reap_ms)
			in->reap_ms = l->deadline_ms;
		return;
	}
	if (link_grant_last_turn(l))
		return;
	if (!l->is_idle && l->state != LINK_LINGERING) {
		in->counts.reaped++;
		inbound_warn(in, "connection closed", "too slow");
	}
	link_close(l);
}

static void
check_expiry(struct link *l)
{
	if (l->expires_ms > clock_now_ms()) {
		if (l->expires_ms < l->in->reap_ms)
			l->in->reap_ms = l->expires_ms;
	} else if (l->expires_ms != 0) {
		l->expires_ms = 0;
		schedule_verify(l);
	}
}

static void
schedule_held(struct inbound *in, uint64_t now_ms)
{
	struct link_node *node, *next;

	in->held_ms = NEVER;
	for (node = in->held.first; node != nullptr; node = next) {
		const uint64_t due_ms = node->link->conn.flow.due_ms;

		next = node->next;
		if (due_ms <= now_ms)
			link_schedule(node->link);
		else if (due_ms < in->held_ms)
			in->held_ms = due_ms;
	}
}

static void
run_timers(struct inbound *in)
{
	const uint64_t now_ms = clock_now_ms();

	if (now_ms >= in->accept_ms)
		listen_run(in);
	if (in->unnamed.count > 0 && now_ms >= in->unnamed_ms) {
		in->unnamed_ms = now_ms + UNNAMED_STEP_MS;
		drive_queue(in, &in->unnamed, unlimited);
	}
	if (in->starved.count > 0 && now_ms >= in->starved_ms)
		memory_retry(in);
	if (in->held.count > 0 && now_ms >= in->held_ms)
		schedule_held(in, now_ms);
	if (now_ms >= in->reap_ms) {
		in->reap_ms = NEVER;
		for_each_link(in, check_expiry);
		for_each_link(in, reap);
		if (in->reap_ms < now_ms + REAP_STEP_MS)
			in->reap_ms = now_ms + REAP_STEP_MS;
	}
	if (in->trust != nullptr &&
	    now_ms >= in->verified_ms + VERIFY_STEP_MS) {
		in->verified_ms = now_ms;
		for_each_link(in, schedule_verify);
	}
}

/* Handshakes come last, and mostly one in a run. So a burst of new clients
 * hardly delays the requests of others. */
void
inbound_run(struct inbound *in)
{
	const struct budget budget = in->settings.budget != nullptr
					     ? *in->settings.budget
					     : budget_new();
	const struct portion requests = budget_portion(&budget);
	const struct portion moment = {clock_now_us() + TURN_US};
	uint64_t writes;

	inbound_flush(in);
	do {
		writes = in->writes;
		take_events(in);
		drive_queue(in, &in->urgent, unlimited);
		drive_queue(in, &in->ready, requests);
	} while ((in->writes > writes || in->ready.count > 0) &&
		 !budget_portion_is_over(moment));
	if (in->streams.count > 0)
		drive_queue(in, &in->streams, budget_portion(&budget));
	drive_queue(in, &in->handshakes, moment);
	drive_queue(in, &in->unverified, moment);
	run_timers(in);
}

int
inbound_timeout_ms(struct inbound *in)
{
	uint64_t next_ms =
		in->accept_ms < in->reap_ms ? in->accept_ms : in->reap_ms;
	uint64_t now_ms;

	if (in->answered.count + in->urgent.count + in->ready.count +
		    in->streams.count + in->handshakes.count +
		    in->unverified.count >
	    0)
		return 0;
	if (in->unnamed.count > 0 && in->unnamed_ms < next_ms)
		next_ms = in->unnamed_ms;
	if (in->starved.count > 0 && in->starved_ms < next_ms)
		next_ms = in->starved_ms;
	if (in->held.count > 0 && in->held_ms < next_ms)
		next_ms = in->held_ms;
	if (next_ms == NEVER)
		return -1;
	now_ms = clock_now_ms();
	return next_ms > now_ms ? (int)(next_ms - now_ms) : 0;
}

static void
drive_to_end(struct link *l)
{
	link_drive(l, unlimited);
}

void
inbound_close(struct inbound *in)
{
	int i;

	if (in == nullptr)
		return;
	in->is_closing = true;
	for_each_link(in, link_schedule);
	for (i = 0; i < CLOSING_ROUNDS && in->listener_count > 0; i++) {
		inbound_flush(in);
		take_events(in);
		drive_queue(in, &in->urgent, unlimited);
		drive_queue(in, &in->ready, unlimited);
		drive_queue(in, &in->streams, unlimited);
		drive_queue(in, &in->handshakes, one_step);
		listen_run(in);
	}
	listen_close(in);
	for_each_link(in, link_close);
	for_each_link(in, drive_to_end);
	assert(in->counts.open == 0);
	assert(in->ranks[RANK_CLOSED].count == 0);
	users_free(in->users);
	if (in->kernel >= 0)
		close(in->kernel);
	conn_pool_close(&in->pool);
	trust_unref(in->trust);
	bytes_close(&in->hosts.names);
	bytes_close(&in->piece);
	mem_free(in);
}

uint16_t
inbound_port(const struct inbound *in)
{
	return in->port;
}

int
inbound_fd(const struct inbound *in)
{
	return in->pool.poller;
}

struct inbound_counts
inbound_counts(const struct inbound *in)
{
	return in->counts;
}
