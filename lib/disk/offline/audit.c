/* audit.c - compare a history with a head that was kept elsewhere.
 *
 * The source is read twice. Heads and the records of erasures come after their
 * entries, so the first pass collects them, and the second one hashes. Nothing
 * in the source is trusted unless a chain of hashes leads to it from the head
 * on paper. */

#include <inttypes.h>
#include <string.h>

#include "base/error.h"
#include "base/file.h"
#include "base/lazy.h"
#include "base/mem.h"
#include "disk/offline/head_text.h"
#include "disk/offline/reader.h"
#include "entry/key.h"
#include "net/wire/codec_members.h"
#include "net/wire/signed_head.h"

#define PAPER_FILE_BYTES     (64U << 10)
#define AUTHORITY_FILE_BYTES (16U << 20)

/* An entry of KEY_HEAD. */
struct found_head {
	rk_index index;
	uint8_t hash[SECRET_HASH];
	struct bytes data;
	struct chain_head head; /* Empty unless it is in the chain. */
};

struct audit {
	const struct rk_head_check *what;
	struct paper paper;
	struct bytes authority;
	struct reader *reader;
	struct found_head *heads; /* In the order of the log. */
	size_t count;
	size_t cap;
	struct chain_erasures erasures;
	rk_index kept; /* A configuration forgets the entries before it. */
	struct chain_walk walk;
	rk_index *gone; /* The erased entries that were verified. */
	size_t gone_count;
	size_t gone_cap;
};

enum rk_code
rk_head_line(const void *data, size_t len, char line[RK_HEAD_LINE_BYTES],
	     struct rk_error *err)
{
	struct chain_head head = {};
	uint8_t hash[SECRET_HASH];
	struct paper paper;
	enum rk_code rc;

	if (lazy_load(LAZY_GNUTLS, err))
		return err->code;
	rc = signed_head_decode((struct slice){data, len},
				(struct slice){nullptr, 0}, &head, err);
	paper.last = head.last;
	signed_head_close(&head);
	if (rc)
		return error_wrap(err, "not a valid head");
	secret_hash_bytes(data, len, hash);
	memcpy(paper.hash, hash, PAPER_HASH);
	head_text_write(&paper, line);
	return RK_OK;
}

/* ---- what the auditor brings ---- */

static enum rk_code
read_paper(const char *path, struct paper *paper, struct rk_error *err)
{
	struct bytes text = {};
	enum rk_code rc = trust_file_read(path, PAPER_FILE_BYTES, &text, err);

	if (!rc &&
	    head_text_read((struct slice){text.data, text.len}, paper, err)) {
		error_wrap(err, "%s", path);
		rc = error_hint(err,
				"compare it with the original; the history "
				"was not examined");
	}
	bytes_close(&text);
	return rc ? err->code = RK_USAGE : RK_OK;
}

static enum rk_code
read_authority(const char *path, struct bytes *pem, struct rk_error *err)
{
	static const char label[] = "CERTIFICATE-----";

	if (trust_file_read(path, AUTHORITY_FILE_BYTES, pem, err))
		return err->code = RK_USAGE;
	if (memmem(pem->data, pem->len, label, strlen(label)) == nullptr)
		return error_set(err, RK_USAGE,
				 "%s: no certificate in PEM format", path);
	return RK_OK;
}

/* ---- the first pass ---- */

static void
note_head(struct audit *a, const struct line *line)
{
	struct found_head *f;

	a->heads = mem_grow(a->heads, &a->cap, a->count + 1, sizeof *a->heads);
	f = &a->heads[a->count++];
	*f = (struct found_head){.index = line->index};
	line_decode_data(line, &f->data);
	secret_hash_bytes(f->data.data, f->data.len, f->hash);
}

static void
note_configuration(struct audit *a, const struct line *line)
{
	struct configuration members;
	struct addresses addresses;
	struct bytes data = {};
	struct rk_error ignored;

	signed_erasures_note(&a->erasures, line);
	line_decode_data(line, &data);
	if (members_decode((struct slice){data.data, data.len}, &members,
			   &addresses, &ignored) == RK_OK &&
	    a->kept < addresses.kept.index)
		a->kept = addresses.kept.index;
	bytes_close(&data);
}

static enum rk_code
collect(struct audit *a, struct rk_error *err)
{
	struct reader_cursor c = {.reader = a->reader};
	enum rk_code rc;

	while ((rc = reader_next(&c, err)) == RK_OK && c.text.len > 0) {
		if (c.line.type == RK_ENTRY_CONFIGURATION)
			note_configuration(a, &c.line);
		else if (c.line.key.len == strlen(KEY_HEAD) &&
			 memcmp(c.line.key.data, KEY_HEAD, c.line.key.len) == 0)
			note_head(a, &c.line);
	}
	archive_cursor_close(&c.archive);
	return rc;
}

/* ---- the chain ---- */

