/* log_roll.c - create, seal, prepare and recycle segment files, and reserve
 * their disk space.
 *
 * A new segment is renamed into place once its header is on disk. Only then is
 * the previous segment sealed. A crash between these two steps leaves an empty
 * newest segment and a missing seal: recovery uses the segment and writes the
 * seal. */

#include <assert.h>
#include <string.h>

#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "base/prng.h"
#include "disk/store/log_writer.h"

/* Zeros are written from a buffer of this size. */
#define ZEROS_BYTES (256U << 10)

#define SMALL_BATCH_BYTES (16U << 10)
#define SMALL_GROW_BYTES  (384U << 10)

/* The sync interval while a segment is filled with zeros. A larger sync would
 * delay the syncs of concurrent batches. */
#define PREPARE_SYNC_BYTES (1U << 20)

enum rk_code
log_write_zeros(int fd, uint64_t from, uint64_t to, struct rk_error *err)
{
	uint8_t *zeros = mem_alloc(ZEROS_BYTES, 1);
	enum rk_code rc = RK_OK;
	size_t len;

	for (; from < to && !rc; from += len) {
		len = to - from < ZEROS_BYTES ? (size_t)(to - from)
					      : ZEROS_BYTES;
		rc = file_write(fd, zeros, len, from, err);
	}
	mem_free(zeros);
	return rc;
}

/* Prepare blocks for the bytes [from, to), as `how` says. */
static enum rk_code
preallocate(int fd, uint64_t from, uint64_t to, enum log_blocks how,
	    struct rk_error *err)
{
	bool done = false;

	if (how == LOG_BLOCKS_ALLOCATED &&
	    file_allocate(fd, from, to, &done, err))
		return err->code;
	return done ? RK_OK : log_write_zeros(fd, from, to, err);
}

enum rk_code
log_reserve_blocks(int fd, uint64_t size, uint64_t to, struct rk_error *err)
{
	bool done;

	if (size >= to)
		return RK_OK;
	if (file_set_aside(fd, size, to, &done, err))
		return err->code;
	return done ? RK_OK : log_write_zeros(fd, size, to, err);
}

enum rk_code
log_sync(struct log *log, int fd, struct rk_error *err)
{
	return log->options.sync ? file_sync_data(fd, err) : RK_OK;
}

/* The batch that extends the file waits for the zeros. Small batches come from
 * clients that wait for each entry, so the file grows in small steps for
 * them. */
static uint64_t
grow_step(const struct log *log, enum log_blocks how)
{
	if (how != LOG_BLOCKS_ZEROED)
		return LOG_ALLOCATE_BYTES;
	return log->batch_bytes < SMALL_BATCH_BYTES ? SMALL_GROW_BYTES
						    : LOG_GROW_BYTES;
}

enum rk_code
log_grow(struct log *log, uint64_t end, struct rk_error *err)
{
	enum log_blocks how = log_blocks(log);
	uint64_t step = grow_step(log, how);
	uint64_t size = end;
	enum rk_code rc;

	if (end <= log->size)
		return RK_OK;
	if (size < log->size + step)
		size = log->size + step;
	if (size > log->options.segment_bytes)
		size = log->options.segment_bytes;
	/* Use all reserved blocks: the disk may be full by now. */
	if (size > log->reserved && log->reserved > log->size)
		size = log->reserved;
	if (size < end)
		size = end;
	rc = preallocate(log->fd, log->size, size, how, err);
	if (!rc)
		log->size = size;
	/* The disk is full, but an earlier process may have reserved blocks
	 * here: the zeros then filled those, which may be enough. */
	if (rc == RK_REJECTED && file_size(log->fd, &log->size, err))
		return err->code;
	return end <= log->size ? RK_OK : rc;
}

/* ---- a new segment ---- */

/* Take the prepared file, or create one, and make sure that it has blocks for
 * `space` bytes. The prepared file is first renamed to `tmp`, so that no other
 * thread uses it. It may be short, if it was a segment that ended early on a
 * full disk. */
