/* expired.c - find in the log what a session that has expired has appended. */

#include "shared/expired.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "raftkit_keys.h"

/* The end of the log is read in windows that grow by this factor. */
#define WINDOW_FIRST  16384
#define WINDOW_GROWTH 8
#define WINDOW_MOST   (INT64_C(1) << 35)

#define RANDOM_ID_BYTES 16

struct search {
	const char *session;
	const char *successor;
	uint64_t number; /* The highest of `session`. */
	bool has_successor;
	rk_index last; /* The last entry that was seen. */
};

/* The sessions of a client that is limited to some keys have a prefix in the
 * log. Only a random id cannot be that of another client, too. */
static bool
is_same(const char *found, const char *session)
{
	const char *dot = strchr(found, '.');

	return strcmp(found, session) == 0 ||
	       (dot != nullptr && strcmp(dot + 1, session) == 0 &&
		strlen(session) == RANDOM_ID_BYTES &&
		strspn(session, "0123456789abcdef") == RANDOM_ID_BYTES);
}

static bool
on_entry(void *user, const struct rk_entry *entry)
{
	struct search *s = user;

	s->last = entry->index;
	if (entry->session == nullptr || entry->repeat != 0)
		return true;
	if (entry->seq > s->number && is_same(entry->session, s->session))
		s->number = entry->seq;
	s->has_successor |= is_same(entry->session, s->successor);
	return true;
}

/* Read the entries of `key`, or all if it is null, from the last entry of the
 * session on. Returns false if a read has failed. */
static bool
search_key(struct rk_client *client, struct search *s, const char *key)
{
	/* With `repeats`, it includes the entries that wait for their time. */
	struct rk_read what = {.types = 1U << RK_ENTRY_DATA |
					1U << RK_ENTRY_GONE,
			       .repeats = true,
			       .level = RK_LINEARIZABLE};
	const struct rk_key_read keys = {.key = key};
	struct rk_error ignored;
	int64_t window;

	s->number = s->last = 0;
	for (window = WINDOW_FIRST; window <= WINDOW_MOST;
	     window *= WINDOW_GROWTH) {
		what.from = -window;
		if (rk_client_read_keys(client, &what, &keys, on_entry, s,
					&ignored))
			return false;
		if (s->number != 0 || (key == nullptr && s->last != 0 &&
				       s->last < (uint64_t)window))
			break;
	}
	return true;
}

/* Search by `key` first, to avoid downloading the entries of all other clients.
 * If the number `least` is not there, the session may have used another key. */
static bool
search(struct rk_client *client, struct search *s, const char *key,
       uint64_t least)
{
	if (key != nullptr && search_key(client, s, key) && s->number >= least)
		return true;
	return search_key(client, s, nullptr);
}

/* Whether the cluster would recognize a repeat of the session's entries. */
static bool
is_remembered(struct rk_client *client, const char *session)
{
	struct rk_error ignored;
	uint64_t seq = 0;

	return rk_client_last_seq(client, session, &seq, &ignored) == RK_OK &&
	       seq > 0;
}

bool
expired_ends_at(struct rk_client *client, const char *session, const char *key,
		uint64_t number, const char *successor)
{
	struct search s = {.session = session, .successor = successor};

	return search(client, &s, key, number) && s.number == number &&
	       (!s.has_successor || is_remembered(client, successor));
}

uint64_t
expired_last_number(struct rk_client *client, const char *session,
		    const char *key)
{
	struct search s = {.session = session, .successor = ""};

	return search(client, &s, key, 1) ? s.number : 0;
}

/* FNV-1a. Saved files depend on the result. */
void
expired_name_successor(const char *session, uint64_t replaced, uint64_t before,
		       char id[17])
{
	const size_t len = strlen(session);
	uint64_t hash = hash_fnv(HASH_FNV_EMPTY + replaced, session, len);

	hash = hash_fnv_number(hash_fnv_number(hash, len), before);
	snprintf(id, 17, "%016" PRIx64, hash);
}
