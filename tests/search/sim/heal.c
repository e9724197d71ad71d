/* heal.c - the end of a run: what nothing ails any more must heal and serve.
 *
 * First a majority alone, where the others may be missed: it must elect and
 * serve, and whoever reads along at one of the others must find it. Then all of
 * them: they must be voters again, and serve. While all disks are full one
 * leader stays, and answers reads. With space again they must serve.
 *
 * A witness must bring the entries from one half of the data members to the
 * other, if these never run at the same time.
 *
 * Then all stop at once, and start from their disks alone. They must serve, and
 * give a new member the whole history. Once nobody appends any more all become
 * equal, and then stay as they are under one leader. At last they start once
 * more, and all that each has is looked at. In some seeds one host then gets a
 * fault that stays. */

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "check.h"
#include "clients.h"
#include "faults.h"
#include "keepers.h"
#include "listeners.h"
#include "machines.h"
#include "network.h"
#include "operator.h"
#include "platter.h"
#include "witness.h"

/* Bounds, in election timeouts, each with a sync of slow disks. Restarts,
 * probes and replacements are in it; what is stale on the network may be as old
 * as a replay. */
#define SERVE_TIMEOUTS  40
#define ALL_TIMEOUTS    120
#define EQUAL_TIMEOUTS  40
#define STABLE_TIMEOUTS 10

/* A member with a torn write may wait so long for one that is left out or lost.
 */
#define REPAIR_TIMEOUTS 250

/* A reader finds another member by chance, and may try some that are out. */
#define LEVEL_TIMEOUTS    400
#define LISTENER_SILENCES 4

/* Until the members have told one another that their disks are full; and how
 * long these are full then, at least and at most. */
#define FILL_TIMEOUTS      10
#define FULL_TIMEOUTS      20
#define FULL_TIMEOUTS_MOST 400
#define FULL_ENTRIES       1000

/* How often data are erased while one member is down. */
#define ERASE_TIMES 4

/* Entries that are forgotten before the disks have to do alone. */
#define FORGET_MOST 20

/* Events that half of the data members miss, at most. Clients that are served
 * so many times over append something, if that is possible. */
#define MISSED_EVENTS      12000
#define APPEND_ROUNDS      2
#define APPEND_ROUNDS_MOST 50

/* Linearizable reads that are answered meanwhile. */
#define FULL_READS 3

static uint64_t
timeouts_us(uint64_t count)
{
	const struct plan *p = &world_now()->plan;

	return count * (p->election_ms * 1000 + p->slow_us);
}

static void
step_until(uint64_t until_us)
{
	struct world *w = world_now();

	while (w->now_us < until_us)
		world_step();
}

/* Who was stopped or is in the middle of a long sync goes on first. */
static void
see_pauses_end(struct world *w)
{
	uint64_t until = w->now_us;
	uint64_t clock_us;
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		clock_us = w->now_us + host_clock_stands_us(&w->hosts[i]);
		if (clock_us > until)
			until = clock_us;
		if (w->hosts[i].paused_us > until)
			until = w->hosts[i].paused_us;
		if (w->hosts[i].synced_us > until)
			until = w->hosts[i].synced_us;
	}
	step_until(until);
}

static bool
members_may_change(const struct plan *p)
{
	return p->weights[FAULT_ADD] || p->weights[FAULT_ASSIGN] ||
	       p->weights[FAULT_REMOVE] || p->weights[FAULT_SET_MEMBERS];
}

/* Whether all are voters, as far as it knows. */
static bool
sees_all(const struct world *w, const struct host *h)
{
	const struct configuration *c;

	if (!h->node)
		return true;
	c = &core_configuration(h->node->core)->configuration;
	return c->voters.count == w->plan.hosts && !c->old.count;
}

static bool
all_are_well(const struct world *w)
{
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		if (host_is_hurt(&w->hosts[i]) || !sees_all(w, &w->hosts[i]))
			return false;
	}
	return true;
}

/* Take so many out as can be missed: they end, or hear the others no more but
 * still their clients. */
static void
take_out(struct world *w)
{
	size_t most = (w->plan.hosts - 1) / 2;
	struct host *h;

	for (; most > 0; most--) {
		h = faults_any();
		if (h->is_out)
			continue;
		world_say(h, "is left out");
		h->is_out = true;
		if (h->node && world_chance(1, 2))
			strike_cut_off(h);
		else if (h->node)
			host_kill(h, world_chance(1, 2));
	}
}

