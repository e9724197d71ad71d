/* outbound_link.c - a connection that serves one call after another. */

#include "net/wire/outbound_link.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/poller.h"

/* A payload up to this size is copied after the head, so that both are sent
 * with one call. */
#define SMALL_BYTES (16U << 10)

/* Longer than a host usually delays an acknowledgement. */
#define SILENT_MS 50

static const struct link_ops *
ops_of(const struct transfer *t)
{
	return t->lane->out->ops;
}

/* ---- links ---- */

void *
link_add(struct outbound_lane *lane, size_t size, int fd)
{
	struct outbound_link *l = mem_alloc(1, size);

	l->transfer.lane = lane;
	l->fd = fd;
	l->generation = lane->out->tls.generation;
	l->next = lane->links;
	return lane->links = l;
}

void
link_free(struct outbound_link *l)
{
	struct outbound_lane *lane = l->transfer.lane;
	struct outbound_link **at = &lane->links;

	while (l->call != NULL)
		link_call_unconnected(l->call, OUTBOUND_LOST);
	while (*at != l)
		at = &(*at)->next;
	*at = l->next;
	if (l->fd >= 0)
		poller_remove(lane->out->poller, l->fd);
	if (lane->out->ops->close != NULL)
		lane->out->ops->close(l);
	transfer_close(&l->transfer);
	bytes_close(&l->in);
	mem_free(l);
}

bool
link_is_for(const struct outbound_link *l, const struct outbound_call *c)
{
	return strcmp((const char *)l->transfer.url.data,
		      (const char *)c->transfer.url.data) == 0;
}

bool
link_is_current(const struct outbound_link *l)
{
	return l->generation == l->transfer.lane->out->tls.generation;
}

bool
link_is_silent(const struct outbound_link *l, const struct outbound_call *c)
{
	return l->transfer.is_connected &&
	       flow_is_lost(l->fd, c->started_us / 1000, SILENT_MS);
}

static bool
watch(struct outbound_link *l, bool is_new)
{
	const struct outbound_lane *lane = l->transfer.lane;

	return (is_new ? poller_add : poller_change)(
		lane->out->poller, l->fd,
		POLLER_IN | (l->is_blocked ? POLLER_OUT : 0U),
		lane->tag | (uint32_t)l->fd);
}

bool
link_watch(struct outbound_link *l)
{
	return watch(l, true);
}

bool
link_is_narrow(const struct outbound_link *l, uint64_t now_ms)
{
	return now_ms < l->flow.narrow_until_ms ||
	       (l->is_held && !flow_is_timed(&l->flow));
}

enum flow_company
link_company(const struct outbound_link *l)
{
	const struct outbound *out = l->transfer.lane->out;
	const uint64_t now_ms = clock_now_ms();
	const struct outbound_link *other;
	size_t i;

	if (out->is_client)
		return FLOW_UNKNOWN;
	for (i = 0; i < out->lane_count; i++) {
		for (other = out->lanes[i]->links; other != NULL;
		     other = other->next) {
			if (link_is_narrow(other, now_ms) &&
			    strcmp((const char *)other->transfer.url.data,
				   (const char *)l->transfer.url.data) != 0)
				return FLOW_SHARED;
		}
	}
	return FLOW_ALONE;
}

size_t
link_room(struct outbound_link *l, size_t wanted)
{
	size_t room;

	l->flow.company =
		l->flow.narrow_until_ms != 0 ? link_company(l) : FLOW_UNKNOWN;
	room = flow_room(&l->flow, l->fd, wanted);
	l->is_held = room == 0;
	return room;
}

bool
link_is_sending(const struct outbound_link *l)
{
	return l->is_blocked || l->is_held;
}

void
link_set_sending(struct outbound_link *l, bool has_more)
{
	const bool is_blocked = has_more && !l->is_held;

	if (l->is_blocked == is_blocked)
		return;
	l->is_blocked = is_blocked;
	if (!watch(l, false))
		link_fail(l, OUTBOUND_LOST);
}

void
link_try_again(struct outbound_link *l)
{
	struct outbound_call *c = l->call, *next;

	l->call = NULL;
	link_free(l);
	for (; c != NULL; c = next) {
		next = c->behind;
		c->behind = NULL;
		c->link = NULL;
		link_call_assign(c);
	}
}

