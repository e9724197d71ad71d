/* take.h - take and list the snapshots of members. */

#ifndef SNAPSHOT_TAKE_H
#define SNAPSHOT_TAKE_H

#include "snapshot/commands.h"

/* Read the settings, which the commands for files do not need, and open a
 * client. */
struct rk_client *take_open_client(struct snapshot_cmd *o);

/* Take a snapshot of a single member's entries, and report its last index. */
[[nodiscard]] enum rk_code take_stale(const struct cmd *c,
				      struct rk_client *client,
				      struct rk_snapshot *s,
				      struct rk_error *err);

#endif /* SNAPSHOT_TAKE_H */
