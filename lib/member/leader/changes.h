/* changes.h - change the members, one change after the other.
 *
 * The requests wait in a queue. When it is a request's turn, the leader
 * computes the new members, checks them, lets the core append the
 * configuration, and answers when its last entry is committed. If there are no
 * requests, the leader makes changes itself: it gives a learner its vote when
 * that has caught up, and it adds new incarnations to the configuration. */

#ifndef MEMBER_LEADER_CHANGES_H
#define MEMBER_LEADER_CHANGES_H

#include "member/cluster/member_change.h"
#include "member/node/node.h"

struct change;

/* Who has asked for a change, and learns its outcome. The leader calls one of
 * `answer`, `refuse` and `forward`, once, and then frees the change. It calls
 * none if the client has hung up before the change has begun. */
struct change_owner {
	/* Complete `c->spec` when it is the turn of `c`; null: it is complete.
	 * RK_REJECTED with `c->needs_time`: call it again in the next pass. */
	enum rk_code (*plan)(struct node *n, struct change *c,
			     struct rk_error *err);
	/* The change is committed, was a dry run, or has nothing to do. */
	void (*answer)(struct node *n, const struct change *c);
	void (*refuse)(struct node *n, const struct change *c,
		       enum problem_kind kind, const struct rk_error *err);
	/* This member does not lead any more; null: drop the change. */
	void (*forward)(struct node *n, const struct change *c);
	void (*free)(void *detail); /* Null: there is no `c->detail`. */
};

/* A change that is not done yet. */
struct change {
	struct change *next;
	const struct change_owner *owner;
	void *detail; /* Only `owner` uses it. */
	/* An operator's request; null: the leader makes this change itself. */
	struct inbound_request *request;
	/* With `request`: answer it and return false if its client has left. */
	bool (*check_wanted)(struct node *n, struct inbound_request *r);
	char by[LIMIT_AUTHOR_BYTES + 1]; /* Its author; "": none. */
	struct change_spec spec;
	/* For CHANGE_ERASE: the value of ERASED_KEY, and any later fields.
	 * Empty: no entry has data to erase. */
	struct bytes erased;
	bool dry_run;
	bool is_changed;
	/* Whether it is allowed depends on which members are up. */
	bool needs_contact;
	/* It cannot be decided in this pass, but later. */
	bool needs_time;
	/* Its plan has used up a portion of the budget: go on without a pause.
	 */
	bool is_working;
	/* A new voter is a learner until it has answered. */
	bool is_introducing;
	/* The leader has handed over leadership, or tried to: see
	 * changes_handover_to_stay(). */
	bool has_handed_over;
	uint64_t since_ms; /* When its request came. */
	uint64_t until_ms;
	uint64_t round; /* For read_index_confirms(). */
	uint64_t token; /* Not 0: it was proposed to the core. */
	struct membership before;
	struct membership after;
};

/* Add `c` to the queue, which owns it from now on. This member must be the
 * leader. */
void changes_push(struct node *n, struct change *c);

/* End a change that is not in the queue: tell its owner, and free it. */
void change_refuse(struct node *n, struct change *c, enum problem_kind kind,
		   const struct rk_error *err);
void change_forward(struct node *n, struct change *c);

/* Whether the leader may begin a change that is not urgent: it is not new, has
 * none under way, and has paused since its last own one. */
bool changes_are_idle(const struct node *n);

/* Like changes_push(), but only to be called if changes_are_idle(). A pause
 * follows. */
void changes_push_idle(struct node *n, struct change *c);

/* Whether any change is queued or under way. */
bool changes_are_queued(const struct node *n);

/* The members in the current configuration. */
void changes_now(const struct node *n, struct membership *now);

/* Whether this leader is new: then it does not know yet which members are up,
 * and which entries they have. */
bool changes_is_young(const struct node *n);

/* Whether a new change would wait for one that may need more than a commit. */
bool changes_may_take_long(const struct node *n);

/* The members from which the leader has heard recently, and itself. */
void changes_up(const struct node *n, struct id_set *up);

void changes_open(struct node *n);
void changes_close(struct node *n);

/* Pause before a change that was not possible is tried again. */
#define CHANGES_RETRY_MS 20

/* The first token for proposals of changes; those of appends are lower. */
#define CHANGE_TOKEN_FIRST (UINT64_C(1) << 52)
void changes_result(struct node *n, const struct effect_result *result);
/* Queue the changes of the members that the leader makes by itself. */
void changes_begin_tick(struct node *n);
void changes_tick(struct node *n);
uint64_t changes_deadline_ms(const struct node *n);
void changes_stop(struct node *n);

/* If the leader will not be a voter after the change `c`, it first hands over
 * leadership, and the change, to a voter that stays. Returns false if the
 * leader can make the change itself: it stays a voter, or nobody can take
 * over. */
bool changes_handover_to_stay(struct node *n, struct change *c);

/* A change without a request. Its outcome is only traced, unless the caller
 * sets another owner. */
struct change *own_change(const struct node *n, enum change_type type);

/* ---- the rules for a witness: changes_witness.c ---- */

/* RK_REJECTED if the planned change `c` breaks a rule for a witness. */
[[nodiscard]] enum rk_code changes_check_witness(const struct node *n,
						 struct change *c,
						 struct rk_error *err);

/* Whether the rules for a witness allow giving the learner `id` its vote. */
bool changes_may_promote(const struct node *n, rk_id id);

/* Whether removing `id` would leave a witness with a single data member. */
bool changes_needs_member(const struct node *n, rk_id id);

#endif /* MEMBER_LEADER_CHANGES_H */
