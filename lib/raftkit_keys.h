/* raftkit_keys.h - keys: a table in the log, with conditions and leases.
 *
 * An entry may have a key. The newest entry of each key is its value, until an
 * entry deletes it. A key has 1 to 255 bytes of UTF-8, without control bytes
 * and `*`. Its parts are separated by `/`; none is empty, `.` or `..`.
 *
 * A condition is `KEY=INDEX`: the newest entry of this key has this index; 0:
 * there is none. It is checked when the entries are put into the log, so no
 * other write can come in between.
 *
 * All this needs members that know keys. If one is too old, the functions
 * return RK_REJECTED and name it. */

#ifndef RAFTKIT_KEYS_H
#define RAFTKIT_KEYS_H

#include "raftkit.h"

#ifdef __cplusplus
extern "C" {
#endif

#define RK_KEY_BYTES 255

/* RK_USAGE says what is wrong with a key. */
RK_CALL rk_key_check(const char *key, struct rk_error *err);

/* Get the key of an entry that a client or a reader gave; false: it has none.
 */
RK_API bool rk_entry_key(const struct rk_entry *entry,
			 char key[RK_KEY_BYTES + 1]);

/* What entries are to be written with. A zeroed structure: nothing. */
struct rk_keyed {
	/* The key of all entries; or what ends the key at the front of each. An
	 * entry that is JSON may have its own `key` instead. */
	const char *key;
	const char *separator;
	/* Conditions, one on each line. All must hold, or nothing is written;
	 * if the entries need several requests, that is so for each. `INDEX`
	 * alone is about `key`. */
	const char *only_if;
	/* The entry is deleted unless its lease is renewed within this time; 3
	 * s to 1 h. 0: it stays. */
	uint64_t ttl_ms;
	/* Allow keys that begin with `@`, as those of raftkit's own programs.
	 */
	bool reserved;
};

/* As rk_client_append(). RK_REJECTED: a condition does not hold, or a limit was
 * reached. Then `*there` is the index of the newest entry of the key in the
 * condition, 0: it has none; RK_KEY_NO_INDEX: the reason is another one. */
#define RK_KEY_NO_INDEX UINT64_MAX
RK_CALL rk_client_append_keyed(struct rk_client *c,
			       const struct rk_batch *batch,
			       const struct rk_keyed *keyed,
			       struct rk_appended *done, rk_index *there,
			       struct rk_error *err);

/* An entry in JSON has its own `key`. If that cannot be a key, these calls
 * return RK_USAGE. With this function they append the entry without it instead,
 * and first call `ignored`, which gets the reason. NULL: as before. */
RK_API void rk_client_ignore_wrong_keys(struct rk_client *c,
					void (*ignored)(void *user,
							const char *why),
					void *user);

/* Delete `keyed->key`. RK_ABSENT: there is no such key. `there` as above. */
RK_CALL rk_client_key_delete(struct rk_client *c, const struct rk_keyed *keyed,
			     rk_index *there, struct rk_error *err);

/* Let the lease of the entry `index`, the newest of `key`, begin again. It
 * lasts for its ttl from the moment of this call, or longer. RK_REJECTED: the
 * key has another entry, or none; `there` as above. */
RK_CALL rk_client_key_renew(struct rk_client *c, const char *key,
			    rk_index index, rk_index *there,
			    struct rk_error *err);

/* The newest entry of a key. */
struct rk_key_value {
	rk_index index;
	uint64_t time_ms; /* Unix time when a leader took it in. */
	uint64_t ttl_ms;  /* 0: it has no lease. */
	const void *data; /* Valid until the client's next call. */
	size_t len;
};

/* Get the newest entry of a key. RK_ABSENT: it has none, and `value->index` is
 * 0; or the data of that entry were erased, and `value->index` is its index.
 *
 * With `wait_ms`, first wait until it has another one than `known`, or none;
 * with `known` 0, until it has one. If it still has `known` when that time is
 * over, only `value->index` is set. */
RK_CALL rk_client_key_get(struct rk_client *c, const char *key,
			  enum rk_level level, rk_index known, uint64_t wait_ms,
			  struct rk_key_value *value, struct rk_error *err);

/* Which entries with keys to read. */
struct rk_key_read {
	/* This key, or all that begin with what stands before a `*` at its end.
	 * NULL: all entries, also those without a key. */
	const char *key;
	/* Only the newest entry of each key, as a table; with `follow`, then
	 * what changes. */
	bool latest;
};

/* As rk_client_read(), rk_reader_read() and rk_reader_follow(). With `latest`,
 * of `what` only types, follow and level count, and types 0 includes deletions
 * if the table is followed. */
RK_CALL rk_client_read_keys(struct rk_client *c, const struct rk_read *what,
			    const struct rk_key_read *keys,
			    bool (*entry)(void *user,
					  const struct rk_entry *entry),
			    void *user, struct rk_error *err);
RK_CALL rk_reader_read_keys(struct rk_reader *r, const struct rk_read *what,
			    const struct rk_key_read *keys,
			    bool (*entry)(void *user,
					  const struct rk_entry *entry),
			    void *user, struct rk_error *err);
RK_CALL
rk_reader_follow_keys(struct rk_reader *r, const struct rk_read *what,
		      const struct rk_key_read *keys,
		      bool (*entry)(void *user, const struct rk_entry *entry),
		      bool (*idle)(void *user), void *user,
		      struct rk_error *err);

/* Read at most `most` entries, which come together. If there are none yet, wait
 * for the first one, up to `wait_ms`. `*next`: where to go on. Of `what` its
 * from, to, types and level count. RK_ABSENT: what comes next was forgotten. */
RK_CALL rk_client_fetch(struct rk_client *c, const struct rk_read *what,
			const struct rk_key_read *keys, uint64_t most,
			uint64_t wait_ms,
			bool (*entry)(void *user, const struct rk_entry *entry),
			void *user, rk_index *next, struct rk_error *err);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_KEYS_H */
