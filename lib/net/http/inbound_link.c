/* inbound_link.c - the states of a connection, from accept to close.
 *
 *   OPENING -> HANDSHAKE -> HEAD -> BODY -> WAITING -> STREAMING
 *                            ^                 |           |
 *                            |                 v           |
 *          LINGERING <-------+------------- SENDING <------+
 *
 *   OPENING   -> HANDSHAKE  sniff              the first byte is that of TLS
 *   OPENING   -> HEAD       sniff, link_open   it is not, nor a local user
 *   OPENING   -> HEAD       await_name         a local user's name is known
 *   HANDSHAKE -> HEAD       handshake          the certificate is verified
 *   HEAD      -> BODY       request_read_head  the head is accepted
 *   BODY      -> WAITING    request_read_body  the request is complete
 *   WAITING   -> STREAMING  inbound_stream
 *   WAITING   -> SENDING    inbound_reply; also from HEAD or BODY, to refuse
 *   STREAMING -> SENDING    reply_streams_step the source has ended
 *   SENDING   -> HEAD       end_reply          the client may ask for more
 *   SENDING   -> LINGERING  link_linger        it may not; also without a reply
 *   any       -> CLOSED     link_close
 *
 * A client that is answered while it still sends may read the answer only after
 * it has sent everything. If the socket were closed with unread bytes, the
 * kernel would reset the connection, and the answer would be lost. So a link
 * lingers: it discards its input until the client closes, too. */

#include <assert.h>

#include "base/clock.h"
#include "base/mem.h"
#include "net/http/inbound_parts.h"

#define TLS_FIRST_BYTE 0x16

/* The time from a reply to the first byte of the next request. */
#define IDLE_MS 60000

/* How long a link lingers in total, and how long its client may be silent. */
#define LINGER_MS        30000
#define LINGER_SILENT_MS 5000

/* The most to read at once. The link buffers the input that follows a request
 * until that is answered, so the first size is small. */
#define HEAD_PIECE_BYTES (16U << 10)
#define BODY_PIECE_BYTES (256U << 10)

/* A body or a reply gets its time anew whenever this much of it has moved. Many
 * clients can share a narrow link at that rate, but one that trickles loses its
 * connection. */
#define PROGRESS_BYTES (8U << 10)

/* After this many steps a link yields to the others. */
#define STEPS_MAX 12

static const bool may_become[LINK_CLOSED][LINK_CLOSED] = {
	[LINK_OPENING] = {[LINK_HANDSHAKE] = true, [LINK_HEAD] = true},
	[LINK_HANDSHAKE] = {[LINK_HEAD] = true, [LINK_LINGERING] = true},
	[LINK_HEAD] = {[LINK_BODY] = true,
		       [LINK_LINGERING] = true,
		       [LINK_SENDING] = true},
	[LINK_BODY] = {[LINK_WAITING] = true, [LINK_SENDING] = true},
	[LINK_WAITING] = {[LINK_STREAMING] = true, [LINK_SENDING] = true},
	[LINK_STREAMING] = {[LINK_SENDING] = true},
	[LINK_SENDING] = {[LINK_HEAD] = true, [LINK_LINGERING] = true},
};

/* Only this function assigns l->state. The new state has no deadline yet. */
void
link_become(struct link *l, enum link_state state)
{
	assert(l->state != LINK_CLOSED);
	assert(state == LINK_CLOSED || may_become[l->state][state]);
	l->state = state;
	l->deadline_ms = NEVER;
	l->is_idle = false;
	l->is_overdue = false;
	evict_rank(l);
}

void
link_set_deadline(struct link *l, uint64_t after_ms)
{
	l->period_ms = after_ms;
	l->conn.moved_bytes = 0;
	l->deadline_ms = clock_now_ms() + after_ms;
	if (l->deadline_ms < l->in->reap_ms)
		l->in->reap_ms = l->deadline_ms;
}

