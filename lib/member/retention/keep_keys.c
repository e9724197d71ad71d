/* keep_keys.c - copy the newest entries of keys before the log forgets them. */

#include "member/retention/keep_keys.h"

#include "base/error.h"
#include "member/cluster/members.h"
#include "member/history/cursor.h"
#include "member/history/key_table.h"
#include "member/leader/service.h"
#include "member/retention/forget_parts.h"
#include "member/retention/lost_keys.h"

/* How many rows to scan in one step. */
#define STEP_ROWS 4096

/* The most copies in flight, and their bytes: they must leave room for clients'
 * writes. */
#define COPIES_MOST  1000
#define COPIES_BYTES (4U << 20)

rk_index
keep_keys_until(const struct node *n)
{
	const struct keeping *k = &n->forgetting->keeping;

	return k->rebuilds == n->table.rebuilds ? k->first : 0;
}

bool
keep_keys_is_worth_it(const struct node *n, rk_index first)
{
	rk_index from = history_first(machine_history(n->machine));
	const struct keys *keys = key_table(n);
	struct key_entry entry;
	struct slice key;
	uint64_t live = 0;
	size_t i;

	if (n->addresses.version < VERSION_KEYS)
		return true;
	for (i = 0; keys != nullptr && i < keys_rows(keys); i++)
		live += keys_row(keys, i, &key, &entry) && entry.at < first;
	return keys != nullptr && live <= (first - from) / 2;
}

/* Append a copy of an entry whose key has no write in flight. */
static void
copy(struct node *n, const struct line *line, struct slice key,
     const struct key_entry *entry, bool uses_reserve)
{
	struct bytes data = {};

	line_decode_data(line, &data);
	service_append(n, &(struct own_entry){.key = key,
					      .data = {data.data, data.len},
					      .type = line->type,
					      .by = line->by,
					      .was = entry->index,
					      .time_ms = line->time_ms,
					      .ttl_ms = entry->ttl_ms,
					      .is_copy = true,
					      .uses_reserve = uses_reserve});
	bytes_close(&data);
	forgetting_count_copy(n->forgetting, line->len);
}

/* Count a copy of `line` against what full disks have left. If there is no room
 * for it, say how much can be forgotten without copies. */
static enum rk_code
charge_copy(struct node *n, const struct keys *keys, const struct line *line,
	    const char *why, struct rk_error *err)
{
	rk_index oldest = line->index;
	struct key_entry entry;
	struct slice key;
	size_t i;

	if (forgetting_use_reserve(n, line->len))
		return RK_OK;
	for (i = 0; i < keys_rows(keys); i++)
		if (keys_row(keys, i, &key, &entry) && entry.at < oldest)
			oldest = entry.at;
	error_set(err, RK_REJECTED,
		  "%s: no room to copy the newest entries of keys, which stay",
		  why);
	return error_hint(err,
			  "first forget only those before entry %" PRIu64
			  ", or free some space there",
			  oldest);
}

/* Scan the next rows, and copy entries before k->first. */
static enum rk_code
copy_some(struct node *n, const struct keys *keys, bool is_requested,
	  bool *may_come, struct rk_error *err)
{
	struct keeping *k = &n->forgetting->keeping;
	const struct portion portion = budget_portion(&n->budget);
	struct line_cursor cursor = {};
	enum rk_code rc = RK_OK;
	struct key_entry entry;
	const uint8_t *text;
	struct slice key;
	struct line line;
	size_t bytes, rows, copies = service_count_copies(n, &bytes);
	char why[256];
	bool is_short = space_refuses(n, why);

	if (!is_short)
		n->forgetting->reserve_bytes = 0;
	for (rows = 0; !rc && k->row < keys_rows(keys) &&
		       copies < COPIES_MOST && bytes < COPIES_BYTES;
	     rows++, k->row++) {
		if (rows % STEP_ROWS == STEP_ROWS - 1 &&
		    budget_portion_is_over(portion))
			break;
		if (!keys_row(keys, k->row, &key, &entry) ||
		    entry.at >= k->first)
			continue;
		if (service_is_writing(n, key)) {
			k->is_found = true;
			continue; /* It gets a newer entry. */
		}
		if (lost_keys_gives_up(n, entry.at))
			continue;
		k->is_found = true;
		rc = cursor_read(&cursor, n, entry.at, true, &line, &text, err);
		if (!rc && is_short && is_requested) {
			rc = charge_copy(n, keys, &line, why, err);
			*may_come = !rc || copies > 0;
		}
		if (!rc)
			copy(n, &line, key, &entry, is_short && is_requested);
		copies++;
		bytes += line.len;
	}
	cursor_close(&cursor);
	return rc;
}

enum rk_code
keep_keys(struct node *n, struct change *c, rk_index first,
	  struct rk_error *err)
{
	struct keeping *k = &n->forgetting->keeping;
	const struct keys *keys =
		n->forgetting->is_forced ? key_table_with_gap(n) : key_table(n);

	if (n->addresses.version < VERSION_KEYS)
		return RK_OK;
	if (keep_keys_until(n) != first)
		*k = (struct keeping){.first = first,
				      .rebuilds = n->table.rebuilds};
	if (keys != nullptr && service_is_up_to_date(n) &&
	    copy_some(n, keys, c->request != nullptr, &c->needs_time, err)) {
		if (!c->needs_time)
			*k = (struct keeping){};
		return err->code;
	}
	if (keys != nullptr && k->row == keys_rows(keys)) {
		if (!k->is_found) {
			*k = (struct keeping){};
			return RK_OK;
		}
		k->row = 0;
		k->is_found = false;
	}
	error_set(err, RK_REJECTED,
		  "still copying the newest entries of keys, which stay");
	return forget_defer(c, err);
}

/* The copies come before the configuration that forgets their originals. A
 * snapshot may end before both, and yet begin where a newer one does. */
void
keep_keys_tick(struct node *n)
{
	struct snapshot_meta applied;

	if (n->table.lacks_before == 0 || n->apply.is_paused)
		return;
	core_snapshot_meta(n->core, &applied);
	if (members_at(n, applied.configuration.index)->kept.index >=
	    n->table.lacks_before)
		n->table.lacks_before = 0;
}