/* The last head before `end` whose hash begins with these bytes; or null. */
static struct found_head *
find_head(const struct audit *a, size_t end, const uint8_t *hash, size_t len)
{
	while (end-- > 0) {
		if (memcmp(a->heads[end].hash, hash, len) == 0)
			return &a->heads[end];
	}
	return nullptr;
}

static enum rk_code
decode(const struct audit *a, struct found_head *f, struct rk_error *err)
{
	if (signed_head_decode(
		    (struct slice){f->data.data, f->data.len},
		    (struct slice){a->authority.data, a->authority.len},
		    &f->head, err))
		return error_wrap(err, "%s: the head in entry %" PRIu64,
				  a->what->source, f->index);
	return RK_OK;
}

/* Decode the head `f`, and those before it as far as they leave no gap. */
static enum rk_code
follow_chain(const struct audit *a, struct found_head *f, struct rk_error *err)
{
	rk_index last = a->paper.last;

	while (f != nullptr && last >= a->reader->first) {
		if (decode(a, f, err))
			return err->code;
		if (f->head.last != last) {
			signed_head_close(&f->head);
			break;
		}
		last = f->head.first - 1;
		f = find_head(a, (size_t)(f - a->heads), f->head.previous,
			      SECRET_HASH);
	}
	return RK_OK;
}

static enum rk_code
report_no_head(const struct audit *a, struct rk_error *err)
{
	if (a->reader->last <= a->paper.last) {
		error_set(err, RK_CORRUPT,
			  "%s: ends with entry %" PRIu64
			  ", before the head for the entries up to %" PRIu64,
			  a->what->source, a->reader->last, a->paper.last);
		return error_hint(err, "it was truncated, or is older than the "
				       "head");
	}
	error_set(err, RK_CORRUPT, "%s: does not contain this head",
		  a->what->source);
	return error_hint(err, "the head has no typing error, so the history "
			       "was rewritten or truncated, or is another "
			       "cluster's");
}

/* ---- the second pass ---- */

/* Compare the entries with one head; `*first` is the first that could be. */
static enum rk_code
compare(struct audit *a, const struct chain_head *h, rk_index *first,
	struct rk_error *err)
{
	struct reader_cursor c = {.reader = a->reader};
	enum rk_code rc = RK_OK;
	rk_index next;

	*first = c.from = signed_walk_begin(&a->walk, h, a->reader->first);
	for (next = c.from; !rc && next <= h->last; next++) {
		rc = reader_next(&c, err);
		if (rc)
			break;
		if (c.text.len == 0 || c.line.index != next)
			rc = error_set(err, RK_CORRUPT,
				       "entry %" PRIu64 " is missing", next);
		else
			rc = signed_walk_step(&a->walk, c.text, &c.line,
					      &a->erasures, err);
		if (rc) {
			error_wrap(err, "%s", a->what->source);
		} else if (c.line.type == RK_ENTRY_GONE) {
			a->gone = mem_grow(a->gone, &a->gone_cap,
					   a->gone_count + 1, sizeof *a->gone);
			a->gone[a->gone_count++] = next;
		}
	}
	archive_cursor_close(&c.archive);
	return rc;
}

/* Compare the entries with all heads of the chain; `*first` is the first that
 * could be. */
static enum rk_code
compare_all(struct audit *a, rk_index *first, struct rk_error *err)
{
	rk_index from;
	size_t i;

	*first = a->paper.last + 1;
	for (i = 0; i < a->count; i++) {
		if (a->heads[i].head.last == 0)
			continue;
		if (compare(a, &a->heads[i].head, &from, err))
			return err->code;
		if (from < *first)
			*first = from;
	}
	return RK_OK;
}

/* A head covers the entry of the previous one, unless it ended early. That
 * entry is never before the head's first, so a source that begins earlier must
 * have it. */
static enum rk_code
check_links(const struct audit *a, struct rk_error *err)
{
	static const uint8_t none[SECRET_HASH];
	size_t i;

	for (i = 0; i < a->count; i++) {
		const struct chain_head *h = &a->heads[i].head;

		if (h->first > a->reader->first &&
		    memcmp(h->previous, none, SECRET_HASH) != 0 &&
		    find_head(a, i, h->previous, SECRET_HASH) == nullptr)
			return error_set(
				err, RK_CORRUPT,
				"%s: the head for the entries before %" PRIu64
				" was changed or removed",
				a->what->source, h->first);
	}
	return RK_OK;
}

static void
report_erased(const struct audit *a, struct rk_head_result *result)
{
	const struct chain_erasure *e;
	size_t i;

	for (i = 0; i < a->gone_count; i++) {
		e = signed_erasures_find(&a->erasures, a->gone[i]);
		if (e == nullptr || e->record <= a->paper.last) {
			result->erased_before++;
			continue;
		}
		result->erased_since++;
		if (a->what->erased != nullptr)
			a->what->erased(a->what->user, e->index, e->record,
					e->time_ms);
	}
}

/* ---- the bytes after the entries ---- */

