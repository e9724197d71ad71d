/* standing.c - whether the cluster has this process as a member. */

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "core/configuration.h"
#include "member/cluster/diverged.h"
#include "member/cluster/incarnations.h"
#include "member/cluster/members.h"
#include "member/cluster/members_parts.h"
#include "member/cluster/standing.h"

void
standing_set_joining(struct node *n, bool joining)
{
	n->members->joining = joining;
	n->members->traced = joining ? STANDING_JOINING : STANDING_MEMBER;
}

void
standing_abandon_join(struct node *n)
{
	n->members->joining = false;
	n->members->told_removed = true;
	standing_trace(n);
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
standing_is_joining(const struct node *n)
{
	const struct members *m = n->members;

	return m->joining && !m->replaced && !is_committed(n);
}

void
standing_note_joined(struct node *n)
{
	if (n->members->joining && is_committed(n))
		n->members->joining = false;
}

enum standing
standing_of(const struct node *n)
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
	static const char *const names[] = {
		[STANDING_MEMBER] = "member",
		[STANDING_JOINING] = "joining",
		[STANDING_REMOVED] = "removed",
		[STANDING_REPLACED] = "replaced",
	};

	return names[standing];
}

static void
explain_replacement(const struct node *n, char text[MEMBERS_TROUBLE_BYTES])
{
	char word[LIMIT_URL_BYTES + 2];
	const char *known_as = n->members->known_as;
	rk_index last = core_last(n->core).index;
	rk_id id = n->self.id;

	if (diverged_is_sole_voter(n))
		snprintf(
			text, MEMBERS_TROUBLE_BYTES,
			"keep this directory: the cluster has another log than "
			"this member; if that is the one to "
			"keep: " MEMBERS_REJOIN_ADVICE);
	else if (last != 0)
		snprintf(text, MEMBERS_TROUBLE_BYTES,
			 "keep this directory until the cluster is healthy "
			 "without it: it has entries up to %" PRIu64
			 ", but the cluster knows member %" PRIu64
			 " by another one%s%s",
			 last, id, known_as[0] != '\0' ? ", incarnation " : "",
			 known_as);
	else if (n->is_by_setup)
		snprintf(text, MEMBERS_TROUBLE_BYTES,
			 "the cluster knows member %" PRIu64
			 " by another data directory; to replace it: "
			 "raft-setup reset here, and raft-setup remove %" PRIu64
			 " on another host",
			 id, id);
	else
		snprintf(text, MEMBERS_TROUBLE_BYTES,
			 "the cluster knows member %" PRIu64 " by another "
			 "data directory%s%s, and this one is new; to "
			 "add it: raft-member remove "
			 "%" PRIu64 MEMBERS_KEEP_ADVICE
			 ", then raft-member add %" PRIu64 " %s",
			 id, known_as[0] != '\0' ? ", incarnation " : "",
			 known_as, id, id,
			 rk_shell_word(n->url, word, sizeof word));
}

const char *
standing_trouble(const struct node *n, char text[MEMBERS_TROUBLE_BYTES])
{
	char word[LIMIT_URL_BYTES + 2];
	const char *claimed = diverged_foreign_leader_trouble(n);

	if (diverged_last(n) != 0 && standing_of(n) == STANDING_MEMBER)
		return diverged_trouble(n, text);
	if (!n->members->replaced && claimed != nullptr)
		return claimed;
	switch (standing_of(n)) {
	case STANDING_MEMBER:
		return diverged_survivor_trouble(n);
	case STANDING_JOINING:
		return "asking to be added to the cluster";
	case STANDING_REMOVED:
		if (n->is_by_setup)
			return "removed from the cluster; to join again, begin "
			       "with: raft-setup reset";
		snprintf(text, MEMBERS_TROUBLE_BYTES,
			 "removed from the cluster; to add it again: "
			 "raft-member add %" PRIu64 " %s",
			 n->self.id, rk_shell_word(n->url, word, sizeof word));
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
			   "%s", standing_trouble(n, text));
}

/* Tell the operator why a member does nothing. */
void
standing_trace(struct node *n)
{
	enum standing standing = standing_of(n);

	if (standing == n->members->traced)
		return;
	trace_standing(n, standing);
	n->members->traced = standing;
}

