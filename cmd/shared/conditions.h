/* conditions.h - the conditions of an append: those of --if, and the fence.
 *
 * The fence is the conditions in RAFT_IF, which raft-lock, raft-once and
 * raft-each give to their command. They hold only while the lock is held, so a
 * command that has lost its lock appends nothing more. */

#ifndef SHARED_CONDITIONS_H
#define SHARED_CONDITIONS_H

#include "raftkit_keys.h"
#include "shared/cmd.h"

struct conditions {
	/* One on each line, as for struct rk_keyed; null: there are none. The
	 * owner frees it. */
	char *text;
	bool is_fenced; /* RAFT_IF has conditions. */
};

/* Add a condition, and return whether it names its key. Exits if it is invalid;
 * `what` names its source for that message. */
bool conditions_add(const struct cmd *c, struct conditions *to,
		    const char *what, const char *text, size_t len);

/* Add the conditions in RAFT_IF. Exits if one is invalid. */
void conditions_add_fence(const struct cmd *c, struct conditions *to);

/* The cluster that has granted the locks in RAFT_IF; null: not known. */
const char *conditions_cluster(const struct conditions *all);

/* Add a hint to the error of an append if the fence may be its cause, as
 * RAFT_IF is easily overlooked. `there` is the result of
 * rk_client_append_keyed(). A fence of another cluster becomes RK_REJECTED,
 * like one that has failed. Returns whether the fence may be the cause. */
bool conditions_explain(const struct conditions *all,
			const struct rk_client *client, rk_index there,
			struct rk_error *err);

#endif /* SHARED_CONDITIONS_H */
