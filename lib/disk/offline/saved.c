/* saved.c - read a saved snapshot from a file or a pipe, or inspect a data
 * directory that is used instead. */

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "disk/offline/saved.h"
#include "disk/store/log_begun.h"
#include "entry/line.h"
#include "net/wire/snapshot_check.h"

#define PIECE 262144 /* Bytes to read at a time. */

/* Enough for `{"trailer":{"crc32c":4294967295}}` and a newline. */
#define TRAILER_BYTES_MAX 64

static enum rk_code
fill_unpacked(struct saved *s, struct rk_error *err)
{
	size_t got;

	if (unpack_read(s->unpack, bytes_reserve(&s->buffer, PIECE), PIECE,
			&got, err))
		return error_wrap(err, "%s", s->name);
	s->buffer.len += got;
	s->ended = got == 0;
	return RK_OK;
}

/* Read more into the buffer; sets s->ended at the end of the file. */
static enum rk_code
fill(struct saved *s, struct rk_error *err)
{
	ssize_t got;

	if (s->unpack != nullptr)
		return fill_unpacked(s, err);
	do
		got = read(s->fd, bytes_reserve(&s->buffer, PIECE), PIECE);
	while (got < 0 && errno == EINTR);
	if (got < 0)
		return error_set(err, RK_FAILED, "%s: read: %s", s->name,
				 strerror(errno));
	s->buffer.len += (size_t)got;
	s->ended = got == 0;
	return RK_OK;
}

/* Move the next line, of at most `max` bytes, from the buffer to `line`. */
static enum rk_code
read_line(struct saved *s, const char *what, size_t max, struct bytes *line,
	  struct rk_error *err)
{
	const uint8_t *newline = nullptr;
	size_t seen = 0;
	size_t len;

	for (;;) {
		if (seen < s->buffer.len)
			newline = memchr(s->buffer.data + seen, '\n',
					 s->buffer.len - seen);
		if (newline != nullptr)
			break;
		seen = s->buffer.len;
		if (s->ended || seen > max)
			return error_set(err, RK_CORRUPT, "%s: no %s line",
					 s->name, what);
		if (fill(s, err))
			return err->code;
	}
	len = (size_t)(newline + 1 - s->buffer.data);
	bytes_append(line, s->buffer.data, len);
	bytes_consume(&s->buffer, len);
	return RK_OK;
}

static enum rk_code
refuse_incomplete(const struct saved *s, struct rk_error *err)
{
	error_wrap(err, "%s", s->name);
	return error_hint(err, "use another one; raft-dump prints the entries "
			       "that it has");
}

/* ---- a directory ---- */

static enum rk_code
note_members(struct saved *s, const struct bytes *text, struct rk_error *err)
{
	return members_decode((struct slice){text->data, text->len},
			      &s->header.meta.configuration.configuration,
			      &s->addresses, err);
}

static enum rk_code
inspect_line(void *context, struct slice text, const struct line *line,
	     struct rk_error *err)
{
	struct saved *s = context;
	struct bytes data = {};
	enum rk_code rc;

	(void)text;
	if (line->index <= s->source.snapshot.meta.last.index ||
	    s->source.is_replaced)
		return RK_OK;
	s->header.meta.last = (struct log_end){line->index, line->term};
	s->header.time_ms = line->time_ms;
	if (line->type != RK_ENTRY_CONFIGURATION)
		return RK_OK;
	line_decode_data(line, &data);
	rc = note_members(s, &data, err);
	bytes_close(&data);
	return rc ? error_wrap(err, "%s: its members", s->name) : RK_OK;
}

static enum rk_code
inspect_log(struct saved *s, struct rk_error *err)
{
	struct source *from = &s->source;
	rk_index covered = from->snapshot.meta.last.index;

	s->salvage = remains_salvage_log(from);
	if (remains_read_log(from, s->salvage, inspect_line, s, err))
		return err->code;
	/* If there ever were segments, their entries are lost. */
	if (s->salvage == nullptr && from->is_new &&
	    source_check_new(from, err))
		return err->code != RK_CORRUPT
			       ? err->code
			       : error_hint(err,
					    "use another directory; or, to "
					    "begin with the history alone, a "
					    "copy without log.begun");
	if (s->salvage == nullptr && from->log.compacted.index > covered)
		return error_set(err, RK_CORRUPT,
				 "%s: the entries %" PRIu64 " to %" PRIu64
				 " are missing",
				 s->name, covered + 1,
				 from->log.compacted.index);
	if (!from->is_new &&
	    log_begun_check_end(from->path, from->snapshot.meta.last,
				s->header.meta.last.index, err))
		return err->code != RK_CORRUPT
			       ? err->code
			       : error_set(err, RK_CORRUPT,
					   "%s: entry %" PRIu64
					   " is lost, and the history has "
					   "later ones",
					   s->name,
					   s->header.meta.last.index + 1);
	if (s->header.meta.last.index == 0)
		return error_set(err, RK_ABSENT, "%s: there are no entries",
				 s->name);
	return RK_OK;
}

