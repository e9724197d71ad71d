/* authority.h - create keys and certificates, in memory. All text is PEM. */

#ifndef NET_TLS_AUTHORITY_H
#define NET_TLS_AUTHORITY_H

#include <stdint.h>

#include "net/tls/revocations.h"
#include "net/tls/who.h"

#define DAY_S          INT64_C(86400)
#define CERT_DAYS      365
#define AUTHORITY_DAYS 7300

/* Certificates are backdated by this much, so that a host whose clock is
 * behind, or set to local time, accepts them at once. */
#define EARLY_S 86400

/* The contents of a new certificate. */
struct cert_spec {
	struct who who;
	/* Names and addresses by which others reach a member; null-ended. */
	const char *const *hosts;
	/* In place of `hosts`: copy them from this older certificate, which
	 * must have the same owner and authority. */
	struct slice like;
	/* Its lifetime; 0: CERT_DAYS. It never outlives the authority. */
	uint64_t valid_ms;
	/* The revocations that precede it; may be null. With `like`, it follows
	 * only those that the older certificate follows. */
	const struct revocations *after;
	bool is_renewable; /* For a client; see struct cert_info. */
};

/* The fields of an existing certificate. */
struct cert_info {
	struct who who;
	char serial[SERIAL_TEXT]; /* In hex. */
	int64_t from_s;           /* Unix time. */
	int64_t until_s;
	/* A client may exchange it for a new one. A lifetime that was chosen
	 * for one certificate limits the access, so this holds only for
	 * CERT_DAYS, and for certificates that say so. */
	bool is_renewable;
};

/* The time from the signing of a certificate to its end. */
static inline int64_t
cert_life_s(int64_t from_s, int64_t until_s)
{
	return until_s - from_s - (until_s - from_s > EARLY_S ? EARLY_S : 0);
}

/* A new key (ECDSA P-256). The caller clears it with authority_wipe(). */
[[nodiscard]] enum rk_code authority_make_key(struct bytes *key,
					      struct rk_error *err);

/* A new, self-signed authority. */
[[nodiscard]] enum rk_code authority_make(const struct bytes *key,
					  struct bytes *cert,
					  struct rk_error *err);

/* A certificate signing request for `key`. */
[[nodiscard]] enum rk_code authority_make_request(const struct bytes *key,
						  struct bytes *request,
						  struct rk_error *err);

/* Whether the sender of `request` has the key of `cert`. */
bool authority_request_matches(struct slice request, struct slice cert);

/* Sign a certificate for the key of a request. The rest of the request is
 * ignored. RK_USAGE if the request is not valid. */
[[nodiscard]] enum rk_code
authority_sign(const struct bytes *authority, const struct bytes *authority_key,
	       struct slice request, const struct cert_spec *spec,
	       struct bytes *cert, struct rk_error *err);

/* A new revocation list with these entries. */
[[nodiscard]] enum rk_code authority_revoke(const struct bytes *authority,
					    const struct bytes *authority_key,
					    const struct revocations *revoked,
					    struct bytes *list,
					    struct rk_error *err);

/* Read a certificate; false if it is not valid PEM, or names no member or
 * client. */
bool authority_cert_read(struct slice cert, struct cert_info *facts);

/* Whether the certificate `authority` has signed `cert`. Times are ignored. */
bool authority_cert_is_signed_by(struct slice cert,
				 const struct bytes *authority);

/* The SHA-256 of a certificate's public key, in the form that libcurl's
 * CURLOPT_PINNEDPUBLICKEY takes. */
bool authority_cert_pin(struct slice cert, struct bytes *pin);

/* Write the authority_cert_pin() of the certificate in `authority`, the text of
 * a file of authorities; "" unless it has exactly one. */
#define PIN_TEXT 53
void authority_pin(const struct bytes *authority, char pin[PIN_TEXT]);

/* Overwrite a secret, and free it. */
void authority_wipe(struct bytes *secret);

#endif /* NET_TLS_AUTHORITY_H */
