/* expired.h - find in the log what a session that has expired has appended. */

#ifndef APPEND_EXPIRED_H
#define APPEND_EXPIRED_H

#include "raftkit.h"

/* Whether the log shows that `number` is the last that `session` has appended,
 * and that `successor` can continue it. The time that this takes grows with the
 * number of entries since then. */
bool expired_ends_at(struct rk_client *client, const char *session,
		     uint64_t number, const char *successor);

#endif /* APPEND_EXPIRED_H */
