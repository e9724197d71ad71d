/* election.c - the role of a server; campaigns, votes and the election timer.
 *
 *   LEARNER <--> FOLLOWER --> PRE_CANDIDATE --> CANDIDATE --> LEADER
 *                  ^  |            |                |            |
 *                  |  +------------|--------------->|            |
 *                  +---------------+----------------+------------+
 *
 *   LEARNER   <-> FOLLOWER      election_on_configuration  promoted, demoted
 *   FOLLOWER   -> PRE_CANDIDATE campaign         timeout
 *   FOLLOWER   -> CANDIDATE     campaign         no pre-vote, or asked
 *   PRE_CAND.  -> CANDIDATE     tally            pre-vote won
 *   CANDIDATE  -> LEADER        tally            vote won
 *   ...        -> FOLLOWER      election_revert  lost, newer term, a leader,
 *                                                cut off
 *   LEADER     -> LEARNER       election_revert  removed
 *   any        -> SHUTDOWN      core_step        the disk failed */

#include "core/election.h"

#include <assert.h>

#include "base/mem.h"
#include "core/configuration.h"
#include "core/leader.h"

/* When the election timer starts to run. A candidate may win with votes that
 * are still being written, and a newer term would depose it. So even a server
 * that has lost the election waits for those. */
static uint64_t
timer_start_ms(const struct core *c)
{
	return c->now_ms > c->votes_due_ms ? c->now_ms : c->votes_due_ms;
}

/* Restart the election timer with a new random timeout. */
static void
election_restart_timer(struct core *c)
{
	uint64_t timeout_ms = c->settings.election_timeout_fixed_ms;

	if (timeout_ms == 0)
		timeout_ms = prng_range(&c->prng,
					c->settings.election_timeout_min_ms,
					c->settings.election_timeout_max_ms);
	c->timeout_ms = timeout_ms;
	c->election_ms = timer_start_ms(c) + timeout_ms;
}

/* ---- the role ---- */

static const char *const name[] = {
	[ROLE_LEARNER] = "learner",
	[ROLE_FOLLOWER] = "follower",
	[ROLE_PRE_CANDIDATE] = "pre-candidate",
	[ROLE_CANDIDATE] = "candidate",
	[ROLE_LEADER] = "leader",
	[ROLE_SHUTDOWN] = "shutdown",
};

static_assert(LEN(name) == ROLE_SHUTDOWN + 1, "name every role");

/* may_become[from][to]: the allowed transitions. */
static const bool may_become[6][6] = {
	[ROLE_LEARNER][ROLE_FOLLOWER] = true,
	[ROLE_LEARNER][ROLE_SHUTDOWN] = true,
	[ROLE_FOLLOWER][ROLE_LEARNER] = true,
	[ROLE_FOLLOWER][ROLE_PRE_CANDIDATE] = true,
	[ROLE_FOLLOWER][ROLE_CANDIDATE] = true,
	[ROLE_FOLLOWER][ROLE_SHUTDOWN] = true,
	[ROLE_PRE_CANDIDATE][ROLE_FOLLOWER] = true,
	[ROLE_PRE_CANDIDATE][ROLE_PRE_CANDIDATE] = true,
	[ROLE_PRE_CANDIDATE][ROLE_CANDIDATE] = true,
	[ROLE_PRE_CANDIDATE][ROLE_SHUTDOWN] = true,
	[ROLE_CANDIDATE][ROLE_FOLLOWER] = true,
	[ROLE_CANDIDATE][ROLE_PRE_CANDIDATE] = true,
	[ROLE_CANDIDATE][ROLE_CANDIDATE] = true,
	[ROLE_CANDIDATE][ROLE_LEADER] = true,
	[ROLE_CANDIDATE][ROLE_SHUTDOWN] = true,
	[ROLE_LEADER][ROLE_FOLLOWER] = true,
	[ROLE_LEADER][ROLE_LEARNER] = true,
	[ROLE_LEADER][ROLE_SHUTDOWN] = true,
};

void
election_become(struct core *c, enum role role)
{
	assert(may_become[c->role][role]);
	if (c->role == ROLE_LEADER)
		leader_stop(c);
	c->role = role;
	switch (role) {
	case ROLE_FOLLOWER:
	case ROLE_PRE_CANDIDATE:
	case ROLE_CANDIDATE:
		election_restart_timer(c);
		break;
	case ROLE_LEADER:
		c->votes_due_ms = 0;
		leader_start(c);
		break;
	case ROLE_LEARNER:
	case ROLE_SHUTDOWN:
		break;
	}
}

