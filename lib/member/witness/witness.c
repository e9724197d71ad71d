/* witness.c - a member that votes, but keeps no history. */

#include "member/witness/witness.h"

#include <stdio.h>
#include <string.h>

#include "core/configuration.h"
#include "core/quorum.h"
#include "member/node/node.h"
#include "member/storage/disk.h"

/* The log is dropped by whole segments, so they are a small part of the
 * space. */
#define SEGMENT_PART        32
#define SEGMENT_LEAST_BYTES (32U << 10)
#define SEGMENT_MOST_BYTES  (2U << 20)

/* What the directory has besides the log's segments: two prepared ones, one
 * that is being started, and one for all small files. */
#define OTHER_SEGMENTS 4

/* For this many of the longest election timeouts, only data members stand. */
#define WAIT_TIMEOUTS 2

/* ---- what all data members have ---- */

static size_t
count_witnesses(const struct node *n, const struct id_set *set)
{
	size_t count = 0, i;

	for (i = 0; i < set->count; i++)
		count += witness_is_self(n, set->ids[i]);
	return count;
}

rk_index
witness_copied(const struct node *n, const struct id_set *voters)
{
	size_t i;

	for (i = 0; i < voters->count; i++) {
		if (!id_set_contains(&n->witness.voters, voters->ids[i]) &&
		    !witness_is_self(n, voters->ids[i]))
			return 0;
	}
	return n->witness.copied;
}

static void
follow_voters(struct node *n)
{
	const struct id_set *voters =
		&core_configuration(n->core)->configuration.voters;

	n->witness.copied = witness_copied(n, voters);
	n->witness.voters = *voters;
}

static void
raise_to(struct witness *w, rk_index index)
{
	if (index > w->everywhere)
		w->everywhere = index;
	if (index > w->copied)
		w->copied = index;
}

/* A learner cannot take over, so entries are kept for it only if it is to be
 * the second copy. */
rk_index
witness_everywhere(struct node *n)
{
	const struct configuration *c =
		&core_configuration(n->core)->configuration;
	size_t witnesses = count_witnesses(n, &c->voters);
	bool has_copy = c->voters.count - witnesses > 1;
	const struct core_stream_status *p;
	struct core_status s;
	rk_index least, has;

	if (witnesses == 0 && count_witnesses(n, &c->old) == 0 &&
	    count_witnesses(n, &c->learners) == 0)
		return n->witness.everywhere = n->witness.copied = 0;
	/* A leader's last messages may leave after it has stepped down, and
	 * then it knows nothing about the others. */
	if (!node_is_leader(n))
		return 0;
	follow_voters(n);
	core_status(n->core, &s);
	/* A leader may commit entries that are not on its own disk. */
	least = s.commit < s.stable ? s.commit : s.stable;
	for (p = s.streams; p < s.streams + s.stream_count; p++) {
		if (witness_is_self(n, p->peer) || (has_copy && !p->voter))
			continue;
		/* It may have confirmed nothing in this term. */
		has = p->match != 0 ? p->match : n->witness.copied;
		if (has < least)
			least = has;
	}
	raise_to(&n->witness, least);
	return least;
}

/* ---- elections ---- */

static void
hear_candidate(struct node *n, const struct message_vote *vote)
{
	const struct core_settings *s = &n->settings.core;
	struct witness *w = &n->witness;

	/* This log continues the candidate's, so the witness can help it. */
	if (vote->last.term != 0 &&
	    core_term_at(n->core, vote->last.index) == vote->last.term)
		w->stranded.count = 0;
	if (quorum_may_grant_vote(core_last(n->core), vote->last)) {
		w->needed_ms = 0;
		if (!vote->pre)
			w->voted_ms = n->now_ms;
	} else if (!node_has_live_leader(n) &&
		   n->now_ms >= w->voted_ms + s->election_timeout_min_ms) {
		w->needed_ms = n->now_ms + s->election_timeout_max_ms;
		w->is_asked = true;
	}
}

