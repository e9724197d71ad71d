/* reader.c - read entries from a data directory, a segment or a snapshot,
 * without a member. */

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/error.h"
#include "disk/machine/keys.h"
#include "disk/offline/reader.h"
#include "entry/author_pattern.h"
#include "entry/older_copy.h"
#include "raftkit_authors.h"

/* Skip up to this many entries by reading rather than seeking. */
#define STEP_ENTRIES 1000

/* One call that reads entries. */
struct reading {
	struct reader *r;
	bool (*entry)(void *user, const struct rk_entry *entry);
	void *user;
	bool is_stopped; /* `entry` returned false. */
	/* The selection: struct rk_read with all defaults filled in. */
	rk_index from; /* [from, to) */
	rk_index to;
	unsigned types;
	bool repeats;
	struct sums_times times;
	const struct key_pattern *wanted; /* Null: with any key, or none. */
	const char *by;                   /* Null: with any author, or none. */
	uint64_t skip;  /* The number of selected entries to skip. */
	uint64_t count; /* Selected entries that visit() has seen. */
};

void
rk_reader_info(const struct rk_reader *handle, struct rk_reader_info *info)
{
	const struct reader *r = reader_of(handle);

	*info = (struct rk_reader_info){
		.first = r->first,
		.last = r->last,
		.committed = r->committed,
		/* In a directory, the log has the rest of the history. */
		.torn_bytes = strcmp(r->kind, "history") == 0
				      ? r->source.archive.torn_bytes
				      : r->source.log.torn_bytes,
	};
}

enum rk_code
reader_next(struct reader_cursor *c, struct rk_error *err)
{
	const struct reader *r = c->reader;
	struct archive_cursor *a = &c->archive;
	bool canonical;

	if (a->archive == nullptr &&
	    archive_seek(&r->source.archive, c->from, a, err))
		return err->code;
	if (c->times != nullptr &&
	    archive_skip(
		    a, sums_find_times(&r->sums, a->offset + a->at, *c->times),
		    err))
		return err->code;
	if (archive_next(a, &c->text, &c->line, err))
		return err->code;
	if (c->text.len > 0 &&
	    sums_logged_differs(&r->logged, c->text, &c->line))
		return error_set(err, RK_CORRUPT,
				 "%s: index %" PRIu64 " differs from the log",
				 r->source.archive.path, c->line.index);
	while (c->text.len == 0 && c->at < r->tail.len) {
		canonical = line_scan(r->tail.data + c->at, r->tail.len - c->at,
				      true, &c->line);
		assert(canonical); /* Checked when it was added. */
		if (c->line.index >= c->from)
			c->text = (struct slice){r->tail.data + c->at,
						 c->line.len};
		c->at += c->line.len;
	}
	return RK_OK;
}

/* ---- a range of entries ---- */

static bool
has_wanted_key(const struct key_pattern *wanted, const struct line *line)
{
	char key[LIMIT_KEY_BYTES + 1];

	return line->key.len > 0 &&
	       key_pattern_has(wanted, key, line_key(line, key));
}

static bool
is_selected(const struct reading *g, const struct line *line)
{
	return (g->types & 1U << line->type) != 0 &&
	       (g->repeats || line->repeat == 0) &&
	       line->time_ms >= g->times.first_ms &&
	       line->time_ms <= g->times.last_ms &&
	       author_pattern_has(g->by, line->by) &&
	       (g->wanted != nullptr ? has_wanted_key(g->wanted, line)
				     : g->repeats || !line_is_reserved(line));
}

/* Fill `entry` from a line. Its pointers are valid until the next call. */
static void
fill_entry(struct reader *r, struct slice text, const struct line *line,
	   struct rk_entry *entry)
{
	*entry = (struct rk_entry){
		.index = line->index,
		.term = line->term,
		.type = line->type,
		.time_ms = line->time_ms,
		.seq = line->seq,
		.data = line->data.data,
		.len = line->data.len,
		.repeat = line->repeat,
		.committed = line->index <= r->committed,
		.line = (const char *)text.data,
		.line_len = text.len,
		.node = r->source.identity.node,
	};
	if (line->session != nullptr) {
		memcpy(r->session, line->session, line->session_len);
		r->session[line->session_len] = '\0';
		entry->session = r->session;
	}
	if (line->type == RK_ENTRY_GONE) {
		entry->len = 0;
		return;
	}
	if (!line->base64 &&
	    memchr(line->data.data, '\\', line->data.len) == nullptr)
		return; /* The data in the line need no decoding. */
	r->data.len = 0;
	line_decode_data(line, &r->data);
	entry->data = r->data.data;
	entry->len = r->data.len;
}

