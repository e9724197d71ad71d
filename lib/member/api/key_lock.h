/* key_lock.h - LOCK and UNLOCK of a key, and writes with ?ID=, as the HTTP
 * backend of OpenTofu and Terraform sends them.
 *
 * The lock of KEY is the key KEY_LOCKS KEY, like that of raft-lock, but without
 * a lease. Its data have the JSON that the holder sent (records/holder.h). Here
 * that is only one more condition of a write: append_keyed.c decides when to
 * check it. */

#ifndef MEMBER_API_KEY_LOCK_H
#define MEMBER_API_KEY_LOCK_H

#include "disk/machine/keys.h"
#include "member/api/append_request.h"

/* What a request asks of a lock. Initialize with zeros. */
struct key_lock {
	char key[LIMIT_KEY_BYTES + 1];    /* "": the request involves none. */
	char id[LIMIT_LOCK_ID_BYTES + 1]; /* "": UNLOCK of any holder. */
	enum inbound_method method;
	/* The search for the ID in the locks of other keys. */
	struct folder_walk search;
	struct key_list newest;
};

void key_lock_close(struct key_lock *l);

/* If the backend asks to lock or unlock with another method, answer `r` and
 * return true. The member that receives `r` must check it, as it does not
 * forward the header that tells. */
bool key_lock_refuse_method(struct node *n, struct inbound_request *r);

/* Read the lock of a request for `key`, whose one entry is in `b`. For LOCK and
 * UNLOCK, turn that into the entry of the lock. RK_USAGE: it is not valid. */
[[nodiscard]] enum rk_code key_lock_read(const struct inbound_request *r,
					 const char *key, struct append_body *b,
					 struct key_lock *l,
					 struct rk_error *err);

/* A write may name the lock of another key, as the backend may have another
 * address for locks. If its own key is not locked, look for that lock once,
 * among those that the client of `r` may use, and change `l->key`. False:
 * the search needs another step. */
bool key_lock_search(struct node *n, const struct keys *keys,
		     const struct inbound_request *r, struct key_lock *l);

/* Whether the entry may be written. No write of `l->key` may be in flight. */
bool key_lock_allows(struct node *n, const struct keys *keys,
		     const struct key_lock *l);

/* Answer a request whose entry may not be written: it is refused, or there is
 * nothing to do. */
void key_lock_reply(struct node *n, const struct keys *keys,
		    const struct key_lock *l, struct inbound_request *r);

#endif /* MEMBER_API_KEY_LOCK_H */