static enum rk_code
report_rest(const char *path, uint64_t bytes, struct rk_error *err)
{
	if (bytes == 0)
		return RK_OK;
	error_set(err, RK_CORRUPT,
		  "%s: the last %" PRIu64 " bytes are not a whole entry", path,
		  bytes);
	return error_hint(err, "the file was cut off, or something was added");
}

/* The reader leaves out what follows the last entry of a file, as a member may
 * be writing it. But other programs could take that for an entry. */
static enum rk_code
check_rest(const struct reader *r, struct rk_error *err)
{
	const struct source *s = &r->source;
	const struct archive *lines = &s->archive;
	enum rk_code rc;
	uint64_t size;
	int fd;

	if (s->identity.node != 0)
		return RK_OK;
	if (r->damage.code) {
		*err = r->damage;
		return err->code;
	}
	if (r->is_backup)
		return reader_check_backup(r, err);
	/* A segment, or the header of a snapshot in a directory. */
	if (lines->path == nullptr || strcmp(lines->path, s->path) != 0)
		return report_rest(s->path, s->log.torn_bytes, err);
	if (file_open(s->path, FILE_READ, &fd, err))
		return err->code;
	rc = file_size(fd, &size, err);
	if (!rc)
		rc = report_rest(s->path, size - lines->end, err);
	file_close(fd);
	return rc;
}

/* ---- the whole check ---- */

static enum rk_code
read_source(struct audit *a, struct rk_error *err)
{
	const char *path = a->what->source;
	enum rk_code rc = reader_open(path, false, &a->reader, err);

	if (rc == RK_ABSENT)
		return err->code = RK_USAGE;
	if (rc || source_check_history(&a->reader->source, err) ||
	    collect(a, err)) {
		if (err->code == RK_CORRUPT && err->hint[0] == '\0')
			error_hint(err, "an export must be the unchanged "
					"output of raft-dump --all -J for a "
					"cluster or a snapshot");
		return err->code;
	}
	if (a->reader->first > 1 && a->reader->first > a->kept)
		return error_set(err, RK_CORRUPT,
				 "%s: the entries before %" PRIu64
				 " are missing, and no entry says that they "
				 "were forgotten",
				 path, a->reader->first);
	return RK_OK;
}

static enum rk_code
audit(struct audit *a, struct rk_head_result *result, struct rk_error *err)
{
	const struct rk_head_check *what = a->what;
	struct found_head *f;
	rk_index first;

	if (read_paper(what->head_file, &a->paper, err) ||
	    (what->cacert != nullptr &&
	     read_authority(what->cacert, &a->authority, err)) ||
	    read_source(a, err))
		return err->code;
	f = find_head(a, a->count, a->paper.hash, PAPER_HASH);
	if (f == nullptr && a->reader->first <= a->paper.last)
		return report_no_head(a, err);
	if (follow_chain(a, f, err) || compare_all(a, &first, err) ||
	    check_links(a, err) || check_rest(a->reader, err))
		return err->code;
	if (f == nullptr || first > a->paper.last) {
		error_set(err, RK_REJECTED,
			  "%s: nothing is verified: it begins with entry "
			  "%" PRIu64 ", and has no whole block of this head",
			  what->source, a->reader->first);
		return error_hint(err, "use a newer head, or an older backup");
	}
	*result = (struct rk_head_result){.first = first,
					  .last = a->paper.last,
					  .source_last = a->reader->last,
					  .signer = f->head.signer,
					  .time_ms = f->head.time_ms};
	report_erased(a, result);
	return RK_OK;
}

enum rk_code
rk_head_check(const struct rk_head_check *what, struct rk_head_result *result,
	      struct rk_error *err)
{
	struct audit a = {.what = what};
	struct rk_error own; /* Also set on success, by absent files. */
	enum rk_code rc;

	*result = (struct rk_head_result){};
	if (error_check_spare(what->spare, "rk_head_check", err) ||
	    lazy_load(LAZY_GNUTLS, err))
		return err->code;
	if (what->source == nullptr || what->head_file == nullptr)
		return error_set(err, RK_USAGE,
				 "a source and a head are needed");
	rc = audit(&a, result, &own);
	if (a.reader != nullptr)
		rc = reader_check_unmoved(a.reader, a.reader->first, rc, &own);
	if (rc == RK_ABSENT) /* A running member has removed a file. */
		rc = own.code = RK_FAILED;
	if (!rc && result->first > 1)
		rc = error_set(&own, RK_ABSENT,
			       "%s: not the whole history: entries were "
			       "forgotten, and those before %" PRIu64
			       " are not verified",
			       what->source, result->first);
	if (rc)
		*err = own;
	while (a.count-- > 0) {
		signed_head_close(&a.heads[a.count].head);
		bytes_close(&a.heads[a.count].data);
	}
	mem_free(a.heads);
	mem_free(a.gone);
	mem_free(a.erasures.items);
	bytes_close(&a.walk.sum.scratch);
	bytes_close(&a.authority);
	rk_reader_close(reader_handle(a.reader));
	return rc;
}
