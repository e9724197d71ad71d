/* reader_sums.c - compare the lines that a reader uses with their checksums.
 *
 * A directory has a checksum for each block of its newest snapshot, or else one
 * for the whole snapshot. Later entries are compared with the log. A backup has
 * one checksum for the whole file. */

#include <inttypes.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/mem.h"
#include "disk/offline/reader.h"
#include "disk/store/erasing.h"
#include "disk/store/history_files.h"

void
sums_add_logged(struct logged *l, struct slice text, rk_index index)
{
	if (l->count == 0)
		l->first = index;
	l->crcs = mem_grow(l->crcs, &l->cap, l->count + 1, sizeof *l->crcs);
	l->crcs[l->count++] = crc32c(0, text.data, text.len - strlen("}\n"));
}

bool
sums_logged_differs(const struct logged *l, struct slice text,
		    const struct line *line)
{
	const uint8_t *end;

	if (line->index < l->first || line->index - l->first >= l->count ||
	    line->type == RK_ENTRY_GONE)
		return false;
	end = memrchr(text.data, line->repeat != 0 ? ',' : '}', text.len);
	return crc32c(0, text.data, (size_t)(end - text.data)) !=
	       l->crcs[line->index - l->first];
}

static struct piece
payload_of(const struct snapshot_header *h)
{
	return (struct piece){h->begin.offset, snapshot_end(h), h->begin.crc32c,
			      snapshot_end_crc32c(h)};
}

/* Open the history of `dir`, if the source is one of its files. */
static bool
open_whole(struct reader *r, const char *dir, const struct snapshot_header *h)
{
	const struct part *const own = r->source.archive.parts.items;
	struct history_files parts = {};
	const struct part *found;
	struct rk_error ignored;
	struct path where;

	if (history_files_find(dir, &h->begin, &parts, &where, &ignored))
		parts_close(&parts);
	found = reader_find_part(&parts, own->fd);
	if (found != nullptr) {
		r->proof.shift = found->from - own->from;
		if (archive_open_parts(where.text, &parts, snapshot_end(h),
				       &r->proof.whole, &ignored))
			archive_close(&r->proof.whole);
	}
	parts_close(&parts);
	return r->proof.whole.path != nullptr;
}

static enum rk_code
add_line(void *context, struct slice text, const struct line *line,
	 struct rk_error *err)
{
	(void)err;
	sums_add_logged(context, text, line->index);
	return RK_OK;
}

/* Read the log of `dir`, if the source is a file of its history. No line of the
 * history is read for this, as any of them may be damaged. */
static void
load_log(struct reader *r, const char *dir)
{
	struct logged *const logged = &r->proof.logged;
	struct history_files parts = {};
	struct rk_error ignored;
	struct source home;
	struct path where;
	enum rk_code rc;
	int attempts = 0;

	source_init(&home, dir);
	if (!source_identify(&home, &ignored) &&
	    !source_find_snapshot(&home, &ignored) &&
	    !history_files_find(dir, &home.snapshot.begin, &parts, &where,
				&ignored) &&
	    reader_find_part(&parts, r->source.archive.parts.items[0].fd) !=
		    nullptr) {
		do {
			logged->count = 0;
			rc = source_read_log(&home, add_line, logged, &ignored);
		} while (rc == RK_ABSENT && ++attempts < SOURCE_ATTEMPTS);
		if (home.is_replaced)
			logged->count = 0;
	}
	parts_close(&parts);
	source_close(&home);
}

/* Load the checksums that hold now. None do while data are being erased. */
static void
load(struct reader *r)
{
	const struct source *const s = &r->source;
	const bool is_directory = s->identity.node != 0;
	const struct path dir = is_directory ? path_printf("%s", s->path)
					     : reader_home(s->path);
	struct snapshot_header h = {};
	struct erased_list list = {};
	struct reader_proof *const p = &r->proof;
	struct rk_error ignored;
	bool is_erasing = false;
	size_t skipped;

	sums_close(&p->sums);
	archive_close(&p->whole);
	p->payload = (struct piece){};
	p->shift = 0;
	p->is_loaded = true;
	if (!erasing_find(dir.text, &list, &is_erasing, &ignored) &&
	    !is_erasing &&
	    !snapshot_newest(dir.text, false, &h, &skipped, &ignored) &&
	    (is_directory || open_whole(r, dir.text, &h))) {
		p->payload = payload_of(&h);
		snapshot_sums_load(dir.text, &p->sums);
		if (!snapshot_has_sums(&h, &p->sums))
			sums_close(&p->sums);
	} else if (!is_directory && !is_erasing &&
		   s->snapshot.begin.offset == 0) {
		/* A snapshot's two files may have been copied elsewhere. */
		p->payload = payload_of(&s->snapshot);
		p->shift = 0;
	}
	erased_close(&list);
	snapshot_header_close(&h);
}

