/* session_end.h - find in the log what a session has appended last. */

#ifndef APPEND_SESSION_END_H
#define APPEND_SESSION_END_H

#include "raftkit.h"

/* Whether the log shows that `number` is the last that `session` has appended,
 * and that `successor` can continue it. The time that this takes grows with the
 * number of entries since then. */
bool session_end_is(struct rk_client *client, const char *session,
		    uint64_t number, const char *successor);

/* Set `*fragment` to the index of the session's last entry, if that has this
 * `number` and only a beginning of `whole`; otherwise to 0. RK_ABSENT, without
 * `err`: it has that number, but cannot be read. */
RK_CHECKED enum rk_code
session_end_fragment(struct rk_client *client, const char *session,
		     uint64_t number, struct rk_data whole, rk_index *fragment,
		     struct rk_error *err);

#endif /* APPEND_SESSION_END_H */
