/* member_change.c - compute the new members from a requested change. */

#include <inttypes.h>
#include <string.h>

#include "base/error.h"
#include "core/configuration.h"
#include "member/cluster/member_change.h"

size_t
member_change_quorum(const struct id_set *voters)
{
	return voters->count / 2 + 1;
}

enum member_kind
member_change_kind(const struct membership *m, rk_id id)
{
	if (id_set_contains(&m->sets.voters, id))
		return MEMBER_VOTER;
	if (!id_set_contains(&m->sets.learners, id))
		return MEMBER_NONE;
	return addresses_member(&m->addresses, id)->joining ? MEMBER_JOINING
							    : MEMBER_LEARNER;
}

void
member_change_trim(struct membership *m)
{
	struct addresses *a = &m->addresses;
	size_t i = 0;

	while (i < a->count) {
		rk_id id = a->members[i].id;

		if (configuration_has(&m->sets, id))
			i++;
		else
			addresses_remove(a, id);
	}
}

/* Make `id`, which has an address, a member of this kind. */
static void
assign(struct membership *m, rk_id id, enum member_kind kind)
{
	id_set_remove(&m->sets.voters, id);
	id_set_remove(&m->sets.learners, id);
	if (kind == MEMBER_VOTER)
		id_set_add(&m->sets.voters, id);
	else
		id_set_add(&m->sets.learners, id);
	addresses_set_joining(&m->addresses, id, kind == MEMBER_JOINING);
}

static enum rk_code
check_voters(const struct membership *m, struct rk_error *err)
{
	if (m->sets.voters.count != 0)
		return RK_OK;
	error_set(err, RK_REJECTED, "there must be a voter");
	return error_hint(err, "add another one first, or stop the member");
}

static enum rk_code
set_url(struct membership *m, rk_id id, const char *url, struct rk_error *err)
{
	rk_id owner = addresses_owner(&m->addresses, url);

	if (owner != 0 && owner != id)
		return error_set(err, RK_REJECTED, "%s is member %" PRIu64, url,
				 owner);
	if (!addresses_set(&m->addresses, id, url))
		return error_set(err, RK_USAGE,
				 "%s: not an address like "
				 "http://127.0.0.1:7401",
				 url);
	return RK_OK;
}

static enum rk_code
add_new(struct membership *m, const struct change_spec *w, struct rk_error *err)
{
	if (m->sets.voters.count + m->sets.learners.count == LIMIT_MEMBERS)
		return error_set(err, RK_REJECTED,
				 "there are %d members: no more are allowed",
				 LIMIT_MEMBERS);
	if (set_url(m, w->id, w->url, err))
		return err->code;
	addresses_set_incarnation(&m->addresses, w->id, w->incarnation);
	addresses_set_witness(&m->addresses, w->id, w->is_witness);
	assign(m, w->id, w->kind);
	return RK_OK;
}

/* The id to add exists already. It may be the same member, perhaps with a new
 * address, or another one. */
static enum rk_code
add_again(struct membership *m, const struct change_spec *w,
	  struct rk_error *err)
{
	const struct member_address *a = addresses_member(&m->addresses, w->id);
	bool is_same = w->incarnation[0] != '\0' &&
		       strcmp(a->incarnation, w->incarnation) == 0;

	if (w->incarnation[0] != '\0' && a->incarnation[0] != '\0' &&
	    !is_same) {
		error_set(err, RK_REJECTED,
			  "member %" PRIu64 " has another data directory: "
			  "the cluster knows it as incarnation %s, not %s",
			  w->id, a->incarnation, w->incarnation);
		return error_hint(err,
				  "if its directory is lost: raft-member "
				  "remove %" PRIu64 ", then add it again",
				  w->id);
	}
	if (strcmp(a->url, w->url) != 0 && !is_same) {
		error_set(err, RK_REJECTED,
			  "member %" PRIu64 " already exists, at %s", w->id,
			  a->url);
		return error_hint(err,
				  "raft-member set changes addresses; remove "
				  "the member first to replace it");
	}
	if (set_url(m, w->id, w->url, err))
		return err->code;
	if (w->incarnation[0] != '\0')
		addresses_set_incarnation(&m->addresses, w->id, w->incarnation);
	if (w->is_witness)
		addresses_set_witness(&m->addresses, w->id, true);
	/* A member's own request, which has its incarnation, never changes its
	 * kind. It may not know yet that it was added as a learner. */
	if (w->incarnation[0] == '\0' && w->kind > member_change_kind(m, w->id))
		assign(m, w->id, w->kind);
	return RK_OK;
}

