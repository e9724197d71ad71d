/* changes_own.c - the changes of the members that the leader makes by itself.
 */

#include "member/leader/changes_parts.h"

#include <string.h>

#include "base/mem.h"
#include "member/cluster/incarnations.h"
#include "member/cluster/members.h"
#include "member/cluster/standing.h"
#include "member/cluster/versions.h"

/* Pause after the leader's own change has failed. */
#define PAUSE_MS 500

static void
trace_done(struct node *n, const struct change *c)
{
	if (c->spec.type == CHANGE_REMOVE)
		trace_line(n->trace, TRACE_WARNING,
			   "removed member %" PRIu64
			   ", which was silent for too long",
			   c->spec.id);
}

static void
trace_refused(struct node *n, const struct change *c, enum problem_kind kind,
	      const struct rk_error *err)
{
	(void)c;
	(void)kind;
	trace_line(n->trace, TRACE_DEBUG, "members: %s", err->text);
}

struct change *
own_change(const struct node *n, enum change_type type)
{
	static const struct change_owner owner = {.answer = trace_done,
						  .refuse = trace_refused};
	struct change *c = mem_alloc(1, sizeof *c);

	c->owner = &owner;
	c->spec.type = type;
	c->until_ms = n->now_ms;
	return c;
}

/* Whether a member's incarnation, version or role as a witness is missing from
 * the configuration. This is checked in each tick, so it must be fast. */
static bool
some_unrecorded(const struct node *n)
{
	uint64_t knows;
	size_t i;

	/* A single member needs no record of itself. */
	for (i = 0; n->addresses.count > 1 && i < n->addresses.count; i++) {
		const struct member_address *a = &n->addresses.members[i];

		knows = versions_reported(n, a->id);
		if (a->incarnation[0] == '\0' ||
		    (knows != 0 && knows != a->knows) ||
		    (!a->witness && witness_is_self(n, a->id)))
			return true;
	}
	return false;
}

static bool
some_joining(const struct node *n)
{
	size_t i;

	for (i = 0; i < n->addresses.count; i++) {
		if (n->addresses.members[i].joining)
			return true;
	}
	return false;
}

/* Add the incarnations and versions of members that have replied for the first
 * time, or with another version. Wait until all have replied or some time has
 * passed, so that usually one entry is enough. */
static bool
record_heard(struct node *n, uint64_t led_ms)
{
	uint64_t patience_ms = 2 * n->settings.core.election_timeout_max_ms;
	struct addresses heard = n->addresses;
	bool all = true, some = false;
	struct change *c;
	size_t i;

	incarnations_record_seen(n, &heard);
	for (i = 0; i < heard.count; i++) {
		const struct member_address *a = &n->addresses.members[i];
		const struct member_address *h = &heard.members[i];

		all = all && h->incarnation[0] != '\0' && h->knows != 0;
		some = some || h->knows != a->knows ||
		       h->witness != a->witness ||
		       strcmp(h->incarnation, a->incarnation) != 0;
	}
	if (!some || (!all && n->now_ms - led_ms < patience_ms))
		return false;
	c = own_change(n, CHANGE_RECORD);
	c->spec.members = heard;
	changes_push(n, c);
	return true;
}

/* Make a joining learner a voter, if it has caught up. */
static bool
promote(struct node *n)
{
	struct change *c;
	struct membership now;
	struct core_status s;
	size_t i;

	changes_now(n, &now);
	core_status(n->core, &s);
	for (i = 0; i < s.stream_count; i++) {
		if (member_change_kind(&now, s.streams[i].peer) !=
			    MEMBER_JOINING ||
		    s.streams[i].state != STREAM_LINE_RATE ||
		    !changes_is_reachable(n, &s.streams[i]) ||
		    !changes_may_promote(n, s.streams[i].peer))
			continue;
		c = own_change(n, CHANGE_ASSIGN);
		c->spec.id = s.streams[i].peer;
		c->spec.kind = MEMBER_VOTER;
		changes_push(n, c);
		return true;
	}
	return false;
}

/* Remove a member that has been silent for too long, if --remove-dead-after
 * says so. If too few of the others are up, the change is refused, and tried
 * again. */
static void
remove_dead(struct node *n, uint64_t awake_ms)
{
	uint64_t patience_ms = n->settings.remove_dead_ms;
	struct core_status s;
	struct change *c;
	uint64_t since_ms;
	size_t i;

	if (patience_ms == 0 || n->now_ms - awake_ms < patience_ms)
		return;
	core_status(n->core, &s);
	for (i = 0; i < s.stream_count; i++) {
		/* A member that has just joined has not answered yet. */
		since_ms = s.streams[i].contact_ms;
		if (since_ms < s.streams[i].since_ms)
			since_ms = s.streams[i].since_ms;
		if (n->now_ms - since_ms < patience_ms ||
		    changes_needs_member(n, s.streams[i].peer))
			continue;
		c = own_change(n, CHANGE_REMOVE);
		c->spec.id = s.streams[i].peer;
		changes_push(n, c);
		return;
	}
}

/* Push the leader's next own change that is due, if any. */
static void
own_changes_push(struct node *n)
{
	const struct changes *all = n->changes;

	/* New incarnations come first: a member's acknowledgements count
	 * already, so the loss of its directory must be noticed. */
	if (some_unrecorded(n) && !space_is_out(n) &&
	    record_heard(n, all->led_ms))
		return;
	/* The others may have failed a moment ago. */
	if (n->now_ms >= all->pause_ms && !(some_joining(n) && promote(n)))
		remove_dead(n, all->awake_ms);
}

/* Whether this member leads, and could make a change at once. */
static bool
is_free(const struct node *n)
{
	if (changes_are_queued(n) || !node_is_leader(n) ||
	    standing_is_outside(n) || n->ending.is_stopping)
		return false;
	/* A new leader must not change the members before it has committed. */
	return !changes_is_busy(n) && node_has_committed(n);
}

bool
changes_are_idle(const struct node *n)
{
	/* A new leader does not know yet which versions the members have. */
	return is_free(n) && n->now_ms >= n->changes->pause_ms &&
	       !changes_is_young(n);
}

void
changes_push_idle(struct node *n, struct change *c)
{
	changes_push(n, c);
	n->changes->pause_ms = n->now_ms + PAUSE_MS;
}

void
changes_begin_tick(struct node *n)
{
	struct changes *all = n->changes;

	if (node_is_leader(n) && all->led_term != core_term(n->core)) {
		all->led_term = core_term(n->core);
		all->led_ms = all->awake_ms = n->now_ms;
		all->pause_ms = 0;
	}
	/* If there are other members, heartbeats make passes more frequent. */
	if (n->now_ms - all->pass_ms >=
	    n->settings.core.election_timeout_max_ms)
		all->awake_ms = n->now_ms;
	all->pass_ms = n->now_ms;
	if (!is_free(n))
		return;
	own_changes_push(n);
	if (changes_are_queued(n))
		all->pause_ms = n->now_ms + PAUSE_MS;
}
