/* raftkit_follow.h - follow the log or a table of keys without blocking.
 *
 * A follower reads on a thread of its own. It passes events to a callback, or
 * buffers them behind a descriptor for poll, epoll or libuv. Each entry arrives
 * once and in order, also if members fail. The thread blocks all signals,
 * except those of a crash. "Follower" here means this object, not the role of a
 * member in Raft.
 *
 * To keep a table of keys in memory, set `keys.latest` in the options. The
 * follower then delivers the newest entry of each selected key, then
 * RK_FOLLOW_COMPLETE, and from then on each change. An entry of the type
 * RK_ENTRY_DELETE removes its key. If retention removes changes before the
 * follower has read them, the follower sends RK_FOLLOW_RESET and starts over.
 * It downloads all selected keys and values before it delivers the first, so
 * they must fit into memory; `max_bytes` does not limit this download.
 *
 * A follower ends if no member answers within the client's timeout, unless
 * `keep_trying` is set. It never ends just because nothing is appended. You
 * must close it after RK_FOLLOW_END, too. To continue reading the log, open a
 * new follower with `what.from` set to the `index` of that event plus 1. If
 * that `index` is 0, nothing was delivered, so keep your original `what.from`.
 * If the first follower began at 0, see also rk_client_set_kept(). For a table,
 * open a new follower and load all keys again.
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
	 * retention may have removed an entry that was still to be read; see
	 * rk_client_read(). Otherwise as for any call of a client, such as
	 * RK_DENIED or RK_UNREACHABLE. */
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

/* Like rk_follower_open(), but continue past forgotten entries instead of
 * ending with RK_ABSENT. The follower delivers the entries that are kept in the
 * part that it has missed, sends RK_FOLLOW_RESET with the last index of that
 * part, and continues after it. */
RK_CALL rk_follower_open_skipping(struct rk_client *c,
				  const struct rk_follower_options *options,
				  struct rk_follower **f, struct rk_error *err);

/* A descriptor that is readable while an event waits; -1 with a callback. Do
 * not read or close it, and stop polling it before rk_follower_close(). With
 * edge-triggered epoll (EPOLLET), take events until there is none. */
RK_API int rk_follower_fd(const struct rk_follower *f);

/* Take the oldest event, without waiting; false: there is none. Its pointers
 * are valid until the next take or the close, so only one thread at a time may
 * take events. */
RK_API bool rk_follower_take(struct rk_follower *f,
			     struct rk_follow_event *event);

/* Stop and free the follower, and discard the events that wait. This does not
 * wait for the cluster. It waits for a callback that runs on another thread, so
 * do not call it while you hold a mutex that the callback needs. No callback
 * starts after it has returned. Accepts NULL. */
RK_API void rk_follower_close(struct rk_follower *f);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_FOLLOW_H */