void
election_revert(struct core *c)
{
	enum role role = state_is_voter(c) ? ROLE_FOLLOWER : ROLE_LEARNER;

	/* A log truncation may have removed a candidate from the voters. It
	 * becomes a follower first, and then a learner. */
	if (c->role == ROLE_PRE_CANDIDATE || c->role == ROLE_CANDIDATE)
		election_become(c, ROLE_FOLLOWER);
	if (c->role != role)
		election_become(c, role);
}

void
election_adopt_term(struct core *c, rk_term term)
{
	assert(term > c->hard_state.term);
	/* This must come first, because the results of pending proposals carry
	 * the old term. */
	election_revert(c);
	c->leader = 0;
	state_set_hard_state(c, (struct hard_state){.term = term});
}

void
election_on_configuration(struct core *c)
{
	if (c->role == ROLE_LEARNER || c->role == ROLE_FOLLOWER)
		election_revert(c);
}

const char *
election_role_name(enum role role)
{
	assert((size_t)role < LEN(name));
	return name[role];
}

/* ---- elections ---- */

enum campaign {
	CAMPAIGN_PRE,
	CAMPAIGN_REAL,
	CAMPAIGN_TRANSFER, /* A real election, triggered by TimeoutNow. */
};

void
election_on_leader(struct core *c, rk_id leader)
{
	assert(c->role != ROLE_LEADER);
	assert(c->leader == 0 || c->leader == leader);
	election_revert(c);
	c->leader = leader;
	c->contact_ms = c->now_ms;
	c->fast_until_ms = 0;
	c->votes_due_ms = 0;
	election_restart_timer(c);
}

/* Start an election after a short random delay. All followers notice the
 * leader's exit at about the same time. The delay avoids a split vote, and
 * gives the others time to notice too; until then they would reject the vote
 * request. */
static void
campaign_soon(struct core *c)
{
	uint64_t max_ms = c->settings.heartbeat_interval_ms;
	uint64_t soon_ms;

	soon_ms = timer_start_ms(c) +
		  prng_range(&c->prng, max_ms / 10, max_ms + 1);
	if (soon_ms < c->election_ms)
		c->election_ms = soon_ms;
}

static void campaign(struct core *c, enum campaign kind);

/* Count the votes, and act on the result. */
static void
tally(struct core *c)
{
	assert(c->role == ROLE_PRE_CANDIDATE || c->role == ROLE_CANDIDATE);
	/* The candidate's own vote must be durable first. The vote requests
	 * wait for the same write. */
	if (c->role == ROLE_CANDIDATE && c->durable.confirmed < c->campaign_seq)
		return;
	switch (ballot_verdict(&c->ballot, state_configuration(c))) {
	case QUORUM_OPEN:
		break;
	case QUORUM_WON:
		if (c->role == ROLE_PRE_CANDIDATE)
			campaign(c, CAMPAIGN_REAL);
		else
			election_become(c, ROLE_LEADER);
		break;
	case QUORUM_LOST:
		election_revert(c);
		break;
	}
}

/* Whether the election cannot be won without the dead leader's vote. */
static bool
is_lost_without(const struct core *c, rk_id dead_leader)
{
	struct quorum_vote rejection = {dead_leader, false};
	struct ballot ballot = c->ballot;

	ballot_add(&ballot, state_configuration(c), rejection);
	return ballot_verdict(&ballot, state_configuration(c)) == QUORUM_LOST;
}

static void
request_votes(struct core *c, enum campaign kind)
{
	uint64_t timeout_ms = c->settings.election_timeout_min_ms;
	struct id_set members;
	size_t i;

	/* Allow for two writes in sequence: the candidate's vote, then the
	 * voter's. */
	if (kind != CAMPAIGN_PRE)
		timeout_ms += 2 * c->settings.disk_timeout_ms;
	configuration_members(state_configuration(c), &members);
	for (i = 0; i < members.count; i++) {
		struct effect_send *send;

		if (members.ids[i] == c->settings.id ||
		    ballot_has(&c->ballot, members.ids[i]) ||
		    !configuration_is_voter(state_configuration(c),
					    members.ids[i]))
			continue;
		send = state_request(c, MESSAGE_VOTE, members.ids[i]);
		send->message.term += kind == CAMPAIGN_PRE;
		send->message.as.vote.pre = kind == CAMPAIGN_PRE;
		send->message.as.vote.transfer = kind == CAMPAIGN_TRANSFER;
		send->message.as.vote.last = ledger_last(&c->ledger);
		send->gate = durable_gate(&c->durable, 0);
		send->deadline_ms = c->now_ms + timeout_ms;
	}
}

