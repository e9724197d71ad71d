/* changes.h - change the members, one change after the other.
 *
 * The requests wait in a queue. When it is a request's turn, the leader
 * computes the new members, checks them, lets the core append the
 * configuration, and answers when its last entry is committed. If there are no
 * requests, the leader makes changes itself: it gives a learner its vote when
 * that has caught up, and it adds new incarnations to the configuration. */

#ifndef API_CHANGES_H
#define API_CHANGES_H

#include "api/forget_age.h"
#include "members/member_change.h"
#include "node/node.h"

/* Which of the oldest entries to forget. */
struct forget_spec {
	enum forget_by {
		FORGET_BEFORE_INDEX,
		FORGET_BEFORE_MS, /* Unix time. */
		FORGET_ALL_BUT_MS,
		FORGET_ALL_BUT_BYTES,
	} by;
	uint64_t limit;
	struct forget_limit asked; /* Before it was turned into an index. */
	struct age_search search;  /* All 0: it has not begun. */
	/* What keep_older.c has done for this change. */
	uint64_t read_bytes;
	uint64_t copies;
	rk_index held;   /* This entry must stay in place; 0: none. */
	bool is_awaited; /* Another change has had to wait for it. */
	/* It may give up damaged entries, and what that loses: lost_keys.h. */
	bool is_forced;
	struct bytes lost;
};

/* Which entries' data to erase. */
struct erase_spec {
	rk_index *indexes;
	size_t count;
	/* How many of these have data, and their bytes. */
	size_t found;
	uint64_t bytes;
	struct bytes list; /* The value of ERASED_KEY, and any later fields. */
	struct bytes answer; /* The fields that name derived entries. */
};

/* A change that is not done yet. */
struct change {
	struct change *next;
	/* NULL: the leader makes this change itself. */
	struct inbound_request *request;
	char by[LIMIT_AUTHOR_BYTES + 1]; /* Its author; "": none. */
	struct change_spec spec;
	struct forget_spec forget; /* For CHANGE_FORGET. */
	struct erase_spec erase;   /* For CHANGE_ERASE. */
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
	 * handover_to_stay(). */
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

/* These are in changes_api.c. change_new() reads the parameters that all such
 * requests share; the caller frees or pushes the result. The last three answer
 * or forward c->request, or write to the trace if there is none, and free
 * `c`. */
struct change *change_new(const struct node *n, struct inbound_request *r);
void change_free(struct change *c);
void change_answer(struct node *n, struct change *c);
void change_refuse(struct node *n, struct change *c, enum problem_kind kind,
		   const struct rk_error *err);
void change_forward(struct node *n, struct change *c);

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

/* The first token for proposals of changes; those of appends are lower. */
#define CHANGE_TOKEN_FIRST (UINT64_C(1) << 52)
void changes_result(struct node *n, const struct effect_result *result);
void changes_tick(struct node *n);
uint64_t changes_deadline_ms(const struct node *n);
void changes_stop(struct node *n);

/* If the leader will not be a voter after the change `c`, it first hands over
 * leadership, and the change, to a voter that stays. Returns false if the
 * leader can make the change itself: it stays a voter, or nobody can take
 * over. */
bool handover_to_stay(struct node *n, struct change *c);

/* A change without a request. */
struct change *own_change(const struct node *n, enum change_type type);

/* ---- the rules for a witness: changes_witness.c ---- */

/* RK_REJECTED if the planned change `c` breaks one. */
RK_CHECKED enum rk_code changes_check_witness(const struct node *n,
					      struct change *c,
					      struct rk_error *err);

/* Whether these rules allow giving the learner `id` its vote. */
bool changes_may_promote(const struct node *n, rk_id id);

/* Whether removing `id` would leave a witness with a single data member. */
bool changes_needs_member(const struct node *n, rk_id id);

/* ---- the routes: changes_api.c ---- */

void members_handle(struct node *n, struct inbound_request *r);
void handover_handle(struct node *n, struct inbound_request *r);

#endif /* API_CHANGES_H */