static enum rk_code
claim_file(const struct log *log, const char *tmp, uint64_t space, int *fd,
	   struct rk_error *err)
{
	struct path next = path_join(log->log_dir, LOG_NEXT_NAME);
	enum rk_code rc = file_rename(next.text, tmp, err);
	bool is_new = rc == RK_ABSENT;
	struct rk_error ignored;
	uint64_t size = 0;

	if (!rc || is_new)
		rc = file_open(tmp, is_new ? FILE_CREATE : FILE_WRITE, fd, err);
	if (!rc && !is_new)
		rc = file_size(*fd, &size, err);
	if (!rc)
		rc = log_reserve_blocks(*fd, size, space, err);
	if (rc == RK_REJECTED && is_new)
		(void)!file_unlink(tmp, &ignored);
	else if (rc == RK_REJECTED) /* Keep it: votes still fit. */
		(void)!file_rename(tmp, next.text, &ignored);
	return rc;
}

static enum rk_code
write_head(int fd, struct segment_head *head, struct rk_error *err)
{
	uint8_t data[SEGMENT_HEAD_BYTES];
	bool is_unreadable;
	size_t got;

	/* The first bytes are zero only if the file was never a segment. */
	if (file_read_lenient(fd, data, 8, 0, &got, &is_unreadable, err))
		return err->code;
	head->recycled =
		is_unreadable || (got == 8 && bytes_get_u64(data) != 0);
	segment_head_encode(head, data);
	if (file_write(fd, data, sizeof data, 0, err))
		return err->code;
	return file_sync(fd, err);
}

/* Rename the file to the first of its two possible names that is free. */
static enum rk_code
publish_segment(const struct log *log, const struct segment_head *head,
		char name[SEGMENT_NAME_BYTES], struct rk_error *err)
{
	enum rk_code rc;

	log_file_name(name, head, false);
	rc = file_find(path_join(log->log_dir, name).text, err);
	if (!rc)
		log_file_name(name, head, true);
	else if (rc != RK_ABSENT)
		return rc;
	return file_publish(log->log_dir, LOG_ROLL_TMP_NAME, name, err);
}

/* The header of a segment that continues the log. */
static struct segment_head
next_head(const struct log *log)
{
	struct segment_head head = {
		.cluster = log->cluster,
		.node = log->node,
		.last = log->last,
		.hard_state = log->hard_state,
		.first_batch = log->batch + 1,
		.commit = log->commit,
	};

	bytes_put_u64(head.id, prng_entropy());
	bytes_put_u64(head.id + 8, prng_entropy());
	return head;
}

enum rk_code
log_begin_file(struct log *log, const char *path, struct segment_head *head,
	       struct rk_error *err)
{
	*head = next_head(log);
	log->seed = segment_seed(head->id);
	log->at = log->size = SEGMENT_HEAD_BYTES;
	if (file_open_empty(path, &log->fd, err))
		return err->code;
	return write_head(log->fd, head, err);
}

enum rk_code
log_seal(struct log *log, int fd, uint32_t seed, uint64_t at,
	 const struct segment_head *next, struct rk_error *err)
{
	struct segment_record seal = {
		.kind = RECORD_SEAL,
		.batch = next->first_batch,
		.payload = {next->id, SEGMENT_ID_BYTES},
	};
	struct bytes data = {};
	enum rk_code rc;

	record_append(&data, &seal, seed, at);
	rc = file_write(fd, data.data, data.len, at, err);
	if (!rc)
		rc = log_sync(log, fd, err);
	bytes_close(&data);
	return rc;
}

/* Segments with large entries are dropped from the page cache: they fill memory
 * quickly and are seldom read again. What is cached of other segments stays,
 * for members that lag, and because small batches overwrite partial
 * pages of a recycled file. */
static bool
has_large_entries(const struct log *log)
{
	return log->at / LOG_LARGE_ENTRY_BYTES > log->last.index - log->begun;
}

