/* unpacked.h - a compressed backup as a file in which a reader can seek. */

#ifndef DISK_OFFLINE_UNPACKED_H
#define DISK_OFFLINE_UNPACKED_H

#include "disk/offline/archive.h"

/* Verify the rest of `saved`, and open its lines as `*a`, which the caller
 * closes. They are in a temporary file without a name, in $TMPDIR or /var/tmp.
 * RK_REJECTED: that disk has too little space. */
[[nodiscard]] enum rk_code unpacked_open(struct rk_saved *saved,
					 const char *path, struct archive *a,
					 struct rk_error *err);

#endif /* DISK_OFFLINE_UNPACKED_H */
