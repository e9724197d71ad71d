/* quorum.h - majorities, and the votes of an election.
 *
 * A joint configuration needs a majority of both sets (thesis, 4.3). A voter
 * without a value counts as 0, and one without a vote as undecided. */

#ifndef CORE_QUORUM_H
#define CORE_QUORUM_H

#include "core/types.h"

/* ---- majorities ---- */

/* A number that one member has reached: an index, a round or a time. */
struct quorum_value {
	rk_id id;
	uint64_t value;
};

/* The highest value that a majority of each set has reached; 0 if there are no
 * voters. Values of non-voters are ignored. */
uint64_t quorum_reached(const struct configuration *c,
			const struct quorum_value *values, size_t count);

struct quorum_vote {
	rk_id id;
	bool granted;
};

enum quorum_verdict {
	QUORUM_OPEN, /* The missing votes may still decide it. */
	QUORUM_WON,
	QUORUM_LOST, /* It cannot be won, even with the missing votes. */
};

enum quorum_verdict quorum_verdict(const struct configuration *c,
				   const struct quorum_vote *votes,
				   size_t count);

/* ---- votes ---- */

/* A vote is final for its term (thesis, 3.4), so the caller must persist it
 * before sending the reply. */

/* Whether a server whose log ends at `own` may vote for a candidate whose log
 * ends at `theirs`: the candidate's log must be at least as up-to-date (thesis,
 * 3.6.1). */
bool quorum_may_grant_vote(struct log_end own, struct log_end theirs);

/* The votes of one election. A zeroed structure is valid and empty. */
struct ballot {
	struct quorum_vote votes[LIMIT_MEMBERS];
	size_t count;
};

/* Record a vote. Only the first vote of each voter in `c` counts. */
void ballot_add(struct ballot *b, const struct configuration *c,
		struct quorum_vote vote);

/* Whether member `id` has replied; whether any voter has rejected. */
bool ballot_has(const struct ballot *b, rk_id id);
bool ballot_has_rejection(const struct ballot *b);

enum quorum_verdict ballot_verdict(const struct ballot *b,
				   const struct configuration *c);

#endif /* CORE_QUORUM_H */