/* ---- a learner without a leader asks whether it was removed ---- */

/* A leader notifies the members that it removes, but only for a while, and they
 * may be down. A voter finds out later, when it asks for votes. A learner never
 * asks for votes, so without this it would wait for a leader forever. */

#define ASK_MS 5000

static uint64_t
timeout_ms(const struct node *n)
{
	return 2 * n->settings.core.election_timeout_max_ms;
}

/* Whether this is a learner that hears from no leader, and so may have been
 * removed. A joining member finds that out when it asks to be added. */
static bool
is_unsure(const struct node *n)
{
	const struct configuration *c =
		&core_configuration(n->core)->configuration;

	return n->now_ms >= core_contact_ms(n->core) + timeout_ms(n) &&
	       id_set_contains(&c->learners, n->self.id) &&
	       standing_of(n) == STANDING_MEMBER && !standing_is_joining(n);
}

/* Whether an answer has a committed configuration that is newer than any that
 * lists this member; an old leader, or one with another log, may have older
 * ones. */
static bool
is_newer(const struct node *n, struct slice text)
{
	bool is_committed, ok;
	json_t *answer;
	struct rk_error err;
	struct core_status s;
	rk_index index;

	if (json_read(text, LIMIT_JSON_BYTES, &answer, &err))
		return false;
	ok = json_get_bool(answer, "committed", &is_committed, &err) == RK_OK &&
	     json_get_u64(answer, "index", LIMIT_NUMBER, &index, &err) == RK_OK;
	json_decref(answer);
	core_status(n->core, &s);
	return ok && is_committed &&
	       (index > s.committed_configuration.index ||
		!configuration_has(&s.committed_configuration.configuration,
				   n->self.id));
}

static void
on_answer(void *user, struct outbound_call *call,
	  const struct outbound_reply *reply)
{
	struct node *n = user;
	struct members *m = n->members;
	const struct member_address *self;
	struct configuration sets;
	struct addresses members;
	struct rk_error err;

	(void)call;
	if (reply->outcome == OUTBOUND_CANCELLED)
		return;
	m->unsure.is_asking = false;
	/* A leader may have come meanwhile. */
	if (reply->outcome != OUTBOUND_OK || reply->status != 200 ||
	    !is_unsure(n) || !is_newer(n, reply->body) ||
	    members_decode(reply->body, &sets, &members, &err))
		return;
	self = addresses_member(&members, n->self.id);
	if (self == nullptr) {
		m->told_removed = true;
	} else if (self->incarnation[0] != '\0' &&
		   strcmp(self->incarnation, n->self.incarnation) != 0) {
		m->replaced = true;
		memcpy(m->known_as, self->incarnation, sizeof m->known_as);
	}
	standing_trace(n);
}

void
standing_tick_unsure(struct node *n)
{
	struct unsure *u = &n->members->unsure;
	const struct addresses *a = &n->addresses;

	if (u->is_asking || a->count < 2)
		return;
	if (!is_unsure(n)) {
		u->next_ms = 0;
		return;
	}
	if (u->next_ms == 0)
		u->next_ms = n->now_ms + timeout_ms(n);
	if (n->now_ms < u->next_ms)
		return;
	u->next_ms = n->now_ms + MEMBERS_ASK_AGAIN_MS;
	if (a->members[++u->turn % a->count].id == n->self.id)
		u->turn++;
	u->is_asking = true;
	node_ask(n, (struct outbound_request){
			    .url = a->members[u->turn % a->count].url,
			    .path = "/v1/members?level=leader",
			    .lane = LANE_STATUS,
			    .deadline_ms = ASK_MS,
			    .user = n,
			    .done = on_answer});
}

/* A member that lost its disk and bootstrapped a new cluster leads that cluster
 * alone, until the members of the old cluster find it. */
bool
standing_is_outside(const struct node *n)
{
	enum standing standing = standing_of(n);

	if (node_is_leader(n))
		return standing == STANDING_REPLACED &&
		       incarnations_lead_alone(n);
	return standing == STANDING_REMOVED || standing == STANDING_REPLACED;
}
