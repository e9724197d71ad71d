/* lost_keys.c - forget damaged entries that nobody can repair, although keys
 * may be lost with them. */

#include "member/retention/lost_keys.h"

#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "entry/line.h"
#include "member/history/key_table.h"
#include "member/history/scrub.h"
#include "member/retention/forget_parts.h"

/* The most damaged pieces to search for keys: this is done in one pass. */
#define PIECES_MOST 16

/* The most bytes of names in a reply, and in an error or the trace. */
#define REPLY_BYTES (64U << 10)
#define SHORT_BYTES 200

/* The damage that a change would forget, or that the table lacks. */
struct damage {
	rk_index first;
	rk_index last; /* 0: there is none. */
	rk_id silent;  /* A member that may have some of it; or 0. */
};

static struct damage
find_damage(const struct node *n, rk_index first)
{
	uint64_t begin = history_beginning(machine_history(n->machine))->offset;
	struct damage d = {};
	size_t count, i;
	const struct lost *lost = scrub_lost(n, &count);

	for (i = 0; i < count; i++) {
		if (lost[i].to <= begin || (lost[i].first >= first &&
					    lost[i].first > n->table.gap_last))
			continue;
		if (d.last == 0)
			d.first = lost[i].first;
		d.last = lost[i].last;
		if (lost[i].silent != 0)
			d.silent = lost[i].silent;
	}
	return d;
}

/* The ends of a lost piece are not exact, so try the entry itself. */
static bool
is_lost(struct node *n, rk_index index)
{
	const struct lost *lost = scrub_lost_at(n, index);
	struct bytes text = {};
	struct rk_error ignored;
	rk_index end;
	bool is_damaged;

	if (lost == nullptr || (index > lost->first + 1 && index < lost->last))
		return lost != nullptr;
	is_damaged = history_read(machine_history(n->machine), index, index + 1,
				  1, &text, &end, &ignored) == RK_CORRUPT;
	bytes_close(&text);
	return is_damaged;
}

/* ---- which keys ---- */

static void
add_name(struct keys *names, struct slice escaped)
{
	keys_note(names, &(struct line){.index = 1,
					.type = RK_ENTRY_DATA,
					.key = escaped});
}

/* Note the key of a line in a damaged piece, unless it was written later. */
static void
note_line(const struct keys *table, const struct line *line, struct keys *names)
{
	char text[LIMIT_KEY_BYTES + 1];
	struct slice key = {(uint8_t *)text, line_key(line, text)};
	struct key_entry entry;

	if (keys_find(table, key, &entry)) {
		if (entry.index < (line->was != 0 ? line->was : line->index))
			add_name(names, line->key);
	} else if (line->type == RK_ENTRY_DELETE) {
		keys_note(names, line); /* It is gone, as it should be. */
	} else {
		add_name(names, line->key);
	}
}

/* Add the keys in the lost pieces to `names`. The pieces fail their checksums,
 * so they serve only to name keys. */
static void
search_gap(const struct node *n, const struct keys *table, struct keys *names)
{
	const struct history *h = machine_history(n->machine);
	size_t count, at, i;
	const struct lost *lost = scrub_lost(n, &count);
	const uint8_t *newline;
	struct bytes text = {};
	struct rk_error ignored;
	struct line line;
	uint64_t from;
	rk_index index;

	for (i = 0; i < count && i < PIECES_MOST; i++) {
		/* With the lines that reach into the piece and out of it. */
		if (history_line_before(h, lost[i].from, &from, &index,
					&ignored))
			from = lost[i].from;
		text.len = 0;
		history_salvage(h, from, sums_block_end(lost[i].to), &text);
		for (at = 0; (newline = memchr(text.data + at, '\n',
					       text.len - at)) != nullptr;
		     at = (size_t)(newline + 1 - text.data)) {
			if (line_scan(text.data + at, text.len - at, true,
				      &line) &&
			    line.key.len != 0)
				note_line(table, &line, names);
		}
	}
	bytes_close(&text);
}

/* The names in a sentence, and how many there are. */
struct listing {
	struct bytes *text;
	size_t most_bytes;
	size_t count;
	size_t omitted;
};

static void
list_key(struct listing *l, struct slice key)
{
	if (l->text->len >= l->most_bytes) {
		l->omitted++;
		return;
	}
	bytes_append_text(l->text, l->count++ == 0 ? "; these keys may be lost "
						     "or get an older value: "
						   : ", ");
	bytes_append(l->text, key.data, key.len);
}

/* Say what is lost with the damage, as a string in the empty `text`. Returns
 * whether that may be more than plain entries. */
