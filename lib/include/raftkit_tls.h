/* raftkit_tls.h - encrypted connections, and the certificates for them.
 *
 * A certificate directory holds ca.pem, the certificate of the trusted
 * authority, and cert.pem and key.pem, which identify this program. The
 * authority's own directory also holds its private key, ca-key.pem. */

#ifndef RAFTKIT_TLS_H
#define RAFTKIT_TLS_H

#include "raftkit.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Each scope includes those before it. */
enum rk_scope { RK_SCOPE_READ = 1, RK_SCOPE_APPEND, RK_SCOPE_ADMIN };

/* A client's credentials and trusted authority. NULL or empty means not set.
 * Copied. */
struct rk_tls {
	const char *dir;    /* A certificate directory. */
	const char *cacert; /* Overrides ca.pem in `dir`. */
	/* Overrides cert.pem in `dir`, as `key` does key.pem. */
	const char *cert;
	const char *key;
	const char *token_file; /* See rk_token_read(). */
};

/* Like rk_client_open(), for a client that uses only TLS. Without a certificate
 * it needs `cacert` (or `dir`) and `token_file`. RK_USAGE: a file is missing or
 * cannot be read, or a setting is wrong.
 *
 * The files are read at once, so the program may then change its directory or
 * drop privileges. Later connections use files that have changed, if these are
 * readable and fit together. A revocation is never forgotten while the
 * authority stays the same. GnuTLS is loaded now; if the first endpoint is a
 * socket, only when another one is used. */
RK_CALL rk_client_open_tls(const struct rk_client_options *options,
			   const struct rk_tls *tls, struct rk_client **c,
			   struct rk_error *err);

/* Read the token in a file, which may be in UTF-8 or UTF-16, and have comments,
 * quotes and wrapped lines. RK_USAGE: there is no such file, or no token. */
#define RK_TOKEN 4097
RK_CALL rk_token_read(const char *path, char token[RK_TOKEN],
		      struct rk_error *err);

/* ---- Issue certificates and tokens ----
 *
 * These functions manage a certificate directory, as raft-cert(1) does.
 *
 * `hosts` is a NULL-terminated list of the names and addresses at which a
 * member is reached. rk_cert_new() also accepts NULL, for those of the local
 * host. A certificate is valid for `valid_ms`; 0: a year. Existing files are
 * never overwritten: the call returns RK_REJECTED. */

/* Create the directory, an authority, and the certificate of member 1. */
RK_CALL rk_cert_new(const char *dir, const char *const *hosts,
		    uint64_t valid_ms, struct rk_error *err);

/* Create a complete certificate directory for a member, `dir`/member-ID, or for
 * a client, `dir`/NAME. `dir` must hold the authority's key. */
RK_CALL rk_cert_member(const char *dir, rk_id id, const char *const *hosts,
		       uint64_t valid_ms, struct rk_error *err);
RK_CALL rk_cert_client(const char *dir, const char *name, enum rk_scope scope,
		       uint64_t valid_ms, struct rk_error *err);

/* Create a token for a client without a certificate. The members keep only its
 * hash, in the file `tokens`. */
RK_CALL rk_cert_token(const char *dir, const char *name, enum rk_scope scope,
		      char token[68], struct rk_error *err);

/* Like rk_cert_client() and rk_cert_token(), for a client that may use only
 * some keys; see raft-cert(1). `keys` is a NULL-terminated list of one or more
 * patterns: a key, or a prefix and `*`. NULL: it is not limited. RK_USAGE for
 * RK_SCOPE_ADMIN. */
RK_CALL rk_cert_client_keys(const char *dir, const char *name,
			    enum rk_scope scope, const char *const *keys,
			    uint64_t valid_ms, struct rk_error *err);
RK_CALL rk_cert_token_keys(const char *dir, const char *name,
			   enum rk_scope scope, const char *const *keys,
			   char token[68], struct rk_error *err);

/* ---- Invite new members and clients ----
 *
 * An invitation is a secret string with which a new host gets its certificate
 * from the cluster; see raft-cert(1). It can be used once, within an hour. The
 * new host redeems it with rk_cert_join(). */

/* Invite a member that will be reachable at `address` (HOST:PORT). Only a
 * member that holds the authority's key can invite; `c` finds one, and needs a
 * member's certificate: for an id in use, that member's or the signer's.
 * Anybody who has the invitation can become that member. */
#define RK_INVITATION 512
RK_CALL rk_client_invite(struct rk_client *c, rk_id id, const char *address,
			 char invitation[RK_INVITATION], struct rk_error *err);

/* Like rk_client_invite(), for a member that names its address when it joins,
 * and gets an id that was never used. */
RK_CALL rk_client_invite_any(struct rk_client *c,
			     char invitation[RK_INVITATION],
			     struct rk_error *err);

/* Like rk_client_invite(), for a client, which makes its own key. The arguments
 * are those of rk_cert_client_keys(). */
RK_CALL rk_client_invite_client(struct rk_client *c, const char *name,
				enum rk_scope scope, const char *const *keys,
				char invitation[RK_INVITATION],
				struct rk_error *err);