static enum rk_code
assign_one(struct membership *m, const struct change_spec *w,
	   struct rk_error *err)
{
	if (member_change_kind(m, w->id) == MEMBER_NONE)
		return error_set(err, RK_ABSENT, "there is no member %" PRIu64,
				 w->id);
	if (w->url[0] != '\0' && set_url(m, w->id, w->url, err))
		return err->code;
	if (w->kind != MEMBER_NONE)
		assign(m, w->id, w->kind);
	return check_voters(m, err);
}

/* Remove a member. If an incarnation is given, another directory may have
 * replaced it meanwhile. */
static enum rk_code
remove_one(struct membership *m, const struct change_spec *w,
	   struct rk_error *err)
{
	const struct member_address *a = addresses_member(&m->addresses, w->id);

	if (a != nullptr && w->incarnation[0] != '\0' &&
	    strcmp(a->incarnation, w->incarnation) != 0) {
		error_set(err, RK_REJECTED,
			  "member %" PRIu64
			  " was replaced: it is no longer incarnation %s, "
			  "which was to be removed",
			  w->id, w->incarnation);
		return error_hint(
			err, "to remove the new one too, repeat the command");
	}
	id_set_remove(&m->sets.voters, w->id);
	id_set_remove(&m->sets.learners, w->id);
	member_change_trim(m);
	return check_voters(m, err);
}

static enum rk_code
set_all(struct membership *m, const struct addresses *members,
	struct rk_error *err)
{
	const struct member_address *old;
	struct addresses now = m->addresses;
	size_t i;

	if (members->count > LIMIT_MEMBERS)
		return error_set(err, RK_USAGE, "more than %d members",
				 LIMIT_MEMBERS);
	*m = (struct membership){
		.addresses = {.version = now.version,
			      .kept = now.kept,
			      .omits_authors = now.omits_authors}};
	for (i = 0; i < members->count; i++) {
		rk_id id = members->members[i].id;

		if (set_url(m, id, members->members[i].url, err))
			return err->code;
		old = addresses_member(&now, id);
		if (old != nullptr)
			addresses_keep(&m->addresses, old);
		id_set_add(&m->sets.voters, id);
	}
	return check_voters(m, err);
}

static void
record(struct membership *m, const struct addresses *seen)
{
	size_t i;

	for (i = 0; i < seen->count; i++) {
		const struct member_address *s = &seen->members[i];
		const struct member_address *a =
			addresses_member(&m->addresses, s->id);

		/* A known incarnation never changes; the member must be removed
		 * first. */
		if (a != nullptr && a->incarnation[0] == '\0')
			addresses_set_incarnation(&m->addresses, s->id,
						  s->incarnation);
		if (a != nullptr)
			addresses_set_knows(&m->addresses, s->id, s->knows);
		if (a != nullptr && s->witness &&
		    strcmp(a->incarnation, s->incarnation) == 0)
			addresses_set_witness(&m->addresses, s->id, true);
	}
}

static bool
differs(const struct membership *a, const struct membership *b)
{
	size_t i;

	if (a->addresses.kept.index != b->addresses.kept.index ||
	    a->addresses.version != b->addresses.version ||
	    a->addresses.omits_authors != b->addresses.omits_authors)
		return true;
	if (!id_set_equals(&a->sets.voters, &b->sets.voters) ||
	    !id_set_equals(&a->sets.learners, &b->sets.learners) ||
	    a->addresses.count != b->addresses.count)
		return true;
	for (i = 0; i < a->addresses.count; i++) {
		const struct member_address *x = &a->addresses.members[i];
		const struct member_address *y = &b->addresses.members[i];

		if (x->id != y->id || x->joining != y->joining ||
		    x->witness != y->witness || x->knows != y->knows ||
		    strcmp(x->url, y->url) != 0 ||
		    strcmp(x->incarnation, y->incarnation) != 0)
			return true;
	}
	return false;
}

enum rk_code
member_change(const struct membership *now, const struct change_spec *w,
	      struct membership *then, bool *changed, struct rk_error *err)
{
	enum rk_code rc = RK_OK;

