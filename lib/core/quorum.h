/* quorum.h - what a majority has reached, and the votes of a campaign.
 *
 * In a joint configuration a majority of both sets is needed (thesis, 4.3). A
 * voter without a value counts as 0, and one without a vote as silent. */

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
 * voters. Values of members without a vote are ignored. */
uint64_t quorum_reached(const struct configuration *c,
			const struct quorum_value *values, size_t count);

struct quorum_vote {
	rk_id id;
	bool granted;
};

enum quorum_verdict {
	QUORUM_OPEN, /* The missing votes may still decide it. */
	QUORUM_WON,
	QUORUM_LOST, /* It cannot be won with the missing votes. */
};

enum quorum_verdict quorum_verdict(const struct configuration *c,
				   const struct quorum_vote *votes,
				   size_t count);

/* ---- votes ---- */

/* A vote cannot be changed in its term (thesis, 3.4). So the caller must write
 * it to the disk before the answer is sent. */

/* Whether a server whose log ends at `own` may vote for a candidate whose log
 * ends at `theirs`: the candidate's log must be at least as new (thesis,
 * 3.6.1). */
bool vote_may_grant(struct log_end own, struct log_end theirs);

/* The answers in one campaign. A zeroed structure is valid and empty. */
struct ballot {
	struct quorum_vote votes[LIMIT_MEMBERS];
	size_t count;
};

/* Add the answer of a member. Only the first answer of each voter of `c`
 * counts; others are ignored. */
void ballot_add(struct ballot *b, const struct configuration *c,
		struct quorum_vote vote);

/* Whether member `id` has answered; whether any voter has refused. */
bool ballot_has(const struct ballot *b, rk_id id);
bool ballot_is_disputed(const struct ballot *b);

enum quorum_verdict ballot_verdict(const struct ballot *b,
				   const struct configuration *c);

#endif /* CORE_QUORUM_H */
