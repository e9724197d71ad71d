/* hold.h - hold a lock while a command runs.
 *
 * This module handles all events that can occur while the program waits for the
 * cluster or for the command: signals, the end of the command, and deadlines.
 * Times are those of cmd_guard_boot_ms(). */

#ifndef SHARED_HOLD_H
#define SHARED_HOLD_H

#include "raftkit_lock.h"
#include "records/holder.h"
#include "shared/cmd.h"
#include "shared/guard.h"

/* ---- leases ---- */

/* The leases that the cluster accepts. */
#define CMD_TTL_LEAST_MS 3000
#define CMD_TTL_MOST_MS  3600000

/* A key that belongs to this program while the library renews its lease. */
struct cmd_lease {
	struct rk_client *client;
	char key[RK_KEY_BYTES + 1];
	const char *data; /* Of its entry. */
	uint64_t ttl_ms;
	const char *after; /* The cleanup, a shell command; or null. */
	bool is_kept;    /* It is not released once the command has started. */
	bool is_endless; /* It never expires; `ttl_ms` only sets deadlines. */
	/* An entry by which this host holds the key already; or 0. The key is
	 * then kept even if the command does not start. */
	rk_index replaces;
	struct rk_lock *lock;        /* Null: the key is not ours. */
	struct rk_lock_state state;  /* When it was last checked. */
	char fence[CMD_FENCE_BYTES]; /* The condition that it is still ours. */
	rk_index entry;              /* The index of its entry. */
	rk_index other;              /* The entry of another holder; or 0. */
};

/* Exit if the cluster would refuse a lease of this length. */
void cmd_hold_check_ttl(const struct cmd *c, uint64_t ttl_ms);

/* Check the lease, and renew it if the library is late: the next step should
 * have most of it. RK_REJECTED: the key is lost. */
[[nodiscard]] enum rk_code cmd_hold_renew_if_due(struct cmd_lease *l,
						 struct rk_error *err);

/* ---- holding a lock ---- */

/* The exit statuses of programs that run a command, besides those in job.h. Any
 * other status is the command's. */
#define CMD_STATUS_UNCLEAN 122 /* The cleanup failed. */
#define CMD_STATUS_LOST    123 /* The lock was lost, and the command ended. */
#define CMD_STATUS_LATE    124 /* The lock was not free in time. */
#define CMD_STATUS_FAILED  125 /* Something failed before the command ran. */

struct cmd_hold {
	const struct cmd *cmd;
	struct cmd_lease lease;
	struct cmd_guard guard;
	int events; /* Readable when there is an event to handle. */
	int signals, timer;
	uint64_t deadline_ms; /* Of the timer. */
	bool is_late;         /* The deadline has passed. */
	bool is_running;      /* The command is running. */
	/* The command has ended: a first signal cancels no request. */
	bool is_ending;
	struct cmd_result result;
	/* The signal that asked the program to exit while no command was
	 * running, and the one that did so during the last run; or 0. */
	int idle_signal, run_signal;
	/* With `grace_ms`, SIGTERM reaches a running command only that much
	 * later, at `grace_until_ms`. Until then it is the `grace_signal`. */
	uint64_t grace_ms, grace_until_ms;
	int grace_signal;
	bool is_borrower;  /* Its locks come from cmd_hold_borrow(). */
	bool is_cancelled; /* A call was cancelled: the client is unusable. */
	char holder[HOLDER_BYTES]; /* HOST PID */
};

/* Tell the user that another process has the lock. */
void cmd_hold_note_waiting(struct cmd_hold *h);

/* Prepare to run `command` while this program holds the key `name` below
 * `tree`. Set `h->lease.ttl_ms` first, and `h->lease.data` unless it is to be
 * HOST PID; also `after` and `is_kept`, if needed. Without a `tree`, it
 * borrows its locks. Exits on failure. */
void cmd_hold_open(struct cmd_hold *h, const struct cmd *c, const char *tree,
		   const char *name, char **command);

/* Use this key from now on; no lock may be held. Exits if it is invalid. */
void cmd_hold_choose(struct cmd_hold *h, const char *key);

/* Exit if an outer command holds `key`; `name` is for the message. If $RAFT_IF
 * has the key, this asks the cluster, because a process can outlive the lock
 * under which it was started. Fails as rk_client_key_get() does. */
[[nodiscard]] enum rk_code cmd_hold_check_outer(struct cmd_hold *h,
						const char *key,
						const char *name,
						struct rk_error *err);

/* Run commands under a lock that stays somebody else's; null: no longer. */
void cmd_hold_borrow(struct cmd_hold *h, struct rk_lock *lock);

/* Wait until this time, or until a signal arrives or the command ends. */
void cmd_hold_wait(struct cmd_hold *h, uint64_t until_ms);

/* Cancel calls of `h->lease.client` at this time. After any other cmd_hold
 * function, call this before using the client again. */
void cmd_hold_set_deadline(struct cmd_hold *h, uint64_t at_ms);

/* Acquire the lock. If it is held, wait until the deadline, unless `no_wait`.
 * Each answer of the cluster must arrive within the timeout. After a failure
 * `h->lease.other` is the holder, if any. RK_FAILED with `h->idle_signal`:
 * interrupted. Call cmd_hold_release() in any case. */
[[nodiscard]] enum rk_code cmd_hold_acquire(struct cmd_hold *h, bool no_wait,
					    struct rk_error *err);

/* Run the command, and end it if the lock is lost. Returns its exit status, as
 * a shell does; or CMD_STATUS_LOST, after a message unless the lock is that of
 * a cancelled job. `task` may be null; if it
 * is not, the caller reports `h->result.error`. */
int cmd_hold_run(struct cmd_hold *h, const struct cmd_task *task);

/* Call this after a run. A signal that ended the command may be meant for this
 * program too: a service manager signals all processes of a service, and a
 * terminal only its foreground group. So this waits briefly for the program's
 * own signal; `h->run_signal` then says whether the program must exit. */
void cmd_hold_await_signal(struct cmd_hold *h);

/* Renew a lock that is to be kept. False: another host may have held it before
 * the command ended. */
bool cmd_hold_confirm(struct cmd_hold *h);

/* Release the lock if it is held, and warn if that fails. False: another host
 * may have held it before the command ended. */
bool cmd_hold_release(struct cmd_hold *h);

/* Exit with this status. If it stands for the signal that ended the command or
 * interrupted this program, die from the same signal. */
[[noreturn]] void cmd_hold_exit(struct cmd_hold *h, int status);

#endif /* SHARED_HOLD_H */
