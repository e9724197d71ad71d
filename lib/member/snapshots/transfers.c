/* transfers.c - send snapshots to other members, chunk by chunk. States:
 *
 *   OPENING    the janitor opens the snapshot's file; several transfers of the
 *              same snapshot share it
 *   SENDING    chunks are in flight, or the next one is scheduled
 *   FAILED     there were too many errors; the next tick tells the core
 *   OVER       installed or no longer needed; the next tick frees it
 *
 *   OPENING -> SENDING   advance       the file is open
 *   OPENING -> FAILED    advance       it cannot be opened
 *   SENDING -> FAILED    back_off      too many failures in a row
 *   SENDING -> FAILED    handle_reply  the peer restarts an outdated snapshot
 *   SENDING -> OVER      handle_reply  the peer has installed the snapshot
 *   OPENING, SENDING -> FAILED  transfers_restart
 *   any     -> OVER      transfers_start, transfers_tick
 *
 * Each reply from the peer names the next offset. The peer counts bytes that it
 * got from any leader, so a transfer resumes where an earlier one stopped.
 * Once the peer has accepted a chunk, the next ones are pipelined, so that a
 * distant link is not idle. */

#include <assert.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/prng.h"
#include "core/pace.h"
#include "disk/store/snapshot.h"
#include "member/cluster/exchange.h"
#include "member/cluster/members.h"
#include "member/node/node.h"
#include "member/snapshots/erase.h"
#include "member/snapshots/erase_parts.h"
#include "member/snapshots/transfers.h"

/* After this many failures in a row the core is notified. It waits a little,
 * then asks for a transfer of the newest snapshot. Fewer failures are allowed
 * if the peer has no bytes of this snapshot yet. */
#define FAILURES_MAX         10
#define FAILURES_MAX_AT_ZERO 2

/* Limits of the pause after a failure. The pause doubles each time, and jitter
 * shortens it by up to half. */
#define RETRY_MIN_MS UINT64_C(50)
#define RETRY_MAX_MS UINT64_C(1000)

/* While entries are appended, a transfer pauses after each chunk, PAUSE_FACTOR
 * times as long as the chunk took, but at most PAUSE_MAX_MS. This leaves
 * network, disk and processor capacity for appends. */
#define PAUSE_FACTOR 3
#define PAUSE_MAX_MS 50

/* A chunk is sent behind another one only after this time. A peer that answers
 * sooner is kept busy by one at a time, which needs less memory. */
#define PIPELINE_MS 20

/* The least value of the setting. */
#define CHUNK_LEAST_BYTES 4096

/* After the last chunk, the peer has to check and sync the snapshot. */
#define FINISH_BYTES_PER_MS 20000
#define FINISH_MS           10000

/* A transfer that starts within this time of a failure is a retry. */
#define RETRY_WITHIN_MS 60000

enum transfer_state {
	TRANSFER_OPENING,
	TRANSFER_SENDING,
	TRANSFER_FAILED,
	TRANSFER_OVER,
};

/* A chunk in flight. */
struct sent_chunk {
	struct sent_chunk *next;
	struct transfer *transfer;
	struct outbound_call *call;
	struct exchange sent;
	uint64_t end; /* The offset after it. */
	struct pace_arrival timing;
	rk_index last; /* Last index of the log when it was sent. */
};

struct transfer {
	struct node *node;
	struct effect_snapshot_send what;
	rk_term term; /* The term in which the core asked for the transfer. */
	uint64_t number;
	enum transfer_state state;
	struct share *share;
	struct sent_chunk *chunks; /* Newest first. */
	uint64_t offset;           /* The peer has the bytes before it. */
	bool is_in_step; /* The peer has accepted the last chunk as it was. */
	bool is_near;    /* It has answered a chunk within PIPELINE_MS. */
	struct pace pace;
	uint64_t next_ms;  /* Send the next chunk at this time or later. */
	unsigned failures; /* In a row. */
};

/* The last failure of the transfers to a member. They are retried for as long
 * as it is down or lacks space, and the trace says so only once. */
struct failure {
	rk_id peer;
	enum rk_code code;
	uint64_t until_ms; /* 0: a chunk has been accepted since. */
};

struct transfers {
	struct failure failures[LIMIT_MEMBERS];
	struct transfer **items;
	size_t count;
	size_t cap;
	struct share *shares; /* Of all transfers. */
	uint64_t last_number; /* The number of the last transfer. */
	uint64_t last_chunk;  /* Request number of the last chunk. */
	struct prng jitter;
};

