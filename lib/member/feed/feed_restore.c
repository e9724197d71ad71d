/* feed_restore.c - get a state for the machine from another member.
 *
 * This is for a machine without a state of its own: that of a new member, or
 * one that has diverged. A member that has applied entries but has no saved
 * state yet saves one when asked. */

#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "member/feed/feed_parts.h"
#include "member/reply/reply.h"

/* How long to wait for members that are saving their state; the pause before
 * asking them again; and the timeout for a stalled download. */
#define SAVE_WAIT_MS 10000
#define PAUSE_MS     100
#define STALL_MS     3000

#define PIECE_BYTES (256U << 10)

/* ---- sending ---- */

/* A state that is being sent. */
struct sending {
	const struct trace *trace;
	int fd;
	uint64_t offset;
	uint64_t bytes;
};

static bool
next_piece(void *user, struct bytes *out)
{
	struct sending *s = user;
	struct rk_error err = {.text = "the file was truncated"};
	size_t got;

	if (s->offset == s->bytes)
		return false;
	if (file_read_at(s->fd, bytes_reserve(out, PIECE_BYTES), PIECE_BYTES,
			 s->offset, &got, &err) ||
	    got == 0) {
		trace_line(s->trace, TRACE_ERROR, "send a state: %s", err.text);
		return false;
	}
	out->len += got;
	s->offset += got;
	return true;
}

static void
close_sending(void *user)
{
	struct sending *s = user;

	file_close(s->fd);
	mem_free(s);
}

void
restore_handle(struct node *n, struct inbound_request *r)
{
	struct feed *f = n->feed;
	struct sending *s = mem_alloc(1, sizeof *s);
	struct rk_error err;
	enum rk_code rc = RK_ABSENT;

	s->trace = n->trace;
	if (f != nullptr && f->saved.index != 0 && f->diverged == 0)
		rc = state_file_send(n->dir, &s->fd, &s->bytes, &err);
	if (!rc) {
		reply_add_headers(n, r);
		inbound_set_length(r, s->bytes);
		inbound_stream(r, 200, "application/octet-stream", s,
			       next_piece, close_sending);
		return;
	}
	mem_free(s);
	if (f != nullptr && f->machine->save != nullptr &&
	    f->stage == FEED_RUNNING && f->diverged == 0 && f->done != 0) {
		f->must_save = true;
		reply_problem(n, r, PROBLEM_BUSY, nullptr,
			      "the machine is saving its state");
	} else {
		reply_problem(n, r, PROBLEM_NOT_FOUND, nullptr,
			      "there is no saved machine state");
	}
}

/* ---- receiving ---- */

struct restoring {
	struct node *node;
	struct outbound_call *call;
	size_t next; /* The next member to ask, in node->addresses. */
	int fd;
	uint64_t offset;
	bool is_saving;      /* A member is saving its state for us. */
	uint64_t until_ms;   /* The deadline for `is_saving`. */
	uint64_t ended_ms;   /* When the last request ended. */
	struct rk_error err; /* Why the state is not used; or RK_OK. */
};

static void
end(struct restoring *r, bool has_state)
{
	struct node *n = r->node;

	n->feed->restoring = nullptr;
	mem_free(r);
	if (!n->ending.is_closing)
		feed_restored(n, has_state);
}

static bool
on_data(void *user, struct outbound_call *call, struct slice piece)
{
	struct restoring *r = user;

	(void)call;
	if (file_write(r->fd, piece.data, piece.len, r->offset, &r->err))
		return false;
	r->offset += piece.len;
	return true;
}

/* The member's own state may be intact, and only have failed to load. So it
 * stays unless the new one is intact, too, and fits. */
static bool
is_usable(struct restoring *r)
{
	const struct node *n = r->node;
	rk_index first = history_first(machine_history(n->machine));
	struct state_head head;

	return !state_file_check(r->fd, "the received file", &head, &r->err) &&
	       !feed_check_state(n->feed->machine, &head, first, &r->err);
}

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	struct restoring *r = user;
	struct node *n = r->node;
	bool has_state = reply->outcome == OUTBOUND_OK &&
			 reply->status == 200 && !r->err.code && is_usable(r);

	(void)call;
	r->call = nullptr;
	r->is_saving = r->is_saving ||
		       (reply->outcome == OUTBOUND_OK && reply->status == 429);
	if (has_state && state_file_received(n->dir, r->fd, &r->err) == RK_OK) {
		trace_line(n->trace, TRACE_INFO,
			   "received a machine state of %" PRIu64 " bytes",
			   r->offset);
		end(r, true);
		return;
	}
	if (!has_state)
		state_file_drop(n->dir, r->fd);
	if (r->err.code)
		trace_line(n->trace, TRACE_WARNING, "get a state: %s",
			   r->err.text);
	r->ended_ms = n->now_ms;
	if (n->ending.is_closing)
		end(r, false);
}

/* Ask the next member. False: none is left to ask, or the local disk failed. */
static bool
ask_next(struct restoring *r)
{
	struct node *n = r->node;
	const struct member_address *a = n->addresses.members;

	while (r->next < n->addresses.count && a[r->next].id == n->self.id)
		r->next++;
	if (r->next >= n->addresses.count)
		return false;
	r->offset = 0;
	r->err.code = RK_OK;
	if (state_file_receive(n->dir, &r->fd, &r->err)) {
		trace_line(n->trace, TRACE_WARNING, "%s", r->err.text);
		return false;
	}
	r->call = node_ask(n, (struct outbound_request){
				      .url = a[r->next++].url,
				      .path = "/v1/peer/state",
				      .lane = LANE_STATUS,
				      .stall_ms = STALL_MS,
				      .max_reply_bytes = LIMIT_ADMIN_BODY_BYTES,
				      .user = r,
				      .done = on_done,
				      .data = on_data});
	return true;
}

void
restore_begin(struct node *n)
{
	struct restoring *r = mem_alloc(1, sizeof *r);

	n->feed->restoring = r;
	r->node = n;
	r->until_ms = n->now_ms + SAVE_WAIT_MS;
}

/* A state has no replies, and the leader's clients may wait for those to the
 * entries in it. So a leader that has all entries replays them instead. */
static bool
prefers_replay(const struct node *n)
{
	return node_is_leader(n) &&
	       history_first(machine_history(n->machine)) <= 1;
}

void
restore_tick(struct node *n)
{
	struct restoring *r = n->feed->restoring;

	if (r == nullptr)
		return;
	if (r->call != nullptr) {
		if (prefers_replay(n))
			outbound_cancel(r->call);
		return;
	}
	if (prefers_replay(n)) {
		n->feed->replay_to = machine_applied(n->machine);
		end(r, false);
		return;
	}
	if (ask_next(r))
		return;
	if (!r->is_saving || n->now_ms >= r->until_ms) {
		end(r, false);
	} else if (n->now_ms - r->ended_ms >= PAUSE_MS) {
		r->next = 0;
		r->is_saving = false;
	}
}

uint64_t
restore_deadline_ms(const struct node *n)
{
	return n->feed->restoring != nullptr ? n->now_ms + PAUSE_MS : 0;
}

void
restore_close(struct feed *f)
{
	if (f->restoring != nullptr && f->restoring->call != nullptr)
		outbound_cancel(f->restoring->call);
	mem_free(f->restoring);
}
