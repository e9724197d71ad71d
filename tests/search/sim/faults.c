/* faults.c - what a seed decides, and when something strikes. */

#include "faults.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "care.h"
#include "keepers.h"
#include "network.h"
#include "operator.h"
#include "witness.h"

/* Chances are of so many. */
#define RATE_OF 100000

/* Of so many seeds one is about the members, who change this often: other kinds
 * have weights up to 10. */
#define CHURN_EVERY 8
#define CHURN       100

/* Of so many seeds one has disks that are slow to its end. */
#define SLOW_EVERY 8

/* Of so many seeds one has a member behind narrow links. */
#define NARROW_EVERY 31

/* How often entries are forgotten, in seeds that do that; and the shortest and
 * longest time for which some of these keep entries. */
#define FORGET           30
#define ERASE            30
#define KEEP_LEAST_MS    1000
#define KEEP_MOST_MS     1000000
#define KEEP_LEAST_BYTES 4096
#define KEEP_MOST_BYTES  65536

/* In so many of the shortest election timeouts histories are read back, at
 * most, in seeds where they rot. */
#define SCRUB_MOST 100

/* How often members say what another has said, in seeds that do that. */
#define FORGED 2000

/* Of so many seeds one has entries spoiled on all data members, and one its
 * last writes; and how often that is tried. */
#define SPOIL_EVERY 7
#define SPOIL       100

/* Kinds of which some seeds have the one group alone, to go deeper into it. */
enum group {
	GROUP_ANY,
	GROUP_MEMBERS,
	GROUP_DAMAGE,
	GROUP_PLANNED, /* Not drawn, but planned for certain seeds. */
};

/* A kind that strikes has a function; one that happens to messages and calls
 * has the greatest rate that a seed may give it; of the others neither: they
 * come of something else. */
struct kind {
	const char *name;
	void (*strike)(void);
	unsigned rate_most;
	enum group group;
};