static const bool may_become[4][4] = {
	[TRANSFER_OPENING][TRANSFER_SENDING] = true,
	[TRANSFER_OPENING][TRANSFER_FAILED] = true,
	[TRANSFER_OPENING][TRANSFER_OVER] = true,
	[TRANSFER_SENDING][TRANSFER_FAILED] = true,
	[TRANSFER_SENDING][TRANSFER_OVER] = true,
	[TRANSFER_FAILED][TRANSFER_OVER] = true,
};

/* ---- the open file of a snapshot, which all its transfers share ---- */

struct share {
	struct share *next;
	struct log_end last;
	size_t users;
	bool is_stale; /* Stale: not for new transfers. */
	/* The janitor is opening it; `source` is not valid yet. */
	bool opening;
	struct snapshot_source *source; /* Null after a failure. */
	struct rk_error err;            /* Why `source` is null. */
};

static void
drop_unused(struct transfers *all, struct share *s)
{
	struct share **at = &all->shares;

	if (s->users != 0 || s->opening)
		return;
	while (*at != s)
		at = &(*at)->next;
	*at = s->next;
	snapshot_source_free(s->source);
	mem_free(s);
}

static enum rk_code
run_open(void *job, const char *dir, struct rk_error *err)
{
	struct share *s = *(struct share **)job;

	return snapshot_source_open(dir, s->last, &s->source, err);
}

static void
done_open(struct node *n, void *job, struct rk_error *err)
{
	struct share *s = *(struct share **)job;

	s->opening = false;
	s->err = *err;
	drop_unused(n->transfers, s);
}

/* Use the snapshot that ends at `last`. If it is not open, the janitor opens
 * it. */
static struct share *
share_use(struct node *n, struct log_end last)
{
	struct share **list = &n->transfers->shares;
	struct share *s;

	for (s = *list; s != nullptr; s = s->next) {
		if (s->last.index == last.index && s->last.term == last.term &&
		    !s->err.code && !s->is_stale) {
			s->users++;
			return s;
		}
	}
	s = mem_alloc(1, sizeof *s);
	*s = (struct share){
		.next = *list, .last = last, .users = 1, .opening = true};
	*list = s;
	node_submit(n, run_open, done_open, &s, sizeof(struct share *));
	return s;
}

/* Make up a snapshot that is only a header, for one transfer to a witness. */
static struct share *
share_bare(struct node *n, const struct snapshot_meta *meta)
{
	struct snapshot_header h = {.meta = *meta,
				    .machine = SNAPSHOT_BARE,
				    .everywhere = meta->last.index};
	struct share *s = mem_alloc(1, sizeof *s);

	memcpy(h.cluster, n->identity.cluster, sizeof h.cluster);
	h.time_ms = node_entry_time_ms(n, meta->last.index);
	members_encode(&h.addresses, &meta->configuration.configuration,
		       members_at(n, meta->configuration.index));
	/* The witness may skip an entry that erases data in its log. Only a
	 * configuration does that, which is known once it is applied. */
	if (n->erasing->is_used || erase_is_due(n) ||
	    machine_applied(n->machine) <= meta->configuration.index)
		erased_encode(&(struct erased_list){}, &h.erased);
	*s = (struct share){.next = n->transfers->shares,
			    .users = 1,
			    .is_stale = true,
			    .source = snapshot_source_take(&h)};
	n->transfers->shares = s;
	return s;
}

/* Like snapshot_source_read(), but also RK_CORRUPT if the history is corrupt in
 * that range, which triggers a repair. */
static enum rk_code
share_read(struct node *n, struct snapshot_source *source, uint64_t offset,
	   size_t max, struct bytes *out, struct rk_error *err)
{
	size_t before = out->len;
	struct rk_error why;
	enum rk_code rc;

	rc = snapshot_source_read(source, offset, max, out, err);
	if ((rc && rc != RK_CORRUPT) || n->apply.is_paused)
		return rc;
	/* Check even if the source hit a hole, so that the repair starts at
	 * once. */
	if (!rc)
		max = out->len - before;
	if (history_check(machine_history(n->machine),
			  snapshot_source_history_offset(source, offset),
			  snapshot_source_history_offset(source, offset + max),
			  &why) == RK_OK)
		return rc;
	*err = why;
	return why.code;
}

