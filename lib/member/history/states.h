/* states.h - how far the members have saved the states of their machines.
 *
 * A user's machine starts from its saved state, and needs all entries after it.
 * If only the leader had saved its state when older entries are forgotten, and
 * its disk were lost, no machine could restart. So the leader waits for a
 * majority. Its heartbeats say up to where entries are to be forgotten, so that
 * each member saves its state in time; the answers say how far it has. */

#ifndef MEMBER_HISTORY_STATES_H
#define MEMBER_HISTORY_STATES_H

#include "core/types.h"
#include "raftkit.h"

struct node;
struct peer_message;

struct states {
	/* A backup has found no state of this member that it can use. */
	bool is_wanted;
	/* What other members have answered in `term`. */
	rk_term term;
	size_t count;
	struct saved_state {
		rk_id id;
		bool is_heard;
		rk_index upto; /* LIMIT_NUMBER: it has no machine. */
	} items[LIMIT_MEMBERS];
};

/* Note what a message of another member says. */
void states_heard(struct node *n, const struct peer_message *m);

/* For a leader: whether all voters have said in its term whether they have a
 * machine. */
bool states_are_known(const struct node *n);

/* For a leader: whether some member has a machine. */
bool states_exist(const struct node *n);

/* For a leader: the last entry that no machine needs any more, as a majority of
 * the voters with a machine has saved its state; LIMIT_NUMBER: no voter has a
 * machine. A voter that has not reported counts as one that has saved
 * nothing. */
rk_index states_saved(const struct node *n);

/* Make all members save their states up to the entry `upto`, if a majority has
 * not. RK_REJECTED: it has not yet, and `err` names those that have not. */
[[nodiscard]] enum rk_code states_need(struct node *n, rk_index upto,
				       struct rk_error *err);

#endif /* MEMBER_HISTORY_STATES_H */
