/* erase_data.c - plan the erasure of the data of single entries. */

#include "api/erase_data.h"

#include "api/derived.h"
#include "api/forget.h"
#include "api/signing.h"
#include "base/error.h"
#include "base/key.h"
#include "base/line.h"
#include "base/mem.h"
#include "feed/feed.h"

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

/* Describe the entries of `found` in `list`, and count the named ones that have
 * or have left any data. */
static enum rk_code
describe_all(struct history *h, const struct derived_set *found,
	     struct erase_spec *w, struct erased_list *list,
	     struct rk_error *err)
{
	bool has_data[INDEXES_MOST] = {false};
	const struct derived *d;
	size_t before;

	for (d = found->items; d < found->items + found->count; d++) {
		before = list->count;
		if (describe(h, d->index, list, err))
			return err->code;
		if (list->count == before)
			continue;
		w->found += !has_data[d->root];
		has_data[d->root] = true;
	}
	return RK_OK;
}

/* Write the entries of `set` that were not named as a field. Unless `list` is
 * NULL, only those that it has. */
static void
put_derived(struct bytes *out, const char *name, const struct derived_set *set,
	    const struct erased_list *list)
{
	const char *comma = "";
	size_t i;

	bytes_printf(out, ",\"%s\":[", name);
	for (i = 0; i < set->count; i++) {
		if (set->items[i].is_named ||
		    (list != NULL &&
		     erased_find(list, set->items[i].index) == NULL))
			continue;
		bytes_printf(out, "%s%" PRIu64, comma, set->items[i].index);
		comma = ",";
	}
	bytes_append_char(out, ']');
}

/* Describe the named entries, and those that were derived from them. */
static enum rk_code
collect(struct node *n, struct change *c, struct erased_list *list,
	struct rk_error *err)
{
	struct derived_set found = {.count = 0}, unproven = {.count = 0};
	struct erase_spec *w = &c->erase;
	enum rk_code rc =
		derived_find(n, w->indexes, w->count, &found, &unproven, err);

	c->needs_time = rc != RK_OK;
	if (!rc)
		rc = describe_all(machine_history(n->machine), &found, w, list,
				  err);
	put_derived(&w->answer, "derived", &found, list);
	put_derived(&w->answer, "remaining", &unproven, NULL);
	derived_close(&found);
	derived_close(&unproven);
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
	enum rk_code rc;

	if (states_exist(n)) {
		error_set(err, RK_REJECTED,
			  "the machine has applied the data, and would differ "
			  "from one that starts without them");
		return error_hint(err, "see raftkit-machine(7)");
	}
	w->list.len = w->answer.len = 0;
	w->found = 0;
	w->bytes = 0;
	rc = collect(n, c, &list, err);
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
