/* care.c - whoever replaces members whose disks are damaged or lost. */

#include "care.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "checks.h"
#include "core/configuration.h"
#include "disk/history/history.h"
#include "disk/machine/machine.h"
#include "faults.h"
#include "machines.h"
#include "member/cluster/member_change.h"
#include "member/cluster/members.h"
#include "operator.h"
#include "platter.h"

enum rk_code __real_member_change_check(const struct membership *then,
					const struct id_set *up,
					struct rk_error *err);
enum rk_code __wrap_member_change_check(const struct membership *then,
					const struct id_set *up,
					struct rk_error *err);

static bool
lists(const struct configuration *c, rk_id id)
{
	return id_set_contains(&c->voters, id) ||
	       id_set_contains(&c->learners, id);
}

static bool
may_be_listed(const struct host *h)
{
	const struct configuration *c;
	size_t i;

	for (i = 0; (c = checks_may_decide(i)); i++) {
		if (lists(c, h->id) || id_set_contains(&c->old, h->id))
			return true;
	}
	return false;
}

static bool
stays_listed(const struct host *h)
{
	const struct configuration *c;
	size_t i;

	for (i = 0; (c = checks_may_decide(i)); i++) {
		if (!lists(c, h->id))
			return false;
	}
	return i > 0;
}

/* ---- the last whole copy ---- */

#define DATA "/data/raft/"
#define LOG  DATA "log/"

/* The saved state of a machine is the only copy of what is forgotten. */
#define STATE DATA "state"

static const char *const entries[] = {LOG, DATA "history/", DATA "machine/",
				      DATA "snapshot/"};

/* What only its own disk can tell a member is there twice: term and vote, who
 * it is, what it is erasing, and which entries it owes. */
static const char *const twice[][2] = {
	{LOG, DATA "log.begun"},
	{DATA "identity.json", DATA "log.begun"},
	{DATA "erasing", DATA "erasing.copy"},
	{DATA "put-back", DATA "put-back.copy"},
};

/* Whether the file is damaged, or would be by `next`, which may be null. */
static bool
is_bad(const struct host *h, const char *path, const struct damage *next)
{
	return (next && damage_is_at(next, path)) ||
	       platter_has_damage(h->disk, path, false);
}

/* A full disk may have no space for the second copy. */
static bool
lacks_both_copies(const struct host *h, const struct damage *next)
{
	size_t i, size;

	for (i = 0; i < LEN(twice); i++) {
		if (is_bad(h, twice[i][0], next) &&
		    (is_bad(h, twice[i][1], next) ||
		     !platter_peek(h->disk, twice[i][1], &size) || !size))
			return true;
	}
	return false;
}

bool
care_lacks_both_copies(const struct host *h)
{
	return lacks_both_copies(h, nullptr);
}

bool
care_is_lost(const struct host *h)
{
	return platter_has_damage(h->disk, LOG, true) ||
	       lacks_both_copies(h, nullptr) || platter_faults(h->disk)->mishap;
}

static bool
has_whole_entries(const struct host *h)
{
	size_t i = 0;

	while (i < LEN(entries) && !is_bad(h, entries[i], nullptr))
		i++;
	return i == LEN(entries) && !h->is_witness && !h->care &&
	       !h->is_damaged && !h->has_holes;
}

/* The last entry that some member has only in its history, or has dropped. */
static rk_index
newest_compacted(void)
{
	const struct world *w = world_now();
	const struct host *h;
	rk_index base = 0;

	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (base < h->kept.base)
			base = h->kept.base;
		if (base < h->compacted)
			base = h->compacted;
		if (base < h->dropped)
			base = h->dropped;
	}
	return base;
}

/* Whether a member other than `spoiled` has whole entries: all that a log has
 * compacted, and all those of the log of `owner`, unless that is null. */
static bool
has_other_copy(const struct host *spoiled, const struct host *owner)
{
	const struct world *w = world_now();
	rk_index last = owner ? owner->kept.last : 0;
	const struct host *h;

	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		/* Nobody asks a member that was removed. */
		if (!stays_listed(h))
			continue;
		if (h != spoiled && has_whole_entries(h) &&
		    h->kept.last >= newest_compacted() &&
		    (!owner ||
		     (h->kept.last >= last && last > h->kept.base &&
		      h->terms_kept[last] == owner->terms_kept[last])))
			return true;
	}
	return false;
}

/* Whether all can repair their logs if that of `spoiled` is damaged, too. */
static bool
all_logs_have_a_copy(const struct host *spoiled)
{
	const struct world *w = world_now();
	const struct host *h;

	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (h->care || h->is_damaged || h->is_astray || h->is_opening ||
		    h->kept.last < h->confirmed || care_is_lost(h) ||
		    ((h == spoiled || is_bad(h, LOG, nullptr)) &&
		     !has_other_copy(spoiled, h)))
			return false;
	}
	return !w->calm;
}

