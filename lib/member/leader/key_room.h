/* key_room.h - whether the table of keys has room for a request.
 *
 * Only the leader asks. base/limits.h has the limits. `inflight` is the number
 * of entries, or of leases, that are admitted but not in the table yet. */

#ifndef MEMBER_LEADER_KEY_ROOM_H
#define MEMBER_LEADER_KEY_ROOM_H

#include "disk/machine/keys.h"
#include "member/leader/append_body.h"
#include "member/node/node.h"

enum key_room {
	KEY_ROOM_ENOUGH,
	KEY_ROOM_NO_KEYS,
	KEY_ROOM_NO_JOB_KEYS,
	KEY_ROOM_NO_LEASES,
	KEY_ROOM_NONE_IN_SHARE, /* Of the leases. */
};

/* Whether the new keys of `b` fit. A full table still accepts writes to
 * existing keys, and deletions. */
enum key_room key_room_for_entries(const struct keys *keys,
				   const struct append_body *b,
				   uint64_t inflight);

/* Whether `owner`, a result of keys_owner(), may have the leases of `b`. It may
 * always write again those that it has. */
enum key_room key_room_for_leases(struct keys *keys,
				  const struct append_body *b, uint32_t owner,
				  uint64_t inflight);

/* No lease is refused up to this number. */
#define KEY_ROOM_SURE_LEASES (LIMIT_CLIENT_LEASES - LIMIT_LOCK_LEASES)

#define KEY_ROOM_TEXT_BYTES 256

/* Write which limit `b` would exceed. */
void key_room_explain(enum key_room room, struct keys *keys,
		      const struct append_body *b,
		      char text[KEY_ROOM_TEXT_BYTES]);

/* Whether this member leads, and four fifths of a limit are used; `text` then
 * says which. */
bool key_room_warns(const struct node *n, char text[KEY_ROOM_TEXT_BYTES]);

#endif /* MEMBER_LEADER_KEY_ROOM_H */
