/* incarnations.c - check which data directory a message is from and for.
 *
 * Each data directory has a random id, its incarnation. If a directory is lost,
 * the new one does not have the member's votes and entries. So it must not be
 * mistaken for the old one:
 *
 *   - A reply is ignored if it is from another incarnation than the one in the
 *     configuration, or the first one seen in this term.
 *   - A member refuses a request that is for another incarnation.
 *   - A member with a blank directory (also a restored one) only votes for
 *     another blank one, or for a candidate that expects its incarnation. Blank
 *     ones need the votes of all members (bootstrap.c).
 *
 * The incarnation of a leader is not checked: it was checked when the members
 * voted. A slow follower may not know yet that the leader's directory was
 * replaced in the proper way. */

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "core/configuration.h"
#include "member/cluster/bootstrap.h"
#include "member/cluster/diverged.h"
#include "member/cluster/incarnations.h"
#include "member/cluster/members_parts.h"
#include "member/cluster/peers.h"
#include "member/cluster/standing.h"
#include "member/cluster/versions.h"

static const char *
recorded(const struct node *n, rk_id id)
{
	const struct member_address *a = addresses_member(&n->addresses, id);

	return a != nullptr && a->incarnation[0] != '\0' ? a->incarnation
							 : nullptr;
}

/* Whether the current configuration has the incarnation of this directory. */
static bool
is_recorded(const struct node *n)
{
	const char *known = recorded(n, n->self.id);

	return known != nullptr && strcmp(known, n->self.incarnation) == 0;
}

bool
incarnations_lists_other_directory(const struct node *n)
{
	const struct configuration_at *at = core_configuration(n->core);
	const char *known = recorded(n, n->self.id);

	/* A member whose removal is not committed yet may still be needed for
	 * an election. */
	if (!configuration_has(&at->configuration, n->self.id))
		return false;
	/* Some configurations have no incarnations, for example that of a
	 * cluster that began with one member. A directory that joined later may
	 * have such a configuration, which is then not about itself. */
	return known != nullptr ? strcmp(known, n->self.incarnation) != 0
				: n->identity.joined;
}

struct peer_identity
incarnations_identity(const struct node *n, rk_id to)
{
	struct peer_identity self = n->self;

	self.expects = recorded(n, to);
	return self;
}

void
incarnations_record_seen(const struct node *n, struct addresses *a)
{
	const struct member_address *seen;
	size_t i;

	versions_record(n, a);
	for (i = 0; i < a->count; i++) {
		rk_id id = a->members[i].id;

		if (a->members[i].incarnation[0] != '\0' ||
		    addresses_member(&n->addresses, id) == nullptr)
			continue;
		seen = addresses_member(&n->members->seen, id);
		if (id == n->self.id)
			addresses_set_incarnation(a, id, n->self.incarnation);
		else if (seen != nullptr)
			addresses_set_incarnation(a, id, seen->incarnation);
	}
	roles_record(n, a);
}

bool
incarnations_accept_reply(struct node *n, const struct peer_message *pm)
{
	rk_id from = pm->message.from;
	const char *known = recorded(n, from);
	struct members *m = n->members;
	const struct member_address *seen;
	/* Null for a removed member, whose last replies come late. */
	const char *url = addresses_find(&n->addresses, from);

	if (m->seen_term != core_term(n->core)) {
		m->seen_term = core_term(n->core);
		m->seen.count = 0;
	}
	seen = addresses_member(&m->seen, from);
	if (known == nullptr && seen != nullptr)
		known = seen->incarnation;
	/* A directory that a witness has used lacks the history. */
	if ((known != nullptr && strcmp(known, pm->incarnation) != 0) ||
	    (!pm->is_witness && known != nullptr && witness_is_self(n, from))) {
		id_set_add(&m->wiped, from);
		return false;
	}
	id_set_remove(&m->wiped, from);
	m->told_removed = false;
	if (known == nullptr && url != nullptr &&
	    addresses_set(&m->seen, from, url))
		addresses_set_incarnation(&m->seen, from, pm->incarnation);
	roles_heard(n, pm);
	return true;
}

/* ---- requests ---- */

static bool
is_from_leader(const struct message *m)
{
	return m->type == MESSAGE_APPEND || m->type == MESSAGE_HEARTBEAT ||
	       m->type == MESSAGE_SNAPSHOT || m->type == MESSAGE_TIMEOUT_NOW;
}

/* Whether a log that ends at `theirs` may have a configuration that this log
 * lacks. */
static bool
is_ahead(const struct node *n, struct log_end theirs)
{
	struct log_end own = core_last(n->core);

	return theirs.term > own.term ||
	       (theirs.term == own.term && theirs.index > own.index);
}

void
incarnations_note_vote(struct node *n)
{
	n->members->has_voted = true;
}