/* Whether a member other than `spoiled` has a whole state of its machine. */
static bool
has_other_state(const struct host *spoiled)
{
	const struct world *w = world_now();
	const struct host *h;

	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (h != spoiled && has_whole_entries(h) && !h->is_astray &&
		    !care_is_lost(h) && !is_bad(h, STATE, nullptr) &&
		    machines_are_safe(h) && may_be_listed(h))
			return !w->calm;
	}
	return false;
}

/* Damage at random may hit any entry, so another member must have all; see
 * strike_entry.c for damage on every member. What a member cannot get back is
 * spared a majority. */
bool
care_may_damage(void *host, const struct damage *d)
{
	bool is_of_log = damage_is_at(d, LOG);
	size_t i;

	for (i = 0; i < LEN(entries); i++) {
		if (damage_is_at(d, entries[i]) &&
		    !has_other_copy(host, nullptr))
			return false;
	}
	if (damage_is_at(d, STATE))
		return has_other_state(host);
	if (lacks_both_copies(host, d))
		return care_may_harm(host);
	return !is_of_log || care_may_harm(host) || all_logs_have_a_copy(host);
}

/* ---- who may be harmed ---- */

/* Whether the member runs and has read its history back. Damage that it has not
 * found is then in nothing that it needs. */
static bool
has_read_all(const struct host *h)
{
	return h->node && h->node->machine &&
	       !history_to_read(machine_history(h->node->machine));
}

/* Whether its disk has what it said that it has, and it may vote: a blank one
 * does not. One that was replaced is a new member. */
static bool
is_sound(const struct host *h)
{
	return h->care != CARE_REMOVE && !h->is_damaged && !h->is_astray &&
	       machines_are_safe(h) && h->kept.last &&
	       h->kept.last >= h->confirmed && !h->owes &&
	       ((!is_bad(h, LOG, nullptr) && !is_bad(h, STATE, nullptr) &&
		 !care_is_lost(h)) ||
		(world_now()->calm && has_read_all(h)));
}

/* Whether a majority of these is sound, also without `harmed`. */
static bool
can_decide(const struct id_set *voters, const struct host *harmed)
{
	const struct world *w = world_now();
	size_t count = 0;
	size_t i;

	for (i = 0; i < voters->count; i++) {
		const struct host *h = &w->hosts[voters->ids[i] - 1];

		count += h != harmed && is_sound(h);
	}
	return !voters->count || count > voters->count / 2;
}

/* Who is harmed has no vote any more, whatever it had acknowledged; so what
 * was committed stays, and nothing else is asked for than that the others can
 * go on: in each configuration that may yet decide. */
bool
care_may_harm(const struct host *h)
{
	const struct configuration *c;
	size_t i;

	if (world_now()->calm || h->is_opening || host_is_hurt(h) ||
	    !has_other_copy(h, nullptr))
		return false;
	for (i = 0; (c = checks_may_decide(i)); i++) {
		if (!can_decide(&c->voters, h) || !can_decide(&c->old, h))
			return false;
	}
	return i > 0;
}

static bool
lists_whole_entries(const struct configuration *c)
{
	const struct world *w = world_now();
	const struct host *h;

	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (lists(c, h->id) && has_whole_entries(h) &&
		    h->kept.last >= newest_compacted())
			return true;
	}
	return false;
}

/* Whoever changes the members knows whose disk is damaged: no majority depends
 * on that disk, and the last whole copy is not removed. Asked by the leader
 * that makes the change at once. */
enum rk_code
__wrap_member_change_check(const struct membership *then,
			   const struct id_set *up, struct rk_error *err)
{
	const struct core *core = world_now()->running->node->core;

	if (world_now()->running->is_astray)
		return __real_member_change_check(then, up, err);
	if (!can_decide(&then->sets.voters, nullptr) ||
	    (lists_whole_entries(&core_configuration(core)->configuration) &&
	     !lists_whole_entries(&then->sets)))
		return error_set(err, RK_REJECTED,
				 "too many disks are damaged");
	if (__real_member_change_check(then, up, err))
		return err->code;
	checks_tried(core_last(core).index + 1, &then->sets);
	return RK_OK;
}

/* Whether the leader takes it for nobody else. */
static bool
knows_it(const struct host *h)
{
	const struct host *leader = faults_leader();
	const struct member_address *a =
		leader ? addresses_member(&leader->node->addresses, h->id)
		       : nullptr;

	if (h->is_refused)
		return false; /* So it says, and ends. */
	return !a || !a->incarnation[0] || !h->node ||
	       strcmp(a->incarnation, h->node->self.incarnation) == 0;
}

/* ---- what becomes of it ---- */

void
care_replace(struct host *h)
{
	world_say(h, "is to be replaced");
	if (h->lost_to < h->kept.last)
		h->lost_to = h->kept.last;
	h->care = CARE_REMOVE;
	h->is_blank = false;
}

