/* space.h - full disks: refuse entries, and let another member lead. */

#ifndef NODE_SPACE_H
#define NODE_SPACE_H

#include "base/bytes.h"
#include "core/message.h"
#include "node/node.h"

struct inbound_request;
struct node;

/* The most bytes that may be on their way to a member's log: as much as the log
 * has reserved for them, less the heads of records. A single line may be
 * longer: see struct log_options. */
#define SPACE_AHEAD_BYTES (7U << 20)

/* What a leader knows about full disks. */
struct space {
	struct id_set full; /* Other members whose disk is full. */
	/* When this leader's own disk became full; 0: it has space. */
	uint64_t since_ms;
	uint64_t retry_ms; /* When to hand over leadership. */
};

/* Whether this member's disk is full: for its log, its history, or a snapshot
 * that it needs; also while it frees a full disk. */
bool space_is_out(const struct node *n);
/* Set `*state`, for one of these, to `is_full`, and trace it if it has
 * changed. */
void space_note(struct node *n, bool *state, bool is_full, const char *why);
/* Refuse what a leader sends if it is more than the log has room for. False: it
 * is not. */
bool space_turn_down(struct node *n, struct inbound_request *r,
		     const struct message *m, struct slice lines);
/* Note whether the disk of `peer` is full, as its answer says. */
void space_heard(struct node *n, rk_id peer, bool is_full);
/* For a leader, or one that led a moment ago: whether clients' entries cannot
 * be committed, because too many disks are full; `why` then names the
 * members. */
bool space_is_short(const struct node *n, char why[256]);
/* Whether this member leads and must refuse clients' entries for this
 * reason. */
bool space_refuses(const struct node *n, char why[256]);
/* For a leader: whether member `id` can be reached and has space. */
bool space_is_had(const struct node *n, rk_id id);
/* For a leader without space: a voter that has space and all committed entries;
 * 0: there is none. */
rk_id space_heir(const struct node *n);
/* For a leader that lacks space: whether entries that came at `since_ms` should
 * wait. It is about to hand over to a member with space, or others may have
 * space again, and tell with their next answer. */
bool space_may_come(const struct node *n, uint64_t since_ms);
/* Write `member 1` or `members 1, 2`; a list that is too long is cut. */
#define SPACE_NAMES_BYTES 200
void space_name_members(const struct id_set *members,
			char text[SPACE_NAMES_BYTES]);
/* The member to which a leader should hand over leadership: if some disks are
 * full, a voter with space; 0: the core may choose. */
rk_id space_successor(const struct node *n);
void space_tick(struct node *n);

#endif /* NODE_SPACE_H */
