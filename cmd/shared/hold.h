/* hold.h - hold a lock, and run a command meanwhile.
 *
 * All that may happen while the program waits, for the cluster or for the
 * command, is handled here: signals, the end of the command, and the time. */

#ifndef SHARED_HOLD_H
#define SHARED_HOLD_H

#include "raftkit_keys.h"
#include "shared/cmd.h"
#include "shared/guard.h"

/* ---- leases ---- */

/* A key that belongs to this program while it renews the lease.
 *
 * Its entry is written on the condition that the key has none. The lease counts
 * from the moment when the request was first sent, so it ends here before it
 * ends in the cluster. */

struct cmd_lease {
	struct rk_client *client;
	char key[RK_KEY_BYTES + 1];
	const char *data; /* Of its entry. */
	uint64_t ttl_ms;
	rk_index index;    /* Of its entry; 0: the key is not ours. */
	uint64_t since_ms; /* Since when the lease counts, as cmd_boot_ms(). */
	rk_index other;    /* The entry of who has the key instead. */
	/* Of a request without an answer: the key may be ours. */
	char session[17];
	uint64_t sent_ms;
	bool in_doubt;
};

/* Wait until nobody has the key. */
RK_CHECKED enum rk_code cmd_lease_wait(struct cmd_lease *l,
				       struct rk_error *err);

/* When to renew the lease next. */
uint64_t cmd_lease_due_ms(const struct cmd_lease *l);

/* Renew it. RK_REJECTED or RK_ABSENT: the key is lost. */
RK_CHECKED enum rk_code cmd_lease_renew(struct cmd_lease *l,
					struct rk_error *err);

/* ---- holding a lock ---- */

/* The exit statuses of programs that run a command; 126 and 127 are for a
 * command that cannot be run. Any other one is the command's. */
#define CMD_STATUS_LOST   123 /* The lock was lost, and the command ended. */
#define CMD_STATUS_LATE   124 /* The lock was not free in time. */
#define CMD_STATUS_FAILED 125 /* Something failed before the command ran. */

#define CMD_NEVER UINT64_MAX

struct cmd_hold {
	const struct cmd *cmd;
	struct cmd_lease lease;
	struct cmd_guarded guarded;
	struct cmd_guard guard;
	int events; /* Can be read when there is something to handle. */
	int signals, timer;
	/* What has happened. */
	int number;        /* A signal that asks to end, before or after the
			    * command; 0: none. */
	bool is_late;      /* The time of the timer has come. */
	uint64_t limit_ms; /* That time. */
	bool is_running;   /* The command is. */
	bool is_ending;    /* It has ended, and the lock is to be released. */
	struct cmd_ended ended;
	int told; /* By this signal to end, while the command ran; or 0. */
	bool is_cancelled; /* So the client can no longer be used. */
	char holder[80];   /* HOST PID */
};

/* Prepare to run `command` while this program has the key `name` below `tree`.
 * `h->lease.ttl_ms` must be set, and its data if they are not to be HOST PID.
 * Ends the program if that fails. */
void cmd_hold_open(struct cmd_hold *h, const struct cmd *c, const char *tree,
		   const char *name, char **command);

/* Wait until then, on the clock of cmd_boot_ms(), or until something else has
 * happened. */
void cmd_hold_wait(struct cmd_hold *h, uint64_t until_ms);

/* Have calls of `h->lease.client` be cancelled then. To be called before any of
 * them that follows another call of these functions. */
void cmd_hold_limit(struct cmd_hold *h, uint64_t until_ms);

/* Get the lock. If others have it, wait until the limit; with `is_hasty` do not
 * wait. The cluster may take no longer for an answer than --timeout says.
 * RK_REJECTED: others still have it. RK_FAILED with `h->number`: a signal
 * came. In any case release it. */
RK_CHECKED enum rk_code cmd_hold_take(struct cmd_hold *h, bool is_hasty,
				      struct rk_error *err);

/* Say on standard error who has the lock instead. */
void cmd_hold_say_other(struct cmd_hold *h);

/* Run the command, and renew the lease. Returns its exit status, as a shell
 * does; or CMD_STATUS_LOST, after a message. `task` may be NULL; if there is
 * one, the caller looks at `h->ended.error`, and says it. */
int cmd_hold_run(struct cmd_hold *h, const struct cmd_task *task);

/* After a run: if a signal has ended the command, it may have been for this
 * program as well: who ends a service sends it to all of its processes, and a
 * terminal only to the group that has it. So this waits a moment for the other
 * one, and then `h->told` says whether this program is to end. */
void cmd_hold_await_signal(struct cmd_hold *h);

/* Renew the lease if that is due. RK_REJECTED or RK_ABSENT: it is lost. */
RK_CHECKED enum rk_code cmd_hold_freshen(struct cmd_hold *h,
					 struct rk_error *err);

/* Release the lock if it is held, and say if that fails. False: others may have
 * had it before the command ended. */
bool cmd_hold_release(struct cmd_hold *h);

/* End the program with this status; if it is that of a signal that has ended
 * the command or this program, by the same signal. */
_Noreturn void cmd_hold_exit(struct cmd_hold *h, int status);

#endif /* SHARED_HOLD_H */
