/* archive.c - the entries of a cluster as they were before any was forgotten or
 * erased. */

#include "archive.h"

#include "base/clock.h"
#include "raftkit_keys.h"

/* More than a round takes, and less than any wrong clock beside rules. */
#define TIMELY_MS (86400 * 1000ULL)

bool
archive_is_timely(const struct held *e)
{
	const uint64_t now_ms = clock_wall_ms();

	return e->is_data && e->time_ms + TIMELY_MS > now_ms &&
	       e->time_ms < now_ms + TIMELY_MS;
}

static bool
on_entry(void *user, const struct rk_entry *entry)
{
	struct archive *a = user;
	struct held *e;

	if (entry->index != a->log.count + 1 || entry->type == RK_ENTRY_GONE)
		return false;
	replica_add(&a->log, entry);
	e = &a->log.entries[a->log.count - 1];
	/* Under an age, an entry with a wrong time may go at any time. */
	e->must_stay = a->has_rules && e->is_named && !e->is_waiting &&
		       (e->key <= 1 || archive_is_timely(e));
	return true;
}

bool
archive_read(struct archive *a, struct rk_client *c)
{
	const struct rk_read what = {.from = (int64_t)a->log.count + 1,
				     .types = REPLICA_TYPES,
				     .repeats = true};
	const struct rk_key_read all = {};
	struct rk_error err;

	return rk_client_read_keys(c, &what, &all, on_entry, a, &err) == RK_OK;
}

/* A request spares the entries of keys, which all have a rule. Expiry spares
 * those of key 1, and those without a key. */
static void
ask(struct archive *a, rk_index from, rk_index to, bool is_expiry)
{
	const struct op op = {.kind = OP_FORGET,
			      .start_us = clock_now_us(),
			      .from = from,
			      .to = to};
	struct held *e;

	history_add(&a->asked, &op);
	for (; from <= to; from++) {
		e = &a->log.entries[from - 1];
		if (is_expiry ? e->key > 1 : e->key == 0)
			e->must_stay = false;
	}
}

void
archive_expire(struct archive *a, rk_index before)
{
	ask(a, 1, before - 1, true);
}

void
archive_gone(struct archive *a, rk_index before)
{
	rk_index index;

	for (index = 1; index < before && index <= a->log.count; index++)
		a->log.entries[index - 1].must_go = true;
}

bool
archive_forget(struct archive *a, struct rk_client *c, rk_index before,
	       struct rk_error *err)
{
	const struct rk_forget what = {.before = before};
	struct rk_forgotten done;

	ask(a, 1, before - 1, false);
	if (rk_client_forget(c, &what, &done, err) != RK_OK)
		return false;
	archive_gone(a, before);
	a->forgotten += done.entries;
	return true;
}

bool
archive_erase(struct archive *a, struct rk_client *c, const rk_index *indexes,
	      size_t count, struct rk_error *err)
{
	const struct rk_forget what = {.erase = indexes, .erase_count = count};
	struct rk_forgotten done;
	rk_index at;
	size_t i;

	/* The repeats of an entry are erased with it; see raft-forget(1). */
	for (i = 0; i < count; i++) {
		for (at = indexes[i]; at <= a->log.count; at++) {
			if (at == indexes[i] ||
			    a->log.entries[at - 1].repeats == indexes[i])
				ask(a, at, at, false);
		}
	}
	if (rk_client_forget(c, &what, &done, err) != RK_OK)
		return false;
	for (i = 0; i < count; i++)
		a->log.entries[indexes[i] - 1].must_go = true;
	a->erased += done.entries;
	return true;
}
