/* states.c - how far the members have saved the states of their machines. */

#include "member/history/states.h"

#include "base/error.h"
#include "core/configuration.h"
#include "core/quorum.h"
#include "member/node/node.h"

void
states_heard(struct node *n, const struct peer_message *m)
{
	struct states *s = &n->states;
	size_t kept = 0, i;

	if (s->term != core_term(n->core))
		*s = (struct states){.is_wanted = s->is_wanted,
				     .term = core_term(n->core)};
	/* A member that was removed may come back with another disk. */
	for (i = 0; i < s->count; i++) {
		if (s->items[i].id != m->message.from &&
		    configuration_has(
			    &core_configuration(n->core)->configuration,
			    s->items[i].id))
			s->items[kept++] = s->items[i];
	}
	s->count = kept;
	if (kept < LIMIT_MEMBERS)
		s->items[s->count++] =
			(struct saved_state){.id = m->message.from,
					     .is_heard = true,
					     .upto = m->saved};
}

static struct saved_state
find(const struct node *n, rk_id id)
{
	const struct states *s = &n->states;
	size_t i;

	if (id == n->self.id)
		return (struct saved_state){id, true, n->self.saved};
	if (witness_is_self(n, id))
		return (struct saved_state){id, true, LIMIT_NUMBER};
	for (i = 0; i < s->count && s->term == core_term(n->core); i++) {
		if (s->items[i].id == id)
			return s->items[i];
	}
	return (struct saved_state){.id = id};
}

bool
states_are_known(const struct node *n)
{
	const struct id_set *voters =
		&core_configuration(n->core)->configuration.voters;
	size_t i;

	for (i = 0; i < voters->count; i++) {
		if (!find(n, voters->ids[i]).is_heard)
			return false;
	}
	return true;
}

bool
states_exist(const struct node *n)
{
	const struct states *s = &n->states;
	size_t i;

	for (i = 0; i < s->count && s->term == core_term(n->core); i++) {
		if (s->items[i].upto < LIMIT_NUMBER)
			return true;
	}
	return n->self.saved < LIMIT_NUMBER;
}

rk_index
states_saved(const struct node *n)
{
	struct configuration c = core_configuration(n->core)->configuration;
	struct quorum_value values[LIMIT_MEMBERS];
	struct id_set members;
	struct saved_state s;
	bool exists = false;
	size_t i;

	configuration_members(&c, &members);
	for (i = 0; i < members.count; i++) {
		s = find(n, members.ids[i]);
		exists |= s.is_heard && s.upto < LIMIT_NUMBER &&
			  configuration_is_voter(&c, s.id);
		values[i] = (struct quorum_value){s.id, s.upto};
		if (s.upto == LIMIT_NUMBER) {
			id_set_remove(&c.voters, s.id);
			id_set_remove(&c.old, s.id);
		}
	}
	return exists && c.voters.count != 0
		       ? quorum_reached(&c, values, members.count)
		       : LIMIT_NUMBER;
}

enum rk_code
states_need(struct node *n, rk_index upto, struct rk_error *err)
{
	const struct id_set *voters =
		&core_configuration(n->core)->configuration.voters;
	const rk_index saved = states_saved(n);
	struct id_set lacking = {};
	char names[SPACE_NAMES_BYTES];

	if (saved >= upto)
		return RK_OK;
	n->self.to_forget = upto;
	for (size_t i = 0; i < voters->count; i++) {
		if (find(n, voters->ids[i]).upto < upto)
			id_set_add(&lacking, voters->ids[i]);
	}
	space_name_members(&lacking, names);
	error_set(err, RK_REJECTED,
		  "%s: the machine's state is not saved up to entry %" PRIu64
		  " yet",
		  names, upto);
	if (saved == 0)
		return error_hint(err, "try again soon");
	return error_hint(err,
			  "try again soon; entries before %" PRIu64
			  " can be forgotten now",
			  saved + 1);
}
