/* restore_state.h - give a restored directory the saved state of its machine.
 */

#ifndef DISK_OFFLINE_RESTORE_STATE_H
#define DISK_OFFLINE_RESTORE_STATE_H

#include "disk/offline/saved.h"

/* Copy the state of the directory `s` to `dir`, if it has one that fits its
 * entries. RK_CORRUPT: it has a machine that could not start otherwise. */
[[nodiscard]] enum rk_code restore_state_copy(const struct saved *s,
					      const char *dir,
					      struct rk_error *err);

/* As restore_take_saved(), and also store the state that the saved snapshot `s`
 * may have. */
[[nodiscard]] enum rk_code restore_state_take(struct saved *s, const char *dir,
					      const struct snapshot_header *h,
					      struct rk_error *err);

#endif /* DISK_OFFLINE_RESTORE_STATE_H */
