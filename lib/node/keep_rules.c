/* keep_rules.c - how long the entries of some keys are kept. */

#include "node/keep_rules.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/error.h"
#include "base/quantity.h"

static enum rk_code
read_age(const char *text, uint64_t *age_ms, struct rk_error *err)
{
	uint64_t bytes;

	*age_ms = 0;
	if (strcasecmp(text, "forever") == 0)
		return RK_OK;
	if (quantity_parse_keep(text, &bytes, age_ms, err) || bytes != 0)
		return error_set(err, RK_USAGE,
				 "'%.64s' is not an age such as 90min or 30d, "
				 "or forever",
				 text);
	if (*age_ms != 0 && *age_ms < LIMIT_KEEP_LEAST_MS)
		return error_set(err, RK_USAGE, "%s is too small: at least 1s",
				 text);
	return RK_OK;
}

enum rk_code
keep_rule_read(const char *text, struct keep_rule *rule, struct rk_error *err)
{
	const char *equals = strrchr(text, '='); /* A key may have one, too. */
	char keys[2 * LIMIT_KEY_BYTES];
	int len = (int)(equals - text);

	while (len > 0 && (text[len - 1] == ' ' || text[len - 1] == '\t'))
		len--;
	snprintf(keys, sizeof keys, "%.*s", len, text);
	if (key_pattern_read(&rule->keys, keys, err))
		return err->code;
	/* As a key, it would match nothing, and protect nothing. */
	if (keys[0] == '\'' || keys[0] == '"' || keys[0] == ' ')
		return error_set(err, RK_USAGE,
				 "%.64s: the key begins with a quote or a "
				 "space",
				 text);
	return read_age(equals + 1 + strspn(equals + 1, " \t"), &rule->age_ms,
			err);
}

size_t
keep_rules_position(const struct keep_rules *rules,
		    const struct keep_rule *rule)
{
	size_t i;

	for (i = 0; i < rules->count; i++) {
		if (rules->items[i].keys.is_prefix == rule->keys.is_prefix &&
		    strcmp(rules->items[i].keys.text, rule->keys.text) == 0)
			break;
	}
	return i;
}

const struct keep_rule *
keep_rules_find(const struct keep_rules *rules, struct slice key)
{
	const struct keep_rule *best = NULL, *r;

	for (r = rules->items; r < rules->items + rules->count; r++) {
		if (key.len == 0 ||
		    !key_pattern_has(&r->keys, key.data, key.len))
			continue;
		if (!r->keys.is_prefix)
			return r;
		if (best == NULL || r->keys.len > best->keys.len)
			best = r;
	}
	return best;
}

uint64_t
keep_rules_shortest_ms(const struct keep_rules *rules, uint64_t age_ms)
{
	const struct keep_rule *r;

	for (r = rules->items; r < rules->items + rules->count; r++) {
		if (r->age_ms != 0 && (age_ms == 0 || r->age_ms < age_ms))
			age_ms = r->age_ms;
	}
	return age_ms;
}

bool
keep_rules_have_age(const struct keep_rules *rules)
{
	return keep_rules_shortest_ms(rules, 0) != 0;
}