/* Or whether it waits for a torn write that another member has reported. */
static bool
is_repairing(const struct host *h)
{
	return h->repairing || (h->node && h->node->owed.index != 0 &&
				h->node->debt == DEBT_TORN);
}

static bool
is_one_repairing(const struct world *w)
{
	size_t i = 0;

	while (i < w->plan.hosts && !is_repairing(&w->hosts[i]))
		i++;
	return i < w->plan.hosts;
}

/* This grows while a witness leads and hands its entries on. */
static uint64_t
count_handed_on(const struct world *w)
{
	const struct host *leader = faults_leader();
	uint64_t sum = 0;
	size_t i;

	for (i = 0; leader && leader->is_witness && i < w->plan.hosts; i++)
		sum += w->hosts[i].is_witness ? 0 : w->hosts[i].kept.last;
	return sum;
}

/* Past the limit of a witness, the cluster may stop while the only members with
 * all entries are out: then false. */
static bool
see_it_serve(struct world *w, uint64_t timeouts, const char *who)
{
	uint64_t wanted = clients_served() + 2 * w->plan.clients;
	uint64_t until = w->now_us + timeouts_us(timeouts);
	uint64_t repaired_us = w->now_us + timeouts_us(REPAIR_TIMEOUTS);
	uint64_t tried_us = w->now_us + timeouts_us(STABLE_TIMEOUTS);
	uint64_t handed_on = 0;

	while (clients_served() < wanted) {
		world_step();
		if (count_handed_on(w) > handed_on) {
			handed_on = count_handed_on(w);
			until = w->now_us + timeouts_us(timeouts);
		}
		if (w->now_us < repaired_us && is_one_repairing(w))
			until = w->now_us + timeouts_us(timeouts);
		if (w->now_us > tried_us && witness_cannot_help())
			return false;
		if (w->now_us > until)
			world_fail("%s does not serve: %" PRIu64
				   " requests, %" PRIu64 " wanted",
				   who, clients_served(), wanted);
	}
	return true;
}

/* Who reads along sees soon what there is now, from whomever. */
static void
see_readers_level(struct world *w)
{
	rk_index last = checks_entries();
	uint64_t until = w->now_us + LISTENER_SILENCES * LISTENER_SILENCE_US +
			 timeouts_us(LEVEL_TIMEOUTS);

	while (!listeners_are_level(last) && w->now_us <= until)
		world_step();
	checks_level(listeners_are_level(last), last);
}

static void
bring_back(struct world *w)
{
	size_t i;

	network_mend();
	for (i = 0; i < w->plan.hosts; i++) {
		struct host *h = &w->hosts[i];

		if (!h->is_out)
			continue;
		h->is_out = false;
		if (!h->node && !h->repairing)
			host_start(h);
	}
}

/* A membership change commits only after the entries before it. Allow for the
 * round trips to replicate the longest uncommitted tail of any member. */
static uint64_t
backlog_us(const struct world *w)
{
	const uint64_t per_trip = strtoull(w->plan.payload, nullptr, 10) *
				  strtoull(w->plan.inflight, nullptr, 10);
	rk_index most = 0;
	struct core_status s;
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		if (!w->hosts[i].node)
			continue;
		core_status(w->hosts[i].node->core, &s);
		if (s.last.index > s.commit + most)
			most = s.last.index - s.commit;
	}
	return most / per_trip * 2 * w->plan.delay_us;
}

static void
see_members_restored(struct world *w)
{
	const uint64_t most_us = timeouts_us(ALL_TIMEOUTS) + backlog_us(w);
	uint64_t until = w->now_us + most_us;
	uint64_t repaired_us = w->now_us + timeouts_us(REPAIR_TIMEOUTS);

	while (!w->is_restored) {
		world_step();
		if (w->now_us < repaired_us && is_one_repairing(w))
			until = w->now_us + most_us;
		if (w->now_us > until)
			world_fail("not all hosts become voters again");
	}
}

