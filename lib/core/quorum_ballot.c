/* quorum_ballot.c - count the votes of an election. */

#include "core/quorum.h"

#include <assert.h>

#include "core/configuration.h"

bool
ballot_has(const struct ballot *b, rk_id id)
{
	size_t i;

	for (i = 0; i < b->count; i++)
		if (b->votes[i].id == id)
			return true;
	return false;
}

bool
ballot_has_rejection(const struct ballot *b)
{
	size_t i;

	for (i = 0; i < b->count; i++)
		if (!b->votes[i].granted)
			return true;
	return false;
}

void
ballot_add(struct ballot *b, const struct configuration *c,
	   struct quorum_vote vote)
{
	if (!configuration_is_voter(c, vote.id) || ballot_has(b, vote.id))
		return;
	assert(b->count < LIMIT_MEMBERS);
	b->votes[b->count++] = vote;
}

enum quorum_verdict
ballot_verdict(const struct ballot *b, const struct configuration *c)
{
	assert(b->count <= LIMIT_MEMBERS);
	return quorum_verdict(c, b->votes, b->count);
}
