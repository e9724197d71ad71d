/* keep_fate.c - what becomes of an entry when the log's beginning is cut off.
 */

#include "member/retention/keep_fate.h"

#include <string.h>

uint64_t
keep_fate_expiry_ms(const struct keep_setting *s, const struct keep_entry *e,
		    const struct keep_moment *m)
{
	const struct keep_rule *rule = keep_rules_find(s->rules, e->key);
	const uint64_t age_ms = rule != nullptr ? rule->age_ms : s->age_ms;

	if (age_ms == 0)
		return KEEP_NEVER;
	/* Its place in the log shows that its own time is wrong. */
	if (e->at < m->aged && e->time_ms + age_ms >= m->now_ms &&
	    age_ms == keep_rules_shortest_ms(s->rules, s->age_ms))
		return 1;
	return e->time_ms + age_ms;
}

static bool
is_bookkeeping(const struct keep_entry *e)
{
	return e->is_settled_job ||
	       (e->key.len != 0 && e->key.data[0] == KEY_RESERVED);
}

enum keep_fate
keep_fate(const struct keep_setting *s, const struct keep_entry *e,
	  const struct keep_moment *m)
{
	const struct keep_rule *rule = keep_rules_find(s->rules, e->key);
	const bool has_size =
		(rule != nullptr ? rule->size_bytes : s->size_bytes) != 0;

	if (!e->is_original)
		return KEEP_GOES_AS_NO_ORIGINAL;
	if (keep_fate_expiry_ms(s, e, m) < m->now_ms)
		return KEEP_GOES_BY_AGE;
	if (rule == nullptr && is_bookkeeping(e))
		return KEEP_GOES_AS_BOOKKEEPING;
	/* A size says which entries may go when space is short. Without any,
	 * an operator removes all that has no rule. */
	if (m->is_requested && has_size)
		return KEEP_GOES_ON_REQUEST;
	if (m->is_requested)
		return rule != nullptr ||
				       keep_rules_size_bytes(s->rules, 0) != 0
			       ? KEEP_STAYS
			       : KEEP_GOES_ON_REQUEST;
	return has_size && e->at < m->within_size ? KEEP_GOES_BY_SIZE
						  : KEEP_STAYS;
}

/* keep_fate_least_age_ms() for the keys of `class` that no other rule names.
 * They all have the same fate, so one stands for all: no rule can contain the
 * control byte that it ends with. */
static uint64_t
least_age_of_class(const struct keep_setting *s,
		   const struct key_pattern *class)
{
	static const struct keep_moment moments[] = {{.is_requested = true},
						     {.within_size = 1}};
	uint8_t key[LIMIT_KEY_BYTES + 1];
	const struct keep_entry e = {
		.key = {key, class->len + class->is_prefix},
		.is_original = true,
		.is_settled_job = strstr(class->text, KEY_FAILED) != nullptr ||
				  strstr(class->rest, KEY_FAILED) != nullptr};
	size_t i;

	memcpy(key, class->text, class->len);
	key[class->len] = 1;
	for (i = 0; i < sizeof moments / sizeof *moments; i++) {
		if (keep_fate(s, &e, &moments[i]) != KEEP_STAYS)
			return 0;
	}
	return keep_fate_expiry_ms(s, &e, &moments[0]);
}

uint64_t
keep_fate_least_age_ms(const struct keep_setting *s,
		       const struct key_pattern *keys)
{
	static const struct key_pattern all = {.is_prefix = true};
	static const struct key_pattern none = {};
	const struct key_pattern *wanted = keys != nullptr ? keys : &all;
	uint64_t least_ms = least_age_of_class(s, wanted), age_ms;
	size_t i;

	if (keys == nullptr &&
	    (age_ms = least_age_of_class(s, &none)) < least_ms)
		least_ms = age_ms;
	for (i = 0; wanted->is_prefix && i < s->rules->count; i++) {
		const struct key_pattern *named = &s->rules->items[i].keys;
		/* A glob may match keys below a prefix that it does not match.
		 */
		const bool may_apply =
			named->is_prefix
				? key_pattern_may_have(wanted, named->text,
						       named->len)
				: key_pattern_has(wanted, named->text,
						  named->len);

		if (may_apply &&
		    (age_ms = least_age_of_class(s, named)) < least_ms)
			least_ms = age_ms;
	}
	return least_ms;
}