/* Whether this directory is blank: it has no entries and has never voted. A
 * first member may have voted before it has an entry; then it is not blank. A
 * term alone does not count, as a new directory also gets it from a leader. A
 * member that is not in the configuration yet is blank in any case. */
static bool
is_blank(const struct node *n)
{
	const struct configuration_at *at = core_configuration(n->core);

	return bootstrap_is_pending(n) &&
	       (!n->members->has_voted ||
		!configuration_has(&at->configuration, n->self.id));
}

bool
incarnations_may_step_reply(const struct node *n, const struct message *reply)
{
	return reply->type != MESSAGE_VOTE_REPLY ||
	       reply->as.vote_reply.granted || !is_blank(n);
}

/* Whether `id` is neither in the current configuration nor in the last
 * committed one. */
static bool
was_removed(const struct node *n, rk_id id)
{
	struct core_status s;

	core_status(n->core, &s);
	return !configuration_has(&s.committed_configuration.configuration,
				  id) &&
	       !configuration_has(&s.configuration.configuration, id);
}

bool
incarnations_lead_alone(const struct node *n)
{
	const struct configuration *c =
		&core_configuration(n->core)->configuration;

	return node_is_leader(n) && c->voters.count == 1 && c->old.count == 0;
}

/* Whether `m` shows that there is a committed entry that this member lacks. */
static bool
has_more_committed(const struct node *n, const struct message *m)
{
	const struct message_append *a = &m->as.append;
	rk_term own;

	if (m->type != MESSAGE_APPEND)
		return false;
	own = core_term_at(n->core, a->prev.index);
	return a->commit > core_last(n->core).index ||
	       (a->commit >= a->prev.index && own != 0 && own != a->prev.term);
}

const char *
incarnations_leader(const struct node *n)
{
	return n->members->leader;
}

/* A leader or the votes of others have confirmed that this is a member: forget
 * messages that said it was removed or replaced. */
static void
confirm(struct node *n)
{
	struct members *m = n->members;

	if (!m->replaced && !m->told_removed)
		return;
	m->replaced = m->told_removed = false;
	m->known_as[0] = '\0';
	standing_trace(n);
}

/* ---- whether to accept a request ---- */

/* The table only decides. The functions after it collect the facts, and act on
 * the result. */

const struct request_rule incarnations_rules[] = {
	/* A leader expects another directory here, so this one was replaced.
	 * But the request may be late, from a time before this directory was
	 * added. */
	{FACT_FOR_ANOTHER | FACT_OF_LEADER | FACT_NEWER_TERM, 0,
	 VERDICT_MISDIRECTED, FINDING_REPLACED},
	{FACT_FOR_ANOTHER | FACT_LEADS, FACT_RECORDED, VERDICT_MISDIRECTED,
	 FINDING_REPLACED},
	/* This member leads alone: perhaps it lost its directory and began a
	 * new cluster. Then its term may be the higher one. But a real leader
	 * has all committed entries. */
	{FACT_FOR_ANOTHER | FACT_OF_LEADER | FACT_LEADS_ALONE, FACT_RECORDED,
	 VERDICT_MISDIRECTED, FINDING_REPLACED},
	{FACT_FOR_ANOTHER | FACT_OF_LEADER | FACT_LEADS_ALONE |
		 FACT_HAS_MORE_COMMITTED,
	 0, VERDICT_MISDIRECTED, FINDING_REPLACED},
	/* If this member was replaced after all, it is told so when it asks for
	 * votes. */
	{FACT_FOR_ANOTHER, 0, VERDICT_MISDIRECTED, 0},

	/* There are two different logs, and a member cannot know which is
	 * right. But if its own log says that no other member can lead, it was
	 * replaced. */
	{FACT_LEADS | FACT_OTHER_ENTRY | FACT_SOLE_VOTER, 0, VERDICT_OTHER_LOG,
	 FINDING_FOREIGN_LOG | FINDING_REPLACED},
	{FACT_LEADS | FACT_OTHER_ENTRY, 0, VERDICT_OTHER_LOG,
	 FINDING_FOREIGN_LOG},
	{FACT_LEADS | FACT_SOLE_VOTER, 0, VERDICT_OTHER_LOG, FINDING_REPLACED},
	{FACT_OF_LEADER | FACT_SOLE_VOTER | FACT_HAS_MORE_COMMITTED, 0,
	 VERDICT_OTHER_LOG, FINDING_REPLACED},
	{FACT_OF_LEADER | FACT_SOLE_VOTER, 0, VERDICT_OTHER_LOG, 0},
	{FACT_OF_LEADER | FACT_HAS_FOREIGN_LOG, 0, VERDICT_OTHER_LOG, 0},

	{FACT_LEADS, 0, VERDICT_ACCEPT, FINDING_LEADER},

	/* This member is blank. It may have voted before it lost its disk, so
	 * it must not vote again. But if the candidate expects this directory,
	 * the cluster knows it, and it may vote. */
	{FACT_OF_VOTE | FACT_BLANK | FACT_IS_LONGER, FACT_FOR_THIS,
	 VERDICT_BLANK, 0},
	{FACT_OF_VOTE | FACT_REPLACED | FACT_KNOWS_SUCCESSOR, FACT_FOR_THIS,
	 VERDICT_NO_VOTE, 0},
	{FACT_OF_VOTE | FACT_REPLACED | FACT_BLANK, FACT_FOR_THIS,
	 VERDICT_NO_VOTE, 0},
	/* The candidate may know a newer configuration than this member. */
	{FACT_OF_VOTE | FACT_IS_AHEAD, 0, VERDICT_ACCEPT, 0},
	{FACT_OF_VOTE | FACT_WAS_REPLACED, 0, VERDICT_REPLACED, 0},
	{FACT_OF_VOTE | FACT_WAS_REMOVED, 0, VERDICT_REMOVED, 0},

	{0, 0, VERDICT_ACCEPT, 0},
};
const size_t incarnations_rule_count = LEN(incarnations_rules);