static const struct kind kinds[FAULT_COUNT] = {
	[FAULT_KILL] = {"kill", strike_kill, 0, GROUP_ANY},
	[FAULT_POWER_CUT] = {"power-cut", strike_power_cut, 0, GROUP_ANY},
	[FAULT_KILL_IN_CALL] = {"kill-in-call", strike_kill_in_call, 0,
				GROUP_ANY},
	[FAULT_POWER_CUT_IN_CALL] = {"power-cut-in-call",
				     strike_power_cut_in_call, 0, GROUP_ANY},
	[FAULT_KILL_ALL] = {"kill-all", strike_kill_all, 0, GROUP_ANY},
	[FAULT_POWER_CUT_ALL] = {"power-cut-all", strike_power_cut_all, 0,
				 GROUP_ANY},
	[FAULT_KILL_LEADER] = {"kill-leader", strike_kill_leader, 0, GROUP_ANY},
	[FAULT_STOP] = {"stop", strike_stop, 0, GROUP_ANY},
	[FAULT_ROLLING_STOP] = {"rolling-stop", strike_rolling_stop, 0,
				GROUP_ANY},
	[FAULT_RESTART_STORM] = {"restart-storm", strike_restart_storm, 0,
				 GROUP_ANY},
	[FAULT_PAUSE] = {"pause", strike_pause, 0, GROUP_ANY},
	[FAULT_LONG_PAUSE] = {"long-pause", strike_long_pause, 0, GROUP_ANY},
	[FAULT_PAUSE_LEADER] = {"pause-leader", strike_pause_leader, 0,
				GROUP_ANY},
	[FAULT_SUSPEND] = {"suspend", strike_suspend, 0, GROUP_ANY},
	[FAULT_REVERT] = {"revert", nullptr, 0, GROUP_PLANNED},
	[FAULT_WALL_CLOCK] = {"wall-clock", strike_wall_clock, 0, GROUP_ANY},
	[FAULT_CLOCK_JUMP] = {"clock-jump", strike_clock_jump, 0, GROUP_ANY},
	[FAULT_CLOCK_DRIFT] = {"clock-drift", strike_clock_drift, 0, GROUP_ANY},
	[FAULT_ISOLATE] = {"isolate", strike_isolate, 0, GROUP_ANY},
	[FAULT_DEAF] = {"deaf", strike_deaf, 0, GROUP_ANY},
	[FAULT_MUTE] = {"mute", strike_mute, 0, GROUP_ANY},
	[FAULT_ISOLATE_LEADER] = {"isolate-leader", strike_isolate_leader, 0,
				  GROUP_ANY},
	[FAULT_ELECTION_STORM] = {"election-storm", strike_election_storm, 0,
				  GROUP_ANY},
	[FAULT_SPLIT] = {"split", strike_split, 0, GROUP_ANY},
	[FAULT_BRIDGE] = {"bridge", strike_bridge, 0, GROUP_ANY},
	[FAULT_RING] = {"ring", strike_ring, 0, GROUP_ANY},
	[FAULT_CUT_LINKS] = {"cut-links", strike_cut_links, 0, GROUP_ANY},
	[FAULT_CUT_CLIENTS] = {"cut-clients", strike_cut_clients, 0, GROUP_ANY},
	[FAULT_FLAPPING_LINK] = {"flapping-link", strike_flapping_link, 0,
				 GROUP_ANY},
	[FAULT_CLOG] = {"clog", strike_clog, 0, GROUP_ANY},
	[FAULT_CLOG_MEMBER] = {"clog-member", strike_clog_member, 0, GROUP_ANY},
	[FAULT_SWIZZLE] = {"swizzle", strike_swizzle, 0, GROUP_ANY},
	[FAULT_RESET] = {"reset", strike_reset, 0, GROUP_ANY},
	[FAULT_HALF_OPEN] = {"half-open", strike_half_open, 0, GROUP_ANY},
	[FAULT_REFUSED] = {"refused", nullptr, 500, GROUP_ANY},
	[FAULT_LATE] = {"late", nullptr, 10000, GROUP_ANY},
	[FAULT_REORDERED] = {"reordered", nullptr, 0, GROUP_ANY},
	[FAULT_VANISHED] = {"vanished", nullptr, 2000, GROUP_ANY},
	[FAULT_REPLY_VANISHED] = {"reply-vanished", nullptr, 2000, GROUP_ANY},
	[FAULT_REPLY_CUT] = {"reply-cut", nullptr, 2000, GROUP_ANY},
	[FAULT_REPEATED] = {"repeated", nullptr, 10000, GROUP_ANY},
	[FAULT_REPLAYED] = {"replayed", nullptr, 2000, GROUP_ANY},
	[FAULT_NARROW] = {"narrow-link", nullptr, 0, GROUP_PLANNED},
	[FAULT_SLOW_SYNC] = {"slow-sync", strike_slow_sync, 0, GROUP_ANY},
	[FAULT_HUNG_SYNC] = {"hung-sync", strike_hung_sync, 0, GROUP_ANY},
	[FAULT_SLOW_DISK] = {"slow-disk", nullptr, 0, GROUP_ANY},
	[FAULT_SLOW_DISKS] = {"slow-disks", nullptr, 0, GROUP_ANY},
	[FAULT_WRITE_EIO] = {"write-eio", strike_failing_writes, 0, GROUP_ANY},
	[FAULT_SYNC_EIO] = {"sync-eio", strike_failing_syncs, 0, GROUP_ANY},
	[FAULT_READ_EIO] = {"read-eio", strike_failing_reads, 0, GROUP_ANY},
	[FAULT_OPEN_FAILS] = {"open-fails", strike_failing_opens, 0, GROUP_ANY},
	[FAULT_NAME_FAILS] = {"name-fails", strike_failing_names, 0, GROUP_ANY},
	[FAULT_SHORT_WRITE] = {"short-write", nullptr, 4000, GROUP_ANY},
	[FAULT_FULL] = {"full", strike_full, 0, GROUP_ANY},
	[FAULT_FULL_OFTEN] = {"full-often", strike_full_often, 0, GROUP_ANY},
	[FAULT_LOST_WRITES] = {"lost-writes", nullptr, 0, GROUP_ANY},
	[FAULT_TORN_WRITE] = {"torn-write", nullptr, 0, GROUP_ANY},
	[FAULT_REORDERED_WRITES] = {"reordered-writes", nullptr, 0, GROUP_ANY},
	[FAULT_GARBAGE] = {"garbage", nullptr, 0, GROUP_ANY},
	[FAULT_SIZE_AHEAD] = {"size-ahead", nullptr, 0, GROUP_ANY},
	[FAULT_LOST_NAME] = {"lost-name", nullptr, 0, GROUP_ANY},
	[FAULT_FLIP_LOG] = {"flip-log", strike_flip_log, 0, GROUP_DAMAGE},
	[FAULT_FLIP_SNAPSHOT] = {"flip-snapshot", strike_flip_snapshot, 0,
				 GROUP_DAMAGE},
	[FAULT_FLIP_OTHER] = {"flip-other", strike_flip_other, 0, GROUP_DAMAGE},
	[FAULT_MISDIRECTED] = {"misdirected-write", strike_misdirected, 0,
			       GROUP_DAMAGE},
	[FAULT_LOST_WRITE] = {"lost-write", strike_lost_write, 0, GROUP_DAMAGE},
	[FAULT_LOST_FILE] = {"lost-file", strike_lost_file, 0, GROUP_DAMAGE},
	[FAULT_SHORT_FILE] = {"short-file", strike_short_file, 0, GROUP_DAMAGE},
	[FAULT_WIPE] = {"wipe", strike_wipe, 0, GROUP_DAMAGE},
	[FAULT_PUT_BACK] = {"put-back", nullptr, 0, GROUP_ANY},
	[FAULT_ROT] = {"rot", nullptr, 0, GROUP_ANY},
	[FAULT_SPOILED_APART] = {"spoiled-apart", strike_spoiled_apart, 0,
				 GROUP_PLANNED},
	[FAULT_SPOILED_LAST] = {"spoiled-last-write", strike_spoiled_last, 0,
				GROUP_PLANNED},
	[FAULT_LOST_CARD] = {"lost-card", strike_lost_card, 0, GROUP_PLANNED},
	[FAULT_CARD_PUT_BACK] = {"card-put-back", strike_card_put_back, 0,
				 GROUP_PLANNED},
	[FAULT_OUT_PAST_LIMIT] = {"out-past-limit", strike_out_past_limit, 0,
				  GROUP_PLANNED},
	[FAULT_TIMEOUT] = {"client-timeout", nullptr, 0, GROUP_ANY},
	[FAULT_TWICE_AT_ONCE] = {"twice-at-once", nullptr, 5000, GROUP_ANY},
	[FAULT_GIVEN_UP] = {"given-up", nullptr, 0, GROUP_ANY},
	[FAULT_HANG_UP] = {"hang-up", nullptr, 3000, GROUP_ANY},
	[FAULT_EXPIRED_SESSION] = {"expired-session", nullptr, 0, GROUP_ANY},
	[FAULT_TRANSFER] = {"transfer", operator_transfer, 0, GROUP_ANY},
	[FAULT_ADD] = {"member-add", operator_add, 0, GROUP_MEMBERS},
	[FAULT_ASSIGN] = {"member-assign", operator_assign, 0, GROUP_MEMBERS},
	[FAULT_REMOVE] = {"member-remove", operator_remove, 0, GROUP_MEMBERS},
	[FAULT_SET_MEMBERS] = {"members-set", operator_set, 0, GROUP_MEMBERS},
	[FAULT_SNAPSHOT] = {"snapshot", operator_snapshot, 0, GROUP_ANY},
	[FAULT_FORGET] = {"forget", operator_forget, 0, GROUP_PLANNED},
	[FAULT_ERASE] = {"erase", operator_erase, 0, GROUP_PLANNED},
	[FAULT_FORGED] = {"forged", nullptr, FORGED, GROUP_PLANNED},
	[FAULT_STAYS_INWARD] = {"stays-closed-inward", nullptr, 0,
				GROUP_PLANNED},
	[FAULT_STAYS_OUTWARD] = {"stays-closed-outward", nullptr, 0,
				 GROUP_PLANNED},
	[FAULT_STAYS_APART] = {"stays-closed-to-one", nullptr, 0,
			       GROUP_PLANNED},
	[FAULT_STAYS_SMALL] = {"stays-losing-large", nullptr, 0, GROUP_PLANNED},
	[FAULT_STAYS_FULL] = {"stays-full", nullptr, 0, GROUP_PLANNED},
	[FAULT_STAYS_HUNG] = {"stays-hung", nullptr, 0, GROUP_PLANNED},
	[FAULT_STAYS_FROZEN] = {"stays-frozen", nullptr, 0, GROUP_PLANNED},
	[FAULT_STAYS_CRASHING] = {"stays-crashing", nullptr, 0, GROUP_PLANNED},
};