/* Give it an empty directory; `is_known`: because it was found to need one. */
static void
renew(struct host *h, bool is_known)
{
	world_say(h, "begins with an empty directory");
	if (h->node || h->repairing)
		host_kill(h, false);
	h->is_blank = true;
	h->is_refused = false;
	h->joins = world_chance(1, 2);
	/* The first one began without, and is started by the same command. */
	if (world_now()->plan.grows)
		h->joins = is_known || h->joins || h->id != 1;
	host_renew(h);
}

void
care_lose(struct host *h)
{
	care_replace(h);
	if (!may_be_listed(h))
		h->care = CARE_ADD;
	renew(h, false);
}

/* By its incarnation, if that is known: a request that comes late must not
 * remove who comes next. */
static void
ask_to_remove(const struct host *h)
{
	const char *recorded = checks_recorded(h->id);
	char url[100];

	snprintf(url, sizeof url, "/v1/members/%" PRIu64 "%s%s", h->id,
		 recorded && recorded[0] ? "?incarnation=" : "",
		 recorded ? recorded : "");
	operator_ask("DELETE", url, "");
}

/* Whether its new directory was admitted while it was about to be removed. */
static bool
has_got_in(const struct host *h)
{
	const char *recorded = checks_recorded(h->id);

	return h->is_blank && h->node && !h->is_astray && recorded &&
	       strcmp(recorded, h->node->self.incarnation) == 0;
}

/* What brings `h` further; true if somebody was asked. */
static bool
remove_next(struct host *h, const struct configuration *c)
{
	if (world_now()->calm && has_got_in(h)) {
		h->care = CARE_ADD;
		return false;
	}
	if (lists(c, h->id)) {
		ask_to_remove(h);
		return true;
	}
	h->care = CARE_ADD;
	h->is_refused = false;
	if (!h->is_blank || world_chance(1, 2))
		renew(h, true);
	return false;
}

static bool
add_next(struct host *h, const struct configuration *c)
{
	char body[256];
	char url[64];

	if (id_set_contains(&c->voters, h->id) && h->node &&
	    core_last(h->node->core).index > 0) {
		world_say(h, "was replaced");
		h->care = CARE_NONE;
		h->is_blank = false;
		world_now()->replaced += h->makings > 0;
		return false;
	}
	/* Something of the directory before came late, and was believed. */
	if (lists(c, h->id) && !knows_it(h)) {
		h->care = CARE_REMOVE;
		return false;
	}
	/* Who joins asks for itself, and gets its vote by itself; unless
	 * somebody has made a learner of it. */
	if (world_chance(9, 10) && (lists(c, h->id) || h->joins))
		return false;
	if (lists(c, h->id)) {
		snprintf(url, sizeof url, "/v1/members/%" PRIu64, h->id);
		operator_ask("PUT", url, "{\"role\":\"joining\"}");
		return true;
	}
	snprintf(body, sizeof body, "{\"id\":%" PRIu64 ",\"url\":\"%s\"}",
		 h->id, h->url);
	operator_ask("POST", "/v1/members", body);
	return true;
}

/* Whether it must be left alone until it has started, or has not. One that was
 * refused tries again and again: to remove it takes nothing of it. */
static bool
is_starting(const struct host *h, const struct configuration *c)
{
	return h->is_opening && !(h->is_refused && lists(c, h->id));
}

/* Whoever took another cluster for this one sees so in its status. */
static void
find_astray(struct world *w)
{
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		struct host *h = &w->hosts[i];

		if (h->is_astray && h->care != CARE_REMOVE)
			care_replace(h);
	}
}

static void
look(void *arg)
{
	struct world *w = world_now();
	const struct configuration *c;
	struct core_status s;
	bool asked = false;
	size_t i;

	(void)arg;
	world_after(w->plan.election_ms * 1000, nullptr, look, nullptr,
		    nullptr);
	c = operator_in_force(&s);
	if (!c || configuration_is_joint(c))
		return;
	find_astray(w);
	for (i = 0; i < w->plan.hosts && !asked; i++) {
		if (is_starting(&w->hosts[i], c))
			continue;
		if (w->hosts[i].care == CARE_REMOVE)
			asked = remove_next(&w->hosts[i], c);
		else if (w->hosts[i].care == CARE_ADD)
			asked = add_next(&w->hosts[i], c);
	}
}

void
care_begin(void)
{
	look(nullptr);
}

void
care_find_damage(void)
{
	struct world *w = world_now();
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		struct host *h = &w->hosts[i];

		if (!platter_is_damaged(h->disk))
			continue;
		h->is_damaged = h->is_damaged || care_is_lost(h);
		/* What the history has lost is found by who reads it back. */
		if (!h->is_damaged && w->plan.rots && world_chance(1, 2))
			continue;
		if (h->node)
			host_kill(h, false);
	}
}

bool
care_is_done(void)
{
	struct world *w = world_now();
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		if (w->hosts[i].care != CARE_NONE)
			return false;
	}
	return true;
}
