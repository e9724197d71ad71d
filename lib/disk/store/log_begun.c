/* log_begun.c - read and write the file DIR/log.begun. */

#include "disk/store/log_begun.h"

#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/file.h"
#include "disk/store/history_files.h"
#include "disk/store/snapshot.h"

#define STATE_AT         12
#define NOTE_BYTES       60
#define CHECKPOINTS_AT   64
#define CHECKPOINT_BYTES 16
#define IDENTITY_AT      (CHECKPOINTS_AT + LOG_CHECKPOINTS * CHECKPOINT_BYTES)
#define BEGUN_BYTES      512

#define FLAG_CLOSED 1U

/* Linux writes dirty pages back after this time. */
#define CHECKPOINT_MS 30000

/* Put the checksum of the first bytes into the last four. */
static void
put_checksum(uint8_t *data, size_t len)
{
	bytes_put_u32(data + len - 4, crc32c(0, data, len - 4));
}

static bool
has_checksum(const uint8_t *data, size_t len)
{
	return bytes_get_u32(data + len - 4) == crc32c(0, data, len - 4);
}

static struct log_note
decode_note(const uint8_t *data)
{
	uint64_t batch = bytes_get_u64(data);

	if (!has_checksum(data, STATE_AT))
		return (struct log_note){};
	if (!has_checksum(data + STATE_AT, NOTE_BYTES - STATE_AT) ||
	    bytes_get_u64(data + 16) != batch)
		return (struct log_note){.batch = batch};
	return (struct log_note){
		.batch = batch,
		.has_state = true,
		.is_closed = (bytes_get_u32(data + 12) & FLAG_CLOSED) != 0,
		.hard_state = {bytes_get_u64(data + 24),
			       bytes_get_u64(data + 32)},
		.last = {bytes_get_u64(data + 40), bytes_get_u64(data + 48)},
	};
}

enum rk_code
log_begun_read(const char *dir, struct log_begun *b, struct rk_error *err)
{
	struct path path = path_join(dir, LOG_BEGUN_NAME);
	uint8_t data[BEGUN_BYTES] = {};
	const uint8_t *at = data + CHECKPOINTS_AT;
	enum rk_code rc;
	size_t got;
	size_t i;
	int fd;

	static_assert(IDENTITY_AT + sizeof b->identity == BEGUN_BYTES,
		      "the identity has the rest of the sector");
	*b = (struct log_begun){};
	rc = file_open(path.text, FILE_READ, &fd, err);
	if (rc)
		return rc == RK_ABSENT ? RK_OK : rc;
	rc = file_read_lenient(fd, data, sizeof data, 0, &got,
			       &b->is_unreadable, err);
	file_close(fd);
	if (rc)
		return rc;
	b->has_note = has_checksum(data, STATE_AT);
	b->note = decode_note(data);
	for (i = 0; i < LOG_CHECKPOINTS; i++, at += CHECKPOINT_BYTES)
		if (has_checksum(at, CHECKPOINT_BYTES))
			b->checkpoints[i] = (struct log_checkpoint){
				bytes_get_u64(at), bytes_get_u32(at + 8)};
	memcpy(b->identity, data + IDENTITY_AT, sizeof b->identity - 1);
	return RK_OK;
}

enum rk_code
log_begun_find_end(const char *dir, const struct log_begun *b,
		   struct log_end snapshot, rk_index *end, struct rk_error *err)
{
	*end = 0;
	if (!b->has_note &&
	    history_files_last_index(
		    dir, snapshot_data_path(dir, snapshot).text, end, err))
		return err->code;
	if (*end <= snapshot.index)
		*end = 0;
	return RK_OK;
}

enum rk_code
log_begun_check_end(const char *dir, struct log_end snapshot, rk_index last,
		    struct rk_error *err)
{
	struct log_begun b;
	rk_index end;

	if (log_begun_read(dir, &b, err) ||
	    log_begun_find_end(dir, &b, snapshot, &end, err))
		return err->code;
	if (end <= last)
		return RK_OK;
	return error_set(err, RK_CORRUPT,
			 "%s: the log ends before the history, and %s is "
			 "missing or damaged",
			 dir, LOG_BEGUN_NAME);
}

enum rk_code
log_begun_accept_end(const char *dir, const struct identity *id,
		     struct rk_error *err)
{
	struct log_begun b;
	bool failed;
	int fd = -1;

	failed = log_begun_read(dir, &b, err) ||
		 log_begun_open(dir, id, &b, &fd, err) ||
		 log_begun_sync(fd, &b.note, err);
	file_close(fd);
	return failed ? err->code : RK_OK;
}