const struct request_rule *
incarnations_rule_for(unsigned int facts)
{
	const struct request_rule *rule = incarnations_rules;

	while ((facts & rule->all) != rule->all || (facts & rule->none) != 0)
		rule++;
	return rule;
}

/* ---- the facts of a request ---- */

static void
add_fact(unsigned int *facts, enum fact fact, bool holds)
{
	if (holds)
		*facts |= fact;
}

static unsigned int
leader_facts(struct node *n, const struct peer_message *pm)
{
	const struct message *m = &pm->message;
	const char *foreign_leader = n->members->foreign_leader;
	bool leads = m->term >= core_term(n->core);
	unsigned int facts = FACT_OF_LEADER;

	add_fact(&facts, FACT_LEADS, leads);
	add_fact(&facts, FACT_NEWER_TERM, m->term > core_term(n->core));
	add_fact(&facts, FACT_HAS_MORE_COMMITTED, has_more_committed(n, m));
	add_fact(&facts, FACT_OTHER_ENTRY,
		 leads && diverged_have_another_entry(n, pm));
	add_fact(&facts, FACT_HAS_FOREIGN_LOG,
		 foreign_leader[0] != '\0' &&
			 strcmp(foreign_leader, pm->incarnation) == 0);
	add_fact(&facts, FACT_RECORDED, is_recorded(n));
	add_fact(&facts, FACT_LEADS_ALONE, incarnations_lead_alone(n));
	add_fact(&facts, FACT_SOLE_VOTER, diverged_is_sole_voter(n));
	return facts;
}

static unsigned int
vote_facts(const struct node *n, const struct peer_message *pm)
{
	const struct message *m = &pm->message;
	struct log_end last = m->as.vote.last;
	const char *known = recorded(n, m->from);
	unsigned int facts = FACT_OF_VOTE;

	add_fact(&facts, FACT_IS_LONGER, last.index > core_last(n->core).index);
	add_fact(&facts, FACT_IS_AHEAD, is_ahead(n, last));
	add_fact(&facts, FACT_WAS_REPLACED,
		 known != nullptr && strcmp(known, pm->incarnation) != 0);
	add_fact(&facts, FACT_WAS_REMOVED, was_removed(n, m->from));
	add_fact(&facts, FACT_BLANK, is_blank(n));
	add_fact(&facts, FACT_REPLACED, n->members->replaced);
	add_fact(&facts, FACT_KNOWS_SUCCESSOR, n->members->known_as[0]);
	return facts;
}

static unsigned int
facts_of(struct node *n, const struct peer_message *pm)
{
	unsigned int facts = 0;

	if (is_from_leader(&pm->message))
		facts = leader_facts(n, pm);
	else if (pm->message.type == MESSAGE_VOTE)
		facts = vote_facts(n, pm);
	if (pm->expects[0] != '\0')
		facts |= strcmp(pm->expects, n->self.incarnation) != 0
				 ? FACT_FOR_ANOTHER
				 : FACT_FOR_THIS;
	return facts;
}

/* ---- acting on the result ---- */

