/* keep_rules.c - how long the entries of some keys are kept. */

#include "member/settings/keep_rules.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/error.h"
#include "base/quantity.h"

#define BLANKS " \t"

/* Read a size or an age. Too small a value is refused: entries would be
 * forgotten before anybody has read them. */
static enum rk_code
read_limit(const char *text, uint64_t *size_bytes, uint64_t *age_ms,
	   struct rk_error *err)
{
	if (quantity_parse_keep(text, size_bytes, age_ms, err))
		return err->code;
	if ((*size_bytes != 0 && *size_bytes < LIMIT_KEEP_LEAST_BYTES) ||
	    (*age_ms != 0 && *age_ms < LIMIT_KEEP_LEAST_MS))
		return error_set(err, RK_USAGE,
				 "%s is too small: at least 1MiB or 1s", text);
	return RK_OK;
}

static enum rk_code
read_age(const char *text, uint64_t *age_ms, struct rk_error *err)
{
	uint64_t bytes = 0;

	*age_ms = 0;
	if (strcasecmp(text, "forever") == 0)
		return RK_OK;
	if (quantity_parse_keep(text, &bytes, age_ms, err) || bytes != 0)
		return error_set(err, RK_USAGE,
				 "'%.64s' is not an age such as 90min or 30d, "
				 "or forever%s",
				 text,
				 bytes != 0 ? "; a size follows the age, as in "
					      "30d,20GiB or forever,20GiB"
					    : "");
	if (*age_ms != 0 && *age_ms < LIMIT_KEEP_LEAST_MS)
		return error_set(err, RK_USAGE, "%s is too small: at least 1s",
				 text);
	return RK_OK;
}

/* The comma between an age and a size; null: there is none. A comma after a
 * digit is part of a number, as in 1,5GiB. */
static const char *
find_separator(const char *text)
{
	const char *comma = strchr(text, ',');

	if (comma == nullptr || comma == text ||
	    isdigit((unsigned char)comma[-1]))
		return nullptr;
	return comma;
}

/* Read `AGE,SIZE`, whose separator is `comma`. */
static enum rk_code
read_pair(const char *text, const char *comma, uint64_t *size_bytes,
	  uint64_t *age_ms, struct rk_error *err)
{
	const char *size = comma + 1 + strspn(comma + 1, BLANKS);
	int len = (int)(comma - text);
	uint64_t ignored;
	char age[128];

	while (len > 0 && strchr(BLANKS, text[len - 1]) != nullptr)
		len--;
	snprintf(age, sizeof age, "%.*s", len, text);
	if (read_age(age, age_ms, err) ||
	    read_limit(size, size_bytes, &ignored, err))
		return err->code;
	if (*size_bytes == 0)
		return error_set(err, RK_USAGE,
				 "'%.64s' is not a size such as 20GiB", size);
	return RK_OK;
}

enum rk_code
keep_limits_read(const char *text, uint64_t *size_bytes, uint64_t *age_ms,
		 struct rk_error *err)
{
	const char *comma = find_separator(text);

	return comma != nullptr
		       ? read_pair(text, comma, size_bytes, age_ms, err)
		       : read_limit(text, size_bytes, age_ms, err);
}

enum rk_code
keep_rule_read(const char *text, struct keep_rule *rule, struct rk_error *err)
{
	const char *equals = strrchr(text, '='); /* A key may have one, too. */
	const char *limits = equals + 1 + strspn(equals + 1, BLANKS);
	const char *comma = find_separator(limits);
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
	rule->size_bytes = 0;
	if (comma != nullptr)
		return read_pair(limits, comma, &rule->size_bytes,
				 &rule->age_ms, err);
	return read_age(limits, &rule->age_ms, err);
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
	const struct keep_rule *best = nullptr, *r;

	for (r = rules->items; r < rules->items + rules->count; r++) {
		if (key.len == 0 ||
		    !key_pattern_has(&r->keys, key.data, key.len))
			continue;
		if (!r->keys.is_prefix)
			return r;
		if (best == nullptr || r->keys.len > best->keys.len)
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

uint64_t
keep_rules_size_bytes(const struct keep_rules *rules, uint64_t size_bytes)
{
	size_t i;

	for (i = 0; i < rules->count && size_bytes == 0; i++)
		size_bytes = rules->items[i].size_bytes;
	return size_bytes;
}

enum rk_code
keep_rules_check_size(const struct keep_rules *rules, uint64_t size_bytes,
		      struct rk_error *err)
{
	const uint64_t first = keep_rules_size_bytes(rules, size_bytes);
	const struct keep_rule *r;

	for (r = rules->items; r < rules->items + rules->count; r++) {
		if (r->size_bytes == 0 || r->size_bytes == first)
			continue;
		error_set(err, RK_USAGE,
			  "keep has two sizes: %" PRIu64 " bytes, and %" PRIu64
			  " for %s%s",
			  first, r->size_bytes, r->keys.text,
			  r->keys.is_prefix ? "*" : "");
		return error_hint(err, "a size is that of the whole log, so "
				       "give the same one in each line");
	}
	return RK_OK;
}

bool
keep_rules_have_age(const struct keep_rules *rules)
{
	return keep_rules_shortest_ms(rules, 0) != 0;
}
