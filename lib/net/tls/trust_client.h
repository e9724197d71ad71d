/* trust_client.h - which servers a client accepts, and its own certificate.
 *
 * A client keeps the text of its files, so it goes on working after chdir(2),
 * chroot(2) or setuid(2), and while a file is half written. It uses a file
 * that has changed from its next connection on, but never forgets a revocation
 * of its authority.
 *
 * A struct trust does not change, so threads can share one. Each function that
 * returns one returns a reference; see trust_unref(). */

#ifndef NET_TLS_TRUST_CLIENT_H
#define NET_TLS_TRUST_CLIENT_H

#include "net/tls/trust.h"

/* Why a client refuses a server that its authority has not certified. */
#define TRUST_FOREIGN "its certificate is of another authority"
/* How the reason begins if the certificate is for other hosts. */
#define TRUST_OTHER_NAMES "its certificate has other names"

/* Read the files, without loading GnuTLS. If `cert` is not null, it and `key`
 * are used instead of the files of these. RK_USAGE: a file cannot be read. */
[[nodiscard]] enum rk_code trust_read_client(const struct tls_files *files,
					     const struct bytes *cert,
					     const struct bytes *key,
					     struct trust **trust,
					     struct rk_error *err);

/* For a client without a certificate, which accepts only a server with this
 * public key, in the format of authority_cert_pin(). */
struct trust *trust_new_pinned(const char *pin);

/* Make `*trust` usable for tls_session_new_client(), by replacing it if it is
 * not. RK_USAGE names a file that is wrong; RK_FAILED: there is no GnuTLS. */
[[nodiscard]] enum rk_code trust_prepare(struct trust **trust,
					 struct rk_error *err);

/* Whether the client may be limited to some keys. Without a certificate that
 * can be read it may, as a token does not tell. This loads GnuTLS. */
bool trust_may_be_limited(const struct trust *t);

/* The successor of `t` with the present text of the files that can be read;
 * null if none has changed, or they cannot be used. */
struct trust *trust_reread(const struct trust *t);

/* The successor of the prepared `t` with this revocation list, which is also
 * stored in the directory of certificates if that is possible. Null if its
 * authority has not signed the list, or the list lacks a known revocation. */
struct trust *trust_learn(const struct trust *t, const struct bytes *list);

#endif /* NET_TLS_TRUST_CLIENT_H */
