/* key_table.c - keep the table of keys up to date with the history. */

#include "member/history/key_table.h"

#include <stdio.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/store/key_file.h"
#include "member/history/scrub.h"

/* Bytes to read from the history in one step. */
#define PIECE_BYTES (256U << 10)

/* A damaged part of the history is replaced by another member's: try again
 * after this time. */
#define RETRY_MS 500

/* ---- saving ---- */

/* The table is kept in DIR/keys, so that a start need not read the whole
 * history.
 *
 * The file is written when the entries since the last time are a multiple of
 * its size, piece by piece on the janitor's thread. */

/* Save the table when entries with LIMIT_UNSAVED_BYTES, and with this many
 * times the bytes of the table, have arrived since the last time. */
#define LEAST_TIMES 4

/* About the bytes of a row besides its key. */
#define ROW_BYTES 24

/* Rows to write at a time: they are encoded in a millisecond or two. */
#define SAVE_BYTES (256U << 10)

#define SAVE_RETRY_MS 60000

struct save_job {
	struct key_writer *writer; /* Null at first. */
	rk_index from;
	struct bytes rows;
	rk_index upto; /* 0: more rows follow. */
};

static enum rk_code
run_save(void *job, const char *dir, struct rk_error *err)
{
	struct save_job *s = job;

	if ((s->writer == nullptr &&
	     key_writer_open(dir, s->from, &s->writer, err)) ||
	    key_writer_add(s->writer, (struct slice){s->rows.data, s->rows.len},
			   err))
		return err->code;
	return s->upto != 0 ? key_writer_finish(s->writer, s->upto, err)
			    : RK_OK;
}

static void
done_save(struct node *n, void *job, struct rk_error *err)
{
	struct save_job *s = job;
	struct key_saving *k = &n->table.saving;

	k->is_busy = false;
	k->writer = s->writer;
	if (err->code) {
		trace_line(n->trace, TRACE_DEBUG,
			   "the table of keys is not saved: %s", err->text);
		k->retry_ms = n->now_ms + SAVE_RETRY_MS;
	}
	if (err->code || s->upto != 0 || k->is_void) {
		if (!err->code && !k->is_void)
			n->table.bytes -= k->bytes;
		key_writer_close(k->writer);
		k->writer = nullptr;
		k->is_begun = k->is_void = false;
	}
	bytes_close(&s->rows);
}

static bool
is_due(const struct node *n, const struct keys *keys)
{
	uint64_t bytes = n->table.bytes;

	return n->addresses.version >= VERSION_KEYS &&
	       bytes >= LIMIT_UNSAVED_BYTES &&
	       bytes >= LEAST_TIMES * (keys_bytes(keys) +
				       keys_count(keys) * ROW_BYTES) &&
	       n->now_ms >= n->table.saving.retry_ms;
}

/* Write the next piece, if it is time. */
static void
key_save_tick(struct node *n)
{
	struct key_saving *k = &n->table.saving;
	const struct keys *keys = key_table(n);
	struct save_job s;

	if (keys == nullptr || k->is_busy || n->ending.is_stopping ||
	    (!k->is_begun && !is_due(n, keys)))
		return;
	if (!k->is_begun) {
		k->is_begun = true;
		k->row = 0;
		k->from = n->table.upto;
		k->bytes = n->table.bytes;
	}
	s = (struct save_job){.writer = k->writer, .from = k->from};
	k->row = keys_encode(keys, k->row, SAVE_BYTES, &s.rows);
	if (k->row == 0)
		s.upto = n->table.upto;
	k->is_busy = true;
	node_submit(n, run_save, done_save, &s, sizeof s);
}

/* The table was emptied: what was written so far is obsolete. */
static void
key_save_drop(struct node *n)
{
	struct key_saving *k = &n->table.saving;

	k->is_void = k->is_begun;
	if (k->is_void && !k->is_busy) {
		key_writer_close(k->writer);
		k->writer = nullptr;
		k->is_begun = k->is_void = false;
	}
}

/* ---- loading ---- */

/* Stop reading DIR/keys, and return false. After an error the table is emptied,
 * so that the whole history is read. */
