/* past_rules.h - the settings `keep` under which the log was cut.
 *
 * A reader proves from the rules that none of its entries is missing
 * (api/log_reader.h). An earlier, stricter setting may have removed some. So
 * the leader records each setting before it cuts by it, as the value of the key
 * @keep. A leader of 0.10.0 preserves it like any other key. The value is JSON:
 *
 *   {"settings":[
 *     {"keep":{"age_ms":0,"size_bytes":0,"rules":
 *        {"audit":{"age_ms":86400000,"size_bytes":0}}},
 *      "before":1200,"until_ms":1795417933794},
 *     {"keep":{"age_ms":0,"size_bytes":0,"rules":{}}}]}
 *
 * The settings are listed oldest first, and the last one is in force. In
 * `keep`, `age_ms` and `size_bytes` are the limits for entries without a rule.
 * `rules` has those for each key, or for a prefix followed by an asterisk. 0
 * means no limit. An earlier setting ended at the Unix time `until_ms`, when
 * the log began with the entry `before`. If the record would exceed 64 KiB, its
 * oldest settings are merged into one without `keep`, which may have removed
 * any entry before its `before`.
 *
 * A proof needs a copy of an entry that precedes the reader. Cuts before the
 * first copy cannot hide anything from such a reader, so the record begins with
 * that copy. */

#ifndef MEMBER_RETENTION_PAST_RULES_H
#define MEMBER_RETENTION_PAST_RULES_H

#include "member/leader/changes.h"

#define PAST_RULES_KEY "@keep"

/* Whether the record ends with this leader's setting, so that the change `c`
 * may cut. RK_REJECTED: ask again in the next pass. */
[[nodiscard]] enum rk_code past_rules_record(struct node *n, struct change *c,
					     struct rk_error *err);

/* As the leader, record the setting once all members have it. Cuts without a
 * record thus count as made under that setting. */
void past_rules_tick(struct node *n);

/* What a reader wants to have stayed. */
struct past_proof {
	const struct key_pattern *keys; /* As for keep_fate_least_age_ms(). */
	rk_index from;
	uint64_t since_ms; /* None of the entries is older; Unix time. */
	uint64_t now_ms;
};

/* Whether all recorded settings have kept those entries. False also if the
 * record cannot be read, as without a table of keys. */
bool past_rules_have_kept(struct node *n, const struct past_proof *proof);

void past_rules_close(struct node *n);

#endif /* MEMBER_RETENTION_PAST_RULES_H */
