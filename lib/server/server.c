/* server.c - one member: its start, its passes, and its end. */

#include <assert.h>
#include <string.h>

#include "api/append.h"
#include "api/changes.h"
#include "api/confirm.h"
#include "api/forget.h"
#include "api/invite.h"
#include "api/keep_keys.h"
#include "api/proxy.h"
#include "api/query.h"
#include "api/reads.h"
#include "api/status.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "feed/feed.h"
#include "members/campaign.h"
#include "members/diverged.h"
#include "members/founding.h"
#include "members/incarnations.h"
#include "members/join.h"
#include "members/members.h"
#include "members/peer_calls.h"
#include "members/peers.h"
#include "members/repair.h"
#include "members/same_log.h"
#include "members/unsure.h"
#include "node/disk.h"
#include "node/key_table.h"
#include "node/node.h"
#include "node/put_back.h"
#include "node/scrub.h"
#include "server/apply.h"
#include "server/recover.h"
#include "server/renew.h"
#include "server/server.h"
#include "snapshots/erase.h"
#include "snapshots/installs.h"
#include "snapshots/reclaim.h"
#include "snapshots/snapshots.h"
#include "snapshots/transfers.h"

/* Time between checks whether another member leads. */
#define RETIRE_TICK_MS 10

/* ---- before and after each step of the core ---- */

static void
prepare(struct node *n, struct event *ev)
{
	ev->is_another = members_mean_another(n);
	ev->is_misled = members_take_misled(n);
	ev->is_founding = n->addresses.count > 1 && founding_is_ahead(n);
}

static void
persist(struct node *n, const struct effect_persist *p,
	const struct step_extra *extra)
{
	struct bytes own = {0};

	if (p->truncate_from)
		members_truncate(n, p->truncate_from);
	if (p->configuration)
		members_encode_own(n, p->configuration, extra->addresses, &own);
	if (p->configuration && extra->erase.len) {
		own.len--; /* The last brace. */
		bytes_append_text(&own, ",\"" ERASE_KEY "\":");
		bytes_append(&own, extra->erase.data, extra->erase.len);
		bytes_append_char(&own, '}');
	}
	disk_persist(n, p, extra->lines, (struct slice){own.data, own.len});
	bytes_close(&own);
}

static void
trace_rate(const struct node *n, const struct effect_rate *r)
{
	trace_line(n->trace, TRACE_DEBUG, "member %" PRIu64 " %s", r->peer,
		   r->is_line_rate ? "gets entries as they are appended"
				   : "lags behind");
}

/* Do what a step asked for, in the order that core.h demands. */
static void
carry_out(struct node *n, const struct event *ev, const struct effects *fx,
	  struct step_extra *extra)
{
	size_t i;

	put_back_follow(n);
	if (fx->put_back)
		put_back_found(n, fx->put_back);
	persist(n, &fx->persist, extra);
	if (fx->persist.has_hard_state && fx->persist.hard_state.vote) {
		n->has_voted = true;
		/* Do not compete with the candidate that got this vote. */
		n->campaign_ms = 0;
	}
	/* Before messages are sent: one may be for a new member. */
	if (!fx->snapshot_install)
		members_follow(n);
	for (i = 0; i < fx->send_count; i++)
		peers_send(n, &fx->send[i]);
	if (fx->apply.to > n->apply.to)
		n->apply.to = fx->apply.to;
	for (i = 0; i < fx->result_count; i++) {
		if (!changes_result(n, &fx->results[i]))
			append_result(n, &fx->results[i]);
	}
	for (i = 0; i < fx->read_count; i++)
		confirm_released(n, &fx->reads[i]);
	for (i = 0; i < fx->snapshot_send_count; i++)
		transfers_start(n, &fx->snapshot_send[i]);
	if (fx->chunk_wanted) {
		assert(ev->type == EVENT_RECEIVE);
		install_chunk(n, ev->as.receive, extra->lines);
	}
	if (fx->snapshot_install) {
		install_switch(n, &fx->install, extra->received);
		extra->is_installed = true;
	}
	if (fx->snapshot_take)
		snapshot_due(n);
	if (fx->compact.index)
		snapshot_compact(n, fx->compact);
	for (i = 0; i < fx->rate_count; i++)
		trace_rate(n, &fx->rates[i]);
	n->deadline_ms = fx->deadline_ms;
}

/* Write each change of the leader to the trace, once: it is the first thing
 * that an operator wants to know. */
