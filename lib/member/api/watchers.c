/* watchers.c - replies that are sent as a stream. */

#include "member/api/watchers.h"

#include "base/mem.h"
#include "member/cluster/incarnations.h"
#include "member/cluster/peers.h"
#include "member/cluster/standing.h"
#include "member/reply/reply.h"
#include "member/services/stall.h"
#include "member/snapshots/erase.h"

/* A client that follows the log gets a blank line this often, which shows that
 * the member is alive. */
#define PING_MS 15000

/* The library's client, which sends Raft-Wait-Ms, gets a blank line this often
 * while a search finds nothing. Otherwise it would give up on the member. */
#define SEARCH_PING_MS 1000

/* A stream that has passed entries tells its position after this time, or at
 * once if they are forgotten. Otherwise its client could not resume there. */
#define TELL_MS 1000

/* If this member has not heard from the leader, or a leader from a majority,
 * for this many of the longest election timeouts, the library's clients that
 * follow the log must switch to another member. Others, such as curl, would
 * only stop: they wait until this member has new entries again. */
#define LOST_ELECTIONS 5

/* A reply that is sent as a stream: a long one, or one that follows the log. */
struct watcher {
	struct log_reader reader;
	struct inbound_stream *stream;
	struct bytes ready; /* Bytes that were read before the stream began. */
	enum follow_kind kind;
	bool waits;      /* It ends only if this member was removed. */
	bool ends;       /* It ends, and the client must switch members. */
	bool has_more;   /* There is more to read in the next pass. */
	bool ping_due;   /* Send at least a blank line. */
	bool has_probed; /* See probe_client(). */
	bool marks_end;  /* See HEADER_END. */
	bool tells;      /* See NEXT_LINE. */
	rk_index told;
	uint64_t ping_ms;
	uint64_t ping_every_ms; /* 0: never. */
	uint64_t begun_ms;
	/* The history's size when the stream last had all of it; 0: never. */
	uint64_t level_bytes;
	struct watcher *next;
};

struct watchers {
	struct watcher *first;
	/* When the first stream has work; 0: check each. There may be ten
	 * thousand. */
	uint64_t due_ms;
	uint64_t heard_ms; /* When this member last heard from the others. */
};

void
watchers_open(struct node *n)
{
	n->watchers = mem_alloc(1, sizeof *n->watchers);
}

void
watchers_close(struct node *n)
{
	mem_free(n->watchers);
}

/* When this member last heard from the others; 0: never. A single member needs
 * no others, so the time is always now; its core may also not be stepped for a
 * long time. */
static uint64_t
contact_ms(const struct node *n)
{
	return incarnations_lead_alone(n) ? n->now_ms
					  : core_contact_ms(n->core);
}

/* When the client must switch to another member. */
static uint64_t
lost_ms(const struct node *n, const struct watcher *f)
{
	uint64_t from_ms = n->watchers->heard_ms;

	if (f->kind != FOLLOW || f->waits || f->ends)
		return UINT64_MAX;
	if (from_ms < f->begun_ms)
		from_ms = f->begun_ms;
	return from_ms +
	       LOST_ELECTIONS * n->settings.core.election_timeout_max_ms;
}

/* Whether other members may have new entries that do not reach this one. */
static bool
is_lost(const struct node *n, const struct watcher *f)
{
	return f->kind == FOLLOW && !f->ends &&
	       (standing_is_outside(n) || n->now_ms >= lost_ms(n, f) ||
		(stall_is_found(n) && !f->waits));
}

/* End the stream with a blank line and without its proper end. So the client
 * knows that this member is alive, and continues at another one. */
static bool
watcher_end(struct watcher *f, struct bytes *out)
{
	bytes_append_char(out, '\n');
	inbound_stream_fail(f->stream);
	return false;
}

static void
note_level(struct watcher *f)
{
	if (f->reader.has_begun && f->ready.len == 0 &&
	    log_reader_is_done(&f->reader))
		f->level_bytes =
			history_bytes(machine_history(f->reader.node->machine));
}

/* Whether the stream has little to send. So a client that keeps up with the log
 * does not wait for those that do not. */
static bool
watcher_is_small(const void *user)
{
	const struct watcher *f = user;

	return f->level_bytes != 0 &&
	       history_bytes(machine_history(f->reader.node->machine)) -
			       f->level_bytes <=
		       INBOUND_SMALL_BYTES;
}

static void
tell_position(struct watcher *f, struct bytes *out)
{
	const struct log_reader *r = &f->reader;
	struct node *n = r->node;

	if (!f->tells || r->next <= f->told || r->list.count != 0 ||
	    log_reader_is_before_log(r))
		return;
	if (f->ping_due || f->told < log_reader_first(n, r)) {
		bytes_printf(out, NEXT_LINE "%" PRIu64 "}\n", r->next);
		f->told = r->next;
	} else if (f->ping_ms > n->now_ms + TELL_MS && out->len == 0) {
		f->ping_ms = n->now_ms + TELL_MS;
		n->watchers->due_ms = 0;
		node_wake(n);
	}
}

/* The client of a search for copies may have left, or have closed only its
 * sending side. A blank line tells which: it resets a closed connection. */
static void
probe_client(struct watcher *f)
{
	if (f->has_probed || f->reader.raw ||
	    !log_reader_is_before_log(&f->reader) ||
	    !inbound_stream_has_left(f->stream))
		return;
	f->has_probed = f->ping_due = true;
}

