/* raftkit_queue.h - append from many threads, or from an event loop.
 *
 * This queue is only a buffer in your process; for job queues, see
 * rk_worker_open(). It has a thread and connections of its own, and sends the
 * waiting entries in batches. Each entry is applied once and in the order of
 * submission, also across elections. An entry that is refused does not affect
 * the others. The replies of a state machine are discarded. Consecutive entries
 * share a request if they have the same conditions and lease duration; one
 * whose condition names its own key ends the request.
 *
 * The queue repeats a request until the client's timeout, or for ever if that
 * is 0. When a request times out, its entries fail, and so do the unsent
 * entries that have already waited for the whole timeout. After any failure,
 * the queue goes on to send the later entries.
 *
 * Any number of threads may use a queue at the same time; only rk_queue_close()
 * must be the last call, and must not overlap another. A child of fork(2) must
 * open its own queue: there, calls on an inherited one return RK_USAGE or
 * false, or do nothing. */

#ifndef RAFTKIT_QUEUE_H
#define RAFTKIT_QUEUE_H

#include "raftkit_keys.h"

#ifdef __cplusplus
extern "C" {
#endif

struct rk_queue;

/* An entry to append. The caller may reuse its memory after the call. */
struct rk_queue_entry {
	const void *data;
	size_t len;
	/* As in struct rk_keyed; NULL or 0: none. The conditions are checked
	 * after all earlier entries of the queue. */
	const char *key;
	const char *only_if;
	uint64_t ttl_ms;
	void *tag; /* Returned in the result. */
	uint64_t spare[8];
};

/* What became of a submitted entry. */
struct rk_queue_result {
	void *tag;
	rk_index index; /* 0: it has failed. */
	rk_index there; /* As from rk_client_append_keyed(). */
	/* RK_OK: it was appended. RK_UNKNOWN: it may be appended, at most once,
	 * but possibly after later entries. Any other code: it never will. */
	struct rk_error error;
	uint64_t spare[8];
};

/* A zeroed structure means the defaults. */
struct rk_queue_options {
	/* Limits for submitted entries whose results were not delivered yet; 0:
	 * 16,384 entries, 16 MiB. An empty queue accepts an entry of any valid
	 * size. */
	size_t max_entries, max_bytes;
	/* Receives each result, in order, on the queue's thread; nothing is
	 * sent meanwhile. It may call any function of the queue, but those that
	 * wait return RK_USAGE. NULL: use rk_queue_take(). */
	void (*done)(void *user, const struct rk_queue_result *result);
	void *user;
	uint64_t spare[8];
};

/* Open a queue with the endpoints, timeout and credentials of `c`, which it
 * does not use afterwards. This does not wait for the cluster. `options` may be
 * NULL. RK_FAILED: no thread or descriptor is available. */
RK_CALL rk_queue_open(struct rk_client *c,
		      const struct rk_queue_options *options,
		      struct rk_queue **q, struct rk_error *err);

/* Append an entry, and wait until it is committed and applied. The code,
 * `*index` and `*there` are as in struct rk_queue_result; both pointers may be
 * NULL. The limits of the queue do not apply. The possible codes are those of
 * rk_client_append_keyed(). The entries of threads that call this at the same
 * time share requests. */
RK_CALL rk_queue_append(struct rk_queue *q, const struct rk_queue_entry *entry,
			rk_index *index, rk_index *there, struct rk_error *err);

/* Copy an entry into the queue, without waiting. After RK_OK, it gets exactly
 * one result, and the results arrive in the order of submission. RK_REJECTED:
 * the queue is full; try again after the next result. RK_USAGE: the entry is
 * invalid. RK_FAILED: the queue was cancelled, or is closing. */
RK_CALL rk_queue_submit(struct rk_queue *q, const struct rk_queue_entry *entry,
			struct rk_error *err);

/* A descriptor that is readable while rk_queue_take() has a result; -1 with a
 * callback. Do not read or close it, and stop polling it before
 * rk_queue_close(). With edge-triggered epoll (EPOLLET), take results until
 * there is none. */
RK_API int rk_queue_fd(const struct rk_queue *q);

/* Take the oldest result, without waiting; false: there is none. */
RK_API bool rk_queue_take(struct rk_queue *q, struct rk_queue_result *result);

/* Wait until all earlier entries have a result; it need not be taken. Returns
 * the error of the first submitted entry that has failed since the last
 * flush. */
RK_CALL rk_queue_flush(struct rk_queue *q, struct rk_error *err);

/* Give up all entries and refuse new ones, without waiting. Their results
 * follow at once: RK_UNKNOWN if the entry was sent, otherwise RK_FAILED. */
RK_API void rk_queue_cancel(struct rk_queue *q);

/* Wait as rk_queue_flush() does, and free the queue with the results that were
 * not taken. To close without waiting, call rk_queue_cancel() first. If called
 * from `done`, cancel the queue instead; `done` is not called again. Accepts
 * NULL. */
RK_API void rk_queue_close(struct rk_queue *q);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_QUEUE_H */
