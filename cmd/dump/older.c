/* older.c - the entries before the first one of the log. */

#include "dump/older.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define ALL_TYPES ((1U << (RK_ENTRY_DELETE + 1)) - 1)

/* The copies of the selected entries. In the log they are in no order, and
 * there may be several of one entry. */
struct copies {
	const struct older *older;
	struct rk_entry *items; /* With `line`, which is owned, and `repeat`. */
	size_t count;
	size_t cap;
	rk_index next; /* After the last copy that was read. */
	bool is_short; /* Of memory. */
};

/* Following the log needs no leader. */
static enum rk_level
level_of(const struct older *o)
{
	return o->what.follow ? RK_STALE : o->what.level;
}

static enum rk_code
read_log(const struct older *o, struct rk_read what,
	 const struct rk_key_read *keys, const char *by,
	 bool (*entry)(void *user, const struct rk_entry *entry), void *user,
	 struct rk_error *err)
{
	what.level = level_of(o);
	what.follow = false;
	if (o->client == NULL)
		return rk_reader_read_by(o->reader, &what, keys, by, entry,
					 user, err);
	return rk_client_read_by(o->client, &what, keys, by, entry, user, err);
}

static enum rk_code
find_first(const struct older *o, rk_index *first, struct rk_error *err)
{
	struct rk_reader_info info;

	if (o->client != NULL)
		return rk_client_first(o->client, &o->what, first, err);
	rk_reader_info(o->reader, &info);
	*first = info.first;
	return RK_OK;
}

static bool
count_entry(void *user, const struct rk_entry *entry)
{
	(void)entry;
	++*(uint64_t *)user;
	return true;
}

/* ---- the copies ---- */

/* Files have no table of keys that could tell, and a client that is limited to
 * some keys must not ask for this one. */
static bool
may_have_copies(const struct older *o)
{
	struct rk_key_value newest = {.index = 0};
	struct rk_error ignored;
	enum rk_code rc;

	if (o->client == NULL)
		return true;
	rc = rk_client_key_get(o->client, RK_KEPT_KEY, level_of(o), 0, 0,
			       &newest, &ignored);
	return rc == RK_ABSENT ? newest.index != 0 : rc != RK_REJECTED;
}

static bool
has_key(const char *wanted, const struct rk_entry *e)
{
	size_t len = wanted != NULL ? strcspn(wanted, "*") : 0;
	char key[RK_KEY_BYTES + 1];

	if (!rk_entry_key(e, key))
		return wanted == NULL;
	if (len == 0)
		return key[0] != '@';
	return wanted[len] == '*' ? strncmp(key, wanted, len) == 0
				  : strcmp(key, wanted) == 0;
}

static bool
is_selected(void *user, const struct rk_entry *e)
{
	const struct older *o = user;
	const struct rk_read *w = &o->what;
	unsigned types = w->types != 0 ? w->types : 1U << RK_ENTRY_DATA;

	return (types >> e->type & 1) != 0 && e->index >= (rk_index)w->from &&
	       (w->to == 0 || e->index <= w->to) && e->time_ms >= w->since_ms &&
	       (w->until_ms == 0 || e->time_ms <= w->until_ms) &&
	       has_key(o->keys->key, e) && rk_entry_is_by(e, o->by);
}

static bool
add_copy(void *user, const struct rk_entry *copy)
{
	struct copies *c = user;
	struct rk_entry *items = c->items;
	char *line;

	c->next = copy->index + 1;
	if (!rk_entry_original(copy, is_selected, (void *)c->older))
		return true;
	if (c->count == c->cap) {
		c->cap = 2 * c->cap + 16;
		items = reallocarray(items, c->cap, sizeof *items);
	}
	line = items != NULL ? malloc(copy->line_len) : NULL;
	if (items != NULL)
		c->items = items;
	c->is_short = line == NULL;
	if (c->is_short)
		return false;
	items[c->count++] = (struct rk_entry){
		.repeat = copy->repeat,
		.committed = true,
		.line = memcpy(line, copy->line, copy->line_len),
		.line_len = copy->line_len,
		.node = copy->node};
	return true;
}

/* Collect the copies of all entries before `*first`, which is raised if more
 * are forgotten meanwhile. */
