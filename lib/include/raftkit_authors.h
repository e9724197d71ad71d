/* raftkit_authors.h - who wrote an entry.
 *
 * In a cluster with certificates, the leader records the author of each entry
 * that a client writes: the name of its certificate or token, `member N` for a
 * member's certificate, or USER@HOST for a user of a member's Unix socket. No
 * client can set or change it. All members see the same author, so a state
 * machine may base its decisions on it. */

#ifndef RAFTKIT_AUTHORS_H
#define RAFTKIT_AUTHORS_H

#include "raftkit_keys.h"

#ifdef __cplusplus
extern "C" {
#endif

/* An author is printable ASCII, without `"` and `\`, of at most this size. */
#define RK_AUTHOR_BYTES 128

/* Get the author of an entry from a client, a reader or a follower, or of one
 * that a machine applies. False: it has none, and `author` is "". */
RK_API bool rk_entry_author(const struct rk_entry *entry,
			    char author[RK_AUTHOR_BYTES + 1]);

/* Like rk_entry_author(), for the entry whose data rk_client_key_get() has just
 * returned. Call it before the client's next call. */
RK_API bool rk_client_key_author(const struct rk_client *c,
				 char author[RK_AUTHOR_BYTES + 1]);

/* Whether `by` selects the entry. `alice` selects that author, and alice@HOST
 * of every host. A final `*` matches any text. NULL selects all entries, also
 * those without an author. */
RK_API bool rk_entry_is_by(const struct rk_entry *entry, const char *by);

/* Like rk_client_read_keys(), rk_reader_read_keys() and
 * rk_reader_follow_keys(), for the entries that `by` selects; `what->last`
 * counts only these. With `keys->latest`, a key is left out if its newest entry
 * is not among them. The member does the filtering for a client, so other
 * entries are not sent over the network. RK_USAGE: no author can have such a
 * name. */
RK_CALL rk_client_read_by(struct rk_client *c, const struct rk_read *what,
			  const struct rk_key_read *keys, const char *by,
			  bool (*entry)(void *user,
					const struct rk_entry *entry),
			  void *user, struct rk_error *err);
RK_CALL rk_reader_read_by(struct rk_reader *r, const struct rk_read *what,
			  const struct rk_key_read *keys, const char *by,
			  bool (*entry)(void *user,
					const struct rk_entry *entry),
			  void *user, struct rk_error *err);
RK_CALL
rk_reader_follow_by(struct rk_reader *r, const struct rk_read *what,
		    const struct rk_key_read *keys, const char *by,
		    bool (*entry)(void *user, const struct rk_entry *entry),
		    bool (*idle)(void *user), void *user, struct rk_error *err);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_AUTHORS_H */