enum rk_code
log_roll(struct log *log, uint64_t space, struct rk_error *err)
{
	struct path tmp = path_join(log->log_dir, LOG_ROLL_TMP_NAME);
	struct segment_head head = next_head(log);
	char name[SEGMENT_NAME_BYTES];
	int fd = -1;

	if (log_check_linked(log, err) ||
	    claim_file(log, tmp.text, space, &fd, err) ||
	    write_head(fd, &head, err) ||
	    publish_segment(log, &head, name, err)) {
		file_close(fd);
		return err->code;
	}
	/* There is always room for a seal, so even a full disk is a real
	 * failure here. Nothing more may be written to the old segment. */
	if (log->fd >= 0 &&
	    log_seal(log, log->fd, log->seed, log->at, &head, err)) {
		file_close(fd);
		return err->code = RK_FAILED;
	}
	if (log->fd >= 0 && log->options.sync && has_large_entries(log))
		file_drop(log->fd);
	file_close(log->fd);
	log->fd = fd;
	log->seed = segment_seed(head.id);
	log->at = SEGMENT_HEAD_BYTES;
	log->has_block = false;
	log->reserved = space;
	log->begun = log->last.index;
	/* The batch number in the new header is the proof. */
	log->is_proven = true;
	memcpy(log->name, name, sizeof log->name);
	return file_size(log->fd, &log->size, err);
}

/* ---- on other threads ---- */

/* Preallocate all blocks of a file, and sync it. */
static enum rk_code
fill_file(int fd, uint64_t size, enum log_blocks how, struct rk_error *err)
{
	uint64_t step = how == LOG_BLOCKS_ZEROED ? PREPARE_SYNC_BYTES : size;
	uint64_t from, to;
	bool ignored;

	/* Reserve all blocks first. Otherwise the zeros could fill the disk
	 * before the lack of space is detected. */
	if (file_set_aside(fd, 0, size, &ignored, err))
		return err->code;
	for (from = 0; from < size; from = to) {
		to = size - from > step ? from + step : size;
		if (preallocate(fd, from, to, how, err) || file_sync(fd, err))
			return err->code;
	}
	return RK_OK;
}

/* A whole segment occupies its blocks before the log can use them. Meanwhile
 * the writer may need as many for the rest of its segment, and would consider
 * the disk full without them. */
static bool
lacks_space_for(const char *log_dir, uint64_t segment_bytes)
{
	uint64_t free_bytes, disk_bytes;

	return file_space(log_dir, &free_bytes, &disk_bytes) &&
	       free_bytes / 2 < segment_bytes;
}

/* Create the file `next`. It is renamed into place when it is complete and
 * synced. */
static enum rk_code
make_next(const char *log_dir, uint64_t segment_bytes, enum log_blocks how,
	  struct rk_error *err)
{
	struct path tmp = path_join(log_dir, LOG_NEXT_TMP_NAME);
	struct rk_error ignored;
	enum rk_code rc;
	int fd;

	if (lacks_space_for(log_dir, segment_bytes))
		return error_set(err, RK_REJECTED,
				 "too little disk space to prepare a segment");
	rc = file_open(tmp.text, FILE_CREATE, &fd, err);
	if (!rc) {
		rc = fill_file(fd, segment_bytes, how, err);
		file_close(fd);
	}
	if (!rc)
		rc = file_publish(log_dir, LOG_NEXT_TMP_NAME, LOG_NEXT_NAME,
				  err);
	/* Free the space: the log itself needs it. */
	if (rc)
		(void)!file_unlink(tmp.text, &ignored);
	return rc;
}

enum rk_code
log_prepare(const char *dir, uint64_t segment_bytes, enum log_blocks how,
	    struct rk_error *err)
{
	struct path log_dir = path_join(dir, LOG_DIR_NAME);
	struct path next = path_join(log_dir.text, LOG_NEXT_NAME);
	enum rk_code rc = file_find(next.text, err);

	if (rc != RK_ABSENT)
		return rc;
	rc = file_rename(path_join(log_dir.text, LOG_SPARE_NAME).text,
			 next.text, err);
	return rc == RK_ABSENT
		       ? make_next(log_dir.text, segment_bytes, how, err)
		       : rc;
}