const char *
fault_name(enum fault kind)
{
	return kinds[kind].name;
}

void
fault_count(enum fault kind)
{
	struct world *w = world_now();

	/* What comes of an end that nobody forced is none. */
	if (!w->calm)
		w->faults[kind]++;
}

bool
fault_happens(enum fault kind)
{
	struct world *w = world_now();

	if (w->calm || !world_chance(w->plan.weights[kind], RATE_OF))
		return false;
	w->faults[kind]++;
	return true;
}

struct host *
faults_any(void)
{
	struct world *w = world_now();

	return &w->hosts[world_draw(0, w->plan.hosts)];
}

struct host *
faults_leader(void)
{
	struct world *w = world_now();
	struct host *leader = nullptr;
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		struct host *h = &w->hosts[i];

		if (h->node && !h->is_astray && node_is_leader(h->node) &&
		    (!leader ||
		     core_term(h->node->core) > core_term(leader->node->core)))
			leader = h;
	}
	return leader;
}

uint64_t
faults_while_us(uint64_t from, uint64_t to)
{
	return world_draw(from, to) * world_now()->plan.election_ms * 100;
}

/* ---- the plan ---- */

/* A cluster near by, or one of a wide area, which does everything more
 * slowly. Narrow links must work with the default times. */
static void
plan_times(struct plan *p, bool is_narrow)
{
	static const uint64_t tempos[] = {1, 1, 1, 4, 10, 40};
	uint64_t tempo = is_narrow ? 1 : tempos[world_draw(0, LEN(tempos))];

	p->election_ms = 500 * tempo;
	snprintf(p->election_min, sizeof p->election_min, "%ums",
		 (unsigned)p->election_ms);
	snprintf(p->election_max, sizeof p->election_max, "%ums",
		 (unsigned)p->election_ms * 2);
	snprintf(p->heartbeat, sizeof p->heartbeat, "%ums",
		 (unsigned)(100 * tempo));
	p->delay_us = world_draw(100, world_chance(1, 4) ? 100000 : 5000);
	p->think_us = world_draw(5000, world_chance(1, 5) ? 20000 : 1000000);
	p->think_us *= tempo;
	p->fault_every_us = world_draw(100000, 5000000) * tempo;
}

