/* erase_data.c - plan the erasure of the data of single entries. */

#include "api/erase_data.h"

#include "api/append.h"
#include "api/forget.h"
#include "api/signing.h"
#include "base/error.h"
#include "base/key.h"
#include "base/line.h"
#include "base/mem.h"
#include "feed/feed.h"

/* ---- where copies of entries are ---- */

/* The newest entry of a key is copied before it is forgotten (keep_keys.h).
 * Erasing its data must include the copies, also those that a newer entry has
 * replaced. That is rare, so they are searched for only then, and
 * remembered. */

/* Bytes to read from the history at a time, and in one pass: the member has
 * other work as well. */
#define COPIES_PIECE_BYTES (256U << 10)
#define COPIES_PASS_BYTES  (4U << 20)

static enum rk_code
note_all(struct copies *c, const struct bytes *piece, struct rk_error *err)
{
	struct line line = {0};
	size_t at;

	for (at = 0; at < piece->len; at += line.len) {
		if (!line_scan_next(piece->data + at, piece->len - at, true,
				    &line))
			return error_set(err, RK_CORRUPT,
					 "history: no entry after index "
					 "%" PRIu64,
					 c->upto);
		c->upto = line.index;
		if (line.was == 0)
			continue;
		c->items = mem_grow(c->items, &c->cap, c->count + 1,
				    sizeof *c->items);
		c->items[c->count++] = (struct copy){line.was, line.index};
	}
	return RK_OK;
}

/* Drop copies that were forgotten; `first` is the first entry that was not. */
static void
drop_old(struct copies *c, rk_index first)
{
	size_t count = c->count, i;

	c->count = 0;
	for (i = 0; i < count; i++) {
		if (c->items[i].at >= first)
			c->items[c->count++] = c->items[i];
	}
}

/* Find all copies in the history, some in each pass. RK_REJECTED: not done yet;
 * call it again in the next one. */
static enum rk_code
copies_find(struct node *n, struct rk_error *err)
{
	struct history *h = machine_history(n->machine);
	rk_index applied = machine_applied(n->machine), end;
	struct copies *c = &n->copies;
	struct bytes piece = {0};
	enum rk_code rc = RK_OK;
	size_t scanned = 0;

	if (n->addresses.version < VERSION_KEYS)
		return RK_OK;
	drop_old(c, history_first(h));
	if (c->upto + 1 < history_first(h))
		c->upto = history_first(h) - 1;
	while (!rc && c->upto < applied && scanned < COPIES_PASS_BYTES) {
		piece.len = 0;
		rc = history_read(h, c->upto + 1, applied + 1,
				  COPIES_PIECE_BYTES, &piece, &end, err);
		if (!rc)
			rc = note_all(c, &piece, err);
		scanned += piece.len;
	}
	bytes_close(&piece);
	if (rc || c->upto == applied)
		return rc;
	error_set(err, RK_REJECTED, "still looking for copies of the entries");
	return error_hint(err, "try again soon");
}

/* ---- describing the entries ---- */

/* The leader describes them in a configuration entry, and each member erases
 * them when it applies that: see snapshots/erase.h. */

/* More need several requests: each is one entry of the log. */
#define INDEXES_MOST 1000

/* That entry also has the members. */
#define RECORD_BYTES (LIMIT_JSON_BYTES - (64U << 10))

enum rk_code
erase_data_parse(const json_t *array, struct erase_spec *w,
		 struct rk_error *err)
{
	size_t count = json_array_size(array), i;

	if (count == 0 || count > INDEXES_MOST)
		return error_set(err, RK_USAGE,
				 "erase: from 1 to %d indexes, not %zu",
				 INDEXES_MOST, count);
	w->indexes = mem_alloc(count, sizeof *w->indexes);
	for (i = 0; i < count; i++) {
		const json_t *value = json_array_get(array, i);

		if (!json_is_integer(value) || json_integer_value(value) < 1 ||
		    json_integer_value(value) > (json_int_t)LIMIT_NUMBER)
			return error_set(err, RK_USAGE,
					 "erase: value %zu is not an index",
					 i + 1);
		w->indexes[w->count++] = (rk_index)json_integer_value(value);
	}
	return RK_OK;
}