static bool
watcher_next(void *user, struct bytes *out)
{
	struct watcher *f = user;
	struct node *n = f->reader.node;
	bool done;

	if (f->ends)
		return watcher_end(f, out);
	if (f->ready.len != 0) {
		bytes_append(out, f->ready.data, f->ready.len);
		bytes_close(&f->ready);
		return true;
	}
	/* The client asks again for the next index, and then gets the error. */
	if (log_reader_is_behind(&f->reader))
		return watcher_end(f, out);
	if (!log_reader_read(&f->reader, erase_is_under_way(n) ? 0 : 64U << 10,
			     out)) {
		inbound_stream_fail(f->stream);
		return false;
	}
	/* The client gets what was read, and then asks again. */
	if (f->reader.list.count == 0 &&
	    !inbound_stream_charge(f->stream,
				   kept_copies_bytes(&f->reader.kept.copies))) {
		inbound_stream_fail(f->stream);
		return false;
	}
	probe_client(f);
	note_level(f);
	done = log_reader_is_done(&f->reader);
	f->has_more = !done && out->len == 0;
	if (f->has_more) {
		n->watchers->due_ms = 0;
		node_wake(n);
	}
	tell_position(f, out);
	if (out->len == 0 && f->ping_due)
		bytes_append_char(out, '\n');
	f->ping_due = false;
	if (out->len != 0)
		f->ping_ms = n->now_ms + f->ping_every_ms;
	if (f->kind != FOLLOW_TO_END && !log_reader_is_over(&f->reader) &&
	    !n->ending.is_stopping)
		return true;
	if (done && f->marks_end)
		bytes_append_text(out, END_LINE);
	return !done;
}

static void
watcher_closed(void *user)
{
	struct watcher *f = user;
	struct watcher **link = &f->reader.node->watchers->first;

	while (*link != f)
		link = &(*link)->next;
	*link = f->next;
	if (f->kind != FOLLOW_TO_END)
		peers_watcher_left(f->reader.node);
	log_reader_close(&f->reader);
	bytes_close(&f->ready);
	mem_free(f);
}

void
watchers_add(struct node *n, struct inbound_request *r,
	     struct log_reader *reader, enum follow_kind kind,
	     struct bytes ready)
{
	struct watcher *f = mem_alloc(1, sizeof *f);

	f->reader = *reader;
	f->reader.has_short_steps = true;
	*reader = (struct log_reader){.node = n};
	f->kind = kind;
	if (f->kind != FOLLOW_TO_END)
		peers_watcher_came(n);
	f->waits = inbound_header(r, "Raft-Wait-Ms") == nullptr;
	f->begun_ms = n->now_ms;
	if (f->kind != FOLLOW_TO_END)
		f->ping_every_ms = PING_MS;
	else if (!f->reader.raw && inbound_header(r, "Raft-Wait-Ms") != nullptr)
		f->ping_every_ms = SEARCH_PING_MS;
	f->ping_ms = n->now_ms + f->ping_every_ms;
	/* The search may take longer than the client waits for a first byte. */
	f->ping_due = kind == FOLLOW_TO_END && f->ping_every_ms != 0 &&
		      ready.len == 0;
	f->ready = ready;
	f->next = n->watchers->first;
	n->watchers->first = f;
	n->watchers->due_ms = 0;
	f->marks_end =
		!f->reader.raw && inbound_header(r, HEADER_END) != nullptr;
	f->tells = !f->reader.raw && inbound_switch(r, "positions");
	if (f->marks_end)
		inbound_add_header(r, HEADER_END, "1");
	reply_add_headers(n, r);
	f->stream = inbound_stream(r, 200, log_reader_content_type(&f->reader),
				   f, watcher_next, watcher_closed);
	note_level(f);
	inbound_stream_on_small(f->stream, watcher_is_small);
}

/* Wake the stream if there is something to send. */
static void
watcher_tick(const struct node *n, struct watcher *f)
{
	bool ping = f->ping_every_ms != 0 && n->now_ms >= f->ping_ms;
	bool lost = is_lost(n, f);

	if (f->stream == nullptr || (!f->has_more && !ping && !lost))
		return;
	f->has_more = false;
	f->ping_due |= ping;
	f->ends |= lost;
	/* Only once in each period, even if the client does not read. */
	if (ping)
		f->ping_ms = n->now_ms + f->ping_every_ms;
	inbound_wake(f->stream);
}

void
watchers_applied(struct node *n)
{
	struct watcher *f;

	for (f = n->watchers->first; f != nullptr; f = f->next) {
		if (f->stream != nullptr)
			inbound_wake(f->stream);
	}
}

static uint64_t
due_ms(const struct node *n, const struct watcher *f)
{
	uint64_t at = lost_ms(n, f);

	if (f->ping_every_ms != 0 && f->ping_ms < at)
		at = f->ping_ms;
	return f->has_more ? n->now_ms : at;
}

void
watchers_tick(struct node *n)
{
	struct watchers *all = n->watchers;
	uint64_t heard_ms = contact_ms(n), at;
	struct watcher *f;

	/* Keep the latest time: a leader that steps down has not heard from
	 * another leader for a long time. */
	if (heard_ms > all->heard_ms)
		all->heard_ms = heard_ms;
	if (all->first == nullptr ||
	    (n->now_ms < all->due_ms && !standing_is_outside(n) &&
	     !stall_is_found(n)))
		return;
	all->due_ms = UINT64_MAX;
	for (f = all->first; f != nullptr; f = f->next) {
		watcher_tick(n, f);
		at = due_ms(n, f);
		if (at < all->due_ms)
			all->due_ms = at;
	}
}

uint64_t
watchers_deadline_ms(const struct node *n)
{
	const struct watchers *all = n->watchers;

	if (all->first == nullptr)
		return 0;
	return all->due_ms != 0 ? all->due_ms : n->now_ms;
}