/* How far the last data member is. */
static rk_index
least_applied(const struct world *w)
{
	rk_index least = UINT64_MAX;
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		const struct node *n = w->hosts[i].node;
		rk_index applied = n ? machine_applied(n->machine) : 0;

		if (applied < least && !w->hosts[i].is_witness)
			least = applied;
	}
	return least;
}

/* Who gets an entry a message over a slow line needs long: so many there and
 * back. */
static void
see_them_equal(struct world *w)
{
	rk_index behind = checks_entries() - least_applied(w);
	uint64_t until = w->now_us + timeouts_us(EQUAL_TIMEOUTS) +
			 2 * behind * w->plan.delay_us;

	while (!checks_are_equal()) {
		world_step();
		if (w->now_us > until)
			world_fail("not all members have all entries");
	}
}

static void
limit_disks(struct world *w, bool are_full)
{
	struct platter_faults *f;
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		f = platter_faults(w->hosts[i].disk);
		f->is_limited = are_full;
		f->space = 0;
	}
	w->is_full = are_full;
}

/* Whether a leader refuses entries, and has nobody to hand over to. */
static bool
is_settled(void)
{
	const struct host *leader = faults_leader();
	char why[256];

	return leader && space_refuses(leader->node, why) &&
	       !space_handover_target(leader->node);
}

/* It notices once it needs more room, which takes long where entries come
 * seldom. False if it needs none, as what a small log gives up is enough. */
static bool
see_it_refuse(struct world *w)
{
	rk_index from = checks_entries(), seen = from;
	uint64_t most_us = w->now_us + timeouts_us(FULL_TIMEOUTS_MOST);

	while (!is_settled()) {
		world_step();
		if (checks_entries() - from > FULL_ENTRIES)
			return false;
		if (checks_entries() != seen)
			most_us = w->now_us + timeouts_us(FULL_TIMEOUTS_MOST);
		seen = checks_entries();
		if (w->now_us > most_us)
			world_fail("nobody takes or refuses entries while all "
				   "disks are full");
	}
	return true;
}

/* If the leader's disk is full, the member that it has found whose disk is not;
 * or 0. What that one has reserved lasts while the others refuse entries. */
static rk_id
roomy_successor(const struct world *w, const struct host *leader)
{
	rk_id id = leader && leader->node ? space_handover_target(leader->node)
					  : 0;
	const struct node *other = id ? w->hosts[id - 1].node : nullptr;

	return other && !space_is_out(other) ? id : 0;
}

/* False if a member has space left, and is added to `roomy`: each may be once.
 */
static bool
see_one_lead(struct world *w, struct id_set *roomy)
{
	uint64_t wanted;
	const struct host *leader;
	uint64_t least_us, most_us;
	rk_term term;
	rk_id id;

	do {
		if (!see_it_refuse(w))
			return true;
		step_until(w->now_us + timeouts_us(FILL_TIMEOUTS));
		/* Who lags behind has not written all yet. If it then has space
		 * left, it is given the lead. */
		most_us = w->now_us + timeouts_us(EQUAL_TIMEOUTS);
		while (least_applied(w) < checks_entries() &&
		       w->now_us <= most_us)
			world_step();
	} while (!is_settled());
	wanted = clients_read() + FULL_READS;
	leader = faults_leader();
	term = leader ? core_term(leader->node->core) : 0;
	least_us = w->now_us + timeouts_us(FULL_TIMEOUTS);
	most_us = w->now_us + timeouts_us(FULL_TIMEOUTS_MOST);
	while (w->now_us < least_us || clients_read() < wanted) {
		world_step();
		id = roomy_successor(w, leader);
		if (id && !id_set_contains(roomy, id)) {
			id_set_add(roomy, id);
			return false;
		}
		check_that(CHECK_FULL_IS_LED,
			   leader && faults_leader() == leader &&
				   core_term(leader->node->core) == term,
			   "the leader of term %" PRIu64 " does not last",
			   term);
		if (w->now_us > most_us)
			world_fail("nobody reads while all disks are full");
	}
	return true;
}

static void
see_it_lead_on_full_disks(struct world *w)
{
	struct id_set roomy = {};

	if (!all_are_well(w))
		return; /* Who is being replaced needs space. */
	limit_disks(w, true);
	while (!see_one_lead(w, &roomy))
		continue;
	limit_disks(w, false);
}