static bool
describe(struct node *n, const struct damage *d, size_t most_bytes,
	 struct bytes *text)
{
	const struct keys *table = key_table_with_gap(n);
	struct listing l = {.text = text, .most_bytes = most_bytes};
	bool has_gap = n->table.gap_last != 0;
	struct keys *names = keys_new();
	struct key_entry entry;
	struct slice key;
	size_t i;

	bytes_printf(text, "entries %" PRIu64 " to %" PRIu64 " are damaged",
		     d->first, d->last);
	if (has_gap)
		search_gap(n, table, names);
	for (i = 0; i < keys_rows(table); i++) {
		if (keys_row(table, i, &key, &entry) && entry.at <= d->last &&
		    is_lost(n, entry.at) && !keys_find(names, key, &entry))
			list_key(&l, key);
	}
	for (i = 0; i < keys_rows(names); i++) {
		if (keys_row(names, i, &key, &entry))
			list_key(&l, key);
	}
	keys_free(names);
	if (l.omitted != 0)
		bytes_printf(text, " and %zu more", l.omitted);
	if (has_gap)
		bytes_append_text(text,
				  l.count != 0 ? "; so may the key of any line "
						 "that cannot be read"
					       : "; no key was found in them, "
						 "but a line that cannot be "
						 "read may have one");
	if (keep_limits_have_rules(n))
		bytes_append_text(text, "; no rule of --keep can keep them");
	bytes_append_char(text, '\0');
	return has_gap || l.count != 0 || keep_limits_have_rules(n);
}

/* ---- whether they may be given up ---- */

/* RK_REJECTED with `text` and what the operator can do, unless the change may
 * give up the damage. */
static enum rk_code
judge(const struct node *n, const struct change *c, const struct damage *d,
      rk_index first, const char *text, struct rk_error *err)
{
	if (forget_spec_of(c)->is_forced && first > d->last && d->silent == 0 &&
	    !scrub_lacks_space(n))
		return RK_OK;
	error_set(err, RK_REJECTED, "%s", text);
	if (scrub_lacks_space(n))
		return error_hint(err, "their repair waits for disk space");
	if (d->silent != 0)
		return error_hint(err,
				  "member %" PRIu64 " may have them, and does "
				  "not answer: start it, or remove it",
				  d->silent);
	if (d->last >= machine_applied(n->machine))
		return error_hint(err, "the damage is in the newest MiB; see "
				       "\"Damaged entries\" in raft-forget(1)");
	return error_hint(err,
			  "put the bytes back from a backup, or give them up: "
			  "raft-forget --force --before=%" PRIu64,
			  first > d->last ? first : d->last + 1);
}

enum rk_code
lost_keys_check(struct node *n, struct change *c, rk_index first,
		struct rk_error *err)
{
	struct damage d = find_damage(n, first);
	struct bytes *lost = &forget_spec_of(c)->lost, text = {};
	enum rk_code rc = RK_OK;

	n->forgetting->is_forced = false;
	if (d.last == 0) /* It may have been repaired meanwhile. */
		lost->len = 0;
	/* Without a table, keep_keys() waits. */
	if (d.last == 0 || n->addresses.version < VERSION_KEYS ||
	    key_table_with_gap(n) == nullptr)
		return RK_OK;
	/* Describe it only once, as that takes long. */
	if (lost->len != 0)
		rc = judge(n, c, &d, first, "more entries are damaged", err);
	else if (describe(n, &d, SHORT_BYTES, &text))
		rc = judge(n, c, &d, first, (const char *)text.data, err);
	else
		d.last = 0; /* Nothing in it is to stay. */
	bytes_close(&text);
	if (rc) {
		c->needs_time = false;
	} else if (d.last != 0) {
		n->forgetting->is_forced = true;
		if (lost->len == 0)
			describe(n, &d, REPLY_BYTES, lost);
	}
	return rc;
}

bool
lost_keys_gives_up(struct node *n, rk_index index)
{
	return n->forgetting->is_forced && is_lost(n, index);
}

void
lost_keys_report(const struct node *n, const struct change *c,
		 struct bytes *body)
{
	const char *text = (const char *)forget_spec_of(c)->lost.data;

	if (forget_spec_of(c)->lost.len == 0)
		return;
	if (!c->dry_run)
		trace_line(n->trace, TRACE_WARNING, "forgotten by force: %s",
			   text);
	/* The keys are from a line that was scanned, so they are UTF-8. */
	bytes_append_text(body, ",\"lost\":");
	json_write_steal(body, json_text(text));
}
