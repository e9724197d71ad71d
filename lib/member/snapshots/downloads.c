/* downloads.c - send a snapshot to a client, and keep its lines meanwhile. */

#include "member/snapshots/downloads.h"

#include "base/crc32c.h"
#include "base/error.h"
#include "base/mem.h"
#include "member/history/scrub.h"

/* Bytes to send at a time. */
#define PIECE_BYTES (256U << 10)

/* The pause before a damaged block is read again. */
#define REPAIR_MS 100

struct download {
	struct node *node;
	struct downloads *all;
	struct download *next;
	struct inbound_stream *stream;
	struct snapshot_source *source; /* Null: it is cut off. */
	/* Those of the history at the start. Entries that were forgotten by
	 * then have none: they are verified as a whole, at sums.begin. */
	struct sums sums;
	/* These offsets count the bytes of the whole snapshot. */
	uint64_t sent;
	uint64_t read;
	struct bytes block;  /* The bytes right before `read`. */
	uint32_t crc32c;     /* Of the history up to `read`. */
	uint64_t retry_ms;   /* It waits for a repair until then; or 0. */
	uint64_t release_ms; /* It holds forgotten entries until then; or 0. */
};

/* ---- reading ---- */

/* The offset in the history of the next byte to read. */
static uint64_t
position(const struct download *d)
{
	return snapshot_source_history_offset(d->source, d->read);
}

/* Where the block that is read next ends in the history. */
static uint64_t
block_end(const struct download *d)
{
	uint64_t end = snapshot_end(snapshot_source_header(d->source));
	uint64_t at = position(d);

	if (at < d->sums.begin.offset)
		end = d->sums.begin.offset;
	return sums_block_end(at) < end ? sums_block_end(at) : end;
}

/* Read and verify the next block of the payload. */
static enum rk_code
read_block(struct download *d, struct rk_error *err)
{
	const struct snapshot_header *h = snapshot_source_header(d->source);
	uint64_t end = block_end(d);
	uint32_t crc;

	d->block.len = 0;
	if (snapshot_source_read(d->source, d->read,
				 (size_t)(end - position(d)), &d->block, err))
		return err->code;
	crc = crc32c(d->crc32c, d->block.data, d->block.len);
	if (end == snapshot_end(h) ? crc != snapshot_end_crc32c(h)
				   : end >= d->sums.begin.offset &&
					     crc != sums_at(&d->sums, end))
		return error_set(err, RK_CORRUPT,
				 "snapshot %" PRIu64 " has a bad checksum "
				 "before byte %" PRIu64
				 ": it is damaged, or data were erased",
				 h->meta.last.index, d->read + d->block.len);
	d->crc32c = crc;
	return RK_OK;
}

/* Like read_block(), but if the block can be repaired, wait for that and get no
 * bytes. */
static enum rk_code
read_or_wait(struct download *d, struct rk_error *err)
{
	struct node *n = d->node;
	enum rk_code rc = read_block(d, err);

	if (rc != RK_CORRUPT || n->apply.is_paused)
		return rc;
	/* This starts the repair, unless the janitor has just finished it. */
	rc = history_check(machine_history(n->machine), position(d),
			   block_end(d), err);
	if (!rc)
		return read_block(d, err);
	if (rc != RK_CORRUPT || scrub_has_given_up(n))
		return rc;
	d->block.len = 0;
	d->retry_ms = n->now_ms + REPAIR_MS;
	return RK_OK;
}

/* Replace d->block with the next bytes. */
static enum rk_code
read_next(struct download *d, struct rk_error *err)
{
	const struct snapshot_header *h = snapshot_source_header(d->source);
	uint64_t payload = snapshot_source_payload_offset(d->source);
	size_t len =
		d->read < payload ? (size_t)(payload - d->read) : PIECE_BYTES;
	enum rk_code rc;

	d->block.len = 0;
	if (d->read >= payload && d->read < payload + h->bytes)
		rc = read_or_wait(d, err);
	else
		rc = snapshot_source_read(d->source, d->read, len, &d->block,
					  err);
	if (!rc)
		d->read += d->block.len;
	return rc;
}

static void
copy_sums(struct download *d)
{
	const struct snapshot_header *h = snapshot_source_header(d->source);
	const struct history *history = machine_history(d->node->machine);
	uint64_t begin = history_beginning(history)->offset;
	uint64_t end = snapshot_end(h);

	/* A snapshot from the leader may be ahead of the history. */
	if (begin < end && end <= history_bytes(history))
		history_sums(history, end, snapshot_end_crc32c(h), &d->sums);
	else
		d->sums.begin.offset = end;
}

