/* changes.c - change the members, one change after the other. */

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "member/cluster/bootstrap.h"
#include "member/cluster/incarnations.h"
#include "member/cluster/members.h"
#include "member/cluster/read_index.h"
#include "member/cluster/standing.h"
#include "member/cluster/versions.h"
#include "member/history/scrub.h"
#include "member/leader/authors.h"
#include "member/leader/changes.h"
#include "member/leader/changes_parts.h"
#include "member/leader/service.h"
#include "member/leader/succession.h"
#include "member/snapshots/erase.h"

/* How long to wait for the first answer of a new member. The client is waiting
 * meanwhile, and gives up on a leader that is silent for 2 s. */
#define FIRST_REPLY_MS 1000

void
changes_open(struct node *n)
{
	n->changes = mem_alloc(1, sizeof *n->changes);
	n->changes->tail = &n->changes->head;
	n->changes->last_token = CHANGE_TOKEN_FIRST;
}

static void
change_free(struct change *c)
{
	if (c->owner->free != nullptr)
		c->owner->free(c->detail);
	bytes_close(&c->erased);
	mem_free(c);
}

static void
change_answer(struct node *n, struct change *c)
{
	c->owner->answer(n, c);
	change_free(c);
}

void
change_refuse(struct node *n, struct change *c, enum problem_kind kind,
	      const struct rk_error *err)
{
	c->owner->refuse(n, c, kind, err);
	change_free(c);
}

void
change_forward(struct node *n, struct change *c)
{
	if (c->owner->forward != nullptr)
		c->owner->forward(n, c);
	change_free(c);
}

static void
enqueue(struct node *n, struct change *c)
{
	c->next = nullptr;
	*n->changes->tail = c;
	n->changes->tail = &c->next;
	n->schedule.waiter_count++;
	node_wake(n);
}

void
changes_push(struct node *n, struct change *c)
{
	struct change *raise;

	/* A member that is to be added may have an older version. */
	if (c->by[0] != '\0' && !c->dry_run && c->spec.type != CHANGE_ADD &&
	    c->spec.type != CHANGE_SET && authors_may_raise(n)) {
		raise = own_change(n, CHANGE_AUTHORS);
		raise->until_ms = c->until_ms;
		enqueue(n, raise);
	}
	enqueue(n, c);
}

bool
changes_are_queued(const struct node *n)
{
	return n->changes->head != nullptr;
}

bool
changes_may_take_long(const struct node *n)
{
	const struct change *c = n->changes->head;

	return c != nullptr && c->token == 0 &&
	       (c->request != nullptr || c->spec.type == CHANGE_FORGET);
}

/* Remove the change at `*link` from the queue. */
static struct change *
dequeue(struct node *n, struct change **link)
{
	struct change *c = *link;

	*link = c->next;
	if (c->next == nullptr)
		n->changes->tail = link;
	n->schedule.waiter_count--;
	return c;
}

static struct change *
pop(struct node *n)
{
	return dequeue(n, &n->changes->head);
}

void
changes_close(struct node *n)
{
	while (n->changes->head != nullptr)
		change_free(pop(n));
	mem_free(n->changes);
}

void
changes_now(const struct node *n, struct membership *now)
{
	now->sets = core_configuration(n->core)->configuration;
	now->addresses = n->addresses;
	member_change_trim(now);
}

/* ---- whether it can be done ---- */

bool
changes_is_reachable(const struct node *n, const struct core_stream_status *s)
{
	return s->contact_ms != 0 &&
	       n->now_ms - s->contact_ms <
		       n->settings.core.election_timeout_max_ms;
}

void
changes_up(const struct node *n, struct id_set *up)
{
	struct core_status s;
	size_t i;

	core_status(n->core, &s);
	*up = (struct id_set){.count = 1, .ids = {n->self.id}};
	for (i = 0; i < s.stream_count; i++) {
		if (changes_is_reachable(n, &s.streams[i]))
			id_set_add(up, s.streams[i].peer);
	}
}

/* A learner must have caught up before it gets a vote, or commits would have to
 * wait for it. With --voter, it gets the vote at once. */
static enum rk_code
check_caught_up(const struct node *n, const struct change *c,
		struct rk_error *err)
{
	struct core_status s;
	size_t i;