/* Most members take one then. */
static void
ask_for_snapshots(struct world *w)
{
	size_t i;

	for (i = 0; i < 2 * w->plan.hosts; i++)
		operator_snapshot();
	step_until(w->now_us + timeouts_us(1));
}

/* So few that older snapshots have more, and are changed to begin with the same
 * entry as the next one. */
static void
forget_some(struct world *w)
{
	char body[64];

	snprintf(body, sizeof body, "{\"before_index\":%" PRIu64 "}",
		 checks_first() + world_draw(1, FORGET_MOST));
	operator_ask("POST", "/v1/forget", body);
	step_until(w->now_us + timeouts_us(1));
	ask_for_snapshots(w);
}

/* The next snapshot removes what was forgotten, once the history has been read
 * back: so ask for snapshots, while entries come. */
static void
see_it_tidy(struct world *w)
{
	uint64_t until = w->now_us + timeouts_us(ALL_TIMEOUTS);

	while (!checks_are_tidy() && w->now_us <= until) {
		operator_snapshot();
		step_until(w->now_us + timeouts_us(1));
	}
	checks_tidy(checks_are_tidy());
}

/* The last data are erased while one member is down. It needs a snapshot then,
 * and some more may be erased while it gets that. */
static void
erase_without_one(struct world *w)
{
	struct host *h = faults_any();
	size_t i;

	if (w->plan.hosts > 2 && all_are_well(w)) {
		world_say(h, "is down while data are erased");
		h->is_out = true;
		host_kill(h, world_chance(1, 2));
	}
	for (i = 0; i < ERASE_TIMES; i++) {
		operator_erase();
		step_until(w->now_us + timeouts_us(1));
	}
	see_it_serve(w, SERVE_TIMEOUTS, "a cluster that erases data");
	bring_back(w);
	if (world_chance(1, 4)) {
		step_until(w->now_us + world_draw(0, timeouts_us(2)));
		operator_erase();
	}
}

/* Every other data member, from the first or the second one on. */
static void
take_half_out(struct world *w, bool is_out)
{
	struct host *h;

	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (h->is_witness)
			continue;
		h->is_out = is_out;
		if (is_out && (h->node || h->repairing))
			host_kill(h, world_chance(1, 2));
		else if (!is_out)
			host_start_later(h);
		is_out = !is_out;
	}
}

/* Stale reads are served without a leader, so wait for an entry. */
static void
see_it_append(struct world *w)
{
	uint64_t repaired_us = w->now_us + timeouts_us(REPAIR_TIMEOUTS);
	uint64_t before = checks_acknowledgements();
	size_t i;

	for (i = 0; checks_acknowledgements() == before; i++) {
		if (!see_it_serve(w, ALL_TIMEOUTS,
				  "a majority with the witness"))
			return;
		if (i >= APPEND_ROUNDS && witness_cannot_help())
			return;
		/* A member with a torn write may wait for a silent one. */
		if (i > APPEND_ROUNDS && w->now_us < repaired_us &&
		    is_one_repairing(w))
			i = APPEND_ROUNDS;
		if (i >= APPEND_ROUNDS_MOST)
			world_fail(
				"a majority with the witness takes no entries");
	}
}

static void
see_witness_help(struct world *w)
{
	bool first = world_chance(1, 2);
	uint64_t most = w->events + world_draw(0, MISSED_EVENTS);

	world_say(nullptr, "half of the data members are out");
	take_half_out(w, first);
	see_it_append(w);
	while (w->events < most && !witness_is_past_limit())
		world_step();
	w->faults[FAULT_OUT_PAST_LIMIT] += witness_is_past_limit();
	world_say(nullptr, "they are back, and the others are out");
	take_half_out(w, !first);
	see_it_append(w);
	bring_back(w);
	see_it_serve(w, ALL_TIMEOUTS, "a cluster whose members are back");
}

/* Without any more entries. */
static void
see_it_erase(struct world *w)
{
	uint64_t until = w->now_us + timeouts_us(ALL_TIMEOUTS);

	while (!checks_are_erased() && w->now_us <= until)
		world_step();
	checks_erased(checks_are_erased());
}

/* Nobody renews them any more. */
static void
see_leases_end(struct world *w)
{
	uint64_t until = w->now_us + 2 * SIM_LEASE_MOST_MS * 1000 +
			 timeouts_us(EQUAL_TIMEOUTS);

	while (checks_have_leases() && w->now_us <= until)
		world_step();
	checks_leases_end(!checks_have_leases());
}