/* Go to the byte `from`. In the payload, read its block from the start. */
static enum rk_code
seek(struct download *d, uint64_t from, struct rk_error *err)
{
	const struct snapshot_header *h = snapshot_source_header(d->source);
	uint64_t at = snapshot_source_history_offset(d->source, from);
	uint32_t crc;

	d->sent = d->read = from;
	d->crc32c = h->begin.crc32c;
	if (at == h->begin.offset || at == snapshot_end(h))
		return RK_OK;
	if (at >= d->sums.begin.offset &&
	    sums_before(&d->sums, at, &crc) > h->begin.offset) {
		d->read -= at - sums_before(&d->sums, at, &d->crc32c);
		return RK_OK;
	}
	if (sums_block(at) > h->begin.offset)
		return error_set(err, RK_ABSENT,
				 "snapshot %" PRIu64 " cannot be resumed: the "
				 "entries at byte %" PRIu64 " are forgotten",
				 h->meta.last.index, from);
	d->read -= at - h->begin.offset;
	return RK_OK;
}

/* ---- sending ---- */

static void
download_free(struct download *d)
{
	snapshot_source_free(d->source);
	sums_close(&d->sums);
	bytes_close(&d->block);
	mem_free(d);
}

enum rk_code
download_new(struct node *n, struct snapshot_source *source, uint64_t from,
	     struct download **download, struct rk_error *err)
{
	struct download *d = mem_alloc(1, sizeof *d);

	*d = (struct download){.node = n, .source = source};
	copy_sums(d);
	/* Read at once, so that a client that resumes at a damaged block learns
	 * why it was cut off. */
	if (seek(d, from, err) || read_next(d, err)) {
		download_free(d);
		return err->code;
	}
	*download = d;
	return RK_OK;
}

/* Close the files now. The stream ends when the client reads again. */
static void
cut_off(struct download *d, const char *why)
{
	trace_line(d->node->trace, TRACE_WARNING,
		   "cut off the download of a snapshot: %s", why);
	snapshot_source_free(d->source);
	d->source = nullptr;
}

static bool
next_piece(void *user, struct bytes *out)
{
	struct download *d = user;
	struct rk_error err;
	size_t left, len;

	if (d->source == nullptr || d->sent == snapshot_source_bytes(d->source))
		return false;
	if (d->sent >= d->read && d->retry_ms == 0 && read_next(d, &err)) {
		cut_off(d, err.text);
		return false;
	}
	if (d->sent >= d->read)
		return true;
	left = (size_t)(d->read - d->sent);
	len = left < PIECE_BYTES ? left : PIECE_BYTES;
	bytes_append(out, d->block.data + d->block.len - left, len);
	d->sent += len;
	return true;
}

static void
on_closed(void *user)
{
	struct download *d = user;
	struct download **at = &d->all->first;

	while (*at != d)
		at = &(*at)->next;
	*at = d->next;
	download_free(d);
}

void
download_start(struct download *d, struct downloads *all,
	       struct inbound_request *r, int status)
{
	d->all = all;
	d->next = all->first;
	all->first = d;
	inbound_set_length(r, snapshot_source_bytes(d->source) - d->sent);
	d->stream = inbound_stream(r, status, "application/octet-stream", d,
				   next_piece, on_closed);
	inbound_stream_allow_pause(d->stream, DOWNLOAD_PAUSE_MS);
}

/* ---- holding forgotten entries ---- */

uint64_t
downloads_held(const struct downloads *all)
{
	uint64_t held = all->opening > 0 ? 0 : UINT64_MAX;
	const struct download *d;

	for (d = all->first; d != nullptr; d = d->next) {
		if (d->source != nullptr && position(d) < held)
			held = position(d);
	}
	return held;
}

static void
limit_holding(struct download *d)
{
	const struct node *n = d->node;

	if (snapshot_source_header(d->source)->begin.offset >=
	    history_beginning(machine_history(n->machine))->offset)
		return;
	if (d->release_ms == 0)
		d->release_ms = n->now_ms + DOWNLOAD_HOLD_MS;
	if (space_is_out(n) ||
	    (n->fullness.is_known && n->fullness.free_bytes < n->segment_bytes))
		cut_off(d, "the space of its forgotten entries is needed");
	else if (n->now_ms >= d->release_ms)
		cut_off(d, "it has held forgotten entries for too long");
}

void
downloads_tick(const struct downloads *all)
{
	struct download *d;

	for (d = all->first; d != nullptr; d = d->next) {
		if (d->source != nullptr)
			limit_holding(d);
		if (d->retry_ms != 0 && d->node->now_ms >= d->retry_ms) {
			d->retry_ms = 0;
			inbound_wake(d->stream);
		}
	}
}