static enum rk_code
collect(struct copies *c, rk_index *first, struct rk_error *err)
{
	const struct rk_key_read keys = {.key = RK_KEPT_KEY};
	struct rk_read what = {.repeats = true};
	rk_index before;

	do {
		before = *first;
		what.from = c->next >= *first ? (int64_t)c->next : 0;
		if (read_log(c->older, what, &keys, NULL, add_copy, c, err))
			return err->code;
		if (c->is_short)
			return cmd_error(err, RK_FAILED, "select fewer with -k",
					 "out of memory for the older entries");
		if (find_first(c->older, first, err))
			return err->code;
	} while (*first > before);
	*first = before;
	return RK_OK;
}

static int
compare_copies(const void *a, const void *b)
{
	const struct rk_entry *x = a, *y = b;

	return (x->repeat > y->repeat) - (x->repeat < y->repeat);
}

/* Leave one copy of each entry before `first`, in order. */
static void
arrange(struct copies *c, rk_index first)
{
	size_t count = c->count, i;
	rk_index last = 0;

	if (count > 0)
		qsort(c->items, count, sizeof *c->items, compare_copies);
	c->count = 0;
	for (i = 0; i < count; i++) {
		if (c->items[i].repeat == last || c->items[i].repeat >= first) {
			free((void *)c->items[i].line);
			continue;
		}
		last = c->items[i].repeat;
		c->items[c->count++] = c->items[i];
	}
}

/* Pass on the last `most` entries before `*first`; `*count`: how many. */
static enum rk_code
read_copies(struct older *o, rk_index *first, uint64_t most, uint64_t *count,
	    struct rk_error *err)
{
	struct copies c = {.older = o};
	enum rk_code rc = collect(&c, first, err);
	size_t i;

	arrange(&c, *first);
	*count = c.count < most ? c.count : most;
	for (i = 0; i < c.count; i++) {
		if (!rc && !o->is_done && i >= c.count - *count)
			o->is_done = !rk_entry_original(&c.items[i], o->entry,
							o->user);
		free((void *)c.items[i].line);
	}
	free(c.items);
	return rc;
}

/* ---- the notice ---- */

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
	const struct rk_read oldest = {.types = ALL_TYPES};
	uint64_t oldest_ms = UINT64_MAX;
	struct rk_error ignored;

	if (o->what.from != 0)
		return false;
	if (o->what.since_ms != 0)
		return read_log(o, oldest, &(struct rk_key_read){.key = NULL},
				NULL, note_time, &oldest_ms,
				&ignored) != RK_OK ||
		       oldest_ms >= o->what.since_ms;
	return o->keys->key != NULL || o->by != NULL || o->what.until_ms != 0 ||
	       o->what.to != 0;
}

static void
notice(const struct older *o, rk_index first, uint64_t kept)
{
	const char *how =
		o->client != NULL ? "were forgotten" : "are no longer there";

	if (kept > 0)
		cmd_note(o->cmd,
			 "entries before %" PRIu64 " %s, except for those "
			 "that --keep keeps",
			 first, how);
	else
		cmd_note(o->cmd, "entries before %" PRIu64 " %s%s", first, how,
			 o->keys->key != NULL
				 ? "; --latest shows the newest of each key"
				 : "");
}

/* ---- both ---- */

/* Pass on the kept entries before `o->first`, and tell of the others. */
static enum rk_code
read_kept(struct older *o, uint64_t *kept, struct rk_error *err)
{
	const struct rk_read *what = &o->what;
	const bool has_copies = !what->repeats && may_have_copies(o);
	const bool tells = needs_notice(o);
	uint64_t most = UINT64_MAX, newer = 0;

	if (what->last != 0 && what->from == 0 && (has_copies || tells)) {
		if (read_log(o, *what, o->keys, o->by, count_entry, &newer,
			     err))
			return err->code;
		if (newer >= what->last)
			return RK_OK;
		most = what->last - newer;
	}
	if (has_copies && read_copies(o, &o->first, most, kept, err))
		return err->code;
	if (tells && *kept < most)
		notice(o, o->first, *kept);
	return RK_OK;
}

enum rk_code
older_read(struct older *o, struct rk_error *err)
{
	struct rk_read *what = &o->what;
	uint64_t kept = 0;

	/* Who continues from some index must hear of a gap, as an error. */
	if (o->keys->latest ||
	    (what->from != 0 && what->from != (int64_t)what->to))
		return RK_OK;
	if (find_first(o, &o->first, err))
		return err->code;
	if (o->first > 1 && (rk_index)what->from < o->first &&
	    read_kept(o, &kept, err))
		return err->code;
	/* If more is forgotten from here on, that must be an error. */
	if (kept > 0 || (o->client != NULL && what->from == 0)) {
		o->is_done |= what->to != 0 && what->to < o->first;
		what->from = (int64_t)o->first;
	}
	return RK_OK;
}
