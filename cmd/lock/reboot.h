/* reboot.h - a lock that outlives a reboot of its host.
 *
 * Its value (records/holder.h) tells the host from others, and shows whether it
 * has rebooted since.
 *
 * A host that repeats its call waits for the earlier one, but not for processes
 * that are left after the program and its guard were both killed. */

#ifndef LOCK_REBOOT_H
#define LOCK_REBOOT_H

#include "shared/hold.h"

struct reboot {
	char value[HOLDER_BYTES];
	size_t host_len; /* Of the part that is the same after a reboot. */
	int host_fd;     /* For reboot_enter(); the guard shares it. */
	bool is_alone;   /* No other program of this host uses the lock. */
};

/* Make the value for this host and this boot. Call this before the guard is
 * started. */
[[nodiscard]] enum rk_code reboot_identify(struct reboot *r,
					   struct rk_error *err);

/* The lease to request for about `ms`. It is odd, which marks the entries of
 * programs that call reboot_enter(). The value has no such mark, as it must
 * equal that of a stored lock. */
uint64_t reboot_lease_ms(uint64_t ms);

/* Keep the other programs of this host away from this cluster's lock `name`,
 * until this program and its guard have exited. False: another one is first. */
bool reboot_enter(struct reboot *r, const char *cluster, const char *name);

/* If this host holds one of the first `*count` slots, choose only that: set
 * `*count` to 1, and `h->lease.replaces` unless a command may still use it. */
[[nodiscard]] enum rk_code reboot_choose_own(const struct reboot *r,
					     struct cmd_hold *h,
					     const char *name, unsigned *count,
					     struct rk_error *err);

/* Release the slots of the lock `name` that this host took in an earlier boot,
 * and no others. */
[[nodiscard]] enum rk_code reboot_release(const struct reboot *r,
					  const struct cmd *c, const char *name,
					  struct rk_error *err);

/* Release the slots of the lock `name` that any host with the name `host` took,
 * in any boot. RK_ABSENT: there are none. */
[[nodiscard]] enum rk_code reboot_break(const char *host, const struct cmd *c,
					const char *name, struct rk_error *err);

#endif /* LOCK_REBOOT_H */