/* Rename an obsolete segment to `to`, for reuse. Its old name must be durably
 * gone first: the writer will give the file a new header, and after a power
 * failure the old name could reappear with that header. */
static enum rk_code
recycle(const char *log_dir, const char *path, const char *to,
	struct rk_error *err)
{
	struct path tmp = path_join(log_dir, LOG_NEXT_TMP_NAME);
	enum rk_code rc = file_rename(path, tmp.text, err);

	if (rc == RK_ABSENT) /* An earlier call failed half-way. */
		return file_sync_dir(log_dir, err);
	if (rc || file_sync_dir(log_dir, err))
		return err->code;
	return file_rename(tmp.text, path_join(log_dir, to).text, err);
}

enum rk_code
log_remove(const char *dir, const char *file, struct rk_error *err)
{
	struct path log_dir = path_join(dir, LOG_DIR_NAME);

	if (file_remove(path_join(log_dir.text, file).text, err))
		return err->code;
	return file_sync_dir(log_dir.text, err);
}

enum rk_code
log_remove_old(const char *dir, struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	char **names;
	size_t count;
	size_t i;

	if (file_list(path_join(dir, LOG_DIR_NAME).text, &names, &count, err))
		return err->code;
	for (i = 0; i < count && !rc; i++) {
		if (strcmp(names[i], LOG_NEXT_NAME) == 0 ||
		    strcmp(names[i], LOG_SPARE_NAME) == 0 ||
		    strstr(names[i], ".torn-") != nullptr)
			rc = log_remove(dir, names[i], err);
	}
	file_list_free(names, count);
	return rc;
}

/* Under heavy load, one old segment becomes free for each new one. It is
 * recycled, because removing one file and creating another delays all
 * concurrent syncs, by tens of milliseconds if the file system discards freed
 * blocks. */
enum rk_code
log_discard(const char *dir, const char *file, struct rk_error *err)
{
	struct path log_dir = path_join(dir, LOG_DIR_NAME);
	struct path path = path_join(log_dir.text, file);
	const char *free_name = LOG_NEXT_NAME;
	enum rk_code rc =
		file_find(path_join(log_dir.text, free_name).text, err);

	if (!rc) {
		free_name = LOG_SPARE_NAME;
		rc = file_find(path_join(log_dir.text, free_name).text, err);
	}
	if (rc && rc != RK_ABSENT)
		return rc;
	if (!rc || file_is_cow(log_dir.text, path.text))
		return log_remove(dir, file, err);
	return recycle(log_dir.text, path.text, free_name, err);
}

/* ---- reserving disk space before it is needed ---- */

/* After the last batch there are always reserved blocks: first for client
 * entries in flight, then for the member's own records, such as votes. When no
 * more blocks can be reserved, the disk counts as full. The member then accepts
 * no more entries, but those that it has accepted still fit, and it can vote
 * for a long time. The blocks belong to the log's files, so no other program
 * can use them, and they are still there after a restart. */

uint64_t
log_cap_reserve(const struct log *log, uint64_t bytes)
{
	uint64_t max = log->options.segment_bytes / 8;

	return bytes < max ? bytes : max;
}

/* Space that client entries never use. */
static uint64_t
own_bytes(const struct log *log)
{
	return RECORD_SEAL_BYTES + log_cap_reserve(log, LOG_RESERVE_BYTES);
}

/* The size of a batch with this many bytes of lines: each record has a header,
 * and the batch has an end. */
static uint64_t
batch_bytes(uint64_t lines)
{
	return lines + lines / 64 + RECORD_LINES_BYTES;
}

/* Bytes to reserve for client entries in flight. */
static uint64_t
in_flight_bytes(const struct log *log)
{
	uint64_t line = batch_bytes(log->options.line_bytes);

	return line > LOG_IN_FLIGHT_BYTES
		       ? line
		       : log_cap_reserve(log, LOG_IN_FLIGHT_BYTES);
}

