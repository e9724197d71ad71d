/* proposals_parts.h - what service.c and proposals*.c share. */

#ifndef LEADER_PROPOSALS_PARTS_H
#define LEADER_PROPOSALS_PARTS_H

#include "leader/authors.h"
#include "leader/batching.h"
#include "leader/proposals.h"
#include "leader/service.h"
#include "node/cursor.h"

/* A queue. All fields 0: it is empty. */
struct wait_list {
	struct append_wait *head;
	struct append_wait **tail; /* Valid only if there is a `head`. */
	size_t count;
};

void wait_list_push(struct wait_list *list, struct append_wait *w);

/* Take out the first one; NULL if the list is empty. */
struct append_wait *wait_list_pop(struct wait_list *list);

/* ---- the state of all appends ---- */

struct appends {
	struct wait_list large; /* Large requests that wait for their turn. */
	struct wait_list pending;
	struct wait_list waiting; /* Ascending by first. */
	size_t pending_bytes;     /* Bytes that their lines will have. */
	struct gather gather;
	struct turn turn;
	struct authors_raise raise;
	uint64_t raise_us; /* Requests wait for it until then; 0: none do. */
	uint64_t last_token;
	bool is_working;  /* A large request needs another pass, */
	bool is_encoding; /* as not all of its lines are encoded. */
	/* The first of `large` is a retry of a request that is in flight. */
	bool awaits_first;
	struct wait_list spare; /* For reuse. */
	/* To compare repeated entries with those that were applied. */
	struct originals {
		struct line_cursor cursor;
		struct bytes data;
	} originals;
	struct bytes lines; /* The lines of the group that is being proposed. */
	uint32_t *sizes;
	size_t sizes_cap;
	struct claims claims;
	/* The lowest `source` of a copy that was not applied; 0: none. */
	rk_index lost_source;
	/* For leader_span(): the copies that were applied together. */
	struct applied_copies {
		uint64_t bytes; /* Of their lines in the history... */
		uint64_t end;   /* ...which had this length then. */
	} * copied;
	size_t copied_count;
	size_t copied_cap;
	struct wait_list fed; /* Applied; the machine has not answered. */
	uint64_t look_ms;     /* When to check for their clients. */
};

/* Free `w`. Each function that answers a request does that as well. */
void append_end(struct node *n, struct append_wait *w);

void append_fail(struct node *n, struct append_wait *w, enum problem_kind kind,
		 const char *hint, const char *detail);
void append_fail_unknown(struct node *n, struct append_wait *w);

/* Answer `w` at once if all its entries were applied before, or if some must
 * not be applied. Returns true if it was answered. */
bool append_replay(struct node *n, struct append_wait *w);

/* Whether the group that begins with `w` must still wait for disk space. */
bool append_awaits_space(const struct node *n, const struct append_wait *w);

#endif /* LEADER_PROPOSALS_PARTS_H */
