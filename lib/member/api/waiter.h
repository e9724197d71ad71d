/* waiter.h - requests that are held until they can be answered.
 *
 * A handler that cannot reply at once puts a struct waiter first in its state
 * of the request, and adds it to n->waiters. That list is advanced in each
 * pass, after entries were applied, and once more when the member stops.
 *
 * The waiters of a list have a portion of the budget (base/budget.h). A waiter
 * whose steps are costly does none once the list `is_spent`. A waiter that
 * needs many steps says that it `is_working`. Working waiters come last, and
 * take turns within a portion of their own. */

#ifndef MEMBER_API_WAITER_H
#define MEMBER_API_WAITER_H

#include "member/node/node.h"

/* Time between checks whether a waiting client is still connected. */
#define WAITER_CHECK_MS 1000

struct waiter;

struct waiter_type {
	/* Do the next step. True: the waiter is done, and is freed. */
	bool (*advance)(struct node *n, struct waiter *w);
	/* When `advance` is due even if nothing happens; 0: never. Null: at
	 * w->until_ms. */
	uint64_t (*deadline_ms)(const struct node *n, const struct waiter *w);
	/* Free the waiter without a reply. Null: mem_free(). */
	void (*free)(struct node *n, struct waiter *w);
};

struct waiter {
	const struct waiter_type *type;
	struct inbound_request *request;
	uint64_t until_ms; /* When to give up. */
	uint64_t check_ms; /* When to check for the client next. */
	bool is_working;   /* Set by `advance`: call it again at once. */
	struct waiter *next;
};

struct waiter_queue {
	struct waiter *head;
	struct waiter **tail; /* Valid if there is a head. */
};

/* Requests that are held. All fields 0: none. */
struct waiter_list {
	struct waiter_queue waiting; /* In the order of their arrival. */
	struct waiter_queue working; /* The next in turn is first. */
	struct portion portion;      /* Of the budget, in this pass. */
	bool is_spent;               /* `portion` is over. */
};

/* Append `w` to `list`, which owns it from now on. */
void waiter_add(struct node *n, struct waiter_list *list, struct waiter *w);

/* Whether `w` must be answered now: its time is up, or the member stops. */
bool waiter_is_expired(const struct node *n, const struct waiter *w);

/* Whether the client of `w` has left. Checks only at w->check_ms, and moves
 * that. */
bool waiter_has_left(const struct node *n, struct waiter *w);

/* Call this after a costly step of a waiter that goes on waiting. */
void waiter_list_note_work(struct waiter_list *list);

void waiter_list_advance(struct node *n, struct waiter_list *list);
uint64_t waiter_list_deadline_ms(const struct node *n,
				 const struct waiter_list *list);
void waiter_list_close(struct node *n, struct waiter_list *list);

/* ---- n->waiters, as a part of the member ---- */

void waiters_open(struct node *n);
void waiters_close(struct node *n);
void waiters_tick(struct node *n);
uint64_t waiters_deadline_ms(const struct node *n);

#endif /* MEMBER_API_WAITER_H */
