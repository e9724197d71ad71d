/* lists.h - the authority's two lists: revoked certificates, and tokens.
 *
 * The authority signs both, so anybody may carry them. A list is a set of facts
 * that only grows: a certificate or name was revoked (revocations.h), a token
 * was issued, a token was revoked. One list replaces another only if it has all
 * its facts. So no old list, and none from another copy of the authority,
 * undoes a revocation.
 *
 * In `tokens`, the facts and the signature are comments. A token that has a
 * line `# issued HASH`, but no line of its own, is revoked. The last line is
 * `# signed BASE64`. */

#ifndef NET_TLS_LISTS_H
#define NET_TLS_LISTS_H

#include "base/bytes.h"
#include "raftkit.h"

/* Both lists in JSON must fit into this. */
#define LISTS_BYTES (16U << 20)

#define LIST_ISSUED "# issued "

enum list_kind { LIST_REVOKED, LIST_TOKENS, LIST_KINDS };

/* A list that does not exist is empty. */
struct lists {
	struct bytes of[LIST_KINDS];
};

void lists_close(struct lists *l);
bool lists_are_empty(const struct lists *l);

/* The name of a list's file. */
const char *list_file(enum list_kind kind);

/* Append a file to `text`; `path` may be null, or not exist. */
[[nodiscard]] enum rk_code list_read(const char *path, struct bytes *text,
				     struct rk_error *err);
[[nodiscard]] enum rk_code lists_read(const char *dir, struct lists *l,
				      struct rk_error *err);

/* Write and read the lists as a JSON object. The caller closes `*l`, also after
 * a failure. */
void lists_encode(struct bytes *out, const struct lists *l);
[[nodiscard]] enum rk_code lists_decode(struct slice json, struct lists *l,
					struct rk_error *err);

/* The number of facts in a list. */
size_t list_size(enum list_kind kind, const struct bytes *text);

/* Whether `text` has all facts of `other`. */
bool list_covers(enum list_kind kind, const struct bytes *text,
		 const struct bytes *other);
bool lists_cover(const struct lists *l, const struct lists *other);

/* A hash in hex that is equal for lists with the same facts. */
#define LISTS_DIGEST 33
void lists_digest(const struct lists *l, char digest[LISTS_DIGEST]);

/* Whether the certificate in the file `authority` has signed the list. */
bool list_is_signed(enum list_kind kind, const struct bytes *text,
		    const char *authority);
/* Like list_is_signed(), but `authority` is the certificate itself, in PEM. */
bool list_is_signed_by(enum list_kind kind, const struct bytes *text,
		       const struct bytes *authority);
/* Whether any certificate of `bundle` has signed this revocation list. */
bool list_has_signer(const struct bytes *bundle, const struct bytes *list);

/* Lock the lists of a directory against other writers. Returns a descriptor for
 * lists_unlock(); or -1 if there is no directory, or another has the lock and
 * `waits` is false. */
int lists_lock(const char *dir, bool waits);
void lists_unlock(int fd); /* -1 is fine. */

/* Replace the list in `dir` durably, unless that has all these facts already.
 * It fails if the old one has others, is a symbolic link or is locked, or if
 * `dir` belongs to another user, who could not read the new file. */
[[nodiscard]] enum rk_code list_keep(const char *dir, enum list_kind kind,
				     const struct bytes *text,
				     struct rk_error *err);

/* Write the tokens of both lists, without those that one of them has revoked,
 * and with all facts, but no signature. New tokens of `other` count as revoked
 * unless it `is_trusted`. */
void lists_merge_tokens(struct bytes *out, const struct bytes *own,
			const struct bytes *other, bool is_trusted);

/* Append the signature, made with the authority's `key`. */
[[nodiscard]] enum rk_code lists_sign_tokens(struct bytes *text,
					     const struct bytes *key,
					     struct rk_error *err);

#endif /* NET_TLS_LISTS_H */
