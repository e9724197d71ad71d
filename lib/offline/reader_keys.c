/* reader_keys.c - read entries by their keys, and the newest entry of each key.
 *
 * The table of keys is built from all entries. Then the entries that it points
 * to are read. */

#include "base/error.h"
#include "machine/keys.h"
#include "offline/reader.h"
#include "raftkit_keys.h"

/* Skip up to this many entries by reading rather than seeking. */
#define STEP_ENTRIES 1000

/* Add an entry to the table of keys. */
static bool
add_key(void *user, const struct rk_entry *entry)
{
	struct line line = {.len = 0};

	if (line_step(entry->line, entry->line_len, &line)) {
		line.repeat = entry->repeat;
		keys_note(user, &line);
	}
	return true;
}

/* The rows of the table that are wanted. */
struct rows {
	struct rk_reader *reader;
	struct key_list list;
	struct reader_cursor cursor;
	rk_index next; /* Where the cursor is; 0: it is not open. */
	unsigned types;
	bool is_stopped; /* `entry` returned false. */
	bool (*entry)(void *user, const struct rk_entry *entry);
	void *user;
};

/* Read the line at `index`. */
static enum rk_code
find_line(struct rows *r, rk_index index, struct slice *text, struct line *line,
	  struct rk_error *err)
{
	if (r->next == 0 || index < r->next || index > r->next + STEP_ENTRIES) {
		reader_cursor_close(&r->cursor);
		r->next = 0;
		if (reader_seek(r->reader, index, &r->cursor, err))
			return err->code;
	}
	do {
		if (reader_next(&r->cursor, text, line, err))
			return err->code;
	} while (text->len > 0 && line->index < index);
	r->next = index + 1;
	return RK_OK;
}

/* Pass the entry of a row to the callback. A copy is presented as its
 * original. */
static void
deliver(struct rows *r, const struct key_entry *row, struct slice text,
	const struct line *line)
{
	char key[LIMIT_KEY_BYTES + 1];
	struct line_keyed keyed = {.key.data = (const uint8_t *)key,
				   .ttl_ms = line->ttl_ms};
	struct bytes original = {.data = NULL};
	struct rk_entry entry;

	reader_fill_entry(r->reader, text, line, &entry);
	if (row->at != row->index) {
		keyed.key.len = line_key(line, key);
		entry.index = row->index;
		entry.repeat = 0;
		line_encode_keyed(&original, &entry, &keyed);
		entry.line = (const char *)original.data;
		entry.line_len = original.len;
	}
	r->is_stopped = !r->entry(r->user, &entry);
	bytes_close(&original);
}

static enum rk_code
read_rows(struct rows *r, struct rk_error *err)
{
	struct key_entry row;
	struct slice text;
	struct line line;
	enum rk_code rc = RK_OK;

	while (rc == RK_OK && !r->is_stopped && key_list_pop(&r->list, &row)) {
		rc = find_line(r, row.at, &text, &line, err);
		if (rc != RK_OK && reader_recover(r->reader, row.at)) {
			r->next = 0;
			rc = find_line(r, row.at, &text, &line, err);
		}
		if (rc == RK_OK && text.len > 0 && line.index == row.at &&
		    (r->types >> line.type & 1) != 0)
			deliver(r, &row, text, &line);
	}
	reader_cursor_close(&r->cursor);
	return rc;
}

/* Read the newest entry of each matching key. Corruption is reported after the
 * valid entries. */
static enum rk_code
read_latest(struct rk_reader *r, const struct key_pattern *wanted,
	    struct rows *rows, struct rk_error *err)
{
	const struct rk_read all = {.types = 1U << RK_ENTRY_DATA |
					     1U << RK_ENTRY_GONE |
					     1U << RK_ENTRY_DELETE,
				    .repeats = true};
	struct keys *keys = keys_new();
	struct rk_error why;
	enum rk_code rc;

	rc = reader_read(r, &all, NULL, add_key, keys, err);
	keys_select(keys, wanted, &rows->list);
	if (rows->types == 0)
		rows->types = 1U << RK_ENTRY_DATA;
	if (read_rows(rows, &why) != RK_OK && rc == RK_OK) {
		*err = why;
		rc = why.code;
	}
	key_list_close(&rows->list);
	keys_free(keys);
	return rows->is_stopped ? RK_OK : rc;
}

/* Parse the pattern. `*wanted` is NULL if all entries are wanted. */
static enum rk_code
read_pattern(const struct rk_key_read *keys, struct key_pattern *pattern,
	     const struct key_pattern **wanted, struct rk_error *err)
{
	*wanted = NULL;
	if (keys->key == NULL && !keys->latest)
		return RK_OK;
	*wanted = pattern;
	return key_pattern_read(pattern, keys->key != NULL ? keys->key : "*",
				err);
}

enum rk_code
rk_reader_read_keys(struct rk_reader *r, const struct rk_read *what,
		    const struct rk_key_read *keys,
		    bool (*entry)(void *user, const struct rk_entry *entry),
		    void *user, struct rk_error *err)
{
	struct rows rows = {.reader = r,
			    .types = what->types,
			    .entry = entry,
			    .user = user};
	const struct key_pattern *wanted;
	struct key_pattern pattern;

	if (read_pattern(keys, &pattern, &wanted, err) != RK_OK)
		return err->code;
	return keys->latest ? read_latest(r, wanted, &rows, err)
			    : reader_read(r, what, wanted, entry, user, err);
}

enum rk_code
rk_reader_follow_keys(struct rk_reader *r, const struct rk_read *what,
		      const struct rk_key_read *keys,
		      bool (*entry)(void *user, const struct rk_entry *entry),
		      bool (*idle)(void *user), void *user,
		      struct rk_error *err)
{
	struct rows rows = {.reader = r,
			    .types = what->types,
			    .entry = entry,
			    .user = user};
	struct rk_read rest;
	const struct key_pattern *wanted;
	struct key_pattern pattern;

	if (read_pattern(keys, &pattern, &wanted, err) != RK_OK)
		return err->code;
	if (!keys->latest)
		return reader_follow(r, what, wanted, entry, idle, user, err);
	/* Entries that are not applied yet are delivered later. */
	if (r->last > r->committed)
		r->last = r->committed;
	if (read_latest(r, wanted, &rows, err) != RK_OK || rows.is_stopped)
		return rows.is_stopped ? RK_OK : err->code;
	rest = (struct rk_read){.from = (int64_t)r->last + 1,
				.types = what->types};
	if (rest.types == 0)
		rest.types = 1U << RK_ENTRY_DATA | 1U << RK_ENTRY_DELETE;
	return reader_follow(r, &rest, wanted, entry, idle, user, err);
}
