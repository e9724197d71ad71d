/* inbound_memory.c - the account of all memory that requests hold.
 *
 * A link holds the body of its request, its unsent output, and what the handler
 * has charged. The messages of members are not counted, nor is a link that
 * holds no more than INBOUND_SMALL_BYTES: its socket needs more than that
 * anyway.
 *
 * The client that holds the most can fill three quarters of the account with
 * its requests. The rest is for other clients, and for the output of streams,
 * which could otherwise never end and free what they hold.
 *
 * If there is no room, that client gives way. Another client evicts its newest
 * unfinished body or unread reply. The client itself evicts only replies that
 * nobody reads: behind a proxy it is many clients. If that is not enough, the
 * request is refused, or the stream waits. */

#include "base/clock.h"
#include "net/http/inbound_parts.h"

/* A client that takes nothing for this long does not seem to read its reply. */
#define STALLED_MS 3000

/* How often streams that wait for memory look again. */
#define STARVED_STEP_MS 20

static size_t
bytes_of(const struct link *l)
{
	if (l->is_member)
		return 0;
	return l->charged_bytes + l->conn.out.cap +
	       (l->request != nullptr ? l->request->body.cap : 0);
}

static struct link_list *
holders_of(const struct link *l)
{
	return l->holder.list != nullptr
		       ? l->holder.list
		       : &l->in->holders[l->client % CLIENT_RANKS];
}

void
memory_update(struct link *l)
{
	const size_t bytes =
		bytes_of(l) > INBOUND_SMALL_BYTES ? bytes_of(l) : 0;
	struct inbound *in = l->in;
	struct link_list *list;

	if (bytes == l->held_bytes)
		return;
	list = holders_of(l);
	/* The difference alone would wrap where size_t has only 32 bits. */
	list->bytes = list->bytes - l->held_bytes + bytes;
	in->counts.held_bytes = in->counts.held_bytes - l->held_bytes + bytes;
	if (bytes == 0 || l->held_bytes == 0)
		inbound_list_move(&l->holder, bytes != 0 ? list : nullptr);
	l->held_bytes = bytes;
}

static const struct link_list *
greediest(const struct inbound *in)
{
	const struct link_list *most = &in->holders[0];
	size_t i;

	for (i = 1; i < CLIENT_RANKS; i++) {
		if (in->holders[i].bytes > most->bytes)
			most = &in->holders[i];
	}
	return most;
}

static bool
is_stalled(struct link *l)
{
	return (l->state == LINK_STREAMING || l->state == LINK_SENDING) &&
	       conn_is_stalled(&l->conn, STALLED_MS);
}

static bool
waits_for_client(const struct link *l)
{
	return l->state == LINK_BODY || l->state == LINK_STREAMING ||
	       (l->state == LINK_SENDING &&
		(l->conn.is_blocked || l->conn.is_held));
}

/* The newest link that can be evicted for `asker`; null: there is none. */
static struct link *
find_victim(const struct link_list *list, const struct link *asker,
	    bool only_stalled)
{
	const struct link_node *node;

	for (node = list->last; node != nullptr; node = node->prev) {
		if (node->link != asker &&
		    (only_stalled ? is_stalled(node->link)
				  : waits_for_client(node->link)))
			return node->link;
	}
	return nullptr;
}

static void
evict(struct link *l)
{
	if (l->state == LINK_BODY) {
		request_refuse(l, PROBLEM_BUSY, INBOUND_NO_MEMORY);
		return;
	}
	l->in->counts.reaped++;
	inbound_warn(l->in, "connection closed", INBOUND_NO_MEMORY);
	link_close(l);
}

/* Whether `l` can hold `more`, if need be after evictions. If its client holds
 * the most, the account must stay within `greedy_limit`. A link that holds all
 * of the account may exceed any limit, or it could never succeed. */
static bool
make_room(const struct link *l, size_t more, size_t greedy_limit)
{
	const struct inbound *in = l->in;
	const struct link_list *most;
	struct link *victim;
	bool is_greedy;

	while (in->counts.held_bytes + more > greedy_limit &&
	       in->counts.held_bytes > l->held_bytes) {
		most = greediest(in);
		is_greedy = holders_of(l)->bytes + more >= most->bytes;
		if (!is_greedy &&
		    in->counts.held_bytes + more <= in->settings.max_held_bytes)
			break;
		victim = find_victim(most, l, is_greedy);
		if (victim == nullptr)
			return false;
		evict(victim);
	}
	return true;
}

bool
memory_admits(struct link *l, size_t more)
{
	if (l->is_member || bytes_of(l) + more <= INBOUND_SMALL_BYTES)
		return true;
	memory_update(l);
	return make_room(l, more, l->in->settings.max_held_bytes / 4 * 3);
}

void
memory_retry(struct inbound *in)
{
	in->starved_ms = clock_now_ms() + STARVED_STEP_MS;
	if (in->starved.first != nullptr)
		link_schedule(in->starved.first->link);
}

bool
memory_admits_piece(struct link *l)
{
	struct inbound *in = l->in;

	memory_update(l);
	if (l->is_member || in->is_closing)
		return true;
	if (!make_room(l, 0, in->settings.max_held_bytes)) {
		inbound_list_move(&l->queue, &in->starved);
		return false;
	}
	if (in->starved.count > 0)
		in->starved_ms = 0;
	return true;
}

bool
inbound_charge(struct inbound_request *r, size_t bytes)
{
	if (!memory_admits(r->link, bytes)) {
		r->headers.len = 0;
		return false;
	}
	r->link->charged_bytes += bytes;
	memory_update(r->link);
	return true;
}