static void
apply_findings(struct node *n, const struct peer_message *pm,
	       const struct request_rule *rule)
{
	struct members *m = n->members;

	if ((rule->findings & FINDING_FOREIGN_LOG) != 0)
		diverged_note_other_entry(n, pm);
	if (rule->verdict == VERDICT_OTHER_LOG) {
		m->foreign_ms = n->now_ms;
		/* Earlier messages of this leader may have been accepted. If it
		 * is the current leader, and not another directory with the
		 * same id, let the core forget it. */
		if (core_leader(n->core) == pm->message.from &&
		    strcmp(m->leader, pm->incarnation) == 0)
			peers_gone(n, pm->message.from);
	}
	if ((rule->findings & FINDING_REPLACED) != 0 && !m->replaced) {
		m->replaced = true;
		if (rule->verdict == VERDICT_MISDIRECTED)
			memcpy(m->known_as, pm->expects, sizeof m->known_as);
		standing_trace(n);
	}
	if ((rule->findings & FINDING_LEADER) != 0) {
		m->led_term = pm->message.term;
		memcpy(m->leader, pm->incarnation, sizeof m->leader);
		confirm(n);
		/* A heartbeat's commit index never exceeds the part that both
		 * logs are known to share. */
		if (pm->message.type == MESSAGE_HEARTBEAT)
			diverged_agreed(n, pm->message.as.heartbeat.commit);
	}
}

static enum problem_kind
explain(const struct node *n, const struct peer_message *pm,
	enum verdict verdict, char why[256])
{
	rk_id from = pm->message.from;
	struct core_status s;

	switch (verdict) {
	case VERDICT_ACCEPT:
		break;
	case VERDICT_MISDIRECTED:
		snprintf(why, 256,
			 "its data directory was lost or replaced: it is "
			 "incarnation %s, not %s; remove the member and add "
			 "it again",
			 n->self.incarnation, pm->expects);
		break;
	case VERDICT_OTHER_LOG:
		snprintf(why, 256,
			 "it has entries that are not in this log; if this is "
			 "the one to keep: " MEMBERS_REJOIN_ADVICE);
		break;
	case VERDICT_BLANK:
		snprintf(why, 256,
			 "member %" PRIu64 " has a new data directory and "
			 "waits for a leader to fill it: it does not vote "
			 "for a member that has more entries",
			 n->self.id);
		break;
	case VERDICT_NO_VOTE:
		snprintf(why, 256,
			 "member %" PRIu64
			 " has a new data directory, and no vote",
			 n->self.id);
		break;
	case VERDICT_REPLACED:
		snprintf(why, 256,
			 "member %" PRIu64 " is known as incarnation %s, and "
			 "this is %s: its data directory was lost or replaced",
			 from, recorded(n, from), pm->incarnation);
		return PROBLEM_REPLACED;
	case VERDICT_REMOVED:
		core_status(n->core, &s);
		snprintf(why, 256,
			 "member %" PRIu64 " was removed from the cluster: "
			 "entry %" PRIu64 " does not list it",
			 from, s.committed_configuration.index);
		return PROBLEM_REMOVED;
	}
	return PROBLEM_CONFLICT;
}

bool
incarnations_accept_request(struct node *n, const struct peer_message *pm,
			    enum problem_kind *kind, char why[256])
{
	const struct request_rule *rule =
		incarnations_rule_for(facts_of(n, pm));
	struct members *m = n->members;

	apply_findings(n, pm, rule);
	if (rule->verdict == VERDICT_ACCEPT) {
		roles_heard(n, pm);
		return true;
	}
	*kind = explain(n, pm, rule->verdict, why);
	if (rule->verdict != VERDICT_MISDIRECTED &&
	    rule->verdict != VERDICT_OTHER_LOG &&
	    m->refused != pm->message.from) {
		m->refused = pm->message.from;
		trace_line(n->trace, TRACE_WARNING, "refused: %s", why);
	}
	return false;
}

void
incarnations_note_refusal(struct node *n, rk_id by, struct slice problem,
			  const char *why)
{
	struct members *m = n->members;

	if (problem_is(problem, PROBLEM_CONFLICT))
		id_set_add(&m->wiped, by);

	if (node_is_leader(n))
		/* This member was elected, so the refusal does not matter. */
		return;
	if (problem_is(problem, PROBLEM_REMOVED))
		m->told_removed = true;
	else if (problem_is(problem, PROBLEM_REPLACED))
		m->replaced = true;
	else
		return;
	trace_line(n->trace, TRACE_DEBUG, "refused by a peer: %s", why);
	standing_trace(n);
}

void
incarnations_elected(struct node *n)
{
	if (!incarnations_lead_alone(n))
		confirm(n);
}

bool
incarnations_try_campaign(struct node *n)
{
	struct members *m = n->members;

	if (standing_of(n) == STANDING_MEMBER)
		return true;
	/* All requests of one campaign are sent in the same step. */
	if (n->now_ms >= m->ask_ms) {
		m->asked_ms = n->now_ms;
		m->ask_ms = n->now_ms + MEMBERS_ASK_AGAIN_MS;
	}
	return m->asked_ms == n->now_ms;
}
