/* next_waiter.c - who is next to take a key for which several clients race. */

#include "member/leader/next_waiter.h"

#include "base/hash.h"
#include "base/mem.h"

#define BUCKETS 1024

/* Keys with the same bucket displace one another, which costs a loser at most
 * one more race. */
struct loser {
	uint64_t hash;
	uint64_t ticket;   /* 0: there is none. */
	uint64_t until_ms; /* Others wait until then; 0: the key is taken. */
};

void
next_waiter_open(struct node *n)
{
	n->losers = mem_alloc(BUCKETS, sizeof *n->losers);
}

void
next_waiter_close(struct node *n)
{
	mem_free(n->losers);
}

/* The loser of `key`; null: it has none, or none that is still awaited. */
static struct loser *
loser_of(struct node *n, struct slice key)
{
	const uint64_t hash = hash_bytes(key.data, key.len);
	struct loser *l = &n->losers[hash % BUCKETS];

	return l->ticket != 0 && l->hash == hash &&
			       (l->until_ms == 0 || n->now_ms < l->until_ms)
		       ? l
		       : nullptr;
}

void
next_waiter_note_loss(struct node *n, struct slice key, uint64_t ticket)
{
	const uint64_t hash = hash_bytes(key.data, key.len);
	const struct loser *l = loser_of(n, key);

	if (ticket != TICKET_NEW && (l == nullptr || ticket <= l->ticket))
		n->losers[hash % BUCKETS] =
			(struct loser){.hash = hash, .ticket = ticket};
}

void
next_waiter_note_deletion(struct node *n, struct slice key)
{
	struct loser *l = loser_of(n, key);

	if (l != nullptr && l->until_ms == 0)
		l->until_ms = n->now_ms + TICKET_CALL_MS;
}

uint64_t
next_waiter_defer_ms(struct node *n, struct slice key, uint64_t ticket)
{
	struct loser *l = loser_of(n, key);

	if (l == nullptr)
		return 0;
	if (ticket > l->ticket)
		return l->until_ms;
	if (ticket == l->ticket)
		l->ticket = 0;
	l->until_ms = 0;
	return 0;
}
