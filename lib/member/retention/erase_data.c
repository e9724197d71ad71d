/* erase_data.c - plan the erasure of the data of single entries. */

#include "member/retention/erase_data.h"

#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/history/tally.h"
#include "entry/key.h"
#include "entry/line.h"
#include "member/feed/feed.h"
#include "member/retention/forget.h"
#include "member/services/derived.h"
#include "member/services/signing.h"

/* The leader describes the data to erase in a configuration entry, and each
 * member erases them when it applies that: see snapshots/erase.h. */

/* The entry that describes an erasure also has the members. */
#define RECORD_BYTES (LIMIT_JSON_BYTES - (64U << 10))

/* An unfinished plan holds back other erasures until it has rested this long.
 */
#define PAUSE_MS 3000

/* What is known so far about the erasure of the entries `named`. */
struct erase_plan {
	rk_index named[LIMIT_ERASE_INDEXES];
	size_t count;
	uint64_t version; /* Of the tally, which changes with each erasure. */
	uint64_t step_ms; /* When it was used last. */
	bool is_working;  /* Its time ran out in the last step. */
	struct derived_search search;
	/* The first `described` entries that were found are in `list` if they
	 * have data. Valid only while `found_count` are found. */
	size_t described, found_count;
	struct erased_list list;
	struct bytes hashes; /* For signing_record_erasure(). */
};

