/* trust_parts.h - GnuTLS types and functions that the files of tls share. */

#ifndef NET_TLS_TRUST_PARTS_H
#define NET_TLS_TRUST_PARTS_H

#include <stdatomic.h>

#include "base/cause.h"
#include "net/tls/authority.h"
#include "net/tls/lazy_gnutls.h"
#include "net/tls/names.h"
#include "net/tls/revocations.h"
#include "net/tls/secret.h"
#include "net/tls/trust.h"

struct token {
	uint8_t hash[SECRET_HASH];
	struct who who;
};

/* In the line of a token that is limited to some keys, before the patterns.
 * The stored hash of such a token also covers its NUL, which no request can
 * have. So a reader that ignores the rest of the line never accepts the token.
 */
#define TOKEN_KEYS " keys="
void trust_token_hash(const char *token, bool is_limited,
		      uint8_t hash[SECRET_HASH]);

/* Where a member has lists: in its directory of certificates, in its data
 * directory, and in no file. */
enum list_source { SOURCE_GIVEN, SOURCE_KEPT, SOURCE_MEMORY, SOURCES };

struct trust {
	/* No other field changes, so threads can share a trust. */
	atomic_uint refs;
	/* If not null, it owns the fields from here to `kept`. */
	struct trust *base;
	gnutls_certificate_credentials_t credentials;
	gnutls_priority_t priority;
	/* Authorities, and revocations; a part of `credentials`. */
	gnutls_x509_trust_list_t list;
	struct bytes authority, cert, key; /* Their files. */
	/* A client's: where to read the files again; and the public key that
	 * it accepts instead of a certificate, or "". */
	struct tls_files files;
	char *cwd;
	char pin[PIN_TEXT];
	char *kept; /* As in struct tls_files. */
	struct who own;
	char fault[TLS_WHY_BYTES]; /* Of its certificate; "": none. */
	bool is_early;             /* See trust_is_early(). */
	uint64_t from_ms;          /* Unix time. */
	uint64_t until_ms;
	struct token *tokens;         /* In the order of the list. */
	const struct token **by_hash; /* `tokens`, sorted by hash. */
	size_t token_count;
	struct lists sources[SOURCES];
	struct lists lists; /* Those in use; borrowed from `sources`. */
	char digest[LISTS_DIGEST];
	char authority_pin[PIN_TEXT];
	size_t revoked_count;
	struct revocations revocations; /* Of all lists. */
};

/* GnuTLS wants a pointer without const, also for what it only reads. */
static inline gnutls_datum_t
datum(struct slice s)
{
	return (gnutls_datum_t){(uint8_t *)(uintptr_t)s.data, (unsigned)s.len};
}

static inline gnutls_datum_t
datum_of(const struct bytes *text)
{
	return datum((struct slice){text->data, text->len});
}

/* Fill the texts of `t` from the files that have a path: authority, given
 * revocations, certificate and key. RK_USAGE: one cannot be read. */
[[nodiscard]] enum rk_code trust_read_files(struct trust *t,
					    const struct tls_files *f,
					    struct rk_error *err);

/* Give these texts to GnuTLS. `f` says which exist, and names them in messages.
 * RK_USAGE: one is wrong. */
[[nodiscard]] enum rk_code trust_load(struct trust *t,
				      const struct tls_files *f, bool is_client,
				      struct rk_error *err);

/* One of the paths of a client's `t`, as it was meant when the client was
 * opened. Null if there is none. The caller frees it. */
char *trust_locate(const struct trust *t, const char *path);

/* For a client's session, while it receives the server's certificate: why that
 * is not accepted for `host`; null if it is. The result may be in `text`.
 * `*cause` is set only if there is a specific one. */
const char *trust_server_fault(const struct trust *t, gnutls_session_t session,
			       const char *host, char text[TLS_WHY_BYTES],
			       enum cause *cause);

/* Whether an authority has signed this chain for a client, or for a server. If
 * so, `*who` is its owner; otherwise `why` has the reason. */
bool trust_verify(const struct trust *t, gnutls_x509_crt_t *chain,
		  unsigned count, bool is_server, struct who *who,
		  char why[TLS_WHY_BYTES]);

/* Verify the member's own certificate as the others will, and set the fields
 * from `own` to `until_ms`. */
enum rk_code trust_verify_own(struct trust *t, struct rk_error *err);

/* Give `t`, which has no tokens, those of `list` from the file `path`. Close
 * them also after a failure. */
[[nodiscard]] enum rk_code trust_read_tokens(struct trust *t,
					     const struct bytes *list,
					     const char *path,
					     struct rk_error *err);
void trust_close_tokens(struct trust *t);

/* Read all lists but the given revocations, which `t` has already, and use
 * them. */
[[nodiscard]] enum rk_code trust_load_lists(struct trust *t,
					    const struct tls_files *f,
					    struct rk_error *err);
void trust_close_lists(struct trust *t);

/* Returns the result of GnuTLS. `*crt` must be null; the caller frees it, also
 * after a failure. */
int authority_cert_import(struct slice text, gnutls_x509_crt_fmt_t format,
			  gnutls_x509_crt_t *crt);

/* As authority_cert_pin(). */
bool authority_cert_write_pin(gnutls_x509_crt_t crt, struct bytes *pin);

void names_write(gnutls_x509_crt_t crt, char names[NAMES_BYTES]);

/* Find the URI that names the certificate's owner. */
bool trust_read_owner(gnutls_x509_crt_t crt, struct who *who);

bool revocations_serial_of(gnutls_x509_crt_t crt, char text[SERIAL_TEXT]);

/* For the marks, see revocations.h. Writing returns the result of GnuTLS, and
 * reading appends. */
int revocations_write_marks(gnutls_x509_crt_t crt, const struct bytes *marks);
void revocations_read_marks(gnutls_x509_crt_t crt, struct bytes *marks);
bool revocations_have_cert(gnutls_x509_crt_t crt, const struct revocations *r);

#endif /* NET_TLS_TRUST_PARTS_H */
