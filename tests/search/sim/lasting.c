/* lasting.c - one host keeps one fault, and the others must go on serving.
 *
 * This is the last part of a seed, so it changes nothing in the history before
 * it. All else is healed by then. A client that uses only the other members
 * appends a small entry and a large one, and reads. Each such round must end in
 * time, the first one counted from the start of the fault. */

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "core/configuration.h"
#include "faults.h"
#include "keepers.h"
#include "network.h"
#include "operator.h"
#include "platter.h"

/* Of so many seeds one has this part. None of them has slow disks. */
#define EVERY 8
#define REST  3

/* In election timeouts, of which 30 are 15 s by default. */
#define ROUND_TIMEOUTS   30
#define FAULT_TIMEOUTS   90
#define SETTLE_TIMEOUTS  120
#define SILENCE_TIMEOUTS 4 /* Then the client asks the next member. */
#define REST_TIMEOUTS    3 /* Between two rounds, at most. */

#define ELECTIONS_MOST 3

/* A longer message does not fit in one packet. */
#define PACKET_BYTES 1400
#define LARGE_LEAST  2000
#define LARGE_MOST   20000

/* Between the numbers of the usual clients, and those of the keepers. */
#define CLIENT (CLIENTS_MOST - KEEPERS_MOST - 1)

struct lasting {
	enum fault kind;
	struct host *host; /* The one with the fault. */
	struct host *peer; /* For FAULT_STAYS_APART. */
	/* For that and FAULT_STAYS_SMALL: the ways in which messages are lost.
	 */
	bool loses_in;
	bool loses_out;
	bool rejects;     /* A closed port says so, instead of being silent. */
	uint64_t turn_us; /* FAULT_STAYS_CRASHING: its next end or start. */
	rk_term term;     /* When the fault began. */
	/* The client. */
	struct host *asked;
	uint64_t call;
	uint64_t serial;
	struct parcel *reply; /* To `call`; null: none yet. */
	uint64_t until_us;    /* The end of this round. */
};

static uint64_t
after_us(const struct world *w, uint64_t timeouts)
{
	return w->now_us + timeouts * w->plan.election_ms * 1000;
}

/* ---- the fault ---- */

static bool
is_request(const struct parcel *p, const struct host *from,
	   const struct host *to)
{
	return !p->is_reply && (!from || p->from == from->id) &&
	       (!to || p->to == to->id);
}

static bool
is_closed(const struct lasting *l, const struct parcel *p)
{
	if (l->kind == FAULT_STAYS_INWARD)
		return is_request(p, nullptr, l->host);
	if (l->kind == FAULT_STAYS_OUTWARD)
		return is_request(p, l->host, nullptr);
	return l->kind == FAULT_STAYS_APART &&
	       ((l->loses_out && is_request(p, l->host, l->peer)) ||
		(l->loses_in && is_request(p, l->peer, l->host)));
}

bool
lasting_loses(const struct parcel *p)
{
	const struct lasting *l = world_now()->lasting;

	if (!l)
		return false;
	if (l->kind == FAULT_STAYS_SMALL)
		return ((l->loses_out && p->from == l->host->id) ||
			(l->loses_in && p->to == l->host->id)) &&
		       strlen(p->url) + strlen(p->headers) + p->len >
			       PACKET_BYTES;
	if (!is_closed(l, p))
		return false;
	if (l->rejects)
		network_answer_failed(p, OUTBOUND_UNREACHABLE);
	return true;
}

/* It runs for 1 to 5 s, and is down for up to the 2 s of its service. */
static void
crash_or_start(struct world *w, struct lasting *l)
{
	if (l->host->node || l->host->repairing) {
		host_kill(l->host, false);
		l->turn_us = w->now_us + faults_while_us(1, 41);
	} else {
		host_start(l->host);
		l->turn_us = w->now_us + faults_while_us(20, 101);
	}
}