static bool
end_load(struct node *n, const struct rk_error *err)
{
	struct key_table *t = &n->table;

	if (err != nullptr && err->code != RK_ABSENT)
		trace_line(n->trace, TRACE_WARNING,
			   "%s; reading all entries for the table of keys",
			   err->text);
	if (err != nullptr) {
		keys_free(t->keys);
		t->keys = keys_new();
		t->upto = t->least = 0;
	}
	key_reader_close(t->saving.reader);
	t->saving.reader = nullptr;
	t->saving.is_loaded = true;
	return false;
}

/* Read the next piece of DIR/keys into the table, which is empty at first.
 * False when there is nothing more to read. */
static bool
key_load(struct node *n)
{
	struct key_table *t = &n->table;
	struct key_saving *k = &t->saving;
	struct rk_error err;
	struct slice rows;

	if (k->is_loaded)
		return false;
	if (k->reader == nullptr &&
	    key_reader_open(n->dir, &k->from, &k->reader, &err))
		return end_load(n, &err);
	if (key_reader_next(k->reader, &rows, &t->least, &err))
		return end_load(n, &err);
	if (!keys_decode(t->keys, rows)) {
		error_set(&err, RK_CORRUPT, "%s/keys: a row is damaged",
			  n->dir);
		return end_load(n, &err);
	}
	if (t->least == 0)
		return true;
	/* The log has the rest, and will be applied again from here on. */
	t->upto = k->from;
	if (t->upto > machine_applied(n->machine))
		t->upto = machine_applied(n->machine);
	return end_load(n, nullptr);
}

/* ---- following the history ---- */

/* Whether entries may have keys: none has before the cluster uses
 * VERSION_KEYS. */
static bool
is_used(const struct node *n)
{
	return n->addresses.version >= VERSION_KEYS;
}

static bool
is_behind(const struct node *n)
{
	return n->table.upto < machine_applied(n->machine);
}

/* Whether entries in the gap may have been forgotten or repaired. */
static bool
is_gap_stale(const struct node *n)
{
	const struct key_table *t = &n->table;

	return t->gap_last != 0 &&
	       (t->gap_first < history_first(machine_history(n->machine)) ||
		t->gap_version != scrub_lost_version(n));
}

void
key_table_open(struct node *n)
{
	n->table.keys = keys_new();
}

struct keys *
key_table_with_gap(const struct node *n)
{
	const struct key_table *t = &n->table;

	return is_behind(n) || t->upto < t->least || t->lacks_before != 0 ||
			       is_gap_stale(n) || machine_is_pending(n->machine)
		       ? nullptr
		       : t->keys;
}

struct keys *
key_table(const struct node *n)
{
	return n->table.gap_last == 0 ? key_table_with_gap(n) : nullptr;
}

const char *
key_table_why(const struct node *n, char text[KEY_TABLE_WHY_BYTES])
{
	const struct key_table *t = &n->table;

	if (t->gap_last == 0)
		return node_is_leader(n)
			       ? "the leader is still reading its keys"
			       : "this member is still reading its keys";
	snprintf(text, KEY_TABLE_WHY_BYTES,
		 "member %" PRIu64 " cannot read its keys: entries %" PRIu64
		 " to %" PRIu64 " are damaged, and no other member gives them "
		 "(see \"Damaged entries\" in raft-forget(1))",
		 n->self.id, t->gap_first, t->gap_last);
	return text;
}

static enum rk_code
note_all(struct key_table *t, struct slice lines, struct rk_error *err)
{
	struct line line = {};
	size_t at;

	for (at = 0; at < lines.len; at += line.len) {
		if (!line_scan_next(lines.data + at, lines.len - at, true,
				    &line))
			return error_set(err, RK_CORRUPT,
					 "history: no entry after index "
					 "%" PRIu64,
					 t->upto);
		keys_note(t->keys, &line);
		t->upto = line.index;
	}
	return RK_OK;
}

void
key_table_applied(struct node *n, struct slice lines, rk_index from,
		  uint64_t count, const struct machine_reply *replies)
{
	struct key_table *t = &n->table;
	const struct machine_reply *r;
	struct line line = {};

	if (t->upto + 1 != from || !t->saving.is_loaded)
		return; /* key_table_tick() reads them. */
	t->bytes += lines.len;
	for (r = replies; r < replies + count; r++) {
		if (r->changes_keys &&
		    line_head(lines.data + r->at, lines.len - r->at, &line))
			keys_note(t->keys, &line);
	}
	t->upto = from + count - 1;
}