/* Pass a line to the callback, unless it is to be skipped. False: stop. */
static bool
deliver(struct reading *g, struct slice text, const struct line *line)
{
	struct rk_entry entry;

	if (!is_selected(g, line) || g->count++ < g->skip)
		return true;
	fill_entry(g->r, text, line, &entry);
	g->is_stopped = !g->entry(g->user, &entry);
	return !g->is_stopped;
}

/* Deliver the selected entries from `from` on. */
static enum rk_code
visit(struct reading *g, rk_index from, struct rk_error *err)
{
	struct reader_cursor c;
	enum rk_code rc;

	g->count = 0;
	do {
		c = (struct reader_cursor){
			.reader = g->r, .from = from, .times = &g->times};
		while ((rc = reader_next(&c, err)) == RK_OK && c.text.len > 0 &&
		       c.line.index < g->to) {
			reader_check_line(g->r, &c);
			if (!deliver(g, c.text, &c.line))
				break;
			from = c.line.index + 1;
		}
		archive_cursor_close(&c.archive);
	} while (rc && reader_recover(g->r, from));
	return rc;
}

/* Reduce the selection to its last `count` entries: search from the end, with a
 * growing window, until there are enough. */
static enum rk_code
select_last(struct reading *g, uint64_t count, struct rk_error *err)
{
	uint64_t window = count < LIMIT_NUMBER / 8 ? count : LIMIT_NUMBER / 8;
	rk_index from;

	g->skip = UINT64_MAX; /* Only count them. */
	do {
		window = 4 * window + 64;
		from = g->to - g->from > window ? g->to - window : g->from;
		if (visit(g, from, err))
			return err->code;
	} while (g->count < count && from > g->from);
	g->from = from;
	g->skip = g->count > count ? g->count - count : 0;
	return RK_OK;
}

static enum rk_code
refuse_forgotten(const struct reader *r, rk_index index, struct rk_error *err)
{
	char word[sizeof err->hint / 2];

	error_set(
		err, RK_ABSENT,
		"%s: entry %" PRIu64 " has been %s; the first held is %" PRIu64,
		r->source.path, index,
		r->source.snapshot.begin.index > 1 ? "forgotten" : "compacted",
		r->first);
	return error_hint(err, "raft-dump -i %" PRIu64 ": %s", r->first,
			  rk_shell_word(r->source.path, word, sizeof word));
}

/* g->from may be before the first entry. */
static void
resolve(struct reading *g, const struct rk_read *what)
{
	const struct reader *r = g->r;
	const uint64_t back = 0 - (uint64_t)what->from;

	g->from = what->from > 0 ? (rk_index)what->from : 1;
	if (what->from < 0 && back <= r->last)
		g->from = r->last + 1 - back;
	g->to = (what->to != 0 && what->to < r->last ? what->to : r->last) + 1;
	g->types = what->types != 0 ? what->types : 1U << RK_ENTRY_DATA;
	g->repeats = what->repeats;
	g->times.first_ms = what->since_ms;
	g->times.last_ms = what->until_ms != 0 ? what->until_ms : UINT64_MAX;
}

/* Load the time range of each block of the archive. If the member has not
 * recorded these, all blocks are read. */
static void
load_times(struct reader *r)
{
	const struct snapshot_header *h = &r->source.snapshot;

	if (r->sums.bytes > 0 || h->meta.last.index == 0)
		return;
	snapshot_sums_load(r->source.path, &r->sums);
	/* The member writes this file before the header. */
	if (!snapshot_has_sums(h, &r->sums))
		sums_close(&r->sums);
	/* More entries may have been added to the last block since. */
	if (r->sums.time_count > r->sums.count)
		r->sums.time_count = r->sums.count;
}

