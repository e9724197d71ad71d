/* reader.c - read entries from a data directory, a segment or a snapshot,
 * without a member. */

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "offline/reader.h"

/* Which entries to read: struct rk_read with all defaults filled in. */
struct selection {
	rk_index from; /* [from, to) */
	rk_index to;
	unsigned types;
	bool repeats;
	struct sums_times times;
	const struct key_pattern *wanted; /* See reader_read(). */
	uint64_t skip; /* The number of selected entries to skip. */
};

/* One call of reader_read(). */
struct reading {
	struct rk_reader *r;
	struct selection selection;
	uint64_t count; /* Selected entries that visit() has seen. */
	bool (*entry)(void *user, const struct rk_entry *entry);
	void *user;
};

void
rk_reader_info(const struct rk_reader *r, struct rk_reader_info *info)
{
	*info = (struct rk_reader_info){
		.first = r->first,
		.last = r->last,
		.committed = r->committed,
		.torn_bytes = r->source.log.torn_bytes,
	};
}

enum rk_code
reader_seek(const struct rk_reader *r, rk_index from, struct reader_cursor *c,
	    struct rk_error *err)
{
	*c = (struct reader_cursor){.reader = r, .from = from};
	return archive_seek(&r->source.archive, from, &c->archive, err);
}

void
reader_cursor_close(struct reader_cursor *c)
{
	archive_cursor_close(&c->archive);
	*c = (struct reader_cursor){.reader = NULL};
}

/* Whether a line of the archive matches the log, apart from the mark of a
 * repeat. The log may still have data that are erased. */
static bool
matches_log(const struct rk_reader *r, struct slice text,
	    const struct line *line)
{
	const uint8_t *end;

	if (line->index < r->logged ||
	    line->index - r->logged >= r->crc_count ||
	    line->type == RK_ENTRY_GONE)
		return true;
	end = memrchr(text.data, line->repeat != 0 ? ',' : '}', text.len);
	return crc32c(0, text.data, (size_t)(end - text.data)) ==
	       r->crcs[line->index - r->logged];
}

enum rk_code
reader_next(struct reader_cursor *c, struct slice *text, struct line *line,
	    struct rk_error *err)
{
	const struct bytes *tail = &c->reader->tail;
	bool canonical;

	if (archive_next(&c->archive, text, line, err))
		return err->code;
	if (text->len > 0 && !matches_log(c->reader, *text, line))
		return error_set(err, RK_CORRUPT,
				 "%s: index %" PRIu64 " differs from the log",
				 c->reader->source.archive.path, line->index);
	while (text->len == 0 && c->at < tail->len) {
		canonical = line_scan(tail->data + c->at, tail->len - c->at,
				      true, line);
		assert(canonical); /* Checked when it was added. */
		if (line->index >= c->from)
			*text = (struct slice){tail->data + c->at, line->len};
		c->at += line->len;
	}
	return RK_OK;
}

/* Skip to the next block that may have entries in this time range. */
static enum rk_code
skip_blocks(struct rk_reader *r, struct reader_cursor *c,
	    struct sums_times times, struct rk_error *err)
{
	return archive_skip(&c->archive,
			    sums_find_times(&r->sums,
					    c->archive.offset + c->archive.at,
					    times),
			    err);
}

static bool
has_wanted_key(const struct key_pattern *wanted, const struct line *line)
{
	char key[LIMIT_KEY_BYTES + 1];

	return line->key.len > 0 &&
	       key_pattern_has(wanted, key, line_key(line, key));
}

static bool
is_selected(const struct selection *s, const struct line *line)
{
	return (s->types & 1U << line->type) != 0 &&
	       (s->repeats || line->repeat == 0) &&
	       line->time_ms >= s->times.first_ms &&
	       line->time_ms <= s->times.last_ms &&
	       (s->wanted != NULL ? has_wanted_key(s->wanted, line)
				  : s->repeats || !line_is_reserved(line));
}

/* Pass a line to the callback, unless it is to be skipped. False: stop. */
static bool
deliver(struct reading *g, struct slice text, const struct line *line)
{
	struct rk_entry entry;

	if (!is_selected(&g->selection, line) || g->count++ < g->selection.skip)
		return true;
	reader_fill_entry(g->r, text, line, &entry);
	return g->entry(g->user, &entry);
}

/* Deliver the selected entries from `from` on. */
static enum rk_code
visit(struct reading *g, rk_index from, struct rk_error *err)
{
	const struct selection *s = &g->selection;
	struct reader_cursor c;
	struct slice text;
	struct line line;
	enum rk_code rc;

	g->count = 0;
	do {
		rc = reader_seek(g->r, from, &c, err);
		while (rc == RK_OK) {
			rc = skip_blocks(g->r, &c, s->times, err);
			if (rc == RK_OK)
				rc = reader_next(&c, &text, &line, err);
			if (rc || text.len == 0 || line.index >= s->to ||
			    !deliver(g, text, &line))
				break;
			from = line.index + 1;
		}
		reader_cursor_close(&c);
	} while (rc != RK_OK && reader_recover(g->r, from));
	return rc;
}

/* Reduce the selection to its last `count` entries: search from the end, with a
 * growing window, until there are enough. */
static enum rk_code
select_last(struct reading *g, uint64_t count, struct rk_error *err)
{
	uint64_t window = count < LIMIT_NUMBER / 8 ? count : LIMIT_NUMBER / 8;
	struct selection *s = &g->selection;
	rk_index from;

	s->skip = UINT64_MAX; /* Only count them. */
	do {
		window = 4 * window + 64;
		from = s->to - s->from > window ? s->to - window : s->from;
		if (visit(g, from, err))
			return err->code;
	} while (g->count < count && from > s->from);
	s->from = from;
	s->skip = g->count > count ? g->count - count : 0;
	return RK_OK;
}

