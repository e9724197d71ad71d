/* session.h - which sequence numbers of each session were applied, and at which
 * index.
 *
 * This table is part of the state machine and of each snapshot. It is the same
 * on all members, because only applied entries change it (Raft thesis, section
 * 6.3).
 *
 * The table has three limits, which depend only on the log, not on time:
 *
 *   - Runs: a run is a range of consecutive numbers at consecutive indexes, so
 *     a batch is one run. Up to LIMIT_SESSION_RUNS are kept for each session,
 *     or fewer if many sessions have many. When the lowest run is dropped, all
 *     numbers up to its end become OLD.
 *   - Sessions: up to LIMIT_SESSIONS are kept. For a new one, the least
 *     recently used one expires. A session also expires when it was not used
 *     for LIMIT_SESSION_IDLE_ENTRIES.
 *   - Expired sessions: the last LIMIT_EXPIRED_SESSIONS are remembered, and all
 *     their numbers are OLD. After one of them has been forgotten, an unknown
 *     session may be that one. So it only counts as new if it begins with
 *     number 1; any other number is OLD. This is why a client must wait for the
 *     reply to its first request before it sends the second.
 *
 * A snapshot has the table in this form, least recently used session first:
 *
 *   {"forgotten":false,"expired":"BASE64","sessions":[
 *    {"id":"8f3a91","used":INDEX,"floor":1,
 *     "runs":[[SEQ,COUNT,INDEX],...]},...]}
 *
 * `used` is the session's last entry, and numbers below `floor` are OLD.
 * `expired` has an 8-byte hash of each expired id, in order; `forgotten` is
 * true once one has left that list. */

#ifndef DISK_MACHINE_SESSION_H
#define DISK_MACHINE_SESSION_H

#include "base/bytes.h"
#include "core/types.h"

struct sessions;

enum session_verdict {
	SESSION_FRESH,  /* Not applied before: apply it. */
	SESSION_REPEAT, /* Applied before, at `*index`. */
	SESSION_OLD,    /* Too old: its outcome is unknown. */
};

struct sessions *sessions_new(void);
void sessions_free(struct sessions *s); /* `s` may be null. */

/* The status of a sequence number. It also applies to the `count` numbers from
 * this one on (UINT64_MAX: all later ones); repeats have consecutive
 * indexes. */
struct session_found {
	enum session_verdict verdict;
	rk_index index; /* Only for SESSION_REPEAT. */
	uint64_t count; /* At least 1. */
};

/* Look up a sequence number, without changing the table. The id must be valid
 * (line_session_is_valid()), and the number at least 1. */
struct session_found sessions_find(const struct sessions *s, const char *id,
				   size_t id_len, uint64_t seq);

enum session_state {
	SESSION_KNOWN, /* In the table, or certainly never used. */
	SESSION_EXPIRED,
	SESSION_UNKNOWN, /* Never used, or expired and forgotten. */
};

/* The highest number that a session has applied, and its index; 0: none, or the
 * session is not SESSION_KNOWN. */
struct session_last {
	enum session_state state;
	uint64_t seq;
	rk_index index;
};

struct session_last sessions_last(const struct sessions *s, const char *id,
				  size_t id_len);

/* Look up the sequence number of the entry with index `at`, and remember it if
 * it is new. Entries must come in order of their index. A known session counts
 * as used in any case. `*index` is only set for SESSION_REPEAT. The delivery
 * of a delayed entry (entry/later.h) is always new, and is not remembered. */
enum session_verdict sessions_note(struct sessions *s, const char *id,
				   size_t id_len, uint64_t seq, rk_index at,
				   rk_index *index);

/* Write the table as JSON for a snapshot's header, and read it. The least
 * recently used session is first, so the JSON is the same on each member:
 *
 *   {"forgotten":false,"expired":"BASE64","sessions":[
 *     {"id":"8f3a91","used":INDEX,"floor":1,
 *      "runs":[[SEQ,COUNT,INDEX],...]},...]}
 *
 * RK_CORRUPT if the JSON is not such a table. The caller frees `*sessions`. */
void sessions_encode(const struct sessions *s, struct bytes *out);
[[nodiscard]] enum rk_code sessions_decode(struct slice text,
					   struct sessions **sessions,
					   struct rk_error *err);

/* Like sessions_decode(), for the text in a snapshot's header, which may be
 * empty. */
[[nodiscard]] enum rk_code sessions_restore(struct slice text,
					    struct sessions **sessions,
					    struct rk_error *err);

size_t sessions_count(const struct sessions *s); /* Without expired ones. */

#endif /* DISK_MACHINE_SESSION_H */
