/* host.c - one member's life: started, run, paused, killed, started again. */

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "care.h"
#include "check.h"
#include "core/configuration.h"
#include "faults.h"
#include "machines.h"
#include "member/cluster/peers.h"
#include "member/repair/repair.h"
#include "member/repair/repair_parts.h"
#include "member/server/server.h"
#include "network.h"
#include "places.h"
#include "platter.h"
#include "world.h"

/* About how long a repair waits before its operator reads the status. */
#define ADVICE_PASSES 1000

/* The reactor needs this long for a pass, at least. */
#define PASS_US 20

/* No work of a simulated member takes so many passes without a wait. */
#define RESTLESS_MOST 2000

/* How long it takes until somebody starts it again. */
#define RESTART_MOST_US 3000000

static void
set(struct rk_settings *s, const char *name, const char *value)
{
	struct rk_error err;

	if (rk_settings_set(s, name, value, "the plan", &err))
		world_fail("%s", err.text);
}

void
host_set(struct host *h, const char *name, const char *value)
{
	set(h->settings, name, value);
}

static void
set_all(struct rk_settings *s, const struct plan *p)
{
	char scrub[32], wait[32], rule[64];

	set(s, "election-timeout-min", p->election_min);
	set(s, "election-timeout-max", p->election_max);
	set(s, "heartbeat-interval", p->heartbeat);
	set(s, "snapshot-logs-since-last", p->snapshot_logs);
	set(s, "trailing-entries", p->trailing);
	set(s, "snapshot-bytes-since-last", p->snapshot_bytes);
	set(s, "trailing-bytes", p->trailing_bytes);
	set(s, "max-payload-entries", p->payload);
	set(s, "max-inflight-requests", p->inflight);
	set(s, "snapshot-max-chunk-size", "4096");
	set(s, "compression", p->compresses ? "on" : "off");
	snprintf(wait, sizeof wait, "%" PRIu64 "ms",
		 SIM_TORN_WAIT * p->election_ms);
	set(s, "torn-wait", wait);
	if (p->keep[0])
		set(s, "keep", p->keep);
	if (p->has_rule)
		set(s, "keep", SIM_KEPT_TREE "*=forever");
	/* With an age, forgotten data leave the files at once. */
	if (p->has_rule && p->keep[0])
		set(s, "keep", "a=5s");
	if (p->keep_bytes) {
		snprintf(rule, sizeof rule,
			 SIM_KEPT_TREE "*=forever,%" PRIu64 "B", p->keep_bytes);
		set(s, "keep", rule);
	}
	if (p->rots) {
		snprintf(scrub, sizeof scrub, "%" PRIu64 "ms", p->scrub_ms);
		set(s, "scrub", scrub);
	}
}

/* What its clock would say if it had not been seen to say more. */
static uint64_t
clock_runs_us(const struct host *h)
{
	uint64_t us = world_now()->now_us - h->clock_from_us;

	return h->clock_us + h->clock_from_us + us * h->clock_percent / 100;
}

uint64_t
host_clock_stands_us(const struct host *h)
{
	uint64_t us = clock_runs_us(h);

	return us < h->clock_seen_us
		       ? (h->clock_seen_us - us) * 100 / h->clock_percent
		       : 0;
}

uint64_t
host_clock_us(struct host *h)
{
	uint64_t us = clock_runs_us(h);

	if (us > h->clock_seen_us)
		h->clock_seen_us = us;
	return h->clock_seen_us;
}

static void
set_witness(struct rk_settings *s, const struct plan *p)
{
	char space[32];

	snprintf(space, sizeof space, "%" PRIu64, p->witness_space);
	set(s, "witness", "yes");
	set(s, "witness-space", space);
}

