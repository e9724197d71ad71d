/* with_state.h - add the saved state of the machine to a backup.
 *
 * Once entries are forgotten, a machine cannot start from the others alone.
 * Only a client that asks gets the state: members do not install such
 * snapshots.
 *
 * If this member has no state, the client tries the others. One that answers
 * neither the client nor this member within a second does not count. */

#ifndef MEMBER_SNAPSHOTS_WITH_STATE_H
#define MEMBER_SNAPSHOTS_WITH_STATE_H

#include "member/node/node.h"

/* Whether `r` asks for the state, and this member has a machine. */
bool with_state_is_asked(const struct node *n, const struct inbound_request *r);

/* Add the state in `dir` to `source`, if that needs one. Slow; any thread.
 * RK_ABSENT: it is newer than the snapshot. RK_REJECTED: there is none that
 * fits. */
[[nodiscard]] enum rk_code with_state_add(const char *dir,
					  struct snapshot_source *source,
					  struct rk_error *err);

/* After RK_REJECTED from with_state_add(): answer `r`, and have the machine
 * save its state again. */
void with_state_refuse(struct node *n, struct inbound_request *r,
		       const struct rk_error *err);

#endif /* MEMBER_SNAPSHOTS_WITH_STATE_H */
