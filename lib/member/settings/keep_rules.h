/* keep_rules.h - how long the entries of some keys are kept. */

#ifndef MEMBER_SETTINGS_KEEP_RULES_H
#define MEMBER_SETTINGS_KEEP_RULES_H

#include "entry/key.h"

struct keep_rule {
	struct key_pattern keys;
	uint64_t age_ms; /* 0: for ever. */
	/* The entries go earlier while the whole log is larger; 0: never. */
	uint64_t size_bytes;
};

struct keep_rules {
	struct keep_rule items[LIMIT_KEEP_RULES];
	size_t count;
};

/* All lines of the setting `keep`. */
struct keep_setting {
	const struct keep_rules *rules;
	/* Of the line without a key; 0: it has no such limit. */
	uint64_t age_ms;
	uint64_t size_bytes;
};

/* Read the setting `keep` without a key: `SIZE`, `AGE` or `AGE,SIZE`. What is
 * not given is 0. */
[[nodiscard]] enum rk_code keep_limits_read(const char *text,
					    uint64_t *size_bytes,
					    uint64_t *age_ms,
					    struct rk_error *err);

/* Read `KEY=AGE` or `KEY=AGE,SIZE`, where KEY may be `PREFIX*`. */
[[nodiscard]] enum rk_code
keep_rule_read(const char *text, struct keep_rule *rule, struct rk_error *err);

/* The number of the rule for the same keys as `rule`; else rules->count. */
size_t keep_rules_position(const struct keep_rules *rules,
			   const struct keep_rule *rule);

/* The most specific rule for a key: its own, or that with the longest prefix.
 * Null: none matches. */
const struct keep_rule *keep_rules_find(const struct keep_rules *rules,
					struct slice key);

/* The shortest of the rules' ages and `age_ms`; 0: all are for ever. */
uint64_t keep_rules_shortest_ms(const struct keep_rules *rules,
				uint64_t age_ms);

/* The one size of the log: `size_bytes`, which is that of the setting without a
 * key, or else that of the rules. 0: there is none. */
uint64_t keep_rules_size_bytes(const struct keep_rules *rules,
			       uint64_t size_bytes);

/* RK_USAGE if the rules and `size_bytes` have different sizes. */
[[nodiscard]] enum rk_code keep_rules_check_size(const struct keep_rules *rules,
						 uint64_t size_bytes,
						 struct rk_error *err);

/* Whether some rule has an age. Then the data of forgotten entries must leave
 * the member's files, even if that frees little space. */
bool keep_rules_have_age(const struct keep_rules *rules);

#endif /* MEMBER_SETTINGS_KEEP_RULES_H */
