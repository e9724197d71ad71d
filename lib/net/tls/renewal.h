/* renewal.h - renew the certificates of clients.
 *
 * A client sends its certificate, and a request that is signed with the same
 * key. That proves all that the signer must know, so any member can pass the
 * two on. Each certificate has one successor: repeated requests, and all hosts
 * that have a copy, get the same one, and no client can fill the signer's disk.
 * The key stays, so there is only one file to replace. */

#ifndef NET_TLS_RENEWAL_H
#define NET_TLS_RENEWAL_H

#include "net/tls/authority.h"
#include "net/tls/trust.h"

/* ---- members ---- */

/* Whether `old` may be renewed now; `facts` are its fields. RK_DENIED or
 * RK_USAGE if not. */
[[nodiscard]] enum rk_code renewal_check(const struct trust *t,
					 struct slice old, struct slice request,
					 struct cert_info *facts,
					 struct rk_error *err);

/* After renewal_check(): append the successor of `old`, which is signed with
 * the authority of `dir` unless that was done before. RK_ABSENT if `dir` has no
 * key of an authority. Any thread may call this. */
[[nodiscard]] enum rk_code renewal_sign(const char *dir, const struct trust *t,
					struct slice old, struct slice request,
					struct bytes *cert, bool *is_new,
					struct rk_error *err);

/* ---- clients, with a trust from trust_prepare() ---- */

/* Whether two thirds of the lifetime of a renewable certificate are over.
 * `*wait_ms` is the time until the next look. */
bool renewal_is_due(const struct trust *t, uint64_t *wait_ms);

/* Write what to send. False if this user cannot replace the file, or a process
 * has asked in the last `wait_ms`, as the file's modification time says. */
bool renewal_begin(const struct trust *t, uint64_t wait_ms, struct bytes *old,
		   struct bytes *request);

/* Store `cert`, if it is valid, has the key of `t`, and ends later. */
bool renewal_store(const struct trust *t, struct slice cert);

#endif /* NET_TLS_RENEWAL_H */
