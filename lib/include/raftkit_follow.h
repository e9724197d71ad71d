/* raftkit_follow.h - follow the log or a table of keys without blocking.
 *
 * A follower reads on a thread of its own. It passes events to a callback, or
 * buffers them behind a descriptor for poll, epoll or libuv. Each entry arrives
 * once and in order, also if members fail. See rk_follower_open(3). The thread
 * blocks all signals, except those of a crash.
 *
 * A child of fork(2) must open its own follower: there, an inherited one has no
 * events, and closing it does nothing. */

#ifndef RAFTKIT_FOLLOW_H
#define RAFTKIT_FOLLOW_H

#include "raftkit_keys.h"

#ifdef __cplusplus
extern "C" {
#endif

struct rk_follower;

enum rk_follow_type {
	RK_FOLLOW_ENTRY,
	/* For a table; see enum rk_table_state. */
	RK_FOLLOW_COMPLETE, /* All keys were delivered, if there are any. */
	RK_FOLLOW_RESET,    /* Empty the table: all keys are delivered again. */
	RK_FOLLOW_END,      /* The last event; `error` says why. */
};

struct rk_follow_event {
	enum rk_follow_type type;
	/* The index of the entry, or the one up to which the loaded table has
	 * all changes. At the end, that of the event before; 0: none. */
	rk_index index;
	const struct rk_entry *entry; /* NULL unless RK_FOLLOW_ENTRY. */
	const char *key;              /* The entry's key; NULL: none. */
	/* NULL unless RK_FOLLOW_END. RK_OK: `what.to` was reached. RK_ABSENT:
	 * the next entry of the log was forgotten. Otherwise as for any call of
	 * a client, such as RK_DENIED or RK_UNREACHABLE. */
	const struct rk_error *error;
	rk_index cut; /* With RK_ABSENT: as in struct rk_failure. */
	uint64_t spare[7];
};

/* A zeroed structure means all data entries, behind a descriptor. */
struct rk_follower_options {
	/* As for rk_client_read_keys(); `what.follow` is implied, and the key
	 * is copied. With `keys.latest`, as for rk_client_follow_table(). A
	 * start from the end counts from when the thread reaches the
	 * cluster. */
	struct rk_read what;
	struct rk_key_read keys;
	/* If not NULL, this receives each event, on the follower's thread. The
	 * event is valid until it returns, and nothing is read meanwhile. It
	 * may call any function, also rk_follower_close(). */
	void (*event)(void *user, const struct rk_follow_event *event);
	void *user;
	/* Without a callback: pause while events of this size wait to be taken.
	 * 0: 1 MiB. One event may exceed this. */
	size_t max_bytes;
	/* Wait for a cluster that is down, instead of ending after the client's
	 * timeout. */
	bool keep_trying;
	uint64_t spare[8];
};

/* Start to follow, without waiting for the cluster. The follower uses a copy of
 * `c`, which may be used or closed afterwards. `*f` is set before the first
 * callback. `options` may be NULL. RK_USAGE: an option is invalid. RK_FAILED:
 * no thread or descriptor is available. */
RK_CALL rk_follower_open(struct rk_client *c,
			 const struct rk_follower_options *options,
			 struct rk_follower **f, struct rk_error *err);

/* Like rk_follower_open(), but if entries were forgotten, deliver those that
 * are kept, send RK_FOLLOW_RESET with the last forgotten index, and continue
 * after it. */
RK_CALL rk_follower_open_skipping(struct rk_client *c,
				  const struct rk_follower_options *options,
				  struct rk_follower **f, struct rk_error *err);

/* A descriptor that is readable while an event waits; -1 with a callback. Only
 * poll it, and stop that before rk_follower_close(). */
RK_API int rk_follower_fd(const struct rk_follower *f);

/* Take the oldest event, without waiting; false: there is none. Its pointers
 * are valid until the next take or the close, so only one thread at a time may
 * take events. */
RK_API bool rk_follower_take(struct rk_follower *f,
			     struct rk_follow_event *event);

/* Stop, and discard the events that wait. This waits for a callback that runs
 * on another thread, but not for the cluster. No callback starts after it has
 * returned. Accepts NULL. */
RK_API void rk_follower_close(struct rk_follower *f);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_FOLLOW_H */
