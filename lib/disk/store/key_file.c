/* key_file.c - DIR/keys: a checkpoint of the table of keys. */

#include "disk/store/key_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/file.h"
#include "base/limits.h"
#include "base/mem.h"

#define NAME     "keys"
#define TMP_NAME "keys.tmp"
#define HEAD     "rk-keys "
#define END      "end "

/* The longest first or last line. */
#define FRAME_BYTES 64
/* Bytes to read at a time. */
#define PIECE_BYTES (256U << 10)

struct key_writer {
	char *dir;
	int fd;
	uint64_t bytes;
	uint32_t crc32c;
	bool is_finished;
};

enum rk_code
key_writer_add(struct key_writer *w, struct slice rows, struct rk_error *err)
{
	if (rows.len == 0)
		return RK_OK;
	if (file_write(w->fd, rows.data, rows.len, w->bytes, err))
		return err->code;
	w->crc32c = crc32c(w->crc32c, rows.data, rows.len);
	w->bytes += rows.len;
	return RK_OK;
}

static enum rk_code
add_line(struct key_writer *w, const char *line, struct rk_error *err)
{
	return key_writer_add(
		w, (struct slice){(const uint8_t *)line, strlen(line)}, err);
}

enum rk_code
key_writer_open(const char *dir, rk_index from, struct key_writer **writer,
		struct rk_error *err)
{
	struct key_writer *w = mem_alloc(1, sizeof *w);
	char line[FRAME_BYTES];

	w->dir = mem_strdup(dir);
	w->fd = -1;
	snprintf(line, sizeof line, HEAD "%" PRIu64 "\n", from);
	if (file_open_empty(path_join(dir, TMP_NAME).text, &w->fd, err) ||
	    add_line(w, line, err)) {
		key_writer_close(w);
		return err->code;
	}
	*writer = w;
	return RK_OK;
}

enum rk_code
key_writer_finish(struct key_writer *w, rk_index upto, struct rk_error *err)
{
	char line[FRAME_BYTES];

	snprintf(line, sizeof line, END "%" PRIu64 " %" PRIu32 "\n", upto,
		 w->crc32c);
	if (add_line(w, line, err) || file_sync(w->fd, err) ||
	    file_publish(w->dir, TMP_NAME, NAME, err))
		return err->code;
	w->is_finished = true;
	return RK_OK;
}

void
key_writer_close(struct key_writer *w)
{
	struct rk_error ignored; /* The next file replaces this one. */

	if (w == nullptr)
		return;
	file_close(w->fd);
	if (!w->is_finished)
		(void)!file_unlink(path_join(w->dir, TMP_NAME).text, &ignored);
	mem_free(w->dir);
	mem_free(w);
}

struct key_reader {
	int fd;
	uint64_t offset; /* Of the next read. */
	uint32_t crc32c; /* Of all bytes returned so far. */
	struct bytes text;
	size_t used; /* Bytes of `text` that were returned. */
	struct path path;
};

void
key_reader_close(struct key_reader *r)
{
	if (r == nullptr)
		return;
	file_close(r->fd);
	bytes_close(&r->text);
	mem_free(r);
}

static enum rk_code
damaged(const struct key_reader *r, struct rk_error *err)
{
	return error_set(err, RK_CORRUPT, "%s: damaged before byte %" PRIu64,
			 r->path.text, r->offset);
}

static enum rk_code
read_more(struct key_reader *r, struct rk_error *err)
{
	size_t got;

	bytes_consume(&r->text, r->used);
	r->used = 0;
	if (file_read_at(r->fd, bytes_reserve(&r->text, PIECE_BYTES),
			 PIECE_BYTES, r->offset, &got, err))
		return err->code;
	if (got == 0)
		return damaged(r, err); /* The last line is missing. */
	r->text.len += got;
	r->offset += got;
	return RK_OK;
}

/* Read `WORD N\n` or `WORD N M\n`. */
static bool
read_frame(struct slice line, const char *word, uint64_t *n, uint64_t *m)
{
	size_t len = strlen(word);
	const char *text = (const char *)line.data + len;
	const char *blank;

	if (line.len <= len || memcmp(line.data, word, len) != 0)
		return false;
	len = line.len - len - 1;
	blank = m != nullptr ? memchr(text, ' ', len) : nullptr;
	if (m == nullptr)
		return bytes_parse_u64(text, len, LIMIT_NUMBER, n);
	return blank != nullptr &&
	       bytes_parse_u64(text, (size_t)(blank - text), LIMIT_NUMBER, n) &&
	       bytes_parse_u64(blank + 1, (size_t)(text + len - blank - 1),
			       UINT32_MAX, m);
}

enum rk_code
key_reader_open(const char *dir, rk_index *from, struct key_reader **reader,
		struct rk_error *err)
{
	struct key_reader *r = mem_alloc(1, sizeof *r);
	const uint8_t *newline;
	enum rk_code rc;

	r->path = path_join(dir, NAME);
	r->fd = -1;
	rc = file_open(r->path.text, FILE_READ, &r->fd, err);
	if (!rc)
		rc = read_more(r, err);
	newline = !rc ? memchr(r->text.data, '\n', r->text.len) : nullptr;
	r->used = newline != nullptr ? (size_t)(newline + 1 - r->text.data) : 0;
	if (!rc && !read_frame((struct slice){r->text.data, r->used}, HEAD,
			       from, nullptr))
		rc = damaged(r, err);
	if (rc) {
		key_reader_close(r);
		return rc;
	}
	r->crc32c = crc32c(0, r->text.data, r->used);
	*reader = r;
	return RK_OK;
}

/* The offset of the `end` line if `text` includes it, or else the end of the
 * last complete line. No row starts with a letter. */
static size_t
rows_end(struct slice text)
{
	const uint8_t *newline = memrchr(text.data, '\n', text.len);
	const uint8_t *before;
	size_t end = newline != nullptr ? (size_t)(newline + 1 - text.data) : 0;

	if (end == 0)
		return 0;
	before = memrchr(text.data, '\n', end - 1);
	if (before == nullptr)
		return text.data[0] == END[0] ? 0 : end;
	return before[1] == END[0] ? (size_t)(before + 1 - text.data) : end;
}

enum rk_code
key_reader_next(struct key_reader *r, struct slice *rows, rk_index *upto,
		struct rk_error *err)
{
	struct slice left = {r->text.data + r->used, r->text.len - r->used};
	size_t end = left.len > 0 ? rows_end(left) : 0;
	uint64_t crc;

	*upto = 0;
	*rows = (struct slice){};
	if (end > 0) {
		*rows = (struct slice){left.data, end};
		r->crc32c = crc32c(r->crc32c, left.data, end);
		r->used += end;
		return RK_OK;
	}
	if (left.len > 0 && left.data[left.len - 1] == '\n')
		return read_frame(left, END, upto, &crc) && crc == r->crc32c &&
				       *upto > 0
			       ? RK_OK
			       : damaged(r, err);
	return read_more(r, err);
}
