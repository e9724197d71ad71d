/* from.c - find the entry at which --from lets a new group begin. */

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "each/each.h"
#include "records/group_key.h"

#define ALL_TYPES ((1U << (RK_ENTRY_DELETE + 1)) - 1)

/* Enough for a key of the group. */
#define TEXT_BYTES (2 * RK_KEY_BYTES)

struct new_group {
	const struct each *each;
	struct rk_client *client;
	rk_index first, last; /* The entries that the log has. */
};

/* An entry that was searched for; `index` 0: there is none. */
struct found {
	rk_index index;
	uint64_t time_ms;
};

struct each_from
from_parse(const struct cmd *c, const char *text)
{
	struct each_from from = {.text = text};

	/* A time could be a bare number, too, but has other spellings. */
	if (text[strspn(text, "0123456789")] == '\0')
		from.index = cmd_number(c, "--from", text, 1, CMD_NUMBER_MAX);
	else if (strcmp(text, "now") != 0)
		from.time_ms = cmd_time_ms(
			c, "--from takes now, an index or a time", text);
	return from;
}

/* ---- where the group begins ---- */

static bool
on_found(void *user, const struct rk_entry *entry)
{
	*(struct found *)user = (struct found){entry->index, entry->time_ms};
	return false;
}

/* Find the first entry that was accepted at `since_ms` or later; 0: at any
 * time. A client that is limited to some keys finds only entries of those. */
static enum rk_code
find_since(const struct new_group *g, uint64_t since_ms, struct found *found,
	   struct rk_error *err)
{
	const struct rk_read what = {.from = (int64_t)g->first,
				     .to = g->last,
				     .types = ALL_TYPES,
				     .repeats = true,
				     .since_ms = since_ms};

	*found = (struct found){};
	return rk_client_read(g->client, &what, on_found, found, err);
}

static enum rk_code
refuse_forgotten(const struct new_group *g, const char *why,
		 struct rk_error *err)
{
	return cmd_error(err, RK_ABSENT, "to begin there, leave out --from",
			 "--from=%s: %s; the first entry that is kept for "
			 "workers is %" PRIu64,
			 g->each->from.text, why, g->first);
}

static enum rk_code
check_index(const struct new_group *g, rk_index index, struct rk_error *err)
{
	if (index < g->first)
		return refuse_forgotten(g, "that entry was forgotten", err);
	if (index <= g->last + 1)
		return RK_OK;
	return cmd_error(err, RK_ABSENT,
			 "--from=now begins after it. For a time, write 10m or "
			 "@1795417933",
			 "--from=%s: the last entry is %" PRIu64,
			 g->each->from.text, g->last);
}

static enum rk_code
find_time(const struct new_group *g, uint64_t time_ms, rk_index *index,
	  struct rk_error *err)
{
	struct found found;

	if (time_ms > clock_wall_ms())
		return cmd_error(err, RK_USAGE,
				 "--from=now begins with the next entry",
				 "--from=%s: that time is in the future",
				 g->each->from.text);
	/* The times of forgotten entries are unknown. Only a kept entry from
	 * before `time_ms` shows that they are all too old to matter. */
	if (g->first > 1) {
		if (find_since(g, 0, &found, err))
			return err->code;
		if (found.index == 0 || found.time_ms >= time_ms)
			return refuse_forgotten(g,
						"entries since that time may "
						"have been forgotten",
						err);
	}
	if (find_since(g, time_ms, &found, err))
		return err->code;
	*index = found.index != 0 ? found.index : g->last + 1;
	return RK_OK;
}

static enum rk_code
find_start(struct new_group *g, rk_index *index, struct rk_error *err)
{
	const struct rk_read now = {.level = RK_LINEARIZABLE};
	const struct each_from *from = &g->each->from;

	if (rk_client_first(g->client, &now, &g->first, err) ||
	    rk_client_last(g->client, RK_LINEARIZABLE, &g->last, err))
		return err->code;
	if (from->time_ms != 0)
		return find_time(g, from->time_ms, index, err);
	*index = from->index != 0 ? from->index : g->last + 1;
	return check_index(g, *index, err);
}

enum rk_code
from_find_start(const struct each *e, struct rk_client *client, rk_index *index,
		struct rk_error *err)
{
	struct new_group g = {.each = e, .client = client};

	return find_start(&g, index, err);
}

/* ---- the group's keys ---- */

/* A group of an older release may have only a position, or only a selection.
 * A key whose data were erased counts. */
enum rk_code
from_find_group(struct rk_client *client, const char *group, bool *exists,
		struct rk_error *err)
{
	static const char *const prefixes[] = {KEY_POSITIONS, KEY_SELECTIONS};

	*exists = false;
	for (size_t i = 0; i < 2 && !*exists; i++) {
		struct rk_key_value value;
		char key[TEXT_BYTES];
		enum rk_code rc;

		snprintf(key, sizeof key, "%s%s", prefixes[i], group);
		rc = rk_client_key_get(client, key, RK_LINEARIZABLE, 0, 0,
				       &value, err);
		if (rc && rc != RK_ABSENT)
			return rc;
		*exists = value.index != 0;
	}
	return RK_OK;
}