static enum rk_code
inspect_snapshot(struct saved *s, struct rk_error *err)
{
	const struct snapshot_header *h = &s->source.snapshot;

	if (remains_find_snapshot(&s->source, err))
		return err->code;
	if (h->meta.last.index == 0)
		return RK_OK;
	s->header.meta.last = h->meta.last;
	s->header.time_ms = h->time_ms;
	return note_members(s, &h->addresses, err);
}

/* RK_ABSENT: there are no entries. RK_REJECTED: a process uses the directory.
 * RK_CORRUPT: it is damaged. */
static enum rk_code
open_directory(struct saved *s, struct rk_error *err)
{
	struct identity *identity = &s->source.identity;
	struct rk_error own; /* Some files may be absent. */

	source_init(&s->source, s->name);
	if (identity_read_either(s->name, identity, &own) ||
	    source_check_history(&s->source, &own) ||
	    identity_check_unused(s->name, &own) || inspect_snapshot(s, &own) ||
	    inspect_log(s, &own)) {
		*err = own;
		return err->code;
	}
	if (snapshot_check_beginning(s->source.snapshot.begin.index,
				     s->addresses.kept.index, err))
		return refuse_incomplete(s, err);
	memcpy(s->header.cluster, identity->cluster, STORE_ID_TEXT);
	memcpy(s->header.machine, "log", sizeof "log");
	return RK_OK;
}

/* ---- a file ---- */

enum rk_code
saved_refuse_compressed(const char *name, struct slice start,
			struct rk_error *err)
{
	static const char *const formats[][2] = {{"\x1f\x8b", "gzip"},
						 {"\xfd\x37zXZ", "xz"},
						 {"BZh", "bzip2"},
						 {"\x28\xb5\x2f\xfd", "zstd"},
						 /* As pzstd begins a file. */
						 {"\x50\x2a\x4d\x18", "zstd"}};
	size_t i, len;

	for (i = 0; i < LEN(formats); i++) {
		len = strlen(formats[i][0]);
		if (start.len < len ||
		    memcmp(start.data, formats[i][0], len) != 0)
			continue;
		error_set(err, RK_CORRUPT, "%s: compressed with %s", name,
			  formats[i][1]);
		return error_hint(err, "decompress it first, with %s -d",
				  formats[i][1]);
	}
	return RK_OK;
}

/* Read the first bytes of the contents, and decompress them if need be. */
static enum rk_code
read_start(struct saved *s, struct rk_error *err)
{
	struct slice start;

	while (s->buffer.len < UNPACK_MAGIC_BYTES && !s->ended) {
		if (fill(s, err))
			return err->code;
	}
	start = (struct slice){s->buffer.data, s->buffer.len};
	if (!unpack_is_zstd(start))
		return RK_OK;
	if (unpack_new(s->fd, start, &s->unpack, err))
		return error_wrap(err, "%s", s->name);
	s->buffer.len = 0;
	return fill(s, err);
}

static enum rk_code
read_header(struct saved *s, struct rk_error *err)
{
	if (read_start(s, err) ||
	    saved_refuse_compressed(
		    s->name, (struct slice){s->buffer.data, s->buffer.len},
		    err) ||
	    read_line(s, "header", LIMIT_SNAPSHOT_HEAD_BYTES, &s->line, err))
		return err->code;
	if (snapshot_header_decode((struct slice){s->line.data, s->line.len},
				   &s->header, err))
		return error_wrap(err, "%s", s->name);
	if (snapshot_is_bare(&s->header))
		return error_set(err, RK_REJECTED,
				 "%s: the snapshot of a witness has no entries",
				 s->name);
	return RK_OK;
}

enum rk_code
rk_saved_open(int fd, const char *name, struct rk_saved **saved,
	      struct rk_error *err)
{
	struct saved *s = mem_alloc(1, sizeof *s);
	const struct snapshot_header *h = &s->header;
	struct stat status;

	s->fd = fd;
	s->name = mem_strdup(name);
	s->is_directory = fstat(fd, &status) == 0 && S_ISDIR(status.st_mode);
	if ((s->is_directory ? open_directory(s, err) : read_header(s, err)) !=
	    0) {
		rk_saved_close((struct rk_saved *)s);
		return err->code;
	}
	snapshot_header_describe(h, &s->info.snapshot);
	memcpy(s->info.cluster, h->cluster, sizeof h->cluster);
	s->info.crc32c = h->crc32c;
	s->info.voters = h->meta.configuration.configuration.voters.count;
	s->info.learners = h->meta.configuration.configuration.learners.count;
	s->info.header = (const char *)s->line.data;
	s->info.header_len = s->line.len;
	*saved = (struct rk_saved *)s;
	return RK_OK;
}

