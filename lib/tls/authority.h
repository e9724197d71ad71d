/* authority.h - make keys and certificates, in memory. All text is PEM. */

#ifndef TLS_AUTHORITY_H
#define TLS_AUTHORITY_H

#include <stdint.h>

#include "tls/who.h"

#define DAY_S          INT64_C(86400)
#define CERT_DAYS      365
#define AUTHORITY_DAYS 7300

/* A clock that is behind ours by less accepts a new certificate at once: also
 * one that was set to local time. */
#define EARLY_S 86400

/* A certificate to be made. */
struct cert_wish {
	struct who who;
	/* Names and addresses by which others reach a member; NULL-ended. */
	const char *const *hosts;
	/* Or an older certificate of the same owner, by the same authority,
	 * which has them. */
	struct slice like;
	/* Its lifetime; 0: CERT_DAYS. It never outlives the authority. */
	uint64_t valid_ms;
};

/* What is known of a certificate. */
struct cert_facts {
	struct who who;
	char serial[41]; /* In hex. */
	int64_t from_s;  /* Unix time. */
	int64_t until_s;
};

/* A new key (ECDSA P-256). The caller clears it with bytes_wipe(). */
RK_CHECKED enum rk_code key_make(struct bytes *key, struct rk_error *err);

/* A new authority, which signs itself. */
RK_CHECKED enum rk_code authority_make(const struct bytes *key,
				       struct bytes *cert,
				       struct rk_error *err);

/* What somebody with a key sends, to get a certificate for it. */
RK_CHECKED enum rk_code request_make(const struct bytes *key,
				     struct bytes *request,
				     struct rk_error *err);

/* Sign a certificate for the key of a request. Nothing else of the request
 * counts. RK_USAGE if it is none. */
RK_CHECKED enum rk_code
authority_sign(const struct bytes *authority, const struct bytes *authority_key,
	       struct slice request, const struct cert_wish *wish,
	       struct bytes *cert, struct rk_error *err);

/* The list of what the authority revoked, made anew of these serials. */
RK_CHECKED enum rk_code authority_revoke(const struct bytes *authority,
					 const struct bytes *authority_key,
					 const struct cert_facts *revoked,
					 size_t count, struct bytes *list,
					 struct rk_error *err);
/* The serials in such a list, which the caller frees with mem_free(); false: it
 * is damaged. */
bool revoked_read(struct slice list, struct cert_facts **revoked,
		  size_t *count);

/* Read a certificate; false: it is none, or has no owner that raftkit knows. */
bool cert_read(struct slice cert, struct cert_facts *facts);

/* The SHA-256 of a certificate's public key, in the form that libcurl's
 * CURLOPT_PINNEDPUBLICKEY takes. */
bool cert_pin(struct slice cert, struct bytes *pin);

/* Overwrite a secret, and free it. */
void bytes_wipe(struct bytes *secret);

#endif /* TLS_AUTHORITY_H */