static void
renew_deadline(struct link *l)
{
	if (l->conn.moved_bytes < PROGRESS_BYTES || l->deadline_ms == NEVER)
		return;
	if (l->state == LINK_BODY) {
		l->is_overdue = false;
		link_set_deadline(l, l->in->settings.body_deadline_ms);
	} else if (l->state == LINK_STREAMING || l->state == LINK_SENDING) {
		link_set_deadline(l, l->period_ms);
	}
}

/* Behind many other handshakes, a link may wait for seconds. That is not the
 * fault of its client, so the time does not count. */
static void
suspend_deadline(struct link *l)
{
	const uint64_t now_ms = clock_now_ms();

	if (l->deadline_ms <= now_ms)
		return;
	l->left_ms = l->deadline_ms - now_ms;
	l->deadline_ms = NEVER;
}

static struct link_list *
queue_for(const struct link *l)
{
	if (l->state == LINK_HANDSHAKE)
		return &l->in->handshakes;
	if (l->state == LINK_STREAMING)
		return &l->in->streams;
	return l->is_member ? &l->in->urgent : &l->in->ready;
}

void
link_schedule(struct link *l)
{
	struct link_list *queue = queue_for(l);

	if (l->queue.list == queue)
		return;
	inbound_list_move(&l->queue, queue);
	if (l->state == LINK_HANDSHAKE)
		suspend_deadline(l);
}

/* On a busy member, a whole request may wait unread until its deadline, which
 * is not the fault of its client. The link gets only one more turn, or a client
 * that keeps sending would keep its connection for ever. */
bool
link_grant_last_turn(struct link *l)
{
	uint8_t byte;

	if (l->is_overdue || (l->state != LINK_OPENING &&
			      l->state != LINK_HEAD && l->state != LINK_BODY))
		return false;
	l->conn.can_read = true; /* Its event may not have been taken yet. */
	if (!conn_peek(&l->conn, &byte))
		return false;
	l->is_overdue = true;
	l->deadline_ms = NEVER;
	l->left_ms = 0;
	link_schedule(l);
	return true;
}

static void
await_head(struct link *l)
{
	link_become(l, LINK_HEAD);
	link_set_deadline(l, l->in->settings.header_deadline_ms);
}

void
link_open(struct inbound *in, int fd, uint64_t address, enum link_origin origin,
	  uid_t owner)
{
	const bool is_open = in->settings.clear_text == CLEAR_TEXT_ALL ||
			     origin == ORIGIN_PATH;
	struct link *l = mem_alloc(1, sizeof *l);

	*l = (struct link){.in = in,
			   .state = LINK_OPENING,
			   .rank = {.link = l},
			   .queue = {.link = l},
			   .holder = {.link = l},
			   .client = address,
			   .uid = owner,
			   .is_loopback = origin == ORIGIN_LOOPBACK};
	access_set_scope(l, SCOPE_NONE);
	in->counts.connections++;
	in->counts.open++;
	conn_init(&l->conn, &in->pool, fd, (uint64_t)(uintptr_t)l);
	evict_rank(l);
	link_set_deadline(l, in->settings.header_deadline_ms);
	if (origin == ORIGIN_USER || (in->trust == nullptr && !is_open)) {
		users_identify(l);
	} else if (in->trust == nullptr || origin == ORIGIN_PATH) {
		/* The mode of a unix socket controls who may connect. */
		access_set_scope(l, in->trust == nullptr ? SCOPE_MEMBER
							 : SCOPE_ADMIN);
		await_head(l);
	}
	if (l->conn.is_broken)
		link_close(l);
}

void
link_close(struct link *l)
{
	if (l->state == LINK_CLOSED)
		return;
	if (l->state == LINK_BODY)
		request_free(l);
	conn_close(&l->conn);
	access_set_scope(l, SCOPE_NONE);
	l->must_verify = false;
	l->in->counts.open--;
	link_become(l, LINK_CLOSED);
	link_schedule(l);
	if (l->stream != nullptr)
		l->charged_bytes = 0; /* It is freed in the link's next turn. */
	memory_update(l);
	if (l->in->is_full)
		l->in->accept_ms = 0;
}