static void
plan_sizes(struct plan *p)
{
	static const unsigned payloads[] = {1, 1, 2, 5, 50, 4096};

	p->segment_bytes = UINT64_C(16384) << world_draw(0, 4);
	snprintf(p->snapshot_logs, sizeof p->snapshot_logs, "%u",
		 (unsigned)world_draw(20, 400));
	snprintf(p->trailing, sizeof p->trailing, "%u",
		 (unsigned)world_draw(0, 100));
	snprintf(p->snapshot_bytes, sizeof p->snapshot_bytes, "%" PRIu64,
		 p->segment_bytes / 4);
	snprintf(p->trailing_bytes, sizeof p->trailing_bytes, "%" PRIu64,
		 p->segment_bytes / 16);
	snprintf(p->payload, sizeof p->payload, "%u",
		 payloads[world_draw(0, LEN(payloads))]);
	snprintf(p->inflight, sizeof p->inflight, "%u",
		 (unsigned)world_draw(1, 9));
}

static void
plan_faults(struct plan *p)
{
	/* Seeds with few kinds go deeper into each. */
	unsigned of = (unsigned)world_draw(1, 5);
	enum group without =
		(enum group)world_draw(GROUP_ANY, GROUP_DAMAGE + 1);
	size_t i;

	for (i = 0; i < FAULT_COUNT; i++) {
		unsigned most = kinds[i].strike ? 10 : kinds[i].rate_most;

		if ((without && kinds[i].group == without) ||
		    kinds[i].group == GROUP_PLANNED)
			continue;
		if (kinds[i].group == GROUP_DAMAGE)
			most *= 5;
		if (most && !world_chance(1, of + 1))
			p->weights[i] = (unsigned)world_draw(1, most + 1);
	}
	p->weights[FAULT_PAUSE]++; /* There is always something. */
}

