/* repair_parts.h - what the files of a repair share. */

#ifndef MEMBER_REPAIR_REPAIR_PARTS_H
#define MEMBER_REPAIR_REPAIR_PARTS_H

#include "core/quorum.h"
#include "disk/store/log_salvage.h"
#include "member/repair/repair.h"
#include "member/storage/torn.h"
#include "net/status/census.h"

/* Copies of the history behind the snapshot. The first is this member's. */
struct histories {
	uint8_t *copies[1 + LIMIT_MEMBERS];
	size_t count; /* 0: they are not being fetched. */
	uint64_t from;
	uint64_t to;
	uint64_t at;      /* The last copy is complete up to here. */
	size_t turn;      /* Whose it is: an index in `found`. */
	uint64_t next_ms; /* Of the next attempt; 0: none is needed yet. */
};

/* Another member's log, from the last settled entry of this one on. */
struct log_copy {
	struct bytes lines;
	struct log_end last; /* It is complete up to this entry. */
	rk_index to;         /* The last entry that is needed. */
	size_t turn;         /* Whose it is: an index in `found`. */
};

struct repair {
	struct snapshot_header snapshot;
	struct log_salvage *salvage;
	bool is_torn;   /* Nothing else is wrong. */
	uint64_t taken; /* Entries that came from elsewhere. */
	bool abstains;  /* See log_salvage_abstain(). */
	struct configuration configuration;
	struct addresses addresses;
	struct addresses given; /* By the options. */

	struct census *census; /* In progress; or null. */
	/* The result of the census, until the round ends. */
	struct rk_cluster_status *found;
	size_t turn; /* The member of `found` that is asked for lines. */
	/* All were asked for the entries that they are sure of. */
	bool wants_unsure;
	size_t compared;       /* How many of `found` were compared. */
	struct id_set foreign; /* Members of `found` that have another log. */
	rk_id diverged;     /* A member that has committed another log; or 0. */
	struct id_set same; /* Members that need no more comparing. */
	rk_index same_hole; /* `same` holds for the hole that ends here. */
	struct histories histories;
	struct log_copy copy;
	struct repair_need need;
	bool is_need_postponed;
	/* The member whose log is copied has this torn_term (storage/torn.h).
	 */
	rk_term torn_term;
	rk_term saved_term; /* Entries up to this term are saved. */
	struct outbound_call *call;
	uint64_t next_ms;   /* When the next round begins. */
	uint64_t asking_ms; /* When it had read its log, and began to ask. */
	char trouble[TORN_TEXT_BYTES];
};

static inline struct log_end
newer(struct log_end one, struct log_end other)
{
	return quorum_may_grant_vote(one, other) ? other : one;
}

/* The reply to GET /v1/status. */
void repair_write_status(const struct node *n, struct bytes *out);

/* Compare the log of the next member of this round with this one. False: all
 * were compared. */
bool repair_compare(struct node *n);

/* Whether entries of the member `m` may be used. */
bool repair_may_use(const struct node *n, const struct rk_member_status *m);

/* Ask the next member of this round for the lines from the entry `from` on.
 * False: all were asked. */
bool repair_fetch_lines(struct node *n, rk_index from);

/* Fetch more of the log of the member at r->copy.turn. If it cannot give that,
 * the turn passes. False: r->copy is complete. */
bool repair_fetch_copy(struct node *n);

/* Discard r->copy, and pass the turn. */
void repair_skip_copy(struct repair *r);

/* Fetch the next block of a history, or merge them all. False: there is nothing
 * more to do in this round. */
bool repair_merge_histories(struct node *n);

/* Free all that was fetched and not used. */
void repair_drop_fetched(struct repair *r);

#endif /* MEMBER_REPAIR_REPAIR_PARTS_H */
