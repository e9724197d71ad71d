/* check_members.c - how configurations follow one another. */

#include <inttypes.h>

#include "check.h"
#include "core/configuration.h"

/* Else it could not stand for election by it, or be told from one that has lost
 * its directory. The first members had theirs before there was any entry. */
static void
check_voters(const struct checks *c, const struct host *h,
	     const struct configuration *now)
{
	const struct configuration *before = &c->configuration.configuration;
	size_t i;

	for (i = 0; i < now->voters.count && c->configuration.index; i++) {
		rk_id id = now->voters.ids[i];

		check_that(CHECK_VOTER_IS_KNOWN,
			   id_set_contains(&before->voters, id) ||
				   addresses_member(&h->node->addresses, id)
					   ->incarnation[0],
			   "member %" PRIu64 " gives %" PRIu64 " a vote", h->id,
			   id);
	}
}

/* A leader has just appended a configuration. */
void
check_members(struct checks *c, struct host *h, const struct core_status *s)
{
	rk_index index = s->configuration.index;
	rk_term committed = core_term_at(h->node->core, s->commit);

	if (s->role != ROLE_LEADER || !h->seen_leading ||
	    h->seen_term != s->hard_state.term ||
	    index <= h->seen_configuration || index <= h->seen_commit)
		return;
	check_that(CHECK_ONE_CHANGE, h->seen_configuration <= s->commit,
		   "member %" PRIu64 " has one at %" PRIu64 " and one at "
		   "%" PRIu64 ", and %" PRIu64 " is committed",
		   h->id, h->seen_configuration, index, s->commit);
	check_that(CHECK_CHANGE_IN_TERM, committed == s->hard_state.term,
		   "member %" PRIu64 " leads in term %" PRIu64
		   " and changes it at %" PRIu64 "; %" PRIu64
		   " is committed, of term %" PRIu64,
		   h->id, s->hard_state.term, index, s->commit, committed);
	check_voters(c, h, &s->configuration.configuration);
}

/* ---- who may decide ---- */

void
checks_tried(rk_index index, const struct configuration *configuration)
{
	struct checks *c = world_now()->checks;

	c->tried = check_grow(c->tried, &c->tried_cap, c->tried_count,
			      sizeof *c->tried);
	c->tried[c->tried_count++] = (struct configuration_at){
		.index = index, .configuration = *configuration};
}

/* What is applied is known, or was overwritten. */
static void
drop_applied(struct checks *c)
{
	size_t kept = 0, at;

	for (at = 0; at < c->tried_count; at++) {
		if (c->tried[at].index > c->applied)
			c->tried[kept++] = c->tried[at];
	}
	c->tried_count = kept;
}

const struct configuration *
checks_may_decide(size_t i)
{
	struct checks *c = world_now()->checks;

	/* Once for each walk, as the list can be long. */
	if (i == 0)
		drop_applied(c);
	if (!c->configuration.index || i > c->tried_count)
		return nullptr;
	return i ? &c->tried[i - 1].configuration
		 : &c->configuration.configuration;
}

const char *
checks_recorded(rk_id id)
{
	const struct member_address *a =
		addresses_member(&world_now()->checks->addresses, id);

	return a ? a->incarnation : nullptr;
}
