/* proxy.c - forward clients' requests to the leader.
 *
 * While no leader is known, requests are parked: they wait for a leader, as an
 * election usually ends soon. */

#include <stdio.h>
#include <string.h>

#include "api/bundle.h"
#include "api/proxy_parts.h"
#include "base/mem.h"
#include "members/incarnations.h"
#include "members/members.h"
#include "members/standing.h"
#include "node/reply.h"

/* The most parked requests, and the most bytes in the bodies of parked and
 * forwarded ones. Further requests are refused, and clients may try again. */
#define PARKED_MOST  4096
#define PARKED_BYTES (64U << 20)

/* The most forwarded requests at a time; the others stay parked. Each needs a
 * connection to the leader, and its clients and other members need connections
 * as well. */
#define FORWARD_MOST 256

/* How long a request waits for a leader: enough for an election. With
 * Raft-Wait-Ms it may wait less. */
#define PARKED_MS 1500

/* While so many forwarded requests could take others with them, the next ones
 * wait, but no longer than this: then they all go in one. */
#define JOINED_MOST 4
#define HOLD_MS     10

struct proxies *
proxies_new(void)
{
	return mem_alloc(1, sizeof(struct proxies));
}

void
proxies_free(struct proxies *p)
{
	if (!p)
		return;
	mem_free(p->parked);
	mem_free(p);
}

static void
refuse(struct node *n, struct inbound_request *r)
{
	reply_problem(n, r, PROBLEM_NO_LEADER,
		      "see raft-status for the members that are up",
		      "no leader; nothing was proposed");
}

/* A member that lost its disk and began a new cluster leads that cluster alone,
 * until the members of the old cluster find it. */
bool
proxy_is_outside(const struct node *n)
{
	enum standing standing = members_standing(n);

	if (node_is_leader(n))
		return standing == STANDING_REPLACED && members_lead_alone(n);
	return standing == STANDING_REMOVED || standing == STANDING_REPLACED;
}

/* This member may not know the leader, but it knows the members of before. */
void
proxy_refuse_outside(struct node *n, struct inbound_request *r)
{
	bool removed = members_standing(n) == STANDING_REMOVED;
	struct bytes hint = {0};
	size_t i;

	bytes_append_text(&hint, "ask a member of it");
	for (i = 0; i < n->addresses.count; i++) {
		const struct member_address *a = &n->addresses.members[i];

		if (a->id != n->self.id)
			bytes_printf(&hint, ", %s%s",
				     n->trust ? "https" : "http",
				     a->url + strlen("http"));
	}
	bytes_append_char(&hint, '\0');
	reply_problem(n, r, removed ? PROBLEM_REMOVED : PROBLEM_REPLACED,
		      (const char *)hint.data,
		      removed ? "member %" PRIu64 " was removed from the "
				"cluster; nothing was done"
			      : "member %" PRIu64 " has a data directory that "
				"the cluster does not know; nothing was done",
		      n->self.id);
	bytes_close(&hint);
}

static void
refuse_busy(struct node *n, struct inbound_request *r)
{
	reply_problem(n, r, PROBLEM_BUSY, NULL,
		      "too many requests wait for the leader; nothing of this "
		      "was done");
}

struct inbound_request *
proxy_let_go(struct node *n, const struct parked *parked)
{
	n->proxies->bytes -= parked->bytes;
	return parked->request;
}

void
proxy_park(struct node *n, const struct parked *parked)
{
	struct proxies *p = n->proxies;

	if (n->ending.is_stopping) {
		refuse(n, proxy_let_go(n, parked));
		return;
	}
	if (p->count >= PARKED_MOST) {
		refuse_busy(n, proxy_let_go(n, parked));
		return;
	}
	p->parked =
		mem_grow(p->parked, &p->cap, p->count + 1, sizeof *p->parked);
	p->parked[p->count++] = *parked;
}

uint64_t
proxy_patience_ms(const struct inbound_request *r)
{
	const char *text = inbound_header(r, "Raft-Wait-Ms");
	uint64_t ms;

	if (text && bytes_parse_u64(text, strlen(text), PARKED_MS, &ms))
		return ms;
	return PARKED_MS;
}

