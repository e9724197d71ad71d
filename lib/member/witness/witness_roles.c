/* witness_roles.c - which member is a witness. */

#include "member/witness/witness_roles.h"

#include <string.h>

#include "core/configuration.h"
#include "member/node/node.h"

void
roles_left(struct node *n, rk_id id)
{
	struct roles *r = &n->roles;
	size_t i;

	for (i = 0; i < r->count; i++) {
		if (r->items[i].id == id) {
			r->items[i] = r->items[--r->count];
			return;
		}
	}
}

void
roles_heard(struct node *n, const struct peer_message *m)
{
	struct roles *r = &n->roles;

	roles_left(n, m->message.from);
	if (!m->is_witness || r->count == LIMIT_MEMBERS)
		return;
	r->items[r->count].id = m->message.from;
	memcpy(r->items[r->count++].incarnation, m->incarnation,
	       MEMBER_INCARNATION);
}

/* Whether member `id` has said it is a witness; "": any incarnation of it. */
static bool
has_said(const struct node *n, rk_id id, const char *incarnation)
{
	const struct roles *r = &n->roles;
	size_t i;

	if (id == n->self.id)
		return n->settings.witness != 0 &&
		       strcmp(incarnation, n->self.incarnation) == 0;
	for (i = 0; i < r->count; i++) {
		if (r->items[i].id == id)
			return incarnation[0] == '\0' ||
			       strcmp(incarnation, r->items[i].incarnation) ==
				       0;
	}
	return false;
}

void
roles_record(const struct node *n, struct addresses *a)
{
	struct member_address *m;

	for (m = a->members; m < a->members + a->count; m++) {
		if (m->incarnation[0] != '\0' &&
		    has_said(n, m->id, m->incarnation))
			m->witness = true;
	}
}

bool
witness_is_self(const struct node *n, rk_id id)
{
	const struct member_address *a;

	if (id == n->self.id)
		return n->settings.witness != 0;
	a = addresses_member(&n->addresses, id);
	if (a == nullptr)
		return has_said(n, id, "");
	return a->witness || has_said(n, id, a->incarnation);
}

void
roles_witnesses(const struct node *n, struct id_set *witnesses)
{
	size_t i;

	witnesses->count = 0;
	for (i = 0; i < n->addresses.count; i++) {
		if (witness_is_self(n, n->addresses.members[i].id) &&
		    witnesses->count < LIMIT_MEMBERS)
			id_set_add(witnesses, n->addresses.members[i].id);
	}
}

bool
roles_witness_leads(const struct node *n)
{
	return witness_is_self(n, core_leader(n->core));
}

static size_t
voting_witnesses(const struct node *n)
{
	const struct id_set *voters =
		&core_configuration(n->core)->configuration.voters;
	size_t count = 0, i;

	for (i = 0; i < voters->count; i++)
		count += witness_is_self(n, voters->ids[i]);
	return count;
}

const char *
roles_trouble(const struct node *n)
{
	size_t witnesses = voting_witnesses(n);

	if (witnesses > 1)
		return "a cluster can have only one witness: empty the other's "
		       "directory and start it without --witness";
	if (witnesses == 1 &&
	    core_configuration(n->core)->configuration.voters.count < 3)
		return "a witness needs two data members: empty all "
		       "directories and list three members in --members";
	return nullptr;
}

rk_id
roles_successor(const struct node *n)
{
	const struct id_set *voters =
		&core_configuration(n->core)->configuration.voters;
	const struct core_stream_status *t;
	bool is_responsive, best_is_responsive = false;
	rk_id best = n->self.id;
	struct core_status s;
	rk_index match = 0;

	if (voting_witnesses(n) == 0 || core_is_transferring(n->core))
		return 0;
	core_status(n->core, &s);
	for (t = s.streams; t < s.streams + s.stream_count; t++) {
		if (!id_set_contains(voters, t->peer) ||
		    witness_is_self(n, t->peer) ||
		    id_set_contains(&n->down, t->peer))
			continue;
		is_responsive =
			t->contact_ms != 0 &&
			n->now_ms - t->contact_ms <
				n->settings.core.election_timeout_min_ms;
		if (is_responsive != best_is_responsive ? best_is_responsive
							: t->match < match)
			continue;
		best = t->peer;
		match = t->match;
		best_is_responsive = is_responsive;
	}
	return best;
}
