/* snapshot_sink.c - receive a snapshot piece by piece.
 *
 *   header line    in memory; after a restart it is sent again
 *   payload        to DIR/snapshot/payload.part, which becomes the .data
 *   trailer line   in memory
 *
 * The payload is the history of all entries, so the payload of each snapshot
 * starts with that of any older one. If there is a payload.part of an older
 * snapshot, the sender need not resend these bytes: after the header it is told
 * to skip them. If the part does not match after all, or a power failure
 * damaged it, the final checksum is wrong, and the part is discarded. For this
 * checksum only the bytes that existed when the sink was opened are read back
 * from the disk. Later bytes are checksummed as they arrive, and a sync tells
 * whether they are on disk.
 *
 * The history of this member is also a prefix of the payload. So if there is no
 * payload.part, the sink hard-links the history file and appends to it: only
 * the missing bytes need to be sent, however long the history is. If the
 * snapshot is not completed, they are removed again.
 *
 * If the leader has forgotten entries, the payload begins later. The name of
 * the .part file then has the offset, and the file can be reused for a payload
 * with the same start. The history can be reused if it reaches that far. */

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/mem.h"
#include "disk/store/history_files.h"
#include "disk/store/snapshot_files.h"

/* The name of a payload that is being received. If entries were forgotten, its
 * offset is inserted before the suffix. */
#define PART_NAME   "payload"
#define PART_SUFFIX ".part"

#define HISTORY_NAME "history.part" /* The link to the history file. */

/* Bytes to read back at a time; takes about a millisecond. */
#define CHECK_BYTES (1U << 20)

/* Enough for `{"trailer":{"crc32c":4294967295}}\n`. */
#define TRAILER_BYTES_MAX 64

/* All offsets are relative to the whole history: see history/parts.h. */
struct snapshot_sink {
	char *dir;
	/* Of the .part file. Empty: the bytes go to DIR/history. */
	struct path path;
	struct log_end last;
	uint64_t total;
	uint32_t crc32c;
	struct history_files parts; /* New bytes go to the last file. */
	uint64_t end;               /* The offset of the next byte. */
	uint64_t found;             /* `end` when the sink was opened. */
	uint32_t added_crc;         /* Of the bytes from `found` to `end`. */
	/* Block checksums. If they cover the whole payload, they need not be
	 * computed from the disk afterwards. */
	struct sums sums;
	/* The files are the history: its existing bytes must not change. */
	bool in_history;
	struct bytes head;
	/* `head` is complete, and `header` is decoded from it. */
	bool has_header;
	struct snapshot_header header;
	struct bytes trailer;
	uint64_t checked;   /* How far the existing bytes are verified. */
	uint32_t found_crc; /* The checksum up to `checked`. */
	bool is_dropped;    /* From the page cache, so reads hit the disk. */
	bool is_verified;   /* All checksums were correct. */
};

/* ---- the .part files ---- */

/* The file for a payload that starts at this offset of the history. */
static struct path
part_path(const char *dir, uint64_t offset)
{
	struct path snapshots = snapshot_dir_path(dir);

	if (offset == 0)
		return path_join(snapshots.text, PART_NAME PART_SUFFIX);
	return path_printf("%s/" PART_NAME "-%" PRIu64 PART_SUFFIX,
			   snapshots.text, offset);
}

/* Whether `name` is a file name that part_path() makes; if so, `*offset` is
 * where its payload starts. */
static bool
parse_part(const char *name, uint64_t *offset)
{
	size_t len = strlen(PART_NAME);
	const char *dot = strrchr(name, '.');

	*offset = 0;
	if (strncmp(name, PART_NAME, len) != 0)
		return false;
	return dot == name + len ||
	       (name[len] == '-' &&
		bytes_parse_u64(name + len + 1, (size_t)(dot - name) - len - 1,
				LIMIT_NUMBER, offset));
}

/* Find a file that part_path() names, and the offset of its payload. `*part`
 * must be empty, and stays empty if there is none. Remove all other .part files
 * that an earlier process left, such as links to an old history. */
