/* warm.c - keep the connections for a write open between distant members. */

#include "member/cluster/warm.h"

#include "member/cluster/members.h"
#include "member/cluster/pair.h"
#include "member/cluster/read_index.h"

/* libcurl reuses a connection for a second: see outbound_curl.c. */
constexpr uint64_t follower_pause_ms = 750;

/* With slower heartbeats, the operator pays for the link's traffic. */
constexpr uint64_t heartbeat_most_ms = 200;

/* A member closes a connection that is idle for a minute. */
constexpr uint64_t leader_pause_ms = 20000;

/* A short command's lock is released while the first request has no reply. */
constexpr unsigned connections = 2;

static void
on_reply(void *user, struct outbound_call *, const struct outbound_reply *)
{
	struct node *n = user;

	n->warm.calls--;
	n->warm.ended_ms = n->now_ms;
}

static void
ping(struct node *n, rk_id id, enum lane lane)
{
	const struct outbound_request request = {
		.url = members_url(n, id),
		.path = "/livez",
		.lane = lane,
		.is_peer = lane == LANE_APPEND,
		.stall_ms = n->settings.core.request_timeout_ms,
		.user = n,
		.done = on_reply};

	for (unsigned i = 0; i < connections && request.url != nullptr; i++) {
		n->warm.calls++;
		node_ask(n, request);
	}
}

static void
ping_followers(struct node *n)
{
	const struct id_set *voters =
		&core_configuration(n->core)->configuration.voters;

	for (size_t i = 0; i < voters->count; i++) {
		if (voters->ids[i] != n->self.id)
			ping(n, voters->ids[i], LANE_APPEND);
	}
}

void
warm_tick(struct node *n)
{
	struct warm *w = &n->warm;
	const uint64_t idle_ms = n->now_ms - w->ended_ms;

	if (w->calls != 0 || !read_index_is_far(n) || n->ending.is_stopping)
		return;
	if (!node_is_leader(n)) {
		if (idle_ms >= follower_pause_ms && pair_is_possible(n) &&
		    n->settings.core.heartbeat_interval_ms <= heartbeat_most_ms)
			ping(n, core_leader(n->core), LANE_CLIENT);
	} else if (idle_ms >= leader_pause_ms) {
		if (core_last(n->core).index == w->last)
			ping_followers(n);
		w->last = core_last(n->core).index;
		w->ended_ms = n->now_ms;
	}
}
