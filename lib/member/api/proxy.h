/* proxy.h - forward clients' requests to the leader.
 *
 * A follower drops each request header that `kept` and fits_bundle() in proxy.c
 * do not name.
 *
 * It adds Raft-Scope (none, read, append, admin or member), Raft-Client, and
 * Raft-Keys (percent-encoded patterns, with commas). Both members check them.
 * The leader allows the lowest of several scopes, and nothing for an unknown
 * one.
 *
 * Raft-Forwarded marks the request: 1, or 2 for a bundle, which combines
 * several clients' entries and has their authors in Raft-Authors. The leader
 * accepts the rights and authors only from members, and ignores a field `by` in
 * any request. If it refuses the member's certificate, it answers 503. */

#ifndef MEMBER_API_PROXY_H
#define MEMBER_API_PROXY_H

#include "member/node/node.h"

void proxy_open(struct node *n);
void proxy_close(struct node *n);
/* How long a request may wait for a leader or its answer, in ms. */
uint64_t proxy_wait_limit_ms(const struct inbound_request *r);

/* Refuse a request for the leader, if standing_is_outside(). */
void proxy_refuse_outside(struct node *n, struct inbound_request *r);

/* Handle `r` with `local` if this member leads. Otherwise forward it, keep it
 * until there is a leader, or refuse it. Consumes `r`. */
void proxy_handle(struct node *n, struct inbound_request *r,
		  void (*local)(struct node *n, struct inbound_request *r));
/* Whether this member leads, is not stopping, and is to handle `r` itself, as
 * its client still wants that. If not, `r` is refused, or given to
 * proxy_handle() with `local`. */
bool proxy_check_leader(struct node *n, struct inbound_request *r,
			void (*local)(struct node *n,
				      struct inbound_request *r));
/* Append headers for a request that passes `r` on, each with a NUL: one of `r`
 * with this value, unless that is null; and those that say who asks. */
void proxy_put_header(struct bytes *text, const char *name, const char *value);
#define PROXY_CLIENT_HEADERS 2
void proxy_put_client(struct bytes *text, const struct inbound_request *r);

void proxy_tick(struct node *n);
uint64_t proxy_deadline_ms(const struct node *n);

/* The most bytes and entries in a bundle: one request to the leader for several
 * clients. With more bytes the leader might let others go first. */
#define BUNDLE_BYTES   (32U << 10)
#define BUNDLE_ENTRIES 256U

/* Whether a leader refuses this bundle, so that each entry is sent separately:
 * a user's machine answers each client, and the member that sent the request
 * has none yet. */
bool proxy_bundle_is_unwanted(const struct node *n,
			      const struct inbound_request *r);

#endif /* MEMBER_API_PROXY_H */
