/* keep_fate.h - what becomes of an entry when the log's beginning is cut off.
 *
 * This is the only place that decides it. It is pure: the callers read the
 * entry, the clocks and the size of the log. The newest entry of a key also
 * stays as that key's value, whatever its fate here (retention/keep_keys.h). */

#ifndef MEMBER_RETENTION_KEEP_FATE_H
#define MEMBER_RETENTION_KEEP_FATE_H

#include "core/types.h"
#include "member/settings/keep_rules.h"

/* An entry. For a copy (entry/older_copy.h), all but `at` are the original's.
 */
struct keep_entry {
	rk_index at;      /* Where its line is in the log. */
	struct slice key; /* Empty: it has none. */
	uint64_t time_ms;
	/* It is a client's data or deletion, and no duplicate of another one.
	 */
	bool is_original;
	/* Its key is GROUP/failed/N of a group of raft-each, which has since
	 * deleted or replaced it. */
	bool is_settled_job;
};

/* Who cuts the log, and when. */
struct keep_moment {
	bool is_requested; /* By an operator, and not by the setting. */
	uint64_t now_ms;   /* Unix time, as a majority has reached it. */
	/* The lines before it are known to be older than the shortest age. */
	rk_index aged;
	/* The log has its size if it begins here; 0: it is not too large. */
	rk_index within_size;
};

enum keep_fate {
	KEEP_STAYS,
	KEEP_GOES_AS_NO_ORIGINAL,
	KEEP_GOES_BY_AGE,
	KEEP_GOES_AS_BOOKKEEPING, /* raftkit's own, and no rule names it. */
	KEEP_GOES_ON_REQUEST,
	KEEP_GOES_BY_SIZE,
};

enum keep_fate keep_fate(const struct keep_setting *s,
			 const struct keep_entry *e,
			 const struct keep_moment *m);

#define KEEP_NEVER UINT64_MAX

/* The entry goes by its age after this Unix time; or KEEP_NEVER. */
uint64_t keep_fate_expiry_ms(const struct keep_setting *s,
			     const struct keep_entry *e,
			     const struct keep_moment *m);

/* How long each entry that `keys` selects stays at least, whoever cuts the log:
 * an age, or KEEP_NEVER. 0: some may go at any time. Null selects the entries
 * without a key, and those of all keys that are not reserved. */
uint64_t keep_fate_least_age_ms(const struct keep_setting *s,
				const struct key_pattern *keys);

#endif /* MEMBER_RETENTION_KEEP_FATE_H */