void
host_init(struct world *w, struct host *h, rk_id id)
{
	h->id = id;
	h->disk = platter_new();
	h->settings = rk_settings_new();
	set_all(h->settings, &w->plan);
	h->is_witness = id == w->plan.witness;
	if (h->is_witness)
		set_witness(h->settings, &w->plan);
	else if (w->plan.has_machines)
		h->machine = machine_new_simulated();
	h->trace = (struct trace){
		.fd = 2, .level = TRACE_DEBUG, .name = "n", .wait_ms = -1};
	h->pass_us = UINT64_MAX;
	h->sync_us = strike_usual_sync_us(h);
	h->clock_us = world_draw(UINT64_C(1000000000), UINT64_C(9000000000));
	h->clock_percent = 100;
	snprintf(h->url, sizeof h->url, "http://127.0.0.1:740%" PRIu64, id);
}

void
host_free(struct host *h)
{
	struct world *w = world_now();

	in_cut_all(h);
	out_drop_all(h);
	w->running = nullptr;
	memory_drop(h);
	platter_free(h->disk);
	rk_settings_free(h->settings);
	free(h->machine);
	free(h->terms_kept);
}

/* ---- an end ---- */

static void
forget(struct host *h)
{
	struct world *w = world_now();
	size_t i;

	for (i = 0; i < w->plan.hosts; i++)
		in_say_gone(&w->hosts[i], h->id);
	if (h->repairing)
		h->is_opening = h->has_repaired = false;
	h->node = h->repairing = nullptr;
	h->life++;
	h->pass_us = UINT64_MAX;
	h->paused_us = 0;
	h->kill_calls = 0;
	h->seen_term = 0;
	h->seen_commit = 0;
	h->seen_applied = 0;
	h->seen_bytes = 0;
	h->seen_snapshot = 0;
	h->seen_erased = 0;
	h->seen_configuration = 0;
	h->seen_leading = false;
	world_now()->deaths++;
}

/* It will not start again before it was replaced. */
static bool
is_refusing(const struct host *h)
{
	return h->care == CARE_REMOVE && !h->is_blank;
}

static void
restart(void *host)
{
	struct host *h = host;

	if (world_now()->now_us < h->boot_us && !world_now()->calm)
		host_start_later(h);
	else if (!h->node && !h->is_out && !h->is_opening && !is_refusing(h))
		host_start(h);
}

void
host_start_later(struct host *h)
{
	struct world *w = world_now();

	world_after(world_draw(1000, w->calm ? 50000 : RESTART_MOST_US),
		    nullptr, restart, nullptr, h);
}

void
host_kill(struct host *h, bool power_cut)
{
	world_say(h, power_cut ? "power cut" : "killed");
	in_cut_all(h);
	out_drop_all(h);
	memory_drop(h);
	if (power_cut)
		platter_power_cut(h->disk);
	else
		platter_close_all(h->disk);
	forget(h);
	host_start_later(h);
}

bool
host_run(struct host *h, void (*work)(void *arg), void *arg)
{
	struct world *w = world_now();

	assert(!w->running);
	w->running = h;
	if (setjmp(w->killed)) {
		w->running = nullptr;
		fault_count(h->kill_is_power_cut ? FAULT_POWER_CUT_IN_CALL
						 : FAULT_KILL_IN_CALL);
		host_kill(h, h->kill_is_power_cut);
		return false;
	}
	work(arg);
	w->running = nullptr;
	return true;
}

/* As raft-node ends: what is held is answered, then all is closed. */
static void
end_orderly(void *host)
{
	struct host *h = host;
	struct node *n = h->node;

	server_stop(n);
	in_run(h);
	h->node = nullptr;
	server_close(n);
}

void
host_stop(struct host *h)
{
	size_t left;

	if (!host_run(h, end_orderly, h))
		return;
	left = memory_drop(h);
	if (left)
		world_fail("member %" PRIu64 " closed, and %zu pieces of "
			   "memory are left",
			   h->id, left);
	platter_close_all(h->disk);
	forget(h);
	host_start_later(h);
}

/* ---- a pass ---- */

void
host_wake(struct host *h, uint64_t after_us)
{
	uint64_t at_us = world_now()->now_us + after_us;

	if (at_us < h->pass_us)
		h->pass_us = at_us;
}

static uint64_t
sooner(uint64_t us, int ms)
{
	return ms >= 0 && (uint64_t)ms * 1000 < us ? (uint64_t)ms * 1000 : us;
}

