/* append_wait.h - lists of append requests that are not answered yet. */

#ifndef API_APPEND_WAIT_H
#define API_APPEND_WAIT_H

#include "api/append_body.h"
#include "api/append_claims.h"
#include "api/append_reply.h"

/* Whether the log has space for a request that is larger than the space it
 * always reserves. */
enum append_room {
	ROOM_UNKNOWN,
	ROOM_ASKED, /* The writer was asked. */
	ROOM_FOUND,
	ROOM_LACKING,
};

/* A request to append. First it is pending; when it is proposed, `first` is
 * set, and it waits until its entries are applied. */
struct append_wait {
	struct append_wait *next;
	struct inbound_request *request; /* NULL: the leader's own entry. */
	struct claim claim;              /* Of its keys. */
	struct append_body body; /* Kept to compare it with repeated entries. */
	/* About how many bytes its lines have; 0: it has no turn yet. */
	size_t bytes;
	/* The same with the requests that are proposed with it; 0: not
	 * known. */
	size_t group_bytes;
	enum append_room room;
	bool is_squeezed; /* Full disks take it, too: see keep_keys.c. */
	uint64_t came_ms;
	uint64_t count;
	uint64_t token;
	rk_index first;
	rk_term term;
	uint64_t proposed_us;
	struct append_reply reply;
	uint64_t answered; /* How many of `count` entries are applied. */
	uint64_t fresh;
	/* The first entry whose sequence number was used for another one,
	 * counted from 1; 0: none. */
	uint64_t reused;
	bool too_old;
	/* In append_replay(): how many entries were applied before, if not
	 * all. */
	uint64_t before;
};

/* Estimate the bytes of the lines for its body. Clients that use
 * Raft-Batch-Bytes count in the same way. */
size_t append_wait_bytes(const struct append_wait *w);

struct wait_list {
	struct append_wait *head;
	struct append_wait **tail;
	size_t count;
};

void wait_list_init(struct wait_list *list);
void wait_list_push(struct wait_list *list, struct append_wait *w);

/* Move all of `first` to the front of `list`. */
void wait_list_push_before(struct wait_list *list, struct wait_list *first);

/* Take out the first one; NULL if the list is empty. */
struct append_wait *wait_list_pop(struct wait_list *list);

/* Get a structure with all members 0, from `spare` if possible; and put one
 * back there. */
struct append_wait *append_wait_new(struct wait_list *spare);
void append_wait_free(struct wait_list *spare, struct append_wait *w);

#endif /* API_APPEND_WAIT_H */