static void
begin_fault(struct world *w, struct lasting *l)
{
	struct platter_faults *disk = platter_faults(l->host->disk);

	w->faults[l->kind]++;
	world_say(l->host, "fault: %s", fault_name(l->kind));
	world_say(l->host, "peer %" PRIu64 ", in %d, out %d, rejects %d",
		  l->peer->id, l->loses_in, l->loses_out, l->rejects);
	if (l->kind == FAULT_STAYS_FULL) {
		disk->is_limited = true;
		disk->space = 0;
	}
	if (l->kind == FAULT_STAYS_HUNG)
		l->host->sync_us = after_us(w, 4 * FAULT_TIMEOUTS) - w->now_us;
	/* Only crash_or_start() starts it. */
	l->host->is_out = l->kind == FAULT_STAYS_CRASHING;
}

static void
end_fault(struct lasting *l)
{
	struct host *h = l->host;

	world_say(h, "is healed");
	h->is_out = false;
	strike_heal_disk(h);
	if (l->kind == FAULT_STAYS_HUNG && h->node)
		host_kill(h, false); /* Its sync never ends. */
	host_start_later(h);
}

static rk_term
newest_term(const struct world *w)
{
	rk_term term = 0;
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		if (w->hosts[i].seen_term > term)
			term = w->hosts[i].seen_term;
	}
	return term;
}

static void
step(struct world *w, struct lasting *l)
{
	if (l->kind == FAULT_STAYS_FROZEN)
		host_pause(l->host, after_us(w, SILENCE_TIMEOUTS) - w->now_us);
	if (l->kind == FAULT_STAYS_CRASHING && w->now_us >= l->turn_us)
		crash_or_start(w, l);
	world_step();
}

static void
pass_time(struct world *w, struct lasting *l, uint64_t us)
{
	const uint64_t until_us = w->now_us + us;

	while (w->now_us < until_us)
		step(w, l);
}

/* ---- the client ---- */

void
lasting_arrive(struct parcel *p)
{
	struct lasting *l = world_now()->lasting;

	if (l && !l->reply && p->call == l->call)
		l->reply = p;
	else
		parcel_free(p);
}

static void
choose_next(struct world *w, struct lasting *l)
{
	do
		l->asked = &w->hosts[l->asked->id % w->plan.hosts];
	while (l->asked == l->host || l->asked->is_retired);
}

/* One attempt. True if l->reply has one of the two statuses. */
static bool
ask(struct world *w, struct lasting *l, const char *url, struct slice body,
    int other_status)
{
	struct parcel *p =
		parcel_new(0, (size_t)l->asked->id, LASTING_CLIENT, ++l->call);
	const uint64_t silent_us = after_us(w, SILENCE_TIMEOUTS);

	parcel_free(l->reply);
	l->reply = nullptr;
	parcel_set(p, body.len ? "POST" : "GET", url, "", (struct slice){},
		   body);
	network_send(p);
	while (!l->reply && w->now_us < silent_us)
		step(w, l);
	world_say(l->asked, "answers %s of %zu bytes: %d", url, body.len,
		  l->reply ? l->reply->status : 0);
	check_that(CHECK_SOUND_SERVE, w->now_us <= l->until_us,
		   "member %" PRIu64 " has the fault %s, and %s of %zu bytes "
		   "is late",
		   l->host->id, fault_name(l->kind),
		   body.len ? "an append" : "a read", body.len);
	if (l->reply && l->reply->outcome == OUTBOUND_OK &&
	    (l->reply->status == 200 || l->reply->status == other_status))
		return true;
	choose_next(w, l);
	pass_time(w, l, faults_while_us(1, 5));
	return false;
}

/* It has no session, so each attempt is another entry. */
static void
append(struct world *w, struct lasting *l, size_t bytes)
{
	const rk_index before = checks_last_acknowledged();
	struct bytes data = {};

	do {
		data.len = 0;
		bytes_printf(&data, "%d.%" PRIu64 " ", CLIENT, ++l->serial);
		while (data.len < bytes)
			bytes_printf(&data, "%" PRIx64,
				     world_draw(0, UINT64_MAX));
		checks_sent(CLIENT, l->serial);
	} while (!ask(w, l, "/v1/log", (struct slice){data.data, data.len},
		      200));
	bytes_close(&data);
	checks_acknowledged(CLIENT, l->serial,
			    strtoull((const char *)l->reply->body, nullptr, 10),
			    before);
}

