/* check.h - whether what clients saw is what one log can have shown them.
 *
 * Every append that succeeded names its index, so there is nothing to search:
 * the members' logs are the one order in which all appends happened, and the
 * history is linearizable just if that order agrees with real time, and if
 * each read shows what the order says. An append whose outcome is unknown may
 * be in the log once, at any index that real time allows; one that failed may
 * not. Whoever was shown a key's newest entry saw the log at a place where that
 * was so, and which is not before any that somebody knew of earlier.
 *
 * Entries that were forgotten or erased are in the logs here as they were; the
 * history says who found them gone, and they must have been meant to go.
 *
 * A forgotten entry that must stay has a copy. A delayed one is delivered once.
 *
 * The members' machine does what the log says, one entry after the other. So
 * there is one right answer to each.
 *
 * Pure: the logs have been read into memory. */

#ifndef NET_CHECK_H
#define NET_CHECK_H

#include "history.h"

/* An entry as a member holds it, committed. */
struct held {
	uint64_t sum;  /* entry_sum() of its line. */
	bool is_data;  /* False: what the cluster itself put there, or an entry
			* that repeats another, so that no reader sees it. */
	bool is_named; /* `payload` is valid: some client's, byte for byte. */
	struct payload payload;
	struct call call; /* CALL_NONE: it is no command for the machine. */
	uint64_t key;     /* 0: it has none. */
	bool is_deletion; /* Of that key, as its lease was over. */
	uint64_t time_ms; /* By the leader's wall clock. */
	bool must_go;     /* The cluster says that it is forgotten or erased. */
	bool must_stay;   /* By a rule: if it is forgotten, as a copy. */
	bool is_waiting;  /* It is a delayed entry. */
	rk_index delivers; /* The delayed entry that it delivers; or 0. */
	rk_index copies;   /* The entry of which it is a copy; or 0. */
	rk_index repeats;  /* The same, also if it was sent again. */
};

/* What one member's directory holds: the entries 1 to `count`. */
struct replica {
	rk_id id;
	struct held *entries;
	size_t count;
	size_t cap;
	size_t forgotten; /* So many of the first are not in the directory. */
	bool may_lag;     /* It was removed, and holds a part only. */
	size_t left;      /* Entries that are there although they must go. */
};

enum violation {
	VIOLATION_DIVERGED,   /* Two members hold different entries. */
	VIOLATION_BEHIND,     /* A member lacks entries that another holds. */
	VIOLATION_LOST,       /* An append succeeded, but is not there. */
	VIOLATION_REVIVED,    /* It failed, but is there. */
	VIOLATION_TWICE,      /* It is there twice. */
	VIOLATION_INVENTED,   /* Nobody appended this, or not these bytes. */
	VIOLATION_ORDER,      /* What was first in time comes later. */
	VIOLATION_OLD_READ,   /* A read misses what was there before it. */
	VIOLATION_WRONG_READ, /* A read shows what the log does not hold. */
	VIOLATION_OLD_KEY,    /* A key is shown as it was not any more. */
	VIOLATION_CONDITION,  /* An append is there without its condition. */
	VIOLATION_LEASE,      /* A lease ended too soon. */
	VIOLATION_ANSWER,     /* The machine has to answer something else. */
	VIOLATION_DELAY,      /* Delivered early, twice, changed or never. */
	VIOLATION_RULE, /* It must stay, but is forgotten without a copy. */
	VIOLATION_GONE, /* Nobody had these forgotten or erased. */
};
#define VIOLATION_COUNT (VIOLATION_GONE + 1)

const char *violation_name(enum violation v);

/* Calls `found` for each violation, with a sentence about it. */
void check(const struct history *h, const struct replica *replicas,
	   size_t count,
	   void (*found)(void *user, enum violation v, const char *text),
	   void *user);

#endif /* NET_CHECK_H */
