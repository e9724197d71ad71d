/* succession.c - which members work, and which could lead in this one's place.
 */

#include "member/leader/succession.h"

#include "base/mem.h"
#include "core/configuration.h"
#include "core/quorum.h"
#include "member/cluster/clone.h"
#include "member/cluster/reach.h"
#include "member/leader/changes_parts.h"
#include "member/snapshots/transfers.h"

/* A limit for `strikes`, far beyond any lifetime. */
#define STRIKES_MAX 30

struct succession {
	uint64_t due_ms;
	uint64_t progress; /* See measure_progress(). */
	uint64_t moved_ms; /* When that last changed. */
	/* Giving way may not help, as when all links lose large packets. So
	 * each time doubles the wait before the next. */
	unsigned strikes;
	uint64_t struck_ms;
	rk_term struck_term;
	bool was_stalled;    /* The cause of the last strike. */
	uint64_t trouble_ms; /* Since when it has cause to; 0: it has none. */
};

void
succession_open(struct node *n)
{
	n->succession = mem_alloc(1, sizeof *n->succession);
}

void
succession_close(struct node *n)
{
	mem_free(n->succession);
}

bool
succession_is_available(const struct node *n,
			const struct core_stream_status *s)
{
	return changes_is_reachable(n, s) && space_is_available(n, s->peer);
}

bool
succession_works(const struct node *n, const struct core_stream_status *s)
{
	return succession_is_available(n, s) && s->state == STREAM_LINE_RATE;
}

/* ---- progress toward a majority ---- */

/* A number that changes whenever a voter gets closer to the first uncommitted
 * entry. */
static uint64_t
measure_progress(const struct node *n, const struct core_status *s)
{
	const struct core_stream_status *p;
	uint64_t sum = s->commit, offset, bytes;

	for (p = s->streams; p < s->streams + s->stream_count; p++) {
		if (!p->voter || p->match > s->commit)
			continue;
		sum += p->match;
		if (transfers_progress(n, p->peer, &offset, &bytes))
			sum += offset;
	}
	return sum;
}

/* Whether a voter that lacks that entry says that a message is arriving. A
 * proxy hides a narrow link from the sender. */
static bool
is_any_receiving(const struct node *n, const struct core_status *s)
{
	const struct core_stream_status *p;

	for (p = s->streams; p < s->streams + s->stream_count; p++) {
		if (p->voter && p->match <= s->commit &&
		    changes_is_reachable(n, p) &&
		    reach_of(n, p->peer)->is_receiving)
			return true;
	}
	return false;
}

uint64_t
succession_stalled_ms(const struct node *n)
{
	const uint64_t ms = n->now_ms - n->succession->moved_ms;

	if (!node_is_leader(n) || n->succession->moved_ms == 0 ||
	    ms < node_stall_ms(n))
		return 0;
	return ms;
}

static void
follow_progress(struct node *n, const struct core_status *s)
{
	struct succession *u = n->succession;
	const uint64_t progress = measure_progress(n, s);

	if (s->commit == s->last.index)
		u->moved_ms = 0;
	else if (u->moved_ms == 0 || progress != u->progress ||
		 node_awaits_link(n, s->last.index) || is_any_receiving(n, s))
		u->moved_ms = n->now_ms;
	u->progress = progress;
}

/* ---- whether another member would do better ---- */

static bool
is_majority(const struct node *n, const struct id_set *ids)
{
	struct quorum_value values[LIMIT_MEMBERS];
	size_t i;

	for (i = 0; i < ids->count; i++)
		values[i] = (struct quorum_value){ids->ids[i], 1};
	return quorum_reached(&core_configuration(n->core)->configuration,
			      values, ids->count) != 0;
}

static bool
reach_each_other(const struct node *n, rk_id a, rk_id b)
{
	return id_set_contains(&reach_of(n, a)->reaches, b) &&
	       id_set_contains(&reach_of(n, b)->reaches, a);
}

/* The other voters that could store entries if another leader sent them. */
static struct id_set
find_able(const struct node *n, const struct core_status *s)
{
	const struct core_stream_status *p;
	struct id_set able = {};

	for (p = s->streams; p < s->streams + s->stream_count; p++) {
		if (p->voter && succession_is_available(n, p) && !p->is_slow)
			id_set_add(&able, p->peer);
	}
	return able;
}

/* Whether `id` and those of `able` that it is in touch with are a majority. */
static bool
could_lead(const struct node *n, rk_id id, const struct id_set *able)
{
	struct id_set with = {.count = 1, .ids = {id}};
	size_t i;

	for (i = 0; i < able->count; i++) {
		if (reach_each_other(n, id, able->ids[i]))
			id_set_add(&with, able->ids[i]);
	}
	return id_set_contains(able, id) && is_majority(n, &with);
}

/* The data voter with most entries that could lead without this member; null:
 * there is none. */
