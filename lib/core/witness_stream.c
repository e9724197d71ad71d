/* witness_stream.c - whether the leader sends entries to a witness, and which.
 *
 *   spared -> fed     a data member is down, or late
 *   fed -> spared     all have been well for a while, and have caught up
 *
 * A data member is late if it stores nothing for half a heartbeat interval,
 * although another one has more on disk. So disks that are all slow, and long
 * queues under load, make nobody late. */

#include "core/witness_stream.h"

#include "core/configuration.h"
#include "core/replication.h"

/* A data member has a millisecond more for this many bytes in flight. Nothing
 * fails on a slower link: the witness is fed, and commits do not wait for that
 * link. */
#define BYTES_PER_MS 16384

/* After trouble, a witness is fed for at most this many heartbeat intervals. */
#define HOLD_HEARTBEATS 5

/* A witness skips entries if they are more than this fraction of a payload.
 * Fewer cost its disk less than a snapshot does. */
#define SKIP_FRACTION 16

/* A spared witness is moved forward with the first commit after this time. So
 * even after a restart, it votes for no member that was restored from a copy
 * much older than this. */
#define FORWARD_MS (UINT64_C(3600) * 1000)

/* The voters that keep the history. */
struct data_members {
	rk_index least; /* All have the entries up to here on disk. */
	rk_index most;  /* At least one has the entries up to here on disk. */
	/* The same as `least`, but for a member that has acknowledged nothing
	 * in this term, by what an earlier leader said. */
	rk_index known;
	uint64_t inflight_bytes; /* The most that one has not acknowledged. */
	bool are_up;             /* They work, and they are a majority. */
};

static bool
is_up(const struct core *c, const struct stream *s)
{
	return s->proven && s->backoff.failures == 0 &&
	       s->state != STREAM_SNAPSHOTTING &&
	       c->now_ms - s->contact_ms < c->settings.election_timeout_min_ms;
}

static struct data_members
survey(const struct core *c)
{
	const struct configuration *members = state_configuration(c);
	struct data_members d = {.are_up = true};
	struct quorum_value votes[LIMIT_MEMBERS + 1] = {{c->settings.id, 1}};
	size_t count = 1;
	size_t i;

	d.least = d.most = d.known = c->durable.stable;
	for (i = 0; i < c->lead.stream_count; i++) {
		const struct stream *s = &c->lead.streams[i];
		rk_index has = s->proven ? s->match : c->everywhere;

		if (s->target == c->witness ||
		    !configuration_is_voter(members, s->target))
			continue;
		votes[count++] = (struct quorum_value){s->target, 1};
		d.are_up = d.are_up && is_up(c, s);
		if (s->match < d.least)
			d.least = s->match;
		if (has < d.known)
			d.known = has;
		if (s->match > d.most)
			d.most = s->match;
		if (s->window.bytes > d.inflight_bytes)
			d.inflight_bytes = s->window.bytes;
	}
	/* A learner may be about to become the second copy. */
	if (count == 1)
		d.known = c->everywhere;
	d.are_up = d.are_up && quorum_reached(members, votes, count) != 0;
	return d;
}

/* Start, restart or stop the timer of the slowest data member. */
static void
time_slowest(struct core *c, const struct data_members *d)
{
	struct sparing *p = &c->lead.sparing;

	if (d->least == d->most)
		p->late_ms = 0;
	else if (p->late_ms == 0 || d->least != p->least)
		p->late_ms = c->now_ms +
			     (c->settings.heartbeat_interval_ms + 1) / 2 +
			     d->inflight_bytes / BYTES_PER_MS;
	p->least = d->least;
}

/* A data member is down or late. One slow moment costs the witness little, but
 * the longer the trouble lasts or recurs, the longer the witness is fed
 * afterwards. */
