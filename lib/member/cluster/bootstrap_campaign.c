/* bootstrap_campaign.c - become a candidate soon after the start.
 *
 * When a member starts, there is often no leader: the cluster is new, or all
 * members lost power. So it becomes a candidate once after one or two heartbeat
 * intervals, and not only after an election timeout. If there is a leader, its
 * heartbeat has usually come by then. If not, the other members refuse the
 * pre-vote, so the leader is not disturbed (Raft thesis, section 9.6). */

#include "member/cluster/bootstrap.h"
#include "member/cluster/members_parts.h"

void
campaign_soon(struct node *n)
{
	uint64_t interval_ms = n->settings.core.heartbeat_interval_ms;

	/* A random time, so that members that start together are not candidates
	 * at the same time. */
	n->members->campaign_ms =
		n->now_ms +
		prng_range(&n->members->prng, interval_ms, 2 * interval_ms + 1);
}

const char *
campaign_trouble(const struct node *n)
{
	if (core_term(n->core) < LIMIT_NUMBER)
		return nullptr;
	return "the term has reached its limit: no leader can be elected any "
	       "more; copy the entries to a new cluster, as "
	       "raftkit-troubleshooting(7) shows";
}

void
campaign_tick(struct node *n)
{
	struct event ev = {.type = EVENT_CAMPAIGN};

	if (n->members->campaign_ms == 0 || n->now_ms < n->members->campaign_ms)
		return;
	/* A clone must find that out first. */
	if (n->members->clone.is_asking) {
		campaign_soon(n);
		return;
	}
	n->members->campaign_ms = 0;
	if (core_leader(n->core) == 0)
		/* The core refuses if this member has no vote. */
		node_step(n, &ev, nullptr);
}

void
campaign_seed(struct node *n, uint64_t seed)
{
	prng_init(&n->members->prng, seed);
}

void
campaign_cancel(struct node *n)
{
	n->members->campaign_ms = 0;
}

uint64_t
campaign_deadline_ms(const struct node *n)
{
	return n->members->campaign_ms;
}