static const struct core_stream_status *
find_heir(const struct node *n, const struct core_status *s)
{
	const struct id_set *voters = &s->configuration.configuration.voters;
	const struct core_stream_status *p, *best = nullptr;
	const struct id_set able = find_able(n, s);

	for (p = s->streams; p < s->streams + s->stream_count; p++) {
		if (id_set_contains(voters, p->peer) &&
		    !witness_is_self(n, p->peer) &&
		    p->state != STREAM_SNAPSHOTTING &&
		    could_lead(n, p->peer, &able) &&
		    (best == nullptr || p->match > best->match))
			best = p;
	}
	return best;
}

static bool
misses(const struct node *n, rk_id from, rk_id to)
{
	return id_set_contains(&reach_of(n, from)->misses, to);
}

/* Whether probes fail, in either direction, with a majority that answers
 * heartbeats. */
static bool
is_apart(const struct node *n, const struct core_status *s)
{
	const struct core_stream_status *p;
	struct id_set missing = {};

	for (p = s->streams; p < s->streams + s->stream_count; p++) {
		if (changes_is_reachable(n, p) &&
		    (misses(n, p->peer, n->self.id) ||
		     misses(n, n->self.id, p->peer)))
			id_set_add(&missing, p->peer);
	}
	return is_majority(n, &missing);
}

/* ---- giving way ---- */

/* Whether the trouble has lasted long enough. Strikes are forgotten after a
 * time in which every other member could have had its turn. */
static bool
has_waited(struct node *n)
{
	const uint64_t unit_ms = 2 * n->settings.core.election_timeout_max_ms;
	struct succession *u = n->succession;

	if (u->trouble_ms == 0) {
		u->trouble_ms = n->now_ms;
		if (n->now_ms - u->struck_ms > (LIMIT_MEMBERS * unit_ms)
						       << u->strikes)
			u->strikes = 0;
	}
	return n->now_ms - u->trouble_ms >= (unit_ms << u->strikes) - unit_ms;
}

static void
give_way(struct node *n, struct event *ev)
{
	struct succession *u = n->succession;

	u->strikes += u->strikes < STRIKES_MAX;
	u->was_stalled = succession_stalled_ms(n) != 0;
	u->struck_ms = n->now_ms;
	u->struck_term = core_term(n->core);
	u->trouble_ms = 0;
	node_step(n, ev, nullptr);
}

/* Giving way has helped if probes of the next leader pass. But whether entries
 * arrive is known only to that leader. */
static void
forgive(struct node *n)
{
	const rk_id leader = core_leader(n->core);
	struct succession *u = n->succession;

	if (!u->was_stalled && leader != 0 && leader != n->self.id &&
	    id_set_contains(&reach_of(n, n->self.id)->reaches, leader))
		u->strikes = 0;
}

static void
consider(struct node *n, const struct core_status *s)
{
	const bool is_stalled = succession_stalled_ms(n) != 0;
	const struct core_stream_status *heir =
		is_stalled || is_apart(n, s) ? find_heir(n, s) : nullptr;

	/* An heir that is far behind may need entries that only this member
	 * has. It catches up here at least as fast as from a witness. */
	if (heir == nullptr ||
	    (!is_stalled &&
	     heir->match + n->settings.core.replication_lag_threshold <
		     s->commit)) {
		n->succession->trouble_ms = 0;
	} else if (!has_waited(n)) {
		return;
	} else if (is_stalled) {
		trace_line(
			n->trace, TRACE_WARNING,
			"entries do not arrive at a majority: stepping down");
		give_way(n, &(struct event){.type = EVENT_RESIGN});
	} else if (!succession_works(n, heir) ||
		   n->succession->struck_term == s->hard_state.term) {
		/* A handover would fail, or has failed. */
		trace_line(n->trace, TRACE_WARNING,
			   "new connections to or from a majority fail: "
			   "stepping down");
		give_way(n, &(struct event){.type = EVENT_RESIGN});
	} else if (!s->transferring) {
		trace_line(n->trace, TRACE_WARNING,
			   "new connections to or from a majority fail: "
			   "handing leadership over to member %" PRIu64,
			   heir->peer);
		give_way(n, &(struct event){.type = EVENT_TRANSFER,
					    .as.transfer_to = heir->peer});
	}
}

void
succession_tick(struct node *n)
{
	struct succession *u = n->succession;
	struct core_status s;

	if (!node_is_leader(n) || n->ending.is_stopping) {
		u->moved_ms = u->trouble_ms = 0;
		if (u->strikes != 0)
			forgive(n);
		return;
	}
	if (n->now_ms < u->due_ms)
		return;
	/* Time in which this process did not run is no fault of the links. */
	if (n->now_ms >= u->due_ms + n->settings.core.election_timeout_max_ms)
		u->moved_ms = 0;
	u->due_ms = n->now_ms + n->settings.core.heartbeat_interval_ms / 2;
	core_status(n->core, &s);
	follow_progress(n, &s);
	if (clone_trouble(n) != nullptr)
		node_step(n, &(struct event){.type = EVENT_RESIGN}, nullptr);
	else
		consider(n, &s);
}
