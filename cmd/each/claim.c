/* claim.c - take ranges of the log, each of which one worker of a group
 * works on. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "each/each.h"

/* ---- fetching entries ---- */

#define FAILED "/failed"

/* Whether the key is GROUP/failed/INDEX, of any group. */
static bool
has_failed(const char *key)
{
	const char *end = strrchr(key, '/');
	size_t len = strlen(FAILED);

	return end != NULL && (size_t)(end - key) > len &&
	       memcmp(end - len, FAILED, len) == 0 && end[1] != '\0' &&
	       end[1 + strspn(end + 1, "0123456789")] == '\0';
}

/* What has failed here is no new work. Nor is what has failed elsewhere, as
 * this group gets the entry itself: otherwise two groups could go on for ever
 * with what fails in both. */
static bool
is_new(const struct cmd_each *e, const char *key)
{
	if (strncmp(key, e->failed, strlen(e->failed)) == 0)
		return false;
	return !has_failed(key) ||
	       (e->key != NULL && strstr(e->key, FAILED "/") != NULL);
}

static bool
take_entry(void *user, const struct rk_entry *entry)
{
	struct cmd_each *e = user;
	char key[RK_KEY_BYTES + 1];

	e->has_come = true;
	if (entry->type != RK_ENTRY_DATA)
		return true;
	if (!rk_entry_key(entry, key) || is_new(e, key))
		cmd_jobs_add(&e->jobs, entry);
	return true;
}

/* Fetch up to `most` entries of [from, to]; `*next` is the one behind what was
 * looked at. */
static enum rk_code
fetch(struct cmd_each *e, rk_index from, rk_index to, uint64_t most,
      uint64_t wait_ms, rk_index *next, struct rk_error *err)
{
	/* Members send the deletions of a key anyway. */
	struct rk_read what = {.from = (int64_t)from,
			       .to = to,
			       .types = 1U << RK_ENTRY_DATA |
					1U << RK_ENTRY_DELETE};
	const struct rk_key_read keys = {.key = e->key};
	enum rk_code rc;

	e->has_come = false;
	rc = rk_client_fetch(e->hold.lease.client, &what, &keys, most, wait_ms,
			     take_entry, e, next, err);
	if (rc != RK_ABSENT || !e->skips)
		return rc;
	e->has_skipped = true;
	what.from = 0; /* The first one that is kept. */
	return rk_client_fetch(e->hold.lease.client, &what, &keys, most,
			       wait_ms, take_entry, e, next, err);
}

/* Get the entries of a range that another worker has left. */
static enum rk_code
cmd_each_fetch_range(struct cmd_each *e, struct cmd_range r,
		     struct rk_error *err)
{
	rk_index next = r.from, from;
	enum rk_code rc;

	do {
		from = next;
		rc = fetch(e, from, r.to, CMD_JOBS_MOST, 0, &next, err);
	} while (rc == RK_OK && next > from && next <= r.to);
	return rc;
}

/* Get the next entries, for which it waits so long. If there are none that are
 * wanted, `e->seen` tells how far that is so. */
static enum rk_code
cmd_each_fetch_next(struct cmd_each *e, uint64_t wait_ms, struct rk_error *err)
{
	rk_index next = e->seen > e->group.next ? e->seen : e->group.next;
	enum rk_code rc;

	/* An answer without any entry comes from the end of the log. Who waits
	 * for entries need not know that, but has a lease to renew. */
	do {
		rc = fetch(e, next, 0, e->span, wait_ms, &next, err);
	} while (rc == RK_OK && e->has_come && e->jobs.count == 0 &&
		 wait_ms == 0);
	if (rc == RK_OK)
		e->seen = e->jobs.count > 0 ? e->jobs.entries[0].index : next;
	return rc;
}

/* ---- claiming ranges ---- */

/* How long to wait for entries before looking for ranges that are left. */
#define WAIT_MS 1000

/* The same while others finish the last ones. */
#define LAST_MS 200

/* Time between two looks while there is other work. */
#define LOOK_MS 1000

/* If a group has nothing to do for so many entries, its place moves on all the
 * same: they may be forgotten. */
#define IDLE_ENTRIES 1000

/* Writes that were refused in a row, before looking whether this worker still
 * has its key. */
#define REFUSALS 4

static void
fence_of(const struct cmd_each *e, char fence[RK_KEY_BYTES + 32])
{
	snprintf(fence, RK_KEY_BYTES + 32, "%s=%" PRIu64, e->hold.lease.key,
		 e->hold.lease.index);
}

/* Write the group's entry. False without an error: another worker was faster.
 */
static bool
put(struct cmd_each *e, enum rk_code *rc, struct rk_error *err)
{
	char fence[RK_KEY_BYTES + 32];

	fence_of(e, fence);
	*rc = cmd_place_put(e->hold.lease.client, &e->group, fence, err);
	e->is_known = *rc == RK_OK;
	if (*rc != RK_ABSENT) {
		e->refusals = 0;
		return *rc == RK_OK;
	}
	*rc = ++e->refusals % REFUSALS == 0
		      ? cmd_lease_renew(&e->hold.lease, err)
		      : RK_OK;
	return false;
}

/* Remove the range at hand from the group, in memory. False: it is not there,
 * as it was written that it is done, or another worker has it. */
static bool
drop_own(struct cmd_each *e)
{
	const struct cmd_range *r = e->group.ranges;
	size_t i;

	for (i = 0; i < e->group.count; i++, r++) {
		if (r->from == e->range.from &&
		    r->worker == e->hold.lease.index) {
			cmd_place_remove(&e->group, i);
			return true;
		}
	}
	return false;
}