/* Begin again with the entries from `first` on. The newest of each key was
 * copied before older ones were forgotten, so these entries are enough, once
 * those copies are applied. */
static void
rebuild_table(struct node *n, rk_index first)
{
	struct key_table *t = &n->table;

	key_save_drop(n);
	t->rebuilds++;
	keys_free(t->keys);
	t->keys = keys_new();
	t->upto = first - 1;
	t->least = t->gap_first = t->gap_last = 0;
	t->lacks_before = first > 1 ? first : 0;
	t->checked = first;
}

static bool
has_key_before(const struct keys *keys, rk_index first)
{
	struct key_entry entry;
	struct slice key;
	size_t i;

	for (i = 0; i < keys_rows(keys); i++) {
		if (keys_row(keys, i, &key, &entry) && entry.at < first)
			return true;
	}
	return false;
}

/* A leader cannot copy a damaged entry before it is forgotten. Every member
 * must drop such a key, also one that has never seen the damage. */
static void
drop_uncopied(struct node *n)
{
	rk_index first = history_first(machine_history(n->machine));
	struct key_table *t = &n->table;

	if (t->checked >= first || key_table(n) == nullptr)
		return;
	t->checked = first;
	if (has_key_before(t->keys, first))
		rebuild_table(n, first);
}

/* Pass over the next entries if nobody can repair them. */
static bool
skip_lost(struct node *n)
{
	struct key_table *t = &n->table;
	const struct lost *lost = scrub_lost_at(n, t->upto + 1);

	if (lost == nullptr)
		return false;
	if (t->gap_last == 0) {
		t->gap_first = t->upto + 1;
		t->gap_version = scrub_lost_version(n);
	}
	t->upto = t->gap_last = lost->last;
	return true;
}

static enum rk_code
catch_up(struct node *n, struct portion portion, struct rk_error *err)
{
	struct history *h = machine_history(n->machine);
	struct key_table *t = &n->table;
	struct bytes piece = {};
	enum rk_code rc = RK_OK;
	rk_index end;

	if (t->upto + 1 < history_first(h))
		rebuild_table(n, history_first(h));
	while (!rc && is_behind(n)) {
		piece.len = 0;
		rc = history_read(h, t->upto + 1,
				  machine_applied(n->machine) + 1, PIECE_BYTES,
				  &piece, &end, err);
		if (!rc)
			rc = note_all(t, (struct slice){piece.data, piece.len},
				      err);
		else if (rc == RK_CORRUPT && skip_lost(n))
			rc = RK_OK;
		t->bytes += piece.len;
		if (budget_portion_is_over(portion))
			break;
	}
	bytes_close(&piece);
	return rc;
}

void
key_table_tick(struct node *n)
{
	struct key_table *t = &n->table;
	struct rk_error err;
	struct portion portion;

	key_save_tick(n);
	if (n->apply.is_paused)
		return;
	if (is_gap_stale(n))
		rebuild_table(n, history_first(machine_history(n->machine)));
	drop_uncopied(n);
	if (!is_behind(n) || n->now_ms < t->retry_ms)
		return;
	if (!is_used(n)) {
		t->saving.is_loaded = true;
		t->upto = machine_applied(n->machine);
		/* When keys are used, their file is to be written soon. */
		t->bytes = history_bytes(machine_history(n->machine));
		return;
	}
	portion = budget_portion(&n->budget);
	while (key_load(n)) {
		if (budget_portion_is_over(portion))
			return;
	}
	t->retry_ms = 0;
	if (catch_up(n, portion, &err) == RK_OK)
		return;
	t->retry_ms = n->now_ms + RETRY_MS;
	trace_line(n->trace, t->is_told ? TRACE_DEBUG : TRACE_WARNING,
		   "the table of keys waits: %s", err.text);
	t->is_told = true;
}

uint64_t
key_table_deadline_ms(const struct node *n)
{
	if ((!is_behind(n) && !is_gap_stale(n)) || n->apply.is_paused)
		return 0;
	return n->table.retry_ms != 0 ? n->table.retry_ms : n->now_ms;
}

void
key_table_close(struct node *n)
{
	key_writer_close(n->table.saving.writer);
	key_reader_close(n->table.saving.reader);
	keys_free(n->table.keys);
}
