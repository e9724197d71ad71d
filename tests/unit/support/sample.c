/* sample.c - what tests of files begin with: a directory, and some lines. */

#include "sample.h"

#include <assert.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "disk/store/history_files.h"
#include "entry/line.h"

char *
sample_path(const char *dir, const char *name)
{
	struct bytes path = {};

	bytes_printf(&path, "%s/%s", dir, name);
	bytes_append_char(&path, '\0');
	return (char *)path.data;
}

char *
sample_dir(void)
{
	const char *base = getenv("TMPDIR");
	struct bytes path = {};
	char *made;
	int i;

	bytes_printf(&path, "%s/unit-", base != nullptr ? base : "/tmp");
	for (i = 0; i < 6; i++)
		bytes_append_char(&path, 'X'); /* mkdtemp() fills them in. */
	bytes_append_char(&path, '\0');
	made = mkdtemp((char *)path.data);
	assert(made != nullptr);
	return made;
}

static int
remove_one(const char *path, const struct stat *status, int type,
	   struct FTW *walk)
{
	(void)status;
	(void)type;
	(void)walk;
	return remove(path);
}

void
sample_tree_remove(const char *path)
{
	int rc = nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS);

	assert(rc == 0);
}

void
sample_dir_remove(char *dir)
{
	sample_tree_remove(dir);
	mem_free(dir);
}

void
sample_line(struct bytes *out, rk_index index, const char *session,
	    uint64_t seq, const char *data)
{
	struct rk_entry entry = {
		.index = index,
		.term = 1,
		.time_ms = 1000 * index,
		.session = session,
		.seq = seq,
		.data = data,
		.len = strlen(data),
	};

	line_encode(out, &entry);
}

void
sample_lines(struct bytes *out, rk_index from, rk_index to)
{
	char data[24];

	for (; from < to; from++) {
		snprintf(data, sizeof data, "%" PRIu64, from);
		sample_line(out, from, nullptr, 0, data);
	}
}

struct bytes
sample_read(const char *path)
{
	struct bytes out = {};
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t got;

	assert(fd >= 0);
	while ((got = read(fd, bytes_reserve(&out, 65536), 65536)) > 0)
		out.len += (size_t)got;
	assert(got == 0);
	close(fd);
	*bytes_reserve(&out, 1) = '\0';
	return out;
}

void
sample_write(const char *path, const void *data, size_t len)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	ssize_t put;

	assert(fd >= 0);
	put = write(fd, data, len);
	assert(put == (ssize_t)len);
	close(fd);
}

static enum rk_code
open_history(const char *dir, const char *from, struct sums *sums,
	     bool has_sums, rk_index last, struct history **h,
	     struct rk_error *err)
{
	struct history_files parts = {};
	enum rk_code rc = history_files_renew(dir, from, &parts, err);

	assert(rc == RK_OK);
	(void)rc;
	return history_open(history_first_path(dir).text, &parts, sums,
			    has_sums, last, h, err);
}

enum rk_code
sample_history_open(const char *dir, const char *from, uint64_t bytes,
		    uint32_t crc, rk_index last, struct history **h,
		    struct rk_error *err)
{
	struct sums sums = {};

	sums_skip(&sums, bytes, crc);
	return open_history(dir, from, &sums, false, last, h, err);
}

enum rk_code
sample_history_resume(const char *dir, const char *from, struct sums *sums,
		      rk_index last, struct history **h, struct rk_error *err)
{
	return open_history(dir, from, sums, true, last, h, err);
}

enum rk_code
sample_machine_open(const struct sample_start *start, struct machine **m,
		    struct rk_error *err)
{
	struct sessions *sessions;
	struct history *h;

	if (sessions_restore(start->sessions, &sessions, err))
		return err->code;
	if (sample_history_open(start->dir, start->payload, start->bytes,
				start->crc32c, start->last, &h, err)) {
		sessions_free(sessions);
		return err->code;
	}
	*m = machine_new(h, sessions);
	return RK_OK;
}

const char *
sample_history(struct history *h)
{
	struct rk_error err;
	enum rk_code rc = history_flush(h, &err);

	assert(rc == RK_OK);
	(void)rc;
	return history_path(h);
}

struct history_files
sample_parts(const char *path)
{
	struct history_files parts = {};
	int fd = open(path, O_RDWR | O_CLOEXEC);

	assert(fd >= 0);
	parts_add(&parts, fd, 0);
	return parts;
}

struct history_files
sample_all_parts(const struct history *h)
{
	struct history_files parts = {};
	bool is_copied = history_copy_parts(h, 0, UINT64_MAX, &parts);

	assert(is_copied);
	(void)is_copied;
	return parts;
}

uint64_t
sample_read_back(struct history *h)
{
	struct history_files parts = sample_all_parts(h);
	struct sums_times times;
	uint64_t damaged = 0;
	struct piece piece;

	while (damaged == 0 && history_to_read(h) > 0) {
		piece = history_piece(h, history_read_to(h));
		if (history_read_back(&parts, &piece, history_written(h), true,
				      &times, nullptr))
			history_note_read(h, &piece, times);
		else
			damaged = piece.to;
	}
	parts_close(&parts);
	return damaged;
}
