/* reboot.h - a lock that outlives a reboot of its host.
 *
 * Its value is `HOST until-back host=ID boot=ID`. The first id tells the host
 * from others, and the second shows whether it has rebooted since. */

#ifndef LOCK_REBOOT_H
#define LOCK_REBOOT_H

#include "shared/cmd.h"

struct reboot {
	char value[192];
	size_t host_len; /* Of the part that is the same after a reboot. */
};

/* Make the value for this host and this boot. */
RK_CHECKED enum rk_code reboot_identify(struct reboot *r, struct rk_error *err);

/* Release the slots of the lock `name` that this host took in an earlier boot,
 * and no others. */
RK_CHECKED enum rk_code reboot_release(const struct reboot *r,
				       const struct cmd *c, const char *name,
				       struct rk_error *err);

#endif /* LOCK_REBOOT_H */
