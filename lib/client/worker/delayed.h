/* delayed.h - follow a delayed entry to the job that it becomes.
 *
 * The producer has the index of the entry that waits. The job is its delivery,
 * which has another index (entry/later.h). */

#ifndef CLIENT_WORKER_DELAYED_H
#define CLIENT_WORKER_DELAYED_H

#include "raftkit_keys.h"

/* Set the first two fields, and zero the rest. Use one structure for several
 * entries, in their order: a search then begins at the previous delivery. */
struct delayed_job {
	struct rk_client *client;
	/* Only an entry for the keys of this group counts; null: any entry. */
	const char *group;

	rk_index index;
	enum {
		DELAYED_NONE, /* It is no such entry, or nothing is known. */
		DELAYED_WAITING,
		DELAYED_CANCELLED,
		DELAYED_DELIVERED,
	} state;
	rk_index delivery;
	uint64_t since_ms, due_ms;
	char waiting_key[RK_KEY_BYTES + 1]; /* @later/INDEX/TIME/KEY */
	const char *key; /* The last part of that; "": there is none. */
};

/* Find out what has become of the entry `index`. */
[[nodiscard]] enum rk_code delayed_find(struct delayed_job *d, rk_index index,
					struct rk_error *err);

/* The entry waits. Wait up to `wait_ms` for a change, and update `d`. */
[[nodiscard]] enum rk_code
delayed_await(struct delayed_job *d, uint64_t wait_ms, struct rk_error *err);

/* Cancel the entry if it still waits, and update `d`. */
[[nodiscard]] enum rk_code delayed_cancel(struct delayed_job *d,
					  struct rk_error *err);

/* Read the entries of `key` from the index `from` on. If that is forgotten,
 * read all that are kept. */
[[nodiscard]] enum rk_code
delayed_read_from(struct rk_client *c, struct rk_read what, rk_index from,
		  const char *key,
		  bool (*entry)(void *user, const struct rk_entry *entry),
		  void *user, struct rk_error *err);

#endif /* CLIENT_WORKER_DELAYED_H */