void
host_pass(void *host)
{
	struct host *h = host;
	struct node *n = h->node;
	uint64_t us;

	h->pass_us = UINT64_MAX;
	if (!n)
		return; /* It is being opened. */
	server_begin(n);
	server_collect(n);
	inbound_run(n->in);
	outbound_run(n->out);
	server_end(n);
	us = sooner(server_timeout_us(n), inbound_timeout_ms(n->in));
	us = sooner(us, outbound_timeout_ms(n->out));
	h->restless = us == 0 ? h->restless + 1 : 0;
	if (h->restless > RESTLESS_MOST)
		world_fail("member %" PRIu64 " spins", h->id);
	host_wake(h, us < PASS_US ? PASS_US : us);
}

static void end_repair(struct host *h);

void
host_after(struct host *h)
{
	if (h->has_repaired)
		end_repair(h);
	if (!h->node)
		return;
	if (h->node->ending.fatal.code)
		host_stop(h);
	else
		checks_host(h);
	if (!h->node)
		return;
	h->owes = h->node->owed.index != 0;
	h->was_alone |= configuration_is_alone(
		&core_configuration(h->node->core)->configuration, h->id);
	machines_look(h);
}

void
host_pause(struct host *h, uint64_t for_us)
{
	h->paused_us = world_now()->now_us + for_us;
}

/* ---- a start ---- */

struct opening {
	struct host *host;
	struct node *node;
	enum rk_code rc;
	struct rk_error err;
};

/* Another one, to ask for the cluster. The command by which a member joined
 * names the first one, and is not always changed when that has lost its disk.
 * In the end it is, if the member asks for that. */
static const char *
somebody(const struct host *h)
{
	struct world *w = world_now();
	size_t at = h->id - 1 + (size_t)world_draw(1, w->plan.hosts);
	const struct host *other = &w->hosts[at % w->plan.hosts];
	size_t i;

	if (!w->plan.grows)
		return other->url;
	if (h->id != 1 && !(w->calm && h->wants_other_join) &&
	    (!h->makings || (!w->calm && world_chance(1, 2))))
		return w->hosts[0].url;
	for (i = 0; i < w->plan.hosts && (other == h || other->is_astray); i++)
		other = &w->hosts[(at + i) % w->plan.hosts];
	return other->url; /* Itself, if nobody can help. */
}

static void
open_node(void *arg)
{
	struct opening *o = arg;
	struct host *h = o->host;
	struct rk_member member = {
		.dir = "/data/raft",
		.id = h->id,
		.cluster = h->joins || world_now()->plan.grows
				   ? nullptr
				   : world_now()->cluster,
		.join = h->joins ? somebody(h) : nullptr,
		.ready_fd = -1,
		.record = world_now()->record ? "" : nullptr,
		.settings = h->settings,
	};
	struct server_start start = {
		.member = &member,
		.trace = &h->trace,
		.event_fd = -1,
		.machine = machine_calls(h->machine),
		.segment_bytes = world_now()->plan.segment_bytes,
		.need = h->need,
	};

	h->need.index = 0;
	o->rc = server_open(&start, &o->node, &o->err);
}

static void
open_door(void *host)
{
	in_open(host);
}

/* Nothing of one that does not run may be left. */
static void
leave_nothing(struct host *h)
{
	size_t left = memory_drop(h);

	platter_close_all(h->disk);
	if (left)
		world_fail("member %" PRIu64 " did not start, and %zu pieces "
			   "of memory are left",
			   h->id, left);
}

/* The only reasons for which a member may refuse to start for good. */
static bool
must_be_replaced(const struct host *h, const struct rk_error *err)
{
	/* Only its lost entries named the others: it was the sole voter, or
	 * the first member. */
	if (strstr(err->hint, "knows of no other voter"))
		return (h->is_damaged && h->was_alone) ||
		       (h->id == 1 && world_now()->plan.grows && !h->kept.base);
	return h->is_damaged &&
	       (care_lacks_both_copies(h) || strstr(err->text, "both copies"));
}

