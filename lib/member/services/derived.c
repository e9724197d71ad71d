/* derived.c - the entries that raftkit has made from other entries. */

#include "member/services/derived.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "entry/later.h"
#include "entry/older_copy.h"
#include "member/history/cursor.h"
#include "member/history/key_table.h"
#include "member/leader/service.h"
#include "member/queue/group_list.h"
#include "member/snapshots/erase.h"

/* Entries that may be derived from others, as far as they were searched for. */
struct copies {
	struct copy {
		rk_index at;
		rk_index was; /* It is a copy or a repeat of this one; or 0. */
		rk_index source; /* Its job, or its delayed entry; or 0. */
	} *items;
	size_t count;
	size_t cap;
	rk_index upto;
};

/* Bytes to read from the history in one step. */
#define PIECE_BYTES (256U << 10)

/* How many copies one step follows, if it has to read none. */
#define STEP_COPIES 4096

/* ---- sets ---- */

void
derived_close(struct derived_search *s)
{
	mem_free(s->found.items);
	mem_free(s->unproven.items);
	mem_free(s->jobs.items);
	*s = (struct derived_search){};
}

/* The number of items before `index`. */
static size_t
seek(const struct derived_set *set, rk_index index)
{
	size_t low = 0, high = set->count, middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (set->items[middle].index < index)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static const struct derived *
find(const struct derived_set *set, rk_index index)
{
	size_t i = seek(set, index);

	return i < set->count && set->items[i].index == index ? &set->items[i]
							      : nullptr;
}

static void
add(struct derived_set *set, struct derived item)
{
	size_t i = seek(set, item.index);

	if (find(set, item.index) != nullptr)
		return;
	set->items =
		mem_grow(set->items, &set->cap, set->count + 1, sizeof item);
	memmove(set->items + i + 1, set->items + i,
		(set->count++ - i) * sizeof item);
	set->items[i] = item;
}

/* ---- what a line says about its source ---- */

/* An entry that view_read() has read, and its source. Initialize with zeros. */
struct view {
	struct line_cursor cursor;
	bool has_read; /* Set by view_read(). */
	/* The client's entry: the line, or the one of which that is a copy.
	 * Only its fields before the data are used. */
	struct line entry;
	struct bytes decoded;
	char key[LIMIT_KEY_BYTES + 1];
	rk_index source; /* Its job, or its delayed entry; or 0. */
	bool is_delivery;
	struct group_key job; /* If it has a source, and is no delivery. */
	struct slice data;    /* If it has a source, and is no delivery. */
};

static void
view_close(struct view *v)
{
	cursor_close(&v->cursor);
	bytes_close(&v->decoded);
}

static void
view_take(struct view *v, const struct line *line)
{
	bool is_copy = older_copy_has_key(line);
	struct slice key = {(uint8_t *)v->key, 0};
	struct later later;

	v->source = v->decoded.len = 0;
	v->entry = *line;
	if (line->type != RK_ENTRY_DATA && line->type != RK_ENTRY_GONE)
		return;
	if (is_copy) {
		line_decode_data(line, &v->decoded);
		v->data = (struct slice){v->decoded.data, v->decoded.len};
		if (!older_copy_decode(line, v->data, &v->entry) ||
		    v->entry.type != RK_ENTRY_DATA)
			return;
		v->data.data += v->entry.len;
		v->data.len -= v->entry.len;
	}
	if (v->entry.key.len != 0)
		key.len = line_key(&v->entry, v->key);
	v->is_delivery = later_is_delivery(&v->entry, key, &later);
	if (v->is_delivery) {
		v->source = later.index;
	} else if (group_key_parse_derived(key.data, key.len, &v->job)) {
		v->source = v->job.job;
		if (!is_copy) {
			line_decode_data(line, &v->decoded);
			v->data =
				(struct slice){v->decoded.data, v->decoded.len};
		}
	}
}

static enum rk_code
view_read(struct view *v, struct node *n, rk_index at, struct rk_error *err)
{
	const uint8_t *ignored;
	struct line line;

	if (cursor_read(&v->cursor, n, at, false, &line, &ignored, err))
		return err->code;
	v->has_read = true;
	view_take(v, &line);
	return RK_OK;
}

/* Whether the entry is a record without a message, or a run without output. A
 * message is the last line of a record, and has no newline. Output follows the
 * first line of a run. */
static bool
is_silent(const struct view *v)
{
	const struct slice text = v->data;

	if (v->is_delivery ||
	    (v->job.kind != GROUP_KEY_RECORD && v->job.kind != GROUP_KEY_RUN))
		return false;
	return text.len == 0 ||
	       (text.data[text.len - 1] == '\n' &&
		(v->job.kind == GROUP_KEY_RECORD ||
		 memchr(text.data, '\n', text.len - 1) == nullptr));
}

static bool
has_group(const struct keys *keys, const struct group_key *k)
{
	struct group ignored;

	return group_list_find(
		keys, (struct slice){(const uint8_t *)k->group, k->group_len},
		&ignored);
}

/* ---- searching the history ---- */

/* The index by which other entries refer to this one. */
static rk_index
origin_of(const struct copy *c)
{
	return c->was != 0 ? c->was : c->at;
}

static void
note(struct copies *c, struct view *v, const struct line *line)
{
	/* The history marks copies as repeats, too. */
	struct copy item = {.at = line->index, .was = line->repeat};

	view_take(v, line);
	if (v->source != 0 && v->source < origin_of(&item) && !is_silent(v))
		item.source = v->source;
	c->upto = line->index;
	if (item.was == 0 && item.source == 0)
		return;
	c->items = mem_grow(c->items, &c->cap, c->count + 1, sizeof item);
	c->items[c->count++] = item;
}

static enum rk_code
note_all(struct copies *c, const struct bytes *piece, struct rk_error *err)
{
	struct view v = {};
	struct line line = {};
	size_t at = 0;

	while (at < piece->len &&
	       line_scan_next(piece->data + at, piece->len - at, true, &line)) {
		note(c, &v, &line);
		at += line.len;
	}
	view_close(&v);
	if (at == piece->len)
		return RK_OK;
	return error_set(err, RK_CORRUPT,
			 "history: no entry after index %" PRIu64, c->upto);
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

static enum rk_code
postpone(struct rk_error *err)
{
	error_set(err, RK_REJECTED, "still looking for copies of the entries");
	return error_hint(err, "try again soon");
}

/* Search the history, a part in each pass. RK_REJECTED: not done yet. */
static enum rk_code
search(struct node *n, struct rk_error *err)
{
	struct history *h = machine_history(n->machine);
	rk_index applied = machine_applied(n->machine), end;
	struct copies *c = n->copies;
	struct bytes piece = {};
	enum rk_code rc = RK_OK;
	const struct portion portion = budget_portion(&n->budget);

	if (c->count > 0 && c->items[0].at < history_first(h))
		drop_old(c, history_first(h));
	if (c->upto + 1 < history_first(h))
		c->upto = history_first(h) - 1;
	while (!rc && c->upto < applied) {
		piece.len = 0;
		rc = history_read(h, c->upto + 1, applied + 1, PIECE_BYTES,
				  &piece, &end, err);
		if (!rc)
			rc = note_all(c, &piece, err);
		if (budget_portion_is_over(portion))
			break;
	}
	bytes_close(&piece);
	return rc || c->upto == applied ? rc : postpone(err);
}

/* ---- following the sources ---- */

struct walk {
	struct node *node;
	struct derived_set *found, *unproven, *jobs;
	struct view view;
};

/* Compare the data of `w->view` with those of the entry `source`. Neither
 * result is set if that has none. */
static enum rk_code
compare(const struct walk *w, rk_index source, bool *is_equal, bool *differs,
	struct rk_error *err)
{
	const struct slice *data = &w->view.data;
	struct line_cursor cursor = {};
	struct bytes other = {};
	const uint8_t *ignored;
	struct line line;
	enum rk_code rc;

	if (source < history_first(machine_history(w->node->machine)))
		return RK_OK;
	rc = cursor_read(&cursor, w->node, source, false, &line, &ignored, err);
	if (!rc && line.type == RK_ENTRY_DATA) {
		line_decode_data(&line, &other);
		*is_equal = other.len == data->len &&
			    (other.len == 0 ||
			     memcmp(other.data, data->data, other.len) == 0);
		*differs = !*is_equal;
	}
	bytes_close(&other);
	cursor_close(&cursor);
	return rc;
}

/* Add the entry `c`, which `w->view` shows, if it is derived from `source`. Any
 * client may write a key like builds/failed/7. It is a job only if it has the
 * same data; or, if there are none to compare, if its group exists. */
static enum rk_code
add_if_proven(struct walk *w, const struct copy *c, struct derived source,
	      struct rk_error *err)
{
	const struct view *v = &w->view;
	const struct keys *keys = key_table(w->node);
	bool is_proven = v->is_delivery || v->job.kind != GROUP_KEY_FAILED;
	bool has_data = v->entry.type == RK_ENTRY_DATA, differs = false;

	if (!is_proven && has_data &&
	    compare(w, source.index, &is_proven, &differs, err))
		return err->code;
	if (differs)
		return RK_OK;
	if (!is_proven && keys == nullptr)
		return error_set(err, RK_REJECTED,
				 "the leader is still reading its keys");
	if (is_proven || has_group(keys, &v->job))
		add(w->found,
		    (struct derived){origin_of(c), source.root, false});
	else if (has_data)
		add(w->unproven,
		    (struct derived){origin_of(c), source.root, false});
	return RK_OK;
}

/* Whether an entry of a job's key `kind` may have something of the named entry,
 * which has the job's data, or `is_run`. A record quotes the output of a run.
 */
static bool
may_quote(enum group_key_kind kind, bool is_later, bool is_run)
{
	return kind == GROUP_KEY_RECORD ||
	       (!is_run && (kind == GROUP_KEY_RUN || is_later));
}

/* The named entry `first` has the data or the output of a job, whose own entry
 * stays. Add the entries of that job in the same group that may quote it. */
static enum rk_code
add_successors(struct walk *w, const struct copy *first, struct derived named,
	       struct rk_error *err)
{
	const struct copies *all = w->node->copies;
	const struct group_key *k = &w->view.job;
	char group[LIMIT_KEY_BYTES + 1];
	const struct copy *c;
	bool is_run;
	size_t len;

	if (view_read(&w->view, w->node, first->at, err))
		return err->code;
	if (w->view.source == 0 || w->view.is_delivery ||
	    k->kind == GROUP_KEY_RECORD)
		return RK_OK;
	add(w->jobs, (struct derived){.index = first->source});
	is_run = k->kind == GROUP_KEY_RUN;
	len = k->group_len;
	memcpy(group, k->group, len);
	for (c = all->items; c < all->items + all->count; c++) {
		if (c->source != first->source)
			continue;
		if (view_read(&w->view, w->node, c->at, err))
			return err->code;
		if (w->view.source != 0 && !w->view.is_delivery &&
		    k->group_len == len && memcmp(k->group, group, len) == 0 &&
		    may_quote(k->kind, origin_of(c) > named.index, is_run) &&
		    add_if_proven(w, c, named, err))
			return err->code;
	}
	return RK_OK;
}

/* Add the entry `c` if its source or its original was found. */
static enum rk_code
follow(struct walk *w, const struct copy *c, struct rk_error *err)
{
	const struct derived *source = find(w->found, c->source);
	const struct derived *own = find(w->found, origin_of(c));

	if (own == nullptr && source != nullptr) {
		if (view_read(&w->view, w->node, c->at, err) ||
		    (w->view.source != 0 && add_if_proven(w, c, *source, err)))
			return err->code;
	} else if (own != nullptr && own->is_named && c->source != 0 &&
		   source == nullptr && add_successors(w, c, *own, err)) {
		return err->code;
	}
	own = find(w->found, origin_of(c));
	if (own != nullptr)
		add(w->found, (struct derived){c->at, own->root, false});
	return RK_OK;
}

/* The number of the copies up to the entry `index`. */
static size_t
count_upto(const struct copies *all, rk_index index)
{
	size_t low = 0, high = all->count, middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (all->items[middle].at <= index)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static void
begin_round(struct derived_search *s, const struct copies *all)
{
	s->followed = s->unproven.count = 0;
	s->upto = all->upto;
	s->needs_round = false;
}

/* A copy may lie behind what was derived from its original, so one round may
 * not find all. Nor does a round find the successors of a named entry that are
 * appended after it has passed that entry. */
static enum rk_code
follow_all(struct walk *w, struct derived_search *s, struct rk_error *err)
{
	const struct portion portion = budget_portion(&w->node->budget);
	const struct copies *all = w->node->copies;
	size_t i = count_upto(all, s->followed), before;
	bool is_over = false;
	const struct copy *c;
	enum rk_code rc;

	while (i < all->count || s->needs_round) {
		if (i == all->count) {
			begin_round(s, all);
			i = 0;
			continue;
		}
		if (is_over)
			return postpone(err);
		c = &all->items[i++];
		before = s->found.count;
		w->view.has_read = false;
		rc = follow(w, c, err);
		s->needs_round |= s->found.count > before ||
				  (c->at > s->upto &&
				   find(&s->jobs, c->source) != nullptr);
		if (rc)
			return rc;
		s->followed = c->at;
		is_over = (w->view.has_read || i % STEP_COPIES == 0) &&
			  budget_portion_is_over(portion);
	}
	return RK_OK;
}

/* ---- entries that are being written ---- */

/* The line from which a write of this key may have its data, other than the
 * job's own; 0: there is none. */
static rk_index
find_sibling(const struct keys *keys, const struct group_key *k)
{
	bool is_retry = k->kind == GROUP_KEY_RETRY;
	char key[2 * LIMIT_KEY_BYTES];
	struct key_entry entry;
	int len = snprintf(key, sizeof key, "%s%.*s%s%" PRIu64,
			   is_retry ? "" : KEY_RETRIES, (int)k->group_len,
			   k->group, is_retry ? KEY_FAILED : "/", k->job);

	return keys != nullptr && keys_find(keys,
					    (struct slice){(uint8_t *)key,
							   (size_t)len},
					    &entry)
		       ? entry.at
		       : 0;
}

static bool
is_from(const struct node *n, struct slice key, const void *set)
{
	const struct derived_set *found = set;
	struct group_key k;
	struct later later;

	if (later_parse(key, &later))
		return find(found, later.index) != nullptr;
	return group_key_parse_derived(key.data, key.len, &k) &&
	       (find(found, k.job) != nullptr ||
		find(found, find_sibling(key_table(n), &k)) != nullptr);
}

static bool
is_in_flight(const struct node *n, const struct derived_set *found)
{
	size_t bytes;

	return service_count_copies(n, &bytes) != 0 ||
	       service_is_writing_any(n, is_from, found);
}

enum rk_code
derived_find(struct node *n, const rk_index *named, size_t count,
	     struct derived_search *s, struct rk_error *err)
{
	struct walk w = {.node = n,
			 .found = &s->found,
			 .unproven = &s->unproven,
			 .jobs = &s->jobs};
	enum rk_code rc;
	size_t i;

	if (search(n, err))
		return err->code;
	if (s->found.count == 0) {
		for (i = 0; i < count; i++)
			add(&s->found, (struct derived){named[i], i, true});
		begin_round(s, n->copies);
	}
	rc = follow_all(&w, s, err);
	view_close(&w.view);
	if (!rc && is_in_flight(n, &s->found))
		return error_set(err, RK_REJECTED, "entries are being copied");
	return rc;
}

/* Any configuration may be an erasure. */
static bool
has_new_configuration(const struct node *n)
{
	return core_configuration(n->core)->index > machine_applied(n->machine);
}

bool
derived_must_wait(const struct node *n)
{
	return has_new_configuration(n) || erase_is_due(n);
}

enum derived_write
derived_check_write(const struct node *n, struct slice key)
{
	const struct keys *keys = key_table(n);
	struct group_key k;

	if (!group_key_parse_derived(key.data, key.len, &k) ||
	    !has_group(keys, &k))
		return DERIVED_WRITE_ALLOWED;
	if (has_new_configuration(n))
		return DERIVED_WRITE_WAITS;
	return erase_has_entry(n, k.job) ||
			       erase_has_entry(n, find_sibling(keys, &k))
		       ? DERIVED_WRITE_ERASED
		       : DERIVED_WRITE_ALLOWED;
}

void
derived_index_open(struct node *n)
{
	n->copies = mem_alloc(1, sizeof *n->copies);
}

void
derived_index_close(struct node *n)
{
	mem_free(n->copies->items);
	mem_free(n->copies);
}
