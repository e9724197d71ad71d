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

/* ---- links ---- */

void *
link_add(const struct link_call *c, size_t size, int fd)
{
	const struct destination *to = &c->base.to;
	struct outbound_link *l = mem_alloc(1, size);

	l->transport = c->base.transport;
	l->to = (struct destination){.lane = to->lane, .host = to->host};
	bytes_append(&l->to.url, to->url.data, to->url.len);
	l->fd = fd;
	l->generation = to->lane->out->tls.generation;
	l->next = to->lane->links;
	return to->lane->links = l;
}

void
link_free(struct outbound_link *l)
{
	struct outbound_lane *lane = l->to.lane;
	struct outbound_link **at = &lane->links;

	while (l->call != nullptr)
		link_call_unconnected(l->call, OUTBOUND_LOST);
	while (*at != l)
		at = &(*at)->next;
	*at = l->next;
	if (l->fd >= 0)
		poller_remove(lane->out->poller, l->fd);
	l->transport->close(l);
	bytes_close(&l->to.url);
	bytes_close(&l->in);
	mem_free(l);
}

bool
link_is_for(const struct outbound_link *l, const struct link_call *c)
{
	return strcmp((const char *)l->to.url.data,
		      (const char *)c->base.to.url.data) == 0;
}

bool
link_is_current(const struct outbound_link *l)
{
	return l->generation == l->to.lane->out->tls.generation;
}

bool
link_is_silent(const struct outbound_link *l, const struct link_call *c)
{
	return l->is_connected &&
	       flow_is_lost(l->fd, c->base.started_us / 1000, SILENT_MS);
}