bool
log_wants_segment(const struct log *log)
{
	uint64_t quarter = log->options.segment_bytes / 4;

	/* The longest line may not fit into the rest of this segment. */
	if (in_flight_bytes(log) > quarter)
		return true;
	/* Reserving blocks takes almost no time, so start later: by then
	 * compaction may have freed a segment that can be recycled. */
	return log->at > (log_blocks(log) == LOG_BLOCKS_ZEROED ? 2 * quarter
							       : 3 * quarter);
}

/* Whether the next segment is prepared. True also if that is not known. */
static bool
has_next(const struct log *log)
{
	struct rk_error ignored;

	return file_find(path_join(log->log_dir, LOG_NEXT_NAME).text,
			 &ignored) != RK_ABSENT;
}

/* Try to reserve the rest of this segment at once. Small steps scatter its
 * blocks, and then each sync of a large batch has more metadata to write. If
 * this fails, those steps follow and report the reason. */
static bool
reserve_segment(struct log *log)
{
	uint64_t end = log->options.segment_bytes;
	struct rk_error ignored;
	bool done;

	if (lacks_space_for(log->log_dir, end) ||
	    file_set_aside(log->fd, log->size, end, &done, &ignored) || !done)
		return false;
	log->reserved = end;
	return true;
}

/* Reserve blocks in this segment up to the offset `end`. */
static enum rk_code
reserve_blocks(struct log *log, uint64_t end, struct rk_error *err)
{
	enum rk_code rc;
	uint64_t to;

	if (end <= log->reserved || end <= log->size)
		return RK_OK;
	if (log_blocks(log) == LOG_BLOCKS_ALLOCATED &&
	    end < log->options.segment_bytes && reserve_segment(log))
		return RK_OK;
	/* Reserve a little extra, so that most batches need not do this. */
	to = (end + LOG_GROW_BYTES - 1) / LOG_GROW_BYTES * LOG_GROW_BYTES;
	if (to > log->options.segment_bytes)
		to = log->options.segment_bytes;
	if (end < to)
		end = to;
	rc = log_reserve_blocks(log->fd, log->size, end, err);
	if (!rc)
		log->reserved = end;
	/* If zeros were written instead, even partly, the file has grown. */
	if (!rc || rc == RK_REJECTED)
		return file_size(log->fd, &log->size, err) ? err->code : rc;
	return rc;
}

/* Reserve blocks for `bytes` more after the last batch. If they are for one
 * batch, they must all be in one segment. */
static enum rk_code
reserve(struct log *log, uint64_t bytes, bool one_batch,
	struct log_placement *placement, struct rk_error *err)
{
	/* Never leave an empty segment: the next one would start with the same
	 * batch number. */
	bool stays = log->at == SEGMENT_HEAD_BYTES;
	uint64_t max = log->options.segment_bytes;
	uint64_t end = log->at + bytes;
	enum rk_code rc;

	if (!one_batch && end > max && has_next(log))
		end = max;
	if (end <= max || stays) {
		rc = reserve_blocks(log, end, err);
		if (rc != RK_REJECTED || stays || !has_next(log))
			return rc;
	}
	/* The rest of this segment is too small, or the disk has no blocks for
	 * it. */
	rc = log_roll(log, SEGMENT_HEAD_BYTES + bytes, err);
	if (!rc)
		log_placement_segment(placement, log->name, log->seed);
	return rc;
}

static enum rk_code
note_failure(struct log *log, enum rk_code rc, struct rk_error *err)
{
	if (!rc)
		return RK_OK;
	if (rc != RK_REJECTED)
		log->failed = *err;
	return error_wrap(err, "reserve space for the log");
}

enum rk_code
log_reserve(struct log *log, struct log_placement *placement,
	    struct rk_error *err)
{
	uint64_t bytes = own_bytes(log) + in_flight_bytes(log);
	enum rk_code rc;

	if (log->failed.code) {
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
	uint64_t end = log->size > log->reserved ? log->size : log->reserved;
	uint64_t taken = log->at + own_bytes(log);

	if (!log->is_full)
		return UINT64_MAX;
	return end > taken ? end - taken : 0;
}