static void
trace_role(struct node *n)
{
	enum role role = core_role(n->core);
	rk_id leader = core_leader(n->core);

	if (role == n->known_role && leader == n->known_leader)
		return;
	n->meters->leader_changes += leader && leader != n->known_leader;
	n->known_role = role;
	n->known_leader = leader;
	/* A member without contact to the others becomes a candidate again and
	 * again: report only once that there is no leader. */
	n->is_lost = n->is_lost && !leader;
	if (role == ROLE_LEADER)
		members_elected(n);
	if (role == ROLE_PRE_CANDIDATE || role == ROLE_CANDIDATE)
		trace_line(n->trace, TRACE_DEBUG, "%s in term %" PRIu64,
			   role_name(role), core_term(n->core));
	else if (leader)
		trace_line(n->trace, TRACE_INFO,
			   "%s in term %" PRIu64 "; leader is %" PRIu64,
			   role_name(role), core_term(n->core), leader);
	else if (!n->is_lost) {
		trace_line(n->trace, TRACE_INFO,
			   "%s in term %" PRIu64 "; no leader known",
			   role_name(role), core_term(n->core));
		n->is_lost = true;
	}
	if (campaign_trouble(n))
		trace_line(n->trace, TRACE_ERROR, "%s", campaign_trouble(n));
}

static const struct node_duties duties = {
	.prepare = prepare,
	.carry_out = carry_out,
	.finish = trace_role,
};

/* ---- the member ---- */

/* Whether another member is still becoming the leader. It may need this
 * member's vote for that. */
static bool
is_handing_over(const struct node *n)
{
	if (n->now_ms >= n->ending.retire_ms)
		return false;
	if (node_is_leader(n))
		return core_is_transferring(n->core);
	return core_leader(n->core) == 0;
}

/* This member must end, as it cannot read an entry of its log (node_retire()).
 * If it leads, hand over leadership first; all other work goes on until
 * then. */
static void
retire_tick(struct node *n)
{
	struct event ev = {.type = EVENT_TRANSFER};
	struct ending *e = &n->ending;

	if (!e->retired.code || e->fatal.code)
		return;
	if (!e->retire_ms && node_is_leader(n)) {
		trace_line(n->trace, TRACE_INFO, "handing leadership over");
		ev.as.transfer_to = space_successor(n);
		e->retire_ms = n->now_ms +
			       2 * n->settings.core.election_timeout_max_ms;
		if (node_step(n, &ev, NULL))
			/* No other member can lead. */
			e->retire_ms = n->now_ms;
	}
	if (!is_handing_over(n))
		e->fatal = e->retired;
}

void
server_begin(struct node *n)
{
	uint64_t now = clock_now_ms();
	uint64_t long_ms = n->settings.core.election_timeout_min_ms;

	/* Others may lead by now: do not rely on what was confirmed before. */
	if (now > n->now_ms + long_ms)
		confirm_distrust(n);
	/* The process did not run although it should have: clients may have
	 * asked meanwhile for their leases. */
	if (now > n->wake_ms + long_ms)
		leases_restart(n);
	if (now > n->now_ms)
		n->now_ms = now;
}

void
server_collect(struct node *n)
{
	disk_collect(n);
	if (n->disk.answer)
		append_reserved(n, n->disk.answer == ROOM_IS_THERE);
	n->disk.answer = ROOM_IS_UNKNOWN;
	if (!n->ending.fatal.code)
		peers_release(n);
	janitor_poll(n->janitor);
}

/* Tell the clients that wait for new entries. */
static void
tell_readers(struct node *n)
{
	rk_index applied = machine_applied(n->machine);

	if (applied == n->apply.told)
		return;
	n->apply.told = applied;
	followers_applied(n);
}

static void
step_time(struct node *n)
{
	struct event ev = {.type = EVENT_TIME};

	if (n->now_ms >= n->deadline_ms)
		node_step(n, &ev, NULL);
}

/* Where the order of calls matters, it is said why. */
void
server_end(struct node *n)
{
	/* First what decides who leads: a leader that has to go takes in no
	 * more entries, for which its successor would have to wait. */
	step_time(n);
	campaign_tick(n);
	retire_tick(n);
	space_tick(n);
	keyed_tick(n);
	append_propose(n);
	changes_tick(n);
	/* The disk works while entries are applied: others wait for it. */
	disk_submit(n);
	apply_some(n);
	key_table_tick(n);
	keep_keys_tick(n);
	feed_tick(n);
	append_tick(n);
	tell_readers(n);
	/* A member alone confirms at once what its readers wait for. */
	confirm_tick(n);
	read_tick(n);
	query_tick(n);
	/* These go in any order. */
	handover_tick(n);
	join_tick(n);
	unsure_tick(n);
	diverged_tick(n);
	peers_tick(n);
	proxy_tick(n);
	transfers_tick(n);
	install_tick(n);
	fullness_tick(n);
	renew_tick(n);
	scrub_tick(n);
	erase_tick(n);
	forget_applied(n); /* If it had to wait for the erasing. */
	reclaim_tick(n);
	snapshot_tick(n);
	/* Last, as any call above may have stepped the core. */
	disk_tick(n);
	recent_tick(n);
}

static uint64_t
sooner(uint64_t deadline_ms, uint64_t other_ms)
{
	return other_ms && other_ms < deadline_ms ? other_ms : deadline_ms;
}