/* Refuse to erase an entry with a key that only members write. */
static enum rk_code
check_erasable(const struct bytes *text, struct rk_error *err)
{
	char key[LIMIT_KEY_BYTES + 1];
	struct line line;

	if (!line_scan(text->data, text->len, true, &line) ||
	    line.key.len == 0 || !key_is_of_members(key, line_key(&line, key)))
		return RK_OK;
	return error_set(err, RK_REJECTED,
			 "entry %" PRIu64
			 " is not a client's: only members write %s",
			 line.index, key);
}

/* Describe the entry `index`, unless it is forgotten, or erased already. */
static enum rk_code
describe(struct history *h, rk_index index, struct erased_list *list,
	 struct rk_error *err)
{
	struct bytes text = {0};
	struct erased e;
	uint64_t offset;
	rk_index end;
	enum rk_code rc;
	struct line line;

	if (index < history_first(h) || erased_find(list, index) != NULL)
		return RK_OK;
	if (index > history_last(h))
		return error_set(err, RK_ABSENT,
				 "there is no entry %" PRIu64
				 "; the last one is %" PRIu64,
				 index, history_last(h));
	rc = history_read(h, index, index + 1, 1, &text, &end, err);
	if (!rc)
		rc = check_erasable(&text, err);
	if (!rc)
		rc = history_offset(h, index, &offset, err);
	if (!rc &&
	    erased_describe((struct slice){text.data, text.len}, offset, &e))
		erased_add(list, &e);
	else if (!rc && line_scan(text.data, text.len, true, &line) &&
		 line.type != RK_ENTRY_DATA && line.type != RK_ENTRY_GONE &&
		 line.type != RK_ENTRY_DELETE)
		rc = error_set(err, RK_REJECTED,
			       "entry %" PRIu64
			       " is not a client's, but of the "
			       "type %s",
			       index, rk_entry_type_name(line.type));
	bytes_close(&text);
	return rc;
}

/* The same for the entry and all its copies. */
static enum rk_code
describe_all(const struct node *n, rk_index index, struct erased_list *list,
	     struct rk_error *err)
{
	struct history *h = machine_history(n->machine);
	enum rk_code rc = describe(h, index, list, err);
	size_t i;

	for (i = 0; i < n->copies.count && !rc; i++) {
		if (n->copies.items[i].was == index)
			rc = describe(h, n->copies.items[i].at, list, err);
	}
	return rc;
}

/* How many erased entries are not forgotten. */
static size_t
count_erased(const struct node *n)
{
	rk_index first = history_first(machine_history(n->machine));
	const struct erased_list *done = &n->erasing.done;
	size_t count = 0, i;

	for (i = 0; i < done->count; i++)
		count += done->items[i].index >= first;
	return count;
}

enum rk_code
erase_data_plan(struct node *n, struct change *c, struct rk_error *err)
{
	struct erase_spec *w = &c->erase;
	struct erased_list list = {.count = 0};
	size_t erased = count_erased(n), i;
	enum rk_code rc = RK_OK;
	size_t before, copied;

	if (states_exist(n)) {
		error_set(err, RK_REJECTED,
			  "the machine has applied the data, and would differ "
			  "from one that starts without them");
		return error_hint(err, "see raftkit-machine(7)");
	}
	w->list.len = 0;
	w->found = 0;
	w->bytes = 0;
	if (append_copies(n, &copied) != 0)
		rc = error_set(err, RK_REJECTED, "entries are being copied");
	else
		rc = copies_find(n, err);
	if (rc) {
		c->needs_time = true;
		return rc;
	}
	c->needs_time = false;
	for (i = 0; i < w->count && !rc; i++) {
		before = list.count;
		rc = describe_all(n, w->indexes[i], &list, err);
		w->found += list.count > before;
	}
	if (!rc && erased + list.count > LIMIT_ERASED)
		rc = error_set(err, RK_REJECTED,
			       "%zu entries are erased already; at most %d can "
			       "be, until older ones are forgotten",
			       erased, LIMIT_ERASED);
	for (i = 0; i < list.count; i++)
		w->bytes += list.items[i].len;
	if (!rc && list.count != 0) {
		erased_encode(&list, &w->list);
		rc = signing_record_erasure(n, &list, &w->list, err);
		c->needs_time = rc != RK_OK;
	}
	if (!rc && w->list.len > RECORD_BYTES)
		rc = error_set(err, RK_REJECTED,
			       "with their copies these are %zu entries; erase "
			       "fewer at a time",
			       list.count);
	erased_close(&list);
	return rc || w->found == 0 ? rc : forget_check_versions(n, c, err);
}