static void
start_failed(struct host *h, bool was_ill, const struct rk_error *err)
{
	world_say(h, "does not start: %s", err->text);
	leave_nothing(h);
	h->wants_other_join |=
		strstr(err->hint, "that one in --join") != nullptr;
	if (h->joins && err->code == RK_REJECTED)
		h->is_refused = true; /* Whomever it asks next time. */
	if (was_ill || platter_is_ill(h->disk) || h->is_blank) {
		host_start_later(h);
		return;
	}
	if (!host_is_hurt(h))
		world_fail("member %" PRIu64 " does not start: %s", h->id,
			   err->text);
	if (!h->is_damaged && world_now()->plan.hosts == 1)
		world_fail("a member alone does not start: %s", err->text);
	if (!h->is_damaged && strstr(err->text, "both copies"))
		world_fail("member %" PRIu64 " has one copy: %s", h->id,
			   err->text);
	if (!must_be_replaced(h, err)) {
		host_start_later(h); /* It may need a snapshot from others. */
		return;
	}
	h->is_damaged = true;
	world_now()->refused++;
	care_replace(h);
}

enum rk_code __real_repair_begin(struct node *n, struct snapshot_header *s,
				 const struct configuration *initial,
				 bool is_torn, struct rk_error *err);
enum rk_code __wrap_repair_begin(struct node *n, struct snapshot_header *s,
				 const struct configuration *initial,
				 bool is_torn, struct rk_error *err);

/* A power cut may destroy the synced note in log.begun. A member whose history
 * is ahead of its log then cannot prove that the log is whole, and must ask. */
static bool
has_lost_note(const struct host *h, const struct rk_error *err)
{
	return platter_is_garbled(h->disk, "/data/raft/log.begun") &&
	       strstr(err->text, "the log ends before the history") != nullptr;
}

/* A repair must not hide that a member wrote its log wrongly. One that was
 * interrupted leaves old and new segments, and is made again. */
enum rk_code
__wrap_repair_begin(struct node *n, struct snapshot_header *s,
		    const struct configuration *initial, bool is_torn,
		    struct rk_error *err)
{
	struct host *h = world_now()->running;

	if (!is_torn && !h->began_repair && !host_is_hurt(h) &&
	    !platter_is_ill(h->disk) && !h->is_blank && !has_lost_note(h, err))
		world_fail("member %" PRIu64 " has a sound disk and a damaged "
			   "log: %s",
			   h->id, err->text);
	h->began_repair = true;
	h->had_damage |= host_is_hurt(h);
	h->intact = places_last_intact(h);
	return __real_repair_begin(n, s, initial, is_torn, err);
}

void __real_torn_give_up(struct node *n, rk_term term);
void __wrap_torn_give_up(struct node *n, rk_term term);

void
__wrap_torn_give_up(struct node *n, rk_term term)
{
	struct host *h = world_now()->running;

	h->waited_ms =
		n->now_ms - (n->repair ? n->repair->asking_ms : n->started_ms);
	h->was_full = platter_faults(h->disk)->is_limited;
	__real_torn_give_up(n, term);
}

/* When all is calm, its operator follows the advice to name another member. */
static void
follow_advice(void *host)
{
	struct host *h = host;

	h->wants_other_join = true;
	if (h->repairing)
		host_kill(h, false);
}

static void
repair_pass(void *host)
{
	struct host *h = host;

	inbound_run(h->repairing->in);
	outbound_run(h->repairing->out);
	h->has_repaired = repair_tick(h->repairing);
	if (!h->has_repaired && world_now()->calm &&
	    strstr(h->repairing->repair->trouble, "in --join") &&
	    world_chance(1, ADVICE_PASSES))
		world_after(0, nullptr, follow_advice, nullptr, h);
	if (!h->has_repaired)
		world_after(world_draw(1, REPAIR_TICK_MS) * 1000, h,
			    repair_pass, nullptr, h);
}

static void
close_node(void *node)
{
	server_close(node);
}

