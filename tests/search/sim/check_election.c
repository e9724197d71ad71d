/* check_election.c - leaders, votes, and what must be on disk before. */

#include <inttypes.h>
#include <string.h>

#include "check.h"

/* A directory that was made anew is another member under the same id: nobody
 * counts its vote for that of the one before. */
static void
check_vote(struct checks *c, const struct host *h, rk_id candidate,
	   rk_term term)
{
	struct term_facts *t = check_term(c, term);
	rk_id *vote = &t->votes[h->id];
	bool is_same = t->makings[h->id] == h->makings;

	check_that(CHECK_ONE_VOTE, !is_same || !*vote || *vote == candidate,
		   "member %" PRIu64 " votes for %" PRIu64 " and %" PRIu64
		   " in term %" PRIu64,
		   h->id, *vote, candidate, term);
	*vote = candidate;
	t->makings[h->id] = h->makings;
}

static bool
is_real_vote(const struct parcel *p)
{
	return strcmp(p->url, "/v1/peer/vote") == 0 &&
	       strstr((const char *)p->body, "\"pre\":false");
}

void
checks_request(const struct host *h, const struct parcel *p)
{
	if (h->is_witness)
		check_witness_sends(p);
	if (is_real_vote(p) && !h->is_astray)
		check_vote(world_now()->checks, h, h->id,
			   check_number_in((const char *)p->body, "\"term\":"));
}

bool
check_is_in_doubt(rk_index index)
{
	const struct world *w = world_now();
	const struct host *h;

	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (index > h->doubt_from && index <= h->doubt_to)
			return true;
	}
	return false;
}

/* A leader has all that is known to be committed in earlier terms. */
static void
check_new_leader(struct checks *c, const struct host *h)
{
	struct core_status s;
	rk_term term = core_term(h->node->core);
	rk_id *leader = &check_term(c, term)->leader;
	rk_index i;

	check_that(CHECK_ONE_LEADER, !*leader || *leader == h->id,
		   "%" PRIu64 " and %" PRIu64 " lead in term %" PRIu64, *leader,
		   h->id, term);
	*leader = h->id;
	core_status(h->node->core, &s);
	for (i = s.first; i <= c->known; i++) {
		if (!c->facts[i].term || c->facts[i].seen_in >= term)
			continue;
		if (core_term_at(h->node->core, i) != c->facts[i].term &&
		    check_is_in_doubt(i))
			world_stop(STOP_LAST_WRITE);
		check_that(CHECK_LEADER_COMPLETE,
			   core_term_at(h->node->core, i) == c->facts[i].term,
			   "the leader of term %" PRIu64 " lacks entry %" PRIu64
			   ", which is committed",
			   term, i);
	}
}

void
check_election(struct checks *c, struct host *h)
{
	rk_term term = core_term(h->node->core);

	if (!node_is_leader(h->node))
		return;
	if (!h->seen_leading || check_term(c, term)->leader != h->id)
		check_new_leader(c, h);
	else
		c->counts[CHECK_ONE_LEADER]++;
}

/* ---- what leaves ---- */

/* Whether the cluster means the very directory that `h` has: by what is
 * applied, or by an entry in its log, which counts before it is committed. Who
 * is listed without a directory was taken in anew, whatever it had before, and
 * has had no vote since. */
static bool
is_recorded(const struct host *h)
{
	const struct node *n = h->node;
	const struct member_address *own =
		core_configuration(n->core)->index
			? addresses_member(&n->addresses, h->id)
			: nullptr;
	const char *applied = checks_recorded(h->id);

	return (applied &&
		(!applied[0] || !strcmp(applied, n->self.incarnation))) ||
	       (own && !strcmp(own->incarnation, n->self.incarnation));
}

/* A vote leaves only when it is on disk. */
static void
check_grant(struct checks *c, const struct host *h, const struct parcel *p,
	    const char *text)
{
	const char *asked = (const char *)p->body;
	rk_id candidate = p->from;
	rk_term term = check_number_in(text, "\"term\":");
	const struct hard_state *kept = &h->kept.hard_state;
	/* Who has no entry needs the votes of all: this may be a late one of a
	 * cluster that has begun since, and is none of those that were lost. */
	bool is_founding = !check_number_in(asked, "\"last_index\":");

	check_vote(c, h, candidate, term);
	/* It may have been taken in again before that was asked for. */
	check_that(CHECK_NO_LOST_VOTE,
		   !h->is_blank || h->care != CARE_REMOVE || is_recorded(h) ||
			   is_founding,
		   "member %" PRIu64 " votes for %" PRIu64 " in term %" PRIu64,
		   h->id, candidate, term);
	/* It may have gone on to a later term meanwhile. */
	check_that(CHECK_VOTE_ON_DISK,
		   kept->term > term ||
			   (kept->term == term && kept->vote == candidate),
		   "member %" PRIu64 " promises %" PRIu64
		   " its vote in term %" PRIu64 ", and its disk does not know",
		   h->id, candidate, term);
}

/* So does what a leader may count. */
static void
check_promise(const struct host *h, const char *text)
{
	rk_index match = check_number_in(text, "\"match\":");

	/* In a later term it may have been cut again. */
	check_that(CHECK_PROMISE_ON_DISK,
		   match <= h->kept.last || check_number_in(text, "\"term\":") <
						    h->kept.hard_state.term,
		   "member %" PRIu64 " says that it has %" PRIu64
		   ", and its disk has %" PRIu64,
		   h->id, match, h->kept.last);
}

/* What `h` says to clients it may never say to us: it may be killed first. */
static void
look_at(struct checks *c, struct host *h)
{
	struct core_status s;

	core_status(h->node->core, &s);
	check_commit(c, h, &s);
	check_history(c, h);
	h->seen_commit = s.commit;
}

void
checks_answer(struct host *h, const struct parcel *asked, int status,
	      struct slice body)
{
	struct world *w = world_now();
	char text[1024];

	if (h->is_astray)
		return;
	if (h->node && !h->is_witness &&
	    (strncmp(asked->url, "/v1/log", 7) == 0 ||
	     strncmp(asked->url, "/v1/keys", 8) == 0)) {
		w->running = nullptr; /* What follows is not its doing. */
		look_at(w->checks, h);
		w->running = h;
	}
	if (status != 200 || body.len >= sizeof text)
		return;
	if (body.len)
		memcpy(text, body.data, body.len);
	text[body.len] = '\0';
	if (strcmp(asked->url, "/v1/peer/vote") == 0 &&
	    strstr(text, "\"pre\":false") && strstr(text, "\"granted\":true"))
		check_grant(w->checks, h, asked, text);
	if (strcmp(asked->url, "/v1/peer/append") == 0 &&
	    strstr(text, "\"success\":true"))
		check_promise(h, text);
}
