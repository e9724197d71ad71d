/* raftkit_lock.h - a lock that one process of many holds at a time.
 *
 * It is the lock of raft-lock(1): a key with a lease. A thread of the library
 * renews the lease, whatever the caller does meanwhile. Any holder can lose its
 * lock, for example while it is stopped or cut off. So check the lock before
 * each step, and give its condition to each append that depends on it.
 *
 * Any number of threads may use a lock at once, until one of them releases or
 * closes it. A forked child does not hold its parent's locks; it can only use
 * their conditions, and close them. The renewing thread blocks all signals,
 * except those of a crash. */

#ifndef RAFTKIT_LOCK_H
#define RAFTKIT_LOCK_H

#include "raftkit.h"

#ifdef __cplusplus
extern "C" {
#endif

#define RK_LOCK_FOREVER UINT64_MAX

struct rk_lock;

/* A zeroed structure means the defaults. */
struct rk_lock_options {
	/* How long to wait for another holder, or RK_LOCK_FOREVER; 0: not at
	 * all. The client's timeout applies to each request. */
	uint64_t wait_ms;
	/* When the lock of a failed holder expires, from 3 s to 1 h; 0: 10 s;
	 * RK_LOCK_FOREVER: never, and the holder acts as if it were 1 h. */
	uint64_t ttl_ms;
	/* The time between renewals, if less than a tenth of `ttl_ms`. */
	uint64_t renew_ms;
	/* The lock's value, for others to read; NULL: `HOST PID`. */
	const char *data;
	/* The name is a whole key, instead of one below `@lock/`. */
	bool is_key;
	/* If not NULL, called on the caller's thread before each wait for
	 * another holder. It may use the client, but not close it. */
	void (*waiting)(void *user);
	void *user;
	uint64_t spare[8];
};

/* Take the lock `name`. This is a call of `c`, so rk_client_watch() can cancel
 * it. The lock keeps a copy of `c`, which is free again afterwards. `options`
 * and `holder` may be NULL. On failure `*lock` is NULL.
 *
 * RK_REJECTED with `*holder` other than 0: the entry at that index holds the
 * lock. RK_UNKNOWN: the lock may stay taken until its lease expires. If a
 * request is unanswered when the call fails, the call spends up to one more
 * second to undo it. */
RK_CALL rk_lock_take(struct rk_client *c, const char *name,
		     const struct rk_lock_options *options, rk_index *holder,
		     struct rk_lock **lock, struct rk_error *err);

/* Like rk_lock_take(), but if `entry` holds the lock, replace that entry, so
 * that nobody gets the lock in between. Its holder must have stopped using the
 * lock. */
RK_CALL rk_lock_retake(struct rk_client *c, const char *name, rk_index entry,
		       const struct rk_lock_options *options, rk_index *holder,
		       struct rk_lock **lock, struct rk_error *err);

/* The time on the clock of locks, CLOCK_BOOTTIME, which keeps running while the
 * machine is suspended. */
RK_API uint64_t rk_lock_now_ms(void);

/* Until when the lock is surely held, on the clock of rk_lock_now_ms(); 0: it
 * is lost. Each renewal moves this time. Once it has passed, the lock is lost
 * for good. */
RK_API uint64_t rk_lock_until_ms(struct rk_lock *lock);

struct rk_lock_state {
	/* The fencing number; each holder has a higher one. It is the index of
	 * its entry, unless the cluster was restored. */
	rk_index index;
	uint64_t renewed_ms; /* When the last successful renewal was sent. */
	uint64_t until_ms;   /* As from rk_lock_until_ms(). */
	bool is_deleted;     /* The cluster has said that its entry is gone. */
	char problem[512];   /* Why the last renewal failed; or empty. */
	/* Only for the lock of a job: the check has failed because this entry
	 * of the job was cancelled. 0: none was. */
	rk_index cancelled;
	uint64_t spare[7];
};

/* RK_OK: the lock is surely held. RK_REJECTED: it is lost, and `err` says why.
 * This sends no request. `state` may be NULL, and is filled in both cases. */
RK_CALL rk_lock_check(struct rk_lock *lock, struct rk_lock_state *state,
		      struct rk_error *err);

/* A descriptor that becomes readable when the lock is lost, and stays so. It
 * belongs to the lock: do not read or close it. */
RK_API int rk_lock_fd(const struct rk_lock *lock);

/* `KEY=NUMBER`, with the fencing number, for `only_if` in struct rk_keyed. The
 * cluster refuses such a write once the lock has expired or passed on. It
 * belongs to the lock. */
RK_API const char *rk_lock_condition(const struct rk_lock *lock);

/* The index of the lock's entry in the log, as reads of its key give it. */
RK_API rk_index rk_lock_entry(const struct rk_lock *lock);

/* Renew the lease now with a call of `c`, to have all of it for the next step.
 * `c` is any client of the same cluster. RK_REJECTED: the lock is lost. */
RK_CALL rk_lock_renew(struct rk_client *c, struct rk_lock *lock,
		      struct rk_error *err);

/* Release the lock with a call of `c`, and close it in any case. Accepts NULL
 * for `lock`. RK_REJECTED: another may have held it meanwhile, as its entry is
 * gone, or it was lost and the cluster does not answer. After any other failure
 * it expires with its lease. `c` is any client of the same cluster. If `c` was
 * cancelled, this still tries, for at most the length of the lease. */
RK_CALL rk_lock_release(struct rk_client *c, struct rk_lock *lock,
			struct rk_error *err);

/* Stop renewing and free the lock, which stays taken until its lease expires.
 * Accepts NULL. */
RK_API void rk_lock_close(struct rk_lock *lock);

/* For raft-once(1): give the internal parameter `job` to each later
 * append with a key, including that of a lock. The reply's header Raft-Job goes
 * to `answer`, which is "" without one. Neither is copied. NULL for `job` ends
 * this. */
#define RK_JOB_ANSWER 512
RK_API void rk_client_set_job(struct rk_client *c, const char *job,
			      char answer[RK_JOB_ANSWER]);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_LOCK_H */