/* Advance the cursor to the entry `index`. */
static enum rk_code
find_line(struct reader_cursor *c, rk_index index, struct rk_error *err)
{
	if (c->text.len == 0 || index <= c->line.index ||
	    index > c->line.index + STEP_ENTRIES) {
		archive_cursor_close(&c->archive);
		*c = (struct reader_cursor){.reader = c->reader, .from = index};
	}
	do {
		if (reader_next(c, err))
			return err->code;
	} while (c->text.len > 0 && c->line.index < index);
	return RK_OK;
}

/* Call `take` with the line of each row, until the reading is stopped. */
static enum rk_code
read_rows(struct reading *g, struct key_list *list,
	  void (*take)(struct reading *g, const struct key_entry *row,
		       struct slice text, const struct line *line),
	  struct rk_error *err)
{
	struct reader_cursor c = {.reader = g->r};
	struct key_entry row;
	enum rk_code rc = RK_OK;

	while (!rc && !g->is_stopped && key_list_pop(list, &row)) {
		rc = find_line(&c, row.at, err);
		if (rc && reader_recover(g->r, row.at)) {
			c.text.len = 0; /* Seek again. */
			rc = find_line(&c, row.at, err);
		}
		if (!rc && c.text.len > 0 && c.line.index == row.at)
			take(g, &row, c.text, &c.line);
	}
	archive_cursor_close(&c.archive);
	return rc;
}

/* The copies of the selected entries that were forgotten. */
struct copies {
	const struct reading *selection;
	rk_index from;
	struct key_list list;
	bool has_erased; /* The data of the entry `from` were erased. */
};

static bool
add_copy(void *user, const struct rk_entry *entry)
{
	struct copies *c = user;
	const struct reading *g = c->selection;
	struct line copy, original;

	if (!line_scan(entry->line, entry->line_len, true, &copy))
		return true;
	c->has_erased |= copy.type == RK_ENTRY_GONE && copy.was == c->from;
	if (older_copy_decode(&copy, (struct slice){entry->data, entry->len},
			      &original) &&
	    original.index >= c->from && original.index < g->to &&
	    original.index < g->r->first && is_selected(g, &original))
		key_list_add(&c->list,
			     (struct key_entry){.index = original.index,
						.at = copy.index});
	return true;
}

static void
deliver_original(struct reading *g, const struct key_entry *row,
		 struct slice text, const struct line *line)
{
	struct bytes unpacked = {};
	struct rk_entry entry;
	struct line original;

	(void)row;
	(void)text;
	if (older_copy_unpack(line, &unpacked, &original)) {
		fill_entry(g->r, (struct slice){unpacked.data, unpacked.len},
			   &original, &entry);
		g->is_stopped = !g->entry(g->user, &entry);
	}
	bytes_close(&unpacked);
}

/* Deliver the last `most` of the entries from `from` on that retention has
 * kept, and count them in `*count`. Their copies may be anywhere, so this takes
 * a pass over all entries. Damage is reported after the copies that precede it.
 */
static enum rk_code
read_kept(struct reading *g, rk_index from, uint64_t most, size_t *count,
	  struct rk_error *err)
{
	static const struct key_pattern key = {.text = RK_KEPT_KEY,
					       .len = sizeof RK_KEPT_KEY - 1};
	struct copies copies = {.selection = g, .from = from};
	struct reading search = {.r = g->r,
				 .entry = add_copy,
				 .user = &copies,
				 .to = g->r->last + 1,
				 .types = 1U << RK_ENTRY_DATA |
					  1U << RK_ENTRY_GONE,
				 .repeats = true,
				 .times = {0, UINT64_MAX},
				 .wanted = &key};
	const rk_index first = g->r->first;
	enum rk_code rc = reader_check_unmoved(g->r, first,
					       visit(&search, first, err), err);
	struct rk_error why;

	if (rc == RK_ABSENT)
		key_list_close(&copies.list);
	key_list_sort_unique(&copies.list);
	*count = copies.list.count;
	if (!rc && *count == 0 && copies.has_erased && g->to == from + 1)
		rc = error_set(err, RK_ABSENT,
			       "%s: the data of entry %" PRIu64 " were erased",
			       g->r->source.path, from);
	key_list_limit(&copies.list, most < SIZE_MAX ? (size_t)most : SIZE_MAX);
	if (read_rows(g, &copies.list, deliver_original, &why) && !rc) {
		*err = why;
		rc = why.code;
	}
	key_list_close(&copies.list);
	return reader_check_unmoved(g->r, first, rc, err);
}