bool
log_begun_is_of(const struct log_begun *b, const struct identity *id)
{
	struct bytes text = {};
	bool is_same;

	identity_encode(id, &text);
	is_same = text.len == strlen(b->identity) &&
		  memcmp(text.data, b->identity, text.len) == 0;
	bytes_close(&text);
	return is_same;
}

/* Give the file this identity, and remove all else. */
static enum rk_code
write_identity(int fd, const struct identity *id, struct rk_error *err)
{
	uint8_t data[BEGUN_BYTES] = {};
	struct bytes text = {};
	enum rk_code rc;

	identity_encode(id, &text);
	memcpy(data + IDENTITY_AT, text.data, text.len);
	bytes_close(&text);
	rc = file_write(fd, data, sizeof data, 0, err);
	return rc == RK_REJECTED ? RK_OK : rc;
}

enum rk_code
log_begun_open(const char *dir, const struct identity *id,
	       const struct log_begun *was, int *fd, struct rk_error *err)
{
	struct path path = path_join(dir, LOG_BEGUN_NAME);

	*fd = -1;
	if ((was->is_unreadable && file_unlink(path.text, err)) ||
	    file_open(path.text, FILE_CREATE, fd, err) ||
	    (!log_begun_is_of(was, id) && write_identity(*fd, id, err)))
		return err->code;
	return file_sync_dir(dir, err);
}

static enum rk_code
write_note(int fd, const struct log_note *note, struct rk_error *err)
{
	uint8_t data[NOTE_BYTES] = {};

	bytes_put_u64(data, note->batch);
	put_checksum(data, STATE_AT);
	if (note->has_state) {
		bytes_put_u32(data + 12, note->is_closed ? FLAG_CLOSED : 0);
		bytes_put_u64(data + 16, note->batch);
		bytes_put_u64(data + 24, note->hard_state.term);
		bytes_put_u64(data + 32, note->hard_state.vote);
		bytes_put_u64(data + 40, note->last.index);
		bytes_put_u64(data + 48, note->last.term);
		put_checksum(data + STATE_AT, NOTE_BYTES - STATE_AT);
	}
	return file_write(fd, data, sizeof data, 0, err);
}

void
log_begun_write(int fd, const struct log_note *note)
{
	struct rk_error ignored;

	(void)!write_note(fd, note, &ignored);
}

enum rk_code
log_begun_sync(int fd, const struct log_note *note, struct rk_error *err)
{
	enum rk_code rc = write_note(fd, note, err);

	if (rc == RK_REJECTED)
		rc = file_truncate(fd, 0, err);
	if (!rc)
		rc = file_sync_data(fd, err);
	/* The batch is in the log, so the caller must not try again. */
	return rc == RK_REJECTED ? err->code = RK_FAILED : rc;
}

void
log_begun_checkpoint(const char *dir, int *fd, struct log_checkpoint checkpoint,
		     uint64_t now_ms)
{
	uint64_t slot = now_ms / CHECKPOINT_MS % LOG_CHECKPOINTS;
	uint8_t data[CHECKPOINT_BYTES];
	struct rk_error ignored;

	if (*fd < 0 && file_open(path_join(dir, LOG_BEGUN_NAME).text,
				 FILE_WRITE, fd, &ignored))
		return;
	bytes_put_u64(data, checkpoint.bytes);
	bytes_put_u32(data + 8, checkpoint.crc32c);
	put_checksum(data, sizeof data);
	(void)!file_write(*fd, data, sizeof data,
			  CHECKPOINTS_AT + slot * sizeof data, &ignored);
}

enum rk_code
log_begun_drop_checkpoints(const char *dir, uint64_t bytes,
			   struct rk_error *err)
{
	static const uint8_t none[CHECKPOINT_BYTES];
	enum rk_code rc = RK_OK;
	struct log_begun b;
	int fd;

	if (log_begun_read(dir, &b, err))
		return err->code;
	if (file_open(path_join(dir, LOG_BEGUN_NAME).text, FILE_WRITE, &fd,
		      err))
		return err->code == RK_ABSENT ? RK_OK : err->code;
	for (size_t i = 0; i < LOG_CHECKPOINTS && !rc; i++) {
		if (b.checkpoints[i].bytes != 0 &&
		    b.checkpoints[i].bytes <= bytes)
			rc = file_write(fd, none, sizeof none,
					CHECKPOINTS_AT + i * sizeof none, err);
	}
	if (!rc)
		rc = file_sync_data(fd, err);
	file_close(fd);
	return rc;
}