const char *
witness_trouble(const struct node *n, char *text, size_t size)
{
	if (!n->witness.is_leader_short)
		return nullptr;
	snprintf(text, size,
		 "votes for nobody: the others lost entries up to %" PRIu64
		 "; replace this witness; see raftkit-operations(7)",
		 n->witness.everywhere);
	return text;
}

static void
hear_commit(struct node *n, rk_index committed)
{
	struct witness *w = &n->witness;
	char text[160];

	if (committed >= w->everywhere) {
		w->short_ms = 0;
		w->is_leader_short = false;
	} else if (w->short_ms == 0) {
		w->short_ms = n->now_ms;
	} else if (!w->is_leader_short &&
		   n->now_ms - w->short_ms >=
			   n->settings.core.election_timeout_min_ms) {
		w->is_leader_short = true;
		trace_line(n->trace, TRACE_ERROR, "%s",
			   witness_trouble(n, text, sizeof text));
	}
}

void
witness_hear(struct node *n, const struct peer_message *pm)
{
	const struct message *m = &pm->message;
	struct witness *w = &n->witness;

	if (m->type == MESSAGE_VOTE && n->settings.witness != 0)
		hear_candidate(n, &m->as.vote);
	follow_voters(n);
	if (m->term != core_term(n->core) || m->from != core_leader(n->core))
		return;
	if (strcmp(w->leader, pm->incarnation) != 0) {
		memcpy(w->leader, pm->incarnation, sizeof w->leader);
		w->before = w->everywhere;
	}
	/* Requests overtake one another, and a new leader may know less. */
	raise_to(w, pm->everywhere);
	if (pm->committed != 0 && n->settings.witness != 0)
		hear_commit(n, n->heard.term == m->term ? n->heard.commit : 0);
}

bool
witness_discards(struct node *n, const struct message *reply)
{
	struct witness *w = &n->witness;

	if (w->stranded.count == 0 || !id_set_contains(&w->voters, reply->from))
		return false;
	/* In a later term, another leader may have given it the entries. */
	if (id_set_contains(&w->stranded, reply->from) &&
	    reply->term == w->stranded_term)
		return true;
	/* This member may be an heir, and need the votes of the others. */
	w->stranded.count = 0;
	return false;
}

void
witness_forget_leader(struct node *n, const char *leader)
{
	struct witness *w = &n->witness;

	if (strcmp(w->leader, leader) != 0)
		return;
	if (w->everywhere > w->before)
		w->everywhere = w->before;
	if (w->copied > w->before)
		w->copied = w->before;
}

bool
witness_serves(const struct node *n)
{
	return node_is_leader(n) && n->settings.witness == 0;
}

bool
witness_waits(const struct node *n, const struct event *ev)
{
	uint64_t since_ms;

	if (n->settings.witness == 0 || n->now_ms < n->witness.needed_ms)
		return false;
	/* A reply only continues an election that it was allowed to begin. */
	if (ev->type == EVENT_RECEIVE &&
	    (ev->as.receive->type == MESSAGE_TIMEOUT_NOW ||
	     ev->as.receive->type == MESSAGE_VOTE_REPLY))
		return false;
	since_ms = core_contact_ms(n->core);
	if (since_ms < n->started_ms)
		since_ms = n->started_ms;
	/* With an empty log it has nothing that others could lack. */
	return core_last(n->core).index == 0 ||
	       n->now_ms - since_ms <
		       WAIT_TIMEOUTS * n->settings.core.election_timeout_max_ms;
}

/* Space on the disk counts first, then the number of entries. */
static bool
is_better_heir(const struct node *n, const struct core_stream_status *a,
	       const struct core_stream_status *b)
{
	bool a_is_full = id_set_contains(&n->space.full, a->peer);
	bool b_is_full = id_set_contains(&n->space.full, b->peer);

	return a_is_full != b_is_full ? b_is_full : a->match > b->match;
}

