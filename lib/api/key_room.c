/* key_room.c - whether the table of keys has room for a request. */

#include "api/key_room.h"

/* Whether `b` writes only reserved keys, with leases, as a lock does. */
static bool
is_like_lock(const struct append_body *b)
{
	struct slice key;
	uint64_t i;

	for (i = 0; b->keys.ttl_ms != 0 && i < b->count; i++) {
		key = append_body_key(b, i);
		if (key.len == 0 || key.data[0] != KEY_RESERVED)
			return false;
	}
	return b->keys.ttl_ms != 0;
}

bool
key_room_for_keys(const struct keys *keys, const struct append_body *b,
		  uint64_t inflight)
{
	uint64_t added = inflight + b->count, i;
	uint64_t more = is_like_lock(b) ? LIMIT_LOCK_LEASES : 0;
	struct key_entry entry;
	struct slice key;

	if (b->keys.type == RK_ENTRY_DELETE ||
	    (keys_count(keys) + added <= LIMIT_KEYS + more &&
	     keys_bytes(keys) + added * LIMIT_KEY_BYTES <=
		     LIMIT_KEYS_BYTES + more * LIMIT_KEY_BYTES))
		return true;
	if (b->keys.is_delayed)
		return false;
	for (i = 0; i < b->count; i++) {
		key = append_body_key(b, i);
		if (key.len != 0 && !keys_find(keys, key, &entry))
			return false;
	}
	return true;
}

/* A lease without an author may be anybody's. */
static bool
is_in_share(const struct key_lease *l, uint32_t owner)
{
	return l != NULL && (l->owner == 0 || l->owner == owner);
}

enum key_room
key_room_for_leases(struct keys *keys, const struct append_body *b,
		    uint32_t owner, uint64_t inflight)
{
	uint64_t kept = inflight + (is_like_lock(b) ? 0 : LIMIT_LOCK_LEASES);
	uint64_t added = 0, share = 0, i;
	size_t count;
	const struct key_lease *all = keys_leases(keys, &count), *l;
	struct slice key;

	if (count + b->count + kept <= LIMIT_CLIENT_LEASES)
		return KEY_ROOM_ENOUGH;
	for (i = 0; i < b->count; i++) {
		key = append_body_key(b, i);
		if (key.len == 0)
			continue;
		l = keys_lease(keys, key);
		added += l == NULL;
		share += !is_in_share(l, owner);
	}
	if (share == 0)
		return KEY_ROOM_ENOUGH;
	if (added != 0 && count + added + kept > LIMIT_LEASES)
		return KEY_ROOM_NONE;
	for (i = 0; i < count; i++)
		share += is_in_share(&all[i], owner);
	if (share + kept > LIMIT_CLIENT_LEASES)
		return owner != 0 ? KEY_ROOM_NONE_IN_SHARE : KEY_ROOM_NONE;
	return KEY_ROOM_ENOUGH;
}
