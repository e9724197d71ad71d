/* member_change.h - compute the new members from a requested change.
 *
 * These functions are pure. The result is the new membership, or the reason why
 * the change is not possible. A change that is done already has no effect. */

#ifndef MEMBER_CLUSTER_MEMBER_CHANGE_H
#define MEMBER_CLUSTER_MEMBER_CHANGE_H

#include "net/wire/codec_members.h"

/* The members, and their addresses. */
struct membership {
	struct configuration sets;
	/* The addresses of all members in `sets`, and no others. */
	struct addresses addresses;
};

/* The kinds of members, in ascending order of rights. */
enum member_kind {
	MEMBER_NONE,
	MEMBER_LEARNER,
	MEMBER_JOINING, /* A learner, until it has caught up. */
	MEMBER_VOTER,
};

enum change_type {
	CHANGE_ADD,     /* Add `id` at `url` as `kind`; it is never demoted. */
	CHANGE_ASSIGN,  /* Change the existing member `id` to `kind` and `url`.
			 */
	CHANGE_REMOVE,  /* Remove `id`, if it has that incarnation. */
	CHANGE_SET,     /* Make `members` the only voters. */
	CHANGE_RECORD,  /* Add the incarnations and versions in `members`. */
	CHANGE_FORGET,  /* Keep only the entries from `kept` on. */
	CHANGE_ERASE,   /* Erase data: no member changes. */
	CHANGE_VERSION, /* Raise the version in use to CLUSTER_VERSION. */
	CHANGE_AUTHORS, /* Allow entries with authors. */
	CHANGE_FENCE,   /* Write a configuration that has `fence`. */
};

struct change_spec {
	enum change_type type;
	rk_id id;
	enum member_kind kind;                /* MEMBER_NONE: no change. */
	char url[LIMIT_URL_BYTES];            /* "": no change. */
	char incarnation[MEMBER_INCARNATION]; /* ADD, REMOVE; "": any. */
	/* For CHANGE_ADD, if the member itself asks: the last entry that it
	 * knew when it began to ask. */
	rk_index known;
	/* For CHANGE_ADD, if the member itself asks: the newest version of the
	 * cluster that it knows. */
	uint64_t version;
	bool is_witness; /* The member that asks to be added is a witness. */
	struct addresses members;
	struct beginning kept;
};

/* The kind of `id` in `m`. In a joint configuration, the new voters count. */
enum member_kind member_change_kind(const struct membership *m, rk_id id);

/* Drop the addresses of members that are not in the sets. */
void member_change_trim(struct membership *m);

/* Apply `change` to `now`. The result is `*then`; `*changed` tells whether it
 * differs. RK_ABSENT if there is no such member, RK_REJECTED if the change does
 * not fit the members; both with a hint. */
[[nodiscard]] enum rk_code member_change(const struct membership *now,
					 const struct change_spec *change,
					 struct membership *then, bool *changed,
					 struct rk_error *err);

/* How many votes of `voters` are a majority. */
size_t member_change_quorum(const struct id_set *voters);

/* RK_REJECTED if fewer voters of `then` are in `up` than a majority. */
[[nodiscard]] enum rk_code member_change_check(const struct membership *then,
					       const struct id_set *up,
					       struct rk_error *err);

/* How many voters of `m` are not in `witnesses`. */
size_t member_change_data_voters(const struct membership *m,
				 const struct id_set *witnesses);

/* Refuse another witness than `first`. */
enum rk_code member_change_second_witness(rk_id first, struct rk_error *err);

/* RK_REJECTED if the change adds a second witness, gives a witness a vote
 * beside fewer than two data members, or leaves no data member with a vote. So
 * each majority has a data member. `witnesses` has those of `now` and of
 * `then`. */
[[nodiscard]] enum rk_code member_change_check_witness(
	const struct membership *now, const struct membership *then,
	const struct id_set *witnesses, struct rk_error *err);

#endif /* MEMBER_CLUSTER_MEMBER_CHANGE_H */
