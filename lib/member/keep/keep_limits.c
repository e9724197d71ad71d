/* keep_limits.c - the limits that the setting `keep` puts on a member's log. */

#include "member/keep/keep_limits.h"

#include "member/node/node.h"

/* A size is enforced in steps of this part, as each is an entry of its own. */
#define SIZE_PART 16

bool
keep_limits_have_rules(const struct node *n)
{
	return n->settings.keep_rules.count != 0 &&
	       n->addresses.version >= VERSION_KEYS;
}

struct keep_setting
keep_limits_setting(const struct node *n)
{
	return (struct keep_setting){.rules = &n->settings.keep_rules,
				     .age_ms = n->settings.keep_ms,
				     .size_bytes = n->settings.keep_bytes};
}

uint64_t
keep_limits_shortest_ms(const struct node *n)
{
	const struct node_settings *s = &n->settings;

	return keep_limits_have_rules(n)
		       ? keep_rules_shortest_ms(&s->keep_rules, s->keep_ms)
		       : s->keep_ms;
}

uint64_t
keep_limits_used_bytes(const struct node *n)
{
	const struct history *h = machine_history(n->machine);

	return history_bytes(h) - history_beginning(h)->offset;
}

uint64_t
keep_limits_size_bytes(const struct node *n)
{
	const struct node_settings *s = &n->settings;

	return keep_limits_have_rules(n)
		       ? keep_rules_size_bytes(&s->keep_rules, s->keep_bytes)
		       : s->keep_bytes;
}

uint64_t
keep_limits_target_bytes(const struct node *n)
{
	const uint64_t most = keep_limits_size_bytes(n);

	return keep_limits_used_bytes(n) > most ? most - most / SIZE_PART : 0;
}

enum rk_code
keep_limits_find_cut(const struct node *n, uint64_t size_bytes, rk_index *first,
		     struct rk_error *err)
{
	struct history *h = machine_history(n->machine);

	*first = 0;
	if (history_bytes(h) > size_bytes &&
	    history_index_at(h, history_bytes(h) - size_bytes, first, err))
		return err->code;
	if (*first > history_last(h))
		*first = history_last(h);
	return RK_OK;
}