/* ---- transfers ---- */

static void
become(struct transfer *t, enum transfer_state state)
{
	assert(may_become[t->state][state]);
	t->state = state;
}

void
transfers_open(struct node *n)
{
	n->transfers = mem_alloc(1, sizeof *n->transfers);
	prng_init(&n->transfers->jitter, prng_entropy());
}

static void
cancel_chunks(struct transfer *t)
{
	t->is_in_step = false;
	while (t->chunks != nullptr)
		outbound_cancel(t->chunks->call);
}

/* Free transfer `i`, and cancel its requests. */
static void
end(struct transfers *all, size_t i)
{
	struct transfer *t = all->items[i];

	all->items[i] = all->items[--all->count];
	cancel_chunks(t);
	t->share->users--;
	drop_unused(all, t->share);
	mem_free(t);
}

void
transfers_close(struct node *n)
{
	struct transfers *all = n->transfers;

	/* The janitor has stopped, so each share goes with its last user. */
	while (all->count != 0)
		end(all, 0);
	mem_free(all->items);
	mem_free(all);
}

/* ---- chunks ---- */

/* The record for `peer`. If it has none, it gets the oldest one. */
static struct failure *
claim_failure(struct transfers *all, rk_id peer)
{
	struct failure *f, *oldest = all->failures;

	for (f = all->failures; f < all->failures + LEN(all->failures); f++) {
		if (f->peer == peer)
			return f;
		if (f->until_ms < oldest->until_ms)
			oldest = f;
	}
	*oldest = (struct failure){.peer = peer};
	return oldest;
}

/* A chunk failed: wait before the next attempt. `why` is only traced for the
 * first of several failures with the same `code`. */
static void
back_off(struct node *n, struct transfer *t, enum rk_code code, const char *why)
{
	struct failure *f = claim_failure(n->transfers, t->what.peer);
	uint64_t pause_ms = RETRY_MIN_MS << t->failures;

	cancel_chunks(t);
	t->pace = (struct pace){};
	if (n->now_ms >= f->until_ms || f->code != code)
		trace_line(n->trace, TRACE_WARNING,
			   "snapshot to member %" PRIu64 ": %s", t->what.peer,
			   why);
	f->code = code;
	f->until_ms = n->now_ms + RETRY_WITHIN_MS;
	t->failures++;
	if (t->failures >=
	    (t->offset != 0 ? FAILURES_MAX : FAILURES_MAX_AT_ZERO)) {
		become(t, TRANSFER_FAILED);
		return;
	}
	if (pause_ms > RETRY_MAX_MS)
		pause_ms = RETRY_MAX_MS;
	t->next_ms = n->now_ms + prng_range(&n->transfers->jitter, pause_ms / 2,
					    pause_ms + 1);
}

static void
step_sent(struct node *n, const struct transfer *t,
	  enum snapshot_outcome outcome, struct log_end match)
{
	struct event ev = {.type = EVENT_SNAPSHOT_SENT,
			   .as.snapshot_sent = {.peer = t->what.peer,
						.stream = t->what.stream,
						.request = t->what.request,
						.outcome = outcome,
						.match = match}};

	node_step(n, &ev, nullptr);
}

static bool
has_newer_snapshot(const struct node *n, const struct transfer *t)
{
	struct core_status s;

	core_status(n->core, &s);
	return s.snapshot.last.index > t->what.meta.last.index;
}

/* Handle the peer's reply to the chunk `c`. */
static void
handle_reply(struct node *n, struct transfer *t, const struct sent_chunk *c,
	     struct message *m)
{
	const struct message_snapshot_reply *reply = &m->as.snapshot_reply;
	struct event ev = {.type = EVENT_RECEIVE, .as.receive = m};
	uint64_t before = t->offset;