/* The first member loses its directory, while others are down. */
static void
plan_growth(struct plan *p)
{
	p->grows = true;
	p->weights[FAULT_WIPE] = CHURN / 2;
	p->weights[FAULT_KILL_ALL] = CHURN / 4;
}

/* Members come and go all the time, and lose their directories. */
static void
plan_churn(struct plan *p)
{
	size_t i;

	for (i = 0; i < FAULT_COUNT; i++) {
		if (kinds[i].group == GROUP_MEMBERS)
			p->weights[i] = CHURN;
	}
	p->weights[FAULT_WIPE] = p->weights[FAULT_TRANSFER] = CHURN / 2;
}

/* Throttled volumes, cards: of one member or of all. */
static void
plan_slow_disks(struct plan *p)
{
	p->slow_us = world_draw(100000, 3000001);
	p->slow_host = world_chance(1, 2) ? 0 : world_draw(1, p->hosts + 1);
	/* With an entry a message, or so little a batch as small segments
	 * allow, none of them would ever catch up. */
	p->segment_bytes = UINT64_C(1) << 20;
	snprintf(p->payload, sizeof p->payload, "4096");
	snprintf(p->inflight, sizeof p->inflight, "8");
}

/* Three of 13 seeds. */
static bool
forgets(uint64_t seed)
{
	return seed % 13 == 0 || seed % 13 == 9 || seed % 13 == 10;
}

/* A quarter. */
static bool
rots(const struct world *w)
{
	uint64_t one = w->seed % 23, other = w->seed % 19;

	return !w->plan.terms_run_out && !w->plan.tells_story &&
	       (one == 3 || one == 8 || one == 12 || one == 20 || other == 6 ||
		other == 11);
}

/* One of 11. */
static bool
forges(uint64_t seed)
{
	return seed % 11 == 10;
}

/* A fifth of the rest. */
static bool
has_keys(const struct world *w)
{
	uint64_t rest = w->seed % 20;

	return !w->plan.terms_run_out && !w->plan.tells_story &&
	       (rest == 0 || rest == 3 || rest == 8 || rest == 19);
}

/* Their leases rely on clocks that do not leap. */
static void
plan_keys(struct plan *p)
{
	p->keepers = (size_t)world_draw(2, KEEPERS_MOST + 1);
	p->listeners++;
	p->weights[FAULT_CLOCK_JUMP] = 0;
}

/* By requests, and a third of them also by the setting. */
static void
plan_forgetting(struct plan *p)
{
	p->forgets = true;
	p->weights[FAULT_FORGET] = FORGET;
	if (world_chance(1, 3))
		snprintf(p->keep, sizeof p->keep, "%" PRIu64 "ms",
			 world_draw(KEEP_LEAST_MS, KEEP_MOST_MS));
}

/* A rule with a size, in place of an age. In half of these seeds the operator
 * forgets nothing, so that the judge knows what each entry was forgotten for.
 */
static void
plan_size(struct plan *p)
{
	p->keep[0] = '\0';
	p->keep_bytes = world_draw(KEEP_LEAST_BYTES, KEEP_MOST_BYTES);
	if (world_chance(1, 2))
		p->weights[FAULT_FORGET] = 0;
	else
		p->has_group = true;
}

/* Two of 17 seeds. Some of them also forget. */
static void
plan_erasing(struct plan *p)
{
	p->erases = true;
	p->weights[FAULT_ERASE] = ERASE;
	if (!p->forgets && world_chance(1, 3))
		plan_forgetting(p);
}

/* Four of 29. */
static bool
has_machines(const struct world *w)
{
	uint64_t rest = w->seed % 29;

	return !w->plan.terms_run_out && !w->plan.tells_story &&
	       !w->plan.erases && !w->plan.weights[FAULT_FORGED] &&
	       (rest == 2 || rest == 3 || rest == 6 || rest == 7);
}

/* They matter when entries are forgotten. */
static void
plan_machines(struct plan *p)
{
	p->has_machines = true;
	if (!p->forgets)
		plan_forgetting(p);
	p->weights[FAULT_FORGET] *= 3;
}

