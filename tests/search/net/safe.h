/* safe.h - histories whose members and clients speak TLS. */

#ifndef NET_SAFE_H
#define NET_SAFE_H

#include "raftkit.h"

/* Make certificates for members 1 to `count` in `dir`/tls, and have
 * safe_client() use them, here and in the programs that are started from here.
 * `address` writes where a member is. */
bool safe_open(const char *dir, rk_id count,
	       void (*address)(rk_id id, char to[32]));

/* Whether safe_open() was called, here or by the parent. */
bool safe_is_on(void);

/* The directory of a member's certificates; false: there are none. */
bool safe_dir(rk_id id, char *path, size_t size);

/* rk_client_open(), or the same with TLS. */
enum rk_code safe_client(const struct rk_client_options *options,
			 struct rk_client **client, struct rk_error *err);

/* The same with a certificate for the keys up to KEYS_LIMITED only. */
enum rk_code safe_limited_client(const struct rk_client_options *options,
				 struct rk_client **client,
				 struct rk_error *err);

#endif /* NET_SAFE_H */