static bool
is_marked(const struct inbound *in, uint64_t mark)
{
	const struct link_node *node = in->ranks[RANK_MEMBER].first;

	while (node != nullptr && node->link->mark != mark)
		node = node->next;
	return node != nullptr;
}

/* The link was closed. It is freed when its request has been answered. */
static void
link_end(struct link *l)
{
	struct inbound *in = l->in;
	const uint64_t mark = l->mark;

	l->mark = 0;
	if (mark != 0 && in->settings.gone != nullptr && !in->is_closing &&
	    !is_marked(in, mark))
		in->settings.gone(in->settings.context, mark);
	if (l->request != nullptr)
		return;
	reply_streams_free(l);
	memory_update(l);
	inbound_list_move(&l->queue, nullptr);
	inbound_list_move(&l->rank, nullptr);
	mem_free(l->refusal);
	mem_free(l);
}

/* ---- steps: each returns whether another one may follow ---- */

static bool
receive(struct link *l, size_t most)
{
	if (conn_receive(&l->conn, most))
		return true;
	if (l->conn.has_ended)
		link_close(l);
	return false;
}

static bool
sniff(struct link *l)
{
	const enum inbound_clear_text clear = l->in->settings.clear_text;
	uint8_t first;

	if (!conn_peek(&l->conn, &first)) {
		if (l->conn.has_ended)
			link_close(l);
		return false;
	}
	if (first == TLS_FIRST_BYTE) {
		conn_start_tls(&l->conn, l->in->trust);
		link_become(l, LINK_HANDSHAKE);
		link_set_deadline(l, l->in->settings.header_deadline_ms);
		link_schedule(l);
		return false;
	}
	if (clear == CLEAR_TEXT_LOOPBACK && l->is_loopback) {
		users_identify(l);
		return true;
	}
	await_head(l);
	if (clear == CLEAR_TEXT_ALL)
		access_set_scope(l, SCOPE_MEMBER);
	return true;
}

static bool
await_name(struct link *l)
{
	if (!users_name(l)) {
		inbound_list_move(&l->queue, &l->in->unnamed);
		return false;
	}
	await_head(l);
	return true;
}

void
link_linger(struct link *l)
{
	conn_finish(&l->conn);
	link_become(l, LINK_LINGERING);
	l->since_ms = clock_now_ms(); /* A member's link keeps its rank. */
	link_set_deadline(l, LINGER_SILENT_MS);
}

static bool
handshake(struct link *l)
{
	/* A client must send more after its hello, so this one has given up. A
	 * busy member would otherwise spend all its time on such clients. */
	if (!l->has_hello && l->conn.is_shut) {
		link_close(l);
		return false;
	}
	if (!receive(l, HEAD_PIECE_BYTES))
		return false;
	l->has_hello = true;
	if (l->conn.tls_fault != nullptr) {
		inbound_warn(l->in, "no TLS connection", l->conn.tls_fault);
		link_linger(l);
	} else if (!l->conn.is_in_handshake) {
		access_verify(l);
		await_head(l);
	}
	return true;
}

static size_t
body_piece_bytes(const struct link *l)
{
	const uint64_t left = l->request->framing.left;

	if (left < HEAD_PIECE_BYTES)
		return HEAD_PIECE_BYTES;
	return left < BODY_PIECE_BYTES ? (size_t)left : BODY_PIECE_BYTES;
}

static bool
has_input(const struct link *l)
{
	return l->conn.can_read || l->conn.has_ended ||
	       conn_input(&l->conn).len > 0;
}