/* Whether some range may be left behind: look now and then. */
static bool
find_left(struct cmd_each *e, size_t *i, struct rk_error *err)
{
	size_t k;

	for (k = 0; k < e->group.count; k++) {
		if (e->group.ranges[k].worker == 0) {
			*i = k;
			return true;
		}
	}
	if (e->group.count == 0 || cmd_boot_ms() < e->looked_ms + LOOK_MS)
		return false;
	e->looked_ms = cmd_boot_ms();
	return cmd_place_find_left(e->hold.lease.client, &e->group, i, err) ==
	       RK_OK;
}

/* Choose a range and fetch its entries: what another worker has left, or the
 * next ones. Without any, `range->from` is 0. */
static enum rk_code
choose(struct cmd_each *e, uint64_t wait_ms, struct cmd_range *range,
       struct rk_error *err)
{
	enum rk_code rc;
	size_t i;

	*range = (struct cmd_range){.from = 0};
	cmd_jobs_clear(&e->jobs);
	e->done = 0;
	if (find_left(e, &i, err)) {
		*range = e->group.ranges[i];
		cmd_place_remove(&e->group, i);
		range->worker = e->hold.lease.index;
		return cmd_each_fetch_range(e, *range, err);
	}
	rc = cmd_each_fetch_next(e, wait_ms, err);
	if (rc != RK_OK || e->jobs.count == 0)
		return rc;
	range->from = e->jobs.entries[0].index;
	range->to = e->jobs.entries[e->jobs.count - 1].index;
	range->worker = e->hold.lease.index;
	e->group.next = range->to + 1;
	return RK_OK;
}

/* How long to wait for entries: the lease must be renewed in between, and what
 * others have left is to be found. */
static uint64_t
patience_ms(const struct cmd_each *e)
{
	uint64_t now_ms = cmd_boot_ms();
	uint64_t due_ms = cmd_lease_due_ms(&e->hold.lease);

	if (e->is_draining)
		return e->group.count > 0 ? LAST_MS : 0;
	if (due_ms <= now_ms)
		return 0;
	return due_ms - now_ms < WAIT_MS ? due_ms - now_ms : WAIT_MS;
}

/* There was nothing to do. Whether the group's entry is to say how far that is
 * so. */
static bool
is_far(const struct cmd_each *e)
{
	return e->has_skipped || e->seen >= e->group.next + IDLE_ENTRIES;
}

/* Some entries were forgotten before the group came to them. */
static enum rk_code
say_forgotten(const struct cmd_each *e, rk_index place, struct rk_error *err)
{
	return cmd_error(err, RK_ABSENT,
			 "--skip goes on with the first one that is kept",
			 "the group %s had come to %" PRIu64
			 ", and entries from there on were forgotten",
			 e->group.key + strlen(CMD_PLACE_TREE), place);
}

/* Take the next step towards a range. `*has_range`: there it is. */
static enum rk_code
try_claim(struct cmd_each *e, bool *has_range, struct rk_error *err)
{
	bool was_done = e->range.from > 0 && drop_own(e);
	struct cmd_range range;
	rk_index place = cmd_place_first(&e->group);
	enum rk_code rc;

	rc = choose(e, was_done ? 0 : patience_ms(e), &range, err);
	if (rc == RK_ABSENT)
		return say_forgotten(e, place, err);
	if (rc != RK_OK)
		return rc;
	if (range.from > 0 && !cmd_place_add(&e->group, range))
		return cmd_error(err, RK_REJECTED, NULL,
				 "more than %d workers are busy",
				 CMD_PLACE_RANGES);
	if (range.from == 0 && !was_done && !is_far(e)) {
		e->is_over = e->is_draining && e->group.count == 0;
		e->is_known = false; /* Others may write meanwhile. */
		return RK_OK;
	}
	if (range.from == 0 && e->seen > e->group.next)
		e->group.next = e->seen;
	if (put(e, &rc, err)) {
		e->has_skipped = false;
		e->range = range;
		e->rest = e->jobs.count > 0 ? e->jobs.entries[0].index : 0;
		*has_range = range.from > 0;
	}
	return rc;
}

enum rk_code
cmd_each_claim(struct cmd_each *e, struct rk_error *err)
{
	bool has_range = false;
	enum rk_code rc = RK_OK;

	while (rc == RK_OK && !has_range && !e->is_over) {
		rc = cmd_hold_freshen(&e->hold, err);
		if (rc == RK_OK && !e->is_known)
			rc = cmd_place_get(e->hold.lease.client, &e->group,
					   err);
		e->is_known = rc == RK_OK;
		if (rc == RK_OK)
			rc = try_claim(e, &has_range, err);
	}
	return rc;
}

void
cmd_each_return(struct cmd_each *e)
{
	struct cmd_range rest = e->range;
	struct rk_error ignored;
	enum rk_code rc = RK_OK;

	if (e->range.from == 0)
		return;
	rest.from = e->rest;
	rest.worker = 0;
	do {
		if (!e->is_known)
			rc = cmd_place_get(e->hold.lease.client, &e->group,
					   &ignored);
		if (rc != RK_OK || !drop_own(e))
			break;
		if (e->rest > 0)
			(void)cmd_place_add(&e->group, rest);
	} while (!put(e, &rc, &ignored) && rc == RK_OK);
	e->range.from = 0;
}
