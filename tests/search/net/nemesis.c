/* nemesis.c - all that befalls a cluster; here, processes, disks and clocks,
 * and what operators do. */

#include "nemesis.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "leaders.h"
#include "loss.h"
#include "storm.h"
#include "strike.h"

/* So long a trace may lag behind a reply. */
#define TRACE_MS 2000

/* ---- processes ---- */

static void
kill_victims(struct strike *s)
{
	size_t i;

	for (i = 0; i < s->victim_count; i++)
		member_kill(s->cluster, strike_victim(s, i), SIGKILL);
}

static void
start_victims(struct strike *s)
{
	size_t i;

	for (i = 0; i < s->victim_count; i++)
		member_start(s->cluster, strike_victim(s, i));
}

static void
kill_one(struct strike *s)
{
	strike_any(s);
	kill_victims(s);
}

static void
kill_leader(struct strike *s)
{
	strike_leader(s);
	kill_victims(s);
}

static void
kill_majority(struct strike *s)
{
	strike_all(s);
	s->victim_count = s->victim_count / 2 + 1;
	kill_victims(s);
}

static void
kill_all(struct strike *s)
{
	strike_all(s);
	kill_victims(s);
}

static void
stop_leader(struct strike *s)
{
	strike_leader(s);
	member_kill(s->cluster, strike_victim(s, 0), SIGTERM);
}

/* Down for a moment, up for a moment. */
static void
crash_on(struct strike *s)
{
	if (s->step % 2 == 0)
		start_victims(s);
	else
		kill_victims(s);
}

/* One member after the other, whoever it is. */
static void
roll_on(struct strike *s)
{
	size_t all;

	start_victims(s);
	if (s->step % 3 != 0)
		return;
	strike_leader_first(s);
	all = s->victim_count;
	s->victims[0] = s->victims[s->step / 3 % all];
	s->victim_count = 1;
	kill_victims(s);
}

static void
pause_victims(struct strike *s)
{
	size_t i;

	for (i = 0; i < s->victim_count; i++)
		member_pause(s->cluster, strike_victim(s, i));
}

static void
resume_victims(struct strike *s)
{
	size_t i;

	for (i = 0; i < s->victim_count; i++)
		member_resume(s->cluster, strike_victim(s, i));
}

static void
pause_one(struct strike *s)
{
	strike_any(s);
	pause_victims(s);
}

static void
pause_leader(struct strike *s)
{
	strike_leader(s);
	pause_victims(s);
}

static void
pause_all(struct strike *s)
{
	strike_all(s);
	pause_victims(s);
}

/* ---- disks ---- */

static void
fill_disk(struct strike *s)
{
	strike_leader_or_any(s);
	member_fill_disk(s->cluster, strike_victim(s, 0));
}

static void
free_disk(struct strike *s)
{
	member_free_disk(s->cluster, strike_victim(s, 0));
}

static void
slow_disk(struct strike *s)
{
	char fault[48];

	snprintf(fault, sizeof fault, "delay_enter=%" PRIu64,
		 strike_draw(s, 5000, 400000));
	strike_leader_or_any(s);
	member_break_disk(s->cluster, strike_victim(s, 0), fault, false);
}

static void
mend_disk(struct strike *s)
{
	member_mend_disk(s->cluster, strike_victim(s, 0));
}

static void
failing_disk(struct strike *s)
{
	char fault[48];

	snprintf(fault, sizeof fault, "error=EIO:when=%" PRIu64,
		 strike_draw(s, 1, 20));
	strike_leader_or_any(s);
	member_break_disk(s->cluster, strike_victim(s, 0), fault, true);
}

static void
replace_disk(struct strike *s)
{
	mend_disk(s);
	start_victims(s);
}

/* ---- clocks ---- */

static void
set_clocks(struct strike *s)
{
	static const int64_t steps[] = {-315360000, -3600, -7,
					7,          3600,  315360000};
	size_t i;

	strike_all(s);
	for (i = 0; i < s->victim_count; i++)
		member_set_clock(s->cluster, strike_victim(s, i),
				 steps[strike_draw(s, 0, LEN(steps))]);
}

static void
mend_clocks(struct strike *s)
{
	size_t i;

	for (i = 0; i < s->victim_count; i++)
		member_set_clock(s->cluster, strike_victim(s, i), 0);
}

/* ---- what operators do ---- */

/* After a success the victim leads, and in no term that was over before. */
static void
transfer(struct strike *s)
{
	struct cluster *c = s->cluster;
	rk_id from, leader, to;
	struct rk_error err;
	uint64_t begun_ms;
	rk_term before;

	if (s->step % 3 != 0)
		return;
	strike_all(s);
	to = s->victims[0];
	before = leaders_last(c, 0);
	if (rk_client_transfer(c->quick, to, false, &from, &leader, &err))
		return;
	cluster_note(c, "%" PRIu64 " leads after %" PRIu64, leader, from);
	begun_ms = clock_now_ms();
	while (leader != to || leaders_last(c, to) < before) {
		if (cluster_is_late(begun_ms, TRACE_MS)) {
			cluster_fail(
				c,
				"transfer: it succeeds, but member %" PRIu64
				" does not lead in term %" PRIu64 " or later",
				to, before);
			return;
		}
		nap_ms(AGAIN_MS);
	}
}