static bool
watch(struct outbound_link *l, bool is_new)
{
	const struct outbound_lane *lane = l->to.lane;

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

size_t
link_room(struct outbound_link *l, size_t wanted)
{
	const size_t room = flow_room(&l->flow, l->fd, wanted);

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
	struct link_call *c = l->call, *next;

	l->call = nullptr;
	link_free(l);
	for (; c != nullptr; c = next) {
		next = c->behind;
		c->behind = nullptr;
		c->link = nullptr;
		link_call_assign(c);
	}
}

void
link_fail(struct outbound_link *l, const char *why)
{
	struct link_call *c = l->call;

	if (c != nullptr && (!l->is_reused || l->in.len > 0 ||
			     c->has_reply_begun || c->base.once)) {
		link_call_end(c, OUTBOUND_CUT, why);
		link_free(l);
	} else {
		link_try_again(l);
	}
}

bool
link_handle_event(struct outbound_lane *lane, int fd, uint32_t events)
{
	struct outbound_link *l = lane->links;

	while (l != nullptr && l->fd != fd)
		l = l->next;
	if (l == nullptr)
		return false;
	l->flow.moved_ms = clock_now_ms();
	/* If the server accepts no more, it may have answered already. */
	if (l->is_blocked && (events & POLLER_IN) == 0)
		l->transport->send(l);
	else
		l->transport->receive(l);
	return true;
}

/* ---- calls ---- */

void
link_call_start(struct link_call *c, const struct outbound_request *request)
{
	struct outbound *out = c->base.to.lane->out;
	struct slice rest = {};
	const char *const *header;

	if (request->deadline_ms != 0)
		c->until_ms = clock_now_ms() + request->deadline_ms;
	if (c->base.stall_ms != 0)
		c->stalled_ms = c->base.started_us / 1000 + c->base.stall_ms;
	c->order = request->order;
	if (request->payload != nullptr)
		rest = payload_slice(request->payload);
	for (header = request->headers; header != nullptr && *header != nullptr;
	     header++) {
		bytes_append_text(&c->base.head, *header);
		bytes_append_text(&c->base.head, "\r\n");
	}
	/* Strict gateways refuse a GET with a length. */
	if (request->head.len + rest.len > 0 ||
	    strcmp(request->method, "GET") != 0)
		bytes_printf(&c->base.head, "Content-Length: %zu\r\n",
			     request->head.len + rest.len);
	bytes_append_text(&c->base.head, "\r\n");
	bytes_append(&c->base.head, request->head.data, request->head.len);
	if (rest.len <= SMALL_BYTES)
		bytes_append(&c->base.head, rest.data, rest.len);
	else
		c->base.payload = payload_ref(request->payload);
	c->next = out->link_calls;
	out->link_calls = c;
}

/* The list of calls has the newest first. */
struct link_call *
link_call_before(const struct link_call *c)
{
	const struct destination *to = &c->base.to;
	struct link_call *other = c->next;

	if (c->order == OUTBOUND_ANY_ORDER)
		return nullptr;
	while (other != nullptr &&
	       (other->base.to.lane != to->lane ||
		strcmp((const char *)other->base.to.url.data,
		       (const char *)to->url.data) != 0))
		other = other->next;
	return other;
}

/* The pointer to `c` among the calls of the link; null is after the last. */
static struct link_call **
place_of(struct outbound_link *l, const struct link_call *c)
{
	struct link_call **at = &l->call;

	while (*at != c)
		at = &(*at)->behind;
	return at;
}

void
link_call_assign(struct link_call *c)
{
	struct outbound_link *l = c->base.transport->find(c);

	if (l == nullptr)
		return;
	if (l->call == nullptr) {
		flow_drained(&l->flow);
		l->flow.moved_ms = c->base.started_us / 1000;
		l->in.len = 0;
	}
	*place_of(l, nullptr) = c;
	c->link = l;
	c->base.sent = 0;
	c->base.transport->send(l);
}

void
link_call_end(struct link_call *c, enum outbound_outcome outcome,
	      const char *why)
{
	c->result.outcome = outcome;
	if (why != nullptr && why != c->why)
		snprintf(c->why, sizeof c->why, "%s", why);
	c->result.why = why != nullptr ? c->why : nullptr;
	c->result.elapsed_us = clock_now_us() - c->base.started_us;
	if (c->link != nullptr)
		*place_of(c->link, c) = c->behind;
	c->link = nullptr;
	c->behind = nullptr;
	c->has_ended = true;
}

void
link_call_unconnected(struct link_call *c, const char *why)
{
	link_call_end(c, c->base.was_sent ? OUTBOUND_CUT : OUTBOUND_UNREACHABLE,
		      why);
}

bool
link_call_has_address(struct link_call *c)
{
	if (host_look_up(&c->base) == HOST_NOT_FOUND) {
		c->result.cause = CAUSE_NO_NAME;
		link_call_unconnected(c, OUTBOUND_NO_NAME);
	}
	return c->base.host_state == HOST_KNOWN;
}

/* End a call before its reply has come. */
static void
abandon(struct link_call *c, enum outbound_outcome outcome, const char *why)
{
	struct outbound_link *l = c->link;

	link_call_end(c, outcome, why);
	if (l != nullptr)
		c->base.transport->abandon(l, c);
}

static void
abandon_late(struct link_call *c)
{
	c->result.cause = outbound_late_cause(&c->base);
	abandon(c, c->base.was_sent ? OUTBOUND_TIMEOUT : OUTBOUND_UNREACHABLE,
		outbound_late_text(c->result.cause));
}

static void
finish(struct link_call *c, const struct outbound_reply *reply)
{
	struct link_call **at = &c->base.to.lane->out->link_calls;

	while (*at != c)
		at = &(*at)->next;
	*at = c->next;
	call_report(&c->base, reply);
	call_close(&c->base);
	mem_free(c);
}

void
link_call_cancel(struct outbound_call *call)
{
	const struct outbound_reply reply = {.outcome = OUTBOUND_CANCELLED,
					     .why = "cancelled"};
	struct link_call *c = (struct link_call *)call;

	if (!c->has_ended)
		abandon(c, reply.outcome, reply.why);
	finish(c, &reply);
}

uint64_t
link_call_moved_ms(struct outbound_call *call)
{
	const struct link_call *c = (struct link_call *)call;
	uint64_t moved_ms = call->started_us / 1000, ms;
	const struct outbound_link *asked = nullptr;

	for (; c != nullptr; c = link_call_before(c)) {
		struct outbound_link *l = c->link;

		if (l == nullptr || l == asked || !l->is_connected)
			continue;
		asked = l;
		ms = flow_moved_ms(&l->flow, l->fd);
		if (ms > moved_ms)
			moved_ms = ms;
	}
	return moved_ms;
}

static bool
has_stalled(struct link_call *c, uint64_t now_ms)
{
	if (c->stalled_ms == 0 || c->stalled_ms > now_ms)
		return false;
	c->stalled_ms = link_call_moved_ms(&c->base) + c->base.stall_ms;
	return c->stalled_ms <= now_ms;
}

uint64_t
link_call_due_ms(const struct link_call *c)
{
	uint64_t due_ms = c->until_ms != 0 ? c->until_ms : UINT64_MAX;

	if (c->has_ended)
		return 0;
	if (c->link != nullptr && c->link->call != c)
		return UINT64_MAX;
	if (c->stalled_ms != 0 && c->stalled_ms < due_ms)
		due_ms = c->stalled_ms;
	if (c->link != nullptr && c->link->is_held &&
	    c->link->flow.due_ms < due_ms)
		due_ms = c->link->flow.due_ms;
	return due_ms;
}

void
link_call_advance(struct link_call *c, uint64_t now_ms)
{
	const bool has_expired = c->until_ms != 0 && c->until_ms <= now_ms;

	if (has_expired || has_stalled(c, now_ms))
		abandon_late(c);
	else if (c->link == nullptr)
		link_call_assign(c);
	else if (c->link->is_held && c->link->flow.due_ms <= now_ms)
		c->base.transport->send(c->link);
}

void
outbound_links_run(struct outbound *out)
{
	const uint64_t now_ms = clock_now_ms();
	struct link_call *c = out->link_calls, *before;

	while (c != nullptr) {
		/* The oldest call of a link decides for those behind it. */
		if (!c->has_ended && (c->link == nullptr || c->link->call == c))
			c->base.transport->advance(c, now_ms);
		if (!c->has_ended) {
			c = c->next;
			continue;
		}
		while ((before = link_call_before(c)) != nullptr &&
		       before->has_ended)
			c = before;
		finish(c, &c->result);
		c = out->link_calls; /* `done` may have ended others. */
	}
}
