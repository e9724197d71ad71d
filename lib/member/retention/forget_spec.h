/* forget_spec.h - a change that forgets the oldest entries, while it is
 * planned.
 */

#ifndef MEMBER_RETENTION_FORGET_SPEC_H
#define MEMBER_RETENTION_FORGET_SPEC_H

#include "member/leader/changes.h"
#include "member/retention/forget_age.h"

/* How long the leader's own change may go without progress. Requests wait
 * meanwhile. */
#define FORGET_OWN_MS 500

/* An unfinished request that is repeated within this time goes on where it was.
 * The setting does not interrupt it. */
#define FORGET_REPEAT_MS 10000

/* How much a client, or the setting `keep`, has asked to forget. */
struct forget_limit {
	unsigned by; /* enum forget_by */
	uint64_t value;
	bool is_requested; /* By a client. */
};

/* A dry run's count of the entries that the request would spare. */
struct spared_count {
	rk_index next; /* The next entry to look at; 0: no count is wanted. */
	uint64_t entries;
	uint64_t until_ms; /* It ends then; 0: it has not begun. */
};

/* The group of raft-each(1) that stops a cut: keep_groups.h. */
struct group_hold {
	char why[LIMIT_KEY_BYTES + 96]; /* It names the group; "": none does. */
	rk_index at;                    /* The first entry that it needs. */
};

/* Which of the oldest entries to forget. */
struct forget_spec {
	enum forget_by {
		FORGET_BEFORE_INDEX,
		FORGET_BEFORE_MS, /* Unix time. */
		FORGET_ALL_BUT_MS,
		FORGET_ALL_BUT_BYTES,
	} by;
	uint64_t limit;
	struct forget_limit asked; /* Before it was turned into an index. */
	struct age_search search;  /* All 0: it has not begun. */
	/* The cut that it would make without groups; 0: none so far. */
	rk_index wanted;
	bool has_read_groups;
	bool is_unfinished; /* The last refusal was by forget_defer(). */
	struct group_hold hold;
	/* What keep_older.c has done for this change. */
	uint64_t read_bytes;
	uint64_t copies;
	rk_index held;   /* This entry must stay in place; 0: none. */
	bool is_awaited; /* Another change has had to wait for it. */
	struct spared_count spared;
	/* It may give up jobs and damaged entries; and what the damage loses:
	 * lost_keys.h. */
	bool is_forced;
	struct bytes lost;
};

/* The `detail` of a CHANGE_FORGET. */
static inline struct forget_spec *
forget_spec_of(const struct change *c)
{
	return c->detail;
}

#endif /* MEMBER_RETENTION_FORGET_SPEC_H */
