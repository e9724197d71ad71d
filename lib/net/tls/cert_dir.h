/* cert_dir.h - directories of certificates. */

#ifndef NET_TLS_CERT_DIR_H
#define NET_TLS_CERT_DIR_H

#include "net/tls/authority.h"
#include "net/tls/trust.h"
#include "raftkit_tls.h"

/* A member whose directory has this file is a signer. */
#define TLS_AUTHORITY_KEY "ca-key.pem"

/* With this file, a signer gives the key to the data members that it invites.
 */
#define TLS_SHARE_KEY "share-key"

/* The highest id that this member has reserved for a new one (certs/new_ids.h).
 */
#define TLS_RESERVED_ID "reserved-id"

/* raft-setup notes in this file what it has made the directory for. */
#define TLS_SETUP "for"

bool cert_dir_has_file(const char *dir, const char *name);

/* Whether the authority of `dir` has signed `cert`, however long ago; if so,
 * `facts` are its fields. */
bool cert_dir_has_issued(const char *dir, struct slice cert,
			 struct cert_info *facts);

/* Sign a certificate with the authority of `dir`, and keep a copy there.
 * It follows the revocations of `dir`, besides those of `spec`. RK_ABSENT if
 * `dir` has no key of an authority; RK_DENIED if it would renew a revoked
 * certificate. */
[[nodiscard]] enum rk_code cert_dir_sign(const char *dir, struct slice request,
					 const struct cert_spec *spec,
					 struct bytes *cert,
					 struct rk_error *err);

/* Check the description of a client, and load GnuTLS. */
[[nodiscard]] enum rk_code cert_dir_owner(const char *name, enum rk_scope scope,
					  const char *const *keys,
					  struct who *who,
					  struct rk_error *err);

/* Whether `dir` can sign. RK_ABSENT: it has no key of an authority; RK_FAILED:
 * the key cannot be used, or no copy can be kept. */
[[nodiscard]] enum rk_code cert_dir_check_signer(const char *dir,
						 struct rk_error *err);

/* A directory that waits for its certificate. An invitation is bound to the
 * first key that uses it. So the key is on disk before it is used, and the
 * attempt after an interrupted one has the same. */
struct joining {
	struct bytes key;
	bool made_dir, made_key, is_certified;
};

/* Create the directory and a key. RK_REJECTED if it has a certificate, or
 * another key. `takes_key`: it asks for the authority's key. Call
 * cert_dir_end() also after a failure. */
[[nodiscard]] enum rk_code cert_dir_begin(const char *dir, bool takes_key,
					  struct joining *j,
					  struct rk_error *err);
/* `rc` is the result of all steps. */
void cert_dir_end(const char *dir, struct joining *j, enum rk_code rc);

/* The files that come with a new certificate; each may be null. */
struct cert_texts {
	const char *cert;
	const char *authority;
	const char *revoked;
	const char *tokens;
	const char *authority_key;
	bool shares_key; /* The cluster does, even if not with this member. */
};
/* Write `texts` and the key to a directory. */
[[nodiscard]] enum rk_code cert_dir_keep(const char *dir, struct joining *j,
					 const struct cert_texts *texts,
					 struct rk_error *err);

/* The directory's own certificate, and a request with the same key. The former
 * must not be a symbolic link, which a renewal would replace. */
[[nodiscard]] enum rk_code cert_dir_read_own(const char *dir,
					     struct bytes *cert,
					     struct bytes *request,
					     struct rk_error *err);
/* Store `cert`, if it has the owner and the authority of `old`. */
[[nodiscard]] enum rk_code cert_dir_replace_own(const char *dir,
						const struct bytes *old,
						const char *cert,
						struct rk_error *err);

/* The three steps in which `dir` gets the copies of another signer. `*lacks`:
 * the request names one that the answering directory has not. */
[[nodiscard]] enum rk_code cert_dir_ask_copies(const char *dir,
					       struct bytes *request,
					       struct rk_error *err);
[[nodiscard]] enum rk_code
cert_dir_offer_copies(const char *dir, struct slice request,
		      struct bytes *answer, bool *lacks, struct rk_error *err);
[[nodiscard]] enum rk_code cert_dir_take_copies(const char *dir,
						struct slice answer,
						struct rk_error *err);

/* Add to the lists in the authority's `dir` what `other` has in addition, and
 * sign them. RK_ABSENT if `dir` has no key of an authority. */
[[nodiscard]] enum rk_code cert_dir_merge(const char *dir,
					  const struct lists *other,
					  struct rk_error *err);

enum lists_union {
	LISTS_UNITED, /* Or there was nothing to do. */
	LISTS_LOCKED, /* Another process has the directory. */
	LISTS_FAILED, /* For example, the disk is full. */
};

/* If a signed list in `other` lacks facts of `dir` or `own`, merge all three in
 * `dir`, and replace it by the result. Without the authority's key, nothing is
 * done. */
enum lists_union cert_dir_unite(const char *dir, const struct lists *own,
				struct lists *other);

/* The trust of an admin for an hour. Key and certificate are only in memory. */
[[nodiscard]] enum rk_code cert_dir_lend(const char *dir, struct trust **trust,
					 struct rk_error *err);

/* See authority_pin(). */
void cert_dir_pin(const char *dir, char pin[PIN_TEXT]);

/* Whether the authority of `dir` has signed this revocation list. */
bool cert_dir_has_signed(const char *dir, const struct bytes *list);

/* Whether `dir` has issued `member` a certificate that is valid at this Unix
 * time, and has not revoked it. */
bool cert_dir_has_valid(const char *dir, rk_id member, uint64_t now_ms);

/* The last certificate that an authority has issued to a client. */
struct newest_cert {
	char name[65];
	struct validity validity;
};

struct issued_summary {
	struct newest_cert *certs; /* Those that are not revoked. */
	size_t count;
	rk_id last_id; /* The highest one of a member. */
};

/* The caller frees `certs`, also after a failure. */
[[nodiscard]] enum rk_code cert_dir_summarize(const char *dir,
					      struct issued_summary *summary,
					      struct rk_error *err);

/* When `dir` has last issued a certificate, in nanoseconds; never 0. */
uint64_t cert_dir_issued_ns(const char *dir);

/* Whether `name` was revoked, and `dir` has issued it no certificate since. */
bool cert_dir_is_revoked(const char *dir, const char *name);

#endif /* NET_TLS_CERT_DIR_H */
