/* append_keyed_parts.h - what append_keyed.c and append_keyed_read.c share. */

#ifndef MEMBER_API_APPEND_KEYED_PARTS_H
#define MEMBER_API_APPEND_KEYED_PARTS_H

#include <string.h>

#include "member/api/key_lock.h"
#include "member/api/waiter.h"
#include "member/leader/proposals.h"

/* A request that is not decided yet. */
struct key_request {
	struct waiter held;
	struct write_options terms;
	struct key_lock lock;
	struct proposal *w; /* Null: renew the lease of terms.key. */
	uint64_t came_ms;
	rk_index came_after; /* The end of the log then. */
	bool is_unread;
	uint64_t unchecked; /* So many keys at the body's end may be invalid. */
	uint64_t resume_ms; /* A large one does its next step then; or 0. */
	uint64_t ticket;    /* For terms.key (wait_order.h); 0: none. */
	uint64_t defer_ms;  /* It waits for a lower ticket until then; or 0. */
	bool has_deferred;
	/* In cluster/read_index.c, for a refusal or a renewal; or 0. */
	uint64_t round;
	bool was_confirmed; /* `round` was done in the last keyed_tick(). */
};

/* Read the request. If it is not valid, answer it and return false. Some of its
 * keys may be left `unchecked`. */
bool keyed_request_read(struct node *n, struct key_request *q);

/* Check more of the `unchecked` keys, for a portion of the budget. If one is
 * not valid, answer the request and return false. */
bool keyed_request_check_more(struct node *n, struct key_request *q);

/* Whether keyed_request_read() can be called; see parsing_is_done(). */
bool keyed_request_is_parsed(struct node *n, struct inbound_request *r,
			     void (*resume)(struct node *n,
					    struct inbound_request *r));

void keyed_request_free(struct node *n, struct waiter *held);

#endif /* MEMBER_API_APPEND_KEYED_PARTS_H */
