/* strike_network.c - partitions of all shapes, and lines that fail. */

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "faults.h"
#include "network.h"

/* Splits in quick succession, or turns of a flapping link. */
#define STORM_MOST 20

static void
mend(void *arg)
{
	(void)arg;
	network_mend();
}

static void
mend_later(void)
{
	world_after(faults_while_us(2, 80), nullptr, mend, nullptr, nullptr);
}

static size_t
ends(void)
{
	return world_now()->plan.hosts + 1;
}

static void
cut_off(size_t one, bool in, bool out)
{
	size_t i;

	for (i = 1; i < ends(); i++) {
		network_cut(i, one, in && i != one);
		network_cut(one, i, out && i != one);
	}
}

void
strike_cut_off(const struct host *h)
{
	cut_off((size_t)h->id, true, true);
}

void
strike_isolate(void)
{
	fault_count(FAULT_ISOLATE);
	cut_off((size_t)faults_any()->id, true, true);
	mend_later();
}

void
strike_deaf(void)
{
	fault_count(FAULT_DEAF);
	cut_off((size_t)faults_any()->id, true, false);
	mend_later();
}

void
strike_mute(void)
{
	fault_count(FAULT_MUTE);
	cut_off((size_t)faults_any()->id, false, true);
	mend_later();
}

void
strike_isolate_leader(void)
{
	const struct host *h = faults_leader();

	if (!h)
		return;
	fault_count(FAULT_ISOLATE_LEADER);
	cut_off((size_t)h->id, true, true);
	mend_later();
}

/* ---- sides ---- */

/* Each is on one of two sides; `bridge` (0: none) is on both. */
static void
split(uint64_t sides, size_t bridge)
{
	size_t i, j;

	for (i = 1; i < ends(); i++) {
		for (j = 1; j < ends(); j++)
			network_cut(i, j,
				    i != bridge && j != bridge &&
					    ((sides >> i ^ sides >> j) & 1));
	}
}

static uint64_t
any_sides(void)
{
	return world_draw(0, UINT64_C(1) << ends());
}

void
strike_split(void)
{
	fault_count(FAULT_SPLIT);
	split(any_sides(), 0);
	mend_later();
}

void
strike_bridge(void)
{
	size_t bridge = (size_t)faults_any()->id;

	fault_count(FAULT_BRIDGE);
	split(any_sides(), bridge);
	mend_later();
}

/* Each hears its two neighbours alone. */
void
strike_ring(void)
{
	size_t count = world_now()->plan.hosts;
	size_t i, j, apart;

	if (count < 4)
		return;
	fault_count(FAULT_RING);
	for (i = 1; i < ends(); i++) {
		for (j = 1; j < ends(); j++) {
			apart = (i + count - j) % count;
			network_cut(i, j, apart > 1 && apart < count - 1);
		}
	}
	mend_later();
}

void
strike_cut_links(void)
{
	size_t i, j;

	fault_count(FAULT_CUT_LINKS);
	for (i = 1; i < ends(); i++) {
		for (j = 1; j < ends(); j++)
			network_cut(i, j, world_chance(1, 4));
	}
	mend_later();
}

/* The clients' network is another one. */
void
strike_cut_clients(void)
{
	bool in = world_chance(1, 2);
	bool out = !in || world_chance(1, 2);
	size_t i;

	fault_count(FAULT_CUT_CLIENTS);
	for (i = 1; i < ends(); i++) {
		network_cut(0, i, in && world_chance(1, 2));
		network_cut(i, 0, out && world_chance(1, 2));
	}
	mend_later();
}

/* ---- quick successions ---- */

struct storm {
	size_t from;
	size_t to;
	uint64_t left;
};

static struct storm *
storm_new(void)
{
	struct storm *s = calloc(1, sizeof *s);

	assert(s);
	s->left = world_draw(3, STORM_MOST);
	return s;
}

static bool
is_over(struct storm *s)
{
	if (!world_now()->calm && s->left-- > 0)
		return false;
	network_mend();
	free(s);
	return true;
}

/* The leader is left with few or none, so that it appends what no majority
 * has; the others elect another one, whose turn is next; and now and then the
 * machine that has just been left alone dies (thesis, figure 3.7). */
static void
storm_elections(void *arg)
{
	struct storm *s = arg;
	struct host *h = faults_leader();
	uint64_t sides;

	if (is_over(s))
		return;
	if (h) {
		sides = UINT64_C(1) << h->id;
		if (world_chance(2, 3))
			sides |= UINT64_C(1) << faults_any()->id;
		split(sides, 0);
		if (world_chance(1, 2)) {
			h->kill_calls = world_draw(1, 40);
			h->kill_is_power_cut = world_chance(1, 4);
		}
	} else if (world_chance(1, 2)) {
		split(any_sides(), 0);
	} else {
		network_mend();
	}
	world_after(faults_while_us(1, 25), nullptr, storm_elections, free, s);
}

void
strike_election_storm(void)
{
	fault_count(FAULT_ELECTION_STORM);
	world_after(0, nullptr, storm_elections, free, storm_new());
}

static void
flap(void *arg)
{
	struct storm *s = arg;

	if (is_over(s))
		return;
	network_cut(s->from, s->to, s->left & 1);
	network_cut(s->to, s->from, s->left & 1);
	world_after(faults_while_us(1, 15), nullptr, flap, free, s);
}

void
strike_flapping_link(void)
{
	struct storm *s = storm_new();

	s->from = (size_t)faults_any()->id;
	s->to = (size_t)faults_any()->id;
	fault_count(FAULT_FLAPPING_LINK);
	world_after(0, nullptr, flap, free, s);
}

/* ---- slow lines ---- */

static void
clog_all(size_t one, uint64_t us)
{
	size_t i;

	for (i = 0; i < ends(); i++) {
		network_clog(i, one, us);
		network_clog(one, i, us);
	}
}

void
strike_clog(void)
{
	size_t from = (size_t)faults_any()->id;
	size_t to = (size_t)faults_any()->id;

	fault_count(FAULT_CLOG);
	network_clog(from, to, faults_while_us(1, 50));
	mend_later();
}

void
strike_clog_member(void)
{
	size_t one = (size_t)faults_any()->id;

	fault_count(FAULT_CLOG_MEMBER);
	clog_all(one, faults_while_us(1, 30));
	mend_later();
}

static void
unclog(void *arg)
{
	clog_all((size_t)(uintptr_t)arg, 0);
}

/* Clogged one after the other, and freed in another order. */
void
strike_swizzle(void)
{
	uint64_t us = faults_while_us(1, 40);
	uint64_t until;
	size_t i;

	fault_count(FAULT_SWIZZLE);
	for (i = 1; i < ends(); i++) {
		if (world_chance(1, 2))
			continue;
		clog_all(i, us);
		until = faults_while_us(1, 60);
		world_after(until, nullptr, unclog, nullptr,
			    (void *)(uintptr_t)i);
	}
}

/* ---- connections ---- */

/* Closed by somebody on the way. */
void
strike_reset(void)
{
	struct host *h = faults_any();
	rk_id from = faults_any()->id;

	fault_count(FAULT_RESET);
	network_reset((size_t)from, (size_t)h->id);
	in_say_gone(h, from);
}

/* Of what is on its way nothing arrives, and nobody hears of it; what is
 * sent from now on does. */
void
strike_half_open(void)
{
	size_t from = (size_t)faults_any()->id;
	size_t to = (size_t)faults_any()->id;

	fault_count(FAULT_HALF_OPEN);
	network_drop(from, to);
	if (world_chance(1, 2))
		network_drop(to, from);
}
