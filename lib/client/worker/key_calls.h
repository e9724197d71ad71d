/* key_calls.h - read, write and delete the keys of groups and their jobs. */

#ifndef CLIENT_WORKER_KEY_CALLS_H
#define CLIENT_WORKER_KEY_CALLS_H

#include "base/bytes.h"
#include "raftkit_keys.h"
#include "records/own_session.h"

/* These have room for names that are too long, which the client refuses. */
#define KEY_CALLS_BYTES            (2 * RK_KEY_BYTES)
#define KEY_CALLS_CONDITIONS_BYTES (5 * KEY_CALLS_BYTES)

/* Get a key. `value->index` is 0 if it does not exist, and `value->data` is
 * NULL then, or if it was erased. */
RK_CHECKED enum rk_code key_calls_get(struct rk_client *client, const char *key,
				      struct rk_key_value *value,
				      struct rk_error *err);

/* Write a key on these conditions. RK_ABSENT: one of them does not hold, or the
 * key belongs to a job that was erased. `index` may be NULL. */
RK_CHECKED enum rk_code key_calls_put(struct rk_client *client, const char *key,
				      const char *only_if, struct rk_data data,
				      rk_index *index, struct rk_error *err);

/* Like key_calls_put(), with the current number of `session`. So the write
 * takes effect once, however often it is sent. RK_ABSENT also if the session
 * has expired. */
RK_CHECKED enum rk_code
key_calls_put_again(struct rk_client *client, struct own_session *session,
		    const char *key, const char *only_if, struct rk_data data,
		    struct rk_error *err);

/* Delete a key on these conditions. RK_ABSENT: one of them does not hold. */
RK_CHECKED enum rk_code key_calls_delete_if(struct rk_client *client,
					    const char *key,
					    const char *only_if,
					    struct rk_error *err);

/* Delete a key if its newest entry is still `index`. It is no error if not. */
RK_CHECKED enum rk_code key_calls_delete(struct rk_client *client,
					 const char *key, rk_index index,
					 struct rk_error *err);

/* Append a line for key_calls_write_all() that gives `key` these data. */
void key_calls_add_line(struct bytes *lines, const char *key,
			struct rk_data data);

/* Append all of `lines`, which are one or more entries as JSON lines, on these
 * conditions; or none. RK_ABSENT: a condition does not hold. */
RK_CHECKED enum rk_code key_calls_write_all(struct rk_client *client,
					    struct slice lines,
					    const char *conditions,
					    struct rk_error *err);

/* Like key_calls_write_all(), to delete each key of which a line `KEY=INDEX` of
 * `conditions` names an entry. */
RK_CHECKED enum rk_code key_calls_delete_all(struct rk_client *client,
					     const char *conditions,
					     struct rk_error *err);

/* Conditions are in the URL, and a request's head has 8 KiB. */
#define KEY_CALLS_URL_BYTES 6500

/* The bytes that the conditions from `from` on take in a URL. */
size_t key_calls_url_bytes(const struct bytes *conditions, size_t from);

/* Call `entry` for the newest entry, also an erased one, of each key that
 * begins with `tree`. */
RK_CHECKED enum rk_code
key_calls_list(struct rk_client *client, const char *tree,
	       bool (*entry)(void *user, const struct rk_entry *entry),
	       void *user, struct rk_error *err);

/* The number that follows `tree` in the key of `entry`. 0: something else does,
 * as in a key of a group whose name begins with this one's. */
rk_index key_calls_job(const struct rk_entry *entry, const char *tree);

#endif /* CLIENT_WORKER_KEY_CALLS_H */
