/* changes_witness.c - which changes of the members a witness allows.
 *
 * A witness with a single data member is safe, as both must confirm an entry,
 * but there is only one copy. That state is needed to replace a lost data
 * member under its old id and address. So an operator may remove one of two
 * data members, but only if it is down; the leader never does so by itself. */

#include "base/error.h"
#include "core/configuration.h"
#include "member/leader/changes.h"

/* Whether `m` has a witness with a vote, and only one other voter. */
static bool
has_one_copy(const struct membership *m, const struct id_set *witnesses)
{
	return m->sets.voters.count == 2 &&
	       member_change_data_voters(m, witnesses) == 1;
}

/* The member `id` is to lose its vote. It may have failed a moment ago, so it
 * counts as up only if it has answered since the request came. */
static enum rk_code
check_is_down(const struct node *n, struct change *c, rk_id id,
	      struct rk_error *err)
{
	uint64_t after_ms =
		c->since_ms + n->settings.core.heartbeat_interval_ms;
	struct core_status s;
	struct id_set up;
	size_t i;

	changes_up(n, &up);
	if (id_set_contains(&n->down, id) ||
	    (!id_set_contains(&up, id) && !changes_is_young(n)))
		return RK_OK;
	core_status(n->core, &s);
	for (i = 0; i < s.stream_count; i++) {
		if (s.streams[i].peer == id)
			c->needs_time = s.streams[i].contact_ms <= after_ms;
	}
	error_set(err, RK_REJECTED,
		  "member %" PRIu64 " is up, and without it the witness would "
		  "have only one data member",
		  id);
	return error_hint(err, "add another data member first, or remove the "
			       "witness; or stop this member, to replace it");
}

enum rk_code
changes_check_witness(const struct node *n, struct change *c,
		      struct rk_error *err)
{
	const struct id_set *voters = &c->before.sets.voters;
	struct id_set witnesses;
	size_t i;

	roles_witnesses(n, &witnesses);
	if (c->spec.is_witness && witnesses.count < LIMIT_MEMBERS)
		id_set_add(&witnesses, c->spec.id);
	if (witnesses.count == 0 || !c->is_changed)
		return RK_OK;
	c->needs_time = false;
	if (member_change_check_witness(&c->before, &c->after, &witnesses, err))
		return err->code;
	if (!has_one_copy(&c->after, &witnesses))
		return RK_OK;
	for (i = 0; i < voters->count; i++) {
		if (!id_set_contains(&c->after.sets.voters, voters->ids[i]) &&
		    !id_set_contains(&witnesses, voters->ids[i]) &&
		    check_is_down(n, c, voters->ids[i], err))
			return err->code;
	}
	return RK_OK;
}

bool
changes_may_promote(const struct node *n, rk_id id)
{
	struct membership now, then;
	struct id_set witnesses;
	struct rk_error ignored;

	roles_witnesses(n, &witnesses);
	changes_now(n, &now);
	then = now;
	id_set_remove(&then.sets.learners, id);
	id_set_add(&then.sets.voters, id);
	return member_change_check_witness(&now, &then, &witnesses, &ignored) ==
	       RK_OK;
}

bool
changes_needs_member(const struct node *n, rk_id id)
{
	struct id_set witnesses;
	struct membership then;

	roles_witnesses(n, &witnesses);
	changes_now(n, &then);
	if (member_change_kind(&then, id) != MEMBER_VOTER)
		return false;
	id_set_remove(&then.sets.voters, id);
	return has_one_copy(&then, &witnesses);
}
