/* members_parts.h - data that several files in lib/member/cluster share.
 *
 * Private to this module. */

#ifndef MEMBER_CLUSTER_MEMBERS_PARTS_H
#define MEMBER_CLUSTER_MEMBERS_PARTS_H

#include "base/prng.h"
#include "member/cluster/members.h"
#include "member/cluster/standing.h"

/* Advice for a directory with entries that the cluster does not have. Perhaps
 * no other member has them, so they must be saved first. */
#define MEMBERS_REJOIN_ADVICE                                                  \
	"save what only this one has (raft-dump), remove the member, empty "   \
	"its directory and " MEMBERS_JOIN_ADVICE

/* A refused member waits this long before it asks again. */
#define MEMBERS_ASK_AGAIN_MS 10000

struct members_at_index {
	rk_index index;
	struct addresses addresses;
};

/* A member that was removed and must be notified. */
struct left {
	/* Its incarnation is "" if it was not known. */
	struct member_address was;
	/* The entry that removed it; 0: it was never really a member. */
	rk_index index;
};

/* A learner without contact to a leader: standing.c. */
struct unsure {
	bool is_asking;
	uint64_t next_ms; /* 0: it is not unsure. */
	size_t turn;
};

/* The question to this member's own address: clone.c. */
struct clone {
	bool is_asking;
	bool has_seen_request; /* It has arrived at this process. */
	bool is_found;
	uint64_t next_ms;
};

/* The votes that a campaign with an empty log has won so far: bootstrap.c. */
struct founding {
	rk_term term;
	bool pre;
	struct message grants[LIMIT_MEMBERS];
	size_t count;
	bool is_told;
	bool is_refused; /* The trace says that there are too many witnesses. */
};

/* Which version of the cluster each member has reported as supported in
 * `term`: versions.c. */
struct versions {
	rk_term term;
	size_t count;
	rk_id ids[LIMIT_MEMBERS * 2]; /* As many as `addresses` has. */
	uint64_t known[LIMIT_MEMBERS * 2];
};

/* Committed entries that a leader lacks: diverged.c. */
struct diverged {
	rk_index first;  /* 0: not known. */
	rk_index last;   /* 0: there are none. */
	bool is_unsaved; /* The file says something else. */
	uint64_t retry_ms;
};

struct members {
	/* In ascending order. The last is the current one, the first is
	 * committed. */
	struct members_at_index *items;
	size_t count;
	size_t cap;
	struct left left[LIMIT_MEMBERS]; /* The oldest first. */
	size_t left_count;
	/* Members that have another directory than recorded. */
	struct id_set wiped;
	/* The addresses in --cluster, if that has changed. */
	struct addresses listed;
	/* Members whose addresses in `listed` are used now. */
	struct id_set elsewhere;
	/* Incarnations that are not in the configuration, but were seen in
	 * seen_term. */
	struct addresses seen;
	rk_term seen_term;
	char own_url[LIMIT_URL_BYTES];
	bool has_voted; /* In any term, with this directory. */
	bool joining;
	bool told_removed; /* Another member said that this one was removed. */
	/* Another member or a leader said that this one was replaced. */
	bool replaced;
	/* The incarnation that replaced this one, or "". */
	char known_as[MEMBER_INCARNATION];
	/* Incarnation of the last accepted leader, or "". */
	char leader[MEMBER_INCARNATION];
	rk_term led_term; /* The term of `leader`. */
	/* Incarnation of the last leader with another log; or "". */
	char foreign_leader[MEMBER_INCARNATION];
	uint64_t foreign_ms; /* When `foreign_leader` was last refused. */
	/* A leader was rejected, and the core has not been notified yet. */
	bool misled;
	uint64_t asked_ms;
	uint64_t ask_ms; /* When a refused member may ask again. */
	enum standing traced;
	rk_id refused; /* The last refused member, as traced. */
	struct unsure unsure;
	struct clone clone;
	struct founding founding;
	uint64_t campaign_ms; /* When to become a candidate; or 0. */
	struct prng prng;     /* For `campaign_ms`. */
	struct versions versions;
	struct diverged diverged;
};

#endif /* MEMBER_CLUSTER_MEMBERS_PARTS_H */