static void
campaign(struct core *c, enum campaign kind)
{
	struct quorum_vote own = {c->settings.id, true};

	assert(state_is_voter(c));
	c->leader = 0;
	c->ballot = (struct ballot){};
	c->campaign_request = c->last_request + 1;
	if (kind == CAMPAIGN_PRE) {
		election_become(c, ROLE_PRE_CANDIDATE);
		ballot_add(&c->ballot, state_configuration(c), own);
		request_votes(c, kind);
		tally(c);
		return;
	}
	election_become(c, ROLE_CANDIDATE);
	state_set_hard_state(c, (struct hard_state){
					.term = c->hard_state.term + 1,
					.vote = c->settings.id,
				});
	/* The candidate's own vote counts once this write is durable. */
	c->campaign_seq = state_write(c);
	request_votes(c, kind);
}

/* Whether this is a witness that knows of committed entries after `last`. The
 * log of a spared witness is old, and so cannot show that a data member was
 * restored from a copy. */
static bool
is_known_to_lack(const struct core *c, rk_index last)
{
	return c->witness == c->settings.id && last < c->everywhere;
}

/* Whether this server may start an election. It must not if it knows that it
 * lacks committed entries. Normally the other voters would reject it. But a
 * member that receives the log from the start passes through old
 * configurations, and in one of them an earlier member with the same id may
 * have been the only voter. */
static bool
may_campaign(const struct core *c)
{
	return state_is_voter(c) && c->ledger.last >= c->leader_commit &&
	       !state_is_rolled_back(c) && !c->is_another &&
	       !is_known_to_lack(c, c->ledger.last) &&
	       c->hard_state.term < LIMIT_NUMBER &&
	       c->ledger.last <= STATE_INDEX_MAX &&
	       !durable_hangs(&c->durable, c->awake_ms,
			      c->settings.disk_timeout_ms);
}

void
election_tick(struct core *c)
{
	if (election_deadline_ms(c) > c->now_ms)
		return;
	if (!may_campaign(c)) {
		election_restart_timer(c);
	} else if (c->role == ROLE_CANDIDATE && c->settings.pre_vote &&
		   !ballot_has_rejection(&c->ballot)) {
		/* A majority is up, because it granted the pre-vote. A newer
		 * term would not help: the silent voters have slow disks, or
		 * missed the request. So ask them again. */
		election_restart_timer(c);
		request_votes(c, CAMPAIGN_REAL);
	} else {
		campaign(c,
			 c->settings.pre_vote ? CAMPAIGN_PRE : CAMPAIGN_REAL);
	}
}

int
election_on_campaign(struct core *c)
{
	if (!may_campaign(c))
		return CORE_INVALID;
	if (c->role != ROLE_LEADER)
		campaign(c,
			 c->settings.pre_vote ? CAMPAIGN_PRE : CAMPAIGN_REAL);
	return CORE_OK;
}

/* Whether this server has a live leader. If so, it rejects other candidates, so
 * that they cannot disrupt the leader (thesis, 4.2.3). This needs check_quorum,
 * which makes a leader step down when it loses its quorum. A candidate with the
 * leader's id is no exception, as it may be a clone. */
static bool
is_sticky(const struct core *c)
{
	if (!c->settings.check_quorum || c->leader == 0)
		return false;
	if (c->role == ROLE_LEADER)
		return true;
	return c->now_ms - c->contact_ms < c->settings.election_timeout_min_ms;
}

static void
reply_vote(struct core *c, const struct message *m, bool granted)
{
	struct effect_send *send = state_reply(c, m, MESSAGE_VOTE_REPLY);

	send->message.as.vote_reply.pre = m->as.vote.pre;
	send->message.as.vote_reply.granted = granted;
}

/* Whether this server was started to join a cluster and has not heard from a
 * leader yet. It may already be a voter without knowing it, and its vote may be
 * needed. */
static bool
is_joining(const struct core *c)
{
	return c->hard_state.term == 0 && !state_is_voter(c);
}

