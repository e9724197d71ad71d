/* state_file.c - DIR/state: a saved state of the machine. */

#include "disk/store/state_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"

#define NAME     "state"
#define TMP_NAME "state.tmp"
#define OLD      "state.old"
#define WORD     "rk-state "

#define PIECE_BYTES (256U << 10)

/* The size and checksum of the data after the header. */
static enum rk_code
measure(int fd, uint64_t *bytes, uint32_t *crc, struct rk_error *err)
{
	uint8_t *piece = mem_alloc(1, PIECE_BYTES);
	enum rk_code rc;
	size_t got;

	*bytes = 0;
	*crc = 0;
	do {
		rc = file_read_at(fd, piece, PIECE_BYTES,
				  STATE_HEAD_BYTES + *bytes, &got, err);
		if (rc)
			break;
		*crc = crc32c(*crc, piece, got);
		*bytes += got;
	} while (got > 0);
	mem_free(piece);
	return rc;
}

enum rk_code
state_file_receive(const char *dir, int *fd, struct rk_error *err)
{
	return file_open_empty(path_join(dir, TMP_NAME).text, fd, err);
}

enum rk_code
state_file_received(const char *dir, int fd, struct rk_error *err)
{
	enum rk_code rc = file_sync(fd, err);

	file_close(fd);
	return !rc ? file_publish(dir, TMP_NAME, NAME, err) : rc;
}

enum rk_code
state_file_begin(const char *dir, int *fd, struct rk_error *err)
{
	enum rk_code rc = state_file_receive(dir, fd, err);

	if (!rc && lseek(*fd, STATE_HEAD_BYTES, SEEK_SET) < 0) {
		rc = error_set(err, RK_FAILED, "%s/" TMP_NAME ": cannot seek",
			       dir);
		file_close(*fd);
	}
	return rc;
}

/* Write the header, with `check` in the upper half of CRC32C. */
static void
format(char text[STATE_HEAD_BYTES + 1], const struct state_head *h,
       uint32_t check)
{
	int len = snprintf(text, STATE_HEAD_BYTES + 1,
			   WORD "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64
				" %" PRIu64 " %" PRIu64 " %s",
			   h->index, h->skips, h->sum, h->version, h->bytes,
			   (uint64_t)check << 32 | h->crc32c, h->name);

	memset(text + len, ' ', STATE_HEAD_BYTES - (size_t)len);
	text[STATE_HEAD_BYTES - 1] = '\n';
}

static uint32_t
head_checksum(const struct state_head *h)
{
	char text[STATE_HEAD_BYTES + 1];

	format(text, h, 0);
	return crc32c(0, text, STATE_HEAD_BYTES);
}

enum rk_code
state_file_finish(const char *dir, int fd, struct state_head *head,
		  struct rk_error *err)
{
	char text[STATE_HEAD_BYTES + 1];
	enum rk_code rc = measure(fd, &head->bytes, &head->crc32c, err);

	format(text, head, head_checksum(head));
	if (!rc)
		rc = file_write(fd, text, STATE_HEAD_BYTES, 0, err);
	if (rc) {
		state_file_drop(dir, fd);
		return rc;
	}
	return state_file_received(dir, fd, err);
}

void
state_file_drop(const char *dir, int fd)
{
	struct rk_error ignored; /* The next file replaces this one. */

	file_close(fd);
	(void)!file_unlink(path_join(dir, TMP_NAME).text, &ignored);
}

/* Read a number and the space after it. */
static bool
parse_number(const char **at, uint64_t *n)
{
	size_t len = strcspn(*at, " ");
	bool is_number = bytes_parse_u64(*at, len, UINT64_MAX, n);

	*at += len + ((*at)[len] == ' ');
	return is_number;
}

