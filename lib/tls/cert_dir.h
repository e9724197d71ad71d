/* cert_dir.h - directories of certificates. */

#ifndef TLS_CERT_DIR_H
#define TLS_CERT_DIR_H

#include "tls/authority.h"
#include "tls/trust.h"

/* Only the directory in which the authority was created has this file. */
#define TLS_AUTHORITY_KEY "ca-key.pem"

/* Sign a certificate with the authority of `dir`, and keep a copy there.
 * It follows the revocations of `dir`, besides those of `spec`. RK_ABSENT if
 * `dir` has no key of an authority; RK_DENIED if it would renew a revoked
 * certificate. */
RK_CHECKED enum rk_code cert_dir_sign(const char *dir, struct slice request,
				      const struct cert_spec *spec,
				      struct bytes *cert, struct rk_error *err);

/* Create a directory for a key and a certificate. RK_REJECTED if it already has
 * either. */
RK_CHECKED enum rk_code cert_dir_begin(const char *dir, bool *made,
				       struct rk_error *err);

/* The files that come with a new certificate; each may be NULL. */
struct cert_texts {
	const char *cert;
	const char *authority;
	const char *revoked;
	const char *tokens;
};
/* Write `texts` and the key to a directory. */
RK_CHECKED enum rk_code cert_dir_keep(const char *dir, const struct bytes *key,
				      const struct cert_texts *texts,
				      struct rk_error *err);

/* Add to the lists in the authority's `dir` what `other` has in addition, and
 * sign them. RK_ABSENT if `dir` has no key of an authority. */
RK_CHECKED enum rk_code cert_dir_merge(const char *dir,
				       const struct lists *other,
				       struct rk_error *err);

/* The trust of an admin for an hour. Key and certificate are only in memory. */
RK_CHECKED enum rk_code cert_dir_lend(const char *dir, struct trust **trust,
				      struct rk_error *err);

/* See authority_pin(). */
void cert_dir_pin(const char *dir, char pin[PIN_TEXT]);

/* Whether the authority of `dir` has signed this revocation list. */
bool cert_dir_has_signed(const char *dir, const struct bytes *list);

/* Whether `dir` has issued `member` a certificate that is valid at this Unix
 * time, and has not revoked it. */
bool cert_dir_has_valid(const char *dir, rk_id member, uint64_t now_ms);

/* Whether `name` was revoked, and `dir` has issued it no certificate since. */
bool cert_dir_is_revoked(const char *dir, const char *name);

#endif /* TLS_CERT_DIR_H */
