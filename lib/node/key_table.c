/* key_table.c - keep the table of keys up to date with the history. */

#include "node/key_table.h"
#include "base/clock.h"
#include "base/error.h"
#include "node/key_save.h"

/* Bytes to read from the history at a time, and in one pass: the member has
 * other work as well. */
#define PIECE_BYTES (256U << 10)
#define PASS_BYTES  (2U << 20)

/* The time to read the table's file in one pass. */
#define LOAD_MS 5

/* A damaged part of the history is replaced by another member's: try again
 * after this time. */
#define RETRY_MS 500

/* Before the cluster uses this version, no entry has a key. */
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

void
key_table_open(struct node *n)
{
	n->table.keys = keys_new();
}

struct keys *
key_table(const struct node *n)
{
	const struct key_table *t = &n->table;

	return is_behind(n) || t->upto < t->least || t->lacks_before ||
			       machine_is_pending(n->machine)
		       ? NULL
		       : t->keys;
}

static enum rk_code
note_all(struct key_table *t, struct slice lines,
	 const struct machine_reply *replies, struct rk_error *err)
{
	struct line line = {0};
	size_t at;

	for (at = 0; at < lines.len; at += line.len) {
		if (replies ? !line_step(lines.data + at, lines.len - at, &line)
			    : !line_scan_next(lines.data + at, lines.len - at,
					      true, &line))
			return error_set(err, RK_CORRUPT,
					 "history: no entry after index "
					 "%" PRIu64,
					 t->upto);
		if (!replies || replies++->verdict == SESSION_FRESH)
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
	struct rk_error ignored;

	if (t->upto + 1 != from || !t->saving.is_loaded)
		return; /* key_table_tick() reads them. */
	t->bytes += lines.len;
	if (!machine_has_keys(n->machine) ||
	    !note_all(t, lines, replies, &ignored))
		t->upto = from + count - 1;
}

/* Entries that the table lacks were forgotten. The newest of each key was
 * copied, so all is in what is left, once those copies are applied. */
static void
begin_anew(struct node *n, rk_index first)
{
	struct key_table *t = &n->table;

	key_save_drop(n);
	/* Rows have other numbers. */
	n->forgetting.keeping = (struct keeping){.first = 0};
	keys_free(t->keys);
	t->keys = keys_new();
	t->upto = first - 1;
	t->least = 0;
	t->lacks_before = first;
}

static enum rk_code
catch_up(struct node *n, struct rk_error *err)
{
	struct history *h = machine_history(n->machine);
	struct key_table *t = &n->table;
	struct bytes piece = {0};
	enum rk_code rc = RK_OK;
	size_t looked_at = 0;
	rk_index end;

	if (t->upto + 1 < history_first(h))
		begin_anew(n, history_first(h));
	while (!rc && is_behind(n) && looked_at < PASS_BYTES) {
		piece.len = 0;
		rc = history_read(h, t->upto + 1,
				  machine_applied(n->machine) + 1, PIECE_BYTES,
				  &piece, &end, err);
		if (!rc)
			rc = note_all(t, (struct slice){piece.data, piece.len},
				      NULL, err);
		looked_at += piece.len;
		t->bytes += piece.len;
	}
	bytes_close(&piece);
	return rc;
}

void
key_table_tick(struct node *n)
{
	struct key_table *t = &n->table;
	struct rk_error err;

	key_save_tick(n);
	if (!is_behind(n) || n->apply.is_paused || n->now_ms < t->retry_ms)
		return;
	if (!is_used(n)) {
		t->saving.is_loaded = true;
		t->upto = machine_applied(n->machine);
		/* When keys are used, their file is to be written soon. */
		t->bytes = history_bytes(machine_history(n->machine));
		return;
	}
	while (key_load(n)) {
		if (clock_now_ms() > n->now_ms + LOAD_MS)
			return;
	}
	t->retry_ms = 0;
	if (!catch_up(n, &err))
		return;
	t->retry_ms = n->now_ms + RETRY_MS;
	trace_line(n->trace, t->is_told ? TRACE_DEBUG : TRACE_WARNING,
		   "the table of keys waits: %s", err.text);
	t->is_told = true;
}

uint64_t
key_table_deadline_ms(const struct node *n)
{
	if (!is_behind(n) || n->apply.is_paused)
		return 0;
	return n->table.retry_ms ? n->table.retry_ms : n->now_ms;
}

void
key_table_close(struct node *n)
{
	key_save_close(n);
	keys_free(n->table.keys);
}