void
proxy_handle(struct node *n, struct inbound_request *r,
	     void (*local)(struct node *n, struct inbound_request *r))
{
	uint64_t patience_ms = proxy_patience_ms(r);
	struct parked parked = {
		.request = r,
		.local = local,
		.until_ms = n->now_ms + patience_ms,
		.bytes = inbound_body(r).len,
		.joins = bundle_takes(n, r),
		.hold_ms = n->now_ms +
			   (patience_ms < HOLD_MS ? patience_ms : HOLD_MS),
	};

	/* This leader is handing over leadership: do not try again in the same
	 * pass. */
	if (node_is_leader(n))
		parked.retry_ms = n->now_ms + PROXY_RETRY_MS;
	if (inbound_header(r, "Raft-Forwarded")) {
		reply_problem(n, r, PROBLEM_HOPS, NULL,
			      "forwarded here, but this is not the leader");
		return;
	}
	if (n->proxies->bytes > 0 &&
	    n->proxies->bytes + parked.bytes > PARKED_BYTES) {
		refuse_busy(n, r);
		return;
	}
	n->proxies->bytes += parked.bytes;
	proxy_park(n, &parked);
}

/* ---- time ---- */

static bool
has_room(const struct node *n)
{
	return n->proxies->forward_count < FORWARD_MOST;
}

/* When it can go, if there is a leader and room. */
static uint64_t
ready_ms(const struct node *n, const struct parked *parked)
{
	if (parked->joins && n->proxies->joined_count >= JOINED_MOST &&
	    parked->hold_ms > parked->retry_ms)
		return parked->hold_ms;
	return parked->retry_ms;
}

/* Whether it has waited as long as it may. If there is a leader, also a request
 * that may not wait at all is sent to it once. */
static bool
is_over(const struct node *n, const struct parked *parked)
{
	return n->now_ms >= parked->until_ms &&
	       (parked->retry_ms || !members_leader_url(n) || !has_room(n));
}

/* Do the next step for a parked request. True if it is no longer parked. */
static bool
move_on(struct node *n, const struct parked *parked)
{
	const char *url = members_leader_url(n);

	/* A client that has gone has no rights, and would take those of the
	 * requests that are forwarded with its own. */
	if (inbound_is_gone(parked->request)) {
		reply_problem(n, proxy_let_go(n, parked), PROBLEM_NO_LEADER,
			      NULL, "the client did not wait");
		return true;
	}
	if (is_over(n, parked) || n->ending.is_stopping) {
		if (url && !has_room(n) && !n->ending.is_stopping)
			refuse_busy(n, proxy_let_go(n, parked));
		else
			refuse(n, proxy_let_go(n, parked));
		return true;
	}
	if (n->now_ms < ready_ms(n, parked))
		return false;
	if (proxy_is_outside(n))
		proxy_refuse_outside(n, proxy_let_go(n, parked));
	else if (node_is_leader(n))
		parked->local(n, proxy_let_go(n, parked));
	else if (url && has_room(n))
		hop_take(n, parked);
	else
		return false;
	return true;
}

void
proxy_tick(struct node *n)
{
	struct proxies *p = n->proxies;
	struct parked *parked;
	size_t count, kept = 0, i;

	/* First, as it may park requests again. */
	hop_doubt(n);
	count = p->count;
	parked = p->parked;
	if (!count)
		return;
	/* Requests that are parked again in this loop go to a new list. */
	p->parked = NULL;
	p->count = p->cap = 0;
	for (i = 0; i < count; i++) {
		if (!move_on(n, &parked[i]))
			parked[kept++] = parked[i];
	}
	hop_go(n);
	for (i = 0; i < kept; i++)
		proxy_park(n, &parked[i]);
	mem_free(parked);
}

uint64_t
proxy_deadline_ms(const struct node *n)
{
	const struct proxies *p = n->proxies;
	bool can_go =
		proxy_is_outside(n) ||
		(members_leader_url(n) && (has_room(n) || node_is_leader(n)));
	const struct forward *f;
	uint64_t deadline = 0;
	size_t i;

	for (i = 0; i < p->count; i++) {
		const struct parked *parked = &p->parked[i];
		uint64_t at = parked->until_ms;
		uint64_t go_ms = ready_ms(n, parked);

		if (can_go && go_ms < at)
			at = go_ms ? go_ms : n->now_ms;
		if (!deadline || at < deadline)
			deadline = at;
	}
	for (f = p->forwards; f; f = f->next) {
		if (f->until_ms && (!deadline || f->until_ms < deadline))
			deadline = f->until_ms;
	}
	return deadline;
}