/* Files do not say by which rules entries were removed. So kept entries are
 * only for a read from the start, or of a single entry. */
static enum rk_code
read_range(struct reading *g, const struct rk_read *what, struct rk_error *err)
{
	struct reader *r = g->r;
	const rk_index first = r->first;
	uint64_t most_kept = UINT64_MAX;
	struct rk_error kept = {.code = RK_OK};
	size_t kept_count = 0;
	rk_index from;

	resolve(g, what);
	from = g->from;
	if (from < r->first && what->from > 0 &&
	    (from != what->to || g->repeats))
		return refuse_forgotten(r, from, err);
	if (from < r->first)
		g->from = r->first;
	if (what->since_ms > 0 || what->until_ms > 0)
		load_times(r);
	g->count = 0;
	if (what->last != 0 && g->from < g->to &&
	    select_last(g, what->last, err))
		return reader_check_unmoved(r, first, err->code, err);
	if (what->last != 0)
		most_kept = g->count < what->last ? what->last - g->count : 0;
	if (from < first && !g->repeats && most_kept > 0)
		kept.code = read_kept(g, from, most_kept, &kept_count, &kept);
	if (g->is_stopped)
		return RK_OK;
	if (kept.code != RK_ABSENT && g->from < g->to && visit(g, g->from, err))
		return reader_check_unmoved(r, first, err->code, err);
	if (kept.code) {
		*err = kept;
		return err->code;
	}
	if (from < first && what->from > 0 && kept_count == 0)
		return refuse_forgotten(r, from, err);
	if (r->damage.code && (what->to == 0 || what->to > r->last)) {
		*err = r->damage;
		return err->code;
	}
	return RK_OK;
}

enum rk_code
rk_reader_read(struct rk_reader *handle, const struct rk_read *what,
	       bool (*entry)(void *user, const struct rk_entry *entry),
	       void *user, struct rk_error *err)
{
	const struct rk_key_read all = {};

	return rk_reader_read_keys(handle, what, &all, entry, user, err);
}

/* ---- the newest entry of each key ---- */

/* Add an entry to the table of keys. */
static bool
add_key(void *user, const struct rk_entry *entry)
{
	struct line line = {};

	if (line_step(entry->line, entry->line_len, &line)) {
		line.repeat = entry->repeat;
		keys_note(user, &line);
	}
	return true;
}

/* Pass the entry of a row to the callback. A copy is presented as its
 * original. */
static void
deliver_row(struct reading *g, const struct key_entry *row, struct slice text,
	    const struct line *line)
{
	char key[LIMIT_KEY_BYTES + 1];
	struct line_keyed keyed = {.key.data = (const uint8_t *)key,
				   .ttl_ms = line->ttl_ms,
				   .by = line->by};
	struct bytes original = {};
	struct rk_entry entry;

	if ((g->types >> line->type & 1) == 0 ||
	    !author_pattern_has(g->by, line->by))
		return;
	fill_entry(g->r, text, line, &entry);
	if (row->at != row->index) {
		keyed.key.len = line_key(line, key);
		entry.index = row->index;
		entry.repeat = 0;
		line_encode_keyed(&original, &entry, &keyed);
		entry.line = (const char *)original.data;
		entry.line_len = original.len;
	}
	g->is_stopped = !g->entry(g->user, &entry);
	bytes_close(&original);
}

/* Build the table of keys from all entries, then read those that the matching
 * keys point to. Corruption is reported after the valid entries. */
static enum rk_code
read_latest(struct reading *g, const struct rk_read *what, struct rk_error *err)
{
	const struct rk_read all = {.types = 1U << RK_ENTRY_DATA |
					     1U << RK_ENTRY_GONE |
					     1U << RK_ENTRY_DELETE,
				    .repeats = true};
	struct key_list list = {};
	struct keys *keys = keys_new();
	const rk_index first = g->r->first;
	struct rk_error why;
	enum rk_code rc;

	rc = rk_reader_read(reader_handle(g->r), &all, add_key, keys, err);
	keys_select(keys, g->wanted, &list);
	g->types = what->types != 0 ? what->types : 1U << RK_ENTRY_DATA;
	if (read_rows(g, &list, deliver_row, &why) && !rc) {
		*err = why;
		rc = reader_check_unmoved(g->r, first, why.code, err);
	}
	key_list_close(&list);
	keys_free(keys);
	return g->is_stopped ? RK_OK : rc;
}