	if (c->spec.type == CHANGE_ADD)
		return RK_OK;
	core_status(n->core, &s);
	for (i = 0; i < s.stream_count; i++) {
		const struct core_stream_status *t = &s.streams[i];
		enum member_kind was = member_change_kind(&c->before, t->peer);

		if (member_change_kind(&c->after, t->peer) != MEMBER_VOTER ||
		    (was != MEMBER_LEARNER && was != MEMBER_JOINING))
			continue;
		if (t->state == STREAM_LINE_RATE && changes_is_reachable(n, t))
			continue;
		error_set(err, RK_REJECTED,
			  "member %" PRIu64 " has not caught up yet: it is %s, "
			  "%" PRIu64 " entries behind",
			  t->peer,
			  changes_is_reachable(n, t)
				  ? stream_state_name(t->state)
				  : "not reachable",
			  s.last.index - t->match);
		return error_hint(err, "wait until raft-status shows it at "
				       "line-rate");
	}
	return RK_OK;
}

static bool
votes_change(const struct change *c)
{
	return !id_set_equals(&c->before.sets.voters, &c->after.sets.voters);
}

/* A new voter whose incarnation is not known yet; 0: there is none. */
static rk_id
find_unknown_voter(const struct node *n, const struct change *c)
{
	const struct id_set *voters = &c->after.sets.voters;
	struct addresses then = c->after.addresses;
	size_t i;

	incarnations_record_seen(n, &then);
	for (i = 0; i < voters->count; i++) {
		rk_id id = voters->ids[i];

		if (member_change_kind(&c->before, id) != MEMBER_VOTER &&
		    addresses_member(&then, id)->incarnation[0] == '\0')
			return id;
	}
	return 0;
}

/* If a new voter's incarnation were not in the configuration, it could not
 * become a candidate, and nobody would notice if it lost its directory. So it
 * is added as a learner. When it has answered, it gets its vote, and its
 * incarnation is added. */
static enum rk_code
introduce(const struct node *n, struct change *c, struct rk_error *err)
{
	struct change_spec w = {.type = CHANGE_ADD,
				.id = find_unknown_voter(n, c),
				.kind = MEMBER_JOINING};
	enum rk_code rc;

	c->is_introducing = w.id != 0;
	if (w.id == 0)
		return RK_OK;
	snprintf(w.url, sizeof w.url, "%s",
		 addresses_find(&c->after.addresses, w.id));
	rc = member_change(&c->before, &w, &c->after, &c->is_changed, err);
	if (rc || c->is_changed)
		return rc;
	error_set(err, RK_REJECTED, "member %" PRIu64 " does not answer", w.id);
	return error_hint(err, "it is a learner now, and gets its vote once it "
			       "has caught up");
}

/* A new member asks to be added until its own log lists it. If it was removed
 * before that, it must not be added again by itself. An operator can add it
 * again: such a request has no incarnation. */
static enum rk_code
check_is_wanted(const struct node *n, const struct change_spec *w,
		struct rk_error *err)
{
	char word[sizeof err->hint / 2];

	if (w->type != CHANGE_ADD || !members_was_removed(n, w))
		return RK_OK;
	error_set(err, RK_DENIED,
		  "member %" PRIu64 " was removed from the cluster", w->id);
	return error_hint(err,
			  "to take it back in: raft-member add %" PRIu64 " %s",
			  w->id, rk_shell_word(w->url, word, sizeof word));
}

/* The leader knows its current address. But an address that differs from the
 * log is recorded only on request, as only then is it checked. A member that
 * bootstrapped alone has no recorded address yet. */
static void
keep_own_address(struct node *n, struct membership *m)
{
	const struct addresses *recorded =
		members_at(n, core_configuration(n->core)->index);
	const char *url = addresses_find(recorded, n->self.id);

	if (url != nullptr && strcmp(url, BOOTSTRAP_URL) != 0)
		addresses_set(&m->addresses, n->self.id, url);
}

/* After a burst, all voters are far behind the leader's last entry. */
static bool
keeps_up(const struct node *n, const struct core_stream_status *t)
{
	return t->state == STREAM_LINE_RATE ||
	       (t->match != 0 && !t->is_failing &&
		t->match + n->settings.core.replication_lag_threshold >=
			core_commit(n->core));
}

