/* witness.c - seeds in which one member is a witness, and what befalls only
 * these. */

#include "witness.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "care.h"
#include "check.h"
#include "faults.h"
#include "member/witness/witness.h"
#include "platter.h"

/* Of its own faults; other kinds have weights up to 10. */
#define WEIGHT_LEAST 5
#define WEIGHT_MOST  40

/* Its limit is this, doubled up to so many times. */
#define SPACE_LEAST     65536
#define SPACE_DOUBLINGS 5

/* A data member is out for so many election timeouts at most. */
#define OUT_MOST 100

void
witness_plan(struct world *w)
{
	struct plan *p = &w->plan;
	size_t i;

	if (p->hosts == 1)
		p->hosts = 3;
	/* A witness cannot begin a cluster alone. */
	p->witness = world_draw(p->grows ? 2 : 1, p->hosts + 1);
	p->witness_space = (uint64_t)SPACE_LEAST
			   << world_draw(0, SPACE_DOUBLINGS + 1);
	for (i = FAULT_LOST_CARD; i <= FAULT_OUT_PAST_LIMIT; i++)
		p->weights[i] =
			(unsigned)world_draw(WEIGHT_LEAST, WEIGHT_MOST + 1);
}

struct host *
witness_host(void)
{
	struct world *w = world_now();

	return w->plan.witness ? &w->hosts[w->plan.witness - 1] : nullptr;
}

/* ---- what it has dropped ---- */

bool
witness_is_past_limit(void)
{
	const struct host *h = witness_host();
	struct witness_state s;

	if (!h->node)
		return false;
	witness_state(h->node, &s);
	return s.first > s.everywhere + 1;
}

/* Whether a data member that is not lost has all that the witness has dropped.
 */
static bool
is_covered(bool counts_out)
{
	const struct world *w = world_now();
	const struct host *witness = witness_host(), *h;

	if (!witness || !witness->dropped)
		return true;
	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (h != witness && h->care != CARE_REMOVE && !h->is_astray &&
		    (counts_out || !h->is_out) &&
		    checks_is_on_disk(h, witness->dropped))
			return true;
	}
	return false;
}

bool
witness_cannot_help(void)
{
	return !is_covered(false);
}

bool
witness_sees_loss(void)
{
	const struct world *w = world_now();
	const struct host *h;

	if (is_covered(true))
		return false;
	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (!h->is_witness && h->lost_to >= witness_host()->dropped)
			return true;
	}
	world_fail("no data member has entry %" PRIu64 ", and no disk lost it",
		   witness_host()->dropped);
}

/* ---- its card ---- */

void
strike_lost_card(void)
{
	if (!care_may_harm(witness_host()))
		return;
	fault_count(FAULT_LOST_CARD);
	care_lose(witness_host());
}

/* An image of it, and what was known of the witness then. */
struct card {
	struct platter *disk;
	uint64_t makings;
	struct kept kept;
	rk_term last_term;
};

static void
card_free(void *arg)
{
	struct card *card = arg;

	if (card->disk)
		platter_free(card->disk);
	free(card);
}

/* Raft promises nothing if a member forgets a vote, or an entry that no
 * majority has without it. */
static bool
may_put_back(const struct host *witness, const struct card *card)
{
	const struct world *w = world_now();
	const struct kept *now = &witness->kept;
	const struct host *h;

	if (!care_may_harm(witness) || witness->makings != card->makings ||
	    witness->is_writing || now->last < card->kept.last ||
	    now->hard_state.term != card->kept.hard_state.term ||
	    now->hard_state.vote != card->kept.hard_state.vote ||
	    witness->terms_kept[card->kept.last] != card->last_term)
		return false;
	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (h != witness &&
		    (host_is_hurt(h) || !checks_is_on_disk(h, now->last)))
			return false;
	}
	return true;
}

static void
put_back(void *arg)
{
	struct host *h = witness_host();
	struct card *card = arg;

	if (may_put_back(h, card)) {
		fault_count(FAULT_CARD_PUT_BACK);
		host_put_back(h, card->disk, &card->kept);
		card->disk = nullptr;
	}
	card_free(card);
}

void
strike_card_put_back(void)
{
	const struct host *h = witness_host();
	struct card *card;

	if (!h->node || h->is_writing || !h->kept.last || host_is_hurt(h) ||
	    platter_is_ill(h->disk))
		return;
	card = malloc(sizeof *card);
	assert(card);
	*card = (struct card){platter_copy(h->disk), h->makings, h->kept,
			      h->terms_kept[h->kept.last]};
	world_after(faults_while_us(1, 40), nullptr, put_back, card_free, card);
}

/* ---- a data member that is out for long ---- */

static void
come_back(struct world *w)
{
	w->away->is_out = false;
	host_start_later(w->away);
	w->away = nullptr;
}

/* When it returns, the leader often goes: only that has all entries. */
static void
stay_out(void *arg)
{
	struct world *w = world_now();
	struct host *leader = faults_leader();

	if (!w->away)
		return;
	if (!witness_is_past_limit() && w->now_us < w->away_us) {
		world_after(faults_while_us(1, 20), nullptr, stay_out, nullptr,
			    arg);
		return;
	}
	if (witness_is_past_limit())
		fault_count(FAULT_OUT_PAST_LIMIT);
	come_back(w);
	if (leader && world_chance(1, 2))
		host_pause(leader, faults_while_us(50, 200));
}

void
strike_out_past_limit(void)
{
	struct world *w = world_now();
	struct host *h = faults_any();

	if (w->away || h->is_witness || !h->node)
		return;
	world_say(h, "is out for long");
	w->away = h;
	w->away_us = w->now_us + faults_while_us(10, 10 * OUT_MOST);
	h->is_out = true;
	host_kill(h, world_chance(1, 2));
	world_after(faults_while_us(10, 20), nullptr, stay_out, nullptr,
		    nullptr);
}

void
witness_heal(struct world *w)
{
	if (w->away)
		come_back(w);
}