void
rk_saved_close(struct rk_saved *handle)
{
	struct saved *s = saved_of(handle);

	if (s == nullptr)
		return;
	unpack_free(s->unpack);
	log_salvage_free(s->salvage);
	source_close(&s->source);
	snapshot_header_close(&s->header);
	bytes_close(&s->line);
	bytes_close(&s->buffer);
	mem_free(s->name);
	mem_free(s);
}

const struct rk_saved_info *
rk_saved_info(const struct rk_saved *handle)
{
	const struct saved *s = saved_of(handle);

	return &s->info;
}

/* Get the next bytes of the `left` that precede the trailer, but no more than
 * `most`. They are at the start of the buffer, and the caller consumes them. */
static enum rk_code
next_piece(struct saved *s, uint64_t left, uint64_t most, size_t *len,
	   struct rk_error *err)
{
	if (s->buffer.len == 0 && fill(s, err))
		return err->code;
	if (s->buffer.len == 0)
		return error_set(err, RK_CORRUPT,
				 "%s: ends %" PRIu64 " bytes too early",
				 s->name, left);
	*len = s->buffer.len < most ? s->buffer.len : (size_t)most;
	s->body_crc = crc32c(s->body_crc, s->buffer.data, *len);
	return RK_OK;
}

static enum rk_code
read_payload(struct saved *s,
	     bool (*piece)(void *user, const void *data, size_t len),
	     void *user, struct rk_error *err)
{
	uint64_t left;
	size_t len = 0;

	for (left = s->header.bytes; left > 0; left -= len) {
		if (next_piece(s, left + s->header.state_bytes, left, &len,
			       err))
			return err->code;
		if (piece != nullptr && !piece(user, s->buffer.data, len))
			return error_set(err, RK_FAILED, "%s", "");
		bytes_consume(&s->buffer, len);
	}
	return RK_OK;
}

static enum rk_code
read_state(struct saved *s, struct rk_error *err)
{
	uint64_t bytes = s->header.state_bytes, left;
	size_t len = 0;

	for (left = bytes; left > 0; left -= len) {
		if (next_piece(s, left, left, &len, err) ||
		    (s->state_fd != nullptr &&
		     file_write(*s->state_fd, s->buffer.data, len, bytes - left,
				err)))
			return err->code;
		bytes_consume(&s->buffer, len);
	}
	return RK_OK;
}

/* Read the line `{"trailer":{"crc32c":N}}`. */
static enum rk_code
read_trailer(struct saved *s, uint64_t *crc, struct rk_error *err)
{
	struct bytes line = {};
	json_t *root = nullptr;
	json_t *trailer;
	enum rk_code rc;

	rc = read_line(s, "trailer", TRAILER_BYTES_MAX, &line, err);
	if (!rc && (json_read((struct slice){line.data, line.len},
			      LIMIT_JSON_BYTES, &root, err) ||
		    json_get_object(root, "trailer", &trailer, err) ||
		    json_get_u64(trailer, "crc32c", UINT32_MAX, crc, err)))
		rc = error_wrap(err, "%s: trailer", s->name);
	json_decref(root);
	bytes_close(&line);
	if (rc == RK_USAGE)
		err->code = RK_CORRUPT;
	return rc ? err->code : RK_OK;
}

enum rk_code
rk_saved_read(struct rk_saved *handle,
	      bool (*piece)(void *user, const void *data, size_t len),
	      void *user, struct rk_error *err)
{
	struct saved *s = saved_of(handle);
	uint32_t payload_crc;
	uint64_t crc;

	if (s->is_directory)
		return error_set(err, RK_USAGE, "%s: not a saved snapshot",
				 s->name);
	if (read_payload(s, piece, user, err))
		return err->code;
	payload_crc = s->body_crc;
	if (read_state(s, err) || read_trailer(s, &crc, err))
		return err->code;
	if (payload_crc != s->header.crc32c ||
	    s->body_crc != snapshot_body_crc32c(&s->header) ||
	    crc != crc32c_join(crc32c(0, s->line.data, s->line.len),
			       s->body_crc,
			       s->header.bytes + s->header.state_bytes))
		return error_set(err, RK_CORRUPT, "%s: bad checksum", s->name);
	if (s->buffer.len == 0 && !s->ended && fill(s, err))
		return err->code;
	if (s->buffer.len > 0)
		return error_set(err, RK_CORRUPT,
				 "%s: has more data after its trailer",
				 s->name);
	if (snapshot_check_complete(s->header.begin.index, &s->header.addresses,
				    err))
		return refuse_incomplete(s, err);
	return RK_OK;
}