/* The new voters need a majority that works, or nothing could be committed. If
 * too many disks are full already, the change may be the way out. */
static enum rk_code
check_quorum(const struct node *n, struct change *c, struct rk_error *err)
{
	const struct core_stream_status *t, *idle = nullptr;
	struct core_status s;
	struct id_set up;
	char why[256];

	changes_up(n, &up);
	if (member_change_check(&c->after, &up, err))
		return err->code;
	if (space_is_short(n, why))
		return RK_OK;
	core_status(n->core, &s);
	for (t = s.streams; t < s.streams + s.stream_count; t++) {
		if (member_change_kind(&c->after, t->peer) != MEMBER_VOTER ||
		    !id_set_contains(&up, t->peer) ||
		    (succession_is_available(n, t) && keeps_up(n, t)))
			continue;
		id_set_remove(&up, t->peer);
		idle = t;
	}
	if (idle == nullptr ||
	    member_change_check(&c->after, &up, err) == RK_OK)
		return RK_OK;
	/* A failure from before a snapshot is cleared only after that. */
	c->needs_time =
		succession_is_available(n, idle) &&
		(!idle->is_failing || idle->state == STREAM_SNAPSHOTTING);
	error_set(err, RK_REJECTED,
		  "the quorum would be lost: member %" PRIu64 " %s", idle->peer,
		  id_set_contains(&n->down, idle->peer) ? "is down"
		  : id_set_contains(&n->space.full, idle->peer)
			  ? "has a full disk"
			  : "lags behind");
	return error_hint(err, "%s; see raft-status",
			  c->needs_time ? "wait until it has caught up"
					: "repair or remove that member first");
}

static enum rk_code
plan(struct node *n, struct change *c, struct rk_error *err)
{
	enum rk_code rc;

	if (check_is_wanted(n, &c->spec, err))
		return err->code;
	changes_now(n, &c->before);
	keep_own_address(n, &c->before);
	if (c->owner->plan != nullptr && c->owner->plan(n, c, err))
		return err->code;
	rc = member_change(&c->before, &c->spec, &c->after, &c->is_changed,
			   err);
	if (c->spec.type == CHANGE_ERASE)
		c->is_changed = c->erased.len > 0;
	if (!rc)
		rc = versions_check(n, &c->spec, &c->before, &c->after, err);
	if (!rc)
		rc = changes_check_witness(n, c, err);
	c->needs_contact = !rc && c->is_changed && votes_change(c);
	if (!c->needs_contact)
		return rc;
	rc = check_caught_up(n, c, err);
	if (!rc)
		rc = check_quorum(n, c, err);
	return rc || c->dry_run ? rc : introduce(n, c, err);
}

/* ---- making the change ---- */

bool
changes_is_young(const struct node *n)
{
	return n->now_ms - n->changes->led_ms <
	       n->settings.core.election_timeout_max_ms;
}

static void
refuse(struct node *n, struct change *c, const struct rk_error *err)
{
	enum problem_kind kind = PROBLEM_BAD_REQUEST;

	if (err->code == RK_REJECTED)
		kind = c->needs_time || (c->needs_contact &&
					 changes_is_young(n) &&
					 !c->is_introducing)
			       ? PROBLEM_BUSY
			       : PROBLEM_CONFLICT;
	else if (err->code == RK_ABSENT)
		kind = PROBLEM_NOT_FOUND;
	else if (err->code == RK_DENIED)
		kind = PROBLEM_WAS_REMOVED;
	else if (err->code == RK_CORRUPT && c->needs_time &&
		 scrub_trouble(n) == nullptr)
		kind = PROBLEM_BUSY; /* The damage is being repaired. */
	else if (err->code != RK_USAGE)
		kind = PROBLEM_INTERNAL;
	change_refuse(n, c, kind, err);
}