void
link_fail(struct outbound_link *l, const char *why)
{
	struct outbound_call *c = l->call;

	if (c != NULL && (!l->is_reused || l->in.len > 0 ||
			  c->direct.has_begun || c->once)) {
		link_call_end(c, OUTBOUND_CUT, why);
		link_free(l);
	} else {
		link_try_again(l);
	}
}

bool
outbound_link_event(struct outbound_lane *lane, int fd, uint32_t events)
{
	struct outbound_link *l = lane->links;

	while (l != NULL && l->fd != fd)
		l = l->next;
	if (l == NULL)
		return false;
	l->flow.moved_ms = clock_now_ms();
	/* If the server accepts no more, it may have answered already. */
	if (l->is_blocked && (events & POLLER_IN) == 0)
		lane->out->ops->send(l);
	else
		lane->out->ops->receive(l);
	return true;
}

/* ---- calls ---- */

void
link_call_start(struct outbound_call *c, const struct outbound_request *request)
{
	struct transfer *t = &c->transfer;
	struct slice rest = {.len = 0};
	const char *const *header;

	if (request->deadline_ms != 0)
		c->until_ms = clock_now_ms() + request->deadline_ms;
	c->deadline_ms = c->until_ms;
	c->stall_ms = request->stall_ms;
	if (c->stall_ms != 0)
		c->stalled_ms = c->started_us / 1000 + c->stall_ms;
	c->order = request->order;
	if (request->payload != NULL)
		rest = payload_slice(request->payload);
	for (header = request->headers; header != NULL && *header != NULL;
	     header++) {
		bytes_append_text(&c->head, *header);
		bytes_append_text(&c->head, "\r\n");
	}
	/* Strict gateways refuse a GET with a length. */
	if (request->head.len + rest.len > 0 ||
	    strcmp(request->method, "GET") != 0)
		bytes_printf(&c->head, "Content-Length: %zu\r\n",
			     request->head.len + rest.len);
	bytes_append_text(&c->head, "\r\n");
	bytes_append(&c->head, request->head.data, request->head.len);
	if (rest.len <= SMALL_BYTES)
		bytes_append(&c->head, rest.data, rest.len);
	else
		c->payload = payload_ref(request->payload);
	transfer_move(t, &t->lane->out->link_calls);
}

/* The list of calls has the newest first. */
struct outbound_call *
link_call_before(const struct outbound_call *c)
{
	struct transfer *t = c->transfer.next;

	if (c->order == OUTBOUND_ANY_ORDER)
		return NULL;
	while (t != NULL && (t->lane != c->transfer.lane ||
			     strcmp((const char *)t->url.data,
				    (const char *)c->transfer.url.data) != 0))
		t = t->next;
	return (struct outbound_call *)t;
}

/* The pointer to `c` among the calls of the link; NULL is after the last. */
static struct outbound_call **
place_of(struct outbound_link *l, const struct outbound_call *c)
{
	struct outbound_call **at = &l->call;

	while (*at != c)
		at = &(*at)->behind;
	return at;
}

void
link_call_assign(struct outbound_call *c)
{
	struct outbound_link *l = ops_of(&c->transfer)->find(c);

	if (l == NULL)
		return;
	if (l->call == NULL) {
		flow_drained(&l->flow);
		l->flow.moved_ms = c->started_us / 1000;
		l->in.len = 0;
	}
	*place_of(l, NULL) = c;
	c->link = l;
	c->sent = 0;
	ops_of(&c->transfer)->send(l);
}

void
link_call_end(struct outbound_call *c, enum outbound_outcome outcome,
	      const char *why)
{
	c->result.outcome = outcome;
	if (why != NULL && why != c->transfer.why)
		snprintf(c->transfer.why, sizeof c->transfer.why, "%s", why);
	c->result.why = why != NULL ? c->transfer.why : NULL;
	c->result.elapsed_us = clock_now_us() - c->started_us;
	if (c->link != NULL)
		*place_of(c->link, c) = c->behind;
	c->link = NULL;
	c->behind = NULL;
	c->has_ended = true;
}

