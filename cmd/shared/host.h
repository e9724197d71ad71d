/* host.h - what tells this host from others, and this boot from its others. */

#ifndef SHARED_HOST_H
#define SHARED_HOST_H

#include "records/holder.h"

#define HOST_MACHINE_ID "/etc/machine-id"
#define HOST_BOOT_ID    "/proc/sys/kernel/random/boot_id"

/* The host's name, as the value of a lock has it. */
void host_name(char name[HOLDER_HOST_BYTES + 1]);

/* Hash the first line of one of those files: machine-id(5) asks programs not to
 * publish the id itself. False: see errno; `*hash` is that of an empty file. */
bool host_hash_id(const char *path, uint64_t *hash);

#endif /* SHARED_HOST_H */