/* As raft-node does, it starts again at once. */
static void
end_repair(struct host *h)
{
	struct node *n = h->repairing;
	struct repair_need need = repair_need(n->repair);
	struct rk_error err = n->ending.fatal;

	if (!host_run(h, close_node, n))
		return;
	h->need = need;
	forget(h);
	if (err.code) {
		start_failed(h, false, &err);
		return;
	}
	world_now()->repaired++;
	leave_nothing(h);
	if (!h->is_out && !is_refusing(h))
		host_start(h);
}

static void
note_cluster(struct host *h)
{
	struct world *w = world_now();
	const char *cluster = h->node->self.cluster;

	if (!w->cluster_id[0])
		memcpy(w->cluster_id, cluster, sizeof w->cluster_id);
	h->is_astray = strcmp(cluster, w->cluster_id) != 0;
	if (h->is_astray)
		world_say(h, "is of another cluster");
}

/* What it found is on its disk. */
static void
note_found(struct host *h)
{
	struct core_status s;
	rk_index i;

	core_status(h->node->core, &s);
	h->kept = (struct kept){.last = s.last.index,
				.base = s.snapshot.last.index,
				.hard_state = s.hard_state};
	h->proven = h->kept;
	h->is_writing = false;
	h->owes = h->node->owed.index != 0;
	if (h->confirmed < h->node->owed.index)
		h->confirmed = h->node->owed.index;
	h->terms_kept = host_terms(h, s.last.index);
	for (i = s.first; i <= s.last.index; i++)
		h->terms_kept[i] = core_term_at(h->node->core, i);
}

void
host_start(struct host *h)
{
	struct opening o = {.host = h};
	/* A start may outlast the faults of its disk, also those that begin
	 * meanwhile. */
	const bool was_ill = platter_is_ill(h->disk);
	const uint64_t illnesses = h->illnesses;
	bool runs;

	h->life++;
	world_say(h, "starts");
	/* It may write over the damage, and then it cannot be seen. */
	h->is_damaged = h->is_damaged || care_is_lost(h);
	h->is_opening = true;
	runs = host_run(h, open_node, &o);
	h->is_opening = false;
	if (!runs)
		return;
	if (o.rc) {
		start_failed(h, was_ill || h->illnesses != illnesses, &o.err);
		return;
	}
	if (o.node->repair) {
		h->repairing = o.node;
		h->is_opening = true;
		if (host_run(h, open_door, h))
			world_after(1000, h, repair_pass, nullptr, h);
		return;
	}
	h->node = o.node;
	note_cluster(h);
	checks_started(h);
	h->is_refused = h->began_repair = false;
	h->intact = h->waited_ms = 0;
	h->is_damaged = h->is_short = h->had_damage = false;
	note_found(h);
	if (host_run(h, open_door, h))
		host_wake(h, 0);
}

void
host_renew(struct host *h)
{
	platter_free(h->disk);
	h->disk = platter_new();
	h->makings++;
	h->is_astray = false;
	h->is_damaged = h->is_short = h->has_holes = false;
	h->newest_snapshot = 0;
	h->is_writing = false;
	h->kept = h->proven = (struct kept){};
	h->confirmed = h->dropped = h->compacted = h->intact = 0;
	h->need.index = 0;
	host_start(h);
}

void
host_put_back(struct host *h, struct platter *disk, const struct kept *kept)
{
	world_say(h, "is put back to entry %" PRIu64, kept->last);
	if (h->node)
		host_kill(h, false);
	platter_free(h->disk);
	h->disk = disk;
	h->intact = 0;
	if (h->confirmed < h->kept.last)
		h->confirmed = h->kept.last;
	h->kept = h->proven = *kept;
	h->is_writing = false;
}

rk_term *
host_terms(struct host *h, rk_index index)
{
	return check_grow(h->terms_kept, &h->terms_cap, (size_t)index,
			  sizeof *h->terms_kept);
}

bool
host_is_hurt(const struct host *h)
{
	return h->care != CARE_NONE || h->is_damaged || h->has_holes ||
	       platter_is_damaged(h->disk);
}
