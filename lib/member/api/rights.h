/* rights.h - what a client that is limited to some keys may do.
 *
 * Its patterns match keys, and the names in the keys of raftkit's programs: who
 * has a key also has the lock, the job and the group of that name, and its
 * delayed entries and kept copies. `patterns` are those of struct who.
 *
 * The keys of a job (records/group_key.h) are named after its group, but their
 * data come from the job's entry. To read them, a client needs both. */

#ifndef MEMBER_API_RIGHTS_H
#define MEMBER_API_RIGHTS_H

#include "entry/key.h"
#include "entry/line.h"
#include "member/node/node.h"
#include "member/queue/entry_reader.h"

/* Whether the patterns match `key`. Unlike the other functions here, this does
 * not keep a client from the jobs of a group that is not its own. */
bool rights_have_key(const char *patterns, struct slice key);

/* Likewise, for all keys that begin with `prefix`. */
bool rights_have_prefix(const char *patterns, struct slice prefix);

/* Whether `key` belongs to a crontab in which the client can have a job; see
 * records/duty.h. The client may then get the key's value, and make a write of
 * another key depend on it. */
bool rights_may_watch_key(const char *patterns, struct slice key);

/* False if rights_allow_line() denies every entry of this key. */
bool rights_may_read_key(const char *patterns, struct slice key);

/* RK_DENIED, without a text: the client must not read this entry. Any other
 * error: this member cannot tell at present. */
[[nodiscard]] enum rk_code rights_allow_line(struct node *n,
					     const char *patterns,
					     const struct line *line,
					     struct rk_error *err);

/* Like rights_allow_line(), for the entry `index`, and for all that `group` has
 * of that job: its data, its key and its message. Only the group's record knows
 * the key of a forgotten entry; without the record, the job is denied.
 * `patterns` may be empty, which allows all. */
[[nodiscard]] enum rk_code rights_allow_job(struct entry_reader *reader,
					    const char *patterns,
					    const char *group, rk_index index,
					    struct rk_error *err);

/* Like rights_allow_line(), for all entries that the group `name` selects. */
[[nodiscard]] enum rk_code rights_allow_selection(struct node *n,
						  const char *patterns,
						  struct slice name,
						  struct rk_error *err);

/* Whether `client`, which is limited, has this key; an empty one stands for an
 * entry without a key. If not, answer `r` with the pattern that is missing. */
bool rights_check_key(struct node *n, struct inbound_request *r,
		      const struct who *client, struct slice key);

/* Answer that the client lacks keys that the group selects. */
void rights_refuse_selection(struct node *n, struct inbound_request *r,
			     struct slice group);

/* Answer that rights_allow_job() has denied a job. */
void rights_refuse_job(struct node *n, struct inbound_request *r,
		       const char *group, rk_index index);

/* Whether rights_allow_line() lets the client read this entry. If not, answer
 * `r`. */
bool rights_check_entry(struct node *n, struct inbound_request *r,
			const char *patterns, const struct line *line);

/* Like rights_check_key(), for a read of the keys `wanted`: the client must
 * have some of them, or with `needs_all` all. */
bool rights_check_pattern(struct node *n, struct inbound_request *r,
			  const struct who *client,
			  const struct key_pattern *wanted, bool needs_all);

/* A limited client has sessions of its own, so that it cannot use or see those
 * of others. If `r` is from one, replace `id` by the id that the session has in
 * the log. Doing that twice changes nothing. */
void rights_map_session(const struct inbound_request *r,
			char id[LIMIT_SESSION_ID + 1]);

#endif /* MEMBER_API_RIGHTS_H */
