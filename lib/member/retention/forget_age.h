/* forget_age.h - find the entries that are older than some time.
 *
 * An entry has the time that its leader believed, which may be wrong. But the
 * order of the log is certain. So a time is doubtful if it is in the future, or
 * earlier than that of an entry before it. Such an entry neither ends the
 * search nor counts as old by itself: it is old once a later entry is.
 *
 * A time in the future delays no other entry, and counts as right once it
 * has come. Under a rule that is longer than the shortest age, such an entry
 * stays until its own time has expired. One that looks expired too soon
 * stays in place until the entry before it is as old as the rule asks. */

#ifndef MEMBER_RETENTION_FORGET_AGE_H
#define MEMBER_RETENTION_FORGET_AGE_H

#include "entry/line.h"
#include "member/node/node.h"

/* What the times of a series of entries show. */
struct timeline {
	uint64_t latest_ms; /* The latest time that is not doubtful. */
	rk_index last; /* The last entry whose time is not doubtful; or 0. */
};

/* The search, which may take several passes. Its times are Unix time. */
struct age_search {
	uint64_t limit_ms;   /* Entries before this time are old. */
	uint64_t horizon_ms; /* Later times are in the future. */
	rk_index next;
	struct timeline old;
	/* These are about the entries after old.last. */
	rk_index doubtful; /* The first that nothing later can prove old. */
	bool has_backdated;
};

/* Whether the time of an entry is earlier than the timeline allows. */
bool forget_timeline_refutes(const struct timeline *t, uint64_t time_ms);

/* Add an entry whose time is not doubtful. */
void forget_timeline_add(struct timeline *t, const struct line *line);

void age_search_begin(struct age_search *s, const struct node *n,
		      uint64_t limit_ms);

/* Find the first entry that is not known to be old; at most the last of the
 * history. RK_REJECTED: call it again in the next pass. */
[[nodiscard]] enum rk_code
age_search_run(struct age_search *s, struct history *h, struct portion portion,
	       rk_index *first, struct rk_error *err);

#endif /* MEMBER_RETENTION_FORGET_AGE_H */
