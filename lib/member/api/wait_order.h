/* wait_order.h - the order of the clients that wait for a key to be deleted, as
 * for a lock.
 *
 * Each has a ticket, a number that the client keeps while it waits. Lower
 * tickets come first. Each member has a line of the polls that it holds, and
 * tells only the first that the key is free. The first of several members then
 * race for the key, and the leader decides by their tickets
 * (leader/next_waiter.h).
 *
 * Tickets decide only who is told, and who waits for a moment. They are only in
 * memory, and exclusion does not depend on them.
 *
 * If the key stays free, twice as many are told every 0.5 s. The leader holds a
 * write for up to 0.5 s if a lower ticket has lost the last race. So a poll is
 * told at once if its ticket is lower than all that were told. */

#ifndef MEMBER_API_WAIT_ORDER_H
#define MEMBER_API_WAIT_ORDER_H

#include "member/leader/next_waiter.h"
#include "member/node/node.h"

void wait_order_open(struct node *n);
void wait_order_close(struct node *n); /* After all have left their lines. */

/* Read the parameter `ticket`; 0: there is none. RK_USAGE: it is not valid. */
[[nodiscard]] enum rk_code wait_order_read(const struct inbound_request *r,
					   uint64_t *ticket,
					   struct rk_error *err);

/* Initialize `ticket` and `request`, and the others with zeros. */
struct ticket_holder {
	uint64_t ticket;
	const struct inbound_request *request;
	struct ticket_line *line;
	struct ticket_holder *before, *after;
};

/* Enter the line of `key`, unless `p` is in it. */
void wait_order_enter(struct node *n, struct ticket_holder *p, const char *key);
void wait_order_leave(struct ticket_holder *p); /* Fine if it is in no line. */

/* Whether `p` is to be told now that the key is free. Call this whenever the
 * key changes, and after TICKET_CALL_MS while it `is_free`. */
bool wait_order_is_called(const struct node *n, struct ticket_holder *p,
			  bool is_free);

/* How many polls are in the line of `p`. */
size_t wait_order_line_length(const struct ticket_holder *p);

#endif /* MEMBER_API_WAIT_ORDER_H */