static void
note_trouble(struct core *c)
{
	struct sparing *p = &c->lead.sparing;
	uint64_t max_ms = HOLD_HEARTBEATS * c->settings.heartbeat_interval_ms;
	uint64_t hold_ms;

	if (p->until_ms == 0 || c->now_ms >= p->until_ms + max_ms)
		p->trouble_ms = c->now_ms;
	hold_ms = c->now_ms - p->trouble_ms + 1;
	p->until_ms = c->now_ms + (hold_ms < max_ms ? hold_ms : max_ms);
	p->is_on = false;
}

/* Whether commits would hardly have to wait for the slowest data member. */
static bool
have_caught_up(const struct core *c, const struct data_members *d)
{
	if (d->least >= c->commit)
		return true;
	return d->least >= c->ledger.compacted.index &&
	       c->commit - d->least <= c->settings.replication_lag_threshold &&
	       ledger_bytes(&c->ledger, d->least + 1, c->commit + 1) <=
		       c->settings.max_payload_bytes;
}

/* Whether the witness needs entries although the data members are well: it must
 * know the members and this leader's term, and regain what it has lost. */
static bool
needs_entries(const struct core *c, const struct stream *w)
{
	return w->match < c->lead.term_start || w->rollback.owed != 0 ||
	       w->rollback.owes ||
	       w->match < ledger_configuration(&c->ledger, c->ledger.last)
				  ->index ||
	       c->lead.transfer_to == w->target;
}

/* Whether the node knows the members at entry `to`. It has none before those of
 * its snapshot. Once newer ones are committed, it may have to read the log. */
static bool
knows_members_at(const struct core *c, rk_index to)
{
	rk_index index = ledger_configuration(&c->ledger, to)->index;

	return to >= c->ledger.snapshot.configuration.index &&
	       (index > c->ledger.compacted.index ||
		index == ledger_configuration(&c->ledger, c->commit)->index);
}

/* Whether the witness should skip the entries up to `to`, which it lacks. */
static bool
should_skip(const struct core *c, const struct stream *w, rk_index to)
{
	uint64_t max_bytes = c->settings.max_payload_bytes / SKIP_FRACTION;
	uint64_t bytes;

	/* The node needs the timestamp of that entry, and its members. */
	if (to <= c->ledger.compacted.index || !knows_members_at(c, to))
		return false;
	if (w->next <= c->ledger.compacted.index)
		return true;
	if (!w->witness.is_spared)
		return ledger_fit(&c->ledger, w->next, to + 1, max_bytes,
				  &bytes) <= to;
	/* A leader that has just started does not know what it may skip. Keep
	 * what it would have to send small, and in its log. */
	if (w->match < c->ledger.snapshot.last.index)
		return to >= c->ledger.snapshot.last.index;
	return to > c->lead.sparing.skippable &&
	       c->now_ms - w->pace.progress_ms >= FORWARD_MS;
}

void
witness_stream_pump(struct core *c)
{
	struct sparing *p = &c->lead.sparing;
	struct stream *w = replication_find(c, c->witness);
	struct data_members d;
	rk_index to;
	size_t i;

	for (i = 0; i < c->lead.stream_count; i++) {
		c->lead.streams[i].witness.is_target = &c->lead.streams[i] == w;
		c->lead.streams[i].witness.is_spared = false;
		c->lead.streams[i].witness.skip_to = 0;
	}
	if (w == nullptr) {
		*p = (struct sparing){};
		return;
	}
	d = survey(c);
	time_slowest(c, &d);
	if (!d.are_up || (p->late_ms != 0 && p->late_ms <= c->now_ms))
		note_trouble(c);
	else if (!p->is_on && p->until_ms <= c->now_ms)
		p->is_on = have_caught_up(c, &d);
	w->witness.is_spared = p->is_on && !needs_entries(c, w);
	/* The witness acknowledges what it skips. That must commit nothing. */
	to = d.known < c->commit ? d.known : c->commit;
	if (w->next <= to && should_skip(c, w, to))
		w->witness.skip_to = to;
	p->skippable = to;
}

uint64_t
witness_stream_deadline_ms(const struct core *c)
{
	const struct sparing *p = &c->lead.sparing;

	return p->is_on && p->late_ms != 0 ? p->late_ms : UINT64_MAX;
}
