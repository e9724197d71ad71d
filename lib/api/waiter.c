/* waiter.c - requests that are held until they can be answered. */

#include "api/waiter.h"
#include "base/mem.h"

void
waiter_add(struct node *n, struct waiter_list *list, struct waiter *w)
{
	w->next = NULL;
	*(list->head != NULL ? list->tail : &list->head) = w;
	list->tail = &w->next;
	n->waiter_count++;
	node_wake(n);
}

bool
waiter_is_expired(const struct node *n, const struct waiter *w)
{
	return n->now_ms >= w->until_ms || n->ending.is_stopping;
}

bool
waiter_has_left(const struct node *n, struct waiter *w)
{
	if (n->now_ms < w->check_ms)
		return false;
	w->check_ms = n->now_ms + WAITER_CHECK_MS;
	return inbound_has_left(w->request);
}

static void
drop(struct node *n, struct waiter **link)
{
	struct waiter *w = *link;

	*link = w->next;
	n->waiter_count--;
	if (w->type->free != NULL)
		w->type->free(n, w);
	else
		mem_free(w);
}

void
waiter_list_advance(struct node *n, struct waiter_list *list)
{
	struct waiter **link = &list->head, *w;

	while ((w = *link) != NULL) {
		if (w->type->advance(n, w))
			drop(n, link);
		else
			link = &w->next;
	}
	list->tail = link;
}

uint64_t
waiter_list_deadline_ms(const struct node *n, const struct waiter_list *list)
{
	const struct waiter *w;
	uint64_t first_ms = 0;

	for (w = list->head; w != NULL; w = w->next)
		first_ms = deadline_min(first_ms,
					w->type->deadline_ms != NULL
						? w->type->deadline_ms(n, w)
						: w->until_ms);
	return first_ms;
}

void
waiter_list_close(struct node *n, struct waiter_list *list)
{
	while (list->head != NULL)
		drop(n, &list->head);
}