/* Find the smallest piece with a checksum that contains `offset`. */
static bool
find_piece(const struct reader_proof *p, uint64_t offset, struct piece *piece)
{
	*piece = p->payload;
	if (offset < piece->from || offset >= piece->to)
		return false;
	if (p->sums.bytes == 0 || offset < p->sums.begin.offset)
		return true;
	if (sums_block(offset) > piece->from &&
	    sums_block(offset) >= p->sums.begin.offset)
		piece->from = sums_before(&p->sums, offset, &piece->before);
	if (sums_block_end(offset) < piece->to) {
		piece->to = sums_block_end(offset);
		piece->crc32c = sums_at(&p->sums, piece->to);
	}
	return true;
}

/* The tail continues the archive. A piece that is not wholly here belongs to a
 * newer snapshot, and cannot be judged. */
static bool
is_damaged(const struct reader *r, const struct piece *piece)
{
	struct archive a = r->proof.whole.path != nullptr ? r->proof.whole
							  : r->source.archive;
	const uint64_t more = piece->to > a.end ? piece->to - a.end : 0;
	struct rk_error ignored;
	uint32_t crc = piece->before;

	if (piece->from < a.start || piece->from >= a.end || more > r->tail.len)
		return false;
	a.start = piece->from;
	a.end = piece->to - more;
	if (archive_sum(&a, &crc, &ignored))
		return true;
	if (more > 0)
		crc = crc32c(crc, r->tail.data, (size_t)more);
	return crc != piece->crc32c;
}

/* A running member may have erased or forgotten entries. So a difference counts
 * only if the piece's checksum is the same before and after it is read. */
static void
check_piece(struct reader *r, uint64_t offset)
{
	struct reader_proof *p = &r->proof;
	struct piece now;
	int attempts;

	for (attempts = 0; attempts < SOURCE_ATTEMPTS; attempts++) {
		if (!is_damaged(r, &p->last))
			return;
		load(r);
		if (!find_piece(p, offset, &now))
			return;
		if (now.from == p->last.from && now.to == p->last.to &&
		    now.crc32c == p->last.crc32c) {
			if (p->bad.to == 0 || now.from < p->bad.from)
				p->bad = now;
			return;
		}
		p->last = now;
	}
}

void
reader_check_line(struct reader *r, const struct reader_cursor *c)
{
	struct reader_proof *const p = &r->proof;
	uint64_t end, at;

	if (r->is_backup || c->line.index > r->source.archive.last ||
	    r->source.archive.path == nullptr ||
	    (r->logged.count > 0 && c->line.index >= r->logged.first))
		return;
	if (!p->is_loaded)
		load(r);
	end = p->shift + c->archive.offset + c->archive.at;
	if (r->source.identity.node == 0 && !p->has_logged &&
	    (end - c->text.len < p->payload.from || end > p->payload.to)) {
		p->has_logged = true;
		load_log(r, reader_home(r->source.path).text);
		/* What has left the log by now is in a newer snapshot. */
		load(r);
		end = p->shift + c->archive.offset + c->archive.at;
	}
	if (p->differs == 0 &&
	    sums_logged_differs(&p->logged, c->text, &c->line))
		p->differs = c->line.index;
	for (at = end - c->text.len; at < end; at = p->last.to) {
		if (at >= p->last.from && at < p->last.to)
			continue;
		if (!find_piece(p, at, &p->last)) {
			p->last.to = 0;
			return;
		}
		check_piece(r, at);
	}
}

enum rk_code
reader_check_read(struct reader *r, struct rk_error *err)
{
	struct reader_proof *p = &r->proof;

	if (!p->is_backup_intact && reader_check_backup(r, err))
		return err->code;
	p->is_backup_intact = true;
	if (p->bad.to == 0 && p->differs != 0) {
		error_set(err, RK_CORRUPT,
			  "%s: index %" PRIu64 " differs from the log",
			  r->source.path, p->differs);
		return error_hint(err, "read the data directory instead, which "
				       "has both copies");
	}
	if (p->bad.to == 0)
		return RK_OK;
	/* The damage may be in entries for which the log stands in. */
	reader_recover(r, r->first);
	if (r->source.identity.node != 0 && p->bad.to > r->source.archive.end &&
	    !is_damaged(r, &p->bad)) {
		p->bad.to = 0;
		return RK_OK;
	}
	error_set(err, RK_CORRUPT,
		  "%s: bad checksum over bytes %" PRIu64 " to %" PRIu64
		  " of the history",
		  r->source.path, p->bad.from, p->bad.to);
	return error_hint(err, "entries from there may be wrong; read another "
			       "member's directory, or a backup");
}
