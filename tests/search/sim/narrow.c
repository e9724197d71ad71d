/* narrow.c - a member whose links to the others stay narrow.
 *
 * It goes through the usual faults and their healing. Then it misses entries
 * that take many request timeouts to send, and must catch up: by appends, by a
 * snapshot, and once more while connections and leaders fail. */

#include <inttypes.h>

#include "check.h"
#include "faults.h"
#include "network.h"
#include "witness.h"

/* Bytes per second: 256 to 512 kbit/s. */
#define RATE_LEAST 32000
#define RATE_MOST  64000

/* What the member misses. One entry alone takes several request timeouts. */
#define ENTRIES     40
#define ENTRY_BYTES 16000 /* At most. */
#define LARGE_BYTES 300000

/* No other client has this number. */
#define CLIENT (CLIENTS_MOST - 1)

/* In election timeouts: for a start, and for an election or an entry. */
#define START_TIMEOUTS 6
#define LEAD_TIMEOUTS  40

#define STRIKES 4

void
narrow_plan(struct world *w, bool has_witness)
{
	struct plan *p = &w->plan;

	p->hosts = 3;
	if (has_witness)
		witness_plan(w);
	p->witness_space = UINT64_C(16) << 20;
	do
		p->narrow_host = world_draw(1, p->hosts + 1);
	while (p->narrow_host == p->witness);
	p->narrow_rate = world_draw(RATE_LEAST, RATE_MOST);
	p->compresses = w->seed % 4 == 3;
	/* The clients need only a part of the link. */
	p->think_us = p->clients * p->election_ms * 500;
}

static uint64_t
after_us(const struct world *w, uint64_t timeouts)
{
	return w->now_us + timeouts * w->plan.election_ms * 1000;
}

static void
pass_time(struct world *w, uint64_t timeouts)
{
	const uint64_t until_us = after_us(w, timeouts);

	while (w->now_us < until_us)
		world_step();
}

static struct host *
find_leader(struct world *w)
{
	const uint64_t until_us = after_us(w, LEAD_TIMEOUTS);

	while (!faults_leader() || faults_leader()->is_witness) {
		world_step();
		if (w->now_us > until_us)
			world_fail("nobody leads beside a narrow link");
	}
	return faults_leader();
}

static void
append(struct world *w, size_t bytes)
{
	struct parcel *p =
		parcel_new(0, (size_t)find_leader(w)->id, OPERATOR, 0);
	const uint64_t until_us = after_us(w, LEAD_TIMEOUTS);
	const uint64_t number = checks_entries();
	struct bytes data = {};

	bytes_printf(&data, "%d.%" PRIu64 " ", CLIENT, number);
	while (data.len < bytes)
		bytes_printf(&data, "%" PRIx64, world_draw(0, UINT64_MAX));
	parcel_set(p, "POST", "/v1/log", "", (struct slice){},
		   (struct slice){data.data, data.len});
	bytes_close(&data);
	checks_sent(CLIENT, number);
	network_send(p);
	while (!check_serial(w->checks, CLIENT, number)->applied) {
		world_step();
		if (w->now_us > until_us)
			world_fail("an entry of %zu bytes is not applied",
				   bytes);
	}
}

/* With the default sizes of requests, and a log that keeps all or nothing. */
static void
restart_all(struct world *w, bool compacts)
{
	struct host *h;

	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (h->node)
			host_stop(h);
		host_set(h, "max-payload-entries", "4096");
		host_set(h, "max-inflight-requests", "8");
		host_set(h, "snapshot-max-chunk-size", "1048576");
		host_set(h, "snapshot-bytes-since-last", "100000");
		host_set(h, "trailing-entries", compacts ? "0" : "1000");
		host_set(h, "trailing-bytes", "16777216");
	}
}

/* Append while `h` is down, and start it. Returns the bytes that it lacks. */
static uint64_t
fall_behind(struct world *w, struct host *h, bool needs_snapshot)
{
	const uint64_t large = world_draw(0, ENTRIES);
	const rk_index had = checks_entries();
	uint64_t i;

	world_say(h, "falls behind on its narrow link");
	h->is_out = true;
	restart_all(w, needs_snapshot);
	pass_time(w, START_TIMEOUTS);
	for (i = 0; i < ENTRIES; i++)
		append(w, i == large ? LARGE_BYTES
				     : (size_t)world_draw(0, ENTRY_BYTES));
	pass_time(w, 1);
	h->is_out = false;
	host_start(h);
	return w->checks->facts[checks_entries()].to - w->checks->facts[had].to;
}

static void
see_it_catch_up(struct world *w, const struct host *h, uint64_t bytes)
{
	const uint64_t until_us = after_us(w, START_TIMEOUTS) +
				  network_narrow_us(bytes + bytes / 4);
	const rk_index last = checks_entries();

	while (h->seen_applied < last && w->now_us <= until_us)
		world_step();
	check_that(CHECK_NARROW_IS_USED, h->seen_applied >= last,
		   "member %" PRIu64 " has %" PRIu64 " of %" PRIu64 " entries",
		   h->id, h->seen_applied, last);
}

static void
catch_up_calmly(struct world *w, struct host *h, bool needs_snapshot)
{
	const uint64_t bytes = fall_behind(w, h, needs_snapshot);
	const rk_term term = find_leader(w)->seen_term;
	uint64_t sent = network_replicated((size_t)h->id);

	see_it_catch_up(w, h, bytes);
	sent = network_replicated((size_t)h->id) - sent;
	world_say(h, "was sent %" PRIu64 " bytes for %" PRIu64, sent, bytes);
	check_that(CHECK_SENT_ONCE, sent <= bytes + bytes / 10,
		   "%" PRIu64 " bytes for %" PRIu64, sent, bytes);
	if (w->plan.compresses && sent >= bytes)
		world_fail("nothing is compressed on a narrow link");
	check_that(CHECK_NARROW_IS_LED, find_leader(w)->seen_term == term,
		   "the leader of term %" PRIu64 " does not last", term);
}

static void
catch_up_with_faults(struct world *w, struct host *h)
{
	const uint64_t bytes = fall_behind(w, h, world_chance(1, 2));
	struct host *leader;
	size_t i;

	for (i = 0; i < STRIKES; i++) {
		pass_time(w, world_draw(1, START_TIMEOUTS));
		leader = find_leader(w);
		if (world_chance(1, 4))
			host_kill(world_chance(1, 2) ? leader : h, false);
		else if (world_chance(1, 3))
			host_pause(leader, faults_while_us(10, 40));
		else if (world_chance(1, 2))
			network_reset((size_t)leader->id, (size_t)h->id);
		else
			network_drop((size_t)leader->id, (size_t)h->id);
	}
	pass_time(w, START_TIMEOUTS);
	see_it_catch_up(w, h, bytes);
}

void
narrow_end(struct world *w)
{
	struct host *h = &w->hosts[w->plan.narrow_host - 1];

	catch_up_calmly(w, h, false);
	catch_up_calmly(w, h, true);
	catch_up_with_faults(w, h);
}