/* Propose the change to the core. Returns the core's result. */
static int
propose(struct node *n, struct change *c)
{
	struct event ev = {.type = EVENT_CONFIGURE,
			   .as.configure = {
				   .token = ++n->changes->last_token,
				   .voters = c->after.sets.voters,
				   .learners = c->after.sets.learners,
				   .always = true,
			   }};
	struct addresses next = c->after.addresses;
	size_t i;
	int rc;

	/* The first of the two entries also has the members that will be
	 * removed. */
	for (i = 0; i < c->before.addresses.count; i++) {
		const struct member_address *a =
			&c->before.addresses.members[i];

		if (addresses_find(&next, a->id) != nullptr)
			continue;
		addresses_set(&next, a->id, a->url);
		addresses_keep(&next, a);
	}
	c->token = ev.as.configure.token;
	rc = node_step(
		n, &ev,
		&(struct step_extra){.addresses = &next,
				     .by = authors_for_line(n, c->by),
				     .erase = {c->erased.data, c->erased.len}});
	if (rc != 0)
		c->token = 0;
	return rc;
}

bool
changes_is_busy(const struct node *n)
{
	const struct configuration_at *at = core_configuration(n->core);

	return at->index > core_commit(n->core) ||
	       at->configuration.old.count > 0 || core_is_transferring(n->core);
}

/* The checksum of forgotten entries requires that all earlier erasures are
 * complete on this member. And a new leader may have entries, and copies of
 * them, that are not in its history yet. */
static bool
must_catch_up(const struct node *n, const struct change *c)
{
	return (c->spec.type == CHANGE_FORGET ||
		c->spec.type == CHANGE_ERASE) &&
	       (!service_is_up_to_date(n) ||
		core_configuration(n->core)->index >
			machine_applied(n->machine) ||
		erase_is_due(n));
}

static void
refuse_busy(struct node *n, struct change *c)
{
	struct rk_error err;

	error_set(&err, RK_REJECTED, "another change is under way");
	error_hint(&err, "try again when it is over; see raft-member list");
	change_refuse(n, c, PROBLEM_BUSY, &err);
}

/* Refuse changes that have waited too long. The client must hear this before it
 * gives up, or the change could be made later without its knowledge. */
static void
refuse_expired(struct node *n)
{
	struct change *before = n->changes->head;

	while (before != nullptr && before->next != nullptr) {
		if (n->now_ms < before->next->until_ms)
			before = before->next;
		else
			refuse_busy(n, dequeue(n, &before->next));
	}
}

/* Whether the change may have failed only because the leader needs more time,
 * or has not heard from all members yet. */
static bool
may_succeed_later(const struct node *n, const struct change *c,
		  const struct rk_error *err)
{
	/* RK_CORRUPT: the damage is being repaired. */
	if ((err->code != RK_REJECTED && err->code != RK_CORRUPT) ||
	    n->now_ms >= c->until_ms)
		return false;
	return c->needs_time ||
	       (c->needs_contact && (c->is_introducing || changes_is_young(n)));
}

/* Find the member that should lead before the change `c`. It must be a data
 * voter before and after the change, be up, have disk space, and get entries as
 * they are appended. Of these, choose the one with most entries; 0: there is
 * none. */
static rk_id
find_successor(const struct node *n, const struct change *c)
{
	rk_index match = 0;
	struct core_status s;
	rk_id best = 0;
	size_t i;

	core_status(n->core, &s);
	for (i = 0; i < s.stream_count; i++) {
		const struct core_stream_status *t = &s.streams[i];

		if (!succession_works(n, t) || t->match <= match ||
		    witness_is_self(n, t->peer) ||
		    member_change_kind(&c->before, t->peer) != MEMBER_VOTER ||
		    member_change_kind(&c->after, t->peer) != MEMBER_VOTER)
			continue;
		best = t->peer;
		match = t->match;
	}
	return best;
}

bool
changes_handover_to_stay(struct node *n, struct change *c)
{
	struct event ev = {.type = EVENT_TRANSFER};

	if (c->has_handed_over ||
	    member_change_kind(&c->after, n->self.id) == MEMBER_VOTER)
		return false;
	c->has_handed_over = true;
	ev.as.transfer_to = find_successor(n, c);
	if (ev.as.transfer_to == 0 || node_step(n, &ev, nullptr))
		return false;
	trace_line(n->trace, TRACE_INFO,
		   "handing leadership over to member %" PRIu64,
		   ev.as.transfer_to);
	return true;
}

/* Whether leadership is being handed over to a member that will make this
 * change. */
static bool
is_leaving(const struct node *n, const struct change *c)
{
	return c->has_handed_over && core_is_transferring(n->core);
}