static uint64_t
find_timeout_us(struct node *n)
{
	uint64_t deadline = n->deadline_ms;
	uint64_t held_us = append_held_us(n);
	uint64_t now_us;

	deadline = sooner(deadline, n->campaign_ms);
	deadline = sooner(deadline, disk_deadline_ms(n));
	deadline = sooner(deadline, apply_deadline_ms(n));
	deadline = sooner(deadline, key_table_deadline_ms(n));
	deadline = sooner(deadline, feed_deadline_ms(n));
	deadline = sooner(deadline, keyed_deadline_ms(n));
	deadline = sooner(deadline, peers_deadline_ms(n));
	deadline = sooner(deadline, confirm_deadline_ms(n));
	deadline = sooner(deadline, read_deadline_ms(n));
	deadline = sooner(deadline, query_deadline_ms(n));
	deadline = sooner(deadline, proxy_deadline_ms(n));
	deadline = sooner(deadline, transfers_deadline_ms(n));
	deadline = sooner(deadline, install_deadline_ms(n));
	deadline = sooner(deadline, scrub_deadline_ms(n));
	deadline = sooner(deadline, erase_deadline_ms(n));
	deadline = sooner(deadline, reclaim_deadline_ms(n));
	deadline = sooner(deadline, changes_deadline_ms(n));
	deadline = sooner(deadline, handover_deadline_ms(n));
	deadline = sooner(deadline, join_deadline_ms(n));
	if (n->ending.retired.code)
		deadline = sooner(deadline, n->now_ms + RETIRE_TICK_MS);
	if (deadline <= n->now_ms)
		return 0;
	deadline = sooner(deadline - n->now_ms, 1000) * 1000;
	if (!held_us)
		return deadline;
	now_us = clock_now_us();
	return held_us <= now_us ? 0 : sooner(deadline, held_us - now_us);
}

uint64_t
server_timeout_us(struct node *n)
{
	uint64_t timeout_us = find_timeout_us(n);

	n->wake_ms = n->now_ms + timeout_us / 1000;
	return timeout_us;
}

enum rk_code
server_open(const struct server_start *start, struct node **node,
	    struct rk_error *err)
{
	struct node *n = mem_alloc(1, sizeof *n);
	enum rk_code rc;

	n->duties = &duties;
	n->trace = start->trace;
	n->segment_bytes = start->segment_bytes ? start->segment_bytes
						: SEGMENT_BYTES_DEFAULT;
	n->now_ms = n->started_ms = clock_now_ms();
	n->members = members_new();
	n->meters = meters_new();
	n->recent = recent_new();
	n->changes = changes_new();
	n->peers = peers_new();
	n->peer_calls = peer_calls_new();
	n->appends = appends_new();
	n->keyed = keyed_new();
	n->confirms = confirms_new();
	n->reads = reads_new();
	n->queries = queries_new(start->machine, start->event_fd);
	n->proxies = proxies_new();
	n->pages = pages_new();
	n->snapshots = snapshots_new();
	n->transfers = transfers_new();
	n->installs = installs_new();
	n->scrub = scrub_new();
	key_table_open(n);
	n->invites = invites_new();
	rc = outbound_open(&n->out, err);
	if (!rc)
		rc = server_recover(n, start, err);
	if (!rc && !n->repair)
		rc = feed_open(n, start->machine, start->event_fd, err);
	if (rc) {
		server_close(n);
		return rc;
	}
	diverged_read(n);
	*node = n;
	return RK_OK;
}

/* The order matters: first end and answer all requests, then close the port,
 * then end the threads, then free what they used. */
void
server_close(struct node *n)
{
	if (!n)
		return;
	n->ending.is_closing = true;
	outbound_close(n->out);
	repair_free(n->repair);
	/* The machine is told to stop in between: then no question begins any
	 * more, and those under way return. */
	queries_stop(n->queries);
	feed_close(n);
	queries_free(n->queries);
	janitor_close(n->janitor);
	if (n->in)
		inbound_close(n->in);
	trust_unref(n->trust);
	invites_free(n->invites);
	writer_close(n->writer);
	apply_close(n);
	proxies_free(n->proxies);
	pages_free(n->pages);
	reads_free(n->reads);
	confirms_free(n->confirms);
	keyed_free(n);
	appends_free(n->appends);
	transfers_free(n->transfers);
	installs_free(n->installs);
	erase_close(n);
	snapshots_free(n->snapshots);
	scrub_free(n->scrub);
	peers_free(n->peers);
	peer_calls_free(n->peer_calls);
	changes_free(n->changes);
	handovers_free(n->handovers);
	join_free(n->join);
	members_free(n->members);
	log_map_free(n->map);
	key_table_close(n);
	mem_free(n->copies.items);
	machine_free(n->machine);
	core_free(n->core);
	record_close(n->record);
	meters_free(n->meters);
	recent_free(n->recent);
	tail_close(&n->tail);
	bytes_close(&n->apply.slice);
	bytes_close(&n->place_lines);
	disk_close(n);
	if (n->lock_fd > 0)
		file_close(n->lock_fd);
	mem_free(n->dir);
	mem_free(n);
}
