/* newcomer.c - the entry that the leader is about to propose last. */

#include "member/leader/newcomer.h"

#include "member/leader/proposals_parts.h"

/* With more in flight, a flush serves so many that one more matters little. */
#define FEW_ENTRIES 8
#define SMALL_BYTES (32U << 10)

/* Whether the keys of `w` are those that its lines will have. */
static bool
is_plain(const struct proposal *w)
{
	return !w->body.keys.is_delayed && !w->body.keys.is_delivery &&
	       w->body.count == w->count && w->bytes < SMALL_BYTES;
}

static uint64_t
count_entries(const struct proposal_list *list)
{
	uint64_t count = 0;

	for (const struct proposal *w = list->head; w != nullptr; w = w->next)
		count += is_plain(w) ? w->count : FEW_ENTRIES + 1;
	return count;
}

bool
newcomer_find(const struct node *n, struct newcomer *c)
{
	const struct proposals *const a = n->proposals;
	const rk_index last = core_last(n->core).index;
	const struct proposal *w = a->pending.head;
	uint64_t pending, waiting;

	if (w == nullptr || a->pending.count + a->waiting.count > FEW_ENTRIES)
		return false;
	pending = count_entries(&a->pending);
	waiting = count_entries(&a->waiting);
	while (w->next != nullptr)
		w = w->next;
	*c = (struct newcomer){last + pending, append_body_key(&w->body, 0),
			       w->bytes};
	return w->client != nullptr && w->count == 1 &&
	       append_body_type(&w->body, 0) == RK_ENTRY_DATA &&
	       pending + waiting <= FEW_ENTRIES &&
	       machine_applied(n->machine) + waiting == last;
}

static size_t
count_selected(const struct proposal_list *list,
	       bool (*selects)(const void *user, struct slice key),
	       const void *user)
{
	size_t count = 0;

	for (const struct proposal *w = list->head; w != nullptr; w = w->next) {
		for (uint64_t i = 0; i < w->count; i++)
			count += selects(user, append_body_key(&w->body, i));
	}
	return count;
}

bool
newcomer_is_alone(const struct node *n,
		  bool (*selects)(const void *user, struct slice key),
		  const void *user)
{
	return count_selected(&n->proposals->waiting, selects, user) +
		       count_selected(&n->proposals->pending, selects, user) ==
	       1;
}