	/* For the core, the whole transfer is one request. This step may reveal
	 * a newer term, or make the core start another transfer instead. */
	m->request = t->what.request;
	node_step(n, &ev, nullptr);
	if (t->state != TRANSFER_SENDING)
		return;
	if (reply->installed) {
		become(t, TRANSFER_OVER);
		claim_failure(n->transfers, t->what.peer)->until_ms = 0;
		trace_line(n->trace, t->what.is_bare ? TRACE_DEBUG : TRACE_INFO,
			   "member %" PRIu64 " has installed the snapshot; "
			   "it has all entries up to %" PRIu64,
			   t->what.peer, reply->match.index);
		step_sent(n, t, SNAPSHOT_INSTALLED, reply->match);
		return;
	}
	if (reply->transfer != t->number ||
	    reply->offset > snapshot_source_bytes(t->share->source)) {
		back_off(n, t, RK_USAGE, "invalid reply");
		return;
	}
	/* The peer has discarded all. Lines that were forgotten meanwhile are
	 * neither verified nor repaired, so it might do so for ever. */
	if (reply->offset == 0 && before != 0 && !t->what.is_bare &&
	    has_newer_snapshot(n, t)) {
		become(t, TRANSFER_FAILED);
		return;
	}
	t->offset = reply->offset;
	t->is_in_step = reply->offset == c->end;
	if (t->is_in_step)
		claim_failure(n->transfers, t->what.peer)->until_ms = 0;
	else
		cancel_chunks(t);
	/* A peer that has all bytes is verifying them. That may be slow, and is
	 * not a failure. */
	if (reply->offset > before ||
	    reply->offset == snapshot_source_bytes(t->share->source))
		t->failures = 0;
	else
		back_off(n, t, RK_CORRUPT,
			 "the transfer must resume at an earlier offset");
}

/* Pause before the next chunk, if entries were appended after `last`. */
static void
throttle(struct node *n, struct transfer *t, rk_index last, uint64_t elapsed_us)
{
	uint64_t pause_ms = clock_ms_up(PAUSE_FACTOR * elapsed_us);

	if (core_last(n->core).index == last)
		return;
	if (pause_ms > PAUSE_MAX_MS)
		pause_ms = PAUSE_MAX_MS;
	if (t->next_ms < n->now_ms + pause_ms)
		t->next_ms = n->now_ms + pause_ms;
}

/* Free a chunk that is no longer in flight, and return a copy. */
static struct sent_chunk
take_chunk(struct sent_chunk *c)
{
	const struct sent_chunk copy = *c;
	struct sent_chunk **at = &c->transfer->chunks;

	while (*at != c)
		at = &(*at)->next;
	*at = c->next;
	mem_free(c);
	return copy;
}

static void
on_reply(void *user, struct outbound_call *call,
	 const struct outbound_reply *reply)
{
	const struct sent_chunk c = take_chunk(user);
	struct transfer *t = c.transfer;
	struct node *n = t->node;
	struct peer_message m;
	struct rk_error err;
	enum rk_code rc;

	assert(call == c.call);
	if (reply->outcome == OUTBOUND_CANCELLED || n->ending.is_closing ||
	    t->state != TRANSFER_SENDING)
		return;
	rc = exchange_end(n, &c.sent, reply, &m, &err);
	throttle(n, t, c.last, reply->elapsed_us);
	if (rc) {
		back_off(n, t, err.code, err.text);
		return;
	}
	pace_note(&t->pace, &n->settings.core, c.timing, n->now_ms);
	t->is_near |= n->now_ms < c.timing.sent_ms + PIPELINE_MS;
	handle_reply(n, t, &c, &m.message);
	peer_message_close(&m);
}

static uint64_t
next_offset(const struct transfer *t)
{
	return t->chunks != nullptr ? t->chunks->end : t->offset;
}

static struct message
make_chunk(struct node *n, const struct transfer *t, uint64_t len)
{
	uint64_t total = snapshot_source_bytes(t->share->source);
	uint32_t crc = snapshot_source_crc32c(t->share->source);

	return (struct message){
		.type = MESSAGE_SNAPSHOT,
		.from = n->self.id,
		.to = t->what.peer,
		.term = t->term,
		.stream = t->what.stream,
		.request = ++n->transfers->last_chunk,
		.as.snapshot = {.meta = t->what.meta,
				.transfer = t->number,
				.offset = next_offset(t),
				.chunk_bytes = len,
				.total_bytes = total,
				.total_crc32c = crc,
				.done = next_offset(t) + len == total},
	};
}

/* Whether chunks wait for the link, and not for a peer that is busy or hangs.
 */
static bool
waits_for_link(const struct node *n, const struct transfer *t)
{
	const char *url = members_url(n, t->what.peer);

	return !t->is_near ||
	       (url != nullptr && outbound_is_narrow(n->out, url));
}

