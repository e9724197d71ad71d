/* strike_process.c - ends, pauses and clocks of members. */

#include "faults.h"

#include <assert.h>
#include <stdlib.h>

/* Ends of one that cannot keep up. */
#define STORM_MOST 12

void
strike_kill(void)
{
	struct host *h = faults_any();

	if (!h->node)
		return;
	fault_count(FAULT_KILL);
	host_kill(h, false);
}

void
strike_power_cut(void)
{
	struct host *h = faults_any();

	if (!h->node)
		return;
	fault_count(FAULT_POWER_CUT);
	host_kill(h, true);
}

/* In one of the next system calls, wherever that is; counted there. */
static void
kill_in_call(bool is_power_cut)
{
	struct host *h = faults_any();

	h->kill_calls = world_draw(1, 60);
	h->kill_is_power_cut = is_power_cut;
}

void
strike_kill_in_call(void)
{
	kill_in_call(false);
}

void
strike_power_cut_in_call(void)
{
	kill_in_call(true);
}

static void
kill_all(bool power_cut)
{
	struct world *w = world_now();
	size_t i;

	fault_count(power_cut ? FAULT_POWER_CUT_ALL : FAULT_KILL_ALL);
	for (i = 0; i < w->plan.hosts; i++) {
		if (w->hosts[i].node || w->hosts[i].repairing)
			host_kill(&w->hosts[i], power_cut);
	}
}

void
strike_kill_all(void)
{
	kill_all(false);
}

void
strike_power_cut_all(void)
{
	kill_all(true);
}

/* Shortly after it began to lead, or to send an entry. */
void
strike_kill_leader(void)
{
	struct host *h = faults_leader();

	if (!h)
		return;
	fault_count(FAULT_KILL_LEADER);
	if (world_chance(1, 2)) {
		host_kill(h, world_chance(1, 2));
		return;
	}
	h->kill_calls = world_draw(1, 8);
	h->kill_is_power_cut = world_chance(1, 2);
}

/* ---- as an operator does it ---- */

void
strike_stop(void)
{
	struct host *h = faults_any();

	if (!h->node)
		return;
	fault_count(FAULT_STOP);
	host_stop(h);
}

static void
stop_next(void *host)
{
	struct world *w = world_now();
	struct host *h = host;

	if (w->calm)
		return;
	if (h->node)
		host_stop(h);
	if (h->id < w->plan.hosts)
		world_after(faults_while_us(5, 40), nullptr, stop_next, nullptr,
			    h + 1);
}

void
strike_rolling_stop(void)
{
	fault_count(FAULT_ROLLING_STOP);
	stop_next(&world_now()->hosts[0]);
}

/* ---- one that ends again and again ---- */

struct storm {
	struct host *host;
	uint64_t left;
};

static void
storm_on(void *arg)
{
	struct storm *s = arg;

	if (!world_now()->calm && s->host->node)
		host_kill(s->host, world_chance(1, 3));
	if (world_now()->calm || s->left-- == 0) {
		free(s);
		return;
	}
	world_after(world_draw(50000, 500000), nullptr, storm_on, free, s);
}

void
strike_restart_storm(void)
{
	struct storm *s = malloc(sizeof *s);

	assert(s);
	fault_count(FAULT_RESTART_STORM);
	s->host = faults_any();
	s->left = world_draw(3, STORM_MOST);
	world_after(0, nullptr, storm_on, free, s);
}

/* ---- pauses ---- */

static void
pause_for(struct host *h, uint64_t us, enum fault kind)
{
	if (!h || !h->node)
		return;
	fault_count(kind);
	host_pause(h, us);
}

void
strike_pause(void)
{
	struct host *h = faults_any();

	/* Draws stand in statements of their own: compilers differ in the
	 * order in which they evaluate. */
	pause_for(h, faults_while_us(1, 10), FAULT_PAUSE);
}

void
strike_long_pause(void)
{
	struct host *h = faults_any();

	pause_for(h, faults_while_us(20, 200), FAULT_LONG_PAUSE);
}

void
strike_pause_leader(void)
{
	pause_for(faults_leader(), faults_while_us(5, 60), FAULT_PAUSE_LEADER);
}

/* A virtual machine: its clock stands still, too. */
void
strike_suspend(void)
{
	struct host *h = faults_any();
	uint64_t us = faults_while_us(1, 60);

	if (!h->node || h->paused_us > world_now()->now_us)
		return;
	fault_count(FAULT_SUSPEND);
	host_pause(h, us);
	h->clock_us -= us * h->clock_percent / 100;
}

/* ---- clocks ---- */

void
strike_wall_clock(void)
{
	struct host *h = faults_any();

	fault_count(FAULT_WALL_CLOCK);
	h->wall_ms = world_draw(0, UINT64_C(10) * 365 * 86400 * 1000);
}

/* It goes on as though much time had passed. */
void
strike_clock_jump(void)
{
	struct host *h = faults_any();

	fault_count(FAULT_CLOCK_JUMP);
	h->clock_us += faults_while_us(1, 100);
}

void
strike_clock_drift(void)
{
	struct host *h = faults_any();

	fault_count(FAULT_CLOCK_DRIFT);
	/* No step by the change of the rate. */
	h->clock_us = host_clock_us(h) - world_now()->now_us;
	h->clock_from_us = world_now()->now_us;
	h->clock_percent = world_draw(80, 121);
}
