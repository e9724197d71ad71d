/* standing.c - whether the cluster has this process as a member. */

#include <stdio.h>

#include "core/configuration.h"
#include "members/diverged.h"
#include "members/members_parts.h"
#include "members/same_log.h"
#include "members/standing.h"

void
members_set_joining(struct node *n, bool joining)
{
	n->members->joining = joining;
	n->members->traced = joining ? STANDING_JOINING : STANDING_MEMBER;
}

void
members_give_up(struct node *n)
{
	n->members->joining = false;
	n->members->told_removed = true;
	members_trace_standing(n);
}

static bool
is_committed(const struct node *n)
{
	struct core_status s;

	core_status(n->core, &s);
	return configuration_has(&s.committed_configuration.configuration,
				 n->self.id);
}

bool
members_wants_in(const struct node *n)
{
	const struct members *m = n->members;

	return m->joining && !m->replaced && !is_committed(n);
}

void
members_note_joined(struct node *n)
{
	if (n->members->joining && is_committed(n))
		n->members->joining = false;
}

enum standing
members_standing(const struct node *n)
{
	const struct configuration_at *at = core_configuration(n->core);
	const struct members *m = n->members;

	if (m->replaced)
		return STANDING_REPLACED;
	if (configuration_has(&at->configuration, n->self.id))
		return m->told_removed ? STANDING_REMOVED : STANDING_MEMBER;
	if (m->joining)
		return STANDING_JOINING;
	return m->told_removed || at->index <= core_commit(n->core)
		       ? STANDING_REMOVED
		       : STANDING_MEMBER;
}

const char *
standing_name(enum standing standing)
{
	switch (standing) {
	case STANDING_MEMBER:
		return "member";
	case STANDING_JOINING:
		return "joining";
	case STANDING_REMOVED:
		return "removed";
	case STANDING_REPLACED:
		return "replaced";
	}
	return "";
}

static void
explain_removal(const struct node *n, char text[MEMBERS_TROUBLE_BYTES])
{
	snprintf(text, MEMBERS_TROUBLE_BYTES,
		 "removed from the cluster; to take it back in: "
		 "raft-member add %" PRIu64 " %s",
		 n->self.id, n->url);
}

static void
explain_replacement(const struct node *n, char text[MEMBERS_TROUBLE_BYTES])
{
	const char *known_as = n->members->known_as;
	rk_index last = core_last(n->core).index;
	rk_id id = n->self.id;

	if (members_rule_alone(n))
		snprintf(
			text, MEMBERS_TROUBLE_BYTES,
			"keep this directory: the cluster has another log than "
			"this member; if that is the one to "
			"keep: " MEMBERS_BEGIN_AGAIN);
	else if (last)
		snprintf(text, MEMBERS_TROUBLE_BYTES,
			 "keep this directory until the cluster is healthy "
			 "without it: it has entries up to %" PRIu64
			 ", but the cluster knows member %" PRIu64
			 " by another one%s%s",
			 last, id, known_as[0] ? ", incarnation " : "",
			 known_as);
	else
		snprintf(text, MEMBERS_TROUBLE_BYTES,
			 "the cluster knows member %" PRIu64 " by another "
			 "data directory%s%s, and this one was made anew; to "
			 "take it in: raft-member remove %" PRIu64
			 ", then raft-member add %" PRIu64 " %s",
			 id, known_as[0] ? ", incarnation " : "", known_as, id,
			 id, n->url);
}

const char *
members_trouble(const struct node *n, char text[MEMBERS_TROUBLE_BYTES])
{
	const char *claimed = members_claimed_trouble(n);

	if (n->diverged.last && members_standing(n) == STANDING_MEMBER)
		return diverged_trouble(n, text);
	if (!n->members->replaced && claimed)
		return claimed;
	switch (members_standing(n)) {
	case STANDING_MEMBER:
		return members_survivor_trouble(n);
	case STANDING_JOINING:
		return "asking to be added to the cluster";
	case STANDING_REMOVED:
		explain_removal(n, text);
		break;
	case STANDING_REPLACED:
		explain_replacement(n, text);
		break;
	}
	return text;
}

static void
trace_standing(const struct node *n, enum standing standing)
{
	char text[MEMBERS_TROUBLE_BYTES];

	if (standing == STANDING_MEMBER)
		trace_line(n->trace, TRACE_INFO, "a member of the cluster");
	else
		trace_line(n->trace,
			   standing == STANDING_JOINING ? TRACE_INFO
							: TRACE_WARNING,
			   "%s", members_trouble(n, text));
}

/* Tell the operator why a member does nothing. */
void
members_trace_standing(struct node *n)
{
	enum standing standing = members_standing(n);

	if (standing == n->members->traced)
		return;
	trace_standing(n, standing);
	n->members->traced = standing;
}
