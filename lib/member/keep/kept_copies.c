/* kept_copies.c - find the copies of forgotten entries, in steps. */

#include "member/keep/kept_copies.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/history/search.h"
#include "entry/older_copy.h"
#include "member/history/key_table.h"

/* Bytes to read from the history at a time. */
#define PIECE_BYTES (64U << 10)

/* To sort a longer list would hold up the member. */
#define SORT_MOST (1U << 16)

/* A reader of at most so many entries holds on to so many bytes of their lines.
 */
#define HELD_ENTRIES 10000
#define HELD_BYTES   (4U << 20)

void
kept_copies_close(struct kept_copies *k)
{
	key_list_close(&k->list);
	bytes_close(&k->held.text);
	mem_free(k->held.items);
	*k = (struct kept_copies){};
}

size_t
kept_copies_bytes(const struct kept_copies *k)
{
	return k->list.cap * sizeof *k->list.entries + k->held.text.cap +
	       k->held.cap * sizeof *k->held.items;
}

bool
kept_copies_are_found(const struct kept_copies *k, rk_index first)
{
	return k->first == first && k->next >= k->end;
}

/* The key of the copies keeps an entry for ever, once there was one. */
static bool
may_have_copies(const struct node *n)
{
	const struct keys *keys = key_table(n);
	struct key_entry newest;

	return keys == nullptr ||
	       keys_find(keys, slice_of(RK_KEPT_KEY), &newest);
}

/* All copies precede the entry that has moved the beginning to `first`. */
static void
extend(struct kept_copies *k, const struct node *n, rk_index first)
{
	k->first = first;
	k->end = machine_applied(n->machine) + 1;
	if (k->next < first)
		k->next = first;
	if (!may_have_copies(n))
		k->next = k->end;
}

/* The newest original that is still looked for. */
static rk_index
last_wanted(const struct kept_copies *k, const struct kept_wish *wish)
{
	return k->ceiling != 0 && k->ceiling < wish->copies.to
		       ? k->ceiling
		       : wish->copies.to;
}

/* Lower the ceiling once the list has `most` entries, and again whenever it has
 * twice as many. All copies of one entry stay, as any of them may be cut off.
 */
static void
bound_list(struct kept_copies *k, uint64_t most)
{
	struct key_list oldest = {};
	struct key_entry copy;

	if (k->ceiling == 0 && k->list.count >= most)
		k->ceiling = k->highest;
	if (k->list.count / 2 < most || k->list.count > SORT_MOST)
		return;
	while (key_list_pop(&k->list, &copy) &&
	       (oldest.count < most || copy.index == k->ceiling)) {
		key_list_offer(&oldest, copy, SIZE_MAX);
		k->ceiling = copy.index;
	}
	key_list_close(&k->list);
	k->list = oldest;
}

static void
hold(struct kept_lines *held, const uint8_t *text, const struct line *line)
{
	if (held->text.len + line->len > HELD_BYTES)
		return;
	held->items = mem_grow(held->items, &held->cap, held->count + 1,
			       sizeof *held->items);
	held->items[held->count++] =
		(struct kept_line){line->index, held->text.len};
	bytes_append(&held->text, text, line->len);
}

static void
note_line(struct kept_copies *k, const struct kept_wish *wish,
	  const uint8_t *text, const struct line *line, struct bytes *data)
{
	struct line original;

	if (line->type == RK_ENTRY_GONE && line->was == wish->copies.to &&
	    older_copy_has_key(line))
		k->erased = line->was;
	if (line->was < wish->copies.from || line->was > last_wanted(k, wish) ||
	    line->type != RK_ENTRY_DATA || !older_copy_has_key(line))
		return;
	data->len = 0;
	line_decode_data(line, data);
	if (!older_copy_decode(line, (struct slice){data->data, data->len},
			       &original) ||
	    !wish->wants(wish->copies.user, &original))
		return;
	key_list_offer(
		&k->list,
		(struct key_entry){.index = original.index, .at = line->index},
		SIZE_MAX);
	if (wish->most <= HELD_ENTRIES)
		hold(&k->held, text, line);
	if (original.index > k->highest)
		k->highest = original.index;
	bound_list(k, wish->most);
}

static enum rk_code
search_piece(struct kept_copies *k, struct history *h, rk_index stop,
	     const struct kept_wish *wish, size_t *bytes, struct rk_error *err)
{
	struct bytes piece = {}, data = {};
	struct line line = {};
	rk_index end;
	size_t at;
	enum rk_code rc =
		history_read(h, k->next, stop, PIECE_BYTES, &piece, &end, err);

	for (at = 0; !rc && at < piece.len; at += line.len) {
		if (!line_scan_next(piece.data + at, piece.len - at, true,
				    &line)) {
			rc = error_set(err, RK_CORRUPT,
				       "history: no entries from index %" PRIu64
				       " on",
				       k->next);
			break;
		}
		note_line(k, wish, piece.data + at, &line, &data);
		k->next = line.index + 1;
	}
	*bytes += piece.len;
	bytes_close(&piece);
	bytes_close(&data);
	return rc;
}

enum rk_code
kept_copies_search(struct kept_copies *k, struct node *n, rk_index first,
		   const struct kept_wish *wish, size_t *bytes,
		   struct rk_error *err)
{
	struct history *h = machine_history(n->machine);
	struct wanted_copies wanted = wish->copies;
	struct search search = {.keys = wish->keys, .copies = &wanted};
	rk_index from;

	if (n->table.lacks_before != 0 && n->settings.keep_rules.count != 0)
		return error_set(err, RK_NO_LEADER,
				 "this member has not applied all entries yet");
	if (k->first != first)
		extend(k, n, first);
	if (k->next >= k->end)
		return RK_OK;
	if (k->held.version != history_tally(h)->version) {
		k->held.version = history_tally(h)->version;
		k->held.text.len = k->held.count = 0;
	}
	wanted.to = last_wanted(k, wish);
	from = k->next;
	search.to = k->end;
	k->next = search_skip(&search, h, from);
	*bytes += search.bytes;
	return k->next != from
		       ? RK_OK
		       : search_piece(k, h, search.stop, wish, bytes, err);
}

bool
kept_copies_peek(struct kept_copies *k, rk_index from, struct key_entry *copy)
{
	while (k->list.count != 0) {
		*copy = k->list.entries[0];
		if (copy->index >= from && copy->at >= k->first)
			return copy->index < k->first;
		key_list_pop(&k->list, copy);
	}
	return false;
}

static int
compare_with_line(const void *at, const void *line)
{
	const rk_index a = *(const rk_index *)at;
	const rk_index b = ((const struct kept_line *)line)->at;

	return (a > b) - (a < b);
}

bool
kept_copies_line(const struct kept_copies *k, const struct node *n, rk_index at,
		 struct line *line)
{
	const struct kept_lines *const held = &k->held;
	const struct kept_line *found;

	if (held->count == 0 ||
	    held->version !=
		    history_tally(machine_history(n->machine))->version)
		return false;
	found = bsearch(&at, held->items, held->count, sizeof *found,
			compare_with_line);
	return found != nullptr &&
	       line_scan(held->text.data + found->offset,
			 held->text.len - found->offset, true, line);
}