/* The best of the voters that answer and can be given what they lack; 0: there
 * is none. */
static rk_id
find_heir(const struct node *n)
{
	const struct core_stream_status *p, *best = nullptr;
	struct core_status s;

	core_status(n->core, &s);
	for (p = s.streams; p < s.streams + s.stream_count; p++) {
		if (id_set_contains(&s.configuration.configuration.voters,
				    p->peer) &&
		    p->state != STREAM_SNAPSHOTTING && p->contact_ms != 0 &&
		    n->now_ms - p->contact_ms <
			    n->settings.core.election_timeout_min_ms &&
		    (best == nullptr || is_better_heir(n, p, best)))
			best = p;
	}
	return best != nullptr ? best->peer : 0;
}

/* There is no heir. Members refuse to vote while they have a leader, so to go
 * on leading could keep a majority of data members from electing one of them.
 */
static void
note_stranded(struct node *n)
{
	const struct core_stream_status *p;
	struct witness *w = &n->witness;
	struct core_status s;

	if (w->stranded_term != core_term(n->core))
		w->stranded.count = 0;
	w->stranded_term = core_term(n->core);
	core_status(n->core, &s);
	for (p = s.streams; p < s.streams + s.stream_count; p++) {
		if (p->voter && p->state == STREAM_SNAPSHOTTING)
			id_set_add(&w->stranded, p->peer);
	}
}

/* The core sends the heir what it lacks, and then lets it stand. */
static void
hand_over(struct node *n)
{
	struct event ev = {.type = EVENT_TRANSFER};

	witness_everywhere(n);
	if (core_is_transferring(n->core))
		return;
	ev.as.transfer_to = find_heir(n);
	if (ev.as.transfer_to == 0) {
		note_stranded(n);
		return;
	}
	if (node_step(n, &ev, nullptr) != CORE_OK ||
	    n->witness.heir == ev.as.transfer_to)
		return;
	n->witness.heir = ev.as.transfer_to;
	trace_line(n->trace, TRACE_INFO,
		   "a witness leads only to pass on entries: member %" PRIu64
		   " takes over when it has them",
		   n->witness.heir);
}

void
witness_tick(struct node *n)
{
	struct event ev = {.type = EVENT_CAMPAIGN};
	struct witness *w = &n->witness;

	follow_voters(n);
	if (!node_has_live_leader(n))
		witness_save(n);
	if (w->is_asked && !node_has_live_leader(n) &&
	    core_role(n->core) != ROLE_CANDIDATE)
		node_step(n, &ev, nullptr);
	w->is_asked = false;
	if (node_is_leader(n))
		hand_over(n);
	else
		w->heir = 0;
}

/* ---- space ---- */

void
witness_configure(struct node *n)
{
	uint64_t bytes = n->settings.witness_space / SEGMENT_PART;
	uint64_t inflight =
		CORE_WITNESS_PAYLOADS * n->settings.core.max_payload_bytes;

	if (n->settings.core.max_inflight_bytes > inflight)
		n->settings.core.max_inflight_bytes = inflight;
	if (bytes < SEGMENT_LEAST_BYTES)
		bytes = SEGMENT_LEAST_BYTES;
	if (bytes > SEGMENT_MOST_BYTES)
		bytes = SEGMENT_MOST_BYTES;
	if (bytes < n->segment_bytes)
		n->segment_bytes = bytes;
	/* The log begins where the snapshot ends, and the core decides
	 * neither. */
	n->settings.core.snapshot_logs_since_last = 0;
	n->settings.core.trailing_entries = 0;
	n->settings.core.trailing_bytes = 0;
}

