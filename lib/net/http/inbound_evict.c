/* inbound_evict.c - choose the client to evict when all slots for connections
 * are taken.
 *
 * Nothing is known about a client that waits to be accepted, and it may be a
 * member that asks for a vote. So it always gets a slot, at the expense of the
 * first of these:
 *
 *   1. a connection that is ending anyway;
 *   2. the oldest one that has sent nothing;
 *   3. the oldest one that has not authenticated;
 *   4. the one that has been idle for longest;
 *   5. the oldest request of the client with the most requests.
 *
 * All but the first get a grace period. Meanwhile, new clients wait, and each
 * reply ends its connection. The last two kinds are evicted only while silent
 * and anonymous connections have no more than their share. A connection that
 * carries the messages of a member is never evicted. */

#include "base/clock.h"
#include "net/http/inbound_parts.h"

/* A client sends its first bytes right after it has connected. */
#define SILENT_GRACE_MS 50
/* Enough for a handshake, and for most requests. */
#define GRACE_MS 500

/* The share of anonymous connections: one slot in this many. */
#define ANONYMOUS_ONE_IN 8

static size_t
rank_of(const struct link *l)
{
	if (l->state == LINK_CLOSED)
		return RANK_CLOSED;
	if (l->is_member)
		return RANK_MEMBER;
	if (l->state == LINK_LINGERING || l->conn.is_shut)
		return RANK_LEAVING;
	if (!l->is_known)
		return l->has_sent ? RANK_ANONYMOUS : RANK_SILENT;
	if (l->state == LINK_HEAD)
		return RANK_IDLE;
	return RANK_BUSY + l->client % CLIENT_RANKS;
}

void
evict_rank(struct link *l)
{
	struct link_list *list = &l->in->ranks[rank_of(l)];

	if (list == l->rank.list)
		return;
	l->since_ms = clock_now_ms();
	inbound_list_move(&l->rank, list);
}

/* The oldest link of a rank, if its grace period is over. */
static struct link *
oldest(const struct link_list *list, uint64_t grace_ms)
{
	struct link *l = list->first != nullptr ? list->first->link : nullptr;

	return l != nullptr && l->since_ms + grace_ms <= clock_now_ms()
		       ? l
		       : nullptr;
}

/* The oldest link that has sent nothing in its grace period; or null. Peek to
 * be sure: on a busy member, its event may not have been handled yet. */
static struct link *
oldest_silent(const struct link_list *list)
{
	struct link *l;
	uint8_t byte;

	while ((l = oldest(list, SILENT_GRACE_MS)) != nullptr) {
		l->conn.can_read = true;
		if (!conn_peek(&l->conn, &byte))
			break;
		l->has_sent = true;
		evict_rank(l);
	}
	return l;
}

/* Each slot turns over once in a grace period. If more clients wait than there
 * are slots, the period shrinks so that the last one, which may be a member,
 * still gets its slot within GRACE_MS. */
static uint64_t
grace_for(size_t slots, size_t waiting)
{
	const uint64_t grace_ms =
		waiting > slots ? GRACE_MS * slots / waiting : GRACE_MS;

	return grace_ms > SILENT_GRACE_MS ? grace_ms : SILENT_GRACE_MS;
}

/* Like oldest(), but a link in its handshake always gets GRACE_MS: it needs its
 * round trips however many clients wait. */
static struct link *
oldest_anonymous(const struct link_list *list, uint64_t grace_ms)
{
	const struct link *l = oldest(list, 0);

	if (l != nullptr && l->state == LINK_HANDSHAKE)
		grace_ms = GRACE_MS;
	return oldest(list, grace_ms);
}

struct link *
evict_victim(struct inbound *in, size_t waiting)
{
	const struct link_list *ranks = in->ranks, *most = &ranks[RANK_BUSY];
	const uint64_t grace_ms = grace_for((size_t)in->counts.open, waiting);
	struct link *l;
	size_t i;

	if ((l = oldest(&ranks[RANK_LEAVING], 0)) != nullptr ||
	    (l = oldest_silent(&ranks[RANK_SILENT])) != nullptr ||
	    (l = oldest_anonymous(&ranks[RANK_ANONYMOUS], grace_ms)) != nullptr)
		return l;
	if (ranks[RANK_SILENT].count + ranks[RANK_ANONYMOUS].count >
	    in->counts.open / ANONYMOUS_ONE_IN)
		return nullptr;
	if ((l = oldest(&ranks[RANK_IDLE], grace_ms)) != nullptr)
		return l;
	for (i = RANK_BUSY; i < RANK_MEMBER; i++) {
		if (ranks[i].count > most->count)
			most = &ranks[i];
	}
	return oldest(most, grace_ms);
}