static enum rk_code
find_part(const char *dir, struct path *part, uint64_t *offset,
	  struct rk_error *err)
{
	struct path snapshots = snapshot_dir_path(dir);
	const char *suffix;
	char **names = nullptr;
	size_t count = 0;
	size_t i;
	enum rk_code rc;

	rc = file_list(snapshots.text, &names, &count, err);
	for (i = 0; i < count && !rc; i++) {
		suffix = strrchr(names[i], '.');
		if (suffix == nullptr || strcmp(suffix, PART_SUFFIX) != 0)
			continue;
		if (part->text[0] == '\0' && parse_part(names[i], offset))
			*part = path_join(snapshots.text, names[i]);
		else
			rc = file_unlink(
				path_join(snapshots.text, names[i]).text, err);
	}
	file_list_free(names, count);
	return rc;
}

enum rk_code
snapshot_sink_remove(const char *dir, struct rk_error *err)
{
	struct path part = {""};
	uint64_t offset;
	enum rk_code rc = find_part(dir, &part, &offset, err);

	if (!rc && part.text[0] != '\0')
		rc = file_unlink(part.text, err);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* ---- opening ---- */

static bool
has_part(const struct snapshot_sink *s)
{
	return s->path.text[0] != '\0';
}

/* Find where the last file ends. */
static enum rk_code
find_end(struct snapshot_sink *s, struct rk_error *err)
{
	const struct part *last = parts_last(&s->parts);
	uint64_t size;

	if (file_size(last->fd, &size, err))
		return err->code;
	s->end = s->found = last->from + size;
	return RK_OK;
}

static enum rk_code
open_history(struct snapshot_sink *s, struct snapshot_history *history,
	     struct rk_error *err)
{
	if (history->path != nullptr) {
		s->path =
			path_join(snapshot_dir_path(s->dir).text, HISTORY_NAME);
		if (file_link(history->path, s->path.text, err))
			return err->code;
	}
	s->parts = history->parts;
	s->sums = history->sums;
	s->sums.time_count = 0; /* The last block's times will change. */
	history->parts = (struct history_files){};
	history->sums = (struct sums){};
	if (find_end(s, err))
		return err->code;
	s->in_history = true;
	s->checked = history->bytes;
	s->found_crc = history->crc32c;
	return RK_OK;
}

/* Open the .part file if there is one, or else the history, or else a new
 * file. */
static enum rk_code
open_part(struct snapshot_sink *s, struct snapshot_history *history,
	  struct rk_error *err)
{
	uint64_t offset = 0;
	int fd;

	if (find_part(s->dir, &s->path, &offset, err))
		return err->code;
	if (!has_part(s) && history != nullptr)
		return open_history(s, history, err);
	if (!has_part(s))
		s->path = part_path(s->dir, 0);
	if (file_open(s->path.text, FILE_CREATE, &fd, err))
		return err->code;
	parts_add(&s->parts, fd, offset);
	return find_end(s, err);
}

enum rk_code
snapshot_sink_open(const char *dir, struct log_end last, uint64_t total_bytes,
		   uint32_t total_crc32c, struct snapshot_history *history,
		   struct snapshot_sink **sink, struct rk_error *err)
{
	struct snapshot_sink *s = mem_alloc(1, sizeof *s);

	s->dir = mem_strdup(dir);
	s->last = last;
	s->total = total_bytes;
	s->crc32c = total_crc32c;
	if (snapshot_dir_make(dir, err) || open_part(s, history, err)) {
		snapshot_sink_free(s);
		return err->code;
	}
	*sink = s;
	return RK_OK;
}

/* Remove the link to the history, and the bytes that the sink added: readers of
 * the history should not see bytes that may not belong to it. If this fails,
 * the history overwrites them later. */
static void
roll_back_history(const struct snapshot_sink *s)
{
	const struct part *last = parts_last(&s->parts);
	struct rk_error ignored;

	if (!has_part(s) || file_unlink(s->path.text, &ignored) == RK_OK)
		(void)!file_truncate(last->fd, s->found - last->from, &ignored);
}

void
snapshot_sink_free(struct snapshot_sink *sink)
{
	if (sink == nullptr)
		return;
	if (sink->in_history)
		roll_back_history(sink);
	parts_close(&sink->parts);
	sums_close(&sink->sums);
	snapshot_header_close(&sink->header);
	bytes_close(&sink->head);
	bytes_close(&sink->trailer);
	mem_free(sink->dir);
	mem_free(sink);
}

uint64_t
snapshot_sink_offset(const struct snapshot_sink *sink)
{
	if (!sink->has_header)
		return sink->head.len;
	return sink->head.len + (sink->end - sink->header.begin.offset) +
	       sink->trailer.len;
}

uint64_t
snapshot_sink_end(const struct snapshot_sink *sink)
{
	return sink->end;
}

bool
snapshot_sink_is_history(const struct snapshot_sink *sink)
{
	return sink->in_history;
}

const struct snapshot_header *
snapshot_sink_header(const struct snapshot_sink *sink)
{
	return sink->has_header ? &sink->header : nullptr;
}

const struct history_files *
snapshot_sink_parts(const struct snapshot_sink *sink)
{
	return &sink->parts;
}

static enum rk_code
unusable(const struct snapshot_sink *s, struct rk_error *err, const char *why)
{
	return error_set(err, RK_CORRUPT, "received snapshot %" PRIu64 ": %s",
			 s->last.index, why);
}

/* Discard the payload, and continue in an empty .part file. If that file cannot
 * be created, nothing changes. */
static enum rk_code
drop_part(struct snapshot_sink *s, struct rk_error *err)
{
	const struct beginning *begin = &s->header.begin;
	struct path path = part_path(s->dir, begin->offset);
	struct rk_error ignored; /* The next sink removes the old file. */
	int fd;

	if (file_open(path.text, FILE_CREATE, &fd, err))
		return err->code;
	if (s->in_history)
		roll_back_history(s);
	else if (strcmp(path.text, s->path.text) != 0)
		(void)!file_unlink(s->path.text, &ignored);
	parts_close(&s->parts);
	s->path = path;
	s->parts.begin = *begin;
	parts_add(&s->parts, fd, begin->offset);
	s->in_history = false;
	s->end = s->found = s->checked = begin->offset;
	s->added_crc = 0;
	s->found_crc = begin->crc32c;
	sums_close(&s->sums);
	return file_truncate(fd, 0, err);
}

/* After RK_CORRUPT, discard all bytes, including the header. Returns `rc`, or
 * the error of that step. */
static enum rk_code
restart_if_corrupt(struct snapshot_sink *s, enum rk_code rc,
		   struct rk_error *err)
{
	if (rc != RK_CORRUPT)
		return rc;
	snapshot_header_close(&s->header);
	s->has_header = false;
	s->head.len = 0;
	s->trailer.len = 0;
	return drop_part(s, err) ? err->code : rc;
}

/* ---- writing ---- */

/* Whether the existing bytes can be a prefix of the payload. */
static bool
fits(const struct snapshot_sink *s)
{
	uint64_t begin = s->header.begin.offset;

	if (!s->in_history)
		return parts_last(&s->parts)->from == begin;
	return s->parts.begin.offset <= begin && begin <= s->end &&
	       s->end <= snapshot_end(&s->header);
}

/* Position the sink at the payload. Truncate the file if it is longer than the
 * payload. */
static enum rk_code
seek_payload(struct snapshot_sink *s, struct rk_error *err)
{
	const struct part *last;

	if (!fits(s) && drop_part(s, err))
		return err->code;
	s->parts.begin = s->header.begin;
	if (s->sums.begin.offset < s->header.begin.offset || s->sums.bytes == 0)
		sums_forget(&s->sums, &s->header.begin);
	if (!s->in_history) {
		s->checked = s->header.begin.offset;
		s->found_crc = s->header.begin.crc32c;
	}
	if (s->end <= snapshot_end(&s->header))
		return RK_OK;
	last = parts_last(&s->parts);
	s->end = s->found = snapshot_end(&s->header);
	return file_truncate(last->fd, s->end - last->from, err);
}

/* The header is complete: check it. */
static enum rk_code
accept_header(struct snapshot_sink *s, struct rk_error *err)
{
	struct slice line = {s->head.data, s->head.len};
	uint64_t left = s->total - s->head.len;
	enum rk_code rc;

	if (snapshot_header_decode(line, &s->header, err))
		return err->code;
	if (s->header.meta.last.index != s->last.index ||
	    s->header.meta.last.term != s->last.term)
		return unusable(s, err, "not the one that was announced");
	if (snapshot_is_bare(&s->header))
		return unusable(s, err,
				"it is a witness's, and has no entries");
	if (s->header.bytes > left ||
	    left - s->header.bytes > TRAILER_BYTES_MAX)
		return unusable(s, err, "sizes do not add up");
	rc = seek_payload(s, err);
	s->has_header = !rc;
	if (rc) { /* Disk full: the header will be resent. */
		snapshot_header_close(&s->header);
		s->head.len = 0;
	}
	return rc;
}

static enum rk_code
write_head(struct snapshot_sink *s, struct slice data, struct rk_error *err)
{
	const uint8_t *newline = memchr(data.data, '\n', data.len);

	if (newline != nullptr)
		data.len = (size_t)(newline + 1 - data.data);
	if (s->head.len + data.len > LIMIT_SNAPSHOT_HEAD_BYTES)
		return unusable(s, err, "no header");
	bytes_append(&s->head, data.data, data.len);
	return newline != nullptr ? accept_header(s, err) : RK_OK;
}

static enum rk_code
write_payload(struct snapshot_sink *s, struct slice data, struct rk_error *err)
{
	const struct part *last = parts_last(&s->parts);
	uint64_t avail = snapshot_end(&s->header) - s->end;
	uint64_t at = s->end - last->from;
	size_t len = data.len < avail ? data.len : (size_t)avail;

	if (file_write(last->fd, data.data, len, at, err))
		return err->code;
	/* Start writeback now: syncing gigabytes at the end would delay all
	 * other writes. */
	file_start_writeback(last->fd, at, at + len);
	if (s->sums.bytes == s->end)
		sums_add(&s->sums, data.data, len);
	s->end += len;
	s->added_crc = crc32c(s->added_crc, data.data, len);
	return RK_OK;
}

enum rk_code
snapshot_sink_write(struct snapshot_sink *sink, uint64_t offset,
		    struct slice data, struct rk_error *err)
{
	uint64_t held = snapshot_sink_offset(sink);
	struct slice rest;
	enum rk_code rc = RK_OK;

	if (offset > held)
		return error_set(err, RK_REJECTED,
				 "snapshot: got bytes from %" PRIu64
				 ", but those from %" PRIu64 " are missing",
				 offset, held);
	if (data.len > sink->total || offset > sink->total - data.len)
		return error_set(err, RK_USAGE,
				 "snapshot: more than its %" PRIu64 " bytes",
				 sink->total);
	/* `held` may grow by more than the bytes written: after the header, the
	 * existing bytes count as well. */
	while (!rc && held - offset < data.len) {
		rest.data = data.data + (held - offset);
		rest.len = data.len - (size_t)(held - offset);
		if (!sink->has_header)
			rc = restart_if_corrupt(
				sink, write_head(sink, rest, err), err);
		else if (sink->end < snapshot_end(&sink->header))
			rc = write_payload(sink, rest, err);
		else
			bytes_append(&sink->trailer, rest.data, rest.len);
		held = snapshot_sink_offset(sink);
	}
	return rc;
}

/* ---- finishing ---- */

/* Read back the next piece of the bytes that existed when the sink was opened.
 * `*done` is true after the last piece. */
static enum rk_code
read_back(struct snapshot_sink *s, bool *done, struct rk_error *err)
{
	uint64_t left = s->found - s->checked;
	uint64_t len = left < CHECK_BYTES ? left : CHECK_BYTES;

	*done = len == left;
	/* A sync may have failed in an earlier process: then the page cache
	 * holds data that are not on the disk. */
	if (!s->is_dropped && len > 0 && snapshot_sync(&s->parts, true, err))
		return err->code;
	s->is_dropped = true;
	if (snapshot_checksum(&s->parts, s->checked, len, &s->found_crc, err))
		return err->code;
	s->checked += len;
	return RK_OK;
}

/* Compare all checksums with those that were sent. */
static enum rk_code
compare(const struct snapshot_sink *s, struct rk_error *err)
{
	const struct snapshot_header *h = &s->header;
	struct bytes want = {};
	uint32_t crc = snapshot_trailer(&s->head, h, &want);
	bool has_trailer = s->trailer.len == want.len &&
			   memcmp(s->trailer.data, want.data, want.len) == 0;

	bytes_close(&want);
	if (crc32c_join(s->found_crc, s->added_crc, s->end - s->found) !=
	    snapshot_end_crc32c(h))
		return unusable(s, err, "bad checksum of the payload");
	if (!has_trailer)
		return unusable(s, err, "bad trailer");
	return crc == s->crc32c ? RK_OK : unusable(s, err, "bad checksum");
}

enum rk_code
snapshot_sink_check(struct snapshot_sink *sink, bool *done,
		    struct rk_error *err)
{
	enum rk_code rc;

	assert(snapshot_sink_offset(sink) == sink->total);
	rc = read_back(sink, done, err);
	if (!rc && *done)
		rc = compare(sink, err);
	sink->is_verified = !rc && *done;
	return restart_if_corrupt(sink, rc, err);
}

/* The payload is in the history. Move that to DIR/history if it is still a
 * single file, which may contain entries that the leader has forgotten. */
static enum rk_code
install_history(const struct snapshot_sink *s, const char *data,
		struct rk_error *err)
{
	if (has_part(s) && history_files_split(s->dir, s->path.text, err))
		return err->code;
	/* A crash may have left a .data file. */
	if (file_remove(data, err) || history_files_sync(s->dir, err))
		return err->code;
	return snapshot_write_header(s->dir, &s->header, err);
}

/* Rename the payload into place, then write the header: from then on the
 * snapshot exists. The payload is renamed, not linked, because this file will
 * be the history: the next sink must not find it as a .part file and write to
 * it. */
static enum rk_code
install_part(const struct snapshot_sink *s, const char *data,
	     struct rk_error *err)
{
	enum rk_code rc;

	if (file_rename(s->path.text, data, err))
		return err->code;
	rc = file_sync_dir(snapshot_dir_path(s->dir).text, err);
	if (!rc)
		rc = snapshot_write_header(s->dir, &s->header, err);
	/* The disk is too full for the header: rename the payload back, so that
	 * it need not be resent. */
	if (rc == RK_REJECTED && file_rename(data, s->path.text, err))
		return err->code;
	return rc;
}

static enum rk_code
install(const struct snapshot_sink *s, struct rk_error *err)
{
	struct path data = snapshot_data_path(s->dir, s->last);
	struct rk_error ignored;

	if (snapshot_sync(&s->parts, false, err))
		return err->code;
	/* Without the checksums, the payload is read once more. */
	if (snapshot_has_sums(&s->header, &s->sums))
		(void)!snapshot_sums_save(s->dir, &s->sums, &ignored);
	return s->in_history && s->header.begin.index > 1
		       ? install_history(s, data.text, err)
		       : install_part(s, data.text, err);
}

enum rk_code
snapshot_sink_finish(struct snapshot_sink *sink, struct snapshot_header *h,
		     struct rk_error *err)
{
	uint64_t held = snapshot_sink_offset(sink);
	bool done = sink->is_verified;
	enum rk_code rc;

	if (held < sink->total)
		return error_set(err, RK_REJECTED,
				 "snapshot: %" PRIu64 " bytes of %" PRIu64,
				 held, sink->total);
	while (!done)
		if (snapshot_sink_check(sink, &done, err))
			return err->code;
	rc = install(sink, err);
	/* The new bytes stay in the file, also if the disk has failed: the
	 * header may be in place. If it is not, the next start cuts them off.
	 */
	if (rc != RK_REJECTED)
		sink->in_history = false;
	if (rc)
		return rc;
	*h = sink->header;
	sink->header = (struct snapshot_header){};
	return RK_OK;
}
