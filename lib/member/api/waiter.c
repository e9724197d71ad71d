/* waiter.c - requests that are held until they can be answered. */

#include "member/api/waiter.h"
#include "base/mem.h"

static void
push(struct waiter_queue *q, struct waiter *w)
{
	w->next = nullptr;
	*(q->head != nullptr ? q->tail : &q->head) = w;
	q->tail = &w->next;
}

static struct waiter *
take(struct waiter_queue *q, struct waiter **link)
{
	struct waiter *w = *link;

	*link = w->next;
	if (w->next == nullptr)
		q->tail = link;
	return w;
}

void
waiter_add(struct node *n, struct waiter_list *list, struct waiter *w)
{
	push(&list->waiting, w);
	n->schedule.waiter_count++;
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

void
waiter_list_note_work(struct waiter_list *list)
{
	list->is_spent = budget_portion_is_over(list->portion);
}

static void
drop(struct node *n, struct waiter *w)
{
	n->schedule.waiter_count--;
	if (w->type->free != nullptr)
		w->type->free(n, w);
	else
		mem_free(w);
}

/* Do the next step of `w`; true if it is done. */
static bool
step(struct node *n, struct waiter *w)
{
	w->is_working = false;
	return w->type->advance(n, w);
}

static void
advance_waiting(struct node *n, struct waiter_list *list)
{
	struct waiter **link = &list->waiting.head, *w;

	while ((w = *link) != nullptr) {
		if (step(n, w)) {
			drop(n, take(&list->waiting, link));
		} else if (w->is_working) {
			push(&list->working, take(&list->waiting, link));
		} else {
			link = &w->next;
			continue;
		}
		waiter_list_note_work(list);
	}
}

/* Advance the waiters that have work. Each gets one step at most, as the clock
 * of a simulation stands still. */
static void
advance_working(struct node *n, struct waiter_list *list)
{
	struct waiter_queue *q = &list->working;
	const struct waiter *first_again = nullptr;
	struct waiter *w;

	while (q->head != first_again && q->head != nullptr &&
	       !list->is_spent) {
		w = take(q, &q->head);
		if (step(n, w)) {
			drop(n, w);
		} else if (w->is_working) {
			push(q, w);
			first_again = first_again != nullptr ? first_again : w;
		} else {
			push(&list->waiting, w);
		}
		waiter_list_note_work(list);
	}
}

void
waiter_list_advance(struct node *n, struct waiter_list *list)
{
	bool was_spent;

	list->is_spent = false;
	if (list->waiting.head == nullptr && list->working.head == nullptr)
		return;
	list->portion = budget_portion(&n->budget);
	advance_waiting(n, list);
	was_spent = list->is_spent;
	list->is_spent = false;
	if (list->working.head != nullptr) {
		list->portion = budget_portion(&n->budget);
		advance_working(n, list);
	}
	list->is_spent |= was_spent;
}

uint64_t
waiter_list_deadline_ms(const struct node *n, const struct waiter_list *list)
{
	const struct waiter *w;
	uint64_t first_ms = 0;

	if (list->is_spent || list->working.head != nullptr)
		return n->now_ms;
	for (w = list->waiting.head; w != nullptr; w = w->next)
		first_ms = deadline_min(first_ms,
					w->type->deadline_ms != nullptr
						? w->type->deadline_ms(n, w)
						: w->until_ms);
	return first_ms;
}

void
waiter_list_close(struct node *n, struct waiter_list *list)
{
	while (list->waiting.head != nullptr)
		drop(n, take(&list->waiting, &list->waiting.head));
	while (list->working.head != nullptr)
		drop(n, take(&list->working, &list->working.head));
}

/* ---- the list of the member ---- */

void
waiters_open(struct node *n)
{
	n->waiters = mem_alloc(1, sizeof *n->waiters);
}

void
waiters_tick(struct node *n)
{
	waiter_list_advance(n, n->waiters);
}

uint64_t
waiters_deadline_ms(const struct node *n)
{
	return waiter_list_deadline_ms(n, n->waiters);
}

void
waiters_close(struct node *n)
{
	waiter_list_close(n, n->waiters);
	mem_free(n->waiters);
}