/* Read from `fd` until an invitation is complete, in any form that
 * rk_token_read() accepts. RK_USAGE: there is none. */
RK_CALL rk_invitation_read(int fd, char invitation[RK_INVITATION],
			   struct rk_error *err);

/* On the new host, create `dir` with a new key, and redeem the invitation for
 * its certificate. A call that was interrupted may be repeated. */
RK_CALL rk_cert_join(const char *dir, const char *invitation,
		     struct rk_error *err);

/* Like rk_cert_join(), for a member at `address` (HOST:PORT). */
RK_CALL rk_cert_join_at(const char *dir, const char *invitation,
			const char *address, struct rk_error *err);

/* Like rk_cert_join_at(). The certificate also gets `names`, which ends with
 * NULL, unless another member has chosen the host. `names` may be NULL. `flags`
 * is 0, or one of the following. */
RK_CALL rk_cert_join_member(const char *dir, const char *invitation,
			    const char *address, const char *const *names,
			    unsigned flags, struct rk_error *err);

/* Also take the authority's key, if the inviter shares it. Not for a witness.
 */
#define RK_CERT_SIGNER 4U
/* `dir` has a member's certificate, which may have expired. Replace that by one
 * for the same id and key. RK_REJECTED: it is revoked, or of another authority.
 */
#define RK_CERT_RENEW 8U

/* ---- List and revoke certificates and tokens ----
 *
 * These functions work on a certificate directory, as raft-cert(1) does. */

struct rk_cert {
	char name[65];
	char scope[8];  /* read, append, admin or member. */
	char until[32]; /* As in an entry's line. */
	bool revoked;
};

/* Call `each` for every certificate that the authority issued, sorted by
 * name. */
RK_CALL rk_cert_list(const char *dir,
		     void (*each)(void *user, const struct rk_cert *cert),
		     void *user, struct rk_error *err);

/* Call `each` once, for the certificate cert.pem of `dir`. */
RK_CALL rk_cert_owner(const char *dir,
		      void (*each)(void *user, const struct rk_cert *cert),
		      void *user, struct rk_error *err);

/* Call `each` for every token that is valid, the oldest first. `until` is "": a
 * token does not expire. */
RK_CALL rk_cert_list_tokens(const char *dir,
			    void (*each)(void *user,
					 const struct rk_cert *token),
			    void *user, struct rk_error *err);

/* Inside the `each` of the three calls above, and only with
 * the pointer that it got: the patterns to which the owner is limited, each
 * followed by a newline; "": it is not limited. */
RK_API const char *rk_cert_keys(const struct rk_cert *cert);

/* Revoke all certificates and tokens with this name, such as `alice` or
 * `member 3`, also those that `dir` has no record of. Set `*count` to the
 * number of the others. RK_ABSENT: `dir` has no key of an authority; or there
 * is none, and the name is revoked anyway.
 *
 * This records the revocation only in `dir`. Call rk_cert_enforce() afterwards,
 * to send it to the members. */
RK_CALL rk_cert_revoke(const char *dir, const char *name, size_t *count,
		       struct rk_error *err);

/* Give the revocations and tokens of `dir`, which must hold the authority's
 * key, to the members of a cluster; this needs no leader. Those that only the
 * members have are added to `dir`. `each`, which may be NULL, is called for
 * every member that is not revoked: `fault` is NULL if it has stored the lists
 * and uses them. RK_UNKNOWN: not all do. RK_UNREACHABLE or RK_DENIED: no member
 * of this authority was found that can receive them. */
RK_CALL rk_cert_send(const char *dir, const struct rk_client_options *options,
		     void (*each)(void *user, rk_id member, const char *fault),
		     void *user, struct rk_error *err);

enum rk_cert_effect {
	RK_CERT_STORED,     /* The member enforces and has stored the lists. */
	RK_CERT_IN_MEMORY,  /* It enforces them, but could not store them. */
	RK_CERT_DOWN,       /* Nothing runs at its address. */
	RK_CERT_UNCONFIRMED /* It may still admit whoever was revoked. */
};

/* Only with this flag are members reported as down. */
#define RK_CERT_REVOKING 1U
/* Look for members until the timeout, even if all endpoints refuse. */
#define RK_CERT_WAIT 2U

struct rk_client_config; /* See raftkit_config.h. */

/* Like rk_cert_send(), but `each` learns what holds on the member. `why` is
 * NULL for RK_CERT_STORED. If no member is found, `each` is called for every
 * endpoint, with `member` 0. The credentials of `config` are for an endpoint
 * without a certificate of this authority, such as a proxy. */
RK_CALL
rk_cert_enforce(const char *dir, const struct rk_client_config *config,
		unsigned flags,
		void (*each)(void *user, rk_id member,
			     enum rk_cert_effect effect, const char *why),
		void *user, struct rk_error *err);

/* Whether GnuTLS, which TLS needs, can be loaded. This loads it. */
RK_API bool rk_tls_available(void);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_TLS_H */
