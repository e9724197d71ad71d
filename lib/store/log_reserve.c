/* log_reserve.c - reserve disk space before it is needed.
 *
 * After the last batch there are always reserved blocks: first for clients'
 * entries that are on their way, then for the member's own records, such as
 * votes. When no more blocks can be reserved, the disk counts as full. Then the
 * member accepts no more entries, but those that it has accepted still fit, and
 * it can vote for a long time. The blocks belong to the log's files, so no
 * other program can use them, and they are still there after a restart. */

#include <assert.h>

#include "base/error.h"
#include "store/file.h"
#include "store/log_writer.h"

uint64_t
log_share(const struct log *log, uint64_t bytes)
{
	uint64_t most = log->options.segment_bytes / 8;

	return bytes < most ? bytes : most;
}

/* Space that clients' entries never use. */
static uint64_t
own_bytes(const struct log *log)
{
	return RECORD_SEAL_BYTES + log_share(log, LOG_RESERVE_BYTES);
}

/* The size of a batch with this many bytes of lines: each record has a head,
 * and the batch has an end. */
static uint64_t
batch_bytes(uint64_t lines)
{
	return lines + lines / 64 + RECORD_LINES_BYTES;
}

uint64_t
log_under_way_bytes(const struct log *log)
{
	uint64_t line = batch_bytes(log->options.line_bytes);

	return line > LOG_UNDER_WAY_BYTES ? line
					  : log_share(log, LOG_UNDER_WAY_BYTES);
}

/* Whether the next segment is prepared. True also if that is not known. */
static bool
has_next(const struct log *log)
{
	struct rk_error ignored;

	return file_find(path_join(log->log_dir, LOG_NEXT_NAME).text,
			 &ignored) != RK_ABSENT;
}

/* Reserve blocks in this segment up to the offset `end`. */
static enum rk_code
set_aside(struct log *log, uint64_t end, struct rk_error *err)
{
	enum rk_code rc;
	uint64_t to;

	if (end <= log->aside || end <= log->size)
		return RK_OK;
	/* Reserve a little more, so that not each batch has to do so. */
	to = (end + LOG_GROW_BYTES - 1) / LOG_GROW_BYTES * LOG_GROW_BYTES;
	if (to > log->options.segment_bytes)
		to = log->options.segment_bytes;
	if (end < to)
		end = to;
	rc = log_set_aside(log->fd, log->size, end, err);
	if (rc == RK_OK)
		log->aside = end;
	/* The file has grown if zeros were written instead, even if only
	 * some. */
	if (rc == RK_OK || rc == RK_REJECTED)
		return file_size(log->fd, &log->size, err) ? err->code : rc;
	return rc;
}

/* Reserve blocks for `bytes` more after the last batch. If they are for one
 * batch, they must all be in one segment. */
static enum rk_code
reserve(struct log *log, uint64_t bytes, bool one_batch,
	struct log_placement *placement, struct rk_error *err)
{
	/* Do not leave a segment without a batch: the next one would begin with
	 * the same batch number. */
	bool stays = log->at == SEGMENT_HEAD_BYTES;
	uint64_t most = log->options.segment_bytes;
	uint64_t end = log->at + bytes;
	enum rk_code rc;

	if (!one_batch && end > most && has_next(log))
		end = most;
	if (end <= most || stays) {
		rc = set_aside(log, end, err);
		if (rc != RK_REJECTED || stays || !has_next(log))
			return rc;
	}
	/* The rest of this segment is too small, or the disk has no blocks for
	 * it. */
	rc = log_roll(log, SEGMENT_HEAD_BYTES + bytes, err);
	if (rc == RK_OK)
		log_placement_segment(placement, log->name, log->seed);
	return rc;
}

static enum rk_code
note_failure(struct log *log, enum rk_code rc, struct rk_error *err)
{
	if (rc == RK_OK)
		return RK_OK;
	if (rc != RK_REJECTED)
		log->failed = *err;
	return error_wrap(err, "reserve space for the log");
}

enum rk_code
log_reserve(struct log *log, struct log_placement *placement,
	    struct rk_error *err)
{
	uint64_t bytes = own_bytes(log) + log_under_way_bytes(log);
	enum rk_code rc;

	if (log->failed.code != RK_OK) {
		*err = log->failed;
		return err->code;
	}
	rc = reserve(log, bytes, false, placement, err);
	log->is_full = rc == RK_REJECTED;
	return note_failure(log, rc, err);
}

enum rk_code
log_reserve_for(struct log *log, uint64_t bytes,
		struct log_placement *placement, struct rk_error *err)
{
	assert(log->failed.code == RK_OK);
	bytes = batch_bytes(bytes) + own_bytes(log);
	return note_failure(log, reserve(log, bytes, true, placement, err),
			    err);
}

uint64_t
log_room(const struct log *log)
{
	uint64_t end = log->size > log->aside ? log->size : log->aside;
	uint64_t taken = log->at + own_bytes(log);

	if (!log->is_full)
		return UINT64_MAX;
	return end > taken ? end - taken : 0;
}
