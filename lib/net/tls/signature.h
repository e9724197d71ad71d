/* signature.h - sign data with a member's key, and verify such a signature. */

#ifndef NET_TLS_SIGNATURE_H
#define NET_TLS_SIGNATURE_H

#include "net/tls/trust.h"

/* Append this member's certificate and its intermediate ones, as PEM. */
[[nodiscard]] enum rk_code signature_certificate(const struct trust *t,
						 struct bytes *pem,
						 struct rk_error *err);

/* Append the signature of `data` by the key of this member's certificate. */
[[nodiscard]] enum rk_code signature_make(const struct trust *t,
					  struct slice data,
					  struct bytes *signature,
					  struct rk_error *err);

struct signed_data {
	struct slice data;
	struct slice signature;
	struct slice certificate; /* PEM. */
};

/* RK_CORRUPT unless the key of the certificate has signed the data, and the
 * certificate names a member, which is then `*signer`. `authority` has PEM
 * certificates, or is empty; RK_DENIED if none of them has issued the
 * certificate. Signatures outlive certificates, so expiry does not count. */
[[nodiscard]] enum rk_code signature_verify(const struct signed_data *s,
					    struct slice authority,
					    rk_id *signer,
					    struct rk_error *err);

#endif /* NET_TLS_SIGNATURE_H */