/* What is beside it matters: keys, and what is forgotten or erased. */
static void
plan_rot(struct plan *p)
{
	p->rots = true;
	if (!p->grows && world_chance(1, 8)) {
		p->hosts = 1;
		snprintf(p->trailing, sizeof p->trailing, "1000");
	}
	p->scrub_ms = world_draw(1, SCRUB_MOST + 1) * p->election_ms;
	if (!p->forgets && world_chance(1, 2))
		plan_forgetting(p);
	if (!p->erases && world_chance(1, 4))
		plan_erasing(p);
	if (!p->keepers && world_chance(1, 2))
		plan_keys(p);
}

/* Other damage would leave no occasion for it. */
static void
plan_spoiling(struct plan *p, enum fault kind)
{
	size_t i;

	for (i = 0; i < FAULT_COUNT; i++) {
		if (kinds[i].group == GROUP_DAMAGE)
			p->weights[i] /= 10;
	}
	p->weights[kind] = SPOIL;
}

void
faults_plan(struct world *w, bool has_witness)
{
	const bool is_narrow = w->seed % NARROW_EVERY == 16;
	struct plan *p = &w->plan;

	p->hosts = world_chance(1, 2) ? 3 : world_chance(1, 8) ? 1 : 5;
	p->clients = (size_t)world_draw(1, 9);
	p->listeners = (size_t)world_draw(0, 3);
	plan_times(p, is_narrow);
	plan_sizes(p);
	plan_faults(p);
	/* Drawn for these alone, so that others stay what they were. */
	if (w->seed % CHURN_EVERY == 4)
		plan_churn(p);
	if (w->seed % CHURN_EVERY == 6 && p->hosts > 1)
		plan_growth(p);
	if (is_narrow) {
		narrow_plan(w, has_witness);
		return;
	}
	terms_plan(w);
	story_plan(w);
	if (w->seed % SLOW_EVERY == 6)
		plan_slow_disks(p);
	if (forgets(w->seed))
		plan_forgetting(p);
	if (w->seed % 17 == 9 || w->seed % 17 == 11)
		plan_erasing(p);
	if (has_keys(w))
		plan_keys(p);
	if (forges(w->seed) && p->hosts > 1)
		p->weights[FAULT_FORGED] = FORGED;
	if (rots(w))
		plan_rot(p);
	if (has_machines(w))
		plan_machines(p);
	p->rots_states = p->rots && p->has_machines && w->seed % 2 == 1;
	/* The checks of erased data do not look into copies. */
	p->has_rule = p->keepers && p->forgets && !p->erases &&
		      w->seed % 9 == (has_witness ? 2 : 0);
	if (p->keepers && p->forgets && !p->erases && !p->has_rule &&
	    w->seed / 9 % 3 == 0)
		plan_size(p);
	if (has_witness)
		witness_plan(w);
	if (w->seed % SPOIL_EVERY == 1)
		plan_spoiling(p, FAULT_SPOILED_APART);
	if (w->seed % SPOIL_EVERY == 5)
		plan_spoiling(p, FAULT_SPOILED_LAST);
}

/* ---- striking ---- */

static void
strike(void *arg)
{
	struct world *w = world_now();
	unsigned sum = 0;
	uint64_t dice;
	size_t i;

	(void)arg;
	if (w->calm)
		return;
	for (i = 0; i < FAULT_COUNT; i++)
		sum += kinds[i].strike ? w->plan.weights[i] : 0;
	dice = world_draw(0, sum);
	for (i = 0; !kinds[i].strike || dice >= w->plan.weights[i]; i++)
		dice -= kinds[i].strike ? w->plan.weights[i] : 0;
	world_say(nullptr, "fault: %s", kinds[i].name);
	kinds[i].strike();
	world_after(world_draw(1, 2 * w->plan.fault_every_us), nullptr, strike,
		    nullptr, nullptr);
}

void
faults_begin(struct world *w)
{
	world_after(w->plan.fault_every_us, nullptr, strike, nullptr, nullptr);
	rot_begin();
}

void
faults_heal(struct world *w)
{
	size_t i;

	network_mend();
	witness_heal(w);
	for (i = 0; i < w->plan.hosts; i++) {
		strike_heal_disk(&w->hosts[i]);
		w->hosts[i].kill_calls = 0;
	}
	world_say(nullptr, "no more faults");
	care_find_damage();
	operator_restore();
}
