/* trust.h - the authority, certificate and tokens of a member.
 *
 * They are loaded together. A reload creates a new struct trust, and
 * connections that began with the old one are verified again. */

#ifndef NET_TLS_TRUST_H
#define NET_TLS_TRUST_H

#include <stdint.h>

#include "net/tls/lists.h"
#include "net/tls/revocations.h"
#include "net/tls/who.h"

/* Enough for the reason why a certificate is not accepted. */
#define TLS_WHY_BYTES 160

/* Names in a directory of certificates. */
#define TLS_AUTHORITY "ca.pem"
#define TLS_CERT      "cert.pem"
#define TLS_KEY       "key.pem"
#define TLS_REVOKED   "revoked.pem"
#define TLS_TOKENS    "tokens"

/* The first and the last second in which a certificate is valid, as Unix time.
 */
struct validity {
	int64_t from_s;
	int64_t until_s;
};

/* Paths. */
struct tls_files {
	char *dir; /* May be null. */
	char *authority;
	char *cert;
	char *key;
	char *revoked; /* May be null, or not exist. */
	char *tokens;  /* Hashes of tokens. May be null, or not exist. */
	/* Where a member keeps lists that `dir` cannot take; or null. */
	char *kept;
	int held[4]; /* See trust_files_put(). */
	size_t held_count;
};

/* Append the contents of a file that the operator provides. Unlike
 * file_read_whole(), this follows symbolic links and reads pipes: Kubernetes
 * mounts secrets as links, and the shell's <(...) is a link to a pipe.
 * RK_ABSENT if there is no such file, RK_CORRUPT if it has more than `max`
 * bytes. */
[[nodiscard]] enum rk_code trust_file_read(const char *path, size_t max,
					   struct bytes *out,
					   struct rk_error *err);

/* Find the paths: each one that is neither null nor empty overrides the file in
 * `dir`, which may be null. RK_USAGE if authority, certificate or key has no
 * path. With `has_token` only the authority is needed; certificate and key are
 * used if both are available. */
[[nodiscard]] enum rk_code
trust_files_find(const char *dir, const char *authority, const char *cert,
		 const char *key, bool has_token, struct tls_files *files,
		 struct rk_error *err);
/* The path of the revocation list; null if there is none. A list that cannot be
 * accessed counts as present: it may revoke a certificate. */
const char *trust_files_revoked(const struct tls_files *files);
/* Make one of the paths that of a copy of `data` in memory. If the system has
 * no /proc, it stays, and the result is false. */
bool trust_files_put(struct tls_files *files, char **path,
		     const struct bytes *data);
/* Set `kept` to a directory below `data_dir`. Its name depends on the
 * authority, as lists of an earlier one must not count. */
void trust_files_keep_in(struct tls_files *files, const char *data_dir);
void trust_files_free(struct tls_files *files);

struct trust;

/* RK_USAGE if a file is wrong or missing; but see trust_own_fault(). */
[[nodiscard]] enum rk_code trust_open(const struct tls_files *files,
				      struct trust **trust,
				      struct rk_error *err);
struct trust *trust_ref(struct trust *t);
void trust_unref(struct trust *t); /* Null is fine. */

/* Like `t`, but it also uses the lists of `more` that are not empty. They must
 * be verified, and are copied. No file is read. */
struct trust *trust_with(struct trust *t, const struct lists *more);

/* A new reference to `t`, which replaces `old`; or, if the files lack lists of
 * `old`, the result of trust_with() for those. */
struct trust *trust_after(struct trust *t, const struct trust *old);

/* Replace the paths of all but the lists by those of copies of what `t` uses:
 * libcurl reads the files at each connection, and they may have changed. */
void trust_hold(const struct trust *t, struct tls_files *files);

/* Why others will reject this member's certificate, for example because it was
 * revoked; null if they will accept it. */
const char *trust_own_fault(const struct trust *t);

/* Whether the only fault of this member's certificate is that it is not valid
 * yet. */
bool trust_is_early(const struct trust *t);

/* Whether `cert` is valid, and has the same owner as the certificate of `t`. */
bool trust_accepts(const struct trust *t, struct slice cert,
		   char why[TLS_WHY_BYTES]);

/* Whether a certificate of a server's chain in PEM is revoked, or the chain
 * cannot be read. */
bool trust_revokes(const struct trust *t, struct slice chain);

/* The lists in use: of each kind the longest one, from `dir`, `kept` or memory.
 * Revocations in the others count, too. */
const struct lists *trust_lists(const struct trust *t);
/* See lists_digest() and authority_pin(). */
const char *trust_digest(const struct trust *t);
const char *trust_authority_pin(const struct trust *t);
/* The lists that are in no file that `t` has read. */
const struct lists *trust_unstored(const struct trust *t);
const struct revocations *trust_revocations(const struct trust *t);
size_t trust_revoked_count(const struct trust *t);
bool trust_has_signed(const struct trust *t, enum list_kind kind,
		      const struct bytes *list);
const char *trust_kept_dir(const struct trust *t);

/* The owner and the validity of this member's certificate. */
const struct who *trust_own(const struct trust *t);
uint64_t trust_from_ms(const struct trust *t); /* Unix time. */
uint64_t trust_until_ms(const struct trust *t);
/* When two thirds of the lifetime of this member's certificate are over. */
uint64_t trust_renew_ms(const struct trust *t);

/* Call `each`, which may be null, for the owner of each token in a list.
 * RK_USAGE: a line is wrong; the message calls the list `path`. */
[[nodiscard]] enum rk_code
trust_list_tokens(const struct bytes *list, const char *path,
		  void (*each)(void *user, const struct who *who), void *user,
		  struct rk_error *err);

/* Whether each token of `old` is still valid, and has the same rights. */
bool trust_keeps_tokens(const struct trust *t, const struct trust *old);

/* Find the owner of a token; false if the token is unknown. */
bool trust_find_token(const struct trust *t, const char *token,
		      struct who *who);

#endif /* NET_TLS_TRUST_H */
