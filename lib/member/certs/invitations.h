/* invitations.h - the invitations that this member has issued.
 *
 * They are lost when the process ends. One that was used stays for the rest of
 * its hour, with its certificate, in case the reply was lost. */

#ifndef MEMBER_CERTS_INVITATIONS_H
#define MEMBER_CERTS_INVITATIONS_H

#include "member/node/node.h"
#include "net/tls/secret.h"

struct invitation {
	/* Whom it is for. A member with id 0 gets the next one that is free. */
	struct who guest;
	/* By which others reach a member; "": the member names it. */
	char host[LIMIT_URL_BYTES];
	bool is_bound; /* To `host`: the guest gets no other name. */
	uint8_t hash[SECRET_HASH]; /* Of the secret. */
	uint64_t until_ms;
	rk_id asker;        /* The member that has asked for it. */
	size_t revocations; /* Of the asker and the guest, until then. */
	rk_id id;           /* That a guest with id 0 has got; or 0. */
	bool gives_key;     /* The authority's; decided when it is used. */
	struct bytes cert;  /* Empty until it is used. */
};

void invitations_open(struct node *n);
void invitations_close(struct node *n);

/* Add an invitation with the guest and the host of `i`. */
void invitations_add(struct node *n, const struct invitation *i, rk_id asker,
		     const char *secret);

/* Null if none is valid. Nobody who is revoked may come back with an earlier
 * invitation, as its guest or as its asker. */
struct invitation *invitations_find(struct node *n, const char *secret);

/* An id that was never used, as far as this member knows: a revocation goes by
 * the name `member ID`. RK_REJECTED: try again in a moment. */
[[nodiscard]] enum rk_code invitations_free_id(struct node *n, rk_id *id,
					       struct rk_error *err);

/* Reserve `id`, unless this member knows of it or of a higher one. Returns the
 * lowest id that it would have reserved, which is `id` on success; or 0 if it
 * cannot store `id`. With the `id` 0, it only tells. */
rk_id invitations_reserve_id(struct node *n, rk_id id);

#endif /* MEMBER_CERTS_INVITATIONS_H */