void
link_call_unconnected(struct outbound_call *c, const char *why)
{
	link_call_end(c, c->was_sent ? OUTBOUND_CUT : OUTBOUND_UNREACHABLE,
		      why);
}

bool
link_call_has_address(struct outbound_call *c)
{
	if (host_look_up(c) == HOST_NOT_FOUND) {
		c->result.cause = CAUSE_NO_NAME;
		link_call_unconnected(c, OUTBOUND_NO_NAME);
	}
	return c->host_state == HOST_KNOWN;
}

/* End a call before its reply has come. */
static void
abandon(struct outbound_call *c, enum outbound_outcome outcome, const char *why)
{
	struct outbound_link *l = c->link;

	link_call_end(c, outcome, why);
	if (l != NULL)
		ops_of(&c->transfer)->abandon(l, c);
}

static void
abandon_late(struct outbound_call *c)
{
	c->result.cause = outbound_late_cause(c);
	abandon(c, c->was_sent ? OUTBOUND_TIMEOUT : OUTBOUND_UNREACHABLE,
		outbound_late_text(c->result.cause));
}

void
outbound_link_cancel(struct outbound_call *c)
{
	abandon(c, OUTBOUND_CANCELLED, "cancelled");
}

/* One of several addresses is silent. It may only be slow, so it gets another
 * turn. */
static void
attempt_expired(struct outbound_call *c)
{
	c->connecting.failures = 0;
	link_try_again(c->link);
}

uint64_t
outbound_moved_ms(struct outbound_call *call)
{
	uint64_t moved_ms = call->started_us / 1000, ms;
	const struct outbound_link *asked = NULL;

	if (call->transfer.easy != NULL)
		return outbound_call_moved_ms(call);
	for (; call != NULL; call = link_call_before(call)) {
		struct outbound_link *l = call->link;

		if (l == NULL || l == asked || !l->transfer.is_connected)
			continue;
		asked = l;
		ms = flow_moved_ms(&l->flow, l->fd);
		if (ms > moved_ms)
			moved_ms = ms;
	}
	return moved_ms;
}

static bool
has_stalled(struct outbound_call *c, uint64_t now_ms)
{
	if (c->stalled_ms == 0 || c->stalled_ms > now_ms)
		return false;
	c->stalled_ms = outbound_moved_ms(c) + c->stall_ms;
	return c->stalled_ms <= now_ms;
}

uint64_t
outbound_link_due_ms(const struct outbound_call *c)
{
	uint64_t due_ms = c->until_ms != 0 ? c->until_ms : UINT64_MAX;

	if (c->has_ended || (c->transfer.lane->out->is_client &&
			     c->link == NULL && !outbound_awaits_lookup(c)))
		return 0;
	if (c->link != NULL && c->link->call != c)
		return UINT64_MAX;
	if (c->stalled_ms != 0 && c->stalled_ms < due_ms)
		due_ms = c->stalled_ms;
	if (c->link != NULL && c->link->is_held &&
	    c->link->flow.due_ms < due_ms)
		due_ms = c->link->flow.due_ms;
	return due_ms;
}

static void
advance(struct outbound_call *c, uint64_t now_ms)
{
	const bool has_expired = c->until_ms != 0 && c->until_ms <= now_ms;
	const bool is_late = has_expired || has_stalled(c, now_ms);

	if (has_expired && now_ms < c->connecting.until_ms)
		attempt_expired(c);
	else if (is_late)
		abandon_late(c);
	else if (c->link == NULL)
		link_call_assign(c);
	else if (c->link->is_held && c->link->flow.due_ms <= now_ms)
		ops_of(&c->transfer)->send(c->link);
}

void
outbound_links_run(struct outbound *out)
{
	const uint64_t now_ms = clock_now_ms();
	struct transfer *t = out->link_calls;

	while (t != NULL) {
		struct outbound_call *c = (struct outbound_call *)t, *before;

		/* The oldest call of a link decides for those behind it. */
		if (!c->has_ended && (c->link == NULL || c->link->call == c))
			advance(c, now_ms);
		if (!c->has_ended) {
			t = t->next;
			continue;
		}
		while ((before = link_call_before(c)) != NULL &&
		       before->has_ended)
			c = before;
		outbound_call_finish(c, &c->result);
		t = out->link_calls; /* `done` may have ended others. */
	}
}