void
erase_spec_free(void *spec)
{
	struct erase_spec *w = spec;

	mem_free(w->indexes);
	bytes_close(&w->answer);
	mem_free(w);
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
	struct bytes text = {};
	struct erased e;
	uint64_t offset;
	rk_index end;
	enum rk_code rc;
	struct line line;

	if (index < history_first(h) || erased_find(list, index) != nullptr)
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

/* Describe more of the entries that were found, for a portion of the budget,
 * and until the list has more than `most`. */
static enum rk_code
describe_some(struct node *n, struct change *c, struct erase_plan *p,
	      size_t most, struct rk_error *err)
{
	const struct portion portion = budget_portion(&n->budget);
	const struct derived_set *found = &p->search.found;
	bool is_over = false;

	if (p->found_count != found->count)
		p->described = p->hashes.len = 0;
	p->found_count = found->count;
	for (; p->described < found->count && p->list.count <= most;
	     p->described++) {
		if (is_over) {
			c->needs_time = true;
			error_set(err, RK_REJECTED,
				  "still reading the entries");
			return error_hint(err, "try again soon");
		}
		if (describe(machine_history(n->machine),
			     found->items[p->described].index, &p->list, err))
			return err->code;
		is_over = budget_portion_is_over(portion);
	}
	return RK_OK;
}

/* How many of the named entries have or have left any data. */
static size_t
count_with_data(const struct erase_plan *p)
{
	const struct derived_set *found = &p->search.found;
	bool has_data[LIMIT_ERASE_INDEXES] = {false};
	const struct derived *d;
	size_t count = 0;

	for (d = found->items; d < found->items + found->count; d++) {
		if (erased_find(&p->list, d->index) == nullptr)
			continue;
		count += !has_data[d->root];
		has_data[d->root] = true;
	}
	return count;
}

/* Write the entries of `set` that were not named as a field. Unless `list` is
 * null, only those that it has. */
static void
put_derived(struct bytes *out, const char *name, const struct derived_set *set,
	    const struct erased_list *list)
{
	const char *comma = "";
	size_t i;

	bytes_printf(out, ",\"%s\":[", name);
	for (i = 0; i < set->count; i++) {
		if (set->items[i].is_named ||
		    (list != nullptr &&
		     erased_find(list, set->items[i].index) == nullptr))
			continue;
		bytes_printf(out, "%s%" PRIu64, comma, set->items[i].index);
		comma = ",";
	}
	bytes_append_char(out, ']');
}

void
erase_data_close(struct node *n)
{
	struct erase_plan *p = n->erase_plan;

	if (p == nullptr)
		return;
	derived_close(&p->search);
	erased_close(&p->list);
	bytes_close(&p->hashes);
	mem_free(p);
	n->erase_plan = nullptr;
}

static bool
is_plan_of(const struct erase_plan *p, const struct erase_spec *w)
{
	return p->count == w->count &&
	       memcmp(p->named, w->indexes, w->count * sizeof *w->indexes) == 0;
}

/* Continue the plan for `w`, or begin one. */
static struct erase_plan *
resume(struct node *n, const struct erase_spec *w)
{
	struct history *h = machine_history(n->machine);
	struct erase_plan *p = n->erase_plan;
	size_t forgotten = 0;

	if (p == nullptr || p->version != history_tally(h)->version ||
	    n->now_ms >= p->step_ms + FORGET_REPEAT_MS || !is_plan_of(p, w)) {
		erase_data_close(n);
		p = n->erase_plan = mem_alloc(1, sizeof *p);
		memcpy(p->named, w->indexes, w->count * sizeof *w->indexes);
		p->count = w->count;
		p->version = history_tally(h)->version;
	}
	p->step_ms = n->now_ms;
	while (forgotten < p->list.count &&
	       p->list.items[forgotten].index < history_first(h))
		forgotten++;
	if (forgotten > 0) {
		erased_drop_first(&p->list, forgotten);
		p->hashes.len = 0;
	}
	return p;
}

/* How many erased entries are not forgotten. */
static size_t
count_erased(const struct node *n)
{
	rk_index first = history_first(machine_history(n->machine));
	const struct erased_list *done = &n->erasures.done;
	size_t count = 0, i;

	for (i = 0; i < done->count; i++)
		count += done->items[i].index >= first;
	return count;
}

/* Describe the named entries, and those that were derived from them. */
static enum rk_code
collect(struct node *n, struct change *c, struct erase_plan *p,
	struct rk_error *err)
{
	const size_t erased = count_erased(n);
	const size_t room = erased < LIMIT_ERASED ? LIMIT_ERASED - erased : 0;

	c->needs_time =
		derived_find(n, p->named, p->count, &p->search, err) != RK_OK;
	if (c->needs_time || describe_some(n, c, p, room, err))
		return err->code;
	if (erased + p->list.count <= LIMIT_ERASED)
		return RK_OK;
	return error_set(err, RK_REJECTED,
			 "%zu entries are erased already; at most %d can be, "
			 "until older ones are forgotten",
			 erased, LIMIT_ERASED);
}

/* Do the next steps of the plan. Once it is complete, put it into `c`. */
static enum rk_code
advance(struct node *n, struct change *c, struct erase_plan *p,
	struct rk_error *err)
{
	struct erase_spec *w = c->detail;
	size_t i;

	if (collect(n, c, p, err))
		return err->code;
	c->erased.len = w->answer.len = 0;
	w->found = count_with_data(p);
	w->bytes = 0;
	for (i = 0; i < p->list.count; i++)
		w->bytes += p->list.items[i].len;
	put_derived(&w->answer, "derived", &p->search.found, &p->list);
	put_derived(&w->answer, "remaining", &p->search.unproven, nullptr);
	/* raft-forget of the last release refuses a leader without this. */
	bytes_printf(&w->answer, ",\"version\":%d", VERSION_ERASES);
	if (w->found == 0)
		return RK_OK;
	erased_encode(&p->list, &c->erased);
	c->needs_time = signing_record_erasure(n, &p->list, &p->hashes,
					       &c->erased, err) != RK_OK;
	if (c->needs_time)
		return err->code;
	if (c->erased.len > RECORD_BYTES)
		return error_set(err, RK_REJECTED,
				 "with their copies these are %zu entries; "
				 "erase fewer at a time",
				 p->list.count);
	return RK_OK;
}

enum rk_code
erase_data_plan(struct node *n, struct change *c, struct rk_error *err)
{
	const struct portion portion = budget_portion(&n->budget);
	struct erase_plan *p = n->erase_plan;
	enum rk_code rc;

	if (states_exist(n)) {
		error_set(err, RK_REJECTED,
			  "the machine has applied the data, and would differ "
			  "from one that starts without them");
		return error_hint(err, "see raftkit-machine(7)");
	}
	/* Two long plans would replace each other for ever. */
	if (p != nullptr && p->is_working &&
	    n->now_ms < p->step_ms + PAUSE_MS && !is_plan_of(p, c->detail)) {
		c->needs_time = true;
		error_set(err, RK_REJECTED, "another erasure is being planned");
		return error_hint(err, "try again soon");
	}
	p = resume(n, c->detail);
	rc = advance(n, c, p, err);
	p->is_working = rc && c->needs_time && budget_portion_is_over(portion);
	return rc;
}
