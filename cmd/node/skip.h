/* skip.h - raft-node skip. */

#ifndef NODE_SKIP_H
#define NODE_SKIP_H

#include "shared/cmd.h"

/* Make the programs of all members skip the entry at which they have failed. */
[[nodiscard]] enum rk_code skip_entry(const struct cmd *c, rk_index index,
				      struct rk_error *err);

#endif /* NODE_SKIP_H */