static void
read_last(struct world *w, struct lasting *l)
{
	const rk_index last = checks_last_acknowledged();
	rk_index first;
	char url[96];

	snprintf(url, sizeof url,
		 "/v1/log?from=%" PRIu64 "&limit=1&level=linearizable", last);
	while (!ask(w, l, url, (struct slice){}, 410))
		continue;
	if (!checks_forgotten(l->reply, last, &first))
		checks_read((struct slice){l->reply->body, l->reply->len}, last,
			    1, last);
}

static void
see_round(struct world *w, struct lasting *l)
{
	l->until_us = after_us(w, ROUND_TIMEOUTS);
	choose_next(w, l);
	append(w, l, 0);
	append(w, l, (size_t)world_draw(LARGE_LEAST, LARGE_MOST));
	read_last(w, l);
	pass_time(w, l, faults_while_us(1, 10 * REST_TIMEOUTS));
	check_that(CHECK_FEW_ELECTIONS,
		   newest_term(w) <= l->term + ELECTIONS_MOST,
		   "member %" PRIu64 " has the fault %s, and the term has "
		   "risen from %" PRIu64 " to %" PRIu64,
		   l->host->id, fault_name(l->kind), l->term, newest_term(w));
}

/* ---- the cluster before the fault ---- */

static bool
is_settled(size_t voters)
{
	struct core_status s;
	const struct configuration *c = operator_in_force(&s);

	return c && !configuration_is_joint(c) && c->voters.count == voters &&
	       id_set_contains(&c->voters, faults_leader()->id) &&
	       !faults_leader()->is_witness && checks_are_equal();
}

/* Damage that nobody has read yet may remain. The simulated operator then
 * refuses to remove a member: see care.c. */
static bool
is_any_hurt(const struct world *w)
{
	size_t i = 0;

	while (i < w->plan.hosts && !host_is_hurt(&w->hosts[i]))
		i++;
	return i < w->plan.hosts;
}

/* Without the member that has just joined, the cluster has its usual size. */
static void
settle(struct world *w, bool retires)
{
	const uint64_t until_us = after_us(w, SETTLE_TIMEOUTS);
	struct host *h = &w->hosts[w->plan.hosts - 1];
	uint64_t ask_us = 0;
	char url[64];

	snprintf(url, sizeof url, "/v1/members/%" PRIu64, h->id);
	h->is_retired = h->is_out = retires;
	while (!is_settled(w->plan.hosts - retires)) {
		if (retires && w->now_us >= ask_us) {
			operator_ask("DELETE", url, "");
			ask_us = after_us(w, SILENCE_TIMEOUTS);
		}
		world_step();
		if (w->now_us > until_us)
			world_fail("a healthy cluster does not settle");
	}
	if (retires && h->node)
		host_stop(h);
}

static struct host *
any_member_but(const struct host *other)
{
	struct host *h;

	do
		h = faults_any();
	while (h == other || h->is_retired);
	return h;
}

bool
lasting_is_planned(const struct world *w)
{
	/* One of these hosts has only just joined. */
	return w->seed % EVERY == REST && w->plan.hosts > 3 &&
	       !w->plan.narrow_host;
}

void
lasting_end(struct world *w)
{
	struct lasting state = {}, *l = &state;
	uint64_t until_us;

	settle(w, world_chance(7, 8) && !is_any_hurt(w));
	/* In turn, so that a few seeds have every kind. */
	l->kind = (enum fault)(FAULT_STAYS_INWARD +
			       w->seed / EVERY %
				       (FAULT_COUNT - FAULT_STAYS_INWARD));
	l->asked = l->host = world_chance(2, 3)
				     ? faults_leader()
				     : any_member_but(faults_leader());
	l->peer = l->host == faults_leader() || world_chance(1, 4)
			  ? any_member_but(l->host)
			  : faults_leader();
	l->loses_out = world_chance(2, 3);
	l->loses_in = !l->loses_out || world_chance(1, 2);
	l->rejects = world_chance(1, 3);
	l->term = newest_term(w);
	w->lasting = l;
	begin_fault(w, l);
	until_us = after_us(w, FAULT_TIMEOUTS);
	while (w->now_us < until_us)
		see_round(w, l);
	end_fault(l);
	parcel_free(l->reply);
	w->lasting = nullptr;
}