/* When the next chunk may be sent; 0: not before a reply. */
static uint64_t
chunk_due_ms(const struct node *n, const struct transfer *t)
{
	const struct core_settings *s = &n->settings.core;
	const uint64_t bytes = next_offset(t) - t->offset;
	uint64_t due_ms = n->now_ms, count = 0;
	const struct sent_chunk *c;

	for (c = t->chunks; c != nullptr; c = c->next)
		count++;
	if (t->chunks != nullptr) {
		if (!t->is_in_step || !waits_for_link(n, t) ||
		    count >= s->max_inflight_requests ||
		    bytes >= s->max_inflight_bytes ||
		    bytes >= pace_window_bytes(&t->pace) ||
		    next_offset(t) == snapshot_source_bytes(t->share->source))
			return 0;
		due_ms = t->chunks->timing.sent_ms + PIPELINE_MS;
	}
	return due_ms > t->next_ms ? due_ms : t->next_ms;
}

/* At a limited rate, a chunk lasts at most a second, and less with short
 * timeouts. A longer pause would look like a stall. */
static size_t
next_chunk_bytes(const struct node *n, const struct transfer *t)
{
	const uint64_t rate = n->settings.snapshot_bytes_per_second;
	const uint64_t ms = n->settings.core.election_timeout_max_ms;
	const uint64_t paced = ms < 1000 ? rate * ms / 1000 : rate;
	uint64_t most = n->settings.snapshot_chunk_bytes;

	if (rate != 0 && paced < most)
		most = paced > CHUNK_LEAST_BYTES ? paced : CHUNK_LEAST_BYTES;
	return (size_t)pace_request_bytes(&t->pace, most);
}

static void
send_chunk(struct node *n, struct transfer *t)
{
	uint64_t rate = n->settings.snapshot_bytes_per_second;
	struct exchange_request request = {
		.stall_ms = n->settings.core.request_timeout_ms,
		.order = t->chunks != nullptr ? OUTBOUND_MUST_FOLLOW
					      : OUTBOUND_ANY_ORDER,
		.done = on_reply};
	const uint64_t offset = next_offset(t);
	struct sent_chunk *c;
	struct bytes chunk = {};
	struct rk_error err;
	struct message m;

	if (members_url(n, t->what.peer) == nullptr) {
		back_off(n, t, RK_UNREACHABLE, "its address is not known");
		return;
	}
	if (offset < snapshot_source_bytes(t->share->source) &&
	    share_read(n, t->share->source, offset, next_chunk_bytes(n, t),
		       &chunk, &err)) {
		bytes_close(&chunk);
		back_off(n, t, err.code, err.text);
		return;
	}
	m = make_chunk(n, t, chunk.len);
	/* The first chunk also names the last entry. A peer that has committed
	 * it accepts no chunks, and must not report that it has this snapshot
	 * if its entry differs. */
	if (offset == 0)
		m.held.index = m.as.snapshot.meta.last.index;
	if (rate != 0)
		t->next_ms = n->now_ms + chunk.len * 1000 / rate;
	if (m.as.snapshot.done)
		request.stall_ms += FINISH_MS + m.as.snapshot.total_bytes /
							FINISH_BYTES_PER_MS;
	c = mem_alloc(1, sizeof *c);
	*c = (struct sent_chunk){.next = t->chunks,
				 .transfer = t,
				 .end = offset + chunk.len,
				 .timing = {chunk.len,
					    offset + chunk.len - t->offset,
					    n->now_ms},
				 .last = core_last(n->core).index};
	request.user = t->chunks = c;
	request.message = &m;
	request.payload = payload_new_take(&chunk);
	c->call = exchange_begin(n, &c->sent, &request);
	payload_unref(request.payload);
}

/* ---- starting and ending transfers ---- */

void
transfers_start(struct node *n, const struct effect_snapshot_send *send)
{
	struct transfers *all = n->transfers;
	struct transfer *t;
	bool is_retry;
	size_t i;

	/* The stream waits until a data member takes over. */
	if (n->settings.witness != 0) {
		trace_line(n->trace, TRACE_ERROR,
			   "member %" PRIu64 " lacks entries up to %" PRIu64
			   ", which this witness has dropped: start the member "
			   "that has them",
			   send->peer, send->meta.last.index);
		return;
	}
	for (i = 0; i < all->count; i++) {
		t = all->items[i];
		if (t->what.peer == send->peer && t->state != TRANSFER_OVER)
			become(t, TRANSFER_OVER);
	}
	t = mem_alloc(1, sizeof *t);
	*t = (struct transfer){.node = n,
			       .what = *send,
			       .term = core_term(n->core),
			       .number = ++all->last_number};
	t->share = send->is_bare ? share_bare(n, &send->meta)
				 : share_use(n, send->meta.last);
	all->items =
		mem_grow(all->items, &all->cap, all->count + 1, sizeof(void *));
	all->items[all->count++] = t;
	is_retry = n->now_ms < claim_failure(all, send->peer)->until_ms;
	trace_line(n->trace,
		   send->is_bare || is_retry ? TRACE_DEBUG : TRACE_INFO,
		   "member %" PRIu64 " needs the snapshot at %" PRIu64,
		   send->peer, send->meta.last.index);
}

