/* from_snapshot.h - open the state machine from a snapshot. */

#ifndef MEMBER_HISTORY_FROM_SNAPSHOT_H
#define MEMBER_HISTORY_FROM_SNAPSHOT_H

#include "disk/machine/machine.h"
#include "disk/store/snapshot.h"

/* `h` is the newest snapshot that is not damaged, or has the index 0: then the
 * machine is empty. `sums` are those of its payload, and are taken over; null:
 * they are not known. Slow; may be called on any thread. */
[[nodiscard]] enum rk_code
from_snapshot_open(const char *dir, const struct snapshot_header *h,
		   struct sums *sums, struct machine **m, struct rk_error *err);

/* Save the checksums of the snapshot `h`, from which `m` was opened. If that
 * fails, the next start reads the payload. Slow; any thread. */
void from_snapshot_save_sums(const char *dir, const struct snapshot_header *h,
			     struct machine *m);

#endif /* MEMBER_HISTORY_FROM_SNAPSHOT_H */