enum rk_code
rk_reader_read_by(struct rk_reader *handle, const struct rk_read *what,
		  const struct rk_key_read *keys, const char *by,
		  bool (*entry)(void *user, const struct rk_entry *entry),
		  void *user, struct rk_error *err)
{
	struct reader *r = reader_of(handle);
	struct reading g = {.r = r, .by = by, .entry = entry, .user = user};
	struct key_pattern pattern;
	struct rk_error own; /* Also set by a step that is retried. */
	enum rk_code rc;

	if (author_pattern_check(by, err))
		return err->code;
	if (keys->key != nullptr || keys->latest) {
		if (key_pattern_read_glob(
			    &pattern, keys->key != nullptr ? keys->key : "*",
			    err))
			return err->code;
		g.wanted = &pattern;
	}
	if (keys->latest && source_check_history(&r->source, err))
		return err->code;
	if (r->proof.bad.to != 0) /* Each read finds its own damage. */
		r->proof.bad.to = r->proof.last.to = 0;
	rc = keys->latest ? read_latest(&g, what, &own)
			  : read_range(&g, what, &own);
	if (!rc)
		rc = reader_check_read(r, &own);
	rc = reader_check_file(r, rc, &own);
	if (rc)
		*err = own;
	return rc;
}

enum rk_code
rk_reader_read_keys(struct rk_reader *handle, const struct rk_read *what,
		    const struct rk_key_read *keys,
		    bool (*entry)(void *user, const struct rk_entry *entry),
		    void *user, struct rk_error *err)
{
	return rk_reader_read_by(handle, what, keys, nullptr, entry, user, err);
}

/* ---- metadata ---- */

const char *
rk_reader_kind(const struct rk_reader *handle)
{
	const struct reader *r = reader_of(handle);

	return r->kind;
}

/* Find the members: those of the newest configuration entry, or else those in
 * the snapshot's header. A configuration counts even if it is not committed
 * (Raft thesis, section 4.1). */
static enum rk_code
find_members(struct reader *r, rk_term *last_term, struct rk_error *err)
{
	const struct snapshot_header *h = &r->source.snapshot;
	struct reader_cursor c = {.reader = r, .from = h->meta.last.index + 1};
	enum rk_code rc;

	r->members.len = 0;
	bytes_append(&r->members, h->addresses.data, h->addresses.len);
	*last_term = h->meta.last.term;
	while ((rc = reader_next(&c, err)) == RK_OK && c.text.len > 0) {
		*last_term = c.line.term;
		if (c.line.type != RK_ENTRY_CONFIGURATION)
			continue;
		r->members.len = 0;
		line_decode_data(&c.line, &r->members);
	}
	archive_cursor_close(&c.archive);
	return rc;
}

enum rk_code
rk_reader_meta(struct rk_reader *handle, struct rk_meta *meta,
	       struct rk_error *err)
{
	struct reader *r = reader_of(handle);
	struct rk_meta m = {
		.kind = r->kind,
		.cluster = r->source.identity.node != 0
				   ? r->source.identity.cluster
				   : r->source.snapshot.cluster,
		.incarnation = r->source.identity.incarnation,
		.node = r->source.identity.node,
		.format = r->source.identity.format,
		.term = r->source.log.hard_state.term,
		.vote = r->source.log.hard_state.vote,
	};
	struct rk_error own;

	if (find_members(r, &m.last_term, &own)) {
		*err = own;
		return reader_check_unmoved(r, r->first, err->code, err);
	}
	if (r->source.snapshot.meta.last.index > 0)
		snapshot_header_describe(&r->source.snapshot, &m.snapshot);
	if (r->members.len > 0) {
		bytes_append_char(&r->members, '\0');
		m.members = (const char *)r->members.data;
	}
	if (r->damage.code) {
		*err = r->damage;
		return reader_check_file(r, err->code, err);
	}
	*meta = m;
	return RK_OK;
}