void
transfers_restart(struct node *n)
{
	struct transfers *all = n->transfers;
	struct share *s;
	size_t i;

	for (i = 0; i < all->count; i++) {
		struct transfer *t = all->items[i];

		if (t->state == TRANSFER_OPENING ||
		    t->state == TRANSFER_SENDING)
			become(t, TRANSFER_FAILED);
	}
	/* The payloads have changed, so new transfers must reopen them. */
	for (s = all->shares; s != nullptr; s = s->next)
		s->is_stale = true;
}

/* Whether the core still wants this transfer. */
static bool
is_wanted(const struct node *n, const struct core_status *status,
	  const struct transfer *t)
{
	size_t i;

	if (!node_is_leader(n) || core_term(n->core) != t->term)
		return false;
	for (i = 0; i < status->stream_count; i++) {
		if (status->streams[i].peer == t->what.peer)
			return status->streams[i].state == STREAM_SNAPSHOTTING;
	}
	return false;
}

/* Do the next step of a transfer, if it is time. */
static void
advance(struct node *n, struct transfer *t)
{
	if (t->state == TRANSFER_OPENING && !t->share->opening) {
		if (t->share->err.code)
			trace_line(n->trace, TRACE_ERROR, "%s",
				   t->share->err.text);
		become(t,
		       t->share->err.code ? TRANSFER_FAILED : TRANSFER_SENDING);
	}
	if (t->state == TRANSFER_SENDING && chunk_due_ms(n, t) != 0 &&
	    chunk_due_ms(n, t) <= n->now_ms)
		send_chunk(n, t);
}

void
transfers_tick(struct node *n)
{
	struct transfers *all = n->transfers;
	size_t i = 0;

	while (i < all->count) {
		struct transfer *t = all->items[i];
		struct core_status status;

		core_status(n->core, &status);
		if (t->state != TRANSFER_OVER && !is_wanted(n, &status, t))
			become(t, TRANSFER_OVER);
		if (t->state == TRANSFER_OVER) {
			end(all, i);
			continue;
		}
		advance(n, t);
		if (t->state == TRANSFER_FAILED) {
			become(t, TRANSFER_OVER);
			step_sent(n, t, SNAPSHOT_FAILED, (struct log_end){});
			continue; /* The next iteration frees it. */
		}
		i++;
	}
}

uint64_t
transfers_deadline_ms(const struct node *n)
{
	const struct transfers *all = n->transfers;
	uint64_t deadline_ms = 0, ms;
	size_t i;

	for (i = 0; i < all->count; i++) {
		const struct transfer *t = all->items[i];

		if (t->share->opening)
			continue;
		ms = t->state == TRANSFER_SENDING ? chunk_due_ms(n, t)
						  : n->now_ms;
		deadline_ms = deadline_min(deadline_ms, ms);
	}
	return deadline_ms;
}

static const struct transfer *
find_sending(const struct transfers *all, rk_id peer)
{
	size_t i;

	for (i = 0; i < all->count; i++) {
		if (all->items[i]->what.peer == peer &&
		    all->items[i]->state == TRANSFER_SENDING)
			return all->items[i];
	}
	return nullptr;
}

bool
transfers_progress(const struct node *n, rk_id peer, uint64_t *offset,
		   uint64_t *bytes)
{
	const struct transfer *t = find_sending(n->transfers, peer);

	if (t == nullptr)
		return false;
	*offset = t->offset;
	*bytes = snapshot_source_bytes(t->share->source);
	return true;
}

uint64_t
transfers_rate(const struct node *n, rk_id peer)
{
	const struct transfer *t = find_sending(n->transfers, peer);

	return t != nullptr ? pace_rate(&t->pace, n->now_ms) : 0;
}