/* Every log has some space for the leader's own entries. On a full disk only an
 * operator's request to free space may use it. */
static bool
has_space(const struct node *n, const struct change *c)
{
	return !space_is_out(n) ||
	       (c->spec.type == CHANGE_FORGET && c->request != nullptr);
}

/* Do the next step of the first change. Returns true if it has been
 * answered. */
static bool
advance(struct node *n, struct change *c)
{
	struct rk_error err;
	int rc = CORE_BUSY;

	c->is_working = false;
	if (c->token != 0)
		return false; /* Wait for the core's result. */
	if (c->check_wanted != nullptr && !c->is_introducing &&
	    !c->check_wanted(n, c->request)) {
		change_free(pop(n));
		return true;
	}
	if (!node_is_leader(n) || standing_is_outside(n)) {
		change_forward(n, pop(n));
		return true;
	}
	/* A leader that gets no confirmation steps down. */
	if (c->round != 0 && !read_index_confirms(n, &c->round))
		return false;
	if (!changes_is_busy(n) && !must_catch_up(n, c)) {
		const struct portion portion = budget_portion(&n->budget);

		if (plan(n, c, &err)) {
			c->is_working = budget_portion_is_over(portion);
			if (may_succeed_later(n, c, &err))
				return false;
			refuse(n, pop(n), &err);
			return true;
		}
		if (!c->is_changed && !c->dry_run && c->request != nullptr &&
		    !read_index_confirms(n, &c->round))
			return false;
		if (!c->is_changed || c->dry_run) {
			change_answer(n, pop(n));
			return true;
		}
		if (changes_handover_to_stay(n, c))
			return false;
		rc = has_space(n, c) ? propose(n, c) : CORE_FULL;
	}
	if (rc == CORE_OK || rc == CORE_NOT_LEADER)
		return false;
	if (rc == CORE_BUSY || rc == CORE_NOT_READY) {
		if (n->now_ms < c->until_ms || is_leaving(n, c))
			return false;
		refuse_busy(n, pop(n));
		return true;
	}
	error_set(&err, RK_REJECTED, "%s",
		  space_is_out(n) ? "the leader's disk is full"
				  : core_rc_text(rc));
	refuse(n, pop(n), &err);
	return true;
}

void
changes_result(struct node *n, const struct effect_result *result)
{
	struct rk_error err;
	struct change *c = n->changes->head;
	char why[256];

	if (c == nullptr || c->token != result->token)
		return;
	if (result->status == RESULT_COMMITTED && c->is_introducing) {
		/* The first of two entries is committed; the second one
		 * follows. */
		c->token = 0;
		c->until_ms = n->now_ms + FIRST_REPLY_MS;
		return;
	}
	pop(n);
	if (result->status == RESULT_COMMITTED) {
		change_answer(n, c);
		return;
	}
	error_set(&err, RK_UNKNOWN,
		  "leadership was lost while the change was being made; it may "
		  "still take effect");
	if (space_is_short(n, why))
		error_wrap(&err, "%s", why);
	error_hint(&err, "repeat it: a completed change is not made twice");
	change_refuse(n, c, PROBLEM_OUTCOME_UNKNOWN, &err);
}

void
changes_tick(struct node *n)
{
	const struct changes *all = n->changes;

	while (all->head != nullptr && advance(n, all->head))
		;
	refuse_expired(n);
}

uint64_t
changes_deadline_ms(const struct node *n)
{
	const struct change *c = n->changes->head;

	if (c == nullptr)
		return 0;
	if (c->is_working)
		return n->now_ms;
	return c->token == 0 || c->next != nullptr
		       ? n->now_ms + CHANGES_RETRY_MS
		       : 0;
}

void
changes_stop(struct node *n)
{
	struct rk_error err;
	struct change *c;

	while (n->changes->head != nullptr) {
		c = pop(n);
		error_set(&err, RK_NO_LEADER, "this member is shutting down");
		if (c->token != 0)
			error_set(&err, RK_UNKNOWN,
				  "this member is shutting down; the change "
				  "may still take effect");
		change_refuse(n, c,
			      c->token != 0 ? PROBLEM_OUTCOME_UNKNOWN
					    : PROBLEM_SHUTTING_DOWN,
			      &err);
	}
}