	*then = *now;
	then->sets.old.count = 0;
	switch (w->type) {
	case CHANGE_ADD:
		rc = member_change_kind(now, w->id) == MEMBER_NONE
			     ? add_new(then, w, err)
			     : add_again(then, w, err);
		break;
	case CHANGE_ASSIGN:
		rc = assign_one(then, w, err);
		break;
	case CHANGE_REMOVE:
		rc = remove_one(then, w, err);
		break;
	case CHANGE_SET:
		rc = set_all(then, &w->members, err);
		break;
	case CHANGE_RECORD:
		record(then, &w->members);
		break;
	case CHANGE_FORGET:
		/* Forgotten entries never come back. */
		if (w->kept.index <= now->addresses.kept.index)
			break;
		then->addresses.kept = w->kept;
		addresses_raise(&then->addresses, VERSION_FORGETS);
		break;
	case CHANGE_ERASE:
		addresses_raise(&then->addresses, VERSION_ERASES);
		break;
	case CHANGE_VERSION:
		addresses_raise(&then->addresses, CLUSTER_VERSION);
		break;
	case CHANGE_AUTHORS:
		addresses_raise(&then->addresses, VERSION_AUTHORS);
		break;
	case CHANGE_FENCE:
		/* Any new configuration gets it: members_encode_own(). */
		*changed = now->addresses.fence == 0;
		return RK_OK;
	}
	*changed = !rc && differs(now, then);
	return rc;
}

enum rk_code
member_change_check(const struct membership *then, const struct id_set *up,
		    struct rk_error *err)
{
	size_t needed = member_change_quorum(&then->sets.voters);
	size_t count = 0, i;

	for (i = 0; i < then->sets.voters.count; i++)
		count += id_set_contains(up, then->sets.voters.ids[i]);
	if (count >= needed)
		return RK_OK;
	error_set(err, RK_REJECTED,
		  "the quorum would be lost: of the %zu voters %zu are known "
		  "to be up, and %zu are needed",
		  then->sets.voters.count, count, needed);
	return error_hint(err, "start or remove those that are down first; "
			       "add new ones as learners");
}

size_t
member_change_data_voters(const struct membership *m,
			  const struct id_set *witnesses)
{
	size_t count = 0, i;

	for (i = 0; i < m->sets.voters.count; i++)
		count += !id_set_contains(witnesses, m->sets.voters.ids[i]);
	return count;
}

enum rk_code
member_change_second_witness(rk_id first, struct rk_error *err)
{
	error_set(err, RK_REJECTED,
		  "member %" PRIu64 " is a witness already, and a cluster can "
		  "have only one",
		  first);
	return error_hint(
		err, "to replace it, begin with raft-member remove %" PRIu64,
		first);
}

/* Check the witness `id`, which is new or gets its vote. */
static enum rk_code
check_new_witness(const struct membership *then, rk_id id,
		  const struct id_set *witnesses, struct rk_error *err)
{
	rk_id other;
	size_t i;

	for (i = 0; i < witnesses->count; i++) {
		other = witnesses->ids[i];
		if (other != id &&
		    member_change_kind(then, other) != MEMBER_NONE)
			return member_change_second_witness(other, err);
	}
	if (member_change_kind(then, id) != MEMBER_VOTER ||
	    member_change_data_voters(then, witnesses) >= 2)
		return RK_OK;
	error_set(err, RK_REJECTED,
		  "member %" PRIu64 " is a witness, and needs two data members "
		  "with a vote",
		  id);
	return error_hint(err, "add another data member first");
}

enum rk_code
member_change_check_witness(const struct membership *now,
			    const struct membership *then,
			    const struct id_set *witnesses,
			    struct rk_error *err)
{
	enum member_kind was, is;
	size_t i;

	for (i = 0; i < witnesses->count; i++) {
		was = member_change_kind(now, witnesses->ids[i]);
		is = member_change_kind(then, witnesses->ids[i]);
		if (is > was && (was == MEMBER_NONE || is == MEMBER_VOTER) &&
		    check_new_witness(then, witnesses->ids[i], witnesses, err))
			return err->code;
	}
	if (member_change_data_voters(then, witnesses) != 0)
		return RK_OK;
	error_set(err, RK_REJECTED,
		  "only a witness would have a vote, and it keeps no history");
	return error_hint(err, "add another data member first");
}
