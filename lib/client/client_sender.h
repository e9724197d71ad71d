/* client_sender.h - append entries that have nothing to do with each other in
 * few requests, and give each its own outcome. Private to client_async.c. */

#ifndef CLIENT_CLIENT_SENDER_H
#define CLIENT_CLIENT_SENDER_H

#include <semaphore.h>

#include "raftkit_keys.h"

/* An entry in a queue. */
struct queued {
	struct queued *next;
	struct rk_data data;
	struct rk_keyed keyed; /* Only key, only_if and ttl_ms. */
	void *tag;
	uint64_t came_ms;
	sem_t *waiter; /* Of rk_queue_append(); null: it was submitted. */
	/* The outcome. */
	rk_index index, there;
	struct rk_error *error; /* Owned; null: none. */
};

void sender_fail_queued(struct queued *e, const struct rk_error *why,
			rk_index there);

/* Zeroed but for its client, it is ready. */
struct sender {
	struct rk_client *client;
	char session[17];
	uint64_t used; /* Sequence numbers of the session. */
};

/* How many entries, from `first` on, fit into one request; at least one. */
size_t sender_fit(const struct sender *s, const struct queued *first);

/* Append `count` entries from `first` on, and set their outcomes. Returns the
 * code of the last. */
enum rk_code sender_send(struct sender *s, struct queued *first, size_t count);

#endif /* CLIENT_CLIENT_SENDER_H */
