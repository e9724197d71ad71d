/* raftkit_lock.h - a lock that one process of many holds at a time.
 *
 * It is the lock of raft-lock(1), so C programs and scripts can exclude each
 * other. The lock NAME is the key `@lock/NAME`, with a lease. A thread of the
 * library renews the lease, whatever the caller does meanwhile. If the program
 * dies, the renewals stop, and the lock expires.
 *
 * Any holder can lose its lock, for example while it is stopped, suspended or
 * cut off. So check the lock before each step, and give its condition to each
 * append that depends on it. rk_lock_check(), rk_lock_condition(), rk_lock_fd()
 * and rk_lock_until_ms() never wait for the cluster.
 *
 * Any number of threads may use a lock at once, until one of them releases or
 * closes it. A forked child does not hold its parent's locks. It can only close
 * them, and use their conditions, which hold while the parent has the lock;
 * other calls that can fail return RK_USAGE. The renewing thread blocks all
 * signals, except those of a crash. */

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
	 * RK_LOCK_FOREVER: never, and the holder acts as if it were 1 h. With a
	 * longer lease, you keep the lock through a longer outage of the
	 * cluster, but others wait longer if your program dies. */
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
 * and `holder` may be NULL. On failure `*lock` is NULL. Besides the codes that
 * are listed for rk_client_open(), the result may be:
 *
 * - RK_REJECTED: if `*holder` is not 0, the entry at that index holds the lock.
 *   If it is 0, the cluster has reached a limit.
 * - RK_UNKNOWN: you do not hold the lock, but it may stay taken until its lease
 *   expires. If a request is unanswered when the call fails, the call spends up
 *   to one more second to undo it.
 * - RK_USAGE: the name or an option is invalid. A name must be a valid key of
 *   up to 249 bytes, and must not begin with `@`.
 *
 * Locks are not recursive: a program that takes a lock that it already holds
 * has to wait like any other. Waiters are served roughly in order of arrival. A
 * process that began to wait under an earlier holder comes before one that
 * began under a later holder. Among those that began under the same holder, the
 * order is undefined. */
RK_CALL rk_lock_take(struct rk_client *c, const char *name,
		     const struct rk_lock_options *options, rk_index *holder,
		     struct rk_lock **lock, struct rk_error *err);

/* Like rk_lock_take(), but if `entry` holds the lock, replace that entry, so
 * that nobody gets the lock in between. Use this to take a lock over from
 * another process, which gets `entry` from rk_lock_entry(). That process must
 * have stopped using the lock. */
RK_CALL rk_lock_retake(struct rk_client *c, const char *name, rk_index entry,
		       const struct rk_lock_options *options, rk_index *holder,
		       struct rk_lock **lock, struct rk_error *err);

/* The time on the clock of locks, CLOCK_BOOTTIME, which keeps running while the
 * machine is suspended. */
RK_API uint64_t rk_lock_now_ms(void);

/* Until when the lock is surely held, on the clock of rk_lock_now_ms(); 0: it
 * is lost. That is 90% of the lease after the last successful renewal was sent.
 * Use it for work that the cluster cannot check, such as writing a file: begin
 * a step only if it will end in time. Once the time has passed without a
 * renewal, the lock is lost for good; release it, and take it again.
 *
 * If somebody deletes the lock's key, or restores the cluster from a backup,
 * another process can get the lock earlier. The library learns of that only at
 * its next renewal. The time is also unreliable if the host's clock stands
 * still, as it may in a paused virtual machine. */
RK_API uint64_t rk_lock_until_ms(struct rk_lock *lock);

struct rk_lock_state {
	/* The fencing token; each holder has a higher one, even after a
	 * restore. Send it with your requests to another service, which can
	 * then refuse a former holder by its lower number. It is the index of
	 * the holder's entry, unless the cluster was restored. */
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
 * belongs to the lock: do not read or close it, and stop polling it before you
 * release the lock. */
RK_API int rk_lock_fd(const struct rk_lock *lock);

/* `KEY=NUMBER`, with the fencing token, for `only_if` in struct rk_keyed. The
 * cluster refuses such a write once the lock has expired or passed on, no
 * matter how long the request was delayed. The string belongs to the lock. */
RK_API const char *rk_lock_condition(const struct rk_lock *lock);

/* The index of the lock's entry in the log, as reads of its key give it. */
RK_API rk_index rk_lock_entry(const struct rk_lock *lock);

/* Renew the lease now with a call of `c`, to have all of it for the next step.
 * `c` is any client of the same cluster. RK_REJECTED: the lock is lost.
 * RK_FAILED: a busy member or a proxy has refused the renewal, and you keep the
 * lock for the rest of its lease. */
RK_CALL rk_lock_renew(struct rk_client *c, struct rk_lock *lock,
		      struct rk_error *err);

/* Release the lock with a call of `c`, and close it in any case. Accepts NULL
 * for `lock`. RK_REJECTED: another may have held it meanwhile, as its entry is
 * gone, or it was lost and the cluster does not answer. After any other
 * failure, such as RK_UNKNOWN, the lock expires with its lease. `c` is any
 * client of the same cluster. If `c` was cancelled, this still tries, for at
 * most the length of the lease. */
RK_CALL rk_lock_release(struct rk_client *c, struct rk_lock *lock,
			struct rk_error *err);

/* Stop renewing and free the lock, which stays taken until its lease expires.
 * Accepts NULL. */
RK_API void rk_lock_close(struct rk_lock *lock);

/* Only raft-once(1) needs this function: give the internal parameter `job` to
 * each later append with a key, including that of a lock. The reply's header
 * Raft-Job goes to `answer`, which is "" without one. Neither is copied. NULL
 * for `job` ends this. */
#define RK_JOB_ANSWER 512
RK_API void rk_client_set_job(struct rk_client *c, const char *job,
			      char answer[RK_JOB_ANSWER]);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_LOCK_H */
