/* key_room.c - whether the table of keys has room for a request. */

#include "member/leader/key_room.h"

#include <stdio.h>

#include "member/history/key_table.h"
#include "records/group_key.h"

static bool
is_reserved(struct slice key)
{
	return key.len != 0 && key.data[0] == KEY_RESERVED;
}

static bool
has_only(const struct append_body *b, bool (*is_such)(struct slice key))
{
	uint64_t i = 0;

	while (i < b->count && is_such(append_body_key(b, i)))
		i++;
	return i == b->count;
}

/* Workers may come by the thousand, and must leave room for locks. */
static bool
may_be_lock(struct slice key)
{
	const size_t len = strlen(KEY_WORKERS);

	return is_reserved(key) &&
	       (key.len < len || memcmp(key.data, KEY_WORKERS, len) != 0);
}

static bool
is_like_lock(const struct append_body *b)
{
	return b->keys.ttl_ms != 0 && has_only(b, may_be_lock);
}

/* How many keys beyond the limit there may be after `b`. */
static uint64_t
spare_keys(const struct append_body *b)
{
	if (is_like_lock(b))
		return LIMIT_SPARE_KEYS + LIMIT_LOCK_LEASES;
	return !b->keys.is_delayed && has_only(b, is_reserved)
		       ? LIMIT_SPARE_KEYS
		       : 0;
}

/* How many leases of each limit `b` must leave to locks. */
static uint64_t
kept_leases(const struct append_body *b)
{
	return is_like_lock(b) ? 0 : LIMIT_LOCK_LEASES;
}

/* A delayed entry needs a key while it waits, and its own one later. */
enum key_room
key_room_for_entries(const struct keys *keys, const struct append_body *b,
		     uint64_t inflight)
{
	const uint64_t added = inflight + b->count, more = spare_keys(b);
	const struct key_usage others = keys_of_others(keys);
	const bool others_fit =
		others.count + added <= LIMIT_KEYS + more &&
		others.bytes + added * LIMIT_KEY_BYTES <=
			LIMIT_KEYS_BYTES + more * LIMIT_KEY_BYTES;
	const bool jobs_fit =
		keys_of_jobs(keys).count + added <= LIMIT_JOB_KEYS;
	struct key_entry ignored;

	if (b->keys.type == RK_ENTRY_DELETE || (others_fit && jobs_fit))
		return KEY_ROOM_ENOUGH;
	if (b->keys.is_delayed && !others_fit)
		return KEY_ROOM_NO_KEYS;
	for (uint64_t i = 0; i < b->count; i++) {
		const struct slice key = append_body_key(b, i);
		const bool is_job = group_key_is_of_job(key.data, key.len);

		if (key.len != 0 && !(is_job ? jobs_fit : others_fit) &&
		    append_body_type(b, i) != RK_ENTRY_DELETE &&
		    !keys_find(keys, key, &ignored))
			return is_job ? KEY_ROOM_NO_JOB_KEYS : KEY_ROOM_NO_KEYS;
	}
	return KEY_ROOM_ENOUGH;
}

/* A lease without an author may be anybody's. */
static bool
is_in_share(const struct key_lease *l, uint32_t owner)
{
	return l != nullptr && (l->owner == 0 || l->owner == owner);
}

enum key_room
key_room_for_leases(struct keys *keys, const struct append_body *b,
		    uint32_t owner, uint64_t inflight)
{
	uint64_t kept = inflight + kept_leases(b);
	uint64_t added = 0, share = 0, i;
	size_t count;
	const struct key_lease *all = keys_leases(keys, &count), *l;
	struct slice key;

	if (count + b->count + kept <= LIMIT_CLIENT_LEASES)
		return KEY_ROOM_ENOUGH;
	for (i = 0; i < b->count; i++) {
		key = append_body_key(b, i);
		if (key.len == 0 || append_body_type(b, i) == RK_ENTRY_DELETE)
			continue;
		l = keys_lease(keys, key);
		added += l == nullptr;
		share += !is_in_share(l, owner);
	}
	if (share == 0)
		return KEY_ROOM_ENOUGH;
	if (added != 0 && count + added + kept > LIMIT_LEASES)
		return KEY_ROOM_NO_LEASES;
	for (i = 0; i < count; i++)
		share += is_in_share(&all[i], owner);
	if (share + kept > LIMIT_CLIENT_LEASES)
		return KEY_ROOM_NONE_IN_SHARE;
	return KEY_ROOM_ENOUGH;
}

void
key_room_explain(enum key_room room, struct keys *keys,
		 const struct append_body *b, char text[KEY_ROOM_TEXT_BYTES])
{
	const uint64_t share = LIMIT_CLIENT_LEASES - kept_leases(b);
	size_t leases;

	keys_leases(keys, &leases);
	if (room == KEY_ROOM_NO_KEYS)
		snprintf(text, KEY_ROOM_TEXT_BYTES,
			 "the table of keys is full: %zu keys, %zu of them "
			 "with a lease",
			 keys_of_others(keys).count, leases);
	else if (room == KEY_ROOM_NO_JOB_KEYS)
		snprintf(text, KEY_ROOM_TEXT_BYTES,
			 "failed, waiting and cancelled jobs would have more "
			 "than %u keys, which is the limit",
			 LIMIT_JOB_KEYS);
	else if (room == KEY_ROOM_NONE_IN_SHARE && b->by[0] != '\0')
		snprintf(text, KEY_ROOM_TEXT_BYTES,
			 "%s would have more than its share of the leases, "
			 "which is %" PRIu64,
			 b->by, share);
	else
		snprintf(text, KEY_ROOM_TEXT_BYTES,
			 "too many leases: the limit is %" PRIu64,
			 room == KEY_ROOM_NO_LEASES
				 ? LIMIT_LEASES - kept_leases(b)
				 : share);
}

static bool
warn_of(const char *what, uint64_t used, uint64_t limit,
	char text[KEY_ROOM_TEXT_BYTES])
{
	snprintf(text, KEY_ROOM_TEXT_BYTES,
		 "%" PRIu64 " %s; beyond %" PRIu64 ", new ones may be refused",
		 used, what, limit);
	return 5 * used > 4 * limit;
}

static bool
warn_of_sessions(const struct node *n, char text[KEY_ROOM_TEXT_BYTES])
{
	const uint64_t count = meters_recent_sessions(n->meters, n->now_ms);

	snprintf(text, KEY_ROOM_TEXT_BYTES,
		 "%" PRIu64 " sessions began within a minute; beyond %d, they "
		 "may expire before a retry",
		 count, LIMIT_SESSIONS);
	return 5 * count > 4 * LIMIT_SESSIONS;
}

bool
key_room_warns(const struct node *n, char text[KEY_ROOM_TEXT_BYTES])
{
	struct keys *keys = key_table(n);
	size_t leases;

	if (!node_is_leader(n) || keys == nullptr)
		return false;
	keys_leases(keys, &leases);
	return warn_of("keys", keys_of_others(keys).count, LIMIT_KEYS, text) ||
	       warn_of("bytes of keys", keys_of_others(keys).bytes,
		       LIMIT_KEYS_BYTES, text) ||
	       warn_of("leases", leases, KEY_ROOM_SURE_LEASES, text) ||
	       warn_of_sessions(n, text);
}
