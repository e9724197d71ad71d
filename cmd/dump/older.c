/* older.c - the notice about the entries before the first one of the log. */

#include "dump/older.h"

#include <inttypes.h>

#define ALL_TYPES ((1U << (RK_ENTRY_DELETE + 1)) - 1)

static enum rk_code
read_log(const struct older *o, struct rk_read what,
	 const struct rk_key_read *keys, const char *by,
	 bool (*entry)(void *user, const struct rk_entry *entry), void *user,
	 struct rk_error *err)
{
	/* Following the log needs no leader. */
	what.level = o->what->follow ? RK_STALE : o->what->level;
	what.follow = false;
	if (o->client == nullptr)
		return rk_reader_read_by(o->reader, &what, keys, by, entry,
					 user, err);
	return rk_client_read_by(o->client, &what, keys, by, entry, user, err);
}

static bool
note_time(void *user, const struct rk_entry *entry)
{
	*(uint64_t *)user = entry->time_ms;
	return false;
}

/* Whether the user searches the log, and forgotten entries might have matched.
 * A plain listing shows by itself where it begins. */
static bool
needs_notice(const struct older *o)
{
	const struct rk_read oldest = {.types = ALL_TYPES, .repeats = true};
	uint64_t oldest_ms = UINT64_MAX;
	struct rk_error ignored;

	if (o->what->from != 0)
		return false;
	if (o->what->since_ms != 0)
		return read_log(o, oldest, &(struct rk_key_read){}, nullptr,
				note_time, &oldest_ms, &ignored) != RK_OK ||
		       oldest_ms >= o->what->since_ms;
	return o->keys->key != nullptr || o->by != nullptr ||
	       o->what->until_ms != 0 || o->what->to != 0;
}

static void
notice(const struct older *o, bool has_kept)
{
	const char *how =
		o->client != nullptr ? "were forgotten" : "are no longer there";

	if (has_kept)
		cmd_note(o->cmd,
			 "entries before %" PRIu64 " %s, except for those "
			 "that --keep keeps",
			 o->first, how);
	else
		cmd_note(o->cmd, "entries before %" PRIu64 " %s%s", o->first,
			 how,
			 o->keys->key != nullptr
				 ? "; --latest shows the newest of each key"
				 : "");
}

void
older_tell(const struct older *o, uint64_t count, rk_index oldest)
{
	if (o->first > 1 && (o->what->last == 0 || count < o->what->last) &&
	    needs_notice(o))
		notice(o, count > 0 && oldest < o->first);
}

/* What a follower is going to get first. */
struct preview {
	uint64_t most;
	uint64_t count;
	rk_index oldest;
};

static bool
note_entry(void *user, const struct rk_entry *entry)
{
	struct preview *p = user;

	if (p->count++ == 0)
		p->oldest = entry->index;
	return p->count < p->most;
}

enum rk_code
older_begin(struct older *o, struct rk_error *err)
{
	struct preview p = {.most = o->what->last};
	struct rk_read what = *o->what;
	struct rk_reader_info info;

	if (o->keys->latest || what.from != 0)
		return RK_OK;
	if (o->client == nullptr) {
		rk_reader_info(o->reader, &info);
		o->first = info.first;
	} else if (rk_client_first(o->client, &what, &o->first, err)) {
		return err->code;
	}
	if (!what.follow || o->first == 1 || !needs_notice(o))
		return RK_OK;
	if (what.last == 0 && (what.to == 0 || what.to >= o->first))
		what.to = o->first - 1;
	if (read_log(o, what, o->keys, o->by, note_entry, &p, err))
		return err->code;
	older_tell(o, p.count, p.oldest);
	return RK_OK;
}
