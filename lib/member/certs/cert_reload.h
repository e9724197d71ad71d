/* cert_reload.h - the certificates of a member. */

#ifndef MEMBER_CERTS_CERT_RELOAD_H
#define MEMBER_CERTS_CERT_RELOAD_H

#include "member/node/node.h"

/* Read the files that the settings name, if any, and encrypt all calls to other
 * members. Members without TLS get clear text, if it is allowed. */
[[nodiscard]] enum rk_code cert_reload_open(struct node *n,
					    const struct rk_member *member,
					    struct rk_error *err);

/* Read the files again. If one of them is wrong or cannot be read, the previous
 * files stay in effect, including their revocations, and the member reports the
 * error. */
enum rk_code cert_reload_now(struct node *n, struct rk_error *err);

/* A reload in two parts. The first is slow with long lists, and may run on any
 * thread: of `n` it uses only what never changes. The second takes the result;
 * `l->old` must still be in use. */
void cert_reload_load(const struct node *n, struct trust_load *l);
void cert_reload_use(struct node *n, struct trust_load *l);

/* When it is time for a new certificate: sign one, if this member has the
 * authority's key, or ask the others in turn. */
void cert_renewal_tick(struct node *n);
void cert_renewal_open(struct node *n);
void cert_renewal_close(struct node *n);

/* Let the next cert_renewal_tick() look at the certificate. */
void cert_renewal_check_soon(struct node *n);

#endif /* MEMBER_CERTS_CERT_RELOAD_H */