void
reader_fill_entry(struct rk_reader *r, struct slice text,
		  const struct line *line, struct rk_entry *entry)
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
	if (line->session != NULL) {
		memcpy(r->session, line->session, line->session_len);
		r->session[line->session_len] = '\0';
		entry->session = r->session;
	}
	if (line->type == RK_ENTRY_GONE) {
		entry->len = 0;
		return;
	}
	if (!line->base64 &&
	    memchr(line->data.data, '\\', line->data.len) == NULL)
		return; /* The data in the line need no decoding. */
	r->data.len = 0;
	line_decode_data(line, &r->data);
	entry->data = r->data.data;
	entry->len = r->data.len;
}

static enum rk_code
resolve(const struct rk_reader *r, const struct rk_read *what,
	struct selection *s, struct rk_error *err)
{
	uint64_t back = 0 - (uint64_t)what->from;

	*s = (struct selection){
		.from = r->first,
		.to = r->last + 1,
		.types = what->types != 0 ? what->types : 1U << RK_ENTRY_DATA,
		.repeats = what->repeats,
		.times = {what->since_ms,
			  what->until_ms ? what->until_ms : UINT64_MAX},
	};
	if (what->to != 0 && what->to < r->last)
		s->to = what->to + 1;
	if (what->from > 0) {
		s->from = (rk_index)what->from;
		if (s->from < r->first) {
			error_set(err, RK_ABSENT,
				  "%s: entry %" PRIu64
				  " has been %s; the first held is %" PRIu64,
				  r->source.path, s->from,
				  r->source.snapshot.begin.index > 1
					  ? "forgotten"
					  : "compacted",
				  r->first);
			return error_hint(err, "raft-dump -i %" PRIu64 ": %s",
					  r->first, r->source.path);
		}
	} else if (what->from < 0 && back <= r->last &&
		   r->last + 1 - back > r->first) {
		s->from = r->last + 1 - back;
	}
	return RK_OK;
}

/* Load the time range of each block of the archive. If the member has not
 * recorded these, all blocks are read. */
static void
load_times(struct rk_reader *r)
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

enum rk_code
rk_reader_read(struct rk_reader *r, const struct rk_read *what,
	       bool (*entry)(void *user, const struct rk_entry *entry),
	       void *user, struct rk_error *err)
{
	return reader_read(r, what, NULL, entry, user, err);
}

enum rk_code
reader_read(struct rk_reader *r, const struct rk_read *what,
	    const struct key_pattern *wanted,
	    bool (*entry)(void *user, const struct rk_entry *entry), void *user,
	    struct rk_error *err)
{
	struct reading reading = {.r = r, .entry = entry, .user = user};
	struct selection *s = &reading.selection;

	if (resolve(r, what, s, err))
		return err->code;
	s->wanted = wanted;
	if (what->since_ms > 0 || what->until_ms > 0)
		load_times(r);
	if (s->from < s->to) {
		if (what->last != 0 && select_last(&reading, what->last, err))
			return err->code;
		if (visit(&reading, s->from, err))
			return err->code;
	}
	if (r->damage.code != RK_OK && (what->to == 0 || what->to > r->last)) {
		*err = r->damage;
		return err->code;
	}
	return RK_OK;
}

/* ---- metadata ---- */

/* Find the members: those of the newest configuration entry, or else those in
 * the snapshot's header. A configuration counts even if it is not committed
 * (Raft thesis, section 4.1). */
static enum rk_code
find_members(struct rk_reader *r, rk_term *last_term, struct rk_error *err)
{
	struct reader_cursor c;
	struct slice text;
	struct line line;
	enum rk_code rc;

	r->members.len = 0;
	bytes_append(&r->members, r->source.snapshot.addresses.data,
		     r->source.snapshot.addresses.len);
	*last_term = r->source.snapshot.meta.last.term;
	rc = reader_seek(r, r->source.snapshot.meta.last.index + 1, &c, err);
	while (rc == RK_OK) {
		rc = reader_next(&c, &text, &line, err);
		if (rc || text.len == 0)
			break;
		*last_term = line.term;
		if (line.type != RK_ENTRY_CONFIGURATION)
			continue;
		r->members.len = 0;
		line_decode_data(&line, &r->members);
	}
	reader_cursor_close(&c);
	return rc;
}

enum rk_code
rk_reader_meta(struct rk_reader *r, struct rk_meta *meta, struct rk_error *err)
{
	struct rk_meta m = {
		.kind = r->kind,
		.cluster = r->source.identity.node ? r->source.identity.cluster
						   : r->source.snapshot.cluster,
		.incarnation = r->source.identity.incarnation,
		.node = r->source.identity.node,
		.format = r->source.identity.format,
		.term = r->source.log.hard_state.term,
		.vote = r->source.log.hard_state.vote,
	};

	if (find_members(r, &m.last_term, err))
		return err->code;
	if (r->source.snapshot.meta.last.index > 0)
		snapshot_header_show(&r->source.snapshot, &m.snapshot);
	if (r->members.len > 0) {
		bytes_append_char(&r->members, '\0');
		m.members = (const char *)r->members.data;
	}
	if (r->damage.code != RK_OK) {
		*err = r->damage;
		return err->code;
	}
	*meta = m;
	return RK_OK;
}