static bool
parse(char text[STATE_HEAD_BYTES + 1], struct state_head *h)
{
	const char *at = text + strlen(WORD);
	uint64_t crc;
	size_t len;

	if (strncmp(text, WORD, strlen(WORD)) != 0 ||
	    text[STATE_HEAD_BYTES - 1] != '\n' ||
	    !parse_number(&at, &h->index) || !parse_number(&at, &h->skips) ||
	    !parse_number(&at, &h->sum) || !parse_number(&at, &h->version) ||
	    !parse_number(&at, &h->bytes) || !parse_number(&at, &crc))
		return false;
	h->crc32c = (uint32_t)crc;
	len = (size_t)(text + STATE_HEAD_BYTES - 1 - at);
	while (len > 0 && at[len - 1] == ' ')
		len--;
	if (len >= sizeof h->name)
		return false;
	memcpy(h->name, at, len);
	h->name[len] = '\0';
	return crc >> 32 == 0 || crc >> 32 == head_checksum(h);
}

enum rk_code
state_file_check(int fd, const char *path, struct state_head *h,
		 struct rk_error *err)
{
	char text[STATE_HEAD_BYTES + 1] = "";
	uint64_t bytes;
	uint32_t crc;
	size_t got;

	if (file_read_at(fd, text, STATE_HEAD_BYTES, 0, &got, err))
		return err->code;
	if (got != STATE_HEAD_BYTES || !parse(text, h))
		return error_set(err, RK_CORRUPT, "%s: damaged header", path);
	if (measure(fd, &bytes, &crc, err))
		return err->code;
	if (bytes != h->bytes || crc != h->crc32c)
		return error_set(err, RK_CORRUPT, "%s: bad checksum", path);
	if (lseek(fd, STATE_HEAD_BYTES, SEEK_SET) < 0)
		return error_set(err, RK_FAILED, "%s: cannot seek", path);
	return RK_OK;
}

static enum rk_code
open_named(const char *dir, const char *name, struct state_head *head, int *fd,
	   struct rk_error *err)
{
	struct path path = path_join(dir, name);

	if (file_open(path.text, FILE_READ, fd, err))
		return err->code;
	if (state_file_check(*fd, path.text, head, err) == RK_OK)
		return RK_OK;
	file_close(*fd);
	return err->code;
}

enum rk_code
state_file_open(const char *dir, struct state_head *head, int *fd,
		struct rk_error *err)
{
	return open_named(dir, NAME, head, fd, err);
}

enum rk_code
state_copy_open(const char *dir, bool is_old, struct state_copy *c,
		struct rk_error *err)
{
	char text[STATE_HEAD_BYTES];
	size_t got;

	if (open_named(dir, is_old ? OLD : NAME, &c->head, &c->fd, err))
		return err->code;
	if (file_read_at(c->fd, text, sizeof text, 0, &got, err)) {
		file_close(c->fd);
		return err->code;
	}
	c->bytes = sizeof text + c->head.bytes;
	c->crc32c = crc32c_join(crc32c(0, text, got), c->head.crc32c,
				c->head.bytes);
	return RK_OK;
}

enum rk_code
state_copy_check(const struct state_copy *c, rk_index first, rk_index last,
		 struct rk_error *err)
{
	const struct state_head *h = &c->head;

	if (h->index + 1 < first)
		return error_set(err, RK_REJECTED,
				 "the saved state ends at entry %" PRIu64
				 ", and the entries begin at %" PRIu64,
				 h->index, first);
	if (h->index > last || h->skips > last)
		return error_set(err, RK_ABSENT,
				 "the saved state is newer than entry %" PRIu64
				 ", the last one",
				 last);
	return RK_OK;
}

enum rk_code
state_file_send(const char *dir, int *fd, uint64_t *bytes, struct rk_error *err)
{
	return file_open_sized(path_join(dir, NAME).text, FILE_READ, fd, bytes,
			       err);
}

enum rk_code
state_file_remove(const char *dir, struct rk_error *err)
{
	return file_remove(path_join(dir, NAME).text, err);
}

enum rk_code
state_file_quarantine(const char *dir, struct rk_error *err)
{
	enum rk_code rc = file_rename(path_join(dir, NAME).text,
				      path_join(dir, OLD).text, err);

	return rc == RK_ABSENT ? RK_OK : rc;
}

enum rk_code
state_file_restore(const char *dir, struct rk_error *err)
{
	return file_rename(path_join(dir, OLD).text, path_join(dir, NAME).text,
			   err);
}
