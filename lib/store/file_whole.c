/* file_whole.c - small files, read and replaced as a whole.
 *
 * Only functions of file.c are called here: tests replace these, and then see
 * each step. */

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "store/file.h"

/* The kernel reads whole pages, so one bad sector fails this many bytes. */
#define PAGE_BYTES 4096

char *
file_path(const char *dir, const char *name)
{
	size_t size = strlen(dir) + strlen(name) + 2;
	char *path = mem_alloc(size, 1);

	snprintf(path, size, "%s/%s", dir, name);
	return path;
}

static enum rk_code
write_synced(const char *path, struct slice data, struct rk_error *err)
{
	struct iovec part = {(void *)(uintptr_t)data.data, data.len};
	enum rk_code rc;
	int fd;

	rc = file_open(path, FILE_CREATE, &fd, err);
	if (rc != RK_OK)
		return rc;
	rc = file_truncate(fd, 0, err);
	if (rc == RK_OK)
		rc = file_write_at(fd, &part, 1, 0, err);
	if (rc == RK_OK)
		rc = file_sync(fd, err);
	file_close(fd);
	return rc;
}

enum rk_code
file_replace(const char *dir, const char *name, struct slice data,
	     struct rk_error *err)
{
	struct bytes aside_name = {0};
	char *path = file_path(dir, name);
	char *aside;
	enum rk_code rc;

	bytes_printf(&aside_name, "%s.tmp%c", name, '\0');
	aside = file_path(dir, (char *)aside_name.data);
	rc = write_synced(aside, data, err);
	if (rc == RK_OK)
		rc = file_rename(aside, path, err);
	if (rc == RK_OK)
		rc = file_sync_dir(dir, err);
	mem_free(aside);
	mem_free(path);
	bytes_close(&aside_name);
	return rc;
}

enum rk_code
file_read_around(int fd, void *data, size_t len, uint64_t offset, size_t *got,
		 bool *is_damaged, struct rk_error *err)
{
	uint8_t *to = data;
	uint64_t size;
	size_t want;
	size_t read;
	enum rk_code rc;

	*is_damaged = false;
	errno = 0;
	rc = file_read_at(fd, data, len, offset, got, err);
	if (rc == RK_OK || errno != EIO)
		return rc;
	rc = file_size(fd, &size, err);
	for (*got = 0; rc == RK_OK && *got < len && offset < size;
	     *got += want, offset += want) {
		want = PAGE_BYTES - (size_t)(offset % PAGE_BYTES);
		if (want > len - *got)
			want = len - *got;
		if (want > size - offset)
			want = (size_t)(size - offset);
		errno = 0;
		rc = file_read_at(fd, to + *got, want, offset, &read, err);
		if (rc != RK_OK && errno == EIO) {
			*is_damaged = true;
			read = 0;
			rc = RK_OK;
		}
		if (rc == RK_OK)
			memset(to + *got + read, 0, want - read);
	}
	return rc;
}

enum rk_code
file_read_whole(const char *path, size_t max, struct bytes *out,
		struct rk_error *err)
{
	bool is_damaged = false;
	uint64_t size;
	size_t got = 0;
	enum rk_code rc;
	int fd;

	rc = file_open(path, FILE_READ, &fd, err);
	if (rc != RK_OK)
		return rc;
	rc = file_size(fd, &size, err);
	if (rc == RK_OK && size > max)
		rc = error_set(err, RK_CORRUPT, "%s: %llu bytes; at most %zu",
			       path, (unsigned long long)size, max);
	if (rc == RK_OK)
		rc = file_read_around(fd, bytes_reserve(out, (size_t)size),
				      (size_t)size, 0, &got, &is_damaged, err);
	if (rc == RK_OK && is_damaged)
		rc = error_set(err, RK_CORRUPT, "read %s: %s", path,
			       strerror(EIO));
	if (rc == RK_OK)
		out->len += got;
	file_close(fd);
	return rc;
}