int
election_on_vote(struct core *c, const struct message *m)
{
	const struct message_vote *vote = &m->as.vote;
	struct log_end own = ledger_last(&c->ledger);
	bool grants;

	if (state_is_rolled_back(c))
		own = c->owed;
	if (m->term < c->hard_state.term ||
	    (state_term_is_too_high(c, m->term) && !is_joining(c)) ||
	    (is_sticky(c) && !vote->transfer)) {
		reply_vote(c, m, false);
		return CORE_OK;
	}
	/* A pre-vote changes no term, vote or timer here. */
	if (m->term > c->hard_state.term && !vote->pre)
		election_adopt_term(c, m->term);
	/* While this server's vote is still being written, its candidate may
	 * win with it. So reject pre-votes for a newer term. */
	grants = quorum_may_grant_vote(own, vote->last) &&
		 !(vote->pre && c->is_voting);
	grants = grants && !is_known_to_lack(c, vote->last.index);
	if (m->term == c->hard_state.term)
		grants = grants && c->role != ROLE_LEADER &&
			 (c->hard_state.vote == 0 ||
			  c->hard_state.vote == m->from);
	if (grants && !vote->pre) {
		if (c->hard_state.vote == 0) {
			/* This server may have been a pre-candidate. */
			election_revert(c);
			state_set_hard_state(c, (struct hard_state){
							.term = m->term,
							.vote = m->from,
						});
		}
		election_restart_timer(c);
	}
	reply_vote(c, m, grants);
	return CORE_OK;
}

int
election_on_vote_reply(struct core *c, const struct message *m)
{
	const struct message_vote_reply *reply = &m->as.vote_reply;
	struct quorum_vote vote = {m->from, reply->granted};

	/* A member that grants a pre-vote may already have the next term. */
	if (m->term > c->hard_state.term &&
	    !(reply->pre && reply->granted &&
	      m->term == c->hard_state.term + 1)) {
		election_adopt_term(c, m->term);
		return CORE_OK;
	}
	if (c->role != (reply->pre ? ROLE_PRE_CANDIDATE : ROLE_CANDIDATE) ||
	    m->request < c->campaign_request)
		return CORE_OK; /* A stale reply from an earlier election. */
	if (!reply->pre && m->term != c->hard_state.term)
		return CORE_OK;
	/* A clone may learn what it is only after it has asked for votes. */
	if (c->is_another)
		return CORE_OK;
	ballot_add(&c->ballot, state_configuration(c), vote);
	tally(c);
	/* Some voters rejected the request, because they were candidates too,
	 * or had not yet noticed that the leader is dead. Retry soon. */
	if (c->now_ms < c->fast_until_ms && is_lost_without(c, c->dead_leader))
		campaign_soon(c);
	return CORE_OK;
}

int
election_on_timeout_now(struct core *c, const struct message *m)
{
	state_reply(c, m, MESSAGE_TIMEOUT_NOW_REPLY);
	if (may_campaign(c))
		campaign(c, CAMPAIGN_TRANSFER);
	return CORE_OK;
}

void
election_on_peer_down(struct core *c, rk_id peer)
{
	if (c->role != ROLE_FOLLOWER || c->leader != peer)
		return;
	c->leader = 0;
	c->dead_leader = peer;
	c->fast_until_ms = c->now_ms + c->settings.election_timeout_min_ms;
	campaign_soon(c);
}

/* The vote is durable, and is sent only now. So the wait for the election's
 * outcome starts here. */
static void
wait_for_outcome(struct core *c)
{
	uint64_t peer_write_ms = 2 * (c->awake_ms - c->voted_ms);

	c->is_voting = false;
	if (c->leader != 0)
		return;
	/* The other servers' disks are probably as slow as this one. Allow for
	 * a pending write, and then for their votes. */
	if (peer_write_ms > c->settings.disk_timeout_ms)
		peer_write_ms = c->settings.disk_timeout_ms;
	c->votes_due_ms = c->now_ms + peer_write_ms;
	c->election_ms = c->votes_due_ms + c->timeout_ms;
}

void
election_on_persisted(struct core *c)
{
	struct quorum_vote own = {c->settings.id, true};

	if (c->is_voting && c->durable.confirmed >= c->durable.hard_state_seq)
		wait_for_outcome(c);
	if (c->role != ROLE_CANDIDATE || c->durable.confirmed < c->campaign_seq)
		return;
	ballot_add(&c->ballot, state_configuration(c), own);
	tally(c);
}

uint64_t
election_deadline_ms(const struct core *c)
{
	if (c->is_voting && c->leader == 0)
		return UINT64_MAX; /* wait_for_outcome() sets the timer. */
	if (c->role == ROLE_FOLLOWER || c->role == ROLE_PRE_CANDIDATE ||
	    c->role == ROLE_CANDIDATE)
		return c->election_ms;
	return UINT64_MAX;
}
