/* store.h - read and write the keys of jobs and crontabs.
 *
 * Every write depends on the entry that the caller has read. So it takes effect
 * at most once without a session, of which a call in each minute would push
 * those of users out of the cluster's table. */

#ifndef ONCE_STORE_H
#define ONCE_STORE_H

#include "raftkit_keys.h"
#include "records/run_record.h"
#include "shared/capture.h"

/* The result of a write whose condition does not hold: read again. */
#define STORE_CHANGED RK_ABSENT

struct store {
	struct rk_client *client;
	/* While the cluster is down, requests are repeated until this time of
	 * the host's clock; each is made at least once. 0: use the client's
	 * timeout. */
	uint64_t end_ms;
	/* The cluster's time at the last store_get(); 0: not known. */
	uint64_t now_ms;
};

/* A key, passed by value. */
struct store_key {
	char text[2 * RK_KEY_BYTES];
};

struct store_key store_key(const char *begin, const char *name,
			   const char *end);

/* A write takes effect only if each of these keys has this entry; 0: none. A
 * condition without a key holds. */
#define STORE_CONDITIONS 3
struct store_terms {
	struct {
		const char *key;
		rk_index index;
	} of[STORE_CONDITIONS];
};

/* Read the client's settings, and open it. The caller closes `s->client`. */
[[nodiscard]] enum rk_code store_open(struct store *s, struct cmd *c,
				      uint64_t end_ms, struct rk_error *err);

/* Whether a result means that the cluster is down. */
bool store_is_outage(enum rk_code rc);

/* A key that is absent has the index 0, and one that was erased has no data.
 * The data are valid until the next request. */
[[nodiscard]] enum rk_code store_get(struct store *s, const char *key,
				     struct rk_key_value *value,
				     struct rk_error *err);
[[nodiscard]] enum rk_code store_get_record(struct store *s, const char *name,
					    struct run_record *r,
					    struct rk_error *err);

/* Wait up to `wait_ms` until the key's entry is not `index`. A failure only
 * ends the wait. */
void store_wait(struct store *s, const char *key, rk_index index,
		uint64_t wait_ms);

/* Replace the key's entry `*index`, which becomes the new one. `ttl_ms` is 0
 * for no lease, and `terms` may be null. */
[[nodiscard]] enum rk_code store_put(struct store *s, const char *key,
				     const char *text, uint64_t ttl_ms,
				     const struct store_terms *terms,
				     rk_index *index, struct rk_error *err);
[[nodiscard]] enum rk_code store_put_record(struct store *s, const char *name,
					    struct run_record *r,
					    const struct store_terms *terms,
					    struct rk_error *err);

[[nodiscard]] enum rk_code store_renew(struct store *s, const char *key,
				       rk_index index, struct rk_error *err);
[[nodiscard]] enum rk_code store_delete(struct store *s, const char *key,
					rk_index index,
					const struct store_terms *terms,
					struct rk_error *err);

/* Keep the output of a run that has ended as `r` says; or warn. The entry
 * `start` has recorded its beginning. This does nothing without --keep-output.
 */
void store_keep_output(struct store *s, const struct cmd *c, const char *name,
		       const struct run_record *r, rk_index start,
		       const struct capture *capture);

/* The record of a job that has none yet takes over the pause of its crontab.
 * The caller's write must depend on `*index` of the key `pause`. */
[[nodiscard]] enum rk_code store_get_pause(struct store *s, const char *pause,
					   struct run_record *r,
					   rk_index *index,
					   struct rk_error *err);

/* ---- many jobs ---- */

struct store_job {
	char name[RK_KEY_BYTES + 1];
	bool is_locked;
	struct run_record record;
};

struct store_jobs {
	struct store_job *rows; /* Sorted by name; the caller frees them. */
	size_t count, cap;
};

/* Read the records whose names begin with `prefix`. With "", one request reads
 * the locks, too, so that a run which ends meanwhile does not look lost.
 * Otherwise a second one does, and only if a run has begun. */
[[nodiscard]] enum rk_code store_list(struct store *s, const char *prefix,
				      struct store_jobs *jobs,
				      struct rk_error *err);

/* Null: there is no such job. */
struct store_job *store_find(const struct store_jobs *jobs, const char *name);

#endif /* ONCE_STORE_H */