static void
take_snapshot(struct strike *s)
{
	strike_all(s);
	member_take_snapshot(s->cluster, strike_victim(s, 0));
}

/* A spare one comes in with an empty directory, under an id that may have been
 * a member's before; the victim is to go. */
static void
replace_begin(struct strike *s)
{
	struct member *spare = cluster_spare(s->cluster);

	strike_leader_or_any(s);
	if (spare == nullptr) {
		s->victim_count = 0;
		return;
	}
	s->victims[1] = spare->id;
	member_join(s->cluster, spare, s->victims[0]);
}

/* Once the new one has its vote, the old one goes; if not now, then after
 * healing. */
static void
replace_on(struct strike *s)
{
	if (s->victim_count > 0 && s->step % 4 == 0 &&
	    cluster_is_voter(s->cluster, s->victims[1]) &&
	    member_remove(s->cluster, strike_victim(s, 0), false))
		s->victim_count = 0;
}

static void
replace_end(struct strike *s)
{
	if (s->victim_count > 0)
		strike_victim(s, 0)->is_in = false;
}

/* The member comes back with an empty directory and its old name, and must not
 * be heard; so it goes, and another one comes. One at a time, and not while the
 * members change: who loses two disks may have lost a quorum. */
static void
lose_disk(struct strike *s)
{
	strike_leader_or_any(s);
	if (cluster_spare(s->cluster) == nullptr ||
	    !cluster_is_settled(s->cluster)) {
		s->victim_count = 0;
		return;
	}
	member_kill(s->cluster, strike_victim(s, 0), SIGKILL);
	member_wipe(s->cluster, strike_victim(s, 0));
	strike_victim(s, 0)->is_blank = true;
	member_start(s->cluster, strike_victim(s, 0));
}

static void
make_good(struct strike *s)
{
	struct member *spare = cluster_spare(s->cluster);

	if (s->victim_count == 0)
		return;
	member_kill(s->cluster, strike_victim(s, 0), SIGKILL);
	strike_victim(s, 0)->is_in = false;
	/* If that is not possible now, it is after healing. */
	(void)member_remove(s->cluster, strike_victim(s, 0), true);
	if (spare != nullptr)
		member_join(s->cluster, spare, s->victims[0]);
}

static void
nothing(struct strike *s)
{
	(void)s;
}

static const struct nemesis nemeses[] = {
	{"kill-one", 3, kill_one, nullptr, start_victims, false},
	{"kill-leader", 3, kill_leader, nullptr, start_victims, true},
	{"kill-majority", 3, kill_majority, nullptr, start_victims, false},
	{"kill-all", 3, kill_all, nullptr, start_victims, false},
	{"stop-leader", 3, stop_leader, nullptr, start_victims, true},
	{"crash-loop", 3, kill_one, crash_on, start_victims, false},
	{"rolling-crash", 3, kill_leader, roll_on, start_victims, false},
	{"pause-one", 3, pause_one, nullptr, resume_victims, false},
	{"pause-leader", 3, pause_leader, nullptr, resume_victims, true},
	{"pause-all", 3, pause_all, nullptr, resume_victims, false},
	{"halves", 3, storm_halves, nullptr, storm_mend, false},
	{"isolated-leader", 3, storm_isolate_leader, nullptr, storm_mend, true},
	{"deaf-leader", 3, storm_deafen, nullptr, storm_mend, false},
	{"mute-leader", 3, storm_mute, nullptr, storm_mend, false},
	{"bridge", 3, storm_bridge, nullptr, storm_mend, false},
	{"ring", 5, storm_ring, nullptr, storm_mend, false},
	{"flapping", 3, storm_isolate_leader, storm_flap, storm_mend, false},
	{"refused", 3, storm_refuse, nullptr, storm_mend, false},
	{"black-out", 3, storm_black_out, nullptr, storm_mend, false},
	{"loss", 3, storm_lose, nullptr, storm_mend, false},
	{"unplugged", 3, storm_unplug, nullptr, storm_plug, false},
	{"slow-network", 3, storm_slow_down, nullptr, storm_speed_up, false},
	{"full-disk", 3, fill_disk, nullptr, free_disk, false},
	{"slow-disk", 3, slow_disk, nullptr, mend_disk, false},
	{"failing-disk", 3, failing_disk, nullptr, replace_disk, false},
	{"clocks", 3, set_clocks, nullptr, mend_clocks, false},
	{"transfer", 3, transfer, transfer, nothing, false},
	{"snapshot", 3, take_snapshot, take_snapshot, nothing, false},
	{"lost-disk", 3, lose_disk, nullptr, make_good, false},
	{"replace", 3, replace_begin, replace_on, replace_end, false},
	{"forget", 3, loss_forget, loss_forget, nothing, false},
	{"erase", 3, loss_erase, loss_erase, nothing, false},
	{"rot", 3, loss_rot, loss_rot, nothing, false},
};

const struct nemesis *
nemesis_at(size_t i)
{
	return i < LEN(nemeses) ? &nemeses[i] : nullptr;
}

size_t
nemesis_count(void)
{
	return LEN(nemeses);
}

const struct nemesis *
nemesis_find(const char *name)
{
	size_t i;

	for (i = 0; i < LEN(nemeses); i++) {
		if (strcmp(nemeses[i].name, name) == 0)
			return &nemeses[i];
	}
	return nullptr;
}
