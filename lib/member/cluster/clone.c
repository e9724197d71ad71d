/* clone.c - notice that this member is a copy of one that still runs. */

#include "member/cluster/clone.h"

#include <string.h>

#include "base/json.h"
#include "core/configuration.h"
#include "member/cluster/bootstrap.h"
#include "member/cluster/members.h"
#include "member/cluster/members_parts.h"
#include "member/cluster/reach.h"
#include "net/status/codec_status.h"

/* In the longest election timeouts. */
#define ASK_TIMEOUTS 2

#define MARK "self"

static bool
has_this_directory(const struct node *n, struct slice text)
{
	const char *incarnation;
	struct rk_error ignored;
	json_t *status;
	bool has;

	if (status_read(text, &status, &ignored))
		return false;
	has = json_get_text(status, "incarnation", &incarnation, &ignored) ==
		      RK_OK &&
	      strcmp(incarnation, n->self.incarnation) == 0;
	json_decref(status);
	return has;
}

static void
on_answer(void *user, struct outbound_call *call,
	  const struct outbound_reply *reply)
{
	struct node *n = user;
	struct clone *c = &n->members->clone;

	(void)call;
	c->is_asking = false;
	/* The original may have been stopped, and its address given to this
	 * copy. That nobody answers does not show it. */
	c->is_found &= !c->has_seen_request;
	if (reply->outcome != OUTBOUND_OK || reply->status != 200 ||
	    c->is_found || c->has_seen_request ||
	    !has_this_directory(n, reply->body))
		return;
	c->is_found = true;
	trace_line(n->trace, TRACE_ERROR, "%s", clone_trouble(n));
}

/* Whether this member leads, but a voter does not find it at its address. */
static bool
is_missed_leader(const struct node *n)
{
	size_t i;

	for (i = 0; node_is_leader(n) && i < n->addresses.count; i++) {
		const rk_id id = n->addresses.members[i].id;

		if (id_set_contains(&reach_of(n, id)->misses, n->self.id))
			return true;
	}
	return false;
}

void
clone_tick(struct node *n)
{
	const uint64_t timeout_ms = n->settings.core.election_timeout_max_ms;
	struct clone *c = &n->members->clone;
	const char *url;

	if (node_has_live_leader(n) && !is_missed_leader(n)) {
		c->is_found &= node_is_leader(n);
		/* An ordinary election is over by then, and is not slowed. */
		c->next_ms = n->now_ms + timeout_ms / 2;
		return;
	}
	if (c->is_asking || n->now_ms < c->next_ms)
		return;
	c->next_ms = n->now_ms + ASK_TIMEOUTS * timeout_ms;
	url = members_own_url(n);
	if (url == nullptr || n->addresses.count < 2 || bootstrap_is_pending(n))
		return;
	c->is_asking = true;
	c->has_seen_request = false;
	node_ask(n, (struct outbound_request){.url = url,
					      .path = "/v1/status?" MARK "=1",
					      .lane = LANE_STATUS,
					      .deadline_ms =
						      ASK_TIMEOUTS * timeout_ms,
					      .user = n,
					      .done = on_answer});
}

void
clone_note_request(struct node *n, const struct inbound_request *r)
{
	n->members->clone.has_seen_request |= inbound_switch(r, MARK);
}

const char *
clone_trouble(const struct node *n)
{
	if (!n->members->clone.is_found)
		return nullptr;
	return "this is a clone: the member with this data directory runs at "
	       "its own address; stop one of the two; see "
	       "raftkit-operations(7)";
}
