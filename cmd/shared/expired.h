/* expired.h - find in the log what a session that has expired has appended.
 *
 * `key` is the key of the session's latest entries. If it is null, the search
 * downloads the entries of all keys. */

#ifndef SHARED_EXPIRED_H
#define SHARED_EXPIRED_H

#include "raftkit.h"

/* Whether the log shows that `number` is the last that `session` has appended,
 * and that `successor` can continue it. The time that this takes grows with the
 * number of entries since then. */
bool expired_ends_at(struct rk_client *client, const char *session,
		     const char *key, uint64_t number, const char *successor);

/* The last number that the log shows for `session`; 0: none, or the log cannot
 * be read. */
uint64_t expired_last_number(struct rk_client *client, const char *session,
			     const char *key);

/* Name the session that continues a file of --resume with these fields. Every
 * run that continues the file there finds the same one. */
void expired_name_successor(const char *session, uint64_t replaced,
			    uint64_t before, char id[17]);

#endif /* SHARED_EXPIRED_H */
