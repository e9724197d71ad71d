/* roles.c - which member is a witness. */

#include "node/roles.h"

#include <string.h>

#include "node/node.h"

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

/* Whether that member has said it is a witness; "": any incarnation of it. */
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
node_is_witness(const struct node *n, rk_id id)
{
	const struct member_address *a;

	if (id == n->self.id)
		return n->settings.witness != 0;
	a = addresses_member(&n->addresses, id);
	if (a == NULL)
		return has_said(n, id, "");
	return a->witness || has_said(n, id, a->incarnation);
}