void
witness_adopt_snapshot(struct node *n, const struct snapshot_header *h)
{
	struct witness *w = &n->witness;
	const struct id_set *voters =
		&h->meta.configuration.configuration.voters;

	w->copied = witness_copied(n, voters);
	w->voters = *voters;
	raise_to(w, h->everywhere);
	witness_note_snapshot(n, h);
}

void
witness_note_snapshot(struct node *n, const struct snapshot_header *h)
{
	struct witness *w = &n->witness;

	if (h->meta.last.index <= w->base)
		return;
	w->base = h->meta.last.index;
	w->base_time_ms = h->time_ms;
}

/* The space of a segment, which is reserved as a whole. */
static uint64_t
file_bytes(const struct node *n, struct log_file_use f)
{
	return f.bytes > n->segment_bytes ? f.bytes : n->segment_bytes;
}

static uint64_t
log_bytes(const struct node *n)
{
	uint64_t bytes = 0;
	size_t i;

	for (i = 0; i < log_map_file_count(n->map); i++)
		bytes += file_bytes(n, log_map_file(n->map, i));
	return bytes;
}

/* What is left for segments, with room for the next append. At least one. */
static uint64_t
budget_bytes(const struct node *n)
{
	uint64_t limit = n->settings.witness_space;
	uint64_t next = 2 * n->settings.core.max_payload_bytes;
	uint64_t other = OTHER_SEGMENTS * n->segment_bytes +
			 n->witness.long_bytes +
			 (next < limit / 4 ? next : limit / 4);

	return limit > other + n->segment_bytes ? limit - other
						: n->segment_bytes;
}

rk_index
witness_surplus(struct node *n, rk_index committed)
{
	uint64_t bytes = log_bytes(n), budget = budget_bytes(n);
	struct witness *w = &n->witness;
	rk_index to = 0;
	size_t i;

	for (i = 0; i + 1 < log_map_file_count(n->map); i++) {
		struct log_file_use f = log_map_file(n->map, i);
		bool is_needed = f.last > w->copied && f.last > w->base;

		w->has_long_file |= f.bytes > n->segment_bytes;
		if (f.last > committed || (is_needed && bytes <= budget))
			break;
		bytes -= file_bytes(n, f);
		if (f.last > w->base)
			to = f.last;
	}
	return to;
}

bool
witness_lacks_room(struct node *n, size_t bytes)
{
	uint64_t waiting = disk_waiting_bytes(n);
	struct witness *w = &n->witness;
	bool lacks;

	/* All that it takes before the next segment begins is dropped with the
	 * erased data. */
	if (erasures_taint_log(&n->erasures))
		return true;
	if (bytes > n->settings.core.max_payload_bytes && bytes > w->long_bytes)
		w->long_bytes = bytes;
	/* Appends may leave half of each segment empty. */
	lacks = log_bytes(n) + OTHER_SEGMENTS * n->segment_bytes +
				2 * (waiting + bytes) + n->disk.obsolete_bytes >
			n->settings.witness_space &&
		(waiting != 0 || n->disk.obsolete_bytes != 0 ||
		 w->is_dropping ||
		 witness_surplus(n, core_commit(n->core)) != 0);
	if (!lacks && bytes >= w->long_bytes)
		w->long_bytes = 0;
	return lacks;
}

void
witness_state(const struct node *n, struct witness_state *s)
{
	size_t count = log_map_file_count(n->map), i;
	uint64_t bytes = 0, budget = budget_bytes(n);

	*s = (struct witness_state){.everywhere = n->witness.copied,
				    .first = n->witness.base + 1,
				    .limit = n->settings.witness_space};
	for (i = 0; i < count; i++) {
		struct log_file_use f = log_map_file(n->map, i);

		if (f.last > s->everywhere)
			bytes += i + 1 < count ? file_bytes(n, f) : f.bytes;
	}
	/* With their share of the other files. */
	s->bytes = bytes >= budget ? s->limit
				   : (uint64_t)((double)bytes / (double)budget *
						(double)s->limit);
}
