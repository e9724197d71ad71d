/* begin.c - record what a new group works on, and where it begins. */

#include <inttypes.h>

#include "each/each.h"

/* How many entries to search with one request: the lease must be renewed. */
#define SEARCH_ENTRIES 100000

/* ---- jobs that were forgotten before the group existed ---- */

/* Rules of --keep replace the old entries that stay by copies, which workers do
 * not get. Whoever appended a job has reason to believe that it still waits. */
struct search {
	const struct each *each;
	rk_index kept; /* The first entry that is not forgotten. */
	/* The oldest job that was replaced by a copy; 0: there is none. */
	rk_index oldest;
};

static bool
on_original(void *user, const struct rk_entry *entry)
{
	struct search *s = user;
	char key[RK_KEY_BYTES + 1];

	if (!rk_entry_key(entry, key))
		key[0] = '\0';
	if (entry->type == RK_ENTRY_DATA && entry->index < s->kept &&
	    (s->oldest == 0 || entry->index < s->oldest) &&
	    record_is_selected(s->each->key, key) && each_is_work(s->each, key))
		s->oldest = entry->index;
	return true;
}

static bool
on_copy(void *user, const struct rk_entry *copy)
{
	(void)rk_entry_original(copy, on_original, user);
	return true;
}

static enum rk_code
search_copies(struct each *e, struct search *s, struct rk_error *err)
{
	const struct rk_key_read keys = {.key = RK_KEPT_KEY};
	struct rk_read what = {.from = (int64_t)s->kept, .repeats = true};
	struct cmd_lease *l = &e->hold.lease;
	struct rk_key_value newest;
	enum rk_code rc;

	/* A client that is limited to some keys cannot ask for this one. */
	if (rk_client_key_get(l->client, RK_KEPT_KEY, RK_LINEARIZABLE, 0, 0,
			      &newest, err) == RK_ABSENT &&
	    newest.index == 0)
		return RK_OK;
	do {
		what.to = (rk_index)what.from + SEARCH_ENTRIES;
		if (what.to >= l->state.index)
			what.to = 0;
		rc = cmd_lease_renew_if_due(l, err);
		if (!rc)
			rc = rk_client_read_keys(l->client, &what, &keys,
						 on_copy, s, err);
		what.from = (int64_t)what.to + 1;
	} while (!rc && what.to != 0);
	/* The worker joins again. */
	return rc != RK_ABSENT
		       ? rc
		       : cmd_error(err, RK_REJECTED, NULL,
				   "entries were forgotten during the start");
}

/* ---- the first position ---- */

/* Write the position unless another worker or the leader has. The job `lost`,
 * unless it is 0, becomes a range in any case: workers of all versions stop
 * there, and the members report it. */
static enum rk_code
put_first(struct each *e, rk_index kept, rk_index lost, struct rk_error *err)
{
	const struct position_range range = {lost, lost, 0};
	struct cmd_position *g = &e->group;
	struct position *p = &g->position;
	enum rk_code rc;

	do {
		if (g->index == 0)
			position_init(p, kept, g->selection);
		else if (lost == 0 || position_first(p) <= lost)
			return RK_OK;
		if (lost != 0 && lost < position_first(p))
			(void)position_add(p, range);
		rc = cmd_position_put(e->hold.lease.client, g, "", err);
	} while (rc == RK_ABSENT);
	return rc;
}

static enum rk_code
begin(struct each *e, bool is_first, struct rk_error *err)
{
	const struct rk_read now = {.level = RK_LINEARIZABLE};
	struct search s = {.each = e};

	if (rk_client_first(e->hold.lease.client, &now, &s.kept, err) ||
	    (s.kept > 1 && search_copies(e, &s, err)) ||
	    put_first(e, s.kept, s.oldest, err))
		return err->code;
	if (s.oldest != 0)
		cmd_warn(e->cmd,
			 "the new group %s cannot get its jobs before entry "
			 "%" PRIu64 ": --keep has left only copies\n"
			 "  raft-dump -i :%" PRIu64
			 " shows them; see Forgotten jobs in raft-each(1)",
			 e->name, s.kept, s.kept - 1);
	else if (s.kept > 1 && is_first)
		cmd_note(e->cmd,
			 "the new group %s begins with the first entry that is "
			 "kept\n  forgotten entries are left out, even those "
			 "that raft-dump --latest shows",
			 e->name);
	return RK_OK;
}

enum rk_code
each_select(struct each *e, struct rk_error *err)
{
	struct rk_client *client = e->hold.lease.client;
	struct cmd_position *g = &e->group;
	bool is_first;

	if (cmd_position_select(client, g, e->key, &is_first, err))
		return err->code;
	e->is_beginning |= is_first;
	if (cmd_position_get(client, g, err))
		return err->code;
	e->is_beginning |= g->index == 0;
	if (is_first && g->index != 0 && g->index < g->selection)
		cmd_warn(e->cmd,
			 "the group %s is from an older version, which did not "
			 "record its -k\n"
			 "  if its -k was different, entries before %" PRIu64
			 " are skipped: use a new group for them",
			 e->name, position_first(&g->position));
	else if (e->is_beginning && begin(e, is_first, err))
		return err->code;
	e->is_beginning = false;
	return RK_OK;
}