static void
see_it_stay(struct world *w)
{
	const struct host *leader = faults_leader();
	uint64_t until = w->now_us + timeouts_us(STABLE_TIMEOUTS);
	rk_term term = leader ? core_term(leader->node->core) : 0;

	while (w->now_us < until) {
		world_step();
		if (!leader || faults_leader() != leader ||
		    core_term(leader->node->core) != term)
			world_fail("the leader of term %" PRIu64
				   " does not last, though nothing ails it",
				   term);
	}
}

/* A new cluster begins with all of its members, so that none can be missed
 * before every log has something. And while one lacks what it had confirmed,
 * because its directory was put back, another may have the only copy. */
static void
see_it_begin(struct world *w)
{
	uint64_t until = w->now_us + timeouts_us(ALL_TIMEOUTS);
	size_t i = 0;

	while (i < w->plan.hosts) {
		const struct host *h = &w->hosts[i];

		if (h->node && core_last(h->node->core).index > 0 &&
		    h->kept.last >= h->confirmed) {
			i++;
			continue;
		}
		world_step();
		if (w->now_us > until)
			world_fail("a cluster with all its members does not "
				   "begin, or give back what one lacks");
	}
}

/* All will start again, from what is on their disks alone. */
static void
stop_all(struct world *w)
{
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		struct host *h = &w->hosts[i];

		if (h->node && world_chance(1, 2))
			host_stop(h);
		if (h->node || h->repairing)
			host_kill(h, true);
		else
			platter_power_cut(h->disk);
	}
}

static void
see_it_start_again(struct world *w)
{
	world_say(nullptr, "all stop, and have their disks alone");
	stop_all(w);
	see_it_serve(w, SERVE_TIMEOUTS, "a cluster that has started again");
}

/* A new leader commits an entry of its own, and then knows all that was. */
static void
see_it_lead_again(struct world *w)
{
	uint64_t until = w->now_us + timeouts_us(SERVE_TIMEOUTS);
	rk_index last = checks_entries();

	stop_all(w);
	while (checks_entries() == last) {
		world_step();
		if (w->now_us > until)
			world_fail("nobody leads once all have started again");
	}
}

static void
see_one_join(struct world *w)
{
	world_add_host();
	w->is_restored = false;
	see_members_restored(w);
}

void
heal_run(struct world *w)
{
	bool some = !members_may_change(&w->plan) && all_are_well(w) &&
		    world_chance(1, 2);

	w->calm = true;
	faults_heal(w);
	if (w->plan.terms_run_out) {
		terms_end(w);
		stop_all(w);
		terms_are_told(w);
		checks_whole();
		return;
	}
	if (some) {
		see_it_begin(w);
		take_out(w);
	}
	see_pauses_end(w);
	if (some && see_it_serve(w, SERVE_TIMEOUTS, "a healthy majority") &&
	    !witness_cannot_help())
		see_readers_level(w);
	bring_back(w);
	see_members_restored(w);
	see_it_serve(w, ALL_TIMEOUTS, "a healthy cluster");
	see_it_lead_on_full_disks(w);
	see_it_serve(w, SERVE_TIMEOUTS, "a cluster that has space again");
	if (w->plan.witness && all_are_well(w))
		see_witness_help(w);
	if (w->plan.erases)
		erase_without_one(w);
	if (w->plan.forgets) {
		forget_some(w);
		see_it_tidy(w);
	}
	see_it_start_again(w);
	clients_end();
	keepers_end();
	see_one_join(w);
	see_them_equal(w);
	see_leases_end(w);
	see_readers_level(w);
	machines_end();
	rot_end();
	see_it_stay(w);
	if (w->plan.erases)
		see_it_erase(w);
	if (w->plan.forgets)
		forget_some(w);
	else
		ask_for_snapshots(w);
	see_it_lead_again(w);
	see_them_equal(w);
	if (w->plan.narrow_host) {
		narrow_end(w);
		see_them_equal(w);
	}
	checks_whole();
	if (lasting_is_planned(w)) {
		lasting_end(w);
		see_them_equal(w);
		checks_whole();
	}
}