/* The whole reply was sent. */
static bool
end_reply(struct link *l)
{
	if (!l->is_last) {
		link_become(l, LINK_HEAD);
		link_set_deadline(l, IDLE_MS);
		l->is_idle = true;
		return has_input(l);
	}
	if (l->is_cut) {
		link_close(l);
		return true;
	}
	conn_reset_on_close(&l->conn, false);
	link_linger(l);
	if (!l->lingers && !has_input(l) && conn_flush(&l->conn))
		link_close(l);
	return true;
}

static bool
linger(struct link *l)
{
	conn_consume(&l->conn, conn_input(&l->conn).len);
	if (!receive(l, BODY_PIECE_BYTES))
		return false;
	conn_consume(&l->conn, conn_input(&l->conn).len);
	if (clock_now_ms() + LINGER_SILENT_MS < l->since_ms + LINGER_MS)
		link_set_deadline(l, LINGER_SILENT_MS);
	return true;
}

static bool
step(struct link *l)
{
	const bool is_flushed = conn_flush(&l->conn);

	if (l->conn.is_broken ||
	    (l->conn.tls_fault != nullptr && l->state != LINK_LINGERING))
		link_close(l);
	switch (l->state) {
	case LINK_OPENING:
		return l->is_user ? await_name(l) : sniff(l);
	case LINK_HANDSHAKE:
		return handshake(l);
	case LINK_HEAD:
		return request_read_head(l) || receive(l, HEAD_PIECE_BYTES);
	case LINK_BODY:
		return request_read_body(l) ||
		       request_receive_body(l, body_piece_bytes(l)) ||
		       receive(l, body_piece_bytes(l));
	case LINK_STREAMING:
		return is_flushed && reply_streams_step(l);
	case LINK_SENDING:
		return is_flushed && end_reply(l);
	case LINK_LINGERING:
		return linger(l);
	case LINK_WAITING:
	case LINK_CLOSED:
		break;
	}
	return false;
}

/* Whether the link's reply is sent with those of others (inbound_pace()). */
static bool
joins_burst(const struct link *l)
{
	return l->state == LINK_SENDING && l->queue.list == &l->in->answered &&
	       !l->is_member && !l->is_last && !l->in->is_closing &&
	       !has_input(l);
}

/* No event says that a window has room again. */
static void
await_window(struct link *l)
{
	struct inbound *in = l->in;

	if (in->held.count == 0 || l->conn.flow.due_ms < in->held_ms)
		in->held_ms = l->conn.flow.due_ms;
	inbound_list_move(&l->queue, &in->held);
}

void
link_drive(struct link *l, struct portion portion)
{
	int steps = 0;

	access_verify_again(l);
	if ((l->state == LINK_HANDSHAKE || l->is_overdue) &&
	    l->deadline_ms == NEVER)
		link_set_deadline(l, l->left_ms);
	if (l->in->is_closing && l->request != nullptr &&
	    l->request->is_handled)
		request_refuse(l, PROBLEM_SHUTTING_DOWN, CLOSING_TEXT);
	if (l->in->is_closing)
		l->conn.is_paced = false;
	while (step(l) && !joins_burst(l)) {
		if (++steps < STEPS_MAX && (l->state != LINK_STREAMING ||
					    !budget_portion_is_over(portion)))
			continue;
		link_schedule(l);
		break;
	}
	conn_release_input(&l->conn);
	if (l->conn.is_broken)
		link_close(l);
	memory_update(l);
	if (l->queue.list == &l->in->answered && !joins_burst(l))
		inbound_list_move(&l->queue, nullptr); /* A step has sent it. */
	renew_deadline(l);
	if (l->conn.is_held && l->queue.list == nullptr)
		await_window(l);
	if (l->state == LINK_CLOSED)
		link_end(l);
}

void
link_flush(struct link *l)
{
	access_verify_again(l);
	if (l->state != LINK_SENDING || !conn_flush(&l->conn) || end_reply(l))
		link_schedule(l);
	memory_update(l);
}
